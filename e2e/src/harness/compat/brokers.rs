//! The brokers that a suite runs against, and how a test program reaches them.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use serde::Deserialize;

use super::Suite;
use crate::harness::broker::{Broker, Volume};
use crate::harness::clients::http;
use crate::harness::cluster::host::Network;
use crate::harness::cluster::nodes::{Cluster, Plan, Voters};
use crate::harness::cluster::{self, DISK_BYTES};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Process};

const LIMIT: Duration = Duration::from_secs(120);
const METRICS_PORT: u16 = 9404;
/// The user of the SASL listener, as kafka-python's fixtures name it.
const USER: &str = "alice";
const PASSWORD: &str = "alice-secret";
/// A complete suite leaves all its topics behind.
const COMPLETE_DISK_BYTES: u64 = 8 << 30;

/// One broker on this host, or three in a network of their own.
pub(super) struct Brokers {
    nodes: Nodes,
    /// The values of the placeholders in [`Options`], such as `{tls_bootstrap}`.
    placeholders: Vec<(&'static str, String)>,
}

enum Nodes {
    One { broker: Box<Broker>, _ports: Vec<Port> },
    Three(Cluster),
}

/// How the tests of one run are started. Values may contain `{suite}` (the suite's directory), `{secrets}` (the files of
/// `certificates.sh`), `{bootstrap}`, `{sasl_bootstrap}` and `{tls_bootstrap}`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Options {
    /// Lines for the client's configuration file, if the suite has one.
    client: String,
    env: BTreeMap<String, String>,
    arguments: Vec<String>,
    /// A command that takes the test program and its arguments.
    wrapper: Vec<String>,
}

/// What a test program is run against.
pub(super) struct Target<'a> {
    /// The bootstrap addresses of the plaintext listener.
    pub bootstrap: String,
    /// The brokers' network, unless they run on this host.
    pub network: Option<&'a Network>,
    placeholders: &'a [(&'static str, String)],
    options: &'a Options,
    /// The file for the program's output.
    log: PathBuf,
}

impl Brokers {
    /// Starts brokers with a plaintext listener.
    pub fn start(context: &Context, suite: &Suite) -> Result<Brokers> {
        let nodes = if suite.is_replicated {
            start_three(context, suite, "", DISK_BYTES)?
        } else {
            let broker = Broker::start(context, context.broker_kind(), suite.settings)?;
            Nodes::One { broker: Box::new(broker), _ports: Vec::new() }
        };
        Ok(Brokers { nodes, placeholders: Vec::new() })
    }

    /// Starts three brokers in three zones. All topics replicate through the directory `bucket`.
    pub fn start_with_transport(context: &Context, suite: &Suite, bucket: &Path) -> Result<Brokers> {
        let settings = format!(
            "broker.rack=zone-{{id}}\nottla.remote.url=file://{}\nottla.transport.enable=true\nottla.transport=bucket\n\
             ottla.transport.pack.min.bytes=1\nottla.transport.window.ms=20\nottla.http.listener=10.0.0.{{id}}:{METRICS_PORT}\n",
            bucket.display()
        );
        Ok(Brokers { nodes: start_three(context, suite, &settings, DISK_BYTES)?, placeholders: Vec::new() })
    }

    pub fn ensure_packs_were_used(&self) -> Result<()> {
        let Nodes::Three(cluster) = &self.nodes else { bail!("one broker has no followers") };
        let address = (cluster.members[0].host.address(), METRICS_PORT).into();
        let metrics = cluster.network.inside(|| http::get(address, "/metrics"))?;

        let reads = metrics
            .lines()
            .find_map(|line| line.strip_prefix("ottla_transport_requests_total{kind=\"read\"} "));
        let read_count: u64 = reads.context("the broker has no bucket transport")?.parse()?;
        println!("  the first broker has read {read_count} packs");
        ensure!(read_count > 0, "the first broker has read no pack");
        Ok(())
    }

    /// Starts brokers that also have a SASL and a TLS listener. `settings` are more lines of `server.properties`.
    pub fn start_secured(context: &Context, suite: &Suite, settings: &str) -> Result<Brokers> {
        let compat = context.root().join("e2e/compat");
        let secrets = context.scratch("secrets")?;
        let mut issue = Command::new("sh");
        issue.current_dir(&secrets).arg(compat.join("certificates.sh"));
        process::run("certificates.sh", &mut issue, LIMIT)?.success("certificates.sh")?;

        let (nodes, sasl, tls) = if suite.is_replicated {
            let settings = listeners("10.0.0.{id}", [9092, 9093, 9095, 9096], &secrets) + settings;
            let nodes = start_three(context, suite, &settings, COMPLETE_DISK_BYTES)?;
            let bootstrap = nodes.bootstrap();
            (nodes, bootstrap.replace(":9092", ":9095"), bootstrap.replace(":9092", ":9096"))
        } else {
            let sasl = Port::reserve()?;
            let tls = Port::reserve()?;
            let volume = Volume::new(context, &[])?;
            let ports =
                [volume.address().port(), volume.controller_address().port(), sasl.number(), tls.number()];
            let settings = listeners("127.0.0.1", ports, &secrets) + settings;
            let mut overrides = suite.settings.to_vec();
            overrides.extend(settings.lines().filter_map(|line| line.split_once('=')));
            volume.configure(&overrides)?;
            volume.format(context, context.broker_kind())?.success("storage format")?;

            let broker = Box::new(volume.start(context, context.broker_kind())?);
            let address = |port: u16| format!("127.0.0.1:{port}");
            (Nodes::One { broker, _ports: vec![sasl, tls] }, address(ports[2]), address(ports[3]))
        };
        let placeholders = vec![
            ("{suite}", compat.join(suite.name).display().to_string()),
            ("{secrets}", secrets.display().to_string()),
            ("{bootstrap}", nodes.bootstrap()),
            ("{sasl_bootstrap}", sasl),
            ("{tls_bootstrap}", tls),
        ];
        let brokers = Brokers { nodes, placeholders };
        brokers.create_user(context, &secrets)?;
        Ok(brokers)
    }

    fn create_user(&self, context: &Context, secrets: &Path) -> Result<()> {
        let password = secrets.join("password");
        std::fs::write(&password, PASSWORD)?;
        let options = Options::default();
        let target = self.target(&options, secrets.join("log"));
        for mechanism in ["scram-sha-256", "scram-sha-512"] {
            Ottla::from_command(target.command(context.cli()?))
                .args(["users", "set", USER, "--mechanism", mechanism])
                .bootstrap_server(&target.bootstrap)
                .arg("--password-file")
                .arg(&password)
                .run()?;
        }
        Ok(())
    }

    pub fn target<'a>(&'a self, options: &'a Options, log: PathBuf) -> Target<'a> {
        let network = match &self.nodes {
            Nodes::One { .. } => None,
            Nodes::Three(cluster) => Some(&cluster.network),
        };
        Target { bootstrap: self.nodes.bootstrap(), network, placeholders: &self.placeholders, options, log }
    }

    /// The logs of all brokers, one after the other.
    pub fn log(&self) -> Result<String> {
        match &self.nodes {
            Nodes::One { broker, .. } => broker.log(),
            Nodes::Three(cluster) => cluster.members.iter().map(|member| member.log()).collect(),
        }
    }

    /// Stops the brokers. Fails if one has exited, a replica stays out of sync, or a single broker has logged a warning.
    pub fn stop(self) -> Result<()> {
        match self.nodes {
            Nodes::One { broker, .. } => broker.stop(&[]).map(drop),
            Nodes::Three(mut cluster) => cluster.wait_until_in_sync(),
        }
    }
}

impl Nodes {
    fn bootstrap(&self) -> String {
        match self {
            Nodes::One { broker, .. } => broker.bootstrap(),
            Nodes::Three(cluster) => cluster.bootstrap(),
        }
    }
}

fn start_three(context: &Context, suite: &Suite, more: &str, disk_bytes: u64) -> Result<Nodes> {
    let own: String = suite.settings.iter().map(|(key, value)| format!("{key}={value}\n")).collect();
    let plan = Plan {
        kind: context.broker_kind(),
        settings: &[cluster::SETTINGS, &own, more].concat(),
        voters: Voters::Dynamic,
        has_node_tls: false,
        disk_bytes,
    };
    Ok(Nodes::Three(Cluster::start(context, &plan)?))
}

fn listeners(host: &str, [plaintext, controller, sasl, tls]: [u16; 4], secrets: &Path) -> String {
    let all = format!(
        "PLAINTEXT://{host}:{plaintext},CONTROLLER://{host}:{controller},SASL://{host}:{sasl},TLS://{host}:{tls}"
    );
    let jaas = |mechanism: &str, entry: &str| {
        format!("listener.name.sasl.{mechanism}.sasl.jaas.config=org.apache.kafka.common.security.{entry};\n")
    };
    let secrets = secrets.display();
    [
        format!(
            "listeners={all}\nadvertised.listeners={all}\n\
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT,TLS:SSL\n\
             ssl.keystore.type=PEM\nssl.keystore.location={secrets}/broker.pem\n\
             ssl.truststore.type=PEM\nssl.truststore.location={secrets}/ca.pem\n\
             sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512\n"
        ),
        jaas("plain", &format!("plain.PlainLoginModule required user_{USER}=\"{PASSWORD}\"")),
        jaas("scram-sha-256", "scram.ScramLoginModule required"),
        jaas("scram-sha-512", "scram.ScramLoginModule required"),
    ]
    .concat()
}

impl Target<'_> {
    /// A command that runs where it can reach the brokers.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let reaching = |program: &OsStr| match self.network {
            Some(network) => network.command(program),
            None => Command::new(program),
        };
        let Some((wrapper, arguments)) = self.options.wrapper.split_first() else {
            return reaching(program.as_ref());
        };
        let mut command = reaching(wrapper.as_ref());
        command.args(arguments.iter().map(|argument| self.expand(argument))).arg(program);
        command
    }

    /// The run's lines for the client's configuration file.
    pub fn client_config(&self) -> String {
        self.expand(&self.options.client)
    }

    /// Runs a test program with the run's arguments and environment. Returns both its output streams, and whether it
    /// succeeded within `limit`.
    pub fn run(&self, name: &str, command: &mut Command, limit: Duration) -> Result<(String, bool)> {
        command.args(self.options.arguments.iter().map(|argument| self.expand(argument)));
        command.envs(self.options.env.iter().map(|(name, value)| (name, self.expand(value))));
        std::fs::write(&self.log, "").with_context(|| self.log.display().to_string())?;
        let exit = Process::spawn(name, command, &self.log)?.wait(limit);
        let output = String::from_utf8_lossy(&std::fs::read(&self.log)?).into_owned();
        Ok(match exit {
            Ok(status) => (output, status.success()),
            Err(error) => (format!("{output}\n{error:#}"), false),
        })
    }

    fn expand(&self, text: &str) -> String {
        self.placeholders.iter().fold(text.to_owned(), |text, (name, value)| text.replace(name, value))
    }
}
