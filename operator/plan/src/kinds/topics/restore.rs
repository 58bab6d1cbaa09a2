//! The plan for `spec.restore` of a `KafkaTopic`. It comes before the plan that creates or changes the topic.
//!
//! 1. If the topic is missing, the status gets the phase `Pending`, the resource gets the finalizer, and the restore is
//!    requested, in this order.
//! 2. While the status has an unfinished restore, the finalizer proves no ownership, because a producer may create a topic
//!    of that name first. The proof is the requester, which the brokers keep with the restored topic.
//! 3. Once clients see the topic, the status gets its id and the keys of its configs. Those that the spec does not name
//!    are [inherited](super::inherited).
//!
//! The operator can be killed between any two steps.

use api::{KafkaTopicStatus, TopicRestore, TopicRestoreStatus};

use super::{LiveTopic, ManagedTopic};
use crate::Reason;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::rules::grants::{Grants, has_prefix, quoted};
use crate::rules::recovery::{Inheritance, Ownership};

/// A topic's restore, as the brokers report it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LiveRestore {
    /// Who has requested it; see [`requester`].
    pub requester: String,
    /// Its progress.
    pub status: TopicRestoreStatus,
    /// The reason and the message of what keeps it from continuing.
    pub fault: Option<(String, String)>,
}

/// What is known about a resource's topic name.
#[derive(Clone, Copy, Debug)]
pub struct RestoreFacts<'a> {
    /// The UID of the resource.
    pub uid: &'a str,
    /// The topic that clients see.
    pub topic: Option<&'a LiveTopic>,
    /// The restore of that topic, or without one, of any topic with the name.
    pub restore: Option<&'a LiveRestore>,
    /// The grants of the cluster.
    pub grants: &'a Grants,
    /// The recorded owners.
    pub inheritance: &'a Inheritance,
}

/// The next step of a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestorePlan {
    /// The status to store before the action.
    pub status: KafkaTopicStatus,
    /// The action.
    pub action: RestoreAction,
}

/// What to do about a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RestoreAction {
    /// Continue as with any other resource.
    Continue(Option<ResourceEvent>),
    /// Add the finalizer, then request this restore.
    Request(TopicRestore),
    /// Remove the resource's unfinished restore, then plan again.
    Cancel,
    /// Report the progress or the problem.
    Wait(Verdict),
    /// Remove the finalizer, because the resource owns nothing in Kafka.
    Release(Option<Verdict>),
}

/// Identifies a request to the brokers: its owner, and a checksum that reveals a later change of `spec.restore`.
pub fn requester(owner: &str, restore: &TopicRestore) -> String {
    let text = serde_json::to_string(restore).expect("a restore serializes to JSON");
    format!("{owner}/{:08x}", crc32c::crc32c(text.as_bytes()))
}

/// Whether [`requester`] has returned this text for `owner`.
pub fn is_requested_by(requester: &str, owner: &str) -> bool {
    requester.rsplit_once('/').is_some_and(|(found, _)| found == owner)
}

/// The verdict on a restore that the brokers refuse or cannot continue, from their reason and message.
pub fn fault_verdict(reason: &str, message: &str) -> Verdict {
    // `RestoreWaiting` and the reasons of newer brokers are not known to need a user.
    let reason = Reason::parse(reason).unwrap_or(Reason::Restoring);
    if matches!(reason, Reason::Restoring | Reason::BucketUnreachable) {
        return Verdict::reconciling(reason, format!("the restore of the topic waits: {message}"));
    }
    Verdict::stalled(reason, format!("spec.restore: {message}"))
}

impl ManagedTopic {
    /// Whether the status has an unfinished restore.
    pub fn is_restoring(&self) -> bool {
        self.status.restore.as_ref().is_some_and(|restore| !restore.is_complete())
    }

    /// Whether the plan depends on [`RestoreFacts::restore`].
    pub fn needs_live_restore(&self, live: Option<&LiveTopic>) -> bool {
        let is_known = live.is_some_and(|live| self.status.topic_id.as_ref() == Some(&live.id));
        let is_held = self.status.restore.as_ref().is_some_and(|restore| restore.retention_held);
        self.is_restoring() || is_held || (self.spec.restore.is_some() && !is_known)
    }

    /// The next step. A deleted resource needs one only while it [is restoring](Self::is_restoring).
    pub fn plan_restore(&self, facts: RestoreFacts<'_>) -> RestorePlan {
        let own = facts.restore.filter(|restore| is_requested_by(&restore.requester, facts.uid));
        match (own, facts.topic) {
            (Some(own), Some(live)) if own.status.is_complete() => self.plan_complete(own, live),
            (Some(own), _) => self.plan_running(own, facts),
            (None, _) if self.is_deleting => self.keeping_status(RestoreAction::Release(None)),
            (None, Some(live)) => self.plan_existing(live, facts),
            (None, None) => self.plan_missing(facts),
        }
    }

    fn plan_missing(&self, facts: RestoreFacts<'_>) -> RestorePlan {
        let Some(restore) = &self.spec.restore else {
            let status =
                KafkaTopicStatus { restore: None, inherited_config: Vec::new(), ..self.status.clone() };
            return RestorePlan { status, action: RestoreAction::Continue(None) };
        };

        let action = if let Some(denial) = self.restore_denial(restore, facts.grants) {
            RestoreAction::Wait(denial)
        } else if facts.restore.is_some() {
            let message = format!(
                "waiting for another restore of the topic '{}', which 'ottla backups status' shows",
                self.topic_name()
            );
            RestoreAction::Wait(Verdict::reconciling(Reason::Restoring, message))
        } else {
            RestoreAction::Request(TopicRestore::clone(restore))
        };
        let pending = TopicRestoreStatus { phase: "Pending".to_owned(), ..TopicRestoreStatus::default() };
        self.with_restore(pending, action)
    }

    fn plan_running(&self, own: &LiveRestore, facts: RestoreFacts<'_>) -> RestorePlan {
        // The brokers learn of the end one after another.
        if own.status.is_complete() || facts.topic.is_some() {
            let verdict =
                Verdict::reconciling(Reason::Restoring, "waiting for all brokers to list the restored topic");
            return self.keeping_status(RestoreAction::Wait(verdict));
        }

        let is_desired = self.spec.restore.as_ref().is_some_and(|restore| {
            requester(facts.uid, restore) == own.requester
                && self.restore_denial(restore, facts.grants).is_none()
        });
        if self.is_deleting || !is_desired {
            return self.keeping_status(RestoreAction::Cancel);
        }

        let verdict = match &own.fault {
            Some((reason, message)) => fault_verdict(reason, message),
            None => {
                let message =
                    format!("the restore is in phase {}; status.restore has its progress", own.status.phase);
                Verdict::reconciling(Reason::Restoring, message)
            }
        };
        self.with_restore(own.status.clone(), RestoreAction::Wait(verdict))
    }

    fn plan_complete(&self, own: &LiveRestore, live: &LiveTopic) -> RestorePlan {
        let mut status =
            KafkaTopicStatus { restore: Some(Box::new(own.status.clone())), ..self.status.clone() };
        if status.topic_id.as_ref() == Some(&live.id) {
            return RestorePlan { status, action: RestoreAction::Continue(None) };
        }

        status.topic_id = Some(live.id.clone());
        status.applied_generation = None;
        status.inherited_config = self.unnamed_keys(live);

        let event = ResourceEvent {
            is_warning: own.status.warning.is_some(),
            reason: Reason::RestoreComplete,
            note: format!("topic '{}' {}", self.topic_name(), describe(&own.status)),
        };
        RestorePlan { status, action: RestoreAction::Continue(Some(event)) }
    }

    /// The plan for a topic that this resource is not known to have restored.
    fn plan_existing(&self, live: &LiveTopic, facts: RestoreFacts<'_>) -> RestorePlan {
        let mut status = self.status.clone();
        status.restore.take_if(|restore| !restore.is_complete());

        if status.topic_id.as_ref() == Some(&live.id) {
            return RestorePlan { status, action: RestoreAction::Continue(None) };
        }

        let is_of_topic = |owner: &&Ownership| owner.topic_id.as_ref() == Some(&live.id);
        let former = facts.inheritance.ownership(self).filter(is_of_topic);
        status.inherited_config = if let Some(former) = former {
            former.inherited_config.clone()
        } else if self.is_blocked_by(live, facts) {
            return self.keeping_status(RestoreAction::Release(Some(self.name_in_use())));
        } else if let Some(other) = facts.inheritance.other_owner(self).filter(is_of_topic) {
            // A point of 0.4.0 has the keys only in the entry of their owner.
            other.inherited_config.clone()
        } else if self.spec.restore.is_some() || facts.restore.is_some() {
            self.unnamed_keys(live)
        } else {
            Vec::new()
        };
        status.restore = None;
        RestorePlan { status, action: RestoreAction::Continue(None) }
    }

    /// Whether an unknown topic has the name that the restore needs. It is probably an empty one that a producer has
    /// created, so not even `adopt` takes it for the restored topic.
    fn is_blocked_by(&self, live: &LiveTopic, facts: RestoreFacts<'_>) -> bool {
        if self.spec.restore.is_none() {
            return self.is_restoring() && self.has_finalizer && !self.spec.adopt;
        }

        let is_owner = self.has_finalizer && !self.is_restoring();
        let is_restored_or_copied = facts.restore.is_some() || live.copy_of.is_some();
        if is_restored_or_copied {
            !is_owner && !self.spec.adopt
        } else {
            !is_owner || self.status.topic_id.is_some()
        }
    }

    fn name_in_use(&self) -> Verdict {
        let message = format!(
            "Kafka has a topic '{}' that this resource did not restore, and a restore never overwrites a topic: delete \
             that topic, or restore under another name; to keep it, replace spec.restore with adopt: true",
            self.topic_name()
        );
        Verdict::stalled(Reason::TopicExists, message)
    }

    /// Why the cluster does not allow the restore. [`Self::denial`] has checked the name of the new topic.
    pub fn restore_denial(&self, restore: &TopicRestore, grants: &Grants) -> Option<Verdict> {
        if !self.is_foreign() {
            return None;
        }

        let place =
            format!("this namespace's grant in spec.userNamespaces of KafkaCluster '{}'", self.spec.cluster);
        let mut grants = grants.user_namespaces.iter();
        let Some(grant) = grants.find(|grant| grant.namespace == self.namespace && grant.allow_restores)
        else {
            let message = format!("spec.restore needs allowRestores: true in {place}");
            return Some(Verdict::stalled(Reason::NotGranted, message));
        };

        let source = restore.topic.iter().map(|name| ("topic", name));
        let groups = restore.groups.iter().map(|name| ("groups", name));
        let (field, name) = source.chain(groups).find(|(_, name)| !has_prefix(name, &grant.prefixes))?;
        let message = format!(
            "spec.restore.{field}: '{name}' is outside {place}: use a name that starts with {}",
            quoted(&grant.prefixes)
        );
        Some(Verdict::stalled(Reason::NotGranted, message))
    }

    /// Adds to the verdict on a ready topic what its restore has done.
    pub fn explain_restore(&self, verdict: &mut Verdict) {
        if let Some(restore) = &self.status.restore {
            verdict.message += &format!("; it {}", describe(restore));
        } else if self.spec.restore.is_some() {
            verdict.message += "; spec.restore has no effect while the topic exists";
        }

        let inherited: Vec<&str> = self.inherited_keys().collect();
        if !inherited.is_empty() {
            let origin = if self.status.restore.is_some() {
                "restored configs"
            } else if self.status.inherited_from_link.is_some() {
                "configs from a mirror link"
            } else {
                "inherited configs"
            };
            verdict.message +=
                &format!("; it keeps these {origin} until spec.config sets them: {}", inherited.join(", "));
        }
    }

    fn unnamed_keys(&self, live: &LiveTopic) -> Vec<String> {
        live.topic.configs.keys().filter(|key| !self.spec.config.contains_key(*key)).cloned().collect()
    }

    fn keeping_status(&self, action: RestoreAction) -> RestorePlan {
        RestorePlan { status: self.status.clone(), action }
    }

    fn with_restore(&self, restore: TopicRestoreStatus, action: RestoreAction) -> RestorePlan {
        let status = KafkaTopicStatus { restore: Some(Box::new(restore)), ..self.status.clone() };
        RestorePlan { status, action }
    }
}

/// The result of a complete restore, as the predicate of a sentence about its topic.
pub fn describe(restore: &TopicRestoreStatus) -> String {
    let mut text = "was restored".to_owned();
    if let Some(point) = &restore.point {
        text += &format!(" from recovery point {point}");
    }
    if let Some(until) = &restore.until {
        text += &format!(" until {until}");
    }
    if let Some(warning) = &restore.warning {
        text += &format!(", but {warning}");
    }
    text
}

#[cfg(test)]
mod tests;
