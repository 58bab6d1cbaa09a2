//! Preferred leaders: their election after a restart, and the zones that topics want them in.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, ClientError, ConfigResource, ElectionType};
use env::Env;
use model::zones::LEADER_ZONE_KEY;
use model::{ErrorCode, NodeId};

/// Elects the preferred leader of every partition where it is in sync. The other partitions follow with the brokers'
/// automatic leader rebalancing.
pub async fn elect_preferred_leaders<E: Env>(client: &Client<E>) -> Result<(), ClientError> {
    client.elect_leaders(ElectionType::Preferred, None).await.map(drop)
}

/// For each of these topics that has `ottla.leader.zone`, the brokers in that zone. `racks` has the rack of each broker. A
/// cluster without racks costs no request.
pub async fn leader_zones<E: Env>(
    client: &Client<E>,
    racks: &BTreeMap<NodeId, Option<String>>,
    topics: impl Iterator<Item = &str>,
) -> Result<BTreeMap<String, BTreeSet<NodeId>>, ClientError> {
    let mut zones = BTreeMap::new();
    let topics = Vec::from_iter(BTreeSet::from_iter(topics).into_iter().map(ConfigResource::topic));
    if topics.is_empty() || racks.values().all(Option::is_none) {
        return Ok(zones);
    }

    let keys = [LEADER_ZONE_KEY.to_owned()];
    for (topic, entries) in
        client.describe_configs(&topics, Some(&keys), /* with_documentation */ false).await
    {
        let entries = match entries {
            Ok(entries) => entries,
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => continue,
            Err(error) => return Err(error),
        };
        let entry = entries.into_iter().find(|entry| entry.name == LEADER_ZONE_KEY);
        let Some(zone) = entry.and_then(|entry| entry.value).filter(|zone| !zone.trim().is_empty()) else {
            continue;
        };

        let members = racks.iter().filter(|(_, rack)| rack.as_deref() == Some(zone.trim()));
        zones.insert(topic.name, members.map(|(id, _)| *id).collect());
    }
    Ok(zones)
}
