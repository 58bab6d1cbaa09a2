//! Hides the values of free-form fields. A field is recognised by its name at any depth, so a pod, a StatefulSet and the
//! template in a resource get the same rules.

use std::collections::BTreeSet;

use plan::rules::redact::Redactor;
use serde_json::{Map, Value};

use super::allowed::{is_annotation_allowed, is_config_allowed, is_variable_allowed, runs_ottla};
use super::{HIDDEN, TextFilter};

/// The shortest hidden value that is also hidden in other texts. A shorter one is a part of too
/// many words, so it is hidden only in its own field, unless it is named like a password.
const SUSPECT_BYTES_MIN: usize = 8;
/// The longest annotation that is kept without being understood.
const PLAIN_ANNOTATION_BYTES_MAX: usize = 100;
/// The deepest level that is visited; anything deeper is hidden. Annotations can nest JSON beyond
/// the parser's own limit.
const DEPTH_MAX: usize = 64;

/// The first pass of a redaction, which hides the values of fields and remembers them.
#[derive(Default)]
pub struct FieldFilter {
    passwords: Redactor,
    /// Hidden values that may or may not be secrets.
    suspects: BTreeSet<String>,
    /// The names of objects, namespaces and topics. A suspect that equals one is no secret.
    names: BTreeSet<String>,
}

impl FieldFilter {
    /// Hides fields in any JSON. A map of configs must be in a field `config`.
    pub fn apply(&mut self, value: &mut Value) {
        self.visit(value, 0);
    }

    /// The second pass, which knows what this one has hidden.
    pub fn into_text_filter(mut self) -> TextFilter {
        for suspect in self.suspects.difference(&self.names) {
            self.passwords.add(suspect);
        }
        TextFilter::new(self.passwords)
    }

    fn visit(&mut self, value: &mut Value, depth: usize) {
        if depth > DEPTH_MAX {
            *value = HIDDEN.into();
            return;
        }

        let is_own_command = runs_ottla(value);
        match value {
            Value::Object(fields) => {
                fields.remove("managedFields");
                for (name, field) in fields {
                    if matches!(name.as_str(), "command" | "args") && !is_own_command {
                        self.hide_arguments(field);
                    } else {
                        self.visit_field(name, field, depth + 1);
                    }
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.visit(item, depth + 1)),
            Value::String(text) if text.contains("://") => self.learn_passwords("", text),
            _ => {}
        }
    }

    fn visit_field(&mut self, name: &str, field: &mut Value, depth: usize) {
        match (name, field) {
            ("config" | "set" | "options" | "volumeAttributes", Value::Object(config)) => {
                self.hide_config(config)
            }
            ("annotations" | "perBrokerAnnotations", Value::Object(annotations)) => {
                self.hide_annotations(annotations, depth)
            }
            ("env" | "httpHeaders", Value::Array(variables)) => self.hide_variables(variables),
            ("terminated", Value::Object(state)) => {
                // The termination message is the end of a log, and the program that wrote it may
                // print anything.
                state.entry("message").and_modify(|message| *message = HIDDEN.into());
            }
            ("name" | "namespace" | "topicName", Value::String(name)) => {
                self.names.insert(name.clone());
            }
            (_, field) => self.visit(field, depth),
        }
    }

    fn hide_config(&mut self, config: &mut Map<String, Value>) {
        for (key, value) in config.iter_mut().filter(|(_, value)| !value.is_null()) {
            let text = as_text(value);
            if is_config_allowed(key, &text) {
                self.learn_passwords("", &text);
            } else {
                self.hide(key, value);
            }
        }
    }

    fn hide_variables(&mut self, variables: &mut [Value]) {
        for variable in variables {
            let name = as_text(&variable["name"]);
            if let Some(value) =
                variable.get_mut("value").filter(|value| !is_variable_allowed(&name, &as_text(value)))
            {
                self.hide(&name, value);
            }
        }
    }

    /// Hides all arguments of a command. Each is taken for the value of the one before it, as in
    /// `--password VALUE`.
    fn hide_arguments(&mut self, arguments: &mut Value) {
        let Value::Array(arguments) = arguments else { return self.hide("", arguments) };
        let mut previous = String::new();
        for argument in arguments {
            let text = as_text(argument);
            self.hide(&previous, argument);
            previous = text;
        }
    }

    fn hide_annotations(&mut self, annotations: &mut Map<String, Value>, depth: usize) {
        for (name, value) in annotations {
            let text = as_text(value);
            // An annotation is searched for passwords even if it is not kept, because the last
            // applied configuration can have an earlier password.
            let kept = if let Ok(mut embedded @ Value::Object(_)) = serde_json::from_str(&text) {
                self.visit(&mut embedded, depth + 1);
                Some(embedded.to_string())
            } else {
                self.learn_passwords(name, &text);
                (text.len() <= PLAIN_ANNOTATION_BYTES_MAX && !text.contains('{')).then_some(text)
            };
            *value = kept.as_deref().filter(|_| is_annotation_allowed(name)).unwrap_or(HIDDEN).into();
        }
    }

    fn hide(&mut self, key: &str, value: &mut Value) {
        let text = as_text(value);
        *value = HIDDEN.into();
        self.learn_passwords(key, &text);

        // A message may quote only one option of a JAAS line, or one field of JSON.
        let quoted = ['"', '\''].into_iter().flat_map(|quote| text.split(quote).skip(1).step_by(2));
        let parts = quoted.chain([text.as_str()]).filter(|part| part.len() >= SUSPECT_BYTES_MIN);
        self.suspects.extend(parts.map(str::to_owned));
    }

    /// Remembers the value if `key` is the name of a password, and otherwise the passwords within it.
    fn learn_passwords(&mut self, key: &str, value: &str) {
        self.passwords.add_config(&[(key.to_owned(), value.to_owned())].into(), &[]);
    }
}

fn as_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
