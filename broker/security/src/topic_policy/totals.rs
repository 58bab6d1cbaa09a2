//! Counts the topics and partitions of each policy. An update costs the same however many topics exist.

use std::collections::BTreeMap;

use super::{Policies, Policy, Rule, TotalLimits, Violation};

/// What the topics of each policy with `totals` add up to.
#[derive(Clone, Debug, Default)]
pub struct Totals {
    by_policy: BTreeMap<String, Usage>,
}

/// A number of topics and partitions, or a change of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// The topics.
    pub topics: i64,
    /// The partitions.
    pub partitions: i64,
}

/// One limit of a policy's `totals`.
struct Limit {
    rule: Rule,
    noun: &'static str,
    max: i64,
    count: fn(Usage) -> i64,
}

impl Policies {
    /// The totals of these topics, each with its number of partitions.
    pub fn totals<'a>(&self, topics: impl IntoIterator<Item = (&'a str, i64)>) -> Totals {
        let mut totals = Totals::default();
        for (topic, partitions) in topics {
            self.count(&mut totals, topic, Usage { topics: 1, partitions });
        }
        totals
    }

    /// Adds a change of one topic to the totals. A deletion has negative numbers.
    pub fn count(&self, totals: &mut Totals, topic: &str, change: Usage) {
        for compiled in
            self.covering(topic).filter(|compiled| compiled.policy.totals != TotalLimits::default())
        {
            let usage = totals.by_policy.entry(compiled.policy.name.clone()).or_default();
            usage.topics = usage.topics.saturating_add(change.topics);
            usage.partitions = usage.partitions.saturating_add(change.partitions);
        }
    }

    /// The totals that are above their limits.
    pub fn exceeded_totals(&self, totals: &Totals) -> Vec<Violation> {
        let mut violations = Vec::new();
        for policy in self.iter() {
            for Limit { rule, noun, max, count } in limits(policy) {
                let total = count(totals.usage(&policy.name));
                if total > max {
                    let detail = format!("the total of {noun} is {total}, but the maximum is {max}");
                    violations.push(Violation::new(policy, None, rule, detail));
                }
            }
        }
        violations
    }
}

impl Totals {
    /// The totals of the policy with this name.
    pub fn usage(&self, policy: &str) -> Usage {
        self.by_policy.get(policy).copied().unwrap_or_default()
    }

    /// The totals that `growth` raises to a number above their limits.
    pub(super) fn check_growth(&self, policy: &Policy, topic: &str, growth: Usage) -> Vec<Violation> {
        let mut violations = Vec::new();
        for Limit { rule, noun, max, count } in limits(policy) {
            let before = count(self.usage(&policy.name));
            let after = before.saturating_add(count(growth));
            if after > before && after > max {
                let detail = format!(
                    "it raises the total of {noun} from {before} to {after}, but the maximum is {max}"
                );
                violations.push(Violation::new(policy, Some(topic), rule, detail));
            }
        }
        violations
    }
}

fn limits(policy: &Policy) -> impl Iterator<Item = Limit> {
    let TotalLimits { topics, partitions } = policy.totals;
    let topics =
        topics.map(|max| Limit { rule: Rule::TotalTopics, noun: "topics", max, count: |usage| usage.topics });
    let partitions = partitions.map(|max| Limit {
        rule: Rule::TotalPartitions,
        noun: "partitions",
        max,
        count: |usage| usage.partitions,
    });
    topics.into_iter().chain(partitions)
}
