use std::collections::BTreeMap;

use api::mirror_worker::{Report, TopicState};
use client::{BrokerError, ClientError, LogDir, Quorum, QuorumReplica};
use model::{ErrorCode, LeaderEpoch, NodeId, Offset, TimestampMs, Uuid};

use super::*;
use crate::link::{Link, targeting_link};

#[test]
fn a_voter_that_does_not_fetch_is_named() {
    let voter = |(id, last_fetch_ms)| QuorumReplica {
        id: NodeId(id),
        directory_id: Uuid::ZERO,
        log_end_offset: Offset(0),
        last_fetch: TimestampMs(last_fetch_ms),
        last_caught_up: TimestampMs::NONE,
    };
    let quorum = Quorum {
        leader: NodeId(0),
        leader_epoch: LeaderEpoch(1),
        high_watermark: Offset(0),
        voters: [(0, -1), (1, 100_000), (2, 99_000), (3, 40_000), (4, -1)].map(voter).into(),
        observers: vec![voter((5, 0))],
        listeners: BTreeMap::new(),
    };

    let messages = Vec::from_iter(brokers::for_quorum(&quorum).into_iter().map(|problem| problem.message));
    let expected = [
        "voter 3 has not fetched the metadata log for 60s; check that node",
        "voter 4 has not fetched the metadata log since the last election; check that node",
    ];
    assert_eq!(messages, expected);
}

#[test]
fn a_disk_affects_the_health_once_it_is_full_or_offline() {
    for (usable_gib, error, expected) in [
        (21, None, None),
        (20, None, Some(Severity::Warning)),
        (0, None, Some(Severity::Critical)),
        (50, Some(ClientError::ShutDown), Some(Severity::Error)),
    ] {
        let dir = LogDir {
            path: "/data".to_owned(),
            error,
            total_bytes: Some(100 << 30),
            usable_bytes: Some(usable_gib << 30),
            is_cordoned: false,
            replicas: Vec::new(),
        };
        let failure = brokers::for_log_dir(NodeId(1), &dir);
        let warning = brokers::for_nearly_full(&[(NodeId(1), Ok(vec![dir]))].into());
        assert_eq!(failure.xor(warning).map(|problem| problem.severity), expected);
    }
}

#[test]
fn a_link_is_looked_for_only_on_its_target_and_by_its_id() {
    let marks = ["a.dr", "a.dr/stopping", "a.dr/diverged", "a.dr/fence", ""];
    assert_eq!(marks.map(targeting_link), [Some("a.dr"), Some("a.dr"), Some("a.dr"), None, None]);
}

#[test]
fn a_link_without_workers_is_an_error_unless_it_has_ended_or_may_be_deleted() {
    let running = Report { workers: 1, time_ms: 99_000, ..Report::default() };
    let failing = Report { problem_count: 1, ..running.clone() };
    let silent = Report { time_ms: 1_000, ..running.clone() };
    let stopped = Report { has_stopped: true, ..running.clone() };

    for (report, mark, expected) in [
        (&running, Some(TopicState::Mirroring), None),
        (&failing, Some(TopicState::Mirroring), Some(Severity::Error)),
        (&silent, None, Some(Severity::Error)),
        (&silent, Some(TopicState::Promoted), None),
        (&stopped, Some(TopicState::Mirroring), Some(Severity::Error)),
        (&stopped, None, Some(Severity::Warning)),
    ] {
        let stored = BTreeMap::from_iter(mark.map(|state| ("orders".to_owned(), state)));
        let link = Link::new("dr", report.clone(), stored, TimestampMs(100_000));
        assert_eq!(services::for_link(&link).first().map(|problem| problem.severity), expected, "{report:?}");
    }
}

#[test]
fn a_failed_check_affects_the_health_and_a_forbidden_one_does_not() {
    let problem = |code: ErrorCode| {
        let error =
            ClientError::Broker(BrokerError { subject: "broker 1".to_owned().into(), code, message: None });
        Problem::unread(Area::Disks, "the disks", &error.into())
    };
    assert!(problem(ErrorCode::RequestTimedOut).affects_health());
    assert_eq!(problem(ErrorCode::ClusterAuthorizationFailed).severity, Severity::NotChecked);
}

#[test]
fn brokers_with_the_same_problem_share_an_entry_and_an_old_one_is_not_checked() {
    let full = client::BrokerProblem {
        reason: "ProducerIdsRefused".to_owned(),
        is_error: true,
        message: "full".to_owned(),
    };
    let reports =
        [Ok(vec![full.clone()]), Ok(vec![full]), Ok(Vec::new()), Err(Unread::Unsupported(String::new()))];
    let problems = sorted(own::from_reports((1..).map(model::NodeId).zip(reports).collect()));

    let entries = Vec::from_iter(problems.iter().map(|problem| (problem.severity, problem.message.as_str())));
    assert_eq!(
        entries,
        [
            (Severity::Error, "brokers 1, 2: full"),
            (Severity::NotChecked, "cannot check the brokers' own problems: this needs Ottla 0.5.0 or later")
        ]
    );
}
