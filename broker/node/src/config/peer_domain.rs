//! The DNS domain outside of which a node connects to no other node.

use image::BrokerRegistration;

/// `ottla.peer.domain`. The metadata log records the address of every node, so a copy of a cluster's volumes starts with
/// those of the original.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerDomain(String);

impl PeerDomain {
    /// The empty text allows every host.
    pub fn new(domain: &str) -> Self {
        Self(domain.trim_matches('.').to_ascii_lowercase())
    }

    /// Whether a broker has registered in this domain. Until it has, all its addresses are those of the original's broker,
    /// and no client may be sent there.
    pub(crate) fn has_broker(&self, broker: &BrokerRegistration) -> bool {
        self.0.is_empty() || broker.listeners.iter().any(|endpoint| self.contains(&endpoint.host))
    }

    /// Whether `host` is one label followed by the domain, and perhaps by the DNS search domain that completes it.
    pub fn contains(&self, host: &str) -> bool {
        let host = host.to_ascii_lowercase();
        let rest = host.split_once('.').and_then(|(_, parent)| parent.strip_prefix(self.0.as_str()));
        self.0.is_empty() || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_hosts_of_the_domain_are_peers() {
        let domain = PeerDomain::new("c-pods.copy.svc");
        for host in ["c-0.c-pods.copy.svc", "C-0.C-pods.copy.svc.cluster.local"] {
            assert!(domain.contains(host), "{host}");
        }
        for host in ["c-0.c-pods.shop.svc", "c-0.abc-pods.copy.svc", "c-0.c-pods.copy.svc2", "10.0.0.1", ""] {
            assert!(!domain.contains(host) && PeerDomain::default().contains(host), "{host}");
        }
    }
}
