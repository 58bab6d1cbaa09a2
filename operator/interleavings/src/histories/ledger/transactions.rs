//! Transactions stay whole: every restore has all of a transaction's records, or none.

use std::collections::{BTreeMap, BTreeSet};

use super::{ClusterView, Ledger, LogId, TransactionId};
use crate::histories::finding::{Circumstance, Symptom};

/// A log that a restore has created, and the one that it was restored from.
pub(super) struct Restored {
    pub log: LogId,
    pub source: LogId,
    /// Names the restore. The topics of a restored cluster have the same value.
    pub restore: String,
    /// Why the restore may not be one moment of the cluster. It is empty for exactly a consistent point.
    pub blur: BTreeSet<Circumstance>,
}

/// Where a restore has records of one transaction, and where it lacks some. Each is an index of a [`Restored`], and a
/// partition.
#[derive(Default)]
struct Spread {
    present: BTreeSet<(usize, usize)>,
    absent: BTreeSet<(usize, usize)>,
}

impl Ledger {
    /// Rule 2: a restore has all or none of a transaction's records, in each partition and in all its topics together.
    pub(super) fn check_transactions_are_whole(&mut self, restored: &[Restored], view: &ClusterView) {
        let spreads = self.spreads(restored, view);
        let is_sharp =
            |spread: &&Spread| spread.present.iter().all(|(index, _)| restored[*index].blur.is_empty());
        self.count("restored transactions", spreads.len());
        self.count("restored transactions of consistent points", spreads.iter().filter(is_sharp).count());

        let halved = spreads.iter().find_map(|spread| spread.present.intersection(&spread.absent).next());
        if let Some(&(index, partition)) = halved {
            let Restored { log, blur, .. } = &restored[index];
            let message = format!("a restore has committed a part of a transaction in partition {partition}");
            self.report_with(*log, Symptom::HalfTransaction, blur.clone(), message);
        }

        let split = spreads.iter().find_map(|spread| spread.absent.difference(&spread.present).next());
        if let Some(&(index, partition)) = split {
            let Restored { log, blur, .. } = &restored[index];
            let message = format!("a restore has a transaction in another partition, but not in {partition}");
            self.report_with(*log, Symptom::SplitTransaction, blur.clone(), message);
        }
    }

    /// The transactions of which a restore has any record.
    fn spreads(&self, restored: &[Restored], view: &ClusterView) -> Vec<Spread> {
        let mut spreads: BTreeMap<(&str, TransactionId), Spread> = BTreeMap::new();

        for (index, Restored { log, source, restore, .. }) in restored.iter().enumerate() {
            let topic_view = &view.topics[&self.logs[*log].topic.name];
            let source = &self.logs[*source];
            for place in source.entries.keys() {
                let Some(transaction) = self.records.get(place.record).transaction else { continue };
                let spread = spreads.entry((restore, transaction)).or_default();

                // Retention and compaction remove parts of transactions in any topic.
                let may_be_compacted = source.has_compacted && source.is_superseded(&self.records, *place);
                if topic_view.records.contains(place) {
                    spread.present.insert((index, place.partition));
                } else if topic_view.lacks(*place) && !topic_view.starts_after(*place) && !may_be_compacted {
                    spread.absent.insert((index, place.partition));
                }
            }
        }
        spreads.into_values().filter(|spread| !spread.present.is_empty()).collect()
    }
}
