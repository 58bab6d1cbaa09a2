//! The settings of seeds whose nodes and clients log in, and re-authenticate, under all faults.

use std::sync::Arc;
use std::time::Duration;

use client::Sasl;
use node::{ListenerSecurity, SecurityConfig};
use security::Principal;
use security::acl::AuthorizerConfig;
use security::sasl::{Mechanism, ServerConfig};

const NODE: &str = "node";
pub(crate) const CLIENT: &str = "client";
const SESSION_LIFETIME: Duration = Duration::from_secs(15);

/// PLAIN, because hashing SCRAM passwords would take most of a run's time. Each user's password is its name.
pub(crate) fn login(user: &str) -> Sasl {
    Sasl::Plain { user: user.to_owned(), password: user.into() }
}

/// Nodes are super users. Clients are not, so every request of theirs passes the authorizer, which has no ACLs and allows it.
pub(crate) fn config(listeners: impl Iterator<Item = String>) -> SecurityConfig {
    let listener = Arc::new(ListenerSecurity {
        sasl: ServerConfig {
            mechanisms: vec![Mechanism::Plain],
            plain_users: [NODE, CLIENT].map(|user| (user.to_owned(), user.into())).into(),
            ..Default::default()
        },
        session_lifetimes: [(Mechanism::Plain, SESSION_LIFETIME)].into(),
        ..Default::default()
    });
    SecurityConfig {
        authorizer: Some(AuthorizerConfig {
            super_users: [Principal::user(NODE)].into(),
            allows_resources_without_acls: true,
            only_logs_denials: false,
        }),
        listeners: listeners.map(|name| (name, Arc::clone(&listener))).collect(),
        broker_login: Some(login(NODE)),
        controller_login: Some(login(NODE)),
        ..Default::default()
    }
}
