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
/// The interval of uploads, and so of recovery points.
pub(super) const UPLOAD_INTERVAL: &str = "ottla.remote.upload.interval.ms";

const UNCLEAN_ELECTION: &str = "unclean.leader.election.enable";
const MIN_ISR: &str = "min.insync.replicas";
/// The keys that bound what a replica has acknowledged and not yet written to its disk.
const FLUSH_KEYS: [&str; 2] = ["flush.messages", "flush.ms"];

/// The configs of a topic, and the defaults behind them.
#[derive(Clone, Copy)]
pub(crate) struct Effective<'a> {
    pub(crate) own: &'a Configs,
    pub(crate) brokers: &'a Brokers,
}

/// A config change that loses records.
pub(crate) struct Loss {
    pub(crate) reason: Reason,
    pub(crate) key: &'static str,
    /// The text of the line, such as `retention.ms 30 d -> 1 h: older records are deleted`.
    pub(crate) message: String,
}

pub(crate) fn losses(topics: Pair<Effective<'_>>) -> Vec<Loss> {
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

    // From 3 to 2 is what the operator advises for three replicas, and keeps the guarantee.
    let min_isr = topics.and_then(|topic| topic.number(MIN_ISR));
    if min_isr.is_some_and(|counts| counts.old > 1 && counts.new <= 1) {
        add(Reason::DurabilityLowered, MIN_ISR, "a record can be acknowledged while only one broker has it");
    }

    for key in FLUSH_KEYS {
        if topics.and_then(|topic| topic.number(key)).is_some_and(|limits| limits.new > limits.old) {
            add(
                Reason::DurabilityLowered,
                key,
                "more acknowledged records are lost if all replicas lose power",
            );
        }
    }
    losses
}

/// The message about a longer interval between uploads, for topics that a backup covers.
pub(super) fn rarer_backup(topics: Pair<Effective<'_>>) -> Option<String> {
    let intervals = topics.and_then(|topic| topic.number(UPLOAD_INTERVAL))?;
    let Pair { old, new } = topics.map(|topic| topic.printed(UPLOAD_INTERVAL));
    (intervals.new > intervals.old)
        .then(|| format!("{UPLOAD_INTERVAL} {old} -> {new}: a restore lacks more of the newest records"))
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
pub(crate) fn keys() -> BTreeSet<&'static str> {
    let causes = Cause::ALL.into_iter().filter(|cause| *cause != Cause::Untiering);
    causes.map(Cause::key).chain([UNCLEAN_ELECTION, MIN_ISR]).collect()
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
    pub(crate) fn number(&self, key: &str) -> Option<i64> {
        self.value(key).parse().ok()
    }

    pub(crate) fn value(&self, key: &str) -> String {
        self.brokers.topic_value(key, self.own).unwrap_or_default().trim().to_owned()
    }

    pub(crate) fn printed(&self, key: &str) -> String {
        let source = if self.own.contains_key(key) { "" } else { " (default)" };
        format!("{}{source}", config_value(key, &self.value(key)))
    }
}
