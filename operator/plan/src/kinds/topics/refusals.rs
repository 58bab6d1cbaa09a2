//! The two refusals of a cluster's topic policies that the operator anticipates.
//!
//! The brokers decide all others. A deletion is checked here so that it needs no broker, and a new replication factor
//! because a refused reassignment would hold up those of the whole cluster.

use api::{DeletionPolicy, Violation};
use security::topic_policy::{Policies, Rule, Topic, refusal};

use super::{Change, ManagedTopic};

impl ManagedTopic {
    /// Why the topic of this deleted resource stays although its `deletionPolicy` would delete it.
    pub fn deletion_refusal(&self, policies: &Policies) -> Option<String> {
        let deletes =
            self.is_deleting && self.has_finalizer && self.spec.deletion_policy != DeletionPolicy::Retain;

        // An unfinished restore is cancelled instead.
        if !deletes || self.is_restoring() {
            return None;
        }
        refusal(&policies.check_deletion(self.topic_name()))
    }

    /// Why the brokers would refuse a change, if it is one of the replication factor.
    pub fn resize_refusal(&self, change: &Change, policies: &Policies) -> Option<Violation> {
        let Change::Resize { from, to } = *change else { return None };
        let with_replicas = |count: i16| Topic::new(self.topic_name(), /* partitions */ 1, count.into());

        // During a change the partitions differ, and the status has the factor that it began with.
        let began_with = self.status.replicas.filter(|count| *count != to);
        let before = from.or(began_with).map(with_replicas);

        let mut violations = policies.check(before.as_ref(), &with_replicas(to), &policies.totals([]));
        violations.retain(|violation| violation.rule == Rule::Replicas);
        Some(Violation { path: "spec.replicas".to_owned(), message: refusal(&violations)? })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::rules::policies::from_spec;

    fn policies(policy: &Value) -> Result<Policies, Violation> {
        let spec = json!({"pools": [], "listeners": [], "topicPolicies": [policy]});
        from_spec(&serde_json::from_value(spec).unwrap())
    }

    fn topic() -> ManagedTopic {
        let manifest = "{apiVersion: v, kind: k, metadata: {name: orders}, spec: {cluster: demo, deletionPolicy: Delete}}";
        ManagedTopic::declared(&api::from_yaml(manifest).unwrap())
    }

    #[test]
    fn a_replication_factor_may_only_approach_the_allowed_range() {
        let policies =
            policies(&json!({"name": "a", "replicas": {"min": 3}, "namePattern": "other"})).unwrap();
        let mut topic = topic();
        topic.status.replicas = Some(1);
        let is_refused = |from, to| topic.resize_refusal(&Change::Resize { from, to }, &policies).is_some();

        assert!(is_refused(Some(3), 2));
        assert!(!is_refused(Some(1), 2));
        assert!(!is_refused(None, 2), "a change that has begun continues");
        assert!(is_refused(None, 1), "and cannot be reverted");
    }

    #[test]
    fn only_a_denying_policy_keeps_the_topic_of_a_deleted_resource() {
        let [deny, warn] = ["Deny", "Warn"]
            .map(|action| policies(&json!({"name": "a", "action": action, "allowDeletion": false})).unwrap());
        let deleted = ManagedTopic { is_deleting: true, ..topic() };

        assert!(deleted.deletion_refusal(&deny).unwrap().contains("policy 'a'"));
        assert_eq!(deleted.deletion_refusal(&warn), None);
        assert_eq!(topic().deletion_refusal(&deny), None);
    }
}
