//! The transactional ids of one partition of `__transaction_state`, and how records change them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Instant, TimestampMs};

use crate::config::TransactionConfig;
use crate::metadata::{Producer, State, TransactionMetadata, TransactionVersion};
use crate::record::TransactionRecord;
use crate::timers::{Check, Timers};

/// The state machine of one partition of `__transaction_state`.
#[derive(Debug)]
pub struct TransactionCoordinator {
    pub(crate) config: Arc<TransactionConfig>,
    pub(crate) ids: BTreeMap<Arc<str>, TransactionMetadata>,
    /// The ongoing transactions, in the order in which they time out.
    pub(crate) ongoing: BTreeSet<(Instant, Arc<str>)>,
    /// For each id, when its ongoing transaction times out, or else when it expires.
    pub(crate) deadlines: BTreeMap<Arc<str>, Instant>,
    /// The transactions that wait for their markers.
    pub(crate) prepared: BTreeSet<Arc<str>>,
    pub(crate) timers: Timers,
}

/// The records that a request or timer leads to. The caller must accept or discard a decision
/// before it asks for the next one. Otherwise both would start from the same state, and one could
/// commit a transaction that the other aborts.
#[derive(Debug, Default)]
#[must_use = "a decision has no effect until it is accepted"]
pub struct Decision {
    pub(crate) records: Vec<TransactionRecord>,
    /// The periodic check that made this decision.
    pub(crate) check: Option<Check>,
}

impl Decision {
    /// The records to append as one batch; often none.
    pub fn records(&self) -> &[TransactionRecord] {
        &self.records
    }
}

/// The markers that end a prepared transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markers {
    /// The producer id and epoch of the control batches.
    pub producer: Producer,
    /// Whether the transaction is committed; `false` for an abort.
    pub is_commit: bool,
    /// The protocol with which the transaction was ended. From version 2, partitions require a
    /// marker's epoch to be above that of the transaction's records.
    pub version: TransactionVersion,
    /// Each topic of the transaction, with its partition indexes.
    pub topics: Vec<(String, Vec<i32>)>,
}

impl TransactionCoordinator {
    /// The coordinator of an empty partition.
    pub fn new(config: Arc<TransactionConfig>) -> Self {
        Self {
            config,
            ids: Default::default(),
            ongoing: Default::default(),
            deadlines: Default::default(),
            prepared: Default::default(),
            timers: Default::default(),
        }
    }

    /// Applies a record of the log. Call [`TransactionCoordinator::on_loaded`] after the last.
    ///
    /// Any state may follow any other here, because compaction removes the records between them.
    pub fn apply(&mut self, record: TransactionRecord) {
        let TransactionRecord { transactional_id: id, metadata } = record;
        self.prepared.remove(&id);
        let Some(metadata) = metadata else {
            self.ids.remove(&id);
            return;
        };
        if metadata.state.is_prepared() {
            self.prepared.insert(Arc::clone(&id));
        }
        self.ids.insert(id, metadata);
    }

    /// Applies a decision whose records were appended.
    pub fn accept(&mut self, decision: Decision, now: Instant) {
        if let Some(check) = decision.check {
            self.on_checked(check, &decision.records);
        }
        for record in decision.records {
            self.assert_legal(&record);

            // Rescheduling compares the record with the current state, which applying it replaces.
            // Afterwards, a transaction that has just begun would look like one that was already
            // ongoing, and would never time out.
            self.reschedule(&record, now);
            self.apply(record);
        }
        self.start_timers(now);
    }

    /// Discards a decision whose records could not be appended.
    pub fn discard(&mut self, decision: Decision, now: Instant) {
        if let Some(check) = decision.check {
            self.on_checked(check, &[]);
        }
        self.start_timers(now);
    }

    /// The transactional ids whose markers are still to be written.
    pub fn prepared(&self) -> impl Iterator<Item = &Arc<str>> {
        self.prepared.iter()
    }

    /// The markers of a prepared transaction. They may be written only once the log is committed up
    /// to its current end. Before that, a new coordinator could lack the prepared record and abort
    /// a transaction that some partitions already show as committed.
    pub fn markers(&self, transactional_id: &str) -> Option<Markers> {
        let metadata = self.ids.get(transactional_id).filter(|metadata| metadata.state.is_prepared())?;
        Some(Markers {
            producer: metadata.producer,
            is_commit: metadata.state == State::PrepareCommit,
            version: metadata.client_version,
            topics: metadata.partitions.by_topic().collect(),
        })
    }

    /// Completes a prepared transaction. All of its markers must be committed: no coordinator
    /// writes them after this record, so a partition that lost its marker would keep the
    /// transaction open and block `read_committed` consumers.
    pub fn complete(&self, transactional_id: &str, now: TimestampMs) -> Option<Decision> {
        let metadata = self.ids.get(transactional_id).filter(|metadata| metadata.state.is_prepared())?;
        Some(self.change(transactional_id, metadata.completed(now)))
    }

    /// The decision that gives a transactional id the state `next`.
    pub(crate) fn change(&self, transactional_id: &str, next: TransactionMetadata) -> Decision {
        let known = self.ids.get_key_value(transactional_id);
        let transactional_id = known.map_or_else(|| transactional_id.into(), |(id, _)| Arc::clone(id));
        let record = TransactionRecord { transactional_id, metadata: Some(next) };
        self.assert_legal(&record);
        Decision { records: vec![record], check: None }
    }

    /// Checks a record of this coordinator's own against the current state. It is called before the record is
    /// written, and again when its decision is accepted, which finds a decision that has become stale.
    pub(crate) fn assert_legal(&self, record: &TransactionRecord) {
        let id = &record.transactional_id;
        let from = self.ids.get(id).map(|metadata| metadata.state);
        let to = record.metadata.as_ref().map(|metadata| metadata.state);
        assert!(
            State::is_legal_transition(from, to),
            "transactional id {id} must not go from {from:?} to {to:?}"
        );
    }
}
