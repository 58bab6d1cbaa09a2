//! Brokers whose disks fill up, and their recovery.

mod markers;

use client::{AlterConfig, AlterConfigOp, ConfigResource, Lane};
use env::{File, OpenMode};
use model::{ProducerEpoch, ProducerId};
use records::BatchBuilder;
use wire::ProduceRequest;
use wire::produce_request::{PartitionProduceData, TopicProduceData};

use super::*;

/// The size of each disk. A quarter of it is the reserve.
const CAPACITY_BYTES: u64 = 8 << 20;
const HOG: &str = "hog";
/// How soon a full broker has handed over, and how soon space is freed.
const REACTION_LIMIT: Duration = Duration::from_secs(10);
const REQUEST_LIMIT: Duration = Duration::from_secs(30);

/// Three nodes with small disks, and a topic with three replicas.
struct Scene {
    world: World,
    hosts: [Host; 3],
    client: Client<SimEnv>,
}

#[allow(clippy::print_stdout, reason = "a failed test shows its last seed")]
fn run(seed_count: u64, test: impl AsyncFn(&Scene)) {
    for seed in 0..seed_count {
        println!("seed {seed}");
        let (world, hosts) = new_world(seed, 280);
        hosts.iter().for_each(|host| host.set_disk_capacity(CAPACITY_BYTES));
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..60).await;
            test(&Scene { world: world.clone(), hosts, client }).await;
        });
    }
}

impl Scene {
    async fn within(&self, limit: Duration, what: &str, holds: impl AsyncFn() -> bool) {
        let end = self.world.now() + limit;
        while !holds().await {
            assert!(
                self.world.now() < end,
                "{what}: not within {limit:?}: {:?}",
                partitions(&self.client).await
            );
            self.world.sleep(Duration::from_millis(100)).await;
        }
    }

    async fn create_hog(&self, assignments: &[&[i32]], configs: &[(&str, &str)]) {
        let topic = CreateTopic {
            name: HOG.to_owned(),
            assignments: assignments.iter().map(|ids| ids.iter().copied().map(NodeId).collect()).collect(),
            configs: configs.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect(),
            ..CreateTopic::default()
        };
        self.client.create_topics(&[topic], false).await.remove(0).1.unwrap();
        self.world.sleep(Duration::from_secs(1)).await;
    }

    /// Sends one record to a partition of the hog. `sequence` makes its producer idempotent.
    async fn send(
        &self,
        (node, index): (i32, i32),
        acks: i16,
        sequence: Option<i32>,
        size_bytes: usize,
    ) -> ErrorCode {
        let mut batch = BatchBuilder::new();
        if let Some(sequence) = sequence {
            batch = batch.producer(ProducerId(1 << 40), ProducerEpoch(0), sequence);
        }

        batch.push(self.client.env().wall_clock(), Some(b"key"), Some(&vec![7; size_bytes]), &[]);
        let data = PartitionProduceData { index, records: Some(wire::Records::Bytes(batch.build())) };
        let topic =
            TopicProduceData { name: HOG.to_owned(), partition_data: vec![data], ..Default::default() };
        let request =
            ProduceRequest { acks, timeout_ms: 5000, topic_data: vec![topic], ..Default::default() };
        let connection = self.client.broker(NodeId(node), Lane::Produce).await.unwrap();
        let response = connection.request_at(&request, 9, REQUEST_LIMIT).await.unwrap();
        ErrorCode::from_code(response.responses[0].partition_responses[0].error_code)
    }

    /// Writes as fast as possible to the first `count` partitions of the hog, which nodes 1 to `count` lead, until all
    /// refuse even small batches.
    async fn fill(&self, count: i32) {
        for size_bytes in [200_000, 2000] {
            let mut is_accepted = true;
            while std::mem::take(&mut is_accepted) {
                for index in 0..count {
                    is_accepted |=
                        self.send((index + 1, index), 1, None, size_bytes).await == ErrorCode::None;
                }
                self.world.sleep(Duration::from_millis(20)).await;
            }
        }
    }

    /// Fills the disk of node 1 with a topic that has one replica.
    async fn fill_one(&self) {
        self.create_hog(&[&[1]], &[]).await;
        self.fill(1).await;
        assert_eq!(self.send((1, 0), 1, None, 1).await, ErrorCode::KafkaStorageError);
    }

    async fn fill_all(&self) {
        self.create_hog(&[&[1, 2, 3], &[2, 3, 1], &[3, 1, 2]], &[("min.insync.replicas", "2")]).await;
        self.fill(3).await;
        self.within(REACTION_LIMIT, "all are full", async || self.usable_bytes().await == [0; 3]).await;
    }

    /// Takes the last block of a disk, as another program would.
    fn take_all_space(&self, node: usize) {
        let file = self.hosts[node - 1].boot().disk().open(Path::new("/filling"), OpenMode::Create).unwrap();
        while file.write_at(&mut [std::io::IoSlice::new(&[1; 4096])], file.size_bytes().unwrap()).is_ok() {}
    }

    /// What DescribeLogDirs reports for each node; -1 if it does not respond.
    async fn usable_bytes(&self) -> Vec<i64> {
        let described = self.client.describe_log_dirs(&NODES.map(NodeId)).await.into_iter();
        described.map(|(_, dirs)| dirs.ok().and_then(|dirs| dirs[0].usable_bytes).unwrap_or(-1)).collect()
    }

    async fn has_left(&self, node: i32) -> bool {
        let all = partitions(&self.client).await;
        all.iter().all(|partition| partition.isr.len() == 2 && !partition.isr.contains(&NodeId(node)))
    }

    async fn delete_hog(&self) {
        self.client.delete_topics(&[HOG.to_owned()]).await.remove(0).1.unwrap();
    }

    async fn expect_recovery(&self, limit: Duration) {
        let is_freed = async || self.usable_bytes().await.iter().all(|bytes| *bytes > 2 << 20);
        self.within(limit, "space is freed", is_freed).await;
        self.within(REACTION_LIMIT, "all are in sync", async || is_in_sync(&self.client).await).await;
        write(&self.client, TOPIC, 1000..1060).await;
        read(&self.client, TOPIC, 0..60).await;
    }

    /// The leader and the ISR of every partition.
    async fn leaderships(&self) -> Vec<(NodeId, Vec<NodeId>)> {
        let metadata = self.client.all_topics().await.unwrap();
        let all = metadata.topics.values().flat_map(|topic| &topic.partitions);
        all.map(|partition| (partition.leader, partition.isr.clone())).collect()
    }

    async fn expect_no_changes(&self) {
        let before = self.leaderships().await;
        for _ in 0..100 {
            self.world.sleep(Duration::from_millis(400)).await;
            assert_eq!(self.leaderships().await, before);
        }
    }
}

#[test]
fn a_full_broker_hands_over_until_a_deletion_frees_it() {
    run(3, async |scene| {
        commit(&scene.client, 1).await;
        scene.fill_one().await;
        scene.within(REACTION_LIMIT, "node 1 has left", async || scene.has_left(1).await).await;
        assert!(scene.hosts[0].disk_used_bytes() < CAPACITY_BYTES - (1 << 20), "the reserve is free");

        // The partitions are idle, so node 1 lacks no record.
        scene.world.sleep(Duration::from_secs(2)).await;
        for (_, elected) in scene.client.elect_leaders(ElectionType::Preferred, None).await.unwrap() {
            assert_eq!(elected.unwrap_err().code(), Some(ErrorCode::PreferredLeaderNotAvailable));
        }

        scene.expect_no_changes().await;
        write(&scene.client, TOPIC, 60..120).await;
        commit(&scene.client, 2).await;
        scene.delete_hog().await;
        scene.expect_recovery(REACTION_LIMIT).await;
    });
}

#[test]
fn full_brokers_keep_their_roles_until_retention_frees_them() {
    run(5, async |scene| {
        commit(&scene.client, 1).await;
        scene.fill_all().await;
        scene.world.sleep(Duration::from_secs(40)).await;
        scene.expect_no_changes().await;
        commit(&scene.client, 2).await;
        let name = "retention.ms".to_owned();
        let value = Some("1000".to_owned());
        let changes = vec![AlterConfig { name, op: AlterConfigOp::Set, value }];
        let configs = [(ConfigResource::topic(HOG), changes)].into();
        scene.client.incremental_alter_configs(&configs, false).await.remove(0).1.unwrap();
        scene.expect_recovery(2 * REACTION_LIMIT).await;
    });
}

#[test]
fn full_brokers_restart_and_delete_a_topic() {
    run(3, async |scene| {
        scene.fill_all().await;
        for (host, node) in scene.hosts.iter().zip(NODES) {
            host.kill();
            start(host, node);
        }
        scene.world.sleep(2 * REACTION_LIMIT).await;
        assert_eq!(scene.usable_bytes().await, [0; 3]);
        read(&scene.client, TOPIC, 0..60).await;
        scene.delete_hog().await;
        scene.expect_recovery(REACTION_LIMIT).await;
    });
}

#[test]
fn deleting_all_records_frees_the_active_segment() {
    run(1, async |scene| {
        scene.fill_one().await;
        let all = [(TopicPartition::new(HOG, PartitionIndex(0)), None)].into();
        scene.client.delete_records(&all).await.remove(0).1.unwrap();
        scene.expect_recovery(REACTION_LIMIT).await;
    });
}

#[test]
fn compaction_frees_a_full_disk() {
    run(1, async |scene| {
        scene.create_hog(&[&[1]], &[("cleanup.policy", "compact")]).await;
        scene.fill(1).await;
        scene.expect_recovery(2 * REACTION_LIMIT).await;
    });
}

#[test]
fn a_broker_hands_over_when_another_program_takes_the_last_block() {
    run(3, async |scene| {
        scene.take_all_space(1);
        scene.within(REACTION_LIMIT, "node 1 has left", async || scene.has_left(1).await).await;
        write(&scene.client, TOPIC, 60..120).await;
        scene.hosts[0].boot().disk().remove_file(Path::new("/filling")).await.unwrap();
        scene.expect_recovery(REACTION_LIMIT).await;
    });
}

/// An earlier release left no free block and no preallocated file. The topic is deleted while the node is down.
#[test]
fn a_broker_starts_on_a_disk_without_a_free_block() {
    run(3, async |scene| {
        scene.fill_one().await;
        scene.hosts[0].kill();
        scene.hosts[0].boot().disk().remove_file(&Path::new(DIR).join(".reserve")).await.unwrap();
        scene.take_all_space(1);
        scene.world.sleep(2 * REACTION_LIMIT).await;
        scene.delete_hog().await;
        start(&scene.hosts[0], 1);
        client_of_all(&scene.world, &NODES).await;
        scene.expect_recovery(REACTION_LIMIT).await;
    });
}

/// Regression: these batches got `OUT_OF_ORDER_SEQUENCE_NUMBER`, after which librdkafka duplicates records.
#[test]
fn batches_behind_a_refused_one_get_its_retriable_error() {
    for first in [0, 1] {
        run(1, async |scene| {
            scene.create_hog(&[&[1]], &[]).await;
            let send = async |sequence| scene.send((1, 0), -1, Some(sequence), 100).await;
            for sequence in 0..first {
                assert_eq!(send(sequence).await, ErrorCode::None);
            }

            scene.fill(1).await;
            assert_eq!(send(first).await, ErrorCode::KafkaStorageError);
            assert_eq!(send(first + 1).await, ErrorCode::KafkaStorageError);

            if first > 0 {
                assert_eq!(send(first - 1).await, ErrorCode::None, "a retry of a batch in the log");
            }

            scene.hosts[0].set_disk_capacity(4 * CAPACITY_BYTES);
            scene.within(REACTION_LIMIT, "space returns", async || scene.usable_bytes().await[0] > 0).await;
            scene.world.sleep(Duration::from_secs(2)).await;
            assert_eq!(send(first + 2).await, ErrorCode::KafkaStorageError);

            for sequence in first..first + 3 {
                assert_eq!(send(sequence).await, ErrorCode::None);
            }

            scene.world.sleep(REACTION_LIMIT).await;
            assert_eq!(send(first + 9).await, ErrorCode::OutOfOrderSequenceNumber);
        });
    }
}

/// A record that waits for a full follower times out, and a producer without idempotence then duplicates it.
#[test]
fn a_leader_refuses_records_that_its_full_follower_cannot_take() {
    run(1, async |scene| {
        scene.create_hog(&[&[1], &[2]].map(|ids| &ids[..]), &[("min.insync.replicas", "2")]).await;
        reassign(&scene.world, &scene.client, &TopicPartition::new(HOG, PartitionIndex(1)), &[2, 1]).await;
        scene.fill(1).await;
        scene.world.sleep(Duration::from_secs(2)).await;
        assert_eq!(scene.send((2, 1), -1, None, 100).await, ErrorCode::NotEnoughReplicas);
    });
}

/// Regression: a volume was called full when little more than half of it held records.
#[test]
fn space_that_the_file_system_preallocates_does_not_count_as_used() {
    for (partition_count, segment_bytes) in [(3, "1073741824"), (24, "1073741824"), (3, "1200000")] {
        run(1, async |scene| {
            let host = &scene.hosts[0];
            host.set_disk_capacity(3 * CAPACITY_BYTES);
            host.preallocate_speculatively();
            let assignments = vec![&[1][..]; partition_count as usize];
            scene.create_hog(&assignments, &[("segment.bytes", segment_bytes)]).await;
            // Of 24 MiB, 6 are the reserve and 1.5 are set aside against other programs.
            for number in 0..140 {
                let error = scene.send((1, number % partition_count), 1, None, 100_000).await;
                assert_eq!(error, ErrorCode::None, "batch {number} to {partition_count} partitions");
                scene.world.sleep(Duration::from_millis(20)).await;
            }
        });
    }
}
