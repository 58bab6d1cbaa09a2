//! Which member gets which record, and how often, on one broker.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use records::Batches;
use serde_json::json;

use crate::harness::clients::probe::Probe;
use crate::harness::clients::share::Queue;
use crate::harness::context::Context;
use crate::harness::wait::{LIMIT, eventually};

const LOCK_DURATION: &str = "share.record.lock.duration.ms";

/// Member `one` acquires the record `a`.
fn hold_a_record(queue: &mut Queue) -> Result<()> {
    queue.create(&json!({}))?;
    queue.produce("a")?;
    queue.join("one")?;
    queue.receives("one", "a1")
}

pub(super) fn two_members(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.configure(LOCK_DURATION, "60000")?;
    hold_a_record(queue)?;
    queue.produce("bcd")?;
    queue.join("two")?;
    queue.receives("two", "b1 c1 d1")?;
    queue.acknowledge("two", &json!({"b": "RELEASE", "c": "REJECT"}))?;
    queue.is_at(0, 2)?;
    queue.acknowledge("one", &json!({}))?;
    queue.drains("two", "b2", &[4])
}

pub(super) fn acquire_modes(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.create(&json!({}))?;
    for (mode, polls) in [("batch_optimized", &["a1 b1 c1"][..]), ("record_limit", &["a1 b1", "c1"])] {
        queue.produce("abc")?;
        let config = json!({"share.acquire.mode": mode, "max.poll.records": 2});
        queue.call::<()>("join", json!({"member": mode, "config": config}))?;
        for expected in polls {
            queue.receives(mode, expected)?;
            queue.acknowledge(mode, &json!({}))?;
        }
        queue.leave()?;
    }
    queue.is_at(6, 0)
}

pub(super) fn closing(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.configure(LOCK_DURATION, "60000")?;
    let started = Instant::now();
    hold_a_record(queue)?;
    queue.leave()?;
    queue.join("two")?;
    queue.drains("two", "a2", &[1])?;
    ensure!(started.elapsed() < Duration::from_secs(60), "the record returned only after its lock expired");
    Ok(())
}

pub(super) fn lock_timeout(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.configure(LOCK_DURATION, "3000")?;
    hold_a_record(queue)?;
    queue.join("two")?;
    queue.receives("two", "a2")?;
    let errors = queue.try_acknowledge("one", &json!({}))?;
    ensure!(errors == ["InvalidRecordStateException"], "the former owner's acknowledgement got {errors:?}");
    queue.acknowledge("two", &json!({}))?;
    queue.is_at(1, 0)
}

pub(super) fn renewal(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.configure(LOCK_DURATION, "3000")?;
    hold_a_record(queue)?;
    queue.join("two")?;
    let started = Instant::now();
    while started.elapsed() < Duration::from_secs(4) {
        queue.acknowledge("one", &json!({"a": "RENEW"}))?;
        queue.receives("one", "a1")?;
        ensure!(queue.poll("two")?.is_empty(), "another member received the renewed record");
    }
    queue.acknowledge("one", &json!({}))?;
    queue.is_at(1, 0)
}

pub(super) fn delivery_limit(_: &Context, queue: &mut Queue) -> Result<()> {
    let release = json!({"a": "RELEASE"});
    queue.configure("share.delivery.count.limit", "3")?;
    hold_a_record(queue)?;
    for expected in ["a2", "a3"] {
        queue.acknowledge("one", &release)?;
        queue.receives("one", expected)?;
    }
    queue.acknowledge("one", &release)?;
    queue.produce("b")?;
    queue.drains("one", "b1", &[2])
}

pub(super) fn read_committed(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.create(&json!({}))?;
    queue.configure("share.isolation.level", "read_committed")?;
    for (keys, commit) in [("ab", true), ("cd", false), ("e", true), ("f", false)] {
        queue.call::<()>("produce", json!({"keys": keys, "commit": commit}))?;
    }
    queue.produce("g")?;
    queue.join("one")?;
    queue.drains("one", "a1 b1 e1 g1", &[11])
}

/// Compaction removes a released batch, a batch that was never delivered, and a record inside a batch.
pub(super) fn compaction(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.create(&json!({"cleanup.policy": "compact", "segment.ms": 1, "min.cleanable.dirty.ratio": 0}))?;
    queue.produce("a")?;
    queue.join("one")?;
    queue.receives("one", "a1")?;
    queue.leave()?;
    ["bcd", "e", "ace", "f"].into_iter().try_for_each(|keys| queue.produce(keys))?;
    eventually("compaction", || {
        let log = Probe::connect(queue.bootstrap.parse()?, LIMIT)?.fetch_all(&queue.name, 0, 0)?;
        let count: i64 =
            Batches::new(&log).map_while(Result::ok).map(|batch| i64::from(batch.header.record_count)).sum();
        ensure!(count == 6, "the log has {count} records");
        Ok(())
    })?;
    queue.join("two")?;
    queue.drains("two", "a1 b1 c1 d1 e1 f1", &[9])
}

pub(super) fn deleted_records(_: &Context, queue: &mut Queue) -> Result<()> {
    hold_a_record(queue)?;
    queue.leave()?;
    queue.produce("bcd")?;
    queue.call::<()>("delete-records", json!({"before": 2}))?;
    queue.join("two")?;
    queue.drains("two", "c1 d1", &[4])
}

pub(super) fn added_partition(_: &Context, queue: &mut Queue) -> Result<()> {
    queue.call::<()>("create", json!({}))?;
    queue.produce("a")?;
    queue.join("one")?;
    queue.drains("one", "", &[1])?;
    queue.leave()?;
    queue.call::<()>("grow", json!({}))?;
    queue.call::<()>("produce", json!({"keys": "bc", "partition": 1}))?;
    queue.join("two")?;
    queue.drains("two", "b1 c1", &[1, 2])
}
