//! A consumer. Its partitions are assigned manually or by a group, and start at a committed offset, a timestamp or either
//! end of the log.
//!
//! The caller marks records as processed with [`Consumer::store`]. Stored offsets are committed every
//! [`ConsumerConfig::commit_interval`], before a rebalance revokes partitions, and by [`Consumer::close`]. A group
//! therefore processes each record at least once, and never commits a record that was not processed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use env::Env;
use model::{Instant, Offset, TopicPartition, Uuid};

use crate::admin::OffsetSpec;
use crate::{
    Client, ClientError, Fetched, Fetcher, FetcherConfig, GroupConfig, GroupMember, GroupStatus, OffsetCommit,
};

/// Where to start in a partition without a committed offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartAt {
    /// At an offset.
    Offset(Offset),
    /// At an offset that is looked up with ListOffsets.
    Spec(OffsetSpec),
}

/// The settings of a consumer.
#[derive(Clone, Debug)]
pub struct ConsumerConfig {
    /// The fetch settings.
    pub fetcher: FetcherConfig,
    /// Where members start without a committed offset.
    pub start: OffsetSpec,
    /// How often stored offsets are committed. With `None`, they are committed only at a rebalance and on close.
    pub commit_interval: Option<Duration>,
}

impl Default for ConsumerConfig {
    fn default() -> Self {
        Self {
            fetcher: FetcherConfig::default(),
            start: OffsetSpec::Latest,
            commit_interval: Some(Duration::from_secs(5)),
        }
    }
}

/// Reads manually assigned partitions, or those that a group assigns to it.
pub struct Consumer<E: Env> {
    client: Client<E>,
    config: ConsumerConfig,
    fetcher: Fetcher<E>,
    member: Option<GroupMember<E>>,
    group_id: String,
    /// Offsets that are processed but not yet committed.
    stored: BTreeMap<TopicPartition, OffsetCommit>,
    commit_at: Option<Instant>,
    /// Set by [`Consumer::committing_starts`].
    commits_starts: bool,
}

impl<E: Env> Consumer<E> {
    /// A consumer of manually assigned partitions.
    pub fn for_partitions(
        client: Client<E>,
        config: ConsumerConfig,
        partitions: impl IntoIterator<Item = (TopicPartition, StartAt)>,
    ) -> Self {
        let mut fetcher = Fetcher::new(client.clone(), config.fetcher.clone());
        for (partition, start) in partitions {
            match start {
                StartAt::Offset(offset) => fetcher.assign(partition, offset),
                StartAt::Spec(spec) => fetcher.assign_spec(partition, spec),
            }
        }
        Self {
            client,
            config,
            fetcher,
            member: None,
            group_id: String::new(),
            stored: BTreeMap::new(),
            commit_at: None,
            commits_starts: false,
        }
    }

    /// The former name of [`Self::for_partitions`].
    #[deprecated(since = "0.4.0", note = "renamed to `for_partitions`")]
    pub fn of_partitions(
        client: Client<E>,
        config: ConsumerConfig,
        partitions: impl IntoIterator<Item = (TopicPartition, StartAt)>,
    ) -> Self {
        Self::for_partitions(client, config, partitions)
    }

    /// A consumer that is a member of a group. It joins when first polled.
    pub fn for_group(client: Client<E>, config: ConsumerConfig, group: GroupConfig) -> Self {
        let mut consumer = Self::for_partitions(client.clone(), config, []);
        consumer.group_id = group.group_id.clone();
        consumer.member = Some(GroupMember::new(client, group));
        consumer
    }

    /// The former name of [`Self::for_group`].
    #[deprecated(since = "0.4.0", note = "renamed to `for_group`")]
    pub fn of_group(client: Client<E>, config: ConsumerConfig, group: GroupConfig) -> Self {
        Self::for_group(client, config, group)
    }

    /// Makes a member commit where it starts in each partition without a committed offset, before it returns any record.
    /// Otherwise the group's next member chooses a start again, and at the end of the log it skips what has arrived since.
    ///
    /// If the group already reads the topic, such a partition has been added, and starts at its first record.
    #[must_use]
    pub fn committing_starts(self) -> Self {
        Self { commits_starts: true, ..self }
    }

    /// The assigned partitions.
    pub fn assigned(&self) -> impl Iterator<Item = &TopicPartition> {
        self.fetcher.assigned()
    }

    /// The next offset to be read.
    pub fn position(&self, partition: &TopicPartition) -> Option<Offset> {
        self.fetcher.position(partition)
    }

    /// The partition's high watermark in the last fetch response.
    pub fn high_watermark(&self, partition: &TopicPartition) -> Option<Offset> {
        self.fetcher.high_watermark(partition)
    }

    /// The most recent error of a partition that is being retried.
    pub fn retried_error(&self) -> Option<&ClientError> {
        self.fetcher.retried_error()
    }

    /// Waits for records, at most `limit`. Joining a group may take longer, until the other members have rejoined. Errors
    /// of the group are returned as `Err`, and those of partitions in [`Fetched::errors`].
    pub async fn poll(&mut self, limit: Duration) -> Result<Fetched, ClientError> {
        self.ensure_active_group().await?;
        if self.commit_at.is_some_and(|time| time <= self.client.env().now()) {
            self.commit().await?;
        }

        let Some(member) = &self.member else { return Ok(self.fetcher.poll(limit).await) };
        let mut fetching = std::pin::pin!(self.fetcher.poll(limit));
        let mut unstable = std::pin::pin!(member.unstable());
        Ok(std::future::poll_fn(|context| {
            use std::task::Poll;
            match unstable.as_mut().poll(context) {
                Poll::Ready(()) => Poll::Ready(Fetched::default()),
                Poll::Pending => fetching.as_mut().poll(context),
            }
        })
        .await)
    }

    /// Marks the records before `next` in a partition as processed.
    pub fn store(&mut self, partition: &TopicPartition, next: Offset) {
        let metadata = self.client.metadata();
        let topic_id = metadata.topics.get(&partition.topic).map_or(Uuid::ZERO, |topic| topic.id);
        self.stored.insert(partition.clone(), OffsetCommit { topic_id, ..OffsetCommit::from(next) });
        if self.commit_at.is_none() {
            self.commit_at = self.config.commit_interval.map(|interval| self.client.env().now() + interval);
        }
    }

    /// Commits the stored offsets; does nothing without a group. A commit that is rejected because of a rebalance is not
    /// an error: the partition's next owner starts from the last commit.
    pub async fn commit(&mut self) -> Result<(), ClientError> {
        self.commit_at = None;
        let outcomes = match &self.member {
            Some(member) if !self.stored.is_empty() => member.commit(&self.stored).await,
            _ => Vec::new(),
        };

        // Only after the response, so that closing still commits what a cancelled poll did not.
        self.stored.clear();
        for (partition, outcome) in outcomes {
            use model::ErrorCode::{IllegalGeneration, RebalanceInProgress, UnknownMemberId};
            match outcome {
                Ok(()) => {}
                Err(error)
                    if matches!(
                        error.code(),
                        Some(IllegalGeneration | RebalanceInProgress | UnknownMemberId)
                    ) =>
                {
                    tracing::warn!(%partition, %error, "failed to commit an offset because the group rebalanced; records since the last commit may be consumed again");
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Commits the stored offsets and leaves the group.
    pub async fn close(mut self) -> Result<(), ClientError> {
        if matches!(
            self.member.as_ref().map(GroupMember::status),
            Some(GroupStatus::Stable | GroupStatus::Rebalancing)
        ) {
            self.commit().await?;
        }
        match self.member {
            Some(member) => member.leave().await,
            None => Ok(()),
        }
    }

    /// Joins or rejoins the group if needed, and starts fetching the new assignment.
    async fn ensure_active_group(&mut self) -> Result<(), ClientError> {
        match self.member.as_ref().map(GroupMember::status) {
            None | Some(GroupStatus::Stable) => return Ok(()),
            Some(GroupStatus::Rebalancing) => self.commit().await?,
            Some(GroupStatus::Outside | GroupStatus::Lost(_)) => self.stored.clear(),
        }

        let assigned: Vec<TopicPartition> = self.fetcher.assigned().cloned().collect();
        for partition in &assigned {
            self.fetcher.unassign(partition);
        }

        let Some(member) = &mut self.member else { return Ok(()) };

        // This precedes the join, so that it has no start which another member of the same generation commits.
        let mut known_topics = BTreeSet::new();
        if self.commits_starts {
            let committed = match self.client.fetch_offsets(&self.group_id, None).await {
                Err(ClientError::Deadline { limit, last, .. }) => {
                    return Err(ClientError::Deadline {
                        what: format!("joining group {}", self.group_id),
                        limit,
                        last,
                    });
                }
                outcome => outcome?,
            };
            known_topics.extend(committed.into_keys().map(|partition| partition.topic));
        }

        let assignment = member.join().await?;
        tracing::debug!(group = self.group_id, generation = assignment.generation, "joined the group");
        if assignment.partitions.is_empty() {
            return Ok(());
        }

        let committed = self.client.fetch_offsets(&self.group_id, Some(&assignment.partitions)).await?;
        let mut uncommitted = BTreeMap::new();
        for partition in assignment.partitions {
            match committed.get(&partition) {
                Some(commit) => self.fetcher.assign(partition, commit.offset),
                None => {
                    let is_added = known_topics.contains(&partition.topic);
                    let start = if is_added { OffsetSpec::Earliest } else { self.config.start };
                    self.fetcher.assign_spec(partition.clone(), start);
                    uncommitted.insert(partition, start);
                }
            }
        }

        if self.commits_starts && !uncommitted.is_empty() {
            self.commit_starts(&uncommitted).await?;
        }
        Ok(())
    }

    async fn commit_starts(
        &mut self,
        requested: &BTreeMap<TopicPartition, OffsetSpec>,
    ) -> Result<(), ClientError> {
        for (partition, listed) in self.client.list_offsets(requested, self.config.fetcher.isolation).await {
            // Only a time after the last record has no offset, and starting at that time again skips nothing.
            let Some(start) = listed?.offset else { continue };

            self.store(&partition, start);
            self.fetcher.assign(partition, start);
        }
        self.commit().await
    }
}
