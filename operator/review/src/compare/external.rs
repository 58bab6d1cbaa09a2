//! What a `KafkaExternalCluster` lets the operator do, and the move of its resources to another cluster.

use api::{Deletable, ExternalMode, KafkaExternalClusterSpec};
use plan::objects::verdict::Verdict;

use super::{Fleets, Lines, Pair, clusters, protection};
use crate::input::{Entry, Kind};
use crate::report::listed;
use crate::{Change, Class, Reason};

/// The fields that a move changes.
pub(super) const CLUSTER_FIELDS: [&str; 2] = ["spec.cluster", "spec.clusterNamespace"];

pub(super) fn creation(spec: &KafkaExternalClusterSpec, lines: &mut Lines<'_>) {
    if spec.mode() == ExternalMode::Observe {
        lines.add(Reason::Created, "", "is observed: the operator writes nothing there");
    } else if spec.allow_deletion.is_empty() {
        lines.add(Reason::Created, "", "is managed: the operator deletes nothing there");
    } else {
        let allowed = listed(spec.allow_deletion.iter().map(|what| format!("{what:?}")));
        lines.add(
            Reason::ProtectionRemoved,
            "spec.allowDeletion",
            format!("is managed, and the operator may delete {allowed} there"),
        );
    }
}

pub(super) fn update(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    let clusters = fleets.map(|fleet| &fleet.external_clusters[&lines.entry.id]);
    let Some(specs) = clusters.and_then(|cluster| Some(&cluster.grants.external.as_ref()?.spec)) else {
        return;
    };
    clusters::add_existing_violations(fleets, clusters, lines);
    protection::add_narrowed_policies(fleets, clusters, lines);

    // These two kinds of deletion begin as soon as they are allowed, without a change of any other
    // resource.
    for (what, effect) in [
        (
            Deletable::Configs,
            "the configs that its topics and groups do not list are reset now, which can shorten a retention",
        ),
        (
            Deletable::Users,
            "the credentials, ACLs and quotas that its users manage but do not list are deleted now",
        ),
    ] {
        if specs.new.allows_deletion(what) && !specs.old.allows_deletion(what) {
            lines.add(Reason::DependsOnLiveState, "", effect);
        }
    }

    let secrets = specs.new.secret_refs();
    for name in fleets.changed_secret_keys(lines.entry, secrets.iter().map(|(_, source)| source)) {
        lines.add(
            Reason::CredentialsChanged,
            "",
            format!("Secret '{name}', with which the operator connects, changes or is removed"),
        );
    }
}

/// Whether a resource's external cluster forbids this deletion. A tool may apply the cluster before
/// or after the resource, so the deletion can happen if either side allows it.
pub(super) fn keeps(fleets: Fleets<'_>, entry: &Entry, what: Deletable) -> bool {
    let sides =
        Vec::from_iter([fleets.old, fleets.new].into_iter().filter_map(|fleet| fleet.cluster_for(entry)));
    !sides.is_empty()
        && sides.iter().all(|cluster| {
            let is_certain = !cluster.entry.is_unresolved("spec.allowDeletion");
            is_certain
                && cluster
                    .grants
                    .external
                    .as_ref()
                    .is_some_and(|external| !external.spec.allows_deletion(what))
        })
}

/// Explains the keys that leave a group's `spec.config`, and stay in Kafka.
pub(super) fn add_kept_configs(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(groups) = entries.and_then(Entry::group) else { return };
    if !keeps(fleets, entries.new, Deletable::Configs) {
        return;
    }

    for key in groups.old.spec.config.keys().filter(|key| !groups.new.spec.config.contains_key(*key)) {
        lines.add(
            Reason::Changed,
            &format!("spec.config.{key}"),
            format!("{key} leaves the spec, but the group keeps its value"),
        );
    }
}

/// Whether a resource of an external cluster now references another cluster.
pub(super) fn is_move(fleets: Fleets<'_>, entries: Pair<&Entry>) -> bool {
    let was_external = match entries.old.stored_status() {
        Some(status) => !status["externalCluster"].is_null(),
        None => fleets.old.external_for(entries.old).is_some(),
    };
    was_external && entries.map(Entry::parent).differs()
}

pub(super) fn add_move(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(clusters) = entries.and_then(Entry::parent) else { return };
    let is_to_external = fleets.new.external_for(entries.new).is_some();

    if !is_to_external && entries.new.topic().is_some_and(|topic| !topic.spec.adopt) {
        let message = "spec.adopt: a topic moves by adopting its copy: set this field to true";
        lines.refuse(&Verdict::stalled(plan::Reason::TopicExists, message));
    }

    let has_no_credentials = entries.new.user().is_some_and(|user| user.spec.authentication.is_none());
    let detail = match entries.new.id.kind {
        Kind::Connect => "its workers stop together, and start once their storage topics are promoted",
        _ if is_to_external => "it starts there like a new resource",
        Kind::Topic => "it waits until its copy is promoted",
        Kind::User if has_no_credentials => "it declares no password, so it gets none there",
        Kind::User => "it keeps its credentials",
        Kind::Schema => "it waits until the registry has it with the same id",
        _ => "its configs are applied there",
    };

    let message = format!("moves from {}, which deletes nothing on either side; {detail}", clusters.old);
    lines.add(Reason::Moved, "spec.cluster", message);
    lines.explain("spec.clusterNamespace");
    lines.explain("spec.adopt");
}

/// Adds to a line that its change waits for mode `Manage`. The line keeps its class, because no
/// later plan shows the change again.
pub(super) fn mark_observed(change: &mut Change) {
    if change.class != Class::Refused && change.reason != Reason::Warning.name() {
        change.message += "; nothing is written while the cluster is only observed";
    }
}
