//! The restore of a new cluster from another cluster's backup, and its rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::KafkaClusterSpec;
use crate::Violation;
use crate::recovery_point::{LATEST, PointChoice, has_name_characters, is_known_to_older_brokers};
use crate::rule::{Rule, check, validations};

/// What a new cluster restores from the backup in its bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(RESTORE, &[])))]
pub struct Restore {
    /// The recovery point: `latest`, a name or a pin from `ottla backups list`, or a time in UTC such as
    /// `2027-01-31T12:00:00Z` for the newest point before it. Defaults to `latest`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 67))]
    pub point: Option<String>,
    /// Ends the restore at a time in UTC such as `2027-01-31T12:00:00Z`, which may lie between two recovery points. It
    /// excludes `point` and `exact`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40))]
    pub until: Option<String>,
    /// If true, the restore ends exactly at the recovery point, so that later tombstones stay out and a consistent point
    /// splits no transaction. If false, it includes the intact records that were uploaded later.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exact: bool,
    /// If true, this cluster becomes the bucket's owner, unless the original still runs. If false, the
    /// restore is a drill, which only reads the bucket. Setting it later triggers a rolling restart.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub take_over: bool,
    /// If true, a new cluster starts empty if the bucket has no backup. Otherwise it restores the backup and takes the
    /// bucket over, unless the bucket's owner still runs. So one manifest serves the first day and a disaster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub if_backup_exists: bool,
    /// The exact names of the topics to restore. If empty, all topics are restored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 200), inner(length(min = 1, max = 249)), extend("x-kubernetes-list-type" = "set"))]
    pub topics: Vec<String>,
    /// The exact names of topics that are not restored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 200), inner(length(min = 1, max = 249)), extend("x-kubernetes-list-type" = "set"))]
    pub exclude_topics: Vec<String>,
}

impl Restore {
    /// `point`, or its default.
    pub fn point(&self) -> &str {
        self.point.as_deref().unwrap_or(LATEST)
    }

    /// Whether a cluster that it creates becomes the bucket's owner.
    pub fn takes_over(&self) -> bool {
        self.take_over || self.if_backup_exists
    }

    /// Whether it needs brokers with immutable recovery points, which came with 0.4.0.
    pub fn needs_immutable_points(&self) -> bool {
        self.exact
            || self.until.is_some()
            || self.if_backup_exists
            || !is_known_to_older_brokers(self.point())
    }
}

impl PointChoice for Restore {
    fn named_point(&self) -> Option<&str> {
        self.point.as_deref()
    }

    fn until(&self) -> Option<&str> {
        self.until.as_deref()
    }
}

impl KafkaClusterSpec {
    /// `remoteStorage.retentionHoldSeconds`, in milliseconds.
    pub fn retention_hold_ms(&self) -> Option<i64> {
        self.remote_storage.as_ref()?.retention_hold_ms()
    }

    /// Whether `remoteStorage.backup` is set.
    pub fn has_backup(&self) -> bool {
        self.remote_storage.as_ref().is_some_and(|storage| storage.backup)
    }
}

pub(super) const SPEC: &[Rule<KafkaClusterSpec>] = &[Rule {
    field: "restore",
    message: "a restore needs spec.remoteStorage with the bucket and prefix of the original cluster",
    cel: "!has(self.restore) || has(self.remoteStorage)",
    holds: |spec| spec.restore.is_none() || spec.remote_storage.is_some(),
}];

const NOT_TOPIC_NAMES: &str =
    "use exact topic names, with letters, digits, '.', '_' and '-'; patterns are not expanded";

const RESTORE: &[Rule<Restore>] = &[
    Restore::POINT_FORMAT,
    Restore::UNTIL_FORMAT,
    Restore::POINT_OR_UNTIL,
    Rule {
        field: "exact",
        message: "a restore ends at a recovery point or at a time: remove either exact or until",
        cel: "!has(self.until) || !has(self.exact) || !self.exact",
        holds: |it| it.until.is_none() || !it.exact,
    },
    Rule {
        field: "topics",
        message: "ifBackupExists takes the bucket over, which would end the backup of all other topics: remove either field",
        cel: "!has(self.ifBackupExists) || !self.ifBackupExists || !has(self.topics) || size(self.topics) == 0",
        holds: |it| !it.if_backup_exists || it.topics.is_empty(),
    },
    Rule {
        field: "topics",
        message: NOT_TOPIC_NAMES,
        cel: "!has(self.topics) || self.topics.all(name, name.matches('^[A-Za-z0-9._-]*$'))",
        holds: |it| are_topic_names(&it.topics),
    },
    Rule {
        field: "excludeTopics",
        message: NOT_TOPIC_NAMES,
        cel: "!has(self.excludeTopics) || self.excludeTopics.all(name, name.matches('^[A-Za-z0-9._-]*$'))",
        holds: |it| are_topic_names(&it.exclude_topics),
    },
];

/// Adds the violations.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    check(SPEC, "spec", spec, violations);
    if let Some(restore) = &spec.restore {
        check(RESTORE, "spec.restore", restore, violations);
    }
}

fn are_topic_names(names: &[String]) -> bool {
    names.iter().all(|name| has_name_characters(name))
}
