//! The users' part in the [backup of secrets](crate::secret_backup).

use api::KafkaUserStatus;
use env::Env;
use plan::Reason;
use plan::kinds::users::{RENEW_CREDENTIALS, SavedCredentials};
use plan::objects::secret::Secret;
use plan::objects::secret_backup::SecretBackupError;
use plan::objects::verdict::{ResourceEvent, Verdict};

use super::{Report, Resource, refused};
use crate::managed::Batch;
use crate::secret_backup::SecretStore;

fn store<'a, E: Env>(batch: &Batch<'a, E>, resource: &Resource) -> Option<SecretStore<'a, E>> {
    let backup = batch.cluster.users.secret_backup.as_ref()?;
    Some(SecretStore::new(batch.context, resource.cluster(), batch.client, backup))
}

/// The credentials that a user without a Secret had before its cluster was rebuilt.
///
/// # Errors
/// They cannot be read. The user then waits, because new ones would replace them for good.
pub(super) async fn read<E: Env>(
    batch: &Batch<'_, E>,
    resource: &Resource,
) -> Result<Option<SavedCredentials>, Verdict> {
    let user = &resource.object;
    let restores = batch.cluster.users.secret_backup.as_ref().is_some_and(|backup| backup.restores);
    let entry = user.backup_entry().filter(|_| restores && user.has_generated_credentials());
    let Some((entry, store)) = entry.zip(store(batch, resource)) else { return Ok(None) };

    let saved = store.inherited(&entry).await.and_then(|text| {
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

/// Withdraws the credentials of a deleted user. An outage of the store does not hold the deletion up.
pub(super) async fn withdraw<E: Env>(batch: &Batch<'_, E>, report: &mut Report) {
    let resource = &report.resource;
    let Some((entry, store)) = resource.object.backup_entry().zip(store(batch, resource)) else { return };
    if let Err(error) = store.withdraw_user(&entry).await {
        let note = format!(
            "the user's credentials stay in the bucket, and return if this resource is applied after a rebuild: delete \
             secrets/{entry} there"
        );
        tracing::warn!(%resource, error = error.message, "{note}");
        report.event = Some(ResourceEvent { is_warning: true, reason: Reason::SecretBackupFails, note });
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
