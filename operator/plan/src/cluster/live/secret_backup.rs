//! When a cluster with `secretBackupKey` restores and saves its CAs, and the condition `SecretsBackedUp`.
//!
//! Only the brokers can reach the bucket, and they cannot start without certificates. So a new `KafkaCluster` starts with
//! CAs of its own, which it neither publishes nor gives to users, and goes through these phases:
//!
//! 1. `Pending`: the operator reads the bucket. It restores the refused certificates, and then replaces the CAs.
//! 2. `Loading`: the brokers get [`LOAD_TIME`] for the new files.
//! 3. `Complete`: the cluster is ready, its resources go on, and it saves every change.
//!
//! Nothing is saved before, because that would replace the entries which are still to be restored.

use std::collections::BTreeMap;

use api::SecretRestorePhase::{Complete, Loading, NothingFound, Pending};
use api::{Condition, SecretRestoreStatus};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;

use super::health::{Finding, makes_backups};
use super::listeners::{entries, secret_id};
use super::{remote, restore};
use crate::cluster::{Facts, Problem};
use crate::objects::object::TypedObject;
use crate::objects::secret_backup::{Cipher, SecretBackup, SecretBackupError};
use crate::{ObjectId, Reason};

/// The condition that says whether the bucket has the current secrets.
pub(in crate::cluster) const SECRETS_BACKED_UP: &str = "SecretsBackedUp";
/// The operator makes the kubelets update the pods' files at once, and the brokers look at them every few seconds.
const LOAD_TIME: SignedDuration = SignedDuration::from_secs(30);

fn key_name(facts: &Facts) -> Option<&str> {
    Some(&facts.cluster.spec.remote_storage.as_ref()?.secret_backup_key.as_ref()?.secret_name)
}

/// The Secret with the key.
pub(in crate::cluster) fn key_id(facts: &Facts) -> Option<ObjectId> {
    key_name(facts).map(secret_id)
}

/// `None` without `secretBackupKey`.
pub fn secret_backup(facts: &Facts) -> Option<SecretBackup> {
    let name = key_name(facts)?;
    let key: Option<BTreeMap<String, String>> =
        facts.objects.get(&secret_id(name)).and_then(Secret::from_object).map(entries);

    let saves = !is_restoring(facts) && makes_backups(facts) && restore::unfinished(facts).is_none();
    Some(SecretBackup {
        cipher: Cipher::new(&facts.uid, name, key.as_ref()),
        restores: status(facts).is_some_and(|status| status.phase == Complete),
        location: remote::used_location(facts).filter(|_| saves),
    })
}

/// For `status.secretRestore`. A cluster that gets the field after it has had a ready pod keeps its CAs.
pub(in crate::cluster) fn status(facts: &Facts) -> Option<SecretRestoreStatus> {
    key_name(facts)?;
    let Some(known) = facts.secret_restore.as_ref().or(facts.status.secret_restore.as_ref()) else {
        return facts.status.image.is_none().then_some(SecretRestoreStatus { phase: Pending, time: None });
    };

    let since = known.time.as_ref().and_then(|time| time.parse::<Timestamp>().ok());
    let waited = since.zip(facts.now.parse::<Timestamp>().ok()).map(|(since, now)| now.duration_since(since));
    let has_loaded = known.phase == Loading && waited.is_none_or(|waited| waited.abs() >= LOAD_TIME);
    Some(if has_loaded { SecretRestoreStatus { phase: Complete, ..known.clone() } } else { known.clone() })
}

/// Whether the bucket is still to be read, so that the cluster's CAs may not be its final ones.
pub fn awaits_secrets(facts: &Facts) -> bool {
    status(facts).is_some_and(|status| status.phase == Pending)
}

/// Whether the cluster and its resources wait for its secrets.
pub(in crate::cluster) fn is_restoring(facts: &Facts) -> bool {
    status(facts).is_some_and(|status| !matches!(status.phase, Complete | NothingFound))
}

/// Why the cluster is not ready, although its nodes are.
pub(in crate::cluster) fn problem(facts: &Facts) -> Option<Problem> {
    let message = match status(facts)?.phase {
        Pending => {
            "looking for the CAs of an earlier cluster in the bucket; see the condition SecretsBackedUp"
        }
        Loading => "the CAs are restored from the bucket; waiting for the brokers to load them",
        Complete | NothingFound => return None,
    };
    Some(Problem::transient(Reason::RestoringSecrets, message))
}

/// The condition of a cluster that saves its secrets, or is to. `outcome` is `None` if nothing could be tried.
pub(in crate::cluster) fn condition(
    facts: &Facts,
    outcome: Option<&Result<(), SecretBackupError>>,
) -> Option<Condition> {
    key_name(facts).filter(|_| makes_backups(facts) || is_restoring(facts))?;

    let previous = &facts.status.conditions;
    let finding = match outcome {
        Some(Ok(())) => {
            Finding::new(true, Reason::AsWanted, "the bucket has the current CAs and credentials")
        }
        Some(Err(error)) => {
            // Each error of a store has other request ids, so the first one stays.
            let is_same =
                |it: &&Condition| it.kind == SECRETS_BACKED_UP && it.reason == error.reason.as_str();
            let first = previous.iter().find(is_same).filter(|_| !error.is_stalled());
            Finding::new(false, error.reason, first.map_or(&error.message, |it| &it.message))
        }
        None if is_restoring(facts) => Finding::new(
            None,
            Reason::RestoringSecrets,
            "nothing is saved until the bucket's secrets are restored",
        ),
        None => Finding::new(None, Reason::NotProbed, "no ready broker can write to the bucket yet"),
    };
    Some(finding.condition(SECRETS_BACKED_UP, previous, facts.generation, &facts.now))
}
