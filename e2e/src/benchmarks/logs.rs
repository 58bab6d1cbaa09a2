//! What a broker spends on its logs without clients: compaction and recovery.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::cases::{TOPIC, mebibytes, reading};
use super::events::Plan;
use super::{Reading, Scale, load};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::context::Context;
use crate::harness::wait;

pub const TIME: &str = "time, with its start";
pub const CPU: &str = "broker CPU, with its start";
pub const MEMORY: &str = "peak VmRSS";
const LIMIT: Duration = Duration::from_secs(600);

/// The segment files of a partition, in order. An empty partition may have no directory.
fn segments(dir: &Path) -> Vec<PathBuf> {
    let files = std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut segments: Vec<_> = files.filter(|path| path.extension().is_some_and(|it| it == "log")).collect();
    segments.sort();
    segments
}

pub fn size_bytes(dir: &Path) -> Result<u64> {
    segments(dir).iter().map(|path| Ok(path.metadata()?.len())).sum()
}

/// Removes a partition's records from the page cache.
pub fn evict(dir: &Path) -> Result<()> {
    for path in segments(dir) {
        let file = File::open(path)?;
        file.sync_data()?;
        rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed)?;
    }
    Ok(())
}

/// The cleaner of a new process compacts a log in which each key has ten records.
pub fn compaction(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let records = 10_000_000 / scale.divisor;
    let broker = Broker::start(context, kind, &[("log.cleaner.enable", "false")])?;
    let segment_bytes = ((128 << 20) / scale.divisor).max(1 << 20).to_string();
    broker.create_topic(TOPIC, 1, &[("cleanup.policy", "compact"), ("segment.bytes", &segment_bytes)])?;

    let plan = Plan { record_bytes: 200, keys: records / 10, ..Plan::bulk(records) };
    plan.send(&mut load::java_clients(context)?, &broker, TOPIC, 1)?;
    let (volume, ..) = broker.stop(&["log.cleaner.enable"])?;
    let dir = volume.partition(TOPIC, 0);
    let before = size_bytes(&dir)?;
    volume.configure(&[("log.cleaner.backoff.ms", "100")])?;

    let checkpoint = volume.log_dir().join("cleaner-offset-checkpoint");
    let (broker, readings) = start_until(context, kind, volume, |_| {
        std::fs::read_to_string(&checkpoint).is_ok_and(|text| text.contains(TOPIC))
    })?;
    let (volume, ..) = broker.stop(&[])?;
    let after = size_bytes(&dir)?;
    ensure!(after < before / 4, "compaction left {after} of {before} bytes");
    volume.remove().map(|()| readings)
}

/// A new process recovers 16 partitions after `kill -9`.
pub fn recovery(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    const PARTITION_COUNT: i32 = 16;
    let broker = Broker::start(context, kind, &[])?;
    let records = (2_000_000 / scale.divisor).max(1);
    broker.create_topic(TOPIC, PARTITION_COUNT, &[])?;
    Plan::bulk(records).send(&mut load::java_clients(context)?, &broker, TOPIC, PARTITION_COUNT)?;
    let (broker, readings) = start_until(context, kind, broker.kill()?, |broker| {
        let Ok(mut probe) = broker.probe() else { return false };
        let ends = (0..PARTITION_COUNT).map(|partition| probe.list_offset(TOPIC, partition, -1));
        ends.sum::<Result<i64>>().is_ok_and(|count| count.cast_unsigned() == records)
    })?;
    broker.kill()?.remove().map(|()| readings)
}

/// Starts a broker, and measures it until `is_done`.
fn start_until(
    context: &Context,
    kind: Kind,
    volume: Volume,
    is_done: impl Fn(&Broker) -> bool,
) -> Result<(Broker, Vec<Reading>)> {
    let started = Instant::now();
    let mut broker = volume.launch(context, kind)?;
    wait::until_every(Duration::from_millis(50), "the broker's work", LIMIT, || {
        broker.alive().map(|()| is_done(&broker).then_some(()))
    })?;
    let readings = vec![
        reading(TIME, "s", started.elapsed().as_secs_f64()),
        reading(CPU, "s", broker.cpu()?.total().as_secs_f64()),
        reading(MEMORY, "MiB", mebibytes(broker.memory()?.resident_peak)),
    ];
    Ok((broker, readings))
}
