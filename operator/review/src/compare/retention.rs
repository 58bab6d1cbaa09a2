//! The config changes that delete records, and whether a backup would cover them. All values are effective ones, so a
//! removed key and a cluster's default count like any other change.

use model::retention::{CleanupPolicy, Retention, is_shortened};

use super::{Fleets, Pair};
use crate::brokers::{Brokers, Configs};
use crate::fleet::OwnCluster;
use crate::input::Id;
use crate::report::config_value;
use crate::{Backup, Reason};

/// For how long every recovery point is kept.
pub(super) const DELETE_DELAY: &str = "ottla.remote.delete.delay.ms";

/// A key whose lower value deletes records.
struct Limit {
    key: &'static str,
    /// Whether a topic with this policy reads the key.
    applies: fn(CleanupPolicy) -> bool,
    effect: &'static str,
}

const LIMITS: [Limit; 4] = [
    Limit { key: "retention.ms", applies: |policy| policy.delete, effect: "older records are deleted" },
    Limit {
        key: "retention.bytes",
        applies: |policy| policy.delete,
        effect: "the oldest records beyond that size are deleted",
    },
    Limit {
        key: "delete.retention.ms",
        applies: |policy| policy.compact,
        effect: "older tombstones are deleted",
    },
    Limit {
        key: "min.compaction.lag.ms",
        applies: |policy| policy.compact,
        effect: "overwritten records are deleted sooner",
    },
];

const CLEANUP_POLICY: &str = "cleanup.policy";
const UNCLEAN_ELECTION: &str = "unclean.leader.election.enable";

/// The configs of a topic, and the defaults behind them.
#[derive(Clone, Copy)]
pub(super) struct Effective<'a> {
    pub(super) own: &'a Configs,
    pub(super) brokers: &'a Brokers,
}

/// A config change that loses records.
pub(super) struct Loss {
    pub(super) reason: Reason,
    pub(super) key: &'static str,
    /// Such as `retention.ms 30 d -> 1 h: older records are deleted`.
    pub(super) message: String,
}

pub(super) fn losses(topics: Pair<Effective<'_>>) -> Vec<Loss> {
    let mut losses = Vec::new();
    let mut add = |reason, key, effect: &str| {
        let values = topics.map(|topic| topic.printed(key));
        losses.push(Loss {
            reason,
            key,
            message: format!("{key} {} -> {}: {effect}", values.old, values.new),
        });
    };

    for Limit { key, applies, effect } in LIMITS {
        let limits = topics.and_then(|topic| topic.number(key));
        let may_apply = applies(topics.new.policy()) || topics.new.value(CLEANUP_POLICY).contains("${");
        if may_apply && limits.is_some_and(|limits| is_shortened(limits.old, limits.new)) {
            add(Reason::RetentionShortened, key, effect);
        }
    }

    let added = topics.new.policy().added_to(topics.old.policy());
    if added.compact {
        add(Reason::CleanupPolicyChanged, CLEANUP_POLICY, "all but the last record of each key are deleted");
    }
    if added.delete && !topics.new.retention().is_some_and(Retention::keeps_everything) {
        let effect = format!(
            "retention starts to delete records, with retention.ms {}",
            topics.new.printed("retention.ms")
        );
        add(Reason::CleanupPolicyChanged, CLEANUP_POLICY, &effect);
    }

    if plan::topics::is_tiered(topics.old.own) && !plan::topics::is_tiered(topics.new.own) {
        add(
            Reason::TieringDisabled,
            "remote.storage.enable",
            "the records that are only in the bucket are deleted",
        );
    }

    let is_unclean = topics.map(|topic| topic.value(UNCLEAN_ELECTION).eq_ignore_ascii_case("true"));
    if is_unclean.new && !is_unclean.old {
        add(Reason::DurabilityLowered, UNCLEAN_ELECTION, "an election can lose acknowledged records");
    }
    losses
}

/// The keys whose change can be a loss.
pub(super) fn keys() -> impl Iterator<Item = &'static str> {
    LIMITS.into_iter().map(|limit| limit.key).chain([CLEANUP_POLICY, UNCLEAN_ELECTION])
}

/// Whether a topic, or with `None` the cluster, is in the backup both before and after the change.
pub(super) fn backup(fleets: Fleets<'_>, cluster: Option<Id>, topic: Option<&str>) -> Backup {
    let Some(id) = cluster else { return Backup::Unknown };
    let covers = |cluster: &OwnCluster<'_>| {
        let configs = cluster.brokers.configs();
        let is_drill = cluster.resource.spec.restore.as_ref().is_some_and(|restore| !restore.takes_over());
        !is_drill && topic.map_or(configs.has_backup(), |topic| configs.is_backed_up(topic))
    };
    let is_unresolved =
        |cluster: &OwnCluster<'_>| {
            cluster.entry.unresolved.iter().any(|path| {
                path == "spec.remoteStorage.backup" || path.starts_with("spec.config.ottla.remote.")
            })
        };

    match (fleets.old.clusters.get(&id), fleets.new.clusters.get(&id)) {
        (old, new) if old.into_iter().chain(new).any(is_unresolved) => Backup::Unknown,
        (old, new) if !old.into_iter().chain(new).all(covers) => Backup::NotCovered,
        (Some(_), Some(new)) => Backup::Covered { kept_ms: new.brokers.number(DELETE_DELAY) },
        (Some(_), None) if fleets.is_removed(&id) => Backup::Covered { kept_ms: None },
        _ => Backup::Unknown,
    }
}

impl Loss {
    /// An unclean election loses the newest records, which no backup need have.
    pub(super) fn backup(&self, for_topic: Backup) -> Backup {
        if self.reason == Reason::DurabilityLowered { Backup::NotCovered } else { for_topic }
    }
}

impl Effective<'_> {
    fn value(&self, key: &str) -> String {
        self.brokers.topic_value(key, self.own).unwrap_or_default().trim().to_owned()
    }

    /// `None` for a value that is not a number.
    fn number(&self, key: &str) -> Option<i64> {
        self.value(key).parse().ok()
    }

    fn policy(&self) -> CleanupPolicy {
        CleanupPolicy::parse(&self.value(CLEANUP_POLICY))
    }

    /// `None` if a limit is not a number.
    fn retention(&self) -> Option<Retention> {
        Some(Retention::from_configs(
            self.policy(),
            self.number("retention.ms")?,
            self.number("retention.bytes")?,
        ))
    }

    fn printed(&self, key: &str) -> String {
        let source = if self.own.contains_key(key) { "" } else { " (default)" };
        format!("{}{source}", config_value(key, &self.value(key)))
    }
}
