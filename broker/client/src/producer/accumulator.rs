//! The producer's record accumulator: the batches that are open, queued and in flight, and their results. It has no clock
//! or network. Time and responses are arguments, and the batches to send are returned.
//!
//! The order of a partition's records is never changed, and with idempotence no record is written twice:
//!
//! - A batch gets its sequence number when it is first sent, and keeps it for every retry.
//! - A broker accepts any sequence number from a producer that it has no state for. The first batch of a producer id and
//!   epoch is therefore sent alone, and the next ones follow once it is acknowledged.
//! - After a failure, nothing is sent to the partition until all its in-flight batches have a response. They are then
//!   resent in order.
//! - A batch that fails permanently leaves a gap in the sequence, which brokers reject. The batches after it then get a
//!   new producer epoch (for this partition only) and restart at sequence 0. Batches before the gap complete first, under
//!   the old epoch. Batches after it that may have been written fail too, so that they are not written twice: a broker
//!   that has lost the producer's state accepts them despite the gap.
//! - A batch that is too large for its topic is split, and the halves take its place after such a gap.
//!
//! Without idempotence, one batch per partition is in flight, so retries keep the order but may write duplicates.

mod split;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use model::{ErrorCode, Instant, Offset, ProducerEpoch, ProducerId, TimestampMs, TopicPartition};
use records::{BatchBuilder, Compression, increment_sequence};
use tokio::sync::watch;

pub(super) use split::{Completion, all_done, result_of};

use crate::retry::backoff;
use crate::{BrokerError, ClientError, ProducerRecord};

/// The most batches of one partition in flight: brokers recognise a retry among the last five.
pub(super) const IN_FLIGHT_MAX: usize = 5;
/// The distance between the ids of new batches. The ids between them are for their halves, one for each record.
const ID_STEP: u64 = 1 << 26;

/// The part of the producer's configuration that the accumulator needs.
#[derive(Clone, Debug)]
pub(super) struct AccumulatorConfig {
    pub(super) idempotent: bool,
    pub(super) compression: Compression,
    pub(super) linger: Duration,
    pub(super) batch_bytes_max: usize,
    pub(super) request_bytes_max: usize,
    pub(super) delivery_timeout: Duration,
    pub(super) backoff_min: Duration,
    pub(super) backoff_max: Duration,
}

/// The acknowledgement of a batch: its base offset (unknown for `acks=0` and for some duplicates), and its append time if
/// the topic uses LogAppendTime.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Acked {
    pub(super) base_offset: Option<Offset>,
    pub(super) append_time: Option<TimestampMs>,
}

/// The outcome of one attempt to send a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum SendOutcome {
    Acked(Acked),
    /// The batch is not in the log.
    Rejected(BrokerError),
    /// The batch may or may not be in the log.
    Unknown(ClientError),
}

pub(super) type BatchResult = Option<Completion>;

/// A batch to be sent.
#[derive(Debug)]
pub(super) struct Outgoing {
    pub(super) partition: TopicPartition,
    pub(super) id: u64,
    pub(super) bytes: Bytes,
}

pub(super) struct Accumulator {
    config: AccumulatorConfig,
    queues: BTreeMap<TopicPartition, Queue>,
    identity: Option<Identity>,
    next_id: u64,
    /// Batches with a lower id are due regardless of their linger.
    flush_before_id: u64,
    /// The buffer bytes released since the last [`Accumulator::take_released_bytes`].
    released_bytes: usize,
}

#[derive(Clone, Copy, Debug)]
struct Identity {
    id: ProducerId,
    epoch: ProducerEpoch,
    next_sequence: i32,
}

#[derive(Default)]
struct Queue {
    collecting: Option<Batch>,
    /// Sorted by id, which is the order of the records.
    waiting: VecDeque<Batch>,
    /// Sorted by id.
    in_flight: VecDeque<Batch>,
    identity: Option<Identity>,
    /// A batch of this identity was acknowledged, so the broker knows which sequence is next.
    is_acknowledged: bool,
    /// A batch failed; nothing is sent until all in-flight batches have a response.
    is_recovering: bool,
    /// Batches from this id on need a new epoch.
    gap: Option<u64>,
    not_before: Instant,
    /// When the batches ahead of the waiting ones last moved. The delivery timeout counts from then.
    last_progress: Instant,
    /// The most recent failure since the last acknowledgement.
    last_error: Option<ClientError>,
    /// The last time that a batch was due, the partition had no known leader.
    is_leaderless: bool,
}

struct Batch {
    id: u64,
    payload: Payload,
    record_count: i32,
    reserved_bytes: usize,
    created_at: Instant,
    sequence: Option<i32>,
    attempts: u32,
    /// An attempt had an unknown outcome.
    maybe_written: bool,
    result: watch::Sender<BatchResult>,
}

enum Payload {
    Collecting(BatchBuilder),
    Built(Bytes),
}

impl Accumulator {
    pub(super) fn new(config: AccumulatorConfig) -> Self {
        Self {
            config,
            queues: BTreeMap::new(),
            identity: None,
            next_id: 0,
            flush_before_id: 0,
            released_bytes: 0,
        }
    }

    /// Adds a record. Returns the receiver of its batch's result, its index in the batch, and whether the sender must be
    /// woken for a new batch or deadline.
    pub(super) fn append(
        &mut self,
        partition: &TopicPartition,
        record: &ProducerRecord,
        timestamp: TimestampMs,
        reserved_bytes: usize,
        now: Instant,
    ) -> (watch::Receiver<BatchResult>, u32, bool) {
        if !self.queues.contains_key(partition) {
            self.queues.insert(partition.clone(), Queue::default());
        }

        let queue = self.queues.get_mut(partition).expect("the queue was inserted above");
        let mut wake = false;
        if let Some(batch) =
            queue.collecting.take_if(|batch| !batch.fits(reserved_bytes, self.config.batch_bytes_max))
        {
            queue.waiting.push_back(batch);
            wake = true;
        }

        let batch = queue.collecting.get_or_insert_with(|| {
            wake = true;
            self.next_id += ID_STEP;
            Batch::new(self.next_id, now)
        });
        if let Payload::Collecting(builder) = &mut batch.payload {
            builder.push(timestamp, record.key.as_deref(), record.value.as_deref(), &record.headers);
        }

        let index = batch.record_count as u32;
        batch.record_count += 1;
        batch.reserved_bytes += reserved_bytes;
        (batch.result.subscribe(), index, wake)
    }

    /// Makes everything appended so far due.
    pub(super) fn flush(&mut self) {
        self.flush_before_id = self.next_id + 1;
    }

    /// The result receivers of all incomplete batches.
    pub(super) fn incomplete(&self) -> Vec<watch::Receiver<BatchResult>> {
        let batches =
            self.queues.values().flat_map(|q| q.in_flight.iter().chain(&q.waiting).chain(&q.collecting));
        batches.map(|batch| batch.result.subscribe()).collect()
    }

    /// Whether a batch is due but has no producer id to use.
    pub(super) fn needs_identity(&self, now: Instant) -> bool {
        self.config.idempotent
            && self.identity.is_none()
            && self.queues.values().any(|queue| queue.identity.is_none() && self.is_due(queue, now))
    }

    /// Sets a new producer id, for the partitions that have none.
    pub(super) fn set_identity(&mut self, id: ProducerId, epoch: ProducerEpoch) {
        self.identity = Some(Identity { id, epoch, next_sequence: 0 });
    }

    /// Fails all batches that wait for a producer id, after InitProducerId has failed.
    pub(super) fn fail_without_identity(&mut self, error: &ClientError) {
        let mut released = 0;
        for queue in self.queues.values_mut().filter(|queue| queue.identity.is_none()) {
            for batch in queue.waiting.drain(..).chain(queue.collecting.take()) {
                released += batch.finish(Err(error.clone()));
            }
        }
        self.released_bytes += released;
    }

    /// The partitions with something to send now.
    pub(super) fn due(&self, now: Instant) -> Vec<TopicPartition> {
        let due = self.queues.iter().filter(|(_, queue)| self.is_due(queue, now));
        due.map(|(partition, _)| partition.clone()).collect()
    }

    fn is_due(&self, queue: &Queue, now: Instant) -> bool {
        let in_flight_max = if queue.is_acknowledged { IN_FLIGHT_MAX } else { 1 };
        let is_open =
            !queue.is_recovering && queue.not_before <= now && queue.in_flight.len() < in_flight_max;
        let next_is_due = match (queue.waiting.front(), &queue.collecting) {
            (Some(_), _) => true,
            (None, Some(batch)) => {
                batch.id < self.flush_before_id || batch.created_at + self.config.linger <= now
            }
            (None, None) => false,
        };

        // The epoch changes at a gap, so no batch may be in flight across it.
        let next_id = queue.waiting.front().or(queue.collecting.as_ref()).map_or(0, |batch| batch.id);
        let gap_is_clear = match queue.gap {
            Some(from_id) if next_id >= from_id => queue.in_flight.is_empty(),
            _ => true,
        };
        is_open && next_is_due && gap_is_clear
    }

    /// Takes the batches for one request to the leader of `partitions`: at most one of each, in the order given.
    pub(super) fn drain(&mut self, partitions: &[TopicPartition], now: Instant) -> Vec<Outgoing> {
        let mut outgoing: Vec<Outgoing> = Vec::new();
        let mut size_bytes = 0;
        for partition in partitions {
            let is_due = self.queues.get(partition).is_some_and(|queue| self.is_due(queue, now));
            let Some(queue) = self.queues.get_mut(partition).filter(|_| is_due) else { continue };
            if !queue.close_gap(&mut self.identity, &mut self.released_bytes) {
                continue;
            }
            if queue.waiting.is_empty() {
                queue.waiting.extend(queue.collecting.take());
            }

            let Some(next) = queue.waiting.front() else { continue };
            if !outgoing.is_empty() && size_bytes + next.payload.size_bytes() > self.config.request_bytes_max
            {
                break;
            }

            if self.config.idempotent && queue.identity.is_none() {
                queue.identity = self.identity;
                if queue.identity.is_none() {
                    continue;
                }
            }

            let Some(mut batch) = queue.waiting.pop_front() else { continue };
            let bytes = batch.build(self.config.compression, queue.identity.as_mut());
            size_bytes += bytes.len();
            batch.attempts += 1;
            outgoing.push(Outgoing { partition: partition.clone(), id: batch.id, bytes });
            queue.in_flight.push_back(batch);
        }
        outgoing
    }

    /// Handles the outcome of a batch that was sent.
    pub(super) fn complete(
        &mut self,
        partition: &TopicPartition,
        id: u64,
        outcome: SendOutcome,
        now: Instant,
        random: u64,
    ) {
        let Some(queue) = self.queues.get_mut(partition) else { return };
        let Some(index) = queue.in_flight.iter().position(|batch| batch.id == id) else { return };
        let Some(mut batch) = queue.in_flight.remove(index) else { return };
        let is_first = index == 0 && queue.waiting.front().is_none_or(|waiting| waiting.id > id);
        let action = match outcome {
            SendOutcome::Acked(acked) => Action::Acked(acked),
            SendOutcome::Unknown(error) => {
                batch.maybe_written = true;
                Action::Retry(error)
            }
            SendOutcome::Rejected(error) => match error.code {
                // An earlier batch is not written yet, or never will be, so the broker could not accept this one.
                ErrorCode::OutOfOrderSequenceNumber
                    if !is_first || queue.gap.is_some_and(|from_id| from_id <= id) =>
                {
                    Action::Retry(ClientError::Broker(error))
                }
                // The broker has lost this producer's state and cannot detect duplicates, but this batch was never
                // written.
                ErrorCode::UnknownProducerId if is_first && !batch.maybe_written => Action::NewEpoch,
                ErrorCode::MessageTooLarge if !batch.maybe_written => match batch.split() {
                    Some(halves) => Action::Split(Box::new(halves)),
                    None => Action::Failed(ClientError::Broker(error)),
                },
                code if code.is_retriable() => Action::Retry(ClientError::Broker(error)),
                _ => Action::Failed(ClientError::Broker(error)),
            },
        };

        match action {
            Action::Acked(acked) => {
                queue.is_acknowledged = self.config.idempotent;
                queue.last_error = None;
                queue.last_progress = now;
                self.released_bytes += batch.finish(Ok(acked));
            }
            Action::Retry(error) => {
                tracing::debug!(%partition, attempt = batch.attempts, %error, "failed to produce a batch; retrying");
                queue.last_error = Some(error);
                queue.is_recovering = true;
                let wait =
                    backoff(self.config.backoff_min, self.config.backoff_max, batch.attempts - 1, random);
                queue.not_before = queue.not_before.max(now + wait);
                queue.reenqueue(batch);
            }
            Action::NewEpoch => {
                queue.is_recovering = true;
                queue.widen_gap(batch.id);
                queue.reenqueue(batch);
            }
            Action::Split(halves) => {
                let size_bytes = halves[0].payload.size_bytes().max(halves[1].payload.size_bytes());
                self.config.batch_bytes_max = self.config.batch_bytes_max.min(size_bytes);
                if batch.sequence.is_some() {
                    queue.is_recovering = true;
                    queue.widen_gap(batch.id);
                }
                halves.into_iter().for_each(|half| queue.reenqueue(half));
            }
            Action::Failed(error) => {
                if batch.sequence.is_some() {
                    queue.is_recovering = true;
                    queue.widen_gap(batch.id + 1);
                }
                self.released_bytes += batch.finish(Err(error));
            }
        }

        queue.is_recovering &= !queue.in_flight.is_empty();
        self.expire(now);
    }

    /// Records whether a partition that is due has no leader, for the error of a batch that expires.
    pub(super) fn set_leaderless(&mut self, partition: &TopicPartition, is_leaderless: bool) {
        if let Some(queue) = self.queues.get_mut(partition) {
            queue.is_leaderless = is_leaderless;
        }
    }

    /// Records that a partition's leader is unreachable, for the error of a batch that expires.
    pub(super) fn set_unreachable(&mut self, partition: &TopicPartition, error: &ClientError) {
        if let Some(queue) = self.queues.get_mut(partition) {
            queue.last_error = Some(error.clone());
        }
    }

    /// Records when the requests to each partition's leader last moved, so that no batch expires only because it waits for
    /// its turn on a slow line. That does not help a partition whose last attempt has failed.
    pub(super) fn record_progress(
        &mut self,
        progress_of_leader: impl Fn(&TopicPartition) -> Option<Instant>,
    ) {
        for (partition, queue) in &mut self.queues {
            let is_waiting = !queue.waiting.is_empty() || queue.collecting.is_some();
            if is_waiting
                && queue.last_error.is_none()
                && let Some(progress) = progress_of_leader(partition)
            {
                queue.last_progress = queue.last_progress.max(progress);
            }
        }
    }

    /// Fails the batches that exceed the delivery timeout. In-flight batches are skipped, since their requests time out.
    pub(super) fn expire(&mut self, now: Instant) {
        let limit = self.config.delivery_timeout;
        let lacks_identity = self.config.idempotent && self.identity.is_none();
        for (partition, queue) in &mut self.queues {
            let last_progress = queue.last_progress;
            let is_expired = |batch: &Batch| batch.created_at.max(last_progress) + limit <= now;
            let expired = |queue: &Queue| ClientError::DeliveryTimeout {
                partition: partition.to_string(),
                limit,
                reason: match &queue.last_error {
                    Some(error) => format!("last error: {error}"),
                    None if queue.is_leaderless => "it has no leader".to_owned(),
                    None if lacks_identity => "no broker assigned a producer id".to_owned(),
                    None => "its leader did not respond".to_owned(),
                },
            };

            while queue.waiting.front().is_some_and(is_expired) {
                let Some(batch) = queue.waiting.pop_front() else { break };
                if batch.sequence.is_some() {
                    queue.widen_gap(batch.id + 1);
                }
                self.released_bytes += batch.finish(Err(expired(queue)));
            }

            if queue.waiting.is_empty()
                && let Some(batch) = queue.collecting.take_if(|batch| is_expired(batch))
            {
                self.released_bytes += batch.finish(Err(expired(queue)));
            }
        }

        self.queues.retain(|_, queue| !queue.is_unused());
    }

    /// The next time at which a linger, backoff or delivery timeout ends.
    pub(super) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        let of_queue = |queue: &Queue| {
            let linger = queue.collecting.as_ref().map(|batch| batch.created_at + self.config.linger);
            let oldest = queue.waiting.front().or(queue.collecting.as_ref());
            let expiry =
                oldest.map(|batch| batch.created_at.max(queue.last_progress) + self.config.delivery_timeout);
            let backoff = oldest.map(|_| queue.not_before);
            [linger, expiry, backoff].into_iter().flatten().filter(|time| *time > now).min()
        };
        self.queues.values().filter_map(of_queue).min()
    }

    /// The reserved bytes of the batches that completed since the last call.
    pub(super) fn take_released_bytes(&mut self) -> usize {
        std::mem::take(&mut self.released_bytes)
    }
}

enum Action {
    Acked(Acked),
    Retry(ClientError),
    /// Retry under a new epoch.
    NewEpoch,
    /// Send these halves instead.
    Split(Box<[Batch; 2]>),
    Failed(ClientError),
}

impl Queue {
    /// Re-enqueues a batch in id order.
    fn reenqueue(&mut self, batch: Batch) {
        let index = self.waiting.partition_point(|waiting| waiting.id < batch.id);
        self.waiting.insert(index, batch);
    }

    fn widen_gap(&mut self, from_id: u64) {
        self.gap = Some(self.gap.map_or(from_id, |id| id.min(from_id)));
    }

    /// If the next batch is after a gap, bumps the epoch and restarts the sequence at 0. Returns `false` if a new
    /// producer id is needed first.
    fn close_gap(&mut self, identity: &mut Option<Identity>, released_bytes: &mut usize) -> bool {
        let Some(from_id) = self.gap else { return true };
        let next = self.waiting.front().or(self.collecting.as_ref());
        if next.is_some_and(|batch| batch.id < from_id) {
            return true;
        }

        if let Some(own) = &mut self.identity {
            match own.epoch.0.checked_add(1) {
                Some(epoch) => {
                    own.epoch = ProducerEpoch(epoch);
                    own.next_sequence = 0;
                }
                None => {
                    if identity.is_some_and(|shared| shared.id == own.id) {
                        *identity = None;
                    }
                    self.identity = None;
                }
            }
        }

        self.gap = None;
        self.is_acknowledged = false;
        let mut kept = VecDeque::new();
        for mut batch in self.waiting.drain(..) {
            if batch.maybe_written {
                *released_bytes += batch.finish(Err(ClientError::NotAvailable(
                    "an earlier record of this partition failed, so this one was not retried; it may have been written".to_owned(),
                )));
                continue;
            }
            batch.sequence = None;
            kept.push_back(batch);
        }

        self.waiting = kept;
        self.identity.is_some() || identity.is_some()
    }

    /// Whether the queue can be dropped. A queue with an identity is kept, because its sequence numbers continue.
    fn is_unused(&self) -> bool {
        self.identity.is_none()
            && self.collecting.is_none()
            && self.waiting.is_empty()
            && self.in_flight.is_empty()
    }
}

impl Payload {
    fn size_bytes(&self) -> usize {
        match self {
            Payload::Collecting(builder) => builder.size_bytes(),
            Payload::Built(bytes) => bytes.len(),
        }
    }
}

impl Batch {
    fn new(id: u64, created_at: Instant) -> Self {
        Self {
            id,
            payload: Payload::Collecting(BatchBuilder::new()),
            record_count: 0,
            reserved_bytes: 0,
            created_at,
            sequence: None,
            attempts: 0,
            maybe_written: false,
            result: watch::channel(None).0,
        }
    }

    /// Whether `more_bytes` still fit; the first record always does.
    fn fits(&self, more_bytes: usize, batch_bytes_max: usize) -> bool {
        self.payload.size_bytes() + more_bytes <= batch_bytes_max
    }

    /// The bytes to send. The batch is compressed only once, and gets its producer id and sequence number if it has none.
    fn build(&mut self, compression: Compression, identity: Option<&mut Identity>) -> Bytes {
        let bytes = match &mut self.payload {
            Payload::Built(bytes) => bytes.clone(),
            Payload::Collecting(builder) => std::mem::take(builder).compression(compression, None).build(),
        };
        let bytes = match identity {
            Some(identity) if self.sequence.is_none() => {
                let sequence = identity.next_sequence;
                identity.next_sequence = increment_sequence(sequence, self.record_count);
                self.sequence = Some(sequence);
                let mut bytes = Vec::from(bytes);
                records::set_producer(&mut bytes, identity.id, identity.epoch, sequence);
                Bytes::from(bytes)
            }
            _ => bytes,
        };
        self.payload = Payload::Built(bytes.clone());
        bytes
    }

    /// Publishes the batch's result, and returns the bytes that it had reserved.
    fn finish(self, result: Result<Acked, ClientError>) -> usize {
        self.result.send_replace(Some(Completion::Done(result)));
        self.reserved_bytes
    }
}
