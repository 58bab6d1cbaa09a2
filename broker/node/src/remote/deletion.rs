//! Deletes the objects that no head names any more, at a bounded rate. A sweep finds those that a restart drops.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::TimestampMs;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::ownership::Role;
use super::{RemoteError, RemoteOwner, RemoteStorage};

const DELETIONS_PER_SECOND: u64 = 100;
/// How many deletions follow one check of the owner.
const BATCH_COUNT: usize = 100;
/// Beyond this many keys, retention and sweeps wait. Beyond twice as many, keys are left to a sweep.
const QUEUED_COUNT_MAX: usize = 2048;
/// Lets running reads end, and deletions share a check.
const DELAY: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Garbage {
    keys: Mutex<VecDeque<String>>,
    added: Notify,
}

impl Garbage {
    pub(super) fn has_space(&self) -> bool {
        self.keys.lock().len() < QUEUED_COUNT_MAX
    }

    pub(super) fn add(&self, keys: impl Iterator<Item = String>) {
        let mut queue = self.keys.lock();
        queue.extend(keys);
        queue.truncate(2 * QUEUED_COUNT_MAX);
        self.added.notify_one();
    }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) async fn delete_loop(self: Arc<Self>) {
        loop {
            self.garbage.added.notified().await;
            self.node.env.sleep(DELAY).await;
            let mut keys = Vec::from_iter(std::mem::take(&mut *self.garbage.keys.lock()));
            if let Err(error) = self.delete_all(&mut keys).await {
                tracing::debug!(%error, "failed to delete unused objects; retrying");
                self.garbage.add(keys.into_iter().filter(|_| matches!(self.role(), Role::Owner(_))));
            }
        }
    }

    /// Whether `ottla.remote.delete.delay.ms` has passed since then.
    pub(super) fn has_delay_passed(&self, since: TimestampMs) -> bool {
        let age_ms = self.node.env.wall_clock().0.saturating_sub(since.0).max(0);
        Duration::from_millis(age_ms as u64) >= self.config.delete_delay
    }

    /// Deletes the object that names the others of a folder, and then those.
    pub(super) async fn delete_folder(&self, folder: &str, first: String) -> Result<(), RemoteError> {
        self.delete_all(&mut vec![first]).await?;
        let mut page = None;
        loop {
            let listing = self.store.list(folder, page.as_deref()).await?;
            self.delete_all(&mut listing.objects.iter().map(|name| format!("{folder}{name}")).collect())
                .await?;
            page = listing.next_page;
            if page.is_none() {
                return Ok(());
            }
        }
    }

    /// Deletes objects while this cluster owns the bucket. After an error, `keys` has those that may remain.
    pub(super) async fn delete_all(&self, keys: &mut Vec<String>) -> Result<(), RemoteError> {
        while !keys.is_empty() {
            let count = keys.len().min(BATCH_COUNT);
            self.store.deletions.pace(&self.node.env, count as u64, || DELETIONS_PER_SECOND).await;
            self.check(false).await?;
            let count = if self.store.deletions.is_failing() { 1 } else { count };
            let batch: Vec<String> = keys.drain(..count).collect();
            let results = futures::future::join_all(batch.iter().map(|key| self.store.delete(key))).await;
            keys.extend(
                batch.into_iter().zip(&results).filter(|(_, result)| result.is_err()).map(|(key, _)| key),
            );
            results.into_iter().collect::<Result<(), _>>()?;
        }
        Ok(())
    }
}
