//! Which resource may change or delete a subject.

use api::DeletionPolicy;

use super::ManagedSchema;
use crate::Reason;
use crate::objects::verdict::{Approach, Verdict};
use crate::rules::grants::{Grants, has_prefix, quoted};
use crate::rules::managed::ClusterAvailability;

/// Whether a grant covers a subject. `shop-value` belongs to the topic `shop`, which the prefix `shop-` does not cover.
fn is_granted(subject: &str, prefixes: &[String]) -> bool {
    has_prefix(subject.strip_suffix("-value").or(subject.strip_suffix("-key")).unwrap_or(subject), prefixes)
}

impl ManagedSchema {
    /// Why the cluster does not allow this resource to own its subject, if it does not.
    pub fn denial(&self, grants: &Grants) -> Option<Verdict> {
        self.denial_in(&self.namespace, "spec.subject", self.subject(), grants)
    }

    /// Why the cluster does not allow one of its references. A schema shows its readers what it refers to.
    pub fn reference_denial(&self, grants: &Grants) -> Option<Verdict> {
        self.referenced_subjects().iter().enumerate().find_map(|(index, subject)| {
            self.denial_in(&self.namespace, &format!("spec.references[{index}].subject"), subject, grants)
        })
    }

    fn denial_in(&self, namespace: &str, field: &str, subject: &str, grants: &Grants) -> Option<Verdict> {
        let kind = grants.kind();
        let cluster = &self.spec.cluster;
        let message = match grants.prefixes(namespace) {
            _ if namespace == self.cluster_namespace() => return None,
            Some(prefixes) if is_granted(subject, prefixes) => return None,
            Some(prefixes) => format!(
                "{field}: '{subject}' is outside this namespace's grant in spec.userNamespaces of {kind} \
                 '{cluster}': use a subject that, without '-key' or '-value', starts with {}",
                quoted(prefixes)
            ),
            None if grants.topic_namespaces.iter().any(|it| it == "*" || it == namespace) => return None,
            None => format!(
                "{kind} '{cluster}' in {} accepts no schemas from this namespace: add it to \
                 spec.topicNamespaces there",
                self.cluster_location()
            ),
        };
        Some(Verdict::stalled(Reason::NotGranted, message))
    }

    /// Whether the resource would delete or claim a subject that a resource in `namespace` may declare too.
    pub fn needs_namespace(&self, namespace: &str, grants: &Grants) -> bool {
        (self.is_deleting || self.status.id.is_none())
            && self.denial_in(namespace, "spec.subject", self.subject(), grants).is_none()
    }

    /// Whether the resource needs its finalizer once its schema is registered.
    pub fn deletes_subject(&self) -> bool {
        self.spec.deletion_policy == DeletionPolicy::Delete
    }

    /// The first step. `rivals` are the cluster's other resources with the same subject. It belongs to the one that has
    /// registered its schema, or else to the oldest.
    pub fn approach(
        &self,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&Self],
    ) -> Approach {
        let first = rivals.iter().filter(|rival| !rival.is_deleting).min_by_key(|rival| rival.precedence());
        if self.is_deleting {
            return self.approach_deletion(cluster, denial.is_some(), first.is_some());
        }

        let taken = first.filter(|rival| rival.precedence() < self.precedence()).map(|rival| {
            let message = format!(
                "KafkaSchema '{}' already claims the subject '{}': change that resource instead, or delete it",
                self.name_of(rival),
                self.subject()
            );
            Verdict::stalled(Reason::SubjectTaken, message)
        });
        denial.or(taken).map_or_else(|| self.approach_cluster(cluster), Approach::Report)
    }

    fn approach_deletion(
        &self,
        cluster: ClusterAvailability,
        is_denied: bool,
        has_successor: bool,
    ) -> Approach {
        let release = |why: &str| Approach::Release(why.to_owned());
        match cluster {
            _ if !self.has_finalizer => Approach::Skip,
            _ if !self.deletes_subject() => release("spec.deletionPolicy is Retain"),
            _ if self.status.id.is_none() => release("it has registered no schema"),
            ClusterAvailability::Unknown => Approach::Skip,
            _ if is_denied => release("the cluster does not accept this subject from this namespace"),
            ClusterAvailability::Missing | ClusterAvailability::Deleting => release("its cluster is deleted"),
            _ if has_successor => release("another KafkaSchema declares the same subject"),
            ClusterAvailability::Reachable => Approach::Delete,
            ClusterAvailability::Stopped => Approach::Report(self.stopped()),
            ClusterAvailability::Unreachable => Approach::Report(Verdict::reconciling(
                Reason::ClusterNotReady,
                format!(
                    "the subject will be deleted once the brokers of {} '{}' respond",
                    self.cluster_kind(),
                    self.spec.cluster
                ),
            )),
        }
    }

    /// The verdict on a deleted resource whose subject is kept until `due`. A GitOps tool may be about to delete its
    /// cluster too, or to create it under another name.
    pub fn deletion_delayed(&self, due: jiff::Timestamp) -> Verdict {
        let message = format!(
            "the subject '{}' will be deleted at {due}; to keep it, set spec.deletionPolicy to Retain",
            self.subject()
        );
        Verdict::reconciling(Reason::DeletionDelayed, message)
    }

    /// Of several resources for one subject, the smallest comes first.
    fn precedence(&self) -> (bool, i64, &str, &str) {
        (self.status.id.is_none(), self.created_at, &self.namespace, &self.name)
    }
}
