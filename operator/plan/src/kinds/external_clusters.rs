//! A `KafkaExternalCluster` itself: its validation, its identity and its status.
//!
//! [`crate::rules::external`] has what its resources may do there.

mod secrets;

use api::{Condition, ExternalMode, KafkaExternalClusterSpec, KafkaExternalClusterStatus};

use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};
use crate::rules::policies;
pub use secrets::SecretValues;

/// A `KafkaExternalCluster` resource.
pub type ManagedExternalCluster = Managed<KafkaExternalClusterSpec, KafkaExternalClusterStatus>;

impl ManagedExternalCluster {
    /// Checks what the CRD cannot.
    ///
    /// # Errors
    /// The first field that is invalid.
    pub fn validate(&self) -> Result<(), Verdict> {
        let mut violations = self.spec.violations();
        violations.extend(policies::compile(&self.spec.topic_policies).err());
        violations.first().map_or(Ok(()), |violation| Err(Verdict::refused(Reason::InvalidSpec, violation)))
    }

    /// Checks which cluster has responded. `is_own` says whether a `KafkaCluster` of this operator has its id.
    ///
    /// # Errors
    /// It is not the cluster whose topics and users the resources own.
    pub fn check_identity(&self, live: &LiveCluster, is_own: bool) -> Result<(), Verdict> {
        if is_own {
            let message = "spec.bootstrapServers leads to a KafkaCluster of this operator: name that cluster in the \
                           resources' spec.cluster, and delete this resource";
            return Err(Verdict::stalled(Reason::ClusterIdChanged, message));
        }

        let Some(known) = self.status.cluster_id.as_ref().filter(|known| **known != live.id) else {
            return Ok(());
        };
        let message = format!(
            "spec.bootstrapServers leads to the Kafka cluster {}, and no longer to {known}: correct the address, or \
             delete this resource and create it again to manage the other cluster",
            live.id
        );
        Err(Verdict::stalled(Reason::ClusterIdChanged, message))
    }

    /// The verdict on a cluster that has accepted the login.
    pub fn connected(&self) -> Verdict {
        let deletable: Vec<String> =
            self.spec.allow_deletion.iter().map(|what| format!("{what:?}")).collect();
        let effect = match self.spec.mode() {
            ExternalMode::Observe => "writes nothing".to_owned(),
            ExternalMode::Manage if deletable.is_empty() => "deletes nothing".to_owned(),
            ExternalMode::Manage => format!("may delete: {}", deletable.join(", ")),
        };
        Verdict::ready(format!("the operator is connected, and {effect}"))
    }

    /// The status that reports `verdict`. `now` is in RFC 3339.
    pub fn status(
        &self,
        verdict: &Verdict,
        live: Option<&LiveCluster>,
        now: &str,
    ) -> KafkaExternalClusterStatus {
        KafkaExternalClusterStatus {
            observed_generation: self.generation,
            conditions: verdict.conditions(&self.status.conditions, self.generation, now),
            cluster_id: self.status.cluster_id.clone().or_else(|| Some(live?.id.clone())),
            brokers: live.and_then(|live| live.broker_count.try_into().ok()),
            certificates: live.map_or(&self.status.certificates, |live| &live.certificates).clone(),
        }
    }
}

/// What the brokers have reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LiveCluster {
    /// The Kafka cluster id.
    pub id: String,
    /// The number of brokers.
    pub broker_count: usize,
    /// The CA certificates that have verified them.
    pub certificates: Vec<String>,
}

/// The spec names no other cluster.
impl ManagedSpec for KafkaExternalClusterSpec {
    fn cluster(&self) -> &str {
        ""
    }

    fn cluster_namespace(&self) -> Option<&str> {
        None
    }
}

impl ManagedStatus for KafkaExternalClusterStatus {
    fn observed_generation(&self) -> i64 {
        self.observed_generation
    }

    fn conditions(&self) -> &[Condition] {
        &self.conditions
    }
}
