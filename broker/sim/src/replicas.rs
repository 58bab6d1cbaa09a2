//! The verdict on what replicas have on their disks, once all nodes have stopped: up to where all of them know it to be
//! committed, the batches are the same, byte for byte; of a compacted topic each key's newest value is. What was deleted is
//! deleted on each.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use env::{Disk, Env};
use model::{NodeId, Offset, TopicPartition, Uuid};
use records::{Batches, DECOMPRESSED_BYTES_MAX, RecordIter};
use storage::{LogDir, OffsetCheckpoint, PartitionDirState, read_partition_metadata};

use crate::cluster::Cluster;
use crate::history::History;
use crate::plan::Plan;
use crate::run::COMPACTED_TOPIC;
use crate::sim_env::SimEnv;
use crate::trace::TraceHash;

/// How much is shown of a value that differs.
const SHOWN_BYTES: usize = 16;

/// One replica's log.
struct Replica {
    node: NodeId,
    /// Up to where the node knows it to be committed.
    high_watermark: Offset,
    /// Up to where records were asked to be deleted.
    deleted_to: Offset,
    /// Where its first segment begins; what was there may be deleted already.
    start: Offset,
    batches: Vec<Bytes>,
}

/// Compares all replicas of all partitions. Returns how many partitions have more than one.
///
/// # Panics
/// When two differ.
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
                "twice on {}: {}",
                member.id,
                found.name
            );
            replicas.push(replica);
        }
    }
    partitions.retain(|_, replicas| replicas.len() > 1);
    for ((at, _), replicas) in &partitions {
        let committed = replicas.iter().map(|replica| replica.high_watermark).min().unwrap_or_default();
        let start = replicas.iter().map(|replica| replica.start).max();
        let bounds = start.unwrap_or_default()..committed;
        let is_compacted = model::is_internal_topic(&at.topic) || at.topic == COMPACTED_TOPIC;
        // Where a newer value follows, replicas may have dropped the older one already.
        let newer = replicas.iter().filter(|_| is_compacted);
        let newer = newer.flat_map(|replica| records(replica, committed..Offset(i64::MAX)));
        let replaced: BTreeSet<Vec<u8>> = newer.map(|(key, _)| key).collect();
        let content = |replica: &Replica| match is_compacted {
            true => {
                let mut values = newest_values(replica, committed);
                values.retain(|key, _| !replaced.contains(key));
                values
            }
            false => hashes(replica, bounds.clone()),
        };
        // More may be deleted on some, by a leader that did not come to tell the others.
        let deleted_to = history.deleted_to(at);
        if replicas.iter().any(|replica| replica.deleted_to < deleted_to) {
            let starts = replicas.iter().map(|replica| (replica.node, replica.deleted_to));
            panic!("replicas differ: {at} was deleted up to {deleted_to}: {:?}", starts.collect::<Vec<_>>());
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
                    "replicas differ: {at} within {bounds:?} has at {} {}",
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

/// Where a log's first segment begins, and all batches in order. A segment that the log cleaner has made is one of them as soon
/// as its name says so, though its node may have stopped before it had its last name.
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
    // What such a segment takes the place of may be there still.
    all.sort_by_key(base_offset);
    (Offset(start), all)
}

/// Each batch within `bounds` by its offset.
fn hashes(replica: &Replica, bounds: Range<Offset>) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let within = replica.batches.iter().filter(|batch| bounds.contains(&base_offset(batch)));
    let entry = |batch: &Bytes| {
        let hash = TraceHash::EMPTY.with(batch).value().to_be_bytes().to_vec();
        (format!("{:020}", base_offset(batch).0).into_bytes(), hash)
    };
    within.map(entry).collect()
}

/// What is before `end`, by key, without what was deleted.
fn newest_values(replica: &Replica, end: Offset) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let newest: BTreeMap<_, _> = records(replica, Offset(0)..end).collect();
    newest.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()
}

/// The keys and values of the batches that begin within `offsets`.
fn records(
    replica: &Replica,
    offsets: Range<Offset>,
) -> impl Iterator<Item = (Vec<u8>, Option<Vec<u8>>)> + '_ {
    let batches = replica.batches.iter().filter(move |batch| offsets.contains(&base_offset(batch)));
    let records = batches.flat_map(|batch| {
        RecordIter::new(batch, DECOMPRESSED_BYTES_MAX).unwrap_or_else(|error| panic!("unreadable: {error}"))
    });
    records.map(|record| {
        let record = record.unwrap_or_else(|error| panic!("unreadable: {error}"));
        (record.key.unwrap_or_default().to_vec(), record.value.map(|value| value.to_vec()))
    })
}
