//! Whatever happens after a recovery point, its restore has every record that it had.

use std::collections::BTreeMap;

use super::backup::{COMPACTED, with_backup, with_backup_in};
use super::lost_segments::{Lost, Moment};
use super::*;

/// Longer than the deletion delay, a verification and a sweep together.
pub(super) const UNTIL_SWEPT: Duration = Duration::from_secs(80);
pub(super) const TIERED: [(&str, &str); 2] =
    [("remote.storage.enable", "true"), ("local.retention.bytes", "0")];

impl Cluster {
    pub(super) async fn mistype_retention(&self) {
        let end = self.offset(OffsetSpec::Latest).await;
        self.configure(&[("retention.ms", "1")]).await;
        self.until(async || self.offset(OffsetSpec::Earliest).await == end).await;
        self.configure(&[("retention.ms", "-1")]).await;
    }

    /// Writes tombstones, and enough other records for the cleaner to reach them.
    async fn erase_keys(&self, keys: Range<i64>) {
        for key in keys {
            self.put(key, None).await;
        }
        for number in 0..40 {
            self.put(-1, Some(number)).await;
            self.world.sleep(SECOND / 4).await;
        }
    }

    /// The key and value at each offset.
    async fn records(&self) -> BTreeMap<i64, (Option<Bytes>, Option<Bytes>)> {
        let end = self.offset(OffsetSpec::Latest).await.map(Offset);
        let mut fetcher = Fetcher::new(self.client.clone(), Default::default());
        fetcher.assign(partition(), Offset(self.offset(OffsetSpec::Earliest).await.unwrap()));

        let mut records = BTreeMap::new();
        while fetcher.position(&partition()) < end {
            let fetched = fetcher.poll(SECOND).await;
            for record in fetched.partitions.iter().flat_map(|it| it.records()).map(Result::unwrap) {
                records.insert(record.offset.0, (record.key, record.value));
            }
        }
        records
    }

    /// Starts a cluster with the same id and names on empty volumes, and checks that it does not get the bucket.
    pub(super) async fn start_empty_twin(&self, name: &'static str) {
        let twin =
            Cluster::start_at_level(&self.world, name, &self.bucket, 2, |it| it.owner = "a".into()).await;
        twin.back_up("true").await;
        twin.world.sleep(45 * SECOND).await;

        assert_eq!(twin.status().await.backup.unwrap().reason, "BucketOwnedByOtherCluster");
        twin.destroy().await;
    }
}

#[test]
fn a_wrong_retention_takes_nothing_from_a_point() {
    with_backup(async |first| {
        first.write(0..60).await;
        let point = first.pinned_point("good").await;
        first.mistype_retention().await;
        first.write(60..70).await;
        first.world.sleep(UNTIL_SWEPT).await;

        assert_eq!(first.restored_exactly("b", "pin:good").await.read().await, Vec::from_iter(0..60));
        let with_later = first.restored("c", |it| it.point = point.parse().unwrap()).await;
        assert_eq!(with_later.read().await, Vec::from_iter(0..70));
    });
}

#[test]
fn a_drill_serves_a_tiered_topic_from_its_point_and_takes_that_over() {
    with_backup(async |first| {
        first.configure(&TIERED).await;
        first.write_remote(0..60).await;
        let point = first.pinned_point("good").await;
        first.write(60..70).await;
        first.mistype_retention().await;
        first.write(70..80).await;
        first.world.sleep(UNTIL_SWEPT).await;

        let mut second = first.restored("b", |it| it.point = point.parse().unwrap()).await;
        second.reassign(&[1]).await;
        assert_eq!(second.read().await, Vec::from_iter(0..60));
        assert!(second.restore_warning().await.contains("not all that were uploaded later"));

        first.destroy().await;
        second.remote.restore.as_mut().unwrap().takes_over = true;
        second.restart().await;
        second.write_remote(60..65).await;
        second.client.unpin_recovery_point("good").await.unwrap();
        second.world.sleep(UNTIL_SWEPT).await;

        assert!(!second.points().contains(&point));
        assert_eq!(second.read().await, Vec::from_iter(0..65));
    });
}

#[test]
fn a_drill_keeps_its_point_when_the_original_deletes_the_later_records() {
    with_backup(async |first| {
        first.configure(&TIERED).await;
        first.write_remote(0..30).await;
        first.pinned_point("good").await;
        first.write_remote(30..60).await;
        let second = first.restored("b", |it| it.point = "pin:good".parse().unwrap()).await;
        second.reassign(&[1]).await;

        first.mistype_retention().await;
        first.world.sleep(UNTIL_SWEPT).await;
        second.restart().await;

        assert_eq!(second.offset(OffsetSpec::Earliest).await, Some(0));
        second.until(async || second.fetch(0).await.1).await;
        second.until(async || second.fetch(40).await.0 == ErrorCode::KafkaStorageError).await;
    });
}

#[test]
fn later_tombstones_stay_out_of_an_exact_restore_while_its_cleaner_runs() {
    with_backup(async |first| {
        first.configure(&COMPACTED).await;
        for key in 0..100 {
            first.put(key, Some(key)).await;
        }
        let point = first.pinned_point("good").await;
        let expected = first.table().await;

        // First the tombstones are only appended to the copy, and then that is replaced.
        for (name, erased) in [("b", 0..5), ("c", 5..100)] {
            first.erase_keys(erased).await;
            first.world.sleep(UNTIL_SWEPT).await;

            let restored = first.restored_exactly(name, &point).await;
            restored.world.sleep(30 * SECOND).await;
            assert_eq!(restored.table().await, expected);
        }
        assert!(first.head().unwrap().size_bytes() < 10_000);
    });
}

#[test]
fn a_takeover_from_an_older_point_leaves_the_later_points_whole() {
    with_backup(async |first| {
        first.write(0..30).await;
        let older = first.pinned_point("older").await;
        first.write(30..60).await;
        first.pinned_point("later").await;
        first.truncate_for_link(20).await;
        first.point().await;
        first.destroy().await;

        let take_over = |config: &mut RestoreConfig| {
            config.point = older.parse().unwrap();
            config.takes_over = true;
        };
        let second = first.restored("b", take_over).await;
        second.write(30..35).await;
        second.world.sleep(UNTIL_SWEPT).await;

        assert_eq!(second.restored("c", |_| {}).await.read().await, Vec::from_iter(0..35));
        assert_eq!(second.restored_exactly("d", "pin:later").await.read().await, Vec::from_iter(0..60));
    });
}

#[test]
fn a_missing_or_corrupt_later_object_only_ends_a_restore_before_it() {
    for (level, suffix) in [(2, ".data"), (2, ".page"), (2, "/head"), (1, ".data")] {
        for is_missing in [true, false] {
            with_backup_in(World::new(1), level, async |first| {
                first.write(0..30).await;
                let point = first.point().await;
                first.write(30..120).await;
                first.point().await;
                first.destroy().await;

                let (key, _) = first.objects(suffix).pop().unwrap();
                if is_missing {
                    first.bucket.with_objects(|objects| objects.remove(&key));
                } else {
                    first.corrupt(&key);
                }

                let take_over = |config: &mut RestoreConfig| {
                    config.point = point.parse().unwrap();
                    config.takes_over = true;
                };
                let second = first.restored("b", take_over).await;
                let offsets = second.read().await;
                let count_min = if suffix == "/head" { 30 } else { 50 };
                assert!((count_min..120).contains(&offsets.len()) && offsets[0] == 0, "{key}: {offsets:?}");
                assert!(second.restore_warning().await.contains(&partition().to_string()), "{key}");
            });
        }
    }
}

/// The first downloads are those of the restore's plan, and the later ones those of the partition's leader.
#[test]
fn a_head_that_the_network_corrupts_repeatedly_costs_a_restore_no_records() {
    for first_corrupt in 0..5 {
        with_backup(async |first| {
            first.write(0..30).await;
            let point = first.point().await;
            first.write(30..60).await;
            first.point().await;
            first.destroy().await;

            let (head, _) = first.objects("/head").pop().unwrap();
            first.bucket.corrupt_downloads(&head, first_corrupt..first_corrupt + 8);
            let take_over = |config: &mut RestoreConfig| {
                config.point = point.parse().unwrap();
                config.takes_over = true;
            };

            let second = first.restored("b", take_over).await;
            assert_eq!(second.read().await, Vec::from_iter(0..60), "from download {first_corrupt} on");
        });
    }
}

#[test]
fn an_empty_volume_does_not_own_the_bucket() {
    for (level, has_owner) in [(2, true), (2, false), (1, true)] {
        with_backup_in(World::new(1), level, async |first| {
            first.write(0..30).await;
            first.point().await;
            first.destroy().await;
            first.bucket.with_objects(|objects| objects.retain(|key, _| has_owner || key != "owner"));

            let before = first.bucket.with_objects(|objects| objects.clone());
            first.start_empty_twin("b").await;
            assert!(first.bucket.with_objects(|objects| *objects == before));
        });
    }
}

#[test]
fn a_size_limit_that_was_lifted_after_the_point_is_held_until_it_is_released() {
    with_backup(async |first| {
        first.configure(&TIERED).await;
        first.configure(&[("retention.bytes", "8000")]).await;
        first.write_remote(0..30).await;
        let point = first.pinned_point("good").await;
        first.configure(&[("retention.bytes", "-1")]).await;
        first.write_remote(30..120).await;
        first.destroy().await;

        let take_over = |config: &mut RestoreConfig| {
            config.point = point.parse().unwrap();
            config.takes_over = true;
        };
        let second = first.restored("b", take_over).await;
        second.restart().await;
        second.world.sleep(30 * SECOND).await;
        assert_eq!(second.read().await, Vec::from_iter(0..120));
        assert!(second.restore_warning().await.contains(&format!("retention is held for {TOPIC}")));

        assert_eq!(second.client.release_retention(&[]).await.unwrap(), [TOPIC]);
        second.until(async || second.offset(OffsetSpec::Earliest).await > Some(30)).await;
        assert_eq!(second.restore_warning().await, "");
    });
}

#[test]
fn records_that_have_expired_since_the_point_are_held_until_the_retention_is_long_enough() {
    with_backup(async |first| {
        first.configure(&[("retention.ms", "60000")]).await;
        first.write(0..30).await;
        first.point().await;
        first.destroy().await;
        assert_eq!(first.restored("b", |_| {}).await.status().await.restore.unwrap().held_topic_count, 0);

        first.world.sleep(120 * SECOND).await;
        let late = first.restored("c", |_| {}).await;
        late.world.sleep(30 * SECOND).await;
        assert_eq!(late.read().await, Vec::from_iter(0..30));

        late.configure(&[("retention.ms", "61000")]).await;
        late.world.sleep(5 * SECOND).await;
        assert_eq!(late.read().await, Vec::from_iter(0..30));

        late.configure(&[("retention.ms", "200000")]).await;
        assert_eq!(late.restore_warning().await, "");
        assert_eq!(late.read().await, Vec::from_iter(0..30));
        late.until(async || late.offset(OffsetSpec::Earliest).await == Some(30)).await;
    });
}

#[test]
fn tiering_a_formerly_compacted_topic_brings_no_erased_record_back() {
    for (level, is_one_change) in [(2, true), (2, false), (1, true), (1, false)] {
        with_backup_in(World::new(1), level, async |cluster| {
            cluster.configure(&COMPACTED).await;
            for key in 0..200 {
                cluster.put(key, Some(key)).await;
            }
            cluster.point().await;
            cluster.erase_keys(0..3).await;
            cluster.world.sleep(20 * SECOND).await;
            let before = cluster.records().await;
            assert!(!before.contains_key(&0));

            if !is_one_change {
                cluster.configure(&[("cleanup.policy", "delete")]).await;
                cluster.restart().await;
            }
            cluster.configure(&[("cleanup.policy", "delete"), TIERED[0], TIERED[1]]).await;
            let end = cluster.offset(OffsetSpec::Latest).await;
            cluster.until(async || cluster.offset(OffsetSpec::EarliestLocal).await == end).await;

            assert!(cluster.records().await.keys().eq(before.keys()), "level {level}, {is_one_change}");
        });
    }
}

#[derive(Clone, Copy, Debug)]
enum Mishap {
    WrongRetention,
    Tombstones,
    DeletedRecords,
    RecreatedTopic,
    LostSegment,
    PowerLoss,
    EmptyTwin,
    BackupTurnedOff,
}

impl Cluster {
    async fn suffer(&self, mishap: Mishap, keys: Range<i64>) {
        match mishap {
            Mishap::WrongRetention => self.mistype_retention().await,
            Mishap::Tombstones => {
                self.configure(&COMPACTED).await;
                self.erase_keys(keys).await;
                self.configure(&[("cleanup.policy", "delete")]).await;
            }
            Mishap::DeletedRecords => _ = self.client.delete_records(&[(partition(), None)].into()).await,
            Mishap::RecreatedTopic => {
                self.client.delete_topics(&[TOPIC.to_owned()]).await;
                self.create_untiered().await;
            }
            Mishap::LostSegment => self.lose_segments(Lost::Oldest, Moment::AfterShutdown).await,
            Mishap::PowerLoss => {
                self.host(1).lose_power();
                self.boot(1);
            }
            Mishap::EmptyTwin => self.start_empty_twin("twin").await,
            Mishap::BackupTurnedOff => {
                self.back_up("false").await;
                self.world.sleep(UNTIL_SWEPT).await;
                self.back_up("true").await;
            }
        }
    }
}

/// Each seed makes all mistakes in its own order, and keeps a random half of the points between them. `OTTLA_SEEDS` sets
/// the number of seeds.
#[test]
fn random_kept_points_restore_what_they_had_after_every_mishap() {
    use Mishap::*;

    for seed in 0..std::env::var("OTTLA_SEEDS").map_or(3, |count| count.parse().unwrap()) {
        with_backup_in(World::new(seed), 2, async |first| {
            let mut mishaps = [
                WrongRetention,
                Tombstones,
                DeletedRecords,
                RecreatedTopic,
                LostSegment,
                PowerLoss,
                EmptyTwin,
                BackupTurnedOff,
            ];
            mishaps.sort_by_cached_key(|_| first.env.random_u64());

            let mut kept = Vec::new();
            for (round, mishap) in (0..).zip(mishaps) {
                let keys = round * 60..round * 60 + 60;
                for key in keys.clone() {
                    first.put(key, Some(key)).await;
                }

                let point = first.point().await;
                if round == 0 || first.world.random(|rng| rng.one_in(2)) {
                    first.client.pin_recovery_point(&point, &round.to_string()).await.unwrap();
                    kept.push((point, first.records().await));
                }

                first.suffer(mishap, keys).await;
                first.bucket.set_mode(BucketMode::Unreliable);
                first.world.sleep(20 * SECOND).await;
                first.bucket.set_mode(BucketMode::Healthy);
                first.world.sleep(10 * SECOND).await;
            }
            first.world.sleep(UNTIL_SWEPT).await;
            first.destroy().await;

            for ((point, expected), name) in kept.iter().zip(["b", "c", "d", "e", "f", "g", "h", "i"]) {
                let restored = first.restored_exactly(name, point).await;
                assert!(
                    restored.records().await == *expected,
                    "seed {seed}: {point} differs after {mishaps:?}"
                );
                restored.destroy().await;
            }
        });
    }
}
