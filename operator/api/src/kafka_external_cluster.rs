//! `KafkaExternalCluster`: a Kafka cluster that Ottla does not run, and what the operator may do there.

mod rules;
mod status;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::kafka_mirror_link::{LinkAuthentication, LinkSide, LinkTls};
use crate::rule::validations;
use crate::{MirrorNamespace, Resource, SecretKeyRef, TopicPolicy, UserNamespace};
pub(crate) use rules::{CHANGES, SCHEMA};
pub use status::{ExternalBinding, KafkaExternalClusterStatus};

/// A Kafka cluster that Ottla does not run.
pub type KafkaExternalCluster = Resource<KafkaExternalClusterSpec>;

/// How to reach an existing Kafka cluster, and what resources may do there. Its Secrets need the label
/// `ottla.dev/mirror-credentials: "true"`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::spec_validations()))]
pub struct KafkaExternalClusterSpec {
    /// Addresses of the cluster, as `host:port`, separated by commas.
    #[schemars(length(min = 1, max = 4096))]
    pub bootstrap_servers: String,
    /// Connect with TLS. `{}` trusts the public certificate authorities.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<LinkTls>,
    /// The operator's login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<LinkAuthentication>,
    /// The registry of the cluster's `KafkaSchema` resources.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema_registry: Option<ExternalRegistry>,
    /// Whether the operator writes to the cluster. A new resource must set it, best to `Observe` at first. An existing one
    /// without it is managed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<ExternalMode>,
    /// What the operator may delete. By default it deletes nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 4), extend("x-kubernetes-list-type" = "set"))]
    pub allow_deletion: Vec<Deletable>,
    /// Users that no `KafkaUser` may change, such as the cluster's super users. The operator's login is always reserved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 1024)), extend("x-kubernetes-list-type" = "set"))]
    pub reserved_users: Vec<String>,
    /// Other namespaces whose `KafkaTopic` and `KafkaSchema` resources are allowed to reference this cluster.
    /// `*` allows all namespaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub topic_namespaces: Vec<String>,
    /// Those of `topicNamespaces` that may also adopt topics which they never owned, and so change or delete any topic
    /// that has no `KafkaTopic`. `*` allows it to all of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub adoption_namespaces: Vec<String>,
    /// Other namespaces whose `KafkaUser`, `KafkaTopic`, `KafkaGroup` and `KafkaSchema` resources are allowed
    /// to reference this cluster, each limited to names with its prefixes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["namespace"]))]
    pub user_namespaces: Vec<UserNamespace>,
    /// Other namespaces whose `KafkaMirrorLink` resources are allowed to use this cluster, each limited to the topics
    /// and groups with its prefixes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["namespace"]))]
    pub mirror_namespaces: Vec<MirrorNamespace>,
    /// Rules for what `KafkaTopic` resources may create, change and delete. They do not limit other clients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub topic_policies: Vec<TopicPolicy>,
}

/// Whether the operator writes to an external cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ExternalMode {
    /// Resources create what is missing, and change what they have created or adopted.
    Manage,
    /// Resources report their differences, and nothing is written.
    Observe,
}

/// What the operator can be allowed to delete in an external cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Deletable {
    /// The topic of a deleted `KafkaTopic`.
    Topics,
    /// The configs of a topic or group that its resource does not list.
    Configs,
    /// The credentials, ACLs and quotas that a `KafkaUser` no longer declares.
    Users,
    /// The subject of a deleted `KafkaSchema`.
    Schemas,
}

/// A schema registry with Confluent's API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::REGISTRY, &[])))]
pub struct ExternalRegistry {
    /// The base URL, such as `https://registry.example.com:8081`.
    #[schemars(length(min = 1, max = 1024))]
    pub url: String,
    /// The CA certificates to trust, in PEM. Defaults to the public certificate authorities.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<SecretKeyRef>,
    /// The user name for HTTP Basic authentication.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub username: Option<String>,
    /// The password of `username`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<SecretKeyRef>,
}

impl KafkaExternalClusterSpec {
    /// The mode that is in effect. Only a resource from before 0.6.0 can lack one, and its default was `Manage`.
    pub fn mode(&self) -> ExternalMode {
        self.mode.unwrap_or(ExternalMode::Manage)
    }

    /// The address and the login, as a side of a link has them.
    pub fn connection(&self) -> LinkSide {
        LinkSide {
            bootstrap_servers: Some(self.bootstrap_servers.clone()),
            tls: self.tls.clone(),
            authentication: self.authentication.clone(),
            ..LinkSide::default()
        }
    }

    /// The keys of Secrets that the spec names, each with its field below `spec`.
    pub fn secret_refs(&self) -> Vec<(&'static str, SecretKeyRef)> {
        let connection = self.connection();
        let mut refs: Vec<_> =
            connection.secret_refs().map(|(field, source)| (field, source.clone())).collect();

        if let Some(registry) = &self.schema_registry {
            refs.extend(registry.ca.clone().map(|source| ("schemaRegistry.ca", source)));
            refs.extend(registry.password.clone().map(|source| ("schemaRegistry.password", source)));
        }
        refs
    }

    /// Whether the operator may delete such things.
    pub fn allows_deletion(&self, what: Deletable) -> bool {
        self.mode() == ExternalMode::Manage && self.allow_deletion.contains(&what)
    }
}
