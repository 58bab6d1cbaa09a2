//! The updates of a resource that the API server refuses, decided without one.
//!
//! As on the API server, both sides have their defaults, and pools correlate by name. Most fields become immutable only
//! once the status shows that they have taken effect.

use serde_json::Value;

use crate::rule::Change;
use crate::{
    AnyResource, Violation, kafka_cluster, kafka_connect, kafka_connector, kafka_external_cluster,
    kafka_group, kafka_mirror_link, kafka_schema, kafka_topic, kafka_user,
};

impl AnyResource {
    /// Why this resource cannot replace `old`, assuming that the operator has reconciled `old`.
    pub fn transition_violations(&self, old: &AnyResource) -> Vec<Violation> {
        self.transition_violations_with_status(old, None)
    }

    /// Like [`Self::transition_violations`], but assumes nothing if the stored `status` of `old` is given.
    pub fn transition_violations_with_status(
        &self,
        old: &AnyResource,
        status: Option<&Value>,
    ) -> Vec<Violation> {
        match (old, self) {
            (Self::KafkaCluster(old), Self::KafkaCluster(new)) => {
                kafka_cluster::transition_violations(&Change { old, new, status })
            }
            (Self::KafkaExternalCluster(old), Self::KafkaExternalCluster(new)) => {
                let spec = Change { old: &old.spec, new: &new.spec, status };
                spec.violations(kafka_external_cluster::CHANGES, "spec")
            }
            (Self::KafkaTopic(old), Self::KafkaTopic(new)) => {
                Change { old, new, status }.violations(kafka_topic::TOPIC_CHANGES, "")
            }
            (Self::KafkaUser(old), Self::KafkaUser(new)) => {
                Change { old, new, status }.violations(kafka_user::USER_CHANGES, "")
            }
            (Self::KafkaGroup(old), Self::KafkaGroup(new)) => {
                Change { old, new, status }.violations(kafka_group::CHANGES, "")
            }
            (Self::KafkaSchema(old), Self::KafkaSchema(new)) => {
                Change { old, new, status }.violations(kafka_schema::CHANGES, "")
            }
            (Self::KafkaConnect(old), Self::KafkaConnect(new)) => {
                Change { old: &**old, new: &**new, status }.violations(kafka_connect::CHANGES, "")
            }
            (Self::KafkaConnector(old), Self::KafkaConnector(new)) => {
                Change { old, new, status }.violations(kafka_connector::CHANGES, "")
            }
            (Self::KafkaMirrorLink(old), Self::KafkaMirrorLink(new)) => {
                let spec = Change { old: &old.spec, new: &new.spec, status };
                spec.violations(kafka_mirror_link::SPEC_CHANGES, "spec")
            }
            _ => vec![Violation::new("kind", "a resource cannot change its kind: create another resource")],
        }
    }
}
