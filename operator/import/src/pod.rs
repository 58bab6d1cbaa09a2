//! Strimzi's pod and container templates.

use serde_json::{Value, json};

use crate::field::{Field, merged, object};
use crate::inventory::{self, Labels};
use crate::metadata;
use crate::selector::Context;

/// The fields that mean the same in a Kubernetes pod.
const POD_FIELDS: [&str; 8] = [
    "dnsConfig",
    "hostAliases",
    "hostUsers",
    "imagePullSecrets",
    "priorityClassName",
    "schedulerName",
    "tolerations",
    "volumes",
];

/// The prefixes of the environment variables that configure the JVM or Strimzi's scripts.
const JAVA_VARIABLES: [&str; 6] = ["JAVA_", "JDK_", "JMX_", "JVM_", "KAFKA_", "STRIMZI_"];

const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// What Strimzi makes the pods of a pool, a MirrorMaker 2 or a Kafka Connect from.
pub(crate) struct Template<'a> {
    pub(crate) pod: Field<'a>,
    pub(crate) container: Field<'a>,
    pub(crate) resources: Field<'a>,
    /// The labels that the pods get from their resource.
    pub(crate) labels: Labels,
    /// The label that the pods' Kubernetes nodes must have.
    pub(crate) rack: Option<&'a str>,
    pub(crate) program: Program,
}

/// What the pods run under Ottla.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Program {
    Broker,
    Mirror,
    Connect,
}

/// The requests and limits of CPU and memory.
pub(crate) fn resources(field: &Field<'_>) -> Value {
    object(["requests", "limits"].map(|part| {
        let quantities = ["cpu", "memory"].map(|name| match field.get(part).get(name).take() {
            Value::Number(number) if !number.is_i64() => (name, number.to_string().into()),
            value => (name, value),
        });
        (part, object(quantities))
    }))
}

/// The requests and limits of other resources, such as ephemeral storage.
fn other_resources(field: &Field<'_>) -> Value {
    object(["requests", "limits"].map(|part| {
        let others =
            field.get(part).entries().into_iter().filter(|(name, _)| !matches!(*name, "cpu" | "memory"));
        let text = |value: Value| if value.is_number() { value.to_string().into() } else { value };
        (part, object(others.map(|(name, amount)| (name, text(amount.take())))))
    }))
}

pub(crate) fn template(template: &Template<'_>, context: Context<'_>) -> Value {
    let Template { pod, container, .. } = template;
    let unless = |name: &'static str, is_refused: fn(&Value) -> bool| {
        let field = pod.get(name);
        if is_refused(field.peek()) {
            field.dropped("the operator refuses this value: see docs/concepts/pods.md");
            return (name, Value::Null);
        }
        (name, field.take())
    };

    if template.program == Program::Mirror {
        let references = pod.get("volumes").items().into_iter().chain(container.get("env").items());
        for field in references.filter(|field| reads_secret(field.peek())) {
            field.needs_edit(
                "a link's template cannot refer to a Secret, a PVC or a host path: remove this, and give credentials \
                 in spec.source and spec.target",
            );
        }
    }

    let constraints = context.spread_constraints(&pod.get("topologySpreadConstraints"));
    let mut affinity = context.affinity(&pod.get("affinity"));
    if let Some(key) = template.rack {
        require_node_label(&mut affinity, key);
    }

    keep_preferences(&mut affinity, &constraints);
    let spec = object([
        unless("dnsPolicy", |value| value == "Default"),
        unless("enableServiceLinks", |value| value == true),
        unless("terminationGracePeriodSeconds", |value| value.as_i64().is_some_and(|seconds| seconds < 10)),
        ("affinity", affinity),
        ("topologySpreadConstraints", constraints),
        ("securityContext", security_context(&pod.get("securityContext"))),
        ("containers", containers(template)),
    ]);
    object([("metadata", pod_metadata(template)), ("spec", merged([pod.copy(&POD_FIELDS), spec]))])
}

fn pod_metadata(Template { pod, labels, .. }: &Template<'_>) -> Value {
    let mut metadata = metadata::from_template(pod);
    let mut own = metadata.get_mut("labels").map(Value::take).unwrap_or_default();
    if let Some(own) = own.as_object_mut() {
        own.retain(|key, _| {
            if inventory::is_reserved(key) {
                pod.get("metadata")
                    .get("labels")
                    .get(key)
                    .dropped("Ottla sets this label to a value of its own");
            }
            !inventory::is_reserved(key)
        });
    }

    object([("labels", merged([json!(labels), own])), ("annotations", metadata["annotations"].clone())])
}

/// The value at a path of keys, which is created if it is missing; `None` if the path leads through another type.
fn entry<'v>(value: &'v mut Value, path: &[&str]) -> Option<&'v mut Value> {
    path.iter().try_fold(value, |value, key| (value.is_null() || value.is_object()).then(|| &mut value[*key]))
}

/// Strimzi schedules the brokers of a cluster with racks only on Kubernetes nodes that have the rack's label.
fn require_node_label(affinity: &mut Value, key: &str) {
    let Some(terms) = entry(affinity, &["nodeAffinity", REQUIRED, "nodeSelectorTerms"]) else { return };
    if terms.as_array().is_none_or(Vec::is_empty) {
        *terms = json!([{}]);
    }
    for term in terms.as_array_mut().into_iter().flatten() {
        let Some(expressions) = entry(term, &["matchExpressions"]) else { continue };
        let mut all = expressions.as_array().cloned().unwrap_or_default();
        all.push(json!({"key": key, "operator": "Exists"}));
        *expressions = all.into();
    }
}

/// Removes Ottla's preference for spreading the pods where it would compete with a preference of the template.
fn keep_preferences(affinity: &mut Value, constraints: &Value) {
    let prefers = ["nodeAffinity", "podAffinity"].iter().any(|kind| !affinity[kind][PREFERRED].is_null())
        || constraints.as_array().into_iter().flatten().any(|it| it["whenUnsatisfiable"] == "ScheduleAnyway");
    if prefers && let Some(terms @ Value::Null) = entry(affinity, &["podAntiAffinity", PREFERRED]) {
        *terms = json!([]);
    }
}

/// Ottla's pods have `runAsNonRoot`, with which the kubelet does not start a container as root.
fn security_context(field: &Field<'_>) -> Value {
    let mut context = field.take();
    if context["runAsUser"] == 0 && context["runAsNonRoot"].is_null() {
        context["runAsNonRoot"] = false.into();
    }
    context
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

fn containers(Template { container, resources, program, .. }: &Template<'_>) -> Value {
    let env = container.get("env").items().into_iter().filter_map(|variable| {
        let name = variable.peek()["name"].as_str().unwrap_or_default();
        if *program != Program::Connect && JAVA_VARIABLES.iter().any(|prefix| name.starts_with(prefix)) {
            variable.dropped(format!("{name} has no effect without the JVM and Strimzi's scripts"));
            return None;
        }
        Some(variable.take())
    });

    let fields = object([
        ("env", env.collect()),
        ("resources", other_resources(resources)),
        ("securityContext", security_context(&container.get("securityContext"))),
        ("volumeMounts", container.get("volumeMounts").take()),
    ]);

    let name = match program {
        Program::Broker => "broker",
        Program::Mirror => "mirror",
        Program::Connect => "connect",
    };
    if fields.is_null() { Value::Null } else { json!([merged([json!({"name": name}), fields])]) }
}
