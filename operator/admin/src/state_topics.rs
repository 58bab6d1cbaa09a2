//! The topics that hold the state of the cluster or of a well-known application.

use api::mirror_worker::{ORIGINS_PREFIX, STATE_PREFIX};

/// What the records of a topic are, if they are state that nothing recreates.
pub fn contents(topic: &str) -> Option<&'static str> {
    let is_mirror_maker =
        topic.ends_with(".checkpoints.internal") || topic.starts_with("mm2-") && topic.ends_with(".internal");
    Some(match topic {
        "__consumer_offsets" => {
            "all groups and their committed offsets, without which consumers skip or repeat records"
        }
        "__transaction_state" => {
            "the state of all transactions, without which open ones hang and block read_committed consumers"
        }
        "__share_group_state" => "the positions of all share groups",
        "_schemas" => "the schemas of a schema registry, without which records cannot be decoded",
        "connect-configs" | "connect-offsets" => "the connectors or the source offsets of Kafka Connect",
        _ if topic.starts_with(STATE_PREFIX) => "the progress of a mirror link",
        _ if topic.starts_with(ORIGINS_PREFIX) => {
            "the origins of a mirror link's copies, which keep links from copying in a loop"
        }
        _ if is_mirror_maker => "the progress or the offset translations of MirrorMaker 2 or a mirror link",
        _ => return None,
    })
}
