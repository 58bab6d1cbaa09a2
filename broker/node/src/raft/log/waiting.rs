//! Logs what a node waits for while the metadata quorum has no leader that it can reach.

use std::time::Duration;

use env::Env;
use model::{ErrorCode, NodeId};

use super::MetadataLog;
use super::peers::PeerResult;
use crate::config::ControllerAddress;

/// How long a node is without a leader before the first warning: longer than an ordinary election.
const FIRST_WARNING_AFTER: Duration = Duration::from_secs(4);
/// The pause between warnings doubles up to this.
const WARNING_INTERVAL_MAX: Duration = Duration::from_secs(60);

impl<E: Env> MetadataLog<E> {
    /// Warns at a decreasing rate while this node has no leader, and logs the end of each wait that it warned of.
    pub(super) async fn report_waiting(&self) {
        let mut has_leader = self.has_leader.subscribe();
        while has_leader.wait_for(|has_leader| !has_leader).await.is_ok() {
            let since = self.env.now();
            let mut interval = FIRST_WARNING_AFTER;
            let mut has_warned = false;
            let waited_s = || self.env.now().saturating_since(since).as_secs();
            while env::timeout(&self.env, interval, has_leader.wait_for(|has_leader| *has_leader))
                .await
                .is_none()
            {
                self.warn_of_waiting(waited_s());
                interval = (interval * 2).min(WARNING_INTERVAL_MAX);
                has_warned = true;
            }

            if has_warned {
                let leader = self.leader.borrow().node.map(|leader| leader.0);
                tracing::info!(leader, waited_s = waited_s(), "the metadata quorum has a leader");
            }
        }
    }

    fn warn_of_waiting(&self, waited_s: u64) {
        let (own, epoch, mut nodes) = {
            let quorum = &self.state.lock().quorum;
            let voters: Vec<NodeId> = quorum.voters().iter().map(|voter| voter.key.id).collect();
            (quorum.replica().id, quorum.election().epoch, voters)
        };

        // A broker may have been given the leader's address before it has read the voter set.
        let leader = self.leader.borrow().node;
        if let Some(leader) = leader.filter(|leader| !nodes.contains(leader)) {
            nodes.push(leader);
        }

        let voters = nodes.into_iter().map(|node| {
            if node == own {
                format!("{node} (this node)")
            } else {
                format!("{node} at {}", self.describe_peer(node, self.address_of(node)))
            }
        });

        let servers = self.peers.bootstrap_servers().into_iter();
        let servers = servers.map(|(server, address)| self.describe_peer(server, Some(address)));
        tracing::warn!(
            waited_s,
            epoch = epoch.0,
            voters = list(voters, "not known yet"),
            bootstrap_servers = list(servers, "none"),
            "waiting for a leader of the metadata quorum; start a majority of the voters, and check that \
             controller.quorum.bootstrap.servers (or controller.quorum.voters) lists their current addresses"
        );
    }

    fn describe_peer(&self, node: NodeId, address: Option<ControllerAddress>) -> String {
        let address = address.map_or_else(|| "an unknown address".to_owned(), |address| address.to_string());
        format!("{address} ({})", describe(self.peers.last_outcome(node)))
    }
}

/// What the last request to a controller says about it.
fn describe(outcome: Option<PeerResult>) -> String {
    let Some(outcome) = outcome else { return "no response yet".to_owned() };
    let code = outcome.as_ref().map_or_else(client::ClientError::code, |code| Some(*code));
    match (code, outcome) {
        (Some(ErrorCode::InconsistentClusterId), _) => "belongs to another cluster".to_owned(),
        (Some(ErrorCode::InvalidVoterKey), _) => "has another node ID or directory ID".to_owned(),
        (_, Ok(_)) => "reachable".to_owned(),
        (_, Err(error)) => error.to_string(),
    }
}

fn list(items: impl Iterator<Item = String>, if_empty: &str) -> String {
    let items: Vec<String> = items.collect();
    if items.is_empty() { if_empty.to_owned() } else { items.join(", ") }
}
