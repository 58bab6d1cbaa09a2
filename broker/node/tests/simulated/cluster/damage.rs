//! Records that a disk does not give back as they were written.

use std::io::IoSlice;

use env::{Disk, Env, File, OpenMode};
use records::BATCH_HEADER_SIZE_BYTES;

use super::*;

fn are_records(dir: &str, file: &str) -> bool {
    dir.starts_with(TOPIC) && file.ends_with(".log")
}

/// Stops all nodes in order, damages records on the first one's disk, and starts them again.
async fn damage(world: &World, hosts: &[Host; 3], nodes: &Nodes) {
    let running = std::mem::take(&mut *nodes.lock().unwrap());
    for node in running {
        assert!(node.stop().await);
    }
    hosts.iter().for_each(Host::kill);
    hosts[0].damage(are_records);
    assert!(hosts[0].is_damaged(are_records));
    for (host, node) in hosts.iter().zip(NODES) {
        start_into(host, node, nodes);
    }
    client_of_all(world, &NODES).await;
}

/// Goal: nobody is without records that another replica has.
#[test]
fn damaged_records_come_from_another_replica() {
    for seed in 0..10 {
        let (world, hosts) = new_world(seed, 900);
        world.block_on(async {
            let (nodes, client) = start_all_into(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..300).await;
            damage(&world, &hosts, &nodes).await;
            read(&client, TOPIC, 0..300).await;
            write(&client, TOPIC, 300..360).await;
            // What no client has come upon is found by and by.
            while hosts[0].is_damaged(are_records) || !is_in_sync(&client).await {
                world.sleep(Duration::from_secs(1)).await;
            }
            read(&client, TOPIC, 0..360).await;
        });
    }
}

/// Goal: damage that is found while no other replica is there is mended soon after one is.
#[test]
fn damaged_records_are_mended_once_another_replica_is_back() {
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
            // What is not known to be on disk would be taken for the end of a write that the crash has cut short.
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
            assert!(early.is_none(), "seed {seed}: somebody got damaged records");
            start(&hosts[2], 3);
            let late =
                env::timeout(client.env(), Duration::from_secs(30), read(&client, TOPIC, 0..300)).await;
            assert!(late.is_some(), "seed {seed}: nobody has mended them");
        });
    }
}

/// Goal: who has no other replica does not get what is damaged, and can go on behind it.
#[test]
fn what_nobody_else_has_is_refused_until_it_is_deleted() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let (nodes, client) = start_all_into(&world, &hosts).await;
        create(&client, TOPIC, 1).await;
        write(&client, TOPIC, 0..60).await;
        damage(&world, &hosts, &nodes).await;
        let all = env::timeout(client.env(), Duration::from_secs(30), read(&client, TOPIC, 0..60)).await;
        assert!(all.is_none(), "somebody got damaged records");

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
