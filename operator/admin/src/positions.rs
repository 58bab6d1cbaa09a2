//! Where a group of any kind is in its partitions.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, ClientError, OffsetCommit, OffsetKind, ShareOffsets};
use env::Env;
use model::TopicPartition;

use crate::log_range::LogRange;

/// The positions of one group.
#[derive(Default)]
pub struct Positions {
    /// The committed offsets, or the known start offsets of a share group.
    pub offsets: BTreeMap<TopicPartition, OffsetCommit>,
    /// What the coordinator reports for a share group; empty for other groups.
    pub share: ShareOffsets,
}

impl Positions {
    /// Requests them from the group's coordinator.
    pub async fn read<E: Env>(
        client: &Client<E>,
        kind: OffsetKind,
        group: &str,
    ) -> Result<Self, ClientError> {
        if kind == OffsetKind::Committed {
            return Ok(Self {
                offsets: client.fetch_offsets(group, None).await?,
                share: ShareOffsets::new(),
            });
        }
        let share = client.describe_share_offsets(group).await?;
        let starts = share
            .iter()
            .filter_map(|(partition, it)| Some((partition.clone(), it.as_ref().ok()?.start?.into())));
        Ok(Self { offsets: starts.collect(), share })
    }

    /// The partitions in which the group has state.
    pub fn partitions(&self) -> BTreeSet<&TopicPartition> {
        self.offsets.keys().chain(self.share.keys()).collect()
    }

    /// Fails if the position in one of these partitions could not be read.
    pub fn require_known(&self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        partitions
            .iter()
            .filter_map(|partition| self.share.get(partition))
            .try_for_each(|it| it.clone().map(drop))
    }
}

/// A share group's lag in a partition. Deleted records count in the reported lag until the group's next fetch, so it is
/// limited to the length of a log that starts after the group's offset.
pub fn share_lag(offsets: &ShareOffsets, partition: &TopicPartition, range: LogRange) -> Option<i64> {
    let offset = offsets.get(partition)?.as_ref().ok()?;
    let length = range.end.0 - range.start.0;
    match offset.start {
        None => (length == 0).then_some(0),
        Some(start) if start < range.start => Some(offset.lag?.min(length)),
        Some(_) => offset.lag,
    }
}

#[cfg(test)]
mod tests {
    use client::ShareOffset;
    use model::{Offset, PartitionIndex};

    use super::*;

    #[test]
    fn an_unknown_share_lag_is_not_zero() {
        let partition = TopicPartition::new("t", PartitionIndex(0));
        let known = |start: Option<i64>, lag| Ok(ShareOffset { start: start.map(Offset), lag });
        for (offset, log_start, expected) in [
            (known(Some(2), Some(5)), 0, Some(5)),
            (known(Some(2), Some(8)), 7, Some(3)),
            (known(Some(2), None), 0, None),
            (known(None, None), 0, None),
            (known(None, None), 10, Some(0)),
            (Err(ClientError::ShutDown), 10, None),
        ] {
            let range = LogRange { start: Offset(log_start), end: Offset(10) };
            assert_eq!(share_lag(&[(partition.clone(), offset)].into(), &partition, range), expected);
        }
    }
}
