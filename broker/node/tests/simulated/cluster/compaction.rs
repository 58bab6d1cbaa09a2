//! Replicas of a compacted partition that lack some of its records while the others clean their logs.

use super::*;

/// Long enough for the cleaner's next pass.
const CLEANER_INTERVAL: Duration = Duration::from_secs(20);

fn partition() -> TopicPartition {
    TopicPartition::new(TOPIC, PartitionIndex(0))
}

/// Appends a record for `key`, which rolls the segment, and waits for the cleaner.
async fn write_and_clean(world: &World, client: &Client<SimEnv>, key: &str) {
    write_key(&Producer::new(client.clone(), ProducerConfig::default()), key).await;
    world.sleep(CLEANER_INTERVAL).await;
}

/// The keys of a node's records, with whether each has a value.
async fn keys_on(client: &Client<SimEnv>, node: i32) -> Vec<(String, bool)> {
    let connection = client.broker(NodeId(node), client::Lane::Shared).await.unwrap();
    let mut keys = Vec::new();
    let mut offset = 0;
    loop {
        let request = wire::FetchRequest { max_wait_ms: 0, ..crate::fetch(offset) };
        let mut response = connection.request_at(&request, 12, Duration::from_secs(20)).await.unwrap();
        let data = response.responses.remove(0).partitions.remove(0);
        assert_eq!(data.error_code, 0);

        let bytes = data.records.and_then(|records| records.as_bytes().cloned()).unwrap_or_default();
        if bytes.is_empty() {
            return keys;
        }

        for batch in records::Batches::new(&bytes).map(Result::unwrap) {
            offset = batch.header.next_offset().0;
            let records = records::RecordIter::new(&bytes.slice_ref(batch.bytes), 1 << 20).unwrap();
            keys.extend(records.map(Result::unwrap).map(|record| {
                if batch.header.attributes.is_control() {
                    ("marker".to_owned(), true)
                } else {
                    (
                        String::from_utf8(record.key.unwrap_or_default().into()).unwrap(),
                        record.value.is_some(),
                    )
                }
            }));
        }
    }
}

async fn delete_key(client: &Client<SimEnv>, key: &str) {
    let record =
        ProducerRecord { topic: TOPIC.to_owned(), key: Some(key.to_owned().into()), ..Default::default() };
    Producer::new(client.clone(), ProducerConfig::default())
        .send(record)
        .await
        .unwrap()
        .wait()
        .await
        .unwrap();
}

async fn create_compacted(client: &Client<SimEnv>, replicas: &[i32]) {
    let configs = [
        ("cleanup.policy", "compact"),
        ("segment.ms", "100"),
        ("min.cleanable.dirty.ratio", "0"),
        ("delete.retention.ms", "1000"),
    ];
    let topic = CreateTopic {
        name: TOPIC.to_owned(),
        assignments: vec![replicas.iter().copied().map(NodeId).collect()],
        configs: configs.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
        ..CreateTopic::default()
    };
    client.create_topics(&[topic], false).await.remove(0).1.unwrap();
}

fn has(keys: &[(String, bool)], key: &str) -> usize {
    keys.iter().filter(|(found, _)| found == key).count()
}

#[test]
fn a_tombstone_outlives_its_retention_until_an_offline_replica_has_it() {
    let (world, hosts) = new_world(1, 900);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_compacted(&client, &[1, 2, 3]).await;
        write_and_clean(&world, &client, "deleted").await;
        hosts[2].kill();
        delete_key(&client, "deleted").await;
        for _ in 0..4 {
            write_and_clean(&world, &client, "other").await;
        }

        // The follower keeps it too, because it may lead when the replica returns.
        for node in [1, 2] {
            let keys = keys_on(&client, node).await;
            assert_eq!((&keys[0], has(&keys, "other")), (&("deleted".to_owned(), false), 2), "{keys:?}");
        }

        start(&hosts[2], 3);
        for _ in 0..4 {
            write_and_clean(&world, &client, "other").await;
        }
        for node in NODES {
            assert_eq!(has(&keys_on(&client, node).await, "deleted"), 0, "node {node}");
        }
    });
}

#[test]
fn a_replica_that_is_added_again_does_not_keep_a_deleted_key() {
    let (world, hosts) = new_world(1, 900);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_compacted(&client, &[1, 3]).await;
        write_and_clean(&world, &client, "deleted").await;
        hosts[2].kill();
        reassign(&world, &client, &partition(), &[1, 2]).await;
        delete_key(&client, "deleted").await;
        for _ in 0..4 {
            write_and_clean(&world, &client, "other").await;
        }

        assert_eq!(has(&keys_on(&client, 1).await, "deleted"), 0);
        let targets = [(partition(), Some(NODES.map(NodeId).to_vec()))].into();
        client
            .alter_partition_reassignments(&targets, true)
            .await
            .into_iter()
            .for_each(|(_, started)| started.unwrap());
        start(&hosts[2], 3);
        write_and_clean(&world, &client, "other").await;
        let keys = keys_on(&client, 3).await;
        assert!(has(&keys, "deleted") == 0 && has(&keys, "other") > 0, "{keys:?}");
    });
}
