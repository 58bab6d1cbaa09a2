//! How the workers connect to one side: its part of their file, and the credentials that this names.

use std::collections::BTreeMap;
use std::fmt;

use api::kafka_mirror_link::{LinkAuthenticationType, LinkSide, Side};
use api::mirror_worker::{Endpoint, EndpointAuthentication, EndpointTls};
use api::{ListenerAuthenticationType, MirrorAccess};

use super::{Access, ManagedLink};
use crate::Reason;
use crate::kinds::users::secret::{USER_CERTIFICATE, USER_KEY};
use crate::objects::secret::{PASSWORD, Secret, USERNAME};
use crate::objects::verdict::Verdict;
use crate::rules::secret_access::{SecretRules, read_secret_value};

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
fn add(files: &mut Files, prefix: impl fmt::Display, field: &str, value: &[u8]) -> String {
    let name = format!("{prefix}.{field}");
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
            access_key_id_file: None,
            secret_access_key_file: None,
            session_token_file: None,
            region: None,
            role_arn: None,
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

impl ManagedLink {
    /// The connection to a side that is given by its bootstrap servers. `secrets` are those that it names, as far as
    /// they exist.
    ///
    /// # Errors
    /// A Secret is missing, or may not be sent to that address.
    pub fn external_connection(
        &self,
        side: Side,
        secrets: &BTreeMap<String, Secret>,
        rules: &SecretRules,
    ) -> Result<Connection, Verdict> {
        Connection::to_servers(
            self.spec.side(side),
            &format!("spec.{side}"),
            &side.to_string(),
            secrets,
            rules,
        )
    }
}

impl Connection {
    /// The connection to the bootstrap servers of `spec`, which messages call `path`. The names of its files start with
    /// `file_prefix` and a dot. `secrets` are those that `spec` names, as far as they exist.
    ///
    /// # Errors
    /// A Secret is missing, or may not be sent to that address.
    pub fn to_servers(
        spec: &LinkSide,
        path: &str,
        file_prefix: &str,
        secrets: &BTreeMap<String, Secret>,
        rules: &SecretRules,
    ) -> Result<Connection, Verdict> {
        let mut files = Files::new();
        let mut names = BTreeMap::new();
        for (field, source) in spec.secret_refs() {
            let value =
                read_secret_value(&format!("{path}.{field}"), source, secrets.get(&source.name), rules)?;
            if let (KEYTAB, Some(principal)) =
                (field, spec.authentication.as_ref().and_then(|login| login.principal.as_ref()))
            {
                crate::objects::kerberos::check_login(principal, value).map_err(|error| {
                    let message = format!(
                        "{path}.{field}: cannot log in with the keytab in Secret '{}': {error}",
                        source.name
                    );
                    Verdict::stalled(Reason::SecretInvalid, message)
                })?;
            }
            names.insert(field, add(&mut files, file_prefix, field, value));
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
                access_key_id_file: names.remove("authentication.accessKeyId"),
                secret_access_key_file: names.remove("authentication.secretAccessKey"),
                session_token_file: names.remove("authentication.sessionToken"),
                region: login.region.clone(),
                role_arn: login.role_arn.clone(),
            }),
            ..Endpoint::default()
        };
        Ok(Connection { endpoint, files })
    }
}
