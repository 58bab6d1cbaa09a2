//! A broker put together: connections, handlers, partitions, coordinators, the metadata quorum, and their lifecycle.
//!
//! [`Node::start`] runs the roles broker and controller of one node on an [`env::Env`], be it the machine or the
//! simulator. Requests come in at `connection`, are routed by `dispatch` to a handler, and what a handler decides is
//! decided by `controller`, `coordinator` or `storage`.
//!
//! Invariant: this crate holds no rule that a deciding crate could hold.

mod broker;
mod config;
mod coordinators;
mod handlers;
mod lifecycle;
mod logs;
mod metrics;
mod network;
mod raft;
mod replicas;

pub use config::{
    ClusterConfig, LOG_FILE_COUNT_MAX_DEFAULT, ListenerConfig, ListenerRole, ListenerSecurity, NodeConfig,
    QuotaWindows, REQUEST_MEMORY_BYTES_DEFAULT, SecurityConfig, SecurityProtocol,
};
pub use lifecycle::observe::{Belief, NodeView, PartitionView, QuorumPlace, QuorumRole};
pub use lifecycle::{Node, RecordFailure, StartError};
pub use metrics::{ApiMetrics, Counter, Durations, Gauge, Metrics, Traffic, TrafficCounters, TrafficCounts};
pub use raft::log::{ControllerAddress, MetadataLogError};
