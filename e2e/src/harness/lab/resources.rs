//! Applies and patches Ottla's resources by their spec, and numbers the records of their topics.

use anyhow::Result;
use serde_json::{Value, json};

use crate::harness::lab::Lab;

pub fn apply(lab: &Lab, kind: &str, name: &str, spec: &Value) -> Result<()> {
    let resource =
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec});
    lab.apply(&resource.to_string())
}

pub fn patch(lab: &Lab, resource: &str, spec: &Value) -> Result<()> {
    lab.kubectl(&["patch", resource, "--type=merge", "-p", &json!({"spec": spec}).to_string()]).map(drop)
}

pub fn records(numbers: std::ops::Range<u32>) -> Vec<String> {
    numbers.map(|number| format!("{number:04}")).collect()
}
