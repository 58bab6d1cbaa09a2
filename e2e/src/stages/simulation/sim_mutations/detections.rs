//! The test that detects each mistake. The match is exhaustive, so a new mistake does not compile without its test.

use mistakes::Mistake;

/// The failure of a comparison, as opposed to that of a wait or a request on the way to it.
const UNEQUAL: &str = "assertion `left == right` failed";

/// A test that passes as it is, and fails with a mistake.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Test {
    pub suite: Suite,
    /// The full name, as `cargo test -- --list` prints it.
    pub name: &'static str,
    /// A text that the failure must contain.
    pub failure_message: Option<&'static str>,
}

/// A test executable: the unit tests of the crate of that name, unless stated otherwise.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Suite {
    Quorum,
    Replication,
    Storage,
    /// `broker/storage/tests/log`.
    StorageLog,
    Image,
    Controller,
    Coordinator,
    Transactions,
    Share,
    /// The unit tests of `node`.
    NodeUnit,
    /// `broker/node/tests/simulated`.
    Node,
}

impl Suite {
    /// The name of the cargo target.
    pub fn target(self) -> &'static str {
        match self {
            Suite::Quorum => "ottla_quorum",
            Suite::Replication => "ottla_replication",
            Suite::Storage => "ottla_storage",
            Suite::StorageLog => "log",
            Suite::Image => "ottla_image",
            Suite::Controller => "ottla_controller",
            Suite::Coordinator => "ottla_coordinator",
            Suite::Transactions => "ottla_transactions",
            Suite::Share => "ottla_share",
            Suite::NodeUnit => "ottla_node",
            Suite::Node => "simulated",
        }
    }

    fn test(self, name: &'static str) -> Test {
        Test { suite: self, name, failure_message: None }
    }
}

impl Test {
    fn failing_with(self, message: &'static str) -> Test {
        Test { failure_message: Some(message), ..self }
    }
}

#[rustfmt::skip]
pub fn detecting_test(mistake: Mistake) -> Test {
    use Suite::*;

    match mistake {
        // Quorum
        Mistake::VoteIsNotKept =>
            Node.test("cluster::metadata_log::a_voter_remembers_its_vote_after_a_power_loss"),
        Mistake::VoteIsGivenTwice =>
            Quorum.test("tests::three_voters::only_one_candidate_gets_the_vote_of_an_epoch"),
        Mistake::VoteIgnoresLength =>
            Quorum.test("tests::three_voters::a_shorter_log_gets_no_vote"),
        Mistake::ElectionIsWonOneVoteShort =>
            Quorum.test("tests::three_voters::a_candidate_needs_a_second_vote_and_a_late_pre_vote_is_none"),
        Mistake::MetadataCommitsOneVoterShort =>
            Quorum.test("tests::three_voters::a_commit_needs_a_second_voter_with_the_same_records"),
        Mistake::MetadataTailIsKept =>
            Quorum.test("log_view::tests::logs_diverge_where_an_epoch_ends_earlier_or_is_missing"),
        Mistake::CutOffMetadataStaysInTheImage =>
            Node.test("cluster::metadata_log::a_truncated_record_leaves_the_image"),
        Mistake::DecisionIsAnsweredBeforeItsCommit =>
            Node.test("cluster::metadata_log::a_deposed_controller_does_not_acknowledge_its_uncommitted_write"),
        Mistake::RecordBehindTheSnapshotIsSkipped =>
            Node.test("cluster::bootstrap::a_log_that_lacks_them_gets_them_and_keeps_its_changes"),
        Mistake::VoteIgnoresLastEpoch =>
            Quorum.test("tests::three_voters::a_longer_log_of_an_older_epoch_gets_no_vote"),
        Mistake::LatePreVoteIsAVote =>
            Quorum.test("tests::three_voters::a_candidate_needs_a_second_vote_and_a_late_pre_vote_is_none"),
        Mistake::DivergingVoterCountsForTheCommit =>
            Quorum.test("tests::three_voters::a_commit_needs_a_second_voter_with_the_same_records"),
        Mistake::CutOffVotersStillCount =>
            Quorum.test("tests::three_voters::a_truncation_restores_the_earlier_voters"),
        Mistake::ObserverSticksToASilentLeader =>
            Quorum.test("tests::three_voters::an_observer_turns_to_another_voter_when_its_leader_does_not_respond"),
        Mistake::FetchedMetadataIsNotFlushed =>
            Node.test("cluster::metadata_log::the_followers_keep_a_committed_record_through_a_power_loss"),
        Mistake::SnapshotHoldsWhatIsNotCommitted =>
            Node.test("cluster::metadata_log::a_snapshot_has_no_uncommitted_record"),
        Mistake::AnotherLeadersCommitConfirms =>
            Node.test("cluster::metadata_log::a_deposed_controller_does_not_acknowledge_its_uncommitted_write"),

        // Replication
        Mistake::FillersAreServedAsTheyAre =>
            Node.test("cluster::mirror::a_client_that_moves_only_past_records_reads_a_copy_to_its_end"),
        Mistake::AnyRestartedReplicaProvesFsync =>
            Node.test("cluster::missing_node::a_replica_without_a_proof_does_not_count"),
        Mistake::ThrottledFetchSleepsOn =>
            Node.test("cluster::one_follower::a_throttled_follower_continues_as_soon_as_its_rate_allows"),
        Mistake::HeartbeatsKeepASilentConnection =>
            Node.test("cluster::network_faults::no_silent_connection_fences_a_broker"),
        Mistake::FastestReplicaCommits =>
            Replication.test("leader::tests::records_on_all_in_sync_replicas_are_committed"),
        Mistake::SentRecordsCountAsReplicated =>
            Replication.test("leader::tests::records_on_all_in_sync_replicas_are_committed"),
        Mistake::JoiningReplicaIsNotAwaited =>
            Replication.test("leader::tests::a_joining_replica_is_in_the_maximal_isr"),
        Mistake::ReplicaJoinsBeforeItHasCaughtUp =>
            Replication.test("leader::tests::a_joining_replica_is_in_the_maximal_isr"),
        Mistake::TooFewReplicasAreEnough =>
            Replication.test("leader::tests::records_on_all_in_sync_replicas_are_committed"),
        Mistake::AppendIsAnsweredBeforeItsCommit =>
            Node.test("cluster::one_follower::neither_a_batch_nor_its_retry_is_acknowledged_before_the_follower_has_it"),
        Mistake::ConsumersSeeWhatIsNotCommitted =>
            Node.test("cluster::one_follower::a_consumer_gets_only_what_the_follower_has"),
        Mistake::LongerTailIsOverlooked =>
            Replication.test("truncation::tests::a_fetcher_diverges_with_more_records_or_an_epoch_that_the_leader_lacks"),
        Mistake::DeletedRecordsStayAtFollowers =>
            Node.test("cluster::deleted_records_do_not_come_back_with_another_leader"),
        Mistake::RepeatedBatchIsAnsweredAtOnce =>
            Node.test("cluster::one_follower::neither_a_batch_nor_its_retry_is_acknowledged_before_the_follower_has_it"),
        Mistake::UnresolvedReferenceIsSkipped =>
            Node.test("cluster::transport::a_follower_that_lacks_one_batch_of_a_pack_skips_nothing"),
        Mistake::ReferenceIsSentAgain =>
            Node.test("cluster::transport::a_follower_that_lacks_one_batch_of_a_pack_skips_nothing"),
        Mistake::NotesOutliveTheirBatches =>
            NodeUnit.test("replicas::packed::notes::tests::notes_end_with_a_truncation_a_role_or_their_commit"),
        Mistake::DirectBatchOvertakesAPack =>
            Node.test("cluster::transport::a_connections_batches_keep_their_order_while_the_route_changes"),
        Mistake::WaitingWritesEndWithTheirConnection =>
            Node.test("cluster::transport::only_writes_without_acks_outlive_their_connection"),
        Mistake::UnansweredIsrChangeIsRefused =>
            Replication.test("leader::tests::the_maximal_isr_is_kept_while_an_outcome_is_unknown"),
        Mistake::TooSmallIsrCommits =>
            Replication.test("leader::tests::records_on_all_in_sync_replicas_are_committed"),
        Mistake::NewLeaderTellsAnOldEnd =>
            Replication.test("leader::tests::a_new_leader_has_caught_up_at_the_start_of_its_epoch"),
        Mistake::JoiningIgnoresTheEpochStart =>
            Replication.test("leader::tests::a_joining_replica_is_in_the_maximal_isr"),
        Mistake::IsrChangeIsNotAskedAgain =>
            Replication.test("leader::tests::the_maximal_isr_is_kept_while_an_outcome_is_unknown"),
        Mistake::FollowerCutsToItsHighWatermark =>
            Node.test("cluster::one_follower::a_diverging_replica_never_truncates_committed_records"),
        Mistake::OtherEpochIsOverlooked =>
            Replication.test("truncation::tests::a_fetcher_diverges_with_more_records_or_an_epoch_that_the_leader_lacks"),
        Mistake::FollowersQueueBehindProducers =>
            Node.test("security::memory::a_write_that_waits_for_a_follower_holds_no_request_memory"),

        // Storage
        Mistake::RetentionAbortsTheCleaner =>
            StorageLog.test("cleaner::retention_waits_for_a_pass"),
        Mistake::RecoveryChecksNoChecksums =>
            StorageLog.test("recovery_truncates_a_torn_tail_and_later_segments"),
        Mistake::RecoveryForgetsProducers =>
            StorageLog.test("producer_limit::a_restart_neither_frees_the_pool_nor_forgets_a_producer"),
        Mistake::FlushCoversWhatCameMeanwhile =>
            StorageLog.test("a_record_that_is_appended_during_a_flush_stays_unflushed"),
        Mistake::FlushForgetsRolledSegments =>
            StorageLog.test("a_flush_syncs_only_what_has_changed"),
        Mistake::SequencesAreNotChecked =>
            Storage.test("producer_state::tests::the_last_five_batches_are_duplicates_and_older_ones_are_out_of_order"),
        Mistake::EpochWithoutRecordsIsKept =>
            StorageLog.test("truncating_to_the_log_end_removes_an_epoch_without_records"),
        Mistake::LogStartIsNotCheckpointed =>
            Node.test("logs::deleted_records_stay_deleted_when_a_log_cannot_be_closed"),
        Mistake::CleanerDropsTheNewestRecord =>
            StorageLog.test("cleaner::a_tombstone_is_removed_after_its_key_and_its_delete_horizon"),
        Mistake::TruncationKeepsProducers =>
            StorageLog.test("transactions::aborted_transactions_are_indexed_in_the_segment_of_their_marker"),
        Mistake::CleanShutdownMarkStays =>
            Storage.test("log_dir::tests::the_clean_shutdown_file_is_taken_once"),
        Mistake::FlushForgetsTheDirectory =>
            StorageLog.test("a_flush_syncs_only_what_has_changed"),
        Mistake::FetchedEpochsAreNotFlushed =>
            StorageLog.test("a_flush_is_due_by_messages_and_by_time"),
        Mistake::EndedTransactionHasOriginals =>
            Storage.test("producer_state::tests::a_batch_of_an_ended_transaction_is_no_original"),
        Mistake::SequenceGapIsAccepted =>
            Storage.test("producer_state::tests::the_last_five_batches_are_duplicates_and_older_ones_are_out_of_order"),
        Mistake::OldBatchesAreReadUnchecked =>
            StorageLog.test("corruption::a_corrupt_batch_is_never_returned"),
        Mistake::RecoveryAcceptsHoles =>
            StorageLog.test("repair::a_shortened_or_emptied_segment_loses_no_offset_and_is_repaired"),
        Mistake::LostSegmentsCountAsDeleted =>
            StorageLog.test("lost_segments::lost_segments_cannot_be_read_until_they_are_repaired"),
        Mistake::RecoveryTrustsThePageCache =>
            StorageLog.test("records_after_a_failed_fsync_are_durable_once_flushed"),

        // Tiered storage
        Mistake::HeadIsWrittenUnconditionally =>
            Node.test("tiered::races::a_late_write_of_a_former_leader_does_not_replace_the_head"),
        Mistake::UploadPassesTheStableOffset =>
            Node.test("tiered::transactions::no_restore_or_recovery_commits_a_transaction_whose_end_it_lacks"),
        Mistake::ObjectsAreDeletedBeforeTheHeadWrite =>
            Node.test("tiered::races::an_expired_object_stays_until_a_head_without_it_is_written"),
        Mistake::LocalRetentionIgnoresTheBucket =>
            Node.test("tiered::reads::an_outage_delays_only_remote_reads_and_sends_nobody_past_a_record"),
        Mistake::DownloadsAreNotVerified =>
            Node.test("tiered::reads::a_missing_or_corrupt_object_is_an_error_until_it_is_restored"),
        Mistake::RemoteReadsOmitAborts =>
            Node.test("tiered::transactions::an_exact_restore_aborts_what_was_open_at_the_cut"),
        Mistake::NewReplicaForgetsProducers =>
            Node.test("tiered::losses::a_new_replica_copies_nothing_uploaded_and_knows_the_producers"),
        Mistake::CompactedBatchesAreAppendedToTheBackup =>
            Node.test("tiered::backup::a_tombstone_that_is_cleaned_during_an_outage_still_deletes_its_key")
                .failing_with(UNEQUAL),
        Mistake::PointDoesNotAwaitUploads =>
            Node.test("tiered::points::a_point_settles_for_the_records_before_a_long_transaction"),
        Mistake::HoldJudgesByNewestTimestamp =>
            Node.test("tiered::holds::old_records_in_an_object_with_new_ones_are_announced_and_held")
                .failing_with(UNEQUAL),
        Mistake::HoldEndsByAgeAtRestore =>
            Node.test("tiered::holds::a_hold_ends_only_if_the_retention_keeps_the_records_at_their_present_age")
                .failing_with(UNEQUAL),
        Mistake::OffsetsAreSavedLast =>
            Node.test("tiered::points::a_group_does_not_skip_input_whose_output_came_after_the_point")
                .failing_with(UNEQUAL),
        Mistake::TransactionWithoutItsEndIsCommitted =>
            Node.test("tiered::transactions::no_restore_or_recovery_commits_a_transaction_whose_end_it_lacks"),
        Mistake::CommitsAreNotPaused =>
            Node.test("tiered::transactions::every_point_has_each_transfer_whole_and_with_its_offset"),
        Mistake::FootersAreNotAmended =>
            Node.test("tiered::transactions::a_tiered_transaction_that_a_recovery_aborts_stays_aborted_in_the_bucket"),
        Mistake::PointsComeFromTheListingAlone =>
            Node.test("tiered::listings::a_point_that_the_listing_lacks_keeps_its_records_and_restores"),
        Mistake::UnlistedObjectIsMissing =>
            Node.test("tiered::listings::an_object_that_the_listing_lacks_is_restored"),
        Mistake::SweepDeletesOnlyListedObjects =>
            Node.test("tiered::listings::an_erasure_deletes_what_the_listing_lacks_and_says_that_it_cannot_be_sure"),
        Mistake::EmptiedFolderIsAnUnfinishedPoint =>
            Node.test("tiered::listings::emptied_folders_keep_nothing"),
        Mistake::MarksOfEarlierOwnersAreIgnored =>
            Node.test("tiered::takeovers::a_topic_that_an_earlier_owner_has_deleted_is_erased"),
        Mistake::ExpiryTrustsTheWallClock =>
            Node.test("tiered::clocks::brokers_that_start_with_a_clock_far_ahead_expire_nothing_early"),
        Mistake::RestoredUsersAreNotSuspended =>
            Node.test("tiered::revoked_users::what_a_resource_owned_is_suspended_until_it_is_stated_again"),
        Mistake::ShutdownWritesNoPoint =>
            Node.test("tiered::last_points::nodes_that_stop_together_write_a_last_point"),
        Mistake::HeadIsNotRebuilt =>
            Node.test("tiered::takeovers::a_cluster_that_takes_its_bucket_back_has_its_tiered_records"),
        Mistake::AbortsOfAnotherOwnerStay =>
            Node.test("tiered::transactions::a_cluster_that_takes_its_bucket_back_has_its_committed_transactions"),
        Mistake::AbandonedHistoryIsRestored =>
            Node.test("tiered::takeovers::a_deleted_topic_is_restored_as_its_own_cluster_has_left_it"),
        Mistake::LogFollowsAnotherOwnersStart =>
            Node.test("tiered::takeovers::the_retention_of_another_owner_deletes_nothing_of_a_cluster_that_takes_its_bucket_back"),
        Mistake::HeadForgetsItsManifests =>
            Node.test("tiered::mishaps::a_wrong_retention_takes_nothing_from_a_point"),
        Mistake::SweepIgnoresLaterPoints =>
            Node.test("tiered::races::a_sweep_keeps_the_manifests_of_points_that_it_has_not_read"),

        // Share and streams
        Mistake::AcknowledgementIsNotAwaited =>
            Node.test("cluster::power_loss::with_fsync_durability_a_share_group_keeps_its_acknowledgements"),
        Mistake::LocksAreIgnored =>
            Share.test("tests::delivery::a_locked_record_is_not_acquired_again_until_its_lock_expires"),
        Mistake::HolesAreArchived =>
            Share.test("tests::delivery::a_new_leader_delivers_the_records_between_stored_batches"),
        Mistake::ArchivingIsNotResumed =>
            Share.test("tests::archiving::a_new_leader_resumes_archiving_and_does_not_deliver_again"),
        Mistake::NeededSnapshotsArePruned =>
            Share.test("tests::coordinator::pruning_keeps_the_last_snapshot_of_every_key"),
        Mistake::TaskRevocationIsNotAwaited =>
            Coordinator.test("tests::streams_members::a_static_member_brings_no_second_copy_into_another_process"),

        // Coordinator
        Mistake::FormerMembersMayCommit =>
            Coordinator.test("tests::offsets::members_commit_in_their_generation"),
        Mistake::GenerationDoesNotGrow =>
            Coordinator.test("tests::membership::an_expired_member_is_removed_and_the_others_rebalance"),
        Mistake::SilentMemberStays =>
            Coordinator.test("tests::membership::an_expired_member_is_removed_and_the_others_rebalance"),
        Mistake::GroupIsAnsweredBeforeTheCommit =>
            Node.test("cluster::coordinator_errors::a_commit_that_times_out_on_a_follower_gets_coordinator_not_available"),
        Mistake::NewestCommitsAreNotLoaded =>
            Node.test("cluster::offsets::the_next_coordinator_loads_a_commit_above_its_high_watermark"),
        Mistake::DeletedOffsetsAreLoaded =>
            Node.test("consumer_groups::a_group_is_loaded_from_a_compacted_log"),
        Mistake::FormerCoordinatorGoesOn =>
            Node.test("cluster::offsets::a_former_coordinator_returns_no_offsets"),
        Mistake::OffsetsOutliveTheirTopic =>
            Coordinator.test("tests::offsets::offsets_do_not_apply_to_a_recreated_topic"),
        Mistake::AssignmentIsNotRecorded =>
            Coordinator.test("tests::membership::a_new_coordinator_knows_the_last_generation"),
        Mistake::LoadedMembersHaveNoSession =>
            Coordinator.test("tests::membership::a_new_coordinator_knows_the_last_generation"),
        Mistake::SyncDoesNotAwaitTheLeader =>
            Coordinator.test("tests::membership::a_leader_that_does_not_sync_is_replaced"),
        Mistake::HeartbeatHidesTheRebalance =>
            Coordinator.test("tests::membership::leaving_starts_a_rebalance_and_the_last_member_empties_the_group"),
        Mistake::LeaveStartsNoRebalance =>
            Coordinator.test("tests::membership::leaving_starts_a_rebalance_and_the_last_member_empties_the_group"),
        Mistake::OffsetsAreReadBeforeTheirCommit =>
            Node.test("cluster::offsets::offsets_are_returned_only_once_replicated"),
        Mistake::FailedGroupWriteIsConfirmed =>
            Node.test("cluster::coordinator_errors::a_commit_that_times_out_on_a_follower_gets_coordinator_not_available"),
        Mistake::OneRecordOfEachBatchIsLoaded =>
            Node.test("consumer_groups::a_member_needs_the_feature_and_keeps_its_assignment_across_a_restart"),

        // Controller
        Mistake::UncleanLeaderIsAlwaysAllowed =>
            Controller.test("tests::eligible_leaders::a_replica_that_leaves_an_isr_below_the_minimum_stays_eligible"),
        Mistake::PreferredLeaderNeedNotBeInSync =>
            Controller.test("tests::reassignments::the_preferred_leader_is_elected_once_it_is_back_in_sync"),
        Mistake::NewLeaderKeepsTheEpoch =>
            Controller.test("tests::alter_partition::a_leader_hands_over_by_leaving_the_isr"),
        Mistake::EligibilityIsNeverTakenBack =>
            Controller.test("tests::eligible_leaders::a_replica_that_leaves_an_isr_below_the_minimum_stays_eligible"),
        Mistake::ReturningBrokerLeadsNothing =>
            Controller.test("tests::eligible_leaders::a_clean_shutdown_keeps_eligibility"),
        Mistake::ReassignmentAwaitsNobody =>
            Controller.test("tests::alter_partition::a_reassignment_completes_when_its_replica_is_in_sync"),
        Mistake::ProducerIdsAreGivenTwice =>
            Controller.test("tests::lifecycle::producer_ids_never_repeat"),
        Mistake::ConfigsOutliveTheirTopic =>
            Image.test("tests::removing_a_topic_removes_its_configs"),
        Mistake::NewTopicTakesAnOldLog =>
            Node.test("cluster::one_follower::a_follower_that_missed_the_recreation_of_its_topic_keeps_no_old_record"),
        Mistake::CrashedBrokerStaysEligible =>
            Controller.test("tests::eligible_leaders::an_unclean_shutdown_ends_eligibility"),
        Mistake::LastLeaderComparesNoLogs =>
            Replication.test("longest_log::tests::the_longest_log_leads_once_every_replica_has_reported"),
        Mistake::FencingsOverlookEachOther =>
            Controller.test("tests::lifecycle::brokers_with_many_partitions_are_fenced_one_at_a_time"),
        Mistake::StaleIsrChangeIsGranted =>
            Controller.test("tests::alter_partition::stale_and_invalid_requests_change_nothing"),
        Mistake::GoneBrokerJoinsTheIsr =>
            Controller.test("tests::alter_partition::a_fenced_or_restarted_replica_cannot_join_the_isr"),
        Mistake::NewControllerStartsNoSessions =>
            Controller.test("tests::lifecycle::a_new_controller_fences_a_broker_that_never_contacts_it"),
        Mistake::ElectionIgnoresEligibleReplicas =>
            Controller.test("tests::eligible_leaders::a_replica_that_leaves_an_isr_below_the_minimum_stays_eligible"),
        Mistake::EligibilityOutlivesItsMinIsr =>
            Controller.test("tests::eligible_leaders::lowering_min_isr_clears_the_elr"),
        Mistake::SnapshotForgetsProducerIds =>
            Image.test("tests::a_snapshot_rebuilds_the_same_image"),
        Mistake::MetadataWaitsForAStalledPartition =>
            Node.test("cluster::slow_neighbours::a_stalled_partition_holds_up_neither_the_controller_nor_a_controlled_shutdown"),
        Mistake::ControllerWaitsForItsBroker =>
            Node.test("cluster::slow_neighbours::the_controller_responds_while_its_own_broker_cannot_remove_a_log"),

        // Transactions
        Mistake::TimedOutTransactionCommits =>
            Transactions.test("tests::a_timeout_counts_from_the_first_partition_and_survives_a_reload"),
        Mistake::InitKeepsTheProducerEpoch =>
            Transactions.test("tests::a_new_producer_aborts_and_fences_the_previous_one"),
        Mistake::OpenTransactionsAreRead =>
            Node.test("cluster::transactional_writes::a_marker_ends_the_wait_of_a_read_committed_fetch"),
        Mistake::PartitionsAreNotVerified =>
            Node.test("cluster::transactional_writes::a_partition_must_be_added_before_an_old_client_writes_to_it"),
        Mistake::PreparedTransactionsAreNotResumed =>
            Node.test("cluster::transaction_coordinator::the_next_coordinator_writes_the_markers_of_a_prepared_transaction"),
        Mistake::PendingOffsetsAreIgnored =>
            Coordinator.test("tests::records::transactional_offsets_wait_for_their_marker"),
        Mistake::CleanerDoesNotWaitForReplicas =>
            Node.test("cluster::compaction::a_tombstone_outlives_its_retention_until_an_offline_replica_has_it"),
        Mistake::TransactionIndexIsTrusted =>
            StorageLog.test("transaction_state::no_flipped_bit_of_a_transaction_index_changes_a_read"),

        // Consumer protocol
        Mistake::RevocationIsNotAwaited =>
            Coordinator.test("tests::consumer_groups::a_partition_moves_only_after_its_owner_has_revoked_it"),
        Mistake::StaleMemberEpochMayCommit =>
            Coordinator.test("tests::consumer_groups::commits_are_checked_against_the_epoch_in_which_a_partition_was_assigned"),
    }
}
