//! `spec.audit` and its rules.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::KafkaClusterSpec;
use crate::Violation;
use crate::rule::{Rule, check, validations};

/// Settings of the audit log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(AUDIT, &[])))]
pub struct Audit {
    /// The classes of events to record. `[]` turns the audit log off. Defaults to `[Changes]`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 4), extend("x-kubernetes-list-type" = "set"))]
    pub events: Option<Vec<AuditClass>>,
    /// Principals such as `User:lag-exporter` that are left out of `Logins` and `Access`. Their changes and denials
    /// are still recorded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 400)), extend("x-kubernetes-list-type" = "set"))]
    pub exclude_principals: Vec<String>,
}

/// A class of audit events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum AuditClass {
    /// Changes of topics, configs, ACLs, users, groups, schemas and the cluster.
    Changes,
    /// Successful and failed logins.
    Logins,
    /// Operations that the ACLs do not allow.
    Denials,
    /// The first read or write of a topic on a connection.
    Access,
}

impl Audit {
    /// The classes that are recorded.
    pub fn classes(&self) -> BTreeSet<AuditClass> {
        self.events.as_deref().unwrap_or(&[AuditClass::Changes]).iter().copied().collect()
    }
}

impl AuditClass {
    /// The name in a manifest and in `ottla.audit.events`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Changes => "Changes",
            Self::Logins => "Logins",
            Self::Denials => "Denials",
            Self::Access => "Access",
        }
    }
}

const AUDIT: &[Rule<Audit>] = &[Rule {
    field: "excludePrincipals",
    message: "write one principal with its type in each entry, such as User:lag-exporter, without ';', control \
              characters, or white space around the name",
    cel: r"!has(self.excludePrincipals) || self.excludePrincipals.all(principal, principal.matches('^[A-Za-z]+:\\PZ') && !principal.matches('[;\\p{Cc}]|\\pZ$|,User:'))",
    holds: |audit| audit.exclude_principals.iter().all(|principal| is_principal(principal)),
}];

/// Adds the violations of `spec.audit`.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    if let Some(audit) = &spec.audit {
        check(AUDIT, "spec.audit", audit, violations);
    }
}

fn is_principal(text: &str) -> bool {
    let Some((kind, name)) = text.split_once(':') else { return false };

    let has_type = !kind.is_empty() && kind.bytes().all(|byte| byte.is_ascii_alphabetic());
    let has_name = !name.is_empty() && name.trim() == name && !name.contains(char::is_control);
    let is_list = name.contains(';') || name.contains(",User:");
    has_type && has_name && !is_list
}
