//! The new offsets of a group whose offsets are reset.

use std::collections::BTreeMap;

use client::{Client, ClientError, OffsetCommit, OffsetSpec};
use env::Env;
use model::{Offset, TimestampMs, TopicPartition};

use crate::log_range::{self, LogRange, Position};

/// The offset to reset to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResetTo {
    /// The first record.
    Earliest,
    /// The end.
    Latest,
    /// This offset, or the nearest one that the partition has.
    Offset(i64),
    /// The first record at or after this time.
    Time(TimestampMs),
    /// This many offsets after the committed one.
    ShiftBy(i64),
}

/// The offsets of a partition from which the new offset is computed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bounds {
    /// The group's offset.
    pub committed: Option<Offset>,
    /// The offsets that the partition has.
    pub range: LogRange,
    /// The first offset at or after the requested time, if there is one.
    at_time: Option<Offset>,
}

/// The new offset, clamped to the log. `None` if there is no committed offset to shift.
pub fn new_offset(to: ResetTo, Bounds { committed, range, at_time }: Bounds) -> Option<Position> {
    Some(match to {
        ResetTo::Earliest => range.start.into(),
        ResetTo::Latest => range.end.into(),
        ResetTo::Offset(offset) => range.nearest(Offset(offset)),
        ResetTo::Time(_) => range.at_time(at_time),
        ResetTo::ShiftBy(by) => range.nearest(Offset(committed?.0.saturating_add(by))),
    })
}

/// Looks up the bounds of `partitions`.
pub async fn bounds<E: Env>(
    client: &Client<E>,
    partitions: &[TopicPartition],
    committed: &BTreeMap<TopicPartition, OffsetCommit>,
    to: ResetTo,
) -> Result<BTreeMap<TopicPartition, Bounds>, ClientError> {
    let at_time = match to {
        ResetTo::Time(time) => log_range::look_up(client, partitions, OffsetSpec::At(time)).await?,
        _ => BTreeMap::new(),
    };
    let bounds = |(partition, range): (TopicPartition, LogRange)| {
        let committed = committed.get(&partition).map(|commit| commit.offset);
        let at_time = at_time.get(&partition).copied().flatten();
        (partition, Bounds { committed, range, at_time })
    };
    Ok(log_range::ranges(client, partitions).await?.into_iter().map(bounds).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_offsets_stay_within_the_log() {
        let bounds = Bounds {
            committed: Some(Offset(50)),
            range: LogRange { start: Offset(10), end: Offset(100) },
            at_time: Some(Offset(70)),
        };
        for (to, expected) in [
            (ResetTo::Earliest, 10),
            (ResetTo::Latest, 100),
            (ResetTo::Offset(42), 42),
            (ResetTo::Offset(5), 10),
            (ResetTo::Offset(500), 100),
            (ResetTo::Time(TimestampMs(0)), 70),
            (ResetTo::ShiftBy(-10), 40),
            (ResetTo::ShiftBy(-100), 10),
            (ResetTo::ShiftBy(i64::MAX), 100),
        ] {
            assert_eq!(new_offset(to, bounds).unwrap().offset, Offset(expected), "{to:?}");
        }

        let late = Bounds { at_time: None, committed: None, ..bounds };
        assert_eq!(new_offset(ResetTo::Time(TimestampMs(0)), late).unwrap().offset, Offset(100));
        assert_eq!(new_offset(ResetTo::ShiftBy(1), late), None);
    }
}
