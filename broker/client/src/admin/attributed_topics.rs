//! Creates topics [on behalf of](Client::on_behalf_of) different subjects.
//!
//! A few topics get a request each. Many share requests, because each request waits for its own commit in the metadata
//! log. A request's client id lists the subjects of exactly its topics, and is short enough for the audit log to keep.

use std::collections::BTreeMap;

use env::Env;

use super::CreateTopic;
use crate::{Client, ClientError};

/// Up to this many topics get a request each.
const SEPARATE_MAX: usize = 16;
/// The audit log keeps 1,024 bytes of a client id, which begins with the program's name.
const SUBJECTS_BYTES_MAX: usize = 950;
/// The controller refuses a request that causes more metadata records than this, as Kafka's does.
const RECORDS_MAX: usize = 10_000;

/// A topic to create, and for whom.
#[derive(Clone, Debug)]
pub struct AttributedTopic {
    /// What the client id names.
    pub subject: String,
    /// The topic.
    pub topic: CreateTopic,
}

impl<E: Env> Client<E> {
    /// Returns the failures by topic. After a timeout, the remaining topics fail with its error.
    /// `default_partition_count` is the cluster's `num.partitions`.
    pub async fn create_attributed_topics(
        &self,
        topics: &[AttributedTopic],
        default_partition_count: i32,
    ) -> BTreeMap<String, ClientError> {
        let mut failures: BTreeMap<String, ClientError> = BTreeMap::new();
        for batch in batches(topics, default_partition_count) {
            let creations: Vec<CreateTopic> = batch.iter().map(|entry| entry.topic.clone()).collect();
            if let Some(timeout) = failures.values().find(|error| error.is_timeout()).cloned() {
                failures.extend(creations.into_iter().map(|topic| (topic.name, timeout.clone())));
                continue;
            }

            let subjects: Vec<&str> = batch.iter().map(|entry| entry.subject.as_str()).collect();
            let client = self.on_behalf_of(&subjects.join(" "));
            let outcomes = client.create_topics(&creations, /* validate_only */ false).await;
            failures.extend(outcomes.into_iter().filter_map(|(name, outcome)| Some((name, outcome.err()?))));
        }
        failures
    }
}

/// A topic that is too large for any request gets its own, so that only it is refused.
fn batches(topics: &[AttributedTopic], default_partition_count: i32) -> Vec<&[AttributedTopic]> {
    if topics.len() <= SEPARATE_MAX {
        return topics.chunks(1).collect();
    }

    let mut batches = Vec::new();
    let mut rest = topics;
    while !rest.is_empty() {
        let mut bytes = 0;
        let mut records = 0;
        let fitting = rest.iter().take_while(|AttributedTopic { subject, topic }| {
            let partitions = topic.partition_count.unwrap_or(default_partition_count);
            bytes += 1 + subject.len();
            records += 1 + usize::try_from(partitions).unwrap_or_default() + topic.configs.len();
            bytes <= SUBJECTS_BYTES_MAX && records <= RECORDS_MAX
        });

        let (batch, later) = rest.split_at(fitting.count().max(1));
        batches.push(batch);
        rest = later;
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sizes(topic_count: usize, partition_count: i32) -> Vec<usize> {
        let topic = AttributedTopic { subject: "s".repeat(37), topic: CreateTopic::default() };
        batches(&vec![topic; topic_count], partition_count).into_iter().map(<[_]>::len).collect()
    }

    #[test]
    fn only_many_topics_share_requests() {
        assert_eq!(sizes(16, 1), [1; 16]);
        assert_eq!(sizes(60, 1), [25, 25, 10]);
    }

    #[test]
    fn requests_stay_within_the_controllers_limit() {
        assert_eq!(sizes(25, 999), [10, 10, 5]);
        assert_eq!(sizes(20, 20_000), [1; 20]);
    }
}
