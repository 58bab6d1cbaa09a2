//! What a new spec does to a cluster's nodes, features, defaults and backup. Restarts come from the operator's forecast.

use std::collections::{BTreeMap, BTreeSet};

use api::{
    AnyResource, ChangesMode, FeatureStatus, KafkaClusterSpec, KafkaClusterStatus, Pool, RebalanceMode,
    RemoteStorage, Role,
};
use controller::config::topic_key;
use plan::cluster::forecast::{Forecast, Running, forecast, restore_effect, spec_problem};
use plan::cluster::{FeatureChange, RestartReason};
use plan::objects::labels::RESTART;
use plan::objects::verdict::Verdict;

use super::retention::{self, Effective};
use super::{Fleets, Lines, Pair, access, limits, protection};
use crate::brokers::Configs;
use crate::check::admission;
use crate::fleet::{Cluster, OwnCluster};
use crate::input::{Entry, Kind};
use crate::report::{config_value, listed};
use crate::{Backup, Reason};

type Clusters<'a> = Pair<&'a OwnCluster<'a>>;

pub(super) fn creation(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    let cluster = fleets.new.clusters[&lines.entry.id].resource;
    let spec = &cluster.spec;
    let mut restore =
        spec.restore.as_ref().map(|restore| format!("; {}", restore_effect(restore))).unwrap_or_default();
    if has_backup_key(spec) && spec.restore.as_ref().is_some_and(|restore| !restore.takes_over()) {
        restore += ", tests secretBackupKey, and has CAs and passwords of its own";
    }
    lines.add(Reason::Created, "", format!("is created with {} node(s){restore}", cluster.node_count()));

    let Some(storage) = &spec.remote_storage else { return };
    if storage.takeover_generation.is_some() || spec.restore.as_ref().is_some_and(|restore| restore.take_over)
    {
        lines.add(
            Reason::BucketTakenOver,
            "spec.remoteStorage",
            "takes its bucket over: the previous owner can only read it",
        );
        return;
    }

    let had_bucket = |old: &&OwnCluster<'_>| {
        old.resource.spec.remote_storage.as_ref().is_some_and(|old| old.location() == storage.location())
    };
    let mut removed = fleets.old.clusters.values().filter(|old| fleets.is_removed(&old.entry.id));
    if spec.restore.is_none()
        && let Some(owner) = removed.find(had_bucket)
    {
        let message = format!(
            "spec.remoteStorage.url: the bucket belongs to the removed KafkaCluster '{}': set spec.restore, or use another prefix",
            owner.entry.id
        );
        lines.refuse(&Verdict::stalled(plan::Reason::BucketOwnedByOtherCluster, message));
    }
}

pub(super) fn update(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    let clusters = fleets.map(|fleet| &fleet.clusters[&lines.entry.id]);
    add_secrets(fleets, clusters.new, lines);
    if !clusters.map(|cluster| cluster.resource).differs() {
        return;
    }

    access::update(fleets, clusters, lines);
    add_pools(clusters, lines);
    if !clusters.old.entry.has_unresolved_node_count() && !clusters.new.entry.has_unresolved_node_count() {
        add_missing_brokers(fleets, clusters, lines);
    }
    add_features(clusters, lines);
    add_defaults(fleets, clusters, lines);
    add_backup(clusters, lines);
    add_retention_holds(fleets, clusters, lines);
    add_existing_violations(fleets, clusters.map(|cluster| &**cluster), lines);
    protection::add_narrowed_policies(fleets, clusters.map(|cluster| &**cluster), lines);

    let is_valid = clusters.map(|cluster| {
        AnyResource::KafkaCluster(cluster.resource.clone()).violations().is_empty()
            && spec_problem(cluster.resource).is_none()
    });
    if is_valid.old && is_valid.new {
        let comparable = without_placeholder_changes(clusters.map(|cluster| cluster.entry));
        let desired = match &comparable {
            Some(AnyResource::KafkaCluster(cluster)) => cluster,
            _ => clusters.new.resource,
        };
        add_forecast(clusters, &forecast(running(clusters), desired), lines);
    } else if !lines.is_refused() {
        lines.add(
            Reason::UnresolvedValue,
            "",
            "one side is not a valid spec, so it is not known which pods restart",
        );
    }
}

/// The new cluster, with the old value wherever a pool has a placeholder on either side. Otherwise a volume would seem
/// to shrink to its placeholder. `None` if that changes nothing, as for other kinds.
pub(super) fn without_placeholder_changes(entries: Pair<&Entry>) -> Option<AnyResource> {
    let Pair { old: AnyResource::KafkaCluster(old), new: AnyResource::KafkaCluster(new) } =
        entries.and_then(|entry| entry.resource.as_ref())?
    else {
        return None;
    };
    if entries.old.unresolved.is_empty() && entries.new.unresolved.is_empty() {
        return None;
    }

    let mut cluster = new.clone();
    for (new_index, pool) in cluster.spec.pools.iter_mut().enumerate() {
        let Some(old_index) = old.spec.pools.iter().position(|old| old.name == pool.name) else { continue };
        let is_placeholder = |field: &str| {
            entries.old.is_unresolved(&format!("spec.pools[{old_index}].{field}"))
                || entries.new.is_unresolved(&format!("spec.pools[{new_index}].{field}"))
        };

        let old_pool = &old.spec.pools[old_index];
        if is_placeholder("storage.size") {
            pool.storage.size = old_pool.storage.size.clone();
        }
        if is_placeholder("replicas") {
            pool.replicas = old_pool.replicas;
        }
        if is_placeholder("firstNodeId") {
            pool.first_node_id = old_pool.first_node_id;
        }
    }
    Some(AnyResource::KafkaCluster(cluster))
}

fn add_secrets(fleets: Fleets<'_>, cluster: &OwnCluster<'_>, lines: &mut Lines<'_>) {
    for name in fleets.changed_secrets(cluster.entry, &cluster.for_users.secret_names) {
        if fleets.is_removed(&cluster.entry.neighbour(Kind::Secret, name)) {
            lines.add(
                Reason::CredentialsChanged,
                "",
                format!("Secret '{name}' is removed, although the cluster uses it"),
            );
        } else {
            lines.add(
                Reason::DependsOnLiveState,
                "",
                format!("Secret '{name}' changes: its peers must accept the new contents"),
            );
        }
    }
}

fn running<'a>(clusters: Clusters<'a>) -> Running<'a> {
    let stored: KafkaClusterStatus = clusters.old.entry.status();

    // Only the level of this feature can hold a change back, so the forecast needs no other.
    let remote =
        FeatureStatus { level: clusters.old.remote_level, supported: RemoteStorage::IMMUTABLE_LEVEL };
    let status = KafkaClusterStatus {
        image: stored.image,
        restore: stored.restore,
        remote_location: stored.remote_location,
        features: [(RemoteStorage::FEATURE.to_owned(), remote)].into(),
        ..KafkaClusterStatus::default()
    };
    Running { cluster: clusters.old.resource, status, configs: clusters.old.brokers.described() }
}

fn add_forecast(clusters: Clusters<'_>, forecast: &Forecast, lines: &mut Lines<'_>) {
    for problem in &forecast.problems {
        lines.refuse(&Verdict::stalled(problem.reason, &problem.message));
    }

    let spec = &clusters.new.resource.spec;
    for pool in &spec.pools {
        let mut pods_by_reasons: BTreeMap<&BTreeSet<RestartReason>, Vec<String>> = BTreeMap::new();
        for restart in node_ids(pool).filter_map(|id| forecast.restarts.get(&id)) {
            pods_by_reasons.entry(&restart.reasons).or_default().push(restart.pod.clone());
        }

        for (reasons, pods) in pods_by_reasons {
            let subject = match &pods[..] {
                [pod] => format!("pod {pod} of the pool {} restarts", pool.name),
                _ => format!("{} pods of the pool {} restart", pods.len(), pool.name),
            };
            let causes: Vec<String> = reasons.iter().map(restart_cause).collect();
            lines
                .add(Reason::PodsRestart, "", format!("{subject}{}: {}", delay(spec), causes.join(", ")))
                .pods = pods;

            for field in reasons.iter().filter_map(|reason| named_field(reason, pool)) {
                lines.explain_by_restart(&field);
            }
        }
    }

    if forecast.restarts.values().any(|restart| restart.reasons.contains(&RestartReason::Restore)) {
        lines.add(
            Reason::BucketTakenOver,
            "spec.restore",
            "the drill takes its bucket over: the original can only read it",
        );
        if has_backup_key(spec) {
            let message = "the original's CAs and passwords replace those of the drill, whose clients need the new Secrets";
            lines.add(Reason::CredentialsChanged, "", message);
        }
    }
    if forecast.restarts_registry {
        lines.add(Reason::PodsRestart, "", format!("the pods of the schema registry restart{}", delay(spec)));
    }
    for narrowing in &forecast.narrowings {
        lines.add(Reason::NetworkAccessChanged, "", format!("after an approval of status.plan, {narrowing}"));
    }
    for address in &forecast.addresses {
        lines.add(
            Reason::AddressesChanged,
            "",
            format!("{address}: clients reconnect, and may need another bootstrap address"),
        );
    }
}

fn has_backup_key(spec: &KafkaClusterSpec) -> bool {
    spec.remote_storage.as_ref().is_some_and(|storage| storage.secret_backup_key.is_some())
}

fn restart_cause(reason: &RestartReason) -> String {
    match reason {
        RestartReason::Fence
        | RestartReason::Unfence
        | RestartReason::Requested
        | RestartReason::Image { .. } => reason.to_string(),
        RestartReason::Pools => "the default replication factor follows the number of brokers".to_owned(),
        _ => format!("{reason} changed"),
    }
}

/// The field that a restart reason's text mentions, and that therefore needs no line of its own.
fn named_field(reason: &RestartReason, pool: &Pool) -> Option<String> {
    Some(match reason {
        RestartReason::Resources => format!("spec.pools[{}].resources", pool.name),
        RestartReason::Template { .. } => format!("spec.pools[{}].template", pool.name),
        RestartReason::Configuration { key } => format!("spec.config.{key}"),
        RestartReason::Requested => format!("metadata.annotations.{RESTART}"),
        RestartReason::Image { .. } => "spec.image".to_owned(),
        RestartReason::Fence | RestartReason::Unfence => "spec.fencedBroker".to_owned(),
        RestartReason::Rack => "spec.rack.topologyKey".to_owned(),
        RestartReason::BucketTransport => "spec.bucketTransport".to_owned(),
        _ => return None,
    })
}

fn delay(spec: &KafkaClusterSpec) -> &'static str {
    if spec.paused {
        " after the pause"
    } else if spec.changes.mode == ChangesMode::Approve {
        " after approval"
    } else if !spec.changes.windows.is_empty() {
        " in a maintenance window"
    } else {
        ""
    }
}

fn node_ids(pool: &Pool) -> impl Iterator<Item = i32> {
    (pool.first_node_id..=i32::MAX).take(pool.replicas as usize)
}

fn add_pools(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    let spec = &clusters.new.resource.spec;
    let has_placeholder = |cluster: &OwnCluster<'_>, name: &str| {
        let index = cluster.resource.spec.pools.iter().position(|pool| pool.name == name);
        index.is_some_and(|index| cluster.entry.is_unresolved(&format!("spec.pools[{index}].replicas")))
    };

    for old in &clusters.old.resource.spec.pools {
        let name = &old.name;
        let kept = spec.pools.iter().find(|new| new.name == *name).map_or(0, |new| new.replicas);
        let is_unknown =
            kept > 0 && (has_placeholder(clusters.old, name) || has_placeholder(clusters.new, name));
        if kept >= old.replicas || is_unknown {
            continue;
        }

        let effect = if old.roles.contains(&Role::Broker) {
            "their replicas are reassigned, and then they are deleted"
        } else {
            "they leave the quorum, and are deleted"
        };
        let change = if kept == 0 {
            let message = format!(
                "pool {name} is removed with its {} node(s): {effect}; a strategic merge patch replaces all of spec.pools",
                old.replicas
            );
            lines.add(Reason::PoolRemoved, &format!("spec.pools[{name}]"), message)
        } else {
            let message =
                format!("pool {name} loses {} of {} nodes: {effect}", old.replicas - kept, old.replicas);
            lines.add(Reason::NodesRemoved, &format!("spec.pools[{name}].replicas"), message)
        };

        let cluster = &clusters.old.entry.id.name;
        change.pods = node_ids(old).skip(kept as usize).map(|id| format!("{cluster}-{name}-{id}")).collect();
    }

    let brokers = clusters.map(|cluster| cluster.grants.broker_count);
    if brokers.new > brokers.old && spec.rebalance.mode != RebalanceMode::Off {
        lines.add(
            Reason::Changed,
            "",
            format!("brokers {} -> {}: replicas are copied to the new ones", brokers.old, brokers.new),
        );
    }
}

/// Reports the topics without `spec.replicas` that have more replicas than a scale-down leaves
/// brokers. Such a topic keeps its replicas. The check of the topics reports those that set the
/// field.
fn add_missing_brokers(fleets: Fleets<'_>, clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    let broker_count = clusters.new.grants.broker_count;
    if broker_count >= clusters.old.grants.broker_count {
        return;
    }

    let mut known = Vec::new();
    let mut assumed = Vec::new();
    for entry in fleets.new.members(&clusters.new.entry.id, Kind::Topic) {
        let Some(old) = fleets.old.counterpart(entry) else { continue };
        let Some(replicas) = fleets.old.applied_topic(old).and_then(|topic| topic.replication_factor) else {
            continue;
        };

        if entry.object["spec"]["replicas"].is_null() && replicas as usize > broker_count {
            let names = if old.has_count("replicas") { &mut known } else { &mut assumed };
            names.push(entry.kafka_name());
        }
    }

    let shortage =
        |names| format!("{broker_count} broker(s) are too few for the replicas of {}", listed(names));
    let advice = "keep more, or set spec.replicas there";
    if !known.is_empty() {
        lines.refuse(&Verdict::stalled(
            plan::Reason::TooFewBrokers,
            format!("spec.pools: {}: {advice}", shortage(known)),
        ));
    }
    if !assumed.is_empty() {
        lines.add(
            Reason::DependsOnLiveState,
            "",
            format!("{}, if created with the present default: {advice}", shortage(assumed)),
        );
    }
}

fn add_features(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    let stored: KafkaClusterStatus = clusters.old.entry.status();
    for (name, level) in &clusters.new.resource.spec.features {
        let field = format!("spec.features.{name}");
        if !lines.is_unexplained(&field) {
            continue;
        }

        let to = i16::from(*level);
        let declared = clusters.old.resource.spec.features.get(name).map(|level| i16::from(*level));
        let known = stored.features.get(name).map(|feature| feature.level).or(declared);
        let (reason, message) = match known.map(|from| FeatureChange { name: name.clone(), from, to }) {
            Some(change) if !change.is_needed() => continue,
            Some(change) if to > change.from => {
                (Reason::FeatureRaised, format!("{change}: older images may not start again"))
            }
            Some(change) => (Reason::FeatureLowered, format!("{change}, unless the controller refuses that")),
            None if to == 0 => (
                Reason::FeatureLowered,
                format!("feature {name} is turned off, unless the controller refuses that"),
            ),
            None => (
                Reason::FeatureRaised,
                format!(
                    "feature {name} goes to level {to}: if it was lower, older images may not start again"
                ),
            ),
        };
        lines.add(reason, &field, message);
    }
}

/// Reports the losses that changed defaults cause. These lines stand for the topics and groups that
/// no manifest declares.
fn add_defaults(fleets: Fleets<'_>, clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    let backup = retention::backup(fleets, Some(clusters.new.entry.id.clone()), None);

    let no_configs = Configs::new();
    let defaults = clusters.map(|cluster| Effective { own: &no_configs, brokers: &cluster.brokers });
    for (reason, key, message) in limits::changes(defaults) {
        let field = default_field(key, lines);
        lines.add(reason, &field, format!("{message}, in every topic without its own value"));
    }
    for loss in retention::losses(defaults) {
        let field = default_field(loss.key, lines);
        lines.add_loss(
            loss.reason,
            &field,
            format!("{}, in every topic without its own value", loss.message),
            loss.backup(backup),
        );
    }

    let effect = "the offsets of idle groups expire sooner";
    add_if_lowered(clusters, "offsets.retention.minutes", Reason::RetentionShortened, effect, backup, lines);

    let effect = "the coordinators' state can be acknowledged while fewer brokers have it";
    for key in ["transaction.state.log.min.isr", "share.coordinator.state.topic.min.isr"] {
        if lines.is_unexplained(&format!("spec.config.{key}")) {
            add_if_lowered(clusters, key, Reason::DurabilityLowered, effect, Backup::NotCovered, lines);
        }
    }
}

/// The changed field that sets the default of a topic's key; empty if the default follows from something else.
fn default_field(key: &str, lines: &Lines<'_>) -> String {
    let broker_keys = topic_key(key).map_or(&[][..], |key| key.synonyms);
    let mut fields = broker_keys.iter().map(|(key, _)| format!("spec.config.{key}"));
    fields.find(|field| lines.is_unexplained(field)).unwrap_or_default()
}

fn add_backup(clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    let configs = clusters.map(|cluster| cluster.brokers.configs());
    if configs.new.requests_backup() && !configs.new.has_backup() {
        let message =
            format!("warning: the backup does not run until spec.features has {}: 2", RemoteStorage::FEATURE);
        lines.add(Reason::Warning, "", message);
    }
    if !configs.old.has_backup() {
        return;
    }

    // The field `backup` has a rule of its own, but a feature level or a removed bucket ends a backup too.
    if !configs.new.has_backup() && !lines.is_unexplained("spec.remoteStorage.backup") {
        lines.add(Reason::BackupReduced, "", "the backup ends: no recovery point is written any more");
    }

    let no_configs = Configs::new();
    let defaults = clusters.map(|cluster| Effective { own: &no_configs, brokers: &cluster.brokers });
    if let Some(message) = retention::rarer_backup(defaults) {
        lines.add(Reason::BackupReduced, &format!("spec.config.{}", retention::UPLOAD_INTERVAL), message);
    }

    let periods = [
        "ottla.remote.backup.keep.hourly",
        "ottla.remote.backup.keep.daily",
        "ottla.remote.backup.keep.weekly",
    ];
    for key in periods.into_iter().chain([retention::DELETE_DELAY]) {
        add_if_lowered(
            clusters,
            key,
            Reason::BackupReduced,
            "older recovery points are deleted",
            Backup::NotCovered,
            lines,
        );
    }

    let Pair { old: excluded, new: mut added } = configs.map(|configs| configs.backup_exclusions());
    added.retain(|pattern| !excluded.contains(pattern));
    if !added.is_empty() {
        let message = format!("the backup leaves out the topics {}", listed(added));
        lines.add(Reason::BackupReduced, "spec.config.ottla.remote.backup.exclude.topics", message);
    }
}

/// Reports a shorter retention hold as a loss. The manifests do not show which topics are held, and
/// a new time also applies to the holds that exist.
fn add_retention_holds(fleets: Fleets<'_>, clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    let times_ms = clusters.map(|cluster| cluster.resource.spec.retention_hold_ms().unwrap_or(-1));
    let had_bucket = clusters.old.resource.spec.remote_storage.is_some();
    if !had_bucket || !model::retention::is_shortened(times_ms.old, times_ms.new) {
        return;
    }

    let Pair { old, new } =
        times_ms.map(|ms| config_value(RemoteStorage::RETENTION_HOLD_KEY, &ms.to_string()));
    lines.add_loss(
        Reason::RetentionShortened,
        "spec.remoteStorage.retentionHoldSeconds",
        format!("retention holds {old} -> {new}: restored records that only an older hold keeps are deleted"),
        retention::backup(fleets, Some(clusters.new.entry.id.clone()), None),
    );
}

fn add_if_lowered(
    clusters: Clusters<'_>,
    key: &str,
    reason: Reason,
    effect: &str,
    backup: Backup,
    lines: &mut Lines<'_>,
) {
    let Some(numbers) = clusters.and_then(|cluster| cluster.brokers.number(key)) else { return };
    if numbers.new < numbers.old {
        let Pair { old, new } = numbers.map(|number| config_value(key, &number.to_string()));
        lines.add_loss(
            reason,
            &format!("spec.config.{key}"),
            format!("{key} {old} -> {new}: {effect}"),
            backup,
        );
    }
}

/// Warns of the topics that violate a new policy or default. Neither changes a topic, but the pull
/// request should show which ones now violate a rule.
pub(super) fn add_existing_violations(
    fleets: Fleets<'_>,
    clusters: Pair<&Cluster<'_>>,
    lines: &mut Lines<'_>,
) {
    if clusters.new.policies.is_empty() {
        return;
    }

    let exceeded = clusters.map(|cluster| {
        cluster.policies.exceeded_totals(&admission::remaining_totals(fleets.old, fleets.new, cluster))
    });
    let mut found = vec![exceeded];
    for entry in fleets.new.members(&clusters.new.entry.id, Kind::Topic) {
        let Some(before) = fleets.old.counterpart(entry).and_then(|old| fleets.old.applied_topic(old)) else {
            continue;
        };
        let Some(resource) = entry.topic() else { continue };

        let violations = |cluster: &Cluster<'_>, topic| {
            cluster.policies.violations(&admission::resolved(cluster, resource.topic_name(), topic))
        };
        let after = admission::updated(&before, &resource);
        let remaining = violations(clusters.new, &after);

        let mut existing = clusters.map(|cluster| violations(cluster, &before));
        existing.new.retain(|violation| remaining.contains(violation));
        found.push(existing);
    }

    for Pair { old, new } in found {
        for violation in new.iter().filter(|violation| !old.contains(violation)) {
            lines.add(Reason::Warning, "", format!("warning: {violation}; that may stay, but not grow"));
        }
    }
}
