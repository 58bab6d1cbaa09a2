//! Transactions in a partition that this node leads: the start of a verification, and markers.

use std::sync::Arc;

use env::Env;
use model::{Offset, ProducerEpoch, ProducerId};
use storage::{LogAccess, ProducedBatch, TransactionMarker, VerificationGuard};

use super::{LeaderAppend, Partition, PartitionError, PartitionState, Role};

impl<E: Env> Partition<E> {
    /// See [`storage::Log::begin_verification`].
    pub(crate) fn begin_verification(
        &self,
        producer: (ProducerId, ProducerEpoch),
        bumps_epoch: bool,
    ) -> Result<Option<VerificationGuard>, PartitionError> {
        self.with(|log| {
            let leader_epoch = self.leader_epoch().ok_or(PartitionError::NotLeader)?;
            Ok(log.begin_verification(producer, leader_epoch, bumps_epoch)?)
        })
    }

    /// Refuses a batch before its append, so that the batches behind it cannot overtake it. Returns `error`.
    pub(crate) fn refuse(&self, batch: &ProducedBatch, error: PartitionError) -> PartitionError {
        self.lock().refused(batch, error)
    }

    /// Appends a marker, if enough replicas are in sync.
    pub(crate) async fn append_marker(
        self: &Arc<Self>,
        env: &E,
        marker: TransactionMarker,
    ) -> Result<LeaderAppend, PartitionError> {
        self.writable(env).await?;
        let config = self.with(|log| Arc::clone(log.config()));
        let batch = ProducedBatch::marker(marker, &config, env.wall_clock())?;
        self.append_waiting(env, &batch, true).await
    }
}

impl<E: Env> PartitionState<E> {
    /// Notes that `batch` waits for the followers to reach `end`. For a marker, full followers get that far too.
    pub(super) fn on_batch_waiting(&mut self, batch: &ProducedBatch, end: Offset) {
        if batch.header().attributes.is_control()
            && let Role::Leader(view) = &mut self.role
        {
            view.on_marker(end);
        }
    }
}
