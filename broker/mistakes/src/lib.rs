//! Deliberate bugs that test the tests. `ottla-sim --mistake NAME`, or `OTTLA_MISTAKE=NAME` for `cargo test`, enables one
//! for a whole process, and the run must fail.
//!
//! Each bug is an [`inject!`] call on a line of its own, so deleting those lines leaves the correct code. Without debug
//! assertions the calls compile to nothing.

use std::fmt;
use std::str::FromStr;
use std::sync::OnceLock;

/// The part of the broker that contains a mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Area {
    /// `quorum` and its driver.
    Quorum,
    /// `replication`, with leaders and followers in `node`.
    Replication,
    /// `storage`.
    Storage,
    /// `coordinator` and its runtime.
    Coordinator,
    /// `controller` and the code that applies its records.
    Controller,
    /// `transactions`, and transactional reads, writes and offsets in `node` and `coordinator`.
    Transactions,
    /// The consumer group protocol (KIP-848) in `coordinator`.
    ConsumerProtocol,
    /// `remote`, with uploads, downloads and local retention in `node` and `storage`.
    TieredStorage,
    /// `share`, with share and streams groups in `coordinator` and `node`.
    ShareAndStreams,
}

macro_rules! mistakes {
    ($($area:ident { $($(#[doc = $text:literal])+ $name:ident)+ })+) => {
        /// A bug that can be enabled. Each variant's doc comment describes the wrong behaviour.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Mistake {
            $($($(#[doc = $text])+ $name,)+)+
        }

        impl Mistake {
            /// All mistakes.
            pub const ALL: &[Mistake] = &[$($(Mistake::$name,)+)+];

            /// The part of the broker that contains it.
            pub fn area(self) -> Area {
                match self {
                    $($(Mistake::$name)|+ => Area::$area,)+
                }
            }

            /// A one-sentence description of the wrong behaviour.
            pub fn text(self) -> &'static str {
                match self {
                    $($(Mistake::$name => concat!($($text),+).trim_ascii(),)+)+
                }
            }
        }
    };
}

mistakes! {
    Quorum {
        /// A vote is granted without being persisted first.
        VoteIsNotKept
        /// A voter grants its vote to several candidates in the same epoch.
        VoteIsGivenTwice
        /// A vote is granted to a candidate with the same last epoch but a shorter log.
        VoteIgnoresLength
        /// A candidate becomes leader with one vote less than a majority.
        ElectionIsWonOneVoteShort
        /// Metadata is committed when one voter less than a majority has it.
        MetadataCommitsOneVoterShort
        /// A follower does not truncate the records that it has beyond the leader's end of an epoch.
        MetadataTailIsKept
        /// Records truncated from the metadata log stay in the image that later records are applied to.
        CutOffMetadataStaysInTheImage
        /// The controller responds as soon as its records are in its own log, before they are committed.
        DecisionIsAnsweredBeforeItsCommit
        /// A starting node skips the first record after its metadata snapshot.
        RecordBehindTheSnapshotIsSkipped
        /// A vote is granted to a candidate with an older last epoch if its log is at least as long.
        VoteIgnoresLastEpoch
        /// A candidate counts late responses from an earlier round, such as its pre-vote, as votes.
        LatePreVoteIsAVote
        /// A voter's log end offset counts towards the commit although its log diverges from the leader's.
        DivergingVoterCountsForTheCommit
        /// A voter set stays in effect after its record is truncated from the log.
        CutOffVotersStillCount
        /// An observer keeps fetching from an unresponsive leader and never looks up the new one.
        ObserverSticksToASilentLeader
        /// A follower treats fetched metadata as durable without an fsync.
        FetchedMetadataIsNotFlushed
        /// A metadata snapshot is taken of the image at the log end, not of the committed image.
        SnapshotHoldsWhatIsNotCommitted
        /// A deposed controller acknowledges its write once the next leader has committed that offset.
        AnotherLeadersCommitConfirms
    }
    Replication {
        /// A throttled fetch waits for its whole maximum wait time, even if the throttle ends earlier.
        ThrottledFetchSleepsOn
        /// A replica counts as having flushed every write, although its last process ran in another mode or lost files.
        AnyRestartedReplicaProvesFsync
        /// A restore under the operator puts the logins and ACLs of its point in force, also those that were revoked since.
        RestoredUsersAreNotSuspended
        /// A node that is told to stop does not wait for a last recovery point.
        ShutdownWritesNoPoint
        /// A client that moves only past records gets responses that have only batches without records.
        FillersAreServedAsTheyAre
        /// After a heartbeat has timed out, the next uses the same connection.
        HeartbeatsKeepASilentConnection
        /// A record is committed once the fastest in-sync replica has it, not the slowest.
        FastestReplicaCommits
        /// Records sent to a follower count as replicated before the follower confirms them.
        SentRecordsCountAsReplicated
        /// The high watermark ignores a replica whose addition to the ISR is pending at the controller.
        JoiningReplicaIsNotAwaited
        /// A follower joins the ISR regardless of its lag.
        ReplicaJoinsBeforeItHasCaughtUp
        /// Writes with acks=all are accepted while the ISR is smaller than min.insync.replicas.
        TooFewReplicasAreEnough
        /// A write with acks=all is acknowledged before the followers have it.
        AppendIsAnsweredBeforeItsCommit
        /// Consumers read up to the end of the leader's log, not up to the high watermark.
        ConsumersSeeWhatIsNotCommitted
        /// The leader does not detect that a follower has more records of an epoch than the leader has.
        LongerTailIsOverlooked
        /// Followers keep the records that DeleteRecords has deleted at the leader.
        DeletedRecordsStayAtFollowers
        /// A duplicate batch is acknowledged although its first copy is not committed yet.
        RepeatedBatchIsAnsweredAtOnce
        /// A follower skips a reference to a batch that it does not hold, and appends the batches behind it.
        UnresolvedReferenceIsSkipped
        /// A leader repeats a reference that the follower could not resolve.
        ReferenceIsSentAgain
        /// A leader keeps the notes of packed batches that its log has lost.
        NotesOutliveTheirBatches
        /// A batch that travels directly is appended before an earlier one of its connection that waits for its pack.
        DirectBatchOvertakesAPack
        /// A closed connection's requests with acks=0 are dropped while they wait for a pack.
        WaitingWritesEndWithTheirConnection
        /// An ISR change that the controller may have applied is treated as rejected.
        UnansweredIsrChangeIsRefused
        /// The high watermark advances while the ISR is smaller than min.insync.replicas.
        TooSmallIsrCommits
        /// A new leader reports the end offset to consumers before its high watermark has caught up.
        NewLeaderTellsAnOldEnd
        /// A follower joins the ISR at a new leader's high watermark, before the start offset of its epoch.
        JoiningIgnoresTheEpochStart
        /// A leader does not retry an ISR change that got no response.
        IsrChangeIsNotAskedAgain
        /// A follower whose log diverges truncates to its own high watermark, which may lag.
        FollowerCutsToItsHighWatermark
        /// The leader does not detect that a follower's last records are from an epoch that the leader never had.
        OtherEpochIsOverlooked
        /// A write keeps its request memory while it waits for followers, whose fetches need the same memory.
        FollowersQueueBehindProducers
    }
    Storage {
        /// Retention deletes the segments that the log cleaner is reading, which aborts its pass.
        RetentionAbortsTheCleaner
        /// Recovery accepts a batch with a wrong checksum.
        RecoveryChecksNoChecksums
        /// Recovery does not rebuild the producer state from the log.
        RecoveryForgetsProducers
        /// Records appended during an fsync count as flushed by it.
        FlushCoversWhatCameMeanwhile
        /// A flush skips the segments that were rolled since the previous flush.
        FlushForgetsRolledSegments
        /// A duplicate batch from an idempotent producer is appended again.
        SequencesAreNotChecked
        /// A follower keeps the cache entry of an epoch in which it was leader and wrote nothing.
        EpochWithoutRecordsIsKept
        /// A log start offset advanced by DeleteRecords is not checkpointed.
        LogStartIsNotCheckpointed
        /// The log cleaner also drops the newest record of a key.
        CleanerDropsTheNewestRecord
        /// Truncation keeps the producer state of the truncated batches.
        TruncationKeepsProducers
        /// The clean shutdown marker is not removed at startup, so a later crash counts as clean.
        CleanShutdownMarkStays
        /// A flush does not fsync the directory of new segments.
        FlushForgetsTheDirectory
        /// A leader epoch that a follower learns from a batch is not included in the next flush.
        FetchedEpochsAreNotFlushed
        /// A batch from an idempotent producer is appended despite a gap in the sequence numbers.
        SequenceGapIsAccepted
        /// A batch counts as the retry of one with the same sequence numbers in a transaction that has ended.
        EndedTransactionHasOriginals
        /// Batches written by an earlier process are served without verifying their checksums.
        OldBatchesAreReadUnchecked
        /// Recovery keeps the segments after one that has lost its last batches.
        RecoveryAcceptsHoles
        /// A log that has lost a segment file opens as if its records had been deleted.
        LostSegmentsCountAsDeleted
        /// Recovery does not rewrite data that a failed fsync left only in the page cache.
        RecoveryTrustsThePageCache
    }
    TieredStorage {
        /// A head is written without a condition, so a late write replaces a newer head.
        HeadIsWrittenUnconditionally
        /// Records of open transactions are uploaded.
        UploadPassesTheStableOffset
        /// Unused objects are deleted although the write of the head may fail.
        ObjectsAreDeletedBeforeTheHeadWrite
        /// Local retention deletes segments that are not uploaded.
        LocalRetentionIgnoresTheBucket
        /// Downloaded blocks are served without verifying their checksums.
        DownloadsAreNotVerified
        /// A fetch from the bucket lists no aborted transactions.
        RemoteReadsOmitAborts
        /// A replica that starts at the end of the uploaded records has no producer state.
        NewReplicaForgetsProducers
        /// The backup of a compacted log is continued although the cleaner has passed its end.
        CompactedBatchesAreAppendedToTheBackup
        /// A recovery point is complete before its records are uploaded.
        PointDoesNotAwaitUploads
        /// A restore judges the need for a retention hold by a log's newest timestamp.
        HoldJudgesByNewestTimestamp
        /// A retention hold ends once the retention exceeds the age that the records had at the restore.
        HoldEndsByAgeAtRestore
        /// A recovery point saves the group offsets after the ends of the partitions.
        OffsetsAreSavedLast
        /// The objects that a head drops are deleted at once, although manifests name them.
        HeadForgetsItsManifests
        /// A sweep deletes the manifests of the points that were begun after it read the points.
        SweepIgnoresLaterPoints
        /// A restore or a recovery commits a transaction whose marker it lacks.
        TransactionWithoutItsEndIsCommitted
        /// Transactions are committed while a recovery point notes its offsets.
        CommitsAreNotPaused
        /// The objects with records of a transaction that a recovery has aborted do not list it as aborted.
        FootersAreNotAmended
        /// A recovery point exists only if the listing has its folder.
        PointsComeFromTheListingAlone
        /// An object that the listing lacks counts as missing.
        UnlistedObjectIsMissing
        /// A sweep deletes only the objects that the listing has.
        SweepDeletesOnlyListedObjects
        /// A recovery point without objects counts as unfinished while the listing has its folder.
        EmptiedFolderIsAnUnfinishedPoint
        /// The topics that an earlier owner of the bucket has deleted are never removed.
        MarksOfEarlierOwnersAreIgnored
        /// Recovery points expire by the wall clock with which a broker has started.
        ExpiryTrustsTheWallClock
        /// A cluster that takes its bucket back keeps the other cluster's head, which lacks its tiered records.
        HeadIsNotRebuilt
        /// A replica deletes the records that another cluster has deleted from the head.
        LogFollowsAnotherOwnersStart
        /// A cluster that takes its bucket back keeps the footers in which the other cluster has aborted its transactions.
        AbortsOfAnotherOwnerStay
        /// The newest state of a deleted topic is that of an owner from which the bucket was taken back.
        AbandonedHistoryIsRestored
    }
    ShareAndStreams {
        /// An acknowledgement is confirmed before it is stored.
        AcknowledgementIsNotAwaited
        /// A locked record can be acquired again.
        LocksAreIgnored
        /// A new leader takes the holes in a share group's state for finished records.
        HolesAreArchived
        /// A new leader takes records that wait for the dead-letter queue for finished.
        ArchivingIsNotResumed
        /// The state log of share groups is pruned up to its newest snapshot.
        NeededSnapshotsArePruned
        /// A task is assigned before its previous owner has revoked it.
        TaskRevocationIsNotAwaited
    }
    Coordinator {
        /// Offset commits are accepted from members of an old generation and from removed members.
        FormerMembersMayCommit
        /// A rebalance does not increment the generation.
        GenerationDoesNotGrow
        /// A member whose session has expired keeps its partitions.
        SilentMemberStays
        /// Offset commits and assignments are acknowledged before the followers have them.
        GroupIsAnsweredBeforeTheCommit
        /// A new coordinator reads its log up to the high watermark, which may lag behind.
        NewestCommitsAreNotLoaded
        /// A new coordinator skips tombstones, so deleted offsets reappear.
        DeletedOffsetsAreLoaded
        /// A node keeps coordinating groups after another node becomes leader of their partition.
        FormerCoordinatorGoesOn
        /// Committed offsets survive the deletion of their topic and apply to a new topic of that name.
        OffsetsOutliveTheirTopic
        /// A generation and its assignment are sent to the members but not written to the log.
        AssignmentIsNotRecorded
        /// A new coordinator starts no session timers, so a member that never contacts it stays in the group.
        LoadedMembersHaveNoSession
        /// A member that syncs before the group leader gets its assignment of the previous generation.
        SyncDoesNotAwaitTheLeader
        /// A heartbeat response does not report that a rebalance is in progress.
        HeartbeatHidesTheRebalance
        /// A stable group does not rebalance when a member leaves and others remain.
        LeaveStartsNoRebalance
        /// Reads of a group return offsets that the followers do not have yet.
        OffsetsAreReadBeforeTheirCommit
        /// A group write is acknowledged although replication timed out or the leadership was lost.
        FailedGroupWriteIsConfirmed
        /// A new coordinator reads only the first record of each batch of its log.
        OneRecordOfEachBatchIsLoaded
    }
    Controller {
        /// An out-of-sync replica becomes leader although the topic disables unclean leader election.
        UncleanLeaderIsAlwaysAllowed
        /// The preferred replica becomes leader again before it is in sync.
        PreferredLeaderNeedNotBeInSync
        /// A leader change does not increment the leader epoch.
        NewLeaderKeepsTheEpoch
        /// Replicas stay in the ELR while the ISR commits records without them.
        EligibilityIsNeverTakenBack
        /// A broker that returns is not elected for the offline partitions that it could lead.
        ReturningBrokerLeadsNothing
        /// A reassignment removes the old replicas before the new ones are in sync.
        ReassignmentAwaitsNobody
        /// Two brokers get the same block of producer ids.
        ProducerIdsAreGivenTwice
        /// The configs of a deleted topic survive and apply to a new topic of that name.
        ConfigsOutliveTheirTopic
        /// A recreated topic starts with the records of the deleted one.
        NewTopicTakesAnOldLog
        /// A broker stays in the ELR after an unclean shutdown, although it may have lost records.
        CrashedBrokerStaysEligible
        /// After all replicas crash, the last known leader is elected although another replica has a longer log.
        LastLeaderComparesNoLogs
        /// When several brokers are fenced at once, each is removed from its partitions as if the others were still
        /// active.
        FencingsOverlookEachOther
        /// An ISR change is accepted although the partition has changed since the request was made.
        StaleIsrChangeIsGranted
        /// A broker is added to the ISR although it was fenced or restarted after it caught up.
        GoneBrokerJoinsTheIsr
        /// A new controller never fences a broker that has not sent it a heartbeat.
        NewControllerStartsNoSessions
        /// With an empty ISR, the controller waits for the last known leader instead of electing an ELR member.
        ElectionIgnoresEligibleReplicas
        /// Replicas stay in the ELR when min.insync.replicas changes.
        EligibilityOutlivesItsMinIsr
        /// A metadata snapshot omits which producer ids were allocated.
        SnapshotForgetsProducerIds
        /// A broker waits for the lock of a stalled partition before it applies further metadata.
        MetadataWaitsForAStalledPartition
        /// The active controller responds only once its own broker has opened and removed the logs of earlier decisions.
        ControllerWaitsForItsBroker
    }
    Transactions {
        /// A transaction that exceeds its timeout is committed instead of aborted.
        TimedOutTransactionCommits
        /// InitProducerId does not bump the epoch of a transactional id without an ongoing transaction.
        InitKeepsTheProducerEpoch
        /// Consumers with read_committed read up to the high watermark, not up to the last stable offset.
        OpenTransactionsAreRead
        /// A partition's leader appends a batch without verifying that the partition is in the transaction.
        PartitionsAreNotVerified
        /// A new coordinator does not write the markers of the prepared transactions in its log.
        PreparedTransactionsAreNotResumed
        /// OffsetFetch with require_stable returns the old offset while a transaction has a pending one.
        PendingOffsetsAreIgnored
        /// The log cleaner removes markers and tombstones that a replica outside the ISR lacks.
        CleanerDoesNotWaitForReplicas
        /// Entries of a transaction index are used although their file has changed.
        TransactionIndexIsTrusted
    }
    ConsumerProtocol {
        /// A member gets a partition that its previous owner has not revoked yet.
        RevocationIsNotAwaited
        /// An offset commit with an old member epoch is accepted for a partition that the member did not hold since.
        StaleMemberEpochMayCommit
    }
}

/// The variant's name.
impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl FromStr for Mistake {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let found = Mistake::ALL.iter().find(|mistake| mistake.to_string() == name);
        found.copied().ok_or_else(|| format!("unknown mistake; expected one of {:?}", Mistake::ALL))
    }
}

/// The environment variable that names a mistake, for processes that do not call [`choose`].
pub const VARIABLE: &str = "OTTLA_MISTAKE";

static CHOSEN: OnceLock<Option<Mistake>> = OnceLock::new();

/// Enables `mistake` for the rest of this process.
///
/// # Panics
/// If it is called twice or after [`is_made`], or in a build without debug assertions.
pub fn choose(mistake: Mistake) {
    if !cfg!(debug_assertions) {
        panic!("mistakes need a build with debug assertions");
    }
    assert!(CHOSEN.set(Some(mistake)).is_ok(), "a mistake must be chosen once, before any node runs");
}

/// Whether this mistake is enabled.
#[inline]
pub fn is_made(mistake: Mistake) -> bool {
    cfg!(debug_assertions) && *CHOSEN.get_or_init(from_environment) == Some(mistake)
}

fn from_environment() -> Option<Mistake> {
    let name = std::env::var(VARIABLE).ok()?;
    match name.parse() {
        Ok(mistake) => Some(mistake),
        Err(error) => panic!("{VARIABLE} is `{name}`: {error}"),
    }
}

/// Injects a bug if it is the chosen one. A call takes exactly one line.
///
/// ```
/// fn committed(offsets: &[i64]) -> Option<i64> {
///     let offset = offsets.iter().copied().min();
///     ottla_mistakes::inject!(FastestReplicaCommits => let offset = offsets.iter().copied().max());
///     ottla_mistakes::inject!(TooSmallIsrCommits if offsets.len() < 2 => return offset);
///     offset.filter(|_| offsets.len() >= 2)
/// }
/// assert_eq!((committed(&[3, 5]), committed(&[3])), (Some(3), None));
/// ```
#[macro_export]
macro_rules! inject {
    ($mistake:ident $(if $condition:expr)? => let $name:ident = $wrong:expr) => {
        let $name = if $crate::is_made($crate::Mistake::$mistake) $(&& $condition)? { $wrong } else { $name };
    };
    ($mistake:ident $(if $condition:expr)? => $action:expr) => {
        if $crate::is_made($crate::Mistake::$mistake) $(&& $condition)? {
            $action;
        }
    };
}
