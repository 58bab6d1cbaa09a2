// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::{Kind, MessageType};

mod abort_transaction_record;
mod aborted_txn;
mod access_backup_secret_request;
mod access_backup_secret_response;
mod access_control_entry_record;
mod add_offsets_to_txn_request;
mod add_offsets_to_txn_response;
mod add_partitions_to_txn_request;
mod add_partitions_to_txn_response;
mod add_raft_voter_request;
mod add_raft_voter_response;
mod allocate_producer_ids_request;
mod allocate_producer_ids_response;
mod alter_backup_state_request;
mod alter_backup_state_response;
mod alter_client_quotas_request;
mod alter_client_quotas_response;
mod alter_configs_request;
mod alter_configs_response;
mod alter_mirror_topics_request;
mod alter_mirror_topics_response;
mod alter_partition_reassignments_request;
mod alter_partition_reassignments_response;
mod alter_partition_request;
mod alter_partition_response;
mod alter_replica_log_dirs_request;
mod alter_replica_log_dirs_response;
mod alter_resource_owners_request;
mod alter_resource_owners_response;
mod alter_share_group_offsets_request;
mod alter_share_group_offsets_response;
mod alter_user_scram_credentials_request;
mod alter_user_scram_credentials_response;
mod api_versions_request;
mod api_versions_response;
mod assign_replicas_to_dirs_request;
mod assign_replicas_to_dirs_response;
mod begin_quorum_epoch_request;
mod begin_quorum_epoch_response;
mod begin_transaction_record;
mod broker_heartbeat_request;
mod broker_heartbeat_response;
mod broker_registration_change_record;
mod broker_registration_request;
mod broker_registration_response;
mod check_backup_partitions_request;
mod check_backup_partitions_response;
mod clear_elr_record;
mod client_quota_record;
mod config_record;
mod consumer_group_current_member_assignment_key;
mod consumer_group_current_member_assignment_value;
mod consumer_group_describe_request;
mod consumer_group_describe_response;
mod consumer_group_heartbeat_request;
mod consumer_group_heartbeat_response;
mod consumer_group_member_metadata_key;
mod consumer_group_member_metadata_value;
mod consumer_group_metadata_key;
mod consumer_group_metadata_value;
mod consumer_group_partition_metadata_key;
mod consumer_group_partition_metadata_value;
mod consumer_group_regular_expression_key;
mod consumer_group_regular_expression_value;
mod consumer_group_target_assignment_member_key;
mod consumer_group_target_assignment_member_value;
mod consumer_group_target_assignment_metadata_key;
mod consumer_group_target_assignment_metadata_value;
mod consumer_protocol_assignment;
mod consumer_protocol_subscription;
mod control_record_type_schema;
mod controller_registration_request;
mod controller_registration_response;
mod copy_group_offsets_request;
mod copy_group_offsets_response;
mod create_acls_request;
mod create_acls_response;
mod create_delegation_token_request;
mod create_delegation_token_response;
mod create_partitions_request;
mod create_partitions_response;
mod create_topics_request;
mod create_topics_response;
mod cut_backup_request;
mod cut_backup_response;
mod default_principal_data;
mod delegation_token_record;
mod delete_acls_request;
mod delete_acls_response;
mod delete_groups_request;
mod delete_groups_response;
mod delete_records_request;
mod delete_records_response;
mod delete_share_group_offsets_request;
mod delete_share_group_offsets_response;
mod delete_share_group_state_request;
mod delete_share_group_state_response;
mod delete_topics_request;
mod delete_topics_response;
mod describe_access_request;
mod describe_access_response;
mod describe_acls_request;
mod describe_acls_response;
mod describe_broker_problems_request;
mod describe_broker_problems_response;
mod describe_client_quotas_request;
mod describe_client_quotas_response;
mod describe_clients_request;
mod describe_clients_response;
mod describe_cluster_request;
mod describe_cluster_response;
mod describe_configs_request;
mod describe_configs_response;
mod describe_delegation_token_request;
mod describe_delegation_token_response;
mod describe_follower_lag_request;
mod describe_follower_lag_response;
mod describe_groups_request;
mod describe_groups_response;
mod describe_log_dirs_request;
mod describe_log_dirs_response;
mod describe_mirror_topics_request;
mod describe_mirror_topics_response;
mod describe_producers_request;
mod describe_producers_response;
mod describe_quorum_request;
mod describe_quorum_response;
mod describe_remote_storage_request;
mod describe_remote_storage_response;
mod describe_resource_owners_request;
mod describe_resource_owners_response;
mod describe_session_request;
mod describe_session_response;
mod describe_share_group_offsets_request;
mod describe_share_group_offsets_response;
mod describe_topic_partitions_request;
mod describe_topic_partitions_response;
mod describe_traffic_request;
mod describe_traffic_response;
mod describe_transactions_request;
mod describe_transactions_response;
mod describe_user_scram_credentials_request;
mod describe_user_scram_credentials_response;
mod elect_leaders_request;
mod elect_leaders_response;
mod end_quorum_epoch_request;
mod end_quorum_epoch_response;
mod end_transaction_record;
mod end_txn_marker;
mod end_txn_request;
mod end_txn_response;
mod envelope_request;
mod envelope_response;
mod expire_delegation_token_request;
mod expire_delegation_token_response;
mod feature_level_record;
mod fence_broker_record;
mod fetch_request;
mod fetch_response;
mod fetch_snapshot_request;
mod fetch_snapshot_response;
mod find_coordinator_request;
mod find_coordinator_response;
mod get_telemetry_subscriptions_request;
mod get_telemetry_subscriptions_response;
mod group_metadata_key;
mod group_metadata_value;
mod heartbeat_request;
mod heartbeat_response;
mod incremental_alter_configs_request;
mod incremental_alter_configs_response;
mod init_producer_id_request;
mod init_producer_id_response;
mod initialize_share_group_state_request;
mod initialize_share_group_state_response;
mod join_group_request;
mod join_group_response;
mod k_raft_version_record;
mod leader_change_message;
mod leave_group_request;
mod leave_group_response;
mod legacy_offset_commit_key;
mod legacy_offset_commit_value;
mod list_config_resources_request;
mod list_config_resources_response;
mod list_groups_request;
mod list_groups_response;
mod list_offsets_request;
mod list_offsets_response;
mod list_partition_reassignments_request;
mod list_partition_reassignments_response;
mod list_recovery_points_request;
mod list_recovery_points_response;
mod list_transactions_request;
mod list_transactions_response;
mod load_pack_request;
mod load_pack_response;
mod manage_backup_request;
mod manage_backup_response;
mod metadata_request;
mod metadata_response;
mod mirror_append_request;
mod mirror_append_response;
mod no_op_record;
mod offset_commit_key;
mod offset_commit_request;
mod offset_commit_response;
mod offset_commit_value;
mod offset_delete_request;
mod offset_delete_response;
mod offset_fetch_request;
mod offset_fetch_response;
mod offset_for_leader_epoch_request;
mod offset_for_leader_epoch_response;
mod partition_change_record;
mod partition_record;
mod produce_request;
mod produce_response;
mod producer_ids_record;
mod push_telemetry_request;
mod push_telemetry_response;
mod quorum_state_data;
mod read_share_group_state_request;
mod read_share_group_state_response;
mod read_share_group_state_summary_request;
mod read_share_group_state_summary_response;
mod register_broker_record;
mod register_controller_record;
mod remove_access_control_entry_record;
mod remove_delegation_token_record;
mod remove_raft_voter_request;
mod remove_raft_voter_response;
mod remove_topic_record;
mod remove_user_scram_credential_record;
mod renew_delegation_token_request;
mod renew_delegation_token_response;
mod request_header;
mod response_header;
mod restore_topic_request;
mod restore_topic_response;
mod sasl_authenticate_request;
mod sasl_authenticate_response;
mod sasl_handshake_request;
mod sasl_handshake_response;
mod share_acknowledge_request;
mod share_acknowledge_response;
mod share_fetch_request;
mod share_fetch_response;
mod share_group_current_member_assignment_key;
mod share_group_current_member_assignment_value;
mod share_group_describe_request;
mod share_group_describe_response;
mod share_group_heartbeat_request;
mod share_group_heartbeat_response;
mod share_group_member_metadata_key;
mod share_group_member_metadata_value;
mod share_group_metadata_key;
mod share_group_metadata_value;
mod share_group_state_partition_metadata_key;
mod share_group_state_partition_metadata_value;
mod share_group_target_assignment_member_key;
mod share_group_target_assignment_member_value;
mod share_group_target_assignment_metadata_key;
mod share_group_target_assignment_metadata_value;
mod share_snapshot_key;
mod share_snapshot_value;
mod share_update_key;
mod share_update_value;
mod snapshot_footer_record;
mod snapshot_header_record;
mod streams_group_current_member_assignment_key;
mod streams_group_current_member_assignment_value;
mod streams_group_describe_request;
mod streams_group_describe_response;
mod streams_group_heartbeat_request;
mod streams_group_heartbeat_response;
mod streams_group_member_metadata_key;
mod streams_group_member_metadata_value;
mod streams_group_metadata_key;
mod streams_group_metadata_value;
mod streams_group_target_assignment_member_key;
mod streams_group_target_assignment_member_value;
mod streams_group_target_assignment_metadata_key;
mod streams_group_target_assignment_metadata_value;
mod streams_group_topology_description_update_request;
mod streams_group_topology_description_update_response;
mod streams_group_topology_key;
mod streams_group_topology_value;
mod sync_group_request;
mod sync_group_response;
mod topic_record;
mod transaction_log_key;
mod transaction_log_value;
mod txn_offset_commit_request;
mod txn_offset_commit_response;
mod unfence_broker_record;
mod unregister_broker_record;
mod unregister_broker_request;
mod unregister_broker_response;
mod unregister_controller_record;
mod unregister_controller_request;
mod unregister_controller_response;
mod update_features_request;
mod update_features_response;
mod update_raft_voter_request;
mod update_raft_voter_response;
mod user_scram_credential_record;
mod vote_request;
mod vote_response;
mod voters_record;
mod write_share_group_state_request;
mod write_share_group_state_response;
mod write_txn_markers_request;
mod write_txn_markers_response;
mod zk_migration_state_record;

/// Every message, in order of name.
pub static MESSAGES: &[MessageType] = &[
    MessageType::of::<wire::AbortTransactionRecord>(Kind::Metadata(25)),
    MessageType::of::<wire::AbortedTxn>(Kind::Data),
    MessageType::of::<wire::AccessBackupSecretRequest>(Kind::Request(20019)),
    MessageType::of::<wire::AccessBackupSecretResponse>(Kind::Response),
    MessageType::of::<wire::AccessControlEntryRecord>(Kind::Metadata(18)),
    MessageType::of::<wire::AddOffsetsToTxnRequest>(Kind::Request(25)),
    MessageType::of::<wire::AddOffsetsToTxnResponse>(Kind::Response),
    MessageType::of::<wire::AddPartitionsToTxnRequest>(Kind::Request(24)),
    MessageType::of::<wire::AddPartitionsToTxnResponse>(Kind::Response),
    MessageType::of::<wire::AddRaftVoterRequest>(Kind::Request(80)),
    MessageType::of::<wire::AddRaftVoterResponse>(Kind::Response),
    MessageType::of::<wire::AllocateProducerIdsRequest>(Kind::Request(67)),
    MessageType::of::<wire::AllocateProducerIdsResponse>(Kind::Response),
    MessageType::of::<wire::AlterBackupStateRequest>(Kind::Request(20005)),
    MessageType::of::<wire::AlterBackupStateResponse>(Kind::Response),
    MessageType::of::<wire::AlterClientQuotasRequest>(Kind::Request(49)),
    MessageType::of::<wire::AlterClientQuotasResponse>(Kind::Response),
    MessageType::of::<wire::AlterConfigsRequest>(Kind::Request(33)),
    MessageType::of::<wire::AlterConfigsResponse>(Kind::Response),
    MessageType::of::<wire::AlterMirrorTopicsRequest>(Kind::Request(20001)),
    MessageType::of::<wire::AlterMirrorTopicsResponse>(Kind::Response),
    MessageType::of::<wire::AlterPartitionReassignmentsRequest>(Kind::Request(45)),
    MessageType::of::<wire::AlterPartitionReassignmentsResponse>(Kind::Response),
    MessageType::of::<wire::AlterPartitionRequest>(Kind::Request(56)),
    MessageType::of::<wire::AlterPartitionResponse>(Kind::Response),
    MessageType::of::<wire::AlterReplicaLogDirsRequest>(Kind::Request(34)),
    MessageType::of::<wire::AlterReplicaLogDirsResponse>(Kind::Response),
    MessageType::of::<wire::AlterResourceOwnersRequest>(Kind::Request(20009)),
    MessageType::of::<wire::AlterResourceOwnersResponse>(Kind::Response),
    MessageType::of::<wire::AlterShareGroupOffsetsRequest>(Kind::Request(91)),
    MessageType::of::<wire::AlterShareGroupOffsetsResponse>(Kind::Response),
    MessageType::of::<wire::AlterUserScramCredentialsRequest>(Kind::Request(51)),
    MessageType::of::<wire::AlterUserScramCredentialsResponse>(Kind::Response),
    MessageType::of::<wire::ApiVersionsRequest>(Kind::Request(18)),
    MessageType::of::<wire::ApiVersionsResponse>(Kind::Response),
    MessageType::of::<wire::AssignReplicasToDirsRequest>(Kind::Request(73)),
    MessageType::of::<wire::AssignReplicasToDirsResponse>(Kind::Response),
    MessageType::of::<wire::BeginQuorumEpochRequest>(Kind::Request(53)),
    MessageType::of::<wire::BeginQuorumEpochResponse>(Kind::Response),
    MessageType::of::<wire::BeginTransactionRecord>(Kind::Metadata(23)),
    MessageType::of::<wire::BrokerHeartbeatRequest>(Kind::Request(63)),
    MessageType::of::<wire::BrokerHeartbeatResponse>(Kind::Response),
    MessageType::of::<wire::BrokerRegistrationChangeRecord>(Kind::Metadata(17)),
    MessageType::of::<wire::BrokerRegistrationRequest>(Kind::Request(62)),
    MessageType::of::<wire::BrokerRegistrationResponse>(Kind::Response),
    MessageType::of::<wire::CheckBackupPartitionsRequest>(Kind::Request(20006)),
    MessageType::of::<wire::CheckBackupPartitionsResponse>(Kind::Response),
    MessageType::of::<wire::ClearElrRecord>(Kind::Metadata(28)),
    MessageType::of::<wire::ClientQuotaRecord>(Kind::Metadata(14)),
    MessageType::of::<wire::ConfigRecord>(Kind::Metadata(4)),
    MessageType::of::<wire::ConsumerGroupCurrentMemberAssignmentKey>(Kind::Key(8)),
    MessageType::of::<wire::ConsumerGroupCurrentMemberAssignmentValue>(Kind::Value(8)),
    MessageType::of::<wire::ConsumerGroupDescribeRequest>(Kind::Request(69)),
    MessageType::of::<wire::ConsumerGroupDescribeResponse>(Kind::Response),
    MessageType::of::<wire::ConsumerGroupHeartbeatRequest>(Kind::Request(68)),
    MessageType::of::<wire::ConsumerGroupHeartbeatResponse>(Kind::Response),
    MessageType::of::<wire::ConsumerGroupMemberMetadataKey>(Kind::Key(5)),
    MessageType::of::<wire::ConsumerGroupMemberMetadataValue>(Kind::Value(5)),
    MessageType::of::<wire::ConsumerGroupMetadataKey>(Kind::Key(3)),
    MessageType::of::<wire::ConsumerGroupMetadataValue>(Kind::Value(3)),
    MessageType::of::<wire::ConsumerGroupPartitionMetadataKey>(Kind::Key(4)),
    MessageType::of::<wire::ConsumerGroupPartitionMetadataValue>(Kind::Value(4)),
    MessageType::of::<wire::ConsumerGroupRegularExpressionKey>(Kind::Key(16)),
    MessageType::of::<wire::ConsumerGroupRegularExpressionValue>(Kind::Value(16)),
    MessageType::of::<wire::ConsumerGroupTargetAssignmentMemberKey>(Kind::Key(7)),
    MessageType::of::<wire::ConsumerGroupTargetAssignmentMemberValue>(Kind::Value(7)),
    MessageType::of::<wire::ConsumerGroupTargetAssignmentMetadataKey>(Kind::Key(6)),
    MessageType::of::<wire::ConsumerGroupTargetAssignmentMetadataValue>(Kind::Value(6)),
    MessageType::of::<wire::ConsumerProtocolAssignment>(Kind::Data),
    MessageType::of::<wire::ConsumerProtocolSubscription>(Kind::Data),
    MessageType::of::<wire::ControlRecordTypeSchema>(Kind::Data),
    MessageType::of::<wire::ControllerRegistrationRequest>(Kind::Request(70)),
    MessageType::of::<wire::ControllerRegistrationResponse>(Kind::Response),
    MessageType::of::<wire::CopyGroupOffsetsRequest>(Kind::Request(20007)),
    MessageType::of::<wire::CopyGroupOffsetsResponse>(Kind::Response),
    MessageType::of::<wire::CreateAclsRequest>(Kind::Request(30)),
    MessageType::of::<wire::CreateAclsResponse>(Kind::Response),
    MessageType::of::<wire::CreateDelegationTokenRequest>(Kind::Request(38)),
    MessageType::of::<wire::CreateDelegationTokenResponse>(Kind::Response),
    MessageType::of::<wire::CreatePartitionsRequest>(Kind::Request(37)),
    MessageType::of::<wire::CreatePartitionsResponse>(Kind::Response),
    MessageType::of::<wire::CreateTopicsRequest>(Kind::Request(19)),
    MessageType::of::<wire::CreateTopicsResponse>(Kind::Response),
    MessageType::of::<wire::CutBackupRequest>(Kind::Request(20017)),
    MessageType::of::<wire::CutBackupResponse>(Kind::Response),
    MessageType::of::<wire::DefaultPrincipalData>(Kind::Data),
    MessageType::of::<wire::DelegationTokenRecord>(Kind::Metadata(10)),
    MessageType::of::<wire::DeleteAclsRequest>(Kind::Request(31)),
    MessageType::of::<wire::DeleteAclsResponse>(Kind::Response),
    MessageType::of::<wire::DeleteGroupsRequest>(Kind::Request(42)),
    MessageType::of::<wire::DeleteGroupsResponse>(Kind::Response),
    MessageType::of::<wire::DeleteRecordsRequest>(Kind::Request(21)),
    MessageType::of::<wire::DeleteRecordsResponse>(Kind::Response),
    MessageType::of::<wire::DeleteShareGroupOffsetsRequest>(Kind::Request(92)),
    MessageType::of::<wire::DeleteShareGroupOffsetsResponse>(Kind::Response),
    MessageType::of::<wire::DeleteShareGroupStateRequest>(Kind::Request(86)),
    MessageType::of::<wire::DeleteShareGroupStateResponse>(Kind::Response),
    MessageType::of::<wire::DeleteTopicsRequest>(Kind::Request(20)),
    MessageType::of::<wire::DeleteTopicsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeAccessRequest>(Kind::Request(20003)),
    MessageType::of::<wire::DescribeAccessResponse>(Kind::Response),
    MessageType::of::<wire::DescribeAclsRequest>(Kind::Request(29)),
    MessageType::of::<wire::DescribeAclsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeBrokerProblemsRequest>(Kind::Request(20018)),
    MessageType::of::<wire::DescribeBrokerProblemsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeClientQuotasRequest>(Kind::Request(48)),
    MessageType::of::<wire::DescribeClientQuotasResponse>(Kind::Response),
    MessageType::of::<wire::DescribeClientsRequest>(Kind::Request(20015)),
    MessageType::of::<wire::DescribeClientsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeClusterRequest>(Kind::Request(60)),
    MessageType::of::<wire::DescribeClusterResponse>(Kind::Response),
    MessageType::of::<wire::DescribeConfigsRequest>(Kind::Request(32)),
    MessageType::of::<wire::DescribeConfigsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeDelegationTokenRequest>(Kind::Request(41)),
    MessageType::of::<wire::DescribeDelegationTokenResponse>(Kind::Response),
    MessageType::of::<wire::DescribeFollowerLagRequest>(Kind::Request(20014)),
    MessageType::of::<wire::DescribeFollowerLagResponse>(Kind::Response),
    MessageType::of::<wire::DescribeGroupsRequest>(Kind::Request(15)),
    MessageType::of::<wire::DescribeGroupsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeLogDirsRequest>(Kind::Request(35)),
    MessageType::of::<wire::DescribeLogDirsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeMirrorTopicsRequest>(Kind::Request(20000)),
    MessageType::of::<wire::DescribeMirrorTopicsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeProducersRequest>(Kind::Request(61)),
    MessageType::of::<wire::DescribeProducersResponse>(Kind::Response),
    MessageType::of::<wire::DescribeQuorumRequest>(Kind::Request(55)),
    MessageType::of::<wire::DescribeQuorumResponse>(Kind::Response),
    MessageType::of::<wire::DescribeRemoteStorageRequest>(Kind::Request(20004)),
    MessageType::of::<wire::DescribeRemoteStorageResponse>(Kind::Response),
    MessageType::of::<wire::DescribeResourceOwnersRequest>(Kind::Request(20008)),
    MessageType::of::<wire::DescribeResourceOwnersResponse>(Kind::Response),
    MessageType::of::<wire::DescribeSessionRequest>(Kind::Request(20016)),
    MessageType::of::<wire::DescribeSessionResponse>(Kind::Response),
    MessageType::of::<wire::DescribeShareGroupOffsetsRequest>(Kind::Request(90)),
    MessageType::of::<wire::DescribeShareGroupOffsetsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeTopicPartitionsRequest>(Kind::Request(75)),
    MessageType::of::<wire::DescribeTopicPartitionsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeTrafficRequest>(Kind::Request(20010)),
    MessageType::of::<wire::DescribeTrafficResponse>(Kind::Response),
    MessageType::of::<wire::DescribeTransactionsRequest>(Kind::Request(65)),
    MessageType::of::<wire::DescribeTransactionsResponse>(Kind::Response),
    MessageType::of::<wire::DescribeUserScramCredentialsRequest>(Kind::Request(50)),
    MessageType::of::<wire::DescribeUserScramCredentialsResponse>(Kind::Response),
    MessageType::of::<wire::ElectLeadersRequest>(Kind::Request(43)),
    MessageType::of::<wire::ElectLeadersResponse>(Kind::Response),
    MessageType::of::<wire::EndQuorumEpochRequest>(Kind::Request(54)),
    MessageType::of::<wire::EndQuorumEpochResponse>(Kind::Response),
    MessageType::of::<wire::EndTransactionRecord>(Kind::Metadata(24)),
    MessageType::of::<wire::EndTxnMarker>(Kind::Data),
    MessageType::of::<wire::EndTxnRequest>(Kind::Request(26)),
    MessageType::of::<wire::EndTxnResponse>(Kind::Response),
    MessageType::of::<wire::EnvelopeRequest>(Kind::Request(58)),
    MessageType::of::<wire::EnvelopeResponse>(Kind::Response),
    MessageType::of::<wire::ExpireDelegationTokenRequest>(Kind::Request(40)),
    MessageType::of::<wire::ExpireDelegationTokenResponse>(Kind::Response),
    MessageType::of::<wire::FeatureLevelRecord>(Kind::Metadata(12)),
    MessageType::of::<wire::FenceBrokerRecord>(Kind::Metadata(7)),
    MessageType::of::<wire::FetchRequest>(Kind::Request(1)),
    MessageType::of::<wire::FetchResponse>(Kind::Response),
    MessageType::of::<wire::FetchSnapshotRequest>(Kind::Request(59)),
    MessageType::of::<wire::FetchSnapshotResponse>(Kind::Response),
    MessageType::of::<wire::FindCoordinatorRequest>(Kind::Request(10)),
    MessageType::of::<wire::FindCoordinatorResponse>(Kind::Response),
    MessageType::of::<wire::GetTelemetrySubscriptionsRequest>(Kind::Request(71)),
    MessageType::of::<wire::GetTelemetrySubscriptionsResponse>(Kind::Response),
    MessageType::of::<wire::GroupMetadataKey>(Kind::Key(2)),
    MessageType::of::<wire::GroupMetadataValue>(Kind::Value(2)),
    MessageType::of::<wire::HeartbeatRequest>(Kind::Request(12)),
    MessageType::of::<wire::HeartbeatResponse>(Kind::Response),
    MessageType::of::<wire::IncrementalAlterConfigsRequest>(Kind::Request(44)),
    MessageType::of::<wire::IncrementalAlterConfigsResponse>(Kind::Response),
    MessageType::of::<wire::InitProducerIdRequest>(Kind::Request(22)),
    MessageType::of::<wire::InitProducerIdResponse>(Kind::Response),
    MessageType::of::<wire::InitializeShareGroupStateRequest>(Kind::Request(83)),
    MessageType::of::<wire::InitializeShareGroupStateResponse>(Kind::Response),
    MessageType::of::<wire::JoinGroupRequest>(Kind::Request(11)),
    MessageType::of::<wire::JoinGroupResponse>(Kind::Response),
    MessageType::of::<wire::KRaftVersionRecord>(Kind::Data),
    MessageType::of::<wire::LeaderChangeMessage>(Kind::Data),
    MessageType::of::<wire::LeaveGroupRequest>(Kind::Request(13)),
    MessageType::of::<wire::LeaveGroupResponse>(Kind::Response),
    MessageType::of::<wire::LegacyOffsetCommitKey>(Kind::Key(0)),
    MessageType::of::<wire::LegacyOffsetCommitValue>(Kind::Value(0)),
    MessageType::of::<wire::ListConfigResourcesRequest>(Kind::Request(74)),
    MessageType::of::<wire::ListConfigResourcesResponse>(Kind::Response),
    MessageType::of::<wire::ListGroupsRequest>(Kind::Request(16)),
    MessageType::of::<wire::ListGroupsResponse>(Kind::Response),
    MessageType::of::<wire::ListOffsetsRequest>(Kind::Request(2)),
    MessageType::of::<wire::ListOffsetsResponse>(Kind::Response),
    MessageType::of::<wire::ListPartitionReassignmentsRequest>(Kind::Request(46)),
    MessageType::of::<wire::ListPartitionReassignmentsResponse>(Kind::Response),
    MessageType::of::<wire::ListRecoveryPointsRequest>(Kind::Request(20013)),
    MessageType::of::<wire::ListRecoveryPointsResponse>(Kind::Response),
    MessageType::of::<wire::ListTransactionsRequest>(Kind::Request(66)),
    MessageType::of::<wire::ListTransactionsResponse>(Kind::Response),
    MessageType::of::<wire::LoadPackRequest>(Kind::Request(20020)),
    MessageType::of::<wire::LoadPackResponse>(Kind::Response),
    MessageType::of::<wire::ManageBackupRequest>(Kind::Request(20011)),
    MessageType::of::<wire::ManageBackupResponse>(Kind::Response),
    MessageType::of::<wire::MetadataRequest>(Kind::Request(3)),
    MessageType::of::<wire::MetadataResponse>(Kind::Response),
    MessageType::of::<wire::MirrorAppendRequest>(Kind::Request(20002)),
    MessageType::of::<wire::MirrorAppendResponse>(Kind::Response),
    MessageType::of::<wire::NoOpRecord>(Kind::Metadata(20)),
    MessageType::of::<wire::OffsetCommitKey>(Kind::Key(1)),
    MessageType::of::<wire::OffsetCommitRequest>(Kind::Request(8)),
    MessageType::of::<wire::OffsetCommitResponse>(Kind::Response),
    MessageType::of::<wire::OffsetCommitValue>(Kind::Value(1)),
    MessageType::of::<wire::OffsetDeleteRequest>(Kind::Request(47)),
    MessageType::of::<wire::OffsetDeleteResponse>(Kind::Response),
    MessageType::of::<wire::OffsetFetchRequest>(Kind::Request(9)),
    MessageType::of::<wire::OffsetFetchResponse>(Kind::Response),
    MessageType::of::<wire::OffsetForLeaderEpochRequest>(Kind::Request(23)),
    MessageType::of::<wire::OffsetForLeaderEpochResponse>(Kind::Response),
    MessageType::of::<wire::PartitionChangeRecord>(Kind::Metadata(5)),
    MessageType::of::<wire::PartitionRecord>(Kind::Metadata(3)),
    MessageType::of::<wire::ProduceRequest>(Kind::Request(0)),
    MessageType::of::<wire::ProduceResponse>(Kind::Response),
    MessageType::of::<wire::ProducerIdsRecord>(Kind::Metadata(15)),
    MessageType::of::<wire::PushTelemetryRequest>(Kind::Request(72)),
    MessageType::of::<wire::PushTelemetryResponse>(Kind::Response),
    MessageType::of::<wire::QuorumStateData>(Kind::Data),
    MessageType::of::<wire::ReadShareGroupStateRequest>(Kind::Request(84)),
    MessageType::of::<wire::ReadShareGroupStateResponse>(Kind::Response),
    MessageType::of::<wire::ReadShareGroupStateSummaryRequest>(Kind::Request(87)),
    MessageType::of::<wire::ReadShareGroupStateSummaryResponse>(Kind::Response),
    MessageType::of::<wire::RegisterBrokerRecord>(Kind::Metadata(0)),
    MessageType::of::<wire::RegisterControllerRecord>(Kind::Metadata(27)),
    MessageType::of::<wire::RemoveAccessControlEntryRecord>(Kind::Metadata(19)),
    MessageType::of::<wire::RemoveDelegationTokenRecord>(Kind::Metadata(26)),
    MessageType::of::<wire::RemoveRaftVoterRequest>(Kind::Request(81)),
    MessageType::of::<wire::RemoveRaftVoterResponse>(Kind::Response),
    MessageType::of::<wire::RemoveTopicRecord>(Kind::Metadata(9)),
    MessageType::of::<wire::RemoveUserScramCredentialRecord>(Kind::Metadata(22)),
    MessageType::of::<wire::RenewDelegationTokenRequest>(Kind::Request(39)),
    MessageType::of::<wire::RenewDelegationTokenResponse>(Kind::Response),
    MessageType::of::<wire::RequestHeader>(Kind::Data),
    MessageType::of::<wire::ResponseHeader>(Kind::Data),
    MessageType::of::<wire::RestoreTopicRequest>(Kind::Request(20012)),
    MessageType::of::<wire::RestoreTopicResponse>(Kind::Response),
    MessageType::of::<wire::SaslAuthenticateRequest>(Kind::Request(36)),
    MessageType::of::<wire::SaslAuthenticateResponse>(Kind::Response),
    MessageType::of::<wire::SaslHandshakeRequest>(Kind::Request(17)),
    MessageType::of::<wire::SaslHandshakeResponse>(Kind::Response),
    MessageType::of::<wire::ShareAcknowledgeRequest>(Kind::Request(79)),
    MessageType::of::<wire::ShareAcknowledgeResponse>(Kind::Response),
    MessageType::of::<wire::ShareFetchRequest>(Kind::Request(78)),
    MessageType::of::<wire::ShareFetchResponse>(Kind::Response),
    MessageType::of::<wire::ShareGroupCurrentMemberAssignmentKey>(Kind::Key(14)),
    MessageType::of::<wire::ShareGroupCurrentMemberAssignmentValue>(Kind::Value(14)),
    MessageType::of::<wire::ShareGroupDescribeRequest>(Kind::Request(77)),
    MessageType::of::<wire::ShareGroupDescribeResponse>(Kind::Response),
    MessageType::of::<wire::ShareGroupHeartbeatRequest>(Kind::Request(76)),
    MessageType::of::<wire::ShareGroupHeartbeatResponse>(Kind::Response),
    MessageType::of::<wire::ShareGroupMemberMetadataKey>(Kind::Key(10)),
    MessageType::of::<wire::ShareGroupMemberMetadataValue>(Kind::Value(10)),
    MessageType::of::<wire::ShareGroupMetadataKey>(Kind::Key(11)),
    MessageType::of::<wire::ShareGroupMetadataValue>(Kind::Value(11)),
    MessageType::of::<wire::ShareGroupStatePartitionMetadataKey>(Kind::Key(15)),
    MessageType::of::<wire::ShareGroupStatePartitionMetadataValue>(Kind::Value(15)),
    MessageType::of::<wire::ShareGroupTargetAssignmentMemberKey>(Kind::Key(13)),
    MessageType::of::<wire::ShareGroupTargetAssignmentMemberValue>(Kind::Value(13)),
    MessageType::of::<wire::ShareGroupTargetAssignmentMetadataKey>(Kind::Key(12)),
    MessageType::of::<wire::ShareGroupTargetAssignmentMetadataValue>(Kind::Value(12)),
    MessageType::of::<wire::ShareSnapshotKey>(Kind::Key(0)),
    MessageType::of::<wire::ShareSnapshotValue>(Kind::Value(0)),
    MessageType::of::<wire::ShareUpdateKey>(Kind::Key(1)),
    MessageType::of::<wire::ShareUpdateValue>(Kind::Value(1)),
    MessageType::of::<wire::SnapshotFooterRecord>(Kind::Data),
    MessageType::of::<wire::SnapshotHeaderRecord>(Kind::Data),
    MessageType::of::<wire::StreamsGroupCurrentMemberAssignmentKey>(Kind::Key(22)),
    MessageType::of::<wire::StreamsGroupCurrentMemberAssignmentValue>(Kind::Value(22)),
    MessageType::of::<wire::StreamsGroupDescribeRequest>(Kind::Request(89)),
    MessageType::of::<wire::StreamsGroupDescribeResponse>(Kind::Response),
    MessageType::of::<wire::StreamsGroupHeartbeatRequest>(Kind::Request(88)),
    MessageType::of::<wire::StreamsGroupHeartbeatResponse>(Kind::Response),
    MessageType::of::<wire::StreamsGroupMemberMetadataKey>(Kind::Key(19)),
    MessageType::of::<wire::StreamsGroupMemberMetadataValue>(Kind::Value(19)),
    MessageType::of::<wire::StreamsGroupMetadataKey>(Kind::Key(17)),
    MessageType::of::<wire::StreamsGroupMetadataValue>(Kind::Value(17)),
    MessageType::of::<wire::StreamsGroupTargetAssignmentMemberKey>(Kind::Key(21)),
    MessageType::of::<wire::StreamsGroupTargetAssignmentMemberValue>(Kind::Value(21)),
    MessageType::of::<wire::StreamsGroupTargetAssignmentMetadataKey>(Kind::Key(20)),
    MessageType::of::<wire::StreamsGroupTargetAssignmentMetadataValue>(Kind::Value(20)),
    MessageType::of::<wire::StreamsGroupTopologyDescriptionUpdateRequest>(Kind::Request(93)),
    MessageType::of::<wire::StreamsGroupTopologyDescriptionUpdateResponse>(Kind::Response),
    MessageType::of::<wire::StreamsGroupTopologyKey>(Kind::Key(23)),
    MessageType::of::<wire::StreamsGroupTopologyValue>(Kind::Value(23)),
    MessageType::of::<wire::SyncGroupRequest>(Kind::Request(14)),
    MessageType::of::<wire::SyncGroupResponse>(Kind::Response),
    MessageType::of::<wire::TopicRecord>(Kind::Metadata(2)),
    MessageType::of::<wire::TransactionLogKey>(Kind::Key(0)),
    MessageType::of::<wire::TransactionLogValue>(Kind::Value(0)),
    MessageType::of::<wire::TxnOffsetCommitRequest>(Kind::Request(28)),
    MessageType::of::<wire::TxnOffsetCommitResponse>(Kind::Response),
    MessageType::of::<wire::UnfenceBrokerRecord>(Kind::Metadata(8)),
    MessageType::of::<wire::UnregisterBrokerRecord>(Kind::Metadata(1)),
    MessageType::of::<wire::UnregisterBrokerRequest>(Kind::Request(64)),
    MessageType::of::<wire::UnregisterBrokerResponse>(Kind::Response),
    MessageType::of::<wire::UnregisterControllerRecord>(Kind::Metadata(29)),
    MessageType::of::<wire::UnregisterControllerRequest>(Kind::Request(94)),
    MessageType::of::<wire::UnregisterControllerResponse>(Kind::Response),
    MessageType::of::<wire::UpdateFeaturesRequest>(Kind::Request(57)),
    MessageType::of::<wire::UpdateFeaturesResponse>(Kind::Response),
    MessageType::of::<wire::UpdateRaftVoterRequest>(Kind::Request(82)),
    MessageType::of::<wire::UpdateRaftVoterResponse>(Kind::Response),
    MessageType::of::<wire::UserScramCredentialRecord>(Kind::Metadata(11)),
    MessageType::of::<wire::VoteRequest>(Kind::Request(52)),
    MessageType::of::<wire::VoteResponse>(Kind::Response),
    MessageType::of::<wire::VotersRecord>(Kind::Data),
    MessageType::of::<wire::WriteShareGroupStateRequest>(Kind::Request(85)),
    MessageType::of::<wire::WriteShareGroupStateResponse>(Kind::Response),
    MessageType::of::<wire::WriteTxnMarkersRequest>(Kind::Request(27)),
    MessageType::of::<wire::WriteTxnMarkersResponse>(Kind::Response),
    MessageType::of::<wire::ZkMigrationStateRecord>(Kind::Metadata(21)),
];
