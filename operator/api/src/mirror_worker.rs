//! The file that configures `ottla-mirror`, the names of a link's own topics, and the worker's report.

mod names;
mod report;

use std::sync::LazyLock;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::kafka_mirror_link::{LinkAuthenticationType, LinkSettings, LinkState, MirrorMode};
use crate::schema::schema_of;
use crate::{Quantity, Violation};
pub use names::{
    HEARTBEATS_TOPIC, MirrorMaker2Names, OFFSETS_TOPIC, ORIGINS_PREFIX, SCHEMAS_TOPIC, STATE_PREFIX,
    origins_topic, state_topic, transactional_id_prefix,
};
pub use report::{
    KnownLag, PROBLEMS_MAX, Problem, Reason, Recopy, Report, SourceClient, SourceClients, TopicReport,
    TopicState,
};

pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<WorkerConfig>);

/// The file of a worker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkerConfig {
    /// The link's id, the same for all its workers. On Kubernetes it is `<namespace>.<name>`.
    #[schemars(length(min = 1, max = 200))]
    pub name: String,
    /// Any text that identifies this version of the file; reports repeat it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 200))]
    pub revision: String,
    /// The cluster to copy from.
    pub source: Endpoint,
    /// The cluster to copy to.
    pub target: Endpoint,
    /// What is copied, and how.
    #[serde(flatten)]
    pub settings: LinkSettings,
    /// Limit on the bytes per second that all workers together read from the source.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_bytes_per_second: Option<Quantity>,
    /// Approves the deletion of the diverged topics that [`Recopy::approval`] stands for, or accepts stored warnings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 200))]
    pub approval: Option<String>,
}

/// How a worker reaches one cluster. Relative paths start at the directory of the worker's file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Endpoint {
    /// Addresses as `host:port`, separated by commas.
    #[schemars(length(min = 1, max = 4096))]
    pub bootstrap_servers: String,
    /// Connect with TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<EndpointTls>,
    /// The credentials.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<EndpointAuthentication>,
    /// A Kafka client's properties file, in place of `tls` and `authentication`; for PKCS#12, OAUTHBEARER and the
    /// AWS identity of the machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub properties_file: Option<String>,
    /// If set, the link uses only topics and groups whose names on this cluster start with one of these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prefixes: Option<Vec<String>>,
    /// For the source: `false` keeps a promotion from making it read-only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fence: Option<bool>,
}

impl Endpoint {
    /// Whether the link may use the topic or group of this name.
    pub fn allows(&self, name: &str) -> bool {
        self.prefixes.as_ref().is_none_or(|prefixes| prefixes.iter().any(|prefix| name.starts_with(prefix)))
    }
}

/// TLS to one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EndpointTls {
    /// The CA certificates to trust, in PEM. Defaults to the public certificate authorities.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_file: Option<String>,
}

/// The credentials for one cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EndpointAuthentication {
    /// The type of credentials.
    #[serde(rename = "type")]
    pub kind: LinkAuthenticationType,
    /// For SCRAM and PLAIN: the user name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// For SCRAM and PLAIN: a file with the password. A final line break is ignored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_file: Option<String>,
    /// For `tls`: the client certificate with its chain, in PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_file: Option<String>,
    /// For `tls`: the private key, in PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_file: Option<String>,
    /// For `kerberos`: the principal to log in as, with its realm, such as `mirror@EXAMPLE.COM`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub principal: Option<String>,
    /// For `kerberos`: the keytab with the principal's keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keytab_file: Option<String>,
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
    /// For `aws-iam`: a file with the ID of an access key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_key_id_file: Option<String>,
    /// For `aws-iam`: a file with the secret of that key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_access_key_file: Option<String>,
    /// For `aws-iam`: a file with the session token, if the key is temporary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_token_file: Option<String>,
    /// For `aws-iam`: the brokers' region, such as `eu-west-1`. Defaults to the one in their host names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub region: Option<String>,
    /// For `aws-iam`: a role to assume with the access key, for example in the cluster's account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 2048))]
    pub role_arn: Option<String>,
}

fn is_topic_name(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

impl WorkerConfig {
    /// MirrorMaker 2's names, in that mode.
    pub fn mirror_maker2_names(&self) -> Option<MirrorMaker2Names> {
        let settings = || MirrorMaker2Names::new(self.settings.mirror_maker2.clone().unwrap_or_default());
        (self.settings.mode == MirrorMode::MirrorMaker2).then(settings)
    }

    /// The topics of MirrorMaker 2 that the link uses on the target.
    pub fn mirror_maker2_topics(&self) -> Vec<String> {
        self.mirror_maker2_names().map(|names| names.target_topics()).unwrap_or_default()
    }

    /// Checks what the schema cannot express. Regular expressions are checked by `mirror::check_filters`.
    pub fn violations(&self) -> Vec<Violation> {
        const CHARACTERS: &str = "may contain only letters, digits, '.', '_' and '-'";
        let mut violations = Vec::new();
        let mut require = |holds: bool, path: &str, message: &str| {
            violations.extend((!holds).then(|| Violation::new(path, message)));
        };
        require(is_topic_name(&self.name), "name", CHARACTERS);

        let limit = self.max_bytes_per_second.as_ref();
        require(limit.is_none_or(|limit| limit.bytes() >= 1024), "maxBytesPerSecond", "must be at least 1Ki");
        if let Some(names) = self.mirror_maker2_names() {
            require(
                !self.settings.wants(LinkState::Promoted) && !self.settings.wants(LinkState::FailedOver),
                "state",
                "Promoted and FailedOver need mode OffsetPreserving; the topics of mode MirrorMaker2 are always \
                 writable, so use Paused",
            );
            require(is_topic_name(&names.source_alias), "mirrorMaker2.sourceAlias", CHARACTERS);
            require(is_topic_name(&names.target_alias), "mirrorMaker2.targetAlias", CHARACTERS);
            require(is_topic_name(&names.settings.separator), "mirrorMaker2.separator", CHARACTERS);
            let differ = names.source_alias != names.target_alias;
            require(differ, "mirrorMaker2.targetAlias", "must differ from sourceAlias");
        } else {
            let message = "has no effect in mode OffsetPreserving: remove it, or use mode MirrorMaker2";
            require(self.settings.mirror_maker2.is_none(), "mirrorMaker2", message);
        }

        for (side, endpoint) in [("source", &self.source), ("target", &self.target)] {
            require(
                endpoint.properties_file.is_none()
                    || (endpoint.tls.is_none() && endpoint.authentication.is_none()),
                &format!("{side}.propertiesFile"),
                "cannot be combined with tls or authentication: remove one of them",
            );
            let Some(login) = &endpoint.authentication else { continue };
            let certificate = [login.certificate_file.is_some(), login.key_file.is_some()];
            let password = [login.username.is_some(), login.password_file.is_some()];
            let kerberos = [login.principal.is_some(), login.keytab_file.is_some(), login.kdcs.is_some()];
            let aws = [login.access_key_id_file.is_some(), login.secret_access_key_file.is_some()];
            let (needed, message): (&[bool], _) = match login.kind {
                LinkAuthenticationType::Tls => {
                    require(
                        endpoint.tls.is_some(),
                        &format!("{side}.tls"),
                        "is needed for a client certificate",
                    );
                    (&certificate, "type tls takes certificateFile and keyFile, and nothing else")
                }
                LinkAuthenticationType::Kerberos => (
                    &kerberos,
                    "type kerberos takes principal, keytabFile, kdcs and serviceName, and nothing else",
                ),
                LinkAuthenticationType::AwsIam => {
                    require(endpoint.tls.is_some(), &format!("{side}.tls"), "is needed for the type aws-iam");
                    (
                        &aws,
                        "type aws-iam takes accessKeyIdFile and secretAccessKeyFile, and no other credentials",
                    )
                }
                _ => (&password, "this type takes username and passwordFile, and nothing else"),
            };
            let given =
                certificate.iter().chain(&password).chain(&kerberos).chain(&aws).filter(|is_set| **is_set);
            let holds = !needed.contains(&false)
                && given.count() == needed.len()
                && (login.service_name.is_none() || login.kind == LinkAuthenticationType::Kerberos);
            require(holds, &format!("{side}.authentication"), message);

            let aws_options = [&login.session_token_file, &login.region, &login.role_arn];
            require(
                login.kind == LinkAuthenticationType::AwsIam
                    || aws_options.iter().all(|option| option.is_none()),
                &format!("{side}.authentication"),
                "sessionTokenFile, region and roleArn apply only to the type aws-iam: remove them",
            );

            let has_realm = login.service_realm.is_some();
            require(
                has_realm == login.service_kdcs.is_some()
                    && (!has_realm || login.kind == LinkAuthenticationType::Kerberos),
                &format!("{side}.authentication"),
                "set serviceRealm and serviceKdcs together, and only for the type kerberos",
            );
        }
        violations
    }
}
