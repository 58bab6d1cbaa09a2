//! The task of a share partition: it loads the state, expires locks, and stores all changes in order.
//!
//! Loading reads the state from the share coordinator, which fences earlier leaders. A state without a start offset, or
//! one beyond the end of the log, is corrected at the coordinator and read again before any record is delivered.
//!
//! After that the task has one write in flight at a time, which carries all changes made before it began. It retries
//! every failure except being fenced. It ends when it is fenced, when the leader epoch changes, or when the group has
//! stopped fetching and nothing is in flight.

use std::sync::Arc;
use std::time::Duration;

use controller::config::group_settings;
use env::Env;
use model::{ErrorCode, Instant, Offset, TimestampMs};
use share::{Delivery, Operation, ShareState};

use super::Shares;
use super::partition::SharePartition;
use crate::logs::LogOwner;
use crate::replicas::{IsolationLevel, by_time};

/// The longest sleep of the task. A new lock does not wake it, which is safe because no lock is shorter than this.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an idle share partition is kept after its last fetch.
const UNUSED_MAX: Duration = Duration::from_secs(60);

/// A guard that removes a share partition when its task ends or is cancelled, so that the log can be closed.
struct TaskGuard<E: Env> {
    shares: Arc<Shares<E>>,
    partition: Arc<SharePartition<E>>,
}

impl<E: Env> Drop for TaskGuard<E> {
    fn drop(&mut self) {
        self.partition.close();

        // A fetch may already have opened a successor under the same key.
        let key = &self.partition.key;
        let mut partitions = self.shares.partitions.lock();
        if partitions.get(key).is_some_and(|registered| Arc::ptr_eq(registered, &self.partition)) {
            partitions.remove(key);
        }
    }
}

/// What the task of a loaded share partition does next.
enum Step {
    Write(ShareState),
    /// Wait for a change, at most this long.
    Wait(Duration),
}

impl<E: Env> Shares<E> {
    pub(super) fn spawn_task(self: &Arc<Self>, partition: &Arc<SharePartition<E>>) {
        let guard = TaskGuard { shares: Arc::clone(self), partition: Arc::clone(partition) };
        self.replicas.node.spawn("share-partition", async move {
            let TaskGuard { shares, partition } = &guard;
            tokio::select! {
                biased;
                () = shares.run(partition) => {}
                never = shares.forward_dead_letters(partition) => match never {},
            }
        });
    }

    async fn run(&self, partition: &SharePartition<E>) {
        let env = self.env();
        let is_unused = || env.now() >= *partition.last_fetch_time.lock() + UNUSED_MAX;
        let mut is_loaded = false;
        let mut has_warned = false;

        while partition.is_current() {
            let result = if is_loaded {
                self.store_changes(partition).await
            } else if is_unused() {
                return;
            } else {
                // The box keeps the task small once the state is loaded.
                Box::pin(self.load(partition)).await
            };

            match result {
                Ok(()) => {
                    is_loaded = true;
                    has_warned = false;
                }
                Err(error) if is_loaded && is_fenced(error) => return,
                Err(error) => {
                    if partition.is_current() && !has_warned {
                        has_warned = true;
                        tracing::warn!(group_id = &*partition.key.group_id, partition = %partition.log.topic_partition, %error,
                            "failed to read or write the state of a share group; retrying. Check __share_group_state or, \
                             if the group has no state (INVALID_REQUEST), reset its offsets");
                    }
                    env.sleep(CHECK_INTERVAL).await;
                }
            }

            if is_unused() {
                partition.close_if_idle();
            }
        }
    }

    /// Makes one write, or waits until there may be something to write.
    async fn store_changes(&self, partition: &SharePartition<E>) -> Result<(), ErrorCode> {
        let now = self.env().now();
        let step = partition.with_delivery(|delivery| self.next_step(partition, delivery, now));

        match step.unwrap_or(Step::Wait(CHECK_INTERVAL)) {
            Step::Write(change) => {
                self.store.call(&partition.key, &Operation::Write(change), REQUEST_TIMEOUT).await?;
                partition.with_delivery(Delivery::confirm_write);
            }
            Step::Wait(duration) => {
                env::timeout(self.env(), duration, partition.changed.notified()).await;
            }
        }
        Ok(())
    }

    fn next_step(&self, partition: &SharePartition<E>, delivery: &mut Delivery, now: Instant) -> Step {
        if delivery.next_lock_deadline().is_some_and(|deadline| deadline <= now) {
            delivery.release_expired_locks(&self.limits(&partition.key.group_id), now);
        }

        if let Some(change) = delivery.begin_write(partition.leader_epoch) {
            return Step::Write(change);
        }
        match delivery.next_lock_deadline() {
            Some(deadline) => Step::Wait(deadline.saturating_since(now).min(CHECK_INTERVAL)),
            None => Step::Wait(CHECK_INTERVAL),
        }
    }

    async fn load(&self, partition: &SharePartition<E>) -> Result<(), ErrorCode> {
        let key = &partition.key;
        let leader_epoch = partition.leader_epoch;

        loop {
            let state = self.store.call(key, &Operation::Read { leader_epoch }, REQUEST_TIMEOUT).await?;

            // Check the leadership after reading the log's end: as a follower, this broker may have truncated its log.
            let log_end =
                partition.log.try_with(|log| log.log_end_offset()).ok_or(ErrorCode::NotLeaderOrFollower)?;
            if !partition.is_current() {
                return Err(ErrorCode::NotLeaderOrFollower);
            }

            if state.start_offset < Offset(0) {
                // The start offset is stored before any delivery. Otherwise the next leader could choose a later one.
                let start_offset = self.auto_reset_offset(partition).await?;
                let change = ShareState { leader_epoch, start_offset, complete_count: 0, ..state };
                self.store.call(key, &Operation::Write(change), REQUEST_TIMEOUT).await?;
                continue;
            }

            let delivery = Delivery::new(&state);
            if delivery.offsets().end > log_end {
                // New records will get these offsets, and must not count as finished.
                tracing::warn!(group_id = &*key.group_id, partition = %partition.log.topic_partition,
                    offset = delivery.offsets().end.0, log_end_offset = log_end.0,
                    "a share group is beyond the end of the log, as after an unclean election; moving it back");
                let start_offset = state.start_offset.min(log_end);
                let reset = Operation::Initialize { state_epoch: state.state_epoch, start_offset };
                self.store.call(key, &reset, REQUEST_TIMEOUT).await?;
                continue;
            }

            self.warn_of_disabled_queue(&key.group_id);
            partition.set_loaded(delivery);
            return Ok(());
        }
    }

    /// The start offset that `share.auto.offset.reset` selects.
    async fn auto_reset_offset(&self, partition: &SharePartition<E>) -> Result<Offset, ErrorCode> {
        let group_id = &partition.key.group_id;
        let isolation = self.isolation_level(group_id);
        let readable = partition.log.try_with(|log| match isolation {
            IsolationLevel::ReadCommitted => log.log_start_offset()..log.last_stable_offset(),
            IsolationLevel::ReadUncommitted => log.log_start_offset()..log.high_watermark(),
        });
        let readable = readable.ok_or(ErrorCode::KafkaStorageError)?;

        let strategy = self.config(group_id, group_settings::SHARE_AUTO_OFFSET_RESET);
        if strategy == "earliest" {
            return Ok(readable.start);
        }
        let Some(age_ms) = controller::config::reset_duration_ms(&strategy) else {
            return Ok(readable.end);
        };

        let env = self.env();
        let time = TimestampMs(env.wall_clock().0.saturating_sub(age_ms).max(0));
        let first_record =
            by_time(&self.replicas, &partition.log, Some(time), env.now() + REQUEST_TIMEOUT).await?;
        Ok(first_record.map_or(readable.end, |record| record.offset.min(readable.end)))
    }
}

/// Whether a write has failed because there is a new leader, or because the group's offsets were reset or deleted.
fn is_fenced(error: ErrorCode) -> bool {
    matches!(error, ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch | ErrorCode::InvalidRequest)
}
