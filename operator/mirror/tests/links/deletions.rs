//! The source deletes records and groups in the ordinary way.

use api::mirror_worker::Reason;
use security::acl::{Acl, Operation, Permission, ResourceType};
use serde_json::json;

use crate::cluster::{acl, record, topic_partition};
use crate::link::Link;
use crate::*;

#[test]
fn a_first_copy_continues_after_deleted_records_and_a_complete_one_stops() {
    for mode in [PRESERVING, MM2] {
        with_clusters(1, 1, async |a, b| {
            a.create(TOPIC, 1, &[]).await;
            for number in 0..40 {
                a.send([record(TOPIC, 0, number, 10_000)].into_iter()).await.unwrap();
            }

            let mut link = Link::start(a, b, mode, json!({"maxBytesPerSecond": "10Ki"}));
            let copy = link.copy(TOPIC);
            link.until("the copy begins", async || !b.numbers(&copy, 0).await.is_empty()).await;
            a.delete_records(TOPIC, 0, 35).await;
            link.until("the copy is complete", async || {
                b.numbers(&copy, 0).await.ends_with(&[35, 36, 37, 38, 39])
            })
            .await;
            link.reports(Reason::RecordsSkipped).await;
            link.stop().await;
            a.write(TOPIC, 0, 40..50).await;
            a.delete_records(TOPIC, 0, 45).await;
            link.restart(json!({})).await;
            link.reports(Reason::RecordsLost).await;
        });
    }
}

#[test]
fn a_purged_repartition_topic_continues_unless_its_override_says_stop() {
    with_clusters(1, 1, async |a, b| {
        let topics = ["app-count-repartition", "app-strict-repartition"];
        let settings = json!({"topics": {"overrides": [{"name": topics[1], "onGap": "Stop"}]}});
        let mut link = Link::start(a, b, PRESERVING, settings);
        for topic in topics {
            a.create(topic, 1, &[]).await;
            a.write(topic, 0, 0..10).await;
            link.copied(b, topic, 0, 0..10).await;
        }

        link.stop().await;
        for topic in topics {
            a.write(topic, 0, 10..20).await;
            a.delete_records(topic, 0, 20).await;
        }

        link.restart(json!({})).await;
        link.expect(Some(20..20), async || b.offsets(topics[0], 0).await).await;
        assert_eq!(link.reports(Reason::RecordsLost).await.topic.as_deref(), Some(topics[1]));
    });
}

#[test]
fn deleted_offsets_go_on_the_target_unless_the_group_has_moved_there() {
    for mode in [PRESERVING, MM2] {
        with_clusters(1, 1, async |a, b| {
            let link = Link::with_ten_records(a, b, mode, json!({})).await;
            let copy = link.copy(TOPIC);
            let groups = ["deleted", "a/partly", "moved"];
            for group in groups {
                a.commit(group, TOPIC, 0, 5).await;
                link.expect(Some(5), async || b.committed(group, &copy, 0).await).await;
            }

            b.create("local", 1, &[]).await;
            b.commit("a/partly", "local", 0, 0).await;
            b.commit("moved", &copy, 0, 8).await;
            a.client.delete_groups(&["deleted".to_owned(), "moved".to_owned()]).await;
            a.client.delete_offsets("a/partly", &[topic_partition(TOPIC, 0)]).await;
            link.expect(0, async || link.checkpoint_count()).await;
            for (group, offset) in groups.into_iter().zip([None, None, Some(8)]) {
                assert_eq!(b.committed(group, &copy, 0).await, offset, "{group}");
            }

            assert_eq!(b.committed("a/partly", "local", 0).await, Some(0));
            a.commit("deleted", TOPIC, 0, 2).await;
            link.expect(Some(2), async || b.committed("deleted", &copy, 0).await).await;
        });
    }
}

#[test]
fn a_hidden_group_is_not_taken_for_deleted_and_a_missing_right_to_delete_is_named() {
    with_clusters(1, 1, async |a, b| {
        let link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        for group in [GROUP, "hidden"] {
            a.commit(group, TOPIC, 0, 5).await;
            link.expect(Some(5), async || b.committed(group, TOPIC, 0).await).await;
        }

        let denied = Acl {
            permission: Permission::Deny,
            operation: Operation::Delete,
            ..acl(ResourceType::Group, GROUP)
        };
        b.restrict(&[acl(ResourceType::Group, "*"), denied]).await;
        a.restrict(&[Acl { operation: Operation::All, ..acl(ResourceType::Group, GROUP) }]).await;
        a.client.delete_groups(&[GROUP.to_owned()]).await.remove(0).1.unwrap();
        assert!(link.reports(Reason::GroupOffsetsKept).await.message.contains(GROUP));
        assert_eq!(b.committed("hidden", TOPIC, 0).await, Some(5));
    });
}
