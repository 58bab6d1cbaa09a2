//! The Secret that broker pods mount: the key, certificate, trusted CAs, signing keys and keytab of each listener,
//! those of the schema registry, and the key of delegation tokens.

use std::collections::{BTreeMap, BTreeSet};

use api::{CaSource, Listener};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;
use render::{ListenerFile, NodeSecurity, NodeSpec, REGISTRY_LISTENER, TokenKey};
use serde_json::json;

use super::secrets::{named_by, secret};
use super::{cert_manager, hosts, keytabs, stored_ca, token_key};
use crate::cluster::live::listeners::{Files, SOURCES, entries, secret_id};
use crate::cluster::live::{approval, pods, registry};
use crate::cluster::names::{NODE_SPEC, RENEW_CERTIFICATES};
use crate::cluster::validate::validate;
use crate::cluster::{Facts, Problem};
use crate::objects::ca::CaRole;
use crate::objects::object::{ObjectExt, StatefulSetExt, TypedObject, string_map};
use crate::objects::pki::{self, CertificateInfo, CertifiedKey, Usage};
use crate::objects::security_names::{CA_CERTIFICATE, cert_manager_certificate};
use crate::{ObjectId, Reason};

const CERT_MANAGER: &str = "cert-manager";
const VALID_DAYS: u32 = 365;
const RENEWED_BEFORE: SignedDuration = SignedDuration::from_hours(24 * 185);

type Written = Vec<(ListenerFile, String)>;

impl Files {
    pub(super) fn to_secret(&self, facts: &Facts) -> Secret {
        let texts = self.texts.iter().map(|(name, text)| (name, text.as_bytes()));
        let keytabs = self.keytabs.iter().map(|(name, bytes)| (name, bytes.as_slice()));
        let mut secret = secret(facts, &Self::id(facts), texts.chain(keytabs));
        let sources = json!(self.sources).to_string();
        let renewal = self.renewal.as_deref().map(|renewal| (RENEW_CERTIFICATES, renewal));
        secret.metadata.annotations =
            Some(string_map([(SOURCES, sources.as_str())].into_iter().chain(renewal)));
        secret
    }

    pub(super) fn listeners_of_cert_manager(&self) -> impl Iterator<Item = &str> {
        let issued = self.sources.iter().filter(|(_, source)| source.starts_with(CERT_MANAGER));
        issued.filter_map(|(file, _)| file.strip_suffix(&ListenerFile::Keystore.name("")))
    }

    /// Whether every listener that uses a CA has been written with this bundle of it, and so with its current signer.
    pub(super) fn have_bundle(&self, facts: &Facts, role: CaRole, bundle: &str) -> bool {
        let file = match role {
            CaRole::Listener => ListenerFile::ServerCas,
            CaRole::Clients => ListenerFile::ClientCas,
        };
        let spec = &facts.cluster.spec;
        let listeners = spec.listeners.iter().filter(|listener| role.is_used_by(listener));
        let registry = (role == CaRole::Listener && spec.registry_has_tls()).then_some(REGISTRY_LISTENER);
        let mut users = listeners.map(|listener| listener.name.as_str()).chain(registry);
        users.all(|name| self.get(name, file).is_some_and(|text| text.starts_with(bundle)))
    }

    /// Whether the file exists and the spec names another source for it.
    pub(super) fn has_other_source(&self, listener: &Listener, file: ListenerFile) -> bool {
        self.sources.get(&file.name(&listener.name)).is_some_and(|stored| *stored != source(listener, file))
    }

    /// Whether a change of the file's source waits for approval, a maintenance window, the end of a pause or a valid spec.
    pub(super) fn is_held(&self, facts: &Facts, listener: &Listener, file: ListenerFile) -> bool {
        self.has_other_source(listener, file) && (approval::hold(facts).is_some() || validate(facts).is_err())
    }

    /// The desired files. A file whose source is unusable stays as it is, and so do those that only pods with an
    /// earlier spec use.
    pub(super) fn updated(&self, facts: &Facts, now: Timestamp, problems: &mut Vec<Problem>) -> Self {
        let mut files = self.clone();
        let used = used_files(facts);
        files.texts.retain(|name, _| used.contains(name));
        files.keytabs.retain(|name, _| used.contains(name));
        files.sources.retain(|name, _| used.contains(name));
        if let Some(key) = token_key::stored(facts) {
            files.texts.entry(TokenKey::FILE.to_owned()).or_insert_with(|| key.expose().to_owned());
        }

        for (listener, file) in needed(facts).filter(|(listener, file)| !self.is_held(facts, listener, *file))
        {
            let written = match file {
                ListenerFile::Keystore => self.keystore(facts, listener, now),
                ListenerFile::Keytab => files.copy_keytab(facts, listener).map(|()| Some(Written::new())),
                ListenerFile::SigningKeys => Ok(signing_keys(facts)),
                _ => trusted(facts, listener, file),
            };
            match written {
                Ok(Some(written)) => {
                    for companion in companions(file) {
                        files.texts.remove(&companion.name(&listener.name));
                    }
                    files
                        .texts
                        .extend(written.into_iter().map(|(file, text)| (file.name(&listener.name), text)));
                    files.sources.insert(file.name(&listener.name), source(listener, file));
                }
                Ok(None) => {}
                Err(problem) => problems.push(problem),
            }
        }

        match self.for_registry(facts, now) {
            Ok(written) => files
                .texts
                .extend(written.into_iter().map(|(file, text)| (file.name(REGISTRY_LISTENER), text))),
            Err(error) => {
                let message =
                    format!("failed to issue the certificate of the schema registry: {error}; retrying");
                problems.push(Problem::transient(Reason::IssuingFailed, message));
            }
        }

        if !files.texts.is_empty() {
            files.renewal =
                facts.cluster.metadata.annotations.get(RENEW_CERTIFICATES).cloned().or(files.renewal);
        }
        files
    }

    fn copy_keytab(&mut self, facts: &Facts, listener: &Listener) -> Result<(), Problem> {
        let name = ListenerFile::Keytab.name(&listener.name);
        let copy = self.keytabs.entry(name).or_insert_with(|| keytabs::EMPTY.into());
        if let Some(source) = listener.keytab() {
            *copy = keytabs::given(facts, listener, source)?.to_vec();
        }
        Ok(())
    }

    /// The key store of the schema registry and its CAs; none if it has no TLS, or while the listener CA is not stored.
    fn for_registry(&self, facts: &Facts, now: Timestamp) -> Result<Written, pki::PkiError> {
        let ca = stored_ca(facts, CaRole::Listener).filter(|_| facts.cluster.spec.registry_has_tls());
        let Some(ca) = ca else { return Ok(Vec::new()) };
        let stored = self.get(REGISTRY_LISTENER, ListenerFile::Keystore);
        let hosts = |former: &[String]| hosts::for_registry(facts, former);
        let CertifiedKey { certificate, key } =
            self.issued(facts, (REGISTRY_LISTENER, stored), hosts, ca.signer(), now)?;
        Ok(vec![(ListenerFile::Keystore, key + &certificate), (ListenerFile::ServerCas, ca.bundle())])
    }

    /// The key store of a listener with its companions; `None` while the listener CA is not stored.
    fn keystore(
        &self,
        facts: &Facts,
        listener: &Listener,
        now: Timestamp,
    ) -> Result<Option<Written>, Problem> {
        let certificate = listener.certificate.as_ref();
        let (certified, cas) = if let Some(name) = certificate.and_then(|it| it.secret_name.as_ref()) {
            given(facts, listener, name, now)?
        } else if certificate.is_some_and(|it| it.issuer_ref.is_some()) {
            let name = cert_manager_certificate(&facts.cluster.metadata.name, &listener.name);
            let is_requested = facts.own(&ObjectId::new(crate::Kind::Certificate, &name)).is_some();
            let secret =
                facts.objects.get(&secret_id(&name)).and_then(Secret::from_object).filter(|_| is_requested);
            if secret.is_none_or(|secret| entries(secret).get("tls.crt").is_none_or(String::is_empty)) {
                return Err(cert_manager::not_issued(facts, listener));
            }
            given(facts, listener, &name, now)?
        } else {
            let Some(ca) = stored_ca(facts, CaRole::Listener) else { return Ok(None) };
            let stored = self.get(&listener.name, ListenerFile::Keystore);
            let stored = stored.filter(|_| !self.has_other_source(listener, ListenerFile::Keystore));
            let hosts = |former: &[String]| hosts::desired(facts, listener, former);
            let issued =
                self.issued(facts, (&listener.name, stored), hosts, ca.signer(), now).map_err(|error| {
                    let message =
                        format!("failed to issue the certificate of listener {}: {error}", listener.name);
                    Problem::transient(Reason::IssuingFailed, message)
                })?;
            (issued, Some(ca.bundle()))
        };

        let mut written =
            vec![(ListenerFile::Keystore, format!("{}{}", certified.key, certified.certificate))];
        written.extend(cas.map(|cas| (ListenerFile::ServerCas, cas)));

        if certificate.is_none_or(|it| it.secret_name.is_none()) {
            let info = CertificateInfo::parse(&certified.certificate).ok();
            let names = info.iter().flat_map(|info| &info.names).filter(|name| hosts::is_address(name));
            let mut assigned = hosts::assigned(facts, listener);
            assigned.retain(|host| {
                !hosts::is_address(host) && info.as_ref().is_some_and(|info| info.covers(host))
            });
            let addresses = names.chain(&assigned).map(|name| format!("{name}\n"));
            written.push((
                ListenerFile::Addresses,
                format!("# In the certificate:\n{}", addresses.collect::<String>()),
            ));
        }
        Ok(Some(written))
    }

    /// The stored certificate if it is still right, or else a new one from the listener CA. `hosts` is given the names of
    /// the stored one.
    fn issued(
        &self,
        facts: &Facts,
        (listener, stored): (&str, Option<&str>),
        hosts: impl FnOnce(&[String]) -> Vec<String>,
        ca: &CertifiedKey,
        now: Timestamp,
    ) -> Result<CertifiedKey, pki::PkiError> {
        let stored = stored.and_then(|text| CertifiedKey::parse(text, text).ok());
        let info = stored.as_ref().map(|stored| CertificateInfo::parse(&stored.certificate)).transpose()?;
        let names = hosts(info.as_ref().map_or(&[], |info| &info.names));
        if let (Some(stored), Some(info)) = (stored, info) {
            let ca = CertificateInfo::parse(&ca.certificate)?;
            // A new certificate would not last longer than the CA either.
            let is_due =
                info.not_after.duration_since(now) <= RENEWED_BEFORE && info.not_after < ca.not_after;
            let request = facts.cluster.metadata.annotations.get(RENEW_CERTIFICATES);
            let is_requested = request.is_some() && request != self.renewal.as_ref();

            if info.is_issued_by(&ca)
                && !is_due
                && !is_requested
                && names.iter().all(|name| info.names.contains(name))
            {
                return Ok(stored);
            }
        }

        let common_name = format!("{}-{listener}", facts.cluster.metadata.name);
        ca.issue(&common_name, Usage::Server(&names), now, VALID_DAYS)
    }
}

/// The changes of source that are not applied yet, for the plan in the status.
pub(in crate::cluster) fn pending_sources(facts: &Facts) -> Vec<String> {
    let files = Files::stored(facts);
    let pending = needed(facts).filter(|(listener, file)| files.has_other_source(listener, *file));
    let describe = |(listener, file): (&Listener, ListenerFile)| {
        let what = match file {
            ListenerFile::Keystore => "its certificate",
            ListenerFile::Keytab => "its keytab",
            _ => "the CAs that it trusts",
        };
        format!("listener {} takes {what} from {}", listener.name, source(listener, file))
    };
    pending.map(describe).collect()
}

/// The files that brokers with the current spec read.
fn needed(facts: &Facts) -> impl Iterator<Item = (&Listener, ListenerFile)> {
    let spec = &facts.cluster.spec;
    let security = NodeSecurity::for_cluster(&facts.cluster, /* is_broker */ true);
    let listener = |name: &str| spec.listeners.iter().find(|listener| listener.name == name);
    let files = security.files().filter_map(|(name, file)| Some((listener(name)?, file)));
    files.collect::<Vec<_>>().into_iter()
}

/// The files that are written together with `file`.
fn companions(file: ListenerFile) -> &'static [ListenerFile] {
    if file == ListenerFile::Keystore { &[ListenerFile::ServerCas, ListenerFile::Addresses] } else { &[] }
}

/// The names of the files that the spec, a StatefulSet, the schema registry or a pod uses.
fn used_files(facts: &Facts) -> BTreeSet<String> {
    let templates = facts.own_stateful_sets().filter_map(|set| Some(set.template()?.meta()));
    let running = templates.chain(pods::all(facts).map(|(_, pod)| pod.meta()));
    let running = running.filter_map(|pod| NodeSpec::from_json(pod.annotation(NODE_SPEC)?).ok());
    let mut names = BTreeSet::new();
    if registry::uses_certificate(facts) {
        names.extend(
            [ListenerFile::Keystore, ListenerFile::ServerCas].map(|file| file.name(REGISTRY_LISTENER)),
        );
    }

    for security in running
        .map(|spec| spec.security)
        .chain([NodeSecurity::for_cluster(&facts.cluster, /* is_broker */ true)])
    {
        names.extend(security.delegation_tokens.then(|| TokenKey::FILE.to_owned()));
        for (listener, file) in security.files() {
            names.extend(companions(file).iter().chain([&file]).map(|file| file.name(listener)));
        }
    }
    names
}

/// Where the spec says that a file comes from.
fn source(listener: &Listener, file: ListenerFile) -> String {
    if file == ListenerFile::SigningKeys {
        return "the API server".to_owned();
    }
    if let (ListenerFile::Keytab, Some(keytab)) = (file, listener.keytab()) {
        return format!("key {} of Secret {}", keytab.key(), keytab.secret_name);
    }

    if file != ListenerFile::Keystore {
        let given = ca_source(listener).map(|ca| format!("key {} of Secret {}", ca_key(ca), ca.secret_name));
        let own = (file == ListenerFile::ClientCas).then(|| "the clients CA".to_owned());
        return own.into_iter().chain(given).collect::<Vec<_>>().join(" and ");
    }

    let certificate = listener.certificate.clone().unwrap_or_default();
    let mut origin = match (certificate.secret_name, certificate.issuer_ref) {
        (Some(name), _) => format!("Secret {name}"),
        (None, Some(issuer)) => {
            format!("{CERT_MANAGER} {} {}", issuer.kind.as_deref().unwrap_or("Issuer"), issuer.name)
        }
        (None, None) => "the listener CA".to_owned(),
    };
    if let Some(name) = certificate.common_name {
        origin += &format!(", with the common name '{name}'");
    }
    if let Some(subject) = certificate.subject {
        origin += &format!(", with the subject {}", json!(subject));
    }

    if certificate.alternative_names.is_empty() {
        origin
    } else {
        format!("{origin}, also for {}", certificate.alternative_names.join(", "))
    }
}

fn ca_source(listener: &Listener) -> Option<&CaSource> {
    listener.authentication.as_ref()?.ca.as_ref()
}

fn ca_key(source: &CaSource) -> &str {
    source.key.as_deref().unwrap_or(CA_CERTIFICATE)
}

/// The API server's keys; `None` while they cannot be read, so that the stored ones stay.
fn signing_keys(facts: &Facts) -> Option<Written> {
    let file = facts.service_accounts.key_file.clone()?.ok()?;
    Some(vec![(ListenerFile::SigningKeys, file)])
}

/// The CAs of client certificates or of the JWKS endpoint; `None` while the clients CA is not stored.
fn trusted(facts: &Facts, listener: &Listener, file: ListenerFile) -> Result<Option<Written>, Problem> {
    let mut bundle = String::new();
    if file == ListenerFile::ClientCas {
        let Some(ca) = stored_ca(facts, CaRole::Clients) else { return Ok(None) };
        bundle = ca.bundle();
    }
    if let Some(source) = ca_source(listener) {
        let entries = read(facts, listener, &source.secret_name)?;
        bundle +=
            &pki::ca_bundle(&entries, ca_key(source)).map_err(invalid(listener, &source.secret_name))?;
    }
    Ok(Some(vec![(file, bundle)]))
}

/// The certificate and the CAs in a Secret that the operator does not write.
fn given(
    facts: &Facts,
    listener: &Listener,
    name: &str,
    now: Timestamp,
) -> Result<(CertifiedKey, Option<String>), Problem> {
    pki::server_certificate(&read(facts, listener, name)?, now).map_err(invalid(listener, name))
}

fn read(facts: &Facts, listener: &Listener, name: &str) -> Result<BTreeMap<String, String>, Problem> {
    named_by(facts, listener, name).map(entries)
}

fn invalid(listener: &Listener, name: &str) -> impl Fn(pki::PkiError) -> Problem {
    move |error| {
        let message =
            format!("listener {} cannot use Secret {name}: {error}: correct the Secret", listener.name);
        Problem::stalled(Reason::InvalidCertificate, message)
    }
}
