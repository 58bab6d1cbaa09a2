//! Commits offsets in a transaction, which needs both the group coordinator and the transaction coordinator.

use coordinator::{GroupResponse, RequestContext, error_of_append, txn_offset_commit};
use env::Env;
use image::MetadataImage;
use model::{ErrorCode, ProducerEpoch, ProducerId};
use storage::TransactionCheck;
use wire::{TxnOffsetCommitRequest, TxnOffsetCommitResponse};

use super::runtime::{TransactionalProducer, WriteError};
use super::{Admission, Coordinators, ImageTopics, TransactionalWrite};

/// The first version whose clients understand `TRANSACTION_ABORTABLE`.
const ABORTABLE_VERSION: i16 = 4;
/// The first version whose clients do not send AddOffsetsToTxn.
const IMPLICIT_ADD_VERSION: i16 = 5;

impl<E: Env> Coordinators<E> {
    /// Appends the offsets of a TxnOffsetCommit request. An error applies to all its existing partitions.
    pub(crate) async fn commit_transactional_offsets(
        &self,
        request: &TxnOffsetCommitRequest,
        version: i16,
        image: &MetadataImage,
    ) -> Result<TxnOffsetCommitResponse, ErrorCode> {
        let topics = ImageTopics(image);
        if !txn_offset_commit::has_valid_partition(request, version, &topics) {
            return Ok(txn_offset_commit::response(request, version, &topics, ErrorCode::None));
        }
        if request.group_id.is_empty() {
            return Err(ErrorCode::InvalidGroupId);
        }

        let shard = self.groups.runtime.shard_of(&request.group_id, image).await?;
        let id = ProducerId(request.producer_id);
        let epoch = ProducerEpoch(request.producer_epoch);
        let write = TransactionalWrite {
            transactional_id: request.transactional_id.clone(),
            producer: (id, epoch),
            knows_abortable: version >= ABORTABLE_VERSION,
            adds_partitions: version >= IMPLICIT_ADD_VERSION,
        };

        let partition = shard.partition();
        let check = match self
            .admit(&write, partition)
            .map_err(|error| error_of_append(error.code(), /* is_offset_commit */ false))?
        {
            Admission::Now(check) => check,
            Admission::AfterVerification(guard) => {
                match self.verify(&write, std::slice::from_ref(&partition.topic_partition)).await.pop() {
                    Some(ErrorCode::None) => TransactionCheck::Verified(guard),
                    // Clients retry this error without looking for the group's coordinator again.
                    Some(ErrorCode::NetworkException) | None => {
                        return Err(ErrorCode::CoordinatorLoadInProgress);
                    }
                    Some(error) => return Err(error_of_append(error, /* is_offset_commit */ false)),
                }
            }
        };

        let producer = TransactionalProducer { id, epoch, check };
        let written = self.groups.runtime.write_as(&shard, Some(producer), |coordinator, token, now| {
            let cluster = &self.groups.cluster(image);
            let context =
                RequestContext { token, version, client_id: "", client_host: "", random: 0, cluster };
            coordinator.decide_txn_offset_commit(&context, request, now, &topics)
        });

        let pending = written.await.map_err(|error| match error {
            WriteError::Loading => ErrorCode::CoordinatorLoadInProgress,
            WriteError::Append(error) => error_of_append(error, /* is_offset_commit */ true),
        })?;
        match pending.response().await {
            Some(GroupResponse::TxnOffsetCommit(response)) => Ok(response),
            _ => Err(ErrorCode::NotCoordinator),
        }
    }
}
