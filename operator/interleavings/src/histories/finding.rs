//! A broken promise: what a client would notice, and what had happened before.

use std::collections::BTreeSet;
use std::fmt;

/// What was noticed. The numbers are those of the rules in `docs/internals/histories.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Symptom {
    /// 1: an owed record is gone, and no statement or announcement allows that.
    RecordsLost,
    /// 1: retention has deleted records while Ottla said that it is held.
    HeldRecordsLost,
    /// 1: records were deleted although a policy has `allowDeletion: false`.
    ProtectedRecordsLost,
    /// 1: retention has deleted restored records at once.
    RestoredRecordsNotHeld,
    /// 1: two producers have written to one cluster with the same id, so a broker can drop the batches of one.
    ProducerIdGivenTwice,
    /// 1: a pinned or young point is gone.
    KeptPointLost,
    /// 1: a pinned or young point lacks an object.
    KeptPointCorrupt,
    /// 1: the restore of a kept point is refused, or does not finish.
    RestoreFails,
    /// 1: a restored cluster lacks a topic of its point.
    RestoreLacksTopic,
    /// 2: `read_committed` returns a record that was not committed.
    AbortedRecordVisible,
    /// 2: a restore has some of a transaction's records in one partition.
    HalfTransaction,
    /// 2: a restore has a transaction in some of its partitions.
    SplitTransaction,
    /// 2: a failover has kept the offsets of a transaction, and lost its output.
    OffsetsWithoutOutput,
    /// 2: a topic has a key's value, but not the tombstone that followed it.
    DeletedKeyReturns,
    /// 3: a consumer that has kept running through a switch continues beyond a record that it has not read.
    ConsumerSkips,
    /// 3: a group's offset is beyond a record that it could have read, and did not.
    GroupSkips,
    /// 3: a group has lost its offset, so with a client's default it skips the records that it has not read.
    GroupLosesOffset,
    /// 4: a user has a permission that nobody stated or announced.
    AccessWidened,
    /// 4: a password or a permission works again.
    RevokedAccessReturns,
    /// 4: a password still works long after it was removed or replaced.
    NotRevoked,
    /// 4: a drill has the main cluster's CAs, or hands out a password that works there.
    DrillHasProductionSecrets,
    /// 5: a user is `Ready`, but cannot log in, or has other permissions.
    ReadyUserDiffers,
    /// 5: a topic or its cluster is `Ready`, but the topic cannot be read or written.
    ReadyTopicUnusable,
    /// 5: a cluster is `Ready`, but writes no recovery points, although no other cluster has taken its bucket.
    ReadyWithoutBackup,
    /// 5: a PVC is `Terminating`, and its cluster's status does not say so.
    TerminatingPvcUnreported,
    /// 5: a promotion was called safe, but does not finish.
    SafePromotionStalls,
    /// 6: erased records are still in the bucket.
    ErasedRecordsRemain,
    /// 7: a resource is not settled after the faults have ended, and following its status does not help.
    Unsettled,
    /// 8: a resource that was `Ready` is not so again from Git alone, after a rename or the revert of an accident.
    GitDoesNotSuffice,
    /// An assertion of a node, of the operator or of the history itself has failed.
    Panic,
}

/// Something that had happened to the history, or to the topic of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Circumstance {
    /// The topic came from the restore of a single topic.
    TopicRestored,
    /// The restored topic had been deleted while its cluster's backup worked.
    Undeleted,
    /// The topic's restore named no group.
    RestoredWithoutGroups,
    /// The restore did not ask for exactly one point.
    InexactRestore,
    /// The restore asked for exactly a point that Ottla had not called consistent.
    InconsistentPoint,
    /// A link was writing the topic when its point was written.
    PointOfCopy,
    /// The topic came from the restore of a cluster.
    ClusterRestored,
    /// The topic was a link's copy, and was promoted or has failed over.
    Switched,
    /// Two producers with the same id have written to the topic's cluster.
    SharedProducerId,
    /// Of two producers with the same id, one got it from the main cluster and one from the standby.
    IdGivenByBothClusters,
    /// At its promotion, the copy started after records that the source still had.
    CopyStartsLater,
    /// The topic's retention or cleanup policy changed, and nobody had stated or announced that.
    ConfigReset,
    /// The topic's tiering was turned off.
    Untiered,
    /// The main cluster was lost, and built again from its backup.
    Rebuilt,
    /// The main cluster's resource was created again on its volumes.
    ClusterRecreated,
    /// A drill has taken the bucket over, and the main cluster has taken it back.
    TakenBack,
    /// The bucket has got another owner, by a rebuild, a recreation or a takeover.
    NewOwner,
    WrongClock,
    ShortListings,
    EmptyFolders,
}

#[derive(Clone, Debug)]
pub struct Finding {
    pub symptom: Symptom,
    pub circumstances: BTreeSet<Circumstance>,
    pub message: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {:?}: {}", self.symptom, Vec::from_iter(&self.circumstances), self.message)
    }
}
