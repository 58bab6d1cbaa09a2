//! Transaction markers in a coordinator's partition.

use std::sync::Arc;

use env::Env;
use model::PartitionIndex;
use storage::TransactionMarker;

use super::{CoordinatorRuntime, Shard, StateMachine};
use crate::replicas::{LeaderAppend, Partition, PartitionError};

impl<E: Env, S: StateMachine> CoordinatorRuntime<E, S> {
    /// Appends a marker and applies it. The caller waits for its commit.
    ///
    /// Both steps happen under the shard's lock. Otherwise a decision could be appended after the
    /// marker but applied before it, and the state would differ from what the next coordinator
    /// loads.
    pub(crate) async fn append_marker(
        &self,
        partition: PartitionIndex,
        marker: TransactionMarker,
    ) -> Result<LeaderAppend, PartitionError> {
        // `NotLeader` makes the transaction coordinator retry, so it is also the error while the
        // shard is loading.
        let shard = self.shard(partition).ok_or(PartitionError::NotLeader)?;
        let mut locked = shard.state.lock().await;
        let state = locked.as_mut().ok_or(PartitionError::NotLeader)?;
        let written = shard.partition.append_marker(&self.node.env, marker).await?;
        state.replay_marker(marker.producer_id, marker.is_commit);
        Ok(written)
    }
}

impl<E: Env, S> Shard<E, S> {
    pub(crate) fn partition(&self) -> &Arc<Partition<E>> {
        &self.partition
    }
}
