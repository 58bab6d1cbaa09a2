//! Which of MirrorMaker 2's topics are protected as the state of a link.

use api::kafka_mirror_link::Side;
use api::mirror_worker::HEARTBEATS_TOPIC;

use super::ManagedLink;
use crate::rules::grants::{Grants, has_prefix};
use crate::rules::state_topics::{StateTopic, StateTopics, names};

impl StateTopics {
    /// Adds MirrorMaker 2's topics of a link that has the cluster as this side.
    pub fn add_link(&mut self, link: &ManagedLink, side: Side, grants: &Grants) {
        let Ok(grant) = link.grant(side, grants) else { return };

        for name in link.mirror_maker2_topics(side) {
            let is_granted = grant.is_none_or(|grant| has_prefix(&name, &grant.prefixes));
            if !is_granted || name.ends_with(HEARTBEATS_TOPIC) {
                continue;
            }
            self.add(
                name,
                StateTopic {
                    owner: format!("KafkaMirrorLink '{}'", link.name),
                    namespace: Some(link.namespace.clone()),
                    contents: names::MIRROR_MAKER,
                    has_reserved_name: false,
                    has_one_partition: false,
                },
            );
        }
    }
}
