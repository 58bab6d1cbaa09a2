//! Decides when each partition needs an upload pass, or a follower must read its head. Idle partitions get none, and busy
//! ones take turns.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::stream::{FuturesUnordered, StreamExt};
use model::{Instant, TimestampMs};
use remote::Writer;
use storage::Log;

use super::ownership::Role;
use super::upload::{NextPass, TICK, Term};
use super::{RemoteError, RemoteOwner, RemoteStorage};
use crate::context::Turn;
use crate::logs::{PartitionKey, Visits};

const CONCURRENT_PASSES: usize = 16;

/// Passes are timed by the monotonic clock.
fn visit_time(instant: Instant) -> TimestampMs {
    TimestampMs(instant.since_origin().as_millis() as i64)
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) async fn schedule_loop(self: Arc<Self>) {
        let env = &self.context.node.env;
        let mut visits = Visits::default();
        let mut turn = Turn::default();
        let mut erased = self.context.erased_time();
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
                let Some(partition) = self.partitions.logs.table.by_id(key.0, key.1) else { continue };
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
                running.push(self.context.node.spawn_with_output("remote-pass", Arc::clone(&self).pass(key)));
            }
        }
    }

    /// Frees memory, and returns the partitions to look at. `erased` is the last deletion of points that all have seen.
    fn tick(&self, visits: &mut Visits, erased: &mut Option<TimestampMs>) -> Vec<PartitionKey> {
        self.reads.remove_unused_blocks();
        self.collector.forget_old_points();

        let has_news = self.ownership.take_news();
        let erased_before = std::mem::replace(erased, self.context.erased_time());
        if has_news || *erased != erased_before {
            visits.repeat_all();
        }
        for key in self.partitions.take_woken() {
            visits.repeat(key);
        }

        visits.take_due(&self.partitions.logs.changed, visit_time(self.context.node.env.now()))
    }

    /// `None` if the partition needs no pass until it changes.
    fn next_pass_at(&self, partition: &P, log: &mut Log<E>) -> Option<Instant> {
        let now = self.context.node.env.now();
        let (topic_id, _) = partition.key();
        if log.config().is_in_bucket() {
            self.ownership.add_stored_topics([topic_id]);
        } else if !self.ownership.is_stored_topic(topic_id) {
            return None;
        }

        let term = Term {
            role: self.ownership.role(),
            loss_count: self.ownership.loss_count(),
            led_epoch: partition.led_epoch(),
            is_in_bucket: log.config().is_in_bucket(),
            is_tiered: log.config().tiering.is_some(),
            is_compacted: log.config().cleanup_policy.compact,
        };
        let state = partition.remote();
        if self.uploads.observe(partition, log, term) {
            state.read.forget_unreadable();
            state.restore.reset();
            self.collector.begin_term(partition, term);
        }

        let due_at = match (term.role, term.led_epoch) {
            (Role::Owner(_), Some(_)) if term.is_in_bucket => {
                let times = [self.uploads.due_at(partition, log), state.read.retry_at()];
                times.into_iter().flatten().fold(self.collector.sweep_due_at(partition), Instant::min)
            }
            (Role::Owner(_), Some(_)) => self.collector.sweep_due_at(partition),
            (Role::Owner(_), None) if follower_awaits_upload(log, term) => now,
            (Role::Reader(_), Some(_)) if term.is_tiered && log.uploaded().is_none() => now,
            _ => return None,
        };
        Some(due_at.max(state.upload.paused_until()))
    }

    async fn pass(self: Arc<Self>, key: PartitionKey) -> PartitionKey {
        let Some(partition) = self.partitions.logs.table.by_id(key.0, key.1) else { return key };
        let term = partition.remote().upload.term();

        let pause = match term.writer() {
            Some(writer) => {
                self.upload_and_sweep(&partition, writer, term).await.map(|next_pass| match next_pass {
                    NextPass::AtOnce => Duration::ZERO,
                    NextPass::WhenDue => TICK,
                })
            }
            None => self.uploads.follow(&partition).await.map(|()| self.uploads.follower_pause(&partition)),
        };

        if partition.try_with(|log| log.has_uploaded_excess()) == Some(true) {
            let applying = Arc::clone(&self.partitions.logs).apply_retention(Arc::clone(&partition));
            self.context.node.spawn("retention", async move { _ = applying.await });
        }

        self.uploads.end_pass(&partition, term, pause);
        key
    }

    /// A leader's pass.
    async fn upload_and_sweep(
        &self,
        partition: &P,
        writer: Writer,
        term: Term,
    ) -> Result<NextPass, RemoteError> {
        self.reads.retry_unreadable(partition).await;

        let outcome = async {
            let (mut head, next_pass) = self.uploads.lead(partition, writer, term).await?;
            Box::pin(self.collector.sweep_if_due(&mut head, term)).await?;
            Ok::<_, RemoteError>(next_pass)
        };
        let outcome = outcome.await;

        // No replica may delete local records for a head that is in doubt.
        if outcome.as_ref().is_err_and(|error| error.kind.affects_one_partition()) {
            partition.try_with(|log| log.set_uploaded(None));
        }
        outcome
    }
}

/// Whether a follower's local retention or log cleaner waits to learn of an upload.
fn follower_awaits_upload<E: Env>(log: &Log<E>, term: Term) -> bool {
    let depends_on_uploads = term.is_tiered || term.is_in_bucket && term.is_compacted;
    let may_grow = log.config().upload_interval().is_some() || log.uploaded().is_none();
    depends_on_uploads && may_grow && (log.awaits_upload() || log.has_rolled_since_upload())
}
