//! This version has no transaction coordinator, so it could never complete an open transaction. It refuses to start on an
//! Apache Kafka volume that has any, and to lead a partition to which it has replicated any.

use std::collections::BTreeSet;
use std::sync::Arc;

use env::Env;
use records::{DECOMPRESSED_BYTES_MAX, RecordIter};
use storage::{LogAccess, ReadError};
use wire::{TransactionRecordKey, TransactionRecordValue};

use crate::context::NodeContext;
use crate::logs::DiskFailures;
use crate::replicas::Partition;

/// The topic whose partitions' leaders coordinate transactions.
const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// Ongoing, PrepareCommit, PrepareAbort and PrepareEpochFence, by Kafka's numbers.
const OPEN: [i8; 4] = [1, 2, 3, 7];

/// Keeps this broker from coordinating transactions that Apache Kafka has left open.
pub(super) struct TransactionGuard<E: Env> {
    node: Arc<NodeContext<E>>,
    failures: Arc<DiskFailures<E>>,
}

impl<E: Env> TransactionGuard<E> {
    pub(super) fn new(node: &Arc<NodeContext<E>>, failures: &Arc<DiskFailures<E>>) -> Self {
        Self { node: Arc::clone(node), failures: Arc::clone(failures) }
    }

    /// Stops the node if a log that it has just opened has open transactions.
    pub(super) async fn check_opened(&self, partition: &Partition<E>) {
        let at = &partition.at;
        if at.topic != TRANSACTIONS_TOPIC {
            return;
        }
        match open_transactions(partition).await {
            Ok(Some(ids)) => self.node.fail(format!(
                "{at} has open transactions, which this version cannot coordinate: end those of {ids} before \
                 this volume leaves Apache Kafka (kafka-transactions.sh lists and aborts them)"
            )),
            Ok(None) => {}
            Err(error) => self.failures.read_failed(at, &error),
        }
    }

    /// Stops following a partition of [`TRANSACTIONS_TOPIC`], and returns whether this node may lead it. A node that may
    /// not keeps running: if it stopped, so would each Ottla broker that is elected next.
    pub(super) async fn may_lead(&self, partition: &Partition<E>) -> bool {
        if partition.at.topic != TRANSACTIONS_TOPIC {
            return true;
        }
        partition.resign();
        match open_transactions(partition).await {
            Ok(None) => {}
            Ok(Some(transactional_ids)) => {
                tracing::error!(
                    partition = %partition.at,
                    transactional_ids,
                    "refusing to lead a partition with open transactions, which this version cannot coordinate; reassign it with \
                    an Apache Kafka broker as first replica, elect that broker, and end the transactions before this node restarts"
                );
                return false;
            }
            // The check is not retried, so refusing would leave the partition without a leader for no known reason.
            Err(error) => self.failures.read_failed(&partition.at, &error),
        }
        true
    }
}

/// The ids of the open transactions in a partition of [`TRANSACTIONS_TOPIC`], comma-separated; `None` when there are none.
async fn open_transactions<E: Env>(partition: &Partition<E>) -> Result<Option<String>, ReadError> {
    let mut open = BTreeSet::new();
    let end = partition.with(|log| log.log_end_offset());
    partition
        .visit(end, |batch| {
            let records = RecordIter::new(batch, DECOMPRESSED_BYTES_MAX).into_iter().flatten();
            for record in records.filter_map(Result::ok) {
                let key = record.key.map(TransactionRecordKey::decode);
                let Some(Ok(key @ TransactionRecordKey::TransactionLog(_))) = &key else { continue };
                let TransactionRecordKey::TransactionLog(named) = key;
                let value = record.value.map(|value| TransactionRecordValue::decode(key.key_type(), value));
                match value {
                    Some(Ok(TransactionRecordValue::TransactionLog(value)))
                        if OPEN.contains(&value.transaction_status) =>
                    {
                        open.insert(named.transactional_id.clone());
                    }
                    _ => drop(open.remove(&named.transactional_id)),
                }
            }
        })
        .await?;
    let ids: Vec<&str> = open.iter().map(String::as_str).collect();
    Ok((!ids.is_empty()).then(|| ids.join(", ")))
}
