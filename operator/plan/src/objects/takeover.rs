//! Takes over the fields of an object that the operator once wrote and that a restore has created anew.
//!
//! The API server records the restore tool as the field manager of all fields, so every later change by the operator would
//! be a conflict. Such an object is recognized by the operator having applied none of its fields. An object that another
//! manager has only edited still has the operator's entry, and its conflicts are reported.

use serde_json::{Map, Value, json};

/// The manager that the API server invents at the first apply to an object without `managedFields`.
const BEFORE_FIRST_APPLY: &str = "before-first-apply";

/// The `managedFields` that let `manager` apply `desired` to a restored object; `None` if `live` is not one.
///
/// `manager` gets the parts that `desired` has, so that its next apply removes their outdated entries. All other fields,
/// such as another tool's annotations, stay as they are and have no manager.
pub fn managed_fields(manager: &str, live: &Value, desired: &Value) -> Option<Value> {
    let entries = live["metadata"]["managedFields"].as_array().filter(|entries| !entries.is_empty())?;
    let has_applied =
        entries.iter().any(|entry| entry["manager"] == manager && entry["operation"] == "Apply");
    if has_applied && entries.iter().all(|entry| entry["manager"] != BEFORE_FIRST_APPLY) {
        return None;
    }

    // An entry without fields would be dropped.
    let mut fields = json!({"f:metadata": {"f:labels": {"f:app.kubernetes.io/managed-by": {}}}});
    let (statuses, others): (Vec<&Value>, Vec<&Value>) =
        entries.iter().partition(|entry| entry["subresource"] == "status");
    for entry in others {
        let owned = &entry["fieldsV1"];
        for (key, part) in children(&owned["f:data"]) {
            merge(&mut fields["f:data"][key], part);
        }
        for (key, part) in children(&owned["f:spec"]).filter(|(key, _)| !desired["spec"][&key[2..]].is_null())
        {
            merge(&mut fields["f:spec"][key], part);
        }

        let annotations = children(&owned["f:metadata"]["f:annotations"]);
        for (key, part) in annotations.filter(|(key, _)| key.starts_with("f:ottla.dev/")) {
            merge(&mut fields["f:metadata"]["f:annotations"][key], part);
        }
    }

    let own = json!({
        "manager": manager,
        "operation": "Apply",
        "apiVersion": desired["apiVersion"],
        "fieldsType": "FieldsV1",
        "fieldsV1": fields,
    });
    Some(statuses.into_iter().cloned().chain([own]).collect())
}

/// The named fields in a field set.
fn children(fields: &Value) -> impl Iterator<Item = (&String, &Value)> {
    fields.as_object().into_iter().flatten().filter(|(key, _)| key.starts_with("f:"))
}

/// Adds the field set `from` to `into`.
fn merge(into: &mut Value, from: &Value) {
    if !into.is_object() {
        *into = Value::Object(Map::new());
    }
    for (key, part) in from.as_object().into_iter().flatten() {
        merge(&mut into[key], part);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken_over(entries: &Value) -> Option<Value> {
        let desired = json!({"apiVersion": "v1", "spec": {"ports": []}});
        managed_fields("operator", &json!({"metadata": {"managedFields": entries}}), &desired)
    }

    #[test]
    fn the_operator_gets_its_own_fields_of_a_restored_object_and_no_manager_keeps_the_others() {
        let ports = json!({".": {}, "k:{\"port\":1}": {"f:name": {}}});
        let status = json!({"manager": "kubernetes", "operation": "Update", "subresource": "status"});
        let restored = json!({"manager": "velero", "operation": "Update", "fieldsV1": {
            "f:metadata": {"f:annotations": {".": {}, "f:ottla.dev/applied": {}, "f:example.com/role": {}}},
            "f:data": {".": {}, "f:next-node.pem": {}},
            "f:spec": {"f:ports": ports, "f:externalIPs": {}},
        }});

        let entries = taken_over(&json!([restored, status])).unwrap();
        assert_eq!((entries.as_array().unwrap().len(), &entries[0]), (2, &status));
        let expected = json!({
            "f:metadata": {
                "f:labels": {"f:app.kubernetes.io/managed-by": {}},
                "f:annotations": {"f:ottla.dev/applied": {}},
            },
            "f:data": {"f:next-node.pem": {}},
            "f:spec": {"f:ports": ports},
        });
        assert_eq!(entries[1]["fieldsV1"], expected);
        assert_eq!(taken_over(&entries), None, "it is taken over once");
    }

    #[test]
    fn an_edit_by_another_manager_is_left_to_be_reported() {
        let own = json!({"manager": "operator", "operation": "Apply"});
        let other = |manager| json!({"manager": manager, "operation": "Update", "fieldsV1": {"f:spec": {"f:ports": {}}}});
        assert_eq!(taken_over(&json!([own, other("kubectl-edit")])), None);
        assert!(taken_over(&json!([own, other(BEFORE_FIRST_APPLY)])).is_some());
        assert_eq!(taken_over(&Value::Null), None);
    }
}
