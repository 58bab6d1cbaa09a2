//! A user that leaves with its cluster, as when one commit prunes both, and may return with it.
//!
//! Deleting a user and applying it again is also the cure for a leaked password, so a deleted user gets new credentials.
//! The exception is a user that both left and returned with its cluster, where the deletion was not about the user. Its
//! Secret outlives the resource, and its certificates are refused only until it returns. In any doubt it gets new ones.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::{Value, json};

use super::ManagedUser;
use crate::Reason;
use crate::objects::labels::MANAGED_BY;
use crate::objects::object::{ObjectExt, volume_reference};
use crate::objects::secret::Secret;
use crate::objects::verdict::Verdict;

/// On the Secret of a user that has left with its cluster: when the user was deleted.
pub const LEFT_WITH_CLUSTER: &str = "ottla.dev/left-with-cluster";

/// The longest pause between two deletions of one prune.
pub const PRUNE_PAUSE_MAX: SignedDuration = SignedDuration::from_secs(3);
/// How soon the operator must have seen a deletion, to know what else was deleted at that time.
const NOTICE_MAX: SignedDuration = SignedDuration::from_secs(60);
/// How long after its cluster a user may be created, and still return with it.
const RETURN_MAX: SignedDuration = SignedDuration::from_secs(60);

impl ManagedUser {
    /// Whether the deleted resource has credentials that would return with its cluster.
    pub fn may_leave_with_cluster(&self) -> bool {
        // No resource has the name of a link's user again, so that has no entry in the backup either.
        let may_return = self.backup_entry().is_some() && self.status.external_cluster.is_none();
        let has_credentials = self.has_generated_credentials() && self.status.secret.is_some();
        self.is_deleting && self.is_owner() && may_return && has_credentials
    }

    /// Whether the resource was deleted together with its cluster, which is now gone.
    pub fn has_left_with_cluster(&self, deleted_at: Timestamp, now: Timestamp) -> bool {
        // A user is no longer ready once its cluster is gone, so this tells whether it has outlived the cluster.
        let unready = self.status.conditions.iter().find(|it| it.kind == "Ready" && it.status != "True");
        let was_ready = unready.is_none_or(|unready| {
            let since = unready.last_transition_time.parse::<Timestamp>();
            since.is_ok_and(|since| deleted_at.duration_since(since) <= PRUNE_PAUSE_MAX)
        });

        self.may_leave_with_cluster() && was_ready && now.duration_since(deleted_at).abs() <= NOTICE_MAX
    }

    /// Whether the resource was applied together with a cluster that was created at this time, or before it.
    pub fn has_returned_with_cluster(&self, cluster_created_at: Timestamp) -> bool {
        self.created_at <= cluster_created_at.as_second() + RETURN_MAX.as_secs()
    }

    /// The verdict on a user that has lost its access, while the prune may still reach its cluster.
    pub fn awaits_end_of_prune(&self) -> Verdict {
        let fate = if self.is_retained() { "kept" } else { "deleted" };
        let message = format!(
            "the credentials, ACLs and quotas of {} are {fate}; its Secret is deleted in a few seconds, unless \
             KafkaCluster '{}' is deleted too",
            self.principal(),
            self.spec.cluster
        );
        Verdict::reconciling(Reason::DeletionDelayed, message)
    }

    /// The merge patch that lets the user's Secret outlive the resource, for as long as one of its cluster's `pvcs` exists.
    pub fn departure_patch(
        &self,
        live: &Secret,
        pvcs: &[PersistentVolumeClaim],
        deleted_at: Timestamp,
    ) -> Value {
        // An owner must be in the namespace of its dependent.
        let owners = pvcs.iter().filter(|pvc| !self.is_foreign() && !pvc.is_terminating());
        json!({"metadata": {
            "resourceVersion": live.version,
            "annotations": {LEFT_WITH_CLUSTER: deleted_at.to_string()},
            "ownerReferences": Vec::from_iter(owners.map(volume_reference)),
        }})
    }
}

impl Secret {
    /// Whether this is the Secret of a user that has left with its cluster.
    pub fn has_left_with_cluster(&self) -> bool {
        let is_generated = self.labels.get(MANAGED_BY.0).is_some_and(|manager| manager == MANAGED_BY.1);
        is_generated && self.annotations.contains_key(LEFT_WITH_CLUSTER)
    }

    /// The serial number of the client certificate in it.
    pub fn certificate_serial(&self) -> Option<String> {
        let pem = self.text(super::secret::USER_CERTIFICATE)?;
        Some(crate::objects::pki::CertificateInfo::parse(pem).ok()?.serial)
    }
}
