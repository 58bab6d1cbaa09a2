//! The schema registry of a `KafkaCluster`, and how the cluster's security settings apply to it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    KafkaClusterSpec, Listener, ListenerAuthenticationType as Type, ListenerType, Resources, check_resources,
};
use crate::rule::{Rule, check};
use crate::{PodTemplate, Violation};

/// Settings of a cluster's schema registry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::template::misplaced::pod_fields)]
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
}

const fn one() -> u16 {
    1
}

impl SchemaRegistry {
    /// The port of the REST API.
    pub const PORT: u16 = 8081;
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

    /// The listener at which the schema registry checks its callers. Passwords come before tokens, and TLS before
    /// plaintext. PLAIN accepts the users of both SCRAM mechanisms, so it comes first where it is encrypted.
    pub fn registry_login_listener(&self) -> Option<&Listener> {
        let internal = self.listeners.iter().filter(|it| it.kind == ListenerType::Internal);
        let with_sasl = internal.filter(|it| it.sasl_mechanism().is_some());
        with_sasl.filter(|_| self.enabled_registry().is_some()).min_by_key(|listener| {
            let is = |kind| listener.authentication_type() == Some(kind);
            (is(Type::OAuth), !listener.tls, is(Type::Plain) != listener.tls, is(Type::ScramSha256))
        })
    }
}

pub(super) const SPEC: &[Rule<KafkaClusterSpec>] = &[Rule {
    field: "schemaRegistry",
    message: "the cluster has authentication or authorization, so the schema registry requires logins, but no internal \
              listener checks passwords or tokens: add one to spec.listeners, such as {name: scram, port: 9096, \
              type: internal, tls: true, authentication: {type: scram-sha-512}}",
    cel: "!has(self.schemaRegistry) || !self.schemaRegistry.enabled || \
          !(has(self.authorization) || self.listeners.exists(listener, has(listener.authentication))) || \
          self.listeners.exists(listener, listener.type == 'internal' && has(listener.authentication) && \
          listener.authentication.type != 'tls')",
    holds: |spec| {
        spec.enabled_registry().is_none()
            || !spec.requires_logins()
            || spec.registry_login_listener().is_some()
    },
}];

/// Adds the violations of `spec.schemaRegistry`.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    check(SPEC, "spec", spec, violations);
    let Some(registry) = &spec.schema_registry else { return };
    if let Some(resources) = &registry.resources {
        check_resources("spec.schemaRegistry.resources", resources, violations);
    }
    if let Some(template) = &registry.template {
        violations.extend(template.metadata_violations("spec.schemaRegistry.template"));
    }
}
