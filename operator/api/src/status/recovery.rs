//! The backup and the restore in a cluster's status.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The newest complete recovery point.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupStatus {
    /// Its name, for `spec.restore.point`.
    pub point: String,
    /// A restore has everything that was committed before this time, in RFC 3339 format.
    pub point_time: String,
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
    /// What the restore lacks of its recovery point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

impl RestoreStatus {
    /// Whether the cluster serves clients.
    pub fn is_complete(&self) -> bool {
        self.phase == "Complete"
    }
}
