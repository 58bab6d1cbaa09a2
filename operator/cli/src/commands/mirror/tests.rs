use api::mirror_worker::{KnownLag, Problem, Reason, Recopy, Report, TopicReport, TopicState};
use model::TimestampMs;

use super::link::{Link, Promotion};
use super::{render, switch};
use crate::terminal::output::{Format, OutputArgs};

const NOW_MS: i64 = 1_000_000;

fn topic(source_records: u64, lag_records: u64) -> TopicReport {
    let target = "orders".to_owned();
    TopicReport { target, partitions: 3, source_records, lag_records, lag_seconds: 1.5, ..Default::default() }
}

/// A healthy link with the topic `orders`, whose mark has the state `stored`, after `change`.
fn link(stored: TopicState, change: impl FnOnce(&mut Report)) -> Link {
    let mut report = Report {
        time_ms: NOW_MS - 2000,
        workers: 2,
        is_current: true,
        source_cluster_id: Some("a".to_owned()),
        target_cluster_id: Some("b".to_owned()),
        topics: [("orders".to_owned(), topic(1000, 250))].into(),
        groups_synced_at_ms: Some(NOW_MS - 4000),
        ..Default::default()
    };
    change(&mut report);
    Link::new("dr", report, [("orders".to_owned(), stored)].into(), TimestampMs(NOW_MS))
}

fn text(link: &Link) -> String {
    render::text(link, OutputArgs { output: Format::Table, no_headers: false })
}

fn measured(report: &mut Report, time_ms: i64) {
    report.topics.values_mut().for_each(|topic| topic.measured_at_ms = Some(time_ms));
}

fn records_lost(report: &mut Report) {
    let topic = Some("orders".to_owned());
    let message = "offsets\n5 to 9".to_owned();
    report.problems.push(Problem { reason: Reason::RecordsLost, topic, partition: Some(1), message });
    report.problem_count = 3;
}

#[test]
fn a_healthy_link_shows_its_lag_and_is_safe_to_promote() {
    let link = link(TopicState::Mirroring, |_| {});
    assert_eq!(
        text(&link),
        "Link:        dr
Clusters:    a -> b
Workers:     2, last report 2 s ago
Group sync:  4 s ago
Promotion:   safe, with 250 records left to copy
On source:   the clients are unknown (the workers have not listed them yet, or are older than 0.4.0)

TOPIC    STATE       PARTITIONS   LAG   LAG-SECONDS   PROGRESS
orders   Mirroring   3            250   1.5           [###############.....]  75%
"
    );

    let json = admin::link::json(&link);
    assert_eq!((&json["lagRecords"], &json["promotion"]["state"]), (&250.into(), &"Safe".into()));
    assert!(link.is_healthy());
}

#[test]
fn a_promotion_is_unsafe_for_a_named_reason() {
    let reasons = |change: fn(&mut Report)| match link(TopicState::Mirroring, change).promotion() {
        Promotion::Unsafe(reasons) => reasons.join("; "),
        other => format!("{other:?}"),
    };
    assert_eq!(reasons(|report| report.time_ms -= 60_000), "no worker is running");
    assert_eq!(reasons(|report| *report = Report::default()), "no worker is running");
    assert_eq!(reasons(|report| report.is_current = false), "the workers have not measured the lag yet");
    assert_eq!(reasons(records_lost), "the link has 3 problems (RecordsLost)");
    assert_eq!(reasons(|report| report.has_stopped = true), "no worker is running");
    assert_eq!(reasons(|report| report.topics.clear()), "no worker copies 1 read-only topic (orders)");
    assert_eq!(reasons(|report| measured(report, 0)), "no lag was measured for 1 read-only topic (orders)");
    assert!(reasons(|report| measured(report, NOW_MS - 31_000)).contains("in the last 30 s"));
    assert_eq!(reasons(|report| measured(report, NOW_MS - 29_000)), "Safe");

    let tombstones = reasons(|report| {
        let reason = Reason::TombstonesAtRisk;
        report.warnings.push(Problem { reason, topic: None, partition: None, message: String::new() });
    });
    assert!(tombstones.starts_with("keys that were deleted"), "{tombstones}");

    let slow = reasons(|report| report.topics.values_mut().for_each(|topic| topic.lag_seconds = 90.0));
    assert!(slow.starts_with("the copy is 90 s behind"), "{slow}");
}

#[test]
fn problems_and_the_approval_are_shown() {
    let link = link(TopicState::Mirroring, |report| {
        records_lost(report);
        let topics = [("orders".to_owned(), 7)].into();
        report.recopy =
            Some(Recopy { approval: "3f9a".to_owned(), topics, records_lost: 7, ..Recopy::default() });
    });

    let text = text(&link);
    for part in
        ["RecordsLost orders-1: offsets 5 to 9\n", " 2 more;", "loses up to 7 records", "Approval:    3f9a "]
    {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
    assert!(!link.is_healthy());
}

#[test]
fn a_failover_shows_although_no_worker_has_reported_it() {
    let link = link(TopicState::FailedOver, |report| report.time_ms -= 600_000);
    assert_eq!(
        (link.report.topics["orders"].state, link.promotion()),
        (TopicState::FailedOver, Promotion::NotNeeded)
    );
    assert!(link.is_healthy());
    assert_eq!(
        switch::last_known_lag(&link, "orders"),
        "orders: the last known lag is 250 records and 1.5 s, as measured 602 s ago"
    );
}

#[test]
fn a_lag_that_was_not_measured_is_not_shown_as_zero() {
    let link = link(TopicState::Mirroring, |report| {
        report.topics.insert("orders".to_owned(), TopicReport { state: TopicState::Pending, ..topic(0, 0) });
    });
    assert_eq!(switch::last_known_lag(&link, "orders"), "orders: the lag is unknown");
    assert!(
        text(&link).ends_with("orders   Pending   -            -     -             -\n"),
        "{}",
        text(&link)
    );
}

#[test]
fn only_a_complete_copy_fills_the_bar() {
    for (source_records, lag_records, bar) in [
        (0, 0, "[####################] 100%"),
        (u64::MAX, 1, "[###################.]  99%"),
        (5, 9, "[....................]   0%"),
    ] {
        assert_eq!(render::progress_bar(&topic(source_records, lag_records)), bar);
    }
}

#[test]
fn the_lag_of_an_earlier_worker_is_shown_with_its_own_age() {
    let link = link(TopicState::Promoting, |report| {
        report.is_current = false;
        report.topics = Default::default();
        let lag = KnownLag { records: 500, seconds: 4.0, measured_at_ms: NOW_MS - 90_000 };
        report.earlier_lags.insert("orders".to_owned(), lag);
    });
    assert_eq!(
        switch::last_known_lag(&link, "orders"),
        "orders: the last known lag is 500 records and 4.0 s, as measured 90 s ago"
    );

    let text = text(&link);
    assert!(
        text.ends_with("orders   Promoting   -            500   4.0           -          90 s ago\n"),
        "{text}"
    );
    assert_eq!(admin::link::json(&link)["lagRecords"], 500);
    assert!(matches!(link.promotion(), Promotion::Unsafe(_)));
}

#[test]
fn a_release_says_what_it_does_in_each_state() {
    for (mark, effect) in
        [("dr", "fails it over"), ("dr/fence", "both clusters"), ("dr/stopping", "completes")]
    {
        let text = switch::effect_of_release(mark);
        assert!(text.contains("link 'dr'") && text.contains(effect), "{text}");
    }
}

#[test]
fn a_failover_without_a_worker_ends_the_problems_and_the_offer_to_delete() {
    let link = link(TopicState::FailedOver, |report| {
        let reason = Reason::SourceTruncated;
        let topic = Some("orders".to_owned());
        report.problems = vec![Problem { reason, topic, partition: Some(0), message: String::new() }];
        report.problem_count = 30;
        report.recopy = Some(Recopy { topics: [("orders".to_owned(), 5)].into(), ..Recopy::default() });
    });
    let text = text(&link);
    assert!(!text.contains("Problem:") && !text.contains("Approval:"), "{text}");
}

#[test]
fn a_link_back_has_ended_once_its_diverged_topic_is_released() {
    let report = serde_json::json!({
        "topics": {"t": {"state": "Failed"}},
        "problems": [{"reason": "Diverged", "topic": "t", "message": ""}],
        "problemCount": 1,
        "recopy": {"topics": {"t": 1}, "ranges": [{"topic": "t", "partition": 0, "firstOffset": 5, "lastOffset": 5}]},
    });
    for is_released in [false, true] {
        let stored = (!is_released).then(|| ("t".to_owned(), TopicState::Mirroring)).into_iter().collect();
        let link = Link::new("back", serde_json::from_value(report.clone()).unwrap(), stored, TimestampMs(0));
        assert_eq!(
            [link.is_healthy(), link.report.recopy.is_none(), link.report.problems.is_empty()],
            [is_released; 3]
        );
    }
}

#[test]
fn a_link_that_ran_after_a_failback_has_ended_once_another_copies_its_topics() {
    let report = serde_json::json!({
        "topics": {"t": {"state": "Failed", "target": "t"}},
        "problems": [{"reason": "TopicsSwitched", "topic": "t", "message": ""}],
        "problemCount": 1,
    });
    for is_read_only in [false, true] {
        let mut link =
            Link::new("dr", serde_json::from_value(report.clone()).unwrap(), [].into(), TimestampMs(0));
        link.find_superseded([("t".to_owned(), is_read_only)]);
        assert_eq!([link.is_healthy(), link.report.problems.is_empty()], [is_read_only; 2]);
    }
}

#[test]
fn saving_warns_if_the_schemas_have_diverged() {
    let warning = |topic: &str| {
        super::save::schemas_warning(&Recopy { topics: [(topic.to_owned(), 1)].into(), ..Recopy::default() })
    };
    assert!(warning("_schemas").unwrap().contains("another schema"));
    assert_eq!(warning("orders"), None);
}

#[test]
fn a_link_without_a_worker_is_not_shown_as_copying() {
    let stopped = link(TopicState::Mirroring, |report| report.has_stopped = true);
    assert!(text(&stopped).contains("orders   Unknown"), "{}", text(&stopped));
    assert_eq!(admin::link::json(&stopped)["isLagCurrent"], false);
    assert_eq!(admin::link::json(&link(TopicState::Mirroring, |_| {}))["isLagCurrent"], true);
}

#[test]
fn a_promotion_without_the_schemas_is_not_safe() {
    let warning =
        Problem { reason: Reason::SchemasNotCopied, topic: None, partition: None, message: String::new() };
    let text = text(&link(TopicState::Mirroring, |report| report.warnings.push(warning)));
    assert!(text.contains("not safe: consumers on the target could not decode"), "{text}");
}
