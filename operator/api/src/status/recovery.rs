//! The backup and the restore in the status of a cluster or a topic.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The newest complete recovery point.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupStatus {
    /// Its name, for `spec.restore.point`.
    pub point: String,
    /// A restore has everything that was committed before this time, in RFC 3339 format.
    pub point_time: String,
    /// Number of partitions that were unavailable, so that the point lacks their last records. Absent if none was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacking_partitions: Option<u32>,
    /// Why the point is not consistent across partitions and group offsets, so that an exact restore may split transactions.
    /// Absent if it is consistent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inconsistency: Option<String>,
    /// Name of the newest recovery point that the brokers have verified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verified_point: Option<String>,
    /// Time of that point, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verified_point_time: Option<String>,
    /// What should be changed, although the backup works.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

/// A request for a recovery point.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PointRequestStatus {
    /// Value of the annotation, if that made the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// Time of the request, in RFC 3339 format.
    pub request_time: String,
    /// State of the request.
    pub state: PointRequestState,
    /// Set once the brokers have accepted the request. A point fulfils it if its name sorts after this text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// Name of the point that has fulfilled the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
    /// Why there is no point, or what the point lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

/// The state of a request for a recovery point.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PointRequestState {
    /// The point is not written yet.
    #[default]
    Pending,
    /// The point has everything that was committed before the request.
    Complete,
    /// The point lacks the last records of unavailable partitions.
    Incomplete,
    /// No point was written.
    Failed,
}

/// The restore that created a cluster. Figures that are not known are absent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreStatus {
    /// `Pending` until a broker reports it, then `Verifying`, `Metadata`, `Records` and `Complete`.
    pub phase: String,
    /// Whether the cluster only reads the bucket.
    pub drill: bool,
    /// Name of the recovery point, once it is chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
    /// Time of the recovery point, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point_time: Option<String>,
    /// The time at which the restore ends, if one was requested, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    /// Number of partitions to restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<u32>,
    /// Number of partitions that are restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_partitions: Option<u32>,
    /// Size of the topics that are not tiered, and so must be downloaded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub download_bytes: Option<u64>,
    /// Number of bytes that are downloaded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub downloaded_bytes: Option<u64>,
    /// What the restore lacks of its recovery point, and which topics' retention is held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// Number of topics whose retention is held, because it would delete restored records at once. Absent if none is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held_topics: Option<u32>,
    /// The broker config keys that have the original's values, until `spec.config` sets them.
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_config: Option<Vec<String>>,
}

impl RestoreStatus {
    /// Whether the cluster serves clients.
    pub fn is_complete(&self) -> bool {
        self.phase == "Complete"
    }
}

/// The restore of the operator's secrets into a new `KafkaCluster`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SecretRestoreStatus {
    /// How far it is. The cluster and its other resources wait during `Pending` and `Loading`.
    pub phase: SecretRestorePhase,
    /// When the CAs were restored, in RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
}

/// How far the restore of the operator's secrets is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SecretRestorePhase {
    /// The bucket has not been read yet, so the CAs may still be replaced.
    Pending,
    /// The bucket is another cluster's. This one has CAs and passwords of its own until it takes the bucket over.
    Drill,
    /// The CAs are restored, and the brokers get time to load them.
    Loading,
    /// The CAs are in use. Each user gets its credentials when its resource appears.
    Complete,
    /// The bucket had no secrets of an earlier `KafkaCluster`.
    NothingFound,
}

/// The volumes of a cluster that waits for its bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum BucketWait {
    /// The operator has created them, so the cluster is empty.
    NewVolumes,
    /// They are older than the status. If they have topics, the cluster's other resources do not wait.
    ExistingVolumes,
}

/// The restore of one topic. Figures that are not known are absent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicRestoreStatus {
    /// `Pending` until the brokers accept it, then `Verifying`, `Records` and `Complete`.
    pub phase: String,
    /// Name of the topic in the backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// ID of the topic in the backup. The restored topic has a new one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic_id: Option<String>,
    /// Name of the recovery point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
    /// Time of the recovery point, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point_time: Option<String>,
    /// The time at which the restore ends, if one was requested, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    /// Number of partitions to restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<u32>,
    /// Number of partitions that are restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_partitions: Option<u32>,
    /// Size of the records to restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total_bytes: Option<u64>,
    /// Number of bytes that are restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_bytes: Option<u64>,
    /// What the restore lacks, which transactions may be partial, and whether retention is held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// Whether retention is held, because it would delete restored records at once.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retention_held: bool,
}

impl TopicRestoreStatus {
    /// Whether clients see the topic.
    pub fn is_complete(&self) -> bool {
        self.phase == "Complete"
    }
}
