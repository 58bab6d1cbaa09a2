//! The task of a share partition: it loads the state, expires locks, and stores all changes in order.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ConfigValue, ErrorCode, TimestampMs};
use share::{Delivery, Operation, ShareState};

use super::Shares;
use super::partition::SharePartition;
use crate::logs::LogOwner;
use crate::replicas::by_time;

/// No lock is shorter.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const REQUEST_LIMIT: Duration = Duration::from_secs(10);
const UNUSED_MAX: Duration = Duration::from_secs(60);

/// Removes a share partition when its task ends or is cancelled, so that the log can be closed.
struct Running<E: Env>(Arc<Shares<E>>, Arc<SharePartition<E>>);

impl<E: Env> Drop for Running<E> {
    fn drop(&mut self) {
        let Self(shares, shared) = self;
        shared.close();
        let mut partitions = shares.partitions.lock();
        if partitions.get(&shared.key).is_some_and(|it| Arc::ptr_eq(it, shared)) {
            partitions.remove(&shared.key);
        }
    }
}

impl<E: Env> Shares<E> {
    pub(super) fn start(self: &Arc<Self>, shared: &Arc<SharePartition<E>>) {
        let running = Running(Arc::clone(self), Arc::clone(shared));
        self.replicas.node.spawn("share-partition", async move {
            let Running(shares, shared) = &running;
            tokio::select! {
                biased;
                () = shares.run(shared) => {}
                never = shares.forward_dead_letters(shared) => match never {},
            }
        });
    }

    async fn run(&self, shared: &SharePartition<E>) {
        let env = self.env();
        let mut is_loaded = false;
        let mut has_warned = false;
        let is_unused = || env.now() >= *shared.used_at.lock() + UNUSED_MAX;
        while shared.is_current() && (is_loaded || !is_unused()) {
            let outcome =
                if is_loaded { self.store_changes(shared).await } else { Box::pin(self.load(shared)).await };
            match outcome {
                Ok(()) => {
                    is_loaded = true;
                    has_warned = false;
                }
                // There is a new leader, or the group's offsets were reset or deleted.
                Err(
                    ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch | ErrorCode::InvalidRequest,
                ) if is_loaded => break,
                Err(error) => {
                    if shared.is_current() && !std::mem::replace(&mut has_warned, true) {
                        tracing::warn!(group_id = &*shared.key.group_id, partition = %shared.log.topic_partition, %error,
                            "failed to read or write the state of a share group; retrying. Check __share_group_state or, \
                             if the group has no state (INVALID_REQUEST), reset its offsets");
                    }
                    env.sleep(CHECK_INTERVAL).await;
                }
            }
            if is_unused() {
                shared.close_if_idle();
            }
        }
    }

    /// Makes one write, or waits until there may be something to write.
    async fn store_changes(&self, shared: &SharePartition<E>) -> Result<(), ErrorCode> {
        let now = self.env().now();
        let due = shared.change(|delivery| {
            if delivery.deadline().is_some_and(|deadline| deadline <= now) {
                delivery.release_locks(&self.limits(&shared.key.group_id), |_, deadline| deadline <= now);
            }
            (delivery.begin_write(shared.epoch.0), delivery.deadline())
        });
        match due.unwrap_or_default() {
            (Some(change), _) => {
                self.store.call(&shared.key, &Operation::Write(change), REQUEST_LIMIT).await?;
                shared.change(Delivery::confirm_write);
            }
            (None, deadline) => {
                let left = deadline.map_or(CHECK_INTERVAL, |it| it.saturating_since(now).min(CHECK_INTERVAL));
                env::timeout(self.env(), left, shared.changed.notified()).await;
            }
        }
        Ok(())
    }

    async fn load(&self, shared: &SharePartition<E>) -> Result<(), ErrorCode> {
        let key = &shared.key;
        let leader_epoch = shared.epoch.0;
        loop {
            let state = self.store.call(key, &Operation::Read { leader_epoch }, REQUEST_LIMIT).await?;
            let end = shared.log.try_with(|log| log.log_end_offset().0).filter(|_| shared.is_current());
            let end = end.ok_or(ErrorCode::NotLeaderOrFollower)?;
            let delivery = Delivery::new(&state);
            let operation = if state.start_offset < 0 {
                // It is stored before any delivery, or the next leader would choose a later one.
                Operation::Write(ShareState {
                    leader_epoch,
                    start_offset: self.first_offset(shared).await?,
                    complete_count: 0,
                    ..state
                })
            } else if delivery.offsets().end > end {
                tracing::warn!(group_id = &*key.group_id, partition = %shared.log.topic_partition, offset = delivery.offsets().end, log_end_offset = end,
                    "a share group is beyond the end of the log, as after an unclean election; moving it back");
                Operation::Initialize {
                    state_epoch: state.state_epoch,
                    start_offset: state.start_offset.min(end),
                }
            } else {
                self.warn_of_disabled_queue(&key.group_id);
                shared.set_loaded(delivery);
                return Ok(());
            };
            self.store.call(key, &operation, REQUEST_LIMIT).await?;
        }
    }

    /// Applies `share.auto.offset.reset`.
    async fn first_offset(&self, shared: &SharePartition<E>) -> Result<i64, ErrorCode> {
        let group_id = &shared.key.group_id;
        let env = self.env();
        let ends = shared
            .log
            .try_with(|log| (log.log_start_offset(), log.last_stable_offset(), log.high_watermark()));
        let (start, stable, high) = ends.ok_or(ErrorCode::KafkaStorageError)?;
        let latest = if self.reads_committed(group_id) { stable.0 } else { high.0 };
        let Some(ConfigValue::String(reset)) = self.config(group_id, "share.auto.offset.reset") else {
            return Ok(latest);
        };
        let Some(age_ms) = controller::config::reset_duration_ms(&reset) else {
            return Ok(if reset == "earliest" { start.0 } else { latest });
        };
        let time = TimestampMs(env.wall_clock().0.saturating_sub(age_ms).max(0));
        let found = by_time(&self.replicas, &shared.log, Some(time), env.now() + REQUEST_LIMIT).await?;
        Ok(found.map_or(latest, |it| it.offset.0.min(latest)))
    }
}
