//! What a cluster's spec allows to the resources that name it, in its own namespace and in others.

use std::collections::BTreeSet;

use api::{ClusterState, KafkaClusterSpec, KafkaExternalClusterSpec, MirrorNamespace, Role, UserNamespace};

use super::external::{self, External};
use super::policies::ClusterPolicies;
use super::recovery::Recovery;
use super::tiering::Tiering;
use super::workload;

/// Which resources a cluster's spec accepts, and from which namespaces.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grants {
    /// Set if the cluster is a `KafkaExternalCluster`.
    pub external: Option<External>,
    /// Whether `spec.state` is `Stopped`.
    pub is_stopped: bool,
    /// The number of brokers in the spec, which limits the replicas of a topic.
    pub broker_count: usize,
    /// What the objects of its users and workers inherit.
    pub workloads: workload::Settings,
    /// Whether the schema registry is enabled.
    pub has_registry: bool,
    /// Whether topics can be tiered.
    pub tiering: Tiering,
    /// What its backup and restore mean for the resources.
    pub recovery: Recovery,
    /// The topic policies.
    pub policies: ClusterPolicies,
    /// The namespaces that may have topics; `*` stands for all.
    pub topic_namespaces: Vec<String>,
    /// Those of them that may adopt any topic; `*` stands for all.
    pub adoption_namespaces: Vec<String>,
    /// The namespaces that may have users and topics with certain prefixes.
    pub user_namespaces: Vec<UserNamespace>,
    /// The namespaces whose links may use the cluster.
    pub mirror_namespaces: Vec<MirrorNamespace>,
    /// The names of the super users, without `User:`.
    pub super_users: Vec<String>,
    /// Whether a user in the cluster's namespace may have one of those names. No other user may.
    pub allows_super_user_resources: bool,
    /// Whether a listener is for ServiceAccounts, which reserves their names.
    pub accepts_service_accounts: bool,
}

impl From<&KafkaClusterSpec> for Grants {
    fn from(spec: &KafkaClusterSpec) -> Self {
        let super_users =
            spec.authorization.iter().flat_map(|authorization| authorization.super_user_names());
        let broker_pools = spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Broker));
        Self {
            external: None,
            is_stopped: spec.state == ClusterState::Stopped,
            broker_count: broker_pools.map(|pool| pool.replicas as usize).sum(),
            workloads: workload::Settings::for_cluster(spec),
            has_registry: spec.enabled_registry().is_some(),
            tiering: Tiering::from_spec(spec, None),
            recovery: Recovery::default(),
            policies: spec.into(),
            topic_namespaces: spec.topic_namespaces.clone(),
            adoption_namespaces: spec.adoption_namespaces.clone(),
            user_namespaces: spec.user_namespaces.clone(),
            mirror_namespaces: spec.mirror_namespaces.clone(),
            super_users: super_users.map(str::to_owned).collect(),
            accepts_service_accounts: spec.accepts_service_accounts(),
            allows_super_user_resources: spec
                .authorization
                .as_ref()
                .is_some_and(|authorization| authorization.allow_super_user_resources == Some(true)),
        }
    }
}

impl Grants {
    /// The kind of the cluster, for messages.
    pub fn kind(&self) -> &'static str {
        if self.external.is_some() { external::KIND } else { "KafkaCluster" }
    }

    /// Whether another namespace than the cluster's may have resources of any kind.
    pub fn includes(&self, namespace: &str) -> bool {
        let has_topics = self.topic_namespaces.iter().any(|granted| granted == "*" || granted == namespace);
        has_topics || self.prefixes(namespace).is_some() || self.mirror_grant(namespace).is_some()
    }

    /// The namespaces that a grant of any kind names. `*` names none.
    pub fn named_namespaces(&self) -> BTreeSet<&str> {
        let with_users = self.user_namespaces.iter().map(|grant| &grant.namespace);
        let with_links = self.mirror_namespaces.iter().map(|grant| &grant.namespace);
        let all = self.topic_namespaces.iter().chain(with_users).chain(with_links);
        all.map(String::as_str).filter(|namespace| *namespace != "*").collect()
    }

    /// The prefixes of a namespace in `userNamespaces`.
    pub(crate) fn prefixes(&self, namespace: &str) -> Option<&[String]> {
        let grant = self.user_namespaces.iter().find(|grant| grant.namespace == namespace)?;
        Some(&grant.prefixes)
    }

    /// The entry of a namespace in `mirrorNamespaces`.
    pub(crate) fn mirror_grant(&self, namespace: &str) -> Option<&MirrorNamespace> {
        self.mirror_namespaces.iter().find(|grant| grant.namespace == namespace)
    }
}

/// Whether `name` starts with one of `prefixes`.
pub(crate) fn has_prefix(name: &str, prefixes: &[String]) -> bool {
    prefixes.iter().any(|prefix| name.starts_with(prefix))
}

/// Alternatives for a message: `'a' or 'b'`.
pub(crate) fn quoted(prefixes: &[String]) -> String {
    format!("'{}'", prefixes.join("' or '"))
}

impl From<&KafkaExternalClusterSpec> for Grants {
    fn from(spec: &KafkaExternalClusterSpec) -> Self {
        let mut reserved: Vec<&str> =
            spec.reserved_users.iter().map(|name| name.strip_prefix("User:").unwrap_or(name)).collect();
        if let Some(login) = &spec.authentication {
            reserved.extend(login.username.as_deref());
            // Kafka's default rule for Kerberos names.
            reserved.extend(login.principal.as_ref().and_then(|name| name.split(['/', '@']).next()));
        }

        Self {
            external: Some(External { spec: spec.clone(), is_failing: false }),
            has_registry: spec.schema_registry.is_some(),
            // Only its brokers know whether they have a bucket.
            tiering: Tiering::Enabled,
            policies: ClusterPolicies::new(&spec.topic_policies),
            topic_namespaces: spec.topic_namespaces.clone(),
            adoption_namespaces: spec.adoption_namespaces.clone(),
            user_namespaces: spec.user_namespaces.clone(),
            mirror_namespaces: spec.mirror_namespaces.clone(),
            super_users: reserved.into_iter().map(str::to_owned).collect(),
            ..Self::default()
        }
    }
}
