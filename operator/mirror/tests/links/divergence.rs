//! Copies that no longer equal their source. The difference is stored, and stays until a person acts.

use api::mirror_worker::{Reason, TopicState};
use serde_json::json;

use crate::link::{Link, Outage};
use crate::*;

#[test]
fn a_source_that_was_restored_and_has_grown_past_the_copy_stops_it() {
    for (outage, end) in [(Outage::Stopped, 115), (Outage::Killed, 110), (Outage::Hung, 115)] {
        in_both_modes(async |a, b, mode| {
            let mut link = Link::with_ten_records(a, b, mode, json!({})).await;
            let backup = a.back_up().await;
            a.write(TOPIC, 0, 10..20).await;
            link.copied(b, TOPIC, 0, 0..20).await;
            link.interrupt(outage).await;
            a.restore(&backup).await;
            a.write(TOPIC, 0, 100..end).await;
            link.resume(outage);
            link.reports(Reason::SourceTruncated).await;
            a.world.sleep(5 * SECOND).await;
            assert_eq!(b.numbers(&link.copy(TOPIC), 0).await, Vec::from_iter(0..20), "{mode} {outage:?}");
        });
    }
}

#[test]
fn a_truncation_is_reported_without_the_source_until_a_new_copy_is_approved() {
    in_both_modes(async |a, b, mode| {
        let mut link = Link::with_ten_records(a, b, mode, json!({})).await;
        let backup = a.back_up().await;
        a.write(TOPIC, 0, 10..20).await;
        link.copied(b, TOPIC, 0, 0..20).await;
        a.restore(&backup).await;
        link.reports(Reason::SourceTruncated).await;
        a.write(TOPIC, 0, 100..115).await;
        a.commit(GROUP, TOPIC, 0, 22).await;
        a.world.sleep(10 * SECOND).await;
        assert!(link.has(Reason::SourceTruncated), "{:?}", link.report());
        assert!(b.committed(GROUP, &link.copy(TOPIC), 0).await <= Some(10), "the group never read 10 to 19");

        a.kill();
        link.replace(0);
        link.reports(Reason::SourceTruncated).await;
        a.start_again();
        link.copied(b, TOPIC, 0, 0..20).await;
        link.approve_recopy().await;
        link.copied(b, TOPIC, 0, (0..10).chain(100..115)).await;
        link.settled().await;
        link.expect(Some(22), async || b.committed(GROUP, &link.copy(TOPIC), 0).await).await;
    });
}

#[test]
fn a_restore_that_takes_back_no_record_stops_nothing() {
    in_both_modes(async |a, b, mode| {
        let link = Link::with_ten_records(a, b, mode, json!({})).await;
        let backup = a.back_up().await;
        // The worker sees leader epochs that the restore takes back.
        for _ in 0..2 {
            a.world.sleep(8 * SECOND).await;
            a.kill();
            a.start_again();
        }

        a.world.sleep(8 * SECOND).await;
        a.restore(&backup).await;
        a.write(TOPIC, 0, 10..20).await;
        link.copied(b, TOPIC, 0, 0..20).await;
        link.settled().await;
    });
}

#[test]
fn a_lost_tail_of_the_copy_is_copied_again_or_stops_a_transactional_link() {
    for outage in [Outage::None, Outage::Stopped] {
        in_every_way(async |a, b, mode, settings| {
            let mut link = Link::with_ten_records(a, b, mode, settings).await;
            let copy = link.copy(TOPIC);
            let end = b.offsets(&copy, 0).await.unwrap().end;
            a.write(TOPIC, 0, 10..20).await;
            a.commit(GROUP, TOPIC, 0, 20).await;
            link.until("the group is copied", async || b.committed(GROUP, &copy, 0).await >= Some(20)).await;
            link.interrupt(outage).await;
            b.lose_tail(&copy, 0, end).await;
            link.resume(outage);
            a.write(TOPIC, 0, 20..25).await;

            if link.config().settings.is_transactional() {
                link.reports(Reason::TargetTruncated).await;
                link.copied(b, TOPIC, 0, 0..10).await;
                link.approve_recopy().await;
            } else if mode == MM2 {
                link.reports(Reason::RecordsCopiedAgain).await;
            }

            link.expect(Vec::from_iter(0..25), async || first_copies(&b.numbers(&copy, 0).await)).await;
            link.settled().await;
            link.expect(Some(20), async || b.next_number(GROUP, &copy, 0).await).await;
        });
    }
}

#[test]
fn a_paused_link_detects_gaps_and_truncation() {
    for reason in [Reason::RecordsLost, Reason::SourceTruncated] {
        in_both_modes(async |a, b, mode| {
            let mut link = Link::with_ten_records(a, b, mode, json!({})).await;
            link.restart(json!({"state": "Paused"})).await;
            link.reaches(TOPIC, TopicState::Paused).await;
            if reason == Reason::SourceTruncated {
                a.lose_tail(TOPIC, 0, 0).await;
            }
            a.write(TOPIC, 0, 100..130).await;
            if reason == Reason::RecordsLost {
                a.delete_records(TOPIC, 0, 25).await;
            }
            link.reports(reason).await;
        });
    }
}

#[test]
fn a_paused_link_detects_a_source_that_was_restored_and_has_grown() {
    in_both_modes(async |a, b, mode| {
        let mut link = Link::with_ten_records(a, b, mode, json!({})).await;
        let backup = a.back_up().await;
        a.write(TOPIC, 0, 10..20).await;
        link.copied(b, TOPIC, 0, 0..20).await;
        link.restart(json!({"state": "Paused"})).await;
        link.settled().await;

        // So that it never sees the shorter log.
        link.interrupt(Outage::Hung).await;
        a.restore(&backup).await;
        a.write(TOPIC, 0, 100..115).await;
        link.resume(Outage::Hung);
        link.expect_within(12 * SECOND, true, async || link.has(Reason::SourceTruncated)).await;
    });
}

#[test]
fn a_gap_is_skipped_only_in_the_topic_that_allows_it_and_is_named_until_it_is_accepted() {
    in_both_modes(async |a, b, mode| {
        a.create("strict", 1, &[]).await;
        a.write("strict", 0, 0..10).await;
        let mut link = Link::with_ten_records(a, b, mode, json!({})).await;
        link.copied(b, "strict", 0, 0..10).await;
        link.stop().await;
        for topic in [TOPIC, "strict"] {
            a.write(topic, 0, 10..30).await;
            a.delete_records(topic, 0, 25).await;
        }
        link.restart(json!({"topics": {"overrides": [{"name": TOPIC, "onGap": "Skip"}]}})).await;
        assert_eq!(link.reports(Reason::RecordsLost).await.topic.as_deref(), Some("strict"));
        link.reports(Reason::RecordsSkipped).await;
        link.expect(Some(29), async || b.numbers(&link.copy(TOPIC), 0).await.pop()).await;
        link.restart(json!({"topics": {"overrides": []}})).await;
        let warning = link.reports(Reason::RecordsSkipped).await;
        assert_eq!(warning.topic.as_deref(), Some(TOPIC));

        link.accept(&warning).await;
        link.reports(Reason::RecordsLost).await;
        link.until("the warning is gone", async || {
            link.report().is_current && !link.has(Reason::RecordsSkipped)
        })
        .await;
        link.copied(b, "strict", 0, 0..10).await;
    });
}

#[test]
fn a_deleted_source_topic_is_a_problem_that_does_not_block_a_failover() {
    in_both_modes(async |a, b, mode| {
        let mut link = Link::with_ten_records(a, b, mode, json!({})).await;
        a.client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap();
        for _ in 0..2 {
            let problem = link.reports(Reason::SourceChanged).await;
            assert!(link.report().problems.contains(&problem));
            link.replace(0);
        }

        link.copied(b, TOPIC, 0, 0..10).await;
        if mode == PRESERVING {
            ottla_mirror::fail_over(&b.client, &link.config().name, |_| true).await.unwrap();
            b.write(TOPIC, 0, 10..11).await;
            link.reaches(TOPIC, TopicState::FailedOver).await;
            link.settled().await;
        }
    });
}

#[test]
fn the_last_known_lag_survives_the_source_and_the_worker() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.restart(json!({"state": "Paused"})).await;
        a.write(TOPIC, 0, 10..510).await;

        let name = link.config().name;
        let stored = async || ottla_mirror::read_report(&b.client, &name).await.unwrap();
        link.expect(Some(500), async || stored().await.known_lag(TOPIC).map(|lag| lag.records)).await;
        a.kill();

        let lost_at_ms = env::Env::wall_clock(a.client.env()).0;
        for revision in ["second", "third"] {
            link.restart(json!({"revision": revision})).await;
            link.until("the new worker reports", async || stored().await.revision == revision).await;
            let lag = stored().await.known_lag(TOPIC).unwrap();
            assert!(lag.records == 500 && lag.measured_at_ms <= lost_at_ms, "{lag:?} at {lost_at_ms}");
        }
    });
}

#[test]
fn the_last_known_lag_survives_the_deletion_of_the_source_topic() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.restart(json!({"state": "Paused"})).await;
        link.settled().await;
        a.write(TOPIC, 0, 10..17).await;
        a.world.sleep(10 * SECOND).await;
        a.client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap();
        link.reports(Reason::SourceChanged).await;
        assert_eq!(link.report().known_lag(TOPIC).map(|lag| lag.records), Some(7));
    });
}

#[test]
fn a_stopped_copy_does_not_follow_a_shorter_retention() {
    in_both_modes(async |a, b, mode| {
        let link = Link::with_ten_records(a, b, mode, json!({})).await;
        let backup = a.back_up().await;
        a.write(TOPIC, 0, 10..20).await;
        link.copied(b, TOPIC, 0, 0..20).await;
        a.restore(&backup).await;
        link.reports(Reason::SourceTruncated).await;
        a.set_config(TOPIC, "retention.ms", Some("1000")).await;
        link.until("the config is named", async || format!("{:?}", link.findings()).contains("retention.ms"))
            .await;
        assert_ne!(b.config(&link.copy(TOPIC), "retention.ms").await.as_deref(), Some("1000"));
    });
}

#[test]
fn a_source_that_was_restored_to_fewer_partitions_stops_the_topic() {
    in_both_modes(async |a, b, mode| {
        let link = Link::with_ten_records(a, b, mode, json!({})).await;
        let backup = a.back_up().await;
        let more = client::NewPartitions { topic: TOPIC.to_owned(), count: 2, assignments: None };
        a.client.create_partitions(&[more], false).await.remove(0).1.unwrap();
        link.expect(Some(2), async || a.topics().await.get(TOPIC).copied()).await;
        a.write(TOPIC, 1, 0..4).await;
        link.copied(b, TOPIC, 1, 0..4).await;
        a.restore(&backup).await;
        assert!(link.reports(Reason::SourceChanged).await.message.contains("partition 1"));
    });
}

#[test]
fn a_partition_whose_records_have_expired_is_not_taken_for_truncated() {
    in_both_modes(async |a, b, mode| {
        let link = Link::with_ten_records(a, b, mode, json!({})).await;
        for end in [20, 30] {
            a.kill();
            a.start_again();
            a.write(TOPIC, 0, end - 10..end).await;
        }

        link.copied(b, TOPIC, 0, 0..30).await;
        a.set_config(TOPIC, "retention.ms", Some("1000")).await;
        link.expect_within(900 * SECOND, Some(30..30), async || a.offsets(TOPIC, 0).await).await;
        a.kill();
        a.start_again();
        a.world.sleep(20 * SECOND).await;
        assert!(!link.has(Reason::SourceTruncated), "{:?}", link.report());
        link.settled().await;
    });
}
