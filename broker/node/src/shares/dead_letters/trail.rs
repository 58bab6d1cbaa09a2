//! The topics that a dead letter has been in, so that none is written to the same topic twice.
//!
//! Groups may read queues. If their queues lead back to one of those, a record that always fails would circle without end.
//! A group knows only its own queue, so the letter carries its past in a header.

use records::{Header, RecordView};

/// Kafka's header with the topic of a letter's original.
pub(super) const TOPIC_HEADER: &str = "__dlq.errors.topic";
/// Ottla's header with the topics before that one, oldest first. Only the dead letter of a dead letter has it.
const EARLIER_TOPICS_HEADER: &str = "__dlq.errors.earlier.topics";

/// A record that has failed in this many earlier topics stays where it is. That bounds the header, which a client can forge.
const TOPIC_COUNT_MAX: usize = 8;

/// The topics in which a record has failed before it reached the queue that it was read from.
#[derive(Default)]
pub(super) struct Trail<'a>(Vec<&'a str>);

impl<'a> Trail<'a> {
    /// The trail of a record that was read from a queue. It is empty unless the record is a dead letter.
    pub(super) fn from_record(record: RecordView<'a>) -> Self {
        let topics = |name: &str| {
            let value =
                record.headers().find(|(key, _)| *key == name.as_bytes()).and_then(|(_, value)| value);
            str::from_utf8(value.unwrap_or_default()).unwrap_or_default().split(',')
        };
        let all = topics(EARLIER_TOPICS_HEADER).chain(topics(TOPIC_HEADER));
        Self(all.filter(|topic| model::validate_topic_name(topic).is_ok()).take(TOPIC_COUNT_MAX).collect())
    }

    /// Whether the record must not be written to `queue`.
    pub(super) fn excludes(&self, queue: &str) -> bool {
        self.0.contains(&queue) || self.0.len() == TOPIC_COUNT_MAX
    }

    /// The header for the record's next dead letter, if it needs one.
    pub(super) fn header(&self) -> Option<Header> {
        if self.0.is_empty() {
            return None;
        }
        Some(Header { key: EARLIER_TOPICS_HEADER.into(), value: Some(self.0.join(",").into()) })
    }
}
