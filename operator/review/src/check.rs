//! The mistakes in a set of manifests: what the API server, the operator or the brokers would refuse.

pub(crate) mod admission;
mod clusters;
pub(crate) mod configs;
mod external;
pub(crate) mod schemas;
mod topics;
mod users;
mod workers;

use std::collections::{BTreeMap, BTreeSet};

use api::{AnyResource, FileError, SecretKeyRef, Violation};
use plan::objects::verdict::Verdict;
use plan::{Health, Reason};

use crate::fleet::Fleet;
pub use crate::fleet::facts_for_users;
use crate::input::{Entry, Id, Kind, Manifests, Role};
pub(crate) use topics::risks;
pub(crate) use users::granted_acls;
pub use users::user_stalls;
pub use workers::link_stalls;

/// An error, a warning or an unchecked part of one resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// How certain and serious the finding is.
    pub severity: Severity,
    /// The reason, usually that of the condition which the resource would get.
    pub reason: &'static str,
    /// The file, line, field and message.
    pub at_line: FileError,
    pub(crate) id: Id,
}

/// How certain and serious a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// The resource would be refused, or would not work.
    Error,
    /// The resource is accepted, with a risk.
    Warning,
    /// Something could not be checked.
    Unknown,
}

/// Checks manifests as if all were applied for the first time, after those of `context`. The findings are in the order of
/// their files and lines.
pub fn check(manifests: &Manifests, context: &Manifests) -> Vec<Finding> {
    let nothing = Fleet::default();
    let existing = Fleet::new(&Vec::from_iter(&context.entries), &nothing);
    let fleet = Fleet::new(&Vec::from_iter(context.entries.iter().chain(&manifests.entries)), &existing);

    let mut findings = in_fleet(&fleet);
    findings.extend(duplicates(&fleet, manifests));
    findings.extend(admission::findings(&existing, &fleet));

    findings.extend(unknown_references(&fleet, manifests.entries.iter()));

    findings.retain(|finding| fleet.entries[&finding.id].role == Role::Reviewed);
    findings.sort_by(|one, other| {
        (&one.at_line.file, one.at_line.line).cmp(&(&other.at_line.file, other.at_line.line))
    });
    findings
}

/// The findings that do not depend on what exists already.
pub(crate) fn in_fleet(fleet: &Fleet<'_>) -> Vec<Finding> {
    let secret_owners =
        [Kind::Cluster, Kind::ExternalCluster, Kind::Link].into_iter().flat_map(|kind| fleet.with_kind(kind));
    let secret_owners: Vec<&AnyResource> =
        secret_owners.filter_map(|entry| entry.resource.as_ref()).collect();

    let mut all = Vec::new();
    for entry in fleet.entries.values().filter(|entry| entry.id.kind.is_ottlas()) {
        let mut findings = Findings::new(entry);
        findings.add_invalid_fields();
        findings.add_unresolved();
        check_references(fleet, &mut findings);
        check_claim(fleet, &mut findings);
        configs::check_keys(fleet, &mut findings);

        if let Some(resource) = &entry.resource {
            findings.stalls(
                plan::kinds::declared_secrets::check_declared(resource, secret_owners.iter().copied()).err(),
            );
            match resource {
                AnyResource::KafkaCluster(_) => clusters::check(fleet, &mut findings),
                AnyResource::KafkaExternalCluster(cluster) => {
                    external::check(fleet, &cluster.spec, &mut findings)
                }
                AnyResource::KafkaTopic(_) => topics::check(fleet, &mut findings),
                AnyResource::KafkaUser(_) => users::check(fleet, &mut findings),
                AnyResource::KafkaGroup(_) => configs::check_group(fleet, &mut findings),
                AnyResource::KafkaSchema(_) => schemas::check(fleet, &mut findings),
                AnyResource::KafkaMirrorLink(_) => workers::check_link(fleet, &mut findings),
                AnyResource::KafkaConnect(_) => workers::check_connect(fleet, &mut findings),
                AnyResource::KafkaConnector(_) => workers::check_connector(fleet, &mut findings),
            }
        }
        all.extend(findings.list);
    }
    all
}

/// The findings of resources that are declared again later. A fleet keeps only the later one, so
/// the earlier one's own mistakes are found here.
pub(crate) fn duplicates(fleet: &Fleet<'_>, manifests: &Manifests) -> Vec<Finding> {
    let mut all = Vec::new();
    let mut seen = BTreeMap::new();
    for entry in manifests.entries.iter().filter(|entry| entry.id.kind.is_ottlas()) {
        let Some(earlier) = seen.insert(&entry.id, entry) else { continue };

        let mut findings = Findings::new(earlier);
        findings.add_invalid_fields();
        configs::check_keys(fleet, &mut findings);

        let FileError { file, line, .. } = entry.place.error_at("metadata.name", "");
        let message = format!(
            "{} '{}' is declared again at {file}:{line}: remove one, or review each Kubernetes cluster by itself",
            entry.id.kind.name(),
            entry.id
        );
        findings.error(Reason::NameConflict, "metadata.name", message);
        all.extend(findings.list);
    }
    all
}

/// One finding for each cluster or `KafkaConnect` that `entries` need and the fleet lacks, at the
/// first entry that references it.
pub(crate) fn unknown_references<'a>(
    fleet: &Fleet<'_>,
    entries: impl Iterator<Item = &'a Entry>,
) -> Vec<Finding> {
    let mut all = Vec::new();
    let mut seen = BTreeSet::new();
    for entry in entries {
        for (field, id) in entry.references() {
            if seen.contains(&id) {
                continue;
            }

            let (reason, message) = match fleet.resolve(&id) {
                Some(found) => match unusable_part(found) {
                    Some(message) => (crate::Reason::UnresolvedValue, message),
                    None => continue,
                },
                None if alternative(fleet, entry, &id).is_some() => continue,
                None => {
                    let message = format!(
                        "{} '{id}' is not in the input, so nothing was checked against it: add it with --with",
                        id.kind.name()
                    );
                    (crate::Reason::ResourceMissing, message)
                }
            };

            seen.insert(id);
            let mut findings = Findings::new(entry);
            findings.unknown(reason, &field, message);
            all.extend(findings.list);
        }
    }
    all
}

/// Why other resources cannot be fully checked against a cluster or a `KafkaConnect`, if they cannot.
fn unusable_part(parent: &Entry) -> Option<String> {
    /// The fields of a cluster that no check of another resource reads.
    const UNREAD: [&str; 6] = [".storage.", ".resources.", ".template.", ".image", ".advertised.", ".port"];

    let name = format!("{} '{}'", parent.id.kind.name(), parent.id);
    let at = |path: &str| {
        let FileError { file, line, .. } = parent.place.error_at(path, "");
        format!("{file}:{line}")
    };

    if parent.resource.is_none() {
        let place = parent.errors.first().map_or_else(|| at("spec"), ToString::to_string);
        return Some(format!(
            "{name} cannot be read ({place}), so nothing was checked against it: correct it"
        ));
    }

    // A reviewed resource reports its own errors and variables. One from `--with` has no findings.
    if parent.role == Role::Reviewed {
        return None;
    }
    if let Some(error) = parent.errors.first() {
        return Some(format!("{name} has an error ({error}), so checks against it may be wrong: correct it"));
    }
    let path = parent.unresolved.iter().find(|path| !UNREAD.iter().any(|part| path.contains(part)))?;
    Some(format!(
        "{path} of {name} has a ${{VARIABLE}} or is encrypted ({}), so nothing was checked against that field: \
         substitute it first",
        at(path)
    ))
}

/// Reports a reference to a missing resource as a mistake, if the input has another resource that
/// was probably meant.
fn check_references(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    for (field, id) in findings.entry.references() {
        if fleet.resolve(&id).is_some() {
            continue;
        }
        let Some(other) = alternative(fleet, findings.entry, &id) else { continue };

        let advice = if other.name.contains(&id.name) {
            "Kustomize's namePrefix and nameSuffix do not change this field, so use a namespace instead"
        } else {
            "correct the name, or add that resource with --with"
        };
        let message = format!("there is no {} '{id}', only '{other}': {advice}", id.kind.name());
        findings.error(not_found(&id), &field, message);
    }
}

/// The reason for a resource that references a missing cluster or `KafkaConnect`.
pub(crate) fn not_found(id: &Id) -> Reason {
    if id.kind == Kind::Connect { Reason::ConnectNotFound } else { Reason::ClusterNotFound }
}

/// A resource of the same kind and namespace as `missing`, which `entry` does not reference
/// already.
fn alternative<'a>(fleet: &Fleet<'a>, entry: &Entry, missing: &Id) -> Option<&'a Id> {
    let named = entry.references();
    let external =
        fleet.with_kind(Kind::ExternalCluster).filter(|other| other.id.as_reference().kind == missing.kind);
    let resolved =
        fleet.with_kind(missing.kind).chain(external).filter(|other| !other.is_unresolved("metadata"));
    resolved.map(|other| &other.id).find(|id| {
        id.namespace == missing.namespace && named.iter().all(|(_, named)| *named != id.as_reference())
    })
}

/// Reports a resource that declares the same topic, principal, group or subject as an earlier one.
fn check_claim(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let entry = findings.entry;
    let name = entry.kafka_name();
    let Some(first) = fleet.claimants(entry, &name).first().filter(|first| first.id != entry.id) else {
        return;
    };

    let kind = entry.id.kind;
    let owner = format!("{} '{}'", kind.name(), first.id);
    if first.kafka_name() != name {
        let message = format!(
            "'{name}' and the topic '{}' of {owner} differ only in '.' and '_', which Kafka does not allow: rename one",
            first.kafka_name()
        );
        return findings.error(Reason::NameCollides, &entry.name_path(), message);
    }

    let reason = match kind {
        Kind::Topic => Reason::TopicTaken,
        Kind::User => Reason::UserTaken,
        Kind::Group => Reason::GroupConfigsTaken,
        _ => Reason::SubjectTaken,
    };
    let message = format!(
        "{owner} also declares the {} '{name}', which can have only one owner: remove one",
        kind.noun()
    );
    findings.error(reason, &entry.name_path(), message);
}

/// Turns a status message into a violation at the field that the message starts with.
pub fn at_field(message: &str) -> Violation {
    let split = message.split_once(": ").filter(|(path, _)| path.starts_with("spec.") && !path.contains(' '));
    let (path, message) = split.unwrap_or(("", message));
    Violation { path: path.to_owned(), message: message.to_owned() }
}

/// The findings of one resource so far.
struct Findings<'a> {
    entry: &'a Entry,
    list: Vec<Finding>,
}

impl<'a> Findings<'a> {
    fn new(entry: &'a Entry) -> Self {
        Self { entry, list: Vec::new() }
    }

    fn add_invalid_fields(&mut self) {
        for error in &self.entry.errors {
            self.push(Severity::Error, Reason::InvalidSpec.as_str(), error.clone());
        }
    }

    fn add_unresolved(&mut self) {
        let extent = if self.entry.resource.is_some() { "this field" } else { "the whole resource" };
        for path in &self.entry.unresolved {
            let message = format!(
                "the value has a ${{VARIABLE}} or is encrypted, so {extent} was not checked: substitute it first"
            );
            self.unknown(crate::Reason::UnresolvedValue, path, message);
        }
    }

    /// Adds an error, unless it concerns an unresolved value, or a field that the API server refuses already.
    fn error(&mut self, reason: Reason, path: &str, message: impl Into<String>) {
        let is_invalid = self.entry.errors.iter().any(|error| error.field.as_deref() == Some(path));
        if !is_invalid && !self.entry.is_unresolved(path) {
            self.push(Severity::Error, reason.as_str(), self.entry.place.error_at(path, message));
        }
    }

    fn violations(&mut self, reason: Reason, violations: impl IntoIterator<Item = Violation>) {
        for violation in violations {
            self.error(reason, &violation.path, violation.message);
        }
    }

    /// Adds the stalled verdicts, which only a user can resolve. A verdict without a field is put
    /// at the resource's name.
    fn stalls(&mut self, verdicts: impl IntoIterator<Item = Verdict>) {
        for verdict in verdicts.into_iter().filter(|verdict| verdict.health == Health::Stalled) {
            let Violation { path, message } = at_field(&verdict.message);
            let path = match verdict.reason {
                _ if !path.is_empty() => path,
                Reason::AuthorizationDisabled => "spec.authorization".to_owned(),
                _ => self.entry.name_path(),
            };
            if verdict.reason != Reason::NotGranted || !self.entry.is_unresolved("metadata.namespace") {
                self.error(verdict.reason, &path, message);
            }
        }
    }

    /// Reports a key that a Secret lacks. A Secret that is not in the input, or has no data at all,
    /// is accepted, because it may be filled by other means.
    fn check_secret_key(&mut self, fleet: &Fleet<'_>, path: &str, SecretKeyRef { name, key }: &SecretKeyRef) {
        let Some(secret) = fleet.get(&self.entry.neighbour(Kind::Secret, name)) else { return };
        let maps = ["data", "stringData"].into_iter().filter_map(|field| secret.object[field].as_object());

        let keys: Vec<&String> = maps.flat_map(|map| map.keys()).collect();
        if !keys.is_empty() && !keys.contains(&key) {
            self.error(
                Reason::SecretInvalid,
                path,
                format!("Secret '{name}' has no key '{key}': add it, or name another key"),
            );
        }
    }

    fn warning(&mut self, reason: Reason, path: &str, message: impl Into<String>) {
        self.push(Severity::Warning, reason.as_str(), self.entry.place.error_at(path, message));
    }

    fn unknown(&mut self, reason: crate::Reason, path: &str, message: impl Into<String>) {
        self.push(Severity::Unknown, reason.name(), self.entry.place.error_at(path, message));
    }

    fn has_error_in(&self, path: &str) -> bool {
        let errors = self.list.iter().filter(|finding| finding.severity == Severity::Error);
        errors
            .filter_map(|finding| finding.at_line.field.as_ref())
            .any(|field| crate::input::is_within(field, path))
    }

    fn push(&mut self, severity: Severity, reason: &'static str, at_line: FileError) {
        let finding = Finding { severity, reason, at_line, id: self.entry.id.clone() };
        if self.list.last() != Some(&finding) {
            self.list.push(finding);
        }
    }
}
