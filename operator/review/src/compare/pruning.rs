//! What a GitOps tool deletes, and what the operator does then. The old manifest decides, because no tool applies a
//! resource that it prunes.

use std::collections::BTreeSet;

use api::Deletable;
use plan::objects::verdict::{Approach, Verdict};
use plan::rules::managed::ClusterAvailability;
use security::topic_policy::refusal;

use super::{Fleets, Lines, Plan, external, retention};
use crate::check::not_found;
use crate::fleet::Fleet;
use crate::input::{Entry, Id, Kind, Manifests, Role};
use crate::{Backup, Change, Class, Reason};

/// What it means that the new side lacks an object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pruning {
    /// An object from Git is removed. One from `kubectl get` stays, because it may come from
    /// another repository.
    #[default]
    ManifestsOnly,
    /// The object is removed, wherever it came from.
    All,
}

/// The objects that exist after the change. Those that stay although the new side lacks them are reported in `plan`.
pub(super) fn remaining<'a>(
    old: &Fleet<'a>,
    new: &'a Manifests,
    context: &Manifests,
    pruning: Pruning,
    plan: &mut Plan,
) -> Vec<&'a Entry> {
    let declared: BTreeSet<&Id> = new.entries.iter().map(|entry| &entry.id).collect();
    let elsewhere: BTreeSet<&Id> = context.entries.iter().map(|entry| &entry.id).collect();

    let mut remaining = Vec::new();
    let mut protected = Vec::new();
    let mut pruned_namespaces = BTreeSet::new();
    let mut undeclared_count = 0;
    for entry in old.entries.values().copied().filter(|entry| !declared.contains(&entry.id)) {
        if entry.role == Role::Context || (entry.is_live() && elsewhere.contains(&entry.id)) {
            remaining.push(entry);
        } else if entry.is_live() && pruning == Pruning::ManifestsOnly {
            undeclared_count += 1;
            remaining.push(entry);
        } else if let Some(tool) = entry.keeping_tool(old.tool) {
            protected.push((entry, tool));
            remaining.push(entry);
        } else if entry.id.kind == Kind::Namespace && !entry.id.name.is_empty() {
            pruned_namespaces.insert(&entry.id.name);
        }
    }
    if undeclared_count > 0 {
        plan.notes.push(format!(
            "{undeclared_count} live object(s) are not in the new side and stay; --prune plans their removal."
        ));
    }

    // Deleting a namespace deletes everything in it, also the objects that are protected from
    // pruning or still declared.
    let survives = |entry: &Entry| !pruned_namespaces.contains(&entry.id.namespace);
    for (entry, tool) in
        protected.into_iter().filter(|(entry, _)| survives(entry) && entry.id.kind != Kind::Secret)
    {
        let caveat = if old.tool.is_none() { "; another tool would delete it" } else { "" };
        let message = format!("leaves the manifests, but {tool} is told not to prune it{caveat}");
        plan.changes.push(Change::new(entry, Class::Safe, Reason::Kept.name(), "", message));
    }

    remaining.extend(&new.entries);
    remaining.retain(|entry| survives(entry));
    remaining
}

/// The lines of an object that is deleted.
pub(super) fn removal(fleets: Fleets<'_>, entry: &Entry) -> Vec<Change> {
    let mut lines = Lines::new(None, entry);
    let successor = fleets.new.counterpart(entry).filter(|successor| successor.id != entry.id);

    let (reason, message) = match entry.id.kind {
        Kind::Cluster => return cluster_removal(fleets, lines),
        Kind::ExternalCluster => (Reason::Kept, "is no longer managed; that Kafka keeps running"),
        Kind::Topic => return topic_removal(fleets, successor, lines),
        Kind::Schema => schema_removal(fleets, entry, successor),
        Kind::User if external::keeps(fleets, entry, Deletable::Users) => (
            Reason::NotRevoked,
            "is removed with its Secret, but keeps its credentials, ACLs and quotas: its external cluster does not allow \
             their deletion",
        ),
        Kind::User if successor.is_none() && entry.user().is_some_and(|user| user.is_retained()) => (
            Reason::NotRevoked,
            "is removed with its Secret, but keeps its credentials, ACLs and quotas: its deletionPolicy is Retain",
        ),
        Kind::User if entry.parent().is_some_and(|id| fleets.is_removed(&id)) => {
            (Reason::UserRevoked, "is removed with its cluster, and its Secret is deleted")
        }
        Kind::User if successor.is_some() => {
            (Reason::CredentialsChanged, "is deleted and created by another resource, with another Secret")
        }
        Kind::User => (Reason::UserRevoked, "is removed, and loses its credentials, ACLs and quotas at once"),
        Kind::Group => (Reason::Kept, "its resource is removed; the group keeps its configs and offsets"),
        Kind::Link => (
            Reason::Stopped,
            "is removed, and copies nothing more; the copies stay, and none becomes writable",
        ),
        Kind::Connect => {
            (Reason::Stopped, "is removed, and its connectors stop; their configs and offsets are kept")
        }
        Kind::Connector => (Reason::Stopped, "is removed; its offsets are kept"),
        Kind::Namespace
            if fleets.old.entries.keys().any(|id| id.kind.is_ottlas() && id.namespace == entry.id.name) =>
        {
            (Reason::NamespaceDeleted, "is deleted with all its resources, Secrets and PVCs")
        }
        Kind::Crd => (Reason::CrdDeleted, "is deleted with all resources of its kind, in all namespaces"),
        Kind::Namespace | Kind::Secret | Kind::Misspelt => return Vec::new(),
    };

    let change = lines.add(reason, "", message);
    match reason {
        Reason::SubjectDeleted => {
            change.backup = Some(retention::backup(fleets, entry.parent(), Some(plan::kinds::schemas::TOPIC)))
        }
        Reason::NamespaceDeleted | Reason::CrdDeleted => change.backup = Some(Backup::Unknown),
        _ => {}
    }
    lines.finish()
}

/// The lines of a resource that its tool deletes and creates again. `changes` are its other lines.
pub(super) fn forced_replacement(fleets: Fleets<'_>, entry: &Entry, changes: &[Change]) -> Vec<Change> {
    let tool = fleets.new.tool;
    let is_update_refused = changes.iter().any(|change| change.reason == Reason::TransitionRefused.name());
    let cause = if entry.is_forced_by_argo_cd(tool) && !changes.is_empty() {
        "Argo CD's Force=true deletes the resource at each sync"
    } else if entry.is_hook(tool) && !changes.is_empty() {
        "Helm and Argo CD delete a hook before they run it again"
    } else if entry.is_forced_by_flux(tool) && is_update_refused {
        "Flux's force: enabled deletes a resource whose update is refused"
    } else {
        return Vec::new();
    };

    let mut changes = removal(fleets, fleets.old.get(&entry.id).unwrap_or(entry));
    for change in &mut changes {
        change.message = format!("{cause}: {}", change.message);
    }
    changes
}

/// The line of an object that loses its protection against pruning.
pub(super) fn lost_guard(fleets: Fleets<'_>, old: &Entry) -> Option<Change> {
    let tool = old.keeping_tool(fleets.old.tool)?;
    let new = fleets.new.get(&old.id)?;
    if new.keeping_tool(fleets.new.tool).is_some() || old.is_live() || old.id.kind == Kind::Secret {
        return None;
    }

    let reason = Reason::ProtectionRemoved;
    Some(Change::new(new, reason.class(), reason.name(), "metadata", format!("{tool} may now prune it")))
}

/// Refuses a resource whose cluster or `KafkaConnect` the change removes.
pub(super) fn check_orphaned(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    for (field, id) in lines.entry.references().into_iter().filter(|(_, id)| fleets.is_removed(id)) {
        let reason = not_found(&id);
        if !lines.has_reason(reason.as_str()) && lines.entry.role == Role::Reviewed {
            let message = format!(
                "{field}: this change removes {} '{id}': keep it, or remove this resource too",
                fleets.old.resolve(&id).map_or(id.kind, |removed| removed.id.kind).name()
            );
            lines.refuse(&Verdict::stalled(reason, message));
        }
    }
}

fn cluster_removal(fleets: Fleets<'_>, mut lines: Lines<'_>) -> Vec<Change> {
    let entry = lines.entry;
    if let Some(cause) = volume_deletion(fleets, entry) {
        let message = format!("is removed, and {cause} deletes its PVCs with all records");
        lines.add_loss(
            Reason::VolumesDeleted,
            "",
            message,
            retention::backup(fleets, Some(entry.id.clone()), None),
        );
    } else {
        lines.add(
            Reason::ClusterRemoved,
            "",
            "is removed, so clients can neither read nor write; its PVCs are kept",
        );
    }
    lines.finish()
}

/// What deletes the PVCs of a removed cluster, if anything does.
fn volume_deletion(fleets: Fleets<'_>, cluster: &Entry) -> Option<&'static str> {
    if cluster.id.kind == Kind::ExternalCluster {
        None
    } else if fleets.is_removed(&Id::new(Kind::Namespace, "", &cluster.id.namespace)) {
        Some("the pruning of its namespace")
    } else if cluster.spec_text("deletionPolicy").is_some_and(|policy| policy != "Retain") {
        Some("deletionPolicy: Delete")
    } else {
        None
    }
}

fn topic_removal(fleets: Fleets<'_>, successor: Option<&Entry>, mut lines: Lines<'_>) -> Vec<Change> {
    let entry = lines.entry;
    match topic_fate(fleets, entry, successor) {
        Fate::Kept(cause) => {
            lines.add(
                Reason::Kept,
                "",
                format!("KafkaTopic '{}' is removed and the topic is kept: {cause}", entry.id.name),
            );
        }
        Fate::Deleted(cause) => {
            let backup = retention::backup(fleets, entry.parent(), Some(&entry.kafka_name()));
            lines.add_loss(
                Reason::TopicDeleted,
                "",
                format!("the topic and its records are deleted: {cause}"),
                backup,
            );
        }
    }
    lines.finish()
}

/// What becomes of the topic of a removed resource, and why.
enum Fate {
    Kept(String),
    Deleted(&'static str),
}

fn topic_fate(fleets: Fleets<'_>, entry: &Entry, successor: Option<&Entry>) -> Fate {
    if external::keeps(fleets, entry, Deletable::Topics) {
        return Fate::Kept("its external cluster does not allow the deletion of topics".to_owned());
    }

    let removed_cluster =
        entry.parent().filter(|id| fleets.is_removed(id)).and_then(|id| fleets.old.resolve(&id));
    // This comes before the topic's own protections, because none of them keeps records whose
    // volumes are deleted.
    if removed_cluster.is_some_and(|cluster| volume_deletion(fleets, cluster).is_some()) {
        return Fate::Deleted("its cluster's PVCs are deleted");
    }

    // A tool may apply the cluster before or after it prunes, so a protection counts only if both sides have it.
    let protections = fleets.map(|fleet| topic_protection(fleet, entry));
    if let Some(protection) = protections.old
        && (protections.new.is_some() || removed_cluster.is_some())
    {
        return Fate::Kept(protection);
    }

    // The operator delays the deletion of a topic, and only that saves the records if its cluster
    // is removed with it or its resource is renamed. A tool that waits for the deletion before its
    // next step defeats the delay.
    let tool = fleets.new.tool;
    let caveat = "unless the tool waits for each deletion, as Terraform does";
    match (removed_cluster, successor) {
        (Some(cluster), _) if entry.sync_wave(tool) > cluster.sync_wave(tool) => Fate::Deleted(
            "its sync wave is pruned before its cluster's, so commit deletionPolicy: Retain first",
        ),
        (Some(_), _) => Fate::Kept(format!("its cluster is removed with it, {caveat}")),
        (None, Some(successor)) if entry.sync_wave(tool) != successor.sync_wave(tool) => Fate::Deleted(
            "the renamed resource is in another sync wave, so commit deletionPolicy: Retain first",
        ),
        (None, Some(successor)) => Fate::Kept(format!("'{}' declares it, {caveat}", successor.id.name)),
        (None, None) => Fate::Deleted("to keep them, commit deletionPolicy: Retain first"),
    }
}

/// Why the operator would keep a topic whose resource is deleted in this fleet.
fn topic_protection(fleet: &Fleet<'_>, entry: &Entry) -> Option<String> {
    let Some(mut topic) = entry.topic() else {
        return entry
            .spec_text("deletionPolicy")
            .is_none_or(|policy| policy == "Retain")
            .then(|| "spec.deletionPolicy is Retain".to_owned());
    };
    if fleet.applied_topic(entry).is_none() {
        return Some("the resource does not own it".to_owned());
    }

    // The operator keeps the topic of a resource that is not granted. Grants match by name, so that
    // counts only if the namespace is written and no value is unresolved. Otherwise a mismatch
    // could report a deleted topic as kept.
    let cluster = fleet.cluster_for(entry);
    let is_certain = entry.unresolved.is_empty()
        && entry.object["metadata"]["namespace"].is_string()
        && cluster.is_some_and(|cluster| cluster.entry.unresolved.is_empty());
    let denial = if is_certain { cluster.and_then(|cluster| topic.denial(&cluster.grants)) } else { None };

    topic.is_deleting = true;
    if let Approach::Release(cause) = topic.approach(ClusterAvailability::Reachable, denial, []) {
        return Some(cause);
    }

    let name = topic.topic_name();
    match cluster?.state_topics.get(name) {
        Some(_) => Some("it holds the state of another resource".to_owned()),
        None => refusal(&cluster?.policies.check_deletion(name)),
    }
}

fn schema_removal(fleets: Fleets<'_>, entry: &Entry, successor: Option<&Entry>) -> (Reason, &'static str) {
    let is_retained = entry.spec_text("deletionPolicy").is_none_or(|policy| policy == "Retain")
        || external::keeps(fleets, entry, Deletable::Schemas);
    let tool = fleets.new.tool;
    let is_handed_over =
        successor.is_some_and(|successor| successor.sync_wave(tool) == entry.sync_wave(tool));

    if is_retained || is_handed_over || entry.parent().is_some_and(|id| fleets.is_removed(&id)) {
        (Reason::Kept, "its resource is removed, and the subject is kept")
    } else {
        (Reason::SubjectDeleted, "all versions are deleted; consumers can still fetch them by id")
    }
}
