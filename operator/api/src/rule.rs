//! Validation rules. Each is written twice, side by side: in CEL for the API server, and in Rust for local validation.
//! The manifests in `e2e/invalid` test both forms.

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

/// A CEL transition rule. Only the API server can check it, because local validation has no old value.
pub(crate) struct Transition {
    /// The field that a violation is reported at, as in [`Rule`].
    pub(crate) field: &'static str,
    /// What is wrong, and what to do instead.
    pub(crate) message: &'static str,
    /// The condition in CEL, where `oldSelf` is the previous value.
    pub(crate) cel: &'static str,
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
        let path = match (path, rule.field) {
            ("", field) => field.to_owned(),
            (path, "") => path.to_owned(),
            (path, field) => format!("{path}.{field}"),
        };
        violations.push(Violation::new(path, rule.message));
    }
}

/// The rules as `x-kubernetes-validations`.
pub(crate) fn validations<T>(rules: &[Rule<T>], transitions: &[Transition]) -> Vec<Value> {
    let rules = rules.iter().map(|rule| validation(rule.field, rule.message, rule.cel));
    let transitions = transitions.iter().map(|rule| validation(rule.field, rule.message, rule.cel));
    rules.chain(transitions).collect()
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
