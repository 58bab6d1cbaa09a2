//! One file an API, or a few small ones of a kind: decode, call what decides, encode. No rules here that a deciding
//! crate could hold.

pub(crate) mod api_versions;
pub(crate) mod authorization;
pub(crate) mod brokers;
pub(crate) mod cluster;
pub(crate) mod configs;
pub(crate) mod delete_records;
pub(crate) mod describe_topic_partitions;
pub(crate) mod envelope;
pub(crate) mod fetch;
pub(crate) mod find_coordinator;
pub(crate) mod forwarding;
pub(crate) mod groups;
pub(crate) mod init_producer_id;
pub(crate) mod list_offsets;
pub(crate) mod log_dirs;
pub(crate) mod metadata;
pub(crate) mod mirror_append;
pub(crate) mod mirror_topics;
mod mutation_quota;
pub(crate) mod offset_commit;
pub(crate) mod offset_fetch;
pub(crate) mod offset_for_leader_epoch;
pub(crate) mod produce;
pub(crate) mod quorum;
pub(crate) mod reassignments;
pub(crate) mod reply;
pub(crate) mod security;
pub(crate) mod topics;
pub(crate) mod voters;
