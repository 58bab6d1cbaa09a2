//! What the checks of topic policies keep between requests: a cache and a journal.
//!
//! No verdict depends on this state. The cache follows whichever image it is given, also an older one after a failover, at
//! a cost that depends on the difference between the images and not on the number of topics.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::{MetadataDelta, MetadataImage};
use parking_lot::{Mutex, MutexGuard};
use security::topic_policy::{Action, InvalidPolicies, Policies, TotalLimits, Totals, Usage, Violation};

use super::{stored_json, validation};

/// The most violations that a journal keeps. It counts all.
const VIOLATIONS_KEPT_MAX: usize = 100;

/// The compiled policies, their totals, and the violations that are not reported yet.
#[derive(Debug, Default)]
pub struct PolicyState {
    cache: Mutex<Cache>,
    journal: Mutex<PolicyJournal>,
}

/// The changes that policies have refused or warned of.
#[derive(Debug, Default)]
pub struct PolicyJournal {
    /// The number of changes, by the policy's name and action.
    pub counts: BTreeMap<(String, Action), u64>,
    /// The first violations.
    pub violations: Vec<Violation>,
}

#[derive(Debug)]
struct Cache {
    json: String,
    policies: Result<Arc<Policies>, InvalidPolicies>,
    /// An image that has only the topics which `totals` counts.
    counted: MetadataImage,
    totals: Totals,
}

impl PolicyState {
    /// Empties the journal, for the node to log and count.
    pub fn take_journal(&self) -> PolicyJournal {
        std::mem::take(&mut self.journal.lock())
    }

    pub(super) fn append_journal(&self, entries: PolicyJournal) {
        let mut journal = self.journal.lock();
        for (key, count) in entries.counts {
            *journal.counts.entry(key).or_default() += count;
        }
        journal.keep(entries.violations);
    }

    pub(super) fn policies(&self, image: &MetadataImage) -> Result<Arc<Policies>, InvalidPolicies> {
        self.cache_for(image).policies.clone()
    }

    pub(super) fn totals(&self, image: &MetadataImage) -> Totals {
        let mut cache = self.cache_for(image);
        cache.update_totals(image);
        cache.totals.clone()
    }

    fn cache_for(&self, image: &MetadataImage) -> MutexGuard<'_, Cache> {
        let json = stored_json(image);
        let mut cache = self.cache.lock();
        if cache.json != json {
            *cache = Cache::new(json);
        }
        cache
    }
}

impl PolicyJournal {
    /// Records one change, which counts once for each policy that it violates.
    pub(super) fn record(&mut self, violations: Vec<Violation>) {
        let policies: BTreeSet<_> =
            violations.iter().map(|violation| (violation.policy.clone(), violation.action)).collect();
        for key in policies {
            *self.counts.entry(key).or_default() += 1;
        }
        self.keep(violations);
    }

    fn keep(&mut self, violations: Vec<Violation>) {
        self.violations.extend(violations);
        self.violations.truncate(VIOLATIONS_KEPT_MAX);
    }
}

impl Cache {
    fn new(json: &str) -> Self {
        Self {
            json: json.to_owned(),
            policies: validation::parse(json).map(Arc::new),
            counted: MetadataImage::default(),
            totals: Totals::default(),
        }
    }

    fn update_totals(&mut self, image: &MetadataImage) {
        let Ok(policies) = &self.policies else { return };
        if policies.iter().all(|policy| policy.totals == TotalLimits::default()) {
            return;
        }

        let mut current = MetadataImage::default();
        current.topics = image.topics.clone();

        for changed in MetadataDelta::between(&self.counted, &current).topics {
            if let Some(old) = self.counted.topic_by_id(changed.topic.id) {
                let removal = Usage { topics: -1, partitions: -(old.partitions.len() as i64) };
                policies.count(&mut self.totals, &old.name, removal);
            }
            if let Some(new) = current.topic_by_id(changed.topic.id) {
                let addition = Usage { topics: 1, partitions: new.partitions.len() as i64 };
                policies.count(&mut self.totals, &new.name, addition);
            }
        }
        self.counted = current;
    }
}

impl Default for Cache {
    fn default() -> Self {
        Self::new("")
    }
}
