//! A broker put together: connections, handlers, partitions, coordinators, the metadata quorum, and their lifecycle.
//!
//! [`Node::start`] runs the roles broker and controller of one node on an [`env::Env`], be it the machine or the
//! simulator. Requests come in at `connection`, are routed by `dispatch` to a handler, and what a handler decides is
//! decided by `controller`, `coordinator` or `storage`.
//!
//! Invariant: this crate holds no rule that a deciding crate could hold.

mod accept;
mod authorization;
mod boot;
mod broker;
mod checkpoints;
mod client_quotas;
mod config;
mod connection;
mod cut;
mod dispatch;
mod failure;
mod fetch_session;
mod flusher;
mod follower_epochs;
mod follower_session;
mod followers;
mod forwarding;
mod groups;
mod handlers;
mod in_sync;
mod inbox;
mod journal;
mod lifecycle;
mod log_config;
mod log_dirs;
mod longest_log;
mod mend;
mod metadata_log;
mod metrics;
mod observe;
mod partition;
mod partitions;
mod producer_ids;
mod publish;
mod read_positions;
mod relocation;
mod replication_throttle;
mod scram_credentials;
mod transactions;
mod waiters;

pub use config::{
    ClusterConfig, LOG_FILE_COUNT_MAX_DEFAULT, ListenerConfig, ListenerRole, ListenerSecurity, NodeConfig,
    QuotaWindows, REQUEST_MEMORY_BYTES_DEFAULT, SecurityConfig, SecurityProtocol,
};
pub use lifecycle::{Node, RecordFailure, StartError};
pub use metadata_log::{ControllerAddress, MetadataLogError};
pub use metrics::{ApiMetrics, Counter, Durations, Gauge, Metrics, Traffic, TrafficCounters, TrafficCounts};
pub use observe::{Belief, NodeView, PartitionView, QuorumPlace, QuorumRole};
