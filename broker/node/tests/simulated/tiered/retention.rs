//! How records and objects leave the bucket.

use super::*;

#[test]
fn deleted_and_expired_records_leave_the_bucket_and_stay_deleted() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..200).await;
        cluster.client.delete_records(&[(partition(), Some(Offset(55)))].into()).await;
        cluster.until(async || cluster.head().unwrap().log_start == Offset(55)).await;
        cluster.host(1).lose_power();
        cluster.boot(1);
        cluster.until(async || cluster.offset(OffsetSpec::Earliest).await == Some(55)).await;
        assert_eq!(cluster.fetch(54).await.0, ErrorCode::OffsetOutOfRange);
        assert_eq!(cluster.read().await, Vec::from_iter(55..200));

        cluster.configure(&[("retention.bytes", "10000")]).await;
        cluster.until(async || (10_000..12_100).contains(&cluster.head().unwrap().size_bytes())).await;
        cluster.configure(&[("retention.ms", "40000")]).await;
        assert!(cluster.read().await.len() > 50);

        cluster.until(async || cluster.objects("").len() == 1).await;
        cluster.write_remote(200..210).await;
        assert_eq!(cluster.read().await, Vec::from_iter(200..210));
    });
}

#[test]
fn an_old_timestamp_on_the_disk_expires_no_newer_record_in_the_bucket() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..20).await;
        cluster.configure(&[("retention.ms", "3600000")]).await;
        cluster.append(BatchBuilder::new(), 20, 1).await;
        cluster.write_remote(21..21).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..21));
    });
}

#[test]
fn a_slow_partition_keeps_one_small_object() {
    with_cluster(async |cluster| {
        cluster.remote.object_bytes_max = 1 << 20;
        cluster.remote.memory_bytes = 8 << 20;
        cluster.host(1).kill();
        cluster.boot(1);
        cluster.configure(&[("local.retention.bytes", "-2")]).await;
        for offset in 0..10 {
            cluster.write(offset..offset + 1).await;
            cluster.until(async || cluster.offset(OffsetSpec::LatestTiered).await == Some(offset)).await;
        }
        cluster.until(async || cluster.objects(".data").len() == 1).await;
    });
}

#[test]
fn a_topic_that_is_deleted_during_an_outage_goes_after_the_delay() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..300).await;
        cluster.bucket.set_mode(DOWN);
        cluster.client.delete_topics(&[TOPIC.to_owned()]).await;
        cluster.world.sleep(3 * SECOND).await;
        cluster.restart().await;
        cluster.world.sleep(40 * SECOND).await;
        cluster.bucket.set_mode(BucketMode::Healthy);
        cluster.world.sleep(25 * SECOND).await;
        assert_eq!(cluster.head().unwrap().end(), Offset(300));
        cluster.until(async || cluster.objects("").is_empty()).await;
    });
}

#[test]
fn copying_can_be_frozen_disabled_and_enabled_again() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..50).await;
        cluster.configure(&[("local.retention.bytes", "-2")]).await;
        cluster.write(50..60).await;
        cluster.until(async || cluster.head().unwrap().end() == Offset(60)).await;
        cluster.configure(&[("remote.log.copy.disable", "true")]).await;
        cluster.write(60..100).await;
        cluster.world.sleep(5 * SECOND).await;
        assert_eq!((cluster.head().unwrap().end(), cluster.read().await.len()), (Offset(60), 100));

        cluster
            .configure(&[("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true")])
            .await;
        cluster.until(async || cluster.objects("").len() == 1).await;
        assert_eq!(cluster.read().await, Vec::from_iter(50..100));

        let again = [
            ("remote.storage.enable", "true"),
            ("remote.log.copy.disable", "false"),
            ("local.retention.bytes", "0"),
        ];
        cluster.configure(&again).await;
        cluster.write_remote(100..101).await;
        assert_eq!(cluster.read().await, Vec::from_iter(50..101));
    });
}

#[test]
fn a_timestamp_in_the_future_does_not_keep_a_segment_local() {
    with_cluster(async |cluster| {
        cluster.configure(&[("local.retention.bytes", "-2"), ("local.retention.ms", "5000")]).await;
        cluster.append(BatchBuilder::new(), 0, cluster.env.wall_clock().0 + 3_000_000).await;
        cluster.write_remote(1..2).await;
    });
}
