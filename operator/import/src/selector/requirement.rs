//! Kubernetes label selectors as lists of requirements.

use serde_json::{Map, Value, json};

use crate::inventory::Labels;

/// One condition on a label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Requirement {
    pub(super) key: String,
    /// The values of `In` and `NotIn`; `None` for `Exists` and `DoesNotExist`.
    pub(super) values: Option<Vec<String>>,
    /// Whether the operator is `In` or `Exists`.
    pub(super) is_positive: bool,
}

impl Requirement {
    pub(super) fn one_of<'a>(key: &str, values: impl IntoIterator<Item = &'a str>) -> Self {
        let mut values: Vec<String> = values.into_iter().map(str::to_owned).collect();
        values.sort();
        values.dedup();
        Self { key: key.to_owned(), values: Some(values), is_positive: true }
    }

    pub(super) fn negated(self) -> Self {
        Self { is_positive: !self.is_positive, ..self }
    }

    pub(super) fn holds(&self, labels: &Labels) -> bool {
        let is_listed = |value: &String| self.values.as_ref().is_none_or(|values| values.contains(value));
        labels.get(&self.key).is_some_and(is_listed) == self.is_positive
    }
}

pub(super) fn all_hold(requirements: &[Requirement], labels: &Labels) -> bool {
    requirements.iter().all(|requirement| requirement.holds(labels))
}

/// `None` if Kubernetes would refuse the selector.
pub(super) fn parse(selector: &Value) -> Option<Vec<Requirement>> {
    let mut requirements = Vec::new();
    for (name, part) in selector.as_object()?.iter().filter(|(_, part)| !part.is_null()) {
        match name.as_str() {
            "matchLabels" => {
                for (key, value) in part.as_object()? {
                    requirements.push(Requirement::one_of(key, [value.as_str()?]));
                }
            }
            "matchExpressions" => {
                for expression in part.as_array()? {
                    requirements.push(parse_expression(expression)?);
                }
            }
            _ => return None,
        }
    }
    Some(requirements)
}

fn parse_expression(expression: &Value) -> Option<Requirement> {
    if !expression.as_object()?.keys().all(|name| ["key", "operator", "values"].contains(&name.as_str())) {
        return None;
    }

    let key = expression["key"].as_str()?;
    let operator = expression["operator"].as_str()?;
    let positive = match operator {
        "In" | "NotIn" => {
            let values = expression["values"].as_array()?.iter().map(Value::as_str);
            Requirement::one_of(key, values.collect::<Option<Vec<_>>>()?)
        }
        "Exists" | "DoesNotExist" => Requirement { key: key.to_owned(), values: None, is_positive: true },
        _ => return None,
    };
    Some(if matches!(operator, "In" | "Exists") { positive } else { positive.negated() })
}

pub(super) fn to_json(requirements: &[Requirement]) -> Value {
    let mut labels = Map::new();
    let mut expressions = Vec::new();
    for Requirement { key, values, is_positive } in requirements {
        match (values.as_deref(), is_positive) {
            (Some([value]), true) if !labels.contains_key(key) => {
                labels.insert(key.clone(), value.as_str().into());
            }
            (Some(values), true) => expressions.push(json!({"key": key, "operator": "In", "values": values})),
            (Some(values), false) => {
                expressions.push(json!({"key": key, "operator": "NotIn", "values": values}))
            }
            (None, true) => expressions.push(json!({"key": key, "operator": "Exists"})),
            (None, false) => expressions.push(json!({"key": key, "operator": "DoesNotExist"})),
        }
    }

    let selector =
        crate::field::object([("matchLabels", labels.into()), ("matchExpressions", expressions.into())]);
    if selector.is_null() { json!({}) } else { selector }
}
