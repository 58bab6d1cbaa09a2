//! Logs across topic creation, topic deletion and node shutdown.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use client::{Client, ClientError, CreateTopic, IsolationLevel, Lane, OffsetSpec};
use env::{Disk, Env};
use futures::FutureExt;
use model::{ErrorCode, NodeId, Offset, PartitionIndex, TimestampMs, TopicPartition};
use ottla_node::{Node, NodeConfig};
use quorum::{RetentionPolicy, SnapshotPolicy};
use sim::{DiskFault, SimEnv, World};
use storage::OffsetCheckpoint;

use super::{DIR, HOST, TOPIC, client_of, config, config_without_reserve, format, produce, produce_at};

/// The partition count in tests with several partitions.
const PARTITION_COUNT: i32 = 8;

fn partition(index: i32) -> TopicPartition {
    TopicPartition::new(TOPIC, PartitionIndex(index))
}

pub(super) async fn create(client: &Client<SimEnv>, configs: &[(&str, &str)]) {
    create_partitions(client, 1, configs).await;
}

pub(super) async fn create_partitions(client: &Client<SimEnv>, count: i32, configs: &[(&str, &str)]) {
    let topic = CreateTopic {
        name: TOPIC.to_owned(),
        partition_count: Some(count),
        replication_factor: Some(1),
        configs: configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
        ..CreateTopic::default()
    };
    let (_, created) = client.create_topics(&[topic], false).await.remove(0);
    created.unwrap();
}

pub(super) async fn delete(client: &Client<SimEnv>) {
    let (_, deleted) = client.delete_topics(&[TOPIC.to_owned()]).await.remove(0);
    deleted.unwrap();
}

/// Produces one record and returns the error code.
pub async fn produce_one(client: &Client<SimEnv>) -> ErrorCode {
    produce_to(client, 0).await
}

async fn produce_to(client: &Client<SimEnv>, index: i32) -> ErrorCode {
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    let mut request = produce();
    request.topic_data[0].partition_data[0].index = index;
    let response = connection.send(&request, 9).unwrap().wait().await.unwrap();
    ErrorCode::from_code(response.responses[0].partition_responses[0].error_code)
}

/// The earliest and latest offsets, as a consumer sees them.
pub(super) async fn bounds(client: &Client<SimEnv>) -> (i64, i64) {
    bounds_of(client, 0).await
}

async fn bounds_of(client: &Client<SimEnv>, index: i32) -> (i64, i64) {
    let mut bounds = [0; 2];
    for (bound, spec) in bounds.iter_mut().zip([OffsetSpec::Earliest, OffsetSpec::Latest]) {
        let expected = BTreeMap::from([(partition(index), spec)]);
        let listed: Result<_, ClientError> =
            client.list_offsets(&expected, IsolationLevel::ReadUncommitted).await.remove(0).1;
        *bound = listed.unwrap().offset.unwrap().0;
    }
    (bounds[0], bounds[1])
}

/// Checkpoints identify a partition only by name. A recreated topic must inherit neither the old log start offset, nor a
/// recovery point that claims unflushed records to be on disk.
#[test]
fn a_recreated_topic_inherits_nothing() {
    for restarts_between in [false, true] {
        let world = World::new(1);
        let host = world.host(HOST);
        let client = client_of(&world);
        world.block_on(async {
            format(&host).await;
            let node = Node::start(host.boot(), config()).await.unwrap();
            create(&client, &[]).await;
            for _ in 0..5 {
                assert_eq!(produce_one(&client).await, ErrorCode::None);
            }

            let deleted = client.delete_records(&BTreeMap::from([(partition(0), Some(Offset(4)))])).await;
            assert!(deleted.into_iter().all(|(_, start)| start.unwrap() == Offset(4)));
            world.sleep(Duration::from_secs(61)).await;
            delete(&client).await;

            if restarts_between {
                drop(node);
                host.kill();
                std::mem::forget(Node::start(host.boot(), config()).await.unwrap());
                world.sleep(Duration::from_secs(1)).await;
            } else {
                std::mem::forget(node);
            }

            create(&client, &[]).await;
            for _ in 0..2 {
                assert_eq!(produce_one(&client).await, ErrorCode::None);
            }

            host.kill();
            let _node = Node::start(host.boot(), config()).await.unwrap();
            assert_eq!(bounds(&client).await, (0, 2));
        });
    }
}

/// Produces records that each roll a new segment, until one is rejected.
async fn roll_until_rejected(client: Client<SimEnv>) -> ErrorCode {
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    for timestamp in 1.. {
        let response = connection.send(&produce_at(TimestampMs(timestamp * 1_000)), 9).unwrap().wait().await;
        let error = ErrorCode::from_code(response.unwrap().responses[0].partition_responses[0].error_code);
        if error != ErrorCode::None {
            return error;
        }
    }
    unreachable!("the topic is deleted")
}

/// Flushes, retention and appends may be running or about to start when a topic is deleted. That must not count as a disk
/// failure, and a recreated topic inherits nothing.
#[test]
fn a_topic_may_be_deleted_while_it_is_written_to() {
    for (seed, flush_messages) in [(1, "1"), (2, "1"), (3, "9223372036854775807"), (4, "9223372036854775807")]
    {
        let world = World::new(seed);
        let host = world.host(HOST);
        world.block_on(async {
            format(&host).await;
            let config = NodeConfig { retention_check_interval: Duration::from_millis(3), ..config() };
            let node = Node::start(host.boot(), config).await.unwrap();
            let client = client_of(&world);
            let configs = [("segment.ms", "1"), ("flush.messages", flush_messages), ("retention.ms", "1")];

            for round in 0..10 {
                create(&client, &configs).await;
                host.slow_disk(1 + round % 3 * 20);
                let writers = (0..3).map(|_| roll_until_rejected(client_of(&world)));
                let deleting = async {
                    world.sleep(Duration::from_millis(20 + u64::from(round) * 17)).await;
                    delete(&client).await;
                };
                let (errors, ()) = futures::future::join(futures::future::join_all(writers), deleting).await;
                for error in errors {
                    let expected = [ErrorCode::NotLeaderOrFollower, ErrorCode::UnknownTopicOrPartition];
                    assert!(expected.contains(&error), "{error}");
                }
                host.slow_disk(1);
            }

            create(&client, &[("retention.ms", "-1")]).await;
            assert_eq!(produce_one(&client).await, ErrorCode::None);
            assert_eq!(bounds(&client).await, (0, 1));
            assert_eq!(node.failed().now_or_never(), None);
        });
    }
}

/// A partition that was created on a full disk accepts records once space is freed. The node keeps running meanwhile.
#[test]
fn a_topic_created_on_a_full_disk_works_once_space_is_freed() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config_without_reserve()).await.unwrap();
        // The metadata log has preallocated space by now; the new log has none.
        host.set_disk_capacity(host.disk_used_bytes());
        create(&client, &[]).await;
        assert_eq!(produce_one(&client).await, ErrorCode::KafkaStorageError);
        assert_eq!(node.failed().now_or_never(), None);
        host.set_disk_capacity(u64::MAX);
        assert_eq!(produce_one(&client).await, ErrorCode::None);
        assert_eq!(bounds(&client).await, (0, 1));
    });
}

/// Leaves a log with one record, which the checkpoint says is compacted up to offset 100.
async fn kill_after_a_truncation(host: &sim::Host, client: &Client<SimEnv>) {
    format(host).await;
    let _first = Node::start(host.boot(), config()).await.unwrap();
    create(client, &[]).await;
    assert_eq!(produce_one(client).await, ErrorCode::None);
    host.kill();
    let stale = [(partition(0), Offset(100))];
    OffsetCheckpoint::Cleaner.write(&host.boot(), Path::new(DIR), &stale.into()).await.unwrap();
}

/// Exhausts file handles as early as still lets the node start, so that the checkpoints are read but cannot be written.
async fn start_without_checkpoints(world: &World, host: &sim::Host) -> Node<SimEnv> {
    let mut delay = Duration::ZERO;
    loop {
        let run_out = world.sleep(delay).map(|()| host.refuse_opens("data", u32::MAX));
        match futures::join!(Node::start(host.boot(), config()), run_out).0 {
            Ok(node) => return node,
            Err(_) => host.kill(),
        }
        host.refuse_opens("data", 0);
        delay += Duration::from_millis(1);
    }
}

async fn checkpointed_as_clean(host: &sim::Host) -> Offset {
    OffsetCheckpoint::Cleaner.read(&host.boot(), Path::new(DIR)).await.unwrap()[&partition(0)]
}

/// A process was killed between a truncation and its checkpoint. Regression: after another crash, the records that
/// replaced the truncated ones counted as compacted.
#[test]
fn a_truncation_before_a_crash_is_checkpointed_before_any_append() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        kill_after_a_truncation(&host, &client).await;
        let _second = start_without_checkpoints(&world, &host).await;
        assert_eq!(produce_one(&client).await, ErrorCode::NotLeaderOrFollower);
        host.refuse_opens("data", 0);
        world.sleep(Duration::from_secs(2)).await;
        assert_eq!(produce_one(&client).await, ErrorCode::None);
        assert_eq!(checkpointed_as_clean(&host).await, Offset(1));
    });
}

/// Otherwise the log would reject appends forever, and no other replica would take over as leader.
#[test]
fn a_node_fails_if_it_cannot_checkpoint_a_truncation() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        kill_after_a_truncation(&host, &client).await;
        let node = start_without_checkpoints(&world, &host).await;
        host.refuse_opens("data", 0);
        host.fail_disk(DiskFault::Sync, 1);
        world.sleep(Duration::from_secs(2)).await;
        let reason = node.failed().now_or_never().expect("the node has failed");
        assert!(reason.message.contains("recovery-point-offset-checkpoint"), "{reason}");
        assert!(reason.failed_path.is_some(), "{reason:?}");
    });
}

/// The previous process truncated a log that this one fails to open at startup, so its checkpoint entries are still
/// stale.
#[test]
fn a_truncation_of_a_log_that_is_opened_late_is_checkpointed() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        kill_after_a_truncation(&host, &client).await;
        host.refuse_opens(TOPIC, u32::MAX);
        let _second = Node::start(host.boot(), config()).await.unwrap();
        assert_eq!(checkpointed_as_clean(&host).await, Offset(100));
        host.refuse_opens(TOPIC, 0);
        world.sleep(Duration::from_secs(2)).await;
        assert_eq!(checkpointed_as_clean(&host).await, Offset(1));
        assert_eq!(produce_one(&client).await, ErrorCode::None);
    });
}

/// A node that starts on an almost full disk uses the logs that it can open. The others are neither lost nor changed:
/// this process or the next opens them once space is freed.
#[test]
fn logs_that_cannot_be_opened_on_a_full_disk_are_kept() {
    for is_killed_again in [false, true] {
        let world = World::new(1);
        let host = world.host(HOST);
        let client = client_of(&world);
        world.block_on(async {
            format(&host).await;
            let _first = Node::start(host.boot(), config_without_reserve()).await.unwrap();
            create_partitions(&client, PARTITION_COUNT, &[]).await;

            for index in 0..PARTITION_COUNT {
                for _ in 0..3 {
                    assert_eq!(produce_to(&client, index).await, ErrorCode::None);
                }
            }

            let all = (0..PARTITION_COUNT).map(|index| (partition(index), Some(Offset(2))));
            let trimmed = client.delete_records(&all.collect()).await;
            assert!(trimmed.into_iter().all(|(_, start)| start.unwrap() == Offset(2)));

            world.sleep(Duration::from_secs(61)).await;
            host.kill();
            // As if the logs had just been truncated.
            let stale = (0..PARTITION_COUNT).map(|index| (partition(index), Offset(100))).collect();
            OffsetCheckpoint::Cleaner.write(&host.boot(), Path::new(DIR), &stale).await.unwrap();

            // Recovery needs disk space for each log's time index, and the start itself needs some too.
            let mut node = None;
            for free_bytes in (0..).map(|count| count * 4096) {
                host.set_disk_capacity(host.disk_used_bytes() + free_bytes);
                match Node::start(host.boot(), config_without_reserve()).await {
                    Ok(started) => {
                        node = Some(started);
                        break;
                    }
                    Err(_) => host.kill(),
                }
            }

            world.sleep(Duration::from_secs(61)).await;
            let mut unopened_count = 0;
            for index in 0..PARTITION_COUNT {
                let refused = produce_to(&client, index).await == ErrorCode::NotLeaderOrFollower;
                unopened_count += usize::from(refused);
            }

            assert!(unopened_count > 0, "there was enough space for every log");
            assert_eq!(node.as_ref().unwrap().failed().now_or_never(), None);
            host.set_disk_capacity(u64::MAX);
            if is_killed_again {
                host.kill();
                node = Some(Node::start(host.boot(), config()).await.unwrap());
            }

            world.sleep(Duration::from_secs(2)).await;
            for index in 0..PARTITION_COUNT {
                let (start, end) = bounds_of(&client, index).await;
                assert!(start == 2 && (3..=4).contains(&end), "{index}: {start}..{end}");
            }

            let cleaned = OffsetCheckpoint::Cleaner.read(&host.boot(), Path::new(DIR)).await.unwrap();
            assert!(cleaned.values().all(|offset| *offset <= Offset(3)), "{cleaned:?}");
            assert!(node.unwrap().stop().await);
        });
    }
}

/// The last rolled segment has not been flushed yet when the shutdown begins.
#[test]
fn a_stop_soon_after_a_roll_is_clean() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config()).await.unwrap();
        create(&client, &[("segment.ms", "1")]).await;
        let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
        host.slow_disk(50);
        for timestamp in 1..20 {
            connection.send(&produce_at(TimestampMs(timestamp * 1_000)), 9).unwrap().wait().await.unwrap();
        }
        assert!(node.stop().await, "everything is closed");
    });
}

/// A request whose records do not fit one metadata batch is rejected. With several batches a crash could keep only the
/// first ones, such as a topic without its last partitions.
#[test]
fn a_request_that_does_not_fit_one_metadata_batch_is_refused() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let _node = Node::start(host.boot(), config()).await.unwrap();
        // One record for a topic, one for its partition.
        let topic = |number: usize| CreateTopic {
            name: format!("topic-{number}"),
            partition_count: Some(1),
            replication_factor: Some(1),
            ..CreateTopic::default()
        };

        let topics: Vec<CreateTopic> = (0..5_001).map(topic).collect();
        for (_, created) in client.create_topics(&topics, false).await {
            assert_eq!(created.unwrap_err().code(), Some(ErrorCode::PolicyViolation));
        }

        let (_, described) = client.describe_topics(&["topic-0".to_owned()]).await.remove(0);
        assert_eq!(described.unwrap_err().code(), Some(ErrorCode::UnknownTopicOrPartition));
    });
}

/// A failed fsync stops the node. The log that could not be closed keeps its checkpoint entries, so its deleted records
/// do not reappear.
#[test]
fn deleted_records_stay_deleted_when_a_log_cannot_be_closed() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config()).await.unwrap();
        create(&client, &[("flush.messages", "1")]).await;
        for _ in 0..5 {
            assert_eq!(produce_one(&client).await, ErrorCode::None);
        }

        let deleted = client.delete_records(&BTreeMap::from([(partition(0), Some(Offset(4)))])).await;
        assert!(deleted.into_iter().all(|(_, start)| start.unwrap() == Offset(4)));
        world.sleep(Duration::from_secs(61)).await;
        host.fail_disk(DiskFault::Sync, 1);
        assert_ne!(produce_one(&client).await, ErrorCode::None);
        assert!(node.failed().await.message.contains(TOPIC));
        assert!(!node.stop().await);

        host.kill();
        let _node = Node::start(host.boot(), config()).await.unwrap();
        assert_eq!(bounds(&client).await.0, 4);
    });
}

/// A flush of the metadata log is retried if file handles have run out.
#[test]
fn the_metadata_log_waits_for_a_file_handle() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        // Each batch begins a new segment, whose snapshot is opened when its turn comes in the flush.
        let node = Node::start(host.boot(), NodeConfig { metadata_segment_bytes: 1, ..config() });
        let node = node.await.unwrap();
        create(&client, &[]).await;
        host.slow_disk(100);

        let refusing = async {
            world.sleep(Duration::from_millis(10)).await;
            host.refuse_opens("__cluster_metadata", 1);
        };
        futures::join!(delete(&client), refusing);
        assert_eq!(host.refused_opens_left(), 0, "the flush must have hit the failing open");
        assert_eq!(node.failed().now_or_never(), None);

        create(&client, &[]).await;
        assert_eq!(produce_one(&client).await, ErrorCode::None);
    });
}

/// The rename of a deleted topic's directory could not be synced because file handles ran out. It is still removed.
#[test]
fn a_deleted_topic_is_removed_although_file_handles_ran_out() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let env = host.boot();
        let node = Node::start(env.clone(), config()).await.unwrap();
        create(&client, &[("file.delete.delay.ms", "1000")]).await;
        assert_eq!(produce_one(&client).await, ErrorCode::None);

        // The second failure would hit a listing of the directory.
        host.refuse_opens("data", 2);
        delete(&client).await;
        world.sleep(Duration::from_secs(5)).await;

        let entries = env.disk().list(Path::new(DIR)).await.unwrap();
        assert!(entries.iter().all(|entry| !entry.name.starts_with(TOPIC)), "{entries:?}");
        assert_eq!(node.failed().now_or_never(), None);
    });
}

/// A shutdown does not wait forever for a metadata log that cannot be written.
#[test]
fn a_stop_ends_while_the_metadata_log_waits_for_a_file_handle() {
    let world = World::new(1);
    world.limit_time(Duration::from_secs(600));
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), NodeConfig { metadata_segment_bytes: 1, ..config() });
        let node = node.await.unwrap();
        host.refuse_opens("__cluster_metadata", u32::MAX);
        let before = world.now();
        assert!(!node.stop().await, "it could not leave the cluster");
        assert!(world.now().saturating_since(before) < Duration::from_secs(20));
    });
}

/// The metadata log is deleted up to a snapshot.
#[test]
fn old_metadata_is_removed_behind_snapshots() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let env = host.boot();
        let node_config = || NodeConfig {
            metadata_segment_bytes: 4 << 10,
            metadata_snapshot: SnapshotPolicy { record_bytes_max: 4 << 10, interval_max: None },
            metadata_retention: RetentionPolicy { bytes_max: Some(16 << 10), age_max: None },
            ..config()
        };

        let node = Node::start(env.clone(), node_config()).await.unwrap();
        for _ in 0..200 {
            create(&client, &[]).await;
            delete(&client).await;
        }

        create(&client, &[]).await;
        // Longer than the interval between retention checks.
        world.sleep(Duration::from_secs(600)).await;

        let entries = env.disk().list(&Path::new(DIR).join("__cluster_metadata-0")).await.unwrap();
        let names = |ending| entries.iter().filter(move |entry| entry.name.ends_with(ending));
        let size_bytes: u64 = futures::future::join_all(names(".log").map(async |entry| {
            assert_ne!(entry.name, "00000000000000000000.log", "{entries:?}");
            let path = Path::new(DIR).join("__cluster_metadata-0").join(&entry.name);
            env.disk().read(&path).await.unwrap().len() as u64
        }))
        .await
        .into_iter()
        .sum();
        assert!(size_bytes < 64 << 10, "{size_bytes}");
        assert!((1..=4).contains(&names(".checkpoint").count()), "{entries:?}");
        assert!(node.stop().await);

        host.lose_power();
        let _node = Node::start(host.boot(), node_config()).await.unwrap();
        assert_eq!(produce_one(&client).await, ErrorCode::None, "the topic is there");
    });
}
