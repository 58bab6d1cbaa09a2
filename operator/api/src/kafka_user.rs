//! `KafkaUser`: one principal of a cluster, with its credentials, ACLs and quotas. The field names are Strimzi's.

mod acl;
mod rules;
mod status;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::rule::validations;
use crate::schema::schema_of;
pub use acl::{
    AclOperation, AclPatternType, AclResource, AclResourceType, AclRule, AclRuleType, UserAuthorization,
    UserAuthorizationType,
};
pub(crate) use rules::{QUOTAS, SECRET_KEY_REF, USER, USER_CHANGES, violations};
pub use status::{IssuedCertificate, KafkaUserStatus, UserPart};

/// Desired state of a Kafka user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::SPEC, &[])))]
pub struct KafkaUserSpec {
    /// Name of the `KafkaCluster` or `KafkaExternalCluster` that the user belongs to. Immutable once the user
    /// exists in a `KafkaCluster`.
    #[schemars(length(min = 1, max = 253))]
    pub cluster: String,
    /// Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must grant this
    /// resource's namespace in its `spec.userNamespaces`. Immutable once the user exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub cluster_namespace: Option<String>,
    /// Name of the user in Kafka. Defaults to `metadata.name`; set it for a name that is valid in Kafka but
    /// not in Kubernetes. With `tls` and `tls-external` it is the certificate's common name. Immutable once
    /// the user exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub user_name: Option<String>,
    /// With `Group`, the resource holds the ACLs of the identity provider's group `userName`, which apply to every
    /// user whose token lists it in the `groupsClaim` of a listener. Only the cluster's own namespace may declare a
    /// group. Defaults to `User`. Immutable once the user exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub principal_type: Option<PrincipalType>,
    /// How the user authenticates. Without it, the operator manages no credentials and writes no Secret, as
    /// for a user of a `kerberos` or `oauth` listener.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<UserAuthentication>,
    /// If true, the user logs in with a SCRAM password that is set by other means, and is not ready while Kafka has
    /// none. `ottla export` sets it, because it cannot export a password. It has no effect beside `authentication`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expects_password: Option<bool>,
    /// All ACLs of the user. Without it, the operator does not manage the user's ACLs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authorization: Option<UserAuthorization>,
    /// All quotas of the user. Without it, the operator does not manage the user's quotas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quotas: Option<UserQuotas>,
    /// Name of the listener whose address and CA certificates the Secret contains. Defaults to a listener
    /// that accepts the user's type of authentication, preferring internal listeners and TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub listener: Option<String>,
    /// Metadata for the objects that the operator creates for the user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<UserTemplate>,
    /// If true, the resource takes over a principal that already has credentials, ACLs or quotas in Kafka,
    /// and replaces those that this spec declares. It has an effect only in the cluster's own namespace.
    #[serde(default)]
    pub adopt: bool,
    /// With `Retain`, deleting the resource releases the user from Git: it keeps its password, certificates, ACLs and
    /// quotas. It has an effect only in the cluster's own namespace. Defaults to `Delete`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletion_policy: Option<crate::DeletionPolicy>,
}

/// What a `KafkaUser` stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PrincipalType {
    /// One user.
    User,
    /// A group of an identity provider. It has no credentials and no quotas.
    Group,
}

/// How a user authenticates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::AUTHENTICATION, &[])))]
pub struct UserAuthentication {
    /// The type of credentials.
    #[serde(rename = "type")]
    pub kind: UserAuthenticationType,
    /// For SCRAM: the source of the password. Without it, the operator generates one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<Password>,
    /// For `tls`: the number of days for which a certificate is valid. Defaults to 365; set it together
    /// with `renewalDays`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 2, max = 3650))]
    pub validity_days: Option<u16>,
    /// For `tls`: how many days before it expires a certificate is renewed. Defaults to 30.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 3649))]
    pub renewal_days: Option<u16>,
    /// For `service-account`: a ServiceAccount in this resource's namespace. The principal is
    /// `User:system:serviceaccount:<namespace>:<name>`. Immutable once the user exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
}

/// The type of a user's credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum UserAuthenticationType {
    /// A password for SASL SCRAM-SHA-512 and PLAIN.
    #[serde(rename = "scram-sha-512")]
    ScramSha512,
    /// A password for SASL SCRAM-SHA-256 and PLAIN.
    #[serde(rename = "scram-sha-256")]
    ScramSha256,
    /// A client certificate that the operator issues from the cluster's clients CA.
    #[serde(rename = "tls")]
    Tls,
    /// A client certificate that is issued elsewhere. The operator writes no Secret.
    #[serde(rename = "tls-external")]
    TlsExternal,
    /// The projected token of a pod's ServiceAccount. The Secret has the address and the CA, and no credential.
    #[serde(rename = "service-account")]
    ServiceAccount,
}

impl UserAuthenticationType {
    /// Whether the user is identified by a certificate.
    pub fn is_certificate(self) -> bool {
        matches!(self, Self::Tls | Self::TlsExternal)
    }
}

/// The source of a password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Password {
    /// Where the password is stored.
    pub value_from: PasswordSource,
}

/// Where a password is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasswordSource {
    /// A key of a Secret in this resource's namespace.
    pub secret_key_ref: SecretKeyRef,
}

/// A key of a Secret in the resource's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::SECRET_KEY_REF, &[])))]
pub struct SecretKeyRef {
    /// Name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// Key in the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub key: String,
}

/// The quotas of a user. Each applies on every broker separately, to all of the user's clients together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(QUOTAS, &[])))]
pub struct UserQuotas {
    /// Produced bytes per second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000_000_000_i64))]
    pub producer_byte_rate: Option<i64>,
    /// Fetched bytes per second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000_000_000_i64))]
    pub consumer_byte_rate: Option<i64>,
    /// Time spent on the user's requests, in percent of one thread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 100_000))]
    pub request_percentage: Option<i32>,
    /// Partitions created or deleted per second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub controller_mutation_rate: Option<Rate>,
}

/// A rate per second.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Rate(pub f64);

// JSON has no NaN.
impl Eq for Rate {}

/// Metadata for the objects that the operator creates for a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct UserTemplate {
    /// The user's Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<SecretTemplate>,
}

/// Metadata for a user's Secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SecretTemplate {
    /// Labels and annotations of the Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<SecretMetadata>,
}

/// Labels and annotations of a user's Secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::SECRET_METADATA, &[])))]
pub struct SecretMetadata {
    /// Labels to add to the Secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 50))]
    pub labels: BTreeMap<String, String>,
    /// Annotations to add to the Secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 50))]
    pub annotations: BTreeMap<String, String>,
}

impl KafkaUserSpec {
    /// The type of the user's credentials, if it has any.
    pub fn authentication_type(&self) -> Option<UserAuthenticationType> {
        self.authentication.as_ref().map(|authentication| authentication.kind)
    }

    /// The source of a given password.
    pub fn password_ref(&self) -> Option<&SecretKeyRef> {
        Some(&self.authentication.as_ref()?.password.as_ref()?.value_from.secret_key_ref)
    }

    /// The labels and annotations for the user's Secret.
    pub fn secret_metadata(&self) -> Option<&SecretMetadata> {
        self.template.as_ref()?.secret.as_ref()?.metadata.as_ref()
    }

    /// The ServiceAccount whose tokens the user logs in with.
    pub fn service_account_name(&self) -> Option<&str> {
        self.authentication.as_ref()?.service_account_name.as_deref()
    }

    /// Whether the principal is a group.
    pub fn is_group(&self) -> bool {
        self.principal_type == Some(PrincipalType::Group)
    }

    /// [`Self::principal_in`] the namespace `default`.
    pub fn principal_name(&self, resource_name: &str) -> String {
        self.principal_in("default", resource_name)
    }

    /// The name of the principal, without `User:`, for a resource with this namespace and `metadata.name`. That of a
    /// group starts with `Group:`.
    pub fn principal_in(&self, namespace: &str, resource_name: &str) -> String {
        if let Some(account) = self.service_account_name() {
            return format!("system:serviceaccount:{namespace}:{account}");
        }

        let name = self.user_name.as_deref().unwrap_or(resource_name);
        match self.authentication_type() {
            _ if self.is_group() => format!("Group:{name}"),
            Some(kind) if kind.is_certificate() => format!("CN={name}"),
            _ => name.to_owned(),
        }
    }
}

/// The schema of a user's spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaUserSpec>);
