//! With `mirrorMaker2.exactlyOnce`, gathers the converted batches of all partitions into one transaction at a time.
//! Fetching continues meanwhile. The copier learns of writes only when they are committed, so what it reports,
//! translates and publishes never covers an aborted record.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::mirror_worker::Problem;
use client::{Acknowledged, TransferWindow};
use env::Env;
use futures::{FutureExt, StreamExt};
use model::{Instant, Offset, TopicPartition};

use super::problems::write_problem;
use super::{Attempt, Copier, Done, Phase, Slot, Tag};
use crate::partition::Progress;
use crate::transaction::{Piece, Share, TransactionError, Writer};

/// The time between two transactions, unless a backlog fills the buffers sooner.
const INTERVAL: Duration = Duration::from_millis(100);
/// A transaction may take this many times as long as other transfers, because it has about six round trips of its own.
const WINDOW_PERIODS: u32 = 3;
const BACKOFF_MAX: Duration = Duration::from_secs(2);
/// How often a partition's whole offset map is stored. The transactions in between store only its end.
const WHOLE_INTERVAL: Duration = Duration::from_secs(2);

/// The progress that transactions have stored for a partition since it was started.
#[derive(Clone, Copy)]
pub(super) struct Stored {
    next: i64,
    /// The source offset of the last record with the whole map, and when that was written.
    whole: (i64, Instant),
}

pub(super) struct Transactions<E: Env> {
    /// The transactional producer; `None` while a task is using it.
    writer: Option<Writer<E>>,
    /// The partitions of the running transaction, in the order of its shares.
    running: BTreeMap<TopicPartition, Member>,
    begin_at: Instant,
    /// The size limit of a transaction. It adapts to the network, so that a transaction ends well
    /// before its timeout on a slow one too.
    pub(super) window: TransferWindow,
    /// When the running transaction began.
    began_at: Instant,
    failures: u32,
    /// Whether the last attempt to start an epoch failed.
    cannot_prepare: bool,
    /// Whether the progress has to be read from the state topic again, which takes a new generation.
    pub(super) has_ended: bool,
}

struct Member {
    attempt: u64,
    tags: Vec<Tag>,
    stored: Stored,
}

/// The result of a task that has used the writer.
pub(super) enum WriterOutcome {
    Prepared(Result<(), TransactionError>),
    Committed(Result<Vec<Vec<Offset>>, TransactionError>),
}

impl<E: Env> Transactions<E> {
    pub(super) fn new() -> Self {
        Self {
            writer: Some(Writer::new()),
            running: BTreeMap::new(),
            begin_at: Instant::default(),
            window: TransferWindow::default(),
            began_at: Instant::default(),
            failures: 0,
            cannot_prepare: false,
            has_ended: false,
        }
    }

    /// When the next transaction is due; `None` while one runs.
    pub(super) fn due_at(&self) -> Option<Instant> {
        self.writer.as_ref().map(|_| self.begin_at)
    }

    /// Whether the running transaction may still change the partition's progress.
    pub(super) fn has(&self, partition: &TopicPartition) -> bool {
        self.running.contains_key(partition)
    }
}

impl<E: Env> Copier<'_, E> {
    pub(super) fn begin_if_due(&mut self) {
        let Some(transactions) = &self.transactions else { return };
        let link = self.session.link;
        let is_full = transactions.failures == 0 && self.buffered_bytes >= link.buffers.partition_bytes() / 2;
        if transactions.due_at().is_some_and(|due| is_full || due <= link.env().now()) {
            self.begin();
        }
    }

    fn begin(&mut self) {
        let session = self.session;
        let now = self.session.link.env().now();
        let Some(transactions) = &mut self.transactions else { return };
        let Some(mut writer) = transactions.writer.take() else { return };
        assert!(
            transactions.running.is_empty(),
            "a transaction begins before the result of the previous one is applied"
        );

        transactions.began_at = now;
        transactions.begin_at = now + INTERVAL;

        if !writer.is_ready() {
            let prepare = async move {
                let outcome = WriterOutcome::Prepared(writer.prepare(session).await);
                Done::Transacted(writer, outcome)
            };
            return self.tasks.push(prepare.boxed());
        }

        let counts = write_counts(&self.slots, transactions.window.size_bytes());
        let state = session.link.monitor.lock();
        let mut shares = Vec::new();
        for (partition, slot) in &mut self.slots {
            let Phase::Copying(copying) = &mut slot.phase else { continue };
            let count = counts.get(partition).copied().unwrap_or(0);
            let next = if count == copying.unsent.len() {
                copying.queued_end
            } else if let Some((_, last)) = copying.unsent[..count].last() {
                last.contents.next
            } else {
                continue;
            };
            if copying.unsent.is_empty() && copying.stored.is_some_and(|stored| stored.next == next) {
                continue;
            }
            let Some(progress) = state.partitions.get(partition).and_then(|state| state.progress.as_ref())
            else {
                continue;
            };

            let whole = copying.stored.map(|stored| stored.whole);
            let (key, progress, whole) = match whole
                .filter(|(_, written_at)| now.saturating_since(*written_at) < WHOLE_INTERVAL)
            {
                Some(whole) => {
                    (Progress::recent_key(&slot.route, partition.partition.0), progress.since(whole.0), whole)
                }
                None => {
                    (Progress::key(&slot.route.copy_id, partition.partition.0), progress.clone(), (next, now))
                }
            };

            let split =
                |(bytes, tag): (Vec<u8>, Tag)| (Piece { bytes, runs: tag.contents.runs.clone() }, tag);
            let (batches, tags) = copying.unsent.drain(..count).map(split).unzip();
            let route = Arc::clone(&slot.route);
            let progress = Progress { next, ..progress };
            shares.push(Share { source: partition.clone(), route, key, progress, batches });
            let member = Member { attempt: slot.attempt, tags, stored: Stored { next, whole } };
            transactions.running.insert(partition.clone(), member);
        }

        drop(state);
        if shares.is_empty() {
            transactions.writer = Some(writer);
            return;
        }

        let commit = async move {
            let outcome = WriterOutcome::Committed(writer.commit(session, shares).await);
            Done::Transacted(writer, outcome)
        };
        self.tasks.push(commit.boxed());
    }

    pub(super) fn on_transacted(&mut self, writer: Writer<E>, outcome: WriterOutcome) {
        let Some(transactions) = &mut self.transactions else { return };
        transactions.writer = Some(writer);
        let members = std::mem::take(&mut transactions.running);
        let size_bytes = members.values().flat_map(|member| &member.tags).map(|tag| tag.size_bytes).sum();
        let members = members.into_iter().map(|(partition, member)| ((partition, member.attempt), member));

        match outcome {
            WriterOutcome::Prepared(Ok(())) => {
                if std::mem::take(&mut transactions.cannot_prepare) {
                    self.note(Ok(()));
                }
            }
            WriterOutcome::Prepared(Err(failure)) => {
                transactions.cannot_prepare = true;
                self.on_failed(failure, Vec::new());
            }
            WriterOutcome::Committed(Ok(offsets)) => {
                assert_eq!(
                    members.len(),
                    offsets.len(),
                    "a commit has returned the offsets of other partitions than it has written"
                );

                let time = self.session.link.env().now().saturating_since(transactions.began_at);
                transactions.window.on_transferred(size_bytes, time / WINDOW_PERIODS);
                self.note(Ok(()));
                for ((attempt, member), offsets) in members.zip(offsets) {
                    self.on_committed(&attempt, member, offsets);
                }
            }
            WriterOutcome::Committed(Err(failure)) => {
                transactions.window.on_failed();
                self.on_failed(failure, members.map(|(attempt, _)| attempt).collect());
            }
        }
    }

    fn on_committed(&mut self, attempt: &Attempt, member: Member, offsets: Vec<Offset>) {
        let topic_partition = &attempt.0;
        let is_current = self.is_current(attempt);
        let Some(copying) = self.copying(topic_partition).filter(|_| is_current) else { return };
        copying.stored = Some(member.stored);

        if !offsets.is_empty() {
            debug_assert_eq!(
                member.tags.len(),
                offsets.len(),
                "each committed batch must have its offset, or the offset map would be shifted"
            );
            let target = copying.target.clone();
            let written = |(tag, offset)| (target.clone(), Ok(Acknowledged { tag, offset }));
            self.on_written(member.tags.into_iter().zip(offsets).map(written).collect());
            self.update(topic_partition, |partition| {
                partition.progress.iter_mut().for_each(|it| it.map.add_marker())
            });
        }
    }

    /// Starts the partitions of a failed transaction again from their committed progress.
    fn on_failed(&mut self, failure: TransactionError, members: Vec<Attempt>) {
        let mut refused = BTreeMap::new();
        match failure {
            TransactionError::Partitions(partitions) => refused = partitions,
            TransactionError::Aborted(problem) => self.note(Err(problem)),
            TransactionError::Superseded => {
                tracing::info!(
                    "another worker has claimed this worker's partitions; joining the link's group again"
                );
                self.transactions.iter_mut().for_each(|transactions| transactions.has_ended = true);
            }
            TransactionError::InDoubt(error) => {
                tracing::warn!(%error, "failed to confirm a commit on the target; joining the link's group again to read its result");
                self.transactions.iter_mut().for_each(|transactions| transactions.has_ended = true);
            }
        }

        let now = self.session.link.env().now();
        for attempt in members {
            let partition = &attempt.0;
            match refused.get(partition) {
                _ if !self.is_current(&attempt) || self.copying(partition).is_none() => {}
                Some(error) => self.fail(partition, write_problem(error)),
                None => self.halt(partition, Phase::Waiting(now)),
            }
        }
    }

    /// Records the outcome of a transaction, and backs off after a failure. A failure is reported
    /// only if it repeats, because it may be just a change of coordinator.
    fn note(&mut self, outcome: Result<(), Problem>) {
        let (link, Some(transactions)) = (self.session.link, &mut self.transactions) else { return };
        let had_failed = transactions.failures > 0;
        transactions.failures = if outcome.is_ok() { 0 } else { transactions.failures + 1 };

        if let Err(problem) = &outcome {
            let backoff = (INTERVAL * (1 << transactions.failures.min(8))).min(BACKOFF_MAX);
            transactions.begin_at = link.env().now() + backoff;
            if transactions.failures <= 2 {
                return tracing::info!("{}", problem.message);
            }
        }

        if had_failed {
            link.monitor.set_outcome("commit", outcome);
        }
    }

    /// Completes the running transaction, and then commits what is buffered, or aborts what has failed.
    pub(super) async fn drain_transactions(&mut self) {
        self.await_writer().await;
        if self.transactions.as_ref().is_some_and(|state| !state.has_ended && !state.cannot_prepare) {
            self.begin();
            self.await_writer().await;
        }
    }

    async fn await_writer(&mut self) {
        while self.transactions.as_ref().is_some_and(|transactions| transactions.writer.is_none()) {
            let Some(done) = self.tasks.next().await else { return };
            self.on_done(done);
        }
    }
}

/// How many unsent writes of each partition make a transaction of about `size_bytes`. The partitions that have waited
/// longest come first.
fn write_counts(
    slots: &BTreeMap<TopicPartition, Slot>,
    size_bytes: usize,
) -> BTreeMap<TopicPartition, usize> {
    let mut waiting = Vec::from_iter(slots.iter().filter_map(|(partition, slot)| match &slot.phase {
        Phase::Copying(copying) if !copying.unsent.is_empty() => Some((partition, copying)),
        _ => None,
    }));
    waiting.sort_by_key(|(_, copying)| copying.written_at);

    let mut counts = BTreeMap::new();
    let mut taken_bytes = 0;
    for (partition, copying) in waiting {
        for (bytes, _) in &copying.unsent {
            if taken_bytes >= size_bytes {
                return counts;
            }
            taken_bytes += bytes.len();
            *counts.entry(partition.clone()).or_default() += 1;
        }
    }
    counts
}
