//! A migration: Apache Kafka as the source of a link in mode `OffsetPreserving`, up to its promotion.

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::tally::Checks;
use crate::harness::wait::eventually;

const CODECS: &str = "kept-codecs";
const COMPACTED: &str = "kept-compacted";
const APPEND_TIME: &str = "kept-append-time";
const TRANSACTIONS: &str = "kept-transactions";
const GROUP: &str = "billing";
/// The offset of the first committed record after an aborted batch.
const GROUP_OFFSET: i64 = 12;

struct Migration<'a> {
    clients: &'a mut Clients,
    source: &'a str,
    target: &'a str,
    config: Value,
    /// The first offset of the transaction that is open in [`TRANSACTIONS`].
    open_offset: i64,
}

pub fn run(
    context: &Context,
    clients: &mut Clients,
    source: &str,
    target: &str,
    checks: &mut Checks,
) -> Result<()> {
    clients.create(source, CODECS, 3, json!({}))?;
    for codec in ["none", "gzip", "snappy", "lz4", "zstd"] {
        let request = json!({"topic": CODECS, "count": 30, "settings": {"compression.type": codec}});
        clients.call::<i64>("produce", source, request)?;
    }
    clients.create_compacted(source, COMPACTED)?;
    clients.create(source, APPEND_TIME, 1, json!({"message.timestamp.type": "LogAppendTime"}))?;
    clients.produce(source, APPEND_TIME, 10)?;
    clients.create(source, TRANSACTIONS, 1, json!({}))?;
    clients.produce_transactions(source, TRANSACTIONS)?;
    let open_offset = clients.begin(source, "open", TRANSACTIONS, 4)?;
    clients.produce(source, TRANSACTIONS, 2)?;
    clients.commit(source, GROUP, TRANSACTIONS, GROUP_OFFSET)?;
    clients.commit(source, "ahead", TRANSACTIONS, open_offset + 6)?;

    let config = worker::offset_preserving("migration", source, target, "kept-.*");
    let worker = Worker::start(context, &config)?;
    let mut migration = Migration { clients, source, target, config, open_offset };
    // Each step continues from the state that the one before left.
    type Step = fn(&mut Migration<'_>, &Worker) -> Result<()>;
    let steps: [(&str, Step); 6] = [
        ("committed records keep their offsets and timestamps", is_identical),
        ("group offsets are copied, but not past the copied records", copies_groups),
        ("a mirror topic refuses other writers", |migration, _| refuses_writers(migration, CODECS)),
        ("a promotion waits for the writers and for an open transaction", promotion_waits),
        ("a promotion loses nothing and leaves no transaction open", promotes),
        ("a group continues on the target", group_continues),
    ];
    for (name, step) in steps {
        if !checks.check(name, worker.explain(step(&mut migration, &worker))) {
            break;
        }
    }
    checks.check("SIGTERM stops the worker", worker.stop());
    Ok(())
}

fn is_identical(Migration { clients, source, target, .. }: &mut Migration<'_>, _: &Worker) -> Result<()> {
    [CODECS, COMPACTED, APPEND_TIME, TRANSACTIONS]
        .into_iter()
        .try_for_each(|topic| clients.wait_for_identical(source, target, topic))
}

fn copies_groups(migration: &mut Migration<'_>, _: &Worker) -> Result<()> {
    let Migration { clients, target, open_offset, .. } = migration;
    eventually("the group's offset", || {
        let offset = clients.committed(target, GROUP, TRANSACTIONS)?;
        ensure!(offset == Some(GROUP_OFFSET), "it is {offset:?}");
        Ok(())
    })?;
    let ahead = clients.committed(target, "ahead", TRANSACTIONS)?;
    ensure!(ahead <= Some(*open_offset), "a group is at {ahead:?}, and the copy ends at {open_offset}");
    Ok(())
}

fn refuses_writers(migration: &mut Migration<'_>, topic: &str) -> Result<()> {
    let Err(error) = migration.clients.produce(migration.target, topic, 1) else {
        bail!("the target accepted a write to {topic}")
    };
    ensure!(error.to_string().contains("migration"), "the error does not name the link: {error}");
    Ok(())
}

fn promotion_waits(migration: &mut Migration<'_>, worker: &Worker) -> Result<()> {
    migration.config["state"] = "Promoted".into();
    worker.configure(&migration.config)?;
    worker.wait_for_problem(&["WritersNotStopped", "writersStopped"])?;
    // A writer that has not stopped yet.
    migration.clients.produce(migration.source, CODECS, 9)?;
    migration.clients.wait_for_identical(migration.source, migration.target, CODECS)?;
    refuses_writers(migration, CODECS)?;

    migration.config["writersStopped"] = true.into();
    worker.configure(&migration.config)?;
    worker.wait_for_problem(&["OpenTransaction", TRANSACTIONS, &migration.open_offset.to_string()])?;
    refuses_writers(migration, TRANSACTIONS)
}

fn promotes(migration: &mut Migration<'_>, worker: &Worker) -> Result<()> {
    migration.clients.end("open", true)?;
    eventually("the commit marker", || {
        migration.clients.has_no_open_transaction(migration.source, TRANSACTIONS)
    })?;
    is_identical(migration, worker)?;

    let Migration { clients, source, target, .. } = migration;
    for topic in [CODECS, COMPACTED, APPEND_TIME, TRANSACTIONS] {
        let end = clients.ends(source, topic)?[0];
        let offset = eventually(&format!("{topic} to be writable"), || clients.produce(target, topic, 1))?;
        ensure!(offset == end, "the first write to {topic} got offset {offset}; the source ends at {end}");
        clients.has_no_open_transaction(target, topic)?;
    }
    Ok(())
}

fn group_continues(migration: &mut Migration<'_>, _: &Worker) -> Result<()> {
    let Migration { clients, source, target, open_offset, .. } = migration;
    let records = clients.read(source, TRANSACTIONS)?;
    let expected =
        records.into_iter().find(|record| record.offset == GROUP_OFFSET).context("no such record")?;
    let first = clients.call("resume", target, json!({"group": GROUP, "topic": TRANSACTIONS}))?;
    ensure!(expected == first, "it continued with {first:?} instead of {expected:?}");
    let ahead = clients.committed(target, "ahead", TRANSACTIONS)?;
    ensure!(ahead == Some(*open_offset + 6), "the last group sync left a group at {ahead:?}");
    Ok(())
}
