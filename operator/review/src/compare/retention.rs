//! The config changes that delete records, and whether a backup would cover them. All values are effective ones, so a
//! removed key and a cluster's default count like any other change.

use std::collections::BTreeSet;

use model::retention::{self, Loss as Cause};

use super::{Fleets, Pair};
use crate::brokers::{Brokers, Configs};
use crate::fleet::OwnCluster;
use crate::input::Id;
use crate::report::config_value;
use crate::{Backup, Reason};

/// The config key for how long every recovery point is kept.
pub(super) const DELETE_DELAY: &str = "ottla.remote.delete.delay.ms";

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
    /// The text of the line, such as `retention.ms 30 d -> 1 h: older records are deleted`.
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

    for cause in retention::losses(|key| topics.old.value(key), |key| topics.new.value(key)) {
        let mut effect = cause.effect().to_owned();
        if cause == Cause::RetentionStarts {
            effect += &format!(", with retention.ms {}", topics.new.printed("retention.ms"));
        }
        add(reason(cause), cause.key(), &effect);
    }

    let is_unclean = topics.map(|topic| topic.value(UNCLEAN_ELECTION).eq_ignore_ascii_case("true"));
    if is_unclean.new && !is_unclean.old {
        add(Reason::DurabilityLowered, UNCLEAN_ELECTION, "an election can lose acknowledged records");
    }
    losses
}

fn reason(cause: Cause) -> Reason {
    match cause {
        Cause::RetentionTime | Cause::RetentionSize | Cause::TombstoneTime | Cause::CompactionLag => {
            Reason::RetentionShortened
        }
        Cause::CompactionStarts | Cause::RetentionStarts => Reason::CleanupPolicyChanged,
        Cause::Untiering => Reason::TieringDisabled,
    }
}

/// The keys whose change can be a loss, and whose default a cluster can set.
pub(super) fn keys() -> BTreeSet<&'static str> {
    let causes = Cause::ALL.into_iter().filter(|cause| *cause != Cause::Untiering);
    causes.map(Cause::key).chain([UNCLEAN_ELECTION]).collect()
}

/// Whether a topic, or with `None` the cluster, is in the backup both before and after the change.
/// The old side must have written the records to the backup, and the new side must keep them there.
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
    /// Whether a backup covers this loss, given `for_topic`, the coverage of its topic. An unclean
    /// election loses the newest records, which the backup may not have yet.
    pub(super) fn backup(&self, for_topic: Backup) -> Backup {
        if self.reason == Reason::DurabilityLowered { Backup::NotCovered } else { for_topic }
    }
}

impl Effective<'_> {
    fn value(&self, key: &str) -> String {
        self.brokers.topic_value(key, self.own).unwrap_or_default().trim().to_owned()
    }

    fn printed(&self, key: &str) -> String {
        let source = if self.own.contains_key(key) { "" } else { " (default)" };
        format!("{}{source}", config_value(key, &self.value(key)))
    }
}
