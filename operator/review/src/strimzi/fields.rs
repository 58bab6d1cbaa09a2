//! The fields in which two versions of an object differ. No schema is needed, so a field of a newer Strimzi is found too.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::resource::{Resource, is_unresolved, items, text};
use crate::compare::Pair;

/// The mappings that mean nothing while they are empty. Any other, such as `topicOperator: {}`, is a switch.
const CONTAINERS: [&str; 7] =
    ["spec", "config", "labels", "annotations", "metadata", "template", "resources"];

/// A field whose value changes. An absent value is null.
pub(super) struct FieldChange<'a> {
    /// The path's parts, such as `spec`, `kafka`, `listeners[plain]` and `tls`. A key of a map may contain dots.
    pub(super) steps: Vec<String>,
    /// The spelling that finds the line in the new file, such as `spec.kafka.listeners[0].tls`.
    pub(super) position: String,
    pub(super) values: Pair<&'a Value>,
}

/// The changes of everything that a manifest's author writes. `is_old_live` says that an API server has printed the old one.
pub(super) fn changes<'a>(resources: Pair<Resource<'a>>, is_old_live: bool) -> Vec<FieldChange<'a>> {
    let objects = resources.map(|resource| &resource.entry.object);
    let root = FieldChange { steps: Vec::new(), position: String::new(), values: objects };

    let mut changes = Vec::new();
    for key in keys(objects) {
        if !["metadata", "status", "sops"].contains(&key) {
            root.field(key).collect(&mut changes);
        }
    }

    // Tools and Strimzi add metadata of their own to a live object, and an apply keeps it.
    let mut metadata = Vec::new();
    for key in ["annotations", "labels", "finalizers", "ownerReferences"] {
        root.field("metadata").field(key).collect(&mut metadata);
    }
    metadata.retain(|change| {
        !is_old_live || !change.values.new.is_null() || change.key().starts_with("strimzi.io/")
    });

    changes.extend(metadata);
    changes
}

impl<'a> FieldChange<'a> {
    /// The spelling for readers, such as `spec.kafka.listeners[plain].tls`.
    pub(super) fn label(&self) -> String {
        self.steps.join(".")
    }

    /// The last part of the path.
    pub(super) fn key(&self) -> &str {
        self.steps.last().map_or("", String::as_str)
    }

    /// Whether this is the field `pattern`, or lies below it. `listeners[]` stands for any listener.
    pub(super) fn is_within(&self, pattern: &str) -> bool {
        let mut steps = self.steps.iter();
        pattern.split('.').all(|expected| {
            let Some(step) = steps.next() else { return false };
            match expected.strip_suffix(']') {
                Some(list) => step.starts_with(list),
                None => step == expected,
            }
        })
    }

    pub(super) fn is_unresolved(&self) -> bool {
        is_unresolved(self.values.old) || is_unresolved(self.values.new)
    }

    /// Says what happens to the field, without its values.
    pub(super) fn verb(&self) -> &'static str {
        if self.values.old.is_null() {
            "is added"
        } else if self.values.new.is_null() {
            "is removed"
        } else {
            "changes"
        }
    }

    /// Both values, such as `3 -> 6`. Only for fields that never hold a secret.
    pub(super) fn transition(&self) -> String {
        let printed = self.values.map(|value| if value.is_null() { "unset".to_owned() } else { text(value) });
        format!("{} -> {}", printed.old, printed.new)
    }

    fn field(&self, key: &str) -> Self {
        let position =
            if self.steps.is_empty() { key.to_owned() } else { format!("{}.{key}", self.position) };
        let steps = self.steps.iter().cloned().chain([key.to_owned()]).collect();
        Self { steps, position, values: self.values.map(|value| &value[key]) }
    }

    /// Adds the innermost fields that differ.
    fn collect(self, changes: &mut Vec<Self>) {
        let Pair { old, new } = self.values;
        if old == new {
            return;
        }

        let is_mapping = |value: &Value| value.is_object() || value.is_null();
        if is_mapping(old) && is_mapping(new) {
            let count_before = changes.len();
            for key in keys(self.values) {
                self.field(key).collect(changes);
            }

            let is_switched = (old.is_null() || new.is_null()) && !CONTAINERS.contains(&self.key());
            if is_switched && changes.len() == count_before {
                changes.push(self);
            }
        } else if self.position == "spec.kafka.listeners"
            && let Some(listeners) = self.values.and_then(by_name)
        {
            self.collect_listeners(&listeners, changes);
        } else if self.values.map(|value| self.comparable(value)).differs() {
            changes.push(self);
        }
    }

    /// Pairs the listeners by their names. An added or removed listener is one change.
    fn collect_listeners(&self, listeners: &Pair<ByName<'a>>, changes: &mut Vec<Self>) {
        for name in BTreeSet::from_iter(listeners.old.keys().chain(listeners.new.keys())) {
            let found = listeners.as_ref().map(|listeners| listeners.get(name).copied());
            let listener = Self {
                steps: vec!["spec".to_owned(), "kafka".to_owned(), format!("listeners[{name}]")],
                position: match found.new {
                    Some((index, _)) => format!("{}[{index}]", self.position),
                    None => self.position.clone(),
                },
                values: found.map(|found| found.map_or(&Value::Null, |(_, listener)| listener)),
            };

            if found.old.is_some() && found.new.is_some() {
                listener.collect(changes);
            } else {
                changes.push(listener);
            }
        }
    }

    /// A text that is equal for `3` and `"3"`, and for `1Gi` and `1024Mi` of memory; `None` for an absent value.
    fn comparable(&self, value: &Value) -> Option<String> {
        if value.is_null() {
            return None;
        }

        let text = text(value);
        let amount = ["cpu", "memory"].contains(&self.key()).then(|| api::thousandths(&text)).flatten();
        Some(amount.map_or(text, |amount| format!("{amount}m")))
    }
}

/// The items of a list with their indexes, by their names.
type ByName<'a> = BTreeMap<&'a str, (usize, &'a Value)>;

/// Returns `None` unless each item has a name of its own.
fn by_name(list: &Value) -> Option<ByName<'_>> {
    let named =
        items(list).iter().enumerate().map(|(index, item)| Some((item["name"].as_str()?, (index, item))));
    let named: ByName<'_> = named.collect::<Option<_>>()?;
    (named.len() == items(list).len() && (list.is_array() || list.is_null())).then_some(named)
}

/// The keys of both mappings.
pub(super) fn keys(mappings: Pair<&Value>) -> BTreeSet<&str> {
    let mappings = [mappings.old, mappings.new].into_iter().filter_map(Value::as_object);
    mappings.flat_map(|mapping| mapping.keys().map(String::as_str)).collect()
}
