//! The security settings of a `KafkaCluster`: certificates, authentication, authorization and namespace grants.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::security_rules as rules;
use super::{KafkaClusterSpec, KeytabSource, Listener, kerberos, service_accounts};
use crate::UserQuotas;
use crate::rule::validations;

/// The source of a TLS listener's certificate. Without `secretName` and `issuerRef`, it is the cluster's
/// listener CA.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::CERTIFICATE, &[])))]
pub struct ListenerCertificate {
    /// Name of a Secret in the cluster's namespace with the keys `tls.crt`, `tls.key` and, unless clients
    /// already trust the issuer, `ca.crt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,
    /// The cert-manager issuer from which the operator requests the certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer_ref: Option<IssuerRef>,
    /// DNS names and IP addresses to put into the certificate in addition to those that Ottla advertises, for
    /// example the name that clients use for `bootstrap.servers`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 1, max = 253)), extend("x-kubernetes-list-type" = "set"))]
    pub alternative_names: Vec<String>,
    /// With `issuerRef`: the common name to request, or `""` for none. Defaults to one of the certificate's
    /// DNS names that has at most 64 bytes, preferably the bootstrap host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 64))]
    pub common_name: Option<String>,
    /// With `issuerRef`: the other attributes of the subject to request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<CertificateSubject>,
}

impl ListenerCertificate {
    /// The limit of RFC 5280, as cert-manager enforces it.
    pub const COMMON_NAME_BYTES_MAX: usize = 64;
}

/// Attributes of a certificate's subject, as in cert-manager's `Certificate`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CertificateSubject {
    /// Organizations (O).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8), inner(length(min = 1, max = 64)), extend("x-kubernetes-list-type" = "atomic"))]
    pub organizations: Vec<String>,
    /// Organizational units (OU).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8), inner(length(min = 1, max = 64)), extend("x-kubernetes-list-type" = "atomic"))]
    pub organizational_units: Vec<String>,
    /// Two-letter country codes (C).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8), inner(length(min = 2, max = 2)), extend("x-kubernetes-list-type" = "atomic"))]
    pub countries: Vec<String>,
    /// States or provinces (ST).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8), inner(length(min = 1, max = 128)), extend("x-kubernetes-list-type" = "atomic"))]
    pub provinces: Vec<String>,
    /// Cities (L).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8), inner(length(min = 1, max = 128)), extend("x-kubernetes-list-type" = "atomic"))]
    pub localities: Vec<String>,
}

/// A reference to a cert-manager issuer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct IssuerRef {
    /// Name of the issuer.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// Kind of the issuer, for example `ClusterIssuer`. Defaults to `Issuer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub kind: Option<String>,
    /// API group of the issuer. Defaults to `cert-manager.io`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub group: Option<String>,
}

/// A version of TLS, by its name in Kafka's `ssl.enabled.protocols`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TlsVersion {
    /// TLS 1.2.
    #[serde(rename = "TLSv1.2")]
    Tls12,
    /// TLS 1.3.
    #[serde(rename = "TLSv1.3")]
    Tls13,
}

/// How the clients of a listener authenticate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = authentication_validations()))]
pub struct ListenerAuthentication {
    /// The authentication mechanism.
    #[serde(rename = "type")]
    pub kind: ListenerAuthenticationType,
    /// For `oauth`: URL of the identity provider's JSON Web Key Set (JWKS). For `service-account`: a URL from
    /// which the brokers fetch the keys, instead of the operator from the API server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub jwks_url: Option<String>,
    /// For `oauth`: the value that a token's `iss` claim must have. For `service-account` it defaults to the
    /// API server's issuer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub issuer: Option<String>,
    /// For `oauth`: a value that a token's `aud` claim must contain. For `service-account` it defaults to
    /// `ottla.dev/<namespace>/<cluster>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub audience: Option<String>,
    /// For `oauth`, instead of `audience`: if true, tokens are accepted with any `aud` claim or none. That
    /// includes the tokens that the issuer made for other services.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow_unverified_audience: Option<bool>,
    /// For `oauth`: the claim that holds the user name. Defaults to `sub`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub user_name_claim: Option<String>,
    /// For `oauth`: the claim that holds the user name of a token without `userNameClaim`, such as `client_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub fallback_user_name_claim: Option<String>,
    /// Text that is put before a name from `fallbackUserNameClaim`, so that no such name equals a person's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub fallback_user_name_prefix: Option<String>,
    /// For `oauth`: the path to the claim that lists the user's groups, such as `[groups]` or `[realm_access, roles]`.
    /// The ACLs of `Group:<name>` then apply to the user too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 8), inner(length(min = 1, max = 256)))]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub groups_claim: Option<Vec<String>>,
    /// For `oauth`: the type that a token must have in its claim `typ` or `token_type`, or in the `typ` of its header.
    /// Use `at+jwt` for a provider that follows RFC 9068. A token that declares itself an ID token is refused, unless this is `ID`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub token_type: Option<String>,
    /// For `oauth`: claims that every token must have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 16), extend("x-kubernetes-list-type" = "atomic"))]
    pub required_claims: Option<Vec<RequiredClaim>>,
    /// For `oauth`: gives the console a "Sign in" button, which leads to `issuer`. A change restarts no pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sign_in: Option<super::SignIn>,
    /// With `jwksUrl`: the CA certificates that verify the JWKS endpoint, instead of the public roots. For
    /// `tls`: CA certificates whose client certificates are accepted in addition to those of the cluster's
    /// clients CA. An entry that is not a CA certificate matches only itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<CaSource>,
    /// For `kerberos`: the realm of the brokers' principals, and of the clients that the rule `DEFAULT` accepts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 255))]
    pub realm: Option<String>,
    /// For `kerberos`: the keys of the principals in `status.listeners[].servicePrincipals`. A change restarts no
    /// pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keytab: Option<KeytabSource>,
    /// For `kerberos`: the first part of the brokers' principals. Defaults to `kafka`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub service_name: Option<String>,
    /// For `kerberos`: the Active Directory account that has the brokers' service principal names, without its realm. The
    /// keytab then needs only that account's keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub account: Option<String>,
    /// For `kerberos`: Kafka's `sasl.kerberos.principal.to.local.rules`, one in each entry. Defaults to `DEFAULT`,
    /// which makes `alice@REALM` and `alice/host@REALM` the user `alice`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64), inner(length(min = 1, max = 512)))]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub principal_to_local_rules: Option<Vec<String>>,
}

/// A claim that a token must have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RequiredClaim {
    /// The path to the claim, such as `[azp]` or `[realm_access, roles]`.
    #[schemars(length(min = 1, max = 8), inner(length(min = 1, max = 256)))]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub claim: Vec<String>,
    /// The claim must be one of these, or a list that contains one. Quote numbers and booleans. Without this field, any
    /// value is accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32), inner(length(min = 1, max = 256)))]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub values: Option<Vec<String>>,
}

fn authentication_validations() -> Vec<serde_json::Value> {
    [
        rules::AUTHENTICATION,
        kerberos::AUTHENTICATION,
        service_accounts::AUTHENTICATION,
        super::sign_in::AUTHENTICATION,
    ]
    .map(|rules| validations(rules, &[]))
    .concat()
}

/// The authentication mechanism of a listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ListenerAuthenticationType {
    /// SASL SCRAM-SHA-512.
    #[serde(rename = "scram-sha-512")]
    ScramSha512,
    /// SASL SCRAM-SHA-256.
    #[serde(rename = "scram-sha-256")]
    ScramSha256,
    /// SASL PLAIN, verified against the users' SCRAM credentials.
    #[serde(rename = "plain")]
    Plain,
    /// A client certificate (mutual TLS).
    #[serde(rename = "tls")]
    Tls,
    /// SASL OAUTHBEARER, with signed JSON Web Tokens.
    #[serde(rename = "oauth")]
    OAuth,
    /// SASL GSSAPI, with Kerberos tickets.
    #[serde(rename = "kerberos")]
    Kerberos,
    /// SASL OAUTHBEARER, with the projected tokens of Kubernetes ServiceAccounts.
    #[serde(rename = "service-account")]
    ServiceAccount,
}

impl ListenerAuthenticationType {
    /// The value of Kafka's `sasl.mechanism`; `None` for client certificates.
    pub fn sasl_mechanism(self) -> Option<&'static str> {
        match self {
            Self::ScramSha512 => Some("SCRAM-SHA-512"),
            Self::ScramSha256 => Some("SCRAM-SHA-256"),
            Self::Plain => Some("PLAIN"),
            Self::OAuth | Self::ServiceAccount => Some("OAUTHBEARER"),
            Self::Kerberos => Some("GSSAPI"),
            Self::Tls => None,
        }
    }
}

/// CA certificates in PEM format, in a Secret in the cluster's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::CA_SOURCE, &[])))]
pub struct CaSource {
    /// Name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
    /// Key in the Secret. Defaults to `ca.crt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub key: Option<String>,
}

/// Authorization of client requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::authorization_validations()))]
pub struct ClusterAuthorization {
    /// The authorizer.
    #[serde(rename = "type")]
    pub kind: ClusterAuthorizationType,
    /// Users that have every right, for example `admin` or `CN=admin`. The prefix `User:` is optional.
    /// A group cannot be a super user.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 256)), extend("x-kubernetes-list-type" = "set"))]
    pub super_users: Vec<String>,
    /// If true, a `KafkaUser` in the cluster's namespace may have a name that is in `superUsers`, so whoever
    /// can create a `KafkaUser` there can get every right. A `KafkaUser` in another namespace never may.
    /// Defaults to false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow_super_user_resources: Option<bool>,
    /// If false, ACLs are stored and each denial is logged, but every request is allowed.
    #[serde(default = "yes")]
    pub enforce: bool,
}

const fn yes() -> bool {
    true
}

impl ClusterAuthorization {
    /// The names of the super users, without the prefix `User:`.
    pub fn super_user_names(&self) -> impl Iterator<Item = &str> {
        self.super_users.iter().map(|user| user.strip_prefix("User:").unwrap_or(user))
    }
}

/// The authorizer of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClusterAuthorizationType {
    /// Kafka's ACLs. A request that no ACL allows is denied.
    Simple,
}

/// Allows another namespace to have `KafkaUser` and `KafkaTopic` resources of this cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::USER_NAMESPACE, &[])))]
pub struct UserNamespace {
    /// Name of the namespace.
    #[schemars(length(min = 1, max = 63))]
    pub namespace: String,
    /// The names of the namespace's users and topics, and the resources of its ACLs, must start with one of
    /// these prefixes.
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 200)))]
    #[schemars(extend("x-kubernetes-list-type" = "set"))]
    pub prefixes: Vec<String>,
    /// If true, the namespace's `KafkaTopic` resources may restore topics and group offsets with these prefixes. The
    /// backup also has deleted records, and the topics of whoever used the prefixes before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_restores: bool,
    /// The most users that the namespace may have in this cluster. Lowering it revokes no user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1_000_000))]
    pub max_users: Option<u32>,
    /// The highest quotas of each of the namespace's users. A user that sets no quota gets the maximum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_quotas: Option<UserQuotas>,
}

/// Allows the `KafkaMirrorLink` resources of another namespace to use this cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::MIRROR_NAMESPACE, &[])))]
pub struct MirrorNamespace {
    /// Name of the namespace.
    #[schemars(length(min = 1, max = 63))]
    pub namespace: String,
    /// The topics and groups that the links use, as they are named in this cluster, must start with one of
    /// these prefixes. The empty prefix `""` allows all names.
    #[schemars(length(min = 1, max = 16), inner(length(max = 200)))]
    #[schemars(extend("x-kubernetes-list-type" = "set"))]
    pub prefixes: Vec<String>,
    /// What the links may do: use the cluster as a source (`Read`) or a target (`Write`), and make its topics
    /// read-only during a promotion (`Fence`). The credentials for `Write` also have the rights of `Read` and
    /// `Fence`.
    #[schemars(length(min = 1, max = 3), extend("x-kubernetes-list-type" = "set"))]
    pub access: Vec<MirrorAccess>,
}

/// What the links of another namespace may do with a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorAccess {
    /// Use the cluster as a source.
    Read,
    /// Use the cluster as a target.
    Write,
    /// Make the topics of a source read-only during a promotion.
    Fence,
}

/// Settings of the listener CA and the clients CA.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::CERTIFICATE_AUTHORITIES, &[])))]
pub struct CertificateAuthorities {
    /// The time that clients have to follow the replacement of a CA, for example `30m` or `168h`. A new
    /// listener CA is published for this long before it is used, and a replaced CA is trusted for this long
    /// afterwards.
    #[serde(default = "default_overlap")]
    #[schemars(length(min = 2, max = 5))]
    pub overlap: String,
    /// An existing CA to use as the listener CA, so that clients keep their trust stores.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listener: Option<Box<ImportedCa>>,
    /// An existing CA to use as the clients CA, so that clients keep their certificates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clients: Option<Box<ImportedCa>>,
}

fn default_overlap() -> String {
    "720h".to_owned()
}

/// A CA that the operator copies. It never changes the originals, and follows their renewals while they exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ImportedCa {
    /// The CA's certificate, followed by those of its issuers, if any.
    pub ca: CaSource,
    /// The CA's private key.
    pub private_key: CaKeySource,
}

/// An unencrypted private key in PEM format, in a Secret in the cluster's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::CA_SOURCE, &[])))]
pub struct CaKeySource {
    /// Name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
    /// Key in the Secret. Defaults to `ca.key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub key: Option<String>,
}

impl CertificateAuthorities {
    /// The overlap in minutes; `None` if it is malformed.
    pub(super) fn overlap_minutes(&self) -> Option<i64> {
        super::minutes(&self.overlap)
    }
}

impl KafkaClusterSpec {
    /// Whether a listener has TLS or authentication, or authorization is on.
    pub fn is_secured(&self) -> bool {
        self.authorization.is_some() || self.listeners.iter().any(Listener::is_secured)
    }

    /// The overlap of an old and a new CA, in minutes.
    pub fn ca_overlap_minutes(&self) -> i64 {
        let given = self.certificate_authorities.as_ref().and_then(CertificateAuthorities::overlap_minutes);
        given.unwrap_or(720 * 60)
    }
}

impl Listener {
    /// Whether the listener has TLS or authentication.
    pub fn is_secured(&self) -> bool {
        self.tls || self.authentication.is_some()
    }

    /// Whether the listener refuses TLS 1.2.
    pub fn requires_tls13(&self) -> bool {
        self.min_tls_version == Some(TlsVersion::Tls13)
    }

    /// Whether the listener accepts tokens whatever their audience is.
    pub fn allows_unverified_audience(&self) -> bool {
        self.authentication.as_ref().is_some_and(|it| it.allow_unverified_audience == Some(true))
    }

    /// Whether the cluster's listener CA issues the listener's certificate.
    pub fn uses_listener_ca(&self) -> bool {
        self.tls
            && self.certificate.as_ref().is_none_or(|it| it.secret_name.is_none() && it.issuer_ref.is_none())
    }

    /// How clients authenticate; `None` if they are anonymous.
    pub fn authentication_type(&self) -> Option<ListenerAuthenticationType> {
        self.authentication.as_ref().map(|authentication| authentication.kind)
    }

    /// The value of the clients' `sasl.mechanism`, if they use SASL.
    pub fn sasl_mechanism(&self) -> Option<&'static str> {
        self.authentication_type()?.sasl_mechanism()
    }

    /// The value of the clients' `security.protocol`.
    pub fn security_protocol(&self) -> &'static str {
        security_protocol(self.tls, self.authentication_type())
    }
}

/// Kafka's name of the security protocol of a listener.
pub fn security_protocol(tls: bool, authentication: Option<ListenerAuthenticationType>) -> &'static str {
    match (authentication.and_then(ListenerAuthenticationType::sasl_mechanism).is_some(), tls) {
        (false, false) => "PLAINTEXT",
        (false, true) => "SSL",
        (true, false) => "SASL_PLAINTEXT",
        (true, true) => "SASL_SSL",
    }
}
