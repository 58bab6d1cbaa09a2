//! The only code that deletes from the bucket. It deletes nothing but [`Garbage`], at a bounded rate, and confirms before
//! each batch that this cluster still owns the bucket. A sweep finds again what a restart or a full queue drops.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use env::Env;
use parking_lot::Mutex;
use remote::Garbage;
use tokio::sync::Notify;

use super::Ownership;
use crate::remote::RemoteError;
use crate::remote::context::RemoteContext;
use crate::remote::store::Store;

const DELETIONS_PER_SECOND: u64 = 100;
/// How many deletions follow one check of the owner.
const BATCH_COUNT: usize = 100;
/// Beyond this many objects, retention and sweeps wait. The queue holds twice as many.
const QUEUED_COUNT_MAX: usize = 2048;
/// Lets running reads end, and deletions share a check.
const DELAY: Duration = Duration::from_secs(1);

/// Deletes objects. It queues the garbage of the partitions that this broker leads.
pub(crate) struct Deletions<E: Env> {
    context: Arc<RemoteContext<E>>,
    store: Arc<Store<E>>,
    ownership: Arc<Ownership<E>>,
    garbage: Mutex<Vec<Garbage>>,
    /// How many more objects are being deleted.
    taken_count: AtomicUsize,
    added: Notify,
    /// How many rounds have taken the queue.
    begun_count: AtomicU64,
    /// The last round that has deleted all that it took, and the failure of a later one.
    outcome: Mutex<(DeletionRound, Option<RemoteError>)>,
}

/// One emptying of the queue. A later one compares greater, and retries what this one has failed to delete.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DeletionRound(u64);

impl<E: Env> Deletions<E> {
    pub(crate) fn new(ownership: &Arc<Ownership<E>>) -> Self {
        Self {
            context: Arc::clone(&ownership.context),
            store: Arc::clone(&ownership.store),
            ownership: Arc::clone(ownership),
            garbage: Mutex::default(),
            taken_count: AtomicUsize::new(0),
            added: Notify::new(),
            begun_count: AtomicU64::new(0),
            outcome: Mutex::default(),
        }
    }

    pub(crate) fn start(self: &Arc<Self>) {
        self.context.node.spawn("remote-delete", Arc::clone(self).delete_loop());
    }

    pub(crate) fn has_space(&self) -> bool {
        self.garbage.lock().len() + self.taken_count.load(Ordering::Relaxed) < QUEUED_COUNT_MAX
    }

    /// Returns how many of the objects did not fit.
    pub(crate) fn add(&self, mut garbage: Vec<Garbage>) -> usize {
        let mut queue = self.garbage.lock();
        let fitting_count = garbage.len().min(2 * QUEUED_COUNT_MAX - queue.len());
        queue.extend(garbage.drain(..fitting_count));

        self.added.notify_one();
        garbage.len()
    }

    /// A round that takes all that is queued now, or follows the one that does.
    pub(crate) fn next_round(&self) -> DeletionRound {
        let _queue = self.garbage.lock();
        self.added.notify_one();
        DeletionRound(self.begun_count.load(Ordering::Relaxed) + 1)
    }

    /// Whether the objects of a round are deleted. The error is that of the last attempt.
    pub(crate) fn has_deleted(&self, round: DeletionRound) -> Result<bool, RemoteError> {
        match &*self.outcome.lock() {
            (succeeded, _) if *succeeded >= round => Ok(true),
            (_, Some(error)) => Err(error.clone()),
            (_, None) => Ok(false),
        }
    }

    async fn delete_loop(self: Arc<Self>) {
        loop {
            self.added.notified().await;
            self.context.node.env.sleep(DELAY).await;

            let (mut garbage, round) = {
                let mut queue = self.garbage.lock();
                (
                    std::mem::take(&mut *queue),
                    DeletionRound(self.begun_count.fetch_add(1, Ordering::Relaxed) + 1),
                )
            };
            self.taken_count.store(garbage.len(), Ordering::Relaxed);
            let deleted = self.delete_all(&mut garbage).await;
            self.taken_count.store(0, Ordering::Relaxed);

            let Err(error) = deleted else {
                *self.outcome.lock() = (round, None);
                continue;
            };
            self.outcome.lock().1 = Some(error.clone());
            tracing::debug!(%error, "failed to delete unused objects; retrying");
            if self.ownership.owned_generation().is_some() {
                self.add(garbage);
            }
        }
    }

    /// Deletes objects while this cluster owns the bucket. After an error, `garbage` has those that may remain.
    pub(crate) async fn delete_all(&self, garbage: &mut Vec<Garbage>) -> Result<(), RemoteError> {
        while !garbage.is_empty() {
            let mut count = garbage.len().min(BATCH_COUNT);
            self.store
                .deletions
                .rate_limit
                .pace(&self.context.node.env, count as u64, || DELETIONS_PER_SECOND)
                .await;
            self.ownership.confirm_ownership().await?;
            if self.store.deletions.is_failing() {
                count = 1;
            }

            let batch: Vec<Garbage> = garbage.drain(..count).collect();
            let results = futures::future::join_all(batch.iter().map(|it| self.store.delete(it))).await;

            let failed = batch.into_iter().zip(&results).filter(|(_, result)| result.is_err());
            garbage.extend(failed.map(|(object, _)| object));
            results.into_iter().collect::<Result<(), _>>()?;
        }
        Ok(())
    }
}
