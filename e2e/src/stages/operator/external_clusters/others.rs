//! Scenarios about `KafkaGroup` and `KafkaSchema` resources.

use std::process::Command;

use anyhow::{Result, ensure};

use super::kafka::Version;
use super::lab::{LIMIT, Lab};
use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};

pub(super) fn groups(lab: &mut Lab<'_>) -> Result<()> {
    let config = "config: {consumer.session.timeout.ms: 50000}";
    lab.configure("")?;
    lab.apply("KafkaGroup", "fresh", config)?;
    if lab.kafka.version == Version::Three {
        return lab.expect("okg/fresh", "KafkaRefuses", "need Kafka 4.0").map(drop);
    }
    lab.expect("okg/fresh", "Ready", "")?;
    lab.kafka_has("configs describe group fresh", "50000")?;

    lab.admin("configs set group tuned consumer.heartbeat.interval.ms=6000")?;
    lab.admin("topics create read-by-busy")?;
    lab.admin("groups reset-offsets busy --topic read-by-busy --to-earliest --execute")?;
    lab.without_writes(|lab| {
        for name in ["tuned", "busy"] {
            lab.apply("KafkaGroup", name, config)?;
            lab.expect(&format!("okg/{name}"), "GroupHasConfigs", "ottla.dev/adopt")?;
        }

        lab.configure("mode: Observe")?;
        lab.kubectl("annotate okg/tuned ottla.dev/adopt=true")?;
        lab.expect("okg/tuned", "ObserveOnly", "50000").map(drop)
    })?;

    lab.configure("")?;
    lab.expect("okg/tuned", "DeletionNotAllowed", "consumer.heartbeat.interval.ms=6000")?;
    lab.kafka_has("configs describe group tuned", "50000")
}

pub(super) fn schemas(lab: &mut Lab<'_>) -> Result<()> {
    let port = Port::reserve()?;
    let url = format!("http://127.0.0.1:{}", port.number());
    let _registry = start_registry(lab, &url)?;
    let subjects = || lab.ottla(&format!("schemas list --schema-registry {url}"), "");
    process::wait_for_slowly("the registry", LIMIT, || Ok(subjects().ok()))?;
    lab.ottla(&format!("schemas register old-value - --type avro --schema-registry {url}"), r#""int""#)?;

    lab.configure("")?;
    for name in ["old-value", "new-value"] {
        lab.apply("KafkaSchema", name, r#"schema: '"long"', deletionPolicy: Delete"#)?;
    }
    lab.expect("oks/new-value", "NoRegistry", "spec.schemaRegistry")?;

    let registry = format!("schemaRegistry: {{url: '{url}'}}");
    lab.configure(&format!("mode: Observe, {registry}"))?;
    lab.expect("oks/new-value", "ObserveOnly", "a new version")?;
    ensure!(!subjects()?.contains("new-value"), "a schema was registered in mode Observe");

    lab.configure(&registry)?;
    lab.expect("oks/new-value", "Ready", "version 1")?;
    lab.expect("oks/old-value", "SubjectExists", "ottla.dev/adopt")?;
    lab.kubectl("annotate oks/old-value ottla.dev/adopt=true")?;
    lab.expect("oks/old-value", "Ready", "version 2")?;

    lab.kubectl("delete oks/old-value")?;
    lab.configure(&format!("allowDeletion: [Schemas], {registry}"))?;
    lab.kubectl("delete oks/new-value")?;
    let left = subjects()?;
    ensure!(left.contains("old-value") && !left.contains("new-value"), "the registry has:\n{left}");
    Ok(())
}

fn start_registry(lab: &Lab<'_>, url: &str) -> Result<Process> {
    let dir = lab.context.scratch("registry")?;
    let properties = dir.join("registry.properties");
    std::fs::write(
        &properties,
        format!("listeners={url}\nkafkastore.bootstrap.servers={}\n", lab.kafka.admin_address()),
    )?;

    let mut registry = Command::new(lab.context.registry()?);
    Process::spawn("registry", registry.arg("--config").arg(properties), &dir.join("log"))
}
