//! Where a group of any kind is in its partitions.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, ClientError, OffsetCommit, OffsetKind, ShareOffsets};
use env::Env;
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition};

use crate::lag::{Backlog, Overheads};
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

    /// The offsets that a consumer or streams group has yet to read in a partition; `None` if that is unknown.
    ///
    /// - Records that retention has deleted are not waiting to be read.
    /// - A partition without a commit counts whole if the group commits elsewhere in the topic. Otherwise the group may
    ///   keep its positions outside Kafka.
    /// - An offset beyond the end says nothing about what was read. So read `range` after the positions.
    pub fn backlog(&self, partition: &TopicPartition, range: LogRange) -> Option<Backlog> {
        if !self.share.is_empty() {
            return None;
        }

        let from = match self.offset(partition) {
            Some(offset) if offset > range.end => return None,
            Some(offset) => offset.max(range.start),
            None if self.has_offset_in(&partition.topic) => range.start,
            None => return None,
        };
        Some(Backlog { partition: partition.clone(), from, end: range.end })
    }

    /// The lag of a group of any kind in a partition; `None` if it is unknown.
    pub fn lag(&self, partition: &TopicPartition, range: LogRange, overheads: &Overheads) -> Option<i64> {
        if self.share.contains_key(partition) {
            share_lag(&self.share, partition, range)
        } else if range.start == range.end && self.offset(partition).is_none() {
            Some(0)
        } else {
            Some(self.backlog(partition, range)?.lag(overheads))
        }
    }

    /// The committed offset, or a share group's start offset.
    pub fn offset(&self, partition: &TopicPartition) -> Option<Offset> {
        self.offsets.get(partition).map(|commit| commit.offset)
    }

    fn has_offset_in(&self, topic: &str) -> bool {
        let mut from_topic = self.offsets.range(TopicPartition::new(topic, PartitionIndex(0))..);
        from_topic.next().is_some_and(|(partition, _)| partition.topic == topic)
    }

    /// Fails if the position in one of these partitions could not be read.
    pub fn require_known(&self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        partitions
            .iter()
            .filter_map(|partition| self.share.get(partition))
            .try_for_each(|it| it.clone().map(drop))
    }
}

/// Adds the other partitions of the same topics: a group has no state in a partition before its first commit there.
pub async fn add_sibling_partitions<E: Env>(
    client: &Client<E>,
    partitions: &mut BTreeSet<TopicPartition>,
) -> Result<(), ClientError> {
    let mut topics = Vec::from_iter(partitions.iter().map(|partition| partition.topic.clone()));
    topics.dedup();

    for (name, described) in client.describe_topics(&topics).await {
        match described {
            Ok(topic) => partitions
                .extend(topic.partitions.iter().map(|partition| TopicPartition::new(&name, partition.index))),
            // The end offsets of a deleted or forbidden topic are unknown too, and so is its lag.
            Err(error)
                if matches!(
                    error.code(),
                    Some(ErrorCode::UnknownTopicOrPartition | ErrorCode::TopicAuthorizationFailed)
                ) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// A share group's lag in a partition. Deleted records count in the reported lag until the group's next fetch, so it is
/// limited to the length of a log that starts after the group's offset.
fn share_lag(offsets: &ShareOffsets, partition: &TopicPartition, range: LogRange) -> Option<i64> {
    let offset = offsets.get(partition)?.as_ref().ok()?;
    let length = range.end.0 - range.start.0;
    match offset.start {
        None => (length == 0).then_some(0),
        Some(start) if start > range.end => None,
        Some(start) if start < range.start => Some(offset.lag?.min(length)),
        Some(_) => offset.lag,
    }
}

#[cfg(test)]
mod tests {
    use client::ShareOffset;

    use super::*;

    #[test]
    fn unread_records_are_never_a_lag_of_zero() {
        let partition = |topic, index| TopicPartition::new(topic, PartitionIndex(index));
        let commits =
            [(1, 10), (2, 1), (3, 11)].map(|(index, offset)| (partition("t", index), Offset(offset).into()));
        let positions = Positions { offsets: commits.into(), share: ShareOffsets::new() };
        let range = LogRange { start: Offset(4), end: Offset(10) };
        let lag = |topic, index| positions.lag(&partition(topic, index), range, &Overheads::new());

        assert_eq!(lag("t", 0), Some(6), "no commit");
        assert_eq!(lag("t", 1), Some(0), "at the end");
        assert_eq!(lag("t", 2), Some(6), "before the start");
        assert_eq!(lag("t", 3), None, "beyond the end");
        assert_eq!(lag("a", 0), None, "no commit in the whole topic");
    }

    #[test]
    fn an_unknown_share_lag_is_not_zero() {
        let partition = TopicPartition::new("t", PartitionIndex(0));
        let known = |start: Option<i64>, lag| Ok(ShareOffset { start: start.map(Offset), lag });
        for (offset, log_start, expected) in [
            (known(Some(2), Some(5)), 0, Some(5)),
            (known(Some(2), Some(8)), 7, Some(3)),
            (known(Some(2), None), 0, None),
            (known(Some(11), Some(0)), 0, None),
            (known(None, None), 0, None),
            (known(None, None), 10, Some(0)),
            (Err(ClientError::ShutDown), 10, None),
        ] {
            let range = LogRange { start: Offset(log_start), end: Offset(10) };
            assert_eq!(share_lag(&[(partition.clone(), offset)].into(), &partition, range), expected);
        }
    }
}
