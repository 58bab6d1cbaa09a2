//! Lookups by time among the records that are only in the bucket. A failure is never "no such record".

use std::ops::Range;

use env::Env;
use model::{Offset, TimestampMs};
use records::Batches;
use remote::{Block, Entry, containing};
use storage::TimestampedOffset;

use super::Reads;
use super::downloads::HeadSource;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

type Found = Result<Option<TimestampedOffset>, RemoteError>;

/// What a lookup wants.
#[derive(Clone, Copy)]
pub(crate) enum TimeQuery {
    /// The first record with this timestamp or a later one.
    From(TimestampMs),
    /// The first record with the largest timestamp, if that is at least this.
    Largest(TimestampMs),
}

impl<E: Env, P: RemoteOwner<E>> Reads<E, P> {
    /// Searches `offsets`, which end at the local start.
    pub(crate) async fn find_time(&self, partition: &P, offsets: Range<Offset>, query: TimeQuery) -> Found {
        match self.search(partition, offsets.clone(), query, HeadSource::Cache).await {
            Err(error) if error.kind == RemoteErrorKind::Missing => {
                self.search(partition, offsets, query, HeadSource::Bucket).await
            }
            found => found,
        }
    }

    async fn search(
        &self,
        partition: &P,
        offsets: Range<Offset>,
        query: TimeQuery,
        source: HeadSource,
    ) -> Found {
        let folder = partition.folder();
        let readable = self.readable(partition, offsets.end.plus(-1), source).await?;
        let head = &readable.stored.head;
        let offsets = offsets.start.max(head.log_start)..offsets.end;
        let (TimeQuery::From(mut time) | TimeQuery::Largest(mut time)) = query;

        // The largest timestamp is at least that of any entry that is wholly in range, so few others remain.
        let raise = |time: &mut TimestampMs, range: Range<Offset>, largest: TimestampMs| {
            if matches!(query, TimeQuery::Largest(_))
                && offsets.start <= range.start
                && range.end <= offsets.end
            {
                *time = largest.max(*time);
            }
        };
        let overlaps = |range: Range<Offset>| range.start < offsets.end && offsets.start < range.end;

        let mut best = None;
        let mut entries = Vec::from_iter(head.entries().copied());
        entries.iter().for_each(|it| raise(&mut time, it.start..it.end, it.max_timestamp));
        entries.reverse();

        while let Some(entry) = entries.pop() {
            if entry.max_timestamp < time || !overlaps(entry.start..entry.end) {
                continue;
            }
            if containing(&head.pages, entry.start) == Some(&entry) {
                let page = self.store.page(&folder, &entry).await?;
                page.0.iter().for_each(|it| raise(&mut time, it.start..it.end, it.max_timestamp));
                entries.extend(page.0.iter().rev());
                continue;
            }

            let footer = self.store.footer(&folder, &entry).await?;
            footer.blocks.iter().for_each(|it| raise(&mut time, it.offsets.clone(), it.max_timestamp));
            for block in &footer.blocks {
                if block.max_timestamp < time || !overlaps(block.offsets.clone()) {
                    continue;
                }

                let Some(record) =
                    self.search_block(partition, (&entry, block), &offsets, (query, time)).await?
                else {
                    continue;
                };

                if matches!(query, TimeQuery::From(_)) || record.timestamp.0 == i64::MAX {
                    return Ok(Some(record));
                }

                time = TimestampMs(record.timestamp.0 + 1);
                best = Some(record);
            }
        }
        Ok(best)
    }

    async fn search_block(
        &self,
        partition: &P,
        (entry, block): (&Entry, &Block),
        offsets: &Range<Offset>,
        (query, time): (TimeQuery, TimestampMs),
    ) -> Found {
        let folder = partition.folder();
        let _memory = self.reserve_block(block.size_bytes()).await;
        let bytes = self.store.block(&folder, entry, block).await?;

        let mut batches: Vec<_> = Batches::new(&bytes).map_while(Result::ok).collect();
        batches.retain(|it| {
            offsets.contains(&it.header.last_offset())
                && (it.header.max_timestamp >= time || it.header.has_unset_max_timestamp())
        });
        if matches!(query, TimeQuery::Largest(_)) {
            batches.sort_by_key(|it| std::cmp::Reverse(it.header.indexed_timestamp()));
        }

        for batch in batches {
            let time = if matches!(query, TimeQuery::Largest(_)) {
                time.max(batch.header.indexed_timestamp())
            } else {
                time
            };
            let found = storage::first_record_in(partition, batch.bytes, |timestamp, offset| {
                timestamp >= time && offset >= offsets.start
            });
            if let Some((timestamp, offset)) =
                found.await.map_err(|error| RemoteError::corrupt(&entry.data_key(&folder), error))?
            {
                return Ok(Some(TimestampedOffset {
                    timestamp,
                    offset,
                    leader_epoch: batch.header.leader_epoch,
                }));
            }
        }
        Ok(None)
    }
}
