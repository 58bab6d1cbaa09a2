//! The restore of a new cluster from another cluster's backup, and its rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::KafkaClusterSpec;
use crate::Violation;
use crate::rule::{Rule, check, validations};

/// What a new cluster restores from the backup in its bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(RESTORE, &[])))]
pub struct Restore {
    /// The recovery point: `latest`, a name from `ottla backups list`, `pin:NAME`, or a time in UTC such as
    /// `2027-01-31T12:00:00Z` for the newest point before it. Defaults to `latest`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 67))]
    pub point: Option<String>,
    /// If true, the restore ends exactly at the recovery point, so that later tombstones stay out. If false, it includes
    /// the intact records that were uploaded later.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exact: bool,
    /// If true, this cluster becomes the bucket's owner, and the original can no longer write to it. If false, the
    /// restore is a drill, which only reads the bucket. Setting it later triggers a rolling restart.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub take_over: bool,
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
        self.point.as_deref().unwrap_or("latest")
    }

    /// Whether it needs brokers with immutable recovery points.
    pub fn is_exact_or_pinned(&self) -> bool {
        self.exact || is_pin(self.point())
    }
}

impl KafkaClusterSpec {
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
    Rule {
        field: "point",
        message: "use latest, a name from 'ottla backups list', pin:NAME, or a time in UTC such as 2027-01-31T12:00:00Z",
        cel: "!has(self.point) || self.point.matches('^(latest|pin:[A-Za-z0-9._-]{1,63}|[0-9]{8}T[0-9]{6}Z-[0-9a-f]{12}|\
              [0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]Z)$')",
        holds: |it| is_point(it.point()),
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
    names.iter().flat_map(|name| name.chars()).all(is_name_character)
}

fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || "._-".contains(character)
}

fn is_pin(text: &str) -> bool {
    let Some(name) = text.strip_prefix("pin:") else { return false };
    (1..=63).contains(&name.len()) && name.chars().all(is_name_character)
}

fn is_point(text: &str) -> bool {
    let has_shape = |shape: &str| {
        text.len() == shape.len()
            && text.bytes().zip(shape.bytes()).all(|(byte, expected)| match expected {
                b'9' => byte.is_ascii_digit(),
                b'f' => matches!(byte, b'0'..=b'9' | b'a'..=b'f'),
                _ => byte == expected,
            })
    };
    let fields =
        [(5, "01"..="12"), (8, "01"..="31"), (11, "00"..="23"), (14, "00"..="59"), (17, "00"..="59")];
    let is_time = has_shape("9999-99-99T99:99:99Z")
        && fields.iter().all(|(start, range)| range.contains(&&text[*start..start + 2]));
    text == "latest" || is_pin(text) || has_shape("99999999T999999Z-ffffffffffff") || is_time
}
