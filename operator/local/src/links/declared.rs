//! The links of a manifest, checked against its clusters and Secrets.

use std::collections::BTreeMap;

use api::kafka_mirror_link::{LinkState, MirrorMode, Side};
use api::mirror_worker::TopicState;
use api::{AclOperation, FileError, KafkaCluster, KafkaUserSpec, ListenerStatus, Place};
use plan::kinds::links::{APPROVE_RECOPY, Access, Connection, ManagedLink};
use plan::kinds::users::ClusterFacts;
use plan::objects::secret::Secret;
use plan::objects::verdict::Verdict;
use plan::rules::grants::Grants;
use plan::rules::secret_access::SecretRules;

/// The namespace of a link that names none, as with kubectl.
const DEFAULT_NAMESPACE: &str = "default";

/// A link of the manifest.
#[derive(Debug)]
pub(crate) struct Link {
    /// The resource, without a status.
    pub(crate) resource: ManagedLink,
    /// Its users on the clusters that authenticate clients.
    pub(crate) users: Vec<api::KafkaUser>,
    /// Its location in the manifest.
    pub(crate) place: Place,
    /// The Secrets of the manifest that it names.
    pub(crate) secrets: BTreeMap<String, Secret>,
    /// Which Secrets it may read.
    secret_rules: SecretRules,
    /// Whether it gets no workers, because one of its clusters is a drill.
    pub(crate) is_held: bool,
}

/// The links in the order of the manifest.
///
/// # Errors
/// One for each link that cannot run.
pub(crate) fn declared(
    links: Vec<(api::KafkaMirrorLink, Place)>,
    clusters: &[&KafkaCluster],
    secrets: &[Place],
) -> Result<Vec<Link>, Vec<FileError>> {
    let mut declared = Vec::<Link>::new();
    let mut errors = Vec::new();
    for (link, place) in links {
        match Link::new(link, place, clusters, secrets) {
            Ok(link) if declared.iter().any(|other| other.resource.id() == link.resource.id()) => {
                let message =
                    format!("there is a second KafkaMirrorLink '{}': rename one", link.resource.name);
                errors.push(link.place.error_at("metadata.name", message));
            }
            Ok(link) => declared.push(link),
            Err(error) => errors.push(error),
        }
    }

    if errors.is_empty() { Ok(declared) } else { Err(errors) }
}

/// The facts of a cluster before it has addresses and certificates, on which no user or right depends.
fn facts_before_start(cluster: &KafkaCluster) -> ClusterFacts {
    let status = |listener: &api::Listener| ListenerStatus {
        name: listener.name.clone(),
        bootstrap: format!("{}:{}", crate::ports::HOST, listener.port),
        certificates: vec![listener.name.clone()],
        ..Default::default()
    };
    let statuses: Vec<_> = cluster.spec.listeners.iter().map(status).collect();
    ClusterFacts::new(&cluster.metadata.name, &cluster.spec, &statuses, None)
}

impl Link {
    fn new(
        api::KafkaMirrorLink { mut metadata, spec, .. }: api::KafkaMirrorLink,
        place: Place,
        clusters: &[&KafkaCluster],
        secrets: &[Place],
    ) -> Result<Self, FileError> {
        if let Some(violation) = mirror::check_filters(&spec.settings).into_iter().next() {
            return Err(place.error_at(&format!("spec.{}", violation.path), violation.message));
        }
        let is_in = |namespace: Option<&str>, desired: Option<&str>| {
            namespace.zip(desired).is_none_or(|(one, other)| one == other)
        };
        let secret = |name: &String| {
            let found = secrets.iter().rev().map(Place::to_json).find(|secret| {
                secret["metadata"]["name"] == **name
                    && is_in(secret["metadata"]["namespace"].as_str(), metadata.namespace.as_deref())
            });
            Some((name.clone(), Secret::from_json(&found?)))
        };
        let references = spec.source.secret_refs().chain(spec.target.secret_refs());
        let secrets = references.filter_map(|(_, reference)| secret(&reference.name)).collect();
        let resource = ManagedLink {
            namespace: metadata.namespace.clone().unwrap_or_else(|| DEFAULT_NAMESPACE.to_owned()),
            name: metadata.name,
            created_at: 0,
            generation: 1,
            is_deleting: false,
            has_finalizer: true,
            request: metadata.annotations.remove(APPROVE_RECOPY),
            spec,
            status: Default::default(),
        };
        let cluster_secrets =
            clusters.iter().flat_map(|cluster| facts_before_start(cluster).secret_names).collect();
        let secret_rules = SecretRules::new(cluster_secrets);
        let mut link = Link { resource, users: Vec::new(), place, secrets, secret_rules, is_held: false };
        let config = link.resource.worker_config(Default::default(), Default::default());
        config.map_err(|verdict| link.error(&verdict))?;

        // A failover needs nothing from the source.
        let sides: &[Side] = if link.has_workers() { &Side::BOTH } else { &[Side::Target] };
        for &side in sides {
            let given = link.resource.spec.side(side);
            let Some(name) = &given.cluster else {
                link.external_connection(side)?;
                continue;
            };

            let namespace = given.cluster_namespace.as_deref().or(metadata.namespace.as_deref());
            let cluster = clusters.iter().find(|cluster| {
                cluster.metadata.name == *name && is_in(cluster.metadata.namespace.as_deref(), namespace)
            });
            let Some(cluster) = cluster else {
                let namespace =
                    namespace.map(|namespace| format!(" of namespace '{namespace}'")).unwrap_or_default();
                let advice = match side {
                    Side::Source if link.resource.spec.settings.mode == MirrorMode::MirrorMaker2 => {
                        "or use bootstrapServers"
                    }
                    Side::Source => "use bootstrapServers, or set spec.state to FailedOver if it is lost",
                    Side::Target => "or correct the name",
                };
                let message =
                    format!("there is no KafkaCluster '{name}'{namespace} in this file: add it, {advice}");
                return Err(link.place.error_at(&format!("spec.{side}.cluster"), message));
            };

            if link.has_workers() {
                let access = link.access(side, cluster, &facts_before_start(cluster))?;
                let user = access.user.map(|spec| link.user(side, spec));
                link.users.extend(user);
            } else {
                link.resource
                    .grant(side, &Grants::from(&cluster.spec))
                    .map_err(|verdict| link.error(&verdict))?;
            }
        }
        Ok(link)
    }

    /// The resource, if this cluster is its target.
    pub(crate) fn with_target(&self, cluster: &str) -> Option<&ManagedLink> {
        Some(&self.resource).filter(|link| link.spec.target.cluster.as_deref() == Some(cluster))
    }

    /// Whether anything is left to copy.
    pub(crate) fn has_workers(&self) -> bool {
        !self.is_held && self.resource.spec.settings.state != LinkState::FailedOver
    }

    pub(super) fn access(
        &self,
        side: Side,
        cluster: &KafkaCluster,
        facts: &ClusterFacts,
    ) -> Result<Access, FileError> {
        // Users are created before the target is read. As far as is known here, a promotion may have begun, and the
        // workers need the right to lift its fence.
        let mut resource = self.resource.clone();
        if resource.spec.settings.mode == MirrorMode::OffsetPreserving {
            resource.status.topics_by_state.insert(format!("{:?}", TopicState::Promoting), 1);
        }
        resource
            .access(side, facts, &Grants::from(&cluster.spec), None)
            .map_err(|verdict| self.error(&verdict))
    }

    pub(super) fn external_connection(&self, side: Side) -> Result<Connection, FileError> {
        let connection = self.resource.external_connection(side, &self.secrets, &self.secret_rules);
        connection.map_err(|verdict| self.error(&verdict))
    }

    /// The name of a side's user. A hash of the link's id (FNV-1a) stands in for the UID, which a file does not have.
    pub(super) fn user_name(&self, side: Side) -> String {
        const BASIS: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
        const PRIME: u128 = (1 << 88) + 0x13b;
        let hash = self
            .resource
            .id()
            .bytes()
            .fold(BASIS, |hash, byte| (hash ^ u128::from(byte)).wrapping_mul(PRIME));
        self.resource.user_name(&format!("{hash:036x}"), side)
    }

    fn user(&self, side: Side, mut spec: KafkaUserSpec) -> api::KafkaUser {
        let name = self.user_name(side);
        spec.user_name = name.split('.').next().map(str::to_owned);
        if self.resource.request.as_ref().is_some_and(|value| !value.starts_with("accept-")) {
            // No status names the topics of an approval here, so the right covers all copies while it is in the file.
            let rules = spec.authorization.iter_mut().flat_map(|authorization| &mut authorization.acls);
            for rule in rules.filter(|rule| rule.operations.contains(&AclOperation::AlterConfigs)) {
                rule.operations.push(AclOperation::Delete);
            }
        }

        let namespace = self.resource.cluster_of(side).map(|(namespace, _)| namespace.to_owned());
        api::KafkaUser {
            api_version: api::API_VERSION.to_owned(),
            kind: "KafkaUser".to_owned(),
            metadata: api::ObjectMeta {
                name,
                namespace,
                labels: BTreeMap::new(),
                annotations: BTreeMap::new(),
            },
            spec,
        }
    }

    pub(super) fn error(&self, verdict: &Verdict) -> FileError {
        crate::error::at_field(&self.place, verdict)
    }
}
