//! Replicas, topics and the feature come and go.

use anyhow::{Result, ensure};

use super::site::{LIMIT, TOPIC, TieredSite, eventually, metric};
use crate::harness::broker::{Broker, CLUSTER_ID, Kind, Volume};
use crate::harness::mirror::clients::same;

pub(super) fn new_replica(site: &mut TieredSite<'_>) -> Result<()> {
    let first = site.start_with_topic(&[])?;
    site.produce(&first, 200, 10_000)?;
    site.wait_for_end(&first, "uploadedEndOffset")?;
    site.ottla(&first, "configs set topic orders ottla.remote.upload.interval.ms=600000")?;
    site.produce(&first, 10, 100)?;

    let expected = site.clients.read(&first.bootstrap(), TOPIC)?;
    let volume = Volume::new(site.context, &[])?;
    let listener = format!("PLAINTEXT://{}", volume.address());
    let controller = first.controller();
    site.configure(
        &volume,
        &[
            ("process.roles", "broker"),
            ("node.id", "2"),
            ("listeners", &listener),
            ("controller.quorum.bootstrap.servers", &controller),
        ],
    )?;
    site.run(&volume, &format!("storage format -c server.properties -t {CLUSTER_ID}"))?
        .success("storage format")?;

    let second = volume.start(site.context, Kind::Ottla)?;
    eventually("the reassignment", || site.ottla(&first, "reassign execute --topic orders --onto 2 --wait"))?;
    let copied = metric(&first, "kafka_server_brokertopicmetrics_replicationbytesout_total")?;
    ensure!(copied < 100_000, "the new replica copied {copied} bytes");

    same(&expected, &site.clients.read(&second.bootstrap(), TOPIC)?)
}

pub(super) fn feature(site: &mut TieredSite<'_>) -> Result<()> {
    const NO_BUCKET: &[(&str, &str)] = &[("ottla.remote.url", "")];
    const ENABLE: &str = "configs set topic orders remote.storage.enable=true";
    const RAISE: &str = "features upgrade ottla.remote.version=2";
    const LOWER: &str = "features downgrade ottla.remote.version=0";
    let broker = site.start(NO_BUCKET)?;
    broker.create_topic(TOPIC, 1, &[])?;
    site.produce(&broker, 100, 100)?;
    site.wait_for_state(&broker, "NoBucket")?;
    site.refuses(&broker, RAISE, "ottla.remote.url")?;
    site.refuses(&broker, ENABLE, "ottla.remote.url")?;

    let broker = site.restart(broker, &[])?;
    site.wait_for_state(&broker, "NotEnabled")?;
    ensure!(broker.log()?.contains(RAISE), "the log does not name the command");
    site.refuses(&broker, ENABLE, RAISE)?;
    site.ottla(&broker, RAISE)?;
    site.ottla(&broker, ENABLE)?;
    site.offload(&broker)?;
    site.refuses(&broker, LOWER, "orders is tiered")?;

    let volume = broker.kill()?;
    site.configure(&volume, NO_BUCKET)?;
    let mut refused = volume.spawn(site.context, Kind::Ottla)?;
    let status = refused.wait(LIMIT)?;
    let log = std::fs::read_to_string(refused.log())?;
    ensure!(!status.success() && log.contains("this node has no bucket"), "{status}: {log}");
    site.configure(&volume, &[])?;
    let broker = volume.start(site.context, Kind::Ottla)?;
    ensure!(site.clients.read(&broker.bootstrap(), TOPIC)?.len() == 100, "the refused start lost records");

    site.refuses(
        &broker,
        "configs delete topic orders remote.storage.enable",
        "remote.log.delete.on.disable",
    )?;
    site.ottla(
        &broker,
        "configs set topic orders remote.storage.enable=false remote.log.delete.on.disable=true",
    )?;
    site.produce(&broker, 10, 100)?;
    wait_until_empty(site, &broker)?;
    site.ottla(&broker, LOWER)?;
    eventually("a metadata snapshot", || {
        ensure!(broker.log()?.contains("wrote snapshot"));
        Ok(())
    })?;
    let volume = broker.kill()?;
    volume.configure(&[])?;
    let kafka = volume.start(site.context, Kind::Kafka)?;
    let offsets: Vec<_> = site.clients.read(&kafka.bootstrap(), TOPIC)?.iter().map(|it| it.offset).collect();
    same(&(100..110).collect::<Vec<_>>(), &offsets)
}

fn wait_until_empty(site: &TieredSite<'_>, broker: &Broker) -> Result<()> {
    eventually("the deletion of the objects", || {
        let found = site.verify(broker)?;
        ensure!(found.is_null() || found["objects"] == 0 && found["orphans"] == 0, "{found}");
        Ok(())
    })
}

pub(super) fn deletion(site: &mut TieredSite<'_>) -> Result<()> {
    let broker = site.start_with_topic(&[("ottla.remote.delete.delay.ms", "0")])?;
    site.offload(&broker)?;
    site.ottla(&broker, "configs set topic orders retention.ms=1000")?;
    site.wait_for_end(&broker, "logStartOffset")?;
    wait_until_empty(site, &broker)?;

    // Deleted topics are looked for once a minute, so only the soak waits for that.
    if site.context.by_depth(false, false, true) {
        site.ottla(&broker, "topics delete orders --yes")?;
        for is_gone in [false, true] {
            eventually("the deletion of the topic's folder", || {
                let found = site.verify(&broker)?;
                ensure!(found.is_null() || !is_gone && found["state"] == "Deleted", "{found}");
                Ok(())
            })?;
        }
    }
    Ok(())
}
