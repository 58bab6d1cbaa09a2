//! Serves logs with fillers to clients that move only past records.
//!
//! A *filler* is a batch without records that stands for offsets which a log lacks: in a link's copy those of markers and
//! aborted records, and in a repaired or restored log those of lost ones. KafkaJS and segmentio/kafka-go take their next
//! offset from the last record of a response, so they never get past a response that has only fillers. kafka-go also panics
//! at two fillers in a row. The logs stay as they are, so that existing ones become readable too, and the response changes:
//!
//! - Of several fillers in a row, it has only the last.
//! - If it would have only fillers, the read goes on after them.
//! - If no record follows yet, it has a commit marker without a producer at the fillers' last offset. Leaving them out would
//!   not do, because other clients that send these versions of Fetch must reach the log end.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use env::{Env, File, FileOf, Part};
use model::{CoordinatorEpoch, LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};
use storage::{ReadError, TransactionMarker, is_filler};

use super::partition_query::PartitionQuery;
use super::partition_read::{PartitionRead, failed_read};
use crate::replicas::{IsolationLevel, Partition, PartitionFetch};

/// How many reads of one fetch may find only fillers. After that, a marker takes the client past them.
const READ_COUNT_MAX: usize = 16;
/// How much of a file is in memory while its batches' headers are read.
const WINDOW_BYTES: u64 = 256 << 10;

/// What a response needs of the batches of a read.
struct Thinned<F> {
    /// The batches, without each filler that another one follows.
    parts: Vec<Part<F>>,
    /// The last batch, if all are fillers.
    only_fillers: Option<BatchHeader>,
}

/// Like [`PartitionQuery::read`], with a response that every client can move past.
pub(super) async fn read_past<E: Env>(query: &PartitionQuery<'_, E>) -> PartitionRead<E> {
    let mut read = query.read().await;
    mistakes::inject!(FillersAreServedAsTheyAre => return read);

    let mut read_count = 1;
    loop {
        let Some(partition) = read.partition.clone().filter(|_| read.may_have_fillers) else { return read };
        let thinned = match thin(&partition, query.fetch.fetch_offset, &read.parts).await {
            Ok(thinned) => thinned,
            Err(error) => {
                let failed = failed_read(query.replicas, &partition, &error);
                return PartitionRead { partition: Some(partition), ..failed };
            }
        };
        let Some(last) = thinned.only_fillers else { return with_parts(read, thinned.parts) };

        let readable_end = match query.conditions.isolation {
            IsolationLevel::ReadCommitted => read.last_stable_offset,
            IsolationLevel::ReadUncommitted => read.high_watermark,
        };
        if last.next_offset() >= readable_end || read_count == READ_COUNT_MAX {
            return with_parts(read, vec![marker_for(&last)]);
        }

        // The partition is not idle for the client, whose offset is still before the fillers.
        let fetch = &PartitionFetch {
            fetch_offset: last.next_offset(),
            last_fetched_epoch: LeaderEpoch::NONE,
            ..query.fetch.clone()
        };
        let next = PartitionQuery { fetch, watcher: None, ..*query }.read().await;

        // A read gives up the blocks that it has passed. A fetch that waited for a third block would lose the first two
        // each time, and never have all of them at once.
        if next.is_downloading && read_count > 1 {
            return with_parts(read, vec![marker_for(&last)]);
        }
        read = next;
        read_count += 1;
    }
}

fn with_parts<E: Env>(read: PartitionRead<E>, parts: Vec<Part<FileOf<E>>>) -> PartitionRead<E> {
    PartitionRead { size_bytes: parts.iter().map(Part::size_bytes).sum(), parts, ..read }
}

/// A marker at the last offset of a filler. It has no producer, so it ends no transaction.
fn marker_for<F>(filler: &BatchHeader) -> Part<F> {
    let marker = TransactionMarker {
        producer_id: ProducerId::NONE,
        producer_epoch: ProducerEpoch(-1),
        coordinator_epoch: CoordinatorEpoch(0),
        is_commit: true,
        has_bumped_epoch: false,
    };
    let batch = marker.to_batch(filler.max_timestamp.max(TimestampMs(0)));
    let header = BatchHeader::parse(&batch).expect("a batch that was built");

    // The CRC covers neither of these fields.
    let header =
        BatchHeader { base_offset: filler.last_offset(), leader_epoch: filler.leader_epoch, ..header };
    Part::Bytes([&header.to_bytes(), &batch[BATCH_HEADER_SIZE_BYTES..]].concat().into())
}

async fn thin<E: Env>(
    partition: &Partition<E>,
    offset: Offset,
    parts: &[Part<FileOf<E>>],
) -> Result<Thinned<FileOf<E>>, ReadError> {
    // The index of a part and a range within it, for each run of batches that stays.
    let mut kept: Vec<(usize, Range<u64>)> = Vec::new();
    let mut last_filler: Option<BatchHeader> = None;
    let mut has_records = false;

    for (index, part) in parts.iter().enumerate() {
        let mut headers = Headers { part, window: Bytes::new(), window_start: 0 };
        let mut position = 0;
        while position < part.size_bytes() {
            let bytes = headers.at(position).await.map_err(|error| partition.read_error(offset, error))?;
            let header = BatchHeader::parse(bytes).map_err(|error| partition.corruption(offset, &error))?;
            let end = position + header.size_bytes() as u64;
            if end > part.size_bytes() {
                return Err(partition.corruption(offset, &"a batch is longer than the range that was read"));
            }

            let filler = is_filler(&header).then_some(header);
            if let Some((previous, _)) = last_filler.zip(filler) {
                let (_, run) = kept.last_mut().expect("the previous filler was kept");
                run.end -= previous.size_bytes() as u64;
            }
            match kept.last_mut() {
                Some((run_index, run)) if *run_index == index && run.end == position => run.end = end,
                _ => kept.push((index, position..end)),
            }

            has_records |= filler.is_none();
            last_filler = filler;
            position = end;
        }
    }

    kept.retain(|(_, run)| !run.is_empty());
    Ok(Thinned {
        parts: kept.into_iter().map(|(index, run)| slice(&parts[index], run)).collect(),
        only_fillers: last_filler.filter(|_| !has_records),
    })
}

fn slice<F>(part: &Part<F>, range: Range<u64>) -> Part<F> {
    match part {
        Part::Bytes(bytes) => Part::Bytes(bytes.slice(range.start as usize..range.end as usize)),
        Part::File { file, position, .. } => Part::File {
            file: Arc::clone(file),
            position: position + range.start,
            size_bytes: range.end - range.start,
        },
    }
}

/// Reads the headers in a part, at ascending positions.
struct Headers<'a, F> {
    part: &'a Part<F>,
    window: Bytes,
    /// The position of the window within the part.
    window_start: u64,
}

impl<F: File> Headers<'_, F> {
    /// The bytes from `position` on, which include a whole header if the part has one there.
    async fn at(&mut self, position: u64) -> std::io::Result<&[u8]> {
        let window_end = self.window_start + self.window.len() as u64;
        if position + BATCH_HEADER_SIZE_BYTES as u64 > window_end {
            self.window_start = position;
            self.window = match self.part {
                Part::Bytes(bytes) => bytes.slice(position as usize..),
                Part::File { file, position: start, size_bytes } => {
                    file.read_at(start + position, WINDOW_BYTES.min(size_bytes - position) as usize).await?
                }
            };
        }
        Ok(&self.window[(position - self.window_start) as usize..])
    }
}
