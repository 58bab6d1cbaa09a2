//! A copy of a compacted topic that may have missed tombstones is reported, and copied afresh after an approval.

use api::mirror_worker::{Reason, TopicState};
use client::{MirrorChange, MirrorMark, ProducerRecord};

use crate::cluster::record;
use crate::link::Link;
use crate::*;

/// Longer than the topic keeps tombstones.
const TOO_LONG: Duration = Duration::from_secs(70);
const CONFIGS: [(&str, &str); 4] = [
    ("cleanup.policy", "compact,delete"),
    ("delete.retention.ms", "60000"),
    ("segment.ms", "1000"),
    ("min.cleanable.dirty.ratio", "0"),
];

/// A link that has copied the keys 0 to 9 of a compacted topic.
async fn with_table(a: &Cluster, b: &Cluster, mode: &str, settings: Value) -> Link {
    a.create(TOPIC, 1, &CONFIGS).await;
    a.write(TOPIC, 0, 0..10).await;
    let link = Link::start(a, b, mode, settings);
    link.copied(b, TOPIC, 0, 0..10).await;
    link.settled().await;
    link
}

/// Deletes the key 0, and writes the keys 10 to 17 while compaction removes the tombstone.
async fn delete_first_key(cluster: &Cluster) {
    cluster.send([ProducerRecord { value: None, ..record(TOPIC, 0, 0, 0) }].into_iter()).await.unwrap();
    for number in 10..18 {
        cluster.world.sleep(20 * SECOND).await;
        cluster.write(TOPIC, 0, number..number + 1).await;
    }
    assert_eq!(cluster.numbers(TOPIC, 0).await, Vec::from_iter(1..18));
}

async fn is_repaired_after_approval(link: &mut Link, target: &Cluster) {
    link.reports(Reason::TombstonesAtRisk).await;
    link.copied(target, TOPIC, 0, 0..18).await;
    link.approve_recopy().await;
    link.copied(target, TOPIC, 0, 1..18).await;
    link.until("the warning ends", async || link.report().is_current && !link.has(Reason::TombstonesAtRisk))
        .await;
    assert_eq!(link.report().recopy, None);
}

/// Makes the topic's mark one of release 0.3.0.
async fn forget_time_of_switch(cluster: &Cluster) {
    let topic = cluster.client.describe_mirror_topics().await.unwrap().remove(0);
    let mut info: Value = serde_json::from_str(&topic.mark.info).unwrap();
    info.as_object_mut().unwrap().remove("switchedAtMs").unwrap();
    let mark = MirrorMark { link: String::new(), info: info.to_string() };
    let change =
        MirrorChange { name: topic.name, id: topic.id, expected: topic.mark, mark, partition_count: None };
    cluster.client.alter_mirror_topics(&[change]).await.remove(0).1.unwrap();
}

#[test]
fn a_late_link_back_offers_a_new_copy_after_any_switch() {
    for switch in ["promotion", "failover", "failover by an earlier release"] {
        with_clusters(1, 1, async |a, b| {
            let mut link = with_table(a, b, PRESERVING, json!({})).await;
            if switch == "promotion" {
                link.promote().await;
            } else {
                link.fail_over(b).await;
            }
            if switch.ends_with("earlier release") {
                forget_time_of_switch(b).await;
            }
            delete_first_key(b).await;
            is_repaired_after_approval(&mut Link::start(b, a, PRESERVING, json!({})), a).await;
        });
    }
}

#[test]
fn the_promotion_of_a_late_link_back_waits_for_a_new_copy_or_an_acceptance() {
    for accepts in [false, true] {
        with_clusters(1, 1, async |a, b| {
            with_table(a, b, PRESERVING, json!({})).await.promote().await;
            delete_first_key(b).await;
            let mut back = Link::start(b, a, PRESERVING, json!({"state": "Promoted"}));
            back.reports(Reason::PromotionBlocked).await;
            a.world.sleep(10 * SECOND).await;
            assert_eq!(invariants::writable_by_marks(a, b).await, [false, true]);

            if accepts {
                back.accept(&back.reports(Reason::TombstonesAtRisk).await).await;
            } else {
                back.approve_recopy().await;
            }
            back.reaches(TOPIC, TopicState::Promoted).await;
            assert_eq!(a.numbers(TOPIC, 0).await.contains(&0), accepts);
        });
    }
}

#[test]
fn the_promotion_also_waits_if_a_link_back_had_caught_up_and_was_then_stopped() {
    with_clusters(1, 1, async |a, b| {
        with_table(a, b, PRESERVING, json!({})).await.promote().await;
        let mut back = Link::start(b, a, PRESERVING, json!({}));
        back.settled().await;
        a.world.sleep(20 * SECOND).await;
        back.stop().await;

        delete_first_key(b).await;
        back.restart(json!({"state": "Promoted"})).await;
        back.reports(Reason::PromotionBlocked).await;
        assert_eq!(invariants::writable_by_marks(a, b).await, [false, true]);
    });
}

#[test]
fn neither_old_records_nor_a_standby_without_writes_cause_a_warning() {
    for is_late in [false, true] {
        with_clusters(1, 1, async |a, b| {
            let link = with_table(a, b, PRESERVING, json!({})).await;
            a.world.sleep(TOO_LONG).await;
            link.fail_over(b).await;

            if is_late {
                a.world.sleep(TOO_LONG).await;
            } else {
                b.write(TOPIC, 0, 10..20).await;
            }

            let mut back = Link::start(b, a, PRESERVING, json!({}));
            back.promote().await;
            let report = ottla_mirror::read_report(&a.client, &back.config().name).await.unwrap();
            assert!(report.warnings.iter().all(|warning| warning.reason != Reason::TombstonesAtRisk));
        });
    }
}

#[test]
fn a_link_that_was_stopped_or_left_the_topic_out_offers_a_new_copy() {
    for is_excluded in [false, true] {
        in_both_modes(async |a, b, mode| {
            let mut link = with_table(a, b, mode, json!({})).await;
            if is_excluded {
                link.restart(json!({"topics": {"exclude": [TOPIC]}})).await;
            } else {
                link.stop().await;
            }
            delete_first_key(a).await;
            link.restart(json!({"topics": {"exclude": []}})).await;
            is_repaired_after_approval(&mut link, b).await;
        });
    }
}

#[test]
fn tombstones_that_the_standbys_retention_has_deleted_count_too() {
    with_clusters(1, 1, async |a, b| {
        with_table(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        b.write(TOPIC, 0, 10..20).await;
        b.delete_records(TOPIC, 0, 15).await;
        let back = Link::start(b, a, PRESERVING, json!({}));
        assert!(back.reports(Reason::TombstonesAtRisk).await.message.contains("skipped"));
    });
}

#[test]
fn a_step_of_the_clock_neither_causes_nor_hides_the_warning() {
    for step_ms in [3_600_000, -3_600_000] {
        with_clusters(1, 1, async |a, b| {
            let mut link = with_table(a, b, PRESERVING, json!({})).await;
            link.restart(json!({"state": "Paused"})).await;
            link.settled().await;
            a.write(TOPIC, 0, 10..20).await;
            link.workers[0].host.jump_clock(step_ms);

            a.world.sleep(20 * SECOND).await;
            assert!((20.0..25.0).contains(&link.report().lag_seconds()), "{:?}", link.report());
            assert!(!link.has(Reason::TombstonesAtRisk));
            link.reports(Reason::TombstonesAtRisk).await;
        });
    }
}
