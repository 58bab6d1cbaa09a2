//! The keys of the audit log, which nodes and the schema registry share.

use std::collections::BTreeSet;

use api::{Audit, AuditClass, KafkaClusterSpec};
use serde::{Deserialize, Serialize};

/// The key that sends the events to a file instead of standard output.
pub const AUDIT_FILE_KEY: &str = "ottla.audit.file";

/// `spec.audit` without the order of its lists, so that reordering them restarts no pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NodeAudit {
    events: BTreeSet<AuditClass>,
    exclude_principals: BTreeSet<String>,
}

impl NodeAudit {
    /// `None` without `spec.audit`: no key is rendered then, and images without an audit log still start.
    pub(crate) fn from_spec(spec: &KafkaClusterSpec) -> Option<Self> {
        spec.audit.as_ref().map(Self::from_audit)
    }

    fn from_audit(audit: &Audit) -> Self {
        Self {
            events: audit.classes(),
            exclude_principals: audit.exclude_principals.iter().cloned().collect(),
        }
    }

    pub(crate) fn entries(&self) -> [(&'static str, String); 2] {
        let classes: Vec<&str> = self.events.iter().map(|class| class.name()).collect();
        let events = if classes.is_empty() { "None".to_owned() } else { classes.join(",") };
        let excluded: Vec<&str> = self.exclude_principals.iter().map(String::as_str).collect();

        [("ottla.audit.events", events), ("ottla.audit.exclude.principals", excluded.join(";"))]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_list_is_not_the_default() {
        for (audit, expected) in [
            ("{}", ["Changes", ""]),
            ("{events: []}", ["None", ""]),
            (
                "{events: [Access, Logins], excludePrincipals: ['User:b', 'User:CN=a,O=c']}",
                ["Logins,Access", "User:CN=a,O=c;User:b"],
            ),
        ] {
            let entries = NodeAudit::from_audit(&api::from_yaml(audit).unwrap()).entries();
            assert_eq!(entries.map(|(_, value)| value), expected);
        }
    }
}
