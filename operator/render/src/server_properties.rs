//! The text of `server.properties`.
//!
//! Three sections, each in a fixed order: what follows from the spec and the place and cannot be overridden; what the
//! user set; what is recommended beyond Kafka's defaults and not set by the user.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use crate::{
    CONTROLLER_LISTENER, CertificateFiles, ListenerFacts, LocalFacts, NodeRole, NodeSpec,
    REPLICATION_LISTENER,
};

/// Why there is no text: spec and facts do not fit each other.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RenderError {
    /// The facts lack an address.
    #[error("the address of listener '{0}' is not known")]
    NoAddress(String),
    /// The facts name no controller.
    #[error("no controller is known")]
    NoController,
    /// The directory cannot be written as an element of a list.
    #[error("the directory '{0}' cannot be used: its name has a comma or white space at an end")]
    LogDir(String),
    /// The spec is secured, but the nodes would connect to each other as anonymous clients.
    #[error("a secured cluster needs certificates for its nodes")]
    NoCertificates,
    /// The spec has no role or no listener.
    #[error("the node spec names no {0}")]
    Empty(&'static str),
}

/// Renders one node's `server.properties`.
///
/// # Errors
/// [`RenderError`].
pub fn server_properties(spec: &NodeSpec, facts: &LocalFacts) -> Result<String, RenderError> {
    let owned = owned(spec, facts)?;
    let owned_keys: BTreeSet<&str> = owned.iter().map(|(key, _)| key.as_str()).collect();
    let set = spec.config.iter().filter(|(key, _)| !owned_keys.contains(key.as_str()));
    let set: Vec<(String, String)> = set.map(|(key, value)| (key.clone(), value.clone())).collect();
    let recommended = recommended(spec).into_iter().filter(|(key, _)| !spec.config.contains_key(*key));
    let recommended = recommended.map(|(key, value)| (key.to_owned(), value)).collect();

    let mut text = format!(
        "# Node {} of cluster {}. Written by Ottla: change the KafkaCluster instead, this file is written anew.\n",
        facts.node_id, spec.cluster_name
    );
    for (title, entries) in [
        ("What the node is and where it is found.", owned),
        ("From spec.config.", set),
        ("Recommended for this cluster; spec.config overrides it.", recommended),
    ] {
        if entries.is_empty() {
            continue;
        }
        let _ = writeln!(text, "\n# {title}");
        for (key, value) in entries {
            let _ = writeln!(text, "{}={}", escaped(&key, true), escaped(&value, false));
        }
    }
    Ok(text)
}

/// What follows from the spec and the place.
fn owned(spec: &NodeSpec, facts: &LocalFacts) -> Result<Vec<(String, String)>, RenderError> {
    let is_broker = spec.roles.contains(&NodeRole::Broker);
    let is_controller = spec.roles.contains(&NodeRole::Controller);
    if spec.roles.is_empty() {
        return Err(RenderError::Empty("role"));
    }
    if spec.listeners.is_empty() {
        return Err(RenderError::Empty("listener"));
    }
    if facts.controllers.is_empty() {
        return Err(RenderError::NoController);
    }
    if facts.certificates.is_none() && !spec.security.is_empty() {
        return Err(RenderError::NoCertificates);
    }
    if let Some(dir) = facts.log_dirs.iter().find(|dir| dir.contains(',') || dir.trim() != *dir) {
        return Err(RenderError::LogDir(dir.clone()));
    }
    let roles: Vec<&str> = [(is_broker, "broker"), (is_controller, "controller")]
        .into_iter()
        .filter_map(|(has, name)| has.then_some(name))
        .collect();
    let replication = facts.certificates.is_some().then_some(REPLICATION_LISTENER);
    let own = spec.listeners.iter().map(String::as_str).chain(replication).filter(|_| is_broker);
    let served: Vec<(&str, &ListenerFacts)> = own
        .chain(is_controller.then_some(CONTROLLER_LISTENER))
        .map(|name| match facts.listeners.get(name) {
            Some(listener) => Ok((name, listener)),
            None => Err(RenderError::NoAddress(name.to_owned())),
        })
        .collect::<Result<_, _>>()?;
    let of_nodes = replication.into_iter().chain([CONTROLLER_LISTENER]);
    let protocol = if facts.certificates.is_some() { "SSL" } else { "PLAINTEXT" };
    let protocols = spec.listeners.iter().map(|name| (name.as_str(), spec.security.protocol(name)));
    let protocols = protocols.chain(of_nodes.clone().map(|name| (name, protocol)));

    let mut entries = vec![
        ("process.roles", roles.join(",")),
        ("node.id", facts.node_id.to_string()),
        ("listeners", list(served.iter().map(|(name, at)| format!("{}://{}", upper(name), at.bind)))),
        (
            "advertised.listeners",
            list(served.iter().map(|(name, at)| format!("{}://{}", upper(name), at.advertised))),
        ),
        (
            "listener.security.protocol.map",
            list(protocols.map(|(name, protocol)| format!("{}:{protocol}", upper(name)))),
        ),
    ];
    if is_broker {
        entries
            .push(("inter.broker.listener.name", upper(replication.unwrap_or(&spec.inter_broker_listener))));
        entries.extend(facts.rack.clone().map(|rack| ("broker.rack", rack)));
    }
    entries.extend([
        ("controller.listener.names", upper(CONTROLLER_LISTENER)),
        ("controller.quorum.bootstrap.servers", list(facts.controllers.iter().map(ToString::to_string))),
        ("log.dirs", facts.log_dirs.join(",")),
    ]);
    if let Some(http) = &facts.http {
        entries.push(("ottla.http.listener", http.to_string()));
    }
    let mut entries: Vec<(String, String)> =
        entries.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
    if let Some(files) = &facts.certificates {
        if is_broker {
            entries.push(("ottla.replication.by.inter.broker.listener.only".to_owned(), "true".to_owned()));
        }
        // Also without an authorizer: while authorization is rolled out, such a broker forwards the operator's requests to a
        // controller that has one.
        entries.push(("ottla.internal.listeners".to_owned(), list(of_nodes.clone().map(upper))));
        entries.extend(of_nodes.flat_map(|listener| by_certificates(listener, files)));
    }
    entries.extend(spec.security.entries(&facts.listener_paths));
    Ok(entries)
}

/// A listener for nodes alone. The authority signs for nobody else, so that names need not be looked at.
fn by_certificates(listener: &str, files: &CertificateFiles) -> impl Iterator<Item = (String, String)> {
    let keys = [
        ("keystore.type", "PEM"),
        ("keystore.location", &files.keystore),
        ("truststore.type", "PEM"),
        ("truststore.location", &files.truststore),
        ("client.auth", "required"),
        ("endpoint.identification.algorithm", ""),
    ];
    keys.map(|(key, value)| (format!("listener.name.{listener}.ssl.{key}"), value.to_owned())).into_iter()
}

/// Topics as safe as the cluster is large: three replicas of which two must be in sync, where there are brokers for them.
/// Kafka's defaults want three brokers for its own topics, and give all others one replica. Several nodes also notice
/// sooner than by Kafka's defaults that one of them has gone.
fn recommended(spec: &NodeSpec) -> BTreeMap<&'static str, String> {
    let replicas = spec.broker_count.clamp(1, 3);
    let in_sync = spec.in_sync_count_min();
    let of_several = [
        ("default.replication.factor", replicas),
        ("min.insync.replicas", in_sync),
        ("broker.heartbeat.interval.ms", 500),
        ("broker.session.timeout.ms", 2_000),
        ("controller.quorum.election.timeout.ms", 500),
        ("controller.quorum.election.backoff.max.ms", 500),
        ("controller.quorum.fetch.timeout.ms", 1_000),
    ];
    let of_several = of_several.into_iter().filter(|_| spec.broker_count > 1);
    let of_all = [
        ("offsets.topic.replication.factor", replicas),
        ("transaction.state.log.replication.factor", replicas),
        ("transaction.state.log.min.isr", in_sync),
        ("share.coordinator.state.topic.replication.factor", replicas),
        ("share.coordinator.state.topic.min.isr", in_sync),
    ]
    .into_iter();
    of_all.chain(of_several).map(|(key, number)| (key, number.to_string())).collect()
}

/// A listener's name as Kafka writes it.
fn upper(name: &str) -> String {
    name.to_ascii_uppercase()
}

fn list(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join(",")
}

/// A key or value as Java reads it back: the file is Latin-1, `\` starts an escape, white space before a value and
/// separators in a key count.
pub(crate) fn escaped(text: &str, is_key: bool) -> String {
    let mut out = String::with_capacity(text.len());
    for (index, c) in text.char_indices() {
        match c {
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            ' ' if is_key || index == 0 => out.push_str("\\ "),
            '=' | ':' | '#' | '!' if is_key => {
                out.push('\\');
                out.push(c);
            }
            ' '..='~' => out.push(c),
            other => {
                for unit in other.encode_utf16(&mut [0; 2]) {
                    let _ = write!(out, "\\u{unit:04x}");
                }
            }
        }
    }
    out
}

#[cfg(test)]
mod tests;
