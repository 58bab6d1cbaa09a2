//! The group's dead-letter queue has every record that no member accepted, and no record that failed in no way.

use std::collections::{BTreeMap, BTreeSet};

use client::IsolationLevel;
use model::{Offset, TopicPartition};
use records::Record;

use super::{DELIVERY_COUNT_MAX, Queue};
use crate::workload::SharedTopic;
use crate::workload::read::read_to_end;

pub(super) const TOPIC: &str = "dlq.workers";
/// Fewer than the source has, so that two leaders write to one partition.
const PARTITION_COUNT: i32 = 2;

/// Whether members reject a record. All agree, because a late acknowledgement of a finished record succeeds too, and so
/// a response does not tell which of two verdicts has counted.
pub(super) fn is_poison(offset: i64) -> bool {
    offset % 23 < 2
}

impl Queue {
    pub(crate) fn dead_letter_topic() -> SharedTopic {
        SharedTopic { name: TOPIC.to_owned(), partitions_count: PARTITION_COUNT }
    }

    /// Runs after [`Queue::drain`].
    pub(crate) async fn check_dead_letters(&self) {
        let mut originals = BTreeMap::new();
        for partition in self.topic.partitions() {
            for record in self.read_all(&partition).await {
                originals.insert((partition.partition.0, record.offset.0), record.value);
            }
        }

        let mut queued = BTreeSet::new();
        for partition in Self::dead_letter_topic().partitions() {
            for letter in self.read_all(&partition).await {
                let source = (header(&letter, "partition") as i32, header(&letter, "offset"));
                let is_exhausted = header(&letter, "delivery.count") == i64::from(DELIVERY_COUNT_MAX);

                assert!(
                    is_poison(source.1) || is_exhausted,
                    "dead letter: no member has rejected {source:?}"
                );
                assert_eq!(
                    source.0 % PARTITION_COUNT,
                    partition.partition.0,
                    "dead letter: {source:?} is misplaced"
                );
                assert!(
                    originals.get(&source) == Some(&letter.value),
                    "dead letter: {source:?} has the value {:?}",
                    letter.value
                );
                queued.insert(source);
            }
        }

        for (source, record) in &*self.records.lock() {
            assert!(
                record.may_be_accepted || queued.contains(source),
                "dead letter: {source:?} was not accepted, and is not in the queue"
            );
        }
    }

    async fn read_all(&self, partition: &TopicPartition) -> Vec<Record> {
        let client = self.context.client();
        let offsets = Offset(0)..Offset(self.context.committed_count(|it| it == partition));
        let mut records = Vec::new();

        let read = read_to_end(
            &self.context,
            &client,
            partition,
            offsets,
            IsolationLevel::ReadUncommitted,
            |fetched| {
                records.extend(fetched.records().map(|record| record.expect("a committed record is valid")));
            },
        );
        read.await.unwrap_or_else(|error| panic!("failed to read {partition} in a healthy cluster: {error}"));
        records
    }
}

fn header(letter: &Record, name: &str) -> i64 {
    let header = letter.headers.iter().find(|it| it.key == format!("__dlq.errors.{name}"));
    let number = header.and_then(|it| str::from_utf8(it.value.as_ref()?).ok()?.parse().ok());
    number.unwrap_or_else(|| panic!("dead letter: no number in the header {name} of {letter:?}"))
}
