//! The part of [the rule for Secrets](crate::rules::secret_access) that a manifest alone decides,
//! for `ottla up` and `ottla import`.

use api::AnyResource;

use crate::kinds::connect::ManagedConnect;
use crate::kinds::users::ClusterFacts;
use crate::objects::security_names::is_public;
use crate::objects::verdict::Verdict;
use crate::rules::secret_access::{PASSWORD_FIELD, Reader, SecretRules};

/// Checks the Secrets that a `KafkaUser` or `KafkaConnect` names against the clusters and links among `all`.
///
/// # Errors
/// It names one that the operator would refuse.
pub fn check_declared<'a>(
    resource: &AnyResource,
    all: impl IntoIterator<Item = &'a AnyResource>,
) -> Result<(), Verdict> {
    match resource {
        AnyResource::KafkaUser(user) => {
            let Some(source) = user.spec.password_ref() else { return Ok(()) };
            let reader = Reader::Password { key: &source.key };
            rules_beside(&user.metadata, all).check(reader, PASSWORD_FIELD, &source.name, None)
        }
        AnyResource::KafkaConnect(connect) => {
            let rules = rules_beside(&connect.metadata, all);
            for (reader, field, name) in ManagedConnect::declared(connect).named_secrets() {
                // The operator writes these, so a manifest does not have them.
                let is_known_to_workers = is_public(&name) || connect.spec.user.as_ref() == Some(&name);
                if !is_known_to_workers {
                    rules.check(reader, field, &name, None)?;
                }
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

fn rules_beside<'a>(reader: &api::ObjectMeta, all: impl IntoIterator<Item = &'a AnyResource>) -> SecretRules {
    let mut rules = SecretRules::default();
    for resource in all {
        match resource {
            AnyResource::KafkaCluster(cluster) if cluster.metadata.namespace == reader.namespace => {
                let facts = ClusterFacts::new(&cluster.metadata.name, &cluster.spec, &[], None);
                rules.add_cluster_secrets(facts.secret_names);
            }
            AnyResource::KafkaExternalCluster(cluster) if cluster.metadata.namespace == reader.namespace => {
                rules.add_external_cluster(&cluster.metadata.name, &cluster.spec);
            }
            AnyResource::KafkaMirrorLink(link) if link.metadata.namespace == reader.namespace => {
                rules.add_link(&link.metadata.name, &link.spec);
            }
            _ => {}
        }
    }
    rules
}
