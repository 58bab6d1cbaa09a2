//! The partitions that `kafka-console-consumer` reads. Topics and partitions that appear later are added.

use std::collections::BTreeSet;
use std::time::Duration;

use client::{Client, ClientError, Consumer, ConsumerConfig, GroupConfig, OffsetSpec, StartAt};
use env::Env;
use env::machine::Machine;
use model::{ErrorCode, Instant, Offset, PartitionIndex, TopicPartition};

use super::positions;
use crate::compat::scripts::Error;
use crate::compat::scripts::topic_filter::TopicFilter;
use crate::terminal::failure::note;

/// How often the metadata is checked while there is nothing to read, and otherwise.
const CHECK_WHILE_EMPTY: Duration = Duration::from_millis(500);
const CHECK_INTERVAL: Duration = Duration::from_secs(30);

/// What to read.
pub enum Selection {
    Topic(String),
    /// With whether it may match internal topics.
    Pattern(TopicFilter, bool),
    Partition(TopicPartition, StartAt),
}

/// A consumer that follows changes of its topics. Without a group it assigns the partitions to itself.
pub struct Subscription {
    client: Client<Machine>,
    desired: Selection,
    config: ConsumerConfig,
    group: Option<GroupConfig>,
    /// Whether processed offsets are committed.
    pub commits: bool,
    partitions: BTreeSet<TopicPartition>,
    consumer: Option<Consumer<Machine>>,
    next_check: Option<Instant>,
}

impl Subscription {
    pub fn new(
        client: Client<Machine>,
        desired: Selection,
        config: ConsumerConfig,
        group: Option<GroupConfig>,
        commits: bool,
    ) -> Self {
        Self {
            client,
            desired,
            config,
            group,
            commits,
            partitions: BTreeSet::new(),
            consumer: None,
            next_check: None,
        }
    }

    /// The consumer, once there is a partition to read.
    pub async fn consumer(&mut self) -> Result<&mut Consumer<Machine>, Error> {
        let env = self.client.env().clone();
        while self.consumer.is_none() || self.next_check.is_some_and(|time| time <= env.now()) {
            env.sleep(self.next_check.map_or(Duration::ZERO, |time| time.saturating_since(env.now()))).await;
            let partitions = self.look_up().await?;
            if partitions.is_empty() && self.next_check.is_none() {
                note("waiting for a matching topic or partition");
            } else if partitions != self.partitions {
                self.restart(partitions).await;
            }
            let interval = if self.consumer.is_some() { CHECK_INTERVAL } else { CHECK_WHILE_EMPTY };
            self.next_check = Some(env.now() + interval.min(self.client.config().metadata_age_max));
        }
        self.consumer.as_mut().ok_or_else(|| ClientError::ShutDown.into())
    }

    async fn look_up(&mut self) -> Result<BTreeSet<TopicPartition>, Error> {
        let names = match &self.desired {
            Selection::Topic(topic) | Selection::Partition(TopicPartition { topic, .. }, _) => {
                vec![topic.clone()]
            }
            Selection::Pattern(filter, includes_internal) => {
                let metadata = self.client.all_topics().await?;
                filter.select(
                    metadata
                        .topics
                        .values()
                        .filter(|topic| *includes_internal || !topic.is_internal)
                        .map(|topic| &topic.name),
                )?
            }
        };

        let mut partitions = BTreeSet::new();
        for name in names {
            match self.client.topic(&name).await {
                Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {}
                topic => partitions.extend(
                    (0..topic?.partitions.len() as i32)
                        .map(|index| TopicPartition::new(&name, PartitionIndex(index))),
                ),
            }
        }

        if let Selection::Partition(desired, _) = &self.desired {
            partitions.retain(|partition| partition == desired);
        }
        Ok(partitions)
    }

    /// Replaces the consumer by one of `partitions`, which continues where that was.
    async fn restart(&mut self, partitions: BTreeSet<TopicPartition>) {
        let positions = self.consumer.as_ref().map(positions).unwrap_or_default();
        if let Err(error) = self.close().await {
            note(&format!("warning: the last offsets may not be committed: {error}"));
        }

        let client = self.client.clone();
        let mut config = self.config.clone();
        // All records of a partition that appeared later were written after the start.
        let is_later = self.next_check.is_some() && config.start == OffsetSpec::Latest;
        let start = |partition: &TopicPartition| match (positions.get(partition), &self.desired) {
            (Some(offset), _) => StartAt::Offset(*offset),
            (None, Selection::Partition(_, start)) => *start,
            _ if is_later && !self.partitions.contains(partition) => StartAt::Spec(OffsetSpec::Earliest),
            _ => StartAt::Spec(self.config.start),
        };

        self.consumer = match self.group.clone() {
            _ if partitions.is_empty() => None,
            Some(group) => {
                if is_later && self.partitions.is_empty() {
                    config.start = OffsetSpec::Earliest;
                }
                let topics: BTreeSet<String> =
                    partitions.iter().map(|partition| partition.topic.clone()).collect();
                Some(Consumer::for_group(
                    client,
                    config,
                    GroupConfig { topics: topics.into_iter().collect(), ..group },
                ))
            }
            None => Some(Consumer::for_partitions(
                client,
                config,
                partitions.iter().map(|partition| (partition.clone(), start(partition))),
            )),
        };
        self.partitions = partitions;
    }

    /// Marks the records before `next` as processed.
    pub fn store(&mut self, partition: &TopicPartition, next: Offset) {
        if let Some(consumer) = &mut self.consumer {
            consumer.store(partition, next);
        }
    }

    /// The last error that was retried.
    pub fn last_error(&self) -> Option<ClientError> {
        self.consumer
            .as_ref()
            .and_then(|consumer| consumer.retried_error().cloned())
            .or(self.client.last_retried_error())
    }

    /// Commits the processed offsets and leaves the group.
    pub async fn close(&mut self) -> Result<(), ClientError> {
        match self.consumer.take() {
            Some(consumer) => consumer.close().await,
            None => Ok(()),
        }
    }
}
