//! The partitions of one fetcher, and which of them it fetches now. Each round visits only those that have changed or
//! are paused.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, NodeId};
use wire::fetch_request::FetchPartition;

use super::lanes::Lanes;
use super::session::FollowerSession;
use super::{BACKOFF_MIN, FetcherManager};
use crate::logs::PartitionKey;
use crate::replicas::partition::{FollowedLeader, Locked, Partition};
use crate::replicas::peers::FULL_FOLLOWER_BYTES_MAX;
use crate::replicas::watch::{Changes, Interest};

/// A partition as it was when its fetch parameters were last computed.
pub(super) struct Requested<E: Env> {
    pub(super) partition: Arc<Partition<E>>,
    pub(super) following: FollowedLeader,
    /// The index of its log directory.
    pub(super) dir: usize,
    pub(super) is_full: bool,
    pub(super) has_files: bool,
}

/// Why the next request lacks partitions.
#[derive(Default)]
pub(super) struct Paused {
    /// Those that need a flush, or a checkpoint of their start. The leader treats the offsets in a fetch as durable.
    pub(super) unflushed: Vec<PartitionKey>,
    /// See [`Lanes::flush_check_interval`].
    pub(super) flush_check: Option<Duration>,
    pub(super) backoff_end: Option<Instant>,
    pub(super) throttled_until: Option<Instant>,
    /// Whether one waits for its disk.
    pub(super) has_stalled: bool,
}

/// The partitions that follow one leader through one fetcher.
pub(super) struct Followed<E: Env> {
    leader: NodeId,
    partitions: BTreeMap<PartitionKey, Requested<E>>,
    /// Those that the next round visits. All others are watched.
    due: BTreeSet<PartitionKey>,
    changes: Arc<Changes>,
    /// Those that are not in the ISR. Only they can be throttled.
    out_of_sync: BTreeSet<PartitionKey>,
    /// Those with a job that has not ended.
    busy: BTreeSet<PartitionKey>,
    /// The end and the length of the backoff of each partition that failed recently.
    backoff: BTreeMap<PartitionKey, (Instant, Duration)>,
}

impl<E: Env> Followed<E> {
    pub(super) fn new(leader: NodeId) -> Self {
        let (partitions, due, changes, out_of_sync, busy, backoff) = Default::default();
        Self { leader, partitions, due, changes, out_of_sync, busy, backoff }
    }

    pub(super) fn get(&self, key: &PartitionKey) -> Option<&Requested<E>> {
        self.partitions.get(key)
    }

    /// Adds a partition, or records that its metadata has changed.
    pub(super) fn insert(&mut self, key: PartitionKey, partition: Arc<Partition<E>>, is_in_sync: bool) {
        let following = FollowedLeader { leader: self.leader, epoch: LeaderEpoch::NONE };
        self.partitions
            .insert(key, Requested { partition, following, dir: 0, is_full: false, has_files: false });
        self.due.insert(key);
        if is_in_sync {
            self.out_of_sync.remove(&key)
        } else {
            self.out_of_sync.insert(key)
        };
    }

    /// Pauses partitions until their job has ended.
    pub(super) fn set_busy(&mut self, keys: &[PartitionKey]) {
        self.busy.extend(keys);
        self.due.extend(keys);
    }

    /// Brings `session` up to date with the partitions.
    pub(super) fn update(
        &mut self,
        manager: &FetcherManager<E>,
        lanes: &Lanes<E>,
        session: &mut FollowerSession,
    ) -> Paused {
        let now = manager.node.env.now();
        let backoff_max = manager.node.config.cluster.replica_fetch_backoff;
        self.backoff.retain(|_, (until, _)| *until + backoff_max > now);

        // First, so that it covers a flush that ends during this call.
        let flush_check = lanes.flush_check_interval();
        for (key, has_failed) in lanes.take_ended() {
            self.busy.remove(&key);
            if has_failed {
                let delay =
                    self.backoff.get(&key).map_or(BACKOFF_MIN, |(_, delay)| *delay * 2).min(backoff_max);
                self.backoff.insert(key, (now + delay, delay));
            }
        }

        let mut paused = Paused {
            backoff_end: self.backoff.values().map(|(until, _)| *until).filter(|until| *until > now).min(),
            throttled_until: manager.throttle.throttled_until().filter(|_| !self.out_of_sync.is_empty()),
            flush_check,
            ..Paused::default()
        };

        let mut due = std::mem::take(&mut self.due);
        due.extend(self.changes.take().into_iter().map(|(key, _)| key));
        due.extend(self.out_of_sync.iter().take_while(|_| paused.throttled_until.is_some()));
        if manager.logs.dirs.is_any_full() {
            due.extend(self.partitions.keys());
        }

        due.retain(|key| {
            let fetch = self.visit(manager, lanes, *key, now, &mut paused);
            let stays_due = self.partitions.get(key).is_some_and(|requested| {
                fetch.is_none() || requested.is_full || self.backoff.contains_key(key)
            });
            session.set(*key, fetch);
            stays_due
        });
        self.due = due;
        paused
    }

    /// The fetch parameters of a partition, unless it is paused or no longer follows this leader.
    fn visit(
        &mut self,
        manager: &FetcherManager<E>,
        lanes: &Lanes<E>,
        key: PartitionKey,
        now: Instant,
        paused: &mut Paused,
    ) -> Option<FetchPartition> {
        let requested = self.partitions.get_mut(&key)?;
        let partition = Arc::clone(&requested.partition);
        let Some(mut locked) = (!self.busy.contains(&key)).then(|| partition.try_lock()).flatten() else {
            paused.has_stalled = true;
            return None;
        };

        let Some(following) = locked.following().filter(|following| following.leader == self.leader) else {
            self.partitions.remove(&key);
            self.out_of_sync.remove(&key);
            return None;
        };

        let log = locked.log();
        requested.following = following;
        requested.dir = manager.logs.dirs.containing(log).index;
        requested.is_full = log.space().is_full();
        requested.has_files = log.has_files();
        if lanes.is_stalled(requested.dir) {
            paused.has_stalled = true;
            return None;
        }

        if self.backoff.get(&key).is_some_and(|(until, _)| *until > now)
            || paused.throttled_until.is_some()
                && manager.throttle.applies_to(&partition, manager.node.config.node_id)
        {
            return None;
        }

        // A checkpoint that fails on a full disk must not stop the fetches, which may free space.
        let has_failed_recently = self.backoff.contains_key(&key);
        if log.needs_flush() || !has_failed_recently && locked.needs_start_checkpoint() {
            paused.unflushed.push(key);
            return None;
        }

        let bytes_max = if requested.is_full {
            FULL_FOLLOWER_BYTES_MAX
        } else {
            manager.node.config.replica_fetch_bytes_max
        };
        locked.watch(&self.changes, Interest::Fetcher, 0);
        Some(FetchPartition {
            partition: key.1,
            partition_max_bytes: bytes_max,
            ..offsets(&mut locked, following)
        })
    }
}

/// A fetch starts at the log end offset.
fn offsets<E: Env>(locked: &mut Locked<'_, E>, following: FollowedLeader) -> FetchPartition {
    let log_start = locked.confirmed_log_start();
    let log = locked.log();
    FetchPartition {
        current_leader_epoch: following.epoch.0,
        fetch_offset: log.log_end_offset().0,
        last_fetched_epoch: log.leader_epochs().latest().unwrap_or(LeaderEpoch::NONE).0,
        log_start_offset: log_start.0,
        ..FetchPartition::default()
    }
}
