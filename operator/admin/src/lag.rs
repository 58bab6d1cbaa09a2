//! A group's lag without transaction markers and aborted records, which have offsets but are never processed.
//!
//! Only the log tells them from records, so it is read, within limits. An offset that was not read counts as a record:
//! a lag may be too high, but never too low.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use client::{Client, IsolationLevel, RetryClass};
use env::Env;
use model::{Offset, TopicPartition};

/// A longer backlog is not read.
const OFFSETS_MAX: i64 = 10_000;
const TIME_MAX: Duration = Duration::from_secs(2);
/// No further fetch starts after this many bytes.
const BYTES_MAX: usize = 2 << 20;
const FETCH_PARTITIONS_MAX: usize = 32;
/// A backlog is read beyond this only while it has transactions.
const FETCH_PARTITION_BYTES: i32 = 32 << 10;

/// The offsets of a partition that a group has not committed yet.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Backlog {
    /// The partition.
    pub partition: TopicPartition,
    /// The next offset that the group reads.
    pub from: Offset,
    /// The high watermark.
    pub end: Offset,
}

/// The number of markers and aborted records in each backlog that was read.
pub type Overheads = BTreeMap<Backlog, i64>;

impl Backlog {
    /// The lag as Kafka's tools count it.
    pub fn offsets(&self) -> i64 {
        self.end.0.saturating_sub(self.from.0).max(0)
    }

    /// The offsets that are, or may be, records to process.
    pub fn lag(&self, overheads: &Overheads) -> i64 {
        self.offsets() - overheads.get(self).unwrap_or(&0)
    }
}

/// Reads backlogs, the shortest first. One that the user may not read has no overhead. Those that the limits or an
/// outage leave unread are absent.
pub async fn overheads<E: Env>(client: &Client<E>, backlogs: BTreeSet<Backlog>) -> Overheads {
    let mut backlogs: Vec<Backlog> =
        backlogs.into_iter().filter(|it| (1..=OFFSETS_MAX).contains(&it.offsets())).collect();
    backlogs.sort_by_key(Backlog::offsets);
    let mut found = Overheads::new();
    env::timeout(client.env(), TIME_MAX, Box::pin(read(client, backlogs, &mut found))).await;
    found
}

async fn read<E: Env>(client: &Client<E>, backlogs: Vec<Backlog>, found: &mut Overheads) {
    let mut queue: VecDeque<(Offset, Backlog)> = backlogs.into_iter().map(|it| (it.from, it)).collect();
    let mut bytes = 0;
    while !queue.is_empty() && bytes < BYTES_MAX {
        // A fetch names a partition once, although several groups may lag in it.
        let mut offsets = BTreeMap::new();
        let mut round = BTreeMap::new();
        queue.retain(|(next, backlog)| {
            let waits = round.len() == FETCH_PARTITIONS_MAX || round.contains_key(&backlog.partition);
            if !waits {
                offsets.insert(backlog.partition.clone(), *next);
                round.insert(backlog.partition.clone(), backlog.clone());
            }
            waits
        });

        for (partition, outcome) in
            client.fetch_each_up_to(IsolationLevel::ReadCommitted, &offsets, FETCH_PARTITION_BYTES).await
        {
            let Some(backlog) = round.remove(&partition) else { continue };
            let fetched = match outcome {
                Ok(fetched) => fetched,
                Err(error) if error.retry_class() == RetryClass::Never && error.code().is_some() => {
                    found.entry(backlog).or_default();
                    continue;
                }
                Err(_) => continue,
            };
            bytes += fetched.bytes.len();

            let overhead = fetched.transaction_overhead(backlog.end);
            let has_more = fetched.next_offset < backlog.end.min(fetched.last_stable_offset);
            // A large batch is returned only for the first partition of a fetch.
            let is_crowded_out = has_more && fetched.bytes.is_empty() && offsets.len() > 1;
            if !is_crowded_out {
                *found.entry(backlog.clone()).or_default() += overhead.unwrap_or(0);
            }
            if is_crowded_out || has_more && overhead.is_some() {
                queue.push_back((fetched.next_offset, backlog));
            }
        }
    }
}
