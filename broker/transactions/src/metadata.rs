//! The state of one transactional id, and its transitions.

use std::collections::{BTreeMap, BTreeSet};

use model::{ProducerEpoch, ProducerId, TimestampMs, TopicPartition};

/// A level of the feature `transaction.version`, or the level whose protocol a request follows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct TransactionVersion(pub i16);

impl TransactionVersion {
    /// The original protocol (KIP-98).
    pub const V0: Self = Self(0);
    /// Every transaction ends with an epoch bump, and brokers add partitions for the client (KIP-890).
    pub const V2: Self = Self(2);

    pub(crate) fn bumps_epoch(self) -> bool {
        self >= Self::V2
    }
}

/// A producer id with one of its epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Producer {
    /// The producer id.
    pub id: ProducerId,
    /// The producer epoch.
    pub epoch: ProducerEpoch,
}

impl Producer {
    /// What requests and responses carry in place of a producer.
    pub const NONE: Self = Self::new(-1, -1);

    /// Builds a producer from the raw fields of a request or record.
    pub const fn new(id: i64, epoch: i16) -> Self {
        Self { id: ProducerId(id), epoch: ProducerEpoch(epoch) }
    }

    /// Whether a client's next epoch needs a new producer id. The highest epoch is reserved for markers, so that the
    /// coordinator can always fence a client.
    pub(crate) fn is_exhausted(self) -> bool {
        self.epoch.0 >= i16::MAX - 1
    }

    pub(crate) fn bumped(self) -> Self {
        Self::new(self.id.0, self.epoch.0.saturating_add(1))
    }
}

/// Kafka's transaction states, by their numbers in records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Empty = 0,
    Ongoing = 1,
    PrepareCommit = 2,
    PrepareAbort = 3,
    CompleteCommit = 4,
    CompleteAbort = 5,
}

impl State {
    pub(crate) const ALL: [Self; 6] = [
        Self::Empty,
        Self::Ongoing,
        Self::PrepareCommit,
        Self::PrepareAbort,
        Self::CompleteCommit,
        Self::CompleteAbort,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Ongoing => "Ongoing",
            Self::PrepareCommit => "PrepareCommit",
            Self::PrepareAbort => "PrepareAbort",
            Self::CompleteCommit => "CompleteCommit",
            Self::CompleteAbort => "CompleteAbort",
        }
    }

    /// Whether a coordinator may take a transactional id from one state to the other; `None` is an
    /// id that does not exist. A prepared transaction can only complete with the same result,
    /// because some of its markers may be written already. An open one is never reset or deleted,
    /// because its partitions would wait for their markers for ever.
    pub(crate) fn is_legal_transition(from: Option<Self>, to: Option<Self>) -> bool {
        use State::*;

        match from {
            None => to == Some(Empty),
            // From version 2, a client may abort although no partition was added.
            Some(Empty | CompleteCommit | CompleteAbort) => {
                matches!(to, None | Some(Empty | Ongoing | PrepareAbort))
            }
            Some(Ongoing) => matches!(to, Some(Ongoing | PrepareCommit | PrepareAbort)),
            Some(PrepareCommit) => to == Some(CompleteCommit),
            Some(PrepareAbort) => to == Some(CompleteAbort),
        }
    }

    /// Whether the result is decided, and markers are still to be written.
    pub(crate) fn is_prepared(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }

    pub(crate) fn is_open(self) -> bool {
        self == Self::Ongoing || self.is_prepared()
    }

    /// Whether the latest transaction was committed; `None` if it has no result.
    pub(crate) fn is_commit(self) -> Option<bool> {
        match self {
            Self::Empty | Self::Ongoing => None,
            Self::PrepareCommit | Self::CompleteCommit => Some(true),
            Self::PrepareAbort | Self::CompleteAbort => Some(false),
        }
    }
}

/// The partitions of a transaction, by topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Partitions(pub(crate) BTreeMap<String, BTreeSet<i32>>);

impl Partitions {
    pub(crate) fn contains(&self, partition: &TopicPartition) -> bool {
        self.0.get(&partition.topic).is_some_and(|indexes| indexes.contains(&partition.partition.0))
    }

    /// Each topic with its partition indexes.
    pub(crate) fn by_topic(&self) -> impl Iterator<Item = (String, Vec<i32>)> {
        self.0.iter().map(|(topic, indexes)| (topic.clone(), indexes.iter().copied().collect()))
    }
}

/// Everything that the coordinator knows about a transactional id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TransactionMetadata {
    pub(crate) producer: Producer,
    /// The producer id whose epochs were exhausted before this one's began.
    pub(crate) previous_producer_id: Option<ProducerId>,
    /// The producer id that takes over when the prepared transaction completes.
    pub(crate) next_producer_id: Option<ProducerId>,
    /// The epoch with which the current client may retry InitProducerId, also with the next coordinator (KAFKA-20357).
    /// Records store it from `transaction.version` 1 on.
    pub(crate) last_epoch: Option<ProducerEpoch>,
    pub(crate) timeout_ms: i32,
    pub(crate) state: State,
    pub(crate) partitions: Partitions,
    pub(crate) started: TimestampMs,
    pub(crate) updated: TimestampMs,
    pub(crate) client_version: TransactionVersion,
}

impl TransactionMetadata {
    /// The state after InitProducerId.
    pub(crate) fn empty(producer: Producer, timeout_ms: i32, now: TimestampMs) -> Self {
        Self {
            producer,
            previous_producer_id: None,
            next_producer_id: None,
            last_epoch: None,
            timeout_ms,
            state: State::Empty,
            partitions: Partitions::default(),
            started: TimestampMs::NONE,
            updated: now,
            client_version: TransactionVersion::V0,
        }
    }

    /// Adds partitions, which begins a transaction if none is ongoing.
    pub(crate) fn with_partitions(
        &self,
        added: &[TopicPartition],
        client_version: TransactionVersion,
        now: TimestampMs,
    ) -> Self {
        let started = if self.state == State::Ongoing { self.started } else { now };
        let mut next = Self { state: State::Ongoing, started, updated: now, client_version, ..self.clone() };
        for partition in added {
            next.partitions.0.entry(partition.topic.clone()).or_default().insert(partition.partition.0);
        }
        next
    }

    /// Decides the result. From version 2 that bumps the epoch, and an abort needs no ongoing transaction.
    pub(crate) fn prepared(&self, is_commit: bool, version: TransactionVersion, now: TimestampMs) -> Self {
        let mut next = Self {
            state: if is_commit { State::PrepareCommit } else { State::PrepareAbort },
            started: if self.state == State::Ongoing { self.started } else { now },
            updated: now,
            client_version: version,
            ..self.clone()
        };
        if version.bumps_epoch() {
            next.producer = self.producer.bumped();
            next.last_epoch = Some(self.producer.epoch);
        }
        next
    }

    /// Aborts the ongoing transaction after a timeout, or for a new producer. The markers carry a
    /// higher epoch, so that the partitions reject whatever the old producer still sends. Otherwise
    /// a late batch would open a transaction there that no marker ends.
    pub(crate) fn fenced(&self, cluster_version: TransactionVersion, now: TimestampMs) -> Self {
        if cluster_version.bumps_epoch() {
            return self.prepared(/* is_commit */ false, cluster_version, now);
        }
        let aborted = self.prepared(/* is_commit */ false, TransactionVersion::V0, now);
        Self { producer: self.producer.bumped(), last_epoch: None, ..aborted }
    }

    /// The producer with which the client continues after the prepared transaction.
    pub(crate) fn next_producer(&self) -> Producer {
        self.next_producer_id.map_or(self.producer, |id| Producer::new(id.0, 0))
    }

    /// The state once all markers are written.
    pub(crate) fn completed(&self, now: TimestampMs) -> Self {
        let is_rotated = self.next_producer_id.is_some();
        Self {
            producer: self.next_producer(),
            previous_producer_id: if is_rotated { Some(self.producer.id) } else { self.previous_producer_id },
            next_producer_id: None,
            state: if self.state == State::PrepareCommit {
                State::CompleteCommit
            } else {
                State::CompleteAbort
            },
            partitions: Partitions::default(),
            updated: now,
            ..*self
        }
    }
}
