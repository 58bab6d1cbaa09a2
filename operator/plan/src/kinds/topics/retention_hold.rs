//! Shows on a `KafkaTopic` that a restore holds its topic's retention.
//!
//! A held topic stays `Ready`. Clients can use it, and a rebuild from Git holds nearly every topic, so Flux and Argo CD would
//! otherwise never deploy the applications that wait for them. The reason of `Ready`, a condition and an event say that the
//! topic grows.

use api::{Condition, KafkaTopicStatus, RetentionHoldStatus};

use super::ManagedTopic;
use crate::Reason;
use crate::objects::conditions::condition;
use crate::objects::verdict::{ResourceEvent, Verdict};

/// The type of the condition that a held topic has.
const CONDITION: &str = "RetentionHeld";

impl ManagedTopic {
    /// Whether the status says that the topic's retention is held.
    pub fn is_retention_held(&self) -> bool {
        let is_held_by_restore = self.status.restore.as_ref().is_some_and(|restore| restore.retention_held);
        self.status.retention_hold.is_some() || is_held_by_restore
    }

    /// The status with the hold that the brokers report, and the event if that hold is new.
    pub fn with_retention_hold(
        &self,
        hold: Option<RetentionHoldStatus>,
    ) -> (KafkaTopicStatus, Option<ResourceEvent>) {
        let new = hold.as_ref().filter(|_| self.status.retention_hold.is_none());
        let event = new.map(|hold| ResourceEvent {
            is_warning: true,
            reason: Reason::RetentionHeld,
            note: self.describe_hold(hold),
        });
        (KafkaTopicStatus { retention_hold: hold.map(Box::new), ..self.status.clone() }, event)
    }

    /// Adds the hold to the verdict on a ready topic. A more specific reason stays.
    pub fn explain_retention_hold(&self, verdict: &mut Verdict) {
        if self.status.retention_hold.is_none() {
            return;
        }

        verdict.message += &format!("; its retention does not apply: see the condition {CONDITION}");
        if verdict.reason == Reason::Ready {
            verdict.reason = Reason::RetentionHeld;
        }
    }

    /// `None` unless the status has a hold. `now` is in RFC 3339.
    pub(super) fn retention_hold_condition(&self, now: &str) -> Option<Condition> {
        let message = self.describe_hold(self.status.retention_hold.as_ref()?);
        let reason = Reason::RetentionHeld.as_str();
        Some(condition(
            &self.status.conditions,
            CONDITION,
            /* status */ true,
            reason,
            &message,
            self.generation,
            now,
        ))
    }

    fn describe_hold(&self, hold: &RetentionHoldStatus) -> String {
        let topic = self.topic_name();
        let held = format!(
            "the retention of topic '{topic}' is held, because it would delete restored records at once"
        );
        match &hold.until {
            Some(until) => format!(
                "{held}; the topic grows until {until}, when those records are deleted: to keep them, raise its retention"
            ),
            None => format!(
                "{held}; the topic grows without a limit: to keep those records, raise its retention; to let them expire, \
                 run 'ottla backups release {topic}', or set spec.remoteStorage.retentionHoldSeconds of KafkaCluster '{}'",
                self.spec.cluster
            ),
        }
    }
}
