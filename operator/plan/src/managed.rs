//! What the kinds that belong to a cluster have in common: metadata, the availability of their cluster,
//! namespace grants and verdicts.

use api::{ClusterState, Condition, KafkaClusterSpec, MirrorNamespace, Role, UserNamespace, Violation};

use crate::Health;
use crate::Reason;

/// A resource that belongs to a cluster, with the metadata that planning needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Managed<Spec, Status> {
    /// The resource's namespace.
    pub namespace: String,
    /// The resource's name.
    pub name: String,
    /// When it was created, in seconds since 1970.
    pub created_at: i64,
    /// `metadata.generation`.
    pub generation: i64,
    /// Whether it has a `deletionTimestamp`.
    pub is_deleting: bool,
    /// Whether it has the finalizer of its kind.
    pub has_finalizer: bool,
    /// The value of its kind's annotation for requesting an action.
    pub request: Option<String>,
    /// The desired state.
    pub spec: Spec,
    /// The last status that was written.
    pub status: Status,
}

impl<Spec: Clone, Status: Default> Managed<Spec, Status> {
    /// A resource of a manifest, as the operator sees it when it is new.
    pub fn declared(resource: &api::Resource<Spec>) -> Self {
        Self {
            namespace: resource.metadata.namespace.clone().unwrap_or_default(),
            name: resource.metadata.name.clone(),
            created_at: 0,
            generation: 1,
            is_deleting: false,
            has_finalizer: true,
            request: None,
            spec: resource.spec.clone(),
            status: Status::default(),
        }
    }
}

/// The fields that every spec has.
pub trait ManagedSpec {
    /// `spec.cluster`.
    fn cluster(&self) -> &str;
    /// `spec.clusterNamespace`.
    fn cluster_namespace(&self) -> Option<&str>;
}

/// The fields that every status has.
pub trait ManagedStatus {
    /// `status.observedGeneration`.
    fn observed_generation(&self) -> i64;
    /// `status.conditions`.
    fn conditions(&self) -> &[Condition];
    /// `status.externalCluster`, if the kind has that field.
    fn external_cluster(&self) -> Option<&api::ExternalBinding> {
        None
    }
}

/// The state of a resource's cluster, as far as it is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterAvailability {
    /// The clusters have not been listed yet.
    Unknown,
    /// There is none of that name.
    Missing,
    /// It is being deleted, alone or with its namespace.
    Deleting,
    /// Its brokers cannot be reached.
    Unreachable,
    /// Its brokers cannot be reached, and `spec.state` is `Stopped`.
    Stopped,
    /// Its brokers can be reached.
    Reachable,
}

/// Which resources a cluster's spec accepts, and from which namespaces.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grants {
    /// Set if the cluster is a `KafkaExternalCluster`.
    pub external: Option<crate::external::External>,
    /// Whether `spec.state` is `Stopped`.
    pub is_stopped: bool,
    /// The number of brokers in the spec, which limits the replicas of a topic.
    pub broker_count: usize,
    /// What the objects of its users and workers inherit.
    pub workloads: crate::workload::Settings,
    /// Whether the schema registry is enabled.
    pub has_registry: bool,
    /// Whether topics can be tiered.
    pub tiering: crate::topics::Tiering,
    /// What its backup and restore mean for the resources.
    pub recovery: crate::recovery::Recovery,
    /// The topic policies.
    pub policies: crate::topics::policies::ClusterPolicies,
    /// The namespaces that may have topics; `*` stands for all.
    pub topic_namespaces: Vec<String>,
    /// The namespaces that may have users and topics with certain prefixes.
    pub user_namespaces: Vec<UserNamespace>,
    /// The namespaces whose links may use the cluster.
    pub mirror_namespaces: Vec<MirrorNamespace>,
    /// The names of the super users, without `User:`.
    pub super_users: Vec<String>,
    /// Whether a user in the cluster's namespace may have one of those names. No other user may.
    pub allows_super_user_resources: bool,
    /// Whether a listener is for ServiceAccounts, which reserves their names.
    pub accepts_service_accounts: bool,
}

impl From<&KafkaClusterSpec> for Grants {
    fn from(spec: &KafkaClusterSpec) -> Self {
        let super_users =
            spec.authorization.iter().flat_map(|authorization| authorization.super_user_names());
        let broker_pools = spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Broker));
        Self {
            external: None,
            is_stopped: spec.state == ClusterState::Stopped,
            broker_count: broker_pools.map(|pool| pool.replicas as usize).sum(),
            workloads: crate::workload::Settings::for_cluster(spec),
            has_registry: spec.enabled_registry().is_some(),
            tiering: crate::topics::Tiering::from_spec(spec, None),
            recovery: crate::recovery::Recovery::default(),
            policies: spec.into(),
            topic_namespaces: spec.topic_namespaces.clone(),
            user_namespaces: spec.user_namespaces.clone(),
            mirror_namespaces: spec.mirror_namespaces.clone(),
            super_users: super_users.map(str::to_owned).collect(),
            accepts_service_accounts: spec.accepts_service_accounts(),
            allows_super_user_resources: spec
                .authorization
                .as_ref()
                .is_some_and(|authorization| authorization.allow_super_user_resources == Some(true)),
        }
    }
}

impl Grants {
    /// The kind of the cluster, for messages.
    pub fn kind(&self) -> &'static str {
        if self.external.is_some() { crate::external::KIND } else { "KafkaCluster" }
    }

    /// Whether another namespace than the cluster's may have resources of any kind.
    pub fn includes(&self, namespace: &str) -> bool {
        let has_topics = self.topic_namespaces.iter().any(|granted| granted == "*" || granted == namespace);
        has_topics || self.prefixes(namespace).is_some() || self.mirror_grant(namespace).is_some()
    }

    /// The prefixes of a namespace in `userNamespaces`.
    pub(crate) fn prefixes(&self, namespace: &str) -> Option<&[String]> {
        let grant = self.user_namespaces.iter().find(|grant| grant.namespace == namespace)?;
        Some(&grant.prefixes)
    }

    /// The entry of a namespace in `mirrorNamespaces`.
    pub(crate) fn mirror_grant(&self, namespace: &str) -> Option<&MirrorNamespace> {
        self.mirror_namespaces.iter().find(|grant| grant.namespace == namespace)
    }
}

/// Whether `name` starts with one of `prefixes`.
pub(crate) fn has_prefix(name: &str, prefixes: &[String]) -> bool {
    prefixes.iter().any(|prefix| name.starts_with(prefix))
}

/// Alternatives for a message: `'a' or 'b'`.
pub(crate) fn quoted(prefixes: &[String]) -> String {
    format!("'{}'", prefixes.join("' or '"))
}

/// What to do about a resource before any request to Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Approach {
    /// Do nothing until something changes.
    Skip,
    /// Write this to the status, and continue when something changes.
    Report(Verdict),
    /// Compare the spec with Kafka, and apply the differences.
    Reconcile,
    /// Delete what the resource owns in Kafka, then remove the finalizer.
    Delete,
    /// Remove the finalizer and change nothing in Kafka. The text says why, for the log.
    Release(String),
}

/// A Kubernetes event to publish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceEvent {
    /// Whether its type is `Warning`.
    pub is_warning: bool,
    /// The reason of the event.
    pub reason: Reason,
    /// The event's message.
    pub note: String,
}

/// The health of a resource and its cause, from which its conditions are built.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The health.
    pub health: Health,
    /// The reason of the conditions.
    pub reason: Reason,
    /// The condition's message: the cause, and what to do next.
    pub message: String,
}

impl Verdict {
    /// Kafka matches the spec.
    pub fn ready(message: impl Into<String>) -> Self {
        Self { health: Health::Ready, reason: Reason::Ready, message: message.into() }
    }

    /// Kafka does not match the spec yet, but will without intervention.
    pub fn reconciling(reason: Reason, message: impl Into<String>) -> Self {
        Self { health: Health::Reconciling, reason, message: message.into() }
    }

    /// Kafka does not match the spec, and will not until a user acts.
    pub fn stalled(reason: Reason, message: impl Into<String>) -> Self {
        Self { health: Health::Stalled, reason, message: message.into() }
    }

    /// The resource waits, because the resources of `kind` in a watched namespace are unknown.
    pub fn unlisted(kind: &str, namespace: &str) -> Self {
        let message = format!(
            "waiting until the operator can list the {kind} resources in namespace '{namespace}', on which this \
             resource may depend: restore the operator's Role there, or remove the namespace from watchNamespaces"
        );
        Self::reconciling(Reason::NamespaceNotListed, message)
    }

    /// A field of the spec cannot be applied.
    pub fn refused(reason: Reason, violation: &Violation) -> Self {
        Self::stalled(reason, violation.to_string())
    }

    /// The conditions that replace `previous`. `now` is in RFC 3339.
    pub(crate) fn conditions(&self, previous: &[Condition], generation: i64, now: &str) -> Vec<Condition> {
        crate::conditions(previous, self.health, self.reason.as_str(), &self.message, generation, now)
    }
}

impl<Spec: ManagedSpec, Status: ManagedStatus> Managed<Spec, Status> {
    /// The namespace of its cluster.
    pub fn cluster_namespace(&self) -> &str {
        self.spec.cluster_namespace().unwrap_or(&self.namespace)
    }

    /// Whether it is in another namespace than its cluster, and so needs a grant.
    pub fn is_foreign(&self) -> bool {
        self.cluster_namespace() != self.namespace
    }

    /// Whether the status has this condition with the value `True`.
    pub fn has_condition(&self, kind: &str) -> bool {
        self.status.conditions().iter().any(|one| one.kind == kind && one.status == "True")
    }

    /// Whether the status says that the current spec is applied.
    pub fn is_ready(&self) -> bool {
        self.status.observed_generation() == self.generation
            && self.has_condition("Ready")
            && !self.is_suspended()
    }

    /// Whether the status is `Ready` only because the cluster is stopped.
    pub fn is_suspended(&self) -> bool {
        let is_stopped = |one: &Condition| one.reason == Reason::ClusterStopped.as_str();
        self.has_condition("Ready") && self.status.conditions().iter().any(is_stopped)
    }

    /// The kind of the cluster that its status is about, for messages.
    pub(crate) fn cluster_kind(&self) -> &'static str {
        if self.status.external_cluster().is_some() { crate::external::KIND } else { "KafkaCluster" }
    }

    /// The namespace of its cluster, worded for messages.
    pub(crate) fn cluster_location(&self) -> String {
        match self.spec.cluster_namespace() {
            Some(namespace) => format!("namespace '{namespace}'"),
            None => "this namespace".to_owned(),
        }
    }

    /// The name of another resource in this one's messages: with its namespace, if that differs.
    pub(crate) fn name_of(&self, other: &Self) -> String {
        if other.namespace == self.namespace {
            other.name.clone()
        } else {
            format!("{}/{}", other.namespace, other.name)
        }
    }

    /// The verdict on a resource whose cluster is stopped.
    pub(crate) fn stopped(&self) -> Verdict {
        self.stopped_with(self.spec.cluster())
    }

    /// The verdict on a resource that depends on the stopped `KafkaCluster` with this name.
    pub fn stopped_with(&self, cluster: &str) -> Verdict {
        let stopped = format!("KafkaCluster '{cluster}' is stopped: set its spec.state to Running");
        if self.is_deleting {
            return Verdict::reconciling(
                Reason::ClusterStopped,
                format!("{stopped} to delete this resource"),
            );
        }

        let message = format!("{stopped} to use this resource, and to apply any change of it");
        Verdict { health: Health::Suspended, reason: Reason::ClusterStopped, message }
    }

    /// The approach for a resource that depends only on the availability of its cluster.
    pub(crate) fn approach_cluster(&self, cluster: ClusterAvailability) -> Approach {
        let name = self.spec.cluster();
        let kind = self.cluster_kind();
        match cluster {
            ClusterAvailability::Reachable => Approach::Reconcile,
            ClusterAvailability::Unknown => Approach::Skip,
            // The brokers may only be restarting.
            ClusterAvailability::Unreachable if self.is_ready() => Approach::Skip,
            ClusterAvailability::Unreachable => Approach::Report(Verdict::reconciling(
                Reason::ClusterNotReady,
                format!("waiting for the brokers of {kind} '{name}' to respond"),
            )),
            ClusterAvailability::Stopped => Approach::Report(self.stopped()),
            ClusterAvailability::Missing => Approach::Report(Verdict::reconciling(
                Reason::ClusterNotFound,
                format!(
                    "there is no {kind} '{name}' in {}: create it, or correct spec.cluster",
                    self.cluster_location()
                ),
            )),
            ClusterAvailability::Deleting => Approach::Report(Verdict::reconciling(
                Reason::ClusterDeleted,
                format!(
                    "{kind} '{name}' is being deleted: this resource has no effect until it is created again"
                ),
            )),
        }
    }
}
