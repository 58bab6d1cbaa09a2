//! Registration, compatibility, deletion, references, modes and contexts.

use ottla_registry::rules::{REFERENCE_DEPTH_MAX, lookup};
use serde_json::{Value, json};

use crate::{Registry, code, record, request, with};

#[test]
fn a_schema_has_one_id_in_all_subjects_of_a_context() {
    let mut registry = Registry::default();
    assert_eq!(registry.add("a", &record(&["x"])), (1, 1));
    assert_eq!(registry.add("a", &record(&["x", "y?"])), (2, 2));
    assert_eq!(registry.add("a", &record(&["x"])), (1, 1));
    assert_eq!(registry.add("b", &record(&["x", "y?"])), (2, 1));
    assert_eq!(registry.add(":.team:a", &record(&["x", "y?"])), (1, 1));
}

#[test]
fn each_level_checks_its_directions_and_versions() {
    // After {x} and {x with a default}: does each level accept {y}, {}, and {x, y}?
    for (level, expected) in [
        ("NONE", [true, true, true]),
        ("BACKWARD", [false, true, false]),
        ("BACKWARD_TRANSITIVE", [false, true, false]),
        ("FORWARD", [true, true, true]),
        ("FORWARD_TRANSITIVE", [false, false, true]),
        ("FULL", [false, true, false]),
        ("FULL_TRANSITIVE", [false, false, false]),
    ] {
        let accepted = [record(&["y"]), record(&[]), record(&["x", "y"])].map(|next| {
            let mut registry = Registry::default();
            registry.configure(None, &json!({"compatibility": level.to_lowercase()})).unwrap();
            registry.add("a", &record(&["x"]));
            registry.add("a", &record(&["x?"]));
            registry.register("a", &next).map_err(|error| assert_eq!(error.code, 40901)).is_ok()
        });
        assert_eq!(accepted, expected, "{level}");
    }

    let mut registry = Registry::default();
    registry.add("a", &record(&[]));
    registry.add("a", &record(&["x?"]));
    registry.configure(Some("a"), &json!({"compatibility": "BACKWARD_TRANSITIVE"})).unwrap();
    assert_eq!(code(registry.register("a", &record(&["x"]))), 40901);
}

#[test]
fn deletion_is_soft_first_and_ids_are_never_used_again() {
    let mut registry = Registry::default();
    registry.add("a", &record(&["x"]));
    registry.add("a", &record(&["x", "y?"]));
    assert_eq!(
        [
            code(registry.delete("a", true)),
            code(registry.delete_version("a", 2, true)),
            code(registry.delete("b", false))
        ],
        [40405, 40407, 40401]
    );
    assert_eq!(registry.delete_version("a", 2, false), Ok(2));
    assert_eq!(
        [code(registry.delete_version("a", 2, false)), code(registry.delete_version("a", 3, false))],
        [40406, 40402]
    );
    assert_eq!(registry.add("a", &record(&["x", "y?"])), (2, 3));
    assert_eq!(registry.delete("a", false), Ok(vec![1, 3]));
    assert_eq!(code(registry.delete("a", false)), 40404);
    assert!(registry.state.schema(".", 2).is_some());
    assert_eq!(registry.delete("a", true), Ok(vec![1, 3]));
    assert!(registry.state.schema(".", 2).is_none());
    assert_eq!(registry.compacted().add("a", &record(&["z"])), (3, 1));
}

/// A record `T{number}` with a field of the type before it.
fn chained(number: usize) -> Value {
    let name = format!("T{}", number.wrapping_sub(1));
    let (field, references) = if number == 0 {
        ("int", json!([]))
    } else {
        (name.as_str(), json!([{"name": name, "subject": name, "version": -1}]))
    };
    let schema =
        json!({"type": "record", "name": format!("T{number}"), "fields": [{"name": "f", "type": field}]});
    json!({"schema": schema.to_string(), "references": references})
}

#[test]
fn a_referenced_schema_cannot_be_deleted() {
    let mut registry = Registry::default();
    assert_eq!(code(registry.register("T1", &chained(1))), 42201);
    registry.add("T0", &chained(0));
    assert_eq!(registry.register("T1", &chained(1)).unwrap().content.references[0].version, 1);
    assert_eq!(
        [code(registry.delete("T0", false)), code(registry.delete_version("T0", 1, false))],
        [42206; 2]
    );

    registry.delete("T1", false).unwrap();
    registry.delete("T0", false).unwrap();
    assert_eq!(code(registry.delete("T0", true)), 42206);

    registry.delete("T1", true).unwrap();
    registry.delete("T0", true).unwrap();
}

#[test]
fn size_and_depth_are_bounded() {
    let mut registry = Registry::default();
    let refused = (0..REFERENCE_DEPTH_MAX + 2)
        .find_map(|number| registry.register(&format!("T{number}"), &chained(number)).err())
        .unwrap();
    assert!(refused.code == 42201 && refused.message.contains("limit"), "{refused:?}");
    assert_eq!(
        code(registry.register("a", &json!({"schema": format!("\"int\"{}", " ".repeat(1 << 20))}))),
        42209
    );
    assert_eq!(code(registry.register("a", &json!({"schema": "[".repeat(100_000)}))), 42201);
    assert_eq!(
        [
            code(registry.register("a\n", &record(&[]))),
            code(registry.register(&"a".repeat(2000), &record(&[])))
        ],
        [42208; 2]
    );
}

#[test]
fn an_import_keeps_ids_and_versions() {
    let mut registry = Registry::default();
    let imported =
        |id: i32, version: i32, field: &str| with(record(&[field]), json!({"id": id, "version": version}));
    registry.add("a", &record(&["x"]));
    assert_eq!(
        [code(registry.register("b", &imported(70, 4, "y"))), code(registry.set_mode(None, "IMPORT", false))],
        [42205; 2]
    );

    registry.set_mode(Some("b"), "import", false).unwrap();
    assert_eq!(
        [
            registry.add("b", &imported(70, 4, "y")),
            registry.add("b", &imported(70, 4, "y")),
            registry.add("b", &imported(9, 2, "z"))
        ],
        [(70, 4), (70, 4), (9, 2)]
    );

    for refused in [imported(1, 5, "w"), imported(71, 4, "w"), record(&["w"])] {
        assert_eq!(code(registry.register("b", &refused)), 42205, "{refused}");
    }

    assert_eq!(registry.add("c", &record(&["w"])), (71, 1));
}

#[test]
fn a_read_only_registry_still_finds_its_schemas() {
    let mut registry = Registry::default();
    registry.add("a", &record(&["x"]));
    registry.set_mode(None, "READONLY", false).unwrap();
    registry.set_mode(Some("b"), "READWRITE", false).unwrap();
    assert_eq!([registry.add("a", &record(&["x"])), registry.add("b", &record(&["y"]))], [(1, 1), (2, 1)]);

    let refused = [
        code(registry.register("a", &record(&[]))),
        code(registry.delete("a", false)),
        code(registry.configure(None, &json!({"compatibility": "NONE"}))),
    ];
    assert_eq!(refused, [42205; 3]);

    registry.set_mode(None, "READONLY_OVERRIDE", false).unwrap();
    assert_eq!(
        [code(registry.register("b", &record(&[]))), code(registry.set_mode(None, "SLEEPY", false))],
        [42205, 42204]
    );
}

#[test]
fn metadata_and_rules_are_kept_inherited_and_merged() {
    let mut registry = Registry::default();
    let rules = json!({"domainRules": [{"name": "positive", "kind": "CONDITION", "expr": "message.x > 0", "future": 1}]});
    let first = with(record(&["x"]), json!({"metadata": {"properties": {"major": "1"}}, "ruleSet": rules}));
    registry
        .configure(
            Some("a"),
            &json!({"compatibilityGroup": "major", "defaultMetadata": {"properties": {"owner": "shop"}}}),
        )
        .unwrap();
    assert_eq!(
        [registry.add("a", &first), registry.add("a", &first), registry.add("a", &record(&["x"]))],
        [(1, 1); 3]
    );

    let second = registry.register("a", &record(&["x", "y?"])).unwrap();
    let rule = json!({"name": "positive", "kind": "CONDITION", "mode": "WRITEREAD", "expr": "message.x > 0", "disabled": false});
    assert_eq!(json!(second.content.rule_set), json!({"domainRules": [rule]}));
    assert_eq!(json!(second.content.metadata), json!({"properties": {"major": "1", "owner": "shop"}}));
    assert_eq!(code(registry.register("a", &record(&["z"]))), 40901);
    assert_eq!(
        registry.add("a", &with(record(&["z"]), json!({"metadata": {"properties": {"major": "2"}}}))),
        (3, 3)
    );
    assert_eq!(lookup::by_metadata(&registry.state, "a", &[("major", "1")], false).unwrap().number, 2);

    let found = lookup::by_schema(
        &registry.state,
        &registry.settings(Some("a")),
        "a",
        &request(&first),
        false,
        false,
    );
    assert_eq!(found.unwrap().id, 1);
}
