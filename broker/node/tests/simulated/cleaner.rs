//! Compacted topics and topics with transactions, on a complete node.

use std::collections::BTreeMap;
use std::io::IoSlice;
use std::path::Path;
use std::time::Duration;

use client::{Client, IsolationLevel, Lane, OffsetSpec};
use env::{Disk, Env, File, OpenMode};
use futures::FutureExt;
use model::{
    CoordinatorEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, TimestampMs,
    TopicPartition,
};
use ottla_node::{Node, NodeConfig};
use records::{BatchBuilder, Batches, ControlRecordType, DECOMPRESSED_BYTES_MAX, EndTxnMarker, RecordIter};
use sim::{SimEnv, World};
use storage::OffsetCheckpoint;
use wire::Records;
use wire::fetch_response::{AbortedTransaction, PartitionData};

use super::logs::{create, delete, produce_one};
use super::{DIR, HOST, TOPIC, client_of, config, fetch, format, produce, start};

/// Each record begins a new segment.
const COMPACTED: [(&str, &str); 3] =
    [("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0.01")];

async fn put(client: &Client<SimEnv>, key: &str, timestamp: i64) -> i16 {
    let mut batch = BatchBuilder::new();
    batch.push(TimestampMs(timestamp), Some(key.as_bytes()), Some(b"value"), &[]);
    let mut request = produce();
    request.topic_data[0].partition_data[0].records = Some(Records::Bytes(batch.build()));
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    let response = connection.send(&request, 9).unwrap().wait().await.unwrap();
    response.responses[0].partition_responses[0].error_code
}

async fn fetch_at(client: &Client<SimEnv>, offset: i64, isolation_level: i8) -> PartitionData {
    let connection = client.broker(NodeId(1), Lane::Fetch).await.unwrap();
    let request = wire::FetchRequest { isolation_level, ..fetch(offset) };
    let mut response = connection.send(&request, 11).unwrap().wait().await.unwrap();
    response.responses.remove(0).partitions.remove(0)
}

/// Offset and key of each record.
async fn read_all(client: &Client<SimEnv>) -> Vec<(i64, String)> {
    let mut records = Vec::new();
    let mut next = 0;
    loop {
        let data = fetch_at(client, next, 0).await;
        let Some(Records::Bytes(bytes)) = data.records.filter(|_| next < data.high_watermark) else {
            return records;
        };
        for batch in Batches::new(&bytes).map(Result::unwrap) {
            next = batch.header.next_offset().0;
            for record in RecordIter::new(&bytes.slice_ref(batch.bytes), DECOMPRESSED_BYTES_MAX).unwrap() {
                let record = record.unwrap();
                records.push((record.offset.0, String::from_utf8(record.key.unwrap().to_vec()).unwrap()));
            }
        }
    }
}

#[test]
fn compacted_topics_keep_the_newest_record_of_each_key() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let env = host.boot();
        let node = Node::start(env.clone(), config()).await.unwrap();
        create(&client, &COMPACTED).await;
        for timestamp in 1..20 {
            let key = if timestamp == 1 { "once" } else { "again" };
            assert_eq!(put(&client, key, timestamp * 1_000).await, 0);
        }

        world.sleep(Duration::from_secs(20)).await;
        // The active segment is never cleaned.
        let expected =
            [(0, "once"), (17, "again"), (18, "again")].map(|(offset, key)| (offset, key.to_owned()));
        assert_eq!(read_all(&client).await, expected);

        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        let checkpoint = OffsetCheckpoint::Cleaner.read(&env, Path::new(DIR)).await.unwrap();
        assert_eq!(checkpoint, BTreeMap::from([(partition.clone(), Offset(18))]));
        assert!(node.stop().await);

        let node = Node::start(host.boot(), config()).await.unwrap();
        assert_eq!(read_all(&client).await, expected);
        delete(&client).await;

        let checkpoint = OffsetCheckpoint::Cleaner.read(&host.boot(), Path::new(DIR)).await.unwrap();
        assert_eq!(checkpoint, BTreeMap::new(), "a recreated topic must not inherit the checkpoint");
        assert_eq!(node.failed().now_or_never(), None);
    });
}

/// Whatever the cleaner is doing, the topic is deleted completely, and a recreated topic inherits nothing.
#[test]
fn a_topic_may_be_deleted_while_it_is_cleaned() {
    for seed in 0..4 {
        let world = World::new(seed);
        let host = world.host(HOST);
        let client = client_of(&world);
        world.block_on(async {
            format(&host).await;
            let config = NodeConfig { cleaner_interval: Duration::from_millis(1), ..config() };
            let node = Node::start(host.boot(), config).await.unwrap();
            for round in 0..15 {
                create(&client, &COMPACTED).await;
                assert_eq!(read_all(&client).await, []);
                for timestamp in 1..10 {
                    assert_eq!(put(&client, "again", timestamp * 1_000).await, 0);
                }
                host.slow_disk(1 + round % 3 * 10);
                world.sleep(Duration::from_millis(7 * u64::from(round))).await;
                assert_eq!(read_all(&client).await.last(), Some(&(8, "again".to_owned())));
                delete(&client).await;
                host.slow_disk(1);
            }

            assert_eq!(node.failed().now_or_never(), None);
        });
    }
}

/// A volume that Apache Kafka has used may have transactions in its logs.
#[test]
fn a_read_committed_fetch_lists_aborted_transactions() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        start(&host);
        create(&client, &[]).await;
        produce_one(&client).await;
        host.kill();
        let builder = |builder: BatchBuilder, base: i64, producer: i64, sequence: i32| {
            let builder = builder.base_offset(Offset(base)).leader_epoch(LeaderEpoch(0)).transactional(true);
            builder.producer(ProducerId(producer), ProducerEpoch(0), sequence)
        };
        let mut log = Vec::new();
        for (base, producer) in [(0, 7), (2, 8)] {
            let mut batch = builder(BatchBuilder::new(), base, producer, 0);
            batch.push(TimestampMs(1), None, Some(b"value"), &[]);
            log.extend_from_slice(&batch.build());
            if producer == 7 {
                let mut marker = builder(BatchBuilder::control(), 1, producer, -1);
                let value = EndTxnMarker { coordinator_epoch: CoordinatorEpoch(0) }.to_value();
                marker.push_control(ControlRecordType::Abort, TimestampMs(1), &value);
                log.extend_from_slice(&marker.build());
            }
        }
        let path = Path::new(DIR).join(format!("{TOPIC}-0/00000000000000000000.log"));
        let file = host.boot().disk().open(&path, OpenMode::Write).unwrap();
        file.write_at(&mut [IoSlice::new(&log)], 0).unwrap();
        start(&host);
        client_ready(&client).await;

        let all = fetch_at(&client, 0, 0).await;
        assert_eq!((all.high_watermark, all.last_stable_offset), (3, 2));
        assert_eq!(all.aborted_transactions, None);
        let committed = fetch_at(&client, 0, 1).await;
        let aborted = AbortedTransaction { producer_id: 7, first_offset: 0 };
        assert_eq!(committed.aborted_transactions, Some(vec![aborted]));
        let Some(Records::Bytes(bytes)) = committed.records else { panic!("no records") };
        assert_eq!(Batches::new(&bytes).count(), 2, "the open transaction must not be returned");
        let expected = [(TopicPartition::new(TOPIC, PartitionIndex(0)), OffsetSpec::Latest)].into();
        for (isolation, end) in [(IsolationLevel::ReadUncommitted, 3), (IsolationLevel::ReadCommitted, 2)] {
            let (_, found) = client.list_offsets(&expected, isolation).await.remove(0);
            assert_eq!(found.unwrap().offset, Some(Offset(end)));
        }
    });
}

#[test]
fn the_cleaner_follows_its_dynamic_configs_and_reports_an_overdue_log() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let config = NodeConfig { cleaner_interval: Duration::from_secs(86_400), ..config() };
        let node = Node::start(host.boot(), config).await.unwrap();
        let set = async |key, value| {
            super::dynamic_configs::set(&client, client::ConfigResource::broker(None), key, value).await
        };
        create(&client, &COMPACTED).await;
        for timestamp in 1..20 {
            assert_eq!(put(&client, "again", timestamp * 1_000).await, 0);
        }

        set("log.cleaner.io.max.bytes.per.second", "1").await;
        set("log.cleaner.backoff.ms", "1000").await;
        world.sleep(Duration::from_secs(60)).await;

        let overdue = || node.metrics().compaction_overdue_seconds.get();
        assert!((57..=60).contains(&overdue()), "{}", overdue());
        assert_eq!(read_all(&client).await.len(), 19);

        set("log.cleaner.io.max.bytes.per.second", "1000000").await;
        world.sleep(Duration::from_secs(5)).await;
        assert_eq!((read_all(&client).await.len(), overdue()), (2, 0));
    });
}

/// After a restart, the first `read_committed` fetch from a segment with transactions needs a scan of that segment.
#[test]
fn a_derivation_outlives_the_fetch_that_started_it() {
    const COUNT: i64 = 200;
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    let consumer = world.host("consumer").boot();
    world.block_on(async {
        format(&host).await;
        start(&host);
        create(&client, &[("retention.ms", "-1")]).await;
        produce_one(&client).await;
        host.kill();
        let builder = |builder: BatchBuilder, base: i64, sequence: i32| {
            let builder = builder.base_offset(Offset(base)).leader_epoch(LeaderEpoch(0)).transactional(true);
            builder.producer(ProducerId(7), ProducerEpoch(0), sequence)
        };
        let mut log = Vec::new();
        for base in 0..COUNT {
            let mut batch = builder(BatchBuilder::new(), base, base as i32);
            batch.push(TimestampMs(1), None, Some(&[0; 100_000]), &[]);
            log.extend_from_slice(&batch.build());
        }
        let mut marker = builder(BatchBuilder::control(), COUNT, -1);
        let value = EndTxnMarker { coordinator_epoch: CoordinatorEpoch(0) }.to_value();
        marker.push_control(ControlRecordType::Commit, TimestampMs(1), &value);
        log.extend_from_slice(&marker.build());
        let path = Path::new(DIR).join(format!("{TOPIC}-0/00000000000000000000.log"));
        host.boot()
            .disk()
            .open(&path, OpenMode::Write)
            .unwrap()
            .write_at(&mut [IoSlice::new(&log)], 0)
            .unwrap();
        assert!(Node::start(host.boot(), config()).await.unwrap().stop().await);
        host.lose_power();
        let _node = Node::start(host.boot(), config()).await.unwrap();
        assert_eq!(fetch_at(&client, COUNT - 1, 0).await.high_watermark, COUNT + 1);

        host.slow_disk(300);
        let request = wire::FetchRequest { isolation_level: 1, ..fetch(COUNT - 1) };
        for attempt in 0.. {
            let mut socket = super::socket::Socket::connect(&consumer, HOST, 9092).await;
            if let Some(response) =
                env::timeout(&consumer, Duration::from_secs(1), socket.request(&request, 11)).await
            {
                let records = response.unwrap().responses.remove(0).partitions.remove(0).records.unwrap();
                assert!(records.as_bytes().unwrap().len() > 100_000);
                assert!(attempt > 1, "too fast to show anything");
                break;
            }
            assert!(attempt < 200, "each fetch starts again");
        }
    });
}

async fn client_ready(client: &Client<SimEnv>) {
    while client.describe_topics(&[TOPIC.to_owned()]).await.remove(0).1.is_err() {}
}
