//! Clients get the same results from the bucket as from the disk, however slow it is.

use anyhow::{Result, ensure};
use client::{Client, ClientConfig};
use model::{Offset, PartitionIndex, TopicPartition};
use serde_json::json;

use super::site::{LIMIT, TOPIC, TieredSite, eventually, metric};
use crate::harness::broker::{Broker, Kind};
use crate::harness::mirror::clients::same;
use crate::harness::mirror::worker::{Worker, offset_preserving};
use crate::harness::mirror::{TARGET_CLUSTER_ID, start_broker};
use crate::harness::process::Process;

/// The offset, timestamp and epoch for each time or code of ListOffsets.
fn look_up(site: &mut TieredSite<'_>, address: &str, times: &[i64]) -> Result<Vec<[i64; 3]>> {
    times
        .iter()
        .map(|time| site.clients.call("lookup", address, json!({"topic": TOPIC, "time": time})))
        .collect()
}

pub(super) fn same_results(site: &mut TieredSite<'_>) -> Result<()> {
    // Such a pool makes objects of 384 KiB, so the aborted transaction spans several.
    let settings = [("ottla.remote.memory.bytes", "2097152")];
    let broker = site.start_with_topic(&settings)?;
    let address = &broker.bootstrap();
    site.clients.begin(address, "long", TOPIC, 5)?;
    site.produce(&broker, 300, 5000)?;
    site.clients.end("long", false)?;
    site.clients.produce_transactions(address, TOPIC)?;
    eventually("the markers", || site.clients.has_no_open_transaction(address, TOPIC))?;
    let committed = site.clients.read(address, TOPIC)?;
    let all = site.clients.read_uncommitted(address, TOPIC)?;
    ensure!(
        committed.len() > 400 && committed.len() < all.len(),
        "the topic lacks committed or aborted records"
    );
    let times: Vec<_> =
        all.iter().step_by(37).map(|it| it.timestamp).chain([0, i64::MAX, -1, -2, -3]).collect();
    let found = look_up(site, address, &times)?;

    let end = site.offload(&broker)?;
    let tiers: Vec<_> = look_up(site, address, &[-4, -5, -6])?.iter().map(|it| it[0]).collect();
    same(&[end, end - 1, end], &tiers)?;
    same(&found, &look_up(site, address, &times)?)?;
    same(&all, &site.clients.read_uncommitted(address, TOPIC)?)?;
    let verified = site.verify(&broker)?;
    ensure!(verified["endOffset"] == end && verified["objects"].as_u64() > Some(3), "{verified}");
    ensure!(
        verified["sizeBytes"] == metric(&broker, "ottla_remote_size_bytes")?,
        "the metric differs from {verified}"
    );
    let broker = broker.stop(&[])?.0.start(site.context, Kind::Ottla)?;
    same(&committed, &site.clients.read(address, TOPIC)?)?;

    site.ottla(&broker, "topics delete-records orders --before-offset 250 --execute")?;
    same(&committed[committed.partition_point(|it| it.offset < 250)..], &site.clients.read(address, TOPIC)?)?;
    ensure!(
        look_up(site, address, &[-2, 0])?.iter().all(|it| it[0] == 250),
        "a lookup finds deleted records"
    );
    broker.stop(&[]).map(drop)
}

pub(super) fn outage(site: &mut TieredSite<'_>) -> Result<()> {
    let broker = site.start_with_topic(&[])?;
    site.offload(&broker)?;
    site.store.set_available(false)?;

    let waiting = during_outage(site, broker);
    site.store.set_available(true)?;
    let (broker, mut consumer) = waiting?;
    ensure!(consumer.wait(LIMIT)?.success(), "the consumer failed");

    let lines = std::fs::read_to_string(consumer.log())?;
    let offsets: Vec<_> = lines
        .lines()
        .filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok()?["offset"].as_i64())
        .collect();
    same(&(0..150).collect::<Vec<_>>(), &offsets)?;
    site.wait_for_end(&broker, "localStartOffset").map(drop)
}

/// Returns a consumer that waits for the remote records.
fn during_outage(site: &mut TieredSite<'_>, broker: Broker) -> Result<(Broker, Process)> {
    let broker = broker.stop(&["tiered storage", "bucket"])?.0.start(site.context, Kind::Ottla)?;
    site.produce(&broker, 50, 100)?;
    let mut command = site
        .command(broker.volume(), "consume orders --from-beginning --exit-at-end -o jsonl")?
        .into_command();
    let mut consumer = Process::spawn("consume", &mut command, &broker.volume().file("consumed"))?;
    eventually("the upload lag", || {
        ensure!(
            metric(&broker, "ottla_remote_upload_lag_seconds")? > 0
                && metric(&broker, "ottla_remote_upload_lag_bytes")? > 5000
        );
        Ok(())
    })?;

    let local = site.ottla(&broker, "consume orders --offset 100 --exit-at-end -o jsonl")?;
    ensure!(local.stdout.lines().count() == 50, "the local records are incomplete");
    ensure!(
        site.run(broker.volume(), "remote status")?.status.code() == Some(3),
        "the bucket is reported as ready"
    );
    ensure!(consumer.status()?.is_none(), "the consumer ended: {}", std::fs::read_to_string(consumer.log())?);
    Ok((broker, consumer))
}

/// While a download is pending, fetches below the high watermark are empty.
pub(super) fn mirror_link(site: &mut TieredSite<'_>) -> Result<()> {
    let source = site.start_with_topic(&[
        ("ottla.remote.memory.bytes", "2097152"),
        ("remote.fetch.max.wait.ms", "1"),
        ("remote.log.manager.fetch.max.bytes.per.second", "100000"),
    ])?;
    let target = start_broker(site.context, Kind::Ottla, TARGET_CLUSTER_ID)?;
    let from = &source.bootstrap();
    let to = &target.bootstrap();
    site.produce(&source, 60, 5000)?;
    site.clients.produce_transactions(from, TOPIC)?;
    eventually("the markers", || site.clients.has_no_open_transaction(from, TOPIC))?;
    let expected = site.clients.read(from, TOPIC)?;
    site.offload(&source)?;
    let worker = Worker::start(site.context, &offset_preserving("link", from, to, TOPIC))?;
    worker.explain(eventually("the copy", || same(&expected, &site.clients.read(to, TOPIC)?)))?;
    worker.stop()?;

    // The console and the comparisons of a link fetch only once.
    let source = site.restart(source, &[("remote.fetch.max.wait.ms", "1")])?;
    let config = ClientConfig { bootstrap: vec![source.bootstrap()], ..ClientConfig::default() };
    let fetched = env::machine::run(1, |env| async move {
        Client::new(env, config)?
            .fetch_batches(&TopicPartition::new(TOPIC, PartitionIndex(0)), Offset(0))
            .await
    })??;
    ensure!(!fetched.bytes.is_empty(), "a pending download looks like a gap");
    Ok(())
}
