//! The commands that every client's driver runs, and the result that each must print.

use anyhow::{Result, ensure};
use records::Compression;

const PARTITIONS: usize = 2;
const FIRST_TIMESTAMP_MS: i64 = 1_700_000_000_000;
/// The distance between the first timestamps of two consecutive producers.
const PRODUCER_INTERVAL_MS: i64 = 1_000;
/// The timestamps that a producer writes to a partition, relative to its first. The largest is neither the first nor
/// the last, so a broker finds it only in the batch's header or by reading every record.
const TIMESTAMP_DELTAS_MS: [i64; 5] = [0, 10, 40, 20, 30];

/// A sequence of commands, and the records that they leave in the topic.
pub(super) struct Scenario {
    pub(super) steps: Vec<Step>,
    /// The records of each partition, by offset.
    pub(super) partitions: [Vec<Record>; PARTITIONS],
    /// The name of the topic and of the group.
    name: String,
    /// The offset that the group has committed in every partition.
    committed: usize,
}

/// One command of a driver.
pub(super) struct Step {
    pub(super) name: String,
    pub(super) command: String,
    /// The fields of the result. Consumed records are ordered by partition.
    expected: Vec<String>,
}

/// A record as it was produced.
pub(super) struct Record {
    pub(super) codec: Compression,
    pub(super) is_idempotent: bool,
    timestamp_ms: i64,
    /// In the drivers' format.
    text: String,
}

impl Scenario {
    /// The scenario on a topic and a group of this name.
    pub(super) fn new(name: &str) -> Scenario {
        let mut scenario = Scenario {
            steps: Vec::new(),
            partitions: Default::default(),
            name: name.to_owned(),
            committed: 0,
        };
        scenario.push("create a topic", format!("create {name} {PARTITIONS}"), [PARTITIONS]);

        let mut first_timestamps = Vec::new();
        for is_idempotent in [false, true] {
            for codec in Compression::ALL {
                let timestamp_ms = FIRST_TIMESTAMP_MS + first_timestamps.len() as i64 * PRODUCER_INTERVAL_MS;
                scenario.produce(codec, is_idempotent, timestamp_ms);
                first_timestamps.push(timestamp_ms);
            }
            scenario.consume();
        }

        scenario.push("the earliest offset", format!("offset {name} 0 -2"), [0]);
        scenario.push("the latest offset", format!("offset {name} 0 -1"), [scenario.partitions[0].len()]);
        scenario.look_up(0, 0);

        for first_ms in first_timestamps {
            // A record's exact time, a time that only the largest timestamp reaches, and one after the batch.
            scenario.look_up(0, first_ms + 10);
            scenario.look_up(1, first_ms + 35);
            scenario.look_up(1, first_ms + 41);
        }
        scenario
    }

    fn produce(&mut self, codec: Compression, is_idempotent: bool, first_timestamp_ms: i64) {
        let producer = format!("{} {}", codec.name(), if is_idempotent { "idempotent" } else { "plain" });
        let mut command = format!("produce {} {producer}", self.name);
        let mut offsets = Vec::new();
        for delta_ms in TIMESTAMP_DELTAS_MS {
            for (partition, records) in self.partitions.iter_mut().enumerate() {
                let offset = records.len();
                let timestamp_ms = first_timestamp_ms + delta_ms;
                let id = format!("{partition}-{offset}");
                // Repetitive, because franz-go sends a batch uncompressed unless compression shrinks it.
                let value = format!("value-{id}.").repeat(20);
                let text = format!("{partition},{timestamp_ms},key-{id},{value},header,{id}");
                command.extend([" ", &text]);
                offsets.push(offset);
                records.push(Record { codec, is_idempotent, timestamp_ms, text });
            }
        }

        self.push(format!("produce, {producer}"), command, offsets);
    }

    /// A new member of the group reads from the committed offsets to the end, and commits.
    fn consume(&mut self) {
        let name = self.name.clone();
        let from = self.committed;
        let to = self.partitions[0].len();
        let records: Vec<String> = self
            .partitions
            .iter()
            .flat_map(|records| records.iter().enumerate().skip(from))
            .map(|(offset, record)| format!("{}@{offset}", record.text))
            .collect();

        let command = format!("consume {name} {name} {}", records.len());
        self.push(format!("consume from offset {from} in a group"), command, records);
        for partition in 0..PARTITIONS {
            let command = format!("committed {name} {name} {partition}");
            self.push(format!("offset {to} is committed in partition {partition}"), command, [to]);
        }
        self.committed = to;
    }

    fn look_up(&mut self, partition: usize, timestamp_ms: i64) {
        let found = self.partitions[partition].iter().position(|record| record.timestamp_ms >= timestamp_ms);
        self.push(
            format!("the offset of time {timestamp_ms} in partition {partition}"),
            format!("offset {} {partition} {timestamp_ms}", self.name),
            [found.map_or(-1, |offset| offset as i64)],
        );
    }

    fn push(
        &mut self,
        name: impl Into<String>,
        command: String,
        expected: impl IntoIterator<Item: ToString>,
    ) {
        let expected = expected.into_iter().map(|field| field.to_string()).collect();
        self.steps.push(Step { name: name.into(), command, expected });
    }
}

impl Step {
    /// Compares the line that a driver printed with the expected result.
    pub(super) fn check(&self, result: &str) -> Result<()> {
        let mut fields: Vec<&str> = result.split_whitespace().collect();
        // Records of different partitions arrive in any order. The sort is stable, and leaves plain numbers in place.
        fields.sort_by_key(|field| field.split_once(',').map(|(partition, _)| partition));
        for (field, expected) in fields.iter().zip(&self.expected) {
            ensure!(field == expected, "got {field}, expected {expected}");
        }

        ensure!(
            fields.len() == self.expected.len(),
            "got {} values, expected {}",
            fields.len(),
            self.expected.len()
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_may_interleave_but_each_must_be_complete_and_in_order() {
        let expected = ["0,a@0", "0,b@1", "1,c@0"].map(str::to_owned).into();
        let step = Step { name: String::new(), command: String::new(), expected };
        step.check("0,a@0 1,c@0 0,b@1").unwrap();
        for wrong in ["0,b@1 0,a@0 1,c@0", "0,a@0 0,b@1", "0,a@0 0,b@1 1,c@0 1,c@0", ""] {
            assert!(step.check(wrong).is_err(), "{wrong}");
        }
    }
}
