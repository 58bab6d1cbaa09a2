//! Scenarios about `KafkaGroup` and `KafkaSchema` resources.

use std::process::Command;

use anyhow::{Result, ensure};

use super::external_cluster::{ExternalCluster, LIMIT};
use super::kafka::Version;
use crate::harness::host::port::Port;
use crate::harness::process::Process;
use crate::harness::wait;

pub(super) fn groups(external: &mut ExternalCluster<'_>) -> Result<()> {
    let config = "config: {consumer.session.timeout.ms: 50000}";
    external.configure("")?;
    external.apply("KafkaGroup", "fresh", config)?;
    if external.kafka.version == Version::Three {
        return external.expect("okg/fresh", "KafkaRefuses", "need Kafka 4.0").map(drop);
    }
    external.expect("okg/fresh", "Ready", "")?;
    external.kafka_has("configs describe group fresh", "50000")?;

    external.admin("configs set group tuned consumer.heartbeat.interval.ms=6000")?;
    external.admin("topics create read-by-busy")?;
    external.admin("groups reset-offsets busy --topic read-by-busy --to-earliest --execute")?;
    external.without_writes(|external| {
        for name in ["tuned", "busy"] {
            external.apply("KafkaGroup", name, config)?;
            external.expect(&format!("okg/{name}"), "GroupHasConfigs", "ottla.dev/adopt")?;
        }

        external.configure("mode: Observe")?;
        external.kubectl("annotate okg/tuned ottla.dev/adopt=true")?;
        external.expect("okg/tuned", "ObserveOnly", "50000").map(drop)
    })?;

    external.configure("")?;
    external.expect("okg/tuned", "DeletionNotAllowed", "consumer.heartbeat.interval.ms=6000")?;
    external.kafka_has("configs describe group tuned", "50000")
}

pub(super) fn schemas(external: &mut ExternalCluster<'_>) -> Result<()> {
    let port = Port::reserve()?;
    let url = format!("http://127.0.0.1:{}", port.number());
    let _registry = start_registry(external, &url)?;
    let subjects = || external.ottla(&format!("schemas list --schema-registry {url}"), "");
    wait::until_slowly("the registry", LIMIT, || Ok(subjects().ok()))?;
    external
        .ottla(&format!("schemas register old-value - --type avro --schema-registry {url}"), r#""int""#)?;

    external.configure("")?;
    for name in ["old-value", "new-value"] {
        external.apply("KafkaSchema", name, r#"schema: '"long"', deletionPolicy: Delete"#)?;
    }
    external.expect("oks/new-value", "NoRegistry", "spec.schemaRegistry")?;

    let registry = format!("schemaRegistry: {{url: '{url}'}}");
    external.configure(&format!("mode: Observe, {registry}"))?;
    external.expect("oks/new-value", "ObserveOnly", "a new version")?;
    ensure!(!subjects()?.contains("new-value"), "a schema was registered in mode Observe");

    external.configure(&registry)?;
    external.expect("oks/new-value", "Ready", "version 1")?;
    external.expect("oks/old-value", "SubjectExists", "ottla.dev/adopt")?;
    external.kubectl("annotate oks/old-value ottla.dev/adopt=true")?;
    external.expect("oks/old-value", "Ready", "version 2")?;

    external.kubectl("delete oks/old-value")?;
    external.configure(&format!("allowDeletion: [Schemas], {registry}"))?;
    external.kubectl("delete oks/new-value")?;
    let left = subjects()?;
    ensure!(left.contains("old-value") && !left.contains("new-value"), "the registry has:\n{left}");
    Ok(())
}

fn start_registry(external: &ExternalCluster<'_>, url: &str) -> Result<Process> {
    let dir = external.context.scratch("registry")?;
    let properties = dir.join("registry.properties");
    std::fs::write(
        &properties,
        format!("listeners={url}\nkafkastore.bootstrap.servers={}\n", external.kafka.admin_address()),
    )?;

    let mut registry = Command::new(external.context.registry()?);
    Process::spawn("registry", registry.arg("--config").arg(properties), &dir.join("log"))
}
