//! The stages of the group "Kafka Connect and Kafka Streams".

pub(super) mod connect;
pub(super) mod connect_kubernetes;
pub(super) mod connect_move;
pub(super) mod connectors;
pub(super) mod pipeline;
pub(super) mod pipeline_kubernetes;
pub(super) mod pipeline_lint;
pub(super) mod streams;
