//! The `KafkaConnect`s and `KafkaConnector`s of a manifest, checked against its other objects.

use std::collections::BTreeMap;

use api::{FileError, Place};
use plan::kinds::connect::ManagedConnect;
use plan::kinds::connectors::{ManagedConnector, Workers};
use plan::objects::secret::Secret;

use crate::error::at_field;
use crate::resources::Resources;

/// A `KafkaConnect` of the manifest.
#[derive(Debug)]
pub(crate) struct Declared {
    pub(crate) resource: ManagedConnect,
    pub(super) place: Place,
    /// The key of `spec.user` in [`Resources::users`].
    pub(super) user: Option<String>,
    /// Those of `spec.secrets`.
    pub(crate) secrets: BTreeMap<String, Secret>,
    pub(super) connectors: Vec<ManagedConnector>,
}

/// Adds the resources to their clusters.
pub(crate) fn declare(
    clusters: &mut [Resources],
    connects: Vec<(api::KafkaConnect, Place)>,
    connectors: Vec<(api::KafkaConnector, Place)>,
    secrets: &[Place],
) -> Result<(), FileError> {
    for (connect, place) in connects {
        let resource = ManagedConnect::declared(&connect);
        let name = &resource.name;
        let cluster = &resource.spec.cluster;
        if clusters.iter().flat_map(|it| &it.connects).any(|other| other.resource.name == *name) {
            return Err(place
                .error_at("metadata.name", format!("there is a second KafkaConnect '{name}': rename one")));
        }

        let Some(cluster) = clusters.iter_mut().find(|it| it.cluster.metadata.name == *cluster) else {
            return Err(place.error_at(
                "spec.cluster",
                format!("there is no KafkaCluster '{cluster}' in this file: add it"),
            ));
        };

        cluster.connects.push(Declared::new(resource, place, cluster, secrets)?);
    }
    for (connector, place) in connectors {
        let connector = ManagedConnector::declared(&connector);
        let name = &connector.name;
        let connect = &connector.spec.connect;
        let mut connects = clusters.iter_mut().flat_map(|it| &mut it.connects);
        let Some(connect) = connects.find(|it| {
            it.resource.name == *connect && may_match(&it.resource.namespace, &connector.namespace)
        }) else {
            return Err(place.error_at(
                "spec.connect",
                format!("there is no KafkaConnect '{connect}' of this namespace in this file: add it"),
            ));
        };

        if connect.connectors.iter().any(|other| other.name == *name) {
            return Err(place.error_at(
                "metadata.name",
                format!("there is a second KafkaConnector '{name}': rename one"),
            ));
        }

        if let Some(problem) = connector.config_problem(&connect.workers()) {
            return Err(at_field(&place, &problem));
        }
        connect.connectors.push(connector);
    }
    Ok(())
}

/// An object without a namespace can be applied to any.
fn may_match(namespace: &str, other: &str) -> bool {
    namespace == other || namespace.is_empty() || other.is_empty()
}

/// Kubernetes' rule for the keys of a Secret, which become file names.
fn is_file_name(key: &str) -> bool {
    !matches!(key, "" | ".")
        && !key.starts_with("..")
        && key.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it))
}

fn find_secret(name: &str, namespace: &str, secrets: &[Place]) -> Result<Secret, String> {
    let object = secrets.iter().map(Place::to_json).rfind(|it| {
        it["metadata"]["name"] == name
            && may_match(it["metadata"]["namespace"].as_str().unwrap_or_default(), namespace)
    });
    let object = object.ok_or_else(|| format!("there is no Secret '{name}' in this file: add it"))?;
    let secret = Secret::from_json(&object);

    let mut keys = ["data", "stringData"]
        .into_iter()
        .filter_map(|field| object[field].as_object())
        .flat_map(|it| it.keys());
    if let Some(key) = keys.find(|key| !secret.data.contains_key(*key)) {
        return Err(format!(
            "the value of {key:?} in Secret '{name}' is invalid: quote it in stringData, or write base64 in data"
        ));
    }

    let invalid = secret.data.keys().map(String::as_str).chain([name]).find(|key| !is_file_name(key));
    match invalid {
        Some(key) => Err(format!(
            "{key:?} of Secret '{name}' cannot be a file name: use letters, digits, '-', '_' and '.'"
        )),
        None => Ok(secret),
    }
}

impl Declared {
    fn new(
        resource: ManagedConnect,
        place: Place,
        cluster: &Resources,
        secrets: &[Place],
    ) -> Result<Self, FileError> {
        let spec = &resource.spec;
        if let Some(index) = spec.plugins.iter().position(|plugin| plugin.image.is_some()) {
            let message = format!(
                "ottla up cannot take plugin '{}' from an image: give its url and sha256, or its Maven coordinates",
                spec.plugins[index].name
            );
            return Err(place.error_at(&format!("spec.plugins[{index}].image"), message));
        }

        resource.check_storage_topics().map_err(|verdict| at_field(&place, &verdict))?;
        for other in cluster.connects.iter().map(|other| &other.resource) {
            if let Some(shared) = resource.shared_with(other) {
                return Err(place.error_at(
                    "spec",
                    format!("KafkaConnect '{}' also has {shared}: give each its own", other.name),
                ));
            }
        }

        let user = spec.user.as_ref().map(|name| {
            let mut users = cluster.users.iter();
            let found = users.find(|(_, it)| {
                it.resource.name == *name && may_match(&it.resource.namespace, &resource.namespace)
            });
            let message = format!(
                "there is no KafkaUser '{name}' of KafkaCluster '{}' in this file: add it",
                spec.cluster
            );
            let (id, user) = found.ok_or_else(|| place.error_at("spec.user", message))?;
            ManagedConnect::check_login(&user.resource).map_err(|verdict| at_field(&place, &verdict))?;
            Ok::<_, FileError>(id.clone())
        });

        let secrets = spec.secrets.iter().enumerate().map(|(index, name)| {
            let found = find_secret(name, &resource.namespace, secrets).map(|secret| (name.clone(), secret));
            found.map_err(|message| place.error_at(&format!("spec.secrets[{index}]"), message))
        });
        Ok(Self {
            user: user.transpose()?,
            secrets: secrets.collect::<Result<_, _>>()?,
            resource,
            place,
            connectors: Vec::new(),
        })
    }

    /// What the manifest says about the worker.
    pub(super) fn workers(&self) -> Workers {
        let mut workers = Workers {
            providers: self.resource.providers(),
            user: self.resource.spec.user.clone(),
            ..Workers::default()
        };
        for (name, secret) in &self.secrets {
            workers.secrets.insert(name.clone(), Some(secret.data.keys().cloned().collect()));
            workers.redactor.add_secret(secret);
        }
        workers
    }

    /// Whether it has a worker. With `replicas: 0`, its connectors must not run.
    pub(super) fn has_worker(&self) -> bool {
        self.resource.spec.replicas > 0
    }

    /// The fields that are set but apply only on Kubernetes.
    pub(crate) fn ignored_fields(&self) -> impl Iterator<Item = String> {
        let spec = &self.resource.spec;
        let fields = [
            ("replicas", spec.replicas > 1),
            ("image", spec.image.is_some()),
            ("checkPlugins", spec.check_plugins.is_some()),
            ("serviceAccountName", spec.service_account_name.is_some()),
            ("template", spec.template.is_some()),
            ("inheritedMetadata", spec.inherited_metadata.is_some()),
            ("podDisruptionBudget", spec.pod_disruption_budget.is_some()),
            ("networkPolicy", spec.network_policy.is_some()),
        ];
        fields
            .into_iter()
            .filter(|(_, is_set)| *is_set)
            .map(|(field, _)| format!("spec.{field} of connect {}", self.resource.name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_worker_would_lack_is_named_before_anything_starts() {
        let example = include_str!("../../../../examples/debezium.yaml");
        assert_eq!(Resources::parse("f.yaml", example).unwrap().connects[0].connectors.len(), 1);
        for (from, to, expected) in [
            ("  user: debezium", "  user: nobody", "no KafkaUser 'nobody'"),
            ("connect: cdc", "connect: other", "no KafkaConnect 'other'"),
            ("[shop-db]", "[other]", "no Secret 'other'"),
            ("[shop-db]", "[]", "add it to spec.secrets"),
            ("shop-db:password", "shop-db:pass", "no key 'pass'"),
            ("password: change-me", "../password: x", "cannot be a file name"),
            ("password: change-me", "password: 1234", "quote it"),
            (
                "  - name: debezium-postgres",
                "  - {name: a, image: b, path: /c}\n  - name: d",
                "plugin 'a' from an image",
            ),
        ] {
            let errors = Resources::parse("f.yaml", &example.replace(from, to)).unwrap_err();
            assert!(errors[0].to_string().contains(expected), "{to}: {errors:?}");
        }
    }
}
