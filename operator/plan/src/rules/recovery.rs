//! What a cluster's backup and restore mean for its other resources.

mod owners;
mod owning;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use owners::OwnerEntry;
pub use owners::{Inheritance, Ownership, owner_changes, owner_entry, unclaimed_owners};
pub use owning::{ADOPT, Owning};

use crate::objects::verdict::Verdict;
use crate::{FIELD_MANAGER_FLAG, Reason};

/// On a `KafkaCluster` that is a drill: `true` starts the workers of its links and of Connect.
pub const ALLOW_WORKERS: &str = "ottla.dev/allow-workers";

/// The static broker keys that a dynamic default with another name overrides, each with that name.
const SYNONYMS: [(&str, &str); 5] = [
    ("log.flush.scheduler.interval.ms", "log.flush.interval.ms"),
    ("log.retention.hours", "log.retention.ms"),
    ("log.retention.minutes", "log.retention.ms"),
    ("log.roll.hours", "log.roll.ms"),
    ("log.roll.jitter.hours", "log.roll.jitter.ms"),
];

/// The name of the dynamic default that overrides a key of a broker's file. A restore brings back such defaults.
pub fn overriding_key(key: &str) -> &str {
    SYNONYMS.iter().find(|(synonym, _)| *synonym == key).map_or(key, |(_, dynamic)| dynamic)
}

/// The backup and restore of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// The UID of the `KafkaCluster`; `None` for an external cluster, whose brokers store no owners.
    pub cluster_uid: Option<String>,
    /// When the cluster last started from nothing, in milliseconds since 1970. The claims of users are confirmed for it.
    pub started_ms: i64,
    /// Whether the spec has a backup.
    pub has_backup: bool,
    /// Whether a restore created the cluster.
    pub is_restored: bool,
    /// Whether that restore is not known to be complete.
    pub is_unfinished: bool,
    /// Whether the cluster is new, and does not own its bucket yet.
    pub awaits_bucket: bool,
    /// Whether the cluster is new, and its CAs may still be replaced by those in its bucket.
    pub awaits_secrets: bool,
    /// Whether the passwords and certificates that its users get are only for a drill.
    pub is_drill: bool,
    /// Whether it is a drill without [`ALLOW_WORKERS`].
    pub holds_workers: bool,
}

impl Recovery {
    /// The verdict on every resource of the cluster with this name, until its restore has ended and it has its bucket.
    pub fn wait(&self, cluster: &str) -> Option<Verdict> {
        if self.is_unfinished {
            let message = format!("waiting for the restore of KafkaCluster '{cluster}' to end");
            return Some(Verdict::reconciling(Reason::Restoring, message));
        }
        if self.awaits_bucket {
            let message = format!(
                "waiting for the new KafkaCluster '{cluster}' to own its bucket: see its condition Ready"
            );
            return Some(Verdict::reconciling(Reason::WaitingForBucket, message));
        }
        if self.awaits_secrets {
            let message = format!(
                "waiting for the new KafkaCluster '{cluster}' to get its CAs from its bucket: see its condition Ready"
            );
            return Some(Verdict::reconciling(Reason::RestoringSecrets, message));
        }
        None
    }

    /// Checks that workers may use the cluster. In a drill they would repeat the original's writes to other systems.
    ///
    /// # Errors
    /// The restore has not ended, or is a drill.
    pub fn check_workers(&self, namespace: &str, cluster: &str) -> Result<(), Verdict> {
        let held = self.holds_workers.then(|| {
            let message = format!(
                "KafkaCluster '{cluster}' is a drill, and its links and connectors could change systems that the original \
                 uses: check all of them, then start their workers with: kubectl annotate --overwrite -n {namespace} \
                 kafkaclusters.ottla.dev {cluster} {FIELD_MANAGER_FLAG} {ALLOW_WORKERS}=true"
            );
            Verdict::stalled(Reason::RestoreDrill, message)
        });
        self.wait(cluster).or(held).map_or(Ok(()), Err)
    }
}
