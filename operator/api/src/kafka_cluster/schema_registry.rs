//! The schema registry of a `KafkaCluster`, and how the cluster's security settings apply to it.

mod exposure;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    KafkaClusterSpec, Listener, ListenerAuthenticationType as Type, ListenerType, NetworkPolicyPeer,
    Resources, check_resources,
};
use crate::rule::{Rule, check, validations};
use crate::{PodTemplate, Violation};
pub use exposure::{RegistryIngress, RegistryService, ServiceType};

/// Settings of a cluster's schema registry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::template::misplaced::pod_fields)]
#[schemars(extend("x-kubernetes-validations" = validations(exposure::REGISTRY, &[])))]
pub struct SchemaRegistry {
    /// Whether the registry runs. If false, its pods and its Service are deleted; the topic `_schemas` is
    /// kept.
    pub enabled: bool,
    /// Number of pods. Each of them serves reads and writes.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 64))]
    pub replicas: u16,
    /// CPU and memory requests and limits of each pod's `registry` container.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    /// Additions to the registry's pods, such as tolerations or a node selector.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<PodTemplate>,
    /// Settings of the registry's Service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<RegistryService>,
    /// Creates an Ingress for clients outside the Kubernetes cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ingress: Option<RegistryIngress>,
    /// Further DNS names and IP addresses at which clients reach the registry. They are added to its
    /// certificate, and the first is the host of `status.schemaRegistry.externalUrl` unless there is an Ingress.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 1, max = 253)), extend("x-kubernetes-list-type" = "atomic"))]
    pub alternative_names: Vec<String>,
    /// The clients that the registry's NetworkPolicy admits. If not set, those that some listener admits, or all
    /// if the registry has an Ingress or a Service for clients outside.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32), extend("x-kubernetes-list-type" = "atomic"))]
    pub network_policy_peers: Option<Vec<NetworkPolicyPeer>>,
}

const fn one() -> u16 {
    1
}

impl SchemaRegistry {
    /// The port of the REST API.
    pub const PORT: u16 = 8081;

    /// The type of its Service.
    pub fn service_type(&self) -> ServiceType {
        self.service.as_ref().map(|service| service.kind).unwrap_or_default()
    }

    /// Whether clients outside the Kubernetes cluster are to reach it.
    pub fn is_exposed(&self) -> bool {
        self.ingress.is_some() || self.service_type() != ServiceType::ClusterIp
    }
}

impl KafkaClusterSpec {
    /// The schema registry, if it is enabled.
    pub fn enabled_registry(&self) -> Option<&SchemaRegistry> {
        self.schema_registry.as_ref().filter(|registry| registry.enabled)
    }

    /// Whether the cluster has a schema registry that serves HTTPS.
    pub fn registry_has_tls(&self) -> bool {
        self.enabled_registry().is_some() && self.is_secured()
    }

    /// Whether the cluster tells its clients apart, so that the callers of a schema registry must log in.
    pub fn requires_logins(&self) -> bool {
        self.authorization.is_some() || self.listeners.iter().any(|it| it.authentication.is_some())
    }

    /// The listener at which the schema registry checks its callers while it or the brokers are older than 0.3.0.
    /// Passwords come before tokens, and TLS before plaintext. PLAIN accepts the users of both SCRAM mechanisms, so it
    /// comes first where it is encrypted.
    pub fn registry_login_listener(&self) -> Option<&Listener> {
        let internal = self.listeners.iter().filter(|it| it.kind == ListenerType::Internal);
        let with_sasl = internal.filter(|it| it.sasl_mechanism().is_some() && it.kerberos().is_none());
        let with_sasl = with_sasl.filter(|listener| listener.service_accounts().is_none());
        with_sasl.filter(|_| self.enabled_registry().is_some()).min_by_key(|listener| {
            let is = |kind| listener.authentication_type() == Some(kind);
            (is(Type::OAuth), !listener.tls, is(Type::Plain) != listener.tls, is(Type::ScramSha256))
        })
    }
}

pub(super) const SPEC: &[Rule<KafkaClusterSpec>] = &[Rule {
    field: "schemaRegistry",
    message: "the cluster has authorization, so the schema registry requires logins, but no listener has \
              authentication: add one to spec.listeners, such as {name: scram, port: 9096, type: internal, tls: true, \
              authentication: {type: scram-sha-512}}",
    cel: "!has(self.schemaRegistry) || !self.schemaRegistry.enabled || !has(self.authorization) || \
          self.listeners.exists(listener, has(listener.authentication))",
    holds: |spec| {
        spec.enabled_registry().is_none()
            || spec.authorization.is_none()
            || spec.listeners.iter().any(|listener| listener.authentication.is_some())
    },
}];

/// Adds the violations of `spec.schemaRegistry`.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    check(SPEC, "spec", spec, violations);
    let Some(registry) = &spec.schema_registry else { return };
    exposure::check_registry(registry, violations);
    if let Some(resources) = &registry.resources {
        check_resources("spec.schemaRegistry.resources", resources, violations);
    }
    if let Some(template) = &registry.template {
        violations.extend(template.metadata_violations("spec.schemaRegistry.template"));
    }
}
