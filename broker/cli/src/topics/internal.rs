//! The topics that hold the state of the cluster or of a well-known application, and the warning before they lose it.

use api::mirror_worker::{ORIGINS_PREFIX, STATE_PREFIX};

use crate::confirm::is_declined;
use crate::failure::note;

/// What the records of a topic are, if they are state that nothing recreates.
fn contents(topic: &str) -> Option<&'static str> {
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

/// Whether deleting the topic or its records needs a warning.
pub(super) fn holds_state(topic: &str) -> bool {
    contents(topic).is_some()
}

/// Warns about those of `topics` that hold state. If there are any, asks `question` on a terminal, and returns whether
/// the user has declined.
pub fn is_deletion_declined<'a>(topics: impl IntoIterator<Item = &'a str>, question: Option<&str>) -> bool {
    let internal: Vec<_> = topics.into_iter().filter_map(|topic| Some((topic, contents(topic)?))).collect();
    for (topic, contents) in &internal {
        note(&format!(
            "warning: topic {topic} is internal: it holds {contents}; a deletion cannot be undone"
        ));
    }
    !internal.is_empty() && question.is_some_and(is_declined)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_topics_with_state_need_a_warning() {
        for topic in [
            "__consumer_offsets",
            "__transaction_state",
            "__ottla-mirror.ns.dr",
            "__ottla-origins.ns.dr",
            "a.checkpoints.internal",
        ] {
            assert!(holds_state(topic), "{topic}");
        }
        for topic in ["orders", "__mine", "orders.internal"] {
            assert!(!holds_state(topic), "{topic}");
        }
    }
}
