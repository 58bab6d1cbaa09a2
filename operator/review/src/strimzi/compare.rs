//! The consequences of replacing one set of Strimzi's manifests with another.
//!
//! 1. [`new_side`] decides which resources exist afterwards.
//! 2. Each of them is paired with its predecessor. Unchanged pairs count too, because their cluster may have changed.
//! 3. A mistake is a refusal, unless it is an old one in a resource that stays as it is.
//! 4. The module of the kind explains what it can, and [`Lines`] gives every other changed field a line.

use std::collections::BTreeSet;

use super::check::{meant_cluster, missing_cluster, mistakes};
use super::fields;
use super::lines::Lines;
use super::nodes::{self, Nodes};
use super::resource::{
    CLUSTER_LABEL, CLUSTER_LABEL_PATH, KAFKA, PAUSED, POOL, Resource, TOPIC, USER, is_unresolved_text,
};
use super::side::Side;
use super::{clusters, topics, users};
use crate::check::{Finding, Severity};
use crate::compare::{Pair, labels};
use crate::input::{Entry, Id, Kind, Manifests, Role, Tool};
use crate::{Backup, Change, Class, Options, Plan, Pruning, Reason};

/// What the lines of every resource depend on.
struct Comparison<'a> {
    sides: Pair<&'a Side<'a>>,
    tool: Option<Tool>,
    /// Whether an API server has printed the old side.
    is_old_live: bool,
}

/// The number of Strimzi's resources that either side has.
pub(crate) fn distinct_count(old: &Manifests, new: &Manifests) -> usize {
    BTreeSet::from_iter(old.strimzi.iter().chain(&new.strimzi).map(|entry| Resource { entry }.key())).len()
}

/// Compares Strimzi's resources of two sides. The lines are not sorted.
pub(crate) fn compare(old: &Manifests, new: &Manifests, context: &Manifests, options: Options) -> Plan {
    let mut plan = Plan::default();
    let is_old_live = !old.strimzi.is_empty() && old.strimzi.iter().all(Entry::is_live);
    let old_side =
        Side::new(context.strimzi.iter().chain(&old.strimzi), context.entries.iter().chain(&old.entries));
    let new_side = new_side(&old_side, new, options, is_old_live, &mut plan);
    let sides = Pair { old: &old_side, new: &new_side };
    let comparison = Comparison { sides, tool: options.tool, is_old_live };

    let mut missing_clusters = BTreeSet::new();
    let mut old_mistakes = 0;
    for resource in sides.new.resources.values().copied() {
        let findings = mistakes(sides.new, resource);
        let changes = comparison.for_resource(resource, &findings);
        if changes.is_empty() {
            old_mistakes += findings.iter().filter(|finding| finding.severity == Severity::Error).count();
        } else if let Some(message) = missing_cluster(sides.new, resource)
            && sides.old.cluster_for(resource).is_none()
            && missing_clusters.insert(sides.new.cluster_id(resource))
        {
            plan.changes.extend(line(
                sides.new,
                resource,
                Reason::ResourceMissing,
                CLUSTER_LABEL_PATH,
                message,
            ));
        }
        plan.changes.extend(changes);
    }

    let mut pruned_namespaces = BTreeSet::new();
    for resource in sides.old.resources.values().copied().filter(|old| sides.new.get(old.key()).is_none()) {
        let namespace = pruned_namespace(sides, resource.namespace());
        if let Some(namespace) = namespace.filter(|namespace| pruned_namespaces.insert(&namespace.id)) {
            let reason = Reason::NamespaceDeleted;
            let message = "is deleted with all its resources, Secrets and PVCs".to_owned();
            let change = Change::new(namespace, reason.class(), reason.name(), "", message);
            plan.changes.push(Change { backup: Some(Backup::Unknown), ..change });
        }
        plan.changes.extend(comparison.removal(resource));
    }
    labels::fold(&mut plan.changes);

    if old_mistakes > 0 {
        plan.notes.push(format!(
            "Unchanged resources of Strimzi have {old_mistakes} older error(s), which 'ottla check --strimzi' lists."
        ));
    }
    if old.strimzi.is_empty() && !new.strimzi.is_empty() {
        plan.notes.push("The old side has no resource of Strimzi, so all of them count as new.".to_owned());
    }
    if !plan.changes.is_empty() {
        plan.notes.push("Which pods Strimzi restarts is not known, also for a safe change.".to_owned());
    }
    plan
}

/// The objects that exist after the change. Those that stay although the new side lacks them are reported in `plan`.
fn new_side<'a>(
    old: &Side<'a>,
    new: &'a Manifests,
    options: Options,
    is_old_live: bool,
    plan: &mut Plan,
) -> Side<'a> {
    let stays_live = is_old_live && options.pruning == Pruning::ManifestsOnly;
    let keeping_tool = |entry: &Entry| entry.keeping_tool(options.tool);

    let is_kept = |entry: &&Entry| entry.role == Role::Context || stays_live || keeping_tool(entry).is_some();
    let others = Vec::from_iter(old.others.values().copied().filter(is_kept).chain(&new.entries));

    // Deleting a namespace deletes everything in it, also the objects that are protected from pruning or still declared.
    let remaining_ids = BTreeSet::from_iter(others.iter().map(|entry| &entry.id));
    let survives = |entry: &&Entry| {
        let namespace = Id::new(Kind::Namespace, "", &entry.id.namespace);
        !old.others.contains_key(&namespace) || remaining_ids.contains(&namespace)
    };

    let declared = BTreeSet::from_iter(new.strimzi.iter().map(|entry| Resource { entry }.key()));
    let mut remaining = Vec::new();
    let mut undeclared_count = 0;
    for resource in old.resources.values().copied().filter(|old| !declared.contains(&old.key())) {
        let entry = resource.entry;
        if !is_kept(&entry) || !survives(&entry) {
            continue;
        }
        remaining.push(entry);

        if entry.role == Role::Context {
            continue;
        }
        if stays_live {
            undeclared_count += 1;
        } else if let Some(tool) = keeping_tool(entry) {
            let caveat = if options.tool.is_none() { "; another tool would delete it" } else { "" };
            let message = format!("leaves the manifests, but {tool} is told not to prune it{caveat}");
            plan.changes.extend(line(old, resource, Reason::Kept, "", message));
        }
    }
    if undeclared_count > 0 {
        plan.notes.push(format!(
            "{undeclared_count} live resource(s) of Strimzi are not in the new side and stay; --prune plans their removal."
        ));
    }

    remaining.extend(new.strimzi.iter().filter(survives));
    Side::new(remaining, others)
}

/// The manifest of a namespace that the change deletes.
fn pruned_namespace<'a>(sides: Pair<&Side<'a>>, name: &str) -> Option<&'a Entry> {
    let id = Id::new(Kind::Namespace, "", name);
    sides.old.others.get(&id).copied().filter(|_| !sides.new.others.contains_key(&id))
}

/// A single line about a resource.
fn line<'a>(
    side: &Side<'a>,
    resource: Resource<'a>,
    reason: Reason,
    path: &str,
    message: String,
) -> Vec<Change> {
    let mut lines = Lines::new(resource, side.cluster_id(resource), Vec::new());
    lines.add(reason, path, message);
    lines.finish()
}

impl<'a> Comparison<'a> {
    /// The lines of a resource that exists after the change, and has these mistakes then.
    fn for_resource(&self, resource: Resource<'a>, findings: &[Finding]) -> Vec<Change> {
        let predecessor = self.predecessor(resource);
        let resources = predecessor.map(|old| Pair { old, new: resource });
        let fields =
            resources.map_or_else(Vec::new, |resources| fields::changes(resources, self.is_old_live));
        let is_touched = predecessor.is_none() || !fields.is_empty();

        let mut lines = Lines::new(resource, self.sides.new.cluster_id(resource), fields);
        self.add_findings(predecessor, findings, is_touched, &mut lines);
        if self.has_changed_duplicates(resource) {
            let message = "is declared more than once, and only the last declaration was compared";
            lines.add(Reason::NotReviewed, "", message);
        }

        match resources {
            Some(resources) => self.update(resources, &mut lines),
            None => self.creation(&mut lines),
        }

        let mut changes = lines.finish();
        if let Some(resources) = resources.filter(|_| is_touched) {
            changes.extend(self.consequences(resources, &changes));
        }
        if is_touched && resource.has_flag(PAUSED) {
            for change in changes.iter_mut().filter(|change| change.field.starts_with("spec")) {
                change.message += " (once its reconciliation is no longer paused)";
            }
        }
        changes
    }

    /// The resource with the same name, or else the removed one that has left the same topic behind.
    fn predecessor(&self, resource: Resource<'a>) -> Option<Resource<'a>> {
        let Pair { old, new } = self.sides;
        if let Some(same) = old.get(resource.key()) {
            // Strimzi has ignored a resource whose label named no cluster, so correcting the label creates it.
            let was_ignored = same.cluster_label().is_none() || meant_cluster(old, same).is_some();
            let is_corrected = was_ignored && same.cluster_label() != resource.cluster_label();
            return (!is_corrected || ![POOL, TOPIC, USER].contains(&same.kind())).then_some(same);
        }

        let has_left_it = |other: &Resource<'a>| {
            !other.is_managed()
                && other.kafka_name() == resource.kafka_name()
                && new.get(other.key()).is_none()
        };
        old.namesakes(resource).iter().copied().find(has_left_it).filter(|_| resource.kind() == TOPIC)
    }

    fn add_findings(
        &self,
        old: Option<Resource<'a>>,
        findings: &[Finding],
        is_touched: bool,
        lines: &mut Lines<'a>,
    ) {
        if findings.is_empty() {
            return;
        }

        let old_findings = old.map_or_else(Vec::new, |old| mistakes(self.sides.old, old));
        let known =
            BTreeSet::from_iter(old_findings.iter().map(|old| (&old.at_line.field, &old.at_line.message)));
        for Finding { severity, reason, at_line, .. } in findings {
            let is_new = !known.contains(&(&at_line.field, &at_line.message));
            let path = at_line.field.as_deref().unwrap_or_default();
            match severity {
                Severity::Error if is_new || is_touched => {
                    // The refusal is all that happens to the field.
                    lines.take_if(|field| field.position == path);
                    lines.push(Class::Refused, reason, path, at_line.message.clone());
                }
                Severity::Warning if is_new => {
                    lines.add(Reason::Warning, path, format!("warning: {}", at_line.message))
                }
                _ => {}
            }
        }
    }

    /// Whether a declaration changes that a later one of the same resource hides.
    fn has_changed_duplicates(&self, resource: Resource<'a>) -> bool {
        let replaced = self.sides.map(|side| {
            let replaced = side.replaced.get(&resource.key()).into_iter().flatten();
            Vec::from_iter(replaced.map(|resource| &resource.entry.object))
        });
        replaced.differs()
    }

    fn creation(&self, lines: &mut Lines<'a>) {
        let resource = lines.resource;
        if !resource.has_rules() {
            let message =
                format!("is created, and this version has no rules for Strimzi's {}", resource.kind());
            return lines.add(Reason::NoRule, "", message);
        }
        if let Some(unreadable) = resource.unreadable() {
            let message =
                format!("is created, and cannot be read: {}: {}", unreadable.path, unreadable.message);
            return lines.add(Reason::NotReviewed, "", message);
        }

        match resource.kind() {
            POOL => nodes::creation(self.sides.old.cluster_for(resource), lines),
            TOPIC => topics::creation(lines),
            USER => users::creation(self.sides.new.cluster_for(resource), lines),
            _ => lines.add(Reason::Created, "", "is created"),
        }
    }

    fn update(&self, resources: Pair<Resource<'a>>, lines: &mut Lines<'a>) {
        let guards = resources.map(|resource| resource.entry.keeping_tool(self.tool));
        if let Some(tool) = guards.old.filter(|_| guards.new.is_none() && !self.is_old_live) {
            lines.add(Reason::ProtectionRemoved, "metadata", format!("{tool} may now prune it"));
        }

        if !resources.new.has_rules() {
            if !lines.take("spec").is_empty() {
                let message = format!(
                    "its spec changes, and this version has no rules for Strimzi's {}",
                    resources.new.kind()
                );
                lines.add(Reason::NoRule, "spec", message);
            }
            return;
        }
        if let Some(unreadable) = resources.new.unreadable().or_else(|| resources.old.unreadable()) {
            let is_compared = |field: &fields::FieldChange<'_>| field.is_within("metadata");
            if !lines.take_if(|field| !is_compared(field)).is_empty() {
                let message = format!(
                    "changes, and one side cannot be read: {}: {}",
                    unreadable.path, unreadable.message
                );
                lines.add(Reason::NotReviewed, "", message);
            }
            return;
        }

        add_pause(resources, lines);
        if resources.new.kind() != KAFKA && lines.take_key("metadata.labels", CLUSTER_LABEL).is_some() {
            self.add_move(resources, lines);
        }

        let clusters = self.sides.zip(resources).map(|(side, resource)| side.cluster_for(resource));
        match resources.new.kind() {
            KAFKA => clusters::update(
                clusters.map(|cluster| cluster.expect("each readable Kafka is a cluster")),
                lines,
            ),
            POOL => nodes::update(resources.map(Nodes::for_pool), clusters.new, lines),
            TOPIC if resources.map(Resource::cluster_label).differs() => {
                topics::update(resources, Pair { old: clusters.new, new: clusters.new }, lines);
            }
            TOPIC => topics::update(resources, clusters, lines),
            _ => users::update(resources, self.sides, lines),
        }
    }

    /// Adds the line of a pool, topic or user whose label names another cluster.
    fn add_move(&self, resources: Pair<Resource<'a>>, lines: &mut Lines<'a>) {
        let Pair { old, new } = resources.map(|resource| resource.cluster_label().unwrap_or_default());
        if is_unresolved_text(old) || is_unresolved_text(new) {
            return lines.add_unresolved(CLUSTER_LABEL_PATH);
        }

        let leaves = format!("leaves the cluster '{old}'");
        match resources.new.kind() {
            POOL => nodes::removal(Nodes::for_pool(resources.old), &leaves, lines),
            USER => {
                let message = format!("{leaves}, and loses its credentials, ACLs and quotas there");
                lines.add(Reason::UserRevoked, CLUSTER_LABEL_PATH, message);
            }
            _ => {
                let message = format!("{leaves}, where its records stay without a manifest; none are copied");
                lines.add(Reason::Moved, CLUSTER_LABEL_PATH, message);
            }
        }
    }

    /// The lines that follow from the other `changes` of a changed resource.
    fn consequences(&self, resources: Pair<Resource<'a>>, changes: &[Change]) -> Vec<Change> {
        let resource = resources.new;
        let mut lines = Lines::new(resource, self.sides.new.cluster_id(resource), Vec::new());

        if changes.iter().any(|change| change.reason == Reason::UnresolvedValue.name()) {
            let message =
                "could not be compared in full: substitute its variables, or compare the manifests yourself";
            lines.add(Reason::NotReviewed, "", message);
        }

        let is_ephemeral = match resource.kind() {
            KAFKA => self
                .sides
                .old
                .cluster_for(resource)
                .is_some_and(|cluster| Nodes::in_cluster(cluster).any(Nodes::has_ephemeral_volume)),
            POOL => Nodes::for_pool(resources.old).has_ephemeral_volume(),
            _ => false,
        };
        let may_reach_pods =
            |change: &Change| change.field.starts_with("spec") && change.class != Class::Refused;
        if is_ephemeral && changes.iter().any(may_reach_pods) {
            let message =
                "has ephemeral storage: each pod that Strimzi restarts for this change loses its data";
            lines.add(Reason::DependsOnLiveState, "", message);
        }

        let mut consequences = lines.finish();
        consequences.extend(self.forced_replacement(resources));
        consequences
    }

    /// The lines of a changed resource that its tool deletes and creates again. Flux does that only when the API server
    /// refuses an update, and Strimzi refuses in the status instead.
    fn forced_replacement(&self, resources: Pair<Resource<'a>>) -> Vec<Change> {
        let cause = if resources.new.entry.is_forced_by_argo_cd(self.tool) {
            "Argo CD's Force=true deletes the resource at each sync"
        } else if resources.new.entry.is_hook(self.tool) {
            "Helm and Argo CD delete a hook before they run it again"
        } else {
            return Vec::new();
        };

        let mut changes = self.removal(resources.old);
        for change in &mut changes {
            change.message = format!("{cause}: {}", change.message);
        }
        changes
    }

    fn removal(&self, resource: Resource<'a>) -> Vec<Change> {
        let mut lines = Lines::new(resource, self.sides.old.cluster_id(resource), Vec::new());
        let is_namespace_pruned = pruned_namespace(self.sides, resource.namespace()).is_some();
        let cluster_namespace = self.sides.old.cluster_id(resource).map(|(namespace, _)| namespace);
        let loses_pvcs = cluster_namespace.is_some_and(|name| pruned_namespace(self.sides, name).is_some());

        match resource.kind() {
            KAFKA | POOL if is_namespace_pruned => {
                let message =
                    "is removed, and the pruning of its namespace deletes its PVCs with all records";
                lines.add(Reason::VolumesDeleted, "", message);
            }
            TOPIC if loses_pvcs && self.sides.old.cluster_for(resource).is_some() => {
                let message = "the topic and its records are deleted: its cluster's PVCs are deleted";
                lines.add(Reason::TopicDeleted, "", message);
            }
            KAFKA | POOL if resource.unreadable().is_some() => {
                lines.add(
                    Reason::NotReviewed,
                    "",
                    "is removed, and cannot be read, so its volumes may be deleted",
                );
            }
            KAFKA => clusters::removal(self.sides, &mut lines),
            POOL => nodes::removal(Nodes::for_pool(resource), "is removed", &mut lines),
            TOPIC => topics::removal(self.sides, &mut lines),
            USER => users::removal(&mut lines),
            kind => lines.add(
                Reason::NoRule,
                "",
                format!("is removed, and this version has no rules for Strimzi's {kind}"),
            ),
        }
        lines.finish()
    }
}

/// Adds the line of a reconciliation that is paused or resumed.
fn add_pause(resources: Pair<Resource<'_>>, lines: &mut Lines<'_>) {
    // Strimzi reads the annotation of a pool's `Kafka`, not that of the pool.
    if resources.new.kind() == POOL || !resources.map(|resource| resource.has_flag(PAUSED)).differs() {
        return;
    }

    lines.take_key("metadata.annotations", PAUSED);
    let path = format!("metadata.annotations.{PAUSED}");
    if resources.new.has_flag(PAUSED) {
        let message = "its reconciliation is paused: changes are not applied, but removing the resource still takes effect";
        lines.add(Reason::Stopped, &path, message);
    } else {
        let message = "its reconciliation resumes, and applies all that has changed during the pause";
        lines.add(Reason::DependsOnLiveState, &path, message);
    }
}
