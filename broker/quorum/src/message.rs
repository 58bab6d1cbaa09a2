//! Raft requests and responses as plain values. The driver converts them to and from the wire format.

use std::time::Duration;

use model::{ErrorCode, LeaderEpoch, NodeId, Offset};

use crate::{ReplicaKey, SnapshotId, Voter};

/// The end of a log, or of an epoch in it: the offset after the last record, and that record's epoch. Ordered as
/// elections compare logs: by epoch first, then by offset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogEnd {
    /// The epoch of the last record; 0 for an empty log.
    pub epoch: LeaderEpoch,
    /// The offset after the last record.
    pub offset: Offset,
}

/// Correlates a response with its request. Inbound and outbound requests are numbered separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// A request from one node to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Vote: requests a vote or a pre-vote (KIP-996).
    Vote {
        /// The epoch that the candidate wants to lead; in a pre-vote, its current epoch.
        epoch: LeaderEpoch,
        /// The sender.
        candidate: ReplicaKey,
        /// The recipient; the directory id is zero if unknown.
        voter: ReplicaKey,
        /// Where the candidate's log ends.
        log_end: LogEnd,
        /// Whether this is a pre-vote, which does not bind the voter.
        is_pre_vote: bool,
    },
    /// BeginQuorumEpoch: announces the leader of an epoch.
    BeginEpoch {
        /// The epoch.
        epoch: LeaderEpoch,
        /// Its leader.
        leader: NodeId,
    },
    /// EndQuorumEpoch: announces that the leader has resigned.
    EndEpoch {
        /// The epoch.
        epoch: LeaderEpoch,
        /// The resigned leader.
        leader: NodeId,
        /// The preferred successors, best first.
        successors: Vec<NodeId>,
    },
    /// Fetch: requests the records after the replica's log end, and acknowledges that everything before it is flushed.
    Fetch {
        /// The sender's current leader epoch.
        epoch: LeaderEpoch,
        /// The sender.
        replica: ReplicaKey,
        /// Where its log ends.
        log_end: LogEnd,
        /// Its high watermark; `None` if the request has none.
        high_watermark: Option<Offset>,
        /// How long the leader may park the fetch.
        wait_max: Duration,
    },
    /// Changes the voter set (KIP-853). Sent by an administrator, or by a node for its own entry.
    ChangeVoters {
        /// The leader epoch that the sender expects, if any.
        epoch: Option<LeaderEpoch>,
        /// The change.
        change: VoterChange,
        /// The stage that the change must reach before the response is sent.
        stage: ChangeStage,
    },
}

/// A change to the voter set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VoterChange {
    /// Adds a voter.
    Add(Voter),
    /// Removes a voter.
    Remove(ReplicaKey),
    /// Updates a voter's endpoints or supported versions.
    Update(Voter),
}

/// The progress of a voter change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeStage {
    /// The leader has validated it, but does not apply it.
    Possible,
    /// It is in the leader's log, and so in effect.
    Appended,
    /// No later leader can undo it.
    Committed,
}

/// A response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reply {
    /// Why the request was rejected, if it was.
    pub error: ErrorCode,
    /// The responder's epoch.
    pub epoch: LeaderEpoch,
    /// The leader of that epoch, when known.
    pub leader: Option<NodeId>,
    /// The part that is specific to the request.
    pub content: ReplyContent,
}

/// The request-specific part of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplyContent {
    /// The request was rejected, or its response has no content.
    Nothing,
    /// The response to [`Request::Vote`].
    Vote {
        /// Whether the vote or pre-vote is granted.
        is_granted: bool,
    },
    /// The response to [`Request::Fetch`].
    Fetch {
        /// Everything below is committed; `None` until the leader knows.
        high_watermark: Option<Offset>,
        /// The result of the fetch.
        fetched: Fetched,
    },
}

/// The result of a fetch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fetched {
    /// Nothing new.
    Nothing,
    /// At least one batch from the replica's log end. The leader's driver attaches the bytes, and the follower's keeps
    /// them until [`crate::Action::Replicate`].
    Records,
    /// The logs diverge. Holds the leader's largest epoch up to the replica's last one, and its end offset.
    Diverging(LogEnd),
    /// The leader has deleted these records: the replica must start from this snapshot.
    Snapshot(SnapshotId),
}
