//! Who manages a topic, and whether the console may change it.

use std::collections::BTreeMap;

use client::{ConfigResource, ConfigSource};

use super::copies;
use crate::call::Call;
use crate::error::{Kind, Result, only};
use crate::resources::Owner;
use crate::snapshot::Snapshot;

/// The operator sets this on every broker that it runs.
const OPERATOR_KEY: &str = "ottla.peer.domain";

pub struct TopicOwners {
    owners: BTreeMap<String, Owner>,
    /// Why some may be missing.
    pub failure: Option<String>,
}

impl TopicOwners {
    pub async fn read(call: &Call<'_>, snapshot: &Snapshot, is_for_change: bool) -> Self {
        let declared = match call.resources() {
            Some((resources, cluster)) => resources.topic_owners(cluster, is_for_change).await,
            None => Ok(BTreeMap::new()),
        };
        let copies = copies::read(call, snapshot, is_for_change).await;
        let failure = declared.as_ref().err().cloned().or(copies.failure);
        let mut owners = declared.unwrap_or_default();
        owners.extend(copies.links.into_iter().map(|(topic, link)| (topic, Owner::link(&link))));
        Self { owners, failure }
    }

    pub fn owner(&self, topic: &str) -> Option<&Owner> {
        self.owners.get(topic)
    }
}

/// Refuses a topic whose records are the state of the cluster or of a well-known application.
pub async fn require_not_internal(call: &Call<'_>, topic: &str) -> Result<()> {
    let refusal = |contents: &str| {
        Kind::Refused.error(format!("The console does not change topic {topic}: it holds {contents}."))
    };
    if let Some(contents) = admin::state_topics::contents(topic) {
        return Err(refusal(contents));
    }

    let Some((resources, cluster)) = call.resources() else { return Ok(()) };
    match resources.state_owner(cluster, topic).await {
        Ok(Some(Owner { kind, name, .. })) => Err(refusal(&format!("the state of {kind} {name}"))),
        // A user who may not list that kind can still change the topics whose names are not like Connect's.
        Err(failure) if admin::state_topics::likely_contents(topic).is_some() => {
            let message = format!(
                "A KafkaConnect may own topic {topic}, but the console {failure}. Nothing was changed."
            );
            Err(Kind::Unavailable.error(message))
        }
        Ok(None) | Err(_) => Ok(()),
    }
}

/// Refuses a topic that a resource owns, or that one may own for all the console knows.
pub async fn require_unowned(call: &Call<'_>, topic: &str) -> Result<()> {
    require_not_internal(call, topic).await?;
    call.session.snapshots.forget();
    let snapshot = call.snapshot().await?;
    let owners = TopicOwners::read(call, &snapshot, /* is_for_change */ true).await;
    if let Some(Owner { kind, name, .. }) = owners.owner(topic) {
        return Err(
            Kind::Conflict.error(format!("{kind} {name} owns topic {topic}. Change that resource instead."))
        );
    }

    if let Some(failure) = owners.failure {
        let message =
            format!("A resource may own topic {topic}, but the console {failure}. Nothing was changed.");
        return Err(Kind::Unavailable.error(message));
    }

    if call.resources().is_none() && is_run_by_operator(call, &snapshot).await {
        return Err(Kind::Conflict.error(format!(
            "The operator runs this cluster, so a KafkaTopic may own topic {topic}. Name the KafkaCluster, as in \
             `ottla console CLUSTER --namespace NAMESPACE`, so that the console can check."
        )));
    }
    Ok(())
}

async fn is_run_by_operator(call: &Call<'_>, snapshot: &Snapshot) -> bool {
    let Some(broker) = snapshot.metadata.brokers.keys().next() else { return false };
    let resources = [ConfigResource::broker(Some(*broker))];
    let keys = [OPERATOR_KEY.to_owned()];
    let entries =
        only(call.client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await)
            .unwrap_or_default();
    // Its value is hidden.
    entries.iter().any(|entry| entry.name == OPERATOR_KEY && entry.source == ConfigSource::StaticBroker)
}
