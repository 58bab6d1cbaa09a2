//! Two workers share a link, and are killed in turn while they copy.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::broker::{Broker, CLUSTER_ID, Kind};
use crate::harness::context::Context;
use crate::harness::mirror::clients::{Clients, Record, same};
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::mirror::{TARGET_CLUSTER_ID, start_broker};
use crate::harness::wait::eventually;

const TOPIC: &str = "orders";

/// Each record is copied exactly once.
pub fn offset_preserving(context: &Context, clients: &mut Clients) -> Result<()> {
    let brokers = start(context)?;
    let [source, target] = &brokers.each_ref().map(Broker::bootstrap);
    let config = worker::offset_preserving("crashes", source, target, TOPIC);
    let survivor = kill_in_turn(context, clients, (source, target), &config, TOPIC)?;
    survivor.explain(clients.wait_for_identical(source, target, TOPIC))?;
    survivor.stop()
}

/// Each record is copied at least once, and the first copies are in the source's order.
pub fn mirror_maker2(context: &Context, clients: &mut Clients) -> Result<()> {
    let brokers = start(context)?;
    let [source, target] = &brokers.each_ref().map(Broker::bootstrap);
    let config = worker::mirror_maker2("crashes", source, target, TOPIC);
    let copy = format!("a.{TOPIC}");
    let survivor = kill_in_turn(context, clients, (source, target), &config, &copy)?;
    let records = clients.read(source, TOPIC)?;
    let expected: Vec<_> = records.iter().map(Record::without_offset).collect();
    survivor.explain(eventually("a copy of each record", || {
        let copied = clients.read(target, &copy)?;
        let mut seen = BTreeSet::new();
        let first = copied.iter().map(Record::without_offset).filter(|record| seen.insert(*record));
        same(&expected, &first.collect::<Vec<_>>())
    }))?;
    survivor.stop()
}

fn start(context: &Context) -> Result<[Broker; 2]> {
    Ok([
        start_broker(context, Kind::Ottla, CLUSTER_ID)?,
        start_broker(context, Kind::Ottla, TARGET_CLUSTER_ID)?,
    ])
}

/// Kills the older of two workers several times, and returns the last one, which has to take over all partitions.
fn kill_in_turn(
    context: &Context,
    clients: &mut Clients,
    (source, target): (&str, &str),
    config: &Value,
    copy: &str,
) -> Result<Worker> {
    clients.create(source, TOPIC, 8, json!({}))?;
    // The limit makes the copy of one round's records last for seconds.
    let mut config = config.clone();
    config["maxBytesPerSecond"] = "1Mi".into();

    let mut older = Worker::start(context, &config)?;
    for _ in 0..context.by_depth(2, 6, 60) {
        let newer = Worker::start(context, &config)?;
        let copied = |clients: &mut Clients| clients.ends(target, copy).map(|ends| ends.iter().sum::<i64>());
        let before = copied(clients).unwrap_or(0);
        clients.call::<i64>("produce", source, json!({"topic": TOPIC, "count": 4000, "bytes": 1000}))?;
        newer.explain(eventually("the copy to advance", || {
            ensure!(copied(clients)? > before, "the target still has {before} records");
            Ok(())
        }))?;
        older.process.kill()?;
        older = newer;
    }

    clients.produce(source, TOPIC, 8)?;
    Ok(older)
}
