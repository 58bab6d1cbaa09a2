//! Tracks transactions while the cleaner reads a log, to find aborted batches and markers whose records are all gone.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::{Offset, ProducerId};
use records::{BatchHeader, ControlRecordType, RecordViews};

use crate::aborted_transaction::AbortedTransaction;

/// What to do with a marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Marker {
    /// The transaction still has records. An aborted one must stay in the transaction index.
    Needed(Option<AbortedTransaction>),
    /// The marker may be removed after its delete horizon, which gives consumers time to finish the transaction.
    Discardable,
}

/// The transaction state at the cleaner's position. Batches must be passed in offset order.
#[derive(Debug)]
pub(crate) struct CleanedTransactions {
    /// The aborted transactions that the cleaner has not reached, by first offset.
    aborted: VecDeque<AbortedTransaction>,
    /// The aborted transactions that are open at this position.
    open_aborted: BTreeMap<ProducerId, OpenAborted>,
    /// The producers whose open transaction has a batch, and is not aborted.
    open_committed: BTreeSet<ProducerId>,
}

#[derive(Debug)]
struct OpenAborted {
    transaction: AbortedTransaction,
    /// Whether the cleaner has seen a batch of the transaction.
    has_batches: bool,
}

impl CleanedTransactions {
    /// Starts at the batch at `start`.
    pub fn new(aborted: &[AbortedTransaction], start: Offset) -> Self {
        // The markers of transactions that ended earlier will not be read.
        let ahead = aborted.iter().filter(|transaction| transaction.last_offset >= start);
        let mut aborted: Vec<_> = ahead.copied().collect();
        aborted.sort_by_key(|transaction| transaction.first_offset);
        Self { aborted: aborted.into(), open_aborted: BTreeMap::new(), open_committed: BTreeSet::new() }
    }

    /// Processes a data batch. Returns whether it is aborted.
    pub fn on_data_batch(&mut self, batch: &BatchHeader) -> bool {
        self.open_up_to(batch.last_offset());
        if !batch.attributes.is_transactional() {
            return false;
        }

        match self.open_aborted.get_mut(&batch.producer_id) {
            Some(open) => {
                open.has_batches = true;
                true
            }
            None => {
                self.open_committed.insert(batch.producer_id);
                false
            }
        }
    }

    /// Processes a control batch.
    pub fn on_control_batch(&mut self, batch: &BatchHeader, body: &[u8]) -> Marker {
        self.open_up_to(batch.last_offset());
        // An empty control batch has been cleaned already.
        let Some(Ok(record)) = RecordViews::new(batch, body).next() else { return Marker::Discardable };

        match record.key.map(ControlRecordType::from_key) {
            Some(Ok(ControlRecordType::Abort)) => match self.open_aborted.remove(&batch.producer_id) {
                Some(open) if open.has_batches => Marker::Needed(Some(open.transaction)),
                _ => Marker::Discardable,
            },
            Some(Ok(ControlRecordType::Commit)) => {
                let has_batches = self.open_committed.remove(&batch.producer_id);
                if has_batches { Marker::Needed(None) } else { Marker::Discardable }
            }
            _ => Marker::Needed(None),
        }
    }

    fn open_up_to(&mut self, offset: Offset) {
        while let Some(next) = self.aborted.pop_front_if(|next| next.first_offset <= offset) {
            let open = OpenAborted { transaction: next, has_batches: false };
            self.open_aborted.entry(next.producer_id).or_insert(open);
        }
    }
}
