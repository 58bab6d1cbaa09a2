//! What consumers see of records in the bucket.

use std::sync::atomic::{AtomicUsize, Ordering};

use wire::ListOffsetsRequest;
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};

use super::*;
use crate::share_groups::worker::{ACCEPT, REJECT, Worker};

#[test]
fn lookups_by_time_are_the_same_before_and_after_the_records_leave_the_disk() {
    with_cluster(async |cluster| {
        cluster.configure(&[("local.retention.bytes", "-2")]).await;
        for offset in 0..150 {
            cluster.append(BatchBuilder::new(), offset, 1000 + offset.min(70) * 3 + offset * 37 % 50).await;
        }

        cluster.client.delete_records(&[(partition(), Some(Offset(7)))].into()).await;
        let lookups = async || {
            let mut found = vec![
                cluster.offset(OffsetSpec::MaxTimestamp).await,
                cluster.offset(OffsetSpec::Earliest).await,
            ];
            for time in (990..1270).step_by(7) {
                found.push(cluster.offset(OffsetSpec::At(TimestampMs(time))).await);
            }
            found
        };

        let local = lookups().await;
        assert_eq!((local[0], local[2], local.last()), (Some(77), Some(7), Some(&None)));
        for (limit, start) in [("14000", 40), ("7000", 90), ("0", 150)] {
            cluster.configure(&[("local.retention.bytes", limit)]).await;
            cluster.until(async || cluster.offset(OffsetSpec::EarliestLocal).await >= Some(start)).await;
            assert_eq!(lookups().await, local);
            assert_eq!(cluster.read().await, Vec::from_iter(7..150));
        }

        assert_eq!(cluster.offset(OffsetSpec::LatestTiered).await, Some(149));
    });
}

#[test]
fn an_outage_delays_only_remote_reads_and_sends_nobody_past_a_record() {
    for mode in [DOWN, BucketMode::Hangs] {
        with_cluster(async |cluster| {
            cluster.write_remote(0..50).await;
            cluster.bucket.set_mode(mode);
            cluster.write(50..100).await;
            cluster.world.sleep(10 * SECOND).await;
            assert_eq!(
                [cluster.fetch(3).await, cluster.fetch(50).await],
                [(ErrorCode::None, false), (ErrorCode::None, true)]
            );

            let partitions = vec![ListOffsetsPartition { timestamp: 1, ..Default::default() }];
            let topics = vec![ListOffsetsTopic { name: TOPIC.into(), partitions }];
            let listed = cluster
                .request(&ListOffsetsRequest { replica_id: -1, topics, ..Default::default() }, 7)
                .await;
            assert_eq!(listed.topics[0].partitions[0].error_code, ErrorCode::KafkaStorageError.code());

            cluster.bucket.set_mode(BucketMode::Healthy);
            cluster.write_remote(100..101).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..101));
        });
    }
}

#[test]
fn a_fetch_gets_all_blocks_that_were_read_ahead() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..100).await;
        let mut offset = Offset(0);
        let mut counts = Vec::new();
        while offset < Offset(100) {
            let next = cluster.client.fetch_batches(&partition(), offset).await.unwrap().next_offset;
            counts.push(next.0 - std::mem::replace(&mut offset, next).0);
            cluster.world.sleep(SECOND / 2).await;
        }
        // A block has three records, and an object twelve.
        assert!(counts[0] <= 3 && counts.iter().any(|count| *count > 12), "{counts:?}");
    });
}

/// Fetches one record at a time, and returns the first offset that fails.
async fn first_unreadable(cluster: &Cluster, offsets: Range<i64>) -> Option<i64> {
    for offset in offsets {
        let mut request = crate::fetch(offset);
        request.topics[0].partitions[0].partition_max_bytes = 1;
        let data = cluster.request(&request, 11).await.responses.remove(0).partitions.remove(0);
        if data.error_code != ErrorCode::None.code() {
            return Some(offset);
        }

        assert!(data.records.is_some_and(|records| records.size_bytes() > 0), "nothing at {offset}");
        cluster.world.sleep(SECOND / 10).await;
    }
    None
}

#[test]
fn blocks_far_ahead_of_a_consumer_share_requests() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..480).await;
        assert_eq!(first_unreadable(cluster, 0..120).await, None);

        let get_count = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&get_count);
        cluster.bucket.watch_requests(move |request, key| {
            if request == sim::BucketRequest::Get && key.ends_with(".data") {
                counter.fetch_add(1, Ordering::Relaxed);
            }
        });
        assert_eq!(first_unreadable(cluster, 120..360).await, None);

        // About 20 objects, each with a footer and four blocks.
        let get_count = get_count.load(Ordering::Relaxed);
        assert!((20..60).contains(&get_count), "{get_count} requests");
    });
}

#[test]
fn a_corrupt_block_in_a_shared_request_stops_the_consumer_at_that_block() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..300).await;

        let value = format!("{:0100}", 247);
        for (key, content) in cluster.objects(".data") {
            if let Some(position) = content.windows(value.len()).position(|bytes| bytes == value.as_bytes()) {
                let mut corrupt = content.to_vec();
                corrupt[position] ^= 1;
                cluster.bucket.with_objects(|objects| objects.insert(key, corrupt.into()));
            }
        }

        // A block has three records.
        let failed = first_unreadable(cluster, 0..300).await;
        assert!(matches!(failed, Some(245..=247)), "{failed:?}");
        assert_eq!(first_unreadable(cluster, 250..300).await, None);
    });
}

#[test]
fn a_missing_or_corrupt_object_is_an_error_until_it_is_restored() {
    with_cluster(async |cluster| {
        cluster.write_remote(0..50).await;
        cluster.world.sleep(5 * SECOND).await;
        let (key, content) = cluster.objects(".data").remove(0);
        for replacement in [None, Some([&[1], &content[1..]].concat().into())] {
            cluster.bucket.with_objects(|objects| objects.remove(&key));
            cluster.bucket.with_objects(|objects| objects.extend(replacement.map(|it| (key.clone(), it))));
            assert_eq!(cluster.fetch(0).await, (ErrorCode::KafkaStorageError, false));
            cluster.world.sleep(SECOND).await;
        }
        cluster.bucket.with_objects(|objects| objects.insert(key, content));
        assert_eq!(cluster.read().await, Vec::from_iter(0..50));
    });
}

#[test]
fn partitions_that_exceed_the_memory_take_turns_and_idle_ones_cost_no_request() {
    with_cluster(async |cluster| {
        cluster.create("wide", 60).await;
        let all: Vec<_> = (0..60).map(|index| TopicPartition::new("wide", PartitionIndex(index))).collect();
        // The last is larger than the whole pool.
        for size in [5000, 5000, 70_000] {
            let mut batch = BatchBuilder::new();
            batch.push(TimestampMs(1), None, Some(&vec![7; size]), &[]);
            let batch = batch.build();
            let limit =
                AlterConfig { name: "internal.segment.bytes".into(), op: AlterConfigOp::Delete, value: None };
            cluster
                .client
                .incremental_alter_configs(&[(ConfigResource::topic("wide"), vec![limit])].into(), false)
                .await;
            cluster.world.sleep(SECOND).await;

            let written = cluster
                .client
                .produce_batches(&all.iter().map(|it| (it.clone(), batch.clone())).collect())
                .await;
            written.into_iter().for_each(|(_, it)| _ = it.unwrap());
        }

        let specs = all.iter().map(|it| (it.clone(), OffsetSpec::EarliestLocal)).collect();
        let starts = async || cluster.client.list_offsets(&specs, IsolationLevel::ReadUncommitted).await;
        cluster
            .until(async || starts().await.into_iter().all(|(_, it)| it.unwrap().offset == Some(Offset(3))))
            .await;

        let mut fetcher =
            Fetcher::new(cluster.client.clone(), FetcherConfig { reset: None, ..Default::default() });
        all.iter().for_each(|it| fetcher.assign(it.clone(), Offset(0)));

        loop {
            fetcher.poll(SECOND).await;
            let positions: Vec<_> = all.iter().map(|it| fetcher.position(it).unwrap().0).collect();
            assert!(!(positions.contains(&0) && positions.contains(&3)), "{positions:?}");
            if positions == [3; 60] {
                break;
            }
        }

        // One sweep each, and the brokers' own checks. Both also look for a query to the owner four times a second.
        let before = cluster.bucket.request_count();
        cluster.world.sleep(19 * SECOND).await;
        assert!(cluster.bucket.request_count() - before < 2 * 61 + 60 + 2 * 4 * 19);
    });
}

#[test]
fn a_dead_letter_waits_for_its_original_in_the_bucket() {
    with_cluster(async |cluster| {
        let worker = Worker::start(&cluster.client).await;
        cluster.write(0..2).await;
        worker.acknowledge(&[ACCEPT]).await;
        worker.acknowledge(&[REJECT]).await;
        cluster.write_remote(2..50).await;

        cluster.bucket.set_mode(DOWN);
        worker.create_queue(1, &[]).await;
        assert_eq!(worker.settled_start().await, 1);

        cluster.bucket.set_mode(BucketMode::Healthy);
        cluster.until(async || worker.settled_start().await == 2).await;
        assert_eq!(worker.copied_sizes().await, [Some(100)]);
    });
}
