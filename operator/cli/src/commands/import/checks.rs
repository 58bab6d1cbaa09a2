//! Runs converted resources through the validation of the operator, of the mirror worker and of `ottla check`.

use std::collections::{BTreeMap, BTreeSet};

use api::{AnyResource, FileError, KafkaCluster, ManifestFile, Violation};
use import::{Checks, Scope, Support};
use plan::cluster::forecast::spec_problem;
use plan::kinds::connect::ManagedConnect;
use plan::kinds::topics::{Change, ManagedTopic};
use plan::kinds::users::{ClusterFacts, ManagedUser};
use plan::objects::verdict::Verdict;
use plan::rules::grants::Grants;
use plan::rules::managed::Managed;
use plan::rules::secret_access::SecretRules;
use plan::rules::state_topics::StateTopics;
use plan::{Health, Reason};
use review::brokers::startup_violations;
use review::check::{Severity, at_field, facts_for_users, link_stalls, user_stalls};
use review::{Manifests, Role};
use serde_json::{Value, json};

use super::broker_configs;

/// The validation of this version of Ottla.
pub(super) struct Ottla;

/// A cluster of the input, with what its topics and users are checked against.
struct Cluster<'a> {
    resource: &'a KafkaCluster,
    grants: Grants,
    facts: ClusterFacts,
}

/// The first `KafkaTopic` for each topic, by the namespace and name of its cluster and its own name.
type Owners = BTreeMap<(String, String, String), String>;

impl Checks for Ottla {
    fn support(&self, scope: Scope, key: &str, value: &str) -> Support {
        broker_configs::support(scope, key, value)
    }

    fn refusals(&self, resources: &[AnyResource]) -> Vec<(usize, Violation)> {
        let clusters = resources.iter().filter_map(|resource| match resource {
            AnyResource::KafkaCluster(cluster) => Some(Cluster::new(cluster)),
            _ => None,
        });
        let clusters: Vec<Cluster<'_>> = clusters.collect();
        let find = |namespace: &str, name: &str| {
            let named = || clusters.iter().filter(|cluster| cluster.resource.metadata.name == name);
            let same = named().find(|cluster| cluster.namespace() == namespace);
            same.or_else(|| named().find(|cluster| cluster.may_be_in(namespace)))
        };

        let mut topics = Owners::new();
        let mut refusals = Vec::new();
        for (index, resource) in resources.iter().enumerate() {
            if let Err(verdict) = plan::kinds::declared_secrets::check_declared(resource, resources) {
                refusals.push((index, at_field(&verdict.message)));
                continue;
            }

            let violations = match resource {
                AnyResource::KafkaCluster(cluster) => for_cluster(cluster),
                AnyResource::KafkaTopic(topic) => {
                    let topic: ManagedTopic = Managed::declared(topic);
                    for_topic(&topic, find(topic.cluster_namespace(), &topic.spec.cluster), &mut topics)
                }
                AnyResource::KafkaUser(user) => {
                    let user: ManagedUser = Managed::declared(user);
                    for_user(&user, find(user.cluster_namespace(), &user.spec.cluster))
                }
                AnyResource::KafkaMirrorLink(link) => for_link(&Managed::declared(link), &clusters),
                AnyResource::KafkaConnect(connect) => {
                    for_connect(&Managed::declared(connect), &resources[..index])
                }
                // No import writes one.
                AnyResource::KafkaExternalCluster(_) => Vec::new(),
                // Only the registry and the workers know more than the API server.
                AnyResource::KafkaGroup(_) | AnyResource::KafkaSchema(_) | AnyResource::KafkaConnector(_) => {
                    Vec::new()
                }
            };
            refusals.extend(violations.into_iter().map(|violation| (index, violation)));
        }

        // `ottla check` would repeat a refusal in other words.
        let refused: BTreeSet<usize> = refusals.iter().map(|(index, _)| *index).collect();
        refusals.extend(check_errors(resources).filter(|(index, _)| !refused.contains(index)));
        refusals
    }
}

/// The errors that `ottla check` finds in the result, each with the index of its resource.
fn check_errors(resources: &[AnyResource]) -> impl Iterator<Item = (usize, Violation)> {
    let objects: Vec<Value> = resources.iter().map(|resource| json!(resource)).collect();
    let to_file = |(index, object): (usize, &Value)| ManifestFile {
        name: index.to_string(),
        bytes: object.to_string().into_bytes(),
    };
    let files: Vec<ManifestFile> = objects.iter().enumerate().map(to_file).collect();

    // A resource without a namespace is taken to be beside the others.
    let namespace = objects.iter().find_map(|object| object["metadata"]["namespace"].as_str());
    let manifests = Manifests::read(&files, namespace.unwrap_or("default"), Role::Reviewed);
    let mut findings = review::check::check(&manifests, &Manifests::default());

    // What a resource refers to may be converted in another run.
    let missing = [Reason::ClusterNotFound, Reason::ConnectNotFound].map(Reason::as_str);
    findings.retain(|finding| finding.severity == Severity::Error && !missing.contains(&finding.reason));

    findings.into_iter().map(|finding| {
        let FileError { file, field, message, .. } = finding.at_line;
        let index = file.parse().expect("each file is named after its index");
        (index, Violation { path: field.unwrap_or_default(), message })
    })
}

impl<'a> Cluster<'a> {
    fn new(resource: &'a KafkaCluster) -> Self {
        Self { resource, grants: Grants::from(&resource.spec), facts: facts_for_users(resource) }
    }

    fn namespace(&self) -> &str {
        self.resource.metadata.namespace.as_deref().unwrap_or_default()
    }

    /// A resource without a namespace can be applied in any.
    fn may_be_in(&self, namespace: &str) -> bool {
        self.namespace() == namespace || self.namespace().is_empty() || namespace.is_empty()
    }
}

fn stalls(verdicts: impl IntoIterator<Item = Verdict>) -> impl Iterator<Item = Violation> {
    verdicts.into_iter().filter(|it| it.health == Health::Stalled).map(|it| at_field(&it.message))
}

fn for_cluster(cluster: &KafkaCluster) -> Vec<Violation> {
    let invalid = spec_problem(cluster).filter(|problem| problem.reason == Reason::InvalidSpec);
    invalid.iter().map(|problem| at_field(&problem.message)).chain(startup_violations(cluster)).collect()
}

fn for_topic(topic: &ManagedTopic, cluster: Option<&Cluster<'_>>, owners: &mut Owners) -> Vec<Violation> {
    let mut violations = broker_configs::for_topic(&topic.spec, cluster.map(|cluster| cluster.resource));
    if let Some(Cluster { grants, .. }) = cluster {
        violations.extend(stalls(topic.denial(grants)));
        if let Some(state_topic) = StateTopics::for_cluster(grants).get(topic.topic_name()) {
            violations.extend(state_topic.protect(&(&topic.spec).into(), None).err());
        }
        let resize = topic.spec.replicas.map(|to| Change::Resize { from: None, to });
        violations.extend(resize.and_then(|resize| resize.refusal(grants.broker_count)));
    }

    // Kafka does not tell '.' from '_' in the name of a new topic.
    let name = topic.topic_name().replace('.', "_");
    let key = (topic.cluster_namespace().to_owned(), topic.spec.cluster.clone(), name);
    let owner = owners.entry(key).or_insert_with(|| topic.name.clone());
    if *owner != topic.name {
        violations.push(at_field(&format!(
            "KafkaTopic '{owner}' has the same topic name, or one that differs only in '.' and '_': remove one"
        )));
    }
    violations
}

fn for_user(user: &ManagedUser, cluster: Option<&Cluster<'_>>) -> Vec<Violation> {
    let Some(Cluster { grants, facts, .. }) = cluster else { return Vec::new() };
    stalls(user_stalls(user, grants, facts)).collect()
}

fn for_link(link: &plan::kinds::links::ManagedLink, clusters: &[Cluster<'_>]) -> Vec<Violation> {
    let beside = clusters.iter().filter(|cluster| cluster.may_be_in(&link.namespace));
    let rules = SecretRules::new(beside.flat_map(|cluster| cluster.facts.secret_names.clone()).collect());

    // The namespace is part of the link's id.
    let namespace = if link.namespace.is_empty() { "default" } else { &link.namespace };
    let link = Managed { namespace: namespace.to_owned(), ..link.clone() };
    stalls(link_stalls(&link, &rules)).collect()
}

fn for_connect(connect: &ManagedConnect, earlier: &[AnyResource]) -> Vec<Violation> {
    let others = earlier.iter().filter_map(|resource| match resource {
        AnyResource::KafkaConnect(other) if other.spec.cluster == connect.spec.cluster => {
            Some(ManagedConnect { created_at: -1, ..Managed::declared(other) })
        }
        _ => None,
    });
    let refusal = connect.check(&others.collect::<Vec<_>>()).err();
    refusal.map(|verdict| Violation { path: String::new(), message: verdict.message }).into_iter().collect()
}
