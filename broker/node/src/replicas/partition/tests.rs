//! Races between appends and changes of the role, played step by step on one replica.

use bytes::Bytes;
use futures::FutureExt;
use image::PartitionRegistration;
use model::{BrokerEpoch, ErrorCode, LeaderEpoch, PartitionIndex, TimestampMs};
use records::BatchBuilder;
use sim::{SimEnv, World};
use storage::{FileCache, LeaderEpochs, LogConfig, OpenLog, ProducedBatch};

use super::*;
use crate::replicas::truncation::Truncation;
use crate::replicas::{FetchWaiter, FollowerId};

const THIS_NODE: NodeId = NodeId(1);
const OTHER_NODE: NodeId = NodeId(2);
const THIRD_NODE: NodeId = NodeId(3);

/// The replica on [`THIS_NODE`].
struct Replica {
    env: SimEnv,
    partition: Arc<Partition<SimEnv>>,
    /// A batch of one record.
    batch: ProducedBatch,
    isr_min: usize,
}

fn with_replica(config: LogConfig, scenario: impl AsyncFnOnce(Replica)) {
    let world = World::new(1);
    let host = world.host("node");
    world.block_on(async { scenario(Replica::open(host.boot(), config).await).await });
}

impl Replica {
    async fn open(env: SimEnv, config: LogConfig) -> Self {
        let batch = ProducedBatch::validate(&one_record(), 9, &config, TimestampMs(1)).unwrap();
        let log = OpenLog {
            env: env.clone(),
            files: FileCache::new(&env, 8),
            dir: "/data/t-0".into(),
            config: Arc::new(config),
            is_clean: true,
            recovery_point: Offset(0),
            log_start_offset: Offset(0),
            high_watermark: Offset(0),
            first_dirty_offset: Offset(0),
        };
        let log = log.open().await.unwrap();

        let name = TopicPartition::new("t", PartitionIndex(0));
        let partition = Partition::new(name, Uuid::default(), log, &Arc::default());
        storage::create(&partition).await.unwrap();
        Self { env, partition: Arc::new(partition), batch, isr_min: 1 }
    }

    fn lead(&self, registration: PartitionRegistration) {
        self.partition.lead(THIS_NODE, &registration, self.isr_min, self.env.now()).unwrap();
    }

    fn follow(&self, leader: NodeId, epoch: LeaderEpoch) -> FollowedLeader {
        self.partition.follow(leader, epoch).unwrap();
        self.partition.following().unwrap()
    }

    fn append(&self) -> Result<LeaderAppend, ErrorCode> {
        self.partition.append_inline(&self.batch, Acks::All, &mut None).map_err(|error| error.code())
    }

    fn follower_confirms(&self, written: LeaderAppend) {
        let fetch = FollowerFetch {
            follower: FollowerId { node_id: OTHER_NODE, broker_epoch: BrokerEpoch(1) },
            log: Offset(0)..written.info.last_offset.plus(1),
            is_full: false,
        };
        self.partition.lock().on_follower_fetch(fetch, self.env.now(), || true).unwrap();
    }

    /// The response that the producer would get now.
    async fn acknowledgement(&self, written: LeaderAppend) -> Result<(), ErrorCode> {
        let end = written.info.last_offset.plus(1);
        self.partition.wait_for_commit(&self.env, written.epoch, end, self.env.now()).await
    }

    fn high_watermark(&self) -> Offset {
        self.partition.with(|log| log.high_watermark())
    }
}

fn one_record() -> Bytes {
    let mut builder = BatchBuilder::new();
    builder.push(TimestampMs(1), None, Some(b"value"), &[]);
    builder.build()
}

/// This node leads, and [`OTHER_NODE`] is in sync.
fn with_follower(leader_epoch: LeaderEpoch) -> PartitionRegistration {
    PartitionRegistration {
        leader: THIS_NODE,
        replicas: vec![THIS_NODE, OTHER_NODE],
        isr: vec![THIS_NODE, OTHER_NODE],
        leader_epoch,
        partition_epoch: leader_epoch.0,
        directories: Vec::new(),
        removing_replicas: Vec::new(),
        adding_replicas: Vec::new(),
        leader_recovery_state: image::LEADER_RECOVERED,
        elr: Vec::new(),
        last_known_elr: Vec::new(),
    }
}

fn alone(leader_epoch: LeaderEpoch) -> PartitionRegistration {
    PartitionRegistration { replicas: vec![THIS_NODE], isr: vec![THIS_NODE], ..with_follower(leader_epoch) }
}

/// The end of a reassignment starts a new epoch with the same leader. Earlier writes must still be acknowledged.
#[test]
fn a_write_is_acknowledged_in_a_later_epoch_of_the_same_leader() {
    with_replica(LogConfig::default(), async |replica| {
        replica.lead(with_follower(LeaderEpoch(5)));
        let written = replica.append().unwrap();

        replica.lead(with_follower(LeaderEpoch(6)));
        replica.follower_confirms(written);
        assert_eq!(replica.acknowledgement(written).await, Ok(()));

        // With another leader in between, the batch may have been truncated.
        replica.follow(OTHER_NODE, LeaderEpoch(7));
        replica.lead(with_follower(LeaderEpoch(8)));
        assert_eq!(replica.acknowledgement(written).await, Err(ErrorCode::NotLeaderOrFollower));
    });
}

/// Another thread makes the leader a follower right after an append, so that there seem to be no followers to wait for.
#[test]
fn a_leader_deposed_after_an_append_does_not_acknowledge_it() {
    with_replica(LogConfig::default(), async |mut replica| {
        replica.isr_min = 2;
        replica.lead(with_follower(LeaderEpoch(5)));
        let Replica { partition, batch, .. } = &replica;
        let info = storage::append_as_leader(&**partition, batch, || partition.leader_epoch()).await.unwrap();

        replica.follow(OTHER_NODE, LeaderEpoch(6));

        let written = partition.finish_append(partition.lock(), batch, info, LeaderEpoch(5));
        assert!(written.awaits_followers);
    });
}

/// The leader changes during a truncation. With the old recovery point, recovery would treat new appends as flushed.
#[test]
fn nothing_is_appended_before_a_truncation_is_checkpointed() {
    with_replica(LogConfig::default(), async |replica| {
        let Replica { env, partition, batch, .. } = &replica;
        replica.lead(with_follower(LeaderEpoch(5)));
        replica.append().unwrap();

        let following = replica.follow(OTHER_NODE, LeaderEpoch(6));
        let truncation = Truncation::begin(partition);
        truncation.truncate_to(env, following, Offset(0)).await.unwrap();

        let following = replica.follow(THIRD_NODE, LeaderEpoch(7));
        let fetched = FetchedRecords { records: one_record(), ..FetchedRecords::default() };
        assert!(partition.replicate(following, &fetched, &LeaderEpochs::default()).await.is_err());

        replica.lead(with_follower(LeaderEpoch(8)));
        assert_eq!(replica.append().unwrap_err(), ErrorCode::NotLeaderOrFollower);
        let after_waiting = partition.append_waiting(env, batch, Acks::All).await;
        assert_eq!(after_waiting.unwrap_err().code(), ErrorCode::NotLeaderOrFollower);

        drop(truncation);
        assert_eq!(replica.append().unwrap().info.first_offset, Offset(0));
    });
}

/// All in-sync replicas have the batch, but the ISR has shrunk below the minimum.
#[test]
fn an_acks_all_write_fails_if_the_isr_shrinks_after_the_append() {
    with_replica(LogConfig::default(), async |mut replica| {
        replica.isr_min = 2;
        replica.lead(with_follower(LeaderEpoch(5)));
        let written = replica.append().unwrap();
        replica.follower_confirms(written);

        let shrunk = PartitionRegistration {
            isr: vec![THIS_NODE],
            partition_epoch: 6,
            ..with_follower(LeaderEpoch(5))
        };
        replica.lead(shrunk);

        assert_eq!(replica.acknowledgement(written).await, Err(ErrorCode::NotEnoughReplicasAfterAppend));
    });
}

/// A batch that needs no flush is appended between a flush and the update of the high watermark. It exposes the flushed
/// batch too, so a fetch that waits for the bytes of both must wake.
#[test]
fn an_append_that_exposes_earlier_batches_wakes_their_fetches() {
    with_replica(LogConfig { flush_messages: 2, ..LogConfig::default() }, async |replica| {
        replica.lead(alone(LeaderEpoch(0)));
        replica.append().unwrap();
        replica.append().unwrap();
        assert_eq!(replica.high_watermark(), Offset(1), "the second waits for a flush");

        let waiter = FetchWaiter::new(2 * replica.batch.size_bytes() as i64);
        replica.partition.waiters.add(&waiter);
        storage::flush_all(&*replica.partition).await.unwrap();
        replica.append().unwrap();

        assert_eq!(replica.high_watermark(), Offset(3));
        assert!(waiter.woken().now_or_never().is_some());
    });
}
