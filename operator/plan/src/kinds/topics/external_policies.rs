//! Checks the changes of `KafkaTopic` resources against policies that the brokers of an external cluster do not know.

use security::topic_policy::{self, Policies, Source, Sourced, Totals, Usage, refusal};

use super::Change;
use crate::Reason;
use crate::objects::topic::Topic;
use crate::objects::verdict::{ResourceEvent, Verdict};

/// The policies, with the totals that the admitted changes lead to.
pub struct PolicyCheck<'a> {
    policies: &'a Policies,
    totals: Totals,
}

impl<'a> PolicyCheck<'a> {
    /// `topics` are the cluster's topics, each with its number of partitions.
    pub fn new<'t>(policies: &'a Policies, topics: impl IntoIterator<Item = (&'t str, i64)>) -> Self {
        Self { policies, totals: policies.totals(topics) }
    }

    /// Admits a creation, for which `before` is `None`, or a change. `defaults` has the values for what a topic does not
    /// set. Returns the warning of the policies that only warn.
    ///
    /// # Errors
    /// A policy refuses it.
    pub fn admit(
        &mut self,
        name: &str,
        before: Option<&Topic>,
        after: &Topic,
        defaults: &Topic,
    ) -> Result<Option<ResourceEvent>, Verdict> {
        let before = before.map(|topic| resolved(name, topic, defaults));
        let after = resolved(name, after, defaults);

        let violations = self.policies.check(before.as_ref(), &after, &self.totals);
        if let Some(message) = refusal(&violations) {
            return Err(Verdict::stalled(Reason::PolicyViolation, message));
        }
        self.policies.count(&mut self.totals, name, Usage::growth(before.as_ref(), &after));

        let warnings: Vec<String> = violations.iter().map(ToString::to_string).collect();
        let note = warnings.join("; ");
        Ok((!note.is_empty()).then_some(ResourceEvent {
            is_warning: true,
            reason: Reason::PolicyViolation,
            note,
        }))
    }
}

impl Topic {
    /// This topic after the changes.
    pub fn changed(&self, changes: &[Change]) -> Topic {
        let mut topic = self.clone();
        for change in changes {
            match change {
                Change::Grow { to, .. } => topic.partition_count = *to,
                Change::Resize { to, .. } => topic.replication_factor = Some(*to),
                Change::Set { key, value, .. } => drop(topic.configs.insert(key.clone(), value.clone())),
                Change::Reset { key, .. } => drop(topic.configs.remove(key)),
            }
        }
        topic
    }
}

fn resolved(name: &str, topic: &Topic, defaults: &Topic) -> topic_policy::Topic {
    let partitions = topic.requested_partitions().unwrap_or(defaults.partition_count);
    let replicas = topic.replication_factor.or(defaults.replication_factor).unwrap_or_default();
    let mut resolved = topic_policy::Topic::new(name, partitions.into(), replicas.into());
    if topic.requested_partitions().is_none() {
        resolved.partitions.source = Source::Default;
    }
    if topic.replication_factor.is_none() {
        resolved.replicas.source = Source::Default;
    }

    for (configs, source) in [(&defaults.configs, Source::Default), (&topic.configs, Source::Topic)] {
        for (key, value) in configs {
            resolved.configs.insert(key.clone(), Sourced { value: value.clone(), source });
        }
    }
    resolved
}
