//! The active controller's decisions, as pure functions of the metadata image.
//!
//! Every `decide_*` function takes a request and a [`Context`] and returns a [`Decision`]: the records to append as one
//! batch, and the response to send once they are committed. Nothing here does I/O or reads a clock. Heartbeat times are
//! not stored in the log; they live in [`Heartbeats`].
//!
//! It covers topics and their policies, partitions, leaders, ISRs, log directories, reassignments, configs, mirror marks, broker
//! registration, fencing and controlled shutdown, producer id blocks, feature levels, ACLs, quotas, SCRAM credentials
//! and delegation tokens. The caller authorizes each request first.

mod acls;
mod activation;
mod alter_configs;
mod alter_partition;
mod backup;
mod brokers;
mod client_quotas;
pub mod config;
mod controllers;
mod decision;
mod delegation_tokens;
mod directories;
mod elections;
mod eligible_leaders;
mod features;
mod heartbeats;
mod last_uploads;
mod leader_zone;
mod loggers;
mod mirror;
mod partition_change;
mod partitions;
mod periodic_elections;
mod placement;
mod producer_ids;
mod reassignments;
mod receiving_node;
mod resource_owners;
mod restore;
mod scram;
mod suspensions;
mod tiering;
mod topic_policies;
mod topic_restore;
mod topics;

pub use acls::{
    acl_of, decide_create_acls, decide_delete_acls, describe_acls, failed_acl_creation, failed_acl_deletion,
    failed_acl_description,
};
pub use activation::{bootstrap_records, decide_activation, no_op_record};
pub use alter_configs::{decide_alter_configs, decide_incremental_alter_configs};
pub use alter_partition::decide_alter_partition;
pub use backup::{BACKUP_KEY, restored_record, saved_records};
pub use brokers::{
    decide_broker_heartbeat, decide_fence_stale_brokers, decide_register_broker, decide_unregister_broker,
};
pub use client_quotas::{
    decide_alter_client_quotas, describe_client_quotas, failed_quota_alteration, failed_quota_description,
};
pub use controllers::{decide_register_controller, decide_unregister_controller, without_former_controllers};
pub use decision::{ApiError, Context, Decision, VersionedRecord};
pub use delegation_tokens::{
    TokenChange, decide_change_token, decide_create_token, decide_remove_expired_tokens, describe_tokens,
    failed_token_creation, find_token, token_owner,
};
pub use directories::decide_assign_replicas_to_dirs;
pub use elections::{decide_elect_leaders, failed_election};
pub use features::{
    DURABILITY_FEATURE, FSYNC_LEVEL, GROUP_KINDS_FEATURE, KRAFT_VERSION_FEATURE, REPLICATION_LEVEL,
    TRANSACTION_FEATURE, TRANSPORT_FEATURE, UnsupportedFeature, check_finalized_features, check_group_kinds,
    decide_update_features, runs_with_fsync, supported_features,
};
pub use heartbeats::Heartbeats;
pub use leader_zone::LeaderZone;
pub use loggers::{LOG_LEVEL_KEY, LOGGERS, LogLevel, LogLevels, ROOT_LOGGER, TargetLevels};
pub use mirror::{MIRROR_FEATURE, MIRROR_FEATURE_LEVEL, decide_alter_mirror_topics, describe_mirror_topics};
pub use partitions::decide_create_partitions;
pub use periodic_elections::PeriodicElections;
pub use producer_ids::{PRODUCER_ID_BLOCK_LEN, decide_allocate_producer_ids};
pub use reassignments::{decide_alter_partition_reassignments, list_partition_reassignments};
pub use receiving_node::{ConfigChange, ReceivingNode, local_alter_config_result};
pub use resource_owners::{decide_alter_resource_owners, describe_resource_owners};
pub use restore::{RESTORING, VALUE_BYTES_MAX, decide_alter_backup_state, restore_bootstrap_records};
pub use scram::{
    decide_alter_scram_credentials, describe_scram_credentials, failed_scram_alteration,
    failed_scram_description,
};
pub use suspensions::{OwnedUsers, effective_acl, is_suspension};
pub use tiering::{ENABLE_REMOTE_COMMAND, IMMUTABLE_POINTS_LEVEL, REMOTE_FEATURE, REMOTE_URL_KEY};
pub use topic_policies::{
    DeclaredTopic, POLICY_FEATURE, PolicyJournal, PolicyState, check_policy_support, check_record_deletion,
    count_policy_violations, has_topic_policies, resolve_policy_topic, validate_topic_policies,
};
pub use topic_restore::{RESTORE_RATE_KEY, check_restored_topic};
pub use topics::{
    IGNORE_CASE_KEY, METADATA_TOPIC, PARTITIONS_PER_REQUEST_MAX, decide_create_topics, decide_delete_topics,
};

#[cfg(test)]
mod tests;
