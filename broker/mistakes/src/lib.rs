//! Deliberate bugs that test the simulator: `ottla-sim --mistake` enables one for a whole process, and the run must fail.
//!
//! Each bug is an [`inject!`] call on a line of its own, so deleting those lines leaves the correct code. Without debug
//! assertions the calls compile to nothing.

use std::fmt;
use std::str::FromStr;
use std::sync::OnceLock;

/// The part of the broker that a mistake is made in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Area {
    /// `quorum`, and what drives it.
    Quorum,
    /// `replication`, with leaders and followers in `node`.
    Replication,
    /// `storage`.
    Storage,
    /// `coordinator`, and what keeps its state.
    Coordinator,
    /// `controller`, and what applies its records.
    Controller,
}

macro_rules! mistakes {
    ($($area:ident { $($(#[doc = $text:literal])+ $name:ident)+ })+) => {
        /// A mistake that can be chosen; its text says what is done wrong.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Mistake {
            $($($(#[doc = $text])+ $name,)+)+
        }

        impl Mistake {
            /// All of them.
            pub const ALL: &[Mistake] = &[$($(Mistake::$name,)+)+];

            /// Where it is made.
            pub fn area(self) -> Area {
                match self {
                    $($(Mistake::$name)|+ => Area::$area,)+
                }
            }

            /// What is done wrong, in a sentence.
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
        /// A vote is given, but not written down before it is answered.
        VoteIsNotKept
        /// A voter gives its vote to each candidate that asks for it, also in one epoch.
        VoteIsGivenTwice
        /// A vote goes to a candidate with a shorter log, as long as its last epoch is as new.
        VoteIgnoresLength
        /// A candidate leads with one vote less than a majority.
        ElectionIsWonOneVoteShort
        /// Metadata counts as committed when one voter less than a majority has it.
        MetadataCommitsOneVoterShort
        /// A follower does not cut off what it has more of an epoch than the leader.
        MetadataTailIsKept
        /// What is cut off of the metadata log stays in the image that later records change.
        CutOffMetadataStaysInTheImage
        /// The controller answers as soon as its decision is in its own log.
        DecisionIsAnsweredBeforeItsCommit
        /// A node that starts leaves out the first record behind its metadata snapshot.
        RecordBehindTheSnapshotIsSkipped
        /// A vote goes to a candidate whose log ends in an older epoch, as long as it is no shorter.
        VoteIgnoresLastEpoch
        /// A candidate counts late answers of an earlier ballot, such as its pre-vote, as votes.
        LatePreVoteIsAVote
        /// The end of a voter's log counts for the commit although that log differs from the leader's.
        DivergingVoterCountsForTheCommit
        /// A set of voters still counts after its record was cut off of the log.
        CutOffVotersStillCount
        /// A node without a vote goes on fetching from a silent leader, and asks nobody for the next one.
        ObserverSticksToASilentLeader
        /// A follower takes the metadata that it has fetched for being on disk, without an fsync.
        FetchedMetadataIsNotFlushed
        /// A metadata snapshot is made of the image at the log's end, not of the committed one.
        SnapshotHoldsWhatIsNotCommitted
        /// A deposed controller confirms its decision once the next leader has committed that offset.
        AnotherLeadersCommitConfirms
    }
    Replication {
        /// A record is committed once the fastest in-sync replica has it, not the slowest.
        FastestReplicaCommits
        /// What was sent to a follower counts as if the follower had it.
        SentRecordsCountAsReplicated
        /// A replica that the controller was asked to take into the ISR is not waited for.
        JoiningReplicaIsNotAwaited
        /// A follower joins the ISR however much it lacks.
        ReplicaJoinsBeforeItHasCaughtUp
        /// Writes with acks=all are taken with fewer replicas in sync than min.insync.replicas.
        TooFewReplicasAreEnough
        /// A write with acks=all is answered before the followers have it.
        AppendIsAnsweredBeforeItsCommit
        /// Consumers read up to the end of the leader's log, not up to the high watermark.
        ConsumersSeeWhatIsNotCommitted
        /// The leader does not see that a follower has more records of an epoch than itself.
        LongerTailIsOverlooked
        /// Followers keep the records that DeleteRecords has deleted at the leader.
        DeletedRecordsStayAtFollowers
        /// A batch that is sent again is acknowledged although its first copy is not committed yet.
        RepeatedBatchIsAnsweredAtOnce
        /// A change of the ISR that the controller may have made counts as refused.
        UnansweredIsrChangeIsRefused
        /// The high watermark moves on with fewer replicas in sync than min.insync.replicas.
        TooSmallIsrCommits
        /// A new leader tells consumers where the log ends before its high watermark has caught up.
        NewLeaderTellsAnOldEnd
        /// A follower joins the ISR at a new leader's high watermark, short of where its epoch began.
        JoiningIgnoresTheEpochStart
        /// A leader whose change of the ISR got no answer waits for one, and does not ask again.
        IsrChangeIsNotAskedAgain
        /// A follower whose log diverges cuts off all behind its own high watermark, which may lag.
        FollowerCutsToItsHighWatermark
        /// The leader does not see that a follower's last records are of an epoch that it never had.
        OtherEpochIsOverlooked
    }
    Storage {
        /// Recovery takes a batch for intact whose checksum is wrong.
        RecoveryChecksNoChecksums
        /// Recovery does not find out which batches of which producers are in the log.
        RecoveryForgetsProducers
        /// What is appended while an fsync runs counts as flushed by it.
        FlushCoversWhatCameMeanwhile
        /// A flush leaves out the segments that were rolled since the last one.
        FlushForgetsRolledSegments
        /// A batch that an idempotent producer sends again is appended again.
        SequencesAreNotChecked
        /// A follower does not forget the epoch in which it led and wrote nothing.
        EpochWithoutRecordsIsKept
        /// The log start that DeleteRecords has moved is not in the checkpoint.
        LogStartIsNotCheckpointed
        /// The log cleaner also drops the newest record of a key.
        CleanerDropsTheNewestRecord
        /// A log that is cut still remembers the producers' batches that were cut off.
        TruncationKeepsProducers
        /// The mark of a clean shutdown stays at a start, so that a later crash counts as clean.
        CleanShutdownMarkStays
        /// A flush does not make the names of new segments durable.
        FlushForgetsTheDirectory
        /// A leader epoch that a follower learns from a batch is not noted for the next flush.
        FetchedEpochsAreNotFlushed
        /// A batch of an idempotent producer is appended although the one before it is missing.
        SequenceGapIsAccepted
        /// Batches that an earlier process wrote are passed on without a look at their checksums.
        OldBatchesAreReadUnchecked
        /// Recovery keeps the segments behind one that has lost its last batches.
        RecoveryAcceptsHoles
        /// Recovery does not write again what a failed fsync has left in memory alone.
        RecoveryTrustsThePageCache
    }
    Coordinator {
        /// Offsets are committed for members of an old generation, and for those that were removed.
        FormerMembersMayCommit
        /// A rebalance ends in the same generation in which it began.
        GenerationDoesNotGrow
        /// A member that is not heard of any more keeps its partitions.
        SilentMemberStays
        /// Members hear of commits and assignments before the followers have them.
        GroupIsAnsweredBeforeTheCommit
        /// A new coordinator reads its log up to the high watermark, which may lag behind.
        NewestCommitsAreNotLoaded
        /// A new coordinator leaves out tombstones, so that deleted offsets are there again.
        DeletedOffsetsAreLoaded
        /// A node goes on to answer for groups whose partition another node leads by now.
        FormerCoordinatorGoesOn
        /// Committed offsets stay when their topic is deleted, for the next one of that name.
        OffsetsOutliveTheirTopic
        /// A generation and its assignment are given to the members, but not written to the log.
        AssignmentIsNotRecorded
        /// A new coordinator starts no sessions, so that a member that it never hears of stays.
        LoadedMembersHaveNoSession
        /// A member that asks before the leader has assigned gets what it had in the last generation.
        SyncDoesNotAwaitTheLeader
        /// The answer to a heartbeat does not say that the group waits for its members to join again.
        HeartbeatHidesTheRebalance
        /// A stable group does not rebalance when a member leaves and others remain.
        LeaveStartsNoRebalance
        /// Who reads of a group is told of offsets that the followers do not have yet.
        OffsetsAreReadBeforeTheirCommit
        /// Members hear of success when the wait for followers times out or ends with the leadership.
        FailedGroupWriteIsConfirmed
        /// A new coordinator reads only the first record of each batch of its log.
        OneRecordOfEachBatchIsLoaded
    }
    Controller {
        /// A replica that lacks records becomes leader although the topic does not allow that.
        UncleanLeaderIsAlwaysAllowed
        /// The preferred replica becomes leader again before it is in sync.
        PreferredLeaderNeedNotBeInSync
        /// A partition's new leader goes on in the epoch of the old one.
        NewLeaderKeepsTheEpoch
        /// Replicas stay eligible to lead while others commit without them.
        EligibilityIsNeverTakenBack
        /// A broker that comes back does not lead the partitions that wait for it.
        ReturningBrokerLeadsNothing
        /// A partition leaves its old replicas before the new ones are in sync.
        ReassignmentAwaitsNobody
        /// Two brokers get the same block of producer ids.
        ProducerIdsAreGivenTwice
        /// The configuration of a deleted topic stays, for the next one of that name.
        ConfigsOutliveTheirTopic
        /// A topic that was deleted and created again begins with the records of the old one.
        NewTopicTakesAnOldLog
        /// A broker that was not stopped in order stays eligible to lead, whatever it has lost.
        CrashedBrokerStaysEligible
        /// After a crash of all replicas the last leader leads again, though another one has a longer log.
        LastLeaderComparesNoLogs
        /// Of brokers that are fenced at once, each leaves its partitions as if the others stayed.
        FencingsOverlookEachOther
        /// A change of the ISR is granted although the partition has changed since it was asked for.
        StaleIsrChangeIsGranted
        /// A broker is taken into the ISR although it was fenced or restarted since it caught up.
        GoneBrokerJoinsTheIsr
        /// A new controller never fences a broker that has not sent it a heartbeat.
        NewControllerStartsNoSessions
        /// With nobody in sync the last leader is waited for and elected, not an eligible replica.
        ElectionIgnoresEligibleReplicas
        /// Replicas stay eligible to lead when min.insync.replicas changes.
        EligibilityOutlivesItsMinIsr
        /// A metadata snapshot does not say which producer ids were handed out.
        SnapshotForgetsProducerIds
    }
}

/// The name, as in the code.
impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl FromStr for Mistake {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let found = Mistake::ALL.iter().find(|mistake| mistake.to_string() == name);
        found.copied().ok_or_else(|| format!("there is no mistake of that name, only {:?}", Mistake::ALL))
    }
}

static CHOSEN: OnceLock<Mistake> = OnceLock::new();

/// Lets this process make `mistake` from now on.
///
/// # Panics
/// When another was chosen already, and in a program that cannot make any.
pub fn choose(mistake: Mistake) {
    if !cfg!(debug_assertions) {
        panic!("a program that was built without debug assertions makes no mistakes");
    }
    assert!(CHOSEN.set(mistake).is_ok(), "a process makes one mistake");
}

/// Whether this mistake is to be made here.
#[inline]
pub fn is_made(mistake: Mistake) -> bool {
    cfg!(debug_assertions) && CHOSEN.get() == Some(&mistake)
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
