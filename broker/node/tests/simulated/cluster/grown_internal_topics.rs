//! Internal topics to which the controller of Apache Kafka, or of an earlier release, has added partitions.

use std::io::IoSlice;

use env::{File, OpenMode};
use records::{BatchBuilder, Batches};
use wire::MetadataRecord;

use super::transactional_writes::{ID, Writer, summary};
use super::*;

const COUNT_BEFORE: i32 = 50;
const COUNT_AFTER: i32 = 53;

/// Restarts all nodes with more partitions of both internal topics in their metadata logs.
async fn grow(world: &World, hosts: &[Host; 3], client: &Client<SimEnv>) {
    let metadata = client.all_topics().await.unwrap();
    let path = Path::new(DIR).join("__cluster_metadata-0");
    hosts.iter().for_each(Host::kill);

    // The longest log wins the election, and the others copy it.
    let mut ends = Vec::new();
    for host in hosts {
        let env = host.boot();
        let entries = env.disk().list(&path).await.unwrap();
        let active = path.join(&entries.iter().rfind(|entry| entry.name.ends_with(".log")).unwrap().name);
        let bytes = env.disk().read(&active).await.unwrap();
        let last = Batches::new(&bytes).last().map(|batch| batch.unwrap().header);
        ends.push((last, env.disk().open(&active, OpenMode::Write).unwrap()));
    }

    let end_of =
        |last: &Option<records::BatchHeader>| last.map(|last| (last.leader_epoch, last.next_offset()));
    let (epoch, end) = ends.iter().filter_map(|(last, _)| end_of(last)).max().unwrap();
    let mut batch = BatchBuilder::new().base_offset(end).leader_epoch(epoch);
    for topic in ["__consumer_offsets", "__transaction_state"] {
        for partition_id in COUNT_BEFORE..COUNT_AFTER {
            let record = wire::PartitionRecord {
                topic_id: metadata.topics[topic].id,
                partition_id,
                replicas: NODES.to_vec(),
                isr: NODES.to_vec(),
                leader: partition_id % 3 + 1,
                leader_epoch: 0,
                partition_epoch: 0,
                directories: NODES.map(|node| Uuid([node as u8; 16])).to_vec(),
                ..Default::default()
            };
            let value = MetadataRecord::from(record).encode(2).unwrap();
            batch.push(client.env().wall_clock(), None, Some(&value), &[]);
        }
    }

    let batch = batch.build();
    for (_, file) in ends.iter().filter(|(last, _)| end_of(last) == Some((epoch, end))) {
        file.write_at(&mut [IoSlice::new(&batch)], file.size_bytes().unwrap()).unwrap();
    }
    for (host, node) in hosts.iter().zip(NODES) {
        host.kill();
        start(host, node);
    }

    world.sleep(Duration::from_secs(15)).await;
    let metadata = client.all_topics().await.unwrap();
    assert_eq!(metadata.topics["__consumer_offsets"].partitions.len(), COUNT_AFTER as usize);
}

async fn offsets_of(client: &Client<SimEnv>, group: &str) -> Vec<i64> {
    client.fetch_offsets(group, None).await.unwrap().values().map(|commit| commit.offset.0).collect()
}

#[test]
fn open_transactions_time_out_and_groups_keep_their_offsets() {
    for key in [ID, "group"] {
        assert_ne!(model::group_partition(key, COUNT_BEFORE), model::group_partition(key, COUNT_AFTER));
    }
    for seed in 0..3 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            let mut writer = Writer::start(&world, &hosts, &[]).await;
            let client = writer.client.clone();
            let partition = |index| TopicPartition::new(TOPIC, PartitionIndex(index));
            let both = [0, 1].map(|index| (partition(index), OffsetCommit::from(Offset(5)))).into();
            for group in ["group", "idle"] {
                client.commit_offsets(group, &both).await.into_iter().for_each(|(_, done)| done.unwrap());
            }
            writer.init(60_000).await;
            assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
            assert_eq!(writer.commit_offset(5, 6).await, ErrorCode::None);
            grow(&world, &hosts, &client).await;
            assert_eq!(offsets_of(&client, "idle").await, [5, 5]);

            // The offsets of the other group wait for the transaction, and do not replace a newer one.
            commit(&client, 9).await;
            world.sleep(Duration::from_secs(100)).await;
            assert_eq!(summary(&writer.read().await), (2, 2, vec![0]));
            assert_eq!(offsets_of(&client, "group").await, [9, 5]);

            // They are moved only once.
            client.delete_groups(&["idle".to_owned()]).await.remove(0).1.unwrap();
            for (host, node) in hosts.iter().zip(NODES) {
                host.kill();
                start(host, node);
            }
            world.sleep(Duration::from_secs(30)).await;
            assert_eq!(offsets_of(&client, "idle").await, [0; 0]);
        });
    }
}
