//! The stage `aws-iam`: the command line and a link log in with AWS IAM. A server on loopback stands in for Amazon MSK
//! and STS, and accepts only the signatures that AWS's own libraries give.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use crate::harness::broker::pki::Authority;
use crate::harness::broker::{Broker, Kind};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::Up;
use crate::harness::process::{self, Process};
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::python;
use crate::harness::wait::eventually;

const SOURCES: &str = "e2e/programs/aws-iam";
/// The user's access key and the region that the server expects.
const KEY_ID: &str = "USER";
const SECRET_KEY: &str = "user/secret+1";
const REGION: &str = "eu-west-1";
const ROLE: &str = "awsRoleArn=\"arn:aws:iam::111122223333:role/reader\"";
const TOPIC: &str = "payments";
const RECORD: &str = "paid-in-full";

pub fn run(context: &Context) -> Result<Tally> {
    context.mirror()?; // beside `ottla`, where `up` finds it
    let sources = context.root().join(SOURCES);
    let python = python::interpreter("aws-signer", &sources)?;
    let mut checks = Checks::new();

    let mut ruff = Command::new(&python);
    ruff.args(["-m", "ruff", "check", "--no-cache"]).arg(&sources);
    checks.check("ruff", process::run("ruff", &mut ruff, Duration::from_secs(60))?.success("ruff").map(drop));

    let msk = Msk::start(context, Command::new(python).arg(sources.join("msk.py")))?;
    for mechanism in ["AWS_MSK_IAM", "OAUTHBEARER"] {
        checks.check(format!("{mechanism}: a user's keys log in"), produces(&msk, mechanism, "", KEY_ID));
        checks.check(format!("{mechanism}: a role's keys log in"), produces(&msk, mechanism, ROLE, "ROLE"));
        checks.check(format!("{mechanism}: a wrong key is refused"), refuses_wrong_key(&msk, mechanism));
    }
    checks.check("an option without effect gets one warning", warns(&msk));
    checks.check("a link copies, and renews its sessions", link_copies(context, &msk));
    Ok(checks.tally())
}

fn produces(msk: &Msk<'_>, mechanism: &str, options: &str, key_id: &str) -> Result<()> {
    let output = msk.ottla(&["produce", TOPIC], mechanism, options)?.input(RECORD).run()?;
    ensure!(!output.text().contains("warning"), "{}", output.text());
    msk.has_logged(&format!("login {mechanism} {key_id}"))
}

fn refuses_wrong_key(msk: &Msk<'_>, mechanism: &str) -> Result<()> {
    for (options, expected) in [("", "Access denied"), (ROLE, "SignatureDoesNotMatch")] {
        let ottla = msk.ottla(&["topics", "list"], mechanism, options)?;
        let text = ottla.env("AWS_SECRET_ACCESS_KEY", "hunter2").output()?.text();
        ensure!(text.contains(expected) && !text.contains("hunter2"), "{text}");
    }
    Ok(())
}

fn warns(msk: &Msk<'_>) -> Result<()> {
    let text = msk.ottla(&["topics", "list"], "AWS_MSK_IAM", "awsDebugCreds=true")?.run()?.text();
    ensure!(text.matches("warning: sasl.jaas.config: the option awsDebugCreds").count() == 1, "{text}");
    Ok(())
}

fn link_copies(context: &Context, msk: &Msk<'_>) -> Result<()> {
    let resource = |kind: &str, spec| json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": "copy"}, "spec": spec});
    let cluster = json!({
        "pools": [{"name": "nodes", "roles": ["broker", "controller"], "replicas": 1, "storage": {"size": "1Gi"}}],
        "listeners": [{"name": "open", "port": 9092, "type": "internal"}],
    });
    let source = json!({
        "bootstrapServers": msk.bootstrap(),
        "tls": {"ca": {"name": "aws", "key": "ca"}},
        "authentication": {
            "type": "aws-iam",
            "accessKeyId": {"name": "aws", "key": "id"},
            "secretAccessKey": {"name": "aws", "key": "secret"},
            "region": REGION,
        },
    });
    let link = json!({"source": source, "target": {"cluster": "copy"}, "mode": "OffsetPreserving"});
    let secret = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "aws", "labels": {"ottla.dev/mirror-credentials": "true"}},
        "stringData": {"id": KEY_ID, "secret": SECRET_KEY, "ca": msk.ca},
    });

    let file = msk.dir.join("site.yaml");
    let objects = [resource("KafkaCluster", cluster), resource("KafkaMirrorLink", link), secret];
    std::fs::write(&file, objects.map(|object| object.to_string()).join("\n---\n"))?;
    let target = Up::start(context, &file, &msk.dir.join("data"))?;

    eventually("the copy", || {
        let copied = target.ottla(&["consume", TOPIC, "--from-beginning", "--exit-at-end"], "")?.text();
        ensure!(copied.contains(RECORD), "the target has {copied:?}");
        Ok(())
    })?;
    eventually("a re-authentication", || msk.has_logged(&format!("renewal AWS_MSK_IAM {KEY_ID}")))?;
    target.stop(Signal::INT)
}

/// The server, and the broker behind it.
struct Msk<'a> {
    context: &'a Context,
    dir: PathBuf,
    /// The certificate of the server's CA.
    ca: String,
    server: Process,
    kafka_port: Port,
    sts_port: Port,
    _broker: Broker,
}

impl<'a> Msk<'a> {
    fn start(context: &'a Context, program: &mut Command) -> Result<Self> {
        let dir = context.scratch("msk")?;
        let authority = Authority::new("msk")?;
        std::fs::write(dir.join("ca.pem"), &authority.certificate)?;
        std::fs::write(dir.join("server.pem"), authority.issue("broker")?)?;

        let kafka_port = Port::reserve()?;
        let sts_port = Port::reserve()?;
        let advertised = format!("PLAINTEXT://127.0.0.1:{}", kafka_port.number());
        let broker = Broker::start(context, Kind::Ottla, &[("advertised.listeners", &advertised)])?;
        broker.create_topic(TOPIC, 1, &[])?;

        let ports = [kafka_port.number(), sts_port.number(), broker.address().port()];
        program.arg(dir.join("server.pem")).args(ports.map(|port| port.to_string()));
        let server = Process::spawn("msk.py", program, &dir.join("msk.log"))?;

        let msk =
            Self { context, dir, ca: authority.certificate, server, kafka_port, sts_port, _broker: broker };
        eventually("the server to listen", || msk.has_logged("ready"))?;
        Ok(msk)
    }

    fn bootstrap(&self) -> String {
        format!("127.0.0.1:{}", self.kafka_port.number())
    }

    /// `ottla` with the file that AWS documents for `mechanism`, and the user's keys in its environment.
    fn ottla(&self, arguments: &[&str], mechanism: &str, options: &str) -> Result<Ottla> {
        const PACKAGE: &str = "software.amazon.msk.auth.iam";
        let login = if mechanism == "OAUTHBEARER" {
            format!(
                "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required {options};\n\
                 sasl.login.callback.handler.class={PACKAGE}.IAMOAuthBearerLoginCallbackHandler\n\
                 sasl.client.callback.handler.class={PACKAGE}.IAMOAuthBearerLoginCallbackHandler"
            )
        } else {
            format!(
                "sasl.jaas.config={PACKAGE}.IAMLoginModule required {options};\n\
                 sasl.client.callback.handler.class={PACKAGE}.IAMClientCallbackHandler"
            )
        };

        let file = self.dir.join("client.properties");
        let trust = format!("ssl.truststore.location={}", self.dir.join("ca.pem").display());
        std::fs::write(
            &file,
            format!("security.protocol=SASL_SSL\nsasl.mechanism={mechanism}\n{trust}\n{login}\n"),
        )?;

        let ottla = Ottla::new(self.context)?.args(arguments).bootstrap_server(&self.bootstrap());
        Ok(ottla
            .command_config(file)
            .env("AWS_ACCESS_KEY_ID", KEY_ID)
            .env("AWS_SECRET_ACCESS_KEY", SECRET_KEY)
            .env_remove("AWS_SESSION_TOKEN")
            .env("AWS_REGION", REGION)
            .env("AWS_ENDPOINT_URL_STS", format!("http://127.0.0.1:{}", self.sts_port.number())))
    }

    fn has_logged(&self, line: &str) -> Result<()> {
        let log = std::fs::read_to_string(self.server.log())?;
        ensure!(log.lines().any(|logged| logged == line), "the server has not logged '{line}':\n{log}");
        Ok(())
    }
}
