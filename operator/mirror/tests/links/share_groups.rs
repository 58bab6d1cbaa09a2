//! The start offsets and configs of share groups on the target.

use api::mirror_worker::{Reason, TopicState};
use client::{ConfigResource, OffsetKind, ShareConsumer, UpgradeType};
use model::Offset;
use security::acl::ResourceType;
use serde_json::json;

use crate::cluster::{acl, topic_partition};
use crate::link::Link;
use crate::*;

const WORKERS: &str = "workers";
const ISOLATION: &str = "share.isolation.level";

async fn enable(clusters: &[&Cluster]) {
    for cluster in clusters {
        let levels = [("share.version".to_owned(), (1, UpgradeType::Upgrade))].into();
        cluster.client.update_features(&levels).await.unwrap();
        cluster.world.sleep(SECOND).await;
    }
}

async fn reset(cluster: &Cluster, offset: i64) {
    let offsets = [(topic_partition(TOPIC, 0), Offset(offset).into())].into();
    cluster.client.set_group_offsets(OffsetKind::Share, WORKERS, &offsets).await.remove(0).1.unwrap();
}

async fn start(cluster: &Cluster, topic: &str) -> Option<i64> {
    let mut offsets = cluster.client.describe_share_offsets(WORKERS).await.ok()?;
    Some(offsets.remove(&topic_partition(topic, 0))?.ok()?.start?.0)
}

async fn config(cluster: &Cluster, key: &str) -> String {
    let groups = [ConfigResource::group(WORKERS)];
    let keys = [key.to_owned()];
    let entries = cluster.client.describe_configs(&groups, Some(&keys), false).await.remove(0).1;
    entries.unwrap().remove(0).value.unwrap()
}

/// Joins the group, accepts `count` records, and returns their numbers.
async fn work(cluster: &Cluster, topic: &str, count: usize) -> Vec<u64> {
    let mut consumer = ShareConsumer::new(cluster.client.clone(), WORKERS, vec![topic.to_owned()]);
    let mut numbers = Vec::new();
    let deadline = cluster.world.now() + LIMIT;
    while numbers.len() < count && cluster.world.now() < deadline {
        let mut acquired = consumer.poll((count - numbers.len()) as i32).await.unwrap();
        for one in &mut acquired {
            let keys = one.records().map(|record| record.unwrap().key.unwrap());
            numbers.extend(keys.map(|key| str::from_utf8(&key).unwrap().parse::<u64>().unwrap()));
            one.accept_before(one.end());
        }
        consumer.acknowledge(&acquired).await.unwrap();
    }

    consumer.close().await.unwrap();
    numbers
}

#[test]
fn the_backlog_survives_the_loss_of_the_source() {
    in_both_modes(async |a, b, mode| {
        enable(&[a, b]).await;
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..100).await;
        a.delete_records(TOPIC, 0, 100).await;
        a.write(TOPIC, 0, 100..106).await;
        reset(a, 100).await;
        assert_eq!(work(a, TOPIC, 3).await, [100, 101, 102]);

        let link = Link::start(a, b, mode, json!({}));
        let copy = link.copy(TOPIC);
        link.copied(b, TOPIC, 0, 100..106).await;
        link.expect(Some(if mode == MM2 { 3 } else { 103 }), async || start(b, &copy).await).await;
        a.kill();
        if mode == PRESERVING {
            link.fail_over(b).await;
        }

        assert_eq!(work(b, &copy, 3).await, [103, 104, 105]);
    });
}

#[test]
fn resets_configs_and_the_deletion_follow() {
    in_both_modes(async |a, b, mode| {
        enable(&[a, b]).await;
        let link = Link::with_ten_records(a, b, mode, json!({})).await;
        let copy = link.copy(TOPIC);
        for (offset, level) in [(5000, Some("read_committed")), (2, None)] {
            reset(a, offset).await;
            a.alter(ConfigResource::group(WORKERS), ISOLATION, level).await;
            link.expect(Some(offset.min(10)), async || start(b, &copy).await).await;
            link.expect(level.unwrap_or("read_uncommitted").to_owned(), async || config(b, ISOLATION).await)
                .await;
        }

        a.client.delete_groups(&[WORKERS.to_owned()]).await.remove(0).1.unwrap();
        link.until("the group is deleted", async || b.client.describe_any_group(WORKERS).await.is_err())
            .await;
    });
}

#[test]
fn a_dead_letter_queue_is_copied_only_with_its_topic() {
    const KEY: &str = "errors.deadletterqueue.topic.name";
    with_clusters(1, 1, async |a, b| {
        enable(&[a, b]).await;
        let link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        reset(a, 4).await;

        a.alter(ConfigResource::group(WORKERS), KEY, Some("dlq.workers")).await;
        assert!(link.reports(Reason::ShareGroupsNotCopied).await.message.contains("dlq.workers"));
        assert_eq!(config(b, KEY).await, "");

        a.create("dlq.workers", 1, &[("errors.deadletterqueue.group.enable", "true")]).await;
        link.expect("dlq.workers".to_owned(), async || config(b, KEY).await).await;

        let names_level =
            async || link.reports(Reason::ShareGroupsNotCopied).await.message.contains("share.version 2");
        link.until("the target's level is reported", names_level).await;
    });
}

#[test]
fn a_target_without_the_feature_is_a_warning_that_holds_up_nothing() {
    with_clusters(1, 1, async |a, b| {
        enable(&[a]).await;
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        reset(a, 4).await;
        let message = link.reports(Reason::ShareGroupsNotCopied).await.message;
        assert!(message.contains(WORKERS) && message.contains("share.version 1 on the target"), "{message}");
        a.commit(GROUP, TOPIC, 0, 7).await;
        link.promote().await;
        assert_eq!(b.committed(GROUP, TOPIC, 0).await, Some(7));
    });
}

#[test]
fn offsets_are_copied_without_the_right_to_copy_configs() {
    with_clusters(1, 1, async |a, b| {
        enable(&[a, b]).await;
        a.restrict(&[acl(ResourceType::Group, "*")]).await;
        let link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        reset(a, 4).await;
        assert!(link.reports(Reason::ShareGroupsNotCopied).await.message.contains("DescribeConfigs"));
        link.expect(Some(4), async || start(b, TOPIC).await).await;
        link.settled().await;
    });
}

#[test]
fn a_truncation_lowers_the_start_offset() {
    with_clusters(1, 1, async |a, b| {
        enable(&[a]).await;
        Link::with_ten_records(a, b, PRESERVING, json!({})).await.fail_over(b).await;
        a.write(TOPIC, 0, 100..104).await;
        b.write(TOPIC, 0, 10..20).await;
        reset(a, 12).await;
        assert_eq!(work(a, TOPIC, 1).await, [102]);
        let mut back = Link::start(b, a, PRESERVING, json!({}));
        back.approve_recopy().await;
        back.reaches(TOPIC, TopicState::Mirroring).await;
        back.copied(a, TOPIC, 0, 0..20).await;
        assert_eq!(work(a, TOPIC, 2).await, [10, 11]);
    });
}
