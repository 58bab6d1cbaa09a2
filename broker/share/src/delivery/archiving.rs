//! The records that are on their way to the group's dead-letter queue (KIP-1191).
//!
//! Such a record is stored as Archiving, then written to the queue, and then stored as Archived. Because of the first
//! step, no later leader delivers a record that is in the queue. Because of the last, a new leader repeats a write that
//! may not have happened. Until then the record is unfinished, and holds the start offset.

use model::Offset;

use super::spans::Status;
use super::{Delivery, Limits};

/// Why a record goes to the dead-letter queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLetterCause {
    /// A member has rejected the record.
    Rejected,
    /// The record's last allowed delivery has ended without an accept.
    Exhausted,
}

/// A record to write to the dead-letter queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeadLetter {
    /// The record's offset in its own partition.
    pub offset: Offset,
    /// How often the record was delivered.
    pub delivery_count: i16,
    /// Why it is not delivered again.
    pub cause: DeadLetterCause,
}

impl Delivery {
    /// Whether a record waits for the dead-letter queue.
    pub fn is_archiving(&self) -> bool {
        self.spans.iter().any(|(_, span)| span.status.is_archiving())
    }

    /// The first records that are stored as Archiving, in the order of their offsets.
    pub fn dead_letters(&self, count_max: usize, limits: &Limits) -> Vec<DeadLetter> {
        let mut letters = Vec::new();
        for (offsets, span) in self.spans.iter() {
            let Status::Archiving(cause) = span.status else { continue };
            if !self.writes.is_stored(span.write) {
                continue;
            }

            let delivery_count = span.delivery_count;
            let cause = match cause {
                Some(cause) => cause,
                // An earlier leader knew the cause. The delivery count gives the best guess.
                None if delivery_count >= limits.delivery_count_max => DeadLetterCause::Exhausted,
                None => DeadLetterCause::Rejected,
            };

            let offsets = (offsets.start.0..offsets.end.0).map(Offset).take(count_max - letters.len());
            letters.extend(offsets.map(|offset| DeadLetter { offset, delivery_count, cause }));
        }
        letters
    }

    /// Finishes records that [`Delivery::dead_letters`] has returned.
    pub fn finish_archiving(&mut self, letters: &[DeadLetter]) {
        for run in letters.chunk_by(|letter, next| letter.offset.plus(1) == next.offset) {
            let start = run[0].offset;
            self.transition(start..start.plus(run.len() as i64), |span| {
                assert!(span.status.is_archiving(), "nothing else ends Archiving");
                Status::ARCHIVED
            });
        }
    }
}
