//! A cluster of three combined broker and controller nodes on simulated hosts.

mod addresses;
mod bootstrap;
mod clock_steps;
mod compaction;
mod controller;
mod coordinator_batches;
mod coordinator_errors;
mod corruption;
mod crashes;
mod current_leader;
mod disks;
mod flushes;
mod full_disks;
mod grown_internal_topics;
mod idle_partitions;
mod liveness;
pub(crate) mod log_lines;
mod metadata_log;
mod mirror;
mod missing_node;
mod nearest_replica;
mod network_faults;
mod offsets;
mod one_follower;
mod own_settings;
mod power_loss;
mod producer_ids;
mod quorum;
mod repair;
mod replicas;
mod slow_neighbours;
mod throttle;
mod topic_policies;
mod transaction_coordinator;
mod transactional_writes;
mod transport;
mod zones;

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use client::{
    Client, ClientConfig, Consumer, ConsumerConfig, CreateTopic, ElectionType, Fetcher, FetcherConfig,
    IsolationLevel, OffsetCommit, OffsetSpec, Producer, ProducerConfig, ProducerRecord, StartAt,
};
use env::{Disk, Env};
use model::{ErrorCode, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use ottla_node::{ListenerConfig, ListenerRole, Node, NodeConfig, QuorumRole, SecurityProtocol};
use sim::{Host, SimEnv, World};
use storage::{ControllerEndpoint, Format, InitialController, InitialControllers};
use wire::ElectLeadersRequest;

use super::{DIR, TOPIC};

const NODES: [i32; 3] = [1, 2, 3];
const PARTITION_COUNT: i32 = 6;

fn name(node: i32) -> String {
    format!("node-{node}")
}

fn config(node: i32) -> NodeConfig {
    let listener = |listener: &str, role, port| ListenerConfig {
        name: listener.to_owned(),
        role,
        security_protocol: SecurityProtocol::Plaintext,
        host: String::new(),
        port,
        advertised_host: name(node),
        advertised_port: port,
    };
    NodeConfig {
        listeners: vec![
            listener("PLAINTEXT", ListenerRole::Broker, 9092),
            listener("CONTROLLER", ListenerRole::Controller, 9093),
        ],
        offsets_topic_replication_factor: 3,
        ..NodeConfig::new(NodeId(node), DIR.into())
    }
}

async fn format(host: &Host, node: i32) {
    format_with(host, node, &NODES).await;
}

/// Formats a node for a quorum of these voters. With no voters, it is formatted to join an existing quorum.
async fn format_with(host: &Host, node: i32, voters: &[i32]) {
    format_at(&[DIR], host, node, voters).await;
}

async fn format_at(dirs: &[&str], host: &Host, node: i32, voters: &[i32]) {
    let controller = |node: i32| InitialController {
        node_id: NodeId(node),
        directory_id: Uuid([node as u8; 16]),
        endpoint: ControllerEndpoint { listener: "CONTROLLER".to_owned(), host: name(node), port: 9093 },
    };
    let format = Format {
        cluster_id: "MkU3OEVBNTcwNTJENDM2Qg".to_owned(),
        node_id: NodeId(node),
        log_dirs: dirs.iter().map(Into::into).collect(),
        metadata_log_dir: Path::new(dirs[0]).to_owned(),
        feature_levels: [("eligible.leader.replicas.version", 1), ("metadata.version", 30)]
            .map(|(name, level)| (name.to_owned(), level))
            .into(),
        controllers: match voters {
            [] => InitialControllers::External,
            _ => InitialControllers::Listed(voters.iter().copied().map(controller).collect()),
        },
        ignore_formatted: false,
    };
    format.run(&host.boot()).await.unwrap();
}

fn start(host: &Host, node: i32) {
    start_with(host, config(node));
}

fn start_with(host: &Host, config: NodeConfig) {
    host.start(move |env| async move {
        let node = Node::start(env, config).await.unwrap();
        panic!("{}", node.failed().await);
    });
}

type Nodes = Arc<Mutex<Vec<Node<SimEnv>>>>;

/// Starts a node, and adds it to `nodes` once it is up.
fn start_into(host: &Host, node: i32, nodes: &Nodes) {
    start_with_into(host, config(node), nodes);
}

fn start_with_into(host: &Host, config: NodeConfig, nodes: &Nodes) {
    let nodes = Arc::clone(nodes);
    host.start(move |env| async move {
        let node = Node::start(env, config).await.unwrap();
        nodes.lock().unwrap().push(node);
        std::future::pending::<()>().await;
    });
}

fn client_of(world: &World, brokers: &[i32]) -> Client<SimEnv> {
    let env = world.host("client").boot();
    let bootstrap = brokers.iter().map(|node| format!("{}:9092", name(*node))).collect();
    Client::new(env, ClientConfig { bootstrap, ..ClientConfig::default() }).unwrap()
}

/// A world with three hosts and a limit on simulated time.
fn new_world(seed: u64, limit_seconds: u64) -> (World, [Host; 3]) {
    let world = World::new(seed);
    world.limit_time(Duration::from_secs(limit_seconds));
    let hosts = NODES.map(|node| world.host(&name(node)));
    (world, hosts)
}

/// Formats and starts all nodes, and waits until all brokers are registered.
async fn start_all(world: &World, hosts: &[Host; 3]) -> Client<SimEnv> {
    start_all_with(world, hosts, config).await
}

/// Like [`start_all`], with a function that returns the configuration of each node.
async fn start_all_with(world: &World, hosts: &[Host; 3], config: fn(i32) -> NodeConfig) -> Client<SimEnv> {
    for (host, node) in hosts.iter().zip(NODES) {
        format(host, node).await;
        start_with(host, config(node));
    }
    client_of_all(world, &NODES).await
}

/// Like [`start_all`], but also returns the nodes so that they can be shut down cleanly.
async fn start_all_into(world: &World, hosts: &[Host; 3]) -> (Nodes, Client<SimEnv>) {
    let nodes = Nodes::default();
    for (host, node) in hosts.iter().zip(NODES) {
        format(host, node).await;
        start_into(host, node, &nodes);
    }
    (nodes, client_of_all(world, &NODES).await)
}

/// Returns a client once all of these brokers are in the metadata.
async fn client_of_all(world: &World, brokers: &[i32]) -> Client<SimEnv> {
    let client = client_of(world, brokers);
    while client.refresh().await.map_or(0, |metadata| metadata.brokers.len()) < brokers.len() {
        world.sleep(Duration::from_millis(100)).await;
    }
    client
}

async fn create(client: &Client<SimEnv>, topic: &str, replication_factor: i16) {
    let topic = CreateTopic {
        name: topic.to_owned(),
        partition_count: Some(PARTITION_COUNT),
        replication_factor: Some(replication_factor),
        configs: [("min.insync.replicas".to_owned(), replication_factor.min(2).to_string())].into(),
        ..CreateTopic::default()
    };
    for (_, created) in client.create_topics(&[topic], false).await {
        created.unwrap();
    }
}

/// Writes records with the values `numbers`, and waits until all are acknowledged.
async fn write(client: &Client<SimEnv>, topic: &str, numbers: Range<u32>) {
    let producer = Producer::new(client.clone(), ProducerConfig::default());
    let mut deliveries = Vec::new();
    for number in numbers {
        let record = ProducerRecord {
            topic: topic.to_owned(),
            key: Some(format!("{number}").into()),
            value: Some(format!("{number}").into()),
            ..ProducerRecord::default()
        };
        deliveries.push(producer.send(record).await.unwrap());
    }

    producer.flush().await;
    for delivery in deliveries {
        delivery.wait().await.unwrap();
    }
}

/// Blocks the traffic between `node` and the other nodes, and returns those. Clients still reach all nodes.
fn isolate(world: &World, node: i32) -> Vec<i32> {
    let others: Vec<i32> = NODES.into_iter().filter(|other| *other != node).collect();
    for other in &others {
        world.partition(&world.host(&name(node)), &world.host(&name(*other)));
    }
    others
}

/// Isolates a leader from the other nodes, and writes records that only it has. Returns its host.
async fn write_to_isolated_leader<'a>(
    world: &World,
    hosts: &'a [Host; 3],
    leader: i32,
    partition: &TopicPartition,
) -> &'a Host {
    let host = &hosts[leader as usize - 1];
    isolate(world, leader);

    let alone = client_of(world, &[leader]);
    let producer =
        Producer::new(alone, ProducerConfig { acks: client::Acks::Leader, ..ProducerConfig::default() });
    for _ in 0..100 {
        let record = ProducerRecord {
            topic: TOPIC.to_owned(),
            partition: Some(partition.partition),
            value: Some("only here".into()),
            ..ProducerRecord::default()
        };
        producer.send(record).await.unwrap();
    }

    producer.flush().await;
    host
}

/// Reads a topic until it has seen all of `numbers`.
async fn read(client: &Client<SimEnv>, topic: &str, numbers: Range<u32>) {
    let all = (0..PARTITION_COUNT).map(|index| {
        (TopicPartition::new(topic, PartitionIndex(index)), StartAt::Spec(OffsetSpec::Earliest))
    });
    let mut consumer = Consumer::for_partitions(client.clone(), ConsumerConfig::default(), all);
    let mut missing: BTreeSet<String> = numbers.map(|number| number.to_string()).collect();
    while !missing.is_empty() {
        let fetched = consumer.poll(Duration::from_secs(1)).await.unwrap();
        for partition in fetched.partitions {
            for record in partition.records() {
                let value = record.unwrap().value.unwrap();
                missing.remove(std::str::from_utf8(&value).unwrap());
            }
        }
    }
}

/// Goal: any node accepts any request, leaders are spread evenly, and the cluster survives losing its active controller.
#[test]
fn three_nodes_are_one_cluster() {
    for seed in 0..20 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 1).await;
            let leaders = client.topic(TOPIC).await.unwrap();
            for node in NODES {
                let led = leaders.partitions.iter().filter(|partition| partition.leader == NodeId(node));
                assert_eq!(led.count(), 2, "seed {seed}: {leaders:?}");
            }
            write(&client, TOPIC, 0..60).await;

            let before = client.describe_quorum().await.unwrap();
            assert_eq!(before.voters.len(), NODES.len());
            let host = &hosts[before.leader.0 as usize - 1];
            host.kill();
            let killed_at = world.now();
            let after = loop {
                match client.describe_quorum().await {
                    Ok(quorum) if quorum.leader != before.leader => break quorum,
                    _ => world.sleep(Duration::from_millis(20)).await,
                }
            };
            let took = world.now().saturating_since(killed_at);
            assert!(took < Duration::from_secs(8), "seed {seed}: no controller for {took:?}");
            assert!(after.leader_epoch > before.leader_epoch);
            start(host, before.leader.0);
            create(&client, "later", 1).await;
            write(&client, "later", 0..60).await;
            write(&client, TOPIC, 0..60).await;
        });
    }
}

/// Goal: an active controller whose disk is slow to create logs keeps the quorum leadership.
#[test]
fn logs_that_open_slowly_cause_no_election() {
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            let before = client.describe_quorum().await.unwrap();
            hosts[before.leader.0 as usize - 1].slow_disk(30);

            let topic = CreateTopic {
                name: TOPIC.to_owned(),
                partition_count: Some(600),
                replication_factor: Some(3),
                ..CreateTopic::default()
            };

            let started_at = world.now();
            for (_, created) in client.create_topics(&[topic], false).await {
                created.unwrap();
            }

            write(&client, TOPIC, 0..60).await;
            let took = world.now().saturating_since(started_at);
            assert!(took > Duration::from_secs(4), "seed {seed}: too fast to show anything: {took:?}");

            let after = client.describe_quorum().await.unwrap();
            assert_eq!(
                (after.leader, after.leader_epoch),
                (before.leader, before.leader_epoch),
                "seed {seed}"
            );
        });
    }
}

/// Goal: acknowledged records survive a crash or power loss of any node, and writes continue meanwhile.
#[test]
fn acknowledged_records_survive_the_loss_of_any_node() {
    for seed in 0..20 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            let mut written = 0;
            for (host, node) in hosts.iter().zip(NODES) {
                commit(&client, written).await;
                let writing = async {
                    for _ in 0..10 {
                        write(&client, TOPIC, written..written + 60).await;
                        written += 60;
                    }
                };

                let failing = async {
                    world.sleep(Duration::from_millis(world.random(|rng| rng.below(200)))).await;
                    match seed % 2 {
                        0 => host.kill(),
                        _ => host.lose_power(),
                    }
                    world.sleep(Duration::from_millis(world.random(|rng| rng.below(20_000)))).await;
                    start(host, node);
                };
                futures::join!(writing, failing);
                while !is_in_sync(&client).await {
                    world.sleep(Duration::from_millis(100)).await;
                }

                let committed = client.fetch_offsets("group", None).await.unwrap();
                let offsets: Vec<i64> = committed.values().map(|commit| commit.offset.0).collect();
                assert_eq!(offsets, [i64::from(written - 600)], "seed {seed}, node {node}");
            }
            read(&client, TOPIC, 0..written).await;
        });
    }
}

/// Goal: a fetcher's pending metadata refresh does not block other users of the client while the fetcher is not polled.
#[test]
fn an_unpolled_fetcher_does_not_block_the_client() {
    for seed in 0..20 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 1).await;
            write(&client, TOPIC, 0..600).await;

            let leaders = client.all_topics().await.unwrap();
            let led_by = |node: i32| {
                let mut partitions = leaders.topics[TOPIC].partitions.iter();
                let led = partitions.find(|partition| partition.leader == NodeId(node)).unwrap();
                TopicPartition::new(TOPIC, led.index)
            };

            let config =
                FetcherConfig { fetch_bytes_max: 100, partition_bytes_max: 100, ..FetcherConfig::default() };
            let mut fetcher = Fetcher::new(client.clone(), config);
            fetcher.assign(led_by(1), Offset(0));
            assert!(!fetcher.poll(Duration::from_secs(5)).await.partitions.is_empty());

            // The second node is fenced, while the client still has its partitions cached.
            hosts[1].kill();
            while client.refresh().await.unwrap().brokers.contains_key(&NodeId(2)) {
                world.sleep(Duration::from_millis(100)).await;
            }

            fetcher.assign(led_by(2), Offset(0));
            for _ in 0..3 {
                fetcher.poll(Duration::from_secs(1)).await;
                client.refresh().await.unwrap();
            }
        });
    }
}

/// Goal: followers resume fetching as soon as a leader that lost power leads again, although their earlier requests to it
/// never get a response.
#[test]
fn a_leader_that_lost_power_is_followed_again() {
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..60).await;
            hosts[0].lose_power();
            start(&hosts[0], NODES[0]);

            let first_leads = async || {
                let preferred =
                    ElectLeadersRequest { topic_partitions: None, ..ElectLeadersRequest::default() };
                let connection = client.any_broker().await.unwrap();
                // The election fails while the node is not in the ISR.
                let _ = connection.request(&preferred, Duration::from_secs(10)).await;
                let leaders = client.all_topics().await.unwrap();
                let mut partitions = leaders.topics[TOPIC].partitions.iter();
                partitions.any(|partition| partition.leader == NodeId(NODES[0]))
            };

            // Wait until the node is fenced and other leaders are elected.
            world.sleep(Duration::from_secs(10)).await;
            while !first_leads().await {
                world.sleep(Duration::from_millis(100)).await;
            }

            let leads_since = world.now();
            write(&client, TOPIC, 60..120).await;
            let took = world.now().saturating_since(leads_since);
            assert!(took < Duration::from_secs(5), "seed {seed}: {took:?}");
        });
    }
}

/// Goal: the latest offset that ListOffsets returns never decreases, even after a leader change.
#[test]
fn the_latest_offset_never_decreases() {
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            let ends = async || {
                let partitions =
                    (0..PARTITION_COUNT).map(|index| TopicPartition::new(TOPIC, PartitionIndex(index)));
                let expected = partitions.map(|partition| (partition, OffsetSpec::Latest)).collect();
                let found = client.list_offsets(&expected, IsolationLevel::ReadUncommitted).await;
                found.into_iter().map(|(_, end)| end.unwrap().offset.unwrap().0).sum::<i64>()
            };
            write(&client, TOPIC, 0..600).await;
            assert_eq!(ends().await, 600);

            hosts[world.random(|rng| rng.below(3)) as usize].kill();
            assert_eq!(ends().await, 600, "seed {seed}");
        });
    }
}

/// Commits an offset for the group `group`.
async fn commit(client: &Client<SimEnv>, offset: u32) {
    let commit = OffsetCommit::from(Offset(offset.into()));
    let offsets = [(TopicPartition::new(TOPIC, PartitionIndex(0)), commit)].into();
    for (_, committed) in client.commit_offsets("group", &offsets).await {
        committed.unwrap();
    }
}

/// Goal: a starting node opens the logs of topics that are created meanwhile, and treats none of them as a stray.
#[test]
fn a_log_that_is_being_opened_is_no_stray() {
    for seed in 0..40 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            hosts[2].kill();
            start(&hosts[2], 3);
            for topic in 0..20 {
                create(&client, &format!("topic-{topic}"), 3).await;
            }
            client_of_all(&world, &NODES).await;
            let entries = hosts[2].boot().disk().list(Path::new(DIR)).await.unwrap();
            let strays: Vec<_> = entries.into_iter().filter(|entry| entry.name.ends_with("-stray")).collect();
            assert!(strays.is_empty(), "seed {seed}: {strays:?}");
        });
    }
}

/// Goal: after a power loss, a node does not resume leading in its old leader epoch. The other replicas have records of
/// that epoch which it lost.
#[test]
fn a_restarted_leader_writes_nothing_in_its_old_epoch() {
    for seed in 0..10 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            // A segment that is rolled is flushed, the active one is not.
            let config = |node| {
                let rolls = [("log.roll.ms".to_owned(), "1000".to_owned())];
                NodeConfig { static_config: rolls.into(), cleaner: None, ..config(node) }
            };
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, config(node));
            }

            let client = client_of_all(&world, &NODES).await;
            create(&client, TOPIC, 3).await;
            create(&client, "deleted", 3).await;

            let commit = async |topic: &str, offset: i64| {
                let partition = TopicPartition::new(topic, PartitionIndex(0));
                let offsets = [(partition, OffsetCommit::from(Offset(offset)))].into();
                for (_, committed) in client.commit_offsets("group", &offsets).await {
                    committed.unwrap();
                }
            };
            commit("deleted", 1).await;
            world.sleep(Duration::from_secs(2)).await;
            commit(TOPIC, 0).await;

            // Wait until the high watermark is checkpointed.
            world.sleep(Duration::from_secs(10)).await;
            let metadata = client.all_topics().await.unwrap();
            let groups = &metadata.topics["__consumer_offsets"];
            let index = model::group_partition("group", groups.partitions.len() as i32);
            let coordinator = groups.partition(index).unwrap().leader;
            commit(TOPIC, 1).await;

            let host = &hosts[coordinator.0 as usize - 1];
            host.lose_power();
            start_with(host, config(coordinator.0));

            // The node is up, but the session of its previous process has not expired yet.
            world.sleep(Duration::from_secs(4)).await;
            for (_, deleted) in client.delete_topics(&["deleted".to_owned()]).await {
                deleted.unwrap();
            }

            world.sleep(Duration::from_secs(20)).await;
            let dir = Path::new(DIR).join(format!("__consumer_offsets-{index}"));
            let mut logs = Vec::new();
            for host in &hosts {
                let env = host.boot();
                let mut names: Vec<_> =
                    env.disk().list(&dir).await.unwrap().into_iter().map(|file| file.name).collect();
                names.retain(|name| name.ends_with(".log"));
                names.sort();
                let mut log = Vec::new();
                for name in names {
                    log.extend_from_slice(&env.disk().read(&dir.join(name)).await.unwrap());
                }
                logs.push(log);
            }

            assert!(logs.iter().all(|log| *log == logs[0]), "seed {seed}: the logs differ");
        });
    }
}

/// Goal: a new replica of a compacted log gets the start offset of each leader epoch, even if the records there were
/// compacted away. Otherwise a returning replica would keep divergent records.
#[test]
fn a_copy_of_a_compacted_log_has_the_same_epochs() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let configs =
            [("cleanup.policy", "compact"), ("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0.01")];
        let topic = CreateTopic {
            name: TOPIC.to_owned(),
            assignments: vec![vec![NodeId(1), NodeId(2)]],
            configs: configs.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
            ..CreateTopic::default()
        };
        for (_, created) in client.create_topics(&[topic], false).await {
            created.unwrap();
        }

        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        // The brokers take turns as leader, and each receives the same key repeatedly.
        let producer = Producer::new(client.clone(), ProducerConfig::default());
        for replicas in [[1, 2], [2, 1], [1, 2], [2, 1]] {
            reassign(&world, &client, &partition, &replicas).await;
            let elected =
                client.elect_leaders(ElectionType::Preferred, Some(&[partition.clone()].into())).await;
            elected.unwrap();
            for _ in 0..3 {
                write_key(&producer, "key").await;
                world.sleep(Duration::from_millis(200)).await;
            }
        }

        write_key(&producer, "another").await;
        // Wait for the cleaner.
        world.sleep(Duration::from_secs(60)).await;
        reassign(&world, &client, &partition, &[2, 3]).await;
        world.sleep(Duration::from_secs(1)).await;

        let path = Path::new(DIR).join(format!("{TOPIC}-0")).join("leader-epoch-checkpoint");
        let epochs = |host: &Host| {
            let env = host.boot();
            let path = path.clone();
            async move { String::from_utf8(env.disk().read(&path).await.unwrap().to_vec()).unwrap() }
        };
        let original = epochs(&hosts[1]).await;
        let copy = epochs(&hosts[2]).await;
        assert!(original.lines().count() > 5, "{original}");
        assert_eq!(copy, original);
    });
}

async fn write_key(producer: &Producer<SimEnv>, key: &str) {
    let record = ProducerRecord {
        topic: TOPIC.to_owned(),
        key: Some(key.to_owned().into()),
        value: Some("value".into()),
        ..ProducerRecord::default()
    };
    producer.send(record).await.unwrap().wait().await.unwrap();
}

/// Reassigns a partition to these replicas, and waits for completion.
async fn reassign(world: &World, client: &Client<SimEnv>, partition: &TopicPartition, replicas: &[i32]) {
    let replicas: Vec<NodeId> = replicas.iter().copied().map(NodeId).collect();
    let targets = [(partition.clone(), Some(replicas.clone()))].into();
    for (_, started) in client.alter_partition_reassignments(&targets, true).await {
        started.unwrap();
    }

    loop {
        let metadata = client.all_topics().await.unwrap();
        // The broker that responds may not know a new topic yet.
        let known =
            metadata.topics.get(&*partition.topic).and_then(|topic| topic.partition(partition.partition));
        if known.is_some_and(|known| known.replicas == replicas) {
            return;
        }
        world.sleep(Duration::from_millis(100)).await;
    }
}

/// Goal: deleted records stay deleted even if the leader fails right after it has acknowledged the deletion.
#[test]
fn deleted_records_do_not_come_back_with_another_leader() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;

        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        for (_, deleted) in client.delete_records(&[(partition.clone(), Some(Offset(5)))].into()).await {
            assert_eq!(deleted.unwrap(), Offset(5));
        }

        let leader = client.topic(TOPIC).await.unwrap().partitions[0].leader;
        hosts[leader.0 as usize - 1].kill();
        let earliest = [(partition, OffsetSpec::Earliest)].into();
        for (_, first) in client.list_offsets(&earliest, IsolationLevel::ReadUncommitted).await {
            assert_eq!(first.unwrap().offset, Some(Offset(5)));
        }
    });
}

/// Goal: after a reassignment, a partition and its records are on the target broker and nowhere else.
#[test]
fn a_reassignment_moves_the_log() {
    for seed in 0..10 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 1).await;
            write(&client, TOPIC, 0..60).await;

            // The logs start within their first batches.
            let partitions =
                (0..PARTITION_COUNT).map(|index| TopicPartition::new(TOPIC, PartitionIndex(index)));
            let starts = partitions.map(|partition| (partition, Some(Offset(1)))).collect();
            for (_, deleted) in client.delete_records(&starts).await {
                assert_eq!(deleted.unwrap(), Offset(1));
            }

            write(&client, TOPIC, 60..120).await;
            let partitions =
                (0..PARTITION_COUNT).map(|index| TopicPartition::new(TOPIC, PartitionIndex(index)));
            let targets = partitions.map(|partition| (partition, Some(vec![NodeId(3)]))).collect();
            for (_, started) in client.alter_partition_reassignments(&targets, true).await {
                started.unwrap();
            }

            loop {
                let metadata = client.all_topics().await.unwrap();
                let mut partitions = metadata.topics[TOPIC].partitions.iter();
                if partitions.all(|partition| partition.replicas == [NodeId(3)]) {
                    break;
                }
                world.sleep(Duration::from_millis(100)).await;
            }

            read(&client, TOPIC, 60..120).await;
            // The other brokers apply the change a moment later.
            world.sleep(Duration::from_secs(1)).await;

            for (node, dirs) in client.describe_log_dirs(&NODES.map(NodeId)).await {
                let replicas = dirs.unwrap().into_iter().flat_map(|dir| dir.replicas);
                let count = replicas.filter(|replica| replica.partition.topic == TOPIC).count();
                assert_eq!(count, if node == NodeId(3) { 6 } else { 0 }, "seed {seed}, node {node}");
            }
        });
    }
}

/// Goal: a controlled shutdown does not wait for the other brokers' heartbeats, which come every two seconds. The last
/// node has no quorum to contact, and still shuts down cleanly.
#[test]
fn all_nodes_shut_down_cleanly() {
    let (world, hosts) = new_world(1, 60);
    world.block_on(async {
        let (nodes, client) = start_all_into(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..10).await;
        let nodes = std::mem::take(&mut *nodes.lock().unwrap());
        let began = world.now();
        for (index, node) in nodes.into_iter().enumerate() {
            assert!(node.stop().await);
            let took = world.now().saturating_since(began);
            assert!(index > 0 || took < Duration::from_millis(500), "{took:?}");
        }
    });
}

/// Goal: a preferred election returns leadership to a restarted node, and the metrics count each event once.
#[test]
fn a_preferred_election_restores_leaders() {
    for seed in 0..10 {
        let (world, hosts) = new_world(seed, 180);
        world.block_on(async {
            let others = Nodes::default();
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                if node == 1 {
                    start(host, node);
                    continue;
                }
                start_into(host, node, &others);
            }
            let client = client_of_all(&world, &NODES).await;
            create(&client, TOPIC, 3).await;
            hosts[0].kill();
            while leads(&client, 1).await > 0 {
                world.sleep(Duration::from_millis(100)).await;
            }
            start(&hosts[0], 1);
            while !is_in_sync(&client).await {
                world.sleep(Duration::from_millis(100)).await;
            }
            assert_eq!(leads(&client, 1).await, 0, "seed {seed}");

            let elected = client.elect_leaders(ElectionType::Preferred, None).await.unwrap();
            assert_eq!(elected.len(), 2, "seed {seed}: {elected:?}");
            for (_, outcome) in &elected {
                outcome.as_ref().unwrap();
            }
            while leads(&client, 1).await < 2 {
                world.sleep(Duration::from_millis(100)).await;
            }
            let named = elected.into_iter().map(|(partition, _)| partition).collect();
            for (_, outcome) in client.elect_leaders(ElectionType::Unclean, Some(&named)).await.unwrap() {
                assert_eq!(outcome.unwrap_err().code(), Some(ErrorCode::ElectionNotNeeded));
            }

            // Wait until all nodes have applied the elections.
            world.sleep(Duration::from_secs(1)).await;
            let others = others.lock().unwrap();
            let sum = |count: fn(&Node<SimEnv>) -> u64| others.iter().map(count).sum::<u64>();
            assert_eq!(sum(|node| node.metrics().isr_shrinks.get()), 6, "seed {seed}");
            assert_eq!(sum(|node| node.metrics().isr_expands.get()), 6, "seed {seed}");
            assert_eq!(sum(|node| node.metrics().leader_elections.get()), 4, "seed {seed}");
            assert_eq!(sum(|node| node.metrics().unclean_leader_elections.get()), 0, "seed {seed}");
            for view in others.iter().map(Node::view) {
                assert_eq!((view.imbalanced_partition_count, view.offline_partition_count), (0, 0));
                assert_eq!(view.quorum_state.role == QuorumRole::Leader, view.quorum.is_some());
                assert!(view.quorum_state.leader.is_some() && view.quorum_state.high_watermark.is_some());
            }
        });
    }
}

/// How many partitions a node leads.
async fn leads(client: &Client<SimEnv>, node: i32) -> usize {
    partitions(client).await.iter().filter(|partition| partition.leader == NodeId(node)).count()
}

/// The topic's partitions according to any broker, once one knows the topic.
async fn partitions(client: &Client<SimEnv>) -> Vec<client::Partition> {
    loop {
        if let Some(topic) = client.all_topics().await.unwrap().topics.get(TOPIC) {
            return topic.partitions.clone();
        }
    }
}

/// Goal: a reassignment to an unresponsive broker is listed, and can be cancelled.
#[test]
fn a_reassignment_can_be_cancelled() {
    for seed in 0..10 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 1).await;
            let topic = client.topic(TOPIC).await.unwrap();
            let of_2 = topic.partitions.iter().find(|p| p.leader == NodeId(2)).unwrap();
            let partition = TopicPartition::new(TOPIC, of_2.index);
            hosts[0].kill();

            let alter = async |replicas: Option<Vec<NodeId>>| {
                let targets = [(partition.clone(), replicas)].into();
                let outcomes = client.alter_partition_reassignments(&targets, true).await;
                outcomes.into_iter().try_for_each(|(_, outcome)| outcome)
            };
            alter(Some(vec![NodeId(1)])).await.unwrap();

            let moving = client.list_partition_reassignments().await.unwrap();
            assert_eq!(moving.keys().collect::<Vec<_>>(), [&partition], "seed {seed}");
            let moving = &moving[&partition];
            assert_eq!((&moving.adding[..], &moving.removing[..]), (&[NodeId(1)][..], &[NodeId(2)][..]));
            assert_eq!(moving.target(), [NodeId(1)]);

            alter(None).await.unwrap();
            assert!(client.list_partition_reassignments().await.unwrap().is_empty(), "seed {seed}");
            let again = alter(None).await.unwrap_err();
            assert_eq!(again.code(), Some(ErrorCode::NoReassignmentInProgress));
        });
    }
}

/// Whether every partition has all its replicas in sync.
async fn is_in_sync(client: &Client<SimEnv>) -> bool {
    partitions(client).await.iter().all(|partition| partition.isr.len() == NODES.len())
}
