//! The restore of one topic from its cluster's backup, and its rules.

use model::is_internal_topic;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::recovery_point::{PointChoice, has_name_characters};
use crate::rule::{Rule, validations};

/// What a topic is restored from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(RULES, &[])))]
pub struct TopicRestore {
    /// Name of the topic in the backup. Defaults to the name of this resource's topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 249))]
    pub topic: Option<String>,
    /// ID of the topic in the backup, which tells a recreated topic from its predecessor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40))]
    pub topic_id: Option<String>,
    /// The recovery point at which the restore ends: a name or a pin from `ottla backups list`, or a time in UTC for the
    /// newest point before it. Defaults to the newest point that has the topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 67))]
    pub point: Option<String>,
    /// Ends the restore at a time in UTC such as `2027-01-31T12:00:00Z`, which may lie between two recovery points. It
    /// excludes `point`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40))]
    pub until: Option<String>,
    /// The consumer groups that get their offsets in the topic back. They must have no members.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 255)), extend("x-kubernetes-list-type" = "set"))]
    pub groups: Vec<String>,
    /// Confirms a restore that stalls with the reason `RecoveryPointSuperseded`: the ID of the newer topic in the backup,
    /// whose records are left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40))]
    pub supersedes: Option<String>,
}

impl PointChoice for TopicRestore {
    fn named_point(&self) -> Option<&str> {
        self.point.as_deref()
    }

    fn until(&self) -> Option<&str> {
        self.until.as_deref()
    }
}

const NOT_A_TOPIC_ID: &str =
    "use a topic ID of 22 characters, as 'ottla backups list --topic NAME' prints it";

pub(super) const RULES: &[Rule<TopicRestore>] = &[
    TopicRestore::POINT_FORMAT,
    TopicRestore::UNTIL_FORMAT,
    TopicRestore::POINT_OR_UNTIL,
    Rule {
        field: "topic",
        message: "use one exact topic name, with letters, digits, '.', '_' and '-'",
        cel: "!has(self.topic) || self.topic.matches('^[A-Za-z0-9._-]*$')",
        holds: |restore| restore.topic.as_deref().is_none_or(has_name_characters),
    },
    Rule {
        field: "topic",
        message: "an internal topic of Kafka is restored only with its whole cluster: for group offsets, use groups",
        cel: "!has(self.topic) || !(self.topic in ['__consumer_offsets', '__transaction_state', '__share_group_state'])",
        holds: |restore| !restore.topic.as_deref().is_some_and(is_internal_topic),
    },
    Rule {
        field: "topicId",
        message: NOT_A_TOPIC_ID,
        cel: "!has(self.topicId) || self.topicId.matches('^[A-Za-z0-9_-]{22}$')",
        holds: |restore| restore.topic_id.as_deref().is_none_or(is_topic_id),
    },
    Rule {
        field: "supersedes",
        message: NOT_A_TOPIC_ID,
        cel: "!has(self.supersedes) || self.supersedes.matches('^[A-Za-z0-9_-]{22}$')",
        holds: |restore| restore.supersedes.as_deref().is_none_or(is_topic_id),
    },
];

pub(super) fn is_topic_id(text: &str) -> bool {
    text.len() == 22 && has_name_characters(text) && !text.contains('.')
}
