//! Transactions in a partition that this node leads: the start of a verification, and markers.

use std::sync::Arc;

use env::Env;
use model::{Offset, ProducerEpoch, ProducerId};
use storage::{EpochBump, LogAccess, ProducedBatch, TransactionMarker, VerificationGuard};

use super::{Acks, LeaderAppend, Partition, PartitionError, PartitionState, Role};

impl<E: Env> Partition<E> {
    /// See [`storage::Log::begin_verification`].
    pub(crate) fn begin_verification(
        &self,
        producer: (ProducerId, ProducerEpoch),
        bumps_epoch: bool,
    ) -> Result<Option<VerificationGuard>, PartitionError> {
        let epoch_bump = if bumps_epoch { EpochBump::PerTransaction } else { EpochBump::PerSession };
        self.with(|log| {
            let leader_epoch = self.leader_epoch().ok_or(PartitionError::NotLeader)?;
            Ok(log.begin_verification(producer, leader_epoch, epoch_bump)?)
        })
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
        self.append_waiting(env, &batch, Acks::All).await
    }
}

impl<E: Env> PartitionState<E> {
    /// If `batch` is a marker, lets followers fetch up to `end` even if their disks are full, so that its transaction
    /// can end.
    pub(super) fn note_waiting_marker(&mut self, batch: &ProducedBatch, end: Offset) {
        if batch.header().attributes.is_control()
            && let Role::Leader(view) = &mut self.role
        {
            view.on_marker(end);
        }
    }
}
