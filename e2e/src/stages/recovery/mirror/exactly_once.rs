//! A link with `mirrorMaker2.exactlyOnce` whose worker is replaced while it copies.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::harness::context::Context;
use crate::harness::mirror::clients::{Clients, Record, same};
use crate::harness::mirror::formats::check_syncs;
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::wait::eventually;

/// Copies `topic`, which it creates, while the worker is killed `kills` times and stopped once. Each kill costs the
/// session timeout of the workers' group.
pub fn run(
    context: &Context,
    clients: &mut Clients,
    (source, target): (&str, &str),
    topic: &str,
    kills: u32,
) -> Result<()> {
    let copy = format!("a.{topic}");
    clients.create(source, topic, 1, json!({}))?;
    clients.produce_transactions(source, topic)?;

    let mut config = worker::mirror_maker2(topic, source, target, topic);
    config["mirrorMaker2"]["exactlyOnce"] = true.into();
    // The limit spreads one round's records over many transactions.
    config["maxBytesPerSecond"] = "256Ki".into();

    let mut worker = Worker::start(context, &config)?;
    for round in 0..=kills {
        let end = |clients: &mut Clients| clients.ends(target, &copy).map_or(0, |ends| ends[0]);
        let before = end(clients);
        let count = if round < kills { 1000 } else { 100 };
        clients.call::<i64>("produce", source, json!({"topic": topic, "count": count, "bytes": 1000}))?;
        worker.explain(eventually("the copy to advance", || {
            ensure!(end(clients) > before, "it still ends at {before}");
            Ok(())
        }))?;

        if round < kills {
            worker.process.kill()?;
        } else {
            worker.stop()?;
        }

        worker = Worker::start(context, &config)?;
    }

    clients.produce(source, topic, 5)?;
    let records = clients.read(source, topic)?;
    let resumed = records.len() - 3;
    clients.commit(source, topic, topic, records[resumed].offset)?;

    let mut check = || {
        let expected: Vec<_> = records.iter().map(Record::without_offset).collect();
        let copied = eventually("exactly one committed copy of each record", || {
            let copied = clients.read(target, &copy)?;
            same(&expected, &copied.iter().map(Record::without_offset).collect::<Vec<_>>())?;
            clients.has_no_open_transaction(target, &copy).map(|()| copied)
        })?;

        let offset = copied[resumed].offset;
        ensure!(offset > i64::try_from(resumed)?, "the copy has no transaction markers");
        eventually("the translated offset", || {
            let found = [clients.translated(target, topic, &copy)?, clients.committed(target, topic, &copy)?];
            ensure!(
                found == [Some(offset); 2],
                "the checkpoint and the group are at {found:?}, not {offset}"
            );
            Ok(())
        })?;
        check_syncs(clients, source, target, topic)
    };
    worker.explain(check())?;
    worker.stop()
}
