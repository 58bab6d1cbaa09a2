//! What one connection is and has done: its identity, its software, its bytes, and the topics that it uses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::{Instant, Uuid};
use security::Requester;
use security::sasl::Mechanism;
use wire::ApiKey;
use wire::frame::RequestHead;

use super::ClientTable;
use super::used_set::UsedSet;
use crate::metrics::{Metrics, UserCounters};

/// How much of a client id or a software's name is kept.
const TEXT_BYTES_MAX: usize = 512;
/// A commit from outside a group repeats the connection's last one for that group if it follows within this time.
const COMMIT_REPEAT_TIME: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct ClientActivity {
    /// `None` until the connection has authenticated.
    pub(crate) identity: Option<Identity>,
    /// The client id of its latest request.
    pub(crate) client_id: Option<String>,
    /// The name and version of its library (KIP-511).
    pub(crate) software: Option<(String, String)>,
    pub(crate) opened: Instant,
    pub(crate) last_request: Instant,
    pub(crate) request_bytes: u64,
    pub(crate) response_bytes: u64,
    pub(crate) throttled: Duration,
    /// Whether it has acted as a member of a classic group.
    pub(crate) is_group_member: bool,
    /// The session of its latest fetch, which knows the idle topics that it still reads.
    pub(crate) fetch_session_id: i32,
    /// Whether a topic is missing from its list, for lack of memory.
    pub(crate) has_unlisted_topics: bool,
    topics: UsedSet<Uuid, TopicUse>,
    /// The time of its last commit from outside each group, by the hash of the group's id.
    commits: UsedSet<u64, Instant>,
    /// Its principal's counters, from its first traffic on.
    user: Option<Arc<UserCounters>>,
    metrics: Arc<Metrics>,
}

/// The result of a connection's latest login.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    pub(crate) requester: Arc<Requester>,
    /// `None` without SASL.
    pub(crate) mechanism: Option<Mechanism>,
    pub(crate) expires_at: Option<Instant>,
}

/// How a connection has used one topic.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TopicUse {
    pub(crate) written_bytes: u64,
    pub(crate) read_bytes: u64,
    pub(crate) last_write: Option<Instant>,
    pub(crate) last_read: Option<Instant>,
}

/// Whether a client produces or consumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    Write,
    Read,
}

impl ClientActivity {
    pub(crate) fn new(table: &ClientTable, now: Instant) -> Self {
        Self {
            identity: None,
            client_id: None,
            software: None,
            opened: now,
            last_request: now,
            request_bytes: 0,
            response_bytes: 0,
            throttled: Duration::ZERO,
            is_group_member: false,
            fetch_session_id: 0,
            has_unlisted_topics: false,
            topics: UsedSet::new(&table.entries),
            commits: UsedSet::new(&table.entries),
            user: None,
            metrics: Arc::clone(&table.metrics),
        }
    }

    /// The topics by id. Some may have been deleted since.
    pub(crate) fn topics(&self) -> &BTreeMap<Uuid, TopicUse> {
        self.topics.entries()
    }

    pub(crate) fn count_request(&mut self, head: &RequestHead, size_bytes: usize, now: Instant) {
        self.set_client_id(head);
        self.last_request = now;
        self.request_bytes += size_bytes as u64;
        self.is_group_member |=
            matches!(head.api_key, ApiKey::JoinGroup | ApiKey::SyncGroup | ApiKey::Heartbeat);
    }

    pub(crate) fn set_client_id(&mut self, head: &RequestHead) {
        let client_id = head.client_id.as_deref().map(kept_part);
        if self.client_id.as_deref() != client_id {
            self.client_id = client_id.map(str::to_owned);
        }
    }

    pub(crate) fn set_software(&mut self, name: &str, version: &str) {
        self.software = Some((kept_part(name).to_owned(), kept_part(version).to_owned()));
    }

    pub(crate) fn count_throttle(&mut self, time: Duration) {
        self.throttled = self.throttled.saturating_add(time);
        if let Some(user) = self.user_counters() {
            user.throttled_micros.add(time.as_micros() as u64);
        }
    }

    /// Counts a write or read, and returns whether it may be the connection's first of that topic.
    pub(crate) fn count_topic_use(
        &mut self,
        topic_id: Uuid,
        direction: Direction,
        size_bytes: u64,
        now: Instant,
        is_deleted: impl Fn(Uuid) -> bool,
    ) -> bool {
        if size_bytes > 0
            && let Some(user) = self.user_counters()
        {
            match direction {
                Direction::Write => user.produced_bytes.add(size_bytes),
                Direction::Read => user.fetched_bytes.add(size_bytes),
            }
        }

        let Some(topic) = self.topics.entry(topic_id, |id, _| is_deleted(*id)) else {
            self.has_unlisted_topics = true;
            return true;
        };

        let previous_use = match direction {
            Direction::Write => {
                topic.written_bytes += size_bytes;
                topic.last_write.replace(now)
            }
            Direction::Read => {
                topic.read_bytes += size_bytes;
                topic.last_read.replace(now)
            }
        };
        previous_use.is_none()
    }

    pub(crate) fn has_recently_committed(&self, group_hash: u64, now: Instant) -> bool {
        self.commits.entries().get(&group_hash).is_some_and(|time| is_recent(*time, now))
    }

    pub(crate) fn committed_group_count(&self) -> usize {
        self.commits.entries().len()
    }

    /// Notes a successful commit from outside a group.
    pub(crate) fn note_commit(&mut self, group_hash: u64, now: Instant) {
        if let Some(time) = self.commits.entry(group_hash, |_, time| !is_recent(*time, now)) {
            *time = now;
        }
    }

    fn user_counters(&mut self) -> Option<&UserCounters> {
        let principal = self.identity.as_ref()?.requester.principal();
        Some(self.user.get_or_insert_with(|| self.metrics.users.counters(principal)))
    }
}

fn is_recent(commit_time: Instant, now: Instant) -> bool {
    now.saturating_since(commit_time) < COMMIT_REPEAT_TIME
}

fn kept_part(text: &str) -> &str {
    &text[..text.floor_char_boundary(TEXT_BYTES_MAX)]
}
