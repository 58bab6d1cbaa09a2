//! Apache Kafka as the target, which refuses or changes the batches that a link does not re-encode.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::harness::broker::{CLUSTER_ID, Kind};
use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::mirror::{TARGET_CLUSTER_ID, start_broker};

pub fn run(context: &Context, clients: &mut Clients) -> Result<()> {
    let brokers = [
        start_broker(context, Kind::Kafka, CLUSTER_ID)?,
        start_broker(context, Kind::Kafka, TARGET_CLUSTER_ID)?,
    ];
    let [source, target] = &brokers.each_ref().map(|broker| broker.bootstrap());
    clients.create_compacted(source, "compacted")?;
    clients.create(source, "transactions", 1, json!({}))?;
    clients.produce_transactions(source, "transactions")?;
    clients.create(source, "append-time", 1, json!({"message.timestamp.type": "LogAppendTime"}))?;
    for codec in ["none", "gzip", "snappy", "lz4", "zstd"] {
        let request = json!({"topic": "append-time", "count": 10, "settings": {"compression.type": codec}});
        clients.call::<i64>("produce", source, request)?;
    }
    // One batch of 3 MB and one record of 3 MB. The target keeps Kafka's default limit of 1 MiB.
    let settings = json!({"batch.size": 4_000_000, "max.request.size": 4_000_000});
    for (topic, count) in [("large-batch", 30), ("large-record", 1)] {
        clients.create(source, topic, 1, json!({"max.message.bytes": 4_000_000}))?;
        let request =
            json!({"topic": topic, "count": count, "bytes": 3_000_000 / count, "settings": settings});
        clients.call::<i64>("produce", source, request)?;
    }

    let mut config = worker::mirror_maker2("to-kafka", source, target, ".*");
    // Without compaction on the target, so that a second copy of a record would stay visible.
    config["configs"] = json!({"exclude": ["max.message.bytes", "cleanup.policy"]});
    let worker = Worker::start(context, &config)?;
    let mut check = || {
        for topic in ["compacted", "transactions", "append-time", "large-batch"] {
            clients.wait_for_copy(source, target, topic)?;
        }
        worker.wait_for_problem(&["RecordTooLarge", "large-record", "max.message.bytes"])?;
        clients.produce(source, "transactions", 5)?;
        clients.wait_for_copy(source, target, "transactions")?;
        // With the source's limit on the target, the stopped partition continues.
        config["configs"] = json!({"exclude": ["cleanup.policy"]});
        worker.configure(&config)?;
        clients.wait_for_copy(source, target, "large-record")
    };
    worker.explain(check())?;
    worker.stop()?;

    let worker = Worker::start(context, &worker::offset_preserving("offsets", source, target, "compacted"))?;
    worker.wait_for_problem(&["TargetUnsupported"])?;
    ensure!(
        clients.ends(target, "compacted").is_err(),
        "a topic was created on a target without mirror marks"
    );
    worker.stop()
}
