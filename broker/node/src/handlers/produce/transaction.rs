//! The transactional batches of a Produce request: the first one in each partition waits for the transaction coordinator.

use std::sync::Arc;

use env::Env;
use model::{ErrorCode, ProducerEpoch, ProducerId};
use records::BatchHeader;
use storage::{ProducedBatch, TransactionCheck};
use wire::ProduceRequest;
use wire::frame::RequestHead;

use super::{Appended, failed, refused};
use crate::coordinators::{Admission, Coordinators, TransactionalWrite};
use crate::replicas::{Partition, PartitionError, ReplicaManager};

/// The first version whose clients understand `TRANSACTION_ABORTABLE`.
const ABORTABLE_VERSION: i16 = 11;
/// The first version whose clients do not send AddPartitionsToTxn.
const IMPLICIT_ADD_VERSION: i16 = 12;

/// The transaction of a request that has a transactional id and transactional batches.
pub(super) struct Transaction<E: Env> {
    coordinators: Arc<Coordinators<E>>,
    write: TransactionalWrite,
}

impl<E: Env> Transaction<E> {
    /// Fails if the transactional batches belong to several producers or epochs.
    pub(super) fn from_request(
        coordinators: &Arc<Coordinators<E>>,
        request: &ProduceRequest,
        version: i16,
    ) -> Result<Option<Box<Self>>, ErrorCode> {
        let Some(transactional_id) = &request.transactional_id else { return Ok(None) };
        let partitions = request.topic_data.iter().flat_map(|topic| &topic.partition_data);
        let mut producers = partitions
            .filter_map(|data| BatchHeader::parse(data.records.as_ref()?.as_bytes()?).ok())
            .filter(|header| header.attributes.is_transactional())
            .map(|header| producer_of(&header));
        let Some(producer) = producers.next() else { return Ok(None) };
        if producers.any(|other| other != producer) {
            return Err(ErrorCode::InvalidProducerIdMapping);
        }

        let write = TransactionalWrite {
            transactional_id: transactional_id.clone(),
            producer,
            knows_abortable: version >= ABORTABLE_VERSION,
            adds_partitions: version >= IMPLICIT_ADD_VERSION,
        };
        Ok(Some(Box::new(Self { coordinators: Arc::clone(coordinators), write })))
    }

    /// Resolves all partitions that wait for the coordinator, with one request.
    pub(super) async fn verify(
        &self,
        replicas: &ReplicaManager<E>,
        head: &RequestHead,
        all: &mut [&mut Appended<E>],
    ) {
        let mut waiting = Vec::new();
        let mut partitions = Vec::new();
        for appended in all {
            let appended: &mut Appended<E> = appended;
            if let Appended::ToVerify(partition, ..) = &*appended {
                partitions.push(partition.topic_partition.clone());
                waiting.push(appended);
            }
        }

        if waiting.is_empty() {
            return;
        }

        let errors = self.coordinators.verify(&self.write, &partitions).await;
        for (appended, cause) in waiting.into_iter().zip(errors) {
            let Appended::ToVerify(partition, batch, index) = appended else { continue };
            *appended = match cause {
                ErrorCode::None => Appended::ToAppend(Arc::clone(partition), batch.clone(), *index),
                cause => {
                    let error = PartitionError::NotVerified { code: self.produce_error(cause), cause };
                    refused(replicas, head, partition, *index, partition.refuse(batch, error))
                }
            };
        }
    }

    /// Producers do not expect a coordinator's errors from a partition. They retry `NOT_ENOUGH_REPLICAS` without a
    /// Metadata request.
    fn produce_error(&self, cause: ErrorCode) -> ErrorCode {
        match cause {
            ErrorCode::ConcurrentTransactions if self.write.adds_partitions => cause,
            ErrorCode::ConcurrentTransactions
            | ErrorCode::NetworkException
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator
            // The coordinator's metadata lacks one of the partitions, which this broker leads.
            | ErrorCode::UnknownTopicOrPartition
            | ErrorCode::OperationNotAttempted => ErrorCode::NotEnoughReplicas,
            cause => cause,
        }
    }
}

/// The next step for a valid transactional batch: `ToAppend`, `ToVerify`, or an error.
pub(super) fn admit<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    transaction: Option<&Transaction<E>>,
    (partition, mut batch, index): (Arc<Partition<E>>, ProducedBatch, i32),
) -> Appended<E> {
    let Some(Transaction { coordinators, write }) = transaction else {
        return failed(index, ErrorCode::TransactionalIdAuthorizationFailed);
    };
    match coordinators.admit(write, &partition) {
        Ok(Admission::Now(check)) => {
            batch.set_transaction_check(check);
            Appended::ToAppend(partition, batch, index)
        }
        Ok(Admission::AfterVerification(guard)) => {
            // The batch is appended only if the verification succeeds.
            batch.set_transaction_check(TransactionCheck::Verified(guard));
            Appended::ToVerify(partition, batch, index)
        }
        Err(error) => refused(replicas, head, &partition, index, partition.refuse(&batch, error)),
    }
}

fn producer_of(header: &BatchHeader) -> (ProducerId, ProducerEpoch) {
    (header.producer_id, header.producer_epoch)
}
