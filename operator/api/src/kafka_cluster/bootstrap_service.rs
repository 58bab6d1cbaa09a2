//! Further bootstrap Services of a `KafkaCluster`, with which the clients of an earlier cluster keep their address.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::rules::is_label;
use super::{KafkaClusterSpec, Listener, ListenerType};
use crate::Violation;
use crate::rule::{Rule, check, validations};

/// A further Service through which clients bootstrap.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("x-kubernetes-validations" = validations(SERVICE, &[])))]
pub struct BootstrapService {
    /// Name of the Service, in the cluster's namespace.
    #[schemars(length(min = 1, max = 63))]
    pub name: String,
    /// The listener that it leads to. If not set, all listeners of the type `internal`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 11))]
    pub listener: Option<String>,
    /// Whether it leads to this cluster yet.
    #[serde(default)]
    pub state: BootstrapServiceState,
}

/// Whether a further bootstrap Service leads to the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum BootstrapServiceState {
    /// The listeners' certificates have its names. An existing Service is not changed.
    #[default]
    Prepared,
    /// It selects this cluster's brokers. An existing Service must have no owner; it keeps its addresses, and
    /// the operator never deletes it.
    Active,
}

impl BootstrapService {
    /// Whether the Service is for the clients of this listener.
    pub fn leads_to(&self, listener: &Listener) -> bool {
        match &self.listener {
            Some(name) => *name == listener.name,
            None => listener.kind == ListenerType::Internal,
        }
    }
}

const SERVICE: &[Rule<BootstrapService>] = &[Rule {
    field: "name",
    message: "this is not the name of a Service: use lower-case letters, digits and '-', without a namespace or port",
    cel: "self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')",
    holds: |service| is_label(&service.name),
}];

pub(super) const SPEC: &[Rule<KafkaClusterSpec>] = &[Rule {
    field: "bootstrapServices",
    message: "an entry names a listener that the cluster does not have: use a name from spec.listeners",
    cel: "!has(self.bootstrapServices) || self.bootstrapServices.all(service, !has(service.listener) || \
          self.listeners.exists(listener, listener.name == service.listener))",
    holds: |spec| {
        let mut names = spec.bootstrap_services.iter().filter_map(|service| service.listener.as_ref());
        names.all(|name| spec.listeners.iter().any(|listener| listener.name == *name))
    },
}];

/// Adds the violations of `spec.bootstrapServices`.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    check(SPEC, "spec", spec, violations);
    for (index, service) in spec.bootstrap_services.iter().enumerate() {
        check(SERVICE, &format!("spec.bootstrapServices[{index}]"), service, violations);
    }
}
