//! Classic, consumer, share and streams groups, and committed offsets.
//!
//! A [`GroupCoordinator`] holds the groups of one partition of `__consumer_offsets`; [`model::group_partition`] maps a
//! group to its partition. It is a state machine over that partition's records. Requests and timers produce a
//! [`Decision`]: the caller appends its records, accepts it, and sends its replies once the records are committed.
//!
//! Invariant: this crate sees records, not segments, and uses no clock, network or log.

mod administration;
mod config;
mod consumer;
mod consumer_protocol;
mod coordinator;
mod decision;
mod draft;
mod expiry;
mod group;
mod join;
mod membership;
mod misplaced;
mod offset_commit;
pub mod offset_fetch;
mod offsets;
mod record;
mod request;
mod share;
mod spread;
mod streams;
mod timers;
mod transition;
pub mod txn_offset_commit;

#[cfg(test)]
mod tests;

pub use administration::{GroupCounts, GroupOffsetsView};
pub use config::{ConsumerGroupConfig, GroupCoordinatorConfig};
pub use consumer::{
    Assignor, ClusterMetadata, ConsumerGroupSettings, ConsumerGroupState, ConsumerRecord, Job, JobResult,
    TopicPattern, validate_consumer_heartbeat,
};
pub use coordinator::{GroupCoordinator, RecordPosition};
pub use decision::{Decision, PendingReplies};
pub use draft::{GroupKind, KindSettings};
pub use group::GroupState;
pub use misplaced::MisplacedOffset;
pub use offsets::CommittedOffset;
pub use record::{GroupRecord, KindRecord};
pub use request::{
    GroupRequest, GroupResponse, Now, Reply, RequestContext, RequestToken, TopicInfo, TopicLookup,
    error_of_append,
};
pub use share::{StateChange, is_share_member_id};
pub use streams::StreamsSettings;
