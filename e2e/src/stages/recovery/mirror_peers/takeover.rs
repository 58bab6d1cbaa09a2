//! A link takes over from a stopped MirrorMaker 2, and MirrorMaker 2 takes over from the link.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::harness::broker::{CLUSTER_ID, Kind};
use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::maker::MirrorMaker;
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::mirror::{TARGET_CLUSTER_ID, formats, start_broker};
use crate::harness::wait::eventually;

const TOPIC: &str = "orders";
const COPY: &str = "a.orders";
/// Enough for the keys of MirrorMaker 2's progress to fall into several partitions of its offsets topic.
const PARTITIONS: i32 = 5;
const SETTINGS: &str = "offset-syncs.topic.location=target
consumer.isolation.level=read_committed
a.consumer.isolation.level=read_committed
emit.checkpoints.interval.seconds=1
refresh.groups.interval.seconds=1
offset.lag.max=0
";

pub fn run(context: &Context, clients: &mut Clients) -> Result<()> {
    let brokers = [
        start_broker(context, Kind::Kafka, CLUSTER_ID)?,
        start_broker(context, Kind::Ottla, TARGET_CLUSTER_ID)?,
    ];
    let [source, target] = &brokers.each_ref().map(|broker| broker.bootstrap());
    clients.create(source, TOPIC, PARTITIONS, json!({}))?;
    clients.produce_transactions(source, TOPIC)?;
    // Writes records, and moves the group to the end of partition 0.
    let advance = |clients: &mut Clients| {
        clients.produce(source, TOPIC, 50)?;
        let end = clients.ends(source, TOPIC)?[0];
        clients.commit(source, "billing", TOPIC, end)
    };
    // Each record is on the target once, and the group's checkpoint is at the end there too.
    let check = |clients: &mut Clients| {
        clients.wait_for_copy(source, target, TOPIC)?;
        let end = clients.ends(target, COPY)?[0];
        eventually("the checkpoint", || {
            let translated = clients.translated(target, "billing", COPY)?;
            ensure!(translated == Some(end), "it is {translated:?} instead of {end}");
            Ok(())
        })?;
        formats::check_syncs(clients, source, target, TOPIC)
    };

    advance(clients)?;
    let maker = MirrorMaker::start(context, "a", (source, target), TOPIC, SETTINGS)?;
    maker.explain(check(clients))?;
    maker.stop()?;

    advance(clients)?;
    let mut config = worker::mirror_maker2("successor", source, target, TOPIC);
    config["mirrorMaker2"]["offsetSyncs"] = "Target".into();
    config["mirrorMaker2"]["takeOver"] =
        json!({"offsetsTopic": "mm2-offsets.a.internal", "connector": "MirrorSourceConnector"});
    let worker = Worker::start(context, &config)?;
    worker.explain(check(clients))?;
    advance(clients)?;
    worker.explain(clients.wait_for_copy(source, target, TOPIC))?;
    worker.stop()?;

    advance(clients)?;
    let maker = MirrorMaker::start(context, "a", (source, target), TOPIC, SETTINGS)?;
    maker.explain(check(clients))?;
    maker.stop()
}
