//! A promotion checks before it fences, and either completes or can be reverted.

use api::mirror_worker::{Reason, TopicState};
use security::acl::{Acl, Operation, Permission, ResourceType};
use serde_json::json;

use crate::cluster::{acl, topic_partition};
use crate::link::Link;
use crate::transactor::Transactor;
use crate::*;

/// Whether the source and the target accept writes.
async fn writable(a: &Cluster, b: &Cluster, topic: &str) -> [bool; 2] {
    let on_target = b.is_writable(topic).await;
    let sides = [a.is_writable(topic).await, on_target];
    assert_ne!(sides, [true, true], "both sides of {topic} are writable");
    sides
}

/// A link whose promotion has fenced the source, and waits for a transaction with the numbers 10 to 14.
async fn waiting<'a>(a: &'a Cluster, b: &Cluster) -> (Link, Transactor<'a>) {
    let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
    let mut open = Transactor::new(a, "open").await;
    open.write(&topic_partition(TOPIC, 0), 10..15).await.unwrap();
    link.restart(json!({"state": "Promoted"})).await;
    link.expect([false, false], async || writable(a, b, TOPIC).await).await;
    (link, open)
}

#[test]
fn a_topic_with_a_gap_holds_up_the_promotion_until_it_is_excluded() {
    with_clusters(1, 1, async |a, b| {
        a.create("healthy", 1, &[]).await;
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        // No worker has seen the gap when the promotion starts.
        link.stop().await;
        a.write(TOPIC, 0, 10..40).await;
        a.delete_records(TOPIC, 0, 25).await;
        link.restart(json!({"state": "Promoted"})).await;
        assert!(link.reports(Reason::PromotionBlocked).await.message.contains(TOPIC));

        link.reports(Reason::RecordsLost).await;
        a.world.sleep(10 * SECOND).await;
        assert_eq!(writable(a, b, "healthy").await, [true, false]);

        link.restart(json!({"topics": {"exclude": [TOPIC]}})).await;
        let is_promoted = async || {
            assert_eq!(writable(a, b, TOPIC).await, [true, false]);
            writable(a, b, "healthy").await == [false, true]
        };
        link.until("the healthy topic is promoted", is_promoted).await;
        link.restart(json!({"state": "FailedOver"})).await;
        link.reaches(TOPIC, TopicState::FailedOver).await;
        assert!(b.is_writable(TOPIC).await);
    });
}

#[test]
fn a_reverted_promotion_finishes_if_it_can() {
    with_clusters(1, 1, async |a, b| {
        let (mut link, open) = waiting(a, b).await;
        link.restart(json!({"state": "Mirroring"})).await;
        a.world.sleep(10 * SECOND).await;
        open.end(true).await;
        link.expect([false, true], async || writable(a, b, TOPIC).await).await;
        assert_eq!(b.numbers(TOPIC, 0).await[..15], Vec::from_iter(0..15));
    });
}

#[test]
fn a_reverted_promotion_that_cannot_finish_lifts_its_fence() {
    for state in ["Mirroring", "Paused"] {
        with_clusters(1, 1, async |a, b| {
            let (mut link, open) = waiting(a, b).await;
            link.stop().await;
            open.end(true).await;

            // The fenced source loses what was copied.
            a.lose_tail(TOPIC, 0, 0).await;
            link.restart(json!({})).await;
            link.reports(Reason::SourceTruncated).await;
            assert!(!b.is_writable(TOPIC).await);

            link.restart(json!({"state": state})).await;
            link.expect_within(20 * SECOND, [true, false], async || writable(a, b, TOPIC).await).await;
            a.world.sleep(10 * SECOND).await;
            assert_eq!(writable(a, b, TOPIC).await, [true, false]);
        });
    }
}

#[test]
fn the_fence_of_a_promoted_copy_that_is_lost_is_lifted_and_promotes_no_new_copy() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.promote().await;
        b.client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap();

        link.restart(json!({"state": "Mirroring"})).await;
        link.expect(Some(0..10), async || b.offsets(TOPIC, 0).await).await;
        link.expect([true, false], async || writable(a, b, TOPIC).await).await;
        link.reaches(TOPIC, TopicState::Mirroring).await;
    });
}

#[test]
fn a_reverted_promotion_that_cannot_copy_a_group_is_cancelled_and_can_start_again() {
    with_clusters(1, 1, async |a, b| {
        let (mut link, open) = waiting(a, b).await;
        link.stop().await;
        open.end(true).await;
        a.commit(GROUP, TOPIC, 0, 7).await;
        let denied = Acl { permission: Permission::Deny, ..acl(ResourceType::Group, GROUP) };
        b.restrict(&[acl(ResourceType::Group, "*"), denied]).await;
        link.restart(json!({"state": "Mirroring"})).await;
        link.expect_within(60 * SECOND, [true, false], async || writable(a, b, TOPIC).await).await;

        link.restart(json!({"state": "Promoted", "groups": {"exclude": [GROUP]}})).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        assert_eq!(writable(a, b, TOPIC).await, [false, true]);
        let source = a.read(TOPIC, 0).await;
        assert_eq!(b.read(TOPIC, 0).await[..source.len()], source);
    });
}

#[test]
fn a_transaction_arrives_with_its_group_offsets() {
    for (commits, has_output) in [(true, true), (false, true), (true, false)] {
        with_clusters(1, 1, async |a, b| {
            a.create("output", 1, &[]).await;
            let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
            a.commit(GROUP, TOPIC, 0, 0).await;

            let mut open = Transactor::new(a, "open").await;
            if has_output {
                open.write(&topic_partition("output", 0), 0..1).await.unwrap();
            }

            open.commit_offset(GROUP, &topic_partition(TOPIC, 0), 10).await;
            link.restart(json!({"state": "Promoted"})).await;
            a.world.sleep(15 * SECOND).await;
            assert!(!b.is_writable(TOPIC).await, "the input is promoted before its group's offset is known");

            open.end(commits).await;
            for topic in [TOPIC, "output"] {
                link.reaches(topic, TopicState::Promoted).await;
            }

            assert_eq!(b.numbers("output", 0).await.len(), usize::from(commits && has_output));
            assert_eq!(b.committed(GROUP, TOPIC, 0).await, Some(if commits { 10 } else { 0 }));
        });
    }
}

#[test]
fn a_promotion_waits_for_the_first_offset_of_a_group_in_a_partition() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        a.commit("other", TOPIC, 0, 0).await;
        let open = Transactor::new(a, "open").await;
        open.commit_offset(GROUP, &topic_partition(TOPIC, 0), 10).await;
        link.restart(json!({"state": "Promoted"})).await;
        assert!(link.reports(Reason::OpenTransaction).await.message.contains(GROUP));
        open.end(true).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        assert_eq!(b.committed(GROUP, TOPIC, 0).await, Some(10));
    });
}

#[test]
fn a_topic_that_cannot_be_fenced_leaves_the_others_writable_on_the_source() {
    with_clusters(1, 1, async |a, b| {
        a.create("healthy", 1, &[]).await;
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        let denied = Acl {
            permission: Permission::Deny,
            operation: Operation::Alter,
            ..acl(ResourceType::Topic, TOPIC)
        };
        a.restrict(&[acl(ResourceType::Group, "*"), denied]).await;
        link.restart(json!({"state": "Promoted"})).await;
        link.reports(Reason::PromotionBlocked).await;
        a.world.sleep(10 * SECOND).await;
        assert_eq!(writable(a, b, "healthy").await, [true, false]);

        link.restart(json!({"writersStopped": true})).await;
        for topic in [TOPIC, "healthy"] {
            link.reaches(topic, TopicState::Promoted).await;
        }
    });
}

#[test]
fn a_topic_that_is_created_after_the_promotion_is_not_fenced() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        link.restart(json!({"state": "Promoted"})).await;
        link.reaches(TOPIC, TopicState::Promoted).await;
        a.create("later", 1, &[]).await;
        for _ in 0..2 {
            assert!(link.reports(Reason::TopicLeftOut).await.message.contains("later"));
            a.world.sleep(10 * SECOND).await;
            assert!(a.is_writable("later").await && !b.topics().await.contains_key("later"));
            link.replace(0);
        }
    });
}

#[test]
fn configs_that_are_not_copied_are_named_before_a_promotion() {
    with_clusters(1, 1, async |a, b| {
        let configs = [
            ("message.timestamp.type", "LogAppendTime"),
            ("min.insync.replicas", "2"),
            ("local.retention.ms", "1000"),
        ];
        a.create(TOPIC, 1, &configs).await;

        let link = Link::start(a, b, PRESERVING, json!({}));
        link.until("the report is current", async || link.report().is_current).await;
        let report = link.report();
        let mut named = report.warnings.iter().filter(|warning| warning.reason == Reason::ConfigNotCopied);
        let text: String = named.by_ref().map(|warning| warning.message.as_str()).collect();
        assert!(configs.iter().all(|(key, _)| text.contains(key)), "{report:?}");

        for (key, value) in configs {
            b.set_config(TOPIC, key, Some(value)).await;
        }

        link.until("the warning is gone", async || !link.has(Reason::ConfigNotCopied)).await;
    });
}

#[test]
fn no_topic_is_fenced_while_a_group_cannot_be_copied() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        let denied = Acl { permission: Permission::Deny, ..acl(ResourceType::Group, GROUP) };
        b.restrict(&[acl(ResourceType::Group, "*"), denied]).await;
        a.commit(GROUP, TOPIC, 0, 7).await;
        link.restart(json!({"state": "Promoted"})).await;
        link.reports(Reason::TargetAuthorizationFailed).await;
        a.world.sleep(10 * SECOND).await;
        assert_eq!(writable(a, b, TOPIC).await, [true, false]);
    });
}
