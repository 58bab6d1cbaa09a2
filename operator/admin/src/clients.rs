//! Who is connected to a cluster, and who uses a topic.
//!
//! Kafka's protocol has no identity of a client across brokers. Connections count as one client if they have the same
//! principal, host, listener, client id and software. An incomplete list is never described as "no clients".

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::mirror_worker::{SourceClient, SourceClients};
use client::{Client, ClientConnection, ClientFilter, ConnectedClients, TopicUse};
use env::Env;
use futures::future::join3;
use model::NodeId;
use serde_json::{Value, json};

use crate::terminal::printable;
use crate::unread::within;
use crate::{counted, group_configs};

/// How long a deletion waits for the list.
const DELETION_LIMIT: Duration = Duration::from_secs(2);
/// The most clients that one sentence names.
const NAMED_MAX: usize = 5;
/// The most characters of a name that a client has chosen, in a sentence or a table.
const NAME_CHARS_MAX: usize = 80;

/// The connected clients, ordered by principal.
#[derive(Debug)]
pub struct Clients {
    /// Those that the brokers have listed.
    pub listed: Vec<ConnectedClient>,
    /// Why there may be others; empty if the list is complete.
    pub unknown: Vec<String>,
    /// The share groups of each dead-letter topic; read only before a deletion. No connection shows that use, because the
    /// brokers write for the group.
    queue_users: BTreeMap<String, BTreeSet<String>>,
}

/// What the connections of one client have in common.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Identity {
    /// Such as `User:alice`.
    pub principal: String,
    /// `None` if it has sent none.
    pub client_id: Option<String>,
    /// Its address, as the brokers see it.
    pub host: String,
    /// The listener's name.
    pub listener: String,
    /// The name and version of its library; `None` if it has sent none.
    pub software: Option<String>,
}

/// One client. The figures cover its open connections.
#[derive(Debug)]
pub struct ConnectedClient {
    /// Who it is.
    pub identity: Identity,
    /// The broker of each connection, and the client's port.
    pub connections: BTreeSet<(NodeId, i32)>,
    /// The age of its oldest connection.
    pub age: Duration,
    /// The time since its last request.
    pub idle: Duration,
    /// The bytes that the brokers have received.
    pub bytes_in: i64,
    /// The bytes that the brokers have sent.
    pub bytes_out: i64,
    /// How long quotas have delayed it.
    pub throttled: Duration,
    /// The bytes of its records that have bypassed the bucket transport, because it would have fallen behind.
    pub overflow_bytes: i64,
    /// The topics that it has written or read.
    pub topics: BTreeMap<String, TopicUse>,
    /// Whether it has used more topics than the brokers list.
    pub has_more_topics: bool,
}

impl Clients {
    /// Requests the list from every broker, and waits for at most `limit`.
    pub async fn read<E: Env>(client: &Client<E>, filter: &ClientFilter, limit: Duration) -> Self {
        client.describe_clients(filter, limit).await.into()
    }

    /// The clients and share groups of topics that are about to be deleted. It neither fails nor takes long.
    pub async fn before_deletion<E: Env>(client: &Client<E>, topics: &[String]) -> Self {
        let filter = ClientFilter { topics: Some(topics.to_vec()), principal: None };
        let limit = DELETION_LIMIT.min(client.config().deadline);
        let (mut clients, queue_users, may_have_queue) = join3(
            Self::read(client, &filter, limit),
            within(client, limit, group_configs::read_queue_users(client)),
            env::timeout(client.env(), limit, Box::pin(group_configs::may_have_queue(client, topics))),
        )
        .await;

        match queue_users {
            Ok(users) => clients.queue_users = users,
            // An ordinary topic can be checked without the permission to read every group's configs.
            Err(_) if may_have_queue == Some(false) => {}
            // The causes that are listed usually explain this failure too.
            Err(_) if !clients.unknown.is_empty() => {}
            Err(cause) => {
                let cause = cause.needing("DescribeConfigs on all share groups");
                clients.unknown.push(format!("a share group may use it as its dead-letter queue: {cause}"));
            }
        }
        clients
    }

    /// Whether a listed client has written or read a topic, or it is the dead-letter queue of a share group.
    pub fn is_used(&self, topic: &str) -> bool {
        self.queue_users.contains_key(topic)
            || self.listed.iter().any(|client| client.topics.contains_key(topic))
    }

    /// One of the share groups whose dead-letter queue this topic is.
    pub fn queue_user(&self, topic: &str) -> Option<&String> {
        self.queue_users.get(topic)?.first()
    }

    /// Says who has used a topic, the most recent first, and what is unknown. `None` if it is known to be unused.
    pub fn describe_use(&self, topic: &str) -> Option<String> {
        let mut users: Vec<_> = self
            .listed
            .iter()
            .filter_map(|client| Some((&client.identity, client.topics.get(topic)?)))
            .collect();
        users.sort_by_key(|(_, usage)| most_recent(usage.since_write, usage.since_read));

        let mut unknown = self.unknown.clone();
        let may_use =
            |client: &&ConnectedClient| client.has_more_topics && !client.topics.contains_key(topic);
        let untracked = self.listed.iter().filter(may_use).count();
        if untracked > 0 {
            unknown.push(format!("{} with too many topics to list", counted(untracked, "client")));
        }

        let named = users
            .iter()
            .map(|(who, usage)| describe_user(&who.principal, &who.host, who.client_id.as_deref(), usage));
        let parts = Vec::from_iter(self.describe_queue(topic).into_iter().chain(sentence(
            named,
            users.len(),
            &unknown,
        )));
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    fn describe_queue(&self, topic: &str) -> Option<String> {
        let groups = self.queue_users.get(topic)?;
        let mut named = Vec::from_iter(groups.iter().take(NAMED_MAX).map(|group| shortened(group)));
        if groups.len() > named.len() {
            named.push(format!("and {} more", groups.len() - named.len()));
        }
        Some(format!(
            "used as the dead-letter queue of {}: {}",
            counted(groups.len(), "share group"),
            named.join(", ")
        ))
    }
}

impl From<ConnectedClients> for Clients {
    fn from(ConnectedClients { connections, unknown }: ConnectedClients) -> Self {
        let mut listed: Vec<ConnectedClient> = connections.into_iter().map(Into::into).collect();
        listed.sort_by(|one, other| one.identity.cmp(&other.identity));
        listed.dedup_by(|next, kept| {
            let is_same = next.identity == kept.identity;
            if is_same {
                kept.add(next);
            }
            is_same
        });
        Self { listed, unknown, queue_users: BTreeMap::new() }
    }
}

impl From<ClientConnection> for ConnectedClient {
    fn from(connection: ClientConnection) -> Self {
        let ClientConnection { principal, client_id, host, listener, software, .. } = connection;
        Self {
            identity: Identity { principal, client_id, host, listener, software },
            connections: [(connection.broker, connection.port)].into(),
            age: connection.age,
            idle: connection.idle,
            bytes_in: connection.bytes_in,
            bytes_out: connection.bytes_out,
            throttled: connection.throttled,
            overflow_bytes: connection.overflow_bytes,
            topics: connection.topics,
            has_more_topics: connection.has_more_topics,
        }
    }
}

impl ConnectedClient {
    /// The topics that it has produced to.
    pub fn written(&self) -> Vec<&str> {
        self.topics
            .iter()
            .filter(|(_, usage)| usage.since_write.is_some())
            .map(|(name, _)| name.as_str())
            .collect()
    }

    /// The topics that it has fetched from.
    pub fn read(&self) -> Vec<&str> {
        self.topics
            .iter()
            .filter(|(_, usage)| usage.since_read.is_some())
            .map(|(name, _)| name.as_str())
            .collect()
    }

    /// An item of `ottla clients -o json`.
    pub fn to_json(&self) -> Value {
        let connections =
            self.connections.iter().map(|(broker, port)| json!({"broker": broker.0, "port": port}));
        let topics = self.topics.iter().map(|(name, usage)| {
            json!({
                "name": name,
                "bytesWritten": usage.bytes_written,
                "bytesRead": usage.bytes_read,
                "sinceWriteMs": usage.since_write.map(millis),
                "sinceReadMs": usage.since_read.map(millis),
            })
        });
        json!({
            "principal": self.identity.principal,
            "host": self.identity.host,
            "listener": self.identity.listener,
            "clientId": self.identity.client_id,
            "software": self.identity.software,
            "connections": connections.collect::<Vec<_>>(),
            "ageMs": millis(self.age),
            "idleMs": millis(self.idle),
            "bytesIn": self.bytes_in,
            "bytesOut": self.bytes_out,
            "throttledMs": millis(self.throttled),
            "overflowBytes": self.overflow_bytes,
            "topics": topics.collect::<Vec<_>>(),
            "hasMoreTopics": self.has_more_topics,
        })
    }

    fn add(&mut self, other: &Self) {
        self.connections.extend(&other.connections);
        self.age = self.age.max(other.age);
        self.idle = self.idle.min(other.idle);
        self.bytes_in = self.bytes_in.saturating_add(other.bytes_in);
        self.bytes_out = self.bytes_out.saturating_add(other.bytes_out);
        self.throttled = self.throttled.saturating_add(other.throttled);
        self.overflow_bytes = self.overflow_bytes.saturating_add(other.overflow_bytes);
        self.has_more_topics |= other.has_more_topics;

        for (name, usage) in &other.topics {
            let total = self.topics.entry(name.clone()).or_default();
            total.bytes_written = total.bytes_written.saturating_add(usage.bytes_written);
            total.bytes_read = total.bytes_read.saturating_add(usage.bytes_read);
            total.since_write = most_recent(total.since_write, usage.since_write);
            total.since_read = most_recent(total.since_read, usage.since_read);
        }
    }
}

/// Like [`Clients::describe_use`], for the list that a link's worker has made `age` ago.
pub(crate) fn describe_source_use(source: &SourceClients, age: Duration) -> Option<String> {
    let since = |ms: Option<u64>| ms.map(|ms| Duration::from_millis(ms).saturating_add(age));
    let describe = |client: &SourceClient| {
        let usage = TopicUse {
            since_write: since(client.since_write_ms),
            since_read: since(client.since_read_ms),
            ..TopicUse::default()
        };
        describe_user(&client.principal, &client.host, client.client_id.as_deref(), &usage)
    };
    sentence(source.clients.iter().map(describe), source.count, &source.unknown)
}

/// A name that a client has chosen, safe to print and of a bounded length.
pub fn shortened(name: &str) -> String {
    match name.char_indices().nth(NAME_CHARS_MAX) {
        Some((end, _)) => format!("{}...", printable(&name[..end])),
        None => printable(name),
    }
}

/// `45s`, `12m`, `5h` or `3d`, like the ages of kubectl.
pub fn format_age(age: Duration) -> String {
    match age.as_secs() {
        seconds @ ..120 => format!("{seconds}s"),
        seconds @ 120..7200 => format!("{}m", seconds / 60),
        seconds @ 7200..172_800 => format!("{}h", seconds / 3600),
        seconds => format!("{}d", seconds / 86_400),
    }
}

fn sentence(users: impl Iterator<Item = String>, count: usize, unknown: &[String]) -> Option<String> {
    let mut parts = Vec::new();
    if count > 0 {
        let mut named: Vec<String> = users.take(NAMED_MAX).collect();
        if count > named.len() {
            named.push(format!("and {} more", count - named.len()));
        }
        parts.push(format!("used by {}: {}", counted(count, "connected client"), named.join(", ")));
    }

    if !unknown.is_empty() {
        let which = if count > 0 { "other" } else { "the" };
        parts.push(format!("{which} clients are unknown ({})", printable(&unknown.join("; "))));
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// `User:shop at 192.0.2.7 (client id web, wrote 3s ago)`.
fn describe_user(principal: &str, host: &str, client_id: Option<&str>, usage: &TopicUse) -> String {
    let mut details = Vec::new();
    details.extend(client_id.map(|id| format!("client id {}", shortened(id))));
    details.extend(usage.since_write.map(|since| format!("wrote {} ago", format_age(since))));
    details.extend(usage.since_read.map(|since| format!("read {} ago", format_age(since))));
    format!("{} at {} ({})", shortened(principal), shortened(host), details.join(", "))
}

fn most_recent(one: Option<Duration>, other: Option<Duration>) -> Option<Duration> {
    one.into_iter().chain(other).min()
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn producer(client_id: &str, broker: i32, seconds_ago: u64) -> ClientConnection {
        let since = Duration::from_secs(seconds_ago);
        let usage = TopicUse { bytes_written: 10, since_write: Some(since), ..TopicUse::default() };
        ClientConnection {
            broker: NodeId(broker),
            principal: "User:shop".to_owned(),
            host: "192.0.2.7".to_owned(),
            port: 40_000,
            listener: "TLS".to_owned(),
            client_id: Some(client_id.to_owned()),
            software: None,
            age: since,
            idle: since,
            bytes_in: 100,
            bytes_out: 0,
            throttled: Duration::ZERO,
            overflow_bytes: 4,
            topics: [("orders".to_owned(), usage)].into(),
            has_more_topics: false,
        }
    }

    fn complete(connections: Vec<ClientConnection>) -> Clients {
        ConnectedClients { connections, unknown: Vec::new() }.into()
    }

    #[test]
    fn connections_to_several_brokers_are_one_client() {
        let clients =
            complete(vec![producer("web", 0, 600), producer("batch", 0, 300), producer("web", 1, 3)]);

        let web = clients.listed[1].to_json();
        assert_eq!(
            [&web["ageMs"], &web["idleMs"], &web["bytesIn"], &web["topics"][0]["bytesWritten"]],
            [600_000, 3000, 200, 20]
        );
        assert_eq!(web["overflowBytes"], 8);
        assert_eq!(
            clients.describe_use("orders").unwrap(),
            "used by 2 connected clients: User:shop at 192.0.2.7 (client id web, wrote 3s ago), \
             User:shop at 192.0.2.7 (client id batch, wrote 5m ago)"
        );
        assert_eq!(clients.describe_use("invoices"), None);
    }

    #[test]
    fn an_incomplete_list_never_means_unused() {
        let silent = Clients { unknown: vec!["broker 2: fenced".to_owned()], ..complete(Vec::new()) };
        assert_eq!(silent.describe_use("orders").unwrap(), "the clients are unknown (broker 2: fenced)");

        let busy = complete(vec![ClientConnection { has_more_topics: true, ..producer("web", 0, 1) }]);
        assert!(busy.describe_use("invoices").unwrap().contains("1 client with too many topics"));
    }

    #[test]
    fn a_dead_letter_queue_is_used_without_any_client() {
        let queue_users = [("dlq.workers".to_owned(), ["workers".to_owned()].into())].into();
        let clients = Clients { queue_users, ..complete(Vec::new()) };

        assert!(clients.is_used("dlq.workers") && !clients.is_used("dlq.other"));
        assert_eq!(
            clients.describe_use("dlq.workers").unwrap(),
            "used as the dead-letter queue of 1 share group: workers"
        );
    }

    #[test]
    fn a_sentence_is_short_and_printable() {
        let connections =
            (0..50).map(|index| producer(&format!("{index}\x1b[2J\n{}", "é".repeat(9000)), 0, 1));

        let text = complete(connections.collect()).describe_use("orders").unwrap();

        assert!(text.ends_with("and 45 more") && text.chars().count() < 800, "{text}");
        assert!(!text.contains(char::is_control));
    }
}
