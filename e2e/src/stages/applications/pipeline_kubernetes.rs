//! The stage `pipeline-kubernetes`: the manifests of `examples/pipeline`, and its Kafka Connect worker in a pod.
//!
//! No image can be pulled, so the worker's pod has Ottla's image with this machine's JVM and Kafka's jars mounted into it.

use std::os::unix::fs::PermissionsExt;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::clients::pipeline;
use crate::harness::cluster::exactly_once;
use crate::harness::context::Context;
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, scenario};
use crate::harness::scenarios::secure::entry;
use crate::harness::tally::Tally;
use crate::harness::toolchains::require;
use crate::harness::wait::eventually;

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario("a server-side dry run accepts the manifests in a restricted namespace", dry_run),
    scenario("a Connect worker with a KafkaUser's Secret runs a sink connector", connect),
];

pub fn run(context: &Context) -> Result<Tally> {
    require::on_path("curl", "curl")?;
    runner::run(context, SCENARIOS)
}

fn manifest(lab: &Lab, name: &str) -> String {
    pipeline::example(lab.context).join("kubernetes").join(name).display().to_string()
}

fn dry_run(lab: &Lab) -> Result<()> {
    let apply = ["apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors"];
    for (option, name, count) in [("-k", "", 14), ("-f", "connect.yaml", 3)] {
        let output = lab.kubectl(&[&apply[..], &[option, &manifest(lab, name)]].concat())?;
        ensure!(output.matches("(server dry run)").count() == count, "{output}");
    }
    Ok(())
}

fn connect(lab: &Lab) -> Result<()> {
    // The restricted profile forbids host paths.
    lab.kubectl(&["create", "namespace", "wiki"])?;
    let lab = lab.in_namespace("wiki");
    for name in ["cluster.yaml", "topics.yaml", "users.yaml", "connect.yaml"] {
        lab.kubectl(&["apply", "-f", &manifest(&lab, name)])?;
    }
    for resource in
        ["kafkacluster/wiki", "kafkatopic/wiki.changes", "kafkauser/wiki-ingest", "kafkauser/wiki-connect"]
    {
        lab.wait_ready(resource)?;
    }
    lab.kubectl(&["patch", "deployment/wiki-connect", "--patch", &with_local_java(&lab)?.to_string()])?;
    let shell =
        |script: &str| lab.kubectl(&["exec", "deployment/wiki-connect", "--", "/bin/sh", "-c", script]);
    let connector =
        json!({"connector.class": "FileStreamSink", "topics": "wiki.changes", "file": "/tmp/changes.txt"});
    let put = format!(
        "/usr/bin/curl -fsS -X PUT --json '{connector}' http://127.0.0.1:8083/connectors/to-file/config"
    );
    let log = || lab.kubectl(&["logs", "deployment/wiki-connect", "--tail=30"]).unwrap_or_default();
    eventually("the worker to take a connector", || shell(&put)).with_context(log)?;

    let login = entry(&lab, "wiki-ingest", "client.properties")?;
    shell(&format!(
        "cat > /tmp/ingest <<'END'\n{login}\nEND\necho hello | /opt/kafka/ottla produce wiki.changes --command-config /tmp/ingest"
    ))?;
    let copied = eventually("the record to be in the file", || {
        ensure!(shell("cat /tmp/changes.txt")?.trim() == "hello", "it is not");
        Ok(())
    });
    copied.with_context(log)
}

/// The patch that replaces the image `apache/kafka`.
fn with_local_java(lab: &Lab) -> Result<Value> {
    let home = lab.context.scratch("kafka")?;
    let jars = exactly_once::jars(lab.context)?.class_path();
    let java = require::find("java").context("java is not on the PATH")?.canonicalize()?;
    let script = format!(
        "#!/bin/sh\nexec {} $KAFKA_HEAP_OPTS -cp '/opt/kafka/libs/*' org.apache.kafka.connect.cli.ConnectDistributed \"$@\"\n",
        java.display()
    );
    for dir in ["bin", "libs"] {
        std::fs::create_dir(home.join(dir))?;
    }

    std::fs::write(home.join("bin/connect-distributed.sh"), script)?;
    std::fs::copy(lab.context.cli()?, home.join("ottla"))?;
    for path in ["", "bin", "bin/connect-distributed.sh"] {
        std::fs::set_permissions(home.join(path), std::fs::Permissions::from_mode(0o755))?;
    }

    let mut paths =
        vec![("/opt/kafka".into(), home), ("/opt/kafka/libs".into(), jars.trim_end_matches("/*").into())];
    let configuration = std::fs::read_dir("/etc")?.flatten().map(|entry| entry.path());
    let system = configuration.filter(|path| path.to_string_lossy().starts_with("/etc/java"));
    let system = system.chain(["/usr", "/bin", "/lib", "/lib64"].map(std::path::PathBuf::from));
    paths.extend(system.filter(|path| path.is_dir()).map(|path| (path.clone(), path)));

    let (mounts, volumes): (Vec<Value>, Vec<Value>) = (paths.iter().enumerate())
        .map(|(index, (inside, outside))| {
            let name = format!("host-{index}");
            (
                json!({"name": name, "mountPath": inside, "readOnly": true}),
                json!({"name": name, "hostPath": {"path": outside}}),
            )
        })
        .unzip();
    let image = text(&lab.get("kafkacluster/wiki")?, "/status/image").to_owned();
    let env = json!([{"name": "PATH", "value": "/usr/bin:/bin"}]);
    let container = json!({"name": "connect", "image": image, "env": env, "volumeMounts": mounts});
    Ok(json!({"spec": {"template": {"spec": {"containers": [container], "volumes": volumes}}}}))
}
