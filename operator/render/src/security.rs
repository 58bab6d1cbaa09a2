//! The security settings of a node, the files that they need, and their keys in `server.properties`.

use std::collections::{BTreeMap, BTreeSet};

use api::{KafkaCluster, Listener, ListenerAuthenticationType, RequiredClaim};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::server_properties::escaped;
use crate::{CertificateFiles, Kerberos, ServiceAccounts, TokenKey};

const AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// The settings that a node reads only at startup. Certificates and their sources are not among them, so they
/// change without a restart.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NodeSecurity {
    /// The listeners with TLS or authentication, by name. Empty on a node that is not a broker.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub listeners: BTreeMap<String, ListenerSecurity>,
    /// The authorizer's settings, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authorization: Option<Authorization>,
    /// Whether delegation tokens are enabled.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub delegation_tokens: bool,
}

/// How a listener is secured.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListenerSecurity {
    /// Whether it has TLS.
    pub tls: bool,
    /// Whether it refuses TLS 1.2.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_tls13: bool,
    /// How clients authenticate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<ListenerAuthenticationType>,
    /// How tokens are validated, for `oauth`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oauth: Option<OAuth>,
    /// How tickets are validated, for `kerberos`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kerberos: Option<Kerberos>,
    /// How tokens are validated, for `service-account`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_accounts: Option<ServiceAccounts>,
}

/// How a listener validates tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OAuth {
    jwks_url: String,
    issuer: String,
    /// `None` if any audience is accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    audience: Option<String>,
    user_name_claim: String,
    /// Whether [`ListenerFile::JwksCas`] verifies the JWKS endpoint.
    has_ca: bool,
    #[serde(default, skip_serializing_if = "ClaimRules::is_empty")]
    claims: ClaimRules,
}

/// What a listener reads from a token beyond Kafka's validator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct ClaimRules {
    token_type: Option<String>,
    required: Option<Vec<RequiredClaim>>,
    fallback_claim: Option<String>,
    fallback_prefix: Option<String>,
    groups_claim: Option<Vec<String>>,
}

impl ClaimRules {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The listener's keys, without their prefix.
    fn entries(&self) -> impl Iterator<Item = (&'static str, String)> {
        let entries = [
            ("ottla.sasl.oauthbearer.token.type", self.token_type.clone()),
            (
                "ottla.sasl.oauthbearer.required.claims",
                self.required.as_ref().map(|it| json!(it).to_string()),
            ),
            ("ottla.sasl.oauthbearer.sub.fallback.claim.name", self.fallback_claim.clone()),
            ("ottla.sasl.oauthbearer.sub.fallback.prefix", self.fallback_prefix.clone()),
            (
                "ottla.sasl.oauthbearer.groups.claim",
                self.groups_claim.as_ref().map(|it| json!(it).to_string()),
            ),
        ];
        entries.into_iter().filter_map(|(key, value)| Some((key, value?)))
    }
}

/// The authorizer's settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Authorization {
    /// User names, without `User:`.
    pub super_users: BTreeSet<String>,
    /// If false, denials are only logged.
    pub enforce: bool,
}

/// A file that belongs to a listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListenerFile {
    /// The private key and the certificate chain, in one file so that they change together.
    Keystore,
    /// The CAs that clients need to verify the listener. The broker does not read it.
    ServerCas,
    /// The IP addresses and advertised names in the certificate, one on each line, if the operator adds new ones.
    Addresses,
    /// The CAs of client certificates.
    ClientCas,
    /// The CAs of the JWKS endpoint.
    JwksCas,
    /// The public keys that verify the tokens of ServiceAccounts, as a JWKS document that also names their issuer.
    SigningKeys,
    /// The keys of the service principals. It is the only file that is not text.
    Keytab,
}

impl ListenerFile {
    /// The file's name. Listener names contain neither `-` nor `.`, so no two files share one.
    pub fn name(self, listener: &str) -> String {
        let suffix = match self {
            Self::Keystore => ".pem",
            Self::ServerCas => "-ca.crt",
            Self::Addresses => ".addresses",
            Self::ClientCas => "-clients.crt",
            Self::JwksCas => "-jwks.crt",
            Self::SigningKeys => "-jwks.json",
            Self::Keytab => ".keytab",
        };
        format!("{listener}{suffix}")
    }
}

/// Where a node finds the files of its listeners.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenerPaths {
    /// The directory of the [`ListenerFile`]s.
    pub dir: String,
    /// The file with the serial numbers of refused client certificates. It may be missing.
    pub refused_serials: String,
}

impl ListenerPaths {
    /// Where a pod mounts the Secret with the listeners' files.
    pub const POD_DIR: &str = "/etc/ottla-listeners";
    /// Where a pod mounts the ConfigMap of refused certificates.
    pub const POD_REFUSED_DIR: &str = "/etc/ottla-refused-certificates";

    /// The paths in a pod.
    pub fn for_pod() -> Self {
        Self { dir: Self::POD_DIR.to_owned(), refused_serials: format!("{}/serials", Self::POD_REFUSED_DIR) }
    }

    /// The path of the delegation tokens' key.
    pub fn token_key(&self) -> String {
        format!("{}/{}", self.dir, TokenKey::FILE)
    }

    /// The path of a listener's file.
    pub fn file(&self, listener: &str, file: ListenerFile) -> String {
        format!("{}/{}", self.dir, file.name(listener))
    }
}

impl NodeSecurity {
    /// The settings of a cluster's brokers, or of its other nodes.
    pub fn for_cluster(cluster: &KafkaCluster, is_broker: bool) -> Self {
        let spec = &cluster.spec;
        let secured = spec.listeners.iter().filter(|listener| is_broker && listener.is_secured());
        Self {
            listeners: secured
                .map(|listener| (listener.name.clone(), ListenerSecurity::from_listener(cluster, listener)))
                .collect(),
            delegation_tokens: spec.has_delegation_tokens(),
            authorization: spec.authorization.as_ref().map(|authorization| Authorization {
                super_users: authorization.super_user_names().map(str::to_owned).collect(),
                enforce: authorization.enforce,
            }),
        }
    }

    /// Whether nothing is secured.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The oldest version of the node spec that has these settings.
    pub(crate) fn version(&self) -> u32 {
        if self
            .listeners
            .values()
            .filter_map(|listener| listener.oauth.as_ref())
            .any(|it| !it.claims.is_empty())
        {
            return 8;
        }
        if self.listeners.values().any(|listener| listener.service_accounts.is_some()) {
            return 7;
        }
        if self.delegation_tokens || self.listeners.values().any(|listener| listener.kerberos.is_some()) {
            return 4;
        }
        let needs_third = |listener: &ListenerSecurity| {
            listener.requires_tls13 || listener.oauth.as_ref().is_some_and(|oauth| oauth.audience.is_none())
        };
        if self.listeners.values().any(needs_third) {
            3
        } else if self.is_empty() {
            1
        } else {
            2
        }
    }

    /// The files without which the node does not start, each with its listener.
    pub fn files(&self) -> impl Iterator<Item = (&str, ListenerFile)> {
        self.listeners.iter().flat_map(|(name, listener)| {
            let files = [
                (listener.tls, ListenerFile::Keystore),
                (listener.authentication == Some(ListenerAuthenticationType::Tls), ListenerFile::ClientCas),
                (listener.oauth.as_ref().is_some_and(|oauth| oauth.has_ca), ListenerFile::JwksCas),
                (listener.kerberos.is_some(), ListenerFile::Keytab),
            ];
            let needed = files.into_iter().filter_map(|(is_needed, file)| is_needed.then_some(file));
            let for_service_accounts = listener.service_accounts.as_ref().and_then(ServiceAccounts::file);
            needed.chain(for_service_accounts).map(move |file| (name.as_str(), file))
        })
    }

    /// The security protocol of a client listener.
    pub(crate) fn protocol(&self, listener: &str) -> &'static str {
        let secured = self.listeners.get(listener);
        secured.map_or("PLAINTEXT", |secured| api::security_protocol(secured.tls, secured.authentication))
    }

    /// The keys of the listeners and of the authorizer.
    pub(crate) fn entries(&self, paths: &ListenerPaths) -> Vec<(String, String)> {
        let mut entries = Vec::new();
        for (name, listener) in &self.listeners {
            let keys = listener.entries(name, paths, self.delegation_tokens).into_iter();
            entries.extend(keys.map(|(key, value)| (format!("listener.name.{name}.{key}"), value)));
        }

        if let Some(Authorization { super_users, enforce }) = &self.authorization {
            let principals: Vec<String> = super_users.iter().map(|name| format!("User:{name}")).collect();
            let keys = [
                ("authorizer.class.name", AUTHORIZER.to_owned()),
                ("super.users", principals.join(";")),
                ("allow.everyone.if.no.acl.found", false.to_string()),
                ("ottla.authorizer.enforce", enforce.to_string()),
            ];
            entries.extend(keys.map(|(key, value)| (key.to_owned(), value)));
        }
        entries
    }
}

impl ListenerSecurity {
    fn from_listener(cluster: &KafkaCluster, listener: &Listener) -> Self {
        let oauth =
            listener.authentication.as_ref().filter(|it| it.kind == ListenerAuthenticationType::OAuth);
        let oauth = oauth.map(|it| OAuth {
            jwks_url: it.jwks_url.clone().unwrap_or_default(),
            issuer: it.issuer.clone().unwrap_or_default(),
            audience: (!listener.allows_unverified_audience())
                .then(|| it.audience.clone().unwrap_or_default()),
            user_name_claim: it.user_name_claim.clone().unwrap_or_else(|| "sub".to_owned()),
            has_ca: it.ca.is_some(),
            claims: ClaimRules {
                token_type: it.token_type.clone(),
                required: it.required_claims.clone(),
                fallback_claim: it.fallback_user_name_claim.clone(),
                fallback_prefix: it.fallback_user_name_prefix.clone(),
                groups_claim: it.groups_claim.clone(),
            },
        });
        Self {
            tls: listener.tls,
            requires_tls13: listener.requires_tls13(),
            authentication: listener.authentication_type(),
            oauth,
            kerberos: listener.kerberos().map(Kerberos::from_authentication),
            service_accounts: ServiceAccounts::from_listener(cluster, listener),
        }
    }

    /// The listener's keys, without their prefix.
    fn entries(&self, name: &str, paths: &ListenerPaths, has_tokens: bool) -> Vec<(&'static str, String)> {
        let mut entries = Vec::new();
        let mut set = |key, value: &str| entries.push((key, value.to_owned()));
        let is_mutual = self.authentication == Some(ListenerAuthenticationType::Tls);
        if self.tls {
            set("ssl.keystore.type", "PEM");
            set("ssl.keystore.location", &paths.file(name, ListenerFile::Keystore));
            set("ssl.client.auth", if is_mutual { "required" } else { "none" });
        }

        if self.requires_tls13 {
            set("ssl.enabled.protocols", "TLSv1.3");
        }

        if is_mutual {
            set("ssl.truststore.type", "PEM");
            set("ssl.truststore.location", &paths.file(name, ListenerFile::ClientCas));
            set("ottla.ssl.refused.serials.location", &paths.refused_serials);
        }

        if let Some(mechanism) = self.authentication.and_then(ListenerAuthenticationType::sasl_mechanism) {
            // A SCRAM listener takes tokens with its own mechanism, and one for ServiceAccounts takes none.
            if has_tokens && !mechanism.starts_with("SCRAM-") && self.service_accounts.is_none() {
                set("sasl.enabled.mechanisms", &format!("{mechanism},SCRAM-SHA-512,SCRAM-SHA-256"));
                set("ottla.sasl.scram.tokens.only", "true");
            } else {
                set("sasl.enabled.mechanisms", mechanism);
            }
        }

        if self.authentication == Some(ListenerAuthenticationType::Plain) {
            set("ottla.sasl.plain.scram.credentials", "true");
        }

        if let Some(oauth) = &self.oauth {
            set("sasl.oauthbearer.jwks.endpoint.url", &oauth.jwks_url);
            set("sasl.oauthbearer.expected.issuer", &oauth.issuer);
            match &oauth.audience {
                Some(audience) => set("sasl.oauthbearer.expected.audience", audience),
                None => set("sasl.oauthbearer.allow.unverified.audience", "true"),
            }

            set("sasl.oauthbearer.sub.claim.name", &oauth.user_name_claim);
            if oauth.has_ca {
                set(
                    "ottla.sasl.oauthbearer.jwks.truststore.location",
                    &paths.file(name, ListenerFile::JwksCas),
                );
            }
        }

        entries.extend(self.oauth.iter().flat_map(|oauth| oauth.claims.entries()));
        if let Some(service_accounts) = &self.service_accounts {
            entries.extend(service_accounts.entries(name, paths));
        }
        if let Some(kerberos) = &self.kerberos {
            entries.extend(kerberos.entries(&paths.file(name, ListenerFile::Keytab)));
        }
        entries
    }
}

/// Client properties with which an administrator connects to replication listeners as a node, and so as a super user.
pub fn admin_client_properties(bootstrap: &str, files: &CertificateFiles) -> String {
    let entries = [
        ("bootstrap.servers", bootstrap.to_owned()),
        ("security.protocol", "SSL".to_owned()),
        ("ssl.keystore.type", "PEM".to_owned()),
        ("ssl.keystore.location", files.keystore.clone()),
        ("ssl.truststore.type", "PEM".to_owned()),
        ("ssl.truststore.location", files.truststore.clone()),
        ("ssl.endpoint.identification.algorithm", String::new()),
    ];
    let lines = entries.map(|(key, value)| format!("{key}={}\n", escaped(&value, false)));
    format!(
        "# Written by Ottla. Connects with the nodes' certificate, which has every right.\n{}",
        lines.concat()
    )
}
