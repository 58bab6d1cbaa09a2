//! `KafkaMirrorLink`: replication of topics, their configs and group offsets from one cluster to another.

mod rules;
mod settings;
mod status;

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rule::validations;
use crate::{Quantity, Resources, SecretKeyRef};
pub(crate) use rules::{AUTHENTICATION, LINK, SCHEMA, SPEC_CHANGES, is_address, violations};
pub use settings::{
    AclSync, ConfigSync, GroupSelection, LinkSettings, LinkState, MirrorMaker2, MirrorMode, Naming,
    OffsetSyncs, OnGap, StartFrom, TakeOver, TopicOverride, TopicSelection,
};
pub use status::{KafkaMirrorLinkStatus, LinkProblem, ObservedLinkState, RecopyStatus, RemovedRange};

/// Desired state of a mirror link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::SPEC, SPEC_CHANGES)))]
pub struct KafkaMirrorLinkSpec {
    /// The cluster to copy from.
    pub source: LinkSide,
    /// The cluster to copy to. Mode `OffsetPreserving` needs a `KafkaCluster`. Its `cluster` is immutable.
    pub target: LinkSide,
    /// What is copied, and how.
    #[serde(flatten)]
    pub settings: LinkSettings,
    /// The worker pods, which copy the data.
    #[serde(default)]
    pub workers: Workers,
    /// Labels and annotations of every object of the workers, in addition to those of a `KafkaCluster` in this
    /// namespace. A change restarts the workers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_metadata: Option<crate::ExtraMetadata>,
    /// The NetworkPolicy that opens the workers' ports.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network_policy: Option<crate::WorkerSwitch>,
}

/// One side of a link: a `KafkaCluster`, or any Kafka given by its bootstrap servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::SIDE, &[])))]
pub struct LinkSide {
    /// Name of a `KafkaCluster`, or for a source also of a `KafkaExternalCluster`. The operator provides the credentials.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub cluster: Option<String>,
    /// Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must grant this
    /// resource's namespace in its `spec.mirrorNamespaces`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub cluster_namespace: Option<String>,
    /// Addresses of any Kafka cluster, as `host:port`, separated by commas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 4096))]
    pub bootstrap_servers: Option<String>,
    /// With `bootstrapServers`: connect with TLS. `{}` trusts the public certificate authorities.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<LinkTls>,
    /// With `bootstrapServers`: how the workers authenticate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<LinkAuthentication>,
}

/// Names one side of a link. Prints as the name of its field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// `spec.source`.
    Source,
    /// `spec.target`.
    Target,
}

impl Side {
    /// The source, then the target.
    pub const BOTH: [Side; 2] = [Side::Source, Side::Target];
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Side::Source => "source",
            Side::Target => "target",
        })
    }
}

impl KafkaMirrorLinkSpec {
    /// The source or the target.
    pub fn side(&self, side: Side) -> &LinkSide {
        match side {
            Side::Source => &self.source,
            Side::Target => &self.target,
        }
    }
}

impl LinkSide {
    /// The keys of Secrets that the side names, each with its field.
    pub fn secret_refs(&self) -> impl Iterator<Item = (&'static str, &SecretKeyRef)> {
        let login = self.authentication.as_ref();
        let fields = [
            ("tls.ca", self.tls.as_ref().and_then(|tls| tls.ca.as_ref())),
            ("authentication.password", login.and_then(|login| login.password.as_ref())),
            ("authentication.certificate", login.and_then(|login| login.certificate.as_ref())),
            ("authentication.key", login.and_then(|login| login.key.as_ref())),
            ("authentication.keytab", login.and_then(|login| login.keytab.as_ref())),
            ("authentication.accessKeyId", login.and_then(|login| login.access_key_id.as_ref())),
            ("authentication.secretAccessKey", login.and_then(|login| login.secret_access_key.as_ref())),
            ("authentication.sessionToken", login.and_then(|login| login.session_token.as_ref())),
        ];
        fields.into_iter().filter_map(|(field, source)| Some((field, source?)))
    }
}

/// TLS to one side of a link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LinkTls {
    /// The CA certificates to trust, in PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<SecretKeyRef>,
}

/// The credentials for one side of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::AUTHENTICATION, &[])))]
pub struct LinkAuthentication {
    /// The type of credentials.
    #[serde(rename = "type")]
    pub kind: LinkAuthenticationType,
    /// For SCRAM and PLAIN: the user name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub username: Option<String>,
    /// For SCRAM and PLAIN: the password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<SecretKeyRef>,
    /// For `tls`: the client certificate with its chain, in PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate: Option<SecretKeyRef>,
    /// For `tls`: the private key, in PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<SecretKeyRef>,
    /// For `kerberos`: the principal to log in as, with its realm, such as `mirror@EXAMPLE.COM`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub principal: Option<String>,
    /// For `kerberos`: the keytab with the principal's keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keytab: Option<SecretKeyRef>,
    /// For `kerberos`: the first part of the brokers' principals. Defaults to `kafka`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub service_name: Option<String>,
    /// For `kerberos`: the realm's key distribution centers (KDCs), as `host` or `host:port`. The default port is
    /// TCP 88.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 260)))]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub kdcs: Option<Vec<String>>,
    /// For `kerberos`: the realm of the brokers' principals, if it is not that of `principal`. It must trust that realm
    /// directly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 255))]
    pub service_realm: Option<String>,
    /// For `kerberos`: the KDCs of `serviceRealm`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 260)))]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub service_kdcs: Option<Vec<String>>,
    /// For `aws-iam`: the ID of an access key. A pod's own AWS identity is never used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_key_id: Option<SecretKeyRef>,
    /// For `aws-iam`: the secret of that key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_access_key: Option<SecretKeyRef>,
    /// For `aws-iam`: the session token, if the key is temporary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_token: Option<SecretKeyRef>,
    /// For `aws-iam`: the brokers' region, such as `eu-west-1`. Defaults to the one in their host names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub region: Option<String>,
    /// For `aws-iam`: a role to assume with the access key, for example in the cluster's account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 2048))]
    pub role_arn: Option<String>,
}

/// The type of a link's credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum LinkAuthenticationType {
    /// SASL SCRAM-SHA-512.
    #[serde(rename = "scram-sha-512")]
    ScramSha512,
    /// SASL SCRAM-SHA-256.
    #[serde(rename = "scram-sha-256")]
    ScramSha256,
    /// SASL PLAIN.
    #[serde(rename = "plain")]
    Plain,
    /// A client certificate.
    #[serde(rename = "tls")]
    Tls,
    /// SASL GSSAPI, with a keytab.
    #[serde(rename = "kerberos")]
    Kerberos,
    /// SASL AWS_MSK_IAM, for Amazon MSK.
    #[serde(rename = "aws-iam")]
    AwsIam,
}

/// The pods of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::WORKERS, &[])))]
#[schemars(transform = crate::template::misplaced::pod_fields)]
pub struct Workers {
    /// Number of workers, which share the partitions.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 64))]
    pub replicas: u16,
    /// Resource requests and limits of each worker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    /// Limit on the bytes per second that all workers together read from the source. Unlimited by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_bytes_per_second: Option<Quantity>,
    /// Additions to the workers' pods, such as tolerations or a node selector.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<crate::PodTemplate>,
}

fn one() -> u16 {
    1
}

impl Default for Workers {
    fn default() -> Self {
        Self { replicas: one(), resources: None, max_bytes_per_second: None, template: None }
    }
}
