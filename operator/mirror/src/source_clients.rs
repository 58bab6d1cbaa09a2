//! Lists the clients that use a link's topics on its source, for the check before a promotion.
//!
//! The list is only information: it is neither a problem nor a warning, and nothing waits for it.

use std::collections::BTreeMap;
use std::time::Duration;

use api::mirror_worker::{SourceClient, SourceClients};
use client::{ClientConnection, ClientFilter, ConnectedClients};
use env::Env;
use security::acl::Operation;

use crate::link::{Link, Session};

const INTERVAL: Duration = Duration::from_secs(10);
const LISTING_LIMIT: Duration = Duration::from_secs(5);
/// Limits on the number of clients and the length of their names. They bound the report, which is
/// stored every few seconds.
const CLIENTS_MAX: usize = 20;
const NAME_BYTES_MAX: usize = 200;

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    if !link.keeps_offsets() {
        return;
    }

    loop {
        let topics: Vec<String> = session.routes().await.keys().cloned().collect();
        let clients = if topics.is_empty() { None } else { Some(list(link, topics).await) };
        link.monitor.lock().base.source_clients = clients;
        link.env().sleep(INTERVAL).await;
    }
}

async fn list<E: Env>(link: &Link<E>, topics: Vec<String>) -> SourceClients {
    let listed_at_ms = link.env().wall_clock().0;

    // The permission is checked first, because brokers log every denied request but not this check.
    if link.source.may_on_cluster(Operation::Describe).await == Ok(false) {
        let cause = "the link's user lacks the permission Describe on the source cluster".to_owned();
        return SourceClients { listed_at_ms, unknown: vec![cause], ..SourceClients::default() };
    }

    let filter = ClientFilter { topics: Some(topics), principal: None };
    let ConnectedClients { mut connections, mut unknown } =
        link.source.describe_clients(&filter, LISTING_LIMIT).await;
    let own_id = &link.source.config().connection.client_id;
    connections.retain(|connection| connection.client_id.as_ref() != Some(own_id));
    if connections.iter().any(|connection| connection.has_more_topics && connection.topics.is_empty()) {
        unknown.push("a client has too many topics to list".to_owned());
    }

    let mut clients = merge(&connections);
    let count = clients.len();
    clients.sort_by_key(|client| (client.since_write_ms.unwrap_or(u64::MAX), client.since_read_ms));
    clients.truncate(CLIENTS_MAX);
    SourceClients { listed_at_ms, clients, count, unknown }
}

/// One client for each principal, host and client id, with its most recent use of any topic.
fn merge(connections: &[ClientConnection]) -> Vec<SourceClient> {
    let bounded = |name: &str| name[..name.floor_char_boundary(NAME_BYTES_MAX)].to_owned();
    let most_recent = |known: Option<u64>, since: Option<Duration>| {
        known.into_iter().chain(since.map(|since| since.as_millis() as u64)).min()
    };

    let mut clients = BTreeMap::new();
    for ClientConnection { principal, host, client_id, topics, .. } in connections {
        for usage in topics.values() {
            let client = clients.entry((principal, host, client_id)).or_insert_with(|| SourceClient {
                principal: bounded(principal),
                host: bounded(host),
                client_id: client_id.as_deref().map(bounded),
                ..SourceClient::default()
            });
            client.since_write_ms = most_recent(client.since_write_ms, usage.since_write);
            client.since_read_ms = most_recent(client.since_read_ms, usage.since_read);
        }
    }
    clients.into_values().collect()
}
