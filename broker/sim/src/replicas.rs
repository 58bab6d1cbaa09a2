//! Compares the replicas on disk after all nodes have stopped. Up to the lowest high watermark, their batches must be
//! byte-identical; for a compacted topic, the latest value of each key must be. Deleted records must be deleted on every
//! replica.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use env::{Disk, Env};
use model::{NodeId, Offset, TopicPartition, Uuid};
use records::{BatchHeader, Batches, ControlRecordType, DECOMPRESSED_BYTES_MAX, RecordIter};
use sim_world::{SimEnv, TraceHash};
use storage::{LogDir, OffsetCheckpoint, PartitionDirState, read_partition_metadata};

use crate::cluster::Cluster;
use crate::history::History;
use crate::plan::Plan;
use crate::run::COMPACTED_TOPIC;
use crate::workload::LEDGER_TOPIC;

/// How much of a differing value is printed.
const SHOWN_BYTES: usize = 16;

/// One replica's log.
struct Replica {
    node: NodeId,
    /// The node's checkpointed high watermark.
    high_watermark: Offset,
    /// The node's checkpointed log start offset.
    deleted_to: Offset,
    /// The base offset of the first segment, whose first records may already be deleted.
    start: Offset,
    batches: Vec<Bytes>,
}

/// Compares all replicas of all partitions. Returns how many partitions have more than one.
///
/// # Panics
/// If two replicas differ.
pub(crate) async fn compare(cluster: &Cluster, plan: &Plan, history: &History) -> usize {
    let mut partitions: BTreeMap<(TopicPartition, Uuid), Vec<Replica>> = BTreeMap::new();
    let members = cluster.members().iter();
    for (member, path) in members.flat_map(|member| plan.log_dirs.iter().map(move |path| (member, path))) {
        let env = member.host.boot();
        let dir = LogDir::open(&env, Path::new(path), member.id, None).await;
        let dir = dir.unwrap_or_else(|error| panic!("unreadable: {error}"));
        let committed = dir.read_checkpoint(OffsetCheckpoint::HighWatermark).await;
        let committed = committed.unwrap_or_else(|error| panic!("unreadable: {error}"));
        let deleted = dir.read_checkpoint(OffsetCheckpoint::LogStart).await;
        let deleted = deleted.unwrap_or_else(|error| panic!("unreadable: {error}"));
        let found = dir.list().await.unwrap_or_else(|error| panic!("unreadable: {error}"));

        for found in found.partitions {
            let path = dir.partition_path(&found.partition);
            if found.state != PartitionDirState::Current {
                continue;
            }

            let Ok(Some(topic_id)) = read_partition_metadata(&env, &path).await else { continue };
            let high_watermark = committed.get(&found.partition).copied().unwrap_or_default();
            let deleted_to = deleted.get(&found.partition).copied().unwrap_or_default();
            let (start, batches) = read(&env, &path).await;
            let replica = Replica { node: member.id, high_watermark, deleted_to, start, batches };
            let replicas = partitions.entry((found.partition, topic_id)).or_default();
            assert!(
                replicas.iter().all(|other| other.node != member.id),
                "duplicate replica: node {} has {} twice",
                member.id,
                found.name
            );
            replicas.push(replica);
        }
    }

    partitions.retain(|_, replicas| replicas.len() > 1);
    for ((partition, _), replicas) in &partitions {
        let committed = replicas.iter().map(|replica| replica.high_watermark).min().unwrap_or_default();
        let start = replicas.iter().map(|replica| replica.start).max();
        let bounds = start.unwrap_or_default()..committed;
        let is_compacted = ["__consumer_offsets", "__transaction_state", COMPACTED_TOPIC, LEDGER_TOPIC]
            .contains(&&*partition.topic);

        // If a key has a newer uncommitted value, a replica may already have compacted the older one away.
        let newer = replicas.iter().filter(|_| is_compacted);
        let newer = newer.flat_map(|replica| records(replica, committed..Offset(i64::MAX)));
        let replaced: BTreeSet<Vec<u8>> = newer.map(|(key, _)| key).collect();
        let content = |replica: &Replica| {
            if is_compacted {
                let mut values = newest_values(replica, committed);
                values.retain(|key, _| !replaced.contains(key));
                values
            } else {
                hashes(replica, bounds.clone())
            }
        };

        // Some replicas may have deleted more, if their leader failed before the others learned of it.
        let deleted_to = history.deleted_to(partition);
        if replicas.iter().any(|replica| replica.deleted_to < deleted_to) {
            let starts = replicas.iter().map(|replica| (replica.node, replica.deleted_to));
            panic!(
                "replicas differ: {partition} was deleted up to {deleted_to}, but its log start offsets are {:?}",
                starts.collect::<Vec<_>>()
            );
        }

        let first = content(&replicas[0]);
        for other in &replicas[1..] {
            let content = content(other);
            let different = first.iter().find(|(key, value)| content.get(*key) != Some(*value));
            let different = different.or_else(|| content.iter().find(|(key, _)| !first.contains_key(*key)));
            if let Some((key, _)) = different {
                let shown = [(replicas[0].node, &first), (other.node, &content)];
                let shown = shown.map(|(node, content)| {
                    let value = content.get(key).map(|value| &value[..value.len().min(SHOWN_BYTES)]);
                    format!("{} on {node}", value.unwrap_or(b"nothing").escape_ascii())
                });
                panic!(
                    "replicas differ: {partition} within {bounds:?} has at key {}: {}",
                    key.escape_ascii(),
                    shown.join(", ")
                );
            }
        }
    }
    partitions.len()
}

fn base_offset(batch: &Bytes) -> Offset {
    Offset(i64::from_be_bytes(batch[..8].try_into().expect("a batch begins with its offset")))
}

/// A log's first base offset, and all its batches in order. A cleaned segment counts once it has the `.swap` suffix,
/// because the node may have stopped before the final rename.
async fn read(env: &SimEnv, dir: &Path) -> (Offset, Vec<Bytes>) {
    let mut names: Vec<String> =
        env.disk().list(dir).await.unwrap_or_default().into_iter().map(|entry| entry.name).collect();
    names.retain(|name| name.ends_with(".log") || name.ends_with(".log.swap"));
    names.sort();

    let start = names.first().and_then(|name| name.split('.').next()?.parse().ok()).unwrap_or_default();
    let mut all = Vec::new();
    for name in names {
        let segment = env.disk().read(&dir.join(&name)).await;
        let segment = segment.unwrap_or_else(|error| panic!("unreadable: {name}: {error}"));
        for batch in Batches::new(&segment) {
            let batch = batch.unwrap_or_else(|error| panic!("unreadable: {} {name}: {error}", dir.display()));
            all.push(segment.slice_ref(batch.bytes));
        }
    }

    // The segments that a `.swap` file replaces may still exist.
    all.sort_by_key(base_offset);
    (Offset(start), all)
}

/// The hash of each batch within `bounds`, by offset.
fn hashes(replica: &Replica, bounds: Range<Offset>) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let within = replica.batches.iter().filter(|batch| bounds.contains(&base_offset(batch)));
    let entry = |batch: &Bytes| {
        let hash = TraceHash::EMPTY.with(batch).value().to_be_bytes().to_vec();
        (format!("{:020}", base_offset(batch).0).into_bytes(), hash)
    };
    within.map(entry).collect()
}

/// The latest value of each key before `end`, omitting deleted keys.
fn newest_values(replica: &Replica, end: Offset) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let newest: BTreeMap<_, _> = records(replica, Offset(0)..end).collect();
    newest.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()
}

/// The batches without transaction markers and aborted transactions, which a replica may have compacted away.
fn unaborted(replica: &Replica) -> Vec<&Bytes> {
    // The producers whose next marker is an abort.
    let mut aborting = BTreeSet::new();
    let mut kept = Vec::new();
    for batch in replica.batches.iter().rev() {
        let mut records = read_records(batch);
        let BatchHeader { attributes, producer_id, .. } = *records.header();
        if attributes.is_control() {
            let key = records.next().and_then(|marker| marker.ok()?.key).unwrap_or_default();
            match ControlRecordType::from_key(&key) {
                Ok(ControlRecordType::Abort) => aborting.insert(producer_id),
                _ => aborting.remove(&producer_id),
            };
        } else if !(attributes.is_transactional() && aborting.contains(&producer_id)) {
            kept.push(batch);
        }
    }

    kept.reverse();
    kept
}

fn read_records(batch: &Bytes) -> RecordIter {
    RecordIter::new(batch, DECOMPRESSED_BYTES_MAX).unwrap_or_else(|error| panic!("unreadable: {error}"))
}

/// The keys and values of the unaborted batches that begin within `offsets`.
fn records(
    replica: &Replica,
    offsets: Range<Offset>,
) -> impl Iterator<Item = (Vec<u8>, Option<Vec<u8>>)> + '_ {
    let batches = unaborted(replica).into_iter().filter(move |batch| offsets.contains(&base_offset(batch)));
    batches.flat_map(read_records).map(|record| {
        let record = record.unwrap_or_else(|error| panic!("unreadable: {error}"));
        (record.key.unwrap_or_default().to_vec(), record.value.map(|value| value.to_vec()))
    })
}
