//! When a partition needs its next upload pass, and how long it pauses after one.

use std::time::Duration;

use env::Env;
use model::Instant;
use storage::Log;

use super::Uploads;
use super::pass::total_retention;
use super::progress::{HeadSummary, Lag, Progress, Term};
use crate::remote::failures::Failures;
use crate::remote::store::jittered;
use crate::remote::{RemoteError, RemoteOwner};

/// The least time between two passes of a partition, unless it has a backlog.
pub(crate) const TICK: Duration = Duration::from_millis(200);
const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// How often a replica that does not upload reads the head while it waits for an upload, at least.
const HEAD_INTERVAL_MAX: Duration = Duration::from_secs(30);

/// Whether an upload takes all stable records now, and not only full objects.
pub(super) fn is_flush_due<E: Env>(log: &Log<E>, progress: &Progress, now: Instant) -> bool {
    let due_at =
        progress.lag.since.zip(log.config().upload_interval()).map(|(since, interval)| since + interval);
    log.awaits_upload() || due_at.is_some_and(|due_at| now >= due_at)
}

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
    /// Brings a partition's progress up to date. Returns whether that has begun a new term.
    pub(crate) fn observe(&self, partition: &P, log: &mut Log<E>, term: Term) -> bool {
        let progress = &mut *partition.remote().upload.progress.lock();
        let is_new = progress.term != term;
        if is_new {
            // What is uploaded does not depend on who leads, but on everything else.
            if (Term { led_epoch: term.led_epoch, ..progress.term }) != term {
                log.set_uploaded(None);
            }
            let lag = if progress.term.led_epoch.is_some() { progress.lag } else { Lag::default() };
            *progress = Progress { term, lag, ..Progress::default() };
        }

        progress.lag.update(log, self.context.node.env.now());
        is_new
    }

    /// When a leader must change its head next; `None` if not before its log changes.
    pub(crate) fn due_at(&self, partition: &P, log: &Log<E>) -> Option<Instant> {
        let now = self.context.node.env.now();
        let progress = &*partition.remote().upload.progress.lock();
        let Some(head) = progress.trusted_head() else { return Some(now) };
        if log.uploaded().is_none()
            || log.log_start_offset() > head.log_start
            || progress.recopy.is_some()
            || progress.awaits_manifest()
            || progress.has_orphans
        {
            return Some(now);
        }

        let times = [
            self.upload_due_at(log, progress, now),
            self.retention_due_at(log, &head, now),
            self.time_to_recopy(log, head.size_bytes, head.oldest).map(|left| now + left),
        ];
        times.into_iter().flatten().min()
    }

    fn upload_due_at(&self, log: &Log<E>, progress: &Progress, now: Instant) -> Option<Instant> {
        if let Some(delayed_since) = progress.lag.delayed_since {
            return Some(delayed_since + log.config().copy_delay()?.time?);
        }

        let since = progress.lag.since?;
        if log.last_stable_offset() <= log.uploaded()?.end {
            None
        } else if log.awaits_upload() || log.pending_bytes() >= self.context.config.object_bytes() {
            Some(now)
        } else {
            Some(since + log.config().upload_interval().unwrap_or_default())
        }
    }

    /// When the oldest object of a tiered log expires.
    fn retention_due_at(&self, log: &Log<E>, head: &HeadSummary, now: Instant) -> Option<Instant> {
        let oldest = head.oldest?;
        let retention = total_retention(log, head.size_bytes, self.context.node.env.wall_clock());
        if retention.log_start(&[oldest]).is_some() {
            return Some(head.retention_at);
        }

        let left_ms = oldest.retained_from.0.saturating_sub(retention.expired_before?.0).unsigned_abs();
        Some(now + self.context.config.sweep_interval.min(Duration::from_millis(left_ms) + TICK))
    }

    /// How long a replica that does not upload waits before it reads the head again.
    pub(crate) fn follower_pause(&self, partition: &P) -> Duration {
        let Some(interval) = partition.try_with(|log| log.config().upload_interval()) else { return TICK };
        let interval = interval.unwrap_or(HEAD_INTERVAL_MAX);
        interval.min(self.context.node.config.retention_check_interval).clamp(TICK, HEAD_INTERVAL_MAX)
    }

    /// Records the outcome of a pass, which has the pause before the next if it has succeeded.
    pub(crate) fn end_pass(&self, partition: &P, term: Term, outcome: Result<Duration, RemoteError>) {
        let env = &self.context.node.env;
        let mut progress = partition.remote().upload.progress.lock();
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
