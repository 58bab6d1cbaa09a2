//! The lines of one resource, and the changed fields that no line explains yet.

use controller::config::{broker_key_of_name, group_key, topic_key};
use plan::objects::verdict::Verdict;
use serde_json::Value;

use super::fields::{self, FieldChange, text};
use super::{Pair, rules};
use crate::input::{Entry, Kind};
use crate::report::{config_value, listed};
use crate::{Backup, Change, Class, Reason};

/// The longest value that is printed.
const VALUE_BYTES_MAX: usize = 200;

pub(super) struct Lines<'a> {
    /// The resource after the change, or the removed one.
    pub(super) entry: &'a Entry,
    changes: Vec<Change>,
    unexplained: Vec<FieldChange>,
}

impl<'a> Lines<'a> {
    pub(super) fn new(old: Option<&Entry>, entry: &'a Entry) -> Self {
        let unexplained = old.map(|old| fields::changes(Pair { old, new: entry })).unwrap_or_default();
        Self { entry, changes: Vec::new(), unexplained }
    }

    pub(super) fn has_changed_fields(&self) -> bool {
        !self.unexplained.is_empty()
    }

    /// Whether a change at or below `field` has no line yet.
    pub(super) fn is_unexplained(&self, field: &str) -> bool {
        self.unexplained.iter().any(|change| change.path.is_within(field))
    }

    pub(super) fn is_refused(&self) -> bool {
        self.changes.iter().any(|change| change.class == Class::Refused)
    }

    pub(super) fn has_reason(&self, reason: &str) -> bool {
        self.changes.iter().any(|change| change.reason == reason)
    }

    /// Adds a line that explains `field` and all below it. The empty field explains nothing.
    pub(super) fn add(&mut self, reason: Reason, field: &str, message: impl Into<String>) -> &mut Change {
        let mut change = Change::new(self.entry, reason.class(), reason.name(), field, message.into());
        if let Some(changed) = self.unexplained.iter().find(|changed| changed.path.is_within(field)) {
            change.line = self.entry.place.error_at(&changed.path.position, "").line;
        }

        self.explain(field);
        self.changes.push(change);
        self.changes.last_mut().expect("a line was just added")
    }

    /// Adds the line that fails a job because a change may lose records, and the input lacks what would tell.
    pub(super) fn add_not_reviewed(&mut self, advice: &str) {
        if !self.has_reason(Reason::NotReviewed.name()) {
            self.add(Reason::NotReviewed, "", format!("could not be compared in full: {advice}"));
        }
    }

    pub(super) fn add_loss(
        &mut self,
        reason: Reason,
        field: &str,
        message: impl Into<String>,
        backup: Backup,
    ) {
        assert_eq!(
            reason.class(),
            Class::DataLoss,
            "a loss of records must be in the class that `--fail-on data-loss` finds"
        );
        self.add(reason, field, message).backup = Some(backup);
    }

    /// Adds the operator's refusal, unless a check has reported it.
    pub(super) fn refuse(&mut self, verdict: &Verdict) {
        let api::Violation { path, message } = crate::check::at_field(&verdict.message);
        if self.changes.iter().all(|change| change.message != message) {
            self.push(Change::new(self.entry, Class::Refused, verdict.reason.as_str(), &path, message));
        }
    }

    pub(super) fn push(&mut self, change: Change) {
        if change.reason == Reason::UnresolvedValue.name() {
            self.explain(&change.field);
        }
        self.changes.push(change);
    }

    /// Says that the changes at and below `field` need no further line.
    pub(super) fn explain(&mut self, field: &str) {
        self.unexplained.retain(|change| !change.path.is_within(field));
    }

    /// Like [`Self::explain`], for a line that says only that pods restart. A field with another
    /// consequence keeps its own line, or the restart would hide a loss of records or of access.
    pub(super) fn explain_by_restart(&mut self, field: &str) {
        let kind = self.entry.id.kind;
        self.unexplained.retain(|change| {
            !change.path.is_within(field) || rules::find(kind, change).reason != Reason::Changed
        });
    }

    /// All lines, with one for each unexplained field. Nothing about a refused resource is called safe.
    pub(super) fn finish(mut self) -> Vec<Change> {
        let kind = self.entry.id.kind;
        let refusals = self.changes.iter().filter(|change| change.class == Class::Refused);
        let refused_fields: Vec<String> = refusals.map(|change| change.field.clone()).collect();

        if !refused_fields.is_empty() {
            self.changes
                .retain(|change| change.class != Class::Safe || change.reason == Reason::Changed.name());
        }

        for field in std::mem::take(&mut self.unexplained) {
            let rule = rules::find(kind, &field);
            if matches!(rule.reason, Reason::Changed | Reason::NoRule)
                && refused_fields.iter().any(|refused| field.path.is_within(refused))
            {
                continue;
            }

            let mut message = describe(kind, &field);
            let is_blocked = rule.reason == Reason::Changed && !refused_fields.is_empty();
            if !rule.effect.is_empty() && !is_blocked {
                message = format!("{message}: {}", rule.effect);
            }

            let line = self.entry.place.error_at(&field.path.position, "").line;
            self.add(rule.reason, &field.path.label, message).line = line;
        }

        if !refused_fields.is_empty() {
            self.changes.iter_mut().filter(|change| change.class == Class::Safe).for_each(mark_blocked);
        }
        self.changes
    }
}

fn mark_blocked(change: &mut Change) {
    change.class = Reason::Blocked.class();
    change.reason = Reason::Blocked.name();
    change.message += "; not planned until the refusal is resolved";
}

/// Describes a changed field, such as `pools[nodes].storage.size 1Gi -> 2Gi`.
fn describe(kind: Kind, field: &FieldChange) -> String {
    let FieldChange { path, values } = field;
    let name = path.label.strip_prefix("spec.").unwrap_or(&path.label);

    let is_public = has_public_value(kind, field);
    let name = if is_public { name.strip_prefix("config.").unwrap_or(name) } else { name };
    match values.as_ref().and_then(printed) {
        Some(texts) if is_public => {
            format!("{name} {} -> {}", config_value(name, &texts.old), config_value(name, &texts.new))
        }
        _ if values.old.is_null() => format!("{name} is added"),
        _ if values.new.is_null() => format!("{name} is removed"),
        _ => format!("{name} changes"),
    }
}

/// Whether a field's values may be printed. The values of a map may be secrets, unless the map or
/// the key is known not to hold any.
fn has_public_value(kind: Kind, field: &FieldChange) -> bool {
    let Some(key) = &field.path.key else { return field.path.pattern != "spec.schema" };

    let map = field.path.pattern.strip_suffix(key.as_str()).unwrap_or_default();
    let known = match (kind, map) {
        (Kind::Cluster, "spec.config.") => broker_key_of_name(key),
        (Kind::Topic, "spec.config.") | (Kind::Link, "spec.configs.set.") => topic_key(key),
        (Kind::Group, "spec.config.") => group_key(key),
        _ => {
            return [".features.", ".limits.", ".requests.", ".keys.", ".loggers."]
                .iter()
                .any(|end| map.ends_with(end));
        }
    };
    known.is_some_and(|known| !known.is_sensitive())
}

/// The text of a short scalar, or of a list of them; `None` for what must not be printed. A URL may
/// carry a password or a token, and an object such as a pod template may carry anything.
fn printed(value: &Value) -> Option<String> {
    match value {
        Value::Null => Some("unset".to_owned()),
        Value::Object(_) => None,
        Value::Array(items) => {
            Some(format!("[{}]", listed(items.iter().map(printed).collect::<Option<Vec<_>>>()?)))
        }
        Value::String(url) if url.contains("://") && url.contains(['@', '?']) => None,
        Value::String(encrypted) if encrypted.starts_with("ENC[") => None,
        _ => Some(text(value)).filter(|text| text.len() <= VALUE_BYTES_MAX),
    }
}
