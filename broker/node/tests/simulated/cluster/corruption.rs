//! Records that are corrupted on disk.

use std::io::IoSlice;

use env::{Disk, Env, File, OpenMode};
use records::BATCH_HEADER_SIZE_BYTES;

use super::*;

fn is_segment(dir: &str, file: &str) -> bool {
    dir.starts_with(TOPIC) && file.ends_with(".log")
}

/// Shuts all nodes down cleanly, corrupts records on the first one's disk, and restarts them.
async fn corruption(world: &World, hosts: &[Host; 3], nodes: &Nodes) {
    let running = std::mem::take(&mut *nodes.lock().unwrap());
    for node in running {
        assert!(node.stop().await);
    }
    hosts.iter().for_each(Host::kill);
    hosts[0].corruption(is_segment);
    assert!(hosts[0].is_corrupt(is_segment));
    for (host, node) in hosts.iter().zip(NODES) {
        start_into(host, node, nodes);
    }
    client_of_all(world, &NODES).await;
}

/// Goal: clients can read every record that is intact on some replica.
#[test]
fn corrupt_records_are_repaired_from_another_replica() {
    for seed in 0..10 {
        let (world, hosts) = new_world(seed, 900);
        world.block_on(async {
            let (nodes, client) = start_all_into(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..300).await;
            corruption(&world, &hosts, &nodes).await;
            read(&client, TOPIC, 0..300).await;
            write(&client, TOPIC, 300..360).await;
            // The scrub finds the corruption that no client has read.
            while hosts[0].is_corrupt(is_segment) || !is_in_sync(&client).await {
                world.sleep(Duration::from_secs(1)).await;
            }
            read(&client, TOPIC, 0..360).await;
        });
    }
}

/// Goal: corruption that is found while no other replica is online is repaired soon after one returns.
#[test]
fn corrupt_records_are_repaired_once_another_replica_is_back() {
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            let topic = CreateTopic {
                name: TOPIC.to_owned(),
                partition_count: Some(PARTITION_COUNT),
                replication_factor: Some(2),
                configs: [("flush.messages".to_owned(), "1".to_owned())].into(),
                ..CreateTopic::default()
            };
            for (_, created) in client.create_topics(&[topic], false).await {
                created.unwrap();
            }

            write(&client, TOPIC, 0..300).await;
            // Beyond the recovery point, corruption would be treated as a write that the crash tore.
            world.sleep(config(1).recovery_point_checkpoint_interval * 2).await;
            hosts[2].kill();

            let alone = |metadata: &client::Metadata| {
                metadata.topics[TOPIC].partitions.iter().position(|partition| partition.isr == [NodeId(1)])
            };
            let index = loop {
                match client.all_topics().await.ok().and_then(|metadata| alone(&metadata)) {
                    Some(index) => break index,
                    None => world.sleep(Duration::from_millis(100)).await,
                }
            };
            hosts[0].kill();

            let path = Path::new(DIR).join(format!("{TOPIC}-{index}/00000000000000000000.log"));
            let file = hosts[0].boot().disk().open(&path, OpenMode::Create).unwrap();
            file.write_at(&mut [IoSlice::new(b"other")], BATCH_HEADER_SIZE_BYTES as u64).unwrap();
            start(&hosts[0], 1);

            let early =
                env::timeout(client.env(), Duration::from_secs(10), read(&client, TOPIC, 0..300)).await;
            assert!(early.is_none(), "seed {seed}: the consumer received corrupt records");

            start(&hosts[2], 3);
            let late =
                env::timeout(client.env(), Duration::from_secs(30), read(&client, TOPIC, 0..300)).await;
            assert!(late.is_some(), "seed {seed}: the records were not repaired");
        });
    }
}

/// Goal: without another replica, corrupt records are never returned, and the partition is usable once they are deleted.
#[test]
fn corrupt_records_without_another_replica_are_withheld_until_deleted() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let (nodes, client) = start_all_into(&world, &hosts).await;
        create(&client, TOPIC, 1).await;
        write(&client, TOPIC, 0..60).await;
        corruption(&world, &hosts, &nodes).await;
        let all = env::timeout(client.env(), Duration::from_secs(30), read(&client, TOPIC, 0..60)).await;
        assert!(all.is_none(), "the consumer received corrupt records");

        let partitions = (0..PARTITION_COUNT).map(|index| TopicPartition::new(TOPIC, PartitionIndex(index)));
        for (_, deleted) in
            client.delete_records(&partitions.map(|partition| (partition, None)).collect()).await
        {
            deleted.unwrap();
        }
        write(&client, TOPIC, 60..120).await;
        read(&client, TOPIC, 60..120).await;
    });
}
