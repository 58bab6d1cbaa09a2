//! The cluster-wide defaults that a restore has brought back. They override the manifest, as they may have in the
//! original, until the manifest's value is edited.

use std::collections::BTreeMap;

use client::{AlterConfig, AlterConfigOp, Client, ConfigResource};
use env::machine::Machine;
use plan::rules::recovery::overriding_key;

use super::Restored;
use crate::UpError;
use crate::data_dir::DataDir;
use crate::resources::Resources;

/// A cluster with eligible leader replicas refuses to remove this default (KIP-966), so it is set instead.
const MIN_ISR: &str = "min.insync.replicas";

/// Applies the keys of `spec.config` that were edited since the last start, and notes the others that have no effect.
pub(super) async fn reconcile(
    client: &Client<Machine>,
    resources: &Resources,
    data_dir: &mut DataDir,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let Some(mut restored) = data_dir.state.restore.clone() else { return Ok(()) };
    let config = resources.cluster.spec.config.iter().map(|(key, value)| (key.clone(), value.to_string()));
    let config = BTreeMap::from_iter(config);
    let defaults = describe(client).await?;

    for (key, value) in &config {
        let name = overriding_key(key);
        let Some(live) = defaults.get(name) else { continue };

        if is_edited(&restored, key, value) {
            replace(client, name, value).await?;
        } else if config.get(name) != Some(live) {
            let message =
                format!("the restored cluster has {name}={live}, which applies until you edit this value");
            note(format!("warning: {}", resources.place.error_at(&format!("spec.config.{key}"), message)));
        }
    }

    restored.config = Some(config);
    data_dir.record_restore(restored)
}

/// Whether a key of `spec.config` has got this value since the last start.
pub(super) fn is_edited(restored: &Restored, key: &str, value: &str) -> bool {
    match &restored.config {
        Some(last) => last.get(key).is_none_or(|last| last != value),
        // 0.3.0 has recorded no values, and applied these keys at every start.
        None => restored.is_applied && (key.starts_with("log.retention.") || key == "log.cleanup.policy"),
    }
}

async fn describe(client: &Client<Machine>) -> Result<BTreeMap<String, String>, UpError> {
    let mut defaults = BTreeMap::new();
    for (_, entries) in
        client.describe_configs(&[ConfigResource::broker(None)], None, /* with_documentation */ false).await
    {
        defaults.extend(entries?.into_iter().filter_map(|entry| Some((entry.name, entry.value?))));
    }
    Ok(defaults)
}

/// Lets the manifest's value take effect.
async fn replace(client: &Client<Machine>, name: &str, value: &str) -> Result<(), UpError> {
    let name = name.to_owned();
    let change = if name == MIN_ISR {
        AlterConfig { name, op: AlterConfigOp::Set, value: Some(value.to_owned()) }
    } else {
        AlterConfig { name, op: AlterConfigOp::Delete, value: None }
    };

    let changes = [(ConfigResource::broker(None), vec![change])].into();
    for (_, outcome) in client.incremental_alter_configs(&changes, /* validate_only */ false).await {
        outcome?;
    }
    Ok(())
}
