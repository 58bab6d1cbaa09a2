//! Read errors and flipped bits in one partition: the node keeps running, and no acknowledged record is lost silently.

use std::path::PathBuf;

use super::*;

const LENGTH_LOW_BYTE: u64 = 11;
const CRC_BYTE: u64 = 18;
const RECORD_BYTE: u64 = 65;
/// Bytes of the base offset, length, leader epoch, magic byte, CRC and records.
const BYTES: [u64; 6] = [7, LENGTH_LOW_BYTE, 15, 16, CRC_BYTE, RECORD_BYTE];

fn partition() -> TopicPartition {
    TopicPartition::new(TOPIC, PartitionIndex(0))
}

fn segment() -> PathBuf {
    Path::new(DIR).join(format!("{TOPIC}-0/00000000000000000000.log"))
}

/// The position of a batch in a segment.
fn position_of(host: &Host, path: &Path, batch: usize) -> u64 {
    records::Batches::new(&host.file_contents(path).unwrap()).nth(batch).unwrap().unwrap().position as u64
}

/// Creates a topic with one partition, whose records are flushed before they are acknowledged.
async fn create_on(client: &Client<SimEnv>, replicas: &[i32]) {
    let topic = CreateTopic {
        name: TOPIC.to_owned(),
        assignments: vec![replicas.iter().copied().map(NodeId).collect()],
        configs: [("flush.messages".to_owned(), "1".to_owned())].into(),
        ..CreateTopic::default()
    };
    client.create_topics(&[topic], false).await.remove(0).1.unwrap();
}

/// Writes each number as a batch of its own.
async fn write_batches(client: &Client<SimEnv>, numbers: Range<u32>) {
    for number in numbers {
        write(client, TOPIC, number..number + 1).await;
    }
}

/// Checks that the partition starts with exactly these numbers, each at the offset of its value.
async fn expect(client: &Client<SimEnv>, numbers: impl IntoIterator<Item = u32>) {
    let start = [(partition(), StartAt::Spec(OffsetSpec::Earliest))];
    let mut consumer = Consumer::for_partitions(client.clone(), ConsumerConfig::default(), start);
    let expected: Vec<_> =
        numbers.into_iter().map(|number| (i64::from(number), number.to_string())).collect();
    let mut found = Vec::new();
    while found.len() < expected.len() {
        for fetched in consumer.poll(Duration::from_secs(1)).await.unwrap().partitions {
            for record in fetched.records().map(Result::unwrap) {
                found.push((record.offset.0, String::from_utf8(record.value.unwrap().to_vec()).unwrap()));
            }
        }
    }
    assert_eq!(found, expected);
}

async fn until(world: &World, is_done: impl Fn() -> bool) {
    while !is_done() {
        world.sleep(Duration::from_millis(500)).await;
    }
}

/// Starts node 1 as a cluster of its own.
async fn start_alone(world: &World, host: &Host) -> Client<SimEnv> {
    format_with(host, 1, &[1]).await;
    start(host, 1);
    client_of_all(world, &[1]).await
}

#[test]
fn an_unreadable_segment_is_repaired_without_a_restart() {
    for (seed, is_fetched) in [(0, true), (1, false)] {
        let (world, hosts) = new_world(seed, 900);
        world.block_on(async {
            let scrubbing =
                |node| NodeConfig { retention_check_interval: Duration::from_secs(5), ..config(node) };
            let nodes = Nodes::default();
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                match node {
                    1 => start_with_into(host, scrubbing(node), &nodes),
                    _ => start(host, node),
                }
            }

            let client = client_of_all(&world, &NODES).await;
            create_on(&client, &NODES).await;
            write_batches(&client, 0..10).await;

            if !is_fetched {
                // The scrub reads what an earlier process wrote.
                let node = nodes.lock().unwrap().remove(0);
                assert!(node.stop().await);
                hosts[0].kill();
                start_with_into(&hosts[0], scrubbing(1), &nodes);
            }

            hosts[0].make_unreadable(&segment(), 0..u64::MAX);
            if is_fetched {
                expect(&client, 0..10).await;
            }

            let repaired =
                || nodes.lock().unwrap().iter().any(|node| node.metrics().repaired_segments.get() == 1);
            until(&world, repaired).await;
            write_batches(&client, 10..12).await;
            expect(&client, 0..12).await;

            for node in nodes.lock().unwrap().iter() {
                assert_eq!(
                    (node.metrics().offline_log_dirs.get(), node.metrics().corrupt_segments.get()),
                    (0, 0)
                );
            }
        });
    }
}

#[test]
fn a_lost_segment_of_a_leader_or_a_follower_is_repaired_and_deleted_nowhere() {
    for (replicas, is_running) in
        [([1, 2, 3], false), ([1, 2, 3], true), ([2, 3, 1], false), ([2, 3, 1], true)]
    {
        let (world, hosts) = new_world(1, 900);
        world.block_on(async {
            let checking = || NodeConfig { retention_check_interval: Duration::from_secs(5), ..config(1) };
            let nodes = Nodes::default();
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                match node {
                    1 => start_with_into(host, checking(), &nodes),
                    _ => start(host, node),
                }
            }
            let client = client_of_all(&world, &NODES).await;
            let topic = CreateTopic {
                name: TOPIC.to_owned(),
                assignments: vec![replicas.map(NodeId).to_vec()],
                configs: [("internal.segment.bytes".to_owned(), "1024".to_owned())].into(),
                ..CreateTopic::default()
            };
            client.create_topics(&[topic], false).await.remove(0).1.unwrap();
            write_batches(&client, 0..40).await;
            let whole = hosts[0].file_contents(&segment());

            if is_running {
                hosts[0].lose_file(&segment());
            } else {
                let node = nodes.lock().unwrap().remove(0);
                assert!(node.stop().await);
                hosts[0].kill();
                hosts[0].lose_file(&segment());
                start_with_into(&hosts[0], checking(), &nodes);
            }
            let is_repaired = |node: &Node<SimEnv>| {
                node.metrics().repaired_segments.get() == 1 && node.metrics().corrupt_segments.get() == 0
            };
            until(&world, || nodes.lock().unwrap().iter().any(is_repaired)).await;

            assert!(hosts.iter().all(|host| host.file_contents(&segment()) == whole));
            reassign(&world, &client, &partition(), &[1]).await;
            expect(&client, 0..40).await;
        });
    }
}

#[test]
fn a_replica_that_recovery_cannot_read_is_replicated_anew() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_on(&client, &NODES).await;
        write_batches(&client, 0..10).await;
        hosts[0].kill();
        hosts[0].make_unreadable(&segment(), 0..u64::MAX);
        start(&hosts[0], 1);
        write_batches(&client, 10..12).await;
        until(&world, || hosts[0].file_contents(&segment()) == hosts[1].file_contents(&segment())).await;
        reassign(&world, &client, &partition(), &[1]).await;
        expect(&client, 0..12).await;
    });
}

/// The broker with the corrupt log is the last in-sync replica, so the others would follow it in a truncation.
#[test]
fn a_corrupt_header_of_the_leader_truncates_no_replica() {
    for byte in BYTES {
        let (world, hosts) = new_world(byte, 200);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create_on(&client, &[1, 3]).await;
            write_batches(&client, 0..8).await;
            hosts[2].kill();
            write_batches(&client, 8..10).await;
            hosts[0].kill();

            let whole = hosts[0].file_contents(&segment());
            hosts[0].flip_bits(&segment(), position_of(&hosts[0], &segment(), 1) + byte, 0x20);
            start(&hosts[0], 1);
            start(&hosts[2], 3);
            write_batches(&client, 10..12).await;
            expect(&client, 0..12).await;
            assert!(hosts[0].file_contents(&segment()).unwrap().starts_with(&whole.unwrap()), "byte {byte}");
        });
    }
}

#[test]
fn a_single_replica_rejects_writes_until_the_loss_is_accepted() {
    let (world, [host, ..]) = new_world(1, 200);
    world.block_on(async {
        let client = start_alone(&world, &host).await;
        create_on(&client, &[1]).await;
        write_batches(&client, 0..10).await;
        host.kill();
        host.flip_bits(&segment(), position_of(&host, &segment(), 1) + CRC_BYTE, 1);

        let corrupt = host.file_contents(&segment());
        start(&host, 1);
        client_of_all(&world, &[1]).await;
        create(&client, "other", 1).await;
        write(&client, "other", 0..10).await;

        let accept = async {
            world.sleep(Duration::from_secs(20)).await;
            let latest = [(partition(), OffsetSpec::Latest)].into();
            let end = client.list_offsets(&latest, IsolationLevel::ReadUncommitted).await.remove(0).1;
            assert_eq!(end.unwrap().offset, Some(Offset(10)));
            assert_eq!(host.file_contents(&segment()), corrupt);
            let name = "unclean.leader.election.enable".to_owned();
            let value = Some("true".to_owned());
            let change = vec![client::AlterConfig { name, op: client::AlterConfigOp::Set, value }];
            let configs = [(client::ConfigResource::topic(TOPIC), change)].into();
            client.incremental_alter_configs(&configs, false).await.remove(0).1.unwrap();
        };
        futures::join!(write_batches(&client, 10..11), accept);
        expect(&client, (0..11).filter(|number| *number != 1)).await;
        assert!(host.file_contents(&segment().with_file_name("00000000000000000001.damaged")).is_some());
    });
}

#[test]
fn a_single_unreadable_replica_is_offline_until_the_file_is_moved() {
    let (world, [host, ..]) = new_world(1, 200);
    world.block_on(async {
        let client = start_alone(&world, &host).await;
        create_on(&client, &[1]).await;
        write_batches(&client, 0..10).await;
        host.kill();
        host.make_unreadable(&segment(), 0..u64::MAX);

        let whole = host.file_contents(&segment()).unwrap();
        start(&host, 1);
        client_of_all(&world, &[1]).await;
        create(&client, "other", 1).await;
        write(&client, "other", 0..10).await;
        world.sleep(Duration::from_secs(30)).await;
        assert_eq!(host.file_contents(&segment()).unwrap(), whole);

        host.kill();
        host.boot().disk().rename(&segment(), Path::new("/unreadable.log")).await.unwrap();
        start(&host, 1);
        write_batches(&client, 0..2).await;
        expect(&client, 0..2).await;
    });
}

/// The leader wrote the batch itself, and the stopped follower is the first to read it again.
#[test]
fn a_follower_gets_past_a_byte_that_changed_on_the_running_leader() {
    for byte in BYTES {
        let (world, hosts) = new_world(byte, 200);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create_on(&client, &NODES).await;
            write_batches(&client, 0..3).await;
            hosts[2].kill();
            write_batches(&client, 3..10).await;
            let whole = hosts[0].file_contents(&segment());
            hosts[0].flip_bits(&segment(), position_of(&hosts[0], &segment(), 5) + byte, 0x20);
            start(&hosts[2], 3);
            until(&world, || hosts.iter().all(|host| host.file_contents(&segment()) == whole)).await;
        });
    }
}

#[test]
fn a_new_consumer_does_not_get_a_byte_that_changed_on_the_running_leader() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_on(&client, &NODES).await;
        write_batches(&client, 0..10).await;
        hosts[0].flip_bits(&segment(), position_of(&hosts[0], &segment(), 5) + RECORD_BYTE, 0x20);
        expect(&client, 0..10).await;
    });
}

fn metadata_file(name: &str) -> PathBuf {
    storage::metadata_partition_dir(Path::new(DIR)).join(name)
}

#[test]
fn a_corrupt_header_in_the_metadata_log_is_restored() {
    let (world, [host, ..]) = new_world(1, 120);
    world.block_on(async {
        let client = start_alone(&world, &host).await;
        create_on(&client, &[1]).await;
        write_batches(&client, 0..3).await;
        host.kill();
        let path = metadata_file("00000000000000000000.log");
        host.flip_bits(&path, position_of(&host, &path, 1) + LENGTH_LOW_BYTE, 1);
        start(&host, 1);
        write_batches(&client, 3..5).await;
        expect(&client, 0..5).await;
    });
}

#[test]
fn corrupt_metadata_records_prevent_the_start_until_the_truncation_is_allowed() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_on(&client, &NODES).await;
        write_batches(&client, 0..3).await;
        hosts[0].kill();

        let path = metadata_file("00000000000000000000.log");
        hosts[0].flip_bits(&path, position_of(&hosts[0], &path, 2) + RECORD_BYTE, 1);
        let env = hosts[0].boot();
        let error = Node::start(env.clone(), config(1)).await.err().unwrap().to_string();
        assert!(error.contains("is corrupt") && error.contains("delete the file flushed-offset"), "{error}");

        env.disk().remove_file(&metadata_file("flushed-offset")).await.unwrap();
        start(&hosts[0], 1);
        write_batches(&client, 3..5).await;
        reassign(&world, &client, &partition(), &[1]).await;
        expect(&client, 0..5).await;
    });
}
