//! The offsets that a partition has, and what becomes of a position outside them.

use std::collections::BTreeMap;

use client::{Client, ClientError, IsolationLevel, OffsetSpec};
use env::Env;
use model::{Offset, TopicPartition};

/// The offsets of a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogRange {
    /// The log start offset.
    pub start: Offset,
    /// The offset after the last record.
    pub end: Offset,
}

/// An offset within a [`LogRange`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Position {
    /// The offset.
    pub offset: Offset,
    /// Why it is not what the user asked for.
    pub remark: Option<String>,
}

impl From<Offset> for Position {
    fn from(offset: Offset) -> Self {
        Self { offset, remark: None }
    }
}

impl LogRange {
    /// The offset that is nearest to `desired`.
    pub fn nearest(self, desired: Offset) -> Position {
        let Self { start, end } = self;
        let (offset, remark) = if desired > end {
            (end, format!("offset {desired} is beyond the end; using the end offset {end}"))
        } else if desired >= start {
            return desired.into();
        } else if start.0 > 0 {
            (
                start,
                format!("the records before offset {start} were deleted; using that offset, not {desired}"),
            )
        } else {
            (start, format!("offset {desired} is before the start; using the start offset {start}"))
        };
        Position { offset, remark: Some(remark) }
    }

    /// The position of a time, for which the broker has `found` an offset or none.
    pub fn at_time(self, found: Option<Offset>) -> Position {
        let Self { start, end } = self;
        let remark = match found {
            None if start == end => None,
            None => Some(format!("every record is older than that time; using the end offset {end}")),
            Some(offset) if offset > start => None,
            Some(_) if start.0 > 0 => Some(format!(
                "no record is older than that time, and those before offset {start} were deleted; using that offset"
            )),
            Some(_) => Some(format!("no record is older than that time; using the start offset {start}")),
        };
        Position { offset: found.unwrap_or(end), remark }
    }
}

/// The ranges of `partitions`. They end at the high watermark.
pub async fn ranges<E: Env>(
    client: &Client<E>,
    partitions: &[TopicPartition],
) -> Result<BTreeMap<TopicPartition, LogRange>, ClientError> {
    // In this order, the start is never beyond the end.
    let starts = look_up(client, partitions, OffsetSpec::Earliest).await?;
    let ends = look_up(client, partitions, OffsetSpec::Latest).await?;
    let range = |(partition, end): (TopicPartition, Option<Offset>)| {
        let start = starts.get(&partition).copied().flatten().unwrap_or_default();
        (partition, LogRange { start, end: end.unwrap_or(start) })
    };
    Ok(ends.into_iter().map(range).collect())
}

/// One offset of each partition; `None` for a time after its last record.
pub async fn look_up<E: Env>(
    client: &Client<E>,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
) -> Result<BTreeMap<TopicPartition, Option<Offset>>, ClientError> {
    let specs = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let outcomes = client.list_offsets(&specs, IsolationLevel::ReadUncommitted).await;
    outcomes.into_iter().map(|(partition, listed)| Ok((partition, listed?.offset))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_fallback_to_an_end_of_the_log_has_a_remark() {
        let range = |start| LogRange { start: Offset(start), end: Offset(100) };
        for (position, offset, remark) in [
            (range(10).nearest(Offset(10)), 10, None),
            (range(10).nearest(Offset(100)), 100, None),
            (range(10).nearest(Offset(101)), 100, Some("beyond the end")),
            (range(10).nearest(Offset(9)), 10, Some("were deleted")),
            (range(0).nearest(Offset(-1)), 0, Some("before the start")),
            (range(10).at_time(Some(Offset(11))), 11, None),
            (range(10).at_time(Some(Offset(10))), 10, Some("were deleted")),
            (range(0).at_time(Some(Offset(0))), 0, Some("using the start offset")),
            (range(10).at_time(None), 100, Some("using the end offset")),
            (range(100).at_time(None), 100, None),
        ] {
            assert_eq!(
                (position.offset.0, position.remark.is_some()),
                (offset, remark.is_some()),
                "{position:?}"
            );
            assert!(position.remark.unwrap_or_default().contains(remark.unwrap_or_default()), "{remark:?}");
        }
    }
}
