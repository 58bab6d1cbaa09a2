//! Lowers a cut until no batch and no transaction spans it. A transaction that lost its marker would stay open for good.

use std::collections::BTreeMap;
use std::ops::Range;

use client::{Client, ClientError, IsolationLevel};
use env::Env;
use model::{Offset, TopicPartition};
use records::{BatchHeader, Batches};

/// How many offsets are read first, and at most, before their batches are passed in reverse.
const WINDOW: (i64, i64) = (1 << 10, 1 << 16);

/// A walk from the end of a log towards its start.
struct Walk {
    truncation: i64,
    /// The marker of each producer's transaction that may have earlier batches.
    markers: BTreeMap<i64, i64>,
}

impl Walk {
    fn pass(&mut self, header: &BatchHeader) {
        let producer = header.producer_id.0;
        let first = header.base_offset.0;
        let mut last = header.last_offset().0;
        if header.attributes.is_control() {
            self.markers.insert(producer, first);
        } else if header.attributes.is_transactional() {
            last = self.markers.get(&producer).copied().unwrap_or(last);
            // A producer epoch begins with a new transaction.
            if header.base_sequence == 0 {
                self.markers.remove(&producer);
            }
        }

        if last >= self.truncation {
            self.truncation = self.truncation.min(first);
        }
    }

    fn may_be_spanned(&self) -> bool {
        self.markers.values().any(|marker| *marker >= self.truncation)
    }
}

/// The highest such offset up to `truncation` in a log without open transactions; `None` if it may lie before the log's start.
pub(super) async fn at_or_before<E: Env>(
    client: &Client<E>,
    partition: &TopicPartition,
    log: Range<i64>,
    truncation: i64,
) -> Result<Option<i64>, ClientError> {
    let mut walk = Walk { truncation, markers: BTreeMap::new() };
    let mut end = log.end;
    let mut size = WINDOW.0;
    while end > log.start && (end > walk.truncation || walk.may_be_spanned()) {
        let start = (end - size).max(if end > walk.truncation { walk.truncation } else { 0 }).max(log.start);
        let headers = headers(client, partition, start..end).await?;
        headers.iter().rev().for_each(|header| walk.pass(header));
        end = headers.first().map_or(start, |first| first.base_offset.0.min(start));
        size = (size * 2).min(WINDOW.1);
    }

    Ok((walk.truncation >= log.start && (log.start == 0 || !walk.may_be_spanned()))
        .then_some(walk.truncation))
}

async fn headers<E: Env>(
    client: &Client<E>,
    partition: &TopicPartition,
    mut offsets: Range<i64>,
) -> Result<Vec<BatchHeader>, ClientError> {
    let mut headers = Vec::new();
    while !offsets.is_empty() {
        let fetched = client
            .fetch_batches_at(IsolationLevel::ReadUncommitted, partition, Offset(offsets.start))
            .await?;
        if fetched.next_offset.0 <= offsets.start {
            return Err(ClientError::NotAvailable(format!("{partition} is not readable to its end yet")));
        }
        let all = Batches::new(&fetched.bytes).map_while(Result::ok).map(|batch| batch.header);
        headers.extend(
            all.filter(|header| header.next_offset().0 > offsets.start && header.base_offset.0 < offsets.end),
        );
        offsets.start = fetched.next_offset.0;
    }
    Ok(headers)
}
