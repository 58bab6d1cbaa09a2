//! Moves batches from the source to the target, for the partitions that this worker owns.
//!
//! A partition is started (`start`), then fetched, converted (`convert`, `parallel`) and written
//! (`flow`). With `mirrorMaker2.exactlyOnce` the writes go through transactions (`commit`).
//!
//! On any failure a partition's buffered batches are dropped, so a partition that is stuck holds no
//! memory. It is started again later, and each start compares both logs anew. The copier therefore
//! never continues from a position that a failed write or a truncation has made wrong.

mod commit;
mod compare;
mod convert;
mod flow;
mod observe;
mod parallel;
mod problems;
mod resume;
mod start;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{BatchFetcher, BatchProducer, ClientError, FetchPosition, FetchedPartition};
use env::Env;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use model::{Instant, Offset, TopicPartition};
use tokio::sync::watch;

use crate::buffers::Buffers;
use crate::clock::Now;
use crate::link::Session;
use crate::partition::PartitionState;
use crate::problem::Side;
use crate::route::{Route, Routes};
use crate::tombstones::{self, History};
use crate::transaction::Writer;
use commit::{Stored, Transactions, WriterOutcome};
pub(crate) use compare::differing;
pub(crate) use convert::fuzz;
use convert::{Contents, Converted};
pub(crate) use observe::{agrees, configs};
use start::Started;

/// A partition whose writes are not acknowledged for this long is paused, and its buffer counts against a second
/// allowance of [`Buffers`], so that it does not hold up the others.
const STALL: Duration = Duration::from_secs(2);
/// How long writes to a partition are retried before its buffer is dropped.
const RETRY_LIMIT: Duration = Duration::from_secs(15);
const RESTART_BACKOFF: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(5));
const TICK: Duration = Duration::from_millis(200);

/// A partition that is being copied.
struct Copying {
    target: TopicPartition,
    batch_bytes_max: usize,
    /// The source offset after everything that is queued.
    queued_end: i64,
    /// The highest log start offset that was sent to the target; `None` if the copy's log start
    /// does not follow the source's.
    log_start: Option<i64>,
    buffered_bytes: usize,
    /// The number of writes that are queued or in flight.
    writes: usize,
    /// The time of the last acknowledgement, or of the first write after it.
    written_at: Instant,
    /// Batches of a new leader epoch, which wait until that epoch is stored.
    held: Option<Held>,
    /// The reason to stop the partition, which takes effect once the queued batches are written.
    obstacle: Option<Obstacle>,
    /// The writes that wait for the next transaction.
    unsent: Vec<(Vec<u8>, Tag)>,
    /// The progress that transactions have stored since the partition was started.
    stored: Option<Stored>,
}

/// Converted batches that may not be written yet.
struct Held {
    /// The fetched partition, without the bytes of its batches.
    fetched: FetchedPartition,
    converted: Converted,
    size_bytes: usize,
}

enum Obstacle {
    Problem(Problem),
    Restart,
}

enum Phase {
    Waiting(Instant),
    Starting,
    Copying(Box<Copying>),
    Paused,
}

struct Slot {
    route: Arc<Route>,
    phase: Phase,
    /// The number of the partition's latest start. The result of a task from an earlier start is
    /// discarded, because it describes a position that the partition has left.
    attempt: u64,
    failures: u32,
}

/// What is known about a write when it is acknowledged.
struct Tag {
    source: TopicPartition,
    size_bytes: usize,
    contents: Contents,
}

type Attempt = (TopicPartition, u64);

enum Done<E: Env> {
    Started(Vec<(Attempt, Result<Started, Problem>)>),
    Stored(Vec<Attempt>, Result<(), ClientError>),
    Transacted(Writer<E>, WriterOutcome),
}

struct Copier<'a, E: Env> {
    session: &'a Session<'a, E>,
    fetcher: BatchFetcher<E>,
    producer: BatchProducer<E, Tag>,
    /// The transaction state, if the link writes in transactions. `producer` is then unused.
    transactions: Option<Transactions<E>>,
    slots: BTreeMap<TopicPartition, Slot>,
    /// The source's partition for each of the target's.
    sources: BTreeMap<TopicPartition, TopicPartition>,
    tasks: FuturesUnordered<BoxFuture<'a, Done<E>>>,
    attempts: u64,
    /// The sizes for the current round trips.
    buffers: Buffers,
    /// How many bytes are converted in a second, at the rate of the last large response. It limits
    /// the size of a fetch, because writes wait while a response is converted.
    convertible_bytes: usize,
    buffered_bytes: usize,
    stalled_bytes: usize,
    bytes_per_second: Option<u64>,
    /// When the bandwidth limit allows the next fetch.
    fetch_at: Instant,
}

/// Copies until `is_draining` is raised and the buffered batches are written, or until a transaction ends the
/// generation.
pub(crate) async fn run<E: Env>(session: &Session<'_, E>, mut is_draining: watch::Receiver<bool>) {
    let link = session.link;
    let env = session.link.env();
    let limit = link.config.max_bytes_per_second.as_ref();
    let bytes_per_second = limit.map(|limit| (limit.bytes() / u64::from(session.rank.count)).max(1));
    let fetch_bytes = link.buffers.fetch_bytes();
    let fetch_bytes =
        bytes_per_second.map_or(fetch_bytes, |rate| (rate / 4).clamp(1, fetch_bytes as u64) as usize);
    let appends_as = link.keeps_offsets().then(|| link.id().to_owned());
    let mut copier = Copier {
        session,
        fetcher: BatchFetcher::new(link.source.clone(), fetch_bytes),
        producer: BatchProducer::new(link.target.clone(), appends_as, RETRY_LIMIT),
        transactions: link.is_transactional().then(Transactions::new),
        slots: BTreeMap::new(),
        sources: BTreeMap::new(),
        tasks: FuturesUnordered::new(),
        attempts: 0,
        buffers: link.buffers,
        convertible_bytes: usize::MAX,
        buffered_bytes: 0,
        stalled_bytes: 0,
        bytes_per_second,
        fetch_at: env.now(),
    };

    let mut routes = session.routes.subscribe();
    let mut tick = Box::pin(env.sleep_until(env.now() + TICK));
    let mut drained = Box::pin(is_draining.changed());
    while !copier.transactions.as_ref().is_some_and(|transactions| transactions.has_ended) {
        copier.begin_if_due();
        let begin_at = copier.transactions.as_ref().and_then(Transactions::due_at);
        let fetch_at = copier.fetch_at;
        let is_limited = copier.fetch_at > env.now();
        let buffer_bytes = copier.buffers.total_bytes();
        let may_fetch =
            copier.buffered_bytes < buffer_bytes + copier.stalled_bytes.min(buffer_bytes) && !is_limited;
        tokio::select! {
            biased;
            _ = &mut drained => break,
            _ = routes.changed() => {
                let current = routes.borrow_and_update().clone().unwrap_or_default();
                copier.set_routes(&current);
                copier.start_due();
            }
            () = &mut tick => {
                tick.set(env.sleep_until(env.now() + TICK));
                copier.resize_buffers();
                copier.note_retries();
                copier.pause_stalled();
                copier.restart_requested();
                copier.start_due();
            }
            Some(done) = copier.tasks.next() => copier.on_done(done),
            events = copier.producer.next() => copier.on_written(events),
            fetched = copier.fetcher.next(may_fetch) => copier.on_fetched(fetched).await,
            () = async { env.sleep_until(fetch_at).await }, if is_limited => {}
            () = async { env.sleep_until(begin_at.unwrap_or_default()).await }, if begin_at.is_some() => {}
        }
    }

    if copier.transactions.is_some() {
        return copier.drain_transactions().await;
    }

    while copier
        .slots
        .values()
        .any(|slot| matches!(&slot.phase, Phase::Copying(copying) if copying.writes > 0))
    {
        let events = copier.producer.next().await;
        copier.on_written(events);
    }
}

impl<'a, E: Env> Copier<'a, E> {
    fn update<T>(
        &self,
        partition: &TopicPartition,
        change: impl FnOnce(&mut PartitionState) -> T,
    ) -> Option<T> {
        self.session.link.monitor.lock().partitions.get_mut(partition).map(change)
    }

    fn set_routes(&mut self, routes: &Routes) {
        let is_same = |a: &Route, b: &Route| {
            let is_paused = |route: &Route| route.state == LinkState::Paused;
            (&a.copy_id, a.source_id, is_paused(a)) == (&b.copy_id, b.source_id, is_paused(b))
        };
        let is_kept = |topic_partition: &TopicPartition, old: &Route| {
            routes.get(&topic_partition.topic).is_some_and(|new| is_same(old, new))
        };
        let gone = self.slots.iter().filter(|(topic_partition, slot)| !is_kept(topic_partition, &slot.route));
        for topic_partition in gone.map(|(topic_partition, _)| topic_partition.clone()).collect::<Vec<_>>() {
            self.halt(&topic_partition, Phase::Paused);
            self.slots.remove(&topic_partition);
        }

        let mut state = self.session.link.monitor.lock();
        state.partitions.retain(|topic_partition, partition| is_kept(topic_partition, &partition.route));
        for route in routes.values() {
            for topic_partition in
                route.source_partitions().filter(|topic_partition| self.session.owns(topic_partition))
            {
                state
                    .partitions
                    .entry(topic_partition.clone())
                    .or_insert_with(|| PartitionState::new(Arc::clone(route)));
                let phase = Phase::Waiting(Instant::default());
                self.slots.entry(topic_partition).or_insert_with(|| Slot {
                    route: Arc::clone(route),
                    phase,
                    attempt: 0,
                    failures: 0,
                });
            }
        }
    }

    fn resize_buffers(&mut self) {
        let link = self.session.link;
        let round_trip = link.source_round_trips.least().max(link.target_round_trips.least());
        self.buffers = link.buffers.for_round_trip(round_trip);

        // A near source fills the larger buffers with responses of the usual size.
        let needed_bytes = link
            .buffers
            .for_round_trip(link.source_round_trips.least())
            .backlog_bytes
            .max(link.buffers.fetch_bytes());
        let mut backlog_bytes = needed_bytes.min(self.buffers.backlog_bytes).min(self.convertible_bytes);
        if let Some(rate) = self.bytes_per_second {
            backlog_bytes = backlog_bytes.min((rate as f64 * self.burst().as_secs_f64()) as usize);
        }
        self.fetcher.set_backlog_bytes(backlog_bytes);
    }

    /// Under a bandwidth limit, the time whose allowance one fetch may use at once.
    fn burst(&self) -> Duration {
        TICK + 4 * self.session.link.source_round_trips.least()
    }

    /// Keeps the errors that the fetcher and the producer retry by themselves, to explain a lack of progress.
    fn note_retries(&mut self) {
        for (topic_partition, error) in self.fetcher.take_retried() {
            self.update(&topic_partition, |partition| {
                partition.retried = Some(Side::Source.failed("fetch", &error))
            });
        }
        for (target, error) in self.producer.take_retried() {
            let Some(topic_partition) = self.sources.get(&target) else { continue };
            self.update(topic_partition, |partition| {
                partition.retried = Some(Side::Target.failed("write", &error))
            });
        }
    }

    fn pause_stalled(&mut self) {
        let now = self.session.link.env().now();
        self.stalled_bytes = 0;
        for (partition, slot) in &self.slots {
            if let Phase::Copying(copying) = &slot.phase
                && copying.writes > 0
                && now.saturating_since(copying.written_at) > STALL
            {
                self.stalled_bytes += copying.buffered_bytes;
                self.fetcher.set_paused(partition, /* is_paused */ true);
            }
        }
    }

    fn restart_requested(&mut self) {
        let mut requested = Vec::new();
        for (topic_partition, partition) in &mut self.session.link.monitor.lock().partitions {
            let is_running = || {
                self.slots
                    .get(topic_partition)
                    .is_some_and(|slot| matches!(slot.phase, Phase::Copying(_) | Phase::Paused))
            };
            requested.extend(
                (std::mem::take(&mut partition.needs_start) && is_running()).then(|| topic_partition.clone()),
            );
        }
        requested.iter().for_each(|topic_partition| self.restart(topic_partition));
    }

    fn start_due(&mut self) {
        let session = self.session;
        session.link.monitor.lock().base.buffered_bytes = self.buffered_bytes as u64;
        let now = session.link.env().now();

        // Partitions that have failed repeatedly are started in a separate call, because a call
        // takes as long as its slowest partition. A partition in the running transaction waits for
        // its end, or it would start from a progress that the commit then advances, and copy those
        // records twice.
        let mut due: [Vec<(Attempt, Arc<Route>)>; 2] = Default::default();
        for (partition, slot) in &mut self.slots {
            if matches!(slot.phase, Phase::Waiting(until) if until <= now)
                && !self.transactions.as_ref().is_some_and(|transactions| transactions.has(partition))
            {
                self.attempts += 1;
                slot.phase = Phase::Starting;
                slot.attempt = self.attempts;
                due[usize::from(slot.failures > 1)]
                    .push(((partition.clone(), slot.attempt), Arc::clone(&slot.route)));
            }
        }

        for due in due.into_iter().filter(|due| !due.is_empty()) {
            self.tasks.push(async move { Done::Started(start::start(session, due).await) }.boxed());
        }
    }

    /// Stops fetching and writing a partition, and drops its buffer.
    fn halt(&mut self, topic_partition: &TopicPartition, phase: Phase) {
        let Some(slot) = self.slots.get_mut(topic_partition) else { return };
        if let Phase::Copying(copying) = std::mem::replace(&mut slot.phase, phase) {
            self.fetcher.remove(topic_partition);
            self.producer.remove(&copying.target);
            self.sources.remove(&copying.target);
            self.buffered_bytes -= copying.buffered_bytes;
        }
        self.update(topic_partition, |partition| partition.is_copying = false);
    }

    /// Halts a partition until its backoff has passed. An unavailable cluster is reported only if
    /// that repeats, because it may be just a change of leader.
    fn fail(&mut self, topic_partition: &TopicPartition, problem: Problem) {
        let Some(slot) = self.slots.get_mut(topic_partition) else { return };
        let backoff = (RESTART_BACKOFF.0 * (1 << slot.failures.min(8))).min(RESTART_BACKOFF.1);
        slot.failures += 1;

        let may_pass = matches!(problem.reason, Reason::SourceUnavailable | Reason::TargetUnavailable);
        let is_reported = !may_pass || slot.failures > 2;
        self.halt(topic_partition, Phase::Waiting(self.session.link.env().now() + backoff));
        self.update(topic_partition, |partition| {
            partition.retried = Some(problem.clone());
            if !is_reported {
                tracing::info!(partition = %topic_partition, "{}", problem.message);
            } else if partition
                .problem
                .replace(problem.clone())
                .is_none_or(|old| old.reason != problem.reason)
            {
                tracing::warn!(reason = ?problem.reason, partition = %topic_partition, "{}", problem.message);
            }
        });
    }

    /// Clears the problem of a partition that has made progress.
    fn recover(&mut self, topic_partition: &TopicPartition) {
        if let Some(slot) = self.slots.get_mut(topic_partition) {
            slot.failures = 0;
        }
        let ended = self.update(topic_partition, |partition| {
            partition.retried = None;
            partition.problem.take()
        });
        if ended.flatten().is_some() {
            tracing::info!(partition = %topic_partition, "copying again");
        }
    }

    fn is_current(&self, (partition, attempt): &Attempt) -> bool {
        self.slots.get(partition).is_some_and(|slot| slot.attempt == *attempt)
    }

    fn copying(&mut self, partition: &TopicPartition) -> Option<&mut Copying> {
        match &mut self.slots.get_mut(partition)?.phase {
            Phase::Copying(copying) => Some(copying),
            _ => None,
        }
    }

    fn on_done(&mut self, done: Done<E>) {
        match done {
            Done::Transacted(writer, outcome) => self.on_transacted(writer, outcome),
            Done::Started(results) => {
                for (attempt, result) in results {
                    match result {
                        _ if !self.is_current(&attempt) => {}
                        Ok(started) => self.on_started(&attempt.0, started),
                        Err(problem) => self.fail(&attempt.0, problem),
                    }
                }
            }
            Done::Stored(attempts, stored) => {
                for attempt in attempts {
                    let partition = &attempt.0;
                    let is_current = self.is_current(&attempt);
                    let held = self
                        .copying(partition)
                        .filter(|_| is_current)
                        .and_then(|copying| copying.held.take());

                    match (held, &stored) {
                        (None, _) => {}
                        (Some(held), Ok(())) => {
                            self.unbuffer(partition, held.size_bytes);
                            self.enqueue(&held.fetched, held.converted);
                        }
                        (Some(_), Err(error)) => {
                            self.fail(partition, Side::Target.failed("write to the state topic", error))
                        }
                    }
                }
            }
        }
    }

    fn on_started(&mut self, topic_partition: &TopicPartition, started: Started) {
        let Some(slot) = self.slots.get_mut(topic_partition) else { return };
        assert!(
            !matches!(slot.phase, Phase::Copying(_)),
            "{topic_partition} is started again while batches of its last start may still be written"
        );

        let route = Arc::clone(&slot.route);
        let next = started.progress.next;
        let position = FetchPosition { offset: Offset(next), epoch: started.epoch };
        let is_paused = route.state == LinkState::Paused;
        let target = route.target_of(topic_partition);
        slot.phase = if is_paused {
            Phase::Paused
        } else {
            Phase::Copying(Box::new(Copying {
                target: target.clone(),
                batch_bytes_max: started.batch_bytes_max,
                queued_end: next,
                log_start: started.log_starts.map(|_| 0),
                buffered_bytes: 0,
                writes: 0,
                written_at: Instant::default(),
                held: None,
                obstacle: None,
                unsent: Vec::new(),
                stored: None,
            }))
        };

        let now = Now::read(self.session.link.env());
        let behind_since_ms = started.history.map_or(now.wall_ms, History::behind_since_ms);
        self.update(topic_partition, |partition| {
            partition.lag.advance(next);
            partition.lag.inherit(now.monotonic_ms_at(behind_since_ms));
            partition.is_dirty |= !is_paused;
            partition.progress = Some(started.progress);
            partition.is_copying = !is_paused;
            partition.tombstone_ms = started.tombstone_ms;
            partition.follows_log_start = started.log_starts.is_some();
            partition.keeps_history = started.keeps_history;
        });
        tombstones::check(self.session, topic_partition);
        if is_paused {
            return self.recover(topic_partition);
        }

        self.sources.insert(target.clone(), topic_partition.clone());
        self.fetcher.assign(topic_partition, route.source_id, position);
        if self.transactions.is_none() {
            self.producer.assign(&target, route.target_id, started.producer);
        }

        // The copy continues at a later offset than the target's log end, so an empty batch fills
        // the gap. If the target's log is empty, or follows a source that starts at that offset,
        // its log start moves there too.
        if self.session.link.keeps_offsets() && started.target_end < next {
            let log_start =
                if started.target_end == 0 || started.log_starts.is_some_and(|(_, source)| source == next) {
                    Offset(next)
                } else {
                    Offset::UNKNOWN
                };
            let contents = Contents { next, ..Contents::default() };
            self.write(
                topic_partition,
                convert::empty_batch(next - 1),
                contents,
                Some((Offset(started.target_end), log_start)),
            );
        } else if let Some((_, start)) = started.log_starts.filter(|(copy, source)| copy < source) {
            self.write(
                topic_partition,
                Vec::new(),
                Contents { next, ..Contents::default() },
                Some((Offset(next), Offset(start))),
            );
        }
    }
}
