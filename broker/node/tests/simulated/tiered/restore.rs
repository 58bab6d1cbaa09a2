//! Restores beside a running original, and from corrupt buckets.

use client::OffsetCommit;
use remote::PointChoice;

use super::backup::{with_backup, with_backup_in};
use super::*;

impl Cluster {
    pub(super) async fn restoring(
        &self,
        name: &'static str,
        change: impl FnOnce(&mut RestoreConfig),
    ) -> Cluster {
        let mut config = RestoreConfig { broker_count: 2, ..RestoreConfig::new(PointChoice::Latest) };
        change(&mut config);
        Cluster::start_empty(&self.world, name, &self.bucket, Some(config)).await
    }

    pub(super) async fn restored(
        &self,
        name: &'static str,
        change: impl FnOnce(&mut RestoreConfig),
    ) -> Cluster {
        let cluster = self.restoring(name, change).await;
        cluster.await_restore().await;
        cluster
    }

    /// A drill that ends exactly at a point.
    pub(super) async fn restored_exactly(&self, name: &'static str, point: &str) -> Cluster {
        let exactly = |config: &mut RestoreConfig| {
            config.point = point.parse().unwrap();
            config.is_exact = true;
        };
        self.restored(name, exactly).await
    }

    pub(super) async fn restore_warning(&self) -> String {
        self.status().await.restore.unwrap().warning
    }

    pub(super) async fn await_restore(&self) {
        self.until(async || self.status().await.restore.unwrap().phase == "Complete").await;
        self.world.sleep(SECOND).await;
    }

    pub(super) async fn destroy(&self) {
        (0..3).for_each(|node| self.host(node).kill());
        self.world.sleep(SECOND).await;
    }

    pub(super) async fn commit(&self, group: &str, offset: i64, metadata: &str) {
        let commit = OffsetCommit {
            topic_id: Default::default(),
            offset: Offset(offset),
            leader_epoch: model::LeaderEpoch(0),
            metadata: metadata.to_owned(),
        };
        self.client
            .commit_offsets(group, &[(partition(), commit)].into())
            .await
            .into_iter()
            .for_each(|(_, it)| it.unwrap());
    }
}

#[test]
fn a_drill_has_the_records_defaults_and_offsets_and_writes_nothing() {
    with_backup(async |first| {
        first.set_configs(ConfigResource::broker(None), &[("log.retention.ms", "-1")]).await;
        for offset in 0..60 {
            first.append(BatchBuilder::new(), offset, 1).await;
        }

        first.client.delete_records(&[(partition(), Some(Offset(5)))].into()).await;
        // Several pages and parts.
        let metadata = "m".repeat(4000);
        for number in 0..200 {
            first.commit(&number.to_string(), number, &metadata).await;
        }

        first.point().await;
        first.destroy().await;
        first.bucket.with_objects(|objects| objects.remove("owner"));

        let stored = first.bucket.with_objects(|it| it.clone());
        let second = first.restored("b", |_| {}).await;
        second.back_up("true").await;
        second.write(60..70).await;
        second.world.sleep(60 * SECOND).await;
        assert_eq!(second.read().await, Vec::from_iter(5..70));

        for number in 0..200 {
            let found = &second.client.fetch_offsets(&number.to_string(), None).await.unwrap()[&partition()];
            assert_eq!((found.offset.0, &found.metadata), (number.min(60), &metadata));
        }

        assert!(
            second.status().await.restore.unwrap().is_drill && first.bucket.with_objects(|it| *it == stored)
        );
    });
}

#[test]
fn a_drill_of_a_tiered_topic_gets_replicas_and_takes_over_while_the_original_writes() {
    with_cluster(async |first| {
        first.remote.object_bytes_max = 64 << 10;
        first.remote.memory_bytes = 1 << 20;
        first.restart().await;
        first.configure(&[("local.retention.bytes", "-2")]).await;
        first.back_up("true").await;
        first.write(0..3).await;
        first.point().await;

        let mut second = first.restored("b", |_| {}).await;
        first.write(3..6).await;
        first.point().await;
        assert_eq!(first.head().unwrap().objects.len(), 1, "the drill's log starts within this object");

        for node in [1, 2, 1] {
            second.reassign(&[node]).await;
        }

        assert_eq!(
            (second.read().await, second.offset(OffsetSpec::EarliestLocal).await),
            (vec![0, 1, 2], Some(3))
        );

        second.remote.takeover_generation = 2;
        second.restart().await;
        second.write(3..4).await;
        second.back_up("true").await;
        second.point().await;
        first.write(6..9).await;
        first
            .until(async || first.status().await.backup.unwrap().reason == "BucketOwnedByOtherCluster")
            .await;
        assert_eq!(second.restored("c", |_| {}).await.read().await, [0, 1, 2, 3]);
    });
}

#[test]
fn a_deleted_topic_comes_back_from_an_older_point_until_the_delay_ends() {
    with_backup(async |first| {
        first.write(0..50).await;
        let point = first.point().await;
        first.client.delete_topics(&[TOPIC.to_owned()]).await;
        first.point().await;
        assert!(first.restored("b", |_| {}).await.client.all_topics().await.unwrap().topics.is_empty());
        assert_eq!(
            first.restored("c", |it| it.point = PointChoice::Named(point.clone())).await.read().await.len(),
            50
        );

        first.until(async || first.objects("").is_empty()).await;
        let late = first
            .restoring("d", |it| {
                it.point = PointChoice::Named(point);
                it.takes_over = true;
            })
            .await;
        late.until(async || late.status().await.restore.unwrap().reason == "RecoveryPointNotFound").await;
        first.world.sleep(10 * SECOND).await;
        first.point().await;
    });
}

#[test]
fn a_point_of_level_1_from_before_a_truncation_is_restored_with_a_lasting_warning() {
    with_backup_in(World::new(1), 1, async |first| {
        first.write(0..50).await;
        let point = first.point().await;
        first.truncate_for_link(20).await;
        first.point().await;
        first.destroy().await;
        let second = first.restored("b", |it| it.point = PointChoice::Named(point)).await;
        second.restart().await;
        assert_eq!(second.read().await, Vec::from_iter(0..20));
        let warning = second.status().await.restore.unwrap().warning;
        assert!(warning.contains("missing in 1 partition"), "{warning}");
        assert_eq!(first.restored("c", |_| {}).await.status().await.restore.unwrap().warning, "");
    });
}

#[test]
fn each_missing_or_corrupt_object_is_named_and_nothing_is_served_until_it_is_back() {
    for suffix in
        [".data", ".page", "/head", ".manifest", "/topics-0", "/metadata-0", "/offsets-0", "/complete"]
    {
        // Without `complete`, a point is unfinished.
        for is_missing in [false, suffix != "/complete"] {
            // Only a point of level 1 depends on the head.
            let level = if suffix == "/head" { 1 } else { 2 };
            with_backup_in(World::new(1), level, async |first| {
                first.write(0..80).await;
                first.commit("group", 3, "").await;
                first.point().await;
                first.destroy().await;

                let stored = first.bucket.with_objects(|it| it.clone());
                let (key, bytes) = stored.iter().rfind(|(key, _)| key.ends_with(suffix)).unwrap();
                let mut corrupt = bytes.to_vec();
                corrupt[20] ^= 1;
                first.bucket.with_objects(|it| {
                    if is_missing { it.remove(key) } else { it.insert(key.clone(), corrupt.into()) }
                });

                let second = first.restoring("b", |it| it.takes_over = true).await;
                second.world.sleep(20 * SECOND).await;
                let restore = second.status().await.restore.unwrap();
                assert!(
                    restore.reason == "RemoteRecordsMissing" && restore.detail.contains(key),
                    "{key}: {restore:?}"
                );
                assert!(
                    !second.fetch(0).await.1 && second.client.fetch_offsets("group", None).await.is_err()
                );

                first.bucket.with_objects(|it| it.insert(key.clone(), bytes.clone()));
                second.await_restore().await;
                assert_eq!(second.read().await.len(), 80);
            });
        }
    }
}

#[test]
fn at_level_1_an_older_version_of_a_head_is_refused_unless_its_topic_is_excluded() {
    with_backup_in(World::new(1), 1, async |first| {
        first.write(0..20).await;
        first.point().await;
        let older = first.objects("");
        first.write(20..40).await;
        first.point().await;
        first.destroy().await;
        first.bucket.with_objects(|objects| objects.extend(older));

        let second = first.restoring("b", |_| {}).await;
        second
            .until(async || {
                second
                    .status()
                    .await
                    .restore
                    .unwrap()
                    .detail
                    .contains("ends at offset 20, and the recovery point at 40")
            })
            .await;
        let third = first.restored("c", |it| it.excluded_topics = [TOPIC.to_owned()].into()).await;
        assert!(third.client.all_topics().await.unwrap().topics.is_empty());
    });
}
