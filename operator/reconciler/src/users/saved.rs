//! The users' part in the [backup of secrets](crate::secret_backup).

use api::KafkaUserStatus;
use env::Env;
use plan::Reason;
use plan::kinds::users::{ManagedUser, RENEW_CREDENTIALS, SavedCredentials};
use plan::objects::secret::Secret;
use plan::objects::secret_backup::SecretBackupError;
use plan::objects::verdict::Verdict;

use super::{Report, Resource, refused, withdrawals};
use crate::managed::{Batch, Requeue};
use crate::secret_backup::SecretStore;

fn store<'a, E: Env>(batch: &Batch<'a, E>, resource: &Resource) -> Option<SecretStore<'a, E>> {
    let backup = batch.cluster.users.secret_backup.as_ref()?;
    Some(SecretStore::new(batch.context, resource.cluster(), batch.client, backup))
}

/// The user and the Secret to plan with, if the cluster was rebuilt and `live` is missing or was made for a drill.
///
/// # Errors
/// The saved credentials cannot be read. The user then waits, because new ones would replace them for good.
pub(super) async fn restored<E: Env>(
    batch: &Batch<'_, E>,
    resource: &Resource,
    live: Option<&Secret>,
) -> Result<Option<(ManagedUser, Secret)>, Verdict> {
    let user = &resource.object;
    let restores = batch.cluster.users.secret_backup.as_ref().is_some_and(|backup| backup.restores);
    let needs_credentials = user.has_generated_credentials() && live.is_none_or(Secret::is_from_drill);
    if !restores || !needs_credentials {
        return Ok(None);
    }

    let saved = read(batch, resource, live).await?;
    Ok(match live {
        Some(live) => Some(user.after_drill(live, saved)),
        None => saved.map(|saved| saved.restore(user)),
    })
}

async fn read<E: Env>(
    batch: &Batch<'_, E>,
    resource: &Resource,
    live: Option<&Secret>,
) -> Result<Option<SavedCredentials>, Verdict> {
    let user = &resource.object;
    let Some((entry, store)) = user.backup_entry().zip(store(batch, resource)) else { return Ok(None) };

    match withdrawals::is_pending(batch.context, &resource.cluster(), &entry).await {
        Ok(false) => {}
        Ok(true) => return Ok(None),
        Err(error) => {
            let error = SecretBackupError::transient("read which credentials are to be withdrawn", &error);
            return Err(Verdict::reconciling(error.reason, error.message));
        }
    }

    // A cluster that lost its status while another had its bucket has taken itself for a drill, and the entry is its own.
    let text = if live.is_some() { store.newest(&entry).await } else { store.inherited(&entry).await };
    let saved = text.and_then(|text| {
        let unknown = || SecretBackupError::transient("restore the credentials", &"their format is unknown");
        text.map(|text| SavedCredentials::parse(&text).ok_or_else(unknown)).transpose()
    });
    match saved {
        Ok(saved) => Ok(saved),
        Err(error) if error.reason == Reason::WrongBackupKey && user.request.is_some() => Ok(None),
        Err(error) if error.reason == Reason::WrongBackupKey => {
            let message = format!(
                "{}; for new credentials instead, set the annotation {RENEW_CREDENTIALS}",
                error.message
            );
            Err(Verdict::stalled(error.reason, message))
        }
        Err(error) if error.is_stalled() => Err(Verdict::stalled(error.reason, error.message)),
        Err(error) => Err(Verdict::reconciling(error.reason, error.message)),
    }
}

/// Saves the credentials in a user's Secret, or withdraws them if it no longer has generated ones.
pub(super) async fn save<E: Env>(
    batch: &Batch<'_, E>,
    resource: &Resource,
    secret: Option<&Secret>,
    status: &KafkaUserStatus,
) -> Result<(), SecretBackupError> {
    let user = &resource.object;
    let Some((entry, store)) = user.backup_entry().zip(store(batch, resource)) else { return Ok(()) };
    if !user.has_generated_credentials() {
        return store.save_user(&entry, None).await;
    }

    // The user's verdict says why it has no Secret.
    let Some(secret) = secret else { return Ok(()) };
    store.save_user(&entry, Some(&SavedCredentials::to_text(secret, status))).await
}

/// Withdraws the credentials of a deleted user. An outage of the store does not hold the deletion up: the withdrawal is
/// then remembered for later.
pub(super) async fn withdraw<E: Env>(batch: &Batch<'_, E>, report: &mut Report) {
    let resource = &report.resource;
    let Some(entry) = resource.object.backup_entry() else { return };
    let is_withdrawn = match store(batch, resource) {
        Some(store) => store.withdraw_user(&entry).await.is_ok(),
        None => !resource.object.status.saved_in_backup,
    };

    if !is_withdrawn
        && let Err(error) = withdrawals::add(batch.context, &resource.cluster(), vec![entry]).await
    {
        let error = SecretBackupError::transient(
            "record that the user's credentials are to leave the backup",
            &error,
        );
        report.verdict = Some(Verdict::reconciling(error.reason, error.message));
        report.is_released = false;
        report.requeue = Requeue::Failed;
    }
}

/// Revokes the certificates of the reports, and saves the list before any of their users is released.
pub(super) async fn revoke<E: Env>(batch: &Batch<'_, E>, reports: &mut [Report]) {
    let is_revoking = reports.iter().any(|report| refused::revoked(report).next().is_some());
    refused::revoke(batch.context, reports).await;

    if is_revoking
        && let Some(store) = store(batch, &reports[0].resource)
        && let Err(error) = store.save_refused().await
    {
        tracing::warn!(
            error = error.message,
            "failed to save the refused certificates; the cluster's next reconciliation retries"
        );
    }
}
