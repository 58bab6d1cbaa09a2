//! The clients that are connected to the brokers, through Ottla's own API DescribeClients.
//!
//! Whatever keeps the list from being complete is returned with it, so that no caller takes a failure for "no clients".
//! Principals, client ids and software names are text that the clients have chosen.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use futures::future::join_all;
use model::{ErrorCode, NodeId};
use wire::{DescribeClientsRequest, DescribeClientsResponse, describe_clients_response as response};

use super::optional_duration;
use crate::client::Route;
use crate::{Client, ClientError};

/// The most connections and topics of connections that are read from one broker.
const ENTRIES_MAX: usize = 100_000;

/// Which connections to list.
#[derive(Clone, Debug, Default)]
pub struct ClientFilter {
    /// Only those that have written or read one of these topics. Their other topics are left out.
    pub topics: Option<Vec<String>>,
    /// Only those of this principal, such as `User:alice`.
    pub principal: Option<String>,
}

/// The connections of a cluster's clients.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConnectedClients {
    /// Those that the brokers have listed.
    pub connections: Vec<ClientConnection>,
    /// Why there may be others; empty if the list is complete.
    pub unknown: Vec<String>,
}

/// One authenticated connection to one broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientConnection {
    /// The broker.
    pub broker: NodeId,
    /// Such as `User:alice`.
    pub principal: String,
    /// The client's address, as the broker sees it.
    pub host: String,
    /// The client's port.
    pub port: i32,
    /// The listener's name.
    pub listener: String,
    /// `None` if the client has sent none.
    pub client_id: Option<String>,
    /// The name and version of its library; `None` if it has sent none.
    pub software: Option<String>,
    /// The time since it connected.
    pub age: Duration,
    /// The time since its last request.
    pub idle: Duration,
    /// The bytes that the broker has received.
    pub bytes_in: i64,
    /// The bytes that the broker has sent.
    pub bytes_out: i64,
    /// How long quotas have delayed it in total.
    pub throttled: Duration,
    /// The bytes of its records that have bypassed the bucket transport, because it would have fallen behind.
    pub overflow_bytes: i64,
    /// The topics that it has written or read, and that the caller may describe.
    pub topics: BTreeMap<String, TopicUse>,
    /// Whether it has used more topics than the broker lists.
    pub has_more_topics: bool,
}

/// What a client has done with one topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TopicUse {
    /// The size of the records that it has produced.
    pub bytes_written: i64,
    /// The size of the records that it has fetched.
    pub bytes_read: i64,
    /// The time since it last produced; `None` if it never has.
    pub since_write: Option<Duration>,
    /// The time since it last fetched, with or without getting records; `None` if it never has.
    pub since_read: Option<Duration>,
}

impl<E: Env> Client<E> {
    /// Lists the connections of all registered brokers, within `limit`. Needs Describe on the cluster.
    pub async fn describe_clients(&self, filter: &ClientFilter, limit: Duration) -> ConnectedClients {
        let env = self.env();
        let deadline = env.now() + limit;
        let no_response = || format!("no response within {limit:?}");

        let cluster = env::timeout(env, limit, self.describe_cluster()).await;
        let cluster = match cluster.ok_or_else(no_response).and_then(|cluster| cluster.map_err(cause)) {
            Ok(cluster) => cluster,
            Err(cause) => {
                let unknown = vec![format!("cannot list the brokers: {cause}")];
                return ConnectedClients { connections: Vec::new(), unknown };
            }
        };

        let describe = |broker: NodeId, is_fenced: bool| async move {
            if is_fenced {
                return Err("fenced".to_owned());
            }
            let remaining = deadline.saturating_since(env.now());
            let described = env::timeout(env, remaining, self.describe_connections(broker, filter)).await;
            described.ok_or_else(no_response)?.map_err(cause)
        };
        let calls: Vec<_> =
            cluster.brokers.iter().map(|(broker, is_fenced)| describe(broker.id, *is_fenced)).collect();
        let outcomes = join_all(calls).await;

        let mut clients = ConnectedClients::default();
        let mut brokers_by_cause: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for ((broker, _), outcome) in cluster.brokers.iter().zip(outcomes) {
            match outcome {
                Ok(connections) => clients.connections.extend(connections),
                Err(cause) => brokers_by_cause.entry(cause).or_default().push(broker.id.to_string()),
            }
        }

        for (cause, brokers) in brokers_by_cause {
            let noun = if brokers.len() == 1 { "broker" } else { "brokers" };
            clients.unknown.push(format!("{noun} {}: {cause}", brokers.join(", ")));
        }
        clients
    }

    /// All pages of one broker.
    async fn describe_connections(
        &self,
        broker: NodeId,
        filter: &ClientFilter,
    ) -> Result<Vec<ClientConnection>, ClientError> {
        let mut request = DescribeClientsRequest {
            topics: filter.topics.clone(),
            principal: filter.principal.clone(),
            ..Default::default()
        };
        let check = |page: &DescribeClientsResponse| {
            ClientError::check(|| "its clients".to_owned(), page.error_code, page.error_message.as_deref())
        };

        let mut connections = Vec::new();
        let mut entry_count = 0;
        loop {
            let page = self.call(Route::Broker(broker), i16::MAX, |_| request.clone(), check).await?;
            entry_count += page.connections.iter().map(|listed| 1 + listed.topics.len()).sum::<usize>();
            if entry_count > ENTRIES_MAX {
                let message = format!(
                    "more than {ENTRIES_MAX} connections and topics of connections; select one topic or user"
                );
                return Err(ClientError::LimitReached(message));
            }

            connections.extend(page.connections.into_iter().map(|listed| connection(broker, listed)));
            if page.next_after_connection_id < 0 {
                return Ok(connections);
            }
            request.after_connection_id = page.next_after_connection_id;
        }
    }
}

/// Why a broker's clients are unknown.
fn cause(error: ClientError) -> String {
    match (&error, error.code()) {
        (ClientError::Unsupported { .. }, _) => "listing clients needs Ottla 0.4.0 or later".to_owned(),
        (_, Some(ErrorCode::ClusterAuthorizationFailed)) => {
            "listing clients needs the permission Describe on the cluster".to_owned()
        }
        (_, Some(ErrorCode::TopicAuthorizationFailed)) => {
            "listing a topic's clients needs the permission Describe on the topic".to_owned()
        }
        _ => error.to_string(),
    }
}

fn connection(broker: NodeId, listed: response::ClientConnection) -> ClientConnection {
    let topics = listed.topics.into_iter().map(|topic| {
        let usage = TopicUse {
            bytes_written: topic.bytes_written,
            bytes_read: topic.bytes_read,
            since_write: optional_duration(topic.since_write_ms),
            since_read: optional_duration(topic.since_read_ms),
        };
        (topic.name, usage)
    });
    let software = listed.software_name.map(|name| match listed.software_version {
        Some(version) => format!("{name} {version}"),
        None => name,
    });

    ClientConnection {
        broker,
        principal: listed.principal,
        host: listed.host,
        port: listed.port,
        listener: listed.listener,
        client_id: listed.client_id,
        software,
        age: optional_duration(listed.age_ms).unwrap_or_default(),
        idle: optional_duration(listed.idle_ms).unwrap_or_default(),
        bytes_in: listed.bytes_in,
        bytes_out: listed.bytes_out,
        throttled: optional_duration(listed.throttled_ms).unwrap_or_default(),
        overflow_bytes: listed.overflow_bytes,
        topics: topics.collect(),
        has_more_topics: listed.has_more_topics,
    }
}
