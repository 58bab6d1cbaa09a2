//! Finds the objects that nothing needs any more, and hands them to the deletion.
//!
//! - `sweep` finds them in the folder of a partition that this broker leads.
//! - `deleted_topics` removes the folders that `marks` has marked as those of deleted topics.
//! - `erasure` tells an administrator who has deleted points what is still in a partition's folder.
//! - `points` reads which objects the recovery points need, and writes and deletes the points' own objects.

mod deleted_topics;
mod erasure;
mod marks;
mod points;
mod sweep;

use std::collections::BTreeSet;
use std::sync::Arc;

use env::Env;
use model::{TimestampMs, Uuid};
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::RemoteOwner;
use super::context::{Partitions, RemoteContext};
use super::ownership::{Deletions, Ownership};
use super::read::Reads;
use super::store::Store;
pub(crate) use deleted_topics::{Remainder, RemainderState, is_erased_after};
pub(crate) use points::PointParts;
use sweep::SharedPoints;
pub(super) use sweep::SweepState;

/// Bounds the large listings in memory, and the upload passes that long sweeps take up.
const CONCURRENT_SWEEPS: usize = 4;

/// A broker's garbage collection.
pub(crate) struct Collector<E: Env, P> {
    context: Arc<RemoteContext<E>>,
    partitions: Arc<Partitions<E, P>>,
    store: Arc<Store<E>>,
    ownership: Arc<Ownership<E>>,
    deletions: Arc<Deletions<E>>,
    reads: Arc<Reads<E, P>>,
    sweep_turns: Semaphore,
    /// One reading of the recovery points, for a round of sweeps.
    points: tokio::sync::Mutex<Option<SharedPoints>>,
    /// The topics that this broker has marked as deleted for the removal's next round, which a listing may lack.
    marked_topics: Mutex<BTreeSet<Uuid>>,
    /// What the last round of the removal has left, and for which erasure it was begun.
    removal_report: Mutex<Option<(TimestampMs, Vec<Remainder>)>>,
}

impl<E: Env, P: RemoteOwner<E>> Collector<E, P> {
    pub(super) fn new(
        context: &Arc<RemoteContext<E>>,
        partitions: &Arc<Partitions<E, P>>,
        store: &Arc<Store<E>>,
        ownership: &Arc<Ownership<E>>,
        deletions: &Arc<Deletions<E>>,
        reads: &Arc<Reads<E, P>>,
    ) -> Self {
        Self {
            context: Arc::clone(context),
            partitions: Arc::clone(partitions),
            store: Arc::clone(store),
            ownership: Arc::clone(ownership),
            deletions: Arc::clone(deletions),
            reads: Arc::clone(reads),
            sweep_turns: Semaphore::new(CONCURRENT_SWEEPS),
            points: Default::default(),
            marked_topics: Mutex::default(),
            removal_report: Mutex::default(),
        }
    }

    pub(super) fn start(self: &Arc<Self>) {
        self.context.node.spawn("remote-mark", Arc::clone(self).mark_loop());
        self.context.node.spawn("remote-remove", Arc::clone(self).removal_loop());
    }
}
