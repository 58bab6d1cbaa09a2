//! The ways in which a change of a topic's configs deletes records.
//!
//! The values are effective ones, so a removed key and a changed default count like any other change.

use super::{CleanupPolicy, Retention, is_shortened};

const CLEANUP_POLICY: &str = "cleanup.policy";

/// One way in which a topic keeps less after a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Loss {
    /// `retention.ms` is lower.
    RetentionTime,
    /// `retention.bytes` is lower.
    RetentionSize,
    /// `delete.retention.ms` is lower.
    TombstoneTime,
    /// `min.compaction.lag.ms` is lower.
    CompactionLag,
    /// `cleanup.policy` gains `compact`.
    CompactionStarts,
    /// `cleanup.policy` gains `delete`, and the retention has a limit.
    RetentionStarts,
    /// Tiered storage is turned off.
    Untiering,
}

/// What a topic loses when its configs change. `old` and `new` return the effective value of a [`Loss::key`], or an empty
/// text if the caller does not have it.
///
/// A limit that is not a number is not compared. An item of `cleanup.policy` that is neither of its two names, such as a
/// variable in a manifest, may stand for either, so every limit counts then.
pub fn losses(old: impl Fn(&str) -> String, new: impl Fn(&str) -> String) -> Vec<Loss> {
    let number = |value: String| value.trim().parse::<i64>().ok();
    let is_lowered = |loss: Loss| match (number(old(loss.key())), number(new(loss.key()))) {
        (Some(old), Some(new)) => is_shortened(old, new),
        _ => false,
    };

    let policy_text = new(CLEANUP_POLICY);
    let policy = CleanupPolicy::parse(&policy_text);
    let is_uncertain = policy_text.split(',').any(|item| !["", "compact", "delete"].contains(&item.trim()));
    let added = policy.added_to(CleanupPolicy::parse(&old(CLEANUP_POLICY)));

    let limits = number(new(Loss::RetentionTime.key())).zip(number(new(Loss::RetentionSize.key())));
    let is_unlimited =
        limits.is_some_and(|(ms, bytes)| Retention::from_configs(policy, ms, bytes).keeps_everything());

    let is_true = |value: String| value.trim().eq_ignore_ascii_case("true");
    let occurs = |loss: &Loss| match loss {
        Loss::RetentionTime | Loss::RetentionSize => (policy.delete || is_uncertain) && is_lowered(*loss),
        Loss::TombstoneTime | Loss::CompactionLag => (policy.compact || is_uncertain) && is_lowered(*loss),
        Loss::CompactionStarts => added.compact,
        Loss::RetentionStarts => added.delete && !is_unlimited,
        Loss::Untiering => is_true(old(loss.key())) && !is_true(new(loss.key())),
    };
    Loss::ALL.into_iter().filter(occurs).collect()
}

impl Loss {
    /// Every loss.
    pub const ALL: [Self; 7] = [
        Self::RetentionTime,
        Self::RetentionSize,
        Self::TombstoneTime,
        Self::CompactionLag,
        Self::CompactionStarts,
        Self::RetentionStarts,
        Self::Untiering,
    ];

    /// The topic config whose change causes it.
    pub fn key(self) -> &'static str {
        match self {
            Self::RetentionTime => "retention.ms",
            Self::RetentionSize => "retention.bytes",
            Self::TombstoneTime => "delete.retention.ms",
            Self::CompactionLag => "min.compaction.lag.ms",
            Self::CompactionStarts | Self::RetentionStarts => CLEANUP_POLICY,
            Self::Untiering => "remote.storage.enable",
        }
    }

    /// What happens to the records, as a clause of a message.
    pub fn effect(self) -> &'static str {
        match self {
            Self::RetentionTime => "older records are deleted",
            Self::RetentionSize => "the oldest records beyond that size are deleted",
            Self::TombstoneTime => "older tombstones are deleted",
            Self::CompactionLag => "overwritten records are deleted sooner",
            Self::CompactionStarts => "all but the last record of each key are deleted",
            Self::RetentionStarts => "retention starts to delete records",
            Self::Untiering => "the records that are only in the bucket are deleted",
        }
    }

    /// Whether it deletes records that the topic's retention and compaction would keep, as DeleteRecords does.
    pub fn is_deletion(self) -> bool {
        self == Self::Untiering
    }
}

#[cfg(test)]
mod tests {
    use super::Loss::*;
    use super::*;

    /// The values of `key=value` pairs. The first pair for a key counts.
    fn values(pairs: &str) -> impl Fn(&str) -> String {
        let pairs =
            format!("{pairs} cleanup.policy=delete retention.ms=9 retention.bytes=-1 delete.retention.ms=9");
        move |key| {
            let mut values = pairs.split(' ').filter_map(|pair| pair.strip_prefix(key)?.strip_prefix('='));
            values.next().unwrap_or_default().to_owned()
        }
    }

    #[test]
    fn a_change_is_a_loss_only_if_the_topic_reads_its_key() {
        let compact = "cleanup.policy=compact";
        for (old, new, expected) in [
            (
                "",
                "retention.ms=8 retention.bytes=8 delete.retention.ms=8",
                &[RetentionTime, RetentionSize][..],
            ),
            ("", "retention.ms=-1", &[]),
            (compact, "cleanup.policy=compact retention.ms=8 delete.retention.ms=8", &[TombstoneTime]),
            (compact, "cleanup.policy=${POLICY} retention.ms=8", &[RetentionTime]),
            ("", compact, &[CompactionStarts]),
            (compact, "", &[RetentionStarts]),
            (compact, "retention.ms=-1", &[]),
            ("remote.storage.enable=True", "", &[Untiering]),
            ("remote.storage.enable=True", "remote.storage.enable=true", &[]),
        ] {
            assert_eq!(losses(values(old), values(new)), expected, "{old} -> {new}");
        }
    }
}
