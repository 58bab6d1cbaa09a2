//! Classic, consumer, share and streams groups, and committed offsets.
//!
//! A [`GroupCoordinator`] holds the groups of one partition of `__consumer_offsets`; [`model::group_partition`] maps a
//! group to its partition. It is a state machine over that partition's records. Requests and timers produce a
//! [`Decision`]: the caller appends its records, accepts it, and sends its replies once the records are committed.
//!
//! Invariant: this crate sees records, not segments, and uses no clock, network or log.
//!
//! The modules are layers, and each uses only those below it:
//!
//! ```text
//! dispatch    hands a request or a timer to its handler
//! handlers/   the rules of each request: from the state to a decision
//! state/      all groups, offsets and timers; applies records and accepts decisions
//! config      the broker's settings
//! groups/     one group of each type, its records and its assignors
//! protocol/   requests, responses, errors and the settings of a group
//! ```

mod config;
mod dispatch;
mod groups;
mod handlers;
mod protocol;
mod state;

#[cfg(test)]
mod tests;

pub use config::{ConsumerGroupConfig, GroupCoordinatorConfig};
pub use groups::classic::GroupState;
pub use groups::consumer::assignor::Assignor;
pub use groups::consumer::group::ConsumerGroupState;
pub use groups::consumer::job::{Job, JobResult};
pub use groups::consumer::pattern::TopicPattern;
pub use groups::consumer::record::ConsumerRecord;
pub use groups::offsets::CommittedOffset;
pub use groups::record::{GroupRecord, KindRecord};
pub use groups::share::partitions::StateChange;
pub use handlers::administration::{GroupCounts, GroupOffsetsView};
pub use handlers::consumer::heartbeat::validate_consumer_heartbeat;
pub use handlers::misplaced::MisplacedOffset;
pub use handlers::offset_fetch::OffsetsSnapshot;
pub use handlers::share::heartbeat::is_share_member_id;
pub use handlers::{offset_fetch, txn_offset_commit};
pub use protocol::request::{
    GroupRequest, GroupResponse, Reply, RequestContext, RequestToken, TopicInfo, TopicLookup, error_of_append,
};
pub use protocol::settings::{
    ClusterMetadata, ConsumerGroupSettings, GroupKind, KindSettings, StreamsSettings,
};
pub use protocol::time::Now;
pub use state::coordinator::{GroupCoordinator, RecordPosition};
pub use state::decision::{Decision, PendingReplies};
