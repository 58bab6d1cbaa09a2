use super::*;

/// The connectors after these records. A null value is a tombstone.
fn connectors(records: &[(&str, Value)]) -> Result<BTreeMap<String, Live>, Unread> {
    let mut tables = Tables::default();
    for (key, value) in records {
        let table = if key.starts_with("status-") { &mut tables.statuses } else { &mut tables.configs };
        let bytes = (!value.is_null()).then(|| value.to_string().into_bytes());
        table.apply(key, bytes.as_deref())?;
    }
    tables.connectors()
}

fn status(state: &str, worker: &str) -> Value {
    json!({"state": state, "worker_id": worker, "generation": 3, "trace": null})
}

#[test]
fn deleted_connectors_removed_tasks_and_stale_states_are_left_out() {
    let found = connectors(&[
        ("connector-gone", json!({"properties": {}})),
        ("connector-gone", Value::Null),
        ("connector-malformed", json!([1])),
        ("connector-a-1", json!({"properties": {}})),
        ("commit-a-1", json!({"tasks": 2})),
        ("status-connector-a-1", status("RUNNING", "old")),
        ("status-task-a-1-0", status("RUNNING", "new")),
        ("status-task-a-1-0", status("UNASSIGNED", "old")),
        ("status-task-a-1-2", status("FAILED", "old")),
    ])
    .unwrap();

    assert_eq!(Vec::from_iter(found.keys()), ["a-1"]);
    let states = Vec::from_iter(found["a-1"].tasks().into_iter().map(|task| task.state));
    assert_eq!(states, ["RUNNING", "UNASSIGNED"]);
}

#[test]
fn state_beyond_the_limits_is_refused() {
    let many_tasks = [("connector-a", json!({"properties": {}})), ("commit-a", json!({"tasks": u64::MAX}))];
    assert!(matches!(connectors(&many_tasks), Err(Unread::Unsupported(_))));

    let mut table = Table::default();
    let value = vec![0; 9 << 20];
    table.apply("a", Some(&value)).unwrap();
    table.apply("a", Some(&value)).unwrap();
    assert!(table.apply("b", Some(&value)).is_err());
}

#[test]
fn no_password_is_shown_in_a_config_or_a_trace() {
    let trace = "a.Outer: bad login hunter2\nhunter2\n\tat a.B.c(B.java:1)\nCaused by: a.Inner: hunter2";
    for (key, value, shows_messages) in [
        ("database.password", "hunter2", true),
        ("declared", "hunter2", true),
        ("gcs.credentials.json", "hunter2", true),
        ("url", "postgres://me:hunter2@db/${topic}", true),
        ("url", "${secret:/secrets/db:url}", false),
    ] {
        let found = connectors(&[
            ("connector-a", json!({"properties": {key: value}})),
            ("status-connector-a", json!({"state": "FAILED", "trace": trace})),
        ])
        .unwrap();

        let redacted = Redacted::new(&found["a"], &["declared".to_owned()]);
        let shown = json!([redacted.config(), redacted.instances()]).to_string();
        assert!(
            !shown.contains("hunter2") && shown.contains("B.java:1") && shown.contains("a.Inner"),
            "{shown}"
        );
        assert_eq!(shown.contains("bad login"), shows_messages, "{shown}");
    }
}
