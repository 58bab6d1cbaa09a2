//! Where a step of a search begins in each partition.

use std::collections::BTreeMap;

use admin::log_range::LogRange;
use client::OffsetSpec;
use model::{TimestampMs, TopicPartition};

use super::cursor::Cursor;
use super::lane::Direction;
use crate::call::Call;
use crate::error::{Kind, Result};
use crate::snapshot;

/// Stands for a partition's end, whatever that is when it is first read.
const END: i64 = i64::MAX;
/// A tail without a filter that is further behind skips records.
const BEHIND_MAX: i64 = 1000;

type Ranges = BTreeMap<TopicPartition, LogRange>;

/// Gives the partitions that `cursor` lacks the position that the parameters `from` and `at` name. Only a time needs
/// the partition's leader.
pub async fn complete(
    call: &Call<'_>,
    cursor: Option<Cursor>,
    partitions: &[TopicPartition],
) -> Result<(Direction, Cursor)> {
    let from = call.text("from");
    let is_first = cursor.is_none();
    let mut cursor = cursor.unwrap_or_default();
    let start = || {
        let number = call.number::<i64>("at")?.filter(|number| *number >= 0);
        number.ok_or_else(|| Kind::Invalid.error(format!("Enter the {from} to start at.")))
    };
    let missing: Vec<_> = partitions
        .iter()
        .filter(|partition| !cursor.0.contains_key(&partition.partition.0))
        .cloned()
        .collect();

    let (direction, offset) = match from {
        "" | "newest" => (Direction::Backward, END),
        "live" if is_first => (Direction::Forward, END),
        // Everything is new in a partition that was added during a tail.
        "oldest" | "live" => (Direction::Forward, 0),
        "offset" => (Direction::Forward, start()?),
        "time" => {
            let spec = OffsetSpec::At(TimestampMs(start()?));
            let found = snapshot::offsets(&call.client, &missing, spec, super::isolation(call)).await;
            cursor.0.extend(
                found
                    .into_iter()
                    .map(|(partition, offset)| (partition.partition.0, offset.map_or(END, |it| it.0))),
            );
            return Ok((Direction::Forward, cursor));
        }
        _ => return Err(Kind::Invalid.error("Start from newest, oldest, offset, time or live.")),
    };
    cursor.0.extend(missing.iter().map(|partition| (partition.partition.0, offset)));
    Ok((direction, cursor))
}

/// Moves a cursor that is far behind to the last `kept` offsets of each partition. Returns how many it skips.
pub fn catch_up(cursor: &mut Cursor, ranges: &Ranges, kept: usize) -> i64 {
    let behind = |cursor: &Cursor| {
        let unread = |(partition, range): (&TopicPartition, &LogRange)| {
            Some(range.end.0 - (*cursor.0.get(&partition.partition.0)?).clamp(range.start.0, range.end.0))
        };
        ranges.iter().filter_map(unread).fold(0, i64::saturating_add)
    };

    let before = behind(cursor);
    for (partition, range) in ranges.iter().filter(|_| before > BEHIND_MAX) {
        cursor
            .0
            .entry(partition.partition.0)
            .and_modify(|offset| *offset = (*offset).max(range.end.0 - kept as i64));
    }
    before - behind(cursor)
}
