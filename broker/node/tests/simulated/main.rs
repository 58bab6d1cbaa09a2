//! Tests of a node on a simulated host, whose disk can be slow, full or broken.

mod cleaner;
mod closed_connections;
mod cluster;
mod consumer_groups;
#[path = "../../../wire/tests/counting/mod.rs"]
mod counting;
mod dynamic_configs;
mod groups;
mod log_dirs;
mod logs;
mod memory;
mod pipelining;
mod request_shapes;
mod security;
mod share_groups;
mod socket;
mod tiered;
mod tiered_topics;

use std::path::Path;
use std::time::Duration;

use client::{Client, ClientConfig, CreateTopic, Lane};
use model::{NodeId, TimestampMs};
use ottla_node::{ListenerConfig, ListenerRole, Node, NodeConfig, SecurityProtocol};
use records::BatchBuilder;
use sim::{Host, SimEnv, World};
use storage::{ControllerEndpoint, Format, InitialControllers};
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::produce_request::{PartitionProduceData, TopicProduceData};
use wire::{FetchRequest, ProduceRequest};

#[global_allocator]
static ALLOCATOR: counting::Counting = counting::Counting;

const HOST: &str = "node";
const DIR: &str = "/data";
const TOPIC: &str = "numbers";

fn config() -> NodeConfig {
    let listener = |name: &str, role, port| ListenerConfig {
        name: name.to_owned(),
        role,
        security_protocol: SecurityProtocol::Plaintext,
        host: String::new(),
        port,
        advertised_host: HOST.to_owned(),
        advertised_port: port,
    };
    NodeConfig {
        listeners: vec![
            listener("PLAINTEXT", ListenerRole::Broker, 9092),
            listener("CONTROLLER", ListenerRole::Controller, 9093),
        ],
        offsets_topic_replication_factor: 1,
        ..NodeConfig::new(NodeId(1), DIR.into())
    }
}

/// For tests of writes that fail for lack of space, which a reserve would prevent.
fn config_without_reserve() -> NodeConfig {
    NodeConfig { log_dir_reserve_bytes: Some(0), ..config() }
}

async fn format(host: &Host) {
    format_dirs(host, &[DIR]).await;
}

async fn format_dirs(host: &Host, dirs: &[&str]) {
    let format = Format {
        cluster_id: "MkU3OEVBNTcwNTJENDM2Qg".to_owned(),
        node_id: NodeId(1),
        log_dirs: dirs.iter().map(Into::into).collect(),
        metadata_log_dir: Path::new(DIR).to_owned(),
        feature_levels: [("eligible.leader.replicas.version", 1), ("metadata.version", 30)]
            .map(|(name, level)| (name.to_owned(), level))
            .into(),
        controllers: InitialControllers::Standalone(ControllerEndpoint {
            listener: "CONTROLLER".to_owned(),
            host: HOST.to_owned(),
            port: 9093,
        }),
        ignore_formatted: false,
    };
    format.run(&host.boot()).await.unwrap();
}

/// Runs the node until its process is killed.
fn start(host: &Host) {
    start_with(host, config());
}

fn start_with(host: &Host, config: NodeConfig) {
    host.start(|env| async move {
        let node = Node::start(env, config).await.unwrap();
        panic!("{}", node.failed().await);
    });
}

fn client_of(world: &World) -> Client<SimEnv> {
    let env = world.host("client").boot();
    let bootstrap = vec![format!("{HOST}:9092")];

    Client::new(env, ClientConfig { bootstrap, ..ClientConfig::default() }).unwrap()
}

async fn create_flushed_topic(client: &Client<SimEnv>) {
    let topic = CreateTopic {
        name: TOPIC.to_owned(),
        partition_count: Some(1),
        replication_factor: Some(1),
        assignments: Vec::new(),
        configs: [("flush.messages".to_owned(), "1".to_owned())].into(),
    };
    let created = client.create_topics(&[topic], false).await;
    created.into_iter().for_each(|(_, created)| drop(created.unwrap()));
}

fn produce() -> ProduceRequest {
    produce_at(TimestampMs(1))
}

fn produce_at(timestamp: TimestampMs) -> ProduceRequest {
    produce_of(timestamp, b"value")
}

fn produce_of(timestamp: TimestampMs, value: &[u8]) -> ProduceRequest {
    let mut batch = BatchBuilder::new();
    batch.push(timestamp, None, Some(value), &[]);
    let records = Some(wire::Records::Bytes(batch.build()));
    ProduceRequest {
        acks: -1,
        timeout_ms: 10_000,
        topic_data: vec![TopicProduceData {
            name: TOPIC.to_owned(),
            partition_data: vec![PartitionProduceData { index: 0, records }],
            ..Default::default()
        }],
        ..Default::default()
    }
}

/// A fetch that does not wait.
fn fetch(fetch_offset: i64) -> FetchRequest {
    FetchRequest {
        max_bytes: 1 << 20,
        session_epoch: -1,
        topics: vec![FetchTopic {
            topic: TOPIC.to_owned(),
            partitions: vec![FetchPartition {
                fetch_offset,
                partition_max_bytes: 1 << 20,
                ..Default::default()
            }],
            ..Default::default()
        }],
        ..Default::default()
    }
}

/// Appended but unflushed records are above the high watermark, yet after a crash a consumer may have read them already.
/// Its fetch must not fail, or it would reset to the beginning.
#[test]
fn a_fetch_beyond_the_high_watermark_is_not_out_of_range() {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        start(&host);
        let client = client_of(&world);
        create_flushed_topic(&client).await;

        let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
        // The first append waits for the log's files to be created; the next one must not.
        connection.send(&produce(), 9).unwrap().wait().await.unwrap();

        let produced = connection.send(&produce(), 9).unwrap();
        let fetched = connection.send(&fetch(2), 11).unwrap();
        assert_eq!(produced.wait().await.unwrap().responses[0].partition_responses[0].error_code, 0);

        let fetched = &fetched.wait().await.unwrap().responses[0].partitions[0];
        assert_eq!((fetched.error_code, fetched.high_watermark), (0, 1));
    });
}

/// Batches are sent whole, so a response that is capped by its size limit rarely reaches an equal `min_bytes`.
/// Regression: such a fetch waited for more data that could not be added.
#[test]
fn a_fetch_does_not_wait_for_data_beyond_its_size_limit() {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        start(&host);
        let client = client_of(&world);
        create_flushed_topic(&client).await;

        let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
        for _ in 0..30 {
            connection.send(&produce(), 9).unwrap().wait().await.unwrap();
        }

        let mut fetch = FetchRequest { min_bytes: 1000, max_wait_ms: 5000, ..fetch(0) };
        fetch.topics[0].partitions[0].partition_max_bytes = 1000;
        let started = world.now();
        let response = connection.send(&fetch, 11).unwrap().wait().await.unwrap();
        let size_bytes = response.responses[0].partitions[0]
            .records
            .as_ref()
            .and_then(wire::Records::as_bytes)
            .unwrap()
            .len();
        assert!((900..1000).contains(&size_bytes), "{size_bytes} bytes");
        assert!(world.now().saturating_since(started) < Duration::from_secs(1));
    });
}

/// Records are appended while earlier ones are being flushed. That flush exposes only the earlier records, and a waiting
/// fetch must be woken again when the later ones are flushed.
#[test]
fn a_consumer_receives_records_appended_during_a_flush() {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        start(&host);
        let client = client_of(&world);
        create_flushed_topic(&client).await;

        let producer = client.broker(NodeId(1), Lane::Shared).await.unwrap();
        let consumer = client.broker(NodeId(1), Lane::Fetch).await.unwrap();
        let waiting = |offset| FetchRequest { max_wait_ms: 600_000, min_bytes: 1, ..fetch(offset) };
        host.slow_disk(300);

        let fetched = consumer.send(&waiting(0), 11).unwrap();
        let first = producer.send(&produce(), 9).unwrap();
        world.sleep(Duration::from_millis(20)).await;

        let second = producer.send(&produce(), 9).unwrap();
        let before = world.now();
        assert_eq!(fetched.wait().await.unwrap().responses[0].partitions[0].high_watermark, 1);

        let fetched = consumer.send(&waiting(1), 11).unwrap();
        assert_eq!(fetched.wait().await.unwrap().responses[0].partitions[0].high_watermark, 2);
        assert!(world.now().saturating_since(before) < Duration::from_secs(60));

        for produced in [first, second] {
            assert_eq!(produced.wait().await.unwrap().responses[0].partition_responses[0].error_code, 0);
        }
    });
}
