//! Where `ottla consume` starts, and a warning whenever it has to continue somewhere else.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, Consumer, FetchedPartition, OffsetSpec, StartAt};
use env::machine::Machine;
use model::{Offset, TimestampMs, TopicPartition};

use super::{Consume, Start};
use crate::operations::log_range::{self, LogRange, Position};
use crate::terminal::failure::{CommandError, note};

/// How long a lookup that is only needed for a warning may delay the records.
const LOOKUP_LIMIT: Duration = Duration::from_secs(2);

/// The start of each partition, for a consumer without a group.
pub(super) async fn positions(
    client: &Client<Machine>,
    args: &Consume,
    from_time: Option<TimestampMs>,
    partitions: &[TopicPartition],
) -> Result<Vec<(TopicPartition, StartAt)>, CommandError> {
    let all_at = |spec| partitions.iter().map(|partition| (partition.clone(), StartAt::Spec(spec))).collect();
    let (position, number): (fn(LogRange, i64) -> Position, i64) = match (args.offset, from_time) {
        (Some(Start::At(offset)), _) => (|range, offset| range.nearest(Offset(offset)), offset),
        (Some(Start::BeforeEnd(count)), _) => (before_end, count),
        (None, Some(time)) => {
            let found = log_range::look_up(client, partitions, OffsetSpec::At(time)).await?;
            let position = |(partition, range): (TopicPartition, LogRange)| {
                let position = range.at_time(found.get(&partition).copied().flatten());
                (partition, position)
            };
            log_range::report(
                log_range::ranges(client, partitions).await?.into_iter().map(position).collect(),
            );
            // The consumer looks the time up again, with its isolation level.
            return Ok(all_at(OffsetSpec::At(time)));
        }
        (Some(Start::Earliest), _) => return Ok(all_at(OffsetSpec::Earliest)),
        (None, None) if args.from_beginning => return Ok(all_at(OffsetSpec::Earliest)),
        (Some(Start::Latest), _) | (None, None) => return Ok(all_at(OffsetSpec::Latest)),
    };
    let ranges = log_range::ranges(client, partitions).await?;
    let positions = ranges.into_iter().map(|(partition, range)| (partition, position(range, number)));
    let offsets = log_range::report(positions.collect());
    Ok(offsets.into_iter().map(|(partition, offset)| (partition, StartAt::Offset(offset))).collect())
}

/// The position of the last `count` offsets. A partition that never had as many needs no remark.
fn before_end(range: LogRange, count: i64) -> Position {
    range.nearest(Offset(range.end.0.saturating_sub(count).max(0)))
}

/// Notices when the consumer has restarted a partition at its log start offset, because its position was out of range.
#[derive(Default)]
pub(super) struct Resets {
    /// Where each partition should continue.
    expected: BTreeMap<TopicPartition, Offset>,
    has_read_commits: bool,
}

impl Resets {
    /// Warns about each partition that does not continue its previous records, or the group's committed offset.
    /// `fetched` is the result of the consumer's last poll.
    pub(super) async fn check(
        &mut self,
        client: &Client<Machine>,
        group: Option<&str>,
        fetched: &[FetchedPartition],
        consumer: &mut Consumer<Machine>,
    ) {
        let positions: Vec<(TopicPartition, Offset)> =
            consumer.assigned().filter_map(|one| Some((one.clone(), consumer.position(one)?))).collect();
        if let Some(group) = group.filter(|_| !positions.is_empty() && !self.has_read_commits) {
            self.has_read_commits = true;
            let committed = env::timeout(client.env(), LOOKUP_LIMIT, client.fetch_offsets(group, None)).await;
            let committed = committed.and_then(Result::ok).unwrap_or_default();
            self.expected.extend(committed.into_iter().map(|(partition, commit)| (partition, commit.offset)));
        }

        for one in fetched {
            if let Some(expected) = self.expected.insert(one.partition.clone(), one.next_offset) {
                let range = LogRange { start: one.log_start_offset, end: one.high_watermark };
                warn_if_reset(&one.partition, expected, one.first_offset, range);
            }
        }

        // A partition whose position has changed without records may have been emptied.
        let mut moved = BTreeMap::new();
        for (partition, position) in positions {
            let expected = self.expected.insert(partition.clone(), position);
            moved.extend(
                expected.filter(|expected| *expected != position).map(|at| (partition, (at, position))),
            );
        }

        if moved.is_empty() {
            return;
        }

        let partitions: Vec<TopicPartition> = moved.keys().cloned().collect();
        let ranges = env::timeout(client.env(), LOOKUP_LIMIT, log_range::ranges(client, &partitions)).await;
        for (partition, range) in ranges.and_then(Result::ok).unwrap_or_default() {
            if let Some((expected, position)) = moved.remove(&partition) {
                warn_if_reset(&partition, expected, position, range);

                // A commit beyond the end would become valid as the partition grows, and skip the records before it.
                if position == range.start {
                    consumer.store(&partition, position);
                }
            }
        }
    }
}

/// After a rebalance, `expected` may only be out of date; the position is then not the start of the log.
fn warn_if_reset(partition: &TopicPartition, expected: Offset, position: Offset, range: LogRange) {
    if let Some(cause) = cause(expected, range).filter(|_| position == range.start) {
        note(&format!("warning: partition {partition}: {cause}; continuing at its start offset {position}"));
    }
}

/// Why a partition cannot be read at `expected`, if it cannot.
fn cause(expected: Offset, range: LogRange) -> Option<String> {
    if expected < range.start {
        return Some(format!("the records from offset {expected} were deleted before they were read"));
    }
    (expected > range.end).then(|| format!("offset {expected} is beyond the end offset {}", range.end))
}

#[cfg(test)]
mod tests {
    use super::*;

    const RANGE: LogRange = LogRange { start: Offset(10), end: Offset(20) };

    #[test]
    fn the_last_records_have_a_remark_only_if_some_were_deleted() {
        assert_eq!(before_end(RANGE, 5), Offset(15).into());
        assert_eq!(before_end(LogRange { start: Offset(0), ..RANGE }, 50), Offset(0).into());
        assert!(before_end(RANGE, 11).remark.unwrap().contains("were deleted"));
    }

    #[test]
    fn only_a_position_outside_the_log_is_a_reset() {
        let causes = [9, 10, 20, 21].map(|offset| cause(Offset(offset), RANGE).is_some());
        assert_eq!(causes, [true, false, false, true]);
    }
}
