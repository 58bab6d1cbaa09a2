//! The requests of producers and partition leaders, and the rules that decide them.

use std::collections::BTreeSet;

use model::{ErrorCode, ProducerId, TimestampMs, TopicPartition};

use crate::config::TransactionConfig;
use crate::coordinator::{Decision, TransactionCoordinator};
use crate::metadata::{Producer, State, TransactionMetadata, TransactionVersion};

/// A request about one transactional id.
#[derive(Clone, Copy, Debug)]
pub enum Request<'a> {
    /// InitProducerId: fences earlier producers with this transactional id.
    Init {
        /// The timeout of the producer's transactions.
        timeout_ms: i32,
        /// The client's producer id and epoch so far, if it is recovering from an error (KIP-360).
        current: Option<Producer>,
    },
    /// AddPartitionsToTxn and AddOffsetsToTxn.
    AddPartitions {
        /// The producer id and epoch that the request states.
        producer: Producer,
        /// The partitions to add. The caller has checked that they exist.
        partitions: &'a [TopicPartition],
        /// The transaction protocol that the request follows.
        version: TransactionVersion,
    },
    /// AddPartitionsToTxn with `verify_only`: a partition leader checks that the client has added the partitions.
    VerifyPartitions {
        /// The producer of the records.
        producer: Producer,
        /// The partitions that the producer writes to.
        partitions: &'a [TopicPartition],
    },
    /// EndTxn.
    End {
        /// The producer id and epoch that the request states.
        producer: Producer,
        /// Whether to commit; `false` aborts.
        is_commit: bool,
        /// The transaction protocol that the request follows.
        version: TransactionVersion,
    },
}

/// The response to a request that has succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// The producer with which the client continues.
    pub producer: Producer,
    /// The partitions of a verification that are not in the transaction.
    pub unverified: BTreeSet<TopicPartition>,
}

/// The inputs of a decision beside the request.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// The wall clock.
    pub now: TimestampMs,
    /// The finalized level of `transaction.version`.
    pub cluster_version: TransactionVersion,
    /// A producer id that was never used; needed only after [`RequestOutcome::NeedsProducerId`].
    pub unused_producer_id: Option<ProducerId>,
}

/// What a request leads to.
#[derive(Debug)]
pub enum RequestOutcome {
    /// The caller appends and accepts the decision, and responds once the log is committed up to
    /// its end.
    Decided(Decision, Result<Response, ErrorCode>),
    /// The caller allocates a producer id, and decides again with it in
    /// [`Context::unused_producer_id`].
    NeedsProducerId,
}

/// The id's next state, if it changes, and the response.
type Step = (Option<TransactionMetadata>, Result<Response, ErrorCode>);

/// Why a request changes nothing.
enum RequestRefusal {
    Error(ErrorCode),
    NeedsProducerId,
}

impl From<ErrorCode> for RequestRefusal {
    fn from(error: ErrorCode) -> Self {
        Self::Error(error)
    }
}

impl Request<'_> {
    /// The checks that need no state, which any broker makes before it looks for the coordinator.
    ///
    /// # Errors
    /// For an empty transactional id, and for a timeout that is out of range.
    pub fn validate(&self, transactional_id: &str, config: &TransactionConfig) -> Result<(), ErrorCode> {
        match self {
            _ if transactional_id.is_empty() => Err(ErrorCode::InvalidRequest),
            Self::Init { timeout_ms, .. } if !(1..=config.timeout_max_ms).contains(timeout_ms) => {
                Err(ErrorCode::InvalidTransactionTimeout)
            }
            _ => Ok(()),
        }
    }
}

impl TransactionCoordinator {
    /// Decides a request that has passed [`Request::validate`].
    pub fn decide(&self, transactional_id: &str, request: Request<'_>, context: &Context) -> RequestOutcome {
        let step = match (request, self.ids.get(transactional_id)) {
            (Request::Init { timeout_ms, current }, known) => init(known, timeout_ms, current, context),
            (_, None) => Err(ErrorCode::InvalidProducerIdMapping.into()),
            (Request::AddPartitions { producer, partitions, version }, Some(known)) => {
                add_partitions(known, producer, partitions, version, context.now)
            }
            (Request::VerifyPartitions { producer, partitions }, Some(known)) => {
                verify_partitions(known, producer, partitions)
            }
            (Request::End { producer, is_commit, version }, Some(known)) if version.bumps_epoch() => {
                end_with_epoch_bump(known, producer, is_commit, context)
            }
            (Request::End { producer, is_commit, .. }, Some(known)) => {
                end(known, producer, is_commit, context.now)
            }
        };
        match step {
            Ok((Some(next), response)) => {
                RequestOutcome::Decided(self.change(transactional_id, next), response)
            }
            Ok((None, response)) => RequestOutcome::Decided(Decision::default(), response),
            Err(RequestRefusal::Error(error)) => RequestOutcome::Decided(Decision::default(), Err(error)),
            Err(RequestRefusal::NeedsProducerId) => RequestOutcome::NeedsProducerId,
        }
    }
}

fn success(next: Option<TransactionMetadata>, producer: Producer) -> Result<Step, RequestRefusal> {
    Ok((next, Ok(Response { producer, unverified: BTreeSet::new() })))
}

fn unused_producer_id(context: &Context) -> Result<ProducerId, RequestRefusal> {
    context.unused_producer_id.ok_or(RequestRefusal::NeedsProducerId)
}

fn init(
    known: Option<&TransactionMetadata>,
    timeout_ms: i32,
    current: Option<Producer>,
    context: &Context,
) -> Result<Step, RequestRefusal> {
    let Some(known) = known else {
        // A client whose transactional id has expired also starts anew, whichever producer it
        // states.
        let producer = Producer::new(unused_producer_id(context)?.0, 0);
        return success(Some(TransactionMetadata::empty(producer, timeout_ms, context.now)), producer);
    };

    // A retry comes from a client that has missed the response with the current epoch, and so
    // states the previous one.
    let is_retry = current.is_some_and(|current| {
        let is_rotated = Some(current.id) == known.previous_producer_id && current.is_exhausted();
        (current.id == known.producer.id || is_rotated) && Some(current.epoch) == known.last_epoch
    });

    // This check comes before those of the state. Otherwise a fenced producer that tries to recover
    // would abort the ongoing transaction of its successor.
    if current.is_some_and(|current| current != known.producer) && !is_retry {
        return Err(ErrorCode::ProducerFenced.into());
    }
    if known.state.is_prepared() {
        return Err(ErrorCode::ConcurrentTransactions.into());
    }

    if known.state == State::Ongoing {
        // The client retries, and gets its epoch once the abort is complete.
        let aborted = known.fenced(context.cluster_version, context.now);
        return Ok((Some(aborted), Err(ErrorCode::ConcurrentTransactions)));
    }

    let (producer, previous_producer_id) = if is_retry && known.producer.epoch.0 < i16::MAX {
        (known.producer, known.previous_producer_id)
    } else if known.producer.is_exhausted() {
        (Producer::new(unused_producer_id(context)?.0, 0), Some(known.producer.id))
    } else {
        (known.producer.bumped(), known.previous_producer_id)
    };
    mistakes::inject!(InitKeepsTheProducerEpoch if current.is_none() => let producer = known.producer);
    let next = TransactionMetadata {
        previous_producer_id,
        last_epoch: current.map(|current| current.epoch),
        ..TransactionMetadata::empty(producer, timeout_ms, context.now)
    };
    success(Some(next), producer)
}

fn check_producer(known: &TransactionMetadata, producer: Producer) -> Result<(), ErrorCode> {
    if producer.id != known.producer.id {
        Err(ErrorCode::InvalidProducerIdMapping)
    } else if producer.epoch != known.producer.epoch {
        Err(ErrorCode::ProducerFenced)
    } else {
        Ok(())
    }
}

/// Checks that `producer` may write now.
fn check_writer(known: &TransactionMetadata, producer: Producer) -> Result<(), ErrorCode> {
    // A client learns its next producer id before the transaction that exhausted the previous one
    // is complete. It needs a retriable error here, where `check_producer` would reject the new id
    // as unknown.
    if known.state.is_prepared() && producer == known.next_producer() {
        return Err(ErrorCode::ConcurrentTransactions);
    }
    check_producer(known, producer)?;
    match producer.epoch.0 {
        i16::MAX => Err(ErrorCode::ProducerFenced),
        _ if known.state.is_prepared() => Err(ErrorCode::ConcurrentTransactions),
        _ => Ok(()),
    }
}

fn add_partitions(
    known: &TransactionMetadata,
    producer: Producer,
    partitions: &[TopicPartition],
    version: TransactionVersion,
    now: TimestampMs,
) -> Result<Step, RequestRefusal> {
    check_writer(known, producer)?;
    let has_all = known.state == State::Ongoing
        && partitions.iter().all(|partition| known.partitions.contains(partition));
    success((!has_all).then(|| known.with_partitions(partitions, version, now)), producer)
}

fn verify_partitions(
    known: &TransactionMetadata,
    producer: Producer,
    partitions: &[TopicPartition],
) -> Result<Step, RequestRefusal> {
    check_writer(known, producer)?;
    let unverified =
        partitions.iter().filter(|partition| !known.partitions.contains(partition)).cloned().collect();
    Ok((None, Ok(Response { producer, unverified })))
}

/// The response to an EndTxn for a transaction that already has a result.
fn repeat_end(known: &TransactionMetadata, is_commit: bool) -> Result<Step, RequestRefusal> {
    if known.state.is_commit() != Some(is_commit) {
        Err(ErrorCode::InvalidTxnState.into())
    } else if known.state.is_prepared() {
        Err(ErrorCode::ConcurrentTransactions.into())
    } else {
        success(None, known.producer)
    }
}

/// EndTxn before transaction version 2.
fn end(
    known: &TransactionMetadata,
    producer: Producer,
    is_commit: bool,
    now: TimestampMs,
) -> Result<Step, RequestRefusal> {
    check_producer(known, producer)?;
    match known.state {
        State::Ongoing => success(Some(known.prepared(is_commit, TransactionVersion::V0, now)), producer),
        _ => repeat_end(known, is_commit),
    }
}

/// EndTxn from transaction version 2. Each end bumps the epoch, so a request with the current epoch
/// ends a new transaction, and one with the previous epoch is a retry. A delayed retry therefore
/// cannot end the producer's next transaction.
fn end_with_epoch_bump(
    known: &TransactionMetadata,
    producer: Producer,
    is_commit: bool,
    context: &Context,
) -> Result<Step, RequestRefusal> {
    let is_rotated = Some(producer.id) == known.previous_producer_id
        && producer.is_exhausted()
        && known.producer.epoch.0 == 0;
    let is_retry = is_rotated || (producer != known.producer && producer.bumped() == known.producer);
    if is_retry {
        let is_bumped_by_end = known.state.is_commit().is_some() && known.client_version.bumps_epoch();
        // A timeout at the last epoch leaves no epoch to continue with. The client is fenced, and
        // InitProducerId assigns it a new producer id.
        let can_continue = is_bumped_by_end && known.next_producer().epoch.0 < i16::MAX;
        return if can_continue {
            repeat_end(known, is_commit)
        } else {
            Err(ErrorCode::ProducerFenced.into())
        };
    }

    check_writer(known, producer)?;
    // A commit needs an ongoing transaction, but an abort does not: a client that aborts cannot
    // know whether any of its writes has added a partition.
    if is_commit && known.state != State::Ongoing {
        return Err(ErrorCode::InvalidTxnState.into());
    }

    let mut next = known.prepared(is_commit, TransactionVersion::V2, context.now);
    if known.producer.is_exhausted() {
        next.next_producer_id = Some(unused_producer_id(context)?);
    }

    let producer = next.next_producer();
    success(Some(next), producer)
}
