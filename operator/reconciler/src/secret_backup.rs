//! Saves and reads the operator's [secrets in a cluster's bucket](plan::objects::secret_backup), through its brokers.
//!
//! Both the controller of clusters and that of users save here. A failure holds up neither, and the cluster's condition
//! `SecretsBackedUp` reports it until a retry succeeds.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use model::Instant;
use parking_lot::Mutex;
use plan::Reason;
use plan::objects::secret_backup::{REFUSED_ENTRY, SecretBackup, SecretBackupError};

use crate::catalog::Key;
use crate::context::Context;
use crate::managed::is_deleted_in_bulk;
use crate::users::{Users, refused};

pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// After a failure, requests fail at once for this long, so that an outage of the store does not stall a batch of users.
const FAILURE_PAUSE: Duration = Duration::from_secs(10);
/// How long a saved entry is trusted to be there. The bucket may be emptied, or have another owner in between.
const RECHECK_INTERVAL: Duration = Duration::from_secs(3600);

type Outcome<T> = Result<T, SecretBackupError>;

/// What this process knows of each cluster's entries.
#[derive(Default)]
pub(crate) struct KnownEntries(Mutex<HashMap<Key, Arc<ClusterEntries>>>);

#[derive(Default)]
struct ClusterEntries {
    /// The fingerprint and location of each entry when it was last confirmed, and that time.
    saved: Mutex<HashMap<String, (String, Instant)>>,
    /// The entries whose last change has not been saved.
    unsaved: Mutex<BTreeMap<String, SecretBackupError>>,
    last_failure: Mutex<Option<(SecretBackupError, Instant)>>,
    /// Held from reading the refused certificates until they are saved, so that an older list never replaces a newer one.
    refused_lock: tokio::sync::Mutex<()>,
}

impl KnownEntries {
    /// Drops what is known of a cluster that was deleted, or no longer saves its secrets.
    pub(crate) fn forget(&self, cluster: &Key) {
        self.0.lock().remove(cluster);
    }

    /// Drops what is known of an entry that may have been deleted from the bucket.
    pub(crate) fn forget_entry(&self, cluster: &Key, name: &str) {
        if let Some(entries) = self.0.lock().get(cluster) {
            entries.saved.lock().remove(name);
        }
    }
}

/// The secrets in one cluster's bucket.
pub(crate) struct SecretStore<'a, E: Env> {
    context: &'a Context<E>,
    cluster: Key,
    client: &'a Client<E>,
    backup: &'a SecretBackup,
    entries: Arc<ClusterEntries>,
}

impl<'a, E: Env> SecretStore<'a, E> {
    pub(crate) fn new(
        context: &'a Context<E>,
        cluster: Key,
        client: &'a Client<E>,
        backup: &'a SecretBackup,
    ) -> Self {
        let entries = Arc::clone(context.secret_entries.0.lock().entry(cluster.clone()).or_default());
        Self { context, cluster, client, backup, entries }
    }

    /// The text that an earlier `KafkaCluster` has saved under a name, if this one has not replaced it.
    pub(crate) async fn inherited(&self, name: &str) -> Outcome<Option<String>> {
        // A new user has no entry, and must not wait for a key that has gone missing.
        let Some(stored) = self.request(self.client.read_backup_secret(name)).await? else { return Ok(None) };
        self.backup.cipher.as_ref().map_err(Clone::clone)?.inherited(name, &stored)
    }

    /// The text under a name, even if this `KafkaCluster` has saved it.
    pub(crate) async fn newest(&self, name: &str) -> Outcome<Option<String>> {
        let Some(stored) = self.request(self.client.read_backup_secret(name)).await? else { return Ok(None) };
        self.backup.cipher.as_ref().map_err(Clone::clone)?.open(name, &stored).map(Some)
    }

    /// Saves a user's entry; `None` withdraws it. The caller must retry after a failure.
    pub(crate) async fn save_user(&self, name: &str, text: Option<&str>) -> Outcome<()> {
        let outcome = if self.is_saved(name, text) { Ok(()) } else { self.write(name, text).await };
        match &outcome {
            Ok(()) => self.entries.unsaved.lock().remove(name),
            Err(error) => self.entries.unsaved.lock().insert(name.to_owned(), error.clone()),
        };
        outcome
    }

    /// Withdraws the entry of a deleted user, whose resource does not retry.
    pub(crate) async fn withdraw_user(&self, name: &str) -> Outcome<()> {
        let outcome = self.save_user(name, None).await;
        self.entries.unsaved.lock().remove(name);
        self.entries.saved.lock().remove(name);
        outcome
    }

    /// Fails while the credentials of a user are not saved.
    pub(crate) fn check_users(&self) -> Outcome<()> {
        self.entries.unsaved.lock().values().next().cloned().map_or(Ok(()), Err)
    }

    /// Saves the current list of refused certificates.
    pub(crate) async fn save_refused(&self) -> Outcome<()> {
        let _lock = self.entries.refused_lock.lock().await;
        let list = refused::read(self.context, &self.cluster).await;
        let list =
            list.map_err(|error| SecretBackupError::transient("read the refused certificates", &error))?;

        // The comment keeps an empty list from looking like one that was never saved.
        self.save_for_cluster(REFUSED_ENTRY, &format!("# Refused certificates\n{}", list.text())).await
    }

    /// Saves an entry of the cluster's own, whose objects the caller has just read.
    pub(crate) async fn save_for_cluster(&self, name: &str, text: &str) -> Outcome<()> {
        if self.is_saved(name, Some(text)) {
            return Ok(());
        }

        // The deletion of a cluster or namespace removes the CAs, and empties the list or adds every user to it. That is
        // what a rebuild is to undo. The check comes after the read, so it sees a deletion that the read has seen.
        let deletion = is_deleted_in_bulk::<E, Users>(self.context, &self.cluster).await;
        let (is_deleted, _) =
            deletion.map_err(|error| SecretBackupError::transient("read the namespace", &error))?;
        if is_deleted {
            return Err(SecretBackupError::transient("save the secrets", &"the cluster is being deleted"));
        }
        self.write(name, Some(text)).await
    }

    fn fingerprint(&self, text: Option<&str>) -> Option<String> {
        Some(self.backup.cipher.as_ref().ok()?.fingerprint(text) + self.backup.location.as_ref()?)
    }

    /// Also true in a cluster that saves nothing.
    fn is_saved(&self, name: &str, text: Option<&str>) -> bool {
        let is_confirmed = |(fingerprint, time): &(String, Instant)| {
            self.fingerprint(text).as_ref() == Some(fingerprint)
                && self.context.env.now() < *time + RECHECK_INTERVAL
        };
        self.backup.location.is_none() || self.entries.saved.lock().get(name).is_some_and(is_confirmed)
    }

    async fn write(&self, name: &str, text: Option<&str>) -> Outcome<()> {
        let cipher = self.backup.cipher.as_ref().map_err(Clone::clone)?;
        // A write that times out may still take effect.
        self.entries.saved.lock().remove(name);

        // A read first, so that a restart of the operator adds no versions to the bucket.
        let stored = self.request(self.client.read_backup_secret(name)).await?;
        let is_current = match (&stored, text) {
            (Some(stored), Some(text)) => cipher.is_current(name, stored, text),
            (stored, text) => stored.is_none() && text.is_none(),
        };
        if !is_current {
            if let Some((stored, text)) = stored.as_ref().zip(text).filter(|_| !self.backup.restores) {
                cipher.check_replacement(name, stored, text)?;
            }
            let ciphertext = text.map(|text| cipher.encrypt(name, text)).transpose()?;
            self.request(self.client.write_backup_secret(name, ciphertext.map(Into::into))).await?;
        }

        let confirmed = self.fingerprint(text).map(|fingerprint| (fingerprint, self.context.env.now()));
        self.entries.saved.lock().extend(confirmed.map(|confirmed| (name.to_owned(), confirmed)));
        Ok(())
    }

    async fn request<T>(&self, request: impl Future<Output = Result<T, ClientError>>) -> Outcome<T> {
        const WHAT: &str = "reach the secrets in the bucket";
        let env = &self.context.env;
        let last_failure = self.entries.last_failure.lock().clone();
        if let Some((error, _)) = last_failure.filter(|(_, time)| env.now() < *time + FAILURE_PAUSE) {
            return Err(error);
        }

        let error = match env::timeout(env, REQUEST_TIMEOUT, Box::pin(request)).await {
            Some(Ok(response)) => return Ok(response),
            Some(Err(ClientError::Unsupported { .. })) => SecretBackupError {
                reason: Reason::ImageTooOld,
                message: "spec.remoteStorage.secretBackupKey needs an image of 0.5.0 or later: upgrade the cluster, or \
                          remove the field"
                    .to_owned(),
            },
            Some(Err(error)) => SecretBackupError::transient(WHAT, &error),
            None => SecretBackupError::transient(WHAT, &"no response; see the condition RemoteStorageReady"),
        };
        *self.entries.last_failure.lock() = Some((error.clone(), env.now()));
        Err(error)
    }
}
