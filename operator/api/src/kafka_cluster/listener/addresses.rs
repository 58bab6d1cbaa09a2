//! The hosts and ports that follow from a listener's spec alone.

use std::net::IpAddr;

use super::{Listener, ListenerEndpoint, ListenerType, RouteKind};
use crate::kafka_cluster::rules::is_label;

/// The default port of a proxy that routes by the TLS server name.
const TLS_PORT: u16 = 443;

/// Replaces `{nodeId}` and `{nodePodName}`.
pub fn expand_placeholders(template: &str, node_id: i32, pod_name: &str) -> String {
    template.replace("{nodeId}", &node_id.to_string()).replace("{nodePodName}", pod_name)
}

/// A DNS name or IP address in its canonical form; `None` if the text is neither, or clients cannot connect to it.
pub fn canonical_host(text: &str) -> Option<String> {
    if let Ok(address) = text.parse::<IpAddr>() {
        return (!address.is_unspecified()).then(|| address.to_string());
    }
    let name = text.strip_suffix('.').unwrap_or(text).to_ascii_lowercase();
    // Resolvers take a name whose last label is a number for an IPv4 address.
    let is_numeric =
        name.rsplit('.').next().is_some_and(|last| last.bytes().all(|byte| byte.is_ascii_digit()));
    let is_name = name.len() <= 253 && name.split('.').all(|label| label.len() <= 63 && is_label(label));
    (is_name && !is_numeric).then_some(name)
}

impl Listener {
    /// The entry of `brokers` for this node.
    pub fn broker(&self, node_id: i32) -> Option<&ListenerEndpoint> {
        self.brokers.iter().find(|broker| broker.node_id == node_id).map(|broker| &broker.endpoint)
    }

    /// Whether all brokers are behind one load balancer.
    pub fn is_shared(&self) -> bool {
        self.service.as_ref().is_some_and(|service| service.shared == Some(true))
    }

    /// The kind of the routes of a `gateway` listener.
    pub fn route_kind(&self) -> Option<RouteKind> {
        self.gateway.as_ref().map(|gateway| gateway.route_kind)
    }

    /// Whether a proxy finds the broker by the TLS server name.
    pub fn is_routed_by_name(&self) -> bool {
        matches!(self.kind, ListenerType::Ingress | ListenerType::Route)
            || self.route_kind() == Some(RouteKind::Tls)
    }

    /// Whether a load balancer or a proxy finds the broker by the port.
    pub fn is_routed_by_port(&self) -> bool {
        self.is_shared() || self.route_kind() == Some(RouteKind::Tcp)
    }

    /// The host that the spec gives a broker.
    pub fn given_host(&self, node_id: i32, pod_name: &str) -> Option<String> {
        let template =
            || Some(expand_placeholders(self.advertised.as_ref()?.host.as_ref()?, node_id, pod_name));
        let host = self.broker(node_id).and_then(|broker| broker.host.clone()).or_else(template)?;
        Some(canonical_host(&host).unwrap_or(host))
    }

    /// The port that the spec gives a broker.
    pub fn given_port(&self, node_id: i32) -> Option<u16> {
        self.broker(node_id).and_then(|broker| broker.port).or_else(|| {
            let advertised = self.advertised.as_ref()?;
            advertised.port.or_else(|| plus(advertised.base_port?, node_id))
        })
    }

    /// The node port that the spec gives a broker.
    pub fn given_node_port(&self, node_id: i32) -> Option<u16> {
        let own = self.broker(node_id).and_then(|broker| broker.node_port);
        own.or_else(|| plus(self.service.as_ref()?.base_node_port?, node_id))
    }

    /// The advertised port of a broker, unless the type is `nodeport`.
    pub fn broker_port(&self, node_id: i32) -> u16 {
        self.given_port(node_id).unwrap_or(if self.is_routed_by_name() { TLS_PORT } else { self.port })
    }

    /// The bootstrap host that the spec gives.
    pub fn given_bootstrap_host(&self) -> Option<String> {
        let host = self.bootstrap.as_ref()?.host.as_ref()?;
        Some(canonical_host(host).unwrap_or_else(|| host.clone()))
    }

    /// The port of the bootstrap address, unless the type is `nodeport`.
    pub fn bootstrap_port(&self) -> u16 {
        self.bootstrap.as_ref().and_then(|bootstrap| bootstrap.port).unwrap_or_else(|| {
            let of_proxy =
                self.advertised.as_ref().and_then(|advertised| advertised.port).unwrap_or(TLS_PORT);
            if self.is_routed_by_name() { of_proxy } else { self.port }
        })
    }

    /// How well the listener suits clients inside the Kubernetes cluster; 0 is best.
    pub fn distance(&self) -> u8 {
        let is_redirected = |endpoint: &ListenerEndpoint| endpoint.host.is_some() || endpoint.port.is_some();
        let is_redirected = self.endpoints().any(is_redirected)
            || self
                .advertised
                .as_ref()
                .is_some_and(|it| it.host.is_some() || it.port.or(it.base_port).is_some());
        match self.kind {
            ListenerType::Internal if !is_redirected => 0,
            ListenerType::ClusterIp if !is_redirected => 1,
            _ => 2,
        }
    }

    /// `bootstrap` and the entries of `brokers`.
    pub fn endpoints(&self) -> impl Iterator<Item = &ListenerEndpoint> {
        self.bootstrap.iter().chain(self.brokers.iter().map(|broker| &broker.endpoint))
    }
}

fn plus(base: u16, node_id: i32) -> Option<u16> {
    base.checked_add(u16::try_from(node_id).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_dns_names_and_usable_addresses_are_hosts() {
        for (text, host) in
            [("LB-1.Example.com.", "lb-1.example.com"), ("2001:DB8:0::1", "2001:db8::1"), ("a", "a")]
        {
            assert_eq!(canonical_host(text).as_deref(), Some(host));
        }
        let long = "a".repeat(64);
        for text in [
            "", ".", "a..b", "-a", "a b", "a,B://c", "a\nb=c", "a:1", "[::1]", "0.0.0.0", "::", "1.2.3",
            &long,
        ] {
            assert_eq!(canonical_host(text), None, "{text}");
        }
    }
}
