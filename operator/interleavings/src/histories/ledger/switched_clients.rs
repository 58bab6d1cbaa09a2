//! What a switch owes to the clients that follow it: a producer has its id to itself, a consumer continues at its position,
//! and a transaction's offsets do not arrive without its output.

use std::collections::{BTreeMap, BTreeSet};

use super::topics::described;
use super::{Ledger, LogId, Millis, Place, TopicView, TransactionId};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::site::{Site, TopicAt};

/// A producer with its id.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Producer {
    /// Its transactional id, or a name that no other process has had.
    pub name: String,
    pub id: i64,
    /// The cluster that gave it the id.
    pub issuer: Site,
}

/// A partition whose offsets a group commits in transactions.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Input {
    pub group: String,
    pub topic: TopicAt,
    pub partition: usize,
}

/// Where a consumer without a group continues after a switch.
pub struct Resumption {
    /// The id of the topic that it has read so far.
    pub source_id: String,
    pub partition: usize,
    /// The offset up to which it has read there.
    pub position: i64,
    /// The offset at which it continues.
    pub offset: i64,
}

#[derive(Default)]
pub(super) struct SwitchedClients {
    /// The producers that have written to each cluster with each id.
    producers: BTreeMap<(Site, i64), BTreeSet<Producer>>,
    /// The logs for which a dropped batch has been reported.
    logs_with_duplicates: BTreeSet<LogId>,
    /// The transaction that has last consumed each offset of an input.
    consumers: BTreeMap<Input, BTreeMap<i64, TransactionId>>,
    /// The transactions whose offsets were found in the other cluster, so that they are never repeated.
    final_transactions: BTreeSet<TransactionId>,
    /// The records of committed transactions that a failover has left on its source.
    uncopied: BTreeMap<TransactionId, (LogId, Vec<Place>)>,
}

impl Ledger {
    /// Rule 1: no other producer has written to the cluster with this id. A broker would take a batch of the one for a
    /// duplicate of the other's, and acknowledge it without storing it.
    pub fn use_producer_id(&mut self, producer: &Producer, topic: &TopicAt) {
        let producers = self.clients.producers.entry((topic.site, producer.id)).or_default();
        let is_new = producers.insert(producer.clone());
        let other = producers.iter().find(|other| other.name != producer.name).cloned();
        let Some((other, &log)) = other.zip(self.live.get(topic)) else { return };

        self.note_for(log, Circumstance::SharedProducerId);
        if other.issuer != producer.issuer {
            self.note_for(log, Circumstance::IdGivenByBothClusters);
        }
        if is_new {
            let message =
                format!("the producers {} and {} both have the id {}", producer.name, other.name, other.id);
            self.report_for(log, Symptom::ProducerIdGivenTwice, message);
        }
    }

    /// Reports an acknowledgement with the offset of another record, if a shared producer id explains it. Rule 1 would find
    /// that loss too, but could not tell it from the topic's other losses.
    pub(super) fn is_dropped_as_duplicate(&mut self, id: LogId, place: Place) -> bool {
        let log = &self.logs[id];
        if !log.circumstances.contains(&Circumstance::SharedProducerId) {
            return false;
        }

        let is_at_offset = |other: &Place| (other.partition, other.offset) == (place.partition, place.offset);
        let is_taken =
            log.entries.iter().any(|(other, entry)| is_at_offset(other) && *other != place && !entry.is_gone);
        let is_dropped = is_taken || log.last_view.starts_after(place);
        if is_dropped && self.clients.logs_with_duplicates.insert(id) {
            let message = format!("{} was acknowledged, and dropped as a duplicate", described(&[place]));
            self.report_for(id, Symptom::ProducerIdGivenTwice, message);
        }
        is_dropped
    }

    /// Rule 3: a consumer that has followed a switch has read every record before the offset at which it continues.
    pub fn resume_consumer(&mut self, topic: &TopicAt, resumption: &Resumption) {
        let Some(&id) = self.live.get(topic) else { return };
        let log = &self.logs[id];
        if log.switched_from.as_ref() != Some(&resumption.source_id) {
            return;
        }

        // After a failover, the topic can have new records at offsets that the consumer has read on the source.
        let is_new = |place: &Place| Some(self.records.get(place.record).timestamp) > log.last_copied_at;
        let is_skipped = |place: &Place| {
            place.partition == resumption.partition
                && place.offset < resumption.offset
                && (place.offset >= resumption.position || is_new(place))
        };
        let skipped = Vec::from_iter(log.owed(&self.records, Millis::MAX).filter(is_skipped));
        self.count("consumers that followed a switch", 1);

        if !skipped.is_empty() {
            let message = format!(
                "a running consumer was at offset {}, continues at {}, and skips {}",
                resumption.position,
                resumption.offset,
                described(&skipped)
            );
            self.report_for(id, Symptom::ConsumerSkips, message);
        }
    }

    /// A transaction consumes an offset of its input.
    pub fn consume_input(&mut self, input: Input, offset: i64, transaction: TransactionId) {
        let consumers = self.clients.consumers.entry(input).or_default();
        // The later offsets were those of an earlier topic, or are consumed again.
        consumers.retain(|consumed, _| *consumed < offset);
        consumers.insert(offset, transaction);
    }

    /// An application has fetched its offset. What it has consumed before that in the other cluster is final.
    pub fn resume_input(&mut self, input: &Input, committed: i64) {
        let site = if input.topic.site == Site::Main { Site::Standby } else { Site::Main };
        let former = Input { topic: TopicAt::new(site, &input.topic.name), ..input.clone() };
        let Some(consumers) = self.clients.consumers.remove(&former) else { return };

        self.clients
            .final_transactions
            .extend(consumers.range(..committed).map(|(_, transaction)| *transaction));
        self.count("inputs that followed a switch", 1);
        self.check_output_came_with_offsets();
    }

    /// Notes which of its source's records the first view after a failover lacks.
    pub(super) fn note_uncopied(&mut self, log: LogId, on_source: &BTreeSet<Place>, view: &TopicView) {
        for place in on_source.iter().filter(|place| view.lacks(**place) && !view.starts_after(**place)) {
            if let Some(transaction) = self.records.get(place.record).transaction {
                self.clients.uncopied.entry(transaction).or_insert((log, Vec::new())).1.push(*place);
            }
        }
        self.check_output_came_with_offsets();
    }

    /// Rule 2: a failover may lose a transaction's output only together with its offsets, so that the work is repeated.
    fn check_output_came_with_offsets(&mut self) {
        let SwitchedClients { uncopied, final_transactions, .. } = &mut self.clients;
        let split = Vec::from_iter(
            uncopied.extract_if(.., |transaction, _| final_transactions.contains(transaction)),
        );

        if let Some((_, (log, lost))) = split.first() {
            let message = format!("a failover has kept a transaction's offsets, but not {}", described(lost));
            self.report_for(*log, Symptom::OffsetsWithoutOutput, message);
        }
    }
}
