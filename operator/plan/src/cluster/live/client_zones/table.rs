//! Derives the subnets of each zone from the Nodes.
//!
//! A Node's `podCIDRs` are in its zone. Where pods take their addresses from the Node's own subnet, as on EKS, Kubernetes
//! does not know that subnet. So each Node's address is widened to the largest prefix that has the Nodes of only one zone.
//! The same Nodes give the same text, in any order.

use std::net::IpAddr;

use k8s_openapi::api::core::v1::Node;
use model::Subnet;
use model::zones::ClientZones;

/// The longest config value that the metadata log holds.
const TEXT_BYTES_MAX: usize = i16::MAX as usize;
/// No address is widened beyond the usual size of a whole VPC.
const IPV4_PREFIX_BITS_MIN: u32 = 16;
const IPV6_PREFIX_BITS_MIN: u32 = 56;

/// What a Node shows of its zone's addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeNetwork {
    zone: String,
    addresses: Vec<IpAddr>,
    /// Each `podCIDR`, with an address in it.
    pod_subnets: Vec<(IpAddr, Subnet)>,
}

impl NodeNetwork {
    /// `None` if the Node has no value for the label that names its zone.
    pub fn from_node(node: &Node, label: &str) -> Option<Self> {
        let zone = node.metadata.labels.as_ref()?.get(label).filter(|zone| !zone.is_empty())?;

        let addresses = node.status.iter().flat_map(|status| status.addresses.iter().flatten());
        let internal = addresses.filter(|address| address.type_ == "InternalIP");
        let cidrs = node.spec.iter().flat_map(|spec| spec.pod_cidrs.iter().flatten());
        let parse_cidr = |cidr: &String| Some((cidr.split_once('/')?.0.parse().ok()?, cidr.parse().ok()?));

        Some(Self {
            zone: zone.clone(),
            addresses: internal.filter_map(|address| address.address.parse().ok()).collect(),
            pod_subnets: cidrs.filter_map(parse_cidr).collect(),
        })
    }
}

/// The value of the config; `None` if it would be too long. The `declared` subnets replace all that they cover.
pub(super) fn derive(nodes: &[NodeNetwork], declared: &ClientZones) -> Option<String> {
    let mut addresses = Vec::new();
    let mut pod_addresses = Vec::new();
    let mut pod_subnets = Vec::new();
    for node in nodes {
        let zone = node.zone.as_str();
        addresses.extend(node.addresses.iter().map(|address| (*address, zone)));
        pod_addresses.extend(node.pod_subnets.iter().map(|(address, _)| (*address, zone)));
        pod_subnets.extend(node.pod_subnets.iter().map(|(_, subnet)| (*subnet, zone)));
    }
    pod_subnets.sort_unstable();

    let exact = [widened(addresses.clone()), pod_subnets].concat();
    // In a large cluster, neighbouring podCIDRs of one zone are merged too.
    let merged = || widened([addresses, pod_addresses].concat());
    text(exact, declared).or_else(|| text(merged(), declared))
}

fn text(derived: Vec<(Subnet, &str)>, declared: &ClientZones) -> Option<String> {
    let mut table = declared.clone();
    for (subnet, zone) in derived {
        if !declared.entries().any(|(given, _)| given.covers(subnet)) {
            table.insert(subnet, zone);
        }
    }

    let text = table.to_string();
    (text.len() <= TEXT_BYTES_MAX).then_some(text)
}

/// The largest subnets around the addresses that have only one zone each.
fn widened(mut addresses: Vec<(IpAddr, &str)>) -> Vec<(Subnet, &str)> {
    addresses.sort_unstable();
    let (v4, v6) = addresses.split_at(addresses.partition_point(|(address, _)| address.is_ipv4()));

    let mut subnets = Vec::new();
    split_by_zone(v4, IPV4_PREFIX_BITS_MIN, &mut subnets);
    split_by_zone(v6, IPV6_PREFIX_BITS_MIN, &mut subnets);
    subnets
}

/// Adds each subnet of this size whose addresses are in one zone, and halves the others.
fn split_by_zone<'a>(sorted: &[(IpAddr, &'a str)], prefix_bits: u32, subnets: &mut Vec<(Subnet, &'a str)>) {
    let around = |address| Subnet::around(address, prefix_bits);

    for neighbours in sorted.chunk_by(|one, next| around(one.0) == around(next.0)) {
        let (address, zone) = neighbours[0];
        // One address in two zones cannot be halved, and is left out.
        let Some(subnet) = around(address) else { continue };

        if neighbours.iter().all(|(_, other)| *other == zone) {
            subnets.push((subnet, zone));
        } else {
            split_by_zone(neighbours, prefix_bits + 1, subnets);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn node(zone: &str, address: &str, cidrs: &[&str]) -> NodeNetwork {
        let addresses = json!([{"type": "InternalIP", "address": address}, {"type": "ExternalIP", "address": "192.0.2.1"}]);
        let node = json!({"metadata": {"labels": {"zone": zone}}, "spec": {"podCIDRs": cidrs}, "status": {"addresses": addresses}});
        NodeNetwork::from_node(&serde_json::from_value(node).unwrap(), "zone").unwrap()
    }

    fn table(nodes: &[NodeNetwork], declared: &str) -> Option<String> {
        derive(nodes, &declared.parse().unwrap())
    }

    #[test]
    fn an_address_is_widened_until_it_meets_another_zone() {
        let mut nodes = vec![
            node("a", "10.0.3.7", &[]),
            node("b", "10.0.40.1", &[]),
            node("c", "10.0.70.9", &[]),
            node("c", "10.1.0.1", &[]),
            node("a", "2001:db8:0:1::5", &[]),
        ];
        let expected = "a=10.0.0.0/19,2001:db8::/56;b=10.0.32.0/19;c=10.0.64.0/18,10.1.0.0/16";
        assert_eq!(table(&nodes, "").unwrap(), expected);

        nodes.push(node("a", "10.0.9.9", &[]));
        nodes.reverse();
        assert_eq!(table(&nodes, "").unwrap(), expected, "another Node in a known subnet changes nothing");
    }

    #[test]
    fn an_address_in_two_zones_has_none() {
        let nodes = [node("a", "10.0.0.1", &["10.4.0.0/24"]), node("b", "10.0.0.1", &["10.4.1.0/24"])];
        assert_eq!(table(&nodes, "").unwrap(), "a=10.4.0.0/24;b=10.4.1.0/24");
    }

    #[test]
    fn a_declared_subnet_wins_over_narrower_and_wider_ones() {
        let nodes = [node("a", "10.0.0.1", &["10.4.0.0/24"])];
        assert_eq!(
            table(&nodes, "b=10.4.0.0/16,10.0.8.0/24").unwrap(),
            "a=10.0.0.0/16;b=10.0.8.0/24,10.4.0.0/16"
        );
    }

    #[test]
    fn a_table_that_is_too_long_is_merged_if_the_zones_allow_it() {
        let nodes = |zone: fn(usize) -> usize| {
            let cidr = |index: usize| format!("10.{}.{}.0/24", index / 256, index % 256);
            Vec::from_iter((0..3072).map(|index| node(["a", "b", "c"][zone(index)], "", &[&cidr(index)])))
        };

        let merged: ClientZones = table(&nodes(|index| index / 1024), "").unwrap().parse().unwrap();
        assert_eq!(merged.entries().count(), 12);

        let interleaved = nodes(|index| index % 3);
        assert_eq!(table(&interleaved, ""), None);
        assert_eq!(table(&interleaved, "a=10.0.0.0/8").unwrap(), "a=10.0.0.0/8");
    }
}
