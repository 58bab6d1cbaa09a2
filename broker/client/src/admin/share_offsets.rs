//! Describes, alters and deletes the start offsets of share groups.

use std::collections::BTreeMap;

use env::Env;
use model::{Offset, PartitionIndex, TopicPartition};
use wire::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition as AlteredPartition,
    AlterShareGroupOffsetsRequestTopic as AlteredTopic,
};
use wire::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic as DeletedTopic;
use wire::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup as RequestedGroup;

use super::group_kinds::missing;
use super::offsets::by_topic;
use crate::client::{Lane, Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError, OffsetCommit};

/// How a group stores its positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetKind {
    /// As committed offsets: classic, consumer and streams groups.
    Committed,
    /// As the start offsets of a share group.
    Share,
}

impl OffsetKind {
    /// For the `kind` of a listed or described group.
    pub fn for_group_kind(group_kind: &str) -> Self {
        if group_kind.eq_ignore_ascii_case("share") { Self::Share } else { Self::Committed }
    }

    /// The former name of [`Self::for_group_kind`].
    #[deprecated(since = "0.4.0", note = "renamed to `for_group_kind`")]
    pub fn of(group_kind: &str) -> Self {
        Self::for_group_kind(group_kind)
    }
}

/// A share group's position in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareOffset {
    /// The first record that is not finished; `None` before the group's first fetch.
    pub start: Option<Offset>,
    /// The offsets from there on that are not finished; `None` without a start offset, and before Kafka 4.2.
    pub lag: Option<i64>,
}

/// The position in each partition of a share group, or why it is unknown.
pub type ShareOffsets = BTreeMap<TopicPartition, Result<ShareOffset, ClientError>>;

impl<E: Env> Client<E> {
    /// The positions of a share group. Errors of single partitions are not retried.
    pub async fn describe_share_offsets(&self, group: &str) -> Result<ShareOffsets, ClientError> {
        let build = |_| wire::DescribeShareGroupOffsetsRequest {
            groups: vec![RequestedGroup { group_id: group.to_owned(), topics: None }],
        };
        let check = |response: &wire::DescribeShareGroupOffsetsResponse| {
            let found = response.groups.first().ok_or_else(|| missing(group))?;
            ClientError::check(|| Subject::group(group), found.error_code, found.error_message.as_deref())
        };
        let response = self.call(Route::Coordinator(group, Lane::Shared), i16::MAX, build, check).await?;

        let mut offsets = ShareOffsets::new();
        for topic in response.groups.into_iter().flat_map(|group| group.topics) {
            for it in topic.partitions {
                let key = TopicPartition::new(&topic.topic_name, PartitionIndex(it.partition_index));
                let subject = || format!("offset of group {group} in {key}");
                let checked = ClientError::check(subject, it.error_code, it.error_message.as_deref());
                let start = (it.start_offset >= 0).then_some(Offset(it.start_offset));
                let lag = (start.is_some() && it.lag >= 0).then_some(it.lag);
                offsets.insert(key, checked.map(|()| ShareOffset { start, lag }));
            }
        }
        Ok(offsets)
    }

    /// Sets the positions of a group that has no members, and creates the group if it is missing. A share group forgets
    /// which later records it has finished, and their delivery counts.
    pub async fn set_group_offsets(
        &self,
        kind: OffsetKind,
        group: &str,
        offsets: &BTreeMap<TopicPartition, OffsetCommit>,
    ) -> Outcomes<TopicPartition, ()> {
        if kind == OffsetKind::Committed {
            return self.commit_offsets(group, offsets).await;
        }

        let route = Route::Coordinator(group, Lane::Shared);
        let keys = offsets.keys().cloned().collect();
        self.each("AlterShareGroupOffsets", route, keys, |keys: Vec<TopicPartition>, limit| async move {
            let partition = |key: &TopicPartition| AlteredPartition {
                partition_index: key.partition.0,
                start_offset: offsets[key].offset.0,
            };
            let topics: Vec<_> = by_topic(&keys, partition)
                .map(|(topic_name, partitions)| AlteredTopic { topic_name, partitions })
                .collect();
            let build = |_| wire::AlterShareGroupOffsetsRequest {
                group_id: group.to_owned(),
                topics: topics.clone(),
            };
            let response = self.call_once(route, i16::MAX, build, limit).await?;
            ClientError::check(
                || Subject::group(group),
                response.error_code,
                response.error_message.as_deref(),
            )?;

            let mut outcomes = Vec::new();
            for topic in response.responses {
                for it in topic.partitions {
                    let key = TopicPartition::new(&topic.topic_name, PartitionIndex(it.partition_index));
                    let subject = || format!("offset of group {group} in {key}");
                    let checked = ClientError::check(subject, it.error_code, it.error_message.as_deref());
                    outcomes.push((key, checked));
                }
            }
            Ok(outcomes)
        })
        .await
    }

    /// Deletes the state that a share group without members has in these topics.
    pub async fn delete_share_offsets(&self, group: &str, topics: &[String]) -> Outcomes<String, ()> {
        let route = Route::Coordinator(group, Lane::Shared);
        self.each("DeleteShareGroupOffsets", route, topics.to_vec(), |names, limit| async move {
            let topics: Vec<_> = names.into_iter().map(|topic_name| DeletedTopic { topic_name }).collect();
            let build = |_| wire::DeleteShareGroupOffsetsRequest {
                group_id: group.to_owned(),
                topics: topics.clone(),
            };
            let response = self.call_once(route, i16::MAX, build, limit).await?;
            ClientError::check(
                || Subject::group(group),
                response.error_code,
                response.error_message.as_deref(),
            )?;

            let outcomes = response.responses.into_iter().map(|it| {
                let subject = || Subject::topic(&it.topic_name);
                let checked = ClientError::check(subject, it.error_code, it.error_message.as_deref());
                (it.topic_name, checked)
            });
            Ok(outcomes.collect())
        })
        .await
    }
}
