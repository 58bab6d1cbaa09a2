//! When a `KafkaTopic` may become the owner of a topic that exists.
//!
//! A resource takes back the topic that its namespace owned last, so that a reverted prune or rename needs no edit. Git
//! has not shown that topic's configs in the meantime, so without `spec.adopt` no change of them may delete a record.
//!
//! Any other topic needs `spec.adopt`, and a grant that allows it.

use std::collections::BTreeMap;

use model::retention::{self, Loss};

use super::{Change, LiveTopic, ManagedTopic, TopicAction};
use crate::Reason;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::rules::grants::Grants;
use crate::rules::recovery::{Inheritance, Ownership};

/// The values that a topic has for the keys of [`Loss`] unless it sets them itself.
pub type DefaultConfigs = BTreeMap<String, String>;

impl ManagedTopic {
    /// Whether the resource's namespace may adopt a topic that it never owned. Prefixes limit it to its own names.
    pub fn may_adopt(&self, grants: &Grants) -> bool {
        let is_listed = |granted: &String| granted == "*" || *granted == self.namespace;
        !self.is_foreign()
            || grants.prefixes(&self.namespace).is_some()
            || grants.adoption_namespaces.iter().any(is_listed)
    }

    /// Why the resource must leave `live` alone, whatever its spec says.
    pub fn adoption_denial(
        &self,
        live: &LiveTopic,
        grants: &Grants,
        inheritance: &Inheritance,
    ) -> Option<Verdict> {
        // The author of a manifest can write the finalizer, so it counts only together with a status.
        let has_created = self.status.creating || self.status.topic_id.is_some();
        let has_owned = self.status.topic_id.as_ref() == Some(&live.id)
            || self.has_finalizer && has_created
            || is_owner_of(inheritance.ownership(self), live);

        (!has_owned && !self.may_adopt(grants)).then(|| self.never_owned(grants))
    }

    /// The verdict on a resource that declares a topic which its namespace may not adopt.
    pub(super) fn never_owned(&self, grants: &Grants) -> Verdict {
        let message = format!(
            "Kafka has a topic '{}' that this namespace did not own, and spec.topicNamespaces allows no adoption: use \
             another spec.topicName, or set spec.adopt to true and add the namespace to spec.adoptionNamespaces of {} '{}' \
             in {}",
            self.topic_name(),
            grants.kind(),
            self.spec.cluster,
            self.cluster_location()
        );
        let reason = if self.spec.adopt { Reason::NotGranted } else { Reason::TopicExists };
        Verdict::stalled(reason, message)
    }

    /// Like [`Self::next`], but it takes back the very topic that Kafka has recorded for it.
    pub fn next_with(
        &self,
        live: Option<&LiveTopic>,
        defaults: &DefaultConfigs,
        inheritance: &Inheritance,
    ) -> TopicAction {
        match live {
            Some(live) if is_owner_of(inheritance.ownership(self), live) => self.take_back(live, defaults),
            Some(live) => self.next_for_existing(live, defaults),
            None => self.next(None),
        }
    }

    /// [`Self::next`], which keeps the records of a topic that a client has created in place of the resource's own.
    ///
    /// Only the configs that this client has set count. A topic that a producer has created has none, and is meant to
    /// follow the spec.
    pub fn next_for_existing(&self, live: &LiveTopic, defaults: &DefaultConfigs) -> TopicAction {
        let action = self.next(Some(live));
        let is_replaced = self.status.topic_id.as_ref().is_some_and(|id| *id != live.id);
        let TopicAction::Change(changes, _) = &action else { return action };
        if !is_replaced || self.spec.adopt {
            return action;
        }

        let is_own_config = |change: &&Change| match change {
            Change::Set { key, .. } | Change::Reset { key, .. } => live.topic.configs.contains_key(key),
            Change::Grow { .. } | Change::Resize { .. } => false,
        };
        let losses = describe_losses(live, changes.iter().filter(is_own_config), defaults);
        if losses.is_empty() {
            return action;
        }
        self.refuse_losses("was created again by a client and is left unchanged", &losses)
    }

    /// [`Self::next`] for a topic that this resource, or another of its namespace, has owned before.
    pub fn take_back(&self, live: &LiveTopic, defaults: &DefaultConfigs) -> TopicAction {
        if self.owns(live) || self.spec.adopt {
            return self.next_for_existing(live, defaults);
        }

        let mut adopting = self.clone();
        adopting.spec.adopt = true;
        let changes = match adopting.next(Some(live)) {
            TopicAction::Change(changes, _) => changes,
            refusal => return refusal,
        };
        let losses = describe_losses(live, &changes, defaults);
        if !losses.is_empty() {
            return self.refuse_losses("is left unchanged", &losses);
        }

        let name = self.topic_name();
        let note = format!("topic '{name}' was kept with its records, and is managed by this resource again");
        TopicAction::Change(changes, Some(ResourceEvent { is_warning: false, reason: Reason::Adopted, note }))
    }

    fn refuse_losses(&self, predicate: &str, losses: &[String]) -> TopicAction {
        let message = format!(
            "the topic '{}' {predicate}, because this spec could delete its records ({}): put the topic's values into \
             spec.config, or set spec.adopt to true to apply the spec as it is",
            self.topic_name(),
            losses.join("; ")
        );
        TopicAction::Refuse(Verdict::stalled(Reason::DeletesRecords, message))
    }
}

/// The id keeps a resource from taking a topic that a client has created under the same name since.
fn is_owner_of(ownership: Option<&Ownership>, live: &LiveTopic) -> bool {
    ownership.and_then(Ownership::topic_id) == Some(&live.id)
}

/// A clause for each way in which `changes` make the topic keep less.
fn describe_losses<'a>(
    live: &LiveTopic,
    changes: impl IntoIterator<Item = &'a Change>,
    defaults: &DefaultConfigs,
) -> Vec<String> {
    let mut after = live.topic.configs.clone();
    for change in changes {
        match change {
            Change::Set { key, value, .. } => drop(after.insert(key.clone(), value.clone())),
            Change::Reset { key, .. } => drop(after.remove(key)),
            Change::Grow { .. } | Change::Resize { .. } => {}
        }
    }

    let value = |own: &BTreeMap<String, String>, key: &str| own.get(key).or(defaults.get(key)).cloned();
    let old = |key: &str| value(&live.topic.configs, key);
    let new = |key: &str| value(&after, key);
    let mut losses =
        retention::losses(|key| old(key).unwrap_or_default(), |key| new(key).unwrap_or_default());

    // A change to or from a default that the brokers have not reported cannot be shown to be harmless.
    let is_unknown = |loss: &Loss| old(loss.key()).is_some() != new(loss.key()).is_some();
    let unknown = Loss::ALL.into_iter().filter(|loss| !loss.is_deletion()).filter(is_unknown);
    losses.extend(unknown);
    losses.sort();
    losses.dedup_by_key(|loss| loss.key());

    let shown = |value: Option<String>| value.unwrap_or_else(|| "its default".to_owned());
    let describe = |loss: Loss| {
        let key = loss.key();
        format!("{key} changes from {} to {}, so {}", shown(old(key)), shown(new(key)), loss.effect())
    };
    losses.into_iter().map(describe).collect()
}

#[cfg(test)]
mod tests;
