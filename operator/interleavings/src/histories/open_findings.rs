//! The faults that the histories find and that are not fixed yet, by cause. Any other finding fails a run.
//!
//! An entry is as narrow as the ledger can make it, because it also hides every other fault with the same symptom in the
//! same circumstances. The commit that fixes a cause removes its entry.

use super::finding::Circumstance::{self, *};
use super::finding::Finding;
use super::finding::Symptom::{self, *};

/// A known fault of the product.
pub struct Cause {
    pub name: &'static str,
    /// What the product does wrong.
    pub fault: &'static str,
    symptoms: &'static [Symptom],
    /// A finding has this cause only if all of these apply.
    circumstances: &'static [Circumstance],
    /// Whether the fault leaves the cluster so broken that every later finding could be a consequence.
    pub ends_history: bool,
}

/// The first entry that matches is a finding's cause.
pub const OPEN: &[Cause] = &[
    Cause {
        name: "restore-commits-half-a-transaction",
        fault: "A point ends inside a committed transaction, and the restore writes a commit marker there.",
        symptoms: &[HalfTransaction],
        circumstances: &[],
        ends_history: false,
    },
    Cause {
        name: "exact-restore-splits-transaction",
        fault: "A point is not a consistent cut across partitions.",
        symptoms: &[SplitTransaction],
        circumstances: &[],
        ends_history: false,
    },
    Cause {
        name: "topic-restore-retention-not-held",
        fault: "A restore judges the need for a hold by an object's newest timestamp, and retention deletes its older segments.",
        symptoms: &[RestoredRecordsNotHeld],
        circumstances: &[],
        ends_history: false,
    },
    Cause {
        name: "policy-untiering-deletes-protected-topic",
        fault: "A policy with allowDeletion: false lets tiering be turned off, which deletes the records that are only in the bucket.",
        symptoms: &[ProtectedRecordsLost],
        circumstances: &[Untiered],
        ends_history: false,
    },
    Cause {
        name: "mirror-failback-skips-unread-records",
        fault: "A promotion is called safe although the copy starts after records that the source has.",
        symptoms: &[GroupSkips, RecordsLost],
        circumstances: &[CopyStartsLater],
        ends_history: false,
    },
    Cause {
        name: "plan-misses-loss-at-promotion",
        fault: "After a switch, a KafkaTopic resets the retention that the link had copied, and no plan says so.",
        symptoms: &[RecordsLost],
        circumstances: &[Switched, ConfigReset],
        ends_history: false,
    },
    Cause {
        name: "restored-config-reset",
        fault: "The configs of a restored topic are remembered only in its resource's status, and are reset without it.",
        symptoms: &[RecordsLost],
        circumstances: &[TopicRestored, ConfigReset],
        ends_history: false,
    },
    Cause {
        name: "recreated-without-backup",
        fault: "A KafkaCluster that is created again on its volumes is Ready, and its backup has stopped.",
        symptoms: &[ReadyWithoutBackup],
        circumstances: &[ClusterRecreated],
        ends_history: false,
    },
    Cause {
        name: "takeover-has-no-way-back",
        fault: "After a drill's takeover, the original cluster takes its bucket back, but not its tiered records.",
        symptoms: &[ReadyTopicUnusable],
        circumstances: &[TakenOver],
        ends_history: true,
    },
    Cause {
        name: "short-listing-deletes-pinned-point",
        fault: "A sweep deletes the objects of a kept point that one listing has left out.",
        symptoms: &[KeptPointCorrupt],
        circumstances: &[ShortListings],
        ends_history: true,
    },
    Cause {
        name: "wrong-clock-expires-points",
        fault: "A broker whose clock is ahead deletes the points that are younger than the deletion delay.",
        symptoms: &[KeptPointLost],
        circumstances: &[WrongClock],
        ends_history: true,
    },
    Cause {
        name: "taking-back-deletes-local-records",
        fault: "A cluster that takes its bucket back deletes its own records up to the log start that the drill left there.",
        symptoms: &[RecordsLost],
        circumstances: &[TakenOver],
        ends_history: true,
    },
    Cause {
        name: "short-listing-blocks-restore",
        fault: "A restore is refused because one listing has left out its point.",
        symptoms: &[RestoreFails],
        circumstances: &[ShortListings],
        ends_history: false,
    },
    Cause {
        name: "erasure-stops-at-empty-folders",
        fault: "In a store that keeps listing emptied folders, an erasure succeeds and deletes nothing.",
        symptoms: &[ErasedRecordsRemain],
        circumstances: &[EmptyFolders],
        ends_history: false,
    },
    Cause {
        name: "revoked-user-restored",
        fault: "A rebuilt cluster has the logins and ACLs of its point, also those that were revoked since.",
        symptoms: &[RevokedAccessReturns, NotRevoked],
        circumstances: &[Rebuilt],
        ends_history: false,
    },
];

/// The open cause of a finding, if it has one.
pub fn cause_of(finding: &Finding) -> Option<&'static Cause> {
    OPEN.iter().find(|cause| {
        cause.symptoms.contains(&finding.symptom)
            && cause.circumstances.iter().all(|circumstance| finding.circumstances.contains(circumstance))
    })
}
