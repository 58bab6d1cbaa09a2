//! Mirror marks, which reserve a topic for one mirror link. Only Ottla supports these APIs.

use std::collections::BTreeMap;

use env::Env;
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition, Uuid};
use wire::alter_mirror_topics_request::{AlterMirrorTopic, AlterMirrorTopicCut, AlterMirrorTopicsRequest};
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendRequest, MirrorAppendTopic};
use wire::{DescribeMirrorTopicsRequest, DescribeMirrorTopicsResponse};

use super::offsets::by_topic;
use super::timeout_ms;
use crate::client::{Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError};

/// The mirror mark of a topic. An empty string is unset.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MirrorMark {
    /// The only link that may write to the topic.
    pub link: String,
    /// The link's own state for the topic; brokers do not interpret it.
    pub info: String,
}

/// A topic that has a mirror mark.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MirrorTopic {
    /// The topic's name.
    pub name: String,
    /// The topic's id.
    pub id: Uuid,
    /// Its mark, of which at least one part is set.
    pub mark: MirrorMark,
}

/// A compare-and-set of one topic's mirror mark.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MirrorChange {
    /// The topic's name.
    pub name: String,
    /// The id that the topic must have; [`Uuid::ZERO`] accepts any.
    pub id: Uuid,
    /// The mark that the topic must have, unless it already has `mark`.
    pub expected: MirrorMark,
    /// The new mark.
    pub mark: MirrorMark,
    /// Adds partitions if the topic has fewer than this.
    pub partition_count: Option<i32>,
}

impl MirrorChange {
    fn to_wire(&self, truncations: Option<Vec<AlterMirrorTopicCut>>) -> AlterMirrorTopic {
        AlterMirrorTopic {
            name: self.name.clone(),
            topic_id: self.id,
            expected_link: self.expected.link.clone(),
            expected_info: self.expected.info.clone(),
            link: self.mark.link.clone(),
            info: self.mark.info.clone(),
            partition_count: self.partition_count.unwrap_or(-1),
            cuts: truncations,
        }
    }
}

impl<E: Env> Client<E> {
    /// Lists the topics that have a mirror mark and that the principal may describe, from one broker's metadata.
    ///
    /// # Errors
    /// [`ClientError::Unsupported`] if the broker does not support mirror marks.
    pub async fn describe_mirror_topics(&self) -> Result<Vec<MirrorTopic>, ClientError> {
        let check = |response: &DescribeMirrorTopicsResponse| {
            let subject = || "mirror topics".to_owned();
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        let build = |_| DescribeMirrorTopicsRequest::default();
        let response = self.call(Route::Any, i16::MAX, build, check).await?;
        let topics = response.topics.into_iter().map(|topic| MirrorTopic {
            name: topic.name,
            id: topic.topic_id,
            mark: MirrorMark { link: topic.link, info: topic.info },
        });
        Ok(topics.collect())
    }

    /// Changes mirror marks, atomically for each topic. A topic whose mark is neither the expected nor the new one
    /// fails with `INVALID_UPDATE_VERSION`.
    pub async fn alter_mirror_topics(&self, changes: &[MirrorChange]) -> Outcomes<String, ()> {
        self.alter_marks(changes.iter().map(|change| change.to_wire(None)).collect(), 0).await
    }

    /// Changes the marks of read-only topics, and with each change removes the records of partitions from these offsets
    /// on, which must lie between batches and transactions. Even without offsets, it fails with `UNSUPPORTED_VERSION`
    /// unless all nodes can do that.
    pub async fn truncate_mirror_topics(
        &self,
        changes: &[(MirrorChange, BTreeMap<PartitionIndex, Offset>)],
    ) -> Outcomes<String, ()> {
        let topics = changes.iter().map(|(change, truncations)| {
            let truncations = truncations
                .iter()
                .map(|(index, offset)| AlterMirrorTopicCut { index: index.0, offset: offset.0 });
            change.to_wire(Some(truncations.collect()))
        });
        self.alter_marks(topics.collect(), 1).await
    }

    /// `version` is no higher than necessary, because a broker forwards the request to a controller that may be older.
    async fn alter_marks(&self, topics: Vec<AlterMirrorTopic>, version: i16) -> Outcomes<String, ()> {
        let names = topics.iter().map(|topic| topic.name.clone()).collect();
        let by_name = &BTreeMap::from_iter(topics.into_iter().map(|topic| (topic.name.clone(), topic)));
        self.each("AlterMirrorTopics", Route::Controller, names, |names, limit| async move {
            let build = |supported| AlterMirrorTopicsRequest {
                timeout_ms: timeout_ms(limit),
                topics: names
                    .iter()
                    .filter_map(|name| by_name.get(name))
                    .filter(|_| supported == version)
                    .cloned()
                    .collect(),
            };

            let response = self.call_once(Route::Controller, version, build, limit).await?;
            if response.topics.is_empty() && version > 0 {
                let message = "the broker is too old to truncate mirror topics; upgrade it";
                ClientError::check(
                    || "mirror topics".to_owned(),
                    ErrorCode::UnsupportedVersion.code(),
                    Some(message),
                )?;
            }

            let outcomes = response.topics.into_iter().map(|topic| {
                let subject = || Subject::topic(&topic.name);
                let checked = ClientError::check(subject, topic.error_code, topic.error_message.as_deref());
                (topic.name, checked)
            });
            Ok(outcomes.collect())
        })
        .await
    }

    /// Returns each partition's log end offset once its high watermark has reached it. A partition whose leader does
    /// not (yet) see `link` in the topic's mark fails with `PRODUCER_FENCED`.
    pub async fn mirror_end_offsets(
        &self,
        link: &str,
        partitions: &[TopicPartition],
    ) -> Outcomes<TopicPartition, Offset> {
        self.each_by_leader("MirrorAppend", partitions.to_vec(), |connection, keys, limit| async move {
            let probe =
                |key: &TopicPartition| MirrorAppendPartition { index: key.partition.0, ..Default::default() };
            let topics = by_topic(&keys, probe)
                .map(|(name, partitions)| MirrorAppendTopic { name, topic_id: Uuid::ZERO, partitions })
                .collect();

            // The broker gives up first, so that one slow partition does not hide the results of the others.
            let request =
                MirrorAppendRequest { link: link.to_owned(), timeout_ms: timeout_ms(limit / 2), topics };
            let response = connection.request(&request, limit).await?;
            let mut outcomes = Vec::new();
            for topic in response.topics {
                for partition in topic.partitions {
                    let key = TopicPartition::new(topic.name.clone(), PartitionIndex(partition.index));
                    let message = partition.error_message.as_deref();
                    let checked =
                        ClientError::check(|| Subject::partition(&key), partition.error_code, message);
                    outcomes.push((key, checked.map(|()| Offset(partition.log_end_offset))));
                }
            }
            Ok(outcomes)
        })
        .await
    }
}
