//! Strimzi's pod and container templates.

use serde_json::{Value, json};

use crate::field::{Field, merged, object};
use crate::metadata;

/// The fields that mean the same in a Kubernetes pod.
const POD_FIELDS: [&str; 9] = [
    "dnsConfig",
    "hostAliases",
    "hostUsers",
    "imagePullSecrets",
    "priorityClassName",
    "schedulerName",
    "securityContext",
    "tolerations",
    "volumes",
];

/// The prefixes of the environment variables that configure the JVM or Strimzi's scripts.
const JAVA_VARIABLES: [&str; 6] = ["JAVA_", "JDK_", "JMX_", "JVM_", "KAFKA_", "STRIMZI_"];

/// The resource whose pods a template is for, with its name.
#[derive(Clone, Copy)]
pub(crate) enum Owner<'a> {
    Cluster(&'a str),
    Link { mirror_maker: &'a str, link: &'a str },
}

pub(crate) fn resources(field: &Field<'_>) -> Value {
    object(["requests", "limits"].map(|part| {
        let quantities = ["cpu", "memory"].map(|name| match field.get(part).get(name).take() {
            Value::Number(number) if !number.is_i64() => (name, number.to_string().into()),
            value => (name, value),
        });
        (part, object(quantities))
    }))
}

pub(crate) fn template(pod: &Field<'_>, container: &Field<'_>, owner: Owner<'_>) -> Value {
    let unless = |name: &'static str, is_refused: fn(&Value) -> bool| {
        let field = pod.get(name);
        if is_refused(field.peek()) {
            field.dropped("the operator refuses this value: see docs/concepts/pods.md");
            return (name, Value::Null);
        }
        (name, field.take())
    };
    if matches!(owner, Owner::Link { .. }) {
        let references = pod.get("volumes").items().into_iter().chain(container.get("env").items());
        for field in references.filter(|field| reads_secret(field.peek())) {
            field.needs_edit(
                "a link's template cannot refer to a Secret, a PVC or a host path: remove this, and give credentials \
                 in spec.source and spec.target",
            );
        }
    }
    let placement = |name: &'static str| {
        let field = pod.get(name);
        let mut value = field.take();
        translate_selectors(&mut value, owner, &field);
        (name, value)
    };
    let spec = object([
        unless("dnsPolicy", |value| value == "Default"),
        unless("enableServiceLinks", |value| value == true),
        unless("terminationGracePeriodSeconds", |value| value.as_i64().is_some_and(|seconds| seconds < 10)),
        placement("affinity"),
        placement("topologySpreadConstraints"),
        ("containers", containers(container, owner)),
    ]);
    object([("metadata", metadata::of_template(pod)), ("spec", merged([pod.copy(&POD_FIELDS), spec]))])
}

/// Whether a volume or an environment variable is one that a link's template must not have.
fn reads_secret(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.iter().any(|(key, inner)| {
            matches!(key.as_str(), "secret" | "secretKeyRef" | "persistentVolumeClaim" | "hostPath")
                || reads_secret(inner)
        }),
        Value::Array(items) => items.iter().any(reads_secret),
        _ => false,
    }
}

fn containers(container: &Field<'_>, owner: Owner<'_>) -> Value {
    let env = container.get("env").items().into_iter().filter_map(|variable| {
        let name = variable.peek()["name"].as_str().unwrap_or_default();
        if JAVA_VARIABLES.iter().any(|prefix| name.starts_with(prefix)) {
            variable.dropped(format!("{name} has no effect without the JVM and Strimzi's scripts"));
            return None;
        }
        Some(variable.take())
    });
    let fields =
        merged([container.copy(&["securityContext", "volumeMounts"]), object([("env", env.collect())])]);
    let name = if matches!(owner, Owner::Cluster(_)) { "broker" } else { "mirror" };
    if fields.is_null() { Value::Null } else { json!([merged([json!({"name": name}), fields])]) }
}

/// Makes the label selectors within `value` select Ottla's pods where they selected Strimzi's.
fn translate_selectors(value: &mut Value, owner: Owner<'_>, field: &Field<'_>) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| translate_selectors(item, owner, field)),
        Value::Object(fields) => {
            for (key, inner) in fields {
                match key.as_str() {
                    "labelSelector" => translate_selector(inner, owner, field),
                    _ => translate_selectors(inner, owner, field),
                }
            }
        }
        _ => {}
    }
}

fn translate_selector(selector: &mut Value, owner: Owner<'_>, field: &Field<'_>) {
    let translate = |key: &str, value: &Value| {
        let translated = label(key, value.as_str()?, owner);
        if translated.is_none() && key.starts_with("strimzi.io/") {
            field.changed(format!(
                "no pod of Ottla has the label {key} with the value {value}: check the selector"
            ));
        }
        translated
    };
    if let Some(labels) = selector.get_mut("matchLabels").and_then(Value::as_object_mut) {
        for (key, value) in std::mem::take(labels) {
            match translate(&key, &value) {
                Some((key, value)) => labels.insert(key.to_owned(), value.into()),
                None => labels.insert(key, value),
            };
        }
    }
    for expression in selector.get_mut("matchExpressions").and_then(Value::as_array_mut).into_iter().flatten()
    {
        let key = expression["key"].as_str().unwrap_or_default();
        let values = expression["values"].as_array().into_iter().flatten();
        let labels: Option<Vec<_>> = values.map(|value| translate(key, value)).collect();
        let labels = labels.unwrap_or_default();
        if let Some((key, _)) = labels.first().filter(|(key, _)| labels.iter().all(|label| label.0 == *key)) {
            expression["key"] = (*key).into();
            expression["values"] = labels.iter().map(|(_, value)| value.as_str()).collect();
        }
    }
}

/// The label of Ottla's pods that corresponds to a label of Strimzi's.
fn label(key: &str, value: &str, owner: Owner<'_>) -> Option<(&'static str, String)> {
    const CLUSTER: &str = "ottla.dev/cluster";
    let own = match owner {
        Owner::Cluster(name) => (CLUSTER, name.to_owned()),
        Owner::Link { link, .. } => ("ottla.dev/mirror-link", link.to_owned()),
    };
    let is_own = match (key, owner) {
        ("strimzi.io/kind", Owner::Cluster(_)) => value == "Kafka",
        ("strimzi.io/kind", Owner::Link { .. }) => value == "KafkaMirrorMaker2",
        ("strimzi.io/cluster", Owner::Link { mirror_maker, .. }) => value == mirror_maker,
        ("strimzi.io/name", Owner::Link { mirror_maker, .. }) => {
            value.strip_suffix("-mirrormaker2") == Some(mirror_maker)
        }
        _ => false,
    };
    match key {
        _ if is_own => Some(own),
        "strimzi.io/cluster" => Some((CLUSTER, value.to_owned())),
        "strimzi.io/name" => Some((CLUSTER, value.strip_suffix("-kafka")?.to_owned())),
        "strimzi.io/pool-name" => Some(("ottla.dev/pool", value.to_owned())),
        _ => None,
    }
}
