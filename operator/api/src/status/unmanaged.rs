//! What a cluster's Kafka has, and no resource declares.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What is in Kafka and not in any resource, as of the last minute in which the brokers responded. A field is absent until it
/// has been checked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct UnmanagedStatus {
    /// The topics without a `KafkaTopic`, except internal ones and the read-only copies of links.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topics: Option<NamedCount>,
    /// Those of `topics` whose `KafkaTopic` was deleted. A resource in the same namespace takes such a topic back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retained_topics: Option<RetainedTopics>,
    /// The users with a password or an ACL, and without a `KafkaUser`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users: Option<NamedCount>,
    /// The ACLs of principals for which no `KafkaUser` has `spec.authorization`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acls: Option<NamedCount>,
    /// The users with a password or an ALLOW that is suspended, because no resource claims it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suspended_users: Option<NamedCount>,
    /// Those of `users` that a `KafkaUser` has owned, and that have kept their access without having been released.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unclaimed_users: Option<NamedCount>,
}

/// How many there are of something, and the first of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NamedCount {
    /// How many there are.
    pub count: u32,
    /// The first 50, each shortened to 300 bytes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
}

/// The topics that have outlived their `KafkaTopic`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RetainedTopics {
    /// How many there are.
    pub count: u32,
    /// The 50 largest.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub largest: Vec<RetainedTopic>,
}

/// A topic that has outlived its `KafkaTopic`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RetainedTopic {
    /// Name of the topic in Kafka.
    pub name: String,
    /// Name of the deleted `KafkaTopic`, after its namespace and a slash if that is not the cluster's.
    pub resource: String,
    /// The size of all its replicas on the brokers' volumes. Absent if a broker did not report its part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<i64>,
}

impl RetainedTopics {
    /// Counts all of `topics`, and keeps the largest.
    pub fn new(mut topics: Vec<RetainedTopic>) -> Self {
        let count = u32::try_from(topics.len()).unwrap_or(u32::MAX);
        topics.sort_by_key(|topic| std::cmp::Reverse(topic.size_bytes));
        topics.truncate(NamedCount::NAME_COUNT_MAX);
        Self { count, largest: topics }
    }
}

impl NamedCount {
    const NAME_COUNT_MAX: usize = 50;
    const NAME_BYTES_MAX: usize = 300;

    /// Counts all of `names`, and keeps the first.
    pub fn of(names: impl IntoIterator<Item = impl ToString>) -> Self {
        let mut counted = Self::default();
        for name in names {
            counted.count += 1;
            if counted.names.len() < Self::NAME_COUNT_MAX {
                let mut name = name.to_string();
                name.truncate(name.floor_char_boundary(Self::NAME_BYTES_MAX));
                counted.names.push(name);
            }
        }
        counted
    }
}

impl UnmanagedStatus {
    /// These figures, with those of `older` for what has not been checked since.
    #[must_use]
    pub fn or(self, older: Self) -> Self {
        Self {
            topics: self.topics.or(older.topics),
            retained_topics: self.retained_topics.or(older.retained_topics),
            users: self.users.or(older.users),
            acls: self.acls.or(older.acls),
            suspended_users: self.suspended_users.or(older.suspended_users),
            unclaimed_users: self.unclaimed_users.or(older.unclaimed_users),
        }
    }
}
