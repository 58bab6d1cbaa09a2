//! Replicas, topics and the feature come and go.

use anyhow::{Result, ensure};

use super::lab::{LIMIT, Lab, TOPIC, eventually, metric};
use crate::harness::broker::{Broker, CLUSTER_ID, Kind, Volume};
use crate::harness::mirror::clients::same;

pub(super) fn new_replica(lab: &mut Lab<'_>) -> Result<()> {
    let first = lab.start_with_topic(&[])?;
    lab.produce(&first, 200, 10_000)?;
    lab.wait_for_end(&first, "uploadedEndOffset")?;
    lab.ottla(&first, "configs set topic orders ottla.remote.upload.interval.ms=600000")?;
    lab.produce(&first, 10, 100)?;

    let expected = lab.clients.read(&first.bootstrap(), TOPIC)?;
    let volume = Volume::new(lab.context, &[])?;
    let listener = format!("PLAINTEXT://{}", volume.address());
    let controller = first.controller();
    lab.configure(
        &volume,
        &[
            ("process.roles", "broker"),
            ("node.id", "2"),
            ("listeners", &listener),
            ("controller.quorum.bootstrap.servers", &controller),
        ],
    )?;
    lab.run(&volume, &format!("storage format -c server.properties -t {CLUSTER_ID}"))?
        .success("storage format")?;

    let second = volume.start(lab.context, Kind::Ottla)?;
    eventually("the reassignment", || lab.ottla(&first, "reassign execute --topic orders --onto 2 --wait"))?;
    let copied = metric(&first, "kafka_server_brokertopicmetrics_replicationbytesout_total")?;
    ensure!(copied < 100_000, "the new replica copied {copied} bytes");

    same(&expected, &lab.clients.read(&second.bootstrap(), TOPIC)?)
}

pub(super) fn feature(lab: &mut Lab<'_>) -> Result<()> {
    const NO_BUCKET: &[(&str, &str)] = &[("ottla.remote.url", "")];
    const ENABLE: &str = "configs set topic orders remote.storage.enable=true";
    const RAISE: &str = "features upgrade ottla.remote.version=2";
    const LOWER: &str = "features downgrade ottla.remote.version=0";
    let broker = lab.start(NO_BUCKET)?;
    broker.create_topic(TOPIC, 1, &[])?;
    lab.produce(&broker, 100, 100)?;
    lab.wait_for_state(&broker, "NoBucket")?;
    lab.refuses(&broker, RAISE, "ottla.remote.url")?;
    lab.refuses(&broker, ENABLE, "ottla.remote.url")?;

    let broker = lab.restart(broker, &[])?;
    lab.wait_for_state(&broker, "NotEnabled")?;
    ensure!(broker.log()?.contains(RAISE), "the log does not name the command");
    lab.refuses(&broker, ENABLE, RAISE)?;
    lab.ottla(&broker, RAISE)?;
    lab.ottla(&broker, ENABLE)?;
    lab.offload(&broker)?;
    lab.refuses(&broker, LOWER, "orders is tiered")?;

    let volume = broker.kill()?;
    lab.configure(&volume, NO_BUCKET)?;
    let mut refused = volume.spawn(lab.context, Kind::Ottla)?;
    let status = refused.wait(LIMIT)?;
    let log = std::fs::read_to_string(refused.log())?;
    ensure!(!status.success() && log.contains("this node has no bucket"), "{status}: {log}");
    lab.configure(&volume, &[])?;
    let broker = volume.start(lab.context, Kind::Ottla)?;
    ensure!(lab.clients.read(&broker.bootstrap(), TOPIC)?.len() == 100, "the refused start lost records");

    lab.refuses(
        &broker,
        "configs delete topic orders remote.storage.enable",
        "remote.log.delete.on.disable",
    )?;
    lab.ottla(
        &broker,
        "configs set topic orders remote.storage.enable=false remote.log.delete.on.disable=true",
    )?;
    lab.produce(&broker, 10, 100)?;
    wait_until_empty(lab, &broker)?;
    lab.ottla(&broker, LOWER)?;
    eventually("a metadata snapshot", || {
        ensure!(broker.log()?.contains("wrote snapshot"));
        Ok(())
    })?;
    let volume = broker.kill()?;
    volume.configure(&[])?;
    let kafka = volume.start(lab.context, Kind::Kafka)?;
    let offsets: Vec<_> = lab.clients.read(&kafka.bootstrap(), TOPIC)?.iter().map(|it| it.offset).collect();
    same(&(100..110).collect::<Vec<_>>(), &offsets)
}

fn wait_until_empty(lab: &Lab<'_>, broker: &Broker) -> Result<()> {
    eventually("the deletion of the objects", || {
        let found = lab.verify(broker)?;
        ensure!(found.is_null() || found["objects"] == 0 && found["orphans"] == 0, "{found}");
        Ok(())
    })
}

pub(super) fn deletion(lab: &mut Lab<'_>) -> Result<()> {
    let broker = lab.start_with_topic(&[("ottla.remote.delete.delay.ms", "0")])?;
    lab.offload(&broker)?;
    lab.ottla(&broker, "configs set topic orders retention.ms=1000")?;
    lab.wait_for_end(&broker, "logStartOffset")?;
    wait_until_empty(lab, &broker)?;

    // Deleted topics are looked for once a minute, so only the soak waits for that.
    if lab.context.by_depth(false, false, true) {
        lab.ottla(&broker, "topics delete orders --yes")?;
        for is_gone in [false, true] {
            eventually("the deletion of the topic's folder", || {
                let found = lab.verify(&broker)?;
                ensure!(found.is_null() || !is_gone && found["state"] == "Deleted", "{found}");
                Ok(())
            })?;
        }
    }
    Ok(())
}
