//! The cases that read records which are only in the store.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::OffsetSpec;

use super::plain;
use super::store::{LIMIT, Store, TIERED, wait_for_offsets};
use crate::benchmarks::cases::{RECORD_BYTES, TOPIC, mebibytes, reading};
use crate::benchmarks::{Reading, Scale};
use crate::harness::broker::{Broker, Kind};
use crate::harness::clients::batch;
use crate::harness::context::Context;
use crate::harness::{cluster, wait};

pub const SHARE: [&str; 2] =
    ["remote read, relative to plain GETs", "remote read, relative to plain GETs, 30 ms delay"];
pub const MEMORY: &str = "peak VmRSS";
const BATCH_RECORDS: u64 = 120;

/// One partition, beside plain requests for the same objects.
pub fn one_partition(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let store = Store::start(context, kind)?;
    let mut broker = store.warm_broker(scale, &[])?;
    let end = fill_remote(&broker, 1, 8000 / scale.divisor)?;

    // Whichever is first would read the store's files from the disk.
    read(&broker, 1, end)?;
    let before = broker.cpu()?;
    let store_before = store.cpu()?;
    let direct = read(&broker, 1, end)?;
    let cpu = broker.cpu()?.since(before).total().as_secs_f64() * 1e9 / direct.bytes as f64;
    let mut readings =
        vec![reading("remote read", "MB/s", direct.rate), reading("broker CPU per GB", "s", cpu)];
    readings.extend(store.cpu_since(store_before, direct.bytes)?);

    if let Some(minio) = &store.minio {
        let proxy = plain::Delay::start(minio.address(), Duration::from_millis(30))?;
        let plain = plain::rate(minio, minio.address())?;
        let plain_large = plain::rate_with_large_ranges(minio)?;
        let plain_delayed = plain::rate(minio, proxy.address)?;
        let (volume, ..) = broker.stop(&[])?;
        volume
            .configure(&store.settings(&[("ottla.remote.endpoint", &format!("http://{}", proxy.address))]))?;
        broker = volume.start(context, kind)?;
        wait_for_offsets(&broker, TOPIC, OffsetSpec::LatestTiered, end - 1)?;

        let delayed = read(&broker, 1, end)?.rate;
        readings.extend([
            reading("plain GETs", "MB/s", plain),
            reading(SHARE[0], "%", direct.rate / plain * 100.0),
            reading("plain GETs of 4 MiB", "MB/s", plain_large),
            reading("remote read, 30 ms delay", "MB/s", delayed),
            reading("plain GETs, 30 ms delay", "MB/s", plain_delayed),
            reading(SHARE[1], "%", delayed / plain_delayed * 100.0),
        ]);
    }

    store.remove([broker])?;
    Ok(readings)
}

/// Many partitions under a small memory limit. Fails unless each is read to its end.
pub fn many_partitions(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let store = Store::start(context, kind)?;
    let count = (500 / scale.divisor).max(5) as i32;
    let broker = store.warm_broker(scale, &[("ottla.memory.limit.bytes", "67108864")])?;
    let read = read(&broker, count, fill_remote(&broker, count, 16)?)?;
    let readings = vec![
        reading("remote read", "MB/s", read.rate),
        reading("longest wait of a partition for records", "s", read.wait_max.as_secs_f64()),
        reading(MEMORY, "MiB", mebibytes(broker.memory()?.resident_peak)),
    ];
    store.remove([broker])?;
    Ok(readings)
}

/// Writes batches to each partition of a new topic, and waits until none is local. Returns their end offset.
fn fill_remote(broker: &Broker, count: i32, batches: u64) -> Result<u64> {
    broker.create_topic(
        TOPIC,
        count,
        &[TIERED, ("local.retention.ms", "3000"), ("segment.bytes", "134217728")],
    )?;

    let mut probe = broker.probe()?;
    let batches = batches.max(1);
    for partition in 0..count {
        let batch =
            batch::batch(cluster::now_ms()?, &[&[7; RECORD_BYTES as usize][..]; BATCH_RECORDS as usize]);
        // Apache Kafka may advertise a leader before the replica has become the leader.
        wait::until("the first batch", LIMIT, || Ok(probe.produce(TOPIC, partition, &batch).ok()))?;
        (1..batches).try_for_each(|_| probe.produce(TOPIC, partition, &batch).map(drop))?;
    }

    wait_for_offsets(broker, TOPIC, OffsetSpec::EarliestLocal, count as u64 * batches * BATCH_RECORDS)?;
    Ok(batches * BATCH_RECORDS)
}

struct Read {
    bytes: u64,
    /// In MB/s.
    rate: f64,
    wait_max: Duration,
}

/// Reads as the Java consumer does: a partition that got records goes to the end of the next request.
fn read(broker: &Broker, count: i32, end: u64) -> Result<Read> {
    let mut probe = broker.probe()?;
    let started = Instant::now();
    let mut positions: VecDeque<(i32, i64)> = (0..count).map(|partition| (partition, 0)).collect();
    let mut served = vec![started; positions.len()];
    let mut bytes = 0;
    let mut wait_max = Duration::ZERO;
    while !positions.is_empty() {
        ensure!(started.elapsed() < LIMIT, "{} partitions were not read to their end", positions.len());
        for (partition, fetched) in probe.poll_many(TOPIC, positions.make_contiguous())? {
            let at =
                positions.iter().position(|it| it.0 == partition).context("a partition was not requested")?;
            let batches = batch::split(fetched.records);
            let Some((first, last)) = batches.first().zip(batches.last()) else { continue };
            ensure!(
                positions.remove(at) == Some((partition, first.0)),
                "partition {partition} jumped to {}",
                first.0
            );

            positions
                .extend(Some((partition, batch::next_offset(last.1))).filter(|it| it.1 < end.cast_signed()));
            bytes += batches.iter().map(|it| it.1.len() as u64).sum::<u64>();
            wait_max =
                wait_max.max(std::mem::replace(&mut served[partition as usize], Instant::now()).elapsed());
        }
    }

    Ok(Read { bytes, rate: bytes as f64 / 1e6 / started.elapsed().as_secs_f64(), wait_max })
}
