//! Lists of partitions in messages.

use std::collections::{BTreeMap, BTreeSet};

use model::TopicPartition;

/// Formats partitions with one entry per topic, such as `orders-0,3,4`. Long lists are truncated.
pub fn summarize_partitions<'a>(partitions: impl IntoIterator<Item = &'a TopicPartition>) -> Vec<String> {
    const COUNT_MAX: usize = 10;
    let mut topics: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
    for partition in partitions {
        topics.entry(&partition.topic).or_default().insert(partition.partition.0);
    }

    let beyond = |count: usize| count.checked_sub(COUNT_MAX).filter(|more| *more > 0);
    let names = topics.iter().take(COUNT_MAX).map(|(topic, indexes)| {
        let first: Vec<String> = indexes.iter().take(COUNT_MAX).map(ToString::to_string).collect();
        let more = beyond(indexes.len()).map(|more| format!(" and {more} more"));
        format!("{topic}-{}{}", first.join(","), more.unwrap_or_default())
    });
    names.chain(beyond(topics.len()).map(|more| format!("partitions of {more} more topic(s)"))).collect()
}
