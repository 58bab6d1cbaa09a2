//! The batches of idempotent producers that a partition has just refused with a retriable error.
//!
//! A producer has up to five batches in flight. If the first is refused and the next is not, the next either gets
//! `OUT_OF_ORDER_SEQUENCE_NUMBER` or, from a producer that the log does not know yet, overtakes the first. librdkafka
//! responds to that error with a new epoch for all its partitions, and sends batches that are in a log but not yet
//! acknowledged again under new sequence numbers, which duplicates them. So the batches behind a refused one get the same
//! retriable error.

use std::collections::BTreeMap;
use std::time::Duration;

use model::{ErrorCode, Instant, ProducerEpoch, ProducerId};
use records::BatchHeader;
use storage::ProducerState;

/// How long a refusal applies to later batches. A producer that has given up on the refused batch must get
/// `OUT_OF_ORDER_SEQUENCE_NUMBER` in the end.
const LIFETIME: Duration = Duration::from_secs(10);
/// The most producers that are remembered for one partition.
const PRODUCER_COUNT_MAX: usize = 1000;

/// The errors after which a producer sends the same batch again.
const RETRIABLE: [ErrorCode; 4] = [
    ErrorCode::ConcurrentTransactions,
    ErrorCode::KafkaStorageError,
    ErrorCode::NotEnoughReplicas,
    ErrorCode::NotLeaderOrFollower,
];

/// The first refused batch of each producer. It allocates nothing while there is none.
#[derive(Default)]
pub(super) struct Refusals {
    by_producer: BTreeMap<ProducerId, AppendRefusal>,
}

struct AppendRefusal {
    epoch: ProducerEpoch,
    sequence: i32,
    code: ErrorCode,
    until: Instant,
}

impl AppendRefusal {
    /// Whether the refusal still applies, and `batch` was sent behind the refused one.
    fn precedes(&self, batch: &BatchHeader, now: Instant) -> bool {
        if now >= self.until || batch.producer_epoch != self.epoch {
            return false;
        }

        // Sequence numbers wrap at 2^31. The half of them that follows the refused one counts as later.
        let distance = batch.base_sequence.wrapping_sub(self.sequence) & i32::MAX;
        (1..1 << 30).contains(&distance)
    }
}

impl Refusals {
    pub(super) fn is_empty(&self) -> bool {
        self.by_producer.is_empty()
    }

    /// Records that `batch` was refused with `code`.
    pub(super) fn record(&mut self, batch: &BatchHeader, code: ErrorCode, now: Instant) {
        if !batch.has_producer_id() || batch.attributes.is_control() || !RETRIABLE.contains(&code) {
            return;
        }

        let sequence = match self.by_producer.remove(&batch.producer_id) {
            Some(earlier) if earlier.precedes(batch, now) => earlier.sequence,
            _ => batch.base_sequence,
        };
        if self.by_producer.len() >= PRODUCER_COUNT_MAX {
            self.remove_oldest();
        }

        let refusal = AppendRefusal { epoch: batch.producer_epoch, sequence, code, until: now + LIFETIME };
        self.by_producer.insert(batch.producer_id, refusal);
    }

    /// The error for `batch`, if it is behind a refused batch that the log still lacks.
    pub(super) fn error_for(
        &self,
        batch: &BatchHeader,
        producers: &ProducerState,
        now: Instant,
    ) -> Option<ErrorCode> {
        let refusal = self.by_producer.get(&batch.producer_id)?;
        if !refusal.precedes(batch, now) || batch.attributes.is_control() {
            return None;
        }

        // Without a gap in the sequence numbers, the refused batch has been appended since.
        if producers.may_leave_gap(batch) { Some(refusal.code) } else { None }
    }

    pub(super) fn remove_expired(&mut self, now: Instant) {
        self.by_producer.retain(|_, refusal| now < refusal.until);
    }

    fn remove_oldest(&mut self) {
        let oldest = self.by_producer.iter().min_by_key(|(_, refusal)| refusal.until);
        if let Some((&producer_id, _)) = oldest {
            self.by_producer.remove(&producer_id);
        }
    }
}
