//! The state that only a replica with records in a bucket needs. It is allocated at its first use.

use env::Env;
use model::LeaderEpoch;
use parking_lot::Mutex;
use storage::RemoteHistory;
use tokio::sync::oneshot;

use super::{FollowedLeader, Partition};
use crate::remote::{RemoteOwner, RemoteState};

#[derive(Default)]
pub(in crate::replicas) struct Tiered {
    remote: RemoteState,
    pub(in crate::replicas) recovery: Mutex<Option<RecoveryProgress>>,
    pub(in crate::replicas) history: Mutex<Option<HistoryDownload>>,
}

/// How far an elected leader has come in comparing its log with the bucket.
pub(in crate::replicas) struct RecoveryProgress {
    /// The epoch of the election.
    pub(in crate::replicas) epoch: LeaderEpoch,
    pub(in crate::replicas) is_done: bool,
}

/// A follower's download of the state with which it skips the uploaded records.
pub(in crate::replicas) struct HistoryDownload {
    /// The leadership for which the download is valid.
    pub(in crate::replicas) following: FollowedLeader,
    pub(in crate::replicas) result: oneshot::Receiver<RemoteHistory>,
}

impl<E: Env> Partition<E> {
    pub(in crate::replicas) fn tiered(&self) -> &Tiered {
        self.tiered.get_or_init(Box::default)
    }
}

impl<E: Env> RemoteOwner<E> for Partition<E> {
    fn remote(&self) -> &RemoteState {
        &self.tiered().remote
    }

    fn led_epoch(&self) -> Option<LeaderEpoch> {
        self.leader_epoch()
    }

    fn wake_consumers(&self) {
        self.waiters.wake_all();
    }
}
