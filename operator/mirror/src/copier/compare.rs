//! Compares the last copied record of partitions with the source's. Offsets and leader epochs do not show that a source
//! was restored from a backup and has grown again, or that a topic without an id was recreated.

use std::collections::BTreeMap;

use api::mirror_worker::Problem;
use bytes::Bytes;
use client::{Client, ClientError, FetchedPartition, IsolationLevel};
use env::Env;
use model::{ErrorCode, Offset, TopicPartition};
use records::{BatchHeader, Batches, RecordView, TimestampType};

use super::convert::open;
use super::resume::Comparison;
use crate::mark::digest_bytes;
use crate::problem::Side;

const PARTITIONS_PER_REQUEST: usize = 256;
/// How much of each partition is requested in the first, the second and all later passes. Usually one batch is needed, and
/// no partition is copied before all are compared, which takes long on a slow network.
const PARTITION_BYTES: [i32; 3] = [20 << 10, 160 << 10, 1 << 20];
/// How many batches without committed records are passed on the way back to a copy's last record.
const STEPS_MAX: usize = 8;

pub(super) type Results<T> = BTreeMap<TopicPartition, Result<T, ClientError>>;

/// What identifies a record of a copy.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fingerprint {
    pub(super) offset: i64,
    pub(super) producer_id: i64,
    /// The record's timestamp; `None` if the target has replaced it with the append time.
    pub(super) timestamp: Option<i64>,
    contents: [Option<u64>; 2],
}

fn contents(record: &RecordView<'_>) -> [Option<u64>; 2] {
    [record.key.map(digest_bytes), record.value.map(digest_bytes)]
}

/// Fetches each partition at its offset, and passes the response to `inspect`. The fetch grows
/// until it `is_enough`, up to about 1 MiB. A partition's result is `None` if the offset is not in
/// its log.
async fn probe<E: Env, T>(
    client: &Client<E>,
    isolation: IsolationLevel,
    mut open: Vec<(TopicPartition, i64)>,
    is_enough: impl Fn(&FetchedPartition) -> bool,
    inspect: impl Fn(&FetchedPartition) -> T,
) -> Results<Option<T>> {
    let mut results = Results::new();
    let mut pass = 0;
    while !open.is_empty() {
        let can_grow = pass + 1 < PARTITION_BYTES.len();
        for chunk in std::mem::take(&mut open).chunks(PARTITIONS_PER_REQUEST) {
            let chunk =
                chunk.iter().map(|(partition, offset)| (partition.clone(), Offset(*offset))).collect();
            let outcomes = client.fetch_each_up_to(isolation, &chunk, PARTITION_BYTES[pass]).await;
            let may_be_full =
                outcomes.iter().any(|(_, fetched)| fetched.as_ref().is_ok_and(|it| !it.bytes.is_empty()));
            let needs_more = |fetched: &FetchedPartition| {
                let is_short =
                    if fetched.bytes.is_empty() { may_be_full } else { can_grow && !is_enough(fetched) };
                is_short && fetched.next_offset < fetched.high_watermark
            };

            for (partition, fetched) in outcomes {
                match fetched {
                    Ok(fetched) if needs_more(&fetched) => open.push((partition, fetched.first_offset.0)),
                    Err(error) if error.code() == Some(ErrorCode::OffsetOutOfRange) => {
                        drop(results.insert(partition, Ok(None)))
                    }
                    fetched => {
                        drop(results.insert(partition, fetched.map(|fetched| Some(inspect(&fetched)))))
                    }
                }
            }
        }
        pass += usize::from(can_grow);
    }
    results
}

/// Whether each log ends before its offset. This fetches at the offset, because the high watermark
/// of a new leader lags and would make an intact log look truncated.
pub(super) async fn ends_before<E: Env>(
    client: &Client<E>,
    offsets: Vec<(TopicPartition, i64)>,
) -> Results<bool> {
    let probed = probe(client, IsolationLevel::ReadUncommitted, offsets, |_| true, |_| ()).await;
    probed.into_iter().map(|(partition, found)| (partition, found.map(|found| found.is_none()))).collect()
}

/// The first batch, and its bytes if it has committed records.
fn first_batch(fetched: &FetchedPartition) -> Option<(BatchHeader, Option<Bytes>)> {
    let header = Batches::new(&fetched.bytes).map_while(Result::ok).map(|batch| batch.header);
    let header = header.into_iter().find(|header| header.next_offset() > fetched.first_offset)?;
    let first = fetched.committed_batches().ok()?.into_iter().next();
    let is_it =
        |bytes: &Bytes| BatchHeader::parse(bytes).is_ok_and(|it| it.base_offset == header.base_offset);
    Some((header, first.filter(|bytes| header.record_count > 0 && is_it(bytes))))
}

/// The last record at or before the requested offset in its batch, or else the offset before that batch.
fn last_in_batch(fetched: &FetchedPartition, keeps_offsets: bool) -> Option<Result<Fingerprint, i64>> {
    let (header, bytes) = first_batch(fetched)?;
    let is_stamped = !keeps_offsets && header.attributes.timestamp_type() != TimestampType::CreateTime;
    // A transaction marker is where the offset map expects a record. Its fingerprint has no
    // producer, so the record counts as replaced.
    if !keeps_offsets && header.attributes.is_control() && header.base_offset == fetched.first_offset {
        return Some(Ok(Fingerprint {
            offset: header.base_offset.0,
            producer_id: -1,
            timestamp: None,
            contents: [None; 2],
        }));
    }

    let mut last = None;
    if let Some(bytes) = bytes {
        let visit = |record: &RecordView<'_>| {
            if record.offset <= fetched.first_offset {
                let timestamp = (!is_stamped).then_some(record.timestamp.0);
                let offset = record.offset.0;
                let producer_id = header.producer_id.0;
                last = Some(Fingerprint { offset, producer_id, timestamp, contents: contents(record) });
            }
            Ok(())
        };
        open(&bytes, fetched.log_start_offset.0, visit).ok()?;
    }

    Some(last.ok_or(header.base_offset.min(fetched.first_offset).0 - 1))
}

/// The fingerprints of the copies' records at these offsets. Where offsets are kept, each is that
/// of the last committed record up to its offset.
pub(super) async fn fingerprints<E: Env>(
    target: &Client<E>,
    mut offsets: Vec<(TopicPartition, i64)>,
    keeps_offsets: bool,
) -> Results<Fingerprint> {
    let isolation =
        if keeps_offsets { IsolationLevel::ReadCommitted } else { IsolationLevel::ReadUncommitted };
    let mut results = Results::new();
    for _ in 0..STEPS_MAX {
        let inspect = |fetched: &FetchedPartition| {
            let is_usable = |last: &Result<Fingerprint, i64>| match last {
                Ok(last) => keeps_offsets || last.offset == fetched.first_offset.0,
                Err(earlier) => keeps_offsets && *earlier >= fetched.log_start_offset.0,
            };
            last_in_batch(fetched, keeps_offsets).filter(is_usable)
        };
        for (partition, last) in
            probe(target, isolation, std::mem::take(&mut offsets), |_| true, inspect).await
        {
            match last.map(Option::flatten) {
                Ok(Some(Ok(last))) => drop(results.insert(partition, Ok(last))),
                Ok(Some(Err(earlier))) => offsets.push((partition, earlier)),
                Ok(None) => {}
                Err(error) => drop(results.insert(partition, Err(error))),
            }
        }
    }
    results
}

/// Compares copied records with the source's. `last` has each partition's record, with its source
/// offset, and the offset before which the source must have no further record. A result is `None`
/// if the source does not serve that record yet.
pub(super) async fn compare<E: Env>(
    source: &Client<E>,
    last: &BTreeMap<TopicPartition, (Fingerprint, i64)>,
) -> Results<Option<Comparison>> {
    let offsets: Vec<_> =
        last.iter().map(|(partition, (record, _))| (partition.clone(), record.offset)).collect();
    let inspect = |fetched: &FetchedPartition| {
        let (copied, next) = last.get(&fetched.partition)?;
        (!fetched.bytes.is_empty())
            .then(|| compare_one(fetched, copied, *next).unwrap_or(Comparison::Unknown))
    };

    let is_enough = |fetched: &FetchedPartition| {
        last.get(&fetched.partition).is_none_or(|(_, next)| fetched.next_offset.0 >= *next)
    };
    let probed = probe(source, IsolationLevel::ReadCommitted, offsets, is_enough, inspect).await;
    probed
        .into_iter()
        .map(|(partition, found)| (partition, found.map(|found| found.unwrap_or(Some(Comparison::Unknown)))))
        .collect()
}

/// The partitions whose last committed record before their offset in `ends` differs between the
/// clusters. Both clusters must have the same offsets.
pub(crate) async fn differing<E: Env>(
    source: &Client<E>,
    target: &Client<E>,
    ends: &BTreeMap<TopicPartition, i64>,
    is_compacted: bool,
) -> Result<Vec<TopicPartition>, Problem> {
    const ACTION: &str = "read the last copied record";
    let mut last = BTreeMap::new();
    for (partition, record) in fingerprints(
        target,
        ends.iter().map(|(partition, end)| (partition.clone(), end - 1)).collect(),
        /* keeps_offsets */ true,
    )
    .await
    {
        let record = record.map_err(|error| Side::Target.failed(ACTION, &error))?;
        let next = if is_compacted { record.offset + 1 } else { ends[&partition] };
        last.insert(partition, (record, next));
    }

    let mut differing = Vec::new();
    for (partition, comparison) in compare(source, &last).await {
        let lagging = || {
            ClientError::NotAvailable(format!("the leader of {partition} does not serve what was copied yet"))
        };
        let comparison = comparison
            .and_then(|it| it.ok_or_else(lagging))
            .map_err(|error| Side::Source.failed(ACTION, &error))?;
        differing.extend(matches!(comparison, Comparison::Differs(_)).then_some(partition));
    }
    Ok(differing)
}

fn compare_one(fetched: &FetchedPartition, copied: &Fingerprint, next: i64) -> Option<Comparison> {
    let (first, committed) = first_batch(fetched)?;
    if first.base_offset.0 <= copied.offset && first.record_count > 0 && committed.is_none() {
        return Some(Comparison::Differs(copied.offset));
    }

    // Without a record at the offset, the result stays unknown, because compaction may have removed
    // it.
    let mut comparison = Comparison::Unknown;
    let is_relevant =
        |bytes: &Bytes| BatchHeader::parse(bytes).is_ok_and(|header| header.base_offset.0 < next);
    for bytes in fetched.committed_batches().ok()?.into_iter().take_while(is_relevant) {
        let visit = |record: &RecordView<'_>| {
            let offset = record.offset.0;
            if offset < next && !matches!(comparison, Comparison::Differs(_)) {
                let is_same = offset == copied.offset
                    && copied.timestamp.is_none_or(|timestamp| timestamp == record.timestamp.0)
                    && copied.contents == contents(record);
                comparison = if is_same { Comparison::Equal } else { Comparison::Differs(offset) };
            }
            Ok(())
        };
        open(&bytes, copied.offset, visit).ok()?;
    }
    Some(comparison)
}
