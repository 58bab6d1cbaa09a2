//! The heartbeats, checkpoints and offset syncs of a link in mode `MirrorMaker2`, read by MirrorMaker 2's classes.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::formats::{check_syncs, decode};
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::wait::eventually;

const TOPIC: &str = "orders";
const COPY: &str = "a.orders";

pub fn run(context: &Context, clients: &mut Clients, source: &str, target: &str) -> Result<()> {
    clients.create(source, TOPIC, 1, json!({}))?;
    // With gaps, so that the offsets differ between the two sides.
    clients.produce_transactions(source, TOPIC)?;

    let records = clients.read(source, TOPIC)?;
    // Each group with its offset on the source and on the target.
    let groups = [
        ("lagging", records[9].offset, 9),
        ("caught-up", clients.ends(source, TOPIC)?[0], i64::try_from(records.len())?),
    ];
    for (group, offset, _) in groups {
        clients.commit(source, group, TOPIC, offset)?;
    }

    let mut config = worker::mirror_maker2("formats", source, target, TOPIC);
    config["mirrorMaker2"]["offsetSyncs"] = "Target".into();
    let worker = Worker::start(context, &config)?;
    let mut check = || {
        clients.wait_for_copy(source, target, TOPIC)?;
        for (group, upstream, downstream) in groups {
            eventually(&format!("the translated offset of {group}"), || {
                let translated = clients.translated(target, group, COPY)?;
                ensure!(translated == Some(downstream), "it is {translated:?} instead of {downstream}");
                let committed = clients.committed(target, group, COPY)?;
                ensure!(
                    committed == Some(downstream),
                    "the group is at {committed:?} instead of {downstream}"
                );
                Ok(())
            })?;

            let checkpoint = json!([group, format!("{COPY}-0"), upstream, downstream, "from the source"]);
            let checkpoints = decode(clients, target, "a.checkpoints.internal", "checkpoint")?;
            ensure!(checkpoints.contains(&checkpoint), "{checkpoint} is not in {checkpoints:?}");
        }

        check_syncs(clients, source, target, TOPIC)?;
        eventually("the upstream cluster", || {
            let upstream: Vec<String> = clients.call("upstream", target, json!({}))?;
            ensure!(upstream == ["a"], "RemoteClusterUtils finds {upstream:?}");
            let heartbeats = decode(clients, target, "heartbeats", "heartbeat")?;
            ensure!(heartbeats.contains(&json!(["a", "b"])), "the heartbeats are {heartbeats:?}");
            Ok(())
        })
    };
    worker.explain(check())?;
    worker.stop()
}
