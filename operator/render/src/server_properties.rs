//! The text of `server.properties`.
//!
//! It has three sections, each in a fixed order: the keys derived from the spec and the facts, which cannot be
//! overridden; the keys that the user set; and Ottla's recommended values for keys that the user did not set.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use crate::{
    CONTROLLER_LISTENER, CertificateFiles, ListenerFacts, LocalFacts, NodeRole, NodeSpec,
    REPLICATION_LISTENER,
};

/// The key with which a broker follows `advertised.listeners` in its file. Brokers that cannot do so do not report it.
pub const RELOAD_ADDRESSES_KEY: &str = "ottla.advertised.listeners.reload";

/// Why the spec and the facts cannot be rendered together.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RenderError {
    /// The facts lack an address.
    #[error("the address of listener '{0}' is not known")]
    NoAddress(String),
    /// The facts name no controller.
    #[error("no controller is known")]
    NoController,
    /// The directory cannot be written as an element of a list.
    #[error(
        "the directory '{0}' cannot be used: its path contains a comma, or starts or ends with white space"
    )]
    LogDir(String),
    /// The spec is secured, but the nodes would connect to each other as anonymous clients.
    #[error("a secured cluster needs certificates for its nodes")]
    NoCertificates,
    /// The spec enables delegation tokens, but the facts lack their key.
    #[error("the key of the delegation tokens is not known")]
    NoTokenKey,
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

/// The keys derived from the spec and the facts.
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
    let node_listeners = replication.into_iter().chain([CONTROLLER_LISTENER]);
    let protocol = if facts.certificates.is_some() { "SSL" } else { "PLAINTEXT" };
    let protocols = spec.listeners.iter().map(|name| (name.as_str(), spec.security.protocol(name)));
    let protocols = protocols.chain(node_listeners.clone().map(|name| (name, protocol)));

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
        entries.extend(facts.reloads_addresses.then(|| (RELOAD_ADDRESSES_KEY, "true".to_owned())));
        entries.extend(facts.rack.clone().map(|rack| ("broker.rack", rack)));
        entries.extend(facts.started_ms.map(|time| ("ottla.cluster.started.ms", time.to_string())));
        entries.extend(spec.fsync.then(|| ("ottla.durability", "fsync".to_owned())));
        if let Some(transport) = &spec.transport {
            entries.push(("ottla.transport.enable", "true".to_owned()));
            entries.extend(transport.url.clone().map(|url| ("ottla.transport.url", url)));
        }
    }
    entries.extend([
        ("controller.listener.names", upper(CONTROLLER_LISTENER)),
        ("controller.quorum.bootstrap.servers", list(facts.controllers.iter().map(ToString::to_string))),
        ("log.dirs", facts.log_dirs.join(",")),
    ]);
    entries.extend(facts.peer_domain.clone().map(|domain| ("ottla.peer.domain", domain)));
    entries.extend(spec.audit.iter().flat_map(crate::NodeAudit::entries));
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
        entries.push(("ottla.internal.listeners".to_owned(), list(node_listeners.clone().map(upper))));
        entries.extend(node_listeners.flat_map(|listener| mutual_tls_entries(listener, files)));
    }
    entries.extend(spec.security.entries(&facts.listener_paths));
    entries.extend(spec.remote.iter().flat_map(crate::NodeRemote::entries));
    entries.extend(crate::remote::restore_entries(spec));
    if facts.peer_domain.is_some() {
        entries.extend(crate::remote::pod_entries(spec));
    }
    if spec.security.delegation_tokens {
        let key = facts.token_key.as_ref().ok_or(RenderError::NoTokenKey)?;
        entries.push((api::DelegationTokens::SECRET_KEY.to_owned(), key.expose().to_owned()));
    }
    Ok(entries)
}

/// The mutual TLS keys of a listener for nodes only. The CA signs only node certificates, so host names are not verified.
fn mutual_tls_entries(listener: &str, files: &CertificateFiles) -> impl Iterator<Item = (String, String)> {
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

/// Ottla's defaults: a replication factor of 3 with `min.insync.replicas` 2, as far as there are enough brokers. Kafka's
/// defaults need three brokers for the internal topics, and give other topics one replica. A cluster of several brokers
/// also gets shorter timeouts, to detect a failed node sooner.
fn recommended(spec: &NodeSpec) -> BTreeMap<&'static str, String> {
    let replicas = spec.broker_count.clamp(1, 3);
    let in_sync = spec.default_min_isr();
    let multi_broker = [
        ("default.replication.factor", replicas),
        ("min.insync.replicas", in_sync),
        ("broker.heartbeat.interval.ms", 500),
        ("broker.session.timeout.ms", 2_000),
        ("controller.quorum.election.timeout.ms", 500),
        ("controller.quorum.election.backoff.max.ms", 500),
        ("controller.quorum.fetch.timeout.ms", 1_000),
    ];

    let multi_broker = multi_broker.into_iter().filter(|_| spec.broker_count > 1);
    let common = [
        ("offsets.topic.replication.factor", replicas),
        ("transaction.state.log.replication.factor", replicas),
        ("transaction.state.log.min.isr", in_sync),
        ("share.coordinator.state.topic.replication.factor", replicas),
        ("share.coordinator.state.topic.min.isr", in_sync),
    ]
    .into_iter();
    common.chain(multi_broker).map(|(key, number)| (key, number.to_string())).collect()
}

/// A listener's name as Kafka writes it.
fn upper(name: &str) -> String {
    name.to_ascii_uppercase()
}

fn list(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join(",")
}

/// Escapes a key or value for Java's `Properties`: the file is Latin-1, `\` starts an escape, and leading white space in
/// a value and separators in a key are significant.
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
