//! What only a replica of a tiered topic holds.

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
    /// The epoch for which a leader compares its log with the bucket, and whether it has.
    pub(in crate::replicas) recovery: Mutex<Option<(LeaderEpoch, bool)>>,
    /// A follower's download of the state with which it skips the uploaded records.
    pub(in crate::replicas) history: Mutex<Option<(FollowedLeader, oneshot::Receiver<RemoteHistory>)>>,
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
