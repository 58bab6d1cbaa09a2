//! Decides when each partition needs an upload pass, or a follower must read its head. Idle partitions get none, and busy
//! ones take turns.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::stream::{FuturesUnordered, StreamExt};
use model::{Instant, TimestampMs};
use storage::Log;

use super::leader::{NextPass, total_retention};
use super::ownership::Role;
use super::state::{Failures, HeadSummary, Lag, Progress, Term};
use super::store::jittered;
use super::sweep::SweepSchedule;
use super::{RemoteError, RemoteOwner, RemoteStorage};
use crate::context::Turn;
use crate::logs::{PartitionKey, Visits};

const TICK: Duration = Duration::from_millis(200);
const CONCURRENT_PASSES: usize = 16;
const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// How often a replica that does not upload reads the head while it waits for an upload, at least.
const HEAD_INTERVAL_MAX: Duration = Duration::from_secs(30);

/// Passes are timed by the monotonic clock.
fn visit_time(instant: Instant) -> TimestampMs {
    TimestampMs(instant.since_origin().as_millis() as i64)
}

/// Whether an upload takes all stable records now, and not only full objects.
pub(super) fn is_flush_due<E: Env>(log: &Log<E>, progress: &Progress, now: Instant) -> bool {
    let due_at =
        progress.lag.since.zip(log.config().upload_interval()).map(|(since, interval)| since + interval);
    log.awaits_upload() || due_at.is_some_and(|due_at| now >= due_at)
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) async fn schedule_loop(self: Arc<Self>) {
        let env = &self.node.env;
        let mut visits = Visits::default();
        let mut turn = Turn::default();
        let mut erased = self.erased_time();
        let mut tick_at = env.now();

        // A partition is busy from when it is queued until its pass has ended.
        let mut busy = BTreeSet::new();
        let mut queue = VecDeque::new();
        let mut running = FuturesUnordered::new();

        loop {
            let keys = tokio::select! {
                biased;
                () = env.sleep_until(tick_at) => {
                    tick_at = env.now() + TICK;
                    self.tick(&mut visits, &mut erased)
                }
                Some(key) = running.next() => Vec::from_iter(busy.take(&key)),
            };

            for key in keys {
                turn.step().await;
                let Some(partition) = self.logs.table.by_id(key.0, key.1) else { continue };
                let Some(due_at) = partition.try_with(|log| self.next_pass_at(&partition, log)) else {
                    // Its disk does not respond.
                    visits.repeat(key);
                    continue;
                };

                match due_at {
                    Some(time) if time > env.now() => visits.repeat_at(key, visit_time(time)),
                    Some(_) if busy.insert(key) => queue.push_back(key),
                    Some(_) | None => {}
                }
            }

            while running.len() < CONCURRENT_PASSES
                && let Some(key) = queue.pop_front()
            {
                running.push(self.node.spawn_with_output("remote-pass", Arc::clone(&self).pass(key)));
            }
        }
    }

    /// Frees memory, and returns the partitions to look at. `erased` is the last deletion of points that all have seen.
    fn tick(&self, visits: &mut Visits, erased: &mut Option<TimestampMs>) -> Vec<PartitionKey> {
        let now = self.node.env.now();
        self.blocks.remove_unused(now);
        self.sweeps.forget_old_points(now);

        let has_news = std::mem::take(&mut self.ownership.lock().has_news);
        let erased_before = std::mem::replace(erased, self.erased_time());
        if has_news || *erased != erased_before {
            visits.repeat_all();
        }
        for key in std::mem::take(&mut *self.woken.lock()) {
            visits.repeat(key);
        }

        visits.take_due(&self.logs.changed, visit_time(now))
    }

    /// `None` if the partition needs no pass until it changes.
    fn next_pass_at(&self, partition: &P, log: &mut Log<E>) -> Option<Instant> {
        let now = self.node.env.now();
        let (topic_id, _) = partition.key();
        if log.config().is_in_bucket() {
            self.stored_topics.lock().insert(topic_id);
        } else if !self.stored_topics.lock().contains(&topic_id) {
            return None;
        }

        let loss_count = self.ownership.lock().loss_count;
        let term = Term {
            role: self.role(),
            loss_count,
            led_epoch: partition.led_epoch(),
            is_in_bucket: log.config().is_in_bucket(),
            is_tiered: log.config().tiering.is_some(),
            is_compacted: log.config().cleanup_policy.compact,
        };
        let progress = &mut *partition.remote().progress.lock();
        if progress.term != term {
            self.begin_term(partition, log, progress, term);
        }
        progress.lag.update(log, now);

        let due_at = match (term.role, term.led_epoch) {
            (Role::Owner(_), Some(_)) if term.is_in_bucket => self.leader_due_at(log, progress, now),
            (Role::Owner(_), Some(_)) => self.sweep_due_at(progress),
            (Role::Owner(_), None) if follower_awaits_upload(log, term) => now,
            (Role::Reader(_), Some(_)) if term.is_tiered && log.uploaded().is_none() => now,
            _ => return None,
        };
        Some(due_at.max(progress.paused_until))
    }

    fn begin_term(&self, partition: &P, log: &mut Log<E>, progress: &mut Progress, term: Term) {
        // What is uploaded does not depend on who leads, but on everything else.
        if (Term { led_epoch: term.led_epoch, ..progress.term }) != term {
            log.set_uploaded(None);
        }

        // A topic that is no longer uploaded is swept at once.
        let sweep =
            if term.is_in_bucket { self.first_sweep_schedule(partition) } else { SweepSchedule::default() };
        let lag = if progress.term.led_epoch.is_some() { progress.lag } else { Lag::default() };
        *progress = Progress { term, sweep, lag, lineage: progress.lineage, ..Progress::default() };
    }

    fn leader_due_at(&self, log: &Log<E>, progress: &Progress, now: Instant) -> Instant {
        let Some(head) = progress.trusted_head() else { return now };
        if log.uploaded().is_none()
            || log.log_start_offset() > head.log_start
            || progress.recopy.is_some()
            || progress.awaits_manifest()
        {
            return now;
        }

        let times = [
            self.upload_due_at(log, progress, now),
            self.retention_due_at(log, &head, now),
            self.time_to_recopy(log, head.size_bytes, head.oldest).map(|left| now + left),
            progress.unreadable.as_ref().map(|unreadable| unreadable.retry_at),
        ];
        times.into_iter().flatten().fold(self.sweep_due_at(progress), Instant::min)
    }

    fn upload_due_at(&self, log: &Log<E>, progress: &Progress, now: Instant) -> Option<Instant> {
        if let Some(delayed_since) = progress.lag.delayed_since {
            return Some(delayed_since + log.config().copy_delay()?.time?);
        }

        let since = progress.lag.since?;
        if log.last_stable_offset() <= log.uploaded()?.end {
            None
        } else if log.awaits_upload() || log.pending_bytes() >= self.config.object_bytes() {
            Some(now)
        } else {
            Some(since + log.config().upload_interval().unwrap_or_default())
        }
    }

    /// When the oldest object of a tiered log expires.
    fn retention_due_at(&self, log: &Log<E>, head: &HeadSummary, now: Instant) -> Option<Instant> {
        let oldest = head.oldest?;
        let retention = total_retention(log, head.size_bytes, self.node.env.wall_clock());
        if retention.log_start(&[oldest]).is_some() {
            return Some(head.retention_at);
        }

        let left_ms = oldest.retained_from.0.saturating_sub(retention.expired_before?.0).unsigned_abs();
        Some(now + self.config.sweep_interval.min(Duration::from_millis(left_ms) + TICK))
    }

    async fn pass(self: Arc<Self>, key: PartitionKey) -> PartitionKey {
        let Some(partition) = self.logs.table.by_id(key.0, key.1) else { return key };
        let term = partition.remote().progress.lock().term;

        let pause = match term.writer() {
            Some(writer) => self.lead(&partition, writer, term).await.map(|next_pass| match next_pass {
                NextPass::AtOnce => Duration::ZERO,
                NextPass::WhenDue => TICK,
            }),
            None => self.follow(&partition).await.map(|()| self.follower_pause(&partition)),
        };

        if partition.try_with(|log| log.has_uploaded_excess()) == Some(true) {
            let applying = Arc::clone(&self.logs).apply_retention(Arc::clone(&partition));
            self.node.spawn("retention", async move { _ = applying.await });
        }

        self.end_pass(&partition, term, pause);
        key
    }

    fn follower_pause(&self, partition: &P) -> Duration {
        let Some(interval) = partition.try_with(|log| log.config().upload_interval()) else { return TICK };
        let interval = interval.unwrap_or(HEAD_INTERVAL_MAX);
        interval.min(self.node.config.retention_check_interval).clamp(TICK, HEAD_INTERVAL_MAX)
    }

    /// Records the outcome of a pass, which has the pause before the next if it has succeeded.
    fn end_pass(&self, partition: &P, term: Term, outcome: Result<Duration, RemoteError>) {
        let env = &self.node.env;
        let mut progress = partition.remote().progress.lock();
        if progress.term != term {
            return;
        }

        match outcome {
            Ok(pause) => {
                progress.paused_until = env.now() + pause;
                progress.failures = Failures::default();
            }
            Err(error) => {
                tracing::debug!(partition = %partition.topic_partition(), %error, "failed to update a partition in the bucket; retrying");
                let backoff = BACKOFF_MAX.min(TICK * (1 << progress.failures.count.min(8)));
                progress.paused_until = env.now() + jittered(env, backoff);

                if progress.failures.add(&error) && error.kind.affects_one_partition() {
                    tracing::error!(partition = %partition.topic_partition(), %error, "the uploads of a partition have stopped; its records stay on the disks");
                }
            }
        }
    }
}

/// Whether a follower's local retention or log cleaner waits to learn of an upload.
fn follower_awaits_upload<E: Env>(log: &Log<E>, term: Term) -> bool {
    let depends_on_uploads = term.is_tiered || term.is_in_bucket && term.is_compacted;
    let may_grow = log.config().upload_interval().is_some() || log.uploaded().is_none();
    depends_on_uploads && may_grow && (log.awaits_upload() || log.has_rolled_since_upload())
}
