//! Reads `process.roles`, `listeners`, `advertised.listeners` and the keys that give each listener its role, by Kafka's
//! rules.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use controller::config::broker_settings;
pub(super) use model::node_properties::HostAndPort;
use model::node_properties::{self, Endpoint, Roles};
use node::{ListenerConfig, ListenerRole, SecurityProtocol};

use super::ConfigError;
use super::entries::Entries;

const ROLES: &str = "process.roles";
const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
const PROTOCOLS: &str = broker_settings::LISTENER_SECURITY_PROTOCOL_MAP.name();
const INTER_BROKER: &str = broker_settings::INTER_BROKER_LISTENER_NAME.name();
const CONTROLLERS: &str = "controller.listener.names";

fn protocol_named(name: &str) -> Option<SecurityProtocol> {
    match name {
        "PLAINTEXT" => Some(SecurityProtocol::Plaintext),
        "SSL" => Some(SecurityProtocol::Ssl),
        "SASL_PLAINTEXT" => Some(SecurityProtocol::SaslPlaintext),
        "SASL_SSL" => Some(SecurityProtocol::SaslSsl),
        _ => None,
    }
}

/// The listeners of a node, and those that it connects to.
#[derive(Debug)]
pub(super) struct Listeners {
    /// The node's own listeners, in configuration order.
    pub(super) own: Vec<ListenerConfig>,
    /// The name of the inter-broker listener; empty on a controller-only node.
    pub(super) inter_broker: String,
    /// The name of the listener used to connect to controllers.
    pub(super) controller: String,
    /// The security protocols of its own listeners and of the controllers'.
    pub(super) protocols: BTreeMap<String, SecurityProtocol>,
    /// All names in `listener.security.protocol.map`.
    pub(super) mapped_names: BTreeSet<String>,
}

/// The node's role, or `None` in combined mode.
pub(super) fn only_role(entries: &Entries<'_>) -> Result<Option<ListenerRole>, ConfigError> {
    Ok(match node_properties::roles(entries.properties)? {
        Roles::Combined => None,
        Roles::Broker => Some(ListenerRole::Broker),
        Roles::Controller => Some(ListenerRole::Controller),
    })
}

/// Reads the listeners. `host_name` returns the name to advertise for a listener that is bound to all interfaces.
pub(super) fn read(
    entries: &Entries<'_>,
    only_role: Option<ListenerRole>,
    host_name: impl Fn() -> String,
) -> Result<Listeners, ConfigError> {
    let bound = node_properties::endpoints(entries.properties, LISTENERS)?;
    check_ports(entries, &bound)?;
    let controllers = controller_names(entries)?;
    let mapped = security_protocols(entries, &bound, &controllers)?;
    let mut protocols = BTreeMap::new();
    for name in bound.iter().map(|endpoint| &endpoint.name).chain(&controllers) {
        let Some(protocol) = mapped.get(name) else {
            let key = if entries.is_given(PROTOCOLS) { PROTOCOLS } else { LISTENERS };
            return Err(entries.error(key, format!("listener {name} has no entry in {PROTOCOLS}")));
        };
        protocols.insert(name.clone(), *protocol);
    }

    let advertised = node_properties::endpoints(entries.properties, ADVERTISED)?;
    for endpoint in &advertised {
        if !bound.iter().any(|bound| bound.name == endpoint.name) {
            let message = format!("{ADVERTISED} has listener {}, which is not in {LISTENERS}", endpoint.name);
            return Err(entries.error(ADVERTISED, message));
        }
    }

    let own = bound
        .iter()
        .map(|endpoint| {
            let role = if controllers.contains(&endpoint.name) {
                ListenerRole::Controller
            } else {
                ListenerRole::Broker
            };
            let advertised = advertise(entries, endpoint, role, &advertised)?;
            Ok(ListenerConfig {
                name: endpoint.name.clone(),
                role,
                security_protocol: protocols[&endpoint.name],
                host: endpoint.at.host.clone(),
                port: endpoint.at.port,
                advertised_host: if advertised.host.is_empty() { host_name() } else { advertised.host },
                advertised_port: advertised.port,
            })
        })
        .collect::<Result<Vec<_>, ConfigError>>()?;

    if let Some(role) = only_role
        && let Some(other) = own.iter().find(|listener| listener.role != role)
    {
        let (own, other_role) = match role {
            ListenerRole::Broker => ("broker", "controllers"),
            ListenerRole::Controller => ("controller", "brokers"),
        };
        let message = format!("{LISTENERS} has {}, which is for {other_role}, but {ROLES}={own}", other.name);
        return Err(entries.error(LISTENERS, message));
    }

    if only_role.is_none() && !own.iter().any(|listener| listener.role == ListenerRole::Controller) {
        let message = format!("none of {CONTROLLERS} is in {LISTENERS}");
        return Err(entries.error(CONTROLLERS, message));
    }

    let inter_broker = match only_role {
        // A controller-only node replicates no partitions.
        Some(ListenerRole::Controller) => String::new(),
        _ => inter_broker_name(entries, &own)?,
    };
    let controller =
        node_properties::controller_listener_names(entries.properties).into_iter().next().unwrap_or_default();
    Ok(Listeners { own, inter_broker, controller, protocols, mapped_names: mapped.into_keys().collect() })
}

/// Two listeners may share a port only when one is at an IPv4 and the other at an IPv6 address.
fn check_ports(entries: &Entries<'_>, endpoints: &[Endpoint]) -> Result<(), ConfigError> {
    let mut by_port: BTreeMap<u16, Vec<&Endpoint>> = BTreeMap::new();
    for endpoint in endpoints.iter().filter(|endpoint| endpoint.at.port != 0) {
        by_port.entry(endpoint.at.port).or_default().push(endpoint);
    }

    for (port, sharing) in by_port {
        let is_ipv4 = |endpoint: &Endpoint| endpoint.at.host.parse::<IpAddr>().ok().map(|ip| ip.is_ipv4());
        match sharing[..] {
            [_] => {}
            [one, other] if matches!((is_ipv4(one), is_ipv4(other)), (Some(a), Some(b)) if a != b) => {}
            _ => {
                let names: Vec<&str> = sharing.iter().map(|endpoint| endpoint.name.as_str()).collect();
                let message = format!("listeners {} have the same port {port}", names.join(" and "));
                return Err(entries.error(LISTENERS, message));
            }
        }
    }
    Ok(())
}

fn controller_names(entries: &Entries<'_>) -> Result<BTreeSet<String>, ConfigError> {
    if !entries.is_given(CONTROLLERS) {
        return Err(entries.error(CONTROLLERS, format!("{CONTROLLERS} is missing")));
    }
    Ok(node_properties::controller_listener_names(entries.properties).into_iter().collect())
}

/// The security protocol of each listener name. If the map is not set, controller listeners default to PLAINTEXT, unless
/// some listener is named after a TLS or SASL protocol.
fn security_protocols(
    entries: &Entries<'_>,
    listeners: &[Endpoint],
    controllers: &BTreeSet<String>,
) -> Result<BTreeMap<String, SecurityProtocol>, ConfigError> {
    let text = entries.get(broker_settings::LISTENER_SECURITY_PROTOCOL_MAP);
    let mut protocols = BTreeMap::new();
    for entry in text.split(',').map(str::trim).filter(|entry| !entry.is_empty()) {
        let invalid =
            |reason: &str| Err(entries.error(PROTOCOLS, format!("{PROTOCOLS}: '{entry}' {reason}")));
        let Some((name, protocol)) = entry.rsplit_once(':') else {
            return invalid("is not of the form NAME:PROTOCOL");
        };
        let Some(protocol) = protocol_named(&protocol.trim().to_uppercase()) else {
            return invalid("must use one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL");
        };
        protocols.insert(name.trim().to_uppercase(), protocol);
    }

    if !entries.is_given(PROTOCOLS) {
        let mut names = listeners.iter().map(|listener| &listener.name).chain(controllers);
        let is_secure = |name: &String| {
            protocol_named(name).is_some_and(|protocol| protocol != SecurityProtocol::Plaintext)
        };
        if !names.any(is_secure) {
            protocols.extend(controllers.iter().map(|name| (name.clone(), SecurityProtocol::Plaintext)));
        }
    }
    Ok(protocols)
}

/// The advertised address of a listener. An empty host stands for this machine's name.
fn advertise(
    entries: &Entries<'_>,
    endpoint: &Endpoint,
    role: ListenerRole,
    advertised: &[Endpoint],
) -> Result<HostAndPort, ConfigError> {
    let given = advertised.iter().find(|advertised| advertised.name == endpoint.name);
    let any_address = |key: &str| {
        let message = format!(
            "{key}: clients cannot connect to 0.0.0.0; set {ADVERTISED} of {} to an address that they can reach",
            endpoint.name
        );
        Err(entries.error(key, message))
    };
    match (given, role) {
        (Some(given), _) if given.at.host == "0.0.0.0" => any_address(ADVERTISED),
        (Some(given), _) => Ok(given.at.clone()),
        (None, ListenerRole::Controller) if endpoint.at.host == "0.0.0.0" => {
            Ok(HostAndPort { host: String::new(), ..endpoint.at })
        }
        (None, ListenerRole::Broker) if !advertised.is_empty() => {
            let message = format!(
                "listener {} is not in {ADVERTISED}; add it, because unadvertised broker listeners are not supported",
                endpoint.name
            );
            Err(entries.error(ADVERTISED, message))
        }
        (None, ListenerRole::Broker) if endpoint.at.host == "0.0.0.0" => any_address(LISTENERS),
        (None, _) => Ok(endpoint.at.clone()),
    }
}

/// The inter-broker listener: the configured one, or else the one named after the inter-broker security protocol.
fn inter_broker_name(entries: &Entries<'_>, listeners: &[ListenerConfig]) -> Result<String, ConfigError> {
    let protocol_key = broker_settings::SECURITY_INTER_BROKER_PROTOCOL.name();
    let (key, name) = match entries.get(broker_settings::INTER_BROKER_LISTENER_NAME) {
        Some(_) if entries.is_given(protocol_key) => {
            let message = format!("only one of {INTER_BROKER} and {protocol_key} may be set");
            return Err(entries.error(protocol_key, message));
        }
        Some(name) => (INTER_BROKER, name.to_uppercase()),
        None => (protocol_key, entries.get(broker_settings::SECURITY_INTER_BROKER_PROTOCOL)),
    };

    let mut brokers = listeners.iter().filter(|listener| listener.role == ListenerRole::Broker);
    if brokers.clone().any(|listener| listener.name == name) {
        return Ok(name);
    }

    let Some(first) = brokers.next() else {
        return Err(entries.error(
            LISTENERS,
            format!("{LISTENERS} has no broker listener; add one that is not in {CONTROLLERS}"),
        ));
    };

    let message = match key {
        INTER_BROKER => format!("{INTER_BROKER}={name} is not one of the broker listeners in {LISTENERS}"),
        _ => format!("no listener is named {name}; set {INTER_BROKER}, for example to {}", first.name),
    };
    Err(entries.error(key, message))
}

/// This machine's host name, fully qualified if `/etc/hosts` has it.
pub(super) fn local_host_name() -> String {
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let hosts = std::fs::read_to_string("/etc/hosts").unwrap_or_default();
    canonical_name(&hosts, &name).unwrap_or(name)
}

/// The first name of the line of a hosts file that lists `name`.
fn canonical_name(hosts: &str, name: &str) -> Option<String> {
    hosts.lines().find_map(|line| {
        let line = line.split_once('#').map_or(line, |(line, _)| line);
        let mut names = line.split_whitespace().skip(1);
        let first = names.clone().next()?;
        names.any(|other| other == name).then(|| first.to_owned())
    })
}

#[cfg(test)]
mod tests;
