//! The validation of a `KafkaSchema`. Only the registry parses the text.

use std::sync::LazyLock;

use serde_json::Value;

use crate::rule::{Rule, Transition, check};
use crate::schema::{schema_of, schema_violations};
use crate::{KafkaSchema, KafkaSchemaSpec, Violation};

const MOVED: &str =
    "a subject cannot move to another cluster: restore the previous value, or create another KafkaSchema";

/// These fields can be corrected as long as the schema has not been registered.
pub(crate) const CHANGES: &[Transition<KafkaSchema>] = &[
    Transition {
        field: "spec.cluster",
        message: MOVED,
        cel: "self.spec.cluster == oldSelf.spec.cluster || !has(oldSelf.status) || !has(oldSelf.status.id) || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster == change.old.spec.cluster
                || !change.status_has("id")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.clusterNamespace",
        message: MOVED,
        cel: "(has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == \
              (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || \
              !has(oldSelf.status) || !has(oldSelf.status.id) || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster_namespace == change.old.spec.cluster_namespace
                || !change.status_has("id")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.subject",
        message: "a subject cannot be renamed: restore the previous name, or create another KafkaSchema",
        cel: "(has(self.spec.subject) ? self.spec.subject : self.metadata.name) == \
              (has(oldSelf.spec.subject) ? oldSelf.spec.subject : self.metadata.name) || \
              !has(oldSelf.status) || !has(oldSelf.status.id)",
        holds: |change| {
            change.keeps(|schema| schema.spec.subject.as_ref().unwrap_or(&schema.metadata.name))
                || !change.status_has("id")
        },
    },
];

pub(super) const SPEC: &[Rule<KafkaSchemaSpec>] = &[
    Rule {
        field: "subject",
        message: "a subject has no control characters: remove the line break or tab",
        cel: "!has(self.subject) || !self.subject.matches('[[:cntrl:]]')",
        holds: |spec| !spec.subject.as_ref().is_some_and(|it| it.contains(|c: char| c.is_ascii_control())),
    },
    // The level of a name such as `:.staging:` is that of a whole context, and `:.:a` is a second name of `a`.
    Rule {
        field: "subject",
        message: "only a subject in a context starts with ':': write it as ':.CONTEXT:NAME'",
        cel: "!has(self.subject) || !self.subject.startsWith(':') || self.subject.matches('^:[.][^:]+:.')",
        holds: |spec| {
            spec.subject.as_deref().and_then(|it| it.strip_prefix(':')).is_none_or(|rest| {
                let parts = rest.strip_prefix('.').and_then(|rest| rest.split_once(':'));
                parts.is_some_and(|(context, name)| !context.is_empty() && !name.is_empty())
            })
        },
    },
    Rule {
        field: "subject",
        message: "the schema registry reserves this name: use another subject",
        cel: "!has(self.subject) || !(self.subject in ['*', '__GLOBAL', '__EMPTY'])",
        holds: |spec| !matches!(spec.subject.as_deref(), Some("*" | "__GLOBAL" | "__EMPTY")),
    },
];

/// The OpenAPI schema of the spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaSchemaSpec>);

/// Validates a `KafkaSchema`.
pub(crate) fn violations(schema: &KafkaSchema) -> Vec<Violation> {
    let mut violations = schema_violations(&SCHEMA, "spec", &schema.spec);
    check(SPEC, "spec", &schema.spec, &mut violations);
    violations
}
