//! Streams groups (KIP-1071), in which the coordinator assigns the tasks of a Kafka Streams application. Its epochs work as
//! those of a consumer group do.

pub(crate) mod assignor;
pub(crate) mod endpoints;
pub(crate) mod group;
pub(crate) mod layout;
pub(crate) mod locations;
pub(crate) mod reconciliation;
pub(crate) mod task_offsets;
pub(crate) mod tasks;
pub(crate) mod validation;
