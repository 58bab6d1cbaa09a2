//! How the workers connect to one side: its part of their file, and the credentials that this names.

use std::collections::BTreeMap;
use std::fmt;

use api::kafka_mirror_link::{LinkAuthenticationType, Side};
use api::mirror_worker::{Endpoint, EndpointAuthentication, EndpointTls};
use api::{ListenerAuthenticationType, MirrorAccess, SecretKeyRef};

use super::{Access, KafkaMirrorLink, LINK, user};
use crate::Reason;
use crate::managed::Verdict;
use crate::security_names::CA_KEY;
use crate::users::secret::{MANAGED_BY, PASSWORD, USER_CERTIFICATE, USER_KEY, USERNAME};
use crate::users::{CLIENT_PROPERTIES, Secret};

/// The label, with the value `true`, of a Secret whose keys a link may send to any address.
pub const CREDENTIALS_LABEL: &str = "ottla.dev/mirror-credentials";
/// The six values of two sides and the workers' file must fit into one Secret of 1 MiB.
const VALUE_BYTES_MAX: usize = 256 << 10;
const KEYTAB: &str = "authentication.keytab";

/// Files by their names, which are relative to the workers' file.
pub type Files = BTreeMap<String, Vec<u8>>;

/// How the workers connect to one side. Its `Debug` shows no credentials.
#[derive(Clone, PartialEq, Eq)]
pub struct Connection {
    /// The side's part of the workers' file.
    pub endpoint: Endpoint,
    /// The files that it names.
    pub files: Files,
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Connection")
            .field("endpoint", &self.endpoint)
            .field("files", &self.files.keys())
            .finish()
    }
}

/// Adds the value of a side's field as a file, and returns its name.
fn add(files: &mut Files, side: Side, field: &str, value: &[u8]) -> String {
    let name = format!("{side}.{field}");
    files.insert(name.clone(), value.to_vec());
    name
}

impl Access {
    /// The connection with the credentials in the Secret of [`Access::user`]; `None` while that lacks them.
    ///
    /// No side with bootstrap servers has files of these names, so a worker that reloads between two versions of its
    /// files cannot send them to another address.
    pub fn connection(&self, secret: Option<&Secret>) -> Option<Connection> {
        let Self { side, listener, grant, .. } = self;
        let mut files = Files::new();
        let tls = listener.spec.tls.then(|| EndpointTls {
            ca_file: (!listener.certificates.is_empty())
                .then(|| add(&mut files, *side, "cluster.ca", listener.certificates.as_bytes())),
        });
        let mut file = |field, key| Some(add(&mut files, *side, field, secret?.text(key)?.as_bytes()));
        let login = |kind| EndpointAuthentication {
            kind,
            username: None,
            password_file: None,
            certificate_file: None,
            key_file: None,
            principal: None,
            keytab_file: None,
            service_name: None,
            kdcs: None,
            service_realm: None,
            service_kdcs: None,
        };
        let authentication = match listener.spec.authentication_type() {
            None => None,
            Some(ListenerAuthenticationType::Tls) => Some(EndpointAuthentication {
                certificate_file: Some(file("cluster.certificate", USER_CERTIFICATE)?),
                key_file: Some(file("cluster.key", USER_KEY)?),
                ..login(LinkAuthenticationType::Tls)
            }),
            Some(kind) => Some(EndpointAuthentication {
                username: Some(secret?.text(USERNAME)?.to_owned()),
                password_file: Some(file("cluster.password", PASSWORD)?),
                ..login(match kind {
                    ListenerAuthenticationType::ScramSha256 => LinkAuthenticationType::ScramSha256,
                    ListenerAuthenticationType::Plain => LinkAuthenticationType::Plain,
                    _ => LinkAuthenticationType::ScramSha512,
                })
            }),
        };
        let may_fence = grant.as_ref().is_none_or(|grant| grant.access.contains(&MirrorAccess::Fence));
        let endpoint = Endpoint {
            bootstrap_servers: listener.bootstrap.clone()?,
            tls,
            authentication,
            prefixes: grant.as_ref().map(|grant| grant.prefixes.clone()),
            fence: (*side == Side::Source && !may_fence).then_some(false),
            ..Endpoint::default()
        };
        Some(Connection { endpoint, files })
    }
}

impl KafkaMirrorLink {
    /// The connection to a side that is given by its bootstrap servers. `secrets` are those that it names, as far as
    /// they exist; `cluster_secrets` are the names of the Secrets of all clusters in the link's namespace.
    ///
    /// # Errors
    /// A Secret is missing, or may not be sent to that address.
    pub fn external_connection(
        &self,
        side: Side,
        secrets: &BTreeMap<String, Secret>,
        cluster_secrets: &[String],
    ) -> Result<Connection, Verdict> {
        let spec = self.spec.side(side);
        let (mut files, mut names) = (Files::new(), BTreeMap::new());
        for (field, source) in spec.secret_refs() {
            let value =
                read(&format!("spec.{side}.{field}"), source, secrets.get(&source.name), cluster_secrets)?;
            if let (KEYTAB, Some(principal)) =
                (field, spec.authentication.as_ref().and_then(|it| it.principal.as_ref()))
            {
                crate::kerberos::check_login(principal, value).map_err(|error| {
                    let message = format!(
                        "spec.{side}.{field}: cannot log in with the keytab in Secret '{}': {error}",
                        source.name
                    );
                    Verdict::stalled(Reason::SecretInvalid, message)
                })?;
            }
            names.insert(field, add(&mut files, side, field, value));
        }
        let endpoint = Endpoint {
            bootstrap_servers: spec.bootstrap_servers.clone().unwrap_or_default(),
            tls: spec.tls.as_ref().map(|_| EndpointTls { ca_file: names.remove("tls.ca") }),
            authentication: spec.authentication.as_ref().map(|login| EndpointAuthentication {
                kind: login.kind,
                username: login.username.clone(),
                password_file: names.remove("authentication.password"),
                certificate_file: names.remove("authentication.certificate"),
                key_file: names.remove("authentication.key"),
                principal: login.principal.clone(),
                keytab_file: names.remove(KEYTAB),
                service_name: login.service_name.clone(),
                kdcs: login.kdcs.clone(),
                service_realm: login.service_realm.clone(),
                service_kdcs: login.service_kdcs.clone(),
            }),
            ..Endpoint::default()
        };
        Ok(Connection { endpoint, files })
    }
}

fn read<'a>(
    field: &str,
    SecretKeyRef { name, key }: &SecretKeyRef,
    secret: Option<&'a Secret>,
    cluster_secrets: &[String],
) -> Result<&'a [u8], Verdict> {
    if cluster_secrets.contains(name) || user::is_user_resource(name) || secret.is_some_and(is_protected) {
        let message = format!(
            "{field}: the Secret '{name}' belongs to a cluster, a CA, a service account or a link, so no link may use \
             it: put the value into a Secret of its own"
        );
        return Err(Verdict::stalled(Reason::SecretForbidden, message));
    }
    let Some(secret) = secret else {
        let message = format!(
            "{field}: there is no Secret '{name}' in this namespace: create it, with the label {CREDENTIALS_LABEL}=true"
        );
        return Err(Verdict::reconciling(Reason::SecretNotFound, message));
    };
    if secret.labels.get(CREDENTIALS_LABEL).is_none_or(|value| value != "true") {
        let message = format!(
            "{field}: the Secret '{name}' lacks the label {CREDENTIALS_LABEL}=true: add it if the links of this \
             namespace may send its values to any address"
        );
        return Err(Verdict::stalled(Reason::SecretNotLabelled, message));
    }
    let value = secret.data.get(key).filter(|value| (1..=VALUE_BYTES_MAX).contains(&value.len()));
    value.map(Vec::as_slice).ok_or_else(|| {
        let message = format!(
            "{field}: the Secret '{name}' has no key '{key}' with a value of 1 to {VALUE_BYTES_MAX} bytes: correct the \
             key or the value"
        );
        Verdict::stalled(Reason::SecretInvalid, message)
    })
}

/// Of the Secrets that the operator writes, only that of an ordinary `KafkaUser` is meant for clients.
pub(crate) fn is_protected(secret: &Secret) -> bool {
    let is_generated = secret.labels.get(MANAGED_BY.0).is_some_and(|manager| manager == MANAGED_BY.1);
    // The values of a Secret without the label are not read.
    is_generated && !secret.data.is_empty() && !secret.data.contains_key(CLIENT_PROPERTIES)
        || [crate::cluster::CLUSTER, LINK].iter().any(|label| secret.labels.contains_key(*label))
        || secret.kind == "kubernetes.io/service-account-token"
        || secret.data.contains_key(CA_KEY)
        || secret.text(USERNAME).is_some_and(user::is_reserved)
        || secret.data.contains_key("tls.key") && secret.data.get("tls.crt").is_some_and(|pem| is_ca(pem))
}

/// Whether the first certificate can sign others, as in the Secret of a cert-manager CA.
fn is_ca(pem: &[u8]) -> bool {
    x509_parser::pem::parse_x509_pem(pem)
        .is_ok_and(|(_, pem)| pem.parse_x509().is_ok_and(|first| first.is_ca()))
}
