//! Assigns ports of 127.0.0.1 to the nodes.
//!
//! The node with index *i*, from 0, uses the port of each listener plus 10·*i*. The metadata quorum and the HTTP
//! endpoint, which the manifest does not name, use the next two ports above the first listener's that no listener has.
//! The replication listener of a secured cluster uses the third.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, TcpListener};

use api::{KafkaClusterSpec, Listener, Place};
use render::{Address, CONTROLLER_LISTENER, REPLICATION_LISTENER};

use crate::UpError;
use crate::resources::Resources;

/// The distance between the ports of two nodes.
const NODE_DISTANCE: u16 = 10;

/// The address of every node.
pub(crate) const HOST: &str = "127.0.0.1";

/// The ports of a node, none of which was in use a moment ago.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Ports {
    /// By listener name, including the controller and replication listeners.
    pub(crate) listeners: BTreeMap<String, u16>,
    /// Metrics and health.
    pub(crate) http: u16,
}

impl Ports {
    /// Reserves the ports of each node of a cluster: any free ports, or those derived from the manifest. They stay bound
    /// in `held`.
    pub(crate) fn take(
        resources: &Resources,
        use_free_ports: bool,
        held: &mut Vec<TcpListener>,
    ) -> Result<Vec<Self>, UpError> {
        let spec = &resources.cluster.spec;
        let node_count = resources.cluster.node_count();
        if use_free_ports {
            Self::free(&spec.listeners, spec.is_secured(), node_count, held)
                .map_err(|error| UpError::other(format!("no free ports: {error}"), "ss -ltn"))
        } else {
            Self::derived(spec, node_count, &resources.place, held)
        }
    }

    /// Reserves the ports derived from the manifest for each of `node_count` nodes.
    ///
    /// # Errors
    /// A port is in use or out of range. The error is at the listener's field.
    fn derived(
        spec: &KafkaClusterSpec,
        node_count: u32,
        place: &Place,
        held: &mut Vec<TcpListener>,
    ) -> Result<Vec<Self>, UpError> {
        let refused = |index: usize, message: String| {
            UpError::from(place.error_at(&format!("spec.listeners[{index}].port"), message))
        };

        // The sockets stay bound until all ports are checked, so that two nodes never get the same port.
        let mut all = Vec::new();
        for index in 0..node_count {
            let (required, ports) = u16::try_from(index)
                .ok()
                .and_then(|index| required(&spec.listeners, spec.is_secured(), index))
                .ok_or_else(|| {
                    refused(0, "the ports derived from this one exceed 65535: use a lower port".into())
                })?;
            for RequiredPort { listener, purpose, port } in required {
                if held.iter().any(|socket| socket.local_addr().is_ok_and(|address| address.port() == port)) {
                    let message = format!(
                        "{HOST}:{port}, for {purpose}, is also the port of another node of this file: name another port, \
                         or add --free-ports"
                    );
                    return Err(refused(listener, message));
                }
                held.push(TcpListener::bind((Ipv4Addr::LOCALHOST, port)).map_err(|error| {
                    let message = format!(
                        "{HOST}:{port}, for {purpose}, cannot be used ({error}): stop the process that uses it, name another port, \
                         or add --free-ports"
                    );
                    refused(listener, message)
                })?);
            }
            all.push(ports);
        }
        Ok(all)
    }

    /// Any free ports for each of `node_count` nodes.
    fn free(
        listeners: &[Listener],
        is_secured: bool,
        node_count: u32,
        held: &mut Vec<TcpListener>,
    ) -> std::io::Result<Vec<Self>> {
        let mut port = || {
            let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
            let port = socket.local_addr()?.port();
            held.push(socket);
            std::io::Result::Ok(port)
        };
        let mut node = |_| {
            let listeners = names(listeners, is_secured)
                .map(|name| Ok((name.to_owned(), port()?)))
                .collect::<std::io::Result<_>>()?;
            Ok(Self { listeners, http: port()? })
        };
        (0..node_count).map(&mut node).collect()
    }

    /// The address of a listener. Every listener of the manifest has one, as does the controller listener.
    pub(crate) fn address(&self, listener: &str) -> Address {
        Address::new(HOST, self.listeners[listener])
    }
}

/// A required port, its purpose, and the index of the listener that it is derived from.
struct RequiredPort {
    listener: usize,
    purpose: String,
    port: u16,
}

/// The names of a node's listeners.
fn names(listeners: &[Listener], is_secured: bool) -> impl Iterator<Item = &str> {
    let for_nodes = [CONTROLLER_LISTENER].into_iter().chain(is_secured.then_some(REPLICATION_LISTENER));
    listeners.iter().map(|listener| listener.name.as_str()).chain(for_nodes)
}

fn required(listeners: &[Listener], is_secured: bool, index: u16) -> Option<(Vec<RequiredPort>, Ports)> {
    let shift = index.checked_mul(NODE_DISTANCE)?;
    let mut required = Vec::new();
    for (listener, Listener { name, port, .. }) in listeners.iter().enumerate() {
        let purpose = format!("listener {name}");
        required.push(RequiredPort { listener, purpose, port: port.checked_add(shift)? });
    }

    let mut next = listeners.first()?.port;
    for purpose in
        ["the metadata quorum", "metrics and health"].into_iter().chain(is_secured.then_some("replication"))
    {
        next = next.checked_add(1)?;
        while listeners.iter().any(|listener| listener.port == next) {
            next = next.checked_add(1)?;
        }
        required.push(RequiredPort {
            listener: 0,
            purpose: purpose.to_owned(),
            port: next.checked_add(shift)?,
        });
    }

    let mut numbers: Vec<u16> = required.iter().map(|required| required.port).collect();
    let http = numbers.remove(listeners.len() + 1);
    let ports = names(listeners, is_secured).map(str::to_owned).zip(numbers).collect();
    Some((required, Ports { listeners: ports, http }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resources::tests::file;

    fn listeners(ports: &[u16]) -> Vec<Listener> {
        let listener = |(index, port): (usize, &u16)| Listener {
            name: format!("l{index}"),
            port: *port,
            kind: api::ListenerType::Internal,
            tls: false,
            min_tls_version: None,
            certificate: None,
            authentication: None,
            allow_anonymous: false,
            advertised: None,
            bootstrap: None,
            service: None,
            gateway: None,
            ingress: None,
            route: None,
            network_policy_peers: None,
            brokers: Vec::new(),
        };
        ports.iter().enumerate().map(listener).collect()
    }

    #[test]
    fn unnamed_ports_are_derived_from_the_first_listener() {
        let ports_for = |ports: &[u16], index| {
            let ports = required(&listeners(ports), /* is_secured */ false, index)?.1;
            let mut numbers: Vec<u16> = ports.listeners.into_values().collect();
            numbers.push(ports.http);
            Some(numbers)
        };

        // The quorum's listener sorts before the others by its name.
        assert_eq!(ports_for(&[9092], 0), Some(vec![9093, 9092, 9094]));
        assert_eq!(ports_for(&[9092, 9093, 9095], 0), Some(vec![9094, 9092, 9093, 9095, 9096]));
        assert_eq!(ports_for(&[9092], 2), Some(vec![9113, 9112, 9114]));
        assert_eq!(ports_for(&[65534], 0), None);
        assert_eq!(ports_for(&[65525], 1), None);

        let (_, secured) = required(&listeners(&[9092]), /* is_secured */ true, 1).unwrap();
        assert_eq!(
            (secured.listeners[CONTROLLER_LISTENER], secured.http, secured.listeners[REPLICATION_LISTENER]),
            (9103, 9104, 9105)
        );
    }

    #[test]
    fn a_port_in_use_names_the_field() {
        let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = socket.local_addr().unwrap().port();
        let resources = Resources::parse("f.yaml", &file().replace("9092", &port.to_string())).unwrap();
        let UpError::File(errors) =
            Ports::derived(&resources.cluster.spec, 1, &resources.place, &mut Vec::new()).unwrap_err()
        else {
            panic!("an error of the file")
        };
        let text = errors[0].to_string();
        assert!(text.starts_with("f.yaml:8: spec.listeners[0].port: "), "{text}");
        assert!(text.contains(&format!("127.0.0.1:{port}, for listener internal")), "{text}");
    }

    #[test]
    fn free_ports_differ() {
        let nodes = Ports::free(&listeners(&[1, 2]), /* is_secured */ false, 3, &mut Vec::new()).unwrap();
        let numbers = nodes.iter().flat_map(|ports| ports.listeners.values().copied().chain([ports.http]));
        let mut numbers: Vec<u16> = numbers.collect();
        numbers.sort_unstable();
        numbers.dedup();
        assert_eq!(numbers.len(), 12);
        assert!(numbers[0] > 0);
    }
}
