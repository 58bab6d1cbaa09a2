//! DescribeLogDirs (log sizes and free disk space) and AlterReplicaLogDirs (moves between log directories, KIP-113).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use env::{Disk, Env};
use image::MetadataImage;
use model::{ErrorCode, PartitionIndex};
use storage::LogAccess;
use wire::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
};
use wire::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use wire::{
    AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, DescribeLogDirsRequest, DescribeLogDirsResponse,
};

use super::Call;
use crate::logs::{Directory, LogOwner};

use crate::replicas::{Logs, Partition};

/// The logs of one directory, by topic and partition.
type Described = BTreeMap<String, BTreeMap<i32, DescribeLogDirsPartition>>;

pub(crate) async fn describe<E: Env>(
    logs: Arc<Logs<E>>,
    call: Call<E>,
    request: DescribeLogDirsRequest,
) -> DescribeLogDirsResponse {
    let log_dirs = &logs.dirs;
    let mut described = vec![Described::new(); log_dirs.all.len()];
    let mut describe = |partition: &Partition<E>| {
        let topic = &partition.topic_partition.topic;
        let partition_index = partition.topic_partition.partition.0;
        let has = |dir: &Described| dir.get(topic).is_some_and(|known| known.contains_key(&partition_index));
        if described.iter().any(has) {
            return;
        }

        let mut add = |dir: usize, size_bytes: u64, offset_lag, is_future_key| {
            let partition_size = size_bytes as i64;
            let log = DescribeLogDirsPartition { partition_index, partition_size, offset_lag, is_future_key };
            described[dir].entry(topic.clone()).or_default().insert(partition_index, log);
        };
        let desired = log_dirs.requested_dirs.lock().get(&partition.key()).copied();
        partition.with(|log| {
            let home = log_dirs.containing(log).index;
            // The current log has no lag; only a future log has.
            add(home, log.size_bytes(), 0, false);
            if let Some(desired) = desired.filter(|desired| *desired != home) {
                // A queued move has copied nothing yet.
                let future = log.future().filter(|_| log_dirs.checkpoint_dirs(log).any(|dir| dir == desired));
                let (size_bytes, end) = future
                    .map_or((0, log.local_start_offset()), |future| (future.size_bytes, future.end_offset));
                add(desired, size_bytes, (log.log_end_offset().0 - end.0).max(0), true);
            }
        });
    };

    let partitions = match &request.topics {
        None => logs.table.all(),
        // The work is linear in the request's size, whatever its order and duplicates.
        Some(requested) => {
            let named = requested
                .iter()
                .flat_map(|topic| topic.partitions.iter().map(|index| (&topic.topic, *index)));
            named.filter_map(|(topic, index)| logs.table.by_name(topic, index)).collect()
        }
    };
    for partition in partitions {
        partition.readable(&call.node().env).await;
        describe(&partition);
    }

    let mut results = Vec::new();
    for (dir, topics) in log_dirs.all.iter().zip(described) {
        results.push(result(&call.node().env, &logs, dir, topics).await);
    }

    DescribeLogDirsResponse { results, ..DescribeLogDirsResponse::default() }
}

async fn result<E: Env>(
    env: &E,
    logs: &Logs<E>,
    dir: &Directory<E>,
    topics: Described,
) -> DescribeLogDirsResult {
    let (usage, error) = match env.disk().usage(dir.log_dir.path()).await {
        Ok(usage) => (Some(usage), ErrorCode::None),
        Err(error) => {
            tracing::warn!(
            dir = %dir.log_dir.path().display(),
            %error,
            "failed to read the disk usage of a log directory; DescribeLogDirs reports KAFKA_STORAGE_ERROR for it"
            );
            (None, ErrorCode::KafkaStorageError)
        }
    };

    // Removed replicas are deleted as soon as their space is needed. If they counted as used, a balancer would move more.
    let usable = |free_bytes| match dir.log_dir.space().usable_for_records(free_bytes) {
        0 => 0,
        bytes => bytes.saturating_add(dir.reclaimable_bytes.load(Ordering::Relaxed)),
    };
    DescribeLogDirsResult {
        error_code: error.code(),
        log_dir: logs.dir_name(dir),
        topics: topics
            .into_iter()
            .map(|(name, described)| DescribeLogDirsTopic {
                name,
                partitions: described.into_values().collect(),
            })
            .collect(),
        total_bytes: usage.map_or(-1, |usage| usage.total_bytes as i64),
        usable_bytes: usage.map_or(-1, |usage| usable(usage.usable_bytes).min(usage.total_bytes) as i64),
        is_cordoned: logs.is_cordoned(dir),
    }
}

pub(crate) async fn alter_replicas<E: Env>(
    logs: Arc<Logs<E>>,
    call: Call<E>,
    request: AlterReplicaLogDirsRequest,
) -> AlterReplicaLogDirsResponse {
    let mut topics: BTreeMap<String, BTreeMap<i32, ErrorCode>> = BTreeMap::new();
    for dir in &request.dirs {
        // Paths are compared as text, as in Kafka, so a trailing slash does not match. The text of `log.dirs` does.
        let own = logs
            .dirs
            .all
            .iter()
            .find(|own| logs.dir_name(own) == dir.path || own.log_dir.path().as_os_str() == &*dir.path);
        for topic in &dir.topics {
            let results = topics.entry(topic.name.clone()).or_default();
            for index in &topic.partitions {
                let error = own.map_or(ErrorCode::LogDirNotFound, |own| {
                    set_target_dir(&logs, &call.image(), &topic.name, *index, own)
                });
                // If a partition is listed under several directories, the last one wins.
                results.insert(*index, error);
            }
        }
    }

    let partition = |(partition_index, error): (i32, ErrorCode)| AlterReplicaLogDirPartitionResult {
        partition_index,
        error_code: error.code(),
    };
    let topic =
        |(topic_name, partitions): (String, BTreeMap<i32, ErrorCode>)| AlterReplicaLogDirTopicResult {
            topic_name,
            partitions: partitions.into_iter().map(partition).collect(),
        };
    AlterReplicaLogDirsResponse { results: topics.into_iter().map(topic).collect(), ..Default::default() }
}

/// Records a replica's target directory, even if a reassignment has yet to bring the replica here.
fn set_target_dir<E: Env>(
    logs: &Logs<E>,
    image: &MetadataImage,
    topic: &str,
    index: i32,
    dir: &Directory<E>,
) -> ErrorCode {
    if logs.is_cordoned(dir) {
        return ErrorCode::InvalidReplicaAssignment;
    }

    let known = image.topic(topic).filter(|topic| topic.partitions.contains_key(&PartitionIndex(index)));
    let Some(topic) = known else { return ErrorCode::UnknownTopicOrPartition };
    if logs.dirs.all.len() > 1 {
        logs.dirs.requested_dirs.lock().insert((topic.id, index), dir.index);
        logs.dirs.move_due.notify_one();
    }
    match logs.table.by_id(topic.id, index) {
        Some(_) => ErrorCode::None,
        None => ErrorCode::ReplicaNotAvailable,
    }
}
