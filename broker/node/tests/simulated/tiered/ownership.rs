//! Stores and clusters that must not destroy anything.

use super::*;

#[test]
fn a_second_cluster_writes_only_after_a_takeover_and_keeps_the_first_ones_topics() {
    with_cluster(async |first| {
        first.write_remote(0..50).await;
        first.world.sleep(5 * SECOND).await;
        // It has the same cluster id, as a copy of the volumes would.
        let stored = first.objects("");
        let mut second = Cluster::start(&first.world, "b", &first.bucket).await;
        second.write(0..50).await;
        first.world.sleep(45 * SECOND).await;
        assert_eq!(second.offset(OffsetSpec::EarliestLocal).await, Some(0));
        assert_eq!(first.objects(""), stored);

        second.remote.takeover_generation = 2;
        second.host(1).kill();
        second.boot(1);
        second.write_remote(50..60).await;
        first.world.sleep(3 * SECOND).await;
        first.write(50..80).await;
        first.world.sleep(45 * SECOND).await;
        assert!(stored.iter().all(|object| first.objects("").contains(object)));
        assert_eq!(first.offset(OffsetSpec::EarliestLocal).await, Some(50));
        assert_eq!((first.read().await.len(), second.read().await.len()), (80, 60));
    });
}

#[test]
fn a_store_that_ignores_conditions_gets_no_records() {
    let world = World::new(1);
    world.block_on(async {
        let bucket = SimBucket::new(&world);
        bucket.set_mode(BucketMode::IgnoresConditions);
        let cluster = Cluster::start(&world, "a", &bucket).await;
        cluster.write(0..50).await;
        world.sleep(10 * SECOND).await;
        assert_eq!(
            (cluster.objects("").len(), cluster.offset(OffsetSpec::EarliestLocal).await),
            (0, Some(0))
        );
    });
}

#[test]
fn a_time_with_the_wrong_bucket_skips_and_deletes_nothing() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..50).await;
        cluster.remote.bucket = Arc::new(SimBucket::new(&cluster.world));
        cluster.host(1).kill();
        cluster.boot(1);
        cluster.write(50..80).await;
        cluster.world.sleep(30 * SECOND).await;
        assert_eq!(cluster.fetch(0).await, (ErrorCode::KafkaStorageError, false));

        cluster.remote.bucket = Arc::new(cluster.bucket.clone());
        cluster.host(1).kill();
        cluster.boot(1);
        cluster.write_remote(80..81).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..81));
    });
}

#[test]
fn a_head_with_other_records_in_the_same_epoch_stops_uploads_until_a_takeover() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..50).await;
        cluster.configure(&[("local.retention.bytes", "-2")]).await;
        cluster.write(50..70).await;
        cluster.until(async || cluster.head().unwrap().end() == Offset(70)).await;
        cluster.host(1).kill();

        let key = cluster.objects("/head").remove(0).0;
        let mut head = cluster.head().unwrap();
        head.objects.last_mut().unwrap().last_crc ^= 1;
        cluster.bucket.with_objects(|objects| objects.insert(key, head.encode().unwrap()));
        cluster.boot(1);
        cluster.write(70..80).await;
        cluster.configure(&[("local.retention.bytes", "0")]).await;
        cluster.world.sleep(30 * SECOND).await;
        assert_eq!((cluster.head(), cluster.offset(OffsetSpec::EarliestLocal).await), (Some(head), Some(50)));

        cluster.remote.takeover_generation = 2;
        cluster.host(1).kill();
        cluster.boot(1);
        cluster.write_remote(80..81).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..81));
    });
}

#[test]
fn clusters_of_level_1_with_the_same_names_keep_each_others_topics() {
    let world = World::new(1);
    world.block_on(async {
        let bucket = SimBucket::new(&world);
        let first = Cluster::start_at_level(&world, "a", &bucket, 1, |_| {}).await;
        first.create(TOPIC, 1).await;
        first.write_remote(0..50).await;

        let second = Cluster::start_at_level(&world, "b", &bucket, 1, |it| it.owner = "a".into()).await;
        second.create(TOPIC, 1).await;
        second.write_remote(0..20).await;

        world.sleep(60 * SECOND).await;
        assert_eq!((first.read().await.len(), second.read().await.len()), (50, 20));
    });
}

#[test]
fn a_conflict_outlasts_its_leader_and_a_takeover_keeps_no_unproven_batch() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..50).await;
        cluster.configure(&[("local.retention.bytes", "-2")]).await;
        cluster.write(50..53).await;
        cluster.until(async || cluster.head().unwrap().end() == Offset(53)).await;

        // As if the lost volumes had uploaded other and more records in this epoch, in an object that must not be used.
        let key = cluster.objects("/head").remove(0).0;
        let mut head = cluster.head().unwrap();
        let last = head.objects.last_mut().unwrap();
        last.end = Offset(90);
        last.random = 1;
        head.random = 1;
        cluster.bucket.with_objects(|objects| objects.insert(key, head.encode().unwrap()));
        cluster.write(53..54).await;
        cluster.world.sleep(5 * SECOND).await;
        cluster.restart().await;
        cluster.write(54..55).await;
        cluster.host(1).kill();
        cluster.boot(1);
        cluster.write(55..56).await;
        cluster.configure(&[("local.retention.bytes", "0")]).await;
        cluster.world.sleep(10 * SECOND).await;
        assert_eq!(cluster.head(), Some(head));

        cluster.remote.takeover_generation = 2;
        cluster.restart().await;
        cluster.write_remote(56..57).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..57));
    });
}

#[test]
fn an_empty_disk_of_another_owner_continues_after_the_bucket() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..50).await;
        cluster.host(1).kill();
        cluster.host(1).lose_dirs(DIR.as_ref(), |name| name.starts_with(TOPIC));
        cluster.remote.owner = "new".into();
        cluster.boot(1);
        cluster.write(50..51).await;
        cluster.remote.takeover_generation = 2;
        cluster.restart().await;
        cluster.write_remote(51..52).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..52));
    });
}
