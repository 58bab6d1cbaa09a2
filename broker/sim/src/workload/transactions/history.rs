//! What the producers did in each transaction, and what `read_committed` consumers saw of it. Each method records one
//! observation, and panics if it violates a guarantee:
//!
//! - **aborted read:** no record is read unless its producer has asked to commit.
//! - **atomicity:** a transaction's records are all read or all skipped, and all read once its commit is acknowledged.
//! - **exactly once:** an input has one output if the group's offset is past it, and none otherwise.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use model::{NodeId, Offset, TopicPartition};
use parking_lot::Mutex;

use crate::value::Value;
use crate::workload::restored::{KeyedWrite, KeyedWrites};

/// Identifies a transaction in its run.
#[derive(Clone, Copy, Debug)]
pub(super) struct TransactionId(usize);

/// The observations of one run. Clones share them.
#[derive(Clone, Default)]
pub(super) struct TransactionHistory(Arc<Mutex<Inner>>);

#[derive(Default)]
struct Inner {
    transactions: Vec<Transaction>,
    /// By the number of the record's value.
    records: Vec<Record>,
    acknowledged: BTreeMap<TopicPartition, BTreeMap<Offset, Value>>,
    /// The inputs that were read, and where.
    inputs: BTreeMap<Value, (TopicPartition, Offset)>,
    /// The output that was read for each input.
    outputs: BTreeMap<Value, Value>,
}

struct Record {
    transaction: TransactionId,
    /// The input of which this record is the output.
    input: Option<Value>,
}

#[derive(Default)]
struct Transaction {
    progress: Progress,
    /// Whether it is committed, and the observation that showed it.
    result: Option<(bool, String)>,
}

/// How far the producer got.
#[derive(Clone, Copy, Default)]
enum Progress {
    /// It is writing, or has aborted.
    #[default]
    Uncommitted,
    /// It crashed before it had written all records.
    Abandoned,
    CommitRequested,
}

impl TransactionHistory {
    pub(super) fn begin(&self) -> TransactionId {
        let transactions = &mut self.0.lock().transactions;
        transactions.push(Transaction::default());
        TransactionId(transactions.len() - 1)
    }

    /// A new value for a record of `transaction`, which is the output for `input` if that is given.
    pub(super) fn new_value(&self, transaction: TransactionId, writer: u32, input: Option<Value>) -> Value {
        let records = &mut self.0.lock().records;
        records.push(Record { transaction, input });
        Value { writer, number: records.len() as u32 - 1 }
    }

    /// A write was acknowledged at offset `base`.
    pub(super) fn acknowledged(&self, partition: &TopicPartition, base: Offset, values: &[Value]) {
        let located = values.iter().zip(0..).map(|(value, index)| (base.plus(index), *value));
        self.0.lock().acknowledged.entry(partition.clone()).or_default().extend(located);
    }

    /// The producer crashed in the middle of the transaction.
    pub(super) fn abandoned(&self, transaction: TransactionId) {
        self.0.lock().transactions[transaction.0].progress = Progress::Abandoned;
    }

    /// The producer is about to request the commit, after all its writes were acknowledged.
    pub(super) fn commit_requested(&self, transaction: TransactionId) {
        self.0.lock().transactions[transaction.0].progress = Progress::CommitRequested;
    }

    /// The commit was acknowledged.
    pub(super) fn committed(&self, transaction: TransactionId) {
        self.0.lock().transactions[transaction.0]
            .resolve(/* is_committed */ true, || "its commit was acknowledged".to_owned());
    }

    /// A consumer advanced over `offsets`, and got `records`.
    pub(super) fn read(
        &self,
        partition: &TopicPartition,
        offsets: Range<Offset>,
        records: &BTreeMap<Offset, Value>,
    ) {
        let inner = &mut *self.0.lock();
        for (offset, value) in records {
            let Record { transaction, input } = inner.records[value.number as usize];
            let seen = || format!("{value} was read at {partition}@{offset}");
            inner.transactions[transaction.0].on_read(seen);
            let Some(input) = input else {
                inner.inputs.entry(*value).or_insert_with(|| (partition.clone(), *offset));
                continue;
            };
            let first = *inner.outputs.entry(input).or_insert(*value);
            assert!(first == *value, "exactly once: input {input} has the output {first}, and {}", seen());
        }

        let written =
            inner.acknowledged.get(partition).into_iter().flat_map(|all| all.range(offsets.clone()));
        for (offset, value) in written.filter(|(offset, _)| !records.contains_key(offset)) {
            let transaction = inner.records[value.number as usize].transaction;
            let skipped = || format!("{value} was skipped at {partition}@{offset}");
            inner.transactions[transaction.0].resolve(/* is_committed */ false, skipped);
        }
    }

    /// A consumer got a record from one replica.
    pub(super) fn read_on_replica(
        &self,
        partition: &TopicPartition,
        node: NodeId,
        offset: Offset,
        value: Value,
    ) {
        let inner = &mut *self.0.lock();
        let transaction = inner.records[value.number as usize].transaction;
        inner.transactions[transaction.0]
            .on_read(|| format!("{value} was read at {partition}@{offset} on node {node}"));
    }

    /// The inputs that were read so far.
    pub(super) fn inputs(&self) -> Vec<Value> {
        self.0.lock().inputs.keys().copied().collect()
    }

    /// The writes to the ledger that are or may be committed.
    pub(super) fn ledger_writes(&self, partition: &TopicPartition) -> KeyedWrites {
        let inner = self.0.lock();
        let mut writes = KeyedWrites::new();
        let transaction_of = |value: &Value| inner.records[value.number as usize].transaction.0;
        let Some(acknowledged) = inner.acknowledged.get(partition) else { return writes };
        for (offset, value) in acknowledged {
            let Transaction { progress, result } = &inner.transactions[transaction_of(value)];
            // The marker comes before the writer's next transaction.
            let is_next = |later: &Value| {
                later.writer == value.writer && transaction_of(later) != transaction_of(value)
            };
            let ended_by =
                acknowledged.range(offset..).find(|(_, later)| is_next(later)).map(|(next, _)| *next);

            let (key, value) = super::producer::ledger_entry(*value);
            let from_key = writes.entry(key).or_default();
            if matches!(progress, Progress::CommitRequested)
                && result.as_ref().is_none_or(|(is_committed, _)| *is_committed)
            {
                from_key.push(KeyedWrite { offset: *offset, value, is_certain: result.is_some(), ended_by });
            }
        }
        writes
    }

    /// Each output that was read, with the location of its input.
    pub(super) fn outputs(&self) -> Vec<(Value, (TopicPartition, Offset))> {
        let inner = self.0.lock();
        inner.outputs.iter().map(|(input, output)| (*output, inner.inputs[input].clone())).collect()
    }

    /// Whether the output for `input` was read.
    pub(super) fn has_output(&self, input: Value) -> bool {
        self.0.lock().outputs.contains_key(&input)
    }

    /// Checks the group's final offsets, after all records have been read.
    pub(super) fn check_processed(&self, committed: &BTreeMap<TopicPartition, Offset>) {
        let inner = self.0.lock();
        for (input, (partition, offset)) in &inner.inputs {
            let next = committed.get(partition);
            let output = inner.outputs.get(input);
            assert!(
                output.is_some() == next.is_some_and(|next| offset < next),
                "exactly once: input {input} at {partition}@{offset} has the output {output:?}, but the group's \
                 offset is {next:?}"
            );
        }
    }
}

impl Transaction {
    fn on_read(&mut self, seen: impl Fn() -> String) {
        match self.progress {
            Progress::Uncommitted => {
                panic!("aborted read: {}, but its transaction is open or aborted", seen())
            }
            Progress::Abandoned => panic!("atomicity: {}, but its transaction is incomplete", seen()),
            Progress::CommitRequested => self.resolve(/* is_committed */ true, seen),
        }
    }

    fn resolve(&mut self, is_committed: bool, observation: impl Fn() -> String) {
        let (was_committed, earlier) = self.result.get_or_insert_with(|| (is_committed, observation()));
        assert!(
            *was_committed == is_committed,
            "atomicity: in one transaction, {earlier} and {}",
            observation()
        );
    }
}

#[cfg(test)]
mod tests {
    use model::PartitionIndex;

    use super::*;

    fn partition(index: i32) -> TopicPartition {
        TopicPartition::new("t", PartitionIndex(index))
    }

    /// A transaction with one record at offset 0 of partitions 0 and 1, whose commit has an unknown result.
    fn in_doubt(history: &TransactionHistory) -> (TransactionId, Value) {
        let transaction = history.begin();
        let values = [0, 1].map(|index| {
            let value = history.new_value(transaction, 1, None);
            history.acknowledged(&partition(index), Offset(0), &[value]);
            value
        });
        history.commit_requested(transaction);
        (transaction, values[0])
    }

    fn read(history: &TransactionHistory, index: i32, value: Option<Value>) {
        let records = value.map(|value| (Offset(0), value)).into_iter().collect();
        history.read(&partition(index), Offset(0)..Offset(2), &records);
    }

    #[test]
    #[should_panic(expected = "atomicity: in one transaction, 1:0 was read at t-0@0 and 1:1 was skipped")]
    fn a_transaction_that_is_read_in_part_is_detected() {
        let history = TransactionHistory::default();
        let (_, value) = in_doubt(&history);
        read(&history, 0, Some(value));
        read(&history, 1, None);
    }

    #[test]
    #[should_panic(expected = "and its commit was acknowledged")]
    fn a_transaction_may_be_skipped_until_its_commit_is_acknowledged() {
        let history = TransactionHistory::default();
        let (transaction, _) = in_doubt(&history);
        read(&history, 0, None);
        read(&history, 1, None);
        history.committed(transaction);
    }

    #[test]
    #[should_panic(expected = "has the output None, but the group's offset is Some")]
    fn an_offset_past_an_input_without_output_is_detected() {
        let history = TransactionHistory::default();
        let (_, value) = in_doubt(&history);
        read(&history, 0, Some(value));
        history.check_processed(&BTreeMap::from([(partition(0), Offset(0))]));
        history.check_processed(&BTreeMap::from([(partition(0), Offset(1))]));
    }
}
