//! A resource that adopts something in Kafka: its name in Kubernetes, and its text.

use std::collections::BTreeSet;

use admin::terminal::printable_json;
use api::ManifestFile;
use clap::ValueEnum;
use serde_json::{Value, json};

/// The characters that a YAML file must not contain, apart from control characters.
pub const NOT_IN_YAML: [char; 3] = ['\u{feff}', '\u{fffe}', '\u{ffff}'];

const USER: &str = "KafkaUser";
const GROUP: &str = "KafkaGroup";
const NAME_BYTES_MAX: usize = 253;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ManifestFormat {
    /// One YAML document per resource
    #[default]
    Yaml,
    /// One JSON object per line
    Json,
}

/// A resource that has neither a name nor a cluster yet.
#[derive(Clone, Debug)]
pub struct Manifest {
    kind: &'static str,
    /// The field for a `kafka_name` that differs from the resource's name.
    name_field: &'static str,
    pub(super) kafka_name: String,
    pub spec: Value,
}

impl Manifest {
    pub fn topic(name: &str, spec: Value) -> Self {
        Self { kind: "KafkaTopic", name_field: "topicName", kafka_name: name.to_owned(), spec }
    }

    pub fn user(name: &str, spec: Value) -> Self {
        Self { kind: USER, name_field: "userName", kafka_name: name.to_owned(), spec }
    }

    pub fn group(id: &str, spec: Value) -> Self {
        Self { kind: GROUP, name_field: "groupId", kafka_name: id.to_owned(), spec }
    }

    pub(super) fn is_user(&self) -> bool {
        self.kind == USER
    }

    /// The whole name in Kafka, which tells the user `app` from `CN=app` and from `Group:app`.
    fn identity(&self) -> String {
        let prefix = if self.spec["authentication"]["type"] == "tls-external" {
            "CN="
        } else if self.spec["principalType"] == "Group" {
            "Group:"
        } else {
            ""
        };
        format!("{prefix}{}", self.kafka_name)
    }

    /// Why the API server would refuse the resource, if it would.
    pub fn refusal(&self) -> Option<String> {
        let text = self.print("exported", "exported", ManifestFormat::Yaml);
        let errors = ManifestFile { name: String::new(), bytes: text.into() }.documents().err()?;
        let error = errors.first()?;
        Some(format!("{}: {}", error.field.as_deref().unwrap_or("spec"), error.message))
    }

    /// The document. It quotes every string, because some YAML parsers read `on` as true and `2024_01` as a number.
    pub fn print(&self, name: &str, cluster: &str, format: ManifestFormat) -> String {
        let mut spec = self.spec.clone();
        spec["cluster"] = json!(cluster);
        if name != self.kafka_name {
            spec[self.name_field] = json!(self.kafka_name);
        }

        let mut metadata = json!({"name": name});
        if self.kind == GROUP {
            metadata["annotations"] = json!({plan::rules::recovery::ADOPT: "true"});
        } else {
            spec["adopt"] = json!(true);
        }

        let mut text = printable_json(&match format {
            ManifestFormat::Json => {
                let resource = json!({"apiVersion": api::API_VERSION, "kind": self.kind, "metadata": metadata, "spec": spec});
                format!("{resource}\n")
            }
            ManifestFormat::Yaml => format!(
                "---\napiVersion: {}\nkind: {}\nmetadata: {}\nspec:\n{}",
                api::API_VERSION,
                self.kind,
                flow(&metadata),
                block(&spec, "  ")
            ),
        });

        for character in NOT_IN_YAML {
            text = text.replace(character, &format!("\\u{:04x}", u32::from(character)));
        }
        text
    }
}

/// The fields of an object, with one line for each scalar and for each item of a list.
fn block(object: &Value, indent: &str) -> String {
    let mut text = String::new();
    for (key, value) in object.as_object().into_iter().flatten() {
        text += &format!("{indent}{}:", yaml_key(key));
        match value {
            Value::Object(_) => text += &format!("\n{}", block(value, &format!("{indent}  "))),
            Value::Array(items) => {
                text.push('\n');
                text.extend(items.iter().map(|item| format!("{indent}- {}\n", flow(item))));
            }
            _ => text += &format!(" {value}\n"),
        }
    }
    text
}

/// A value on one line.
fn flow(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| format!("{}: {}", yaml_key(key), flow(value)));
            format!("{{{}}}", Vec::from_iter(fields).join(", "))
        }
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(flow)).join(", ")),
        _ => value.to_string(),
    }
}

fn yaml_key(key: &str) -> String {
    let is_plain = key.starts_with(|first: char| first.is_ascii_lowercase())
        && key.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'.');
    if is_plain { key.to_owned() } else { json!(key).to_string() }
}

/// A different name for each manifest. Unless checksums collide, it does not depend on the others, so a later export
/// gives the same.
pub fn resource_names(manifests: &[Manifest], fallback: &str) -> Vec<String> {
    let mut taken = BTreeSet::new();
    manifests
        .iter()
        .map(|manifest| free_name(&stable_name(&manifest.identity()), fallback, &mut taken))
        .collect()
}

/// The name itself if Kubernetes accepts it, and otherwise a likeness with its checksum.
fn stable_name(name: &str) -> String {
    if is_resource_name(name) {
        return name.to_owned();
    }

    let suffix = format!("-{:08x}", crc32c::crc32c(name.as_bytes()));
    sanitized(name, NAME_BYTES_MAX - suffix.len()) + &suffix
}

pub fn is_resource_name(name: &str) -> bool {
    !name.is_empty() && sanitized(name, NAME_BYTES_MAX) == name
}

/// A valid resource name for `kafka_name` that is not yet in `taken`, and is added to it.
pub fn free_name(kafka_name: &str, fallback: &str, taken: &mut BTreeSet<String>) -> String {
    let mut stem = sanitized(kafka_name, NAME_BYTES_MAX);
    if stem.is_empty() {
        stem = fallback.to_owned();
    }

    let mut name = stem.clone();
    let mut number = 1;
    while !taken.insert(name.clone()) {
        number += 1;
        let suffix = format!("-{number}");
        name = sanitized(&stem, NAME_BYTES_MAX - suffix.len()) + &suffix;
    }
    name
}

fn sanitized(name: &str, bytes_max: usize) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || c == '.' { c.to_ascii_lowercase() } else { '-' };
    let name: String = name.chars().map(allowed).take(bytes_max).collect();

    // Each part between dots has to begin and end with a letter or a digit.
    let parts = name.split('.').map(|part| part.trim_matches('-')).filter(|part| !part.is_empty());
    Vec::from_iter(parts).join(".")
}
