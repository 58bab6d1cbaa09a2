//! The lines of one resource.
//!
//! The module of a kind *takes* the changed fields that it understands, and adds their lines. Each field that is left gets a
//! line from [`RULES`], or else an unknown one. The values of those fields are never printed, because any may be a secret.

use std::collections::BTreeMap;

use super::fields::FieldChange;
use super::resource::{KAFKA, Resource, USER};
use super::side::ClusterId;
use crate::report::listed;
use crate::{Backup, Change, Class, Reason};

/// The fields whose every change has one effect: the kind, the field, the reason and the effect.
const RULES: [(&str, &str, Reason, &str); 17] = [
    (KAFKA, "spec.kafka.authorization", Reason::AuthorizationChanged, "clients may get other permissions"),
    (
        KAFKA,
        "spec.kafka.listeners[].authentication",
        Reason::AuthenticationChanged,
        "clients may have to log in differently",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].tls",
        Reason::AuthenticationChanged,
        "its clients must change their security protocol",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].configuration.brokerCertChainAndKey",
        Reason::AuthenticationChanged,
        "clients may have to trust another CA",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].type",
        Reason::NetworkAccessChanged,
        "it is reached from other networks, at other addresses",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].networkPolicyPeers",
        Reason::NetworkAccessChanged,
        "other pods can connect",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].configuration.loadBalancerSourceRanges",
        Reason::NetworkAccessChanged,
        "other networks can connect",
    ),
    (KAFKA, "spec.kafka.listeners[].port", Reason::AddressesChanged, "clients need another address"),
    (
        KAFKA,
        "spec.kafka.listeners[].configuration.bootstrap.host",
        Reason::AddressesChanged,
        "clients need another address",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].configuration.bootstrap.nodePort",
        Reason::AddressesChanged,
        "clients need another address",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].configuration.bootstrap.loadBalancerIP",
        Reason::AddressesChanged,
        "clients need another address",
    ),
    (
        KAFKA,
        "spec.kafka.listeners[].configuration.brokers",
        Reason::AddressesChanged,
        "brokers may get other addresses",
    ),
    (
        KAFKA,
        "spec.entityOperator.userOperator.secretPrefix",
        Reason::CredentialsChanged,
        "the users get other Secrets, with new credentials",
    ),
    (
        USER,
        "spec.authentication.password",
        Reason::CredentialsChanged,
        "its previous password may stop being valid",
    ),
    (USER, "spec.quotas", Reason::Changed, "it is throttled at other rates"),
    (USER, "spec.template.secret.metadata", Reason::Changed, "its Secret gets other labels or annotations"),
    ("", "apiVersion", Reason::Changed, "it stays the same resource"),
];

pub(super) struct Lines<'a> {
    pub(super) resource: Resource<'a>,
    cluster: Option<ClusterId<'a>>,
    /// The changed fields that have no line yet.
    fields: Vec<FieldChange<'a>>,
    changes: Vec<Change>,
}

impl<'a> Lines<'a> {
    pub(super) fn new(
        resource: Resource<'a>,
        cluster: Option<ClusterId<'a>>,
        fields: Vec<FieldChange<'a>>,
    ) -> Self {
        Self { resource, cluster, fields, changes: Vec::new() }
    }

    /// Takes the changed fields at or below `pattern`. The caller must add the lines that they need.
    pub(super) fn take(&mut self, pattern: &str) -> Vec<FieldChange<'a>> {
        self.take_if(|field| field.is_within(pattern))
    }

    /// Takes the change of one label or annotation.
    pub(super) fn take_key(&mut self, map: &str, key: &str) -> Option<FieldChange<'a>> {
        self.take_if(|field| field.is_within(map) && field.key() == key).pop()
    }

    pub(super) fn take_if(&mut self, is_taken: impl Fn(&FieldChange<'a>) -> bool) -> Vec<FieldChange<'a>> {
        self.fields.extract_if(.., |field| is_taken(field)).collect()
    }

    /// Returns a field for which the caller has no rule after all.
    pub(super) fn give_back(&mut self, field: FieldChange<'a>) {
        self.fields.push(field);
    }

    pub(super) fn add(&mut self, reason: Reason, path: &str, message: impl Into<String>) {
        self.push(reason.class(), reason.name(), path, message.into());
    }

    /// Adds a line at the position of `field`.
    pub(super) fn add_at(&mut self, reason: Reason, field: &FieldChange<'_>, message: impl Into<String>) {
        self.add(reason, &field.position, message);
        self.changes.last_mut().expect("a line was added").field = field.label();
    }

    pub(super) fn add_unresolved(&mut self, path: &str) {
        let message = format!(
            "{path} changes, and has a ${{VARIABLE}} or is encrypted, so the effect is not known: substitute it first"
        );
        self.add(Reason::UnresolvedValue, path, message);
    }

    /// Adds the line of a field whose effect is not known. `change` says what happens to which field.
    pub(super) fn add_without_rule(&mut self, path: &str, change: &str) {
        self.add(Reason::NoRule, path, format!("{change}; what Strimzi then does is not known"));
    }

    pub(super) fn push(&mut self, class: Class, reason: &'static str, path: &str, message: String) {
        let resource = self.resource;
        let (kind, noun) = resource.kind_names();
        let subject = match self.cluster {
            Some((namespace, name)) if kind != KAFKA => {
                format!("Strimzi {noun} {} ({namespace}/{name})", resource.kafka_name())
            }
            _ => format!("Strimzi {noun} {}", resource.entry.id),
        };

        // Strimzi has no backups, and what else copies the records is not in its manifests.
        let backup = (class == Class::DataLoss).then_some(Backup::Unknown);
        let change = Change::new(resource.entry, class, reason, path, message);
        self.changes.push(Change { kind, subject, backup, ..change });
    }

    /// All lines, with those of the fields that nothing has taken.
    pub(super) fn finish(mut self) -> Vec<Change> {
        self.add_metadata();

        let mut groups: BTreeMap<(String, Option<usize>), Vec<FieldChange<'_>>> = BTreeMap::new();
        for field in std::mem::take(&mut self.fields) {
            let rule = RULES.iter().position(|(kind, pattern, ..)| {
                (kind.is_empty() || *kind == self.resource.kind()) && field.is_within(pattern)
            });
            let depth = rule.map_or_else(|| section_depth(&field), |rule| RULES[rule].1.split('.').count());
            let section = field.steps[..depth.min(field.steps.len())].join(".");
            groups.entry((section, rule)).or_default().push(field);
        }

        for ((section, rule), fields) in groups {
            self.add_group(&section, rule.map(|rule| (RULES[rule].2, RULES[rule].3)), &fields);
        }
        self.changes
    }

    /// Adds the lines of the labels and annotations that are not Strimzi's own. The plan folds those of labels.
    fn add_metadata(&mut self) {
        let is_foreign =
            |field: &FieldChange<'_>, map| field.is_within(map) && !field.key().contains("strimzi.io/");

        for field in self.take_if(|field| is_foreign(field, "metadata.labels")) {
            self.add_at(Reason::Changed, &field, format!("label {} {}", field.key(), field.verb()));
        }

        let annotations = self.take_if(|field| is_foreign(field, "metadata.annotations"));
        if !annotations.is_empty() {
            let keys = listed(annotations.iter().map(|field| field.key().to_owned()));
            self.add(Reason::Changed, "metadata.annotations", format!("annotations change: {keys}"));
        }
    }

    /// Adds one line for the changed fields of one section.
    fn add_group(&mut self, section: &str, rule: Option<(Reason, &str)>, fields: &[FieldChange<'_>]) {
        let first = &fields[0];
        let change = match fields.len() {
            1 => format!("{} {}", first.label(), first.verb()),
            count => format!("{section} changes in {count} fields"),
        };

        match rule {
            Some((reason, effect)) => self.add_at(reason, first, format!("{change}: {effect}")),
            None if fields.len() == 1 && first.is_unresolved() => self.add_unresolved(&first.position),
            None => self.add_without_rule(&first.position, &change),
        }
        self.changes.last_mut().expect("a line was added").field =
            if fields.len() == 1 { first.label() } else { section.to_owned() };
    }
}

/// The number of a path's steps that name its section, such as `spec.kafka.template`. A section gets one line.
fn section_depth(field: &FieldChange<'_>) -> usize {
    let is_any = |patterns: &[&str]| patterns.iter().any(|pattern| field.is_within(pattern));
    if is_any(&["metadata", "spec.config", "spec.kafka.config"]) {
        field.steps.len()
    } else if is_any(&["spec.kafka", "spec.zookeeper", "spec.entityOperator"]) {
        3
    } else {
        2
    }
}
