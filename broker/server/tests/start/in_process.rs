//! Tests of one node on the real machine: its wire protocol, and its state after a restart.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

// Links the server's compiled `Node<Machine>`, so that this test does not compile another.
use ottla_server as _;

use bytes::Bytes;
use client::{
    Client, ClientConfig, Consumer, ConsumerConfig, CreateTopic, GroupConfig, Producer, ProducerConfig,
};
use client::{OffsetSpec, ProducerRecord};
use env::machine::Machine;
use model::{NodeId, PartitionIndex, TimestampMs};
use node::{ListenerConfig, ListenerRole, Node, NodeConfig, SecurityProtocol};
use records::BatchBuilder;
use storage::{ControllerEndpoint, Format, InitialControllers};
use wire::api_versions_response::ApiVersion;
use wire::produce_request::{PartitionProduceData, TopicProduceData};
use wire::{ApiKey, ApiVersionsRequest, ProduceRequest, frame};

fn listener(name: &str, role: ListenerRole) -> ListenerConfig {
    ListenerConfig {
        name: name.to_owned(),
        role,
        security_protocol: SecurityProtocol::Plaintext,
        host: "127.0.0.1".to_owned(),
        port: 0,
        advertised_host: "127.0.0.1".to_owned(),
        advertised_port: 0,
    }
}

fn config(dir: &Path) -> NodeConfig {
    NodeConfig {
        listeners: vec![
            listener("PLAINTEXT", ListenerRole::Broker),
            listener("CONTROLLER", ListenerRole::Controller),
        ],
        groups: coordinator::GroupCoordinatorConfig {
            group_initial_rebalance_delay: Duration::ZERO,
            ..Default::default()
        },
        offsets_topic_replication_factor: 1,
        ..NodeConfig::new(NodeId(1), dir.to_owned())
    }
}

async fn format(env: &Machine, dir: &Path, feature_levels: &[(&str, i16)]) {
    let format = Format {
        cluster_id: "MkU3OEVBNTcwNTJENDM2Qg".to_owned(),
        node_id: NodeId(1),
        log_dirs: vec![dir.to_owned()],
        metadata_log_dir: dir.to_owned(),
        feature_levels: feature_levels.iter().map(|(name, level)| ((*name).to_owned(), *level)).collect(),
        controllers: InitialControllers::Standalone(ControllerEndpoint {
            listener: "CONTROLLER".to_owned(),
            host: "127.0.0.1".to_owned(),
            port: 9093,
        }),
        ignore_formatted: false,
    };
    format.run(env).await.unwrap();
}

fn client_of(env: &Machine, node: &Node<Machine>) -> Client<Machine> {
    let ports: BTreeMap<String, u16> = node.ports().into_iter().collect();
    let bootstrap = vec![format!("127.0.0.1:{}", ports["PLAINTEXT"])];
    let deadline = Duration::from_secs(60);
    Client::new(env.clone(), ClientConfig { bootstrap, deadline, ..ClientConfig::default() }).unwrap()
}

fn numbers_topic() -> CreateTopic {
    CreateTopic {
        name: "numbers".to_owned(),
        partition_count: Some(3),
        replication_factor: Some(1),
        assignments: Vec::new(),
        configs: BTreeMap::new(),
    }
}

/// Runs a test in a formatted directory.
fn with_dir<F: Future<Output = ()> + Send + 'static>(test: impl FnOnce(Machine, std::path::PathBuf) -> F) {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().to_owned();
    env::machine::run(2, |env| {
        let test = test(env.clone(), path.clone());
        async move {
            format(&env, &path, &[("metadata.version", 30)]).await;
            test.await;
        }
    })
    .unwrap();
}

async fn produce(client: &Client<Machine>, topic: &str, values: std::ops::Range<usize>) {
    let producer = Producer::new(client.clone(), ProducerConfig::default());
    let mut deliveries = Vec::new();
    for value in values {
        let record = ProducerRecord {
            topic: topic.to_owned(),
            partition: Some(PartitionIndex((value % 3) as i32)),
            key: None,
            value: Some(Bytes::from(value.to_string())),
            headers: Vec::new(),
            timestamp: None,
        };
        deliveries.push(producer.send(record).await.unwrap());
    }

    for delivery in deliveries {
        delivery.wait().await.unwrap();
    }
}

/// Reads `count` records as the only member of a group that commits what it read.
async fn consume(client: &Client<Machine>, topic: &str, count: usize) -> Vec<usize> {
    let group = GroupConfig::new("readers", vec![topic.to_owned()]);
    let config = ConsumerConfig { start: OffsetSpec::Earliest, ..ConsumerConfig::default() };
    let mut consumer = Consumer::for_group(client.clone(), config, group);
    let mut values = Vec::new();
    while values.len() < count {
        let fetched = consumer.poll(Duration::from_secs(5)).await.unwrap();
        for partition in fetched.partitions {
            let topic_partition = partition.partition.clone();
            let mut next = None;
            for record in partition.records() {
                let record = record.unwrap();
                next = Some(record.offset.plus(1));
                values.push(std::str::from_utf8(&record.value.unwrap()).unwrap().parse().unwrap());
            }
            next.into_iter().for_each(|next| consumer.store(&topic_partition, next));
        }
    }

    consumer.commit().await.unwrap();
    consumer.close().await.unwrap();
    values.sort_unstable();
    values
}

#[test]
fn records_and_committed_offsets_survive_a_restart() {
    with_dir(|env, dir| async move {
        let node = Node::start(env.clone(), config(&dir)).await.unwrap();
        let client = client_of(&env, &node);
        let created = client.create_topics(&[numbers_topic()], false).await;
        created.into_iter().for_each(|(_, created)| drop(created.unwrap()));
        produce(&client, "numbers", 0..1000).await;
        assert_eq!(consume(&client, "numbers", 1000).await, (0..1000).collect::<Vec<_>>());
        drop(client);
        assert!(node.stop().await, "a clean stop");

        let node = Node::start(env.clone(), config(&dir)).await.unwrap();
        let client = client_of(&env, &node);
        produce(&client, "numbers", 1000..1500).await;
        // The group resumes at its committed offsets.
        assert_eq!(consume(&client, "numbers", 500).await, (1000..1500).collect::<Vec<_>>());
        drop(client);
        assert!(node.stop().await, "a clean stop");
    });
}

/// A connection that sends requests without waiting for responses.
struct Pipe(TcpStream);

impl Pipe {
    fn connect(port: u16) -> Pipe {
        let stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        Pipe(stream)
    }

    /// Sends one record to each of these partitions of a topic, in one request.
    fn produce(&mut self, topic: &str, partitions: &[i32]) {
        const VERSION: i16 = 9;
        let mut batch = BatchBuilder::new();
        batch.push(TimestampMs(1), None, Some(b"value"), &[]);

        let records = Some(wire::Records::Bytes(batch.build()));
        let partition_data = partitions
            .iter()
            .map(|index| PartitionProduceData { index: *index, records: records.clone() })
            .collect();
        let request = ProduceRequest {
            acks: -1,
            timeout_ms: 60_000,
            topic_data: vec![TopicProduceData {
                name: topic.to_owned(),
                partition_data,
                ..Default::default()
            }],
            ..Default::default()
        };
        for chunk in frame::encode_request(VERSION, 1, Some("pipe"), &request).unwrap() {
            let wire::Chunk::Bytes(bytes) = chunk else { panic!("all of it is in memory") };
            self.0.write_all(&bytes).unwrap();
        }
    }

    /// Sends a request with any version and body, under the header that this version has.
    fn send(&mut self, api_key: ApiKey, version: i16, correlation_id: i32, body: &[u8]) {
        let tagged_fields: &[u8] = if api_key.request_header_version(version) >= 2 { &[0] } else { &[] };
        let key = api_key.key().to_be_bytes();
        let version = version.to_be_bytes();
        let id = correlation_id.to_be_bytes();
        let frame = [&key[..], &version, &id, b"\0\x04pipe", tagged_fields, body].concat();
        self.0.write_all(&[&(frame.len() as u32).to_be_bytes()[..], &frame].concat()).unwrap();
    }

    /// The APIs that the listener advertises, by ApiVersions v4.
    fn api_versions(&mut self) -> Vec<ApiVersion> {
        self.send(ApiKey::ApiVersions, 4, 1, b"\x05pipe\x021\0");
        let (_, response) = frame::decode_response::<ApiVersionsRequest>(self.read_response(), 4).unwrap();
        assert_eq!(response.error_code, 0);
        response.api_keys
    }

    fn read_response(&mut self) -> Bytes {
        let mut size = [0; 4];
        self.0.read_exact(&mut size).expect("a response in time");
        let mut response = vec![0; u32::from_be_bytes(size) as usize];
        self.0.read_exact(&mut response).unwrap();
        response.into()
    }
}

/// A valid request that precedes a connection-closing one is processed, so its response must be sent. Otherwise the
/// client would send its records again.
#[test]
fn a_bad_request_does_not_drop_the_preceding_response() {
    const SIZE_TOO_LARGE: [u8; 4] = i32::MAX.to_be_bytes();
    const UNKNOWN_API: [u8; 14] = [0, 0, 0, 10, 0x7f, 0, 0, 0, 0, 0, 0, 1, 0xff, 0xff];
    with_dir(|env, dir| async move {
        let node = Node::start(env.clone(), config(&dir)).await.unwrap();
        let client = client_of(&env, &node);
        let created = client.create_topics(&[numbers_topic()], false).await;
        created.into_iter().for_each(|(_, created)| drop(created.unwrap()));

        let ports: BTreeMap<String, u16> = node.ports().into_iter().collect();
        let port = ports["PLAINTEXT"];
        let checks = tokio::task::spawn_blocking(move || {
            for bad in [&SIZE_TOO_LARGE[..], &UNKNOWN_API, &UNKNOWN_API[..9]] {
                let mut pipe = Pipe::connect(port);
                pipe.produce("numbers", &[0]);
                pipe.0.write_all(bad).unwrap();
                if bad.len() == 9 {
                    // Half a frame, and then the end of the stream.
                    pipe.0.shutdown(std::net::Shutdown::Write).unwrap();
                }
                pipe.read_response();
                assert_eq!(pipe.0.read(&mut [0]).unwrap_or(0), 0, "the connection is closed");
            }
        });
        checks.await.unwrap();

        drop(client);
        assert!(node.stop().await, "a clean stop");
    });
}

/// Two connections whose requests wait for the flushes of the same partitions in opposite order.
#[test]
fn pipelined_requests_make_progress_while_the_first_one_waits() {
    with_dir(|env, dir| async move {
        let node = Node::start(env.clone(), config(&dir)).await.unwrap();
        let client = client_of(&env, &node);
        let topic = CreateTopic {
            partition_count: Some(4),
            configs: [("flush.messages".to_owned(), "1".to_owned())].into(),
            ..numbers_topic()
        };

        let created = client.create_topics(&[topic], false).await;
        created.into_iter().for_each(|(_, created)| drop(created.unwrap()));
        let ports: BTreeMap<String, u16> = node.ports().into_iter().collect();
        let port = ports["PLAINTEXT"];
        let (ended, end) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || {
            let mut left = Pipe::connect(port);
            let mut right = Pipe::connect(port);
            for _ in 0..50 {
                left.produce("numbers", &[0, 1]);
                right.produce("numbers", &[3, 2]);
                left.produce("numbers", &[2]);
                right.produce("numbers", &[1]);
                for pipe in [&mut left, &mut right] {
                    pipe.read_response();
                    pipe.read_response();
                }
            }
            ended.send(()).unwrap();
        });
        end.await.expect("every request got a response");
        drop(client);
        assert!(node.stop().await, "a clean stop");
    });
}

/// Runs a blocking check against the port of the broker listener, then of the controller listener.
fn on_both_listeners(check: fn(u16)) {
    with_dir(|env, dir| async move {
        let node = Node::start(env, config(&dir)).await.unwrap();
        let ports: BTreeMap<String, u16> = node.ports().into_iter().collect();
        for port in [ports["PLAINTEXT"], ports["CONTROLLER"]] {
            tokio::task::spawn_blocking(move || check(port)).await.unwrap();
        }
        assert!(node.stop().await, "a clean stop");
    });
}

/// A client that is newer than the broker begins with such a request.
#[test]
fn api_versions_outside_the_advertised_range_returns_that_range_and_keeps_the_connection() {
    const VALID_V5: &[u8] = b"\x05pipe\x021\0\xff\xff\xff\xff\0";
    /// In version 0: UNSUPPORTED_VERSION, and one API, 18, from version 0 to 5.
    const RESPONSE: &[u8] = b"\0\x23\0\0\0\x01\0\x12\0\0\0\x05";
    on_both_listeners(|port| {
        let mut pipe = Pipe::connect(port);
        for version in [6, 127, i16::MAX, -1, i16::MIN] {
            for (id, body) in (0..).zip([VALID_V5, b"", &[0xff; 64]]) {
                pipe.send(ApiKey::ApiVersions, version, id, body);
                assert_eq!(
                    pipe.read_response(),
                    [&id.to_be_bytes(), RESPONSE].concat(),
                    "v{version} {body:?}"
                );
            }
            assert!(pipe.api_versions().iter().any(|api| api.api_key == ApiKey::Fetch.key()));
        }
    });
}

/// As in Kafka, also where the version has a schema (DeleteGroups v3).
#[test]
fn any_other_api_above_its_advertised_range_closes_the_connection() {
    on_both_listeners(|port| {
        for api in Pipe::connect(port).api_versions() {
            let api_key = ApiKey::from_i16(api.api_key).unwrap();
            if api_key != ApiKey::ApiVersions {
                let mut pipe = Pipe::connect(port);
                // A valid body of DeleteGroups v3: no groups.
                pipe.send(api_key, api.max_version + 1, 1, b"\x01\0");
                assert_eq!(pipe.0.read(&mut [0]).unwrap(), 0, "{api_key}");
            }
        }
    });
}
