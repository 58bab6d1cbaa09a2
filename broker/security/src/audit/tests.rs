use std::sync::{Arc, Mutex};

use model::{ErrorCode, NodeId, TimestampMs};
use proptest::prelude::*;
use serde_json::{Value as Json, json};

use super::*;
use crate::{Principal, Requester};

#[derive(Debug, Default)]
struct Lines(Mutex<Vec<(String, LinePriority)>>);

impl AuditSink for Lines {
    fn write(&self, line: String, priority: LinePriority) {
        assert!(line.len() < LINE_BYTES_MAX, "{} bytes", line.len());
        assert!(!line.contains(char::is_control) && !line.contains(['\u{2028}', '\u{202e}']), "{line:?}");
        self.0.lock().unwrap().push((line, priority));
    }

    fn dropped_count(&self) -> u64 {
        0
    }
}

impl Lines {
    fn take(&self) -> Vec<Json> {
        self.0.lock().unwrap().drain(..).map(|(line, _)| serde_json::from_str(&line).unwrap()).collect()
    }
}

/// A log of all classes that excludes `User:quiet`.
fn open(repeat_bytes_max: usize) -> (AuditLog, Arc<Lines>) {
    let policy = AuditPolicy {
        classes: EventClass::ALL.into(),
        excluded_principals: ["User:quiet".to_owned()].into(),
    };
    let origin = Origin { program: "ottla-broker", node: Some(("cluster".to_owned(), NodeId(1))) };
    let lines = Arc::new(Lines::default());
    (AuditLog::new(policy, origin, Some(lines.clone()), Box::new(|| TimestampMs(7)), repeat_bytes_max), lines)
}

fn event(class: EventClass, user: &str, resource: Resource) -> Event {
    let requester = Requester::new(Principal::user(user), [192, 0, 2, 7].into());
    let action = Action::request("AlterConfigs", Activity::Update, resource);
    Event { class, actor: Actor::new(&requester, Some(user)), action, status: Status::Success }
}

fn orders() -> Resource {
    Resource::new("topic", "orders")
}

fn login(user: &str, status: Status) -> Event {
    let action = Action::Login {
        user: Some(format!("User:{user}")),
        mechanism: "PLAIN".to_owned(),
        listener: "CLIENTS".to_owned(),
        reason: Some(user.to_owned()),
    };
    Event { action, status, ..event(EventClass::Logins, user, orders()) }
}

#[test]
fn a_change_is_an_api_activity() {
    let (log, lines) = open(0);
    let mut resource = orders();
    resource.set("retention.ms", Value::changed(None, Some(1000)));
    log.record(event(EventClass::Changes, "shop", resource));

    let expected = json!({
        "time": 7, "category_uid": 6, "class_uid": 6003, "activity_id": 3, "type_uid": 600303,
        "severity_id": 1, "status_id": 1, "status_code": "NONE",
        "metadata": {
            "version": "1.5.0", "product": {"name": "Ottla", "vendor_name": "Ottla"}, "log_name": "Changes", "sequence": 1,
        },
        "actor": {"user": {"name": "User:shop"}, "app_name": "shop"},
        "api": {"operation": "AlterConfigs"},
        "src_endpoint": {"ip": "192.0.2.7"},
        "resources": [{"type": "topic", "name": "orders", "data": {"retention.ms": {"from": null, "to": "1000"}}}],
        "unmapped": {"cluster_id": "cluster", "node_id": 1},
    });
    assert_eq!(lines.take(), [expected]);
}

#[test]
fn equal_events_are_summarised_until_an_interval_has_none() {
    let (log, lines) = open(1 << 20);
    let deny =
        |count| (0..count).for_each(|_| log.record_merged(event(EventClass::Denials, "shop", orders())));
    let counts = || Vec::from_iter(lines.take().iter().map(|line| line["count"].as_u64()));

    deny(5);
    assert_eq!(counts(), [None]);
    log.write_summaries();
    deny(2);
    log.write_summaries();
    log.write_summaries();
    assert_eq!(counts(), [Some(4), Some(2)]);

    deny(2);
    log.record_lifecycle(Lifecycle::Stop);
    assert_eq!(counts(), [None, Some(1), None]);
}

#[test]
fn a_full_table_loses_no_event() {
    let (log, lines) = open(8 << 10);
    for index in 0..300 {
        let user = (index % 100).to_string();
        log.record_merged(event(EventClass::Denials, &user, orders()));
        log.record_repeat(event(EventClass::Changes, &user, orders()));
    }
    log.write_summaries();

    let lines = lines.take();
    assert!((500..600).contains(&lines.len()), "only the events that fit are merged: {}", lines.len());
    assert_eq!(lines.iter().map(|line| line["count"].as_u64().unwrap_or(1)).sum::<u64>(), 600);
}

#[test]
fn an_excluded_principal_hides_only_its_accesses_and_successful_logins() {
    let (log, lines) = open(0);
    log.record(event(EventClass::Access, "quiet", orders()));
    log.record(login("quiet", Status::Success));
    assert!(lines.take().is_empty());

    log.record(event(EventClass::Changes, "quiet", orders()));
    log.record(event(EventClass::Denials, "quiet", orders()));
    log.record(login("quiet", Status::failure(ErrorCode::SaslAuthenticationFailed)));
    let priorities = Vec::from_iter(lines.0.lock().unwrap().iter().map(|(_, priority)| *priority));
    assert_eq!(priorities, [LinePriority::High, LinePriority::Normal, LinePriority::Normal]);
}

#[test]
fn much_data_continues_in_further_lines_unless_the_request_failed() {
    let (log, lines) = open(0);
    let mut resource = orders();
    (0..5000)
        .for_each(|index| resource.set(&format!("orders-{index}"), Value::changed(Some(index), Some(0))));
    let entry_count = |line: &Json| line["resources"][0]["data"].as_object().unwrap().len();

    let change = event(EventClass::Changes, "shop", resource);
    log.record(change.clone());
    let parts = lines.take();
    assert_eq!(parts.iter().map(entry_count).sum::<usize>(), 5000);
    assert_eq!(parts[0]["unmapped"]["parts"], parts.len());

    log.record(Event { status: Status::failure(ErrorCode::InvalidConfig), ..change });
    let [line] = &lines.take()[..] else { panic!("a failure has one line") };
    assert_eq!(line["unmapped"]["omitted_entries"], 5000 - entry_count(line));
}

/// The text that the lines' pieces give for a field of the entry `key`.
fn long_value(lines: &[Json], field: &str) -> String {
    let pieces = lines.iter().map(|line| &line["unmapped"]["long_value"]);
    let pieces = pieces.filter(|piece| piece["key"] == "key" && piece["field"] == field);
    pieces.map(|piece| piece["text"].as_str().unwrap()).collect()
}

#[test]
fn a_long_value_shows_its_first_change_and_continues_in_further_lines() {
    let (log, lines) = open(0);
    for unit in ["a", "é", "\"", "\u{1b}"] {
        let common = unit.repeat(7000);
        let from = format!("{common}kept{common}old");

        for to in [format!("{common}lost{common}new"), format!("{from} more"), common.clone(), String::new()]
        {
            let mut resource = orders();
            resource.set("key", Value::changed(Some(&from), Some(&to)));
            log.record(event(EventClass::Changes, "shop", resource));

            let lines = lines.take();
            let entry = &lines[0]["resources"][0]["data"]["key"];
            assert_ne!(entry["from"], entry["to"]);
            assert_eq!(long_value(&lines, "from"), from);
            assert_eq!(long_value(&lines, "to"), to);
            assert_eq!(lines.last().unwrap()["unmapped"]["part"], lines.len());
        }
    }
}

#[test]
fn a_long_value_that_is_new_or_removed_is_whole_unless_nothing_has_changed() {
    let (log, lines) = open(0);
    let long = "a".repeat(32 << 10);
    let record = |value: Value, status: Status| {
        let mut resource = orders();
        resource.set("key", value);
        log.record(Event { status, ..event(EventClass::Changes, "shop", resource) });
        lines.take()
    };

    let requested = Value::Requested(Some(long.clone()));
    assert_eq!(long_value(&record(Value::changed(None, Some(&long)), Status::Success), "to"), long);
    assert_eq!(long_value(&record(Value::changed(Some(&long), None), Status::Success), "from"), long);
    assert_eq!(long_value(&record(Value::Fact(long.clone()), Status::Success), "value"), long);
    assert_eq!(long_value(&record(requested.clone(), Status::Unknown(String::new())), "to"), long);

    assert_eq!(record(Value::changed(Some(&long), Some(&long)), Status::Success).len(), 1);
    assert_eq!(record(requested, Status::failure(ErrorCode::InvalidConfig)).len(), 1);
}

#[test]
fn kerberos_and_oauth_have_their_own_protocol_ids() {
    let (log, lines) = open(0);
    for (name, id) in [("GSSAPI", 2), ("OAUTHBEARER", 6), ("SCRAM-SHA-512", 99), ("SSL", 99)] {
        let mut event = login("shop", Status::Success);
        let Action::Login { mechanism, .. } = &mut event.action else { panic!("a login") };
        name.clone_into(mechanism);
        log.record(event);

        let line = lines.take().remove(0);
        assert_eq!((&line["auth_protocol"], &line["auth_protocol_id"]), (&json!(name), &json!(id)));
    }
}

#[test]
fn a_policy_is_read_as_users_write_it() {
    let read = |key: &str, value: &str| AuditPolicy::read(&|name| (name == key).then(|| value.to_owned()));
    assert_eq!(read("other", "").unwrap().classes, [EventClass::Changes].into());
    assert_eq!(
        read(EVENTS_KEY, " access , LOGINS,").unwrap().classes,
        [EventClass::Logins, EventClass::Access].into()
    );
    assert!(read(EVENTS_KEY, "none ").unwrap().classes.is_empty());
    for invalid in ["", ",", "Change", "None,Changes", "[Changes]", "Changes Logins"] {
        assert_eq!(read(EVENTS_KEY, invalid).unwrap_err().key, EVENTS_KEY, "{invalid}");
    }

    let excluded = read(EXCLUDED_PRINCIPALS_KEY, "User:CN=a,O=b; Ottla:node;").unwrap().excluded_principals;
    assert_eq!(Vec::from_iter(excluded), ["Ottla:node", "User:CN=a,O=b"]);
    for invalid in ["exporter", "User:a,User:b", "User:a, User:b"] {
        assert!(read(EXCLUDED_PRINCIPALS_KEY, invalid).is_err(), "{invalid}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn any_text_stays_text_in_a_short_line(
        piece in "[\\x00\\n\\x1b\\x7f\"\\\\a\u{85}\u{2028}\u{202e}é😀]{1,4}",
        count in prop_oneof![1..20_usize, 100..6000_usize],
    ) {
        let (log, lines) = open(0);
        let text = piece.repeat(count);
        let mut resource = Resource::new("group", &text);
        resource.set(&text, Value::changed(Some(&text), Some(&text)));
        resource.set_fact("other", &text);

        let mut change = event(EventClass::Changes, &text, resource);
        change.actor.token_id = Some(text.clone());
        log.record(change);
        log.record(login(&text, Status::Success));

        let lines = lines.take();
        let name = lines[0]["resources"][0]["name"].as_str().unwrap();
        prop_assert!(name == text || count >= 100 && text.starts_with(name.strip_suffix('…').unwrap()));
    }
}

#[test]
fn an_event_lists_the_groups_that_fit_and_counts_the_others() {
    let (log, lines) = open(0);
    let names = Vec::from_iter((0..256).map(|number| format!("{number:03}{}", "\u{85}".repeat(20))));
    for count in [2, 256] {
        let mut change = event(EventClass::Changes, "alice", orders());
        change.actor.groups = crate::Groups::from_names(names[..count].iter().map(String::as_str)).unwrap();
        log.record(change);

        let line = lines.take().remove(0);
        let listed = line["actor"]["user"]["groups"].as_array().unwrap();
        let omitted = line["unmapped"]["omitted_groups"].as_u64().unwrap_or(0) as usize;
        assert_eq!(listed[1]["name"], names[1]);
        assert_eq!((listed.len() + omitted, omitted > 0), (count, count == 256));
    }
}
