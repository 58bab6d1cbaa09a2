//! The status of a `KafkaMirrorLink`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Condition;
use crate::status::not_observed;

/// Observed state of a `KafkaMirrorLink`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaMirrorLinkStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, and true only while the link is copying. `Reconciling` is
    /// present while a change is in progress, `Stalled` when manual intervention is required, and `Paused`,
    /// `Promoted` or `FailedOver` once the whole link is in that state.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// The state of the whole link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ObservedLinkState")]
    pub state: Option<ObservedLinkState>,
    /// The number of topics in each state: `Pending`, `Mirroring`, `Paused`, `Failed`, `Promoting`, `Promoted`
    /// and `FailedOver`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub topics_by_state: BTreeMap<String, u32>,
    /// The last known number of offsets that the source has and the target lacks, over all partitions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag_records: Option<i64>,
    /// The last known lag of the slowest partition, in seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag_seconds: Option<i64>,
    /// Time at which the lag was measured, in RFC 3339 format; of several topics, the earliest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag_measured_at: Option<String>,
    /// Time at which the operator last wrote new figures to this status, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub updated_at: Option<String>,
    /// Time at which the offsets of all groups were last copied, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups_synced_at: Option<String>,
    /// Kafka cluster ID of the source.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source_cluster_id: Option<String>,
    /// Problems that block copying or promotion. Only the 20 most important are listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub problems: Vec<LinkProblem>,
    /// The number of problems, including those that are not listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem_count: Option<i64>,
    /// Warnings that do not stop the copy, but matter before or after a promotion or failover. Stored ones stay until
    /// the annotation `ottla.dev/approve-recopy` has the value `accept-<milliseconds>` that their message gives.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub warnings: Vec<LinkProblem>,
    /// Topics of the target that differ from their sources, and are truncated or copied again only after an approval.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recopy: Option<RecopyStatus>,
}

/// The state of a whole link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ObservedLinkState {
    /// No worker is copying; the condition `Ready` says why.
    Pending,
    /// The workers are running. `problems` lists what they cannot copy.
    Mirroring,
    /// The workers copy nothing, and report the lag.
    Paused,
    /// A promotion is in progress.
    Promoting,
    /// The topics are complete and writable on the target.
    Promoted,
    /// The topics are writable on the target, and may lack the source's last records.
    FailedOver,
}

/// A problem or warning of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LinkProblem {
    /// Machine-readable cause, in CamelCase.
    pub reason: String,
    /// The topic, by its name on the source, unless the whole link is concerned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// The partition, unless the whole topic is concerned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<i32>,
    /// What failed, and what to do.
    pub message: String,
}

/// Topics that differ from their sources, and wait for an approval.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RecopyStatus {
    /// Set the annotation `ottla.dev/approve-recopy` to this value to remove these records from the target and
    /// continue copying. New records in the topics void it.
    pub approval: String,
    /// The number of records that exist only on the target, and would be lost.
    pub records_lost: i64,
    /// The number of such records in each topic.
    #[serde(default)]
    pub topics: BTreeMap<String, i64>,
    /// The offsets that are removed, for at most 1,000 partitions. A topic that cannot be truncated has none, and is
    /// deleted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ranges: Vec<RemovedRange>,
}

/// The end of a partition of the target, which an approval removes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemovedRange {
    /// The topic.
    pub topic: String,
    /// The partition.
    pub partition: i32,
    /// The first offset that is removed.
    pub first_offset: i64,
    /// The last one.
    pub last_offset: i64,
    /// If the whole partition is copied afresh, why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
}

impl std::fmt::Display for RemovedRange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "offsets {} to {} of {}-{}",
            self.first_offset, self.last_offset, self.topic, self.partition
        )?;
        self.cause.iter().try_for_each(|cause| write!(f, " (all of it, because {cause})"))
    }
}
