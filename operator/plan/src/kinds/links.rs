//! The plan for a `KafkaMirrorLink`: its ACLs on each cluster, its workers' files and objects, and its status.
//!
//! The credentials for a `KafkaCluster` are those of a `KafkaUser` that the operator keeps in that cluster's namespace.
//! So the record of what to revoke is out of the link's reach, and outlives the link while the brokers are down.

mod access;
mod connection;
mod external;
mod lag;
mod restore;
mod rights;
mod scope;
mod state_topics;
mod status;
mod user;
mod worker_pod;
mod workers;

use api::Condition;
use api::kafka_mirror_link::{KafkaMirrorLinkSpec, KafkaMirrorLinkStatus, LinkState, MirrorMode, Side};
use api::mirror_worker::{Endpoint, MirrorMaker2Names, WorkerConfig};

use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};
pub use access::Access;
pub(crate) use access::link_preference;
pub use connection::{Connection, Files};
pub use restore::HOME_NAMESPACE;
pub use status::{LinkOutcome, Observed, Stored};
pub use user::{LINK_UID, LinkUser, UserStep};
pub use workers::{HTTP_PORT, Runtime, WorkerObjects, revision};

/// The finalizer of a link that may have users.
pub const FINALIZER: &str = "ottla.dev/mirror-link";

/// On a `KafkaMirrorLink`: the value of `status.recopy.approval` approves the deletion of those topics, and
/// `accept-<milliseconds>` clears stored warnings. The workers interpret it.
pub const APPROVE_RECOPY: &str = "ottla.dev/approve-recopy";

/// A `KafkaMirrorLink` resource. It belongs to its target; its `request` is the value of [`APPROVE_RECOPY`].
pub type ManagedLink = Managed<KafkaMirrorLinkSpec, KafkaMirrorLinkStatus>;

impl ManagedSpec for KafkaMirrorLinkSpec {
    /// Empty for a target that is given by its bootstrap servers.
    fn cluster(&self) -> &str {
        self.target.cluster.as_deref().unwrap_or_default()
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.target.cluster_namespace.as_deref()
    }
}

impl ManagedStatus for KafkaMirrorLinkStatus {
    fn observed_generation(&self) -> i64 {
        self.observed_generation
    }

    fn conditions(&self) -> &[Condition] {
        &self.conditions
    }
}

impl ManagedLink {
    /// The link's id in Kafka. A link that is created again has the same.
    pub fn id(&self) -> String {
        format!("{}.{}", self.namespace, self.name)
    }

    /// The namespace and name of a side's `KafkaCluster`; `None` for bootstrap servers.
    pub fn cluster_of(&self, side: Side) -> Option<(&str, &str)> {
        let side = self.spec.side(side);
        Some((side.cluster_namespace.as_deref().unwrap_or(&self.namespace), side.cluster.as_deref()?))
    }

    /// The workers' file, without a revision.
    ///
    /// # Errors
    /// What is wrong once the defaults are filled in.
    pub fn worker_config(&self, source: Endpoint, target: Endpoint) -> Result<WorkerConfig, Verdict> {
        let config = WorkerConfig { source, target, ..self.unconnected_config() };
        match config.violations().first() {
            Some(violation) => Err(Verdict::stalled(Reason::InvalidSpec, format!("spec.{violation}"))),
            None => Ok(config),
        }
    }

    /// MirrorMaker 2's names, in that mode.
    pub fn mirror_maker2_names(&self) -> Option<MirrorMaker2Names> {
        self.unconnected_config().mirror_maker2_names()
    }

    fn unconnected_config(&self) -> WorkerConfig {
        let mut settings = self.spec.settings.clone();
        if settings.mode == MirrorMode::MirrorMaker2 {
            let names = settings.mirror_maker2.get_or_insert_default();
            names.source_alias = names.source_alias.take().or_else(|| self.spec.source.cluster.clone());
            names.target_alias = names.target_alias.take().or_else(|| self.spec.target.cluster.clone());
        }
        // A value of this length matches no approval, and would make the workers' file invalid.
        let approval = self.request.clone().filter(|value| (1..=200).contains(&value.len()));
        let max_bytes_per_second = self.spec.workers.max_bytes_per_second.clone();
        WorkerConfig { name: self.id(), settings, max_bytes_per_second, approval, ..WorkerConfig::default() }
    }

    /// The name of a side's `KafkaCluster` in messages.
    fn cluster_name(&self, side: Side) -> String {
        self.cluster_name_as("KafkaCluster", side)
    }

    /// The same for a cluster of this kind.
    fn cluster_name_as(&self, kind: &str, side: Side) -> String {
        match self.cluster_of(side).unwrap_or_default() {
            (namespace, name) if namespace == self.namespace => format!("{kind} '{name}'"),
            (namespace, name) => format!("{kind} '{name}' in namespace '{namespace}'"),
        }
    }

    /// The verdict on a link whose `KafkaCluster` does not exist or is being deleted.
    pub fn without_cluster(&self, side: Side) -> Verdict {
        let can_fail_over = side == Side::Source && self.spec.settings.mode == MirrorMode::OffsetPreserving;
        let advice = if can_fail_over { ", or set spec.state to FailedOver if it is lost" } else { "" };
        let message = format!(
            "spec.{side}: {} was not found or is being deleted: create it{advice}",
            self.cluster_name(side)
        );
        Verdict::reconciling(Reason::ClusterNotFound, message)
    }

    /// The verdict if the link is stopped with its clusters. A link whose source still runs is not, because its copies fall
    /// behind. Nor is one that is to switch, because `Ready` would hide that it has not.
    pub fn stopped_with_clusters(&self, is_stopped: impl Fn(Side) -> bool) -> Option<Verdict> {
        let settings = &self.spec.settings;
        let is_switching = settings.wants(LinkState::Promoted) || settings.wants(LinkState::FailedOver);
        let has_running_source = self.cluster_of(Side::Source).is_some() && !is_stopped(Side::Source);
        if is_switching || has_running_source || !is_stopped(Side::Target) {
            return None;
        }

        let (_, target) = self.cluster_of(Side::Target)?;
        Some(self.stopped_with(target))
    }

    /// The verdict on a request of the operator that the target failed, or does not support.
    pub fn target_failed(&self, error: &str, is_unsupported: bool) -> Verdict {
        let cluster = self.cluster_name(Side::Target);
        if is_unsupported {
            Verdict::stalled(
                Reason::TargetUnsupported,
                format!(
                    "the image of {cluster} is too old for mode OffsetPreserving: set a newer spec.image there"
                ),
            )
        } else {
            Verdict::reconciling(
                Reason::TargetUnavailable,
                format!("a request to {cluster} failed; retrying: {error}"),
            )
        }
    }

    /// The verdict on a link that waits for `what` from a side's `KafkaCluster`.
    pub fn waiting_for(&self, what: &str, side: Side) -> Verdict {
        Verdict::reconciling(
            Reason::ClusterNotReady,
            format!("spec.{side}: waiting for {what} of {}", self.cluster_name(side)),
        )
    }
}

#[cfg(test)]
mod tests;
