//! The consequences of replacing one set of manifests with another.
//!
//! 1. [`pruning`] decides which objects exist afterwards, and describes the removals.
//! 2. The new side is checked. A mistake is a refusal, unless it is an old one in a resource that stays as it is.
//! 3. Each resource is paired with its predecessor: the one with its name, or else the removed one that owned the same
//!    object in Kafka. Unchanged pairs count too, because their cluster may have changed.
//! 4. The module of the pair's kind explains what it can. Every changed field that is left gets a line from [`rules`], so
//!    a plan is never silent about a field.

mod access;
pub(crate) mod acls;
mod clusters;
mod copies;
mod external;
mod fields;
pub(crate) mod labels;
mod limits;
mod lines;
mod protection;
mod pruning;
pub(crate) mod retention;
mod rules;
mod schemas;
mod secrets;
mod topics;
mod users;
mod workers;

use std::collections::BTreeMap;

use api::AnyResource;

use crate::check::{self, Finding, Severity};
use crate::fleet::Fleet;
use crate::input::{Entry, Id, Kind, Manifests, Tool};
use crate::{Change, Class, Plan, Reason};
use lines::Lines;
pub use pruning::Pruning;

/// Something before and after the change.
#[derive(Clone, Copy)]
pub(crate) struct Pair<T> {
    pub(crate) old: T,
    pub(crate) new: T,
}

type Fleets<'a> = Pair<&'a Fleet<'a>>;

/// Compares two sides. `context` belongs to both, as far as neither has its objects.
pub(crate) fn compare(
    old: &Manifests,
    new: &Manifests,
    context: &Manifests,
    pruning: Pruning,
    tool: Option<Tool>,
) -> Plan {
    let old_fleet =
        Fleet::new(&Vec::from_iter(context.entries.iter().chain(&old.entries)), &Fleet::empty(tool));
    let mut plan = Plan::default();
    let remaining = pruning::remaining(&old_fleet, new, context, pruning, &mut plan);
    let new_fleet = Fleet::new(&remaining, &old_fleet);
    let fleets = Pair { old: &old_fleet, new: &new_fleet };

    let old_findings = by_resource(check::in_fleet(fleets.old));
    let mut findings = check::in_fleet(fleets.new);
    findings.extend(check::duplicates(fleets.new, new));
    findings.extend(check::admission::findings(fleets.old, fleets.new));
    let findings = by_resource(findings);

    let mut touched = Vec::new();
    let mut old_mistakes = 0;
    for entry in fleets.new.entries.values().copied().filter(|entry| entry.id.kind.is_ottlas()) {
        let findings = Pair { old: &old_findings, new: &findings }
            .map(|all| all.get(&entry.id).map_or(&[][..], Vec::as_slice));
        let changes = for_resource(fleets, entry, findings);

        if changes.is_empty() {
            old_mistakes += findings.new.iter().filter(|finding| finding.severity == Severity::Error).count();
        } else if entry.references().iter().all(|(_, id)| !fleets.is_removed(id)) {
            touched.push(entry);
        }
        plan.changes.extend(changes);
    }

    for entry in fleets.old.entries.values().filter(|entry| fleets.is_removed(&entry.id)) {
        let changes = pruning::removal(fleets, entry);
        let may_go_unreported = matches!(entry.id.kind, Kind::Namespace | Kind::Secret | Kind::Misspelt);
        assert!(
            may_go_unreported || !changes.is_empty(),
            "the plan has no line for the removal of {}",
            entry.id
        );
        plan.changes.extend(changes);
    }
    plan.changes.extend(fleets.old.entries.values().filter_map(|entry| pruning::lost_guard(fleets, entry)));
    plan.changes.extend(copies::ended(fleets));
    for finding in check::unknown_references(fleets.new, touched.into_iter()) {
        plan.changes.push(from_finding(fleets.new.entries[&finding.id], &finding));
    }

    if old_mistakes > 0 {
        plan.notes.push(format!(
            "Unchanged resources have {old_mistakes} older error(s), which 'ottla check' lists."
        ));
    }
    if old.resource_count() == 0 {
        plan.notes.push("The old side has no resource of Ottla, so everything counts as new.".to_owned());
    }

    assert!(
        plan.changes.iter().all(|change| change.backup.is_some() == (change.class == Class::DataLoss)),
        "each loss of records, and no other line, must say whether a backup covers it"
    );

    // The worst lines come first, because a report that is too long drops its last ones.
    labels::fold(&mut plan.changes);
    plan.changes.sort_by_key(|change| change.class);
    plan
}

/// The lines of a resource that exists after the change.
fn for_resource(fleets: Fleets<'_>, entry: &Entry, findings: Pair<&[Finding]>) -> Vec<Change> {
    // Nothing was created for a resource whose cluster did not exist, so that name can be corrected.
    let had_no_parent = |old: &Entry| {
        let is_not_found =
            |id: Id| findings.old.iter().any(|finding| finding.reason == check::not_found(&id).as_str());
        !old.is_live() && old.parent().is_some_and(is_not_found)
    };
    let renamed = || fleets.old.counterpart(entry).filter(|old| fleets.is_removed(&old.id));
    let is_corrected = |old: &Entry| had_no_parent(old) && old.parent() != entry.parent();
    let predecessor = fleets.old.get(&entry.id).or_else(renamed).filter(|old| !is_corrected(old));

    let mut lines = Lines::new(predecessor, entry);
    let is_touched = lines.has_changed_fields()
        || predecessor.is_none_or(|old| {
            let has_hidden_fields = entry.resource.is_none() || !entry.unresolved.is_empty();
            old.id != entry.id || (has_hidden_fields && old.object["spec"] != entry.object["spec"])
        });

    for finding in findings.new {
        let is_same = |old: &Finding| {
            old.at_line.field == finding.at_line.field && old.at_line.message == finding.at_line.message
        };
        let is_new = !findings.old.iter().any(is_same);
        let is_shown = match finding.severity {
            Severity::Error => is_new || is_touched,
            // The comparison of an existing topic reports its new risks.
            Severity::Warning => {
                is_new && (predecessor.is_none() || finding.reason != plan::Reason::RiskySettings.as_str())
            }
            Severity::Unknown if is_same_variable(predecessor, entry, finding) => false,
            Severity::Unknown => is_new || is_touched || finding.reason == Reason::UnresolvedValue.name(),
        };
        if is_shown {
            lines.push(from_finding(entry, finding));
        }
    }
    pruning::check_orphaned(fleets, &mut lines);

    match predecessor {
        Some(old) => update(fleets, Pair { old, new: entry }, &mut lines),
        None => creation(fleets, &mut lines),
    }

    let is_observed = fleets.new.external_for(entry).is_some_and(|cluster| cluster.is_observed());
    let mut changes = lines.finish();
    if is_observed {
        changes.iter_mut().for_each(external::mark_observed);
    }
    changes.extend(pruning::forced_replacement(fleets, entry, &changes));
    changes.extend(not_reviewed(predecessor, entry, &changes));
    changes
}

/// Whether a finding is about a variable that both sides have at that place. Its value is taken to stay as it is.
fn is_same_variable(predecessor: Option<&Entry>, entry: &Entry, finding: &Finding) -> bool {
    let (Some(old), Some(path)) = (predecessor, &finding.at_line.field) else { return false };
    let texts = Pair { old, new: entry }.and_then(|entry| entry.unresolved_text(path));
    finding.reason == Reason::UnresolvedValue.name() && texts.is_some_and(|texts| !texts.differs())
}

/// The line that fails a job if a changed part of a resource could not be compared. `changes` are its other lines.
fn not_reviewed(predecessor: Option<&Entry>, entry: &Entry, changes: &[Change]) -> Option<Change> {
    // A new resource replaces no value. A line without a field is only about restarts.
    let is_uncompared = |change: &&Change| {
        let matters = predecessor.is_some() || entry.resource.is_none();
        matters && change.reason == Reason::UnresolvedValue.name() && !change.field.is_empty()
    };
    let first = changes.iter().find(is_uncompared)?;
    if changes.iter().any(|change| change.reason == Reason::NotReviewed.name()) {
        return None;
    }

    let reason = Reason::NotReviewed;
    let message =
        "could not be compared in full: substitute its variables, or compare the manifests yourself";
    Some(Change {
        line: first.line,
        ..Change::new(entry, reason.class(), reason.name(), "", message.to_owned())
    })
}

fn creation(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    match &lines.entry.resource {
        Some(AnyResource::KafkaCluster(_)) => clusters::creation(fleets, lines),
        Some(AnyResource::KafkaExternalCluster(cluster)) => external::creation(&cluster.spec, lines),
        Some(AnyResource::KafkaTopic(_)) => topics::creation(fleets, lines),
        Some(AnyResource::KafkaUser(_)) => users::creation(fleets, lines),
        Some(AnyResource::KafkaMirrorLink(_)) => workers::link_creation(lines),
        _ => {
            lines.add(Reason::Created, "", "is created");
        }
    }
}

fn update(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(resources) = entries.and_then(|entry| entry.resource.as_ref()) else {
        if entries.old.object["spec"] != entries.new.object["spec"] && !lines.is_refused() {
            let message =
                "changes, but one side cannot be read, so the effects are not known: compare the manifests";
            lines.add(Reason::UnresolvedValue, "spec", message);
        }
        return;
    };

    if entries.old.id == entries.new.id {
        let comparable = clusters::without_placeholder_changes(entries);
        let new = comparable.as_ref().unwrap_or(resources.new);
        let mut violations =
            new.transition_violations_with_status(resources.old, entries.old.stored_status());
        let rests_on_placeholder =
            |path: &String| entries.old.unresolved.contains(path) || entries.new.unresolved.contains(path);
        violations.retain(|violation| !rests_on_placeholder(&violation.path));
        if external::is_move(fleets, entries) {
            violations.retain(|violation| !external::CLUSTER_FIELDS.contains(&violation.path.as_str()));
            external::add_move(fleets, entries, lines);
        }
        for violation in &violations {
            lines.add(Reason::TransitionRefused, &violation.path, &violation.message);
        }
        if !violations.is_empty() {
            return lines.explain("spec");
        }
    } else {
        // A renamed resource may spell the namespace of the same cluster in another way, which
        // changes nothing.
        lines.explain("spec.clusterNamespace");
    }

    if let Some(field) = entries.new.id.kind.name_field()
        && entries.old.kafka_name() == entries.new.kafka_name()
    {
        lines.explain(&format!("spec.{field}"));
    }
    for path in entries.old.unresolved.difference(&entries.new.unresolved) {
        lines.add(
            Reason::UnresolvedValue,
            path,
            format!("{path} had a ${{VARIABLE}}, so its change is not known"),
        );
    }

    match entries.new.id.kind {
        Kind::Cluster => clusters::update(fleets, lines),
        Kind::ExternalCluster => external::update(fleets, lines),
        Kind::Topic => topics::update(fleets, entries, lines),
        Kind::User => users::update(fleets, entries, lines),
        Kind::Schema => schemas::update(fleets, entries, lines),
        Kind::Link => workers::link_update(fleets, entries, lines),
        Kind::Connect => workers::connect_update(fleets, entries, lines),
        Kind::Group => external::add_kept_configs(fleets, entries, lines),
        // The other kinds need only the lines that their rules give.
        _ => {}
    }
}

fn from_finding(entry: &Entry, finding: &Finding) -> Change {
    let (class, reason) = match finding.severity {
        Severity::Error => (Class::Refused, finding.reason),
        Severity::Warning => (Class::Safe, Reason::Warning.name()),
        Severity::Unknown => (Class::Unknown, finding.reason),
    };

    let api::FileError { file, line, field, message } = finding.at_line.clone();
    let field = field.unwrap_or_default();
    let message = match class {
        Class::Safe => format!("warning: {message}"),
        Class::Unknown => format!("{field}: {message}"),
        _ => message,
    };
    Change { file, line, ..Change::new(entry, class, reason, &field, message) }
}

fn by_resource(findings: Vec<Finding>) -> BTreeMap<Id, Vec<Finding>> {
    let mut grouped: BTreeMap<Id, Vec<Finding>> = BTreeMap::new();
    for finding in findings {
        grouped.entry(finding.id.clone()).or_default().push(finding);
    }
    grouped
}

impl<T> Pair<T> {
    pub(crate) fn map<U>(self, convert: impl Fn(T) -> U) -> Pair<U> {
        Pair { old: convert(self.old), new: convert(self.new) }
    }

    pub(crate) fn and_then<U>(self, convert: impl Fn(T) -> Option<U>) -> Option<Pair<U>> {
        Some(Pair { old: convert(self.old)?, new: convert(self.new)? })
    }

    pub(crate) fn zip<U>(self, other: Pair<U>) -> Pair<(T, U)> {
        Pair { old: (self.old, other.old), new: (self.new, other.new) }
    }

    pub(crate) fn as_ref(&self) -> Pair<&T> {
        Pair { old: &self.old, new: &self.new }
    }

    pub(crate) fn differs(&self) -> bool
    where
        T: PartialEq,
    {
        self.old != self.new
    }
}

impl Fleets<'_> {
    /// Whether the object with this id, or the one that this reference resolved to, is removed.
    fn is_removed(&self, id: &Id) -> bool {
        self.old.resolve(id).is_some_and(|old| self.new.get(&old.id).is_none())
    }
}
