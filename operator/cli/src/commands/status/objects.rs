//! Reads the Kubernetes objects that a status is made of.

pub use admin::objects::Objects;
use serde_json::Value;

use super::{items, text};
use crate::session::kubectl::Kubectl;
use crate::terminal::failure::{CommandError, note};

/// Reads the named cluster, or else all of them.
pub async fn read(
    kubectl: &Kubectl,
    name: Option<&str>,
    all_namespaces: bool,
) -> Result<Objects, CommandError> {
    let clusters = match name {
        Some(name) => vec![kubectl.cluster(name).await?],
        None => list_clusters(kubectl, all_namespaces).await?,
    };
    if clusters.is_empty() {
        return Err(if all_namespaces {
            CommandError::new("there is no KafkaCluster", "ottla example quickstart | kubectl apply -f -")
        } else {
            CommandError::new("the namespace has no KafkaCluster", "ottla status --all-namespaces")
        });
    }

    let has_grants = |cluster: &Value| {
        let fields = ["topicNamespaces", "userNamespaces", "mirrorNamespaces"];
        fields.iter().any(|field| !items(&cluster["spec"][field]).is_empty())
    };
    let everywhere = all_namespaces || clusters.iter().any(has_grants);
    let resources = async |kind: &str| match list(kubectl, &[kind], everywhere).await {
        Err(_) if everywhere && !all_namespaces => {
            (list(kubectl, &[kind], /* all_namespaces */ false).await, true)
        }
        listed => (listed, false),
    };
    let pods = ["pods", "--selector", "ottla.dev/pool"];
    let (pods, topics, users, links, groups, schemas, connects, connectors) = tokio::join!(
        list(kubectl, &pods, all_namespaces),
        resources("kafkatopics.ottla.dev"),
        resources("kafkausers.ottla.dev"),
        resources("kafkamirrorlinks.ottla.dev"),
        resources("kafkagroups.ottla.dev"),
        resources("kafkaschemas.ottla.dev"),
        resources("kafkaconnects.ottla.dev"),
        resources("kafkaconnectors.ottla.dev"),
    );

    // An installation from before these kinds lacks their CRDs.
    let [groups, schemas, connects, connectors] =
        [groups, schemas, connects, connectors].map(|listed| match listed {
            (Err(failure), _) if lacks_crd(&failure) => (Ok(Vec::new()), false),
            listed => listed,
        });

    let listed = |result: Result<Vec<Value>, CommandError>| result.map_err(|failure| failure.message);
    Ok(Objects {
        clusters,
        lacks_other_namespaces: topics.1
            || users.1
            || links.1
            || [&groups, &schemas, &connects, &connectors].iter().any(|it| it.1 && it.0.is_ok()),
        pods: listed(pods),
        topics: listed(topics.0),
        users: listed(users.0),
        links: listed(links.0),
        groups: listed(groups.0),
        schemas: listed(schemas.0),
        connects: listed(connects.0),
        connectors: listed(connectors.0),
    })
}

/// The clusters of both kinds. A role from before `KafkaExternalCluster` still gets the others.
async fn list_clusters(kubectl: &Kubectl, all_namespaces: bool) -> Result<Vec<Value>, CommandError> {
    let (own, external) = tokio::join!(
        list(kubectl, &["kafkaclusters.ottla.dev"], all_namespaces),
        list(kubectl, &["kafkaexternalclusters.ottla.dev"], all_namespaces)
    );

    let mut clusters = own?;
    match external {
        Ok(external) => clusters.extend(external),
        Err(failure) if lacks_crd(&failure) => {}
        Err(failure) => note(&format!(
            "warning: external clusters are not shown: {}",
            super::screen::printable(&failure.message)
        )),
    }
    Ok(clusters)
}

fn lacks_crd(failure: &CommandError) -> bool {
    failure.message.contains("doesn't have a resource type")
}

async fn list(kubectl: &Kubectl, what: &[&str], all_namespaces: bool) -> Result<Vec<Value>, CommandError> {
    let scope: &[&str] = if all_namespaces { &["--all-namespaces"] } else { &[] };
    let mut list = kubectl.get(&[what, scope].concat()).await?;
    let mut objects = match list.get_mut("items").map(Value::take) {
        Some(Value::Array(objects)) => objects,
        _ => Vec::new(),
    };

    // Pod 10 follows pod 9.
    objects.sort_by_cached_key(|object| {
        let name = text(&object["metadata"]["name"]);
        let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
        (text(&object["metadata"]["namespace"]).to_owned(), stem.to_owned(), name.len(), name.to_owned())
    });
    Ok(objects)
}
