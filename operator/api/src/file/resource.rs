//! Reads one object as a resource of Ottla, with the checks of the API server.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::objects::Type;
use super::{FileError, Place};
use crate::schema::{field_path, schema_violations};
use crate::yaml::Node;
use crate::{
    API_VERSION, AnyResource, Resource, kafka_cluster, kafka_connect, kafka_connector,
    kafka_external_cluster, kafka_group, kafka_mirror_link, kafka_schema, kafka_topic, kafka_user,
};

/// The fields of `metadata` that only an API server sets or acts on. They are accepted with any value.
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

/// The schema of everything around the spec.
static ENVELOPE: LazyLock<Value> = LazyLock::new(|| {
    let any = json!({"x-kubernetes-preserve-unknown-fields": true});
    let string = json!({"type": "string"});
    let strings = json!({"type": "object", "additionalProperties": string});
    let mut metadata =
        json!({"name": string, "namespace": string, "labels": strings, "annotations": strings});
    for field in SERVER_METADATA {
        metadata[field] = any.clone();
    }

    json!({"type": "object", "required": ["spec"], "properties": {
        "apiVersion": string,
        "kind": string,
        "metadata": {"type": "object", "required": ["name"], "properties": metadata},
        "spec": any,
        "status": any,
    }})
});

/// Reads and validates the object at `place`.
pub(super) fn read(place: &Place, object_type: Type<'_>) -> Result<AnyResource, Vec<FileError>> {
    let at = |path: &str, message: String| Err(vec![place.error_at(path, message)]);
    if object_type.api_version != API_VERSION {
        let message =
            format!("'{}' is not a version of Ottla's resources: use {API_VERSION}", object_type.api_version);
        return at("apiVersion", message);
    }

    let resource = match object_type.kind {
        "KafkaCluster" => AnyResource::KafkaCluster(typed(place, object_type, &kafka_cluster::SCHEMA)?),
        "KafkaExternalCluster" => AnyResource::KafkaExternalCluster(Box::new(typed(
            place,
            object_type,
            &kafka_external_cluster::SCHEMA,
        )?)),
        "KafkaTopic" => AnyResource::KafkaTopic(typed(place, object_type, &kafka_topic::SCHEMA)?),
        "KafkaUser" => AnyResource::KafkaUser(typed(place, object_type, &kafka_user::SCHEMA)?),
        "KafkaGroup" => AnyResource::KafkaGroup(typed(place, object_type, &kafka_group::SCHEMA)?),
        "KafkaSchema" => AnyResource::KafkaSchema(typed(place, object_type, &kafka_schema::SCHEMA)?),
        "KafkaConnect" => {
            AnyResource::KafkaConnect(Box::new(typed(place, object_type, &kafka_connect::SCHEMA)?))
        }
        "KafkaConnector" => AnyResource::KafkaConnector(typed(place, object_type, &kafka_connector::SCHEMA)?),
        "KafkaMirrorLink" => {
            AnyResource::KafkaMirrorLink(Box::new(typed(place, object_type, &kafka_mirror_link::SCHEMA)?))
        }
        other => {
            return at(
                "kind",
                format!(
                    "'{other}' is not a kind: use KafkaCluster, KafkaTopic, KafkaUser, KafkaGroup, KafkaSchema, KafkaMirrorLink, KafkaConnect, KafkaConnector or KafkaExternalCluster"
                ),
            );
        }
    };
    let violations = resource.manifest_violations();
    if violations.is_empty() { Ok(resource) } else { Err(place.errors(violations)) }
}

/// Reads an object that [`read`] refuses, provided that its known fields have the right types and bounds.
pub(super) fn read_known_fields(place: &Place, object_type: Type<'_>) -> Option<AnyResource> {
    fn known<S: DeserializeOwned + Serialize>(object: Value, schema: &Value) -> Option<Resource<S>> {
        let resource: Resource<S> = serde_json::from_value(object).ok()?;
        schema_violations(schema, "spec", &resource.spec).is_empty().then_some(resource)
    }

    let mut object = place.to_json();
    object
        .as_object_mut()?
        .retain(|key, _| ["apiVersion", "kind", "metadata", "spec"].contains(&key.as_str()));

    Some(match object_type.kind {
        "KafkaCluster" => AnyResource::KafkaCluster(known(object, &kafka_cluster::SCHEMA)?),
        "KafkaExternalCluster" => {
            AnyResource::KafkaExternalCluster(Box::new(known(object, &kafka_external_cluster::SCHEMA)?))
        }
        "KafkaTopic" => AnyResource::KafkaTopic(known(object, &kafka_topic::SCHEMA)?),
        "KafkaUser" => AnyResource::KafkaUser(known(object, &kafka_user::SCHEMA)?),
        "KafkaGroup" => AnyResource::KafkaGroup(known(object, &kafka_group::SCHEMA)?),
        "KafkaSchema" => AnyResource::KafkaSchema(known(object, &kafka_schema::SCHEMA)?),
        "KafkaConnect" => AnyResource::KafkaConnect(Box::new(known(object, &kafka_connect::SCHEMA)?)),
        "KafkaConnector" => AnyResource::KafkaConnector(known(object, &kafka_connector::SCHEMA)?),
        "KafkaMirrorLink" => {
            AnyResource::KafkaMirrorLink(Box::new(known(object, &kafka_mirror_link::SCHEMA)?))
        }
        _ => return None,
    })
}

/// Reads an object whose spec has this schema.
fn typed<S: DeserializeOwned>(
    place: &Place,
    object_type: Type<'_>,
    schema: &Value,
) -> Result<Resource<S>, Vec<FileError>> {
    // Helm charts often repeat a label, so only the fields of the metadata itself have to be unique.
    if let Some(metadata) = place.node.get("metadata") {
        check_keys(place, metadata, "metadata")?;
    }
    if let Some(spec) = place.node.get("spec") {
        check_spec(place, spec, "spec")?;
    }

    let mut object = place.node.to_json();
    // Without any metadata, it is the name that is missing.
    if object["metadata"].is_null() {
        object["metadata"] = json!({});
    }

    let mut violations = schema_violations(&ENVELOPE, "", &object);
    violations.extend(schema_violations(schema, "spec", &object["spec"]));
    if !violations.is_empty() {
        return Err(place.errors(violations));
    }

    let invalid = |path: &str, error: serde_json::Error| vec![place.error_at(path, error.to_string())];
    let metadata = serde_json::from_value(object["metadata"].take());
    let mut resource = Resource {
        api_version: object_type.api_version.to_owned(),
        kind: object_type.kind.to_owned(),
        metadata: metadata.map_err(|error| invalid("metadata", error))?,
        spec: serde_json::from_value(object["spec"].take()).map_err(|error| invalid("spec", error))?,
    };
    resource.metadata.namespace.take_if(|namespace| namespace.is_empty());
    Ok(resource)
}

/// Refuses what kubectl would silently change in a spec: a repeated key, and bytes that are not UTF-8.
pub(super) fn check_spec(place: &Place, node: &Node, path: &str) -> Result<(), Vec<FileError>> {
    if node.as_str().is_some_and(|text| text.contains(char::REPLACEMENT_CHARACTER)) {
        return Err(vec![place.error_at(path, "the value is not valid UTF-8: save the file as UTF-8")]);
    }

    check_keys(place, node, path)?;
    // No field has a path this long, so the schema refuses it; longer ones would cost time for each value.
    if path.len() > 1000 {
        return Ok(());
    }
    for entry in node.entries() {
        check_spec(place, &entry.value, &field_path(path, &entry.key))?;
    }

    let mut items = node.items().iter().enumerate();
    items.try_for_each(|(index, item)| check_spec(place, item, &format!("{path}[{index}]")))
}

/// Refuses a mapping that has the same key twice with different values. A merged key may be overridden.
pub(super) fn check_keys(place: &Place, node: &Node, path: &str) -> Result<(), Vec<FileError>> {
    let mut firsts = BTreeMap::new();
    for entry in node.entries().iter().filter(|entry| !entry.is_merged) {
        let Some(first) = firsts.insert(&entry.key, entry) else { continue };
        if first.value.to_json() != entry.value.to_json() {
            let advice = if path.is_empty() { ", or put '---' between two objects" } else { "" };
            let message = format!("'{}' is also on line {}: remove one{advice}", entry.key, first.line);
            let error = place.error_at(&field_path(path, &entry.key), message);
            return Err(vec![FileError { line: entry.line, ..error }]);
        }
    }
    Ok(())
}
