//! Plain values of Kafka's domain: ids, epochs, offsets, time, error codes, names, configuration values and the
//! properties files that hold them.
//!
//! Invariant: this crate knows no network, disk or clock.

mod config_value;
mod error_code;
mod ids;
mod load;
mod metadata_version;
mod names;
pub mod node_properties;
pub mod properties;
pub mod retention;
mod subnet;
mod time;
mod uuid;
pub mod volume_failure;
pub mod zones;

pub use config_value::{ConfigType, ConfigValue};
pub use error_code::ErrorCode;
pub use ids::{
    BrokerEpoch, CoordinatorEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId,
    TopicPartition,
};
pub use load::{ClientTraffic, VolumeSpace};
pub use metadata_version::{metadata_version_of_release, metadata_versions};
pub use names::{
    InvalidTopicName, group_partition, is_internal_topic, java_string_hash, topic_names_collide,
    validate_topic_name,
};
pub use subnet::{InvalidSubnet, Subnet};
pub use time::{Instant, TimestampMs};
pub use uuid::{InvalidUuid, Uuid};
