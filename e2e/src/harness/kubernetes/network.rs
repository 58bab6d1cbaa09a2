//! The network of an instance: a bridge on the host, a veth pair to every node, and routes to the nodes' pods.
//!
//! Every other address of the instance, such as a Service IP, is unreachable from the host. A connection to one would
//! otherwise take the default route and leave the machine.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use super::instance::{Slot, ipv6};
use crate::harness::process;

const LIMIT: Duration = Duration::from_secs(60);

/// Whether nothing on this machine uses the names or addresses of a slot.
pub fn is_free(slot: Slot) -> Result<bool> {
    Ok(!has_link(&slot.bridge())? && routes(slot)?.is_empty())
}

/// Creates the bridge with the host's address, and routes to the pods of all nodes. Fails if the bridge exists.
pub fn create(slot: Slot, nodes: u8) -> Result<()> {
    let bridge = slot.bridge();
    let mut lines = format!("link add {bridge} type bridge\n");
    lines += &format!("address add {}/24 dev {bridge}\nlink set {bridge} up\n", slot.host());
    // Narrower routes take precedence, so a stage can still route the Service range to a node.
    lines += &format!("route add unreachable {}/16\n", slot.network());
    for number in 1..=nodes {
        // The node is unreachable until its veth pair exists, but the bridge makes the route valid.
        lines += &format!("route add {}/24 via {} dev {bridge}\n", slot.pods(number), slot.node(number));
    }
    ip(Command::new("ip"), &lines)?;

    check_unreachable(slot.api_service().into())
}

/// Makes all IPv6 addresses of a dual-stack instance unreachable from the host. Only nodes and pods use them.
pub fn isolate_ipv6(slot: Slot) -> Result<()> {
    ip(Command::new("ip"), &format!("route replace unreachable {}/48\n", ipv6(slot.network())))?;
    check_unreachable(ipv6(slot.api_service()).into())
}

/// Gives a connected node its IPv6 address and routes. None of them leads to the host.
pub fn connect_ipv6(slot: Slot, number: u8, nodes: u8, holder: u32) -> Result<()> {
    let mut lines = format!("address add {}/64 dev eth0 nodad\n", ipv6(slot.node(number)));
    for other in (1..=nodes).filter(|other| *other != number) {
        lines += &format!("route add {}/64 via {}\n", ipv6(slot.pods(other)), ipv6(slot.node(other)));
    }
    ip(ip_in_node(holder), &lines)
}

/// Connects the node whose namespaces `holder` holds to the bridge, with `eth0` and routes to the other nodes' pods.
pub fn connect(slot: Slot, number: u8, nodes: u8, holder: u32) -> Result<()> {
    let veth = slot.veth(number);
    let lines = format!(
        "link add {veth} type veth peer name eth0 netns {holder}\nlink set {veth} master {} up\n",
        slot.bridge()
    );
    ip(Command::new("ip"), &lines)?;

    let mut lines = format!(
        "address add {}/24 dev eth0\nlink set lo up\nlink set eth0 up\nroute add default via {}\n",
        slot.node(number),
        slot.host()
    );
    for other in (1..=nodes).filter(|other| *other != number) {
        lines += &format!("route add {}/24 via {}\n", slot.pods(other), slot.node(other));
    }
    ip(ip_in_node(holder), &lines)
}

fn ip_in_node(holder: u32) -> Command {
    let mut command = Command::new("nsenter");
    command.args(["--net", "--target", &holder.to_string(), "ip"]);
    command
}

/// Sets a node's link up or down.
pub fn set_connected(slot: Slot, number: u8, connected: bool) -> Result<()> {
    let state = if connected { "up" } else { "down" };
    ip(Command::new("ip"), &format!("link set {} {state}\n", slot.veth(number)))
}

/// Routes `address` to a node, or deletes its route.
pub fn route(slot: Slot, address: Ipv4Addr, to: Option<u8>) -> Result<()> {
    let line = match to {
        Some(number) => format!("route replace {address} via {} dev {}\n", slot.node(number), slot.bridge()),
        None => format!("route delete {address}\n"),
    };
    ip(Command::new("ip"), &line)
}

/// Removes a node's veth pair, if it exists.
pub fn remove_veth(slot: Slot, number: u8) -> Result<()> {
    remove_link(&slot.veth(number))
}

/// Removes the bridge, the veth pairs and all routes.
pub fn remove(slot: Slot) -> Result<()> {
    links(slot)?.iter().try_for_each(|link| remove_link(link))?;

    // Only these routes belong to no link.
    if Path::new("/proc/net/ipv6_route").exists() {
        let mut command = Command::new("ip");
        command.arg("-6");
        ip(command, &format!("route flush type unreachable exact {}/48\n", ipv6(slot.network())))?;
    }
    ip(Command::new("ip"), &format!("route flush type unreachable exact {}/16\n", slot.network()))
}

/// Checks, without sending anything, that the host has no route to a Service IP.
fn check_unreachable(address: IpAddr) -> Result<()> {
    let any: IpAddr =
        if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };

    // Connecting a UDP socket only looks up the route.
    let lookup = UdpSocket::bind((any, 0))?.connect((address, 443));
    let is_unreachable = lookup.as_ref().is_err_and(|error| error.kind() == ErrorKind::HostUnreachable);
    ensure!(is_unreachable, "a connection to the Service IP {address} could leave this machine: {lookup:?}");
    Ok(())
}

/// The links of a slot on the host.
pub fn links(slot: Slot) -> Result<Vec<String>> {
    let bridge = slot.bridge();
    let veths = format!("{bridge}n");
    let mut found = all_links()?;
    found.retain(|name| *name == bridge || name.starts_with(&veths));
    Ok(found)
}

/// The host's routes that overlap with a slot's addresses.
pub fn routes(slot: Slot) -> Result<Vec<String>> {
    Ok(overlapping(&std::fs::read_to_string("/proc/net/route")?, slot.network()))
}

/// The lines of a kernel routing table that overlap with a /16 network, except default routes.
fn overlapping(table: &str, network: Ipv4Addr) -> Vec<String> {
    let expected = u32::from(network);
    let number = |field: &str| u32::from_str_radix(field, 16).ok().map(u32::swap_bytes);
    let overlaps = |line: &&str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let (Some(to), Some(mask)) =
            (fields.get(1).and_then(|to| number(to)), fields.get(7).and_then(|mask| number(mask)))
        else {
            return false;
        };
        let both = mask & 0xffff_0000;
        mask != 0 && to & both == expected & both
    };
    table.lines().skip(1).filter(overlaps).map(str::to_owned).collect()
}

fn remove_link(name: &str) -> Result<()> {
    // The link may vanish at the same moment, together with its peer.
    let removed = ip(Command::new("ip"), &format!("link delete {name}\n"));
    if has_link(name)? { removed } else { Ok(()) }
}

fn has_link(name: &str) -> Result<bool> {
    Ok(all_links()?.iter().any(|link| link == name))
}

/// The links of this process's network namespace. `/sys` has those of the namespace that mounted it.
fn all_links() -> Result<Vec<String>> {
    let table = std::fs::read_to_string("/proc/net/dev")?;
    let rows = table.lines().filter_map(|line| line.split_once(':'));
    Ok(rows.map(|(name, _)| name.trim().to_owned()).collect())
}

/// Runs lines of `ip` in one process, up to the first that fails.
fn ip(mut command: Command, lines: &str) -> Result<()> {
    command.args(["-batch", "-"]);
    process::run_with_input("ip", &mut command, process::input(lines)?, LIMIT)?
        .success("ip")
        .with_context(|| lines.trim().replace('\n', "; "))
        .map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn routes_that_overlap_are_seen() {
        // default; 10.131.0.0/24; 10.0.0.0/8; 10.140.0.0/16; as /proc/net/route has them
        let table = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT\n\
                     eth0 00000000 0100A8C0 0003 0 0 0 00000000 0 0 0\n\
                     ottla3 0000830A 00000000 0001 0 0 0 00FFFFFF 0 0 0\n\
                     tun0 0000000A 00000000 0001 0 0 0 000000FF 0 0 0\n\
                     eth1 00008C0A 00000000 0001 0 0 0 0000FFFF 0 0 0\n";

        let links = |network: [u8; 4]| -> Vec<String> {
            let lines = overlapping(table, network.into());
            lines.iter().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect()
        };
        assert_eq!(links([10, 131, 0, 0]), ["ottla3", "tun0"]);
        assert_eq!(links([10, 140, 0, 0]), ["tun0", "eth1"]);
        assert_eq!(links([11, 0, 0, 0]), [""; 0]);
    }
}
