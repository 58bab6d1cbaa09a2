//! Finds the Secrets that a spec names.
//!
//! References are recognized by their shape and not by their path, so a new field is covered without a change here. A
//! test fails for a field of the CRDs that names a Secret in another shape.

use std::collections::BTreeSet;

use api::kafka_mirror_link::KafkaMirrorLinkSpec;
use api::{BucketCredentialsType, KafkaClusterSpec, PodTemplate};
use serde_json::{Value, json};

/// The field with the certificates to trust. They are public, and many programs share one bundle.
const CA: &str = "ca";

/// The fields whose keys the user chooses.
const FREE_FORM: [&str; 4] = ["annotations", "config", "labels", "template"];

/// The fields of a pod spec whose `name` is that of a Secret which a container can read.
const POD_REFERENCES: [&str; 4] = ["nodePublishSecretRef", "secret", "secretKeyRef", "secretRef"];

/// The Secrets with a cluster's keys and passwords.
pub(crate) fn cluster_credentials(spec: &KafkaClusterSpec) -> BTreeSet<String> {
    let mut names = credentials(&json!(spec));

    // The bucket's key then reaches the brokers through their pod template.
    let bucket_login = spec.remote_storage.as_ref().and_then(|remote| remote.credentials.as_ref());
    if bucket_login.is_some_and(|login| login.kind == BucketCredentialsType::Environment) {
        for pool in &spec.pools {
            names.extend(template_secrets(pool.template.as_ref()));
        }
    }
    names
}

/// The Secrets with a link's keys and passwords.
pub(super) fn link_credentials(spec: &KafkaMirrorLinkSpec) -> BTreeSet<String> {
    credentials(&json!(spec))
}

/// The Secrets that a pod template gives to containers.
pub fn template_secrets(template: Option<&PodTemplate>) -> BTreeSet<String> {
    let spec = json!(template.and_then(|template| template.spec.as_ref()));

    let mut names = BTreeSet::new();
    visit_fields(&spec, &mut |field, value| {
        if field == "secretName" {
            names.extend(value.as_str().map(str::to_owned));
        } else if POD_REFERENCES.contains(&field) {
            names.extend(value["name"].as_str().map(str::to_owned));
        }
        true
    });
    names
}

/// Ottla's resources name a Secret in a `secretName`, or in an object with a `name` and a `key`.
pub(super) fn credentials(spec: &Value) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    visit_fields(spec, &mut |field, value| {
        if field == CA || FREE_FORM.contains(&field) {
            return false;
        }

        if field == "secretName" {
            names.extend(value.as_str().map(str::to_owned));
        } else if value["key"].is_string() {
            names.extend(value["name"].as_str().map(str::to_owned));
        }
        true
    });
    names
}

/// Calls `visit` with each field at any depth. It returns whether to visit the fields inside that one.
fn visit_fields(value: &Value, visit: &mut dyn FnMut(&str, &Value) -> bool) {
    for item in value.as_array().into_iter().flatten() {
        visit_fields(item, visit);
    }

    for (field, inner) in value.as_object().into_iter().flatten() {
        if visit(field, inner) {
            visit_fields(inner, visit);
        }
    }
}
