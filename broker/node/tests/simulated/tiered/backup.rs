//! The backup of a topic that is not tiered.

use std::collections::BTreeMap;

use wire::{DescribeRemoteStorageRequest, DescribeRemoteStorageResponse};

use super::*;

/// Runs `test` with a backup, and a topic on the first broker.
pub(super) fn with_backup(test: impl AsyncFnOnce(&mut Cluster)) {
    with_backup_in(World::new(1), 2, test);
}

/// Like [`with_backup`], at this level of `ottla.remote.version`.
pub(super) fn with_backup_in(world: World, level: i16, test: impl AsyncFnOnce(&mut Cluster)) {
    world.limit_time(1800 * SECOND);
    world.block_on(async {
        let mut cluster = Cluster::start_at_level(&world, "a", &SimBucket::new(&world), level, |_| {}).await;
        cluster.create_untiered().await;
        cluster.back_up("true").await;
        test(&mut cluster).await;
    });
}

impl Cluster {
    pub(super) async fn create_untiered(&self) {
        self.create_on(TOPIC, 1).await;
        self.configure(&[("internal.segment.bytes", "3000")]).await;
    }

    /// Creates a topic with one partition and one replica.
    pub(super) async fn create_on(&self, name: &str, broker: i32) {
        let topic =
            CreateTopic { name: name.into(), assignments: vec![vec![NodeId(broker)]], ..Default::default() };
        self.client.create_topics(&[topic], false).await.into_iter().for_each(|(_, it)| drop(it.unwrap()));
    }

    /// Flips a bit near the start of an object.
    pub(super) fn corrupt(&self, key: &str) {
        self.bucket.with_objects(|objects| {
            let mut bytes = objects[key].to_vec();
            bytes[30] ^= 1;
            objects.insert(key.to_owned(), bytes.into());
        });
    }

    pub(super) async fn back_up(&self, value: &str) {
        let configs = [("ottla.remote.backup.enable", value), ("ottla.remote.upload.interval.ms", "2000")];
        self.set_configs(ConfigResource::broker(None), &configs).await;
    }

    pub(super) async fn status(&self) -> DescribeRemoteStorageResponse {
        self.request(&DescribeRemoteStorageRequest::default(), 0).await
    }

    /// Waits for a point that has everything so far.
    pub(super) async fn point(&self) -> String {
        let now = self.env.wall_clock().0;
        self.until(async || self.status().await.backup.unwrap().point_time_ms > now).await;
        self.status().await.backup.unwrap().point
    }

    /// Like [`Cluster::point`], and keeps the point.
    pub(super) async fn pinned_point(&self, pin: &str) -> String {
        self.client.pin_recovery_point(&self.point().await, pin).await.unwrap()
    }

    /// The names of the complete points.
    pub(super) fn points(&self) -> Vec<String> {
        self.bucket.with_objects(|objects| {
            let names =
                objects.keys().filter_map(|key| key.strip_prefix("points/")?.strip_suffix("/complete"));
            names.map(str::to_owned).collect()
        })
    }

    /// The key of one of the data objects that the head names.
    pub(super) fn live_object(&self, index: usize) -> String {
        let folder = self.objects("/head")[0].0.replace("/head", "/");
        let head = self.head().unwrap();
        let paged = head.pages.iter().flat_map(|entry| {
            remote::Page::decode(&self.objects(&entry.page_key(&folder))[0].1, entry).unwrap().0
        });
        paged.chain(head.objects.clone()).nth(index).unwrap().data_key(&folder)
    }

    pub(super) async fn put(&self, key: i64, value: Option<i64>) {
        let mut batch = BatchBuilder::new();
        let value = value.map(|it| format!("{it:0100}"));
        batch.push(
            self.env.wall_clock(),
            Some(key.to_string().as_bytes()),
            value.as_deref().map(str::as_bytes),
            &[],
        );
        self.client
            .produce_batches(&[(partition(), batch.build())].into())
            .await
            .into_iter()
            .next()
            .unwrap()
            .1
            .unwrap();
    }

    pub(super) async fn table(&self) -> BTreeMap<i64, i64> {
        let mut fetcher = Fetcher::new(self.client.clone(), Default::default());
        let mut table = BTreeMap::new();
        let number = |bytes: Bytes| str::from_utf8(&bytes).unwrap().parse::<i64>().unwrap();
        fetcher.assign(partition(), Offset(0));

        while fetcher.position(&partition()) < self.offset(OffsetSpec::Latest).await.map(Offset) {
            for record in
                fetcher.poll(SECOND).await.partitions.iter().flat_map(|it| it.records()).map(Result::unwrap)
            {
                let key = number(record.key.unwrap());
                table.remove(&key);
                table.extend(record.value.map(|value| (key, number(value))));
            }
        }
        table
    }
}

pub(super) const COMPACTED: [(&str, &str); 3] =
    [("cleanup.policy", "compact"), ("delete.retention.ms", "0"), ("min.cleanable.dirty.ratio", "0")];

#[test]
fn a_backed_up_topic_is_not_tiered() {
    with_backup(async |cluster| {
        cluster.write(0..60).await;
        cluster.point().await;
        assert_eq!(cluster.head().unwrap().end(), Offset(60));
        cluster.reassign(&[2]).await;
        assert_eq!(cluster.offset(OffsetSpec::LatestTiered).await, None);
        assert_eq!(cluster.offset(OffsetSpec::EarliestLocal).await, Some(0));
    });
}

#[test]
fn the_copy_of_a_compacted_topic_shrinks_with_it() {
    with_backup(async |cluster| {
        cluster.configure(&COMPACTED).await;
        for number in 0..600 {
            cluster.put(number % 3, Some(number)).await;
        }
        cluster.point().await;
        cluster
            .until(async || cluster.objects(".data").iter().map(|it| it.1.len()).sum::<usize>() < 10_000)
            .await;
        assert_eq!(cluster.restored("b", |_| {}).await.table().await, [(0, 597), (1, 598), (2, 599)].into());
    });
}

#[test]
fn a_tombstone_that_is_cleaned_during_an_outage_still_deletes_its_key() {
    with_backup(async |cluster| {
        cluster.configure(&COMPACTED).await;
        for key in 0..100 {
            cluster.put(key, Some(key)).await;
        }

        cluster.point().await;
        cluster.bucket.set_mode(DOWN);
        cluster.put(0, None).await;
        for key in 100..200 {
            cluster.put(key, Some(key)).await;
            cluster.world.sleep(SECOND / 2).await;
        }

        let backup = cluster.status().await.backup.unwrap();
        assert!(backup.age_ms > 50_000 && backup.reason == "BucketUnreachable", "{backup:?}");
        cluster.bucket.set_mode(BucketMode::Healthy);
        cluster.point().await;
        assert_eq!(
            cluster.restored("b", |_| {}).await.table().await,
            (1..200).map(|key| (key, key)).collect()
        );
    });
}

#[test]
fn a_killed_broker_serves_while_the_store_hangs() {
    with_backup(async |cluster| {
        cluster.write(0..20).await;
        cluster.point().await;
        cluster.bucket.set_mode(BucketMode::Hangs);
        cluster.host(1).kill();
        cluster.boot(1);
        // Its former session expires first.
        cluster.world.sleep(25 * SECOND).await;
        assert_eq!(cluster.fetch(0).await, (ErrorCode::None, true));
    });
}

#[test]
fn an_empty_disk_downloads_the_backup_and_never_serves_a_part() {
    with_backup(async |cluster| {
        cluster.write(0..100).await;
        cluster.point().await;
        cluster.host(1).kill();
        cluster.host(1).lose_dirs(DIR.as_ref(), |name| name.starts_with(TOPIC));

        let (key, bytes) = cluster.objects(".data").remove(4);
        cluster.bucket.with_objects(|objects| objects.remove(&key));
        cluster.boot(1);
        cluster.world.sleep(20 * SECOND).await;
        cluster.restart().await;
        cluster.world.sleep(30 * SECOND).await;
        assert_eq!(cluster.fetch(0).await.0, ErrorCode::NotLeaderOrFollower);
        assert!(cluster.status().await.partition_detail.contains(&key));

        cluster.bucket.with_objects(|objects| objects.insert(key, bytes));
        cluster.write(100..101).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..101));
    });
}

#[test]
fn a_missing_object_is_uploaded_again() {
    for index in [0, 4] {
        with_backup(async |cluster| {
            cluster.write(0..100).await;
            cluster.point().await;
            let (key, _) = cluster.objects(".data").remove(index);
            cluster.bucket.with_objects(|objects| objects.remove(&key));
            cluster.world.sleep(120 * SECOND).await;
            assert_eq!(cluster.restored("b", |_| {}).await.read().await, Vec::from_iter(0..100));
        });
    }
}

#[test]
fn a_backup_that_is_turned_off_stays_for_the_deletion_delay() {
    with_backup(async |cluster| {
        cluster.write(0..50).await;
        cluster.point().await;
        cluster.back_up("false").await;
        cluster.world.sleep(15 * SECOND).await;
        assert_eq!(cluster.restored("b", |_| {}).await.read().await.len(), 50);
        cluster.until(async || cluster.objects(".data").is_empty()).await;
        assert!(cluster.bucket.with_objects(|objects| objects.keys().all(|key| !key.starts_with("points/"))));
    });
}
