//! Links after a switch: what they take over from earlier links, and what they must not.

use api::mirror_worker::{Reason, TopicState};
use client::NewPartitions;
use security::acl::{Acl, AclFilter, PatternType, ResourceType};
use serde_json::json;

use crate::cluster::acl;
use crate::link::Link;
use crate::*;

#[test]
fn a_link_back_that_starts_as_promoted_copies_first_or_says_why_not() {
    for has_diverged in [false, true] {
        with_clusters(1, 1, async |a, b| {
            Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
            if has_diverged {
                a.write(TOPIC, 0, 100..101).await;
            }

            b.write(TOPIC, 0, 10..20).await;
            let mut back = Link::start(b, a, PRESERVING, json!({"state": "Promoted"}));
            if has_diverged {
                back.reports(Reason::Diverged).await;
                back.reaches(TOPIC, TopicState::Failed).await;
                back.approve_recopy().await;
            }

            back.reaches(TOPIC, TopicState::Promoted).await;
            assert_eq!(a.numbers(TOPIC, 0).await, Vec::from_iter(0..20));
            assert!(!b.is_writable(TOPIC).await);
        });
    }
}

#[test]
fn a_link_does_not_show_the_switch_of_an_earlier_link_of_its_name() {
    with_clusters(1, 1, async |a, b| {
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.promote().await;
        let back = Link::start(b, a, PRESERVING, json!({}));
        back.reaches(TOPIC, TopicState::Mirroring).await;
        back.fail_over(a).await;
        let again = Link::start(a, b, PRESERVING, json!({"state": "Promoted"}));
        again.reports(Reason::TopicsSwitched).await;
        assert_eq!(ottla_mirror::switched_topics(&b.client, &again.config().name).await.unwrap(), [].into());
    });
}

#[test]
fn an_old_topic_with_more_partitions_is_adopted_only_when_the_source_has_them_too() {
    with_clusters(1, 1, async |a, b| {
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        let more = [NewPartitions { topic: TOPIC.to_owned(), count: 3, assignments: None }];
        a.client.create_partitions(&more, false).await;
        let back = Link::start(b, a, PRESERVING, json!({}));
        assert!(back.reports(Reason::TopicExists).await.message.contains("3 partitions"));
        b.client.create_partitions(&more, false).await;
        back.reaches(TOPIC, TopicState::Mirroring).await;
    });
}

#[test]
fn retention_on_either_side_does_not_void_an_approval() {
    with_clusters(1, 1, async |a, b| {
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        a.write(TOPIC, 0, 100..103).await;
        b.write(TOPIC, 0, 10..20).await;

        let mut back = Link::start(b, a, PRESERVING, json!({"approval": "yes"}));
        back.reports(Reason::ApprovalIgnored).await;
        let approval = back.report().recopy.unwrap().approval;
        a.delete_records(TOPIC, 0, 2).await;
        b.delete_records(TOPIC, 0, 5).await;
        back.restart(json!({"approval": approval})).await;
        back.until("the topic is copied", async || {
            a.numbers(TOPIC, 0).await.ends_with(&Vec::from_iter(5..20))
        })
        .await;
        back.settled().await;
        assert!(!back.has(Reason::ApprovalIgnored));
    });
}

#[test]
fn a_link_back_follows_later_deletions_unless_its_source_retains_less() {
    for retains_less in [false, true] {
        with_clusters(1, 1, async |a, b| {
            Link::with_ten_records(a, b, PRESERVING, json!({})).await.promote().await;
            if retains_less {
                b.set_config(TOPIC, "retention.bytes", Some("1000000000")).await;
            }

            b.write(TOPIC, 0, 10..20).await;
            b.delete_records(TOPIC, 0, 12).await;
            let back = Link::start(b, a, PRESERVING, json!({}));
            back.copied(a, TOPIC, 0, (0..10).chain(12..20)).await;
            back.reports(Reason::OlderRecordsKept).await;
            b.delete_records(TOPIC, 0, 15).await;
            a.world.sleep(15 * SECOND).await;
            assert_eq!(a.offsets(TOPIC, 0).await, Some(if retains_less { 0..20 } else { 15..20 }));
            assert_eq!(back.has(Reason::OlderRecordsKept), retains_less);
        });
    }
}

#[test]
fn after_a_drill_a_revoked_acl_ends_on_both_clusters_or_is_named() {
    with_clusters(1, 1, async |a, b| {
        let granted_to = |user: &str, acl| Acl { principal: format!("User:{user}"), ..acl };
        let grants = [
            granted_to(
                "prefix",
                Acl { pattern_type: PatternType::Prefixed, ..acl(ResourceType::Topic, "ord") },
            ),
            granted_to("literal", acl(ResourceType::Topic, TOPIC)),
            granted_to("group", acl(ResourceType::Group, GROUP)),
        ];
        let early = granted_to("early", grants[0].clone());
        let late = granted_to("late", grants[1].clone());
        a.create_acls(&[&grants[..], std::slice::from_ref(&early)].concat()).await;
        let settings = |name: &str| json!({"name": name, "acls": {"sync": true}});
        Link::with_ten_records(a, b, PRESERVING, settings("dr")).await.promote().await;
        a.client.delete_acls(&[early.into()]).await.unwrap();
        b.create_acls(std::slice::from_ref(&late)).await;
        let mut back = Link::start(b, a, PRESERVING, settings("back"));
        assert!(back.reports(Reason::AclsKept).await.message.contains("User:early"));
        back.promote().await;

        let link = Link::start(a, b, PRESERVING, settings("dr-2"));
        link.reaches(TOPIC, TopicState::Mirroring).await;
        a.client.delete_acls(&grants.map(AclFilter::from)).await.unwrap();
        for cluster in [a, b] {
            let acls = async || cluster.client.describe_acls(&AclFilter::default()).await.unwrap();
            link.expect([late.clone()].into(), acls).await;
        }
        a.client.delete_acls(&[late.into()]).await.unwrap();
        assert!(link.reports(Reason::AclsKept).await.message.contains("User:late"));
    });
}
