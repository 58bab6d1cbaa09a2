//! The admin API: methods of [`crate::Client`], one file per kind of resource.
//!
//! A call on several resources returns a result for each, in the order given. Only the resources that failed with a
//! retriable error are retried, so a retry does not repeat a change that was reported as successful.

mod acls;
mod attributed_topics;
mod backup;
mod backup_secrets;
mod broker_problems;
mod clients;
mod cluster;
mod configs;
mod delegation_tokens;
mod elections;
mod features;
mod follower_lag;
mod group_kinds;
mod groups;
mod mirror;
mod offsets;
mod owners;
mod privileged_users;
mod quorum;
mod quotas;
mod reassignments;
mod recovery_points;
mod remote;
mod retention_holds;
mod separately;
mod session;
mod share_offsets;
mod topic_restores;
mod topics;
mod traffic;
mod transactions;
mod users;

pub use acls::Standing;
pub use attributed_topics::AttributedTopic;
pub use backup::{BackupState, Erasure, NamedPoint, Recovery, RestoreState};
pub use broker_problems::BrokerProblem;
pub use clients::{ClientConnection, ClientFilter, ConnectedClients, TopicUse};
pub use cluster::{DescribedCluster, LogDir, LogDirReplica};
pub use configs::{
    AlterConfig, AlterConfigOp, ConfigEntry, ConfigResource, ConfigResourceType, ConfigSource,
};
pub use delegation_tokens::DelegationToken;
pub use elections::ElectionType;
pub use features::{Feature, UpgradeType};
pub use follower_lag::FollowerLag;
pub use group_kinds::StreamsTasks;
pub use groups::{DescribedGroup, DescribedMember, ListedGroup};
pub use mirror::{MirrorChange, MirrorMark, MirrorTopic};
pub(crate) use offsets::Committer;
pub use offsets::{ListedOffset, OffsetCommit, OffsetSpec};
pub use privileged_users::PrivilegedUsers;
pub use quorum::{ControllerListener, Quorum, QuorumReplica};
pub use quotas::QuotaEntity;
pub use reassignments::Reassignment;
pub use recovery_points::{ListedPoint, PointPage, PointRequest, PointSummary};
pub use remote::{BucketState, RemoteProblem, RemoteReplica, RemoteReport, RemoteSelection, RemoteStorage};
pub use retention_holds::RetentionHold;
pub use separately::{call_separately, first_error};
pub use session::DescribedSession;
pub use share_offsets::{OffsetKind, ShareOffset, ShareOffsets};
pub use topic_restores::{TopicRestore, TopicRestoreState};
pub use topics::{CreateTopic, CreatedTopic, DescribedPartition, DescribedTopic, NewPartitions};
pub use traffic::{TopicZoneTraffic, ZoneTraffic};
pub use transactions::{
    ActiveProducer, DescribedTransaction, HangingTransaction, ListedTransaction, TransactionFilter,
};
pub use users::{ScramChange, ScramCredentials, StoredCredentials};

use std::time::Duration;

use model::NodeId;

/// Converts a timeout to the `timeout_ms` of a request.
fn timeout_ms(limit: Duration) -> i32 {
    i32::try_from(limit.as_millis()).unwrap_or(i32::MAX)
}

/// A duration of a response, in which a negative value means none.
fn optional_duration(ms: i64) -> Option<Duration> {
    u64::try_from(ms).ok().map(Duration::from_millis)
}

fn nodes(ids: Vec<i32>) -> Vec<NodeId> {
    ids.into_iter().map(NodeId).collect()
}

fn node_ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}
