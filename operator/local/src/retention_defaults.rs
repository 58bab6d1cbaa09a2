//! Keeps a changed `spec.config` from deleting the records of a topic that a policy protects.
//!
//! A broker applies whatever its file says. So if a default could delete records, the brokers start with the previous
//! value, and get the new one as a dynamic change, which the controller checks. The next start moves it into the file.

use std::collections::BTreeMap;

use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource};
use env::machine::Machine;
use plan::rules::retention_defaults::RetentionDefaults;

use crate::UpError;
use crate::data_dir::{DataDir, NodeDir};
use crate::resources::Resources;

/// The values that the files get in place of the manifest's. `node` still has the file of the previous start, if any.
pub(crate) fn held(
    resources: &Resources,
    data_dir: &DataDir,
    node: &NodeDir,
) -> Result<BTreeMap<String, String>, UpError> {
    let is_protected = plan::rules::policies::from_spec(&resources.cluster.spec)
        .is_ok_and(|policies| policies.restricts_deletion());
    if !is_protected {
        return Ok(BTreeMap::new());
    }
    let Some(mut previous) = node.read_properties()? else { return Ok(BTreeMap::new()) };
    previous.extend(data_dir.state.retention_defaults.clone());

    let previous = RetentionDefaults::from_config(&previous);
    let desired = desired(resources);
    Ok(if desired.may_keep_less_than(&previous) {
        previous.differing_from(&desired)
    } else {
        BTreeMap::new()
    })
}

/// Sets the manifest's values that the file of `node` lacks, and removes those of earlier starts. The brokers must have
/// the manifest's policies.
pub(crate) async fn apply(
    client: &Client<Machine>,
    resources: &Resources,
    data_dir: &mut DataDir,
    node: &NodeDir,
) -> Result<(), UpError> {
    let in_file = RetentionDefaults::from_config(&node.read_properties()?.unwrap_or_default());
    let values = desired(resources).differing_from(&in_file);
    if values == data_dir.state.retention_defaults {
        return Ok(());
    }

    let mut changes = Vec::new();
    for name in data_dir.state.retention_defaults.keys().filter(|name| !values.contains_key(*name)) {
        changes.push(AlterConfig { name: name.clone(), op: AlterConfigOp::Delete, value: None });
    }
    for (name, value) in &values {
        changes.push(AlterConfig { name: name.clone(), op: AlterConfigOp::Set, value: Some(value.clone()) });
    }

    let changes = [(ConfigResource::broker(None), changes)].into();
    let outcomes = client.incremental_alter_configs(&changes, /* validate_only */ false).await;
    match outcomes.into_iter().try_for_each(|(_, outcome)| outcome) {
        Ok(()) => data_dir.record_retention_defaults(values),
        Err(ClientError::Broker(response)) => {
            let message = response.message.unwrap_or_else(|| response.code.to_string());
            Err(resources.place.error_at("spec.config", message).into())
        }
        Err(error) => Err(error.into()),
    }
}

fn desired(resources: &Resources) -> RetentionDefaults {
    let config = resources.cluster.spec.config.iter().map(|(key, value)| (key.clone(), value.to_string()));
    RetentionDefaults::from_config(&config.collect())
}
