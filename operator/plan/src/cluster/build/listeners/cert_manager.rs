//! The `Certificate` objects from which cert-manager issues listener certificates.

use api::{CertificateSubject, IssuerRef, Listener, ListenerCertificate};
use render::ListenerFile;

use super::secrets::writable;
use super::{CertificateStep, hosts};
use crate::cluster::live::listeners::{Files, secret_id};
use crate::cluster::live::{approval, ownership};
use crate::cluster::names::labels;
use crate::cluster::{Facts, Problem};
use crate::objects::object::certificate::{CertificateSpec, PrivateKey};
use crate::objects::object::{Certificate, Object, ObjectExt, metadata, strings};
use crate::objects::security_names::cert_manager_certificate;
use crate::{Kind, ObjectId, Reason};

/// cert-manager sets this on the Secrets that it writes.
const CERTIFICATE_NAME: &str = "cert-manager.io/certificate-name";

fn id(facts: &Facts, listener: &str) -> ObjectId {
    ObjectId::new(Kind::Certificate, cert_manager_certificate(&facts.cluster.metadata.name, listener))
}

/// The Certificates of the listeners whose current certificate is from cert-manager.
pub(super) fn requested_before(facts: &Facts) -> Vec<ObjectId> {
    Files::stored(facts).listeners_of_cert_manager().map(|listener| id(facts, listener)).collect()
}

/// The Certificates that the spec needs. Adds to `step` the deletion of others, and the problems.
pub(super) fn certificates(facts: &Facts, step: &mut CertificateStep) -> Vec<Object> {
    let files = Files::stored(facts);
    let mut objects = Vec::new();
    let mut desired = Vec::new();
    for listener in &facts.cluster.spec.listeners {
        let Some(issuer) = listener.certificate.as_ref().and_then(|it| it.issuer_ref.as_ref()) else {
            continue;
        };
        desired.push(id(facts, &listener.name));
        if !files.is_held(facts, listener, ListenerFile::Keystore) {
            match certificate(facts, &files, listener, issuer) {
                Ok(object) => objects.push(object.into()),
                Err(problem) => step.problems.push(problem),
            }
        }
    }

    if approval::hold(facts).is_none() {
        step.deletions = requested_before(facts);
        step.deletions.retain(|id| !desired.contains(id) && facts.own(id).is_some());
    }
    objects
}

fn certificate(
    facts: &Facts,
    files: &Files,
    listener: &Listener,
    issuer: &IssuerRef,
) -> Result<Certificate, Problem> {
    let id = id(facts, &listener.name);
    let live = writable::<Certificate>(facts, &id)?;
    // cert-manager would overwrite a Secret that it did not create.
    let target = secret_id(&id.name);
    if let Some(secret) = facts.objects.get(&target).filter(|_| live.is_none())
        && secret.annotation(CERTIFICATE_NAME) != Some(&id.name)
    {
        return Err(ownership::name_taken(facts, &target, secret));
    }
    let live = live.filter(|_| !files.has_other_source(listener, ListenerFile::Keystore));
    let former = live.map_or(&[][..], |live| &live.spec.ip_addresses);
    let (ip_addresses, dns_names): (Vec<String>, Vec<String>) =
        hosts::desired(facts, listener, former).into_iter().partition(|host| hosts::is_address(host));

    let settings = listener.certificate.clone().unwrap_or_default();
    let mut spec = CertificateSpec {
        secret_name: id.name.clone(),
        issuer_ref: Some(issuer.clone()),
        common_name: settings.common_name.clone().filter(|name| !name.is_empty()),
        subject: settings.subject,
        dns_names,
        ip_addresses,
        usages: strings(["server auth", "digital signature", "key encipherment"]),
        private_key: Some(PrivateKey { encoding: "PKCS8".into(), rotation_policy: "Always".into() }),
    };

    // Releases before 0.4.0 requested no subject. An issuer that has accepted that may have a policy against one.
    let is_issued = files.get(&listener.name, ListenerFile::Keystore).is_some();
    let lacks_subject =
        live.is_some_and(|live| live.spec.common_name.is_none() && live.spec.subject.is_none());
    if settings.common_name.is_none() && !(is_issued && lacks_subject) {
        add_default_subject(facts, listener, &mut spec);
    }
    Ok(Certificate { metadata: metadata(id.name, labels(&facts.cluster)), spec, ..Certificate::default() })
}

/// Vault's default role needs a common name, and Venafi any attribute of a subject. ACME accepts a common name only if
/// it is one of the DNS names.
fn add_default_subject(facts: &Facts, listener: &Listener, spec: &mut CertificateSpec) {
    let advertised = hosts::advertised(facts, listener);
    let bootstrap = advertised.first();
    let fitting =
        spec.dns_names.iter().filter(|name| name.len() <= ListenerCertificate::COMMON_NAME_BYTES_MAX);
    spec.common_name = fitting.min_by_key(|name| (Some(*name) != bootstrap, name.starts_with('*'))).cloned();

    if spec.common_name.is_none() && spec.subject.is_none() {
        let organizational_units = vec![facts.cluster.metadata.name.clone()];
        spec.subject = Some(CertificateSubject { organizational_units, ..CertificateSubject::default() });
    }
}

/// Why the Secret of a listener's Certificate does not exist yet.
pub(super) fn not_issued(facts: &Facts, listener: &Listener) -> Problem {
    let id = id(facts, &listener.name);
    let ready = facts.own_as(&id).and_then(Certificate::ready_message);
    let reason = ready.unwrap_or("check that cert-manager is running");
    let mut message =
        format!("listener {} is waiting for cert-manager to issue {id}: {reason}", listener.name);
    if facts.own_as::<Certificate>(&id).is_some_and(|live| live.spec.common_name.is_none()) {
        message += "; if the issuer needs a common name, set certificate.commonName";
    }
    Problem::transient(Reason::WaitingForCertificate, message)
}
