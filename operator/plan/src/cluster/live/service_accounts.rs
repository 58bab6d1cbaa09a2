//! What is observed for the listeners for ServiceAccounts, and the two conditions that follow from it. Neither changes
//! `Ready`, because the brokers keep serving with the keys and ACLs that they have.

use std::collections::BTreeSet;

use api::Condition;
use render::ListenerFile;
use security::acl::Acl;

use super::configuration::running_spec;
use super::listeners::Files;
use super::pods;
use crate::Reason;
use crate::cluster::Facts;
use crate::objects::service_accounts::wildcard_warning;

/// The condition that says whether the brokers' Secret has the API server's present keys.
pub const SIGNING_KEYS_CURRENT: &str = "SigningKeysCurrent";
/// The condition that says whether a pod has only the permissions that were given to its ServiceAccount.
const RESTRICTED: &str = "ServiceAccountsRestricted";

/// What was observed for the listeners for ServiceAccounts.
#[derive(Clone, Debug, Default)]
pub struct ServiceAccountFacts {
    /// The newest [key file](crate::objects::service_accounts::key_file), or why there is none; `None` if no listener uses it.
    pub key_file: Option<Result<String, String>>,
    /// The ACLs that allow something to every user; `None` if no broker has listed them.
    pub wildcard_acls: Option<BTreeSet<Acl>>,
}

pub(in crate::cluster) fn conditions(facts: &Facts) -> Vec<Condition> {
    let verdicts = [(SIGNING_KEYS_CURRENT, keys_verdict(facts)), (RESTRICTED, permissions_verdict(facts))];

    let mut conditions = Vec::new();
    for (kind, verdict) in verdicts {
        let Some((reason, message)) = verdict else { continue };
        let is_true = reason == Reason::AsWanted;
        let previous = &facts.status.conditions;
        conditions.push(crate::condition(
            previous,
            kind,
            is_true,
            reason.as_str(),
            &message,
            facts.generation,
            &facts.now,
        ));
    }
    conditions
}

/// The message for a failure to read the keys.
pub(in crate::cluster) fn unreadable_keys(error: &str) -> String {
    format!(
        "failed to read the keys that sign the tokens of ServiceAccounts: {error}; retrying: bind the ClusterRole \
         system:service-account-issuer-discovery to the operator, or set jwksUrl and issuer in the listener"
    )
}

fn keys_verdict(facts: &Facts) -> Option<(Reason, String)> {
    let newest = match facts.service_accounts.key_file.as_ref()? {
        Ok(file) => file,
        Err(error) => return Some((Reason::SigningKeysStale, unreadable_keys(error))),
    };

    let files = Files::stored(facts);
    let mut listeners =
        facts.cluster.spec.listeners.iter().filter(|listener| listener.uses_api_server_keys());
    if listeners.all(|listener| files.get(&listener.name, ListenerFile::SigningKeys) == Some(newest)) {
        return Some((Reason::AsWanted, format!("{} has the API server's signing keys", Files::id(facts))));
    }

    let message =
        format!("{} lacks the API server's newest signing keys: see CertificatesReady", Files::id(facts));
    Some((Reason::SigningKeysStale, message))
}

fn permissions_verdict(facts: &Facts) -> Option<(Reason, String)> {
    let spec = &facts.cluster.spec;
    if !spec.accepts_service_accounts() {
        return None;
    }

    let mut running = pods::all(facts).filter_map(|(id, _)| running_spec(facts, &id.name));
    let all_enforce =
        running.all(|node| node.security.authorization.is_some_and(|authorization| authorization.enforce));
    if !spec.authorization.as_ref()?.enforce || !all_enforce {
        let message = "every pod can log in with its ServiceAccount, and may do everything: set \
                       spec.authorization.enforce to true, and wait for the rolling restart";
        return Some((Reason::OpenToAllPods, message.to_owned()));
    }

    Some(match wildcard_warning(facts.service_accounts.wildcard_acls.as_ref()?) {
        Some(warning) => (Reason::OpenToAllPods, warning),
        None => (Reason::AsWanted, "no ACL allows anything to User:*".to_owned()),
    })
}
