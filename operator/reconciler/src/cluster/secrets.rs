//! Restores and saves a cluster's CAs and refused certificates. `plan` has the phases, in `cluster/live/secret_backup.rs`.

use api::{SecretRestorePhase, SecretRestoreStatus};
use client::Client;
use env::Env;
use plan::Reason;
use plan::cluster::{BucketRole, Concern, Facts, Problem};
use plan::objects::secret_backup::{CAS_ENTRY, REFUSED_ENTRY, SecretBackupError};

use super::Worker;
use super::write::write;
use crate::catalog::Key;
use crate::secret_backup::SecretStore;
use crate::users::refused;

/// The entries of an earlier cluster, decrypted.
struct Saved {
    cas: String,
    refused: String,
}

/// Gives a cluster the CAs of an earlier one, once it owns the bucket. What it has done goes into `facts`.
pub(super) async fn restore<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    client: Option<&Client<E>>,
) -> Result<(), SecretBackupError> {
    if plan::cluster::has_owners_cas(facts) {
        return separate(worker, key, facts).await;
    }

    let backup = plan::cluster::secret_backup(facts).filter(|_| plan::cluster::awaits_secrets(facts));
    let Some(backup) = backup else { return Ok(()) };
    backup.cipher.as_ref().map_err(Clone::clone)?;
    let Some(client) = client else { return Ok(()) };

    let store = SecretStore::new(&worker.context, key.clone(), client, &backup);
    let Saved { cas, refused: list } = match (read(&store).await?, plan::cluster::bucket_role(facts)) {
        (Some(saved), BucketRole::Owner) => saved,
        (Some(_), BucketRole::Undecided) => return Ok(()),
        (_, BucketRole::Drill) => {
            enter(facts, SecretRestorePhase::Drill);
            return Ok(());
        }
        (None, _) => {
            enter(facts, SecretRestorePhase::NothingFound);
            return Ok(());
        }
    };

    // First, because the clients CA makes every certificate valid that the list lacks.
    let failed = |error: kube::Error| SecretBackupError::transient("restore the CAs", &error);
    refused::merge(&worker.context, key, &list).await.map_err(failed)?;
    for secret in plan::cluster::restored_cas(facts, &cas)? {
        write(worker, key, facts, &secret.id(), &secret).await.map_err(failed)?;
    }

    tracing::info!(cluster = key.name, namespace = key.namespace, "restored the CAs from the bucket");
    let time = Some(worker.context.now());
    facts.secret_restore = Some(SecretRestoreStatus { phase: SecretRestorePhase::Loading, time });
    Ok(())
}

fn enter(facts: &mut Facts, phase: SecretRestorePhase) {
    facts.secret_restore = Some(SecretRestoreStatus { phase, time: None });
}

/// Gives a drill CAs of its own.
async fn separate<E: Env>(worker: &Worker<E>, key: &Key, facts: &mut Facts) -> Result<(), SecretBackupError> {
    for secret in plan::cluster::separated_cas(facts, worker.context.timestamp())? {
        let written = write(worker, key, facts, &secret.id(), &secret).await;
        written.map_err(|error| SecretBackupError::transient("give the drill its own CAs", &error))?;
    }

    tracing::warn!(
        cluster = key.name,
        namespace = key.namespace,
        "this drill had the CAs and passwords of its bucket's owner, and now gets its own CAs; the owner accepts the \
         certificates that it has issued so far, until you replace the owner's clients CA"
    );
    enter(facts, SecretRestorePhase::Drill);
    Ok(())
}

/// `None` if no earlier cluster has saved its CAs.
async fn read<E: Env>(store: &SecretStore<'_, E>) -> Result<Option<Saved>, SecretBackupError> {
    let Some(cas) = store.inherited(CAS_ENTRY).await? else { return Ok(None) };
    let Some(refused) = store.inherited(REFUSED_ENTRY).await? else {
        let cause =
            format!("the bucket has the CAs without secrets/{REFUSED_ENTRY}, which keeps revoked users out");
        return Err(SecretBackupError::transient("restore the CAs", &cause));
    };
    Ok(Some(Saved { cas, refused }))
}

/// Proves that a drill could restore the secrets, and keeps none of them.
async fn verify<E: Env>(store: &SecretStore<'_, E>) -> Result<(), SecretBackupError> {
    if read(store).await?.is_some() {
        return Ok(());
    }
    let message = "the bucket has no secrets that the key could decrypt: set spec.remoteStorage.secretBackupKey in the \
                   original, and wait for its condition SecretsBackedUp";
    Err(SecretBackupError { reason: Reason::NoSecretsInBucket, message: message.to_owned() })
}

/// The problem of a restore that needs a person.
pub(super) fn stall(error: &SecretBackupError) -> Option<Problem> {
    let message = format!(
        "{}; to go on with new CAs and passwords instead, remove spec.remoteStorage.secretBackupKey",
        error.message
    );
    error.is_stalled().then(|| Problem::stalled(error.reason, message).concerning(Concern::Certificates))
}

/// Saves what has changed, or verifies the key in a drill; `None` if the cluster does neither now.
pub(super) async fn save_or_verify<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    client: Option<&Client<E>>,
) -> Option<Result<(), SecretBackupError>> {
    let Some(backup) = plan::cluster::secret_backup(facts) else {
        worker.context.secret_entries.forget(key);
        return None;
    };
    if let Err(error) = &backup.cipher {
        return Some(Err(error.clone()));
    }

    let store = SecretStore::new(&worker.context, key.clone(), client?, &backup);
    if plan::cluster::is_in_drill_phase(facts) {
        return Some(verify(&store).await);
    }

    backup.location.as_ref()?;
    let saving = async {
        store.save_refused().await?;
        store.save_for_cluster(CAS_ENTRY, &plan::cluster::saved_cas(facts)?).await?;
        store.check_users()
    };
    Some(saving.await)
}
