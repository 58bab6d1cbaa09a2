//! Checks that a template's `spec` has the fields and types of a Kubernetes pod spec.
//!
//! `k8s-openapi` ignores unknown fields, and its errors have no path. It requires no field, though, so each value can be
//! parsed on its own, inside a pod spec that has nothing else. A field is unknown if it accepts a value that no field has.

use api::Violation;
use k8s_openapi::api::core::v1::PodSpec;
use serde_json::{Map, Value, json};

use super::template::violation;

/// The limit on a template's `spec` as JSON. Its nesting is limited by the fields of a pod spec.
const BYTES_MAX: usize = 64 << 10;
/// The check stops after this many violations.
const VIOLATIONS_MAX: usize = 20;

/// The unknown and mistyped fields of the pod spec at `path`.
pub(super) fn violations(path: &str, spec: &Map<String, Value>) -> Vec<Violation> {
    let spec = json!(spec);
    let bytes = spec.to_string().len();
    if bytes > BYTES_MAX {
        return vec![violation(path, format!("it has {bytes} bytes as JSON: shorten it to {BYTES_MAX}"))];
    }
    let mut check = Check { route: Vec::new(), violations: Vec::new() };
    check.value(path, &spec);
    check.violations
}

struct Check<'a> {
    /// The way from the pod spec to the current value: a field's name, or `None` for an item of a list.
    route: Vec<Option<&'a str>>,
    violations: Vec<Violation>,
}

impl<'a> Check<'a> {
    /// Whether the current field accepts `value`.
    fn accepts(&self, value: Value) -> bool {
        let alone = self.route.iter().rev().fold(value, |inner, step| match *step {
            Some(name) => json!({name: inner}),
            None => json!([inner]),
        });
        serde_json::from_value::<PodSpec>(alone).is_ok()
    }

    fn value(&mut self, path: &str, value: &'a Value) {
        let shallow = match value {
            Value::Object(_) => json!({}),
            Value::Array(_) => json!([]),
            scalar => scalar.clone(),
        };
        if self.violations.len() >= VIOLATIONS_MAX {
            return;
        }
        if !self.accepts(shallow) {
            return self.violations.push(violation(path, self.expected(value)));
        }

        for (index, item) in value.as_array().into_iter().flatten().enumerate() {
            self.route.push(None);
            self.value(&format!("{path}[{index}]"), item);
            self.route.pop();
        }

        for (name, field) in value.as_object().into_iter().flatten() {
            self.route.push(Some(name));
            self.field(&format!("{path}.{name}"), name, field);
            self.route.pop();
        }
    }

    fn field(&mut self, path: &str, name: &str, value: &'a Value) {
        let message = if name.starts_with('$') {
            "patch directives are not supported: remove it; null removes a default".to_owned()
        } else if self.accepts(json!([[]])) {
            let parents = self.route[..self.route.len() - 1].iter().flatten();
            let parent: String = parents.map(|name| format!(".{name}")).collect();
            format!("unknown field in Kubernetes 1.33: see kubectl explain pod.spec{parent}")
        } else if value.is_null() {
            return;
        } else {
            return self.value(path, value);
        };
        if self.violations.len() < VIOLATIONS_MAX {
            self.violations.push(violation(path, message));
        }
    }

    fn expected(&self, value: &Value) -> &'static str {
        let is_scalar = value.is_boolean() || value.is_number();
        let text = if is_scalar { "expected a string: put it in quotes" } else { "expected a string" };
        let integer = if value.is_number() {
            "expected an integer in this field's range"
        } else {
            "expected an integer"
        };

        let kinds = [
            (json!([]), "expected a list"),
            (json!({}), "expected an object"),
            (json!(""), text),
            (json!(0), integer),
        ];
        let kind = kinds.into_iter().find(|(example, _)| self.accepts(example.clone()));
        kind.map_or("expected true or false", |(_, message)| message)
    }
}
