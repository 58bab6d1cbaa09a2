//! Sets the feature levels of `spec.features`. Features that it does not list keep their levels.

use std::collections::BTreeMap;

use client::{Client, ClientError, UpgradeType};
use env::machine::Machine;
use plan::cluster::FeatureChange;

use crate::UpError;
use crate::resources::Resources;

/// Makes all changes or none, since one feature may need a level of another. The start fails if they are rejected,
/// where the operator would stall the cluster.
pub(crate) async fn reconcile(
    client: &Client<Machine>,
    resources: &Resources,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let desired = &resources.cluster.spec.features;
    if desired.is_empty() {
        return Ok(());
    }

    let current = client.describe_features().await?;
    let changes = desired.iter().map(|(name, level)| FeatureChange {
        name: name.clone(),
        from: current.get(name).map_or(0, |feature| feature.finalized),
        to: (*level).into(),
    });

    let changes: Vec<_> = changes.filter(FeatureChange::is_needed).collect();
    if changes.is_empty() {
        return Ok(());
    }

    let levels = changes.iter().map(|FeatureChange { name, from, to }| {
        let direction = if to > from { UpgradeType::Upgrade } else { UpgradeType::SafeDowngrade };
        (name.clone(), (*to, direction))
    });
    let levels: BTreeMap<_, _> = levels.collect();

    match client.update_features(&levels).await {
        Ok(()) => changes.iter().for_each(|change| note(change.to_string())),
        Err(ClientError::Broker(response)) => {
            let message = response.message.unwrap_or_else(|| response.code.to_string());
            return Err(resources.place.error_at("spec.features", message).into());
        }
        Err(error) => return Err(error.into()),
    }
    Ok(())
}
