//! The keytabs of Kerberos listeners: their copies for the brokers, and the principals that they lack.

use api::{Condition, KeytabSource, Listener};
use k8s_openapi::api::core::v1::Secret;
use render::ListenerFile;

use super::hosts;
use super::secrets::named_by;
use crate::Reason;
use crate::cluster::build::exposure::addresses;
use crate::cluster::live::listeners::Files;
use crate::cluster::names::brokers;
use crate::cluster::{Facts, Problem};
use crate::objects::kerberos::{ServicePrincipals, listener_keytab};
use crate::objects::object::secret_bytes;

/// A keytab without keys. Brokers start with it, because some hosts, and so their principals, are known only then.
pub(super) const EMPTY: [u8; 2] = [5, 2];

/// The keytab in the Secret that a listener names.
pub(super) fn given<'a>(
    facts: &'a Facts,
    listener: &Listener,
    source: &KeytabSource,
) -> Result<&'a [u8], Problem> {
    let secret: &Secret = named_by(facts, listener, &source.secret_name)?;
    listener_keytab(source, secret_bytes(secret, source.key())).map_err(|error| {
        let message = format!(
            "listener {} cannot use Secret {}: {error}; until it is corrected, the brokers keep their keys",
            listener.name, source.secret_name
        );
        Problem::stalled(Reason::InvalidKeytab, message)
    })
}

/// The principals of the hosts that are or will be advertised, compared with the brokers' copy of the keytab.
pub(super) fn principals(facts: &Facts, files: &Files, listener: &Listener) -> ServicePrincipals {
    if listener.kerberos().is_none() {
        return ServicePrincipals::default();
    }
    let hosts = hosts::advertised(facts, listener).into_iter().chain(hosts::assigned(facts, listener));
    let keytab = files.keytabs.get(&ListenerFile::Keytab.name(&listener.name));
    ServicePrincipals::for_listener(listener, hosts, keytab.map_or(&[], Vec::as_slice))
}

/// The condition `KeytabsComplete`, if the cluster has a Kerberos listener.
pub(in crate::cluster) fn condition(facts: &Facts) -> Option<Condition> {
    let listeners = &facts.cluster.spec.listeners;
    listeners.iter().find_map(Listener::keytab)?;
    let files = Files::stored(facts);
    let (reasons, messages): (Vec<Reason>, Vec<String>) =
        listeners.iter().filter_map(|listener| gap(facts, &files, listener)).unzip();
    let (reason, message) = match reasons.first() {
        Some(reason) => (*reason, messages.join("; ")),
        None => (Reason::AsWanted, "the keytabs have a key for every advertised host".to_owned()),
    };
    let Facts { status, generation, now, .. } = facts;
    Some(crate::condition(
        &status.conditions,
        "KeytabsComplete",
        reasons.is_empty(),
        reason.as_str(),
        &message,
        *generation,
        now,
    ))
}

/// Why a listener's keytab is not known to be complete.
fn gap(facts: &Facts, files: &Files, listener: &Listener) -> Option<(Reason, String)> {
    if let Err(problem) = given(facts, listener, listener.keytab()?) {
        return Some((problem.reason, problem.message));
    }
    if let Some(warning) = principals(facts, files, listener).warning(listener) {
        return Some((Reason::MissingPrincipals, warning));
    }

    let is_pending = addresses::for_bootstrap(facts, listener).is_empty()
        || addresses::broker_hosts(facts, listener).len() < brokers(&facts.cluster).count();
    let message = format!(
        "listener {} does not have all its addresses yet, and may need more principals",
        listener.name
    );
    is_pending.then_some((Reason::HostsUnknown, message))
}
