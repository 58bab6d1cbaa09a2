//! Decides when each partition needs the bucket. Idle partitions are not visited, and busy ones take turns.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::stream::{FuturesUnordered, StreamExt};
use model::{Instant, TimestampMs};
use storage::Log;

use super::leader::retention_of;
use super::ownership::Role;
use super::state::{Progress, Sweep, Term};
use super::store::jittered;
use super::{RemoteOwner, RemoteStorage};
use crate::context::Turn;
use crate::logs::{PartitionKey, Visits};

const TICK: Duration = Duration::from_millis(200);
const CONCURRENT_VISITS: usize = 16;
const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// How often a replica that does not upload reads the head while it waits for an upload, at least.
const HEAD_INTERVAL_MAX: Duration = Duration::from_secs(30);

/// Visits are timed by the monotonic clock.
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
        let (env, mut visits, mut turn) = (&self.node.env, Visits::default(), Turn::default());
        let (mut queue, mut busy, mut running) = (VecDeque::new(), BTreeSet::new(), FuturesUnordered::new());
        let mut tick_at = env.now();
        loop {
            let keys = tokio::select! {
                biased;
                () = env.sleep_until(tick_at) => {
                    tick_at = env.now() + TICK;
                    self.blocks.remove_unused(env.now());
                    if std::mem::take(&mut self.ownership.lock().has_news) {
                        visits.repeat_all();
                    }
                    visits.take_due(&self.logs.changed, visit_time(env.now()))
                }
                Some(key) = running.next() => Vec::from_iter(busy.take(&key)),
            };
            for key in keys {
                turn.step().await;
                let Some(partition) = self.logs.table.by_id(key.0, key.1) else { continue };
                match partition.try_with(|log| self.next_visit(&partition, log)) {
                    None => visits.repeat(key),
                    Some(None) => {}
                    Some(Some(time)) if time > env.now() => visits.repeat_at(key, visit_time(time)),
                    Some(Some(_)) => queue.extend(busy.insert(key).then_some(key)),
                }
            }
            while running.len() < CONCURRENT_VISITS
                && let Some(key) = queue.pop_front()
            {
                running.push(self.node.spawn_with_output("remote-visit", Arc::clone(&self).visit(key)));
            }
        }
    }

    /// `None` if the partition needs no visit until it changes.
    fn next_visit(&self, partition: &P, log: &mut Log<E>) -> Option<Instant> {
        let (is_in_bucket, now) = (log.config().is_in_bucket(), self.node.env.now());
        match is_in_bucket {
            true => _ = self.stored_topics.lock().insert(partition.key().0),
            false => self.stored_topics.lock().contains(&partition.key().0).then_some(())?,
        }
        let term = Term { role: self.role(), led_epoch: partition.led_epoch(), is_in_bucket };
        let progress = &mut *partition.remote().progress.lock();
        if progress.term != term {
            if progress.term.role != term.role {
                log.set_uploaded(None);
            }
            let delay = if is_in_bucket {
                jittered(&self.node.env, self.config.sweep_interval)
            } else {
                Duration::ZERO
            };
            let lag = if progress.term.led_epoch.is_some() { progress.lag } else { Default::default() };
            let sweep = Sweep { due_at: now + delay, page: None };
            *progress = Progress { term, sweep, lag, lineage: progress.lineage, ..Progress::default() };
        }
        progress.lag.update(log, now, false);
        let is_tiered = log.config().tiering.is_some();
        let due_at = match (term.role, term.led_epoch) {
            (Role::Owner(_), Some(_)) if is_in_bucket => Some(self.leader_due_at(log, progress, now)),
            (Role::Owner(_), Some(_)) => Some(progress.sweep.due_at),
            // Local retention and the log cleaner wait for uploads.
            (Role::Owner(_), None) if is_tiered || is_in_bucket && log.config().cleanup_policy.compact => {
                let may_grow = log.config().upload_interval().is_some() || log.uploaded().is_none();
                (may_grow && (log.awaits_upload() || log.has_rolled_since_upload())).then_some(now)
            }
            (Role::Reader(_), Some(_)) if is_tiered => log.uploaded().is_none().then_some(now),
            _ => None,
        };
        Some(due_at?.max(progress.paused_until))
    }

    fn leader_due_at(&self, log: &Log<E>, progress: &Progress, now: Instant) -> Instant {
        let Some((head, uploaded)) = progress.head.zip(log.uploaded()) else { return now };
        if progress.failures.count > 0 || progress.recopy.is_some() || log.log_start_offset() > head.log_start
        {
            return now;
        }
        let upload = progress.lag.since.filter(|_| log.last_stable_offset() > uploaded.end).map(|since| {
            let is_due = log.awaits_upload() || log.pending_bytes() >= self.config.object_bytes();
            if is_due { now } else { since + log.config().upload_interval().unwrap_or_default() }
        });
        let retention = retention_of(log, head.size_bytes, self.node.env.wall_clock());
        let expiry = head.oldest.and_then(|oldest| {
            if retention.log_start(&[oldest]).is_some() {
                return Some(head.retention_at);
            }
            let left_ms = oldest.retained_from.0.saturating_sub(retention.expired_before?.0).unsigned_abs();
            Some(now + self.config.sweep_interval.min(Duration::from_millis(left_ms) + TICK))
        });
        let recopy = self.time_to_recopy(log, head.size_bytes, head.oldest).map(|left| now + left);
        upload.into_iter().chain(expiry).chain(recopy).fold(progress.sweep.due_at, Instant::min)
    }

    async fn visit(self: Arc<Self>, key: PartitionKey) -> PartitionKey {
        let Some(partition) = self.logs.table.by_id(key.0, key.1) else { return key };
        let (env, term) = (&self.node.env, partition.remote().progress.lock().term);
        let outcome = match (term.role, term.led_epoch) {
            (Role::Owner(generation), Some(epoch)) => {
                let led = self.lead(&partition, remote::Writer { generation, epoch }, term).await;
                led.map(|has_more| if has_more { Duration::ZERO } else { TICK })
            }
            _ => self.follow(&partition).await.map(|()| {
                let interval = partition.try_with(|log| log.config().upload_interval());
                interval
                    .map_or(TICK, |interval| interval.unwrap_or(HEAD_INTERVAL_MAX))
                    .min(self.node.config.retention_check_interval)
                    .clamp(TICK, HEAD_INTERVAL_MAX)
            }),
        };
        if partition.try_with(|log| log.has_uploaded_excess()) == Some(true) {
            let applying = Arc::clone(&self.logs).apply_retention(Arc::clone(&partition));
            self.node.spawn("retention", async move { _ = applying.await });
        }
        let mut progress = partition.remote().progress.lock();
        if progress.term != term {
            return key;
        }
        let pause = outcome.clone().unwrap_or_else(|error| {
            tracing::debug!(partition = %partition.at(), %error, "failed to update a partition in the bucket; retrying");
            jittered(env, BACKOFF_MAX.min(TICK * (1 << progress.failures.count.min(8))))
        });
        progress.paused_until = env.now() + pause;
        if let Some(error) =
            progress.failures.record(outcome.map(drop)).filter(|error| error.kind.is_of_partition())
        {
            tracing::error!(partition = %partition.at(), %error, "the uploads of a partition have stopped; its records stay on the disks");
        }
        key
    }
}
