//! The outcome of the transactions of records that were read uncommitted. Only a `read_committed` fetch tells it.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, FetchedPartition, FetchedRecords, IsolationLevel};
use env::machine::Machine;
use model::{Offset, PartitionIndex, TopicPartition};
use records::Batches;
use serde_json::{Value, json};

const FETCH_BYTES: i32 = 256 << 10;
const TIME_MAX: Duration = Duration::from_secs(5);

/// What is known so far of the transaction of the record that `records` returned last; `None` if it has none.
pub fn for_last(records: &FetchedRecords, isolation: IsolationLevel) -> Option<&'static str> {
    let known = if isolation == IsolationLevel::ReadCommitted { "committed" } else { "unknown" };
    records.batch_header()?.attributes.is_transactional().then_some(known)
}

/// Replaces the `transaction` of each row where it is unknown and the partition's leader tells it in time.
pub async fn complete(client: &Client<Machine>, topic: &str, rows: &mut [Value]) {
    let mut open: BTreeMap<TopicPartition, BTreeMap<Offset, &mut Value>> = BTreeMap::new();
    for row in rows.iter_mut().filter(|row| row["transaction"] == "unknown") {
        let place = row["partition"].as_i64().zip(row["offset"].as_str().and_then(|it| it.parse().ok()));
        if let Some((partition, offset)) = place {
            let topic_partition = TopicPartition::new(topic, PartitionIndex(partition as i32));
            open.entry(topic_partition).or_default().insert(Offset(offset), &mut row["transaction"]);
        }
    }

    let rounds = async {
        let count = |open: &BTreeMap<_, BTreeMap<_, _>>| open.values().map(BTreeMap::len).sum::<usize>();
        let mut before = usize::MAX;
        while (1..before).contains(&count(&open)) {
            before = count(&open);
            let firsts = open
                .iter()
                .filter_map(|(topic_partition, rows)| Some((topic_partition.clone(), *rows.keys().next()?)))
                .collect();
            for (topic_partition, fetched) in
                client.fetch_each_up_to(IsolationLevel::ReadCommitted, &firsts, FETCH_BYTES).await
            {
                if let (Some(rows), Ok(fetched)) = (open.get_mut(&topic_partition), fetched) {
                    settle(rows, &fetched);
                }
            }
        }
    };
    _ = tokio::time::timeout(TIME_MAX, rounds).await;
}

/// Sets and removes the outcomes that a fetch shows.
fn settle(rows: &mut BTreeMap<Offset, &mut Value>, fetched: &FetchedPartition) {
    let Ok(committed) = fetched.committed_batches() else { return };
    let headers = committed.iter().filter_map(|bytes| Some(Batches::new(bytes).next()?.ok()?.header));
    let ranges: Vec<_> = headers.map(|header| header.base_offset..=header.last_offset()).collect();
    rows.retain(|offset, outcome| {
        **outcome = json!(match *offset {
            offset if offset >= fetched.last_stable_offset => "pending",
            offset if offset >= fetched.next_offset => return true,
            offset if ranges.iter().any(|range| range.contains(&offset)) => "committed",
            _ => "aborted",
        });
        false
    });
}
