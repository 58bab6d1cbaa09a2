use proptest::prelude::*;

use super::*;

const CURRENT: &str =
    r#"{"version":1,"partitions":[{"topic":"a","partition":1,"replicas":[1,2],"log_dirs":["/d","any"]}]}"#;
const PROPOSED: &str =
    r#"{"version":1,"partitions":[{"topic":"a","partition":1,"replicas":[2,3],"log_dirs":["any","any"]}]}"#;

/// The plan in `text`, written again.
fn reprinted(text: &str) -> Value {
    match parse(text) {
        Ok(Parsed { content: Content::Plan(target), problems, .. }) if problems.is_empty() => print(&target),
        other => panic!("{text}: {other:?}"),
    }
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

#[test]
fn plans_are_read_and_written_with_their_log_directories() {
    assert_eq!(reprinted(CURRENT), json(CURRENT));
    assert_eq!(reprinted(&format!("\n  {:#}\n\n", json(CURRENT))), json(CURRENT));
    for optional in [r#","log_dirs":["any","any"]"#, r#""version":1,"#] {
        assert_eq!(reprinted(&PROPOSED.replace(optional, "")), json(PROPOSED));
    }
}

#[test]
fn the_output_of_generate_is_its_proposal_and_that_of_execute_is_the_rollback() {
    let generate = format!(
        "[2026-01-01 10:00:00,000] WARN a log line\n{CURRENT_HEADING}\n{CURRENT}\n\n{PROPOSED_HEADING}\n{PROPOSED}\n"
    );
    assert_eq!(reprinted(&generate), json(PROPOSED));
    assert_eq!(parse(&generate).unwrap().heading, Some(PROPOSED_HEADING));
    let execute = format!(
        "{CURRENT_HEADING}\n\n{CURRENT}\n\nSave this to use as the --reassignment-json-file option during rollback\n\
         Successfully started partition reassignment for a-1\n"
    );
    assert_eq!(reprinted(&execute), json(CURRENT));
}

#[test]
fn topics_to_move_are_read() {
    let parsed = parse(r#"{"topics":[{"topic":"b"},{"topic":"a"},"c"]}"#).unwrap();
    assert_eq!(parsed.content, Content::Topics(vec!["a".to_owned(), "b".to_owned()]));
    assert_eq!(parsed.problems, [r#"entry 3 does not have the form {"topic":"orders"}: "c""#]);
}

#[test]
fn files_that_are_unreadable_ambiguous_or_too_large_are_rejected() {
    for (text, expected) in [
        (String::new(), "no line starts with '{'"),
        ("{}".to_owned(), "neither a list"),
        ("heading\n{\n\"a\":1,}".to_owned(), "trailing comma at line 3, column 7"),
        (r#"{"version":2,"partitions":[]}"#.to_owned(), "\"version\" is 2"),
        (format!("{CURRENT}\n{PROPOSED}"), "at lines 1 and 2"),
        (format!("{CURRENT_HEADING}\n{CURRENT}\n{PROPOSED_HEADING}\n"), "no plan follows"),
        (
            format!(r#"{CURRENT},{{"topic":"b","partition":0,"replicas":[1]}}]}}"#),
            "line 1 has an entry outside",
        ),
        (r#"{"a":"#.repeat(1_000), "recursion limit"),
        ("{}".repeat(OBJECTS_MAX + 2), "limit of 200000 entries"),
        (format!(r#"{{"partitions":[{}0]}}"#, "0,".repeat(OBJECTS_MAX)), "limit of 200000 entries"),
        (",".repeat(VALUES_MAX + 1), "limit of 2500000 JSON values"),
    ] {
        let error = parse(&text).unwrap_err();
        assert!(error.contains(expected), "{expected}: {error}");
    }
}

#[test]
fn every_invalid_entry_is_reported() {
    let text = r#"{"partitions":[
        {"topic":"a","partition":0,"replicas":["1"]},
        {"topic":"a","partition":1,"replicas":[]},
        {"topic":"a","partition":2,"replicas":[1,1]},
        {"topic":"a","partition":2,"replicas":[1,2],"log_dirs":["any"]}]}"#;
    let problems = parse(text).unwrap().problems;
    assert!(problems[0].starts_with("entry 1 does not have the form"), "{problems:?}");
    assert_eq!(
        problems[1..],
        [
            "a-1 has no replicas",
            "a-2 lists broker 1 more than once",
            r#"a-2 must have one path or "any" in "log_dirs" for each replica (2), not ["any"]"#,
            "a-2 is listed more than once",
        ]
    );
}

proptest! {
    #[test]
    fn a_truncated_output_never_reads_as_another_plan(length in 1..PROPOSED.len()) {
        let text = format!("{CURRENT_HEADING}\n{CURRENT}\n\n{PROPOSED_HEADING}\n{}", &PROPOSED[..length]);
        prop_assert!(parse(&text).is_err());
    }
}
