//! The preferred leaders of a topic with `ottla.leader.zone`.
//!
//! The zone changes no assignment. It only ranks the replicas, so it also holds after any tool has reassigned them.

use image::{ConfigResource, MetadataImage};
use model::NodeId;
use model::zones::LEADER_ZONE_KEY;

/// The zone in which a topic's leaders should be, if it has one.
#[derive(Clone, Copy, Debug)]
pub struct LeaderZone<'a> {
    image: &'a MetadataImage,
    name: Option<&'a str>,
}

impl<'a> LeaderZone<'a> {
    /// The zone of an existing topic.
    pub fn for_topic(image: &'a MetadataImage, topic: &str) -> Self {
        let configs = image.configs.get(&ConfigResource::topic(topic));
        Self::new(image, configs.and_then(|configs| configs.get(LEADER_ZONE_KEY)).map(String::as_str))
    }

    pub(crate) fn new(image: &'a MetadataImage, config: Option<&'a str>) -> Self {
        Self { image, name: config.map(str::trim).filter(|name| !name.is_empty()) }
    }

    /// The zone's name, if no registered broker has it as its rack.
    pub fn unknown_name(&self) -> Option<&'a str> {
        self.name.filter(|_| !self.image.cluster.brokers.keys().any(|id| self.contains(*id)))
    }

    /// The first replica in the zone, or else the first replica.
    pub fn preferred_leader(&self, replicas: &[NodeId]) -> Option<NodeId> {
        replicas.iter().find(|id| self.contains(**id)).or(replicas.first()).copied()
    }

    /// The replicas in the order in which they are elected.
    pub(crate) fn rank(&self, replicas: &[NodeId]) -> Vec<NodeId> {
        let mut ranked = replicas.to_vec();
        ranked.sort_by_key(|id| !self.contains(*id));
        ranked
    }

    pub(crate) fn contains(&self, broker: NodeId) -> bool {
        let rack = || self.image.cluster.brokers.get(&broker)?.rack.as_deref();
        self.name.is_some() && self.name == rack()
    }
}
