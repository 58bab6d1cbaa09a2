//! Sources that lose or replace records, and records that the target refuses: the partition stops and says why.

use api::mirror_worker::{Reason, TopicState};
use serde_json::json;

use crate::cluster::record;
use crate::link::Link;
use crate::*;

/// A stopped link that has copied the numbers 0 to 9 of two partitions.
async fn stopped_link(a: &Cluster, b: &Cluster, mode: &str) -> Link {
    a.create(TOPIC, 2, &[]).await;
    let link = Link::start(a, b, mode, json!({}));
    for partition in 0..2 {
        a.write(TOPIC, partition, 0..10).await;
        link.copied(b, TOPIC, partition, 0..10).await;
    }
    link.stop().await;
    link
}

#[test]
fn records_lost_to_retention_stop_the_partition_and_are_named() {
    in_both_modes(async |a, b, mode| {
        let mut link = stopped_link(a, b, mode).await;
        a.write(TOPIC, 0, 10..40).await;
        a.write(TOPIC, 1, 10..40).await;
        a.delete_records(TOPIC, 0, 25).await;

        for _ in 0..2 {
            link.restart(json!({})).await;
            let problem = link.reports(Reason::RecordsLost).await;
            assert_eq!((problem.topic.as_deref(), problem.partition), (Some(TOPIC), Some(0)));
            assert!(problem.message.contains("10") && problem.message.contains("24"), "{}", problem.message);
            link.reaches(TOPIC, TopicState::Failed).await;
            link.copied(b, TOPIC, 1, 0..40).await;
            link.copied(b, TOPIC, 0, 0..10).await;
        }

        link.restart(json!({"onGap": "Skip"})).await;
        link.reports(Reason::RecordsSkipped).await;
        let rest = Vec::from_iter(25..40);
        link.until("the rest is copied", async || b.numbers(&link.copy(TOPIC), 0).await.ends_with(&rest))
            .await;
    });
}

#[test]
fn a_recreated_source_topic_is_not_appended_to_the_old_copy() {
    for is_running in [false, true] {
        in_both_modes(async |a, b, mode| {
            let mut link = stopped_link(a, b, mode).await;
            if is_running {
                link.restart(json!({})).await;
                link.settled().await;
            }

            a.client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap();
            a.create(TOPIC, 2, &[]).await;
            a.client.all_topics().await.unwrap();
            a.write(TOPIC, 0, 100..130).await;
            if !is_running {
                link.restart(json!({})).await;
            }

            link.reports(Reason::SourceChanged).await;
            a.world.sleep(20 * SECOND).await;
            assert_eq!(b.numbers(&link.copy(TOPIC), 0).await, Vec::from_iter(0..10), "mode {mode}");
        });
    }
}

#[test]
fn a_truncated_source_stops_the_partition_even_if_it_has_grown_again() {
    for written_again in [0, 30] {
        in_both_modes(async |a, b, mode| {
            let mut link = stopped_link(a, b, mode).await;
            a.lose_tail(TOPIC, 0, 0).await;
            a.write(TOPIC, 1, 10..20).await;
            a.write(TOPIC, 0, 100..100 + written_again).await;
            link.restart(json!({"onGap": "Skip"})).await;
            assert_eq!(link.reports(Reason::SourceTruncated).await.partition, Some(0));
            link.copied(b, TOPIC, 1, 0..20).await;
            link.copied(b, TOPIC, 0, 0..10).await;
        });
    }
}

#[test]
fn a_large_record_is_copied_if_its_topic_allows_it() {
    in_both_modes(async |a, b, mode| {
        a.create(TOPIC, 1, &[("max.message.bytes", "6000000")]).await;
        a.send([10, 5_000_000, 10].into_iter().zip(0..).map(|(size, n)| record(TOPIC, 0, n, size)))
            .await
            .unwrap();
        let link = Link::start(a, b, mode, json!({}));
        link.copied(b, TOPIC, 0, 0..3).await;
        link.settled().await;
    });
}

#[test]
fn an_oversized_record_stops_only_its_partition() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, 2, &[]).await;
        a.send([10, 50_000, 10].into_iter().zip(0..).map(|(size, n)| record(TOPIC, 0, n, size)))
            .await
            .unwrap();

        // These batches are too large as well, but can be split.
        a.send((0..50).map(|number| record(TOPIC, 1, number, 1000))).await.unwrap();
        let limit = |bytes: u32| json!({"configs": {"set": {"max.message.bytes": bytes}}});
        let mut link = Link::start(a, b, MM2, limit(5000));
        assert_eq!(link.reports(Reason::RecordTooLarge).await.partition, Some(0));

        link.copied(b, TOPIC, 1, 0..50).await;
        link.copied(b, TOPIC, 0, 0..1).await;
        link.restart(limit(100_000)).await;
        link.copied(b, TOPIC, 0, 0..3).await;
    });
}

#[test]
fn a_topic_with_other_records_is_not_made_a_mirror() {
    with_clusters(1, 1, async |a, b| {
        for (cluster, numbers) in [(a, 0..10), (b, 100..103)] {
            cluster.create(TOPIC, 1, &[]).await;
            cluster.write(TOPIC, 0, numbers).await;
        }
        let link = Link::start(a, b, PRESERVING, json!({}));
        link.reports(Reason::TopicExists).await;
        b.write(TOPIC, 0, 103..104).await;
        link.copied(b, TOPIC, 0, 100..104).await;
    });
}

#[test]
fn partitions_without_enough_in_sync_replicas_do_not_starve_the_others() {
    for mode in [PRESERVING, MM2] {
        with_clusters(1, 1, async |a, _| {
            let target = Cluster::start(&a.world, "c", 3).await;
            a.create("stuck", 8, &[]).await;
            a.create(TOPIC, 1, &[]).await;

            let link = Link::start(a, &target, mode, json!({}));
            link.reaches("stuck", TopicState::Mirroring).await;
            target.set_config(&link.copy("stuck"), "min.insync.replicas", Some("3")).await;
            target.hosts[2].kill();
            a.world.sleep(5 * SECOND).await;

            // More than the worker buffers.
            a.send((0..48).map(|number| record("stuck", number as i32 % 8, number, 400_000))).await.unwrap();
            for end in 1..=3 {
                a.world.sleep(SECOND).await;
                a.write(TOPIC, 0, end - 1..end).await;
                let copied = async || target.numbers(&link.copy(TOPIC), 0).await;
                link.expect_within(5 * SECOND, Vec::from_iter(0..end), copied).await;
            }

            assert_eq!(target.offsets(&link.copy("stuck"), 0).await, Some(0..0));
        });
    }
}
