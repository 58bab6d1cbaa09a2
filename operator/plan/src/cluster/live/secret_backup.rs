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
//!
//! Only the bucket's owner gets those secrets. Any other cluster would issue certificates that the owner accepts, and that
//! it never learns of. So a drill, or a copy of the owner's volumes, goes from `Pending` to the phase `Drill`: it proves that
//! the key decrypts them, and uses its own. Its takeover leads back to `Pending`.

use std::collections::BTreeMap;

use api::SecretRestorePhase::{Complete, Drill, Loading, NothingFound, Pending};
use api::{Condition, SecretRestoreStatus};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;

use super::health::{Finding, bucket_condition, makes_backups};
use super::listeners::{entries, secret_id};
use super::{remote, restore};
use crate::cluster::{Facts, Problem};
use crate::objects::object::TypedObject;
use crate::objects::secret_backup::{Cipher, SecretBackup, SecretBackupError};
use crate::{ObjectId, Reason};

/// The condition that says whether the bucket has the current secrets.
pub(in crate::cluster) const SECRETS_BACKED_UP: &str = "SecretsBackedUp";
/// The condition that says whether a drill could restore them.
pub(in crate::cluster) const BACKUP_KEY_VERIFIED: &str = "BackupKeyVerified";
/// The operator makes the kubelets update the pods' files at once, and the brokers look at them every few seconds.
const LOAD_TIME: SignedDuration = SignedDuration::from_secs(30);

/// What a cluster that [awaits its secrets](awaits_secrets) is to its bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BucketRole {
    /// It has claimed the bucket, and gets the secrets.
    Owner,
    /// It runs beside the owner, and only tests the key.
    Drill,
    /// It may still become either, as while a takeover waits or is refused.
    Undecided,
}

/// Only the brokers' claim makes an owner. A spec that asks for a takeover does not, because that can be refused.
pub fn bucket_role(facts: &Facts) -> BucketRole {
    if remote::used_location(facts).is_some() {
        return BucketRole::Owner;
    }

    let is_drill = match restore::status(facts) {
        Some(restore) => restore.drill,
        None => {
            let is_foreign = |bucket: Condition| bucket.reason == Reason::BucketOwnedByOtherCluster.as_str();
            bucket_condition(facts).is_some_and(is_foreign)
        }
    };
    if is_drill { BucketRole::Drill } else { BucketRole::Undecided }
}

/// Whether the CAs and passwords that the cluster uses now are only for a drill.
pub(in crate::cluster) fn is_drill(facts: &Facts) -> bool {
    is_in_drill_phase(facts) || restore::status(facts).is_some_and(|restore| restore.drill)
}

/// Whether the cluster is to prove that its key decrypts the secrets of the bucket's owner.
pub fn is_in_drill_phase(facts: &Facts) -> bool {
    status(facts).is_some_and(|status| status.phase == Drill)
}

/// Whether a drill has the CAs of the bucket's owner, which the operator of 0.5.0 has given to every cluster with the key.
pub fn has_owners_cas(facts: &Facts) -> bool {
    let has_restored = status(facts).is_some_and(|status| status.time.is_some());
    has_restored && bucket_role(facts) == BucketRole::Drill
}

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

/// For `status.secretRestore`. A cluster that gets the field after it has had a ready pod keeps its CAs, unless it is a drill.
pub(in crate::cluster) fn status(facts: &Facts) -> Option<SecretRestoreStatus> {
    key_name(facts)?;
    let Some(known) = facts.secret_restore.as_ref().or(facts.status.secret_restore.as_ref()) else {
        let was_drill = facts.status.restore.as_ref().is_some_and(|restore| restore.drill);
        let may_restore = facts.status.image.is_none() || was_drill;
        return may_restore.then_some(SecretRestoreStatus { phase: Pending, time: None });
    };

    let phase = match (known.phase, bucket_role(facts)) {
        (Drill, BucketRole::Owner) => Pending,
        // The owner may save secrets until the drill takes over.
        (NothingFound, BucketRole::Drill) => Drill,
        // No user gets a certificate until the drill has replaced the owner's CAs.
        (Loading | Complete, BucketRole::Drill) => Pending,
        (Loading, _) if has_loaded(facts, known) => Complete,
        (phase, _) => phase,
    };
    Some(SecretRestoreStatus { phase, ..known.clone() })
}

fn has_loaded(facts: &Facts, status: &SecretRestoreStatus) -> bool {
    let since = status.time.as_ref().and_then(|time| time.parse::<Timestamp>().ok());
    let waited = since.zip(facts.now.parse::<Timestamp>().ok()).map(|(since, now)| now.duration_since(since));
    waited.is_none_or(|waited| waited.abs() >= LOAD_TIME)
}

/// Whether the bucket is still to be read, so that the cluster's CAs may not be its final ones.
pub fn awaits_secrets(facts: &Facts) -> bool {
    status(facts).is_some_and(|status| status.phase == Pending)
}

/// Whether the cluster and its resources wait for its secrets.
pub(in crate::cluster) fn is_restoring(facts: &Facts) -> bool {
    status(facts).is_some_and(|status| matches!(status.phase, Pending | Loading))
}

/// Why the cluster is not ready, although its nodes are.
pub(in crate::cluster) fn problem(facts: &Facts) -> Option<Problem> {
    let message = match status(facts)?.phase {
        Pending => {
            "looking for the CAs of an earlier cluster in the bucket; see the condition SecretsBackedUp"
        }
        Loading => "the CAs are restored from the bucket; waiting for the brokers to load them",
        Drill | Complete | NothingFound => return None,
    };
    Some(Problem::transient(Reason::RestoringSecrets, message))
}

/// The condition of a cluster with the key: whether it saves its secrets, or in a drill whether it could restore them.
/// `outcome` is `None` if nothing could be tried.
pub(in crate::cluster) fn condition(
    facts: &Facts,
    outcome: Option<&Result<(), SecretBackupError>>,
) -> Option<Condition> {
    let is_drill = is_in_drill_phase(facts);
    key_name(facts).filter(|_| is_drill || makes_backups(facts) || is_restoring(facts))?;

    let kind = if is_drill { BACKUP_KEY_VERIFIED } else { SECRETS_BACKED_UP };
    let previous = &facts.status.conditions;
    let finding = match outcome {
        Some(Ok(())) if is_drill => Finding::new(
            true,
            Reason::RestoreDrill,
            "the key decrypts the secrets in the bucket; this cluster has CAs and passwords of its own, and gets those \
             of the backup when it takes the bucket over",
        ),
        Some(Ok(())) => {
            Finding::new(true, Reason::AsWanted, "the bucket has the current CAs and credentials")
        }
        Some(Err(error)) => {
            // Each error of a store has other request ids, so the first one stays.
            let is_same = |it: &&Condition| it.kind == kind && it.reason == error.reason.as_str();
            let first = previous.iter().find(is_same).filter(|_| !error.is_stalled());
            Finding::new(false, error.reason, first.map_or(&error.message, |it| &it.message))
        }
        None if is_drill => Finding::new(None, Reason::NotProbed, "no ready broker can read the bucket"),
        None if is_restoring(facts) => Finding::new(
            None,
            Reason::RestoringSecrets,
            "nothing is saved until the bucket's secrets are restored",
        ),
        None => Finding::new(None, Reason::NotProbed, "no ready broker can write to the bucket yet"),
    };
    Some(finding.condition(kind, previous, facts.generation, &facts.now))
}
