//! The mistakes of a `KafkaExternalCluster` that no API server finds.

use api::KafkaExternalClusterSpec;
use plan::Reason;
use plan::rules::policies;
use plan::rules::secret_access::Reader;

use super::Findings;
use super::workers::{labelled_secret, secret_rules};
use crate::fleet::Fleet;
use crate::input::Kind;

pub(super) fn check(fleet: &Fleet<'_>, spec: &KafkaExternalClusterSpec, findings: &mut Findings<'_>) {
    let entry = findings.entry;
    if fleet.get(&entry.id.as_reference()).is_some() {
        findings.stalls([plan::rules::external::name_taken(&entry.id.name)]);
    }

    if !findings.has_error_in("spec.topicPolicies") {
        findings.violations(Reason::InvalidSpec, policies::compile(&spec.topic_policies).err());
    }

    let rules = secret_rules(fleet, &entry.id.namespace);
    for (field, source) in spec.secret_refs() {
        let path = format!("spec.{field}");
        findings.check_secret_key(fleet, &path, &source);

        // A Secret that the input lacks is taken to have the label.
        let mut secret = labelled_secret();
        if let Some(declared) = fleet.get(&entry.neighbour(Kind::Secret, &source.name)) {
            secret.labels.retain(|key, value| declared.object["metadata"]["labels"][key] == *value);
        }
        findings.stalls(rules.check(Reader::Link, &path, &source.name, Some(&secret)).err());
    }
}
