//! The metadata image: an immutable view of the cluster metadata.
//!
//! [`MetadataImage`] is a fold over the records of `__cluster_metadata`. Clones share structure, so keeping an old image
//! or reverting to one is cheap. [`MetadataDelta`] lists the changes between two images.
//!
//! Invariant: an image never rejects a record. A record that refers to something unknown is counted in [`Unapplied`].
//! Every record type is stored, even for unsupported features, so that a snapshot of an image loses nothing.

mod apply;
mod backup;
mod cluster;
mod configs;
mod deleted_topic;
mod delta;
mod image;
mod mirror;
mod security;
mod snapshot;
mod suspensions;
mod topic_restore;
mod topics;
mod versions;

pub use backup::{
    BackupKey, RETENTION_HOLD_PREFIX, RETENTION_HOLD_VALUE, RestorePhase, restore_limit_key,
    retention_hold_key, retention_hold_start_key,
};
pub use cluster::{BrokerRegistration, ClusterImage, ControllerRegistration, Endpoint, FeatureRange};
pub use configs::{ClientQuotaEntity, ConfigResource, ConfigResourceType};
pub use deleted_topic::{DeletedTopic, LastOffset, LastUpload, TransactionResult};
pub use delta::{MetadataDelta, TopicChange, TopicDelta};
pub use image::{FeaturesImage, MetadataImage, Unapplied};
pub use mirror::{MirrorMark, MirrorTruncation};
pub use security::{AccessControlEntry, DelegationToken, ScramCredential};
pub use snapshot::TransactionOpen;
pub use suspensions::Suspendable;
pub use topic_restore::TopicRestore;
pub use topics::{LEADER_RECOVERED, LEADER_RECOVERING, PartitionRegistration, TopicImage, TopicsImage};
pub use versions::{METADATA_VERSION_FEATURE, MetadataVersion, RecordVersions};

#[cfg(test)]
mod tests;
