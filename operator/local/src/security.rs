//! The certificates of a secured cluster, in the directory `tls` of its data directory.
//!
//! The CAs are kept across starts, and each start takes the due step of their replacement. All other certificates are
//! reissued at each start. As on Kubernetes, the nodes and `up` connect with mutual TLS on listeners that clients do not use.

mod token_key;

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use api::{FileError, KafkaCluster, Listener, ListenerAuthenticationType, Place};
use env::machine::{ClientAuth, Tls, TlsIdentity, TlsPolicy};
use jiff::Timestamp;
use plan::objects::ca::{Ca, CaRole};
use plan::objects::kerberos::{self, ServicePrincipals};
use plan::objects::pki::{self, CertifiedKey, PkiError, Usage};
use plan::objects::secret::Secret;
use plan::objects::security_names::CA_CERTIFICATE;
use plan::objects::service_accounts::LocalIssuer;
use render::{CertificateFiles, ListenerFile, ListenerPaths, REGISTRY_LISTENER, TokenKey};

use crate::UpError;
use crate::ports::HOST;

/// Nothing is renewed while `up` runs.
const VALID_DAYS: u32 = 825;
/// The file with the secret that signs the tokens of ServiceAccounts.
const SIGNING_KEY_FILE: &str = "service-accounts.key";

/// What a listener takes from the Secrets of the manifest.
#[derive(Default)]
pub(crate) struct Given {
    /// Its certificate, and the CAs that verify it.
    certificate: Option<(CertifiedKey, Option<String>)>,
    /// The CAs in `authentication.ca`.
    cas: Option<String>,
    keytab: Option<Vec<u8>>,
}

impl std::fmt::Debug for Given {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Given").finish_non_exhaustive()
    }
}

impl Given {
    /// The warning for a Kerberos listener whose keytab has no key for the host that it advertises.
    pub(crate) fn missing_principal(&self, listener: &Listener, host: &str) -> Option<String> {
        ServicePrincipals::for_listener(listener, [host.to_owned()], self.keytab.as_ref()?).warning(listener)
    }
}

/// What each listener that names a Secret takes from it, by the listener's name.
///
/// # Errors
/// A Secret is not in the manifest, or cannot be used, or a principal-to-local rule is invalid.
pub(crate) fn given(
    cluster: &KafkaCluster,
    place: &Place,
    secrets: &[Place],
    now: Timestamp,
) -> Result<BTreeMap<String, Given>, FileError> {
    if let Some(violation) = kerberos::rule_violations(&cluster.spec).into_iter().next() {
        return Err(place.error_at(&violation.path, violation.message));
    }

    let mut all: BTreeMap<String, Given> = BTreeMap::new();
    for (index, listener) in cluster.spec.listeners.iter().enumerate() {
        let error = |field: &str, name: &str, reason: &str| {
            place.error_at(
                &format!("spec.listeners[{index}].{field}"),
                format!("cannot use Secret '{name}': {reason}"),
            )
        };

        let find = |field: &str, name: &str| {
            secret(cluster, secrets, name).ok_or_else(|| error(field, name, "it is not in this file: add it"))
        };
        if let Some(name) = listener.certificate.as_ref().and_then(|it| it.secret_name.as_ref()) {
            let field = "certificate.secretName";
            let certificate = pki::server_certificate(&texts(find(field, name)?), now);
            let certificate = certificate.map_err(|reason| error(field, name, &reason.to_string()))?;
            all.entry(listener.name.clone()).or_default().certificate = Some(certificate);
        }

        if listener.service_accounts().is_none()
            && let Some(source) = listener.authentication.as_ref().and_then(|it| it.ca.as_ref())
        {
            let field = "authentication.ca.secretName";
            let name = &source.secret_name;
            let cas =
                pki::ca_bundle(&texts(find(field, name)?), source.key.as_deref().unwrap_or(CA_CERTIFICATE));
            let cas = cas.map_err(|reason| error(field, name, &reason.to_string()))?;
            all.entry(listener.name.clone()).or_default().cas = Some(cas);
        }

        if let Some(source) = listener.keytab() {
            let field = "authentication.keytab.secretName";
            let name = &source.secret_name;
            let secret = find(field, name)?;
            let keytab = kerberos::listener_keytab(source, secret.data.get(source.key()).map(Vec::as_slice));
            let keytab = keytab.map_err(|reason| error(field, name, &reason))?;
            all.entry(listener.name.clone()).or_default().keytab = Some(keytab.to_vec());
        }
    }
    Ok(all)
}

/// The manifest's last Secret with this name that is not in another namespace.
pub(crate) fn secret(cluster: &KafkaCluster, secrets: &[Place], name: &str) -> Option<Secret> {
    let secret = secrets.iter().rev().map(Place::to_json).find(|secret| {
        let namespaces = secret["metadata"]["namespace"].as_str().zip(cluster.metadata.namespace.as_deref());
        secret["metadata"]["name"] == name && namespaces.is_none_or(|(one, other)| one == other)
    })?;
    Some(Secret::from_json(&secret))
}

/// The entries that are text.
fn texts(secret: Secret) -> BTreeMap<String, String> {
    secret.data.into_iter().filter_map(|(key, value)| Some((key, String::from_utf8(value).ok()?))).collect()
}

/// The files of a cluster.
pub(crate) struct Security {
    /// Where the brokers find the files of their listeners.
    pub(crate) paths: ListenerPaths,
    /// The nodes' certificate, and TLS that presents it; `None` for a cluster without security settings.
    pub(crate) nodes: Option<(CertificateFiles, Arc<Tls>)>,
    /// The schema registry's certificate for the nodes' listener, if they have theirs.
    pub(crate) registry: Option<CertificateFiles>,
    /// The CA that signs client certificates.
    pub(crate) clients_ca: Option<CertifiedKey>,
    /// The CAs that verify each listener, by its name.
    pub(crate) server_cas: BTreeMap<String, String>,
    /// The key of delegation tokens, if they are enabled.
    pub(crate) token_key: Option<TokenKey>,
    /// Signs the tokens of ServiceAccounts, if a listener accepts them.
    pub(crate) token_issuer: Option<LocalIssuer>,
}

impl Security {
    /// Writes the files that the cluster needs into its data directory; none if it has no security settings.
    pub(crate) fn prepare(
        data_dir: &Path,
        cluster: &KafkaCluster,
        given: &BTreeMap<String, Given>,
        advertised_host: &str,
        now: Timestamp,
    ) -> Result<Self, UpError> {
        let dir = data_dir.join("tls");
        let text = |path: PathBuf| path.display().to_string();
        let paths = ListenerPaths {
            dir: text(dir.join("listeners")),
            refused_serials: text(data_dir.join("refused-serials")),
        };
        let token_key = cluster
            .spec
            .has_delegation_tokens()
            .then(|| token_key::read_or_create(data_dir, TokenKey::FILE))
            .transpose()?;
        let mut security = Self {
            paths,
            nodes: None,
            registry: None,
            clients_ca: None,
            server_cas: BTreeMap::new(),
            token_key,
            token_issuer: None,
        };
        if !cluster.spec.is_secured() {
            return Ok(security);
        }
        let listeners = Path::new(&security.paths.dir);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(listeners);
        created.map_err(|error| failed("create", listeners, &error))?;
        security.nodes = Some(node_certificate(&dir, cluster, now)?);
        security.registry = Some(CertificateFiles::for_registry(&text(dir.clone())));
        security.token_issuer = token_issuer(&dir, cluster, &security.paths)?;

        let listeners = &cluster.spec.listeners;
        let brings_certificate =
            |listener: &Listener| given.get(&listener.name).is_some_and(|it| it.certificate.is_some());
        // The listener CA also stands in for cert-manager.
        let issues = listeners.iter().any(|listener| listener.tls && !brings_certificate(listener))
            || cluster.spec.registry_has_tls();
        let listener_ca = issues.then(|| ca(&dir, CaRole::Listener, cluster, now)).transpose()?;
        let clients_ca = CaRole::Clients
            .is_needed(cluster)
            .then(|| ca(&dir, CaRole::Clients, cluster, now))
            .transpose()?;
        for listener in listeners {
            let given = given.get(&listener.name);
            let write =
                |file, text: &str| write_private(security.paths.file(&listener.name, file).as_ref(), text);
            let certificate = match (given.and_then(|it| it.certificate.clone()), &listener_ca) {
                (None, Some(ca)) if listener.tls => {
                    let alternative =
                        listener.certificate.as_ref().map_or(&[][..], |it| &it.alternative_names);
                    Some((
                        issue(ca, cluster, &listener.name, (advertised_host, alternative), now)?,
                        Some(ca.bundle()),
                    ))
                }
                (certificate, _) => certificate,
            };

            if let Some((CertifiedKey { certificate, key }, cas)) = certificate {
                write(ListenerFile::Keystore, &(key + &certificate))?;
                write(ListenerFile::ServerCas, cas.as_deref().unwrap_or_default())?;
                security.server_cas.extend(cas.map(|cas| (listener.name.clone(), cas)));
            }

            if let Some(keytab) = given.and_then(|it| it.keytab.as_ref()) {
                write_private(security.paths.file(&listener.name, ListenerFile::Keytab).as_ref(), keytab)?;
            }

            let given_cas = given.and_then(|it| it.cas.as_deref());
            match (listener.authentication_type(), &clients_ca, given_cas) {
                (Some(ListenerAuthenticationType::Tls), Some(ca), _) => {
                    write(ListenerFile::ClientCas, &(ca.bundle() + given_cas.unwrap_or_default()))?;
                    // Brokers warn about a list that is missing.
                    let refused = Path::new(&security.paths.refused_serials);
                    if !refused.exists() {
                        write_private(refused, "")?;
                    }
                }
                (_, _, Some(cas)) => write(ListenerFile::JwksCas, cas)?,
                _ => {}
            }
        }
        if let Some((ca, registry)) = listener_ca.zip(cluster.spec.enabled_registry()) {
            let CertifiedKey { certificate, key } =
                issue(&ca, cluster, REGISTRY_LISTENER, (advertised_host, &registry.alternative_names), now)?;
            let path = |file| security.paths.file(REGISTRY_LISTENER, file);
            write_private(path(ListenerFile::Keystore).as_ref(), key + &certificate)?;
            write_private(path(ListenerFile::ServerCas).as_ref(), ca.bundle())?;
            security.server_cas.insert(REGISTRY_LISTENER.to_owned(), ca.bundle());
        }
        security.clients_ca = clients_ca.map(|ca| ca.signer().clone());
        Ok(security)
    }

    /// The file with the CAs that verify a listener, if clients need one.
    pub(crate) fn ca_file(&self, listener: &str) -> Option<PathBuf> {
        self.server_cas
            .contains_key(listener)
            .then(|| self.paths.file(listener, ListenerFile::ServerCas).into())
    }
}

/// Writes client properties with every right for these replication listeners, and returns their path.
pub(crate) fn write_admin_properties(
    data_dir: &Path,
    bootstrap: &str,
    files: &CertificateFiles,
) -> Result<PathBuf, UpError> {
    let path = data_dir.join("admin.properties");
    write_private(&path, render::admin_client_properties(bootstrap, files))?;
    Ok(path)
}

/// Issues the nodes' and the registry's certificates from a CA that signs nothing else, and discards the CA's key.
fn node_certificate(
    dir: &Path,
    cluster: &KafkaCluster,
    now: Timestamp,
) -> Result<(CertificateFiles, Arc<Tls>), UpError> {
    let name = &cluster.metadata.name;
    let ca = CertifiedKey::new_ca(&format!("{name} nodes CA"), now, VALID_DAYS).map_err(not_issued)?;
    let node = ca.issue(&format!("{name} nodes"), Usage::Node, now, VALID_DAYS).map_err(not_issued)?;
    let registry = ca.issue(pki::REGISTRY_COMMON_NAME, Usage::Client, now, VALID_DAYS).map_err(not_issued)?;
    write_private(&dir.join(CertificateFiles::REGISTRY_KEYSTORE), registry.key + &registry.certificate)?;

    let files = CertificateFiles::from_dir(&dir.display().to_string());
    let keystore = node.key + &node.certificate;
    write_private(files.keystore.as_ref(), &keystore)?;
    write_private(files.truststore.as_ref(), &ca.certificate)?;

    let policy = TlsPolicy { client_auth: ClientAuth::Required, checks_names: false };
    let identity = TlsIdentity { keystore: keystore.as_bytes(), truststore: ca.certificate.as_bytes() };
    let tls = Tls::new(policy, identity).map_err(|error| failed("use", files.keystore.as_ref(), &error))?;
    Ok((files, Arc::new(tls)))
}

/// Reads or creates the signing key, and writes its public part for each listener for ServiceAccounts.
fn token_issuer(
    dir: &Path,
    cluster: &KafkaCluster,
    paths: &ListenerPaths,
) -> Result<Option<LocalIssuer>, UpError> {
    if !cluster.spec.accepts_service_accounts() {
        return Ok(None);
    }

    let issuer = LocalIssuer::new(token_key::read_or_create(dir, SIGNING_KEY_FILE)?.expose());
    for listener in cluster.spec.listeners.iter().filter(|listener| listener.service_accounts().is_some()) {
        write_private(paths.file(&listener.name, ListenerFile::SigningKeys).as_ref(), issuer.key_file())?;
    }
    Ok(Some(issuer))
}

/// Reads or creates a CA, and takes the step of its replacement that is due.
fn ca(dir: &Path, role: CaRole, cluster: &KafkaCluster, now: Timestamp) -> Result<Ca, UpError> {
    let path = dir.join(format!("{}-ca.json", role.name()));
    let corrupt = |reason: &dyn std::fmt::Display| {
        let message = format!(
            "{} holds no usable CA: {reason}: restore the file, or remove it to create a new CA",
            path.display()
        );
        UpError::other(message, format!("ls -la {}", crate::shell::path(&dir)))
    };

    let stored = match fs::read(&path) {
        Ok(bytes) => {
            // The parser's message could quote the key.
            let entries =
                serde_json::from_slice(&bytes).map_err(|_| corrupt(&"it is not a JSON object of strings"))?;
            Some(Ca::from_entries(role, &entries).map_err(|error| corrupt(&error))?)
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(failed("read", &path, &error)),
    };

    let ca = match &stored {
        // The second step records when the new phase began.
        Some(ca) => ca
            .advanced(cluster, now, /* is_stored */ true)
            .and_then(|ca| ca.advanced(cluster, now, /* is_stored */ true)),
        None => Ca::new(role, cluster, now),
    };
    let ca = ca.map_err(not_issued)?;

    if stored.as_ref() != Some(&ca) {
        write_private(&path, serde_json::json!(ca.to_entries()).to_string())?;
        fs::File::open(&path)
            .and_then(|file| file.sync_all())
            .map_err(|error| failed("write", &path, &error))?;
    }
    Ok(ca)
}

fn issue(
    ca: &Ca,
    cluster: &KafkaCluster,
    listener: &str,
    (advertised_host, alternative_names): (&str, &[String]),
    now: Timestamp,
) -> Result<CertifiedKey, UpError> {
    let mut names = [&[HOST, "localhost"].map(str::to_owned), alternative_names].concat();
    names.extend(Some(advertised_host.to_owned()).filter(|host| !names.contains(host)));
    let common_name = format!("{}-{listener}", cluster.metadata.name);
    ca.signer().issue(&common_name, Usage::Server(&names), now, VALID_DAYS).map_err(not_issued)
}

/// Replaces a file as a whole with one that only its owner can read.
pub(crate) fn write_private(path: &Path, content: impl AsRef<[u8]>) -> Result<(), UpError> {
    let temporary = path.with_added_extension("new");
    let write = || {
        OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(&temporary)?
            .write_all(content.as_ref())?;
        fs::rename(&temporary, path)
    };
    write().map_err(|error| failed("write", path, &error))
}

pub(crate) fn failed(action: &str, path: &Path, error: &dyn std::fmt::Display) -> UpError {
    let dir = path.parent().unwrap_or(path);
    UpError::other(
        format!("cannot {action} {}: {error}", path.display()),
        format!("ls -la {}", crate::shell::path(&dir)),
    )
}

fn not_issued(error: PkiError) -> UpError {
    UpError::other(format!("cannot issue a certificate: {error}"), "ottla up --verbose")
}

#[cfg(test)]
mod tests;
