use bytes::Bytes;
use futures::FutureExt;
use model::{BrokerEpoch, PartitionIndex, TimestampMs};
use records::BatchBuilder;
use sim::{SimEnv, World};
use storage::{FileCache, OpenLog};

use image::PartitionRegistration;
use storage::LogConfig;

use super::*;
use crate::replicas::truncation::Truncation;

fn batch(config: &LogConfig) -> ProducedBatch {
    let mut builder = BatchBuilder::new();
    builder.push(TimestampMs(1), None, Some(b"value"), &[]);
    let records: Bytes = builder.build();
    ProducedBatch::validate(&records, 9, config, TimestampMs(1)).unwrap()
}

async fn partition(env: &SimEnv, config: &Arc<LogConfig>) -> Partition<SimEnv> {
    let log = OpenLog {
        env: env.clone(),
        files: FileCache::new(env, 8),
        dir: "/data/t-0".into(),
        config: Arc::clone(config),
        is_clean: true,
        recovery_point: Offset(0),
        log_start_offset: Offset(0),
        high_watermark: Offset(0),
        first_dirty_offset: Offset(0),
    };

    let topic_partition = TopicPartition::new("t", PartitionIndex(0));
    let partition =
        Partition::new(topic_partition, Uuid::default(), log.open().await.unwrap(), &Arc::default());
    storage::create(&partition).await.unwrap();
    partition
}

/// All replicas are in sync; the first one leads.
fn registration(replicas: &[i32], epoch: i32) -> PartitionRegistration {
    let replicas: Vec<NodeId> = replicas.iter().copied().map(NodeId).collect();
    PartitionRegistration {
        isr: replicas.clone(),
        leader: replicas[0],
        replicas,
        leader_epoch: LeaderEpoch(epoch),
        partition_epoch: epoch,
        directories: Vec::new(),
        removing_replicas: Vec::new(),
        adding_replicas: Vec::new(),
        leader_recovery_state: image::LEADER_RECOVERED,
        elr: Vec::new(),
        last_known_elr: Vec::new(),
    }
}

/// The end of a reassignment starts a new epoch with the same leader. Earlier writes must still be acknowledged.
#[test]
fn a_write_is_acknowledged_in_a_later_epoch_of_the_same_leader() {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async {
        let env = host.boot();
        let config = Arc::new(LogConfig::default());
        let partition = partition(&env, &config).await;
        partition.lead(NodeId(1), &registration(&[1, 2], 5), 1, env.now());

        let written = partition.append_inline(&batch(&config), true).unwrap();
        partition.lead(NodeId(1), &registration(&[1, 2], 6), 1, env.now());
        partition
            .lock()
            .on_follower_fetch((NodeId(2), BrokerEpoch(1)), (Offset(0)..Offset(1), false), env.now(), || true)
            .unwrap();

        let committed = || partition.wait_for_commit(&env, written.epoch, Offset(1), env.now());
        assert_eq!(committed().await, Ok(()));
        partition.follow(NodeId(2), LeaderEpoch(7));
        partition.lead(NodeId(1), &registration(&[1, 2], 8), 1, env.now());
        assert_eq!(
            committed().await,
            Err(ErrorCode::NotLeaderOrFollower),
            "the batch may have been truncated"
        );
    });
}

/// Another thread makes the leader a follower right after an append, so that there seem to be no followers to wait for.
#[test]
fn a_leader_deposed_after_an_append_does_not_acknowledge_it() {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async {
        let env = host.boot();
        let config = Arc::new(LogConfig::default());
        let partition = partition(&env, &config).await;
        let batch = batch(&config);
        partition.lead(NodeId(1), &registration(&[1, 2], 5), 2, env.now());
        let info = storage::append_as_leader(&partition, &batch, || partition.leader_epoch()).await.unwrap();
        partition.follow(NodeId(2), LeaderEpoch(6));
        assert!(partition.appended(partition.lock(), &batch, info, LeaderEpoch(5)).awaits_followers);
    });
}

/// The leader changes during a truncation. With the old recovery point, recovery would treat new appends as flushed.
#[test]
fn nothing_is_appended_before_a_truncation_is_checkpointed() {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async {
        let env = host.boot();
        let config = Arc::new(LogConfig::default());
        let partition = Arc::new(partition(&env, &config).await);
        let batch = batch(&config);
        partition.lead(NodeId(1), &registration(&[1, 2], 5), 1, env.now());
        partition.append_inline(&batch, true).unwrap();
        partition.follow(NodeId(2), LeaderEpoch(6));
        let truncation = Truncation::begin(&partition);
        truncation.truncate_to(&env, partition.following().unwrap(), Offset(0)).await.unwrap();

        partition.follow(NodeId(3), LeaderEpoch(7));
        let mut fetched = BatchBuilder::new();
        fetched.push(TimestampMs(1), None, None, &[]);
        let fetched = fetched.build();
        let epochs = LeaderEpochs::default();
        let following = partition.following().unwrap();
        assert!(
            partition.replicate(following, (&fetched, false), &epochs, Offset(0), Offset(0)).await.is_err()
        );

        partition.lead(NodeId(1), &registration(&[1, 2], 8), 1, env.now());
        for rejected in
            [partition.append_inline(&batch, true), partition.append_waiting(&env, &batch, true).await]
        {
            assert_eq!(rejected.unwrap_err().code(), ErrorCode::NotLeaderOrFollower);
        }
        drop(truncation);
        assert_eq!(partition.append_inline(&batch, true).unwrap().info.first_offset, Offset(0));
    });
}

/// All in-sync replicas have the batch, but the ISR has shrunk below the minimum.
#[test]
fn an_acks_all_write_fails_if_the_isr_shrinks_after_the_append() {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async {
        let env = host.boot();
        let config = Arc::new(LogConfig::default());
        let partition = partition(&env, &config).await;
        partition.lead(NodeId(1), &registration(&[1, 2], 5), 2, env.now());

        let written = partition.append_inline(&batch(&config), true).unwrap();
        partition
            .lock()
            .on_follower_fetch((NodeId(2), BrokerEpoch(1)), (Offset(0)..Offset(1), false), env.now(), || true)
            .unwrap();

        let shrunk =
            PartitionRegistration { isr: vec![NodeId(1)], partition_epoch: 6, ..registration(&[1, 2], 5) };
        partition.lead(NodeId(1), &shrunk, 2, env.now());
        let committed = partition.wait_for_commit(&env, written.epoch, Offset(1), env.now()).await;
        assert_eq!(committed, Err(ErrorCode::NotEnoughReplicasAfterAppend));
    });
}

/// A batch that needs no flush is appended between a flush and the update of the high watermark. It exposes the flushed
/// batch too, so a fetch that waits for the bytes of both must wake.
#[test]
fn an_append_that_exposes_earlier_batches_wakes_their_fetches() {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async {
        let env = host.boot();
        let config = Arc::new(LogConfig { flush_messages: 2, ..LogConfig::default() });
        let partition = partition(&env, &config).await;
        partition.lead(NodeId(1), &registration(&[1], 0), 1, env.now());
        partition.append_inline(&batch(&config), true).unwrap();
        partition.append_inline(&batch(&config), true).unwrap();
        assert_eq!(partition.with(|log| log.high_watermark()), Offset(1), "the second waits for a flush");

        let waiter = FetchWaiter::new(2 * batch(&config).size_bytes() as i64);
        partition.waiters.add(&waiter);
        storage::flush_all(&partition).await.unwrap();
        partition.append_inline(&batch(&config), true).unwrap();
        assert_eq!(partition.with(|log| log.high_watermark()), Offset(3));
        assert!(waiter.woken().now_or_never().is_some());
    });
}
