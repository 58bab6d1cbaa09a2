//! Describes and updates Kafka's feature levels.

use std::collections::BTreeMap;

use api::FeatureStatus;
use client::{Client, ClientError, Feature, UpgradeType};
use env::Env;
use plan::Reason;
use plan::cluster::{Concern, Facts, FeatureChange, Problem};

/// The feature levels; `None` if the request fails.
pub(super) async fn describe<E: Env>(client: &Client<E>) -> Option<BTreeMap<String, FeatureStatus>> {
    let status =
        |feature: Feature| FeatureStatus { level: feature.finalized, supported: feature.supported_max };
    let features = client.describe_features().await.ok()?;
    Some(features.into_iter().map(|(name, feature)| (name, status(feature))).collect())
}

/// The ids of the groups of these types, by type.
pub(super) async fn strandable_groups<E: Env>(
    client: &Client<E>,
    types: &[String],
) -> Result<BTreeMap<String, Vec<String>>, ClientError> {
    let mut ids: BTreeMap<String, Vec<String>> = BTreeMap::new();
    // 0.2.0 gives this state to the groups that it does not serve. They must not hold up its upgrade.
    for group in client.list_groups(&[], types).await?.into_iter().filter(|group| group.state != "Unknown") {
        ids.entry(group.kind.to_ascii_lowercase()).or_default().push(group.id);
    }
    Ok(ids)
}

/// Makes all changes or none, since one feature may need a level of another.
pub(super) async fn change<E: Env>(
    client: &Client<E>,
    facts: &mut Facts,
    changes: &[FeatureChange],
) -> Result<(), Problem> {
    let levels = changes.iter().map(|FeatureChange { name, from, to }| {
        let direction = if to > from { UpgradeType::Upgrade } else { UpgradeType::SafeDowngrade };
        (name.clone(), (*to, direction))
    });
    client
        .update_features(&levels.collect())
        .await
        .map_err(|error| problem(error).concerning(Concern::Features))?;

    for change in changes {
        tracing::info!(cluster = facts.cluster.metadata.name, "{change}");
        if let Some(feature) = facts.features.as_mut().and_then(|features| features.get_mut(&change.name)) {
            feature.level = change.to;
        }
    }
    Ok(())
}

fn problem(error: ClientError) -> Problem {
    match error {
        ClientError::Broker(response) => {
            let message = response.message.unwrap_or_else(|| response.code.to_string());
            Problem::stalled(
                Reason::FeatureRefused,
                format!("spec.features: {message}; see status.features for the current and supported levels"),
            )
        }
        error => Problem::transient(Reason::BrokerUnreachable, format!("spec.features: {error}")),
    }
}
