//! Replicas that lack records: new ones, leaders after a loss, and a failback's truncation.

use client::{MirrorChange, MirrorMark};
use model::{ProducerEpoch, ProducerId};

use super::*;

fn for_producer(id: i64) -> BatchBuilder {
    BatchBuilder::new().producer(ProducerId(id), ProducerEpoch(0), 0)
}

impl Cluster {
    async fn mark_change(&self, from: &str, to: &str) -> MirrorChange {
        let id = self.client.topic(TOPIC).await.unwrap().id;
        let [expected, mark] = [from, to].map(|link| MirrorMark { link: link.into(), info: String::new() });
        MirrorChange { name: TOPIC.into(), id, expected, mark, partition_count: None }
    }

    async fn change_link(&self, from: &str, to: &str) {
        let changes = [self.mark_change(from, to).await];
        self.client.alter_mirror_topics(&changes).await.into_iter().for_each(|(_, it)| it.unwrap());
    }

    /// Truncates the topic as the link `back` would, and waits until the bucket has followed.
    pub(super) async fn truncate_for_link(&self, offset: i64) {
        self.change_link("", "held").await;
        let truncations =
            [(self.mark_change("held", "back").await, [(PartitionIndex(0), Offset(offset))].into())];
        self.client.truncate_mirror_topics(&truncations).await.into_iter().for_each(|(_, it)| it.unwrap());
        self.until(async || self.head().unwrap().end() == Offset(offset)).await;
    }
}

#[test]
fn a_new_replica_copies_nothing_uploaded_and_knows_the_producers() {
    with_cluster(async |cluster| {
        cluster.configure(&[("local.retention.bytes", "-2")]).await;
        cluster.append(for_producer(7), 0, cluster.env.wall_clock().0).await;
        cluster.write(1..100).await;
        cluster.until(async || cluster.offset(OffsetSpec::LatestTiered).await == Some(99)).await;
        cluster.reassign(&[2]).await;
        cluster.host(2).lose_power();
        cluster.boot(2);
        // A retry gets its first offset.
        cluster.append(for_producer(7), 0, cluster.env.wall_clock().0).await;
        assert_eq!(cluster.offset(OffsetSpec::EarliestLocal).await, Some(100));
        assert_eq!(cluster.read().await, Vec::from_iter(0..100));
    });
}

#[test]
fn an_empty_disk_waits_for_the_bucket_and_gets_its_records() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..20).await;
        cluster.host(1).kill();
        cluster.host(1).lose_dirs(DIR.as_ref(), |name| name.starts_with(TOPIC));
        cluster.bucket.set_mode(DOWN);
        cluster.boot(1);
        cluster.world.sleep(30 * SECOND).await;
        assert_eq!(cluster.fetch(0).await.0, ErrorCode::NotLeaderOrFollower);

        cluster.bucket.set_mode(BucketMode::Healthy);
        cluster.write_remote(20..21).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..21));
    });
}

#[test]
fn an_unclean_election_keeps_what_was_uploaded() {
    with_cluster(async |cluster| {
        cluster.configure(&[("unclean.leader.election.enable", "true")]).await;
        cluster.reassign(&[1, 2]).await;
        cluster.write(0..10).await;
        cluster.host(2).kill();
        cluster.write_remote(10..60).await;
        cluster.host(1).kill();
        cluster.boot(2);
        cluster.write_remote(60..70).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..70));
    });
}

#[test]
fn a_failback_truncates_the_bucket_and_no_leader_brings_the_records_back() {
    for (truncation, local_bytes) in [(0, "0"), (5, "0"), (47, "0"), (99, "0"), (47, "-2")] {
        with_cluster(async |cluster| {
            cluster.reassign(&[1, 2]).await;
            cluster.configure(&[("local.retention.bytes", local_bytes)]).await;
            cluster.write(0..100).await;
            cluster.world.sleep(5 * SECOND).await;
            cluster.truncate_for_link(truncation).await;
            cluster.host(1).kill();
            cluster.world.sleep(15 * SECOND).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..truncation));

            cluster.change_link("back", "").await;
            cluster.configure(&[("local.retention.bytes", "0")]).await;
            cluster.write_remote(truncation..truncation + 10).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..truncation + 10));
        });
    }
}

#[test]
fn only_the_start_after_a_crash_needs_the_store_and_a_corrupt_object_does_not_prevent_it() {
    for suffix in [".data", "/head"] {
        with_cluster(async |cluster| {
            cluster.write_remote(0..20).await;
            cluster.host(1).kill();
            let emptied = cluster.objects(suffix).into_iter().map(|(key, _)| (key, Bytes::new()));
            cluster.bucket.with_objects(|objects| objects.extend(emptied));
            cluster.boot(1);
            cluster.write(20..21).await;
            cluster.world.sleep(SECOND).await;
            cluster.bucket.set_mode(DOWN);
            cluster.restart().await;
            cluster.write(21..22).await;
        });
    }
}
