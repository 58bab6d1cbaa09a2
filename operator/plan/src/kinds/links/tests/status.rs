//! The status and events of a link.

use api::mirror_worker::TopicState::{FailedOver, Mirroring, Paused, Promoted, Promoting};
use api::mirror_worker::{KnownLag, Problem, Reason, Report, TopicReport, TopicState};
use jiff::Timestamp;

use super::*;

fn report(state: TopicState, lag_records: u64) -> Report {
    let topic = TopicReport {
        target: "orders".to_owned(),
        state,
        partitions: 1,
        measured_at_ms: Some(1),
        lag_records,
        lag_seconds: 2.2,
        ..TopicReport::default()
    };
    Report { is_current: true, topics: [("orders".to_owned(), topic)].into(), ..Report::default() }
}

fn problem(reason: Reason, message: &str) -> Problem {
    Problem { reason, topic: Some("orders".to_owned()), partition: Some(1), message: message.to_owned() }
}

/// Reconciles the link at a second, and writes its status if that is due.
fn observe(
    link: &mut ManagedLink,
    second: i64,
    report: Option<&Report>,
    stored: Option<TopicState>,
) -> LinkOutcome {
    let stored: Option<Stored> = stored.map(|state| [("orders".to_owned(), state)].into());
    let observed = Observed { report, stored: stored.as_ref(), has_workers: report.is_some(), problem: None };
    let outcome = link.outcome(&observed, Timestamp::from_second(second).unwrap());
    if outcome.is_due {
        link.status = outcome.status.clone();
    }
    outcome
}

/// The state, the reason, and the conditions that are true.
fn summary(outcome: &LinkOutcome) -> String {
    let conditions = outcome.status.conditions.iter().filter(|one| one.status == "True");
    let kinds: Vec<&str> = conditions.map(|one| one.kind.as_str()).collect();
    format!("{:?} {} {}", outcome.status.state.unwrap(), outcome.verdict.reason.as_str(), kinds.join("+"))
}

#[test]
fn a_link_is_ready_only_while_it_copies() {
    let failing = |reason, is_current| Report {
        problems: vec![problem(reason, "x")],
        is_current,
        ..report(Mirroring, 0)
    };
    let deleted =
        Report { warnings: vec![problem(Reason::SourceChanged, "x")], ..report(TopicState::Failed, 0) };
    let empty = Report { is_current: true, ..Report::default() };

    for stored in [None, Some(Mirroring)] {
        assert_eq!(
            summary(&observe(&mut link(""), 0, Some(&empty), stored)),
            "Mirroring NoTopics Reconciling"
        );
    }

    for (fields, report, expected) in [
        ("", None, "Pending WorkersStarting Reconciling"),
        ("", Some(Report::default()), "Pending WorkersStarting Reconciling"),
        ("", Some(report(Mirroring, 5)), "Mirroring Ready Ready"),
        ("", Some(failing(Reason::RecordTooLarge, true)), "Mirroring RecordTooLarge Stalled"),
        ("", Some(failing(Reason::SourceUnavailable, false)), "Pending SourceUnavailable Reconciling"),
        (
            "",
            Some(failing(Reason::SourceAuthenticationFailed, false)),
            "Pending SourceAuthenticationFailed Stalled",
        ),
        ("", Some(failing(Reason::NoProgress, true)), "Mirroring NoProgress Reconciling"),
        ("", Some(deleted), "Mirroring SourceChanged Stalled"),
        ("", Some(failing(Reason::SourceChanged, true)), "Mirroring SourceChanged Stalled"),
        ("", Some(failing(Reason::TargetTruncated, true)), "Mirroring TargetTruncated Stalled"),
        ("", Some(failing(Reason::WorkersDiffer, true)), "Mirroring WorkersDiffer Reconciling"),
        (
            "state: Paused, topics: {overrides: [{name: orders, onGap: Skip}]}",
            Some(report(TopicState::Pending, 5)),
            "Paused Paused Paused",
        ),
        ("state: Paused", Some(report(Paused, 5)), "Paused Paused Paused"),
        ("state: Promoted", Some(report(Promoting, 5)), "Promoting Promoting Reconciling"),
        ("state: FailedOver", None, "Pending FailingOver Reconciling"),
    ] {
        assert_eq!(summary(&observe(&mut link(fields), 0, report.as_ref(), Some(Mirroring))), expected);
    }
}

#[test]
fn a_promotion_ends_when_the_workers_and_the_target_agree() {
    let mut link = link("state: Promoted");
    let stored: Stored = [("orders".to_owned(), Promoted)].into();
    let mut more = report(Promoted, 0);
    more.topics.insert("new".to_owned(), TopicReport::default());

    for report in [None, Some(&more)] {
        assert!(!link.is_finished(&Observed {
            report,
            stored: Some(&stored),
            has_workers: true,
            problem: None
        }));
    }

    let outcome = observe(&mut link, 0, Some(&report(Promoted, 0)), Some(Promoted));
    assert_eq!(
        (summary(&outcome).as_str(), outcome.events[0].reason.as_str()),
        ("Promoted Promoted Promoted", "Promoted")
    );

    // Neither the end of the workers nor an outage of the target changes that.
    for stored in [Some(Promoted), None] {
        let outcome = observe(&mut link, 100, None, stored);
        assert!(!outcome.is_due && outcome.events.is_empty(), "{outcome:?}");
    }

    link.spec.settings.state = LinkState::FailedOver;
    assert_eq!(
        summary(&observe(&mut link, 0, None, Some(Promoted))),
        "Promoted Promoted Promoted+FailedOver"
    );
}

#[test]
fn a_failover_keeps_the_last_lag_and_outlasts_a_revert() {
    let mut link = link("");
    observe(&mut link, 0, Some(&report(Mirroring, 42)), Some(Mirroring));
    assert_eq!(observe(&mut link, 5, None, Some(Mirroring)).status.lag_records, Some(42));

    link.spec.settings.state = LinkState::FailedOver;
    let outcome = observe(&mut link, 10, None, Some(FailedOver));
    assert_eq!(summary(&outcome), "FailedOver FailedOver FailedOver");

    for text in [&outcome.verdict.message, &outcome.events[0].note] {
        assert!(text.contains("42 record(s) and 2 s") && text.contains("may still accept writes"), "{text}");
    }

    link.spec.settings.state = LinkState::Mirroring;
    let reverted = observe(&mut link, 15, Some(&report(FailedOver, 0)), Some(FailedOver));
    assert_eq!((summary(&reverted), reverted.status.lag_records), (summary(&outcome), Some(42)));
    assert!(reverted.events.is_empty());
    assert_eq!(summary(&observe(&mut super::link(""), 0, None, Some(FailedOver))), summary(&outcome));
}

#[test]
fn small_changes_are_written_only_now_and_then() {
    let mut link = link("");
    for (second, lag, is_due) in [
        (0, 10, true),
        (5, 30, false),
        (15, 20, true),
        (20, 5000, true),
        (25, 6000, false),
        (26, 0, true),
        (50, 0, false),
        (56, 0, true),
    ] {
        let report = Report { groups_synced_at_ms: Some(second * 1000), ..report(Mirroring, lag) };
        assert_eq!(
            observe(&mut link, second, Some(&report), Some(Mirroring)).is_due,
            is_due,
            "at {second} s"
        );
    }
}

#[test]
fn each_skipped_gap_is_one_event() {
    let mut link = link("onGap: Skip");
    let skipping =
        |range| Report { warnings: vec![problem(Reason::RecordsSkipped, range)], ..report(Mirroring, 0) };
    let mut notes = Vec::new();
    for report in [
        Some(skipping("3 to 7")),
        Some(skipping("3 to 7")),
        None,
        Some(skipping("3 to 7")),
        Some(skipping("9 to 12")),
    ] {
        let outcome = observe(&mut link, 0, report.as_ref(), Some(Mirroring));
        notes.extend(outcome.events.into_iter().filter(|_| outcome.is_due).map(|events| events.note));
    }

    assert_eq!(notes, ["orders-1: 3 to 7", "orders-1: 9 to 12"]);
}

#[test]
fn an_old_lag_keeps_the_time_of_its_measurement() {
    let measured = |lag, second: Option<i64>| {
        let mut report = Report { time_ms: 500_000, ..report(Mirroring, lag) };
        report
            .topics
            .values_mut()
            .for_each(|topic| topic.measured_at_ms = second.map(|second| second * 1000));
        report
    };

    let restarted = |records, second: i64| Report {
        earlier_lags: [(
            "orders".to_owned(),
            KnownLag { records, seconds: 0.0, measured_at_ms: second * 1000 },
        )]
        .into(),
        ..Report::default()
    };

    let outage = Problem { topic: None, ..problem(Reason::SourceUnavailable, "x") };
    let mut link = link("");
    for (index, (report, records, time)) in (0..).zip([
        (measured(42, Some(10)), 42, "00:10Z"),
        (measured(0, Some(0)), 42, "00:10Z"),
        (restarted(7, 5), 42, "00:10Z"),
        (restarted(50, 12), 50, "00:12Z"),
        // Of the first release.
        (Report { problems: vec![outage], ..measured(50, None) }, 50, "00:12Z"),
        (measured(3, None), 3, "08:20Z"),
    ]) {
        let status = observe(&mut link, 600 + index * 60, Some(&report), Some(Mirroring)).status;
        assert_eq!(status.lag_records, Some(records), "{index}");
        assert!(status.lag_measured_at.as_ref().unwrap().ends_with(time), "{index}: {status:?}");
    }
}

#[test]
fn a_reverted_promotion_is_counted_until_it_ends() {
    let outcome = observe(&mut link(""), 0, Some(&report(Mirroring, 0)), Some(Promoting));
    assert_eq!(summary(&outcome), "Mirroring Promoting Reconciling");
    assert!(outcome.verdict.message.contains("reverted"), "{outcome:?}");
}

#[test]
fn a_reverted_switch_stalls_a_link_that_copies_other_topics() {
    for state in [FailedOver, Promoted] {
        let mut both = report(state, 0);
        let other =
            TopicReport { target: "other".to_owned(), state: Mirroring, ..both.topics["orders"].clone() };
        both.topics.insert("other".to_owned(), other);
        let outcome = observe(&mut link(""), 0, Some(&both), Some(state));
        assert_eq!(
            (summary(&outcome).as_str(), outcome.status.lag_records),
            ("Mirroring TopicsSwitched Stalled", None)
        );
        assert!(outcome.verdict.message.contains(": orders;"), "{outcome:?}");

        let mut declared = link(&format!("topics: {{overrides: [{{name: orders, state: {state:?}}}]}}"));
        assert_eq!(summary(&observe(&mut declared, 0, Some(&both), Some(state))), "Mirroring Ready Ready");
    }
}

#[test]
fn a_warning_about_tombstones_explains_a_blocked_promotion_and_outlasts_a_failover() {
    let warnings = vec![problem(Reason::PromotionBlocked, "x"), problem(Reason::TombstonesAtRisk, "y")];
    let blocked = Report { warnings, ..report(Promoting, 0) };
    let outcome = observe(&mut link("state: Promoted"), 0, Some(&blocked), Some(Mirroring));
    assert_eq!(summary(&outcome), "Promoting TombstonesAtRisk Stalled");

    let mut link = link("state: FailedOver");
    for report in [Some(&blocked), None] {
        let warnings = observe(&mut link, 0, report, Some(FailedOver)).status.warnings;
        assert_eq!(
            Vec::from_iter(warnings.iter().map(|one| &one.reason)),
            ["SourceMayAcceptWrites", "TombstonesAtRisk"]
        );
    }
}

#[test]
fn an_unreachable_worker_is_named_unless_the_others_have_taken_its_partitions() {
    let verdict = |report| link("").unreachable_worker(report, ([10, 0, 0, 7], 9406).into(), "timed out");
    assert!(verdict(None).unwrap().message.contains("10.0.0.7:9406: timed out"));
    assert_eq!(verdict(Some(&report(Mirroring, 0))), None);
}
