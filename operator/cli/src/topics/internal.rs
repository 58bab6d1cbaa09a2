//! The warning before a topic that holds the state of the cluster or of a well-known application loses it.

use admin::state_topics::contents;

use crate::confirm::is_declined;
use crate::failure::note;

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
