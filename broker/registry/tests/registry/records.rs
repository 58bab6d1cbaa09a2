//! The topic's format: what is written, what other registries write, and what compaction leaves.

use proptest::prelude::*;
use serde_json::json;

use crate::{Registry, record};

#[test]
fn records_have_confluents_format() {
    let mut registry = Registry::default();
    registry.add("a", &json!({"schema": r#"{"type": "string"}"#}));
    registry.configure(None, &json!({"compatibility": "FULL"})).unwrap();
    registry.delete("a", false).unwrap();
    registry.set_mode(Some("a"), "READONLY", false).unwrap();

    let lines = registry.topic.iter().map(|(key, value)| {
        format!("{} {}", str::from_utf8(key).unwrap(), str::from_utf8(value.as_ref().unwrap()).unwrap())
    });
    assert_eq!(
        lines.collect::<Vec<_>>(),
        [
            r#"{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"subject":"a","version":1,"id":1,"schema":"\"string\"","deleted":false}"#,
            r#"{"keytype":"CONFIG","subject":null,"magic":0} {"compatibilityLevel":"FULL"}"#,
            r#"{"keytype":"DELETE_SUBJECT","subject":"a","magic":0} {"subject":"a","version":1}"#,
            r#"{"keytype":"MODE","subject":"a","magic":0} {"mode":"READONLY","subject":"a"}"#,
        ]
    );
}

#[test]
fn another_registrys_spelling_is_found_and_stays_deleted() {
    let mut registry = Registry::default();
    let value = json!({"subject": "a", "version": 1, "id": 5, "schemaType": "AVRO", "references": null, "schema": "{ \"type\" : \"int\" }", "ts": 1});
    registry
        .append(
            r#"{"subject": "a", "version": 1, "magic": 1, "keytype": "SCHEMA", "seq": 0}"#,
            Some(&value.to_string()),
        )
        .unwrap();
    registry.append(r#"{"keytype":"NOOP","magic":0}"#, None).unwrap();
    registry
        .append(r#"{"keytype":"CONFIG","magic":0}"#, Some(r#"{"compatibilityLevel":"NONE","alias":null}"#))
        .unwrap();
    assert_eq!(registry.add("a", &json!({"schema": "\"int\""})), (5, 1));
    assert_eq!(registry.add("a", &json!({"schema": "\"string\""})), (6, 2));

    registry.delete("a", false).unwrap();
    registry.delete("a", true).unwrap();
    assert_eq!(registry.compacted().contents(), [". up to 6"]);
}

#[test]
fn an_unreadable_record_keeps_its_key_and_id() {
    let mut registry = Registry::default();
    let unreadable = [
        ("not JSON", "{}"),
        (r#"{"keytype":"ASSOC","magic":0}"#, "{}"),
        (
            r#"{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}"#,
            r#"{"id":8,"schemaType":"XML","schema":"<a/>"}"#,
        ),
        (r#"{"keytype":"SCHEMA","subject":"a","version":2,"magic":1}"#, "{"),
    ];
    assert!(unreadable.iter().all(|(key, value)| registry.append(key, Some(value)).is_err()));
    assert_eq!(registry.add("a", &record(&[])), (9, 3));

    registry.delete("a", false).unwrap();
    registry.delete("a", true).unwrap();
    assert_eq!(registry.compacted().topic[..unreadable.len()], registry.topic[..unreadable.len()]);
}

#[test]
fn a_second_deletion_of_a_subject_covers_the_first() {
    let mut registry = Registry::default();
    for field in ["a?", "b?", "c?"] {
        registry.add("s", &record(&[field]));
    }
    registry.delete("s", false).unwrap();
    registry.set_mode(Some("s"), "IMPORT", true).unwrap();
    registry.add("s", &crate::with(record(&["a?"]), json!({"id": 1, "version": 1})));
    assert_eq!(registry.delete("s", false), Ok(vec![1]));
    assert!(registry.compacted().state.versions("s").iter().all(|version| version.is_deleted));
}

proptest! {
    #[test]
    fn compaction_changes_nothing(steps in prop::collection::vec((0..6u8, 0..3usize, 1..4i32), 1..40)) {
        let mut registry = Registry::default();
        for (action, subject, number) in steps {
            let subject = ["a", "b", ":.c:a"][subject];
            // Many steps are refused, which is part of the sequence.
            let _ = match action {
                0 | 1 => registry.register(subject, &record(&[&format!("f{number}?")])).map(drop),
                2 | 3 => registry.delete_version(subject, number, action == 3).map(drop),
                _ => registry.delete(subject, action == 5).map(drop),
            };
            prop_assert_eq!(registry.compacted().contents(), registry.contents());
        }
    }
}
