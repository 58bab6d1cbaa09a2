//! The validation rules of a `KafkaExternalCluster`, in CEL and in Rust. Its login, grants and policies have the rules
//! of a link and of a `KafkaCluster`.

use std::sync::LazyLock;

use serde_json::Value;

use super::{ExternalMode, ExternalRegistry, KafkaExternalClusterSpec};
use crate::kafka_mirror_link::{self, LinkAuthenticationType};
use crate::rule::{Rule, Transition, admission_validations, check, validations};
use crate::schema::{schema_of, schema_violations};
use crate::{Violation, kafka_cluster, kafka_user};

/// The schema of the spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaExternalClusterSpec>);

const SPEC: &[Rule<KafkaExternalClusterSpec>] = &[
    Rule {
        field: "bootstrapServers",
        message: "use host:port, separated by commas, as in kafka-0.example.com:9092,kafka-1.example.com:9092",
        cel: r"(self.bootstrapServers + ',').matches('^( *([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\]):[0-9]{1,5} *,)+$')",
        holds: |spec| spec.bootstrap_servers.split(',').all(kafka_mirror_link::is_address),
    },
    Rule {
        field: "tls",
        message: "a client certificate needs TLS: set tls, if only to {}",
        cel: "!has(self.authentication) || self.authentication.type != 'tls' || has(self.tls)",
        holds: |spec| {
            spec.tls.is_some()
                || spec.authentication.as_ref().is_none_or(|login| login.kind != LinkAuthenticationType::Tls)
        },
    },
    Rule {
        field: "tls",
        message: "the type aws-iam needs TLS: set tls, if only to {}",
        cel: "!has(self.authentication) || self.authentication.type != 'aws-iam' || has(self.tls)",
        holds: |spec| {
            spec.tls.is_some()
                || spec
                    .authentication
                    .as_ref()
                    .is_none_or(|login| login.kind != LinkAuthenticationType::AwsIam)
        },
    },
];

/// The rules for a new resource. A required field would also refuse the manifest of an existing one at its next sync.
const CREATION: &[Rule<KafkaExternalClusterSpec>] = &[Rule {
    field: "mode",
    message: "choose a mode: Observe, in which the operator writes nothing and reports the differences, or Manage",
    cel: "oldSelf.hasValue() || has(self.mode)",
    holds: |spec| spec.mode.is_some(),
}];

pub(crate) const CHANGES: &[Transition<KafkaExternalClusterSpec>] = &[Transition {
    field: "mode",
    message: "without a mode the operator would begin to write: keep Observe, or set Manage",
    cel: "has(self.mode) || !has(oldSelf.mode) || oldSelf.mode != 'Observe'",
    holds: |change| change.new.mode.is_some() || change.old.mode != Some(ExternalMode::Observe),
}];

pub(super) const REGISTRY: &[Rule<ExternalRegistry>] = &[
    Rule {
        field: "url",
        message: "use one URL that starts with https:// or http://, without a login or a query",
        cel: "self.url.matches('^https?://[^@,?# ]+$')",
        holds: |registry| {
            let address = registry.url.strip_prefix("https://").or(registry.url.strip_prefix("http://"));
            address.is_some_and(|address| !address.is_empty() && !address.contains(['@', ',', '?', '#', ' ']))
        },
    },
    Rule {
        field: "",
        message: "set username and password together",
        cel: "has(self.username) == has(self.password)",
        holds: |registry| registry.username.is_some() == registry.password.is_some(),
    },
];

/// The `x-kubernetes-validations` of the spec.
pub(super) fn spec_validations() -> Vec<Value> {
    [validations(SPEC, CHANGES), admission_validations(CREATION)].concat()
}

impl KafkaExternalClusterSpec {
    /// Why no new resource can have this spec, although an existing one may keep it.
    pub fn creation_violations(&self) -> Vec<Violation> {
        let mut violations = Vec::new();
        check(CREATION, "spec", self, &mut violations);
        violations
    }

    /// Validates the spec, without looking up other resources.
    pub fn violations(&self) -> Vec<Violation> {
        let mut violations = schema_violations(&super::SCHEMA, "spec", self);
        check(SPEC, "spec", self, &mut violations);

        if let Some(login) = &self.authentication {
            check(kafka_mirror_link::AUTHENTICATION, "spec.authentication", login, &mut violations);
        }
        if let Some(registry) = &self.schema_registry {
            check(REGISTRY, "spec.schemaRegistry", registry, &mut violations);
        }
        for (field, source) in self.secret_refs() {
            check(kafka_user::SECRET_KEY_REF, &format!("spec.{field}"), &source, &mut violations);
        }

        kafka_cluster::check_grants(&self.user_namespaces, &self.mirror_namespaces, &mut violations);
        kafka_cluster::check_policies(&self.topic_policies, &mut violations);
        violations
    }
}
