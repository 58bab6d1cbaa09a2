//! A promotion does not skip records that the source has and the copy lacks at its start.

use api::mirror_worker::{Reason, TopicState};

use crate::link::Link;
use crate::*;

const SHORT: [(&str, &str); 2] = [("retention.ms", "60000"), ("segment.ms", "1000")];

/// After a failover, the standby `b` keeps the records 0 to 9 for good, while `a` deletes them.
async fn expire_on_former_source(a: &Cluster, b: &Cluster, group_offset: Option<i64>) {
    a.create(TOPIC, 1, &SHORT).await;
    a.write(TOPIC, 0, 0..10).await;
    let link = Link::start(a, b, PRESERVING, json!({}));
    link.copied(b, TOPIC, 0, 0..10).await;
    link.fail_over(b).await;

    b.set_config(TOPIC, "retention.ms", Some("-1")).await;
    b.write(TOPIC, 0, 10..12).await;
    if let Some(offset) = group_offset {
        b.commit(GROUP, TOPIC, 0, offset).await;
    }
    link.expect_within(5 * LIMIT, Some(10..10), async || a.offsets(TOPIC, 0).await).await;
}

/// A link whose copy has a short retention of its own, and has deleted the records 0 to 9.
async fn with_shorter_copy(a: &Cluster, b: &Cluster) -> Link {
    a.create(TOPIC, 1, &[("retention.ms", "-1")]).await;
    a.write(TOPIC, 0, 0..10).await;
    let link = Link::start(a, b, PRESERVING, json!({"configs": {"set": {"retention.ms": "60000"}}}));
    link.expect_within(5 * LIMIT, Some(10..10), async || b.offsets(TOPIC, 0).await).await;
    link
}

#[test]
fn a_link_back_that_is_promoted_at_once_waits_for_a_new_copy_with_the_unread_records() {
    with_clusters(1, 1, async |a, b| {
        expire_on_former_source(a, b, Some(3)).await;
        let mut back = Link::start(b, a, PRESERVING, json!({"state": "Promoted"}));
        let warning = back.reports(Reason::CopyStartsLater).await;
        assert!(warning.message.contains("groups would skip: billing"), "{}", warning.message);

        back.reports(Reason::PromotionBlocked).await;
        a.world.sleep(30 * SECOND).await;
        assert_eq!(invariants::writable_by_marks(a, b).await, [false, true]);

        back.approve_recopy().await;
        back.reaches(TOPIC, TopicState::Promoted).await;
        assert_eq!(a.numbers(TOPIC, 0).await, Vec::from_iter(0..12));
        assert_eq!(a.committed(GROUP, TOPIC, 0).await, Some(3));
    });
}

#[test]
fn records_that_the_retention_keeps_count_without_a_group_until_that_is_accepted() {
    with_clusters(1, 1, async |a, b| {
        expire_on_former_source(a, b, None).await;
        let mut back = Link::start(b, a, PRESERVING, json!({"state": "Promoted"}));
        back.until("a new copy is offered", async || back.report().recopy.is_some()).await;
        assert_eq!(back.report().recopy.unwrap().records_lost, 0);

        back.accept(&back.reports(Reason::CopyStartsLater).await).await;
        back.reaches(TOPIC, TopicState::Promoted).await;
        assert_eq!(a.numbers(TOPIC, 0).await, [10, 11]);
    });
}

#[test]
fn a_shorter_retention_of_the_copy_matters_only_while_a_group_is_behind() {
    with_clusters(1, 1, async |a, b| {
        let link = with_shorter_copy(a, b).await;
        for _ in 0..2 {
            a.world.sleep(30 * SECOND).await;
            assert!(!link.has(Reason::CopyStartsLater));

            a.commit(GROUP, TOPIC, 0, 9).await;
            link.reports(Reason::CopyStartsLater).await;
            assert_eq!(link.report().recopy, None, "a new copy would delete the same records");

            a.commit(GROUP, TOPIC, 0, 10).await;
            link.until("the warning ends", async || !link.has(Reason::CopyStartsLater)).await;
        }
    });
}

#[test]
fn an_acceptance_does_not_cover_a_group_that_falls_behind_later() {
    with_clusters(1, 1, async |a, b| {
        let mut link = with_shorter_copy(a, b).await;
        a.commit(GROUP, TOPIC, 0, 9).await;
        link.accept(&link.reports(Reason::CopyStartsLater).await).await;
        a.world.sleep(30 * SECOND).await;
        assert!(!link.has(Reason::CopyStartsLater));

        a.commit("auditors", TOPIC, 0, 2).await;
        let warning = link.reports(Reason::CopyStartsLater).await;
        assert!(warning.message.contains("auditors"), "{}", warning.message);
    });
}

#[test]
fn a_group_skips_nothing_that_the_source_has_deleted_too() {
    with_clusters(1, 1, async |a, b| {
        let mut link = with_shorter_copy(a, b).await;
        a.commit(GROUP, TOPIC, 0, 2).await;
        a.delete_records(TOPIC, 0, 10).await;
        link.promote().await;
    });
}
