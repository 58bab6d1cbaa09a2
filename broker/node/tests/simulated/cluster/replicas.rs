//! Followers' fetch offsets, truncation and flushing, and how leaders use them.

use client::{Acks, AlterConfig, AlterConfigOp, ConfigResource, Lane};
use storage::OffsetCheckpoint;
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::{FetchRequest, ProduceRequest};

use super::*;

/// A follower that fetches beyond the leader's log end offset has a divergent log. Goal: its fetch offset does not
/// advance the high watermark.
#[test]
fn a_follower_ahead_of_its_leader_commits_nothing() {
    let (world, hosts) = new_world(3, 60);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        let topic = client.topic(TOPIC).await.unwrap();
        let leader = topic.partitions[0].leader;
        let followers: Vec<NodeId> = NODES.map(NodeId).into_iter().filter(|id| *id != leader).collect();
        // The leader may learn of the topic later than the broker that responded, and needs a quorum for that.
        world.sleep(Duration::from_secs(1)).await;
        followers.iter().for_each(|id| hosts[id.0 as usize - 1].kill());

        let connection = client.broker(leader, Lane::Shared).await.unwrap();
        let produce = ProduceRequest { acks: 1, ..crate::produce() };
        let produced = connection.send(&produce, 9).unwrap().wait().await.unwrap();
        assert_eq!(produced.responses[0].partition_responses[0].error_code, 0);
        let fetch = |replica: i32, offset: i64| {
            let partition = FetchPartition {
                fetch_offset: offset,
                partition_max_bytes: 1 << 20,
                ..FetchPartition::default()
            };
            FetchRequest {
                replica_id: replica,
                max_bytes: 1 << 20,
                session_epoch: -1,
                topics: vec![FetchTopic {
                    topic: TOPIC.to_owned(),
                    partitions: vec![partition],
                    ..FetchTopic::default()
                }],
                ..FetchRequest::default()
            }
        };
        for (replica, offset, expected) in [
            (followers[0].0, 1_000, ErrorCode::OffsetOutOfRange),
            (followers[1].0, 1_000, ErrorCode::OffsetOutOfRange),
            (-1, 0, ErrorCode::None),
        ] {
            let fetched = connection.send(&fetch(replica, offset), 12).unwrap().wait().await.unwrap();
            let partition = &fetched.responses[0].partitions[0];
            assert_eq!(ErrorCode::from_code(partition.error_code), expected);
            assert!(partition.high_watermark < 1, "{partition:?}");
        }
    });
}

/// Goal: truncation lowers the checkpointed recovery point, so that recovery after a crash checks the unflushed records
/// that replaced the truncated ones.
#[test]
fn truncation_lowers_the_recovery_point() {
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                let flushes = [("log.flush.interval.messages".to_owned(), "1".to_owned())];
                start_with(host, NodeConfig { static_config: flushes.into(), ..config(node) });
            }

            let client = client_of_all(&world, &NODES).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..60).await;

            let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
            let leader = partitions(&client).await[0].leader.0;
            let host = write_to_isolated_leader(&world, &hosts, leader, &partition).await;

            // The recovery point is checkpointed once a minute.
            world.sleep(Duration::from_secs(70)).await;
            let flushed = async || {
                let checkpoint =
                    OffsetCheckpoint::RecoveryPoint.read(&host.boot(), Path::new(DIR)).await.unwrap();
                checkpoint[&partition]
            };
            let before = flushed().await;
            world.heal();
            world.sleep(Duration::from_secs(10)).await;
            assert!(flushed().await < before, "seed {seed}: {before}");
        });
    }
}

/// A leader whose log starts inside a batch no longer knows where earlier epochs ended. Goal: a replica that diverged
/// before that offset rejoins the ISR.
#[test]
fn a_follower_truncated_inside_a_batch_of_the_leader_rejoins_the_isr() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        let leader = partitions(&client).await[0].leader.0;
        let host = &hosts[leader as usize - 1];
        for other in hosts.iter().filter(|other| other.name() != host.name()) {
            world.partition(host, other);
        }
        let record = |value: String| ProducerRecord {
            topic: TOPIC.to_owned(),
            partition: Some(partition.partition),
            value: Some(value.into()),
            ..ProducerRecord::default()
        };
        let alone = client_of(&world, &[leader]);
        let producer =
            Producer::new(alone, ProducerConfig { acks: Acks::Leader, ..ProducerConfig::default() });
        for number in 0..20 {
            let delivery = producer.send(record(format!("only here {number}"))).await.unwrap();
            delivery.wait().await.unwrap();
        }

        // Wait until another broker is the leader.
        world.sleep(Duration::from_secs(20)).await;
        let others = NODES.into_iter().filter(|node| *node != leader).collect::<Vec<_>>();
        let others = client_of(&world, &others);
        let config = ProducerConfig { linger: Duration::from_secs(1), ..ProducerConfig::default() };
        let producer = Producer::new(others.clone(), config);
        for number in 0..10 {
            producer.send(record(number.to_string())).await.unwrap();
        }
        producer.flush().await;
        for (_, deleted) in others.delete_records(&[(partition.clone(), Some(Offset(5)))].into()).await {
            assert_eq!(deleted.unwrap(), Offset(5));
        }
        world.heal();
        while partitions(&others).await[0].isr.len() < NODES.len() {
            world.sleep(Duration::from_secs(1)).await;
        }
    });
}

/// Regression: a follower that learned of a new leader before the leader did backed off for a second, stalling all
/// writes.
#[test]
fn a_follower_that_fetches_too_early_retries_soon() {
    for seed in 0..10 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            hosts[0].slow_disk(3);
            let began = world.now();
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..60).await;
            let took = world.now().saturating_since(began);
            assert!(took < Duration::from_millis(900), "seed {seed}: {took:?}");
        });
    }
}

/// Regression: followers flushed only newly fetched records, but their earlier records counted as flushed too.
#[test]
fn a_follower_flushes_everything_below_its_fetch_offset() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;

        let name = "flush.messages".to_owned();
        let value = Some("1".to_owned());
        let changes =
            [(ConfigResource::topic(TOPIC), vec![AlterConfig { name, op: AlterConfigOp::Set, value }])];
        client.incremental_alter_configs(&changes.into(), false).await;

        // The recovery point is checkpointed once a minute.
        world.sleep(Duration::from_secs(70)).await;
        let follower = &hosts[partitions(&client).await[0].leader.0 as usize % hosts.len()];
        let flushed = OffsetCheckpoint::RecoveryPoint.read(&follower.boot(), Path::new(DIR)).await.unwrap();
        assert!(
            flushed.get(&TopicPartition::new(TOPIC, PartitionIndex(0))) > Some(&Offset(0)),
            "{flushed:?}"
        );
    });
}
