//! The partitions of one fetcher, and which of them it fetches now.
//!
//! Before each request, the fetcher *visits* partitions to compute their fetch parameters. A partition is paused, and so
//! left out of the request, while it has a running job, a stalled disk, a backoff or a throttle. It is also paused until
//! a flush that its topic requires is done, because the leader takes the offsets in a fetch to be durable.
//!
//! A round visits only the partitions that are paused or have changed. The others are [watched](crate::replicas::watch),
//! and stay in the session as they are.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, NodeId};
use wire::fetch_request::FetchPartition;

use super::lanes::{JobOutcome, Lanes};
use super::session::FollowerSession;
use super::{Added, BACKOFF_MIN, FetcherManager};
use crate::logs::PartitionKey;
use crate::replicas::backoff::Backoff;
use crate::replicas::partition::{FollowedLeader, Locked, Partition};
use crate::replicas::peers::FULL_FOLLOWER_BYTES_MAX;
use crate::replicas::watch::{Changes, Interest, NO_TOKEN};

/// The partitions that follow one leader through one fetcher.
pub(super) struct Followed<E: Env> {
    leader: NodeId,
    partitions: BTreeMap<PartitionKey, FollowedPartition<E>>,
    /// The partitions that the next round visits, besides those in `changes`.
    due: BTreeSet<PartitionKey>,
    changes: Arc<Changes>,
    /// The partitions whose ISR lacks this broker. Only they can be throttled.
    out_of_sync: BTreeSet<PartitionKey>,
    /// The partitions with a job that has not ended.
    busy: BTreeSet<PartitionKey>,
    /// The partitions that have failed recently. An entry outlives its pause, so that the next pause can be longer.
    backoffs: BTreeMap<PartitionKey, Backoff>,
}

/// A partition as it was at its last visit.
pub(super) struct FollowedPartition<E: Env> {
    pub(super) partition: Arc<Partition<E>>,
    pub(super) following: FollowedLeader,
    /// The index of the partition's log directory.
    pub(super) dir: usize,
    pub(super) is_full: bool,
    pub(super) has_files: bool,
}

/// Why the next request lacks partitions, and until when.
#[derive(Default)]
pub(super) struct Paused {
    /// The partitions that need a flush, or a checkpoint of their log start offset.
    pub(super) unflushed: Vec<PartitionKey>,
    /// See [`Lanes::flush_check_interval`].
    pub(super) flush_check: Option<Duration>,
    pub(super) backoff_end: Option<Instant>,
    pub(super) throttled_until: Option<Instant>,
    /// Whether a partition waits for its disk.
    pub(super) has_stalled: bool,
}

/// Why a partition is left out of a request.
enum Omission {
    /// The partition no longer follows this leader.
    NotFollowed,
    WaitsForDisk,
    BacksOff,
    Throttled,
    NeedsFlush,
}

impl<E: Env> Followed<E> {
    pub(super) fn new(leader: NodeId) -> Self {
        Self {
            leader,
            partitions: BTreeMap::new(),
            due: BTreeSet::new(),
            changes: Arc::default(),
            out_of_sync: BTreeSet::new(),
            busy: BTreeSet::new(),
            backoffs: BTreeMap::new(),
        }
    }

    pub(super) fn get(&self, key: &PartitionKey) -> Option<&FollowedPartition<E>> {
        self.partitions.get(key)
    }

    /// Adds a partition, or records that its metadata has changed.
    pub(super) fn insert(&mut self, key: PartitionKey, added: Added<E>) {
        // The visit that precedes the partition's next fetch fills in the real values.
        let unvisited = FollowedPartition {
            partition: added.partition,
            following: FollowedLeader { leader: self.leader, epoch: LeaderEpoch::NONE },
            dir: 0,
            is_full: false,
            has_files: false,
        };
        self.partitions.insert(key, unvisited);
        self.due.insert(key);

        if added.is_in_sync {
            self.out_of_sync.remove(&key);
        } else {
            self.out_of_sync.insert(key);
        }
    }

    /// Pauses partitions until their job has ended.
    pub(super) fn set_busy(&mut self, keys: &[PartitionKey]) {
        self.busy.extend(keys);
        self.due.extend(keys);
    }

    /// Visits the partitions that need it, and brings `session` up to date with them.
    pub(super) fn update(
        &mut self,
        manager: &FetcherManager<E>,
        lanes: &Lanes<E>,
        session: &mut FollowerSession,
    ) -> Paused {
        let now = manager.node.env.now();

        // Look for running flushes before collecting the ended jobs, or one that ends in between would be missed.
        let mut paused = Paused { flush_check: lanes.flush_check_interval(), ..Paused::default() };
        self.collect_ended_jobs(lanes, manager.node.config.cluster.replica_fetch_backoff, now);
        paused.backoff_end = Backoff::next_end(self.backoffs.values(), now);

        let throttled_until = manager.throttle.throttled_until();
        if !self.out_of_sync.is_empty() {
            paused.throttled_until = throttled_until;
        }

        let mut due = self.take_due(manager, &paused);
        due.retain(|&key| {
            match self.visit(manager, lanes, key, now, &paused) {
                Ok(fetch) => session.insert(key, fetch),
                Err(omission) => {
                    session.remove(key);
                    self.record_omission(key, omission, &mut paused);
                }
            }
            self.stays_due(&key, session)
        });
        self.due = due;
        paused
    }

    fn collect_ended_jobs(&mut self, lanes: &Lanes<E>, backoff_max: Duration, now: Instant) {
        self.backoffs.retain(|_, backoff| backoff.until + backoff_max > now);

        for (key, outcome) in lanes.take_ended() {
            self.busy.remove(&key);
            if outcome == JobOutcome::Failed {
                let backoff = Backoff::after_failure(self.backoffs.get(&key), BACKOFF_MIN..=backoff_max, now);
                self.backoffs.insert(key, backoff);
            }
        }
    }

    /// The partitions to visit in this round.
    fn take_due(&mut self, manager: &FetcherManager<E>, paused: &Paused) -> BTreeSet<PartitionKey> {
        let mut due = std::mem::take(&mut self.due);
        due.extend(self.changes.take().into_iter().map(|change| change.partition));

        // No watch reports that a throttle has begun, or that a directory has become full.
        if paused.throttled_until.is_some() {
            due.extend(&self.out_of_sync);
        }
        if manager.logs.dirs.is_any_full() {
            due.extend(self.partitions.keys());
        }
        due
    }

    /// Computes the fetch parameters of a partition, and watches it for the next change of them.
    fn visit(
        &mut self,
        manager: &FetcherManager<E>,
        lanes: &Lanes<E>,
        key: PartitionKey,
        now: Instant,
        paused: &Paused,
    ) -> Result<FetchPartition, Omission> {
        let followed = self.partitions.get_mut(&key).ok_or(Omission::NotFollowed)?;
        if self.busy.contains(&key) {
            return Err(Omission::WaitsForDisk);
        }

        let partition = Arc::clone(&followed.partition);
        let mut locked = partition.try_lock().ok_or(Omission::WaitsForDisk)?;
        followed.following = match locked.following() {
            Some(following) if following.leader == self.leader => following,
            _ => return Err(Omission::NotFollowed),
        };

        let log = locked.log();
        followed.dir = manager.logs.dirs.containing(log).index;
        followed.is_full = log.space().is_full();
        followed.has_files = log.has_files();
        if lanes.is_stalled(followed.dir) {
            return Err(Omission::WaitsForDisk);
        }

        let config = &manager.node.config;
        let backoff = self.backoffs.get(&key);
        if backoff.is_some_and(|backoff| !backoff.is_over(now)) {
            return Err(Omission::BacksOff);
        }
        if paused.throttled_until.is_some() && manager.throttle.applies_to(&partition, config.node_id) {
            return Err(Omission::Throttled);
        }

        // A checkpoint that fails on a full disk must not stop the fetches, which may free space.
        let has_failed_recently = backoff.is_some();
        if log.needs_flush() || (!has_failed_recently && locked.needs_start_checkpoint()) {
            return Err(Omission::NeedsFlush);
        }

        locked.watch(&self.changes, Interest::Fetcher, NO_TOKEN);
        Ok(followed.fetch_parameters(&mut locked, config.replica_fetch_bytes_max))
    }

    fn record_omission(&mut self, key: PartitionKey, omission: Omission, paused: &mut Paused) {
        match omission {
            Omission::NotFollowed => {
                self.partitions.remove(&key);
                self.out_of_sync.remove(&key);
            }
            Omission::WaitsForDisk => paused.has_stalled = true,
            Omission::NeedsFlush => paused.unflushed.push(key),
            // `paused` already has the times at which these end.
            Omission::BacksOff | Omission::Throttled => {}
        }
    }

    /// Whether a partition is in a state whose end no watch would report.
    fn stays_due(&self, key: &PartitionKey, session: &FollowerSession) -> bool {
        let Some(followed) = self.partitions.get(key) else { return false };
        let is_paused = !session.contains(key);
        is_paused || followed.is_full || self.backoffs.contains_key(key)
    }
}

impl<E: Env> FollowedPartition<E> {
    fn fetch_parameters(&self, locked: &mut Locked<'_, E>, bytes_max: i32) -> FetchPartition {
        let log_start = locked.confirmed_log_start();
        let log = locked.log();
        FetchPartition {
            partition: self.partition.topic_partition.partition.0,
            partition_max_bytes: if self.is_full { FULL_FOLLOWER_BYTES_MAX } else { bytes_max },
            current_leader_epoch: self.following.epoch.0,
            fetch_offset: log.log_end_offset().0,
            last_fetched_epoch: log.leader_epochs().latest().unwrap_or(LeaderEpoch::NONE).0,
            log_start_offset: log_start.0,
            ..FetchPartition::default()
        }
    }
}
