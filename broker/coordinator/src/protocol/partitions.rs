//! Sets of partitions, by topic id.

use std::collections::BTreeSet;

use model::Uuid;

/// A topic id and a partition index.
pub(crate) type Partition = (Uuid, i32);
pub(crate) type Partitions = BTreeSet<Partition>;

/// Groups sorted partitions by topic.
pub(crate) fn by_topic<'a>(partitions: impl IntoIterator<Item = &'a Partition>) -> Vec<(Uuid, Vec<i32>)> {
    let mut topics: Vec<(Uuid, Vec<i32>)> = Vec::new();
    for (topic_id, index) in partitions {
        match topics.last_mut() {
            Some((last, indexes)) if last == topic_id => indexes.push(*index),
            _ => topics.push((*topic_id, vec![*index])),
        }
    }
    topics
}

/// The partitions of one topic.
pub(crate) fn for_topic(topic_id: Uuid, indexes: &[i32]) -> impl Iterator<Item = Partition> {
    indexes.iter().map(move |index| (topic_id, *index))
}
