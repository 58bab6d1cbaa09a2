//! Three transactions that stay open across each move: one is then committed, one aborted, and one fenced.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use client::{DescribedTransaction, IsolationLevel, Lane, UpgradeType};
use model::NodeId;
use serde_json::json;

use super::group::{COMMITTER, GROUP, INPUT};
use crate::harness::cluster::exactly_once::{Testbed, is_still_open};
use crate::harness::cluster::nodes::COUNT;
use crate::harness::mirror::clients::same;
use crate::harness::wait::eventually;

pub const OUTPUT: &str = "output";
pub const OUTPUT_PARTITION_COUNT: i32 = 6;
/// The partitions that a transaction writes to before a move, one on each node.
const BEFORE: [i32; 3] = [0, 1, 2];
/// The partitions that the new coordinator has to add or verify, one on each node.
const AFTER: [i32; 3] = [3, 4, 5];

/// The transactional ids. Each commits the offset of the input partition with its index.
const IDS: [&str; 3] = ["first", "second", "third"];
/// The commands that end a transaction. Each id takes them in turn.
const ENDINGS: [&str; 3] = ["commit", "abort", "fence"];
const FEATURE: &str = "transaction.version";

/// The producers, and what consumers must see.
pub struct Transactions {
    level: i16,
    /// Counts the moves. It is also the offset that the transactions commit.
    round: usize,
    /// The values in every partition of the output, with whether each is committed.
    values: Vec<(String, bool)>,
    /// The committed offset of each id's input partition; -1 for none.
    offsets: [Option<i64>; 3],
}

impl Transactions {
    pub fn new(testbed: &Testbed) -> Result<Transactions> {
        testbed.cluster.create_topic(OUTPUT, OUTPUT_PARTITION_COUNT)?;
        Ok(Transactions { level: 2, round: 0, values: Vec::new(), offsets: [Some(-1); 3] })
    }

    /// Lowers `transaction.version` to `level` if it is higher, and starts new producers.
    pub fn use_version(&mut self, testbed: &mut Testbed, level: i16) -> Result<()> {
        if level < self.level {
            let levels = BTreeMap::from([(FEATURE.to_owned(), (level, UpgradeType::SafeDowngrade))]);
            testbed
                .cluster
                .with_client(|client| async move { Ok(client.update_features(&levels).await?) })?;
            self.level = level;
        }
        eventually("all brokers to report the level", || {
            testbed.cluster.with_client(|client| async move {
                client.refresh().await?;
                for node in 1..=COUNT {
                    let broker = client.broker(NodeId(node.into()), Lane::Shared).await?;
                    let found = broker.versions().features().get(FEATURE).copied().unwrap_or(0);
                    ensure!(found == level, "node {node} has {FEATURE} {found}");
                }
                Ok(())
            })
        })?;
        IDS.iter().try_for_each(|id| testbed.call("init", json!({"id": id})))
    }

    /// Begins the transactions, with records and an offset in each.
    pub fn begin(&mut self, testbed: &mut Testbed) -> Result<Vec<DescribedTransaction>> {
        self.round += 1;
        let mut open = Vec::new();
        for (partition, id) in IDS.into_iter().enumerate() {
            testbed.call::<()>("begin", json!({"id": id}))?;
            self.send(testbed, id, BEFORE)?;
            let offset = json!({"id": id, "member": COMMITTER, "topic": INPUT, "partition": partition, "offset": self.round});
            testbed.call::<()>("send-offset", offset)?;
            let described = testbed.describe_transaction(id)?;
            // The additional partition is that of the group's offsets.
            let is_open = described.state == "Ongoing" && described.partitions.len() == BEFORE.len() + 1;
            ensure!(is_open, "before the move, the transaction is {described:?}");
            open.push(described);
        }
        Ok(open)
    }

    /// The new coordinators must have the transactions open and their offsets pending.
    pub fn check_open(
        &self,
        testbed: &mut Testbed,
        open: &[DescribedTransaction],
        coordinator: u8,
    ) -> Result<()> {
        for before in open {
            let after = eventually("the new coordinator to describe the transaction", || {
                let after = testbed.describe_transaction(&before.id)?;
                ensure!(after.coordinator == NodeId(coordinator.into()), "{after:?}");
                Ok(after)
            })?;
            ensure!(is_still_open(before, &after), "the transaction was {before:?}, and is {after:?}");
        }

        same(&[None; 3], &offsets(testbed, true)?)
            .context("the stable offsets, of which there must be none")?;
        same(&self.offsets, &offsets(testbed, false)?).context("the offsets during the transactions")?;
        self.check_records(testbed, IsolationLevel::ReadCommitted).context("during the transactions")
    }

    /// Writes to more partitions, ends the transactions, and checks the records and offsets that remain.
    pub fn end(&mut self, testbed: &mut Testbed, open: &[DescribedTransaction]) -> Result<()> {
        IDS.iter().try_for_each(|id| self.send(testbed, id, AFTER))?;
        for (index, before) in open.iter().enumerate() {
            let id = before.id.as_str();
            let ending = ENDINGS[(index + self.round) % ENDINGS.len()];
            testbed.call::<()>(ending, json!({"id": id}))?;
            self.values.push((self.value(id), ending == "commit"));
            if ending == "commit" {
                self.offsets[index] = Some(i64::try_from(self.round)?);
            }

            let after = eventually("the markers to be written", || {
                let after = testbed.describe_transaction(id)?;
                ensure!(!after.state.starts_with("Prepare"), "{after:?}");
                Ok(after)
            })?;

            // This also shows that the producers use the protocol of the level.
            let has_new_epoch = after.producer_epoch != before.producer_epoch;
            ensure!(
                has_new_epoch == (self.level == 2 || ending == "fence"),
                "the {ending} changed {before:?} to {after:?}"
            );
        }

        eventually("the offsets to be stable", || same(&self.offsets, &offsets(testbed, true)?))?;
        self.check_records(testbed, IsolationLevel::ReadCommitted)?;
        self.check_records(testbed, IsolationLevel::ReadUncommitted)
    }

    fn value(&self, id: &str) -> String {
        format!("{id} in round {}", self.round)
    }

    fn send(&self, testbed: &mut Testbed, id: &str, partitions: [i32; 3]) -> Result<()> {
        let request = json!({"id": id, "topic": OUTPUT, "partitions": partitions, "value": self.value(id)});
        testbed.call("send", request)
    }

    /// Waits until each partition has exactly the records of the ended transactions. A new leader's high watermark may
    /// lag for a moment.
    fn check_records(&self, testbed: &mut Testbed, isolation: IsolationLevel) -> Result<()> {
        let visible = self
            .values
            .iter()
            .filter(|(_, is_committed)| *is_committed || isolation == IsolationLevel::ReadUncommitted);
        let expected: Vec<(i32, &str)> = (0..OUTPUT_PARTITION_COUNT)
            .flat_map(|partition| visible.clone().map(move |(value, _)| (partition, value.as_str())))
            .collect();
        let records = eventually(&format!("the records with {isolation:?}"), || {
            let records = testbed.read(OUTPUT, isolation)?;
            ensure!(records.len() >= expected.len(), "found {} of {}", records.len(), expected.len());
            Ok(records)
        })?;
        let found: Vec<_> = records.iter().map(|record| (record.partition, record.value.as_str())).collect();
        same(&expected, &found).with_context(|| format!("the records with {isolation:?}"))
    }
}

/// The group's offsets. With `require_stable`, one that an open transaction may change is `None`.
fn offsets(testbed: &mut Testbed, require_stable: bool) -> Result<Vec<Option<i64>>> {
    let request = json!({"group": GROUP, "topic": INPUT, "partitions": IDS.len(), "stable": require_stable});
    testbed.call("offsets", request)
}
