//! The deleted users whose credentials are still in the backup, because their cluster or its store was away.
//!
//! A ConfigMap names their entries until those are withdrawn. No resource gets the credentials of such an entry.

use anyhow::Context as _;
use client::Client;
use env::Env;
use plan::objects::security_names::withdrawals;

use super::config_map;
use crate::catalog::Key;
use crate::context::Context;
use crate::secret_backup::REQUEST_TIMEOUT;

/// Remembers that these entries of the backup are to be withdrawn.
pub(super) async fn add<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    entries: Vec<String>,
) -> kube::Result<()> {
    let changes = Vec::from_iter(entries.into_iter().map(|entry| (entry, Some(context.now()))));
    config_map::change(context, cluster, &withdrawals(&cluster.name), &changes).await
}

/// Whether an entry is to be withdrawn. Ask before reading it, because the withdrawal precedes its removal from here.
pub(super) async fn is_pending<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    entry: &str,
) -> kube::Result<bool> {
    Ok(config_map::read(context, cluster, &withdrawals(&cluster.name)).await?.contains_key(entry))
}

/// Withdraws the pending entries. That needs no key, so it also works after `secretBackupKey` was removed.
pub(super) async fn carry_out<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    client: &Client<E>,
) -> anyhow::Result<()> {
    let name = withdrawals(&cluster.name);
    for entry in config_map::read(context, cluster, &name).await?.into_keys() {
        let deletion = Box::pin(client.write_backup_secret(&entry, None));
        let deleted = env::timeout(&context.env, REQUEST_TIMEOUT, deletion).await;
        // A later resource of that name may have saved its own credentials there, and must save them again.
        context.secret_entries.forget_entry(cluster, &entry);

        let failed = || format!("failed to withdraw secrets/{entry} of a deleted user from the bucket");
        deleted.with_context(failed)?.with_context(failed)?;
        config_map::change(context, cluster, &name, &[(entry, None)]).await?;
    }
    Ok(())
}
