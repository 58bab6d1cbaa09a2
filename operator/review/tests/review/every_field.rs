//! Changes every field of every CRD, one at a time and in both directions.
//!
//! A generated value often breaks a rule. A refusal counts only if it names the field, or the test would pass without any
//! comparison.

use ottla_review::{Change, Class, Reason, Role, check};
use serde_json::{Value, json};

use crate::repository::{Repository, shop};

/// A field that has no fields of its own.
struct Leaf<'a> {
    /// The steps from the resource to it, with the schema of each. `None` is the first item of a list.
    steps: Vec<(Option<&'a str>, &'a Value)>,
}

#[test]
fn no_plan_is_silent_about_a_field() {
    let mut failures = Vec::new();
    for crd in api::crds() {
        let kind = &crd["spec"]["names"]["kind"];
        let resource = shop()
            .0
            .into_iter()
            .chain(crate::external::legacy().0)
            .find(|object| object["kind"] == *kind)
            .unwrap();

        let spec = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"];
        let leaves = leaves(vec![(Some("spec"), spec)]);
        assert!(leaves.len() > 3, "{kind}");

        for leaf in leaves {
            failures
                .extend(leaf.failure(&resource).map(|failure| format!("{kind} {}: {failure}", leaf.path())));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn leaves<'a>(steps: Vec<(Option<&'a str>, &'a Value)>) -> Vec<Leaf<'a>> {
    let (_, schema) = steps[steps.len() - 1];
    let below = |step| leaves([steps.clone(), vec![step]].concat());

    if let Some(properties) = schema["properties"].as_object() {
        properties.iter().flat_map(|(name, property)| below((Some(name.as_str()), property))).collect()
    } else if schema["items"].is_object() && !is_always_refused(schema) {
        below((None, &schema["items"]))
    } else if schema["additionalProperties"].is_object() {
        below((Some("key"), &schema["additionalProperties"]))
    } else {
        vec![Leaf { steps }]
    }
}

/// Such a field exists only to say where it belongs.
fn is_always_refused(schema: &Value) -> bool {
    schema["description"].as_str().is_some_and(|text| text.starts_with("Always refused"))
}

impl Leaf<'_> {
    fn failure(&self, resource: &Value) -> Option<String> {
        let (_, schema) = self.steps[self.steps.len() - 1];
        let mut sides = [0, 1].map(|variant| self.set(resource, sample(schema, variant)));

        if is_always_refused(schema) {
            let plan = Repository(vec![resource.clone()]).plan(&sides[0]);
            return plan
                .changes
                .iter()
                .all(|change| change.reason != "InvalidSpec")
                .then(|| "accepted".to_owned());
        }

        // A field with one possible value changes with the object around it.
        if sides[0].0 == sides[1].0 {
            sides[1] = Leaf { steps: self.steps[..self.steps.len() - 1].to_vec() }.set(resource, Value::Null);
        }

        [(&sides[0], &sides[1]), (&sides[1], &sides[0])].into_iter().find_map(|(old, new)| {
            let findings = check::check(&new.read(Role::Reviewed), &Default::default());
            let is_a_finding = |change: &Change| {
                findings.iter().any(|finding| change.message.ends_with(&finding.at_line.message))
            };

            let changes = old.plan(new).changes;
            let is_compared = changes.iter().any(|change| {
                if is_a_finding(change) {
                    self.is_refused_by(change)
                } else {
                    change.reason != Reason::UnresolvedValue.name()
                }
            });
            let lacks_a_rule = changes.iter().any(|change| change.reason == Reason::NoRule.name());
            (!is_compared || lacks_a_rule)
                .then(|| format!("{:?}", Vec::from_iter(changes.iter().map(|change| &change.message))))
        })
    }

    /// The resource with this field, and with the required fields of the objects that are added for it.
    fn set(&self, resource: &Value, value: Value) -> Repository {
        let mut resource = resource.clone();
        let mut field = &mut resource;
        for (name, schema) in &self.steps {
            field = match name {
                Some(name) => &mut field[name],
                None => {
                    // The new value must not repeat another item.
                    field.as_array_mut().unwrap().truncate(1);
                    &mut field[0]
                }
            };
            if field.is_null() {
                *field = sample(schema, 0);
            }
        }
        *field = value;
        Repository(vec![resource])
    }

    fn is_refused_by(&self, change: &Change) -> bool {
        let field = change.field.replace("[0]", ".0") + ".";
        change.class == Class::Refused && (self.path() + ".").starts_with(&field)
    }

    fn path(&self) -> String {
        Vec::from_iter(self.steps.iter().map(|(name, _)| name.unwrap_or("0"))).join(".")
    }
}

/// One of two values within the bounds of a schema.
fn sample(schema: &Value, variant: usize) -> Value {
    if let Some(values) = schema["enum"].as_array() {
        return values[variant % values.len()].clone();
    }

    match schema["type"].as_str() {
        Some("boolean") => json!(variant == 1),
        Some("string") => {
            json!(["a", "b"][variant].repeat(schema["minLength"].as_u64().unwrap_or(1).max(1) as usize))
        }
        Some("array") => json!([sample(&schema["items"], variant)]),
        Some("object") if schema["x-kubernetes-preserve-unknown-fields"] == true => {
            json!({"priority": variant})
        }
        Some("object") => {
            let required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
            required.map(|name| (name, sample(&schema["properties"][name], variant))).collect()
        }
        _ => json!(schema["minimum"].as_u64().unwrap_or(1).max(1) + variant as u64),
    }
}
