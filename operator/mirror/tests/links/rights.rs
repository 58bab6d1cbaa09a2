//! Rights that the target's users or the link's own user lack.

use api::mirror_worker::Reason;
use security::acl::{Acl, CLUSTER_NAME, Operation, PatternType, Permission, ResourceType};
use serde_json::json;

use crate::cluster::acl;
use crate::link::Link;
use crate::*;

#[test]
fn the_acls_of_producers_are_named_as_soon_as_the_report_is_current() {
    for syncs in [false, true] {
        with_clusters(1, 1, async |a, b| {
            a.create(TOPIC, 1, &[]).await;
            let write = |kind, name| Acl { operation: Operation::Write, ..acl(kind, name) };
            let for_producer = [
                write(ResourceType::TransactionalId, "app-1"),
                Acl { operation: Operation::IdempotentWrite, ..acl(ResourceType::Cluster, CLUSTER_NAME) },
            ];
            let unrelated =
                Acl { principal: "User:other".to_owned(), ..write(ResourceType::TransactionalId, "other-1") };
            a.create_acls(&[write(ResourceType::Topic, TOPIC), unrelated]).await;
            a.create_acls(&for_producer).await;

            let link = Link::start(a, b, PRESERVING, json!({"acls": {"sync": syncs}}));
            link.until("the report is current", async || link.report().is_current).await;
            let text = || format!("{:?}", link.report().warnings);
            assert!(text().contains("app-1") && text().contains(CLUSTER_NAME), "{}", text());
            assert!(!text().contains("other-1"), "{}", text());

            b.create_acls(&for_producer).await;
            link.until("the warning is gone", async || !text().contains("app-1")).await;
        });
    }
}

#[test]
fn groups_that_the_link_may_not_describe_are_a_warning() {
    with_clusters(1, 1, async |a, b| {
        let of_shop = Acl { pattern_type: PatternType::Prefixed, ..acl(ResourceType::Group, "shop-") };
        a.restrict(&[of_shop, acl(ResourceType::Group, GROUP)]).await;
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        assert!(link.reports(Reason::GroupsMayBeHidden).await.message.contains("'.*'"));

        for settings in [
            json!({"groups": {"include": [GROUP, "shop-.*"]}}),
            json!({"groups": {"include": [".*"]}, "source": {"prefixes": ["shop-"]}}),
        ] {
            link.restart(settings).await;
            a.world.sleep(8 * SECOND).await;
            assert!(
                link.report().workers == 1 && !link.has(Reason::GroupsMayBeHidden),
                "{:?}",
                link.report()
            );
        }
    });
}

#[test]
fn a_right_that_is_missing_to_translate_offsets_back_is_named_in_a_warning() {
    with_clusters(1, 1, async |a, b| {
        let denied =
            Acl { permission: Permission::Deny, ..acl(ResourceType::Topic, "b.checkpoints.internal") };
        a.restrict(&[denied, acl(ResourceType::Group, "*")]).await;

        let back = Link::with_ten_records(b, a, MM2, json!({})).await;
        a.create("b.checkpoints.internal", 1, &[]).await;
        a.commit(GROUP, &back.copy(TOPIC), 0, 10).await;

        let there = Link::start(a, b, MM2, json!({}));
        let warning = there.reports(Reason::GroupsNotTranslatedBack).await;
        assert!(
            warning.message.contains("Read on topic b.checkpoints.internal on the source"),
            "{warning:?}"
        );
        there.settled().await;
    });
}
