//! DescribeClients and DescribeSession: who is connected to this broker, and as whom the caller is.
//!
//! A page of clients has a bounded size, and names no topic that the caller may not describe.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::MetadataImage;
use model::{Instant, Uuid};
use security::acl::{Operation, ResourceType};
use wire::describe_clients_response::{ClientConnection, ClientTopic};
use wire::{
    DescribeClientsRequest, DescribeClientsResponse, DescribeSessionRequest, DescribeSessionResponse,
};

use super::Call;
use super::authorization::Access;
use crate::network::{Peer, TopicUse};
use crate::replicas::{ReplicaManager, TopicKey};

/// A page ends once it has this many connections and topics together.
const PAGE_ENTRY_COUNT_MAX: usize = 2000;
/// The value of a time that does not exist.
const NEVER: i64 = -1;

/// One DescribeClients request.
struct Listing<'a, E: Env> {
    replicas: &'a ReplicaManager<E>,
    call: &'a Call<E>,
    access: Option<Access>,
    image: Arc<MetadataImage>,
    principal: Option<&'a str>,
    /// The ids of the filter's topics that exist.
    topic_ids: Option<BTreeSet<Uuid>>,
    now: Instant,
}

pub(crate) async fn describe<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    call: Call<E>,
    request: DescribeClientsRequest,
) -> DescribeClientsResponse {
    let image = call.image();
    let ids = |names: &Vec<String>| names.iter().filter_map(|name| Some(image.topic(name)?.id)).collect();
    let listing = Listing {
        replicas: &replicas,
        call: &call,
        access: call.access(),
        principal: request.principal.as_deref(),
        topic_ids: request.topics.as_ref().map(ids),
        image,
        now: call.node().env.now(),
    };

    let connection_count_max = request.limit.max(1) as usize;
    let mut response = DescribeClientsResponse::default();
    let mut entry_count = 0;
    let mut last_id = request.after_connection_id;
    while let Some((id, peer)) = call.peer.clients.after(last_id) {
        if response.connections.len() >= connection_count_max || entry_count >= PAGE_ENTRY_COUNT_MAX {
            response.next_after_connection_id = last_id;
            break;
        }

        last_id = id;
        if let Some(connection) = listing.connection(id, &peer) {
            entry_count += 1 + connection.topics.len();
            response.connections.push(connection);
        }
    }
    response
}

pub(crate) async fn describe_session<E: Env>(
    call: Call<E>,
    _: DescribeSessionRequest,
) -> DescribeSessionResponse {
    let identity = call.peer.activity.lock().identity.clone();
    let mechanism = identity.as_ref().and_then(|identity| identity.mechanism);
    let expires_at = identity.as_ref().and_then(|identity| identity.expires_at);
    let authorizer = call.node().config.security.authorizer.as_ref();

    DescribeSessionResponse {
        principal: call.requester.principal().to_string(),
        groups: call.requester.groups().names(),
        host: call.requester.address().to_string(),
        listener: call.peer.listener.name.clone(),
        security_protocol: call.peer.listener.security_protocol.name().to_owned(),
        sasl_mechanism: mechanism.map(|mechanism| mechanism.name().to_owned()),
        delegation_token_id: call.requester.token_id().map(str::to_owned),
        lifetime_ms: expires_at.map_or(NEVER, |end| millis(end.saturating_since(call.node().env.now()))),
        has_authorizer: call.has_authorizer(),
        is_super_user: call.has_authorizer() && call.access().is_none(),
        acl_enforcement: authorizer.map_or(0, |config| config.enforcement() as i8),
        ..Default::default()
    }
}

impl<E: Env> Listing<'_, E> {
    /// The description of a connection, unless it is another broker's or the filters leave it out.
    fn connection(&self, id: i64, peer: &Peer) -> Option<ClientConnection> {
        let activity = peer.activity.lock();
        let requester = &activity.identity.as_ref()?.requester;
        if self.principal.is_some_and(|principal| principal != requester.principal().as_str()) {
            return None;
        }
        if self.call.is_other_broker(peer, requester, activity.client_id.as_deref().unwrap_or_default()) {
            return None;
        }

        let mut topics = activity.topics().clone();
        if let Some(ids) = &self.topic_ids {
            topics.retain(|id, _| ids.contains(id));
            if topics.is_empty() && !activity.has_unlisted_topics {
                return None;
            }
        }

        let (software_name, software_version) = activity.software.clone().unzip();
        let connection = ClientConnection {
            connection_id: id,
            principal: requester.principal().to_string(),
            host: requester.address().to_string(),
            port: peer.address.port().into(),
            listener: peer.listener.name.clone(),
            client_id: activity.client_id.clone(),
            software_name,
            software_version,
            age_ms: self.millis_since(activity.opened),
            idle_ms: self.millis_since(activity.last_request),
            bytes_in: activity.request_bytes as i64,
            bytes_out: activity.response_bytes as i64,
            throttled_ms: millis(activity.throttled),
            has_more_topics: activity.has_unlisted_topics,
            topics: Vec::new(),
            overflow_bytes: peer.pace.lock().overflow_bytes as i64,
        };
        let fetch_session_id = activity.fetch_session_id;
        drop(activity);

        self.add_idle_reads(&mut topics, fetch_session_id);
        let mut topics: Vec<_> = topics.iter().filter_map(|(id, used)| self.topic(*id, used)).collect();
        topics.sort_by(|one, other| one.name.cmp(&other.name));
        Some(ClientConnection { topics, ..connection })
    }

    /// A fetch in a session is also for the session's idle topics, although it neither names nor reads them.
    fn add_idle_reads(&self, topics: &mut BTreeMap<Uuid, TopicUse>, session_id: i32) {
        let Some((keys, last_fetch)) = self.replicas.fetch_sessions.describe(session_id) else { return };
        for key in keys {
            let id = match key {
                TopicKey::Id(id) => Some(id),
                TopicKey::Name(name) => self.image.topic(&name).map(|topic| topic.id),
            };
            if let Some(last_read) = id.and_then(|id| topics.get_mut(&id)?.last_read.as_mut()) {
                *last_read = last_fetch.max(*last_read);
            }
        }
    }

    /// `None` if the topic has been deleted, or is hidden from the caller.
    fn topic(&self, id: Uuid, used: &TopicUse) -> Option<ClientTopic> {
        let name = &self.image.topic_by_id(id)?.name;
        if self
            .access
            .as_ref()
            .is_some_and(|access| !access.reveals(Operation::Describe, ResourceType::Topic, name))
        {
            return None;
        }

        Some(ClientTopic {
            name: name.to_string(),
            bytes_written: used.written_bytes as i64,
            bytes_read: used.read_bytes as i64,
            since_write_ms: used.last_write.map_or(NEVER, |time| self.millis_since(time)),
            since_read_ms: used.last_read.map_or(NEVER, |time| self.millis_since(time)),
        })
    }

    fn millis_since(&self, time: Instant) -> i64 {
        millis(self.now.saturating_since(time))
    }
}

fn millis(time: Duration) -> i64 {
    i64::try_from(time.as_millis()).unwrap_or(i64::MAX)
}
