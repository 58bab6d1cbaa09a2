//! What a partition's leader needs from the transaction coordinator before the first write of a
//! transaction (KIP-890).
//!
//! The coordinator sends markers only to the partitions that were added to the transaction. A batch
//! in any other partition, such as one that arrives after an abort, would open a transaction that
//! no marker ends, or become part of the producer's next one.
//!
//! Older clients add partitions to the transaction themselves, and the leader verifies that they
//! did. With `transaction.version` 2 the leader adds the partition for them.

use env::Env;
use model::{ErrorCode, ProducerEpoch, ProducerId, TopicPartition};
use storage::{TransactionCheck, VerificationGuard};

use super::Coordinators;
use crate::replicas::{Partition, PartitionError};

/// A Produce or TxnOffsetCommit request of a transactional producer.
#[derive(Clone, Debug)]
pub(crate) struct TransactionalWrite {
    pub(crate) transactional_id: String,
    pub(crate) producer: (ProducerId, ProducerEpoch),
    /// Whether the client understands `TRANSACTION_ABORTABLE`.
    pub(crate) knows_abortable: bool,
    /// Whether the client leaves it to the broker to add partitions, and gets a new epoch for each transaction.
    pub(crate) adds_partitions: bool,
}

/// Whether a write may be appended now.
pub(crate) enum Admission {
    /// The write may be appended now, with this check.
    Now(TransactionCheck),
    /// The write may be appended only after [`Coordinators::verify`] has succeeded.
    AfterVerification(VerificationGuard),
}

impl<E: Env> Coordinators<E> {
    /// Decides whether `write` needs the transaction coordinator before it is appended to `partition`.
    pub(crate) fn admit(
        &self,
        write: &TransactionalWrite,
        partition: &Partition<E>,
    ) -> Result<Admission, PartitionError> {
        Ok(match partition.begin_verification(write.producer, write.adds_partitions)? {
            None => Admission::Now(TransactionCheck::Open),
            Some(_) if !write.adds_partitions && !self.transactions.verifies_partitions() => {
                Admission::Now(TransactionCheck::Disabled)
            }
            Some(guard) => Admission::AfterVerification(guard),
        })
    }

    /// Verifies that the partitions belong to the transaction, or adds them. Returns one error code for each.
    pub(crate) async fn verify(
        &self,
        write: &TransactionalWrite,
        partitions: &[TopicPartition],
    ) -> Vec<ErrorCode> {
        let (id, epoch) = write.producer;
        let verify_only = !write.adds_partitions;
        mistakes::inject!(PartitionsAreNotVerified if verify_only => return vec![ErrorCode::None; partitions.len()]);
        let mut errors = self
            .transactions
            .register_partitions(&write.transactional_id, id, epoch, partitions, verify_only)
            .await;
        for error in &mut errors {
            if *error == ErrorCode::TransactionAbortable && !write.knows_abortable {
                *error = ErrorCode::InvalidTxnState;
            }
        }
        errors
    }
}
