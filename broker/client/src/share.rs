//! A consumer in a share group (KIP-932).
//!
//! It fetches from one leader at a time and never ahead. Every acquisition counts towards a record's delivery limit, so
//! a record that is acquired and released unread often enough would be archived without ever being processed.

mod acquired;
mod membership;
mod session;

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant, NodeId, PartitionIndex, TopicPartition, Uuid};

use crate::error::Subject;
use crate::{Client, ClientError, Lane, RetryClass};
pub use acquired::Acquired;
use membership::Membership;
use session::Session;

/// How long one round over all leaders waits for records.
const WAIT_MAX: Duration = Duration::from_millis(500);

/// A leader may respond without records while it loads the state of a partition.
const IDLE_ROUNDS: usize = 5;

/// A topic's id and a partition's index.
type Key = (Uuid, i32);
type Partitions = BTreeMap<Key, TopicPartition>;

/// A member of a share group. It sends heartbeats until it is closed or dropped.
pub struct ShareConsumer<E: Env> {
    client: Client<E>,
    membership: Membership,
    sessions: BTreeMap<NodeId, Session<E>>,
    /// The leader of the last fetch.
    leader: NodeId,
    /// The fetches since the last one that had records.
    empty_count: usize,
    /// Since when each partition has failed, and its last error.
    failing: BTreeMap<Key, (Instant, ClientError)>,
    refresh_at: Instant,
}

impl<E: Env> ShareConsumer<E> {
    /// Starts to join `group`. The group's configs decide where it starts, and its isolation level.
    pub fn new(client: Client<E>, group: &str, topics: Vec<String>) -> Self {
        Self {
            membership: Membership::start(&client, group, topics),
            refresh_at: client.env().now(),
            client,
            sessions: BTreeMap::new(),
            leader: NodeId::NONE,
            empty_count: 0,
            failing: BTreeMap::new(),
        }
    }

    /// Whether the group has assigned partitions to it.
    pub fn is_assigned(&self) -> bool {
        self.membership.assignment().is_ok_and(|keys| !keys.is_empty())
    }

    /// Whether it reads this partition, and several rounds over all leaders have had neither records nor errors.
    pub fn is_idle_in(&self, partition: &TopicPartition) -> bool {
        self.failing.is_empty()
            && self.empty_count >= IDLE_ROUNDS * self.sessions.len()
            && self.sessions.values().any(|session| session.partitions.values().any(|own| own == partition))
    }

    /// The last error of a partition that is being retried.
    pub fn retried_error(&self) -> Option<&ClientError> {
        self.failing.values().next().map(|(_, error)| error)
    }

    /// Acquires records from the next leader: at most `records_max`, or whole batches before Kafka 4.2. Pass them to
    /// [`ShareConsumer::acknowledge`] before the next poll. Fails once a partition has failed for the client's deadline.
    pub async fn poll(&mut self, records_max: i32) -> Result<Vec<Acquired>, ClientError> {
        let mut by_leader = self.locate().await?;
        let unused = Vec::from_iter(self.sessions.keys().filter(|id| !by_leader.contains_key(id)).copied());
        for leader in unused {
            self.close_session(leader).await;
        }

        let count = by_leader.len();
        let next = by_leader.keys().find(|id| **id > self.leader).or(by_leader.keys().next()).copied();
        let Some((leader, partitions)) = next.and_then(|id| by_leader.remove_entry(&id)) else {
            self.client.env().sleep(self.client.config().retry_backoff_min).await;
            return Ok(Vec::new());
        };

        self.leader = leader;
        // An idle leader must not delay a busy one.
        let wait = if self.empty_count < count { Duration::ZERO } else { WAIT_MAX / count as u32 };
        let (acquired, mut errors) = match self.fetch(&partitions, records_max, wait).await {
            Ok(fetched) => fetched,
            Err(error) => (Vec::new(), partitions.keys().map(|key| (*key, error.clone())).collect()),
        };
        let has_failed = !errors.is_empty();
        let has_recovered = !has_failed && partitions.keys().any(|key| self.failing.contains_key(key));

        for key in partitions.into_keys() {
            match errors.remove(&key) {
                Some(error) => self.note_failure(key, error),
                None => drop(self.failing.remove(&key)),
            }
        }

        self.empty_count =
            if acquired.is_empty() && !has_recovered { self.empty_count.saturating_add(1) } else { 0 };
        if has_failed && acquired.is_empty() {
            self.client.env().sleep(wait).await;
        }
        Ok(acquired)
    }

    /// Accepts the records of the last poll that were marked with [`Acquired::accept_before`], and releases the others.
    /// After an error, any of them may be delivered again.
    pub async fn acknowledge(&mut self, acquired: &[Acquired]) -> Result<(), ClientError> {
        if acquired.is_empty() {
            return Ok(());
        }
        let ended =
            || ClientError::NotAvailable(format!("the share session on broker {} has ended", self.leader));
        self.sessions.get_mut(&self.leader).ok_or_else(ended)?.acknowledge(acquired).await
    }

    /// Releases what is not acknowledged, and leaves the group.
    pub async fn close(mut self) -> Result<(), ClientError> {
        for leader in Vec::from_iter(self.sessions.keys().copied()) {
            self.close_session(leader).await;
        }
        self.membership.leave(&self.client).await
    }

    async fn close_session(&mut self, leader: NodeId) {
        if let Some(session) = self.sessions.remove(&leader) {
            session.close().await;
        }
    }

    async fn fetch(
        &mut self,
        partitions: &Partitions,
        records_max: i32,
        wait: Duration,
    ) -> Result<session::Fetched, ClientError> {
        let connection = self.client.broker(self.leader, Lane::Fetch).await?;
        self.sessions.retain(|_, session| session.is_connected());
        let new =
            || Session::new(connection, self.membership.member.clone(), self.client.config().request_timeout);
        self.sessions.entry(self.leader).or_insert_with(new).fetch(partitions, records_max, wait).await
    }

    fn note_failure(&mut self, key: Key, error: ClientError) {
        let since = self.failing.get(&key).map_or(self.client.env().now(), |(since, _)| *since);
        self.failing.insert(key, (since, error));
    }

    /// The assigned partitions by leader. Errors of earlier fetches surface here, so that they cost no acquired records.
    async fn locate(&mut self) -> Result<BTreeMap<NodeId, Partitions>, ClientError> {
        let assigned = self.membership.assignment()?;
        self.failing.retain(|key, _| assigned.contains(key));
        let now = self.client.env().now();
        let limit = self.client.config().deadline;
        for (since, error) in self.failing.values() {
            if error.retry_class() == RetryClass::Never {
                return Err(error.clone());
            }
            if now.saturating_since(*since) >= limit {
                return Err(ClientError::Deadline {
                    what: "ShareFetch".to_owned(),
                    limit,
                    last: Box::new(error.clone()),
                });
            }
        }

        if !self.failing.is_empty() && now >= self.refresh_at {
            if let Err(error) = self.client.fetch_topics(&self.membership.topics).await {
                tracing::debug!(%error, "failed to refresh metadata before a share fetch; retrying");
            }
            self.refresh_at = self.client.env().now() + WAIT_MAX;
        }

        let metadata = self.client.metadata();
        let mut by_leader = BTreeMap::<_, Partitions>::new();
        let topics = self.membership.topics.iter().filter_map(|name| metadata.topics.get(name));
        let names: BTreeMap<Uuid, &str> = topics.map(|topic| (topic.id, topic.name.as_str())).collect();
        for key in assigned {
            let name = names.get(&key.0).map_or_else(|| key.0.to_string(), |name| (*name).to_owned());
            let partition = TopicPartition::new(name, PartitionIndex(key.1));
            if let Some((leader, _)) = metadata.leader(&partition.topic, partition.partition) {
                by_leader.entry(leader).or_default().insert(key, partition);
            } else {
                let code = ErrorCode::LeaderNotAvailable.code();
                self.note_failure(key, ClientError::broker(Subject::partition(&partition), code));
            }
        }
        Ok(by_leader)
    }
}
