//! Writes records and their source offsets in one transaction on the target, for `mirrorMaker2.exactlyOnce`.
//!
//! Partitions move between workers, so a transactional id alone cannot fence a partition's previous
//! owner. The order of the state topic does. A worker writes a claim there, and reads the progress
//! only once every transaction before that claim has ended. A transaction writes its progress
//! there, and commits only if no claim to the worker's partitions precedes it. So the next owner
//! sees every commit, whatever the group's coordinator has reported to either of them.
//!
//! Each rank has a transactional id. Fencing it ends a dead worker's transaction before its timeout.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::MirrorMode;
use api::mirror_worker::{Problem, Reason, transactional_id_prefix};
use client::{BatchProducer, ClientError, Epoch, Rank, TransactionalProducer};
use env::Env;
use model::{ErrorCode, Offset, TopicPartition};

use crate::findings::{Difference, Finding, finding};
use crate::link::{Link, Session};
use crate::partition::Progress;
use crate::problem::{Side, cause, for_link, is_unsupported};
use crate::route::Route;
use crate::store::{Pair, Store, to_batches};

/// The transaction timeout, which is the default of Kafka's producer.
const TIMEOUT: Duration = Duration::from_secs(60);
/// How long writes to a partition are retried before the transaction is aborted.
const RETRY_LIMIT: Duration = Duration::from_secs(15);

/// One partition's part of a transaction.
pub(crate) struct Share {
    pub(crate) source: TopicPartition,
    pub(crate) route: Arc<Route>,
    /// The key under which `progress` is stored.
    pub(crate) key: String,
    /// The progress after the transaction, except that its map lacks `batches`.
    pub(crate) progress: Progress,
    pub(crate) batches: Vec<Piece>,
}

/// A batch for the target.
pub(crate) struct Piece {
    pub(crate) bytes: Vec<u8>,
    /// The source offsets of the batch's records, as first offsets and lengths.
    pub(crate) runs: Vec<(i64, i64)>,
}

/// Why a transaction was not committed, or may not have been.
pub(crate) enum TransactionError {
    /// These partitions of the source could not be written. Nothing was committed.
    Partitions(BTreeMap<TopicPartition, ClientError>),
    /// Nothing was committed.
    Aborted(Problem),
    /// Another worker has claimed the partitions. Nothing was committed.
    Superseded,
    /// The commit got no response. Only a new claim shows whether it happened.
    InDoubt(ClientError),
}

/// Aborts the open transactions of this rank's predecessor and of its share of the ranks that no
/// longer exist, and returns the rank's new producer.
pub(crate) async fn fence<E: Env>(
    link: &Link<E>,
    store: &Store<E>,
    rank: Rank,
) -> Result<TransactionalProducer, ClientError> {
    let prefix = transactional_id_prefix(link.id());
    let own = link.target.init_transactions(&format!("{prefix}{}", rank.index), TIMEOUT).await?;
    for index in (rank.index..store.workers_max()).step_by(rank.count as usize).skip(1) {
        if let Err(error) = link.target.init_transactions(&format!("{prefix}{index}"), TIMEOUT).await {
            tracing::info!(%error, rank = index, "failed to fence a former worker; a transaction that it left open ends with its timeout");
        }
    }
    Ok(own)
}

/// The transactional producer of a worker during one generation.
pub(crate) struct Writer<E: Env> {
    /// The producer of the current epoch; `None` before the first epoch, and when the current one
    /// must not be used again.
    epoch: Option<Box<Current<E>>>,
}

struct Current<E: Env> {
    producer: TransactionalProducer,
    /// The writes of the transaction. A write's tag is the index of its share; the progress has
    /// none.
    batches: BatchProducer<E, Option<usize>>,
}

impl<E: Env> Writer<E> {
    pub(crate) fn new() -> Self {
        Self { epoch: None }
    }

    /// Whether the writer can commit. If not, it needs [`Writer::prepare`].
    pub(crate) fn is_ready(&self) -> bool {
        self.epoch.is_some()
    }

    /// Starts a new epoch, which aborts a transaction that has failed and rejects its delayed requests.
    pub(crate) async fn prepare(&mut self, session: &Session<'_, E>) -> Result<(), TransactionError> {
        // The claim is checked first, because a superseded worker that started an epoch would fence
        // its successor.
        check_claim(session, Offset::UNKNOWN).await?;
        let producer = fence(session.link, &session.store, session.rank)
            .await
            .map_err(|error| aborted("start a transactional producer", &error))?;
        let batches = BatchProducer::transactional(session.link.target.clone(), &producer, RETRY_LIMIT);
        self.epoch = Some(Box::new(Current { producer, batches }));
        Ok(())
    }

    /// Commits the shares, and returns for each the offsets of its batches on the target.
    pub(crate) async fn commit(
        &mut self,
        session: &Session<'_, E>,
        mut shares: Vec<Share>,
    ) -> Result<Vec<Vec<Offset>>, TransactionError> {
        let target = &session.link.target;
        assert!(!shares.is_empty(), "a transaction without progress cannot be ordered against later claims");

        // The epoch is taken, and put back only after a commit. After any failure the next
        // transaction starts a new epoch, or it could commit the batches of this one along with its
        // own.
        let Some(mut current) = self.epoch.take() else {
            let error = ClientError::NotAvailable("the producer has no epoch".to_owned());
            return Err(aborted("begin a transaction", &error));
        };

        current.begin(session, &shares).await?;
        let offsets = current.write_records(session, &mut shares).await?;
        let records: Vec<Pair> =
            shares.iter().map(|share| session.store.record(share.key.clone(), &share.progress)).collect();
        let stored_at = current.write_progress(session, &records).await?;

        // The claims are checked after the progress is written. A later claim then follows that
        // progress in the log, so its worker waits for this transaction. With the check first, a
        // claim in between would see the old progress, and both workers would copy the same
        // records.
        if let Err(failure) = check_claim(session, stored_at).await {
            // The transaction is aborted at once, because the successor waits for its end.
            if let Err(error) = target.end_transaction(&current.producer, false).await {
                tracing::debug!(%error, "failed to abort a transaction; the next epoch aborts it");
            }
            return Err(failure);
        }

        if target.end_transaction(&current.producer, true).await.map_err(TransactionError::InDoubt)?
            == Epoch::Reusable
        {
            self.epoch = Some(current);
        }

        session.store.remember(&records);
        Ok(offsets)
    }
}

impl<E: Env> Current<E> {
    /// Adds the state topic and the partitions that get records to a new transaction.
    async fn begin(&mut self, session: &Session<'_, E>, shares: &[Share]) -> Result<(), TransactionError> {
        let target = &session.link.target;
        let state = session.store.partition();
        let failed = |error: &ClientError| aborted("begin a transaction", error);
        let state_id = match self.batches.topic_id(state) {
            Some(id) => id,
            None => target.topic(&state.topic).await.map_err(|error| failed(&error))?.id,
        };
        let written = || shares.iter().filter(|share| !share.batches.is_empty());
        let copies = written().map(|share| (share.route.target_of(&share.source), share.route.target_id));

        let mut partitions = BTreeSet::new();
        for (partition, topic_id) in copies.chain([(state.clone(), state_id)]) {
            if self.batches.topic_id(&partition) != Some(topic_id) {
                self.batches.assign(&partition, topic_id, Some(self.producer.identity()));
            }
            partitions.insert(partition);
        }

        let added = target.add_partitions_to_transaction(&self.producer, &partitions).await;
        let refused = added.map_err(|error| failed(&error))?;
        if refused.is_empty() { Ok(()) } else { Err(blame(refused, shares, "begin a transaction")) }
    }

    /// Writes the batches, and adds them to the offset maps.
    async fn write_records(
        &mut self,
        session: &Session<'_, E>,
        shares: &mut [Share],
    ) -> Result<Vec<Vec<Offset>>, TransactionError> {
        let mut remaining = 0;
        for (index, share) in shares.iter_mut().enumerate() {
            let partition = share.route.target_of(&share.source);
            for piece in &mut share.batches {
                self.batches.produce(&partition, std::mem::take(&mut piece.bytes), Some(index));
                remaining += 1;
            }
        }

        let mut offsets = vec![Vec::new(); shares.len()];
        while remaining > 0 {
            let mut refused = BTreeMap::new();
            for (partition, result) in self.batches.next().await {
                match result {
                    Ok(written) => {
                        written.tag.into_iter().for_each(|index| offsets[index].push(written.offset));
                        remaining -= 1;
                    }
                    Err(error) => drop(refused.insert(partition, error)),
                }
            }
            if !refused.is_empty() {
                return Err(blame(refused, shares, "write in a transaction"));
            }
        }

        for (share, offsets) in shares.iter_mut().zip(&offsets).filter(|(_, offsets)| !offsets.is_empty()) {
            // If the target has put a batch at offsets that the map has for earlier records, it has
            // lost those records.
            let from = offsets[0].0;
            let to = share.progress.map.end();
            if (0..to).contains(&from) {
                let found =
                    finding(MirrorMode::MirrorMaker2, &share.source, Difference::TargetTruncated(from, to));
                let problem = found.reported(&share.source.topic);
                session.raise(&share.route.copy_id, &Finding { is_final: true, ..found });
                return Err(TransactionError::Aborted(problem));
            }

            for (piece, offset) in share.batches.iter().zip(offsets) {
                share.progress.add_batch(&piece.runs, offset.0);
            }

            share.progress.map.add_marker();
            share.progress.note_producer(self.producer.identity().id().0);
        }
        Ok(offsets)
    }

    /// Writes to the state topic, and returns the offset of the last batch.
    async fn write_progress(
        &mut self,
        session: &Session<'_, E>,
        records: &[Pair],
    ) -> Result<Offset, TransactionError> {
        let batches = to_batches(session.link.env(), records);
        let mut remaining = batches.len();
        let mut offset = Offset::UNKNOWN;
        for batch in batches {
            self.batches.produce(session.store.partition(), batch.into(), None);
        }

        while remaining > 0 {
            for (_, result) in self.batches.next().await {
                offset = result.map_err(|error| aborted("write to the state topic", &error))?.offset;
                remaining -= 1;
            }
        }
        Ok(offset)
    }
}

async fn check_claim<E: Env>(session: &Session<'_, E>, until: Offset) -> Result<(), TransactionError> {
    match session.store.is_superseded(until).await {
        Ok(false) => Ok(()),
        Ok(true) => Err(TransactionError::Superseded),
        Err(error) => Err(aborted("read the state topic", &error)),
    }
}

/// Whether an error is about the producer or its transaction, and not about a partition.
fn concerns_transaction(error: &ClientError) -> bool {
    use ErrorCode::{
        InvalidProducerEpoch, InvalidProducerIdMapping, InvalidTxnState, ProducerFenced,
        TransactionAbortable, TransactionalIdAuthorizationFailed,
    };
    matches!(
        error.code(),
        Some(
            InvalidProducerEpoch
                | InvalidProducerIdMapping
                | InvalidTxnState
                | ProducerFenced
                | TransactionAbortable
                | TransactionalIdAuthorizationFailed
        )
    )
}

/// Turns errors by target partition into the failure of the transaction. It blames the source's
/// partitions, unless an error concerns the state topic or the whole transaction.
fn blame(refused: BTreeMap<TopicPartition, ClientError>, shares: &[Share], action: &str) -> TransactionError {
    let sources: BTreeMap<TopicPartition, &TopicPartition> =
        shares.iter().map(|share| (share.route.target_of(&share.source), &share.source)).collect();
    let mut partitions = BTreeMap::new();
    for (partition, error) in refused {
        match sources.get(&partition).filter(|_| !concerns_transaction(&error)) {
            Some(source) => drop(partitions.insert((*source).clone(), error)),
            None => return aborted(action, &error),
        }
    }
    TransactionError::Partitions(partitions)
}

fn aborted(action: &str, error: &ClientError) -> TransactionError {
    const OR_GO_WITHOUT: &str = "or remove mirrorMaker2.exactlyOnce to copy at least once";
    let (reason, advice) = match error.code() {
        _ if is_unsupported(error) => (
            Reason::TransactionsUnavailable,
            format!("the target does not support transactions: upgrade all its nodes, {OR_GO_WITHOUT}"),
        ),
        Some(ErrorCode::CoordinatorNotAvailable) => (
            Reason::TransactionsUnavailable,
            format!(
                "topic __transaction_state cannot be created or written: start the target's brokers, or lower \
                 transaction.state.log.replication.factor and transaction.state.log.min.isr there, {OR_GO_WITHOUT}"
            ),
        ),
        Some(ErrorCode::InvalidTransactionTimeout) => (
            Reason::TransactionsUnavailable,
            format!(
                "raise transaction.max.timeout.ms on the target to {} or more, {OR_GO_WITHOUT}",
                TIMEOUT.as_millis()
            ),
        ),
        Some(ErrorCode::ConcurrentTransactions) => (
            Reason::TargetUnavailable,
            "the previous transaction ends only when all its partitions are available; the worker retries"
                .to_owned(),
        ),
        _ if concerns_transaction(error) && !error.is_denied() => {
            (Reason::TargetUnavailable, "the worker retries with a new transaction".to_owned())
        }
        _ => return TransactionError::Aborted(Side::Target.failed(action, error)),
    };
    TransactionError::Aborted(for_link(
        reason,
        format!("failed to {action} on the target: {}; {advice}", cause(error)),
    ))
}
