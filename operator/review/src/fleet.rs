//! The objects of one side, indexed by their identity in Kubernetes and by what they own in Kafka.

use std::collections::BTreeMap;

use api::kafka_mirror_link::Side;
use api::{AnyResource, KafkaCluster, KafkaClusterStatus, KafkaTopicStatus, ListenerStatus, RemoteStorage};
use plan::kinds::connect::ManagedConnect;
use plan::kinds::connectors::ManagedConnector;
use plan::kinds::groups::ManagedGroup;
use plan::kinds::links::ManagedLink;
use plan::kinds::schemas::ManagedSchema;
use plan::kinds::topics::ManagedTopic;
use plan::kinds::users::{ClusterFacts, ManagedUser};
use plan::objects::topic::Topic;
use plan::rules::external::External;
use plan::rules::grants::Grants;
use plan::rules::managed::Managed;
use plan::rules::state_topics::StateTopics;
use plan::rules::tiering::Tiering;
use security::topic_policy::Policies;

use crate::brokers::Brokers;
use crate::input::{Entry, Id, Kind, Tool};

/// The objects that exist before or after a change.
#[derive(Default)]
pub(crate) struct Fleet<'a> {
    pub(crate) entries: BTreeMap<&'a Id, &'a Entry>,
    /// The `KafkaCluster`s that could be read.
    pub(crate) clusters: BTreeMap<&'a Id, OwnCluster<'a>>,
    /// The `KafkaExternalCluster`s that could be read.
    pub(crate) external_clusters: BTreeMap<&'a Id, Cluster<'a>>,
    /// The resources that declare each object in Kafka, in the order of the input.
    claims: BTreeMap<Claim, Vec<&'a Entry>>,
    /// The tool that applies the fleet, if it is known.
    pub(crate) tool: Option<Tool>,
}

/// An object in Kafka. Topics that differ only in `.` and `_` are one claim, because they cannot both exist.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    cluster: Id,
    kind: Kind,
    name: String,
}

/// A cluster of either kind, with what its resources are checked against.
pub(crate) struct Cluster<'a> {
    pub(crate) entry: &'a Entry,
    pub(crate) grants: Grants,
    pub(crate) for_users: ClusterFacts,
    /// The brokers' configs. For an external cluster, Kafka's defaults stand in for the unknown
    /// ones.
    pub(crate) brokers: Brokers,
    /// The topic policies; empty if they are invalid, which the check of the cluster reports.
    pub(crate) policies: Policies,
    pub(crate) state_topics: StateTopics,
}

/// A `KafkaCluster`.
pub(crate) struct OwnCluster<'a> {
    common: Cluster<'a>,
    pub(crate) resource: &'a KafkaCluster,
    /// The level of [`RemoteStorage::FEATURE`].
    pub(crate) remote_level: i16,
}

impl<'a> Fleet<'a> {
    /// Indexes entries. Of two with one id, the later counts. `before` is the fleet that this one
    /// replaces.
    pub(crate) fn new(entries: &[&'a Entry], before: &Fleet<'_>) -> Self {
        let by_id = entries.iter().map(|entry| (&entry.id, *entry)).collect();
        let mut fleet = Self { entries: by_id, ..Self::empty(before.tool) };

        for entry in entries.iter().copied() {
            if !std::ptr::eq(fleet.entries[&entry.id], entry) {
                continue;
            }
            if let Some(AnyResource::KafkaCluster(resource)) = &entry.resource {
                fleet
                    .clusters
                    .insert(&entry.id, OwnCluster::new(entry, resource, before.clusters.get(&entry.id)));
            }
            if let Some(AnyResource::KafkaExternalCluster(resource)) = &entry.resource {
                fleet.external_clusters.insert(&entry.id, Cluster::external(entry, &resource.spec));
            }
            if let Some(cluster) = entry.parent()
                && entry.id.kind.name_field().is_some()
            {
                fleet
                    .claims
                    .entry(Claim::new(cluster, entry.id.kind, &entry.kafka_name()))
                    .or_default()
                    .push(entry);
            }
        }

        fleet.add_state_topics();
        fleet
    }

    /// The fleet before anything is applied. The fleets that replace it have its tool.
    pub(crate) fn empty(tool: Option<Tool>) -> Self {
        Self { tool, ..Self::default() }
    }

    fn add_state_topics(&mut self) {
        let connects: Vec<ManagedConnect> =
            self.with_kind(Kind::Connect).filter_map(Entry::connect).collect();
        let links: Vec<ManagedLink> = self.with_kind(Kind::Link).filter_map(Entry::link).collect();

        let own_clusters = self.clusters.values_mut().map(|cluster| &mut cluster.common);
        for cluster in own_clusters.chain(self.external_clusters.values_mut()) {
            let id = &cluster.entry.id;
            let own = connects.iter().filter(|connect| {
                connect.cluster_namespace() == id.namespace && connect.spec.cluster == id.name
            });
            cluster.state_topics.add_connects(own, &cluster.grants);

            for side in Side::BOTH {
                for link in
                    links.iter().filter(|link| link.cluster_of(side) == Some((&id.namespace, &id.name)))
                {
                    cluster.state_topics.add_link(link, side, &cluster.grants);
                }
            }
        }
    }

    pub(crate) fn get(&self, id: &Id) -> Option<&'a Entry> {
        self.entries.get(id).copied()
    }

    /// The resource that a reference stands for. If both kinds of cluster have the name, that is
    /// the `KafkaCluster`.
    pub(crate) fn resolve(&self, reference: &Id) -> Option<&'a Entry> {
        match self.get(reference) {
            None if reference.kind == Kind::Cluster => {
                self.get(&Id { kind: Kind::ExternalCluster, ..reference.clone() })
            }
            found => found,
        }
    }

    /// The clusters of both kinds that resources can use.
    pub(crate) fn all_clusters(&self) -> impl Iterator<Item = &Cluster<'a>> {
        let external = self
            .external_clusters
            .values()
            .filter(|cluster| self.get(&cluster.entry.id.as_reference()).is_none());
        self.clusters.values().map(|cluster| &cluster.common).chain(external)
    }

    pub(crate) fn cluster(&self, reference: &Id) -> Option<&Cluster<'a>> {
        let id = &self.resolve(reference)?.id;
        self.clusters.get(id).map(|cluster| &cluster.common).or_else(|| self.external_clusters.get(id))
    }

    /// The external cluster of a resource, if it has one.
    pub(crate) fn external_for(&self, entry: &Entry) -> Option<&External> {
        self.cluster_for(entry)?.grants.external.as_ref()
    }

    pub(crate) fn own_cluster_for(&self, entry: &Entry) -> Option<&OwnCluster<'a>> {
        self.clusters.get(&entry.parent()?)
    }

    pub(crate) fn with_kind(&self, kind: Kind) -> impl Iterator<Item = &'a Entry> {
        let following = self.entries.range::<Id, _>(Id::new(kind, "", "")..).map(|(_, entry)| *entry);
        following.take_while(move |entry| entry.id.kind == kind)
    }

    /// A cluster's topics, users, groups or schemas.
    pub(crate) fn members(&self, cluster: &Id, kind: Kind) -> impl Iterator<Item = &'a Entry> {
        let cluster = cluster.as_reference();
        let following = self.claims.range(Claim::new(cluster.clone(), kind, "")..);
        let own = following.take_while(move |(claim, _)| claim.cluster == cluster && claim.kind == kind);
        own.flat_map(|(_, entries)| entries.iter().copied())
    }

    /// The resource that declares a topic.
    pub(crate) fn topic(&self, cluster: &Id, name: &str) -> Option<&'a Entry> {
        let claimants = self.claims.get(&Claim::new(cluster.as_reference(), Kind::Topic, name))?;
        claimants.iter().copied().find(|entry| entry.kafka_name() == name)
    }

    pub(crate) fn cluster_for(&self, entry: &Entry) -> Option<&Cluster<'a>> {
        self.cluster(&entry.parent()?)
    }

    pub(crate) fn link_cluster(&self, link: &ManagedLink, side: Side) -> Option<&Cluster<'a>> {
        let (namespace, name) = link.cluster_of(side)?;
        self.cluster(&Id::new(Kind::Cluster, namespace, name))
    }

    /// The resources of the kind and cluster of `entry` that claim a name.
    pub(crate) fn claimants(&self, entry: &Entry, name: &str) -> &[&'a Entry] {
        let claim = entry.parent().map(|cluster| Claim::new(cluster, entry.id.kind, name));
        claim.and_then(|claim| self.claims.get(&claim)).map_or(&[], Vec::as_slice)
    }

    /// This fleet's resource for the object in Kafka that `entry` declares, preferably the one with its id.
    pub(crate) fn counterpart(&self, entry: &Entry) -> Option<&'a Entry> {
        let name = entry.kafka_name();
        let same_id = self.get(&entry.id).filter(|other| other.parent() == entry.parent());
        let mut candidates = same_id.into_iter().chain(self.claimants(entry, &name).iter().copied());
        candidates.find(|other| other.kafka_name() == name)
    }

    /// The topic of a resource, as it is in Kafka once the resource is applied; `None` if its status says that it has none.
    ///
    /// Counts that neither the spec nor the status has are the cluster's defaults, and stay open without the cluster.
    pub(crate) fn applied_topic(&self, entry: &Entry) -> Option<Topic> {
        let mut resource = entry.topic()?;
        let status: KafkaTopicStatus = entry.status();
        if entry.stored_status().is_some_and(|stored| !stored.is_null()) && status.topic_id.is_none() {
            return None;
        }

        let cluster = self.cluster_for(entry);
        if let Some(protected) =
            cluster.and_then(|cluster| cluster.state_topics.protect_resource(&resource, None).ok())
        {
            resource = protected;
        }

        let default = |field: &str, key: &str| {
            let cluster = self.own_cluster_for(entry)?;
            if entry.is_unresolved(field) || cluster.entry.is_unresolved(&format!("spec.config.{key}")) {
                return None;
            }
            cluster.brokers.number(key)
        };
        let default_partitions = || default("spec.partitions", "num.partitions")?.try_into().ok();
        let default_replicas = || default("spec.replicas", "default.replication.factor")?.try_into().ok();

        let mut topic = Topic::from(&resource.spec);
        let partitions = status.partitions.or(topic.requested_partitions()).or_else(default_partitions);
        topic.partition_count = partitions.unwrap_or(topic.partition_count);
        topic.replication_factor = status.replicas.or(topic.replication_factor).or_else(default_replicas);
        Some(topic)
    }
}

impl Claim {
    fn new(cluster: Id, kind: Kind, name: &str) -> Self {
        let name = if kind == Kind::Topic { name.replace('.', "_") } else { name.to_owned() };
        Self { cluster, kind, name }
    }
}

impl<'a> Cluster<'a> {
    fn external(entry: &'a Entry, spec: &api::KafkaExternalClusterSpec) -> Self {
        let grants = Grants::from(spec);
        Self {
            entry,
            for_users: ClusterFacts::for_external(spec, /* ca */ "", /* registry_ca */ ""),
            brokers: Brokers::default(),
            policies: grants.policies.rules.clone(),
            state_topics: StateTopics::for_cluster(&grants),
            grants,
        }
    }

    pub(crate) fn is_external(&self) -> bool {
        self.grants.external.is_some()
    }
}

impl<'a> std::ops::Deref for OwnCluster<'a> {
    type Target = Cluster<'a>;

    fn deref(&self) -> &Cluster<'a> {
        &self.common
    }
}

impl<'a> OwnCluster<'a> {
    fn new(entry: &'a Entry, resource: &'a KafkaCluster, before: Option<&OwnCluster<'_>>) -> Self {
        let spec = &resource.spec;

        // A new cluster with a bucket starts at the highest level. An existing one keeps its level unless the spec has one.
        let status: KafkaClusterStatus = entry.status();
        let stored = status.features.get(RemoteStorage::FEATURE).map(|feature| feature.level);
        let initial = if spec.remote_storage.is_some() { RemoteStorage::IMMUTABLE_LEVEL } else { 0 };
        let requested = spec.features.get(RemoteStorage::FEATURE).map(|level| i16::from(*level));
        let remote_level =
            requested.or(stored).or(before.map(|before| before.remote_level)).unwrap_or(initial);

        let grants = Grants { tiering: Tiering::from_spec(spec, Some(remote_level)), ..Grants::from(spec) };
        let common = Cluster {
            entry,
            for_users: facts_for_users(resource),
            brokers: Brokers::new(resource, remote_level),
            policies: plan::rules::policies::from_spec(spec).unwrap_or_default(),
            state_topics: StateTopics::for_cluster(&grants),
            grants,
        };
        Self { common, resource, remote_level }
    }
}

/// What the users of a running cluster know of it. They wait for an address and a CA, whose values do not matter here.
pub fn facts_for_users(cluster: &KafkaCluster) -> ClusterFacts {
    let status = |listener: &api::Listener| ListenerStatus {
        name: listener.name.clone(),
        bootstrap: format!("{}:{}", listener.name, listener.port),
        certificates: vec![listener.name.clone()],
        ..Default::default()
    };
    let statuses: Vec<_> = cluster.spec.listeners.iter().map(status).collect();
    let mut facts = ClusterFacts::new(&cluster.metadata.name, &cluster.spec, &statuses, None);

    // The certificates are dropped again, or the plan of each user would encrypt a trust store.
    facts.listeners.iter_mut().for_each(|listener| listener.certificates.clear());
    facts
}

/// A resource as the operator plans it. Each method returns `None` for another kind, and for an unreadable resource.
impl Entry {
    pub(crate) fn topic(&self) -> Option<ManagedTopic> {
        let Some(AnyResource::KafkaTopic(resource)) = &self.resource else { return None };
        Some(Managed::declared(resource))
    }

    pub(crate) fn user(&self) -> Option<ManagedUser> {
        let Some(AnyResource::KafkaUser(resource)) = &self.resource else { return None };
        Some(Managed {
            request: self.annotation(plan::kinds::users::RENEW_CREDENTIALS).map(str::to_owned),
            ..Managed::declared(resource)
        })
    }

    pub(crate) fn group(&self) -> Option<ManagedGroup> {
        let Some(AnyResource::KafkaGroup(resource)) = &self.resource else { return None };
        Some(Managed {
            request: self.annotation(plan::rules::recovery::ADOPT).map(str::to_owned),
            ..Managed::declared(resource)
        })
    }

    pub(crate) fn schema(&self) -> Option<ManagedSchema> {
        let Some(AnyResource::KafkaSchema(resource)) = &self.resource else { return None };
        Some(Managed::declared(resource))
    }

    pub(crate) fn link(&self) -> Option<ManagedLink> {
        let Some(AnyResource::KafkaMirrorLink(resource)) = &self.resource else { return None };
        Some(Managed {
            request: self.annotation(plan::kinds::links::APPROVE_RECOPY).map(str::to_owned),
            ..Managed::declared(resource)
        })
    }

    pub(crate) fn connect(&self) -> Option<ManagedConnect> {
        let Some(AnyResource::KafkaConnect(resource)) = &self.resource else { return None };
        Some(Managed {
            request: self.annotation(plan::objects::labels::RESTART).map(str::to_owned),
            ..Managed::declared(resource)
        })
    }

    pub(crate) fn connector(&self) -> Option<ManagedConnector> {
        let Some(AnyResource::KafkaConnector(resource)) = &self.resource else { return None };
        Some(Managed::declared(resource))
    }
}
