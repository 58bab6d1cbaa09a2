//! A Kafka node put together: the broker and controller roles on an [`env::Env`], which is the machine or the simulator.
//!
//! The folders are layers, listed here from the top. Each uses only those below it, and `context`, `config` and `metrics`.
//!
//! | folder | main type | job |
//! |---|---|---|
//! | `lifecycle` | [`Node`] | start, registration, heartbeats and shutdown; builds and connects the other parts |
//! | `handlers` | `Router` | one handler for each API, its permissions and its audit events |
//! | `network` | `SocketServer` | listeners, connections, SASL, dispatch and throttling |
//! | `transport` | `Transport` | carries batches to followers in other zones through a bucket |
//! | `backup` | `Backup` | recovery points, and the restore from one |
//! | `coordinators` | `Coordinators` | the coordinator runtime, groups and producer ids |
//! | `replicas` | `ReplicaManager` | partitions, fetchers, ISR updates, truncation, fetches and repair |
//! | `remote` | `RemoteStorage` | tiered storage: uploads, downloads and the retention of the bucket |
//! | `logs` | `LogManager` | directories, recovery, checkpoints, flushing, retention, cleaning and disk failures |
//! | `raft` | `MetadataLog` | the metadata quorum, the active controller and the published image |
//!
//! Invariant: this crate holds no rule that a deciding crate could hold.

mod backup;
mod config;
mod context;
mod coordinators;
mod handlers;
mod lifecycle;
mod logs;
mod metrics;
mod network;
mod raft;
mod remote;
mod replicas;
mod shares;
mod transport;

pub use config::{
    AuditConfig, ClientTrust, ClusterConfig, ControllerAddress, LOG_FILE_COUNT_MAX_DEFAULT, ListenerConfig,
    ListenerRole, ListenerSecurity, Loggers, MemoryConfig, NodeConfig, PeerDomain, QuotaWindows,
    REQUEST_MEMORY_BYTES_DEFAULT, RemoteConfig, RestoreConfig, SecurityConfig, SecurityProtocol,
    TransportConfig,
};
pub use context::NodeFailure;
pub use coordinators::GroupPositions;
pub use lifecycle::{ClusterView, LogDirView, Node, NodeView, PartitionView, RecordFailure, StartError};
pub use metrics::{
    ApiMetrics, Counter, DeadLetterMetrics, Durations, Fallback, Gauge, Metrics, PauseHistogram, Phase,
    RemoteMetrics, RemoteRequests, RequestTimes, Traffic, TrafficCounters, TrafficCounts, TransportMetrics,
    UserCounters, UserMetrics,
};
pub use network::MemoryPoolView;
pub use raft::{MetadataLogError, QuorumRole, QuorumState};
pub use remote::{RemoteError, RemoteErrorKind, RemoteStatus, RemoteView};
