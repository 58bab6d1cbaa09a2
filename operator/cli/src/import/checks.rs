//! Runs converted resources through the validation of the operator and of the mirror worker.

use std::collections::BTreeMap;

use api::kafka_mirror_link::Side;
use api::{AnyResource, KafkaCluster, ListenerStatus, Violation};
use import::{Checks, Scope, Support};
use plan::cluster::{Facts, Inputs};
use plan::connect::KafkaConnect;
use plan::links::CREDENTIALS_LABEL;
use plan::managed::{Grants, Managed, Verdict};
use plan::secret_access::SecretRules;
use plan::state_topics::StateTopics;
use plan::topics::{Change, KafkaTopic};
use plan::users::{Account, ClusterFacts, KafkaUser, Secret};
use plan::{Health, Reason};
use serde_json::json;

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
            if let Err(verdict) = plan::secret_access::check_declared(resource, resources) {
                refusals.push((index, at_field(&verdict.message)));
                continue;
            }

            let violations = match resource {
                AnyResource::KafkaCluster(cluster) => for_cluster(cluster),
                AnyResource::KafkaTopic(topic) => {
                    let topic: KafkaTopic = Managed::declared(topic);
                    for_topic(&topic, find(topic.cluster_namespace(), &topic.spec.cluster), &mut topics)
                }
                AnyResource::KafkaUser(user) => {
                    let user: KafkaUser = Managed::declared(user);
                    for_user(&user, find(user.cluster_namespace(), &user.spec.cluster))
                }
                AnyResource::KafkaMirrorLink(link) => for_link(&Managed::declared(link), &clusters),
                AnyResource::KafkaConnect(connect) => {
                    for_connect(&Managed::declared(connect), &resources[..index])
                }
                // Only the registry and the workers know more than the API server.
                AnyResource::KafkaGroup(_) | AnyResource::KafkaSchema(_) | AnyResource::KafkaConnector(_) => {
                    Vec::new()
                }
            };
            refusals.extend(violations.into_iter().map(|violation| (index, violation)));
        }
        refusals
    }
}

impl<'a> Cluster<'a> {
    fn new(resource: &'a KafkaCluster) -> Self {
        // Users wait for an address and a CA, whose values do not matter here.
        let status = |listener: &api::Listener| ListenerStatus {
            name: listener.name.clone(),
            bootstrap: format!("{}:{}", listener.name, listener.port),
            certificates: vec![listener.name.clone()],
            ..Default::default()
        };
        let statuses: Vec<_> = resource.spec.listeners.iter().map(status).collect();
        let facts = ClusterFacts::new(&resource.metadata.name, &resource.spec, &statuses, None);
        Self { resource, grants: Grants::from(&resource.spec), facts }
    }

    fn namespace(&self) -> &str {
        self.resource.metadata.namespace.as_deref().unwrap_or_default()
    }

    /// A resource without a namespace can be applied in any.
    fn may_be_in(&self, namespace: &str) -> bool {
        self.namespace() == namespace || self.namespace().is_empty() || namespace.is_empty()
    }
}

/// A status message, at the field that it starts with.
fn at_field(message: &str) -> Violation {
    let split = message.split_once(": ").filter(|(path, _)| path.starts_with("spec.") && !path.contains(' '));
    let (path, message) = split.unwrap_or(("", message));
    Violation { path: path.to_owned(), message: message.to_owned() }
}

fn stalls(verdicts: impl IntoIterator<Item = Verdict>) -> impl Iterator<Item = Violation> {
    verdicts.into_iter().filter(|it| it.health == Health::Stalled).map(|it| at_field(&it.message))
}

fn for_cluster(cluster: &KafkaCluster) -> Vec<Violation> {
    let mut stored = cluster.clone();
    stored.metadata.namespace.get_or_insert_with(|| "default".to_owned());
    let inputs = Inputs {
        cluster: stored,
        uid: String::new(),
        generation: 1,
        status: Default::default(),
        operator_image: "ottla".to_owned(),
        upgrades_clusters: false,
        image_pull_secrets: Vec::new(),
        operator_namespace: String::new(),
        new_cluster_id: "A".repeat(22),
        replication_factors: BTreeMap::new(),
        now: jiff::Timestamp::now().to_string(),
    };

    // The other problems are about the objects of a namespace, or repeat those of the broker.
    let problems = plan::cluster::plan(&Facts::new(inputs, plan::Objects::new())).problems;
    let invalid = problems.iter().filter(|problem| problem.reason == Reason::InvalidSpec);
    invalid.map(|problem| at_field(&problem.message)).chain(broker_configs::for_cluster(cluster)).collect()
}

fn for_topic(topic: &KafkaTopic, cluster: Option<&Cluster<'_>>, owners: &mut Owners) -> Vec<Violation> {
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

fn for_user(user: &KafkaUser, cluster: Option<&Cluster<'_>>) -> Vec<Violation> {
    let Some(Cluster { grants, facts, .. }) = cluster else { return Vec::new() };
    if let Some(denial) = user.denial(grants) {
        return stalls([denial]).collect();
    }

    let account = Account { acls: facts.has_authorization.then(Default::default), ..Account::default() };
    let facts = plan::users::Facts {
        uid: "",
        cluster: facts,
        grants,
        account: &account,
        secret: None,
        password_secret: None,
        secret_rules: &SecretRules::new(facts.secret_names.clone()),
        refused: &Default::default(),
        now: jiff::Timestamp::now(),
    };

    // A plan that waits for a password or a CA does not get to the ACLs.
    let mut without_credentials = user.clone();
    without_credentials.spec.authentication = None;
    let verdict = |user: &KafkaUser| user.plan(&facts).map_or_else(|verdict| verdict, |plan| plan.verdict);
    stalls([user, &without_credentials].map(verdict)).collect()
}

fn for_link(link: &plan::links::KafkaMirrorLink, clusters: &[Cluster<'_>]) -> Vec<Violation> {
    let beside = clusters.iter().filter(|cluster| cluster.may_be_in(&link.namespace));
    let rules = SecretRules::new(beside.flat_map(|cluster| cluster.facts.secret_names.clone()).collect());
    // The Secrets are taken to exist, with their label and keys.
    let mut secrets: BTreeMap<String, Secret> = BTreeMap::new();
    let labelled = Secret::from_json(&json!({"metadata": {"labels": {CREDENTIALS_LABEL: "true"}}}));
    for (_, reference) in Side::BOTH.iter().flat_map(|side| link.spec.side(*side).secret_refs()) {
        let secret = secrets.entry(reference.name.clone()).or_insert_with(|| labelled.clone());
        secret.data.insert(reference.key.clone(), b"value".to_vec());
    }

    let [source, target] = Side::BOTH.map(|side| link.external_connection(side, &secrets, &rules));
    let mut verdicts = Vec::from_iter(link.template_problem());
    match (source, target) {
        (Ok(source), Ok(target)) => {
            // The namespace is part of the link's id.
            let namespace = if link.namespace.is_empty() { "default" } else { &link.namespace };
            let link = Managed { namespace: namespace.to_owned(), ..link.clone() };
            verdicts.extend(link.worker_config(source.endpoint, target.endpoint).err());
        }
        (source, target) => verdicts.extend(source.err().into_iter().chain(target.err())),
    }

    let filters = mirror::check_filters(&link.spec.settings).into_iter();
    stalls(verdicts).chain(filters.map(|it| Violation { path: format!("spec.{}", it.path), ..it })).collect()
}

fn for_connect(connect: &KafkaConnect, earlier: &[AnyResource]) -> Vec<Violation> {
    let others = earlier.iter().filter_map(|resource| match resource {
        AnyResource::KafkaConnect(other) if other.spec.cluster == connect.spec.cluster => {
            Some(KafkaConnect { created_at: -1, ..Managed::declared(other) })
        }
        _ => None,
    });
    let refusal = connect.check(&others.collect::<Vec<_>>()).err();
    refusal.map(|verdict| Violation { path: String::new(), message: verdict.message }).into_iter().collect()
}
