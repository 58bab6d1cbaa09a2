//! KRaft as a sans-io state machine: events in, actions out.
//!
//! [`Quorum`] orders the opaque records of the metadata log and knows nothing about topics. It reads no clock and no
//! file: inputs arrive as [`Event`]s and effects leave as [`Action`]s. When the epoch or the vote changes, [`Step`]
//! withholds every action until the new [`ElectionState`] is on disk.
//!
//! Voters are identified by (node id, directory id). The voter set is stored in the log and changes one voter at a time
//! (KIP-853). Upgrading `kraft.version` from 0 (static voters) to 1 is not implemented.

mod control;
mod election;
mod leader;
mod log_view;
mod machine;
mod message;
mod role;
mod snapshot_schedule;
mod snapshots;
mod voters;

pub use control::{ControlBatch, ControlRecord};
pub use election::{ElectionState, ReplicaKey};
pub use machine::{
    Action, Event, Leadership, Persist, Quorum, QuorumConfig, QuorumError, RecoveredState, Step, Timeouts,
};
pub use machine::{QuorumDescription, ReplicaDescription};
pub use message::{ChangeStage, Fetched, LogEnd, Reply, ReplyContent, Request, RequestId, VoterChange};
pub use snapshots::{Cleanup, LogExtent, RetentionPolicy, SnapshotFile, SnapshotId, SnapshotPolicy, cleanup};
pub use voters::{KRAFT_VERSION_MAX, Voter, VoterEndpoint, VoterHistory, VoterSet};

#[cfg(test)]
mod tests;
