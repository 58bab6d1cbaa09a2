//! Fields that other operators have, and that Ottla has elsewhere. They are in the schema only so that the error names the
//! right place: for an unknown field, the API server says no more than that it is unknown.

use schemars::Schema;
use serde_json::{Value, json};

use crate::rule::validation;

/// The CEL rule of a field that is refused whenever it is present.
const NEVER: &str = "false";

/// Adds the scheduling fields of a pod to the schema of a pool, a schema registry or a link's workers.
pub(crate) fn pod_fields(schema: &mut Schema) {
    let list = json!({"type": "array", "maxItems": 64, "items": object()});
    for (name, shape) in [
        ("affinity", object()),
        ("nodeSelector", object()),
        ("priorityClassName", json!({"type": "string", "maxLength": 253})),
        ("tolerations", list.clone()),
        ("topologySpreadConstraints", list),
    ] {
        refuse(
            schema,
            name,
            shape,
            &format!("this field belongs in the pod template: move it to template.spec.{name}"),
        );
    }
}

/// Adds Strimzi's `pod` to the schema of a pod template.
pub(super) fn strimzi_pod(schema: &mut Schema) {
    let message = "a template is a Kubernetes pod template: move labels and annotations to template.metadata, and the \
                   other fields to template.spec";
    refuse(schema, "pod", object(), message);
}

/// The error for any value of a field with this schema, if the field is misplaced.
pub(crate) fn refusal(schema: &Value) -> Option<&str> {
    let rule = &schema["x-kubernetes-validations"][0];
    rule["message"].as_str().filter(|_| rule["rule"] == NEVER)
}

fn object() -> Value {
    json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true})
}

fn refuse(schema: &mut Schema, name: &str, mut field: Value, message: &str) {
    field["description"] = format!("Always refused, because {message}.").into();
    field["x-kubernetes-validations"] = json!([validation("", message, NEVER)]);
    schema.ensure_object().entry("properties").or_insert(Value::Null)[name] = field;
}
