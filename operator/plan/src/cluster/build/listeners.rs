//! The Secrets behind secured listeners: the listener CA, the clients CA, and the files that brokers mount.
//!
//! Pods mount one Secret, into which the operator copies what it has issued, or read and checked elsewhere. So no pod sees a
//! CA's key, a malformed renewal never reaches a broker, and a change of source restarts nothing.
//!
//! Everything is derived from what the API server has stored, never from what is about to be written. The reconciler calls
//! [`certificate_step`] until nothing changes, and may be interrupted at any point.

mod cert_manager;
mod files;
mod hosts;
mod imported_cas;
mod keytabs;
mod saved_cas;
mod secrets;
mod token_key;

use api::{CaStatus, Listener, ListenerStatus};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use render::ListenerFile;

use super::bootstrap_services;
use super::exposure::{self, addresses};
use crate::cluster::live::listeners::{self, Files, entries, secret_id};
use crate::cluster::live::ownership::kept_with_volumes;
use crate::cluster::live::secret_backup;
use crate::cluster::{Concern, Facts, Problem, owned};
use crate::objects::ca::{Ca, CaRole};
use crate::objects::object::{Object, secret_bytes};
use crate::objects::pki::{self, CertificateInfo, CertifiedKey, PkiError};
use crate::objects::security_names::{CA_CERTIFICATE, CA_STORE, CA_STORE_PASSWORD, cert_manager_certificate};
use crate::{Kind, ObjectId, Reason};
use secrets::{secret, writable};

pub(in crate::cluster) use files::pending_sources;
pub(in crate::cluster) use keytabs::condition as keytabs_condition;
pub use saved_cas::{restored_cas, saved_cas, separated_cas};

/// The next writes that secured listeners need.
#[derive(Debug, Default)]
pub struct CertificateStep {
    /// cert-manager Certificates that no listener uses.
    pub deletions: Vec<ObjectId>,
    /// The desired objects.
    pub objects: Vec<(ObjectId, Object)>,
    /// What prevents a certificate from being issued, read or renewed.
    pub problems: Vec<Problem>,
}

/// The objects that [`certificate_step`] reads, beside those of [`crate::cluster::object_ids`].
pub fn certificate_ids(facts: &Facts) -> Vec<ObjectId> {
    let cluster = &facts.cluster;
    let name = &facts.cluster.metadata.name;
    let mut ids = cert_manager::requested_before(facts);
    for role in CaRole::ALL.into_iter().filter(|role| role.is_needed(cluster)) {
        ids.extend([role.private_secret(name), role.public_secret(name)].map(secret_id));
        ids.extend(imported_cas::ids(facts, role));
    }

    for listener in &cluster.spec.listeners {
        let certificate = listener.certificate.as_ref();
        ids.extend(certificate.and_then(|it| it.secret_name.clone()).map(secret_id));
        if certificate.is_some_and(|it| it.issuer_ref.is_some()) {
            let name = cert_manager_certificate(name, &listener.name);
            ids.extend([ObjectId::new(Kind::Certificate, &name), secret_id(name)]);
        }
        let ca = listener.authentication.as_ref().and_then(|it| it.ca.as_ref());
        ids.extend(ca.map(|ca| secret_id(&ca.secret_name)));
        ids.extend(listener.keytab().map(|keytab| secret_id(&keytab.secret_name)));
    }

    ids.extend(cluster.spec.bootstrap_services.iter().map(bootstrap_services::id));
    ids.extend(token_key::id(facts));
    ids.extend(secret_backup::key_id(facts));
    ids.sort();
    ids.dedup();
    ids
}

/// Plans the next writes. Unlike [`crate::cluster::plan`], this generates keys.
pub fn certificate_step(facts: &Facts) -> CertificateStep {
    let mut step = CertificateStep::default();
    let Ok(now) = facts.now.parse::<Timestamp>() else { return step };
    let mut objects = cert_manager::certificates(facts, &mut step);
    let stored = Files::stored(facts);
    let files = stored.updated(facts, now, &mut step.problems);

    if files != stored || facts.own(&Files::id(facts)).is_some() {
        match writable::<Secret>(facts, &Files::id(facts)) {
            Ok(_) => objects.push(files.to_secret(facts).into()),
            Err(problem) => step.problems.push(problem),
        }
    }

    let mut objects = Vec::from_iter(objects.into_iter().map(|object| owned(facts, object)));

    // A cluster that returns on its volumes must still be trusted by its clients, and accept their certificates and
    // tokens.
    for role in CaRole::ALL.into_iter().filter(|role| role.is_needed(&facts.cluster)) {
        match ca_secrets(facts, role, now, &stored, &mut step.problems) {
            Ok(secrets) => objects.extend(secrets.into_iter().map(|secret| kept_with_volumes(facts, secret))),
            Err(problem) => step.problems.push(problem),
        }
    }

    if let Some(id) = token_key::id(facts) {
        match token_key::desired(facts, &id, &stored) {
            Ok(secret) => objects.push(kept_with_volumes(facts, secret)),
            Err(problem) => step.problems.push(problem),
        }
    }

    step.objects = objects.into_iter().map(|object| (object.id(), object)).collect();
    step.problems.iter_mut().for_each(|problem| problem.concern = Concern::Certificates);
    step
}

/// The public Secret of the stored CA, and the private Secret with the CA's next state. An import that fails is added
/// to `problems`, and does not keep a stored CA from being maintained.
fn ca_secrets(
    facts: &Facts,
    role: CaRole,
    now: Timestamp,
    files: &Files,
    problems: &mut Vec<Problem>,
) -> Result<Vec<Secret>, Problem> {
    let cluster = &facts.cluster;
    let name = &facts.cluster.metadata.name;
    let private_id = secret_id(role.private_secret(name));
    let public_id = secret_id(role.public_secret(name));
    let private = writable(facts, &private_id)?;
    let public = writable(facts, &public_id)?;
    let failed = |error: PkiError| {
        Problem::transient(Reason::IssuingFailed, format!("{private_id}: {error}; retrying"))
    };
    let Some(private) = private else {
        let ca = match imported_cas::pending(facts, role, None, now)? {
            Some(imported) => imported,
            None => Ca::new(role, cluster, now).map_err(failed)?,
        };
        return Ok(vec![secret(facts, &private_id, ca.to_entries())]);
    };
    let ca = Ca::from_entries(role, &entries(private)).map_err(|error| {
        let message = format!(
            "{private_id} holds no usable CA: {error}: restore it from a backup; without one, see docs/backup/restore-a-cluster.md#restore-the-objects"
        );
        Problem::stalled(Reason::InvalidCertificate, message)
    })?;

    // A client that read this CA would not trust the one that replaces it in a moment.
    if secret_backup::awaits_secrets(facts) {
        return Ok(Vec::new());
    }

    let bundle = ca.bundle();
    let published = public.map(entries).unwrap_or_default();
    let stored = |key| public.and_then(|public| secret_bytes(public, key));
    let password = match published.get(CA_STORE_PASSWORD) {
        Some(password) => password.clone(),
        None => pki::random_password().map_err(failed)?,
    };
    let is_published =
        published.get(CA_CERTIFICATE) == Some(&bundle) && published.contains_key(CA_STORE_PASSWORD);
    let store = match stored(CA_STORE).filter(|_| is_published) {
        Some(store) => store.to_vec(),
        None => pki::pkcs12_truststore(&bundle, &password).map_err(failed)?,
    };
    let is_stored = is_published && files.have_bundle(facts, role, &bundle);
    let data = [
        (CA_CERTIFICATE, bundle.into_bytes()),
        (CA_STORE, store),
        (CA_STORE_PASSWORD, password.into_bytes()),
    ];

    let imported = imported_cas::pending(facts, role, ca.origin(), now).unwrap_or_else(|problem| {
        problems.push(problem);
        None
    });
    let next = match imported.and_then(|imported| ca.with_import(imported, now)) {
        Some(next) => next,
        None => ca.advanced(cluster, now, is_stored).map_err(failed)?,
    };
    Ok(vec![secret(facts, &public_id, data), secret(facts, &private_id, next.to_entries())])
}

/// A CA as the API server has it, if the cluster needs it and owns its Secret.
fn stored_ca(facts: &Facts, role: CaRole) -> Option<Ca> {
    let secret = facts.own_as(&secret_id(role.private_secret(&facts.cluster.metadata.name)))?;
    Ca::from_entries(role, &entries(secret)).ok().filter(|_| role.is_needed(&facts.cluster))
}

/// The CA that signs the certificates of the cluster's users, once it is stored.
pub fn clients_ca(facts: &Facts) -> Option<CertifiedKey> {
    stored_ca(facts, CaRole::Clients).map(|ca| ca.signer().clone())
}

/// Whether something can become due without a watch event: Secrets, Nodes, signing keys and ACLs are not watched, and a CA's
/// replacement follows the clock.
pub fn needs_polling(facts: &Facts) -> bool {
    let has_source = |listener: &Listener| {
        listener.certificate.is_some()
            || listener.service_accounts().is_some()
            || listener.authentication.as_ref().is_some_and(|it| it.ca.is_some() || it.keytab.is_some())
    };
    facts.cluster.spec.listeners.iter().any(has_source)
        || !facts.cluster.spec.bootstrap_services.is_empty()
        || CaRole::ALL.iter().any(|role| role.import(&facts.cluster).is_some())
        || secret_backup::key_id(facts).is_some()
        || exposure::needs_polling(facts)
        || facts.cluster.spec.detects_client_zones()
        || ca_statuses(facts).iter().any(|ca| ca.next_step.is_some())
}

pub(in crate::cluster) fn ca_statuses(facts: &Facts) -> Vec<CaStatus> {
    let stored = CaRole::ALL.into_iter().filter_map(|role| stored_ca(facts, role));
    stored.map(|ca| ca.status(&facts.cluster)).collect()
}

/// The wait of a listener whose new addresses are not advertised until its issuer has added them to the certificate.
pub(in crate::cluster) fn missing_names(facts: &Facts, listener: &Listener) -> Option<Problem> {
    let is_issued = listener.certificate.as_ref().is_none_or(|it| it.secret_name.is_none());
    if !is_issued || listeners::address_source(listener).is_none() || facts.cluster.spec.paused {
        return None;
    }
    let missing = with_bootstrap(facts, listener, String::new()).missing_names;
    let message = format!(
        "listener {} is waiting for a certificate with {}; until then it keeps its previous addresses",
        listener.name,
        missing.first()?
    );
    Some(Problem::transient(Reason::WaitingForCertificate, message).concerning(Concern::Certificates))
}

/// The status of a listener; `None` until its bootstrap address is known.
pub(in crate::cluster) fn status(facts: &Facts, listener: &Listener) -> Option<ListenerStatus> {
    Some(with_bootstrap(facts, listener, addresses::bootstrap(facts, listener)?))
}

fn with_bootstrap(facts: &Facts, listener: &Listener, bootstrap: String) -> ListenerStatus {
    let files = Files::stored(facts);
    let file = |file| files.get(&listener.name, file).filter(|_| listener.tls);
    let certificate = file(ListenerFile::Keystore).and_then(|keystore| CertificateInfo::parse(keystore).ok());
    let mut missing_names = hosts::advertised(facts, listener);
    missing_names.retain(|host| certificate.as_ref().is_some_and(|certificate| !certificate.covers(host)));

    let principals = keytabs::principals(facts, &files, listener);
    ListenerStatus {
        name: listener.name.clone(),
        bootstrap,
        security_protocol: Some(listener.security_protocol().to_owned()),
        sasl_mechanism: listener.sasl_mechanism().map(str::to_owned),
        audience: facts.cluster.token_audience(listener),
        certificates: file(ListenerFile::ServerCas)
            .and_then(|cas| pki::certificates(cas).ok())
            .unwrap_or_default(),
        certificate_not_after: certificate.map(|certificate| certificate.not_after.to_string()),
        missing_names,
        service_principals: principals.needed,
        missing_principals: principals.missing,
    }
}
