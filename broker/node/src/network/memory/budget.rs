//! Which memory budget a request uses. That is decided from its first bytes, before the rest is read.
//!
//! A request may wait for other requests while it holds memory: a transactional Produce for its verification, that for
//! the followers' fetches, and those for an ISR change, which waits for the quorum. No request shares a budget with one
//! that it can wait for, or a full budget would be a deadlock.

use wire::ApiKey;

use crate::config::ListenerRole;
use crate::network::PeerKind;

/// The first AddPartitionsToTxn that brokers send.
const VERIFICATION_VERSION: i16 = 4;
/// Where the text of the client id begins in a frame.
const CLIENT_ID_POSITION: usize = 10;
/// How the client ids of Ottla's and Apache Kafka's brokers begin.
const BROKER_CLIENT_ID_PREFIX: &[u8] = b"broker-";

/// A group of requests that share memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Budget {
    Clients,
    /// Connections that have not logged in.
    Logins,
    /// The requests of followers and of the quorum, which need no other request to complete.
    Replication,
    /// Transaction markers and verification, and the state of share groups.
    Transactions,
    /// The other requests of nodes to a controller, including those that they forward.
    Controller,
    /// Like `Replication`, from a connection that looks like a node's but has made no node request yet. A client can
    /// look like that too, so it gets none of the memory of known nodes.
    NewReplicas,
    /// The same for `Transactions` and `Controller`.
    NewNodes,
}

impl Budget {
    /// In the order of declaration.
    pub(super) const ALL: [Self; 7] = [
        Self::Clients,
        Self::Logins,
        Self::Replication,
        Self::Transactions,
        Self::Controller,
        Self::NewReplicas,
        Self::NewNodes,
    ];

    /// The budget of a frame that starts with these bytes, on a connection that has authenticated. `may_be_node` is told
    /// whether the frame has a broker's client id.
    pub(crate) fn for_frame(
        frame: &[u8],
        listener: ListenerRole,
        kind: impl FnOnce() -> PeerKind,
        may_be_node: impl FnOnce(bool) -> bool,
    ) -> Self {
        mistakes::inject!(FollowersQueueBehindProducers if listener == ListenerRole::Broker => return Self::Clients);
        let Some(for_node) = Self::for_node(frame, listener) else { return Self::Clients };
        let has_broker_id =
            frame.get(CLIENT_ID_POSITION..).is_some_and(|id| id.starts_with(BROKER_CLIENT_ID_PREFIX));
        match kind() {
            PeerKind::Node => for_node,
            PeerKind::Unknown if may_be_node(has_broker_id) => match for_node {
                Self::Replication => Self::NewReplicas,
                _ => Self::NewNodes,
            },
            PeerKind::Unknown | PeerKind::Consumer => Self::Clients,
        }
    }

    /// The budget if a node has sent the frame; `None` for a request that nodes do not send.
    fn for_node(frame: &[u8], listener: ListenerRole) -> Option<Self> {
        use ApiKey::*;
        let [key_high, key_low, version_high, version_low] = *frame.first_chunk()?;
        let version = i16::from_be_bytes([version_high, version_low]);
        match (listener, ApiKey::from_i16(i16::from_be_bytes([key_high, key_low]))) {
            (ListenerRole::Broker, Some(Fetch | OffsetForLeaderEpoch | ListOffsets | LoadPack)) => {
                Some(Self::Replication)
            }
            (
                ListenerRole::Broker,
                Some(
                    WriteTxnMarkers
                    | InitializeShareGroupState
                    | ReadShareGroupState
                    | WriteShareGroupState
                    | DeleteShareGroupState
                    | ReadShareGroupStateSummary,
                ),
            ) => Some(Self::Transactions),
            (ListenerRole::Broker, Some(AddPartitionsToTxn)) if version >= VERIFICATION_VERSION => {
                Some(Self::Transactions)
            }
            (ListenerRole::Broker, _) => None,
            (_, Some(Fetch | FetchSnapshot | Vote | BeginQuorumEpoch | EndQuorumEpoch)) => {
                Some(Self::Replication)
            }
            (ListenerRole::Controller, _) => Some(Self::Controller),
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Clients => "clients",
            Self::Logins => "logins",
            Self::Replication => "replication",
            Self::Transactions => "transactions",
            Self::Controller => "controller",
            Self::NewReplicas => "new_replicas",
            Self::NewNodes => "new_nodes",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn budget(key: ApiKey, version: i16, client_id: &str, listener: ListenerRole, kind: PeerKind) -> Budget {
        let frame =
            [&key.key().to_be_bytes()[..], &version.to_be_bytes(), &[0; 6], client_id.as_bytes()].concat();
        let is_for_nodes = listener == ListenerRole::Controller;
        Budget::for_frame(&frame, listener, || kind, |has_broker_id| has_broker_id || is_for_nodes)
    }

    #[test]
    fn only_requests_between_nodes_leave_the_budget_of_clients() {
        use ListenerRole::{Broker, Controller};
        use PeerKind::{Consumer, Node, Unknown};
        for (key, version, client_id, listener, kind, expected) in [
            (ApiKey::Fetch, 17, "any", Broker, Node, Budget::Replication),
            (ApiKey::Fetch, 17, "broker-2-fetcher-0", Broker, Unknown, Budget::NewReplicas),
            (ApiKey::Fetch, 17, "broker-2-fetcher-0", Broker, Consumer, Budget::Clients),
            (ApiKey::Fetch, 17, "any", Broker, Unknown, Budget::Clients),
            (ApiKey::Produce, 9, "broker-2", Broker, Node, Budget::Clients),
            (ApiKey::WriteTxnMarkers, 1, "any", Broker, Node, Budget::Transactions),
            (ApiKey::WriteTxnMarkers, 1, "broker-2", Broker, Unknown, Budget::NewNodes),
            (ApiKey::AddPartitionsToTxn, 4, "any", Broker, Node, Budget::Transactions),
            (ApiKey::AddPartitionsToTxn, 3, "any", Broker, Node, Budget::Clients),
            (ApiKey::Vote, 1, "any", Controller, Node, Budget::Replication),
            (ApiKey::Envelope, 0, "any", Controller, Node, Budget::Controller),
            (ApiKey::CreateTopics, 7, "any", Controller, Unknown, Budget::NewNodes),
        ] {
            assert_eq!(budget(key, version, client_id, listener, kind), expected, "{key} from {kind:?}");
        }

        assert!(Budget::ALL.iter().enumerate().all(|(index, budget)| *budget as usize == index));
    }
}
