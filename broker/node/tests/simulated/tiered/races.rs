//! Writes of a head that are late or fail, and sweeps that overlap with recovery points. None may lose an object in use.

use remote::{ManifestName, keys};
use sim::{BucketRequest, Objects};

use super::*;

impl Cluster {
    /// Completes when the next write of a head is on its way to the store.
    async fn next_head_write(&self) {
        let begun = Arc::new(tokio::sync::Notify::new());
        let notifier = Arc::clone(&begun);
        self.bucket.watch_requests(move |request, key| {
            if request == BucketRequest::Put && key.ends_with("/head") {
                notifier.notify_one();
            }
        });
        begun.notified().await;
    }

    fn has_object(&self, key: &str) -> bool {
        self.bucket.with_objects(|objects| objects.contains_key(key))
    }
}

fn assert_no_point_lost_its_manifest(objects: &Objects, changed_key: &str) {
    let Some(manifest) = changed_key.rsplit('/').next().and_then(ManifestName::parse) else { return };
    if objects.contains_key(&keys::point_complete(&manifest.point)) {
        assert!(objects.contains_key(changed_key), "{changed_key} of a complete point was deleted");
    }
}

#[test]
fn a_late_write_of_a_former_leader_does_not_replace_the_head() {
    with_cluster(async |cluster| {
        cluster.reassign(&[1, 2]).await;
        cluster.write_remote(0..10).await;
        futures::join!(cluster.write(10..11), cluster.next_head_write());
        cluster.host(1).pause();

        cluster.world.sleep(15 * SECOND).await;
        let config = ClientConfig { bootstrap: vec!["a-2:9092".to_owned()], ..Default::default() };
        cluster.client = Client::new(cluster.env.clone(), config).unwrap();
        cluster.write_remote(11..20).await;

        cluster.host(1).resume();
        cluster.world.sleep(SECOND / 10).await;
        assert_eq!(cluster.head().unwrap().end(), Offset(20));
    });
}

#[test]
fn an_expired_object_stays_until_a_head_without_it_is_written() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..40).await;
        let oldest = cluster.live_object(0);

        // The store accepts one more write of the head, and then none for a minute.
        cluster.bucket.set_write_interval(Some(60 * SECOND));
        cluster.write_remote(40..41).await;
        cluster.configure(&[("retention.ms", "1")]).await;
        cluster.world.sleep(50 * SECOND).await;
        assert!(cluster.has_object(&oldest), "the head in the bucket names a deleted object");

        cluster.bucket.set_write_interval(None);
        cluster.until(async || !cluster.has_object(&oldest)).await;
    });
}

/// The sweeps of a broker's partitions share one reading of the points, so most of them find manifests of later points.
#[test]
fn a_sweep_keeps_the_manifests_of_points_that_it_has_not_read() {
    const BUSY_TOPIC: &str = "busy";
    const PARTITION_COUNT: i32 = 3;
    let world = World::new(1);
    world.limit_time(900 * SECOND);
    world.block_on(async {
        // A round of sweeps begins every 100 seconds and takes 10, in which several points are written.
        let spread_sweeps = |remote: &mut RemoteConfig| {
            remote.sweep_interval = 200 * SECOND;
            remote.delete_delay = 200 * SECOND;
        };
        let cluster = Cluster::start_at_level(&world, "a", &SimBucket::new(&world), 2, spread_sweeps).await;
        cluster.bucket.watch(|objects, key, _| assert_no_point_lost_its_manifest(objects, key));
        cluster.back_up("true").await;
        cluster.create(BUSY_TOPIC, PARTITION_COUNT as usize).await;

        let end = cluster.world.now() + cluster.remote.sweep_interval;
        while cluster.world.now() < end {
            let mut batch = BatchBuilder::new();
            batch.push(cluster.env.wall_clock(), None, Some(b"value"), &[]);
            let batch = batch.build();
            let batches = (0..PARTITION_COUNT)
                .map(|index| (TopicPartition::new(BUSY_TOPIC, PartitionIndex(index)), batch.clone()));
            for (_, written) in cluster.client.produce_batches(&batches.collect()).await {
                written.unwrap();
            }
            cluster.world.sleep(2 * SECOND).await;
        }
        assert!(cluster.points().len() > 1);
    });
}
