//! One file for each API, or for a few small related ones: decode, authorize, call one part, encode.
//!
//! A handler gets a [`Call`], and from the [`Router`] the one part of the broker role that it needs, if any.

mod api_versions;
mod audit;
mod authorization;
mod backup;
mod broker_problems;
mod brokers;
mod call;
mod client_zone;
mod clients;
mod cluster;
mod configs;
mod consumer_groups;
mod current_leader;
mod delegation_tokens;
mod delete_records;
mod describe_access;
mod describe_producers;
mod describe_topic_partitions;
mod envelope;
mod fetch;
mod find_coordinator;
mod follower_lag;
mod forwarding;
mod group_kinds;
mod groups;
mod init_producer_id;
mod list_offsets;
mod load_pack;
mod log_dirs;
mod loggers;
mod metadata;
mod mirror_append;
mod mirror_topics;
mod mutation_quota;
mod offset_commit;
mod offset_fetch;
mod offset_for_leader_epoch;
mod policy_support;
mod privileged_users;
mod produce;
mod quorum;
mod reassignments;
mod remote_storage;
mod reply;
mod response_size;
mod router;
mod security;
mod share_fetch;
mod share_groups;
mod share_offsets;
mod streams_groups;
mod topic_use;
mod topics;
mod traffic;
mod transactions;
mod txn_offset_commit;
mod voters;
mod write_txn_markers;

use call::Call;

pub(crate) use authorization::AccessControl;
pub(crate) use call::CommonParts;
pub(crate) use router::{BrokerParts, Router};
