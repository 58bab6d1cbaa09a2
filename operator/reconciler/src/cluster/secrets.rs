//! Restores and saves a cluster's CAs and refused certificates. `plan` has the phases, in `cluster/live/secret_backup.rs`.

use api::{SecretRestorePhase, SecretRestoreStatus};
use client::Client;
use env::Env;
use plan::cluster::{Concern, Facts, Problem};
use plan::objects::secret_backup::{CAS_ENTRY, REFUSED_ENTRY, SecretBackupError};

use super::Worker;
use super::write::write;
use crate::catalog::Key;
use crate::secret_backup::SecretStore;
use crate::users::refused;

/// Gives a new cluster the CAs of an earlier one, once a broker is ready. What it has done goes into `facts`.
pub(super) async fn restore<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    client: Option<&Client<E>>,
) -> Result<(), SecretBackupError> {
    let backup = plan::cluster::secret_backup(facts).filter(|_| plan::cluster::awaits_secrets(facts));
    let Some(backup) = backup else { return Ok(()) };
    backup.cipher.as_ref().map_err(Clone::clone)?;
    let Some(client) = client else { return Ok(()) };

    let store = SecretStore::new(&worker.context, key.clone(), client, &backup);
    let Some(cas) = store.inherited(CAS_ENTRY).await? else {
        facts.secret_restore =
            Some(SecretRestoreStatus { phase: SecretRestorePhase::NothingFound, time: None });
        return Ok(());
    };

    // First, because the clients CA makes every certificate valid that the list lacks.
    let Some(list) = store.inherited(REFUSED_ENTRY).await? else {
        let cause =
            format!("the bucket has the CAs without secrets/{REFUSED_ENTRY}, which keeps revoked users out");
        return Err(SecretBackupError::transient("restore the CAs", &cause));
    };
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

/// The problem of a restore that needs a person.
pub(super) fn stall(error: &SecretBackupError) -> Option<Problem> {
    let message = format!(
        "{}; to go on with new CAs and passwords instead, remove spec.remoteStorage.secretBackupKey",
        error.message
    );
    error.is_stalled().then(|| Problem::stalled(error.reason, message).concerning(Concern::Certificates))
}

/// Saves what has changed; `None` if the cluster does not save now.
pub(super) async fn save<E: Env>(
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
    backup.location.as_ref()?;

    let store = SecretStore::new(&worker.context, key.clone(), client?, &backup);
    let saving = async {
        store.save_refused().await?;
        store.save_for_cluster(CAS_ENTRY, &plan::cluster::saved_cas(facts)?).await?;
        store.check_users()
    };
    Some(saving.await)
}
