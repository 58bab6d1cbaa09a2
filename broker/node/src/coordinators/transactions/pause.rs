//! Delays the commits of transactions while a recovery point notes where its partitions end.
//!
//! Markers reach a transaction's partitions at different times. Without the pause, a point could
//! have the commit marker in one partition and not in another, and a restore would show half of the
//! transaction.
//!
//! Only EndTxn with a commit waits, before it is decided. Records, aborts and all other requests go
//! on. A pause ends by itself, so a backup's coordinator that fails or hangs delays no commit
//! beyond the limit that it has requested.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, PartitionIndex};
use tokio::sync::watch;

use super::Transactions;
use super::state_machine::Completion;

/// Whether commits may be decided.
#[derive(Default)]
pub(super) struct CommitGate(watch::Sender<Option<Pause>>);

#[derive(Clone, Copy)]
struct Pause {
    cut_id: i64,
    since: Instant,
    until: Instant,
}

/// A partition of `__transaction_state` that this broker has loaded.
struct LoadedShard {
    index: PartitionIndex,
    epoch: LeaderEpoch,
    unfinished_commits: Vec<Arc<Completion>>,
}

impl CommitGate {
    pub(super) fn is_closed(&self, now: Instant) -> bool {
        self.0.borrow().is_some_and(|pause| now < pause.until)
    }

    /// Returns when the current pause has ended.
    pub(super) async fn opened(&self, env: &impl Env) {
        let mut changes = self.0.subscribe();
        let Some(pause) = *changes.borrow_and_update() else { return };
        env::timeout(env, pause.until.saturating_since(env.now()), changes.changed()).await;
    }
}

impl<E: Env> Transactions<E> {
    /// Fails if a commit has lacked markers for `limit`. A pause would most likely time out waiting
    /// for that commit, and delay all others for nothing.
    pub(crate) async fn require_no_stalled_commit(&self, limit: Duration) -> Result<(), String> {
        let mut commits = self.loaded_shards().await.into_iter().flat_map(|shard| shard.unfinished_commits);
        let now = self.replicas.node.env.now();

        match commits.find(|commit| now.saturating_since(commit.since) > limit) {
            Some(_) => Err("a committed transaction waits for an unavailable partition".to_owned()),
            None => Ok(()),
        }
    }

    /// Delays new commits for at most `limit`, and waits until all earlier ones have their markers. Returns the partitions of
    /// `__transaction_state` for which that holds, with their leader epochs.
    pub(crate) async fn pause_commits(
        &self,
        cut_id: i64,
        limit: Duration,
    ) -> Result<Vec<(PartitionIndex, LeaderEpoch)>, String> {
        let env = &self.replicas.node.env;
        let since = env.now();
        // A pause is never extended, or a commit could wait for several of them in a row.
        if self.commit_gate.is_closed(since) {
            return Err("another recovery point is delaying the commits".to_owned());
        }
        // The gate closes before the unfinished commits are listed. In the other order, a commit
        // decided between the two steps would be neither delayed nor awaited.
        self.replace_pause(Some(Pause { cut_id, since, until: since + limit }));

        let draining = async {
            let shards = self.loaded_shards().await;
            for commit in shards.iter().flat_map(|shard| &shard.unfinished_commits) {
                commit.completed().await;
            }
            shards.into_iter().map(|shard| (shard.index, shard.epoch)).collect()
        };
        let drained = env::timeout(env, limit, draining).await;
        drained.ok_or_else(|| format!("the markers of committed transactions took longer than {limit:?}"))
    }

    /// Ends the pause of a cut. Fails if the pause has already expired or was replaced, because
    /// commits may then have been decided while the offsets were noted.
    pub(crate) fn resume_commits(&self, cut_id: i64) -> Result<(), String> {
        let is_own = self.commit_gate.0.borrow().is_some_and(|pause| pause.cut_id == cut_id);
        let has_lasted = is_own && self.commit_gate.is_closed(self.replicas.node.env.now());
        if is_own {
            self.replace_pause(None);
        }

        if has_lasted { Ok(()) } else { Err("its pause of commits has ended too early".to_owned()) }
    }

    fn replace_pause(&self, pause: Option<Pause>) {
        let node = &self.replicas.node;
        if let Some(ended) = self.commit_gate.0.send_replace(pause) {
            let length = node.env.now().min(ended.until).saturating_since(ended.since);
            node.metrics.remote.commit_pauses.record(length);
        }
    }

    /// The shards that are loaded. A partition that is loading or has lost its leadership is left
    /// out, and the backup's coordinator notices that it is missing.
    async fn loaded_shards(&self) -> Vec<LoadedShard> {
        let reads = self.runtime.shards().into_iter().map(|shard| async move {
            let partition = shard.partition();
            let read =
                self.runtime.read(&shard, |state| (partition.leader_epoch(), state.unfinished_commits()));
            let (epoch, unfinished_commits) = read.await.ok()?;
            Some(LoadedShard {
                index: partition.topic_partition.partition,
                epoch: epoch?,
                unfinished_commits,
            })
        });
        futures::future::join_all(reads).await.into_iter().flatten().collect()
    }
}
