//! The zones in which topics want their leaders.

use client::Client;
use env::machine::Machine;
use model::TopicPartition;
use plan::cluster::balance::LeaderZones;

use crate::terminal::failure::note;

/// The leader zones of these partitions' topics. A user who may not describe configs gets none, with a warning.
pub async fn read(
    client: &Client<Machine>,
    partitions: impl Iterator<Item = &TopicPartition>,
) -> LeaderZones {
    let racks = client.metadata().brokers.iter().map(|(id, broker)| (*id, broker.rack.clone())).collect();
    let topics = partitions.map(|partition| partition.topic.as_str());

    gate::leader_zones(client, &racks, topics).await.unwrap_or_else(|error| {
        note(&format!(
            "warning: ignoring ottla.leader.zone, because the topics' configs cannot be read: {error}"
        ));
        LeaderZones::new()
    })
}
