//! The validation rules of listeners.

use super::{Listener, ListenerAuthenticationType, ListenerType};
use crate::rule::{Rule, check, unsupported};
use crate::{KafkaCluster, Violation};

pub(super) const LISTENER: &[Rule<Listener>] = &[
    Rule {
        field: "name",
        message: "use lower-case letters and digits, starting with a letter",
        cel: "self.name.matches('^[a-z][a-z0-9]*$')",
        holds: |listener| {
            let name = &listener.name;
            name.starts_with(|first: char| first.is_ascii_lowercase())
                && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
        },
    },
    Rule {
        field: "name",
        message: "'controller' and 'replication' are reserved for Ottla's own listeners: use another name",
        cel: "!(self.name in ['controller', 'replication'])",
        holds: |listener| !["controller", "replication"].contains(&listener.name.as_str()),
    },
    Rule {
        field: "port",
        message: "ports 9090, 9091, 9404 and 9405 are reserved by Ottla: use another port",
        cel: "!(self.port in [9090, 9091, 9404, 9405])",
        holds: |listener| ![9090, 9091, 9404, 9405].contains(&listener.port),
    },
    Rule {
        field: "type",
        message: unsupported!("listeners of this type are", "use internal or nodeport"),
        cel: "self.type in ['internal', 'nodeport']",
        holds: |listener| matches!(listener.kind, ListenerType::Internal | ListenerType::NodePort),
    },
    Rule {
        field: "certificate",
        message: "a certificate is used only with TLS: set tls: true, or remove the field",
        cel: "self.tls || !has(self.certificate)",
        holds: |listener| listener.tls || listener.certificate.is_none(),
    },
    Rule {
        field: "authentication",
        message: "client certificates need TLS: set tls: true",
        cel: "self.tls || !has(self.authentication) || self.authentication.type != 'tls'",
        holds: |listener| {
            listener.tls || listener.authentication_type() != Some(ListenerAuthenticationType::Tls)
        },
    },
];

/// Adds the violations of a cluster's listeners.
pub(super) fn check_listeners(cluster: &KafkaCluster, violations: &mut Vec<Violation>) {
    for (index, listener) in cluster.spec.listeners.iter().enumerate() {
        check(LISTENER, &format!("spec.listeners[{index}]"), listener, violations);
    }
}
