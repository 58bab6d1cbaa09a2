//! The JSON Schemas of the resources, for editors and kubeconform, translated from `crds/`.
//!
//! They refuse unknown fields, wrong types and values beyond their bounds. They lack the CEL rules.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use serde_json::{Map, Value, json};

use crate::harness::yaml;

/// The newest draft that common editors support.
const DRAFT: &str = "http://json-schema.org/draft-07/schema#";
/// The schema for files with several kinds. It accepts every object of another API group.
const ALL_KINDS: &str = "ottla.dev/all.json";
/// The fields of `metadata` that are accepted with any value.
const SERVER_METADATA: [&str; 11] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "finalizers",
    "generateName",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// Runs the subcommand `schemas`.
pub fn command(root: &Path, dir: &Path) -> Result<()> {
    for (name, text) in files(root)? {
        let file = dir.join(name);
        let parent = file.parent().unwrap_or(dir);
        fs::create_dir_all(parent)
            .with_context(|| format!("cannot create the directory {}", parent.display()))?;
        fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))?;
        println!("{}", file.display());
    }
    Ok(())
}

/// The text of each schema by its path, which is `GROUP/KIND_VERSION.json` as kubeconform expects it.
pub fn files(root: &Path) -> Result<BTreeMap<String, String>> {
    let mut schemas = BTreeMap::new();
    for entry in fs::read_dir(root.join("crds")).context("cannot list crds/")? {
        let path = entry?.path();
        let crd = yaml::from_slice(&fs::read(&path)?)?;
        let (name, schema) = for_crd(&crd).with_context(|| format!("{} is not a CRD", path.display()))?;
        schemas.insert(name, schema);
    }
    schemas.insert(ALL_KINDS.to_owned(), for_all_kinds(&schemas));

    let texts = schemas.into_iter().map(|(name, mut schema)| {
        schema["$schema"] = DRAFT.into();
        (name, format!("{schema:#}\n"))
    });
    Ok(texts.collect())
}

fn for_crd(crd: &Value) -> Option<(String, Value)> {
    let group = crd["spec"]["group"].as_str()?;
    let kind = crd["spec"]["names"]["kind"].as_str()?;
    let version = crd["spec"]["versions"][0]["name"].as_str()?;
    let mut schema = crd["spec"]["versions"][0]["schema"].get("openAPIV3Schema")?.clone();

    schema["title"] = kind.into();
    schema["required"] = json!(["apiVersion", "kind", "metadata", "spec"]);
    schema["properties"]["apiVersion"] = json!({"enum": [format!("{group}/{version}")]});
    schema["properties"]["kind"] = json!({"enum": [kind]});

    let strings = json!({"type": "object", "additionalProperties": {"type": "string"}});
    let metadata = &mut schema["properties"]["metadata"]["properties"];
    metadata["namespace"] = json!({"type": "string"});
    metadata["labels"] = strings.clone();
    metadata["annotations"] = strings;
    for field in SERVER_METADATA {
        metadata[field] = json!({});
    }

    translate(&mut schema);
    Some((format!("{group}/{}_{version}.json", kind.to_lowercase()), schema))
}

fn for_all_kinds(schemas: &BTreeMap<String, Value>) -> Value {
    let kinds: Vec<&Value> = schemas.values().map(|schema| &schema["title"]).collect();
    let branch =
        |schema: &Value| json!({"if": {"properties": {"kind": {"const": schema["title"]}}}, "then": schema});
    let branches: Vec<Value> = schemas.values().map(branch).collect();

    json!({
        "if": {"required": ["apiVersion", "kind"], "properties": {"apiVersion": {"pattern": "^ottla[.]dev/"}}},
        "then": {"properties": {"kind": {"enum": kinds}}, "allOf": branches},
    })
}

/// Replaces Kubernetes' extensions and implicit rules by keywords of JSON Schema.
fn translate(schema: &mut Value) {
    if schema["x-kubernetes-int-or-string"] == true {
        schema["type"] = json!(["integer", "string"]);
    }
    if schema["x-kubernetes-list-type"] == "set" {
        schema["uniqueItems"] = true.into();
    }

    let is_open = schema["x-kubernetes-preserve-unknown-fields"] == true;
    if let Some(values) = schema.get_mut("additionalProperties") {
        translate(values);
        allow_null(values);
    } else if schema["type"] == "object" && !is_open {
        schema["additionalProperties"] = false.into();
    }

    let required = schema["required"].as_array().cloned().unwrap_or_default();
    for (name, field) in schema.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten() {
        translate(field);
        if !required.iter().any(|required| required == name) {
            allow_null(field);
        }
    }
    if let Some(items) = schema.get_mut("items") {
        translate(items);
    }
    if let Some(keywords) = schema.as_object_mut() {
        remove_extensions(keywords);
    }
}

/// The API server treats null as an absent field, and Helm's templates often leave one.
fn allow_null(schema: &mut Value) {
    match schema.get_mut("type") {
        Some(Value::Array(types)) => types.push("null".into()),
        Some(single) => *single = json!([single, "null"]),
        None => {}
    }
    if let Some(Value::Array(values)) = schema.get_mut("enum") {
        values.push(Value::Null);
    }
}

fn remove_extensions(keywords: &mut Map<String, Value>) {
    // There, `anyOf` only words the API server's error, and an editor would offer that text as a value.
    if keywords.contains_key("x-kubernetes-int-or-string") {
        keywords.remove("anyOf");
    }
    keywords.retain(|keyword, _| !keyword.starts_with("x-kubernetes-") && keyword != "format");
}

#[cfg(test)]
mod tests {
    use jsonschema::Validator;

    use super::*;

    fn validator(name: &str) -> Validator {
        let schema = serde_json::from_str(&files(Path::new("..")).unwrap()[name]).unwrap();
        jsonschema::validator_for(&schema).unwrap()
    }

    #[test]
    fn the_examples_and_the_valid_manifests_are_accepted() {
        let validator = validator(ALL_KINDS);
        let entries = ["../examples", "data/valid"].into_iter().flat_map(|dir| fs::read_dir(dir).unwrap());

        let mut count = 0;
        for file in entries.map(|entry| entry.unwrap().path()).filter(|path| path.is_file()) {
            for object in yaml::documents(&fs::read_to_string(&file).unwrap()).unwrap() {
                let errors: Vec<String> =
                    validator.iter_errors(&object).map(|error| error.to_string()).collect();
                assert!(errors.is_empty(), "{}: {errors:?}", file.display());
                count += 1;
            }
        }
        assert!(count > 50, "only {count} objects were found");
    }

    #[test]
    fn unknown_fields_wrong_types_and_values_beyond_bounds_are_refused() {
        let example = fs::read_to_string("../examples/topic-policies.yaml").unwrap();
        for validator in [ALL_KINDS, "ottla.dev/kafkacluster_v1alpha1.json"].map(validator) {
            let accepts = |old, new| {
                assert!(example.contains(old), "{old}");
                validator.is_valid(&yaml::documents(&example.replace(old, new)).unwrap()[0])
            };

            assert!(accepts("10Gi", "10737418240"));
            assert!(accepts("maxUsers: 20", "maxUsers:"));
            assert!(accepts("name: shared", "name: shared\n  labels: {team: store}"));
            for (old, new) in [
                ("10Gi", "true"),
                ("{size: 10Gi}", "{}"),
                ("allowDeletion", "allowDelete"),
                ("allowDeletion: false", "action: Refuse"),
                ("maxUsers: 20", "maxUsers: -1"),
                ("[ledger.]", "[ledger., ledger.]"),
                ("name: shared", "name: shared\n  label: {team: store}"),
                ("v1alpha1", "v1"),
                ("KafkaCluster", "Kafka"),
            ] {
                assert!(!accepts(old, new), "{new}");
            }
        }
    }
}
