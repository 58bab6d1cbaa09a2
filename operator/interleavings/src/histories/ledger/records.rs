//! What the producers sent, how their transactions ended, and what the group consumed.

use std::collections::BTreeSet;

use super::log::Entry;
use super::{Ledger, Millis, Place};
use crate::histories::site::TopicAt;

/// The consumer group that lags behind.
pub const GROUP: &str = "billing";
const VALUE_PREFIX: &str = "record-";
const VALUE_DIGIT_COUNT: usize = 6;

/// Identifies a record in every topic, cluster and bucket, because it is the record's value or a tombstone's header.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordId(usize);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TransactionId(usize);

/// What a producer knows about its transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It has not asked for a commit. That is also the state of an aborted transaction.
    NotCommitted,
    /// It has asked for a commit, and has no response.
    Unknown,
    Committed(Millis),
}

pub type RecordKey = u64;

#[derive(Clone, Copy)]
pub struct Record {
    pub key: RecordKey,
    pub timestamp: Millis,
    pub transaction: Option<TransactionId>,
    pub is_tombstone: bool,
}

#[derive(Default)]
pub(super) struct Records {
    all: Vec<Record>,
    outcomes: Vec<Outcome>,
    /// The records that the group has consumed, or that have been missing from a topic, so that it could not.
    pub passed: BTreeSet<RecordId>,
}

impl RecordId {
    pub fn to_value(self) -> String {
        format!("{VALUE_PREFIX}{:0VALUE_DIGIT_COUNT$}", self.0)
    }

    pub fn from_value(value: &[u8]) -> Option<Self> {
        let digits = value.strip_prefix(VALUE_PREFIX.as_bytes())?;
        str::from_utf8(digits).ok()?.parse().ok().map(Self)
    }

    /// The records whose values occur in some bytes. Producers do not compress.
    pub fn all_in(bytes: &[u8]) -> impl Iterator<Item = Self> {
        bytes.windows(VALUE_PREFIX.len() + VALUE_DIGIT_COUNT).filter_map(Self::from_value)
    }
}

impl Records {
    pub fn get(&self, id: RecordId) -> &Record {
        &self.all[id.0]
    }

    pub fn outcome(&self, id: RecordId) -> Option<Outcome> {
        self.get(id).transaction.map(|transaction| self.outcomes[transaction.0])
    }

    /// From when a reader must get this entry; `None` unless it is committed.
    pub fn due_at(&self, place: Place, entry: &Entry) -> Option<Millis> {
        match self.outcome(place.record) {
            None => Some(entry.since),
            Some(Outcome::Committed(time)) => Some(entry.since.max(time)),
            Some(Outcome::NotCommitted | Outcome::Unknown) => None,
        }
    }
}

impl Ledger {
    pub fn begin_transaction(&mut self) -> TransactionId {
        self.records.outcomes.push(Outcome::NotCommitted);
        TransactionId(self.records.outcomes.len() - 1)
    }

    pub fn set_outcome(&mut self, transaction: TransactionId, outcome: Outcome) {
        self.records.outcomes[transaction.0] = outcome;
    }

    /// Names a record that a producer is about to send.
    pub fn new_record(&mut self, record: Record) -> RecordId {
        self.records.all.push(record);
        RecordId(self.records.all.len() - 1)
    }

    /// A broker has acknowledged a record.
    pub fn acknowledge(&mut self, now: Millis, topic: &TopicAt, place: Place) {
        let Some(&log) = self.live.get(topic) else { return };
        if self.is_dropped_as_duplicate(log, place) {
            return;
        }
        self.logs[log].entries.entry(place).or_insert(Entry::owed_since(now));
        self.count("acknowledged records", 1);
    }

    /// The group has found that a partition starts after its offset, and continues at the start. Rule 1 judges that loss.
    pub fn reset_group(&mut self, topic: &TopicAt, partition: usize, start: i64) {
        let Some(&log) = self.live.get(topic) else { return };
        let deleted =
            self.logs[log].entries.keys().filter(|it| it.partition == partition && it.offset < start);
        self.records.passed.extend(deleted.map(|place| place.record));
    }

    /// The group has processed a record. It commits its offset afterwards.
    pub fn consume(&mut self, record: RecordId) {
        self.records.passed.insert(record);
    }
}
