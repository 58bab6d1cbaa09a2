//! Makes each partition's head follow its log. Only the leader uploads, in *passes* (`pass`), when `timing` says so.
//!
//! - All changes go through a [`HeadWriter`], and count once it has replaced the head by compare-and-set.
//! - `reconcile` and `repair` make the head a prefix of the log. `objects` appends to it, and `recopy` replaces it.
//! - `rebuild` gets back what another owner has dropped, and `amend` corrects the footers after a recovery or a takeover.
//! - `manifests` saves a copy of it if a recovery point waits for one.
//! - `last` appends what the log of a deleted topic still has.
//! - `agreement` tells any replica which of its segments the bucket has.

mod agreement;
mod amend;
mod head_writer;
mod last;
mod manifests;
mod objects;
mod pass;
mod progress;
mod rebuild;
mod reconcile;
mod recopy;
mod repair;
mod shorten;
mod timing;

use std::sync::Arc;

use env::Env;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::RemoteOwner;
use super::context::{Partitions, RemoteContext};
use super::ownership::{Deletions, Ownership};
use super::read::Reads;
use super::store::Store;
pub(super) use head_writer::{HeadWriter, Leadership};
pub(crate) use last::LastPass;
pub(crate) use manifests::{SaveRequest, SavedHead};
pub(super) use pass::NextPass;
pub(super) use progress::{Term, UploadState};
pub(super) use reconcile::Reconciled;
pub(super) use shorten::size_before;
pub(super) use timing::TICK;

/// A broker's uploads.
pub(crate) struct Uploads<E: Env, P> {
    context: Arc<RemoteContext<E>>,
    partitions: Arc<Partitions<E, P>>,
    store: Arc<Store<E>>,
    ownership: Arc<Ownership<E>>,
    deletions: Arc<Deletions<E>>,
    reads: Arc<Reads<E, P>>,
    /// The bytes of the objects that are being built or sent.
    memory: Arc<Semaphore>,
}

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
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
            memory: Arc::new(Semaphore::new(context.config.upload_bytes())),
        }
    }

    /// Waits for the memory of an object. One that exceeds the pool gets all of it.
    pub(super) async fn reserve_upload(&self, bytes: u64) -> Option<OwnedSemaphorePermit> {
        let bytes = bytes.min(self.context.config.upload_bytes() as u64) as u32;
        Arc::clone(&self.memory).acquire_many_owned(bytes).await.ok()
    }

    pub(super) fn used_bytes(&self) -> usize {
        self.context.config.upload_bytes() - self.memory.available_permits()
    }
}
