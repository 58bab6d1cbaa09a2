//! Says whether the spec of a `KafkaConnect` restarts its workers. Changes of their Secrets are not previewed.

use std::collections::BTreeSet;

use api::{KafkaConnect, KafkaConnectSpec};
use serde_json::{Value, json};

use crate::session::kubectl::Kubectl;

/// The fields that the operator applies to running workers.
const WITHOUT_RESTART: [&str; 5] =
    ["checkPlugins", "logging", "networkPolicy", "podDisruptionBudget", "replicas"];

/// One line for the user. A failure does not keep the clusters from being previewed.
pub(super) async fn preview(kubectl: &Kubectl, connect: &KafkaConnect) -> String {
    let mut kubectl = kubectl.clone();
    kubectl.namespace = connect.metadata.namespace.clone().or(kubectl.namespace);
    let name = format!("kafkaconnects.ottla.dev/{}", connect.metadata.name);

    let output = kubectl.run(&["get", &name, "--ignore-not-found", "-o", "jsonpath={.spec}"]).await.ok();
    if output.as_ref().is_some_and(|text| text.trim().is_empty()) {
        return format!("{name} is new");
    }
    match output.and_then(|text| serde_json::from_str(&text).ok()) {
        Some(live) => format!("{name}: {}", effect(&live, &connect.spec)),
        None => format!("cannot read {name}, so its workers may restart; compare it with kubectl diff"),
    }
}

fn effect(live: &KafkaConnectSpec, desired: &KafkaConnectSpec) -> String {
    let specs = [json!(live), json!(desired)];
    let fields = specs.iter().filter_map(Value::as_object).flat_map(|spec| spec.keys());
    let mut changed: BTreeSet<_> = fields.map(String::as_str).collect();
    changed.retain(|field| specs[0][field] != specs[1][field] && !WITHOUT_RESTART.contains(field));

    if !changed.is_empty() {
        format!("the workers restart one at a time, for spec.{}", Vec::from_iter(changed).join(", spec."))
    } else if live.logging.is_none() && desired.logging.is_some() {
        "spec.logging restarts only workers that an operator before 0.4.0 has created".to_owned()
    } else {
        "its spec restarts no worker".to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_fields_that_restart_workers_are_named() {
        let spec = |json| serde_json::from_value::<KafkaConnectSpec>(json).unwrap();
        let live = spec(json!({"cluster": "c", "image": "i", "logging": {}}));

        let scaled = spec(json!({"cluster": "c", "image": "i", "replicas": 3, "logging": {"level": "WARN"}}));
        assert_eq!(effect(&live, &scaled), "its spec restarts no worker");

        let extended = spec(json!({"cluster": "c", "plugins": [{"name": "p", "maven": "g:a:1"}]}));
        assert_eq!(
            effect(&live, &extended),
            "the workers restart one at a time, for spec.image, spec.plugins"
        );
    }
}
