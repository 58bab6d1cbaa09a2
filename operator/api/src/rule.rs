//! Validation rules. Each is written twice, side by side: in CEL for the API server, and in Rust for local validation.
//! The manifests in `e2e/data/invalid` test both forms of a [`Rule`], and the stage `crds` those of a [`Transition`].

use serde_json::{Value, json};

use crate::Violation;

/// A rule for every `T` in a resource.
pub(crate) struct Rule<T> {
    /// The path of the field that a violation is reported at, relative to `T`; empty for `T` itself.
    pub(crate) field: &'static str,
    /// What is wrong, and what to write instead.
    pub(crate) message: &'static str,
    /// The condition in CEL, where `self` is the `T`.
    pub(crate) cel: &'static str,
    /// The same condition in Rust.
    pub(crate) holds: fn(&T) -> bool,
}

/// A rule for every update of a `T`.
pub(crate) struct Transition<T> {
    /// The field that a violation is reported at, as in [`Rule`].
    pub(crate) field: &'static str,
    /// What is wrong, and what to do instead.
    pub(crate) message: &'static str,
    /// The condition in CEL, where `oldSelf` is the previous value.
    pub(crate) cel: &'static str,
    /// The same condition in Rust.
    pub(crate) holds: fn(&Change<'_, T>) -> bool,
}

/// An update of a resource, or of a part that both sides have.
pub(crate) struct Change<'a, T> {
    pub(crate) old: &'a T,
    pub(crate) new: &'a T,
    /// The stored status. Without it, the old spec is assumed to have taken effect.
    pub(crate) status: Option<&'a Value>,
}

impl<'a, T> Change<'a, T> {
    /// A violation for each rule that the update of the value at `path` breaks.
    pub(crate) fn violations(&self, rules: &[Transition<T>], path: &str) -> Vec<Violation> {
        let broken = rules.iter().filter(|rule| !(rule.holds)(self));
        broken.map(|rule| violation(path, rule.field, rule.message)).collect()
    }

    /// The update of one field.
    pub(crate) fn part<P>(&self, field: fn(&T) -> &P) -> Change<'a, P> {
        Change { old: field(self.old), new: field(self.new), status: self.status }
    }

    /// Whether a value is the same on both sides.
    pub(crate) fn keeps<P: PartialEq>(&self, value: fn(&T) -> &P) -> bool {
        value(self.old) == value(self.new)
    }

    /// Whether the operator has set this field of the status, or is assumed to have.
    pub(crate) fn status_has(&self, field: &str) -> bool {
        self.status.is_none_or(|status| !status[field].is_null())
    }

    /// Whether the stored status is about a `KafkaExternalCluster`, which a resource may leave.
    pub(crate) fn is_external(&self) -> bool {
        self.status.is_some_and(|status| !status["externalCluster"].is_null())
    }

    /// A string of the stored status.
    pub(crate) fn status_text(&self, field: &str) -> Option<&'a str> {
        self.status?[field].as_str()
    }
}

/// The message of a rule that rejects a feature that is not implemented yet.
macro_rules! unsupported {
    ($what:literal, $instead:literal) => {
        concat!($what, " not supported in this version of Ottla: ", $instead)
    };
}
pub(crate) use unsupported;

/// Adds a violation for each rule that `value`, located at `path`, breaks.
pub(crate) fn check<T>(rules: &[Rule<T>], path: &str, value: &T, violations: &mut Vec<Violation>) {
    for rule in rules.iter().filter(|rule| !(rule.holds)(value)) {
        violations.push(violation(path, rule.field, rule.message));
    }
}

fn violation(path: &str, field: &str, message: &str) -> Violation {
    let path = match (path, field) {
        ("", field) => field.to_owned(),
        (path, "") => path.to_owned(),
        (path, field) => format!("{path}.{field}"),
    };
    Violation::new(path, message)
}

/// The rules as `x-kubernetes-validations`.
pub(crate) fn validations<T>(rules: &[Rule<T>], transitions: &[Transition<T>]) -> Vec<Value> {
    let rules = rules.iter().map(|rule| validation(rule.field, rule.message, rule.cel));
    let transitions = transitions.iter().map(|rule| validation(rule.field, rule.message, rule.cel));
    rules.chain(transitions).collect()
}

/// Rules that a stored resource may go on breaking, as `x-kubernetes-validations`. Their `oldSelf` is an optional, so the
/// API server evaluates them at the creation too.
pub(crate) fn admission_validations<T>(rules: &[Rule<T>]) -> Vec<Value> {
    let mut all = validations(rules, &[]);
    for validation in &mut all {
        validation["optionalOldSelf"] = true.into();
    }
    all
}

/// One entry of `x-kubernetes-validations`.
pub(crate) fn validation(field: &str, message: &str, cel: &str) -> Value {
    // With another reason the message would show the whole object, or nothing at all, as the invalid value.
    let mut validation = json!({"rule": cel, "message": message, "reason": "FieldValueForbidden"});
    if !field.is_empty() {
        validation["fieldPath"] = format!(".{field}").into();
    }
    validation
}
