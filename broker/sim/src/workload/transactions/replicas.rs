//! Checks that every replica gives a `read_committed` consumer the same records, whether it leads or follows. Of the
//! compacted ledger, whose replicas are cleaned at different times, they must give the same table.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use client::{Client, IsolationLevel, Lane};
use env::Env;
use model::{NodeId, Offset, ProducerId, TopicPartition, Uuid};
use records::{Batches, ControlRecordType, DECOMPRESSED_BYTES_MAX, Record, RecordIter};
use sim_world::SimEnv;
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::fetch_response::PartitionData;
use wire::{FetchRequest, Records};

use super::{CHECK_INTERVAL, LEDGER_TOPIC, OPEN_LIMIT, Transactions, latest_offset};
use crate::value::Value;
use crate::workload::REQUEST_TIMEOUT;

/// What a consumer has read: the value at each offset, or that of each key.
type Contents = BTreeMap<Bytes, Option<Bytes>>;

/// Compares the replicas of a partition to which no client writes any more.
pub(super) async fn compare_committed(shared: &Transactions, partition: &TopicPartition) {
    let env = &shared.context.env;
    let client = shared.context.client();
    let deadline = env.now() + OPEN_LIMIT;
    let replicas = loop {
        match read_replicas(shared, &client, partition).await {
            Ok(replicas) => break replicas,
            Err(reason) => assert!(env.now() < deadline, "replicas differ: {partition} {reason}"),
        }
        env.sleep(CHECK_INTERVAL).await;
    };

    for [(first, expected), (second, found)] in replicas.array_windows() {
        let mut keys = expected.keys().chain(found.keys());
        if let Some(key) = keys.find(|key| expected.get(*key) != found.get(*key)) {
            let [expected, found] = [expected, found].map(|contents| contents.get(key));
            panic!(
                "replicas differ: {partition} has {expected:?} at {key:?} on {first}, and {found:?} on {second}"
            );
        }
    }

    shared.context.succeeded("compare-replicas");
}

async fn read_replicas(
    shared: &Transactions,
    client: &Client<SimEnv>,
    partition: &TopicPartition,
) -> Result<Vec<(NodeId, Contents)>, String> {
    let env = &shared.context.env;
    let metadata = client.all_topics().await.map_err(|error| error.to_string())?;
    let topic = metadata.topics.get(&*partition.topic).ok_or("is unknown")?;
    let end =
        latest_offset(client, partition, IsolationLevel::ReadUncommitted).await.ok_or("has no leader")?;
    let mut replicas = Vec::new();
    for node in &topic.partition(partition.partition).ok_or("is unknown")?.replicas {
        let mut offset = Offset(0);
        let mut contents = Contents::new();
        let mut advanced_at = env.now();
        while offset < end {
            let data = fetch(client, *node, (partition, topic.id), offset).await;
            let data = data.ok_or_else(|| format!("cannot be read on node {node}"))?;
            let stable = data.last_stable_offset;
            let (next, records) = committed_records(data);
            let Some(next) = next else {
                // A response is also empty while its records are still being downloaded from the bucket.
                if env.now() >= advanced_at + OPEN_LIMIT {
                    return Err(format!(
                        "ends at {end}, but node {node} returns nothing at {offset}, and is stable up to {stable}"
                    ));
                }
                env.sleep(CHECK_INTERVAL).await;
                continue;
            };
            offset = next;
            advanced_at = env.now();

            for record in records.into_iter().filter(|record| record.offset < end) {
                if let Some(value) = record.value.as_deref().and_then(Value::decode) {
                    shared.history.read_on_replica(partition, *node, record.offset, value);
                }
                contents.insert(record.key.unwrap_or_else(|| record.offset.to_string().into()), record.value);
            }
        }

        contents.retain(|_, value| value.is_some() || partition.topic != LEDGER_TOPIC);
        replicas.push((*node, contents));
    }
    Ok(replicas)
}

async fn fetch(
    client: &Client<SimEnv>,
    node: NodeId,
    (topic_partition, topic_id): (&TopicPartition, Uuid),
    offset: Offset,
) -> Option<PartitionData> {
    let partition = topic_partition.partition.0;
    let fetch_offset = offset.0;
    let expected =
        FetchPartition { partition, fetch_offset, partition_max_bytes: 1 << 20, ..Default::default() };
    let topics =
        vec![FetchTopic { topic: topic_partition.topic.clone(), topic_id, partitions: vec![expected] }];
    let request = FetchRequest { topics, isolation_level: 1, ..FetchRequest::default() };
    let connection = client.broker(node, Lane::Produce).await.ok()?;
    let mut response = connection.request(&request, REQUEST_TIMEOUT).await.ok()?;
    response.responses.pop()?.partitions.pop().filter(|data| data.error_code == 0)
}

/// The offset after the fetched batches, if there are any, and their committed records.
fn committed_records(data: PartitionData) -> (Option<Offset>, Vec<Record>) {
    let Some(Records::Bytes(bytes)) = data.records else { return (None, Vec::new()) };
    let mut aborted = data.aborted_transactions.unwrap_or_default();
    let mut next = None;
    let mut committed = Vec::new();
    let mut aborting = BTreeSet::new();
    for batch in Batches::new(&bytes) {
        let records =
            batch.and_then(|batch| RecordIter::new(&bytes.slice_ref(batch.bytes), DECOMPRESSED_BYTES_MAX));
        let records = records.unwrap_or_else(|error| panic!("changed: {error}"));
        let header = *records.header();
        let mut records = records.map(|record| record.unwrap_or_else(|error| panic!("changed: {error}")));
        next = Some(header.next_offset());

        let begun = aborted.extract_if(.., |transaction| transaction.first_offset <= header.last_offset().0);
        aborting.extend(begun.map(|transaction| ProducerId(transaction.producer_id)));
        if header.attributes.is_control() {
            let key = records.next().and_then(|marker| marker.key).unwrap_or_default();
            if matches!(ControlRecordType::from_key(&key), Ok(ControlRecordType::Abort)) {
                aborting.remove(&header.producer_id);
            }
        } else if !aborting.contains(&header.producer_id) {
            committed.extend(records);
        }
    }
    (next, committed)
}
