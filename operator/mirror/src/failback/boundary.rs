//! Lowers a truncation offset until no batch and no transaction spans it.
//!
//! Brokers remove batches whole, and a transaction that lost only its marker would stay open for good. So the log is read
//! backwards from its end. Each batch that reaches the offset, itself or through its transaction's marker, lowers the offset
//! to its own start. That may bring further markers into the removed part. The search ends once it has passed the offset,
//! and has seen the start of every transaction whose marker is removed.

use std::collections::BTreeMap;
use std::ops::Range;

use client::{Client, ClientError, IsolationLevel};
use env::Env;
use model::{Offset, ProducerId, TopicPartition};
use records::{BatchHeader, Batches};

/// A log can only be fetched forwards, so it is read backwards in windows. The first window has
/// this many offsets, and each further one twice as many.
const WINDOW_OFFSETS_MIN: i64 = 1 << 10;
const WINDOW_OFFSETS_MAX: i64 = 1 << 16;

/// The highest boundary up to `limit` in a log without open transactions; `None` if it may lie before the log's start.
pub(super) async fn at_or_before<E: Env>(
    client: &Client<E>,
    partition: &TopicPartition,
    log: Range<Offset>,
    limit: Offset,
) -> Result<Option<Offset>, ClientError> {
    let mut search = Search::new(limit);
    let mut unread_end = log.end;
    let mut window_offsets = WINDOW_OFFSETS_MIN;

    while unread_end > log.start && (unread_end > search.boundary || search.may_be_spanned()) {
        let mut start = unread_end.plus(-window_offsets).max(log.start).max(Offset(0));
        if unread_end > search.boundary {
            // Without transactions, nothing before the boundary is needed.
            start = start.max(search.boundary);
        }

        let headers = read_headers(client, partition, start..unread_end).await?;
        for header in headers.iter().rev() {
            search.pass(header);
        }

        unread_end = headers.first().map_or(start, |first| first.base_offset.min(start));
        window_offsets = (window_offsets * 2).min(WINDOW_OFFSETS_MAX);
    }
    assert!(search.boundary <= limit, "a boundary must not keep diverged records");

    let may_begin_in_deleted_records = log.start != Offset(0) && search.may_be_spanned();
    if search.boundary < log.start || may_begin_in_deleted_records {
        return Ok(None);
    }
    Ok(Some(search.boundary))
}

/// The state of the backward search, after the batches that it has passed.
struct Search {
    boundary: Offset,
    /// For each producer, the marker of its transaction that may have earlier batches.
    markers: BTreeMap<ProducerId, Offset>,
}

impl Search {
    fn new(limit: Offset) -> Self {
        Self { boundary: limit, markers: BTreeMap::new() }
    }

    /// Passes the batch that precedes those passed so far.
    fn pass(&mut self, header: &BatchHeader) {
        // The last offset that must stay or go together with this batch.
        let mut reach = header.last_offset();

        if header.attributes.is_control() {
            self.markers.insert(header.producer_id, header.base_offset);
        } else if header.attributes.is_transactional() {
            if let Some(marker) = self.markers.get(&header.producer_id) {
                reach = *marker;
            }
            // The first batch of a producer epoch is also the first of its transaction.
            if header.base_sequence == 0 {
                self.markers.remove(&header.producer_id);
            }
        }

        if reach >= self.boundary {
            self.boundary = self.boundary.min(header.base_offset);
        }
    }

    /// Whether a transaction that loses its marker may have batches that have not been passed.
    fn may_be_spanned(&self) -> bool {
        self.markers.values().any(|marker| *marker >= self.boundary)
    }
}

/// The headers of the batches that overlap `offsets`, in log order.
async fn read_headers<E: Env>(
    client: &Client<E>,
    partition: &TopicPartition,
    offsets: Range<Offset>,
) -> Result<Vec<BatchHeader>, ClientError> {
    let mut headers = Vec::new();
    let mut position = offsets.start;

    while position < offsets.end {
        let fetched = client.fetch_batches_at(IsolationLevel::ReadUncommitted, partition, position).await?;
        if fetched.next_offset <= position {
            return Err(ClientError::NotAvailable(format!("{partition} is not readable to its end yet")));
        }

        for batch in Batches::new(&fetched.bytes).map_while(Result::ok) {
            if batch.header.next_offset() > position && batch.header.base_offset < offsets.end {
                headers.push(batch.header);
            }
        }
        position = fetched.next_offset;
    }
    Ok(headers)
}
