//! A listener whose port is bound.

use env::{Env, Net};

use crate::config::{ListenerConfig, ListenerRole, NodeConfig, SecurityProtocol};

/// The listening socket of an environment.
pub(crate) type ListenerOf<E> = <<E as Env>::Net as Net<env::FileOf<E>>>::Listener;

/// A listener with its port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BoundListener {
    pub(crate) name: String,
    pub(crate) role: ListenerRole,
    pub(crate) security_protocol: SecurityProtocol,
    /// The port that is bound.
    pub(crate) port: u16,
    /// The address that is advertised to clients.
    pub(crate) advertised_host: String,
    pub(crate) advertised_port: u16,
}

impl BoundListener {
    pub(crate) fn new(config: &ListenerConfig, port: u16) -> Self {
        Self {
            name: config.name.clone(),
            role: config.role,
            security_protocol: config.security_protocol,
            port,
            advertised_host: config.advertised_host.clone(),
            advertised_port: if config.advertised_port == 0 { port } else { config.advertised_port },
        }
    }

    /// Whether it is a controller's listener, or the inter-broker listener while clients have another.
    pub(super) fn is_for_nodes(&self, config: &NodeConfig) -> bool {
        let of_brokers = config.listeners.iter().filter(|listener| listener.role == ListenerRole::Broker);
        self.role == ListenerRole::Controller
            || self.name == config.inter_broker_listener && of_brokers.count() > 1
    }
}
