//! The only code that deletes from the bucket. It deletes nothing but [`Garbage`], at a bounded rate, and confirms before
//! each batch that this cluster still owns the bucket. A sweep finds again what a restart or a full queue drops.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use env::Env;
use image::BackupKey;
use model::TimestampMs;
use parking_lot::Mutex;
use remote::Garbage;
use tokio::sync::Notify;

use super::{RemoteError, RemoteOwner, RemoteStorage};

const DELETE_DELAY_KEY: &str = "ottla.remote.delete.delay.ms";
const DELETIONS_PER_SECOND: u64 = 100;
/// How many deletions follow one check of the owner.
const BATCH_COUNT: usize = 100;
/// Beyond this many objects, retention and sweeps wait. The queue holds twice as many.
const QUEUED_COUNT_MAX: usize = 2048;
/// Lets running reads end, and deletions share a check.
const DELAY: Duration = Duration::from_secs(1);

/// The garbage of the partitions that this broker leads.
#[derive(Default)]
pub(super) struct DeletionQueue {
    garbage: Mutex<Vec<Garbage>>,
    /// How many more objects are being deleted.
    taken_count: AtomicUsize,
    added: Notify,
}

impl DeletionQueue {
    pub(super) fn has_space(&self) -> bool {
        self.garbage.lock().len() + self.taken_count.load(Ordering::Relaxed) < QUEUED_COUNT_MAX
    }

    /// Returns how many of the objects did not fit.
    pub(super) fn add(&self, mut garbage: Vec<Garbage>) -> usize {
        let mut queue = self.garbage.lock();
        let fitting_count = garbage.len().min(2 * QUEUED_COUNT_MAX - queue.len());
        queue.extend(garbage.drain(..fitting_count));

        self.added.notify_one();
        garbage.len()
    }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) async fn delete_loop(self: Arc<Self>) {
        loop {
            self.deletions.added.notified().await;
            self.node.env.sleep(DELAY).await;

            let mut garbage = std::mem::take(&mut *self.deletions.garbage.lock());
            self.deletions.taken_count.store(garbage.len(), Ordering::Relaxed);
            let deleted = self.delete_all(&mut garbage).await;
            self.deletions.taken_count.store(0, Ordering::Relaxed);

            let Err(error) = deleted else { continue };
            tracing::debug!(%error, "failed to delete unused objects; retrying");
            if self.owned_generation().is_some() {
                self.deletions.add(garbage);
            }
        }
    }

    /// Deletes objects while this cluster owns the bucket. After an error, `garbage` has those that may remain.
    pub(super) async fn delete_all(&self, garbage: &mut Vec<Garbage>) -> Result<(), RemoteError> {
        while !garbage.is_empty() {
            let mut count = garbage.len().min(BATCH_COUNT);
            self.store.deletions.rate_limit.pace(&self.node.env, count as u64, || DELETIONS_PER_SECOND).await;
            self.confirm_ownership().await?;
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

    /// Deletes one of this broker's probes, which it writes before it claims the bucket.
    pub(super) async fn delete_probe(&self, name: &str) -> Result<(), RemoteError> {
        self.store.delete(&Garbage::probe(name)).await
    }

    /// `ottla.remote.delete.delay.ms`. A restored cluster that does not set it has the original's, or it would expire the
    /// original's recovery points early.
    pub(crate) fn delete_delay(&self) -> Duration {
        if self.node.config.static_config.contains_key(DELETE_DELAY_KEY) {
            return self.config.delete_delay;
        }
        let original_ms = self.metadata.image().backup_value(BackupKey::RestoreDeleteDelay);
        original_ms.map_or(self.config.delete_delay, Duration::from_millis)
    }

    /// When the deletion delay that begins at `start` ends.
    pub(super) fn end_of_delay(&self, start: TimestampMs) -> TimestampMs {
        let delay_ms = i64::try_from(self.delete_delay().as_millis()).unwrap_or(i64::MAX);
        TimestampMs(start.0.saturating_add(delay_ms))
    }

    /// Whether the deletion delay has passed since then.
    pub(super) fn has_delay_passed(&self, since: TimestampMs) -> bool {
        self.node.expiry_time(self.delete_delay()).max(since) >= self.end_of_delay(since)
    }
}
