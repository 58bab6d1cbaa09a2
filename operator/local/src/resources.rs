//! The resources of a manifest, checked against each other: clusters with their topics, users and schemas, and links.

use std::collections::BTreeMap;

use api::{
    AnyResource, Changes, ClusterState, DeletionPolicy, Document, FileError, KafkaCluster, KafkaTopic,
    ManifestFile, Place, Rebalance, Skipped,
};

use plan::kinds::topics::ManagedTopic;

use crate::links::{self, Link};
use crate::security::{self, Given};
use crate::users::{self, User};

/// If more topics than this set an ignored field, the note gives their number instead of their names.
const TOPICS_NAMED_MAX: usize = 3;

/// Where the resources come from.
#[derive(Clone, Debug)]
pub enum Input {
    /// Files that together are one manifest; at least one.
    Files(Vec<ManifestFile>),
    /// A manifest that is built into the program.
    Text {
        /// What error messages call it, in place of a file name.
        name: &'static str,
        /// Its YAML.
        text: &'static str,
    },
}

/// Which clusters get a schema registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Registries {
    /// Those whose spec enables it.
    Declared,
    /// All of them.
    All,
}

/// The resources of a file.
#[derive(Debug)]
pub(crate) struct Declared {
    /// Its clusters in order; at least one.
    pub(crate) clusters: Vec<Resources>,
    /// Its mirror links.
    pub(crate) links: Vec<Link>,
    /// The objects of the file that are not Ottla's.
    pub(crate) skipped: Vec<Skipped>,
    /// Ottla's resources as the file has them, without its Secrets.
    pub(crate) objects: Vec<serde_json::Value>,
}

/// The resources of one cluster.
#[derive(Debug)]
pub(crate) struct Resources {
    /// The cluster.
    pub(crate) cluster: KafkaCluster,
    /// The cluster's location in the manifest.
    pub(crate) place: Place,
    /// Its topics by their names in Kafka.
    pub(crate) topics: BTreeMap<String, Topic>,
    /// Its users by the names of their directories.
    pub(crate) users: BTreeMap<String, User>,
    /// The groups whose configs it declares.
    pub(crate) groups: Vec<(plan::kinds::groups::ManagedGroup, Place)>,
    /// Its schemas, each after those that it refers to.
    pub(crate) schemas: Vec<(plan::kinds::schemas::ManagedSchema, Place)>,
    /// Its `KafkaConnect`s, with their connectors.
    pub(crate) connects: Vec<crate::connect::Declared>,
    /// What its listeners take from the Secrets of the file, by their names.
    pub(crate) given: BTreeMap<String, Given>,
    /// What its bucket takes from them.
    pub(crate) bucket_files: crate::remote::Files,
    /// The restore that creates or has created it.
    pub(crate) restore: Option<crate::restore::Restored>,
}

/// A topic of the manifest.
#[derive(Clone, Debug)]
pub(crate) struct Topic {
    pub(crate) desired: plan::objects::topic::Topic,
    /// What it is restored from if it does not exist.
    pub(crate) restore: Option<Box<api::TopicRestore>>,
    /// Its `KafkaTopic`.
    pub(crate) resource: ManagedTopic,
    /// How the audit log names that resource.
    pub(crate) attribution: String,
    /// The fields of its spec that apply only on Kubernetes.
    pub(crate) ignored_fields: Vec<&'static str>,
    /// Its location in the manifest.
    pub(crate) place: Place,
}

impl Declared {
    /// Reads and validates a manifest.
    ///
    /// # Errors
    /// It is invalid.
    pub(crate) fn read(input: &Input, registries: Registries) -> Result<Self, Vec<FileError>> {
        let mut manifest = match input {
            Input::Files(files) => files[0].parse_with(&files[1..])?,
            Input::Text { name, text } => {
                ManifestFile { name: (*name).to_owned(), bytes: (*text).into() }.parse()?
            }
        };
        if registries == Registries::All {
            crate::registry::enable_all(&mut manifest.documents)?;
        }
        Self::from_manifest(manifest)
    }

    #[cfg(test)]
    pub(crate) fn parse(name: &str, text: &str) -> Result<Self, Vec<FileError>> {
        Self::from_manifest(ManifestFile { name: name.to_owned(), bytes: text.into() }.parse()?)
    }

    fn from_manifest(manifest: api::Manifest) -> Result<Self, Vec<FileError>> {
        for Document { resource, place, .. } in &manifest.documents {
            let all = manifest.documents.iter().map(|document| &document.resource);
            plan::kinds::declared_secrets::check_declared(resource, all)
                .map_err(|verdict| vec![crate::error::at_field(place, &verdict)])?;
        }

        let mut clusters: Vec<(KafkaCluster, Place)> = Vec::new();
        let mut topics = Vec::new();
        let mut users = Vec::new();
        let mut links = Vec::new();
        let mut schemas = Vec::new();
        let mut connects = Vec::new();
        let mut connectors = Vec::new();
        let mut groups = Vec::new();
        let objects = manifest.documents.iter().map(|document| document.place.to_json()).collect();
        let first = manifest.documents.first().map(|document| document.place.clone());
        for Document { resource, place, .. } in manifest.documents {
            match resource {
                AnyResource::KafkaCluster(cluster) => {
                    let name = &cluster.metadata.name;
                    if clusters.iter().any(|(other, _)| other.metadata.name == *name) {
                        let message = format!("there is a second KafkaCluster '{name}': rename one");
                        return Err(vec![place.error_at("kind", message)]);
                    }
                    clusters.push((cluster, place));
                }
                AnyResource::KafkaExternalCluster(_) => {
                    let message = "ottla up manages only the brokers that it runs, and a KafkaExternalCluster needs the \
                                   operator: apply it with kubectl, or replace it with a KafkaCluster of that name";
                    return Err(vec![place.error_at("kind", message)]);
                }
                AnyResource::KafkaTopic(topic) => topics.push((topic, place)),
                AnyResource::KafkaUser(user) => users.push((user, place)),
                AnyResource::KafkaGroup(group) => groups.push((group, place)),
                AnyResource::KafkaSchema(schema) => schemas.push((schema, place)),
                AnyResource::KafkaConnect(connect) => connects.push((*connect, place)),
                AnyResource::KafkaConnector(connector) => connectors.push((connector, place)),
                AnyResource::KafkaMirrorLink(link) => links.push((*link, place)),
            }
        }
        if clusters.is_empty() {
            let error =
                first.map(|place| place.error_at("kind", "there is no KafkaCluster in this file: add one"));
            return Err(error.into_iter().collect());
        }
        let mut errors = Vec::new();
        let specs: Vec<&KafkaCluster> = clusters.iter().map(|(cluster, _)| cluster).collect();
        let links = links::declared(links, &specs, &manifest.secrets);
        let links = links.map_err(|more| errors.extend(more)).unwrap_or_default();
        for link in &links {
            users.extend(link.users.iter().map(|user| (user.clone(), link.place.clone())));
        }
        let names: Vec<String> = specs.iter().map(|cluster| format!("'{}'", cluster.metadata.name)).collect();
        let mut declared = Vec::new();
        for (cluster, place) in clusters {
            let name = &cluster.metadata.name;
            let topics = topics.extract_if(.., |(topic, _)| topic.spec.cluster == *name).collect();
            let users = users.extract_if(.., |(user, _)| user.spec.cluster == *name).collect();
            let schemas = schemas.extract_if(.., |(schema, _)| schema.spec.cluster == *name).collect();
            let schemas = crate::schemas::declared(&cluster, schemas);
            let schemas = schemas.map_err(|error| errors.push(error)).unwrap_or_default();
            let groups = groups.extract_if(.., |(group, _)| group.spec.cluster == *name).collect();
            let groups =
                crate::groups::declared(groups).map_err(|error| errors.push(error)).unwrap_or_default();
            match Resources::new(cluster, place, topics, users, &manifest.secrets) {
                Ok(resources) => declared.push(Resources { groups, schemas, ..resources }),
                Err(more) => errors.extend(more),
            }
        }
        let users = users.iter().map(|(user, place)| (&user.spec.cluster, place));
        let topics = topics.iter().map(|(topic, place)| (&topic.spec.cluster, place));
        let schemas = schemas.iter().map(|(schema, place)| (&schema.spec.cluster, place));
        let groups = groups.iter().map(|(group, place)| (&group.spec.cluster, place));
        for (cluster, place) in users.chain(topics).chain(schemas).chain(groups) {
            let message =
                format!("there is no KafkaCluster '{cluster}' in this file, only {}", names.join(", "));
            errors.push(place.error_at("spec.cluster", message));
        }
        if !errors.is_empty() {
            errors.sort_by_key(|error| (error.file.clone(), error.line));
            return Err(errors);
        }
        crate::connect::declare(&mut declared, connects, connectors, &manifest.secrets)
            .map_err(|error| vec![error])?;
        let reads_secrets = declared.iter().any(Resources::reads_secrets)
            || links.iter().any(|link| !link.secrets.is_empty());
        let mut skipped = manifest.skipped;
        skipped.retain(|skipped| !(reads_secrets && skipped.are_secrets()));
        Ok(Declared { clusters: declared, links, skipped, objects })
    }
}

impl Resources {
    /// The first cluster of a manifest.
    #[cfg(test)]
    pub(crate) fn parse(name: &str, text: &str) -> Result<Self, Vec<FileError>> {
        Ok(Declared::parse(name, text)?.clusters.swap_remove(0))
    }

    fn reads_secrets(&self) -> bool {
        !self.given.is_empty()
            || !self.bucket_files.is_empty()
            || self.users.values().any(|user| user.password_secret.is_some())
            || self.connects.iter().any(|connect| !connect.secrets.is_empty())
    }

    /// A cluster with the topics and users that name it.
    fn new(
        cluster: KafkaCluster,
        place: Place,
        topics: Vec<(KafkaTopic, Place)>,
        users: Vec<(api::KafkaUser, Place)>,
        secrets: &[Place],
    ) -> Result<Self, Vec<FileError>> {
        let (users, mut errors) = match users::declared(&cluster, users, secrets) {
            Ok(users) => (users, Vec::new()),
            Err(errors) => (BTreeMap::new(), errors),
        };
        let given = security::given(&cluster, &place, secrets, jiff::Timestamp::now());
        let given = given.map_err(|error| errors.push(error)).unwrap_or_default();
        let bucket_files = crate::remote::Files::for_cluster(&cluster, &place, secrets);
        let bucket_files = bucket_files.map_err(|error| errors.push(error)).unwrap_or_default();
        let mut resources = Resources {
            bucket_files,
            restore: None,
            cluster,
            place,
            topics: BTreeMap::new(),
            users,
            groups: Vec::new(),
            schemas: Vec::new(),
            connects: Vec::new(),
            given,
        };

        let mut names = BTreeMap::new();
        for (topic, place) in topics {
            match resources.checked(topic, place, &names) {
                Ok((name, topic)) => {
                    names.insert(collision_key(&name), name.clone());
                    resources.topics.insert(name, topic);
                }
                Err(error) => errors.push(error),
            }
        }

        if errors.is_empty() { Ok(resources) } else { Err(errors) }
    }

    /// Checks a topic against the cluster and the earlier topics, whose `names` are keyed by [`collision_key`].
    fn checked(
        &self,
        topic: KafkaTopic,
        place: Place,
        names: &BTreeMap<String, String>,
    ) -> Result<(String, Topic), FileError> {
        let name = topic.topic_name().to_owned();
        let path = if topic.spec.topic_name.is_some() { "spec.topicName" } else { "metadata.name" };
        if self.topics.contains_key(&name) {
            return Err(place.error_at(path, format!("there is a second topic '{name}'")));
        }

        if let Some(other) = names.get(&collision_key(&name)) {
            let message =
                format!("'{name}' and '{other}' differ in '.' and '_' only, which Kafka refuses: rename one");
            return Err(place.error_at(path, message));
        }

        let broker_count = self.cluster.broker_count();
        if let Some(replicas) = topic.spec.replicas
            && i64::from(replicas) > i64::from(broker_count)
        {
            let message = format!(
                "the replication factor is {replicas}, but the cluster has only {broker_count} {}",
                if broker_count == 1 { "broker" } else { "brokers" }
            );
            return Err(place.error_at("spec.replicas", message));
        }

        let spec = &topic.spec;
        // `up` keeps a topic that leaves the manifest.
        let ignored_fields = [
            ("clusterNamespace", spec.cluster_namespace.is_some()),
            ("deletionPolicy", spec.deletion_policy == DeletionPolicy::Delete),
        ];

        let ignored_fields = ignored_fields.into_iter().filter(|(_, is_set)| *is_set).map(|(field, _)| field);
        let mut resource = ManagedTopic::declared(&topic);
        // Grants apply only on Kubernetes.
        resource.spec.cluster_namespace = None;

        let namespace = topic.metadata.namespace.as_deref().unwrap_or_default();
        let topic = Topic {
            desired: spec.into(),
            restore: spec.restore.clone(),
            attribution: plan::objects::attribution::declared("KafkaTopic", namespace, &resource.name),
            resource,
            ignored_fields: ignored_fields.collect(),
            place,
        };
        Ok((name, topic))
    }

    /// The fields that are set but apply only on Kubernetes, except those that every manifest must have.
    pub(crate) fn ignored_fields(&self) -> Vec<String> {
        let mut fields = Vec::new();
        if self.cluster.metadata.namespace.is_some() && !self.cluster.spec.accepts_service_accounts() {
            fields.push("metadata.namespace".to_owned());
        }

        for (index, pool) in self.cluster.spec.pools.iter().enumerate() {
            if pool.storage.class.is_some() {
                fields.push(format!("spec.pools[{index}].storage.class"));
            }
            if pool.storage.volume_attributes_class_name.is_some() {
                fields.push(format!("spec.pools[{index}].storage.volumeAttributesClassName"));
            }
            if pool.storage.auto_expand.is_some() {
                fields.push(format!("spec.pools[{index}].storage.autoExpand"));
            }
            if pool.storage.auto_replace.is_some() {
                fields.push(format!("spec.pools[{index}].storage.autoReplace"));
            }
            if pool.storage.volumes > 1 {
                fields.push(format!("spec.pools[{index}].storage.volumes"));
            }
            if pool.resources.is_some() {
                fields.push(format!("spec.pools[{index}].resources"));
            }
        }

        if !self.cluster.spec.bootstrap_services.is_empty() {
            fields.push("spec.bootstrapServices".to_owned());
        }
        for role in
            plan::objects::ca::CaRole::ALL.into_iter().filter(|role| role.import(&self.cluster).is_some())
        {
            fields.push(format!("spec.certificateAuthorities.{}", role.name()));
        }

        for (index, listener) in self.cluster.spec.listeners.iter().enumerate() {
            if listener.certificate.as_ref().is_some_and(|certificate| certificate.issuer_ref.is_some()) {
                fields.push(format!("spec.listeners[{index}].certificate.issuerRef"));
            }

            let service_accounts = listener.service_accounts();
            let for_listener = [
                ("type", listener.kind != api::ListenerType::Internal),
                ("authentication.issuer", service_accounts.is_some_and(|given| given.issuer.is_some())),
                ("authentication.jwksUrl", service_accounts.is_some_and(|given| given.jwks_url.is_some())),
                ("advertised", listener.advertised.is_some()),
                ("bootstrap", listener.bootstrap.is_some()),
                ("brokers", !listener.brokers.is_empty()),
                ("service", listener.service.is_some()),
                ("gateway", listener.gateway.is_some()),
                ("ingress", listener.ingress.is_some()),
                ("route", listener.route.is_some()),
                (
                    "certificate.commonName",
                    listener.certificate.as_ref().is_some_and(|it| it.common_name.is_some()),
                ),
                ("certificate.subject", listener.certificate.as_ref().is_some_and(|it| it.subject.is_some())),
                ("allowAnonymous", listener.allow_anonymous),
                ("networkPolicyPeers", listener.network_policy_peers.is_some()),
            ];
            let set = for_listener.iter().filter(|(_, is_set)| *is_set);
            fields.extend(set.map(|(field, _)| format!("spec.listeners[{index}].{field}")));
        }

        if self.cluster.spec.rack.is_some() {
            fields.push("spec.rack.topologyKey".to_owned());
        }
        if self.cluster.spec.deletion_policy == DeletionPolicy::Delete {
            fields.push("spec.deletionPolicy".to_owned());
        }

        let spec = &self.cluster.spec;
        let registry = spec.enabled_registry();
        let for_cluster = [
            ("schemaRegistry.replicas", registry.is_some_and(|registry| registry.replicas > 1)),
            ("schemaRegistry.resources", registry.is_some_and(|registry| registry.resources.is_some())),
            ("schemaRegistry.service", registry.is_some_and(|registry| registry.service.is_some())),
            ("schemaRegistry.ingress", registry.is_some_and(|registry| registry.ingress.is_some())),
            (
                "schemaRegistry.networkPolicyPeers",
                registry.is_some_and(|it| it.network_policy_peers.is_some()),
            ),
            ("schemaRegistry.template", registry.is_some_and(|registry| registry.template.is_some())),
            ("image", spec.image.is_some()),
            (
                "remoteStorage.secretBackupKey",
                spec.remote_storage.as_ref().is_some_and(|it| it.secret_backup_key.is_some()),
            ),
            ("networkPolicy", spec.network_policy.is_some()),
            ("inheritedMetadata", spec.inherited_metadata.is_some()),
            ("podDisruptionBudget", spec.pod_disruption_budget.is_some()),
            ("fencedBroker", spec.fenced_broker.is_some()),
            ("topicNamespaces", !spec.topic_namespaces.is_empty()),
            ("adoptionNamespaces", !spec.adoption_namespaces.is_empty()),
            ("changes", spec.changes != Changes::default()),
            ("rebalance", spec.rebalance != Rebalance::default()),
            ("paused", spec.paused),
            ("state", spec.state != ClusterState::default()),
        ];
        fields.extend(
            for_cluster.iter().filter(|(_, is_set)| *is_set).map(|(field, _)| format!("spec.{field}")),
        );
        if self.schemas.iter().any(|(schema, _)| schema.deletes_subject()) {
            fields.push("spec.deletionPolicy of schemas".to_owned());
        }

        fields.extend(self.connects.iter().flat_map(crate::connect::Declared::ignored_fields));
        let mut topics_by_field: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (name, topic) in &self.topics {
            for field in &topic.ignored_fields {
                topics_by_field.entry(field).or_default().push(name);
            }
        }

        for (field, names) in topics_by_field {
            match names.len() {
                ..=TOPICS_NAMED_MAX => {
                    fields.extend(names.iter().map(|name| format!("spec.{field} of topic {name}")))
                }
                count => fields.push(format!("spec.{field} of {count} topics")),
            }
        }
        fields
    }
}

/// Equal for two topic names that Kafka does not allow together (see [`model::topic_names_collide`]).
fn collision_key(name: &str) -> String {
    name.replace('.', "_")
}

#[cfg(test)]
pub(crate) mod tests;
