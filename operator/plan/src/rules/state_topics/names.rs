//! Recognizes the topics with state by their names.

use api::mirror_worker::{ORIGINS_PREFIX, SCHEMAS_TOPIC, STATE_PREFIX};

pub(super) const SCHEMAS: &str = "the registered schemas, without which records cannot be decoded";
pub(crate) const MIRROR_MAKER: &str =
    "the progress or the offset translations of MirrorMaker 2 or a mirror link";
pub(crate) const CONNECTORS: &str = "the connectors of Kafka Connect";
const SOURCE_OFFSETS: &str =
    "the source offsets of Kafka Connect, without which connectors skip or repeat records";
const CONNECTOR_STATES: &str = "the states of Kafka Connect's connectors and tasks";

/// The contents of a `KafkaConnect`'s storage topics, in their order.
pub(crate) const CONNECT: [&str; 3] = [CONNECTORS, SOURCE_OFFSETS, CONNECTOR_STATES];

const SEPARATORS: [char; 3] = ['.', '-', '_'];

/// What the records of a topic are, if its name says that they are state.
pub fn contents(topic: &str) -> Option<&'static str> {
    if topic.ends_with(".checkpoints.internal") || topic.starts_with("mm2-") && topic.ends_with(".internal") {
        return Some(MIRROR_MAKER);
    }

    reserved_contents(topic).or_else(|| connect_contents(topic))
}

/// The same for the names that brokers, schema registries and links have chosen, and which no spec may reuse.
pub fn reserved_contents(topic: &str) -> Option<&'static str> {
    if let Some((_, contents)) = link_and_contents(topic) {
        return Some(contents);
    }

    match topic {
        "__consumer_offsets" => {
            Some("all groups and their committed offsets, without which consumers skip or repeat records")
        }
        "__transaction_state" => Some(
            "the state of all transactions, without which open ones hang and block read_committed consumers",
        ),
        "__share_group_state" => Some("the positions of all share groups"),
        SCHEMAS_TOPIC => Some(SCHEMAS),
        _ => None,
    }
}

/// What a compacted topic holds if it is Kafka Connect's, as the end of its name suggests. This is enough for a warning,
/// but not for a refusal.
pub fn likely_contents(topic: &str) -> Option<&'static str> {
    let (_, suffix) = topic.rsplit_once(SEPARATORS)?;
    match suffix {
        "config" | "configs" => Some(CONNECTORS),
        "offset" | "offsets" => Some(SOURCE_OFFSETS),
        "status" | "statuses" => Some(CONNECTOR_STATES),
        _ => None,
    }
}

/// The id of the link that owns a topic, and what the topic holds.
pub(super) fn link_and_contents(topic: &str) -> Option<(&str, &'static str)> {
    if let Some(link) = topic.strip_prefix(STATE_PREFIX) {
        return Some((link, "the progress of a mirror link"));
    }

    let link = topic.strip_prefix(ORIGINS_PREFIX)?;
    Some((link, "the origins of a mirror link's copies, which keep links from copying in a loop"))
}

/// Recognizes the names that a `KafkaConnect` derives, and those in the manuals of Kafka and Strimzi.
fn connect_contents(topic: &str) -> Option<&'static str> {
    let (group, _) = topic.rsplit_once(SEPARATORS)?;

    let is_derived = group.starts_with("connect.") && group.split('.').count() >= 3;
    let is_strimzis = group.ends_with("connect-cluster") || group == "mirrormaker2-cluster";
    if is_derived || is_strimzis || group == "connect" { likely_contents(topic) } else { None }
}
