//! Which `KafkaUser` owns a principal, what to do about a resource before any request to Kafka, and its status.

use api::{Condition, KafkaUserSpec, KafkaUserStatus, PrincipalType};
use security::Principal;

use crate::Reason;
use crate::objects::verdict::{Approach, Verdict};
use crate::rules::grants::Grants;
use crate::rules::managed::{ClusterAvailability, Managed, ManagedSpec, ManagedStatus};

/// The finalizer of a resource that owns a principal.
pub const FINALIZER: &str = "ottla.dev/user";

/// On a `KafkaUser`: a new value requests a new password or certificate. On its Secret: the last value.
pub const RENEW_CREDENTIALS: &str = "ottla.dev/renew-credentials";

/// A `KafkaUser` resource.
pub type ManagedUser = Managed<KafkaUserSpec, KafkaUserStatus>;

impl ManagedSpec for KafkaUserSpec {
    fn cluster(&self) -> &str {
        &self.cluster
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.cluster_namespace.as_deref()
    }
}

impl ManagedStatus for KafkaUserStatus {
    fn observed_generation(&self) -> i64 {
        self.observed_generation
    }

    fn conditions(&self) -> &[Condition] {
        &self.conditions
    }

    fn external_cluster(&self) -> Option<&api::ExternalBinding> {
        self.external_cluster.as_deref()
    }
}

/// The principal that a status or a spec names. The name alone does not tell, because a user may be called `Group:x`.
pub fn typed_principal(name: &str, principal_type: Option<PrincipalType>) -> Principal {
    match name.strip_prefix("Group:") {
        Some(group) if principal_type == Some(PrincipalType::Group) => Principal::group(group),
        _ => Principal::user(name),
    }
}

impl ManagedUser {
    /// The principal, without `User:`, and a group with `Group:`. The CRD keeps the spec from naming another one than the status.
    pub fn principal_name(&self) -> String {
        self.status.username.clone().unwrap_or_else(|| self.spec.principal_in(&self.namespace, &self.name))
    }

    /// The principal with its type, as ACLs name it.
    pub fn principal(&self) -> Principal {
        let is_claimed = self.status.username.is_some();
        let principal_type = if is_claimed { self.status.principal_type } else { self.spec.principal_type };
        typed_principal(&self.principal_name(), principal_type)
    }

    /// The principal that the spec names, which differs from the owned one only after a change that the CRD refuses.
    pub(super) fn declared_principal(&self) -> Principal {
        typed_principal(&self.spec.principal_in(&self.namespace, &self.name), self.spec.principal_type)
    }

    /// The status with which the resource owns its principal, and nothing of it yet.
    pub fn claim(&self) -> KafkaUserStatus {
        KafkaUserStatus {
            username: Some(self.principal_name()),
            principal_type: self.principal().is_group().then_some(PrincipalType::Group),
            ..self.status.clone()
        }
    }

    /// The field with which the resource chooses its principal.
    pub fn name_field(&self) -> &'static str {
        if self.spec.service_account_name().is_some() {
            "spec.authentication.serviceAccountName"
        } else {
            "spec.userName"
        }
    }

    /// The namespace whose team controls the user, unless that is the cluster's. For a link's user it is the link's.
    pub fn tenant(&self) -> Option<&str> {
        if self.is_foreign() {
            return Some(&self.namespace);
        }
        crate::rules::link_users::link_namespace(&self.name).filter(|namespace| *namespace != self.namespace)
    }

    /// Whether the resource owns its principal.
    pub fn is_owner(&self) -> bool {
        self.status.username.is_some() && (self.has_finalizer || !self.is_deleting)
    }

    /// Of several resources for one principal, the smallest comes first.
    pub fn precedence(&self) -> (bool, bool, i64, &str, &str) {
        (!self.is_owner(), self.is_foreign(), self.created_at, &self.namespace, &self.name)
    }

    /// The first step. `rivals` are the cluster's other resources for the same principal; only an owner blocks.
    /// A resource that is denied yields to any other owner.
    pub fn approach(
        &self,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&ManagedUser],
    ) -> Approach {
        let owners = rivals
            .iter()
            .filter(|rival| rival.is_owner() && (denial.is_some() || rival.precedence() < self.precedence()));
        let owner = owners.min_by_key(|rival| rival.precedence());
        let must_delete = self.is_owner() && owner.is_none();
        let name = &self.spec.cluster;

        if self.is_deleting {
            // A restore of Kubernetes' objects keeps the finalizer and drops the status. Only Kafka can tell whether
            // such a resource has a principal: see `claim_for_deletion`.
            let may_be_restored = !self.is_owner() && owner.is_none() && denial.is_none();
            return match cluster {
                _ if !self.has_finalizer => Approach::Skip,
                _ if !must_delete && !may_be_restored => Approach::Release("it owns no principal".to_owned()),
                ClusterAvailability::Unknown => Approach::Skip,
                ClusterAvailability::Missing => {
                    Approach::Release(format!("there is no KafkaCluster '{name}'"))
                }
                ClusterAvailability::Deleting => {
                    Approach::Release(format!("KafkaCluster '{name}' is being deleted"))
                }
                ClusterAvailability::Reachable => Approach::Delete,
                ClusterAvailability::Stopped => Approach::Report(self.stopped()),
                ClusterAvailability::Unreachable => Approach::Report(Verdict::reconciling(
                    Reason::ClusterNotReady,
                    format!(
                        "the user is deleted once the brokers of {} '{name}' respond",
                        self.cluster_kind()
                    ),
                )),
            };
        }

        match (denial, owner) {
            (Some(_), _) if must_delete && cluster == ClusterAvailability::Reachable => Approach::Delete,
            (Some(denial), _) => Approach::Report(denial),
            (None, Some(owner)) => Approach::Report(self.taken_by(owner)),
            (None, None) => self.approach_cluster(cluster),
        }
    }

    /// Whether the resource would adopt a principal that a resource in `namespace` may own. A deletion never waits,
    /// because it revokes only the resource's own access.
    pub fn needs_namespace(&self, namespace: &str, grants: &Grants) -> bool {
        let is_granted = grants.prefixes(namespace).is_some() || namespace == self.cluster_namespace();
        self.spec.adopt && !self.is_owner() && is_granted
    }

    /// The verdict on a user whose brokers lack a request that users need. `error` names it.
    pub fn image_too_old(&self, error: &str) -> Verdict {
        let message = format!(
            "the image of KafkaCluster '{}' is too old for users: set its spec.image to a newer image ({error})",
            self.spec.cluster
        );
        Verdict::stalled(Reason::ImageTooOld, message)
    }

    /// The verdict on a resource whose principal `owner` owns.
    pub fn taken_by(&self, owner: &ManagedUser) -> Verdict {
        let field = self.name_field();
        let message = format!(
            "KafkaUser '{}' already owns the principal {}: set another {field}, or change that resource instead",
            self.name_of(owner),
            owner.principal()
        );
        Verdict::stalled(Reason::UserTaken, message)
    }

    /// The status that reports `verdict`, with the other fields of `record`. `now` is in RFC 3339.
    pub fn status(&self, verdict: &Verdict, record: Option<&KafkaUserStatus>, now: &str) -> KafkaUserStatus {
        KafkaUserStatus {
            observed_generation: self.generation,
            conditions: verdict.conditions(&self.status.conditions, self.generation, now),
            external_cluster: self.status.external_cluster.clone(),
            ..record.unwrap_or(&self.status).clone()
        }
    }
}
