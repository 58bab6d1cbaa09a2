//! The memory for responses is bounded, for one request and for all of them, and large requests of real clients fit.

mod repetitive;
#[path = "../../../../wire/examples/generate/schema.rs"]
#[allow(dead_code)] // what only the generator uses
mod schema;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use client::{CreateTopic, OffsetCommit};
use model::{Offset, PartitionIndex, TopicPartition, Uuid};
use ottla_node::{MemoryConfig, NodeConfig};
use security::acl::{Acl, AuthorizerConfig, Operation, PatternType, Permission, ResourceType};
use security::audit::{AuditSink, LINE_BYTES_MAX, LinePriority};
use sim::{SimEnv, World};
use wire::metadata_request::MetadataRequestTopic;
use wire::offset_fetch_request::OffsetFetchRequestTopic;
use wire::produce_request::PartitionProduceData;
use wire::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use wire::{ApiVersionsRequest, MetadataRequest, OffsetFetchRequest, WriteTxnMarkersRequest};

use crate::socket::{Socket, frame_of};
use crate::{HOST, TOPIC, client_of, config, counting, fetch, format, produce, start_with};
use repetitive::{Names, Repetitive, arrays};
use schema::Kind;

const GROUP: &str = "group";
const PARTITION_COUNT: i32 = 100;
const METADATA_BYTES: usize = 4096;
const MIB: usize = 1 << 20;
/// The limit for one response in the test of all APIs.
const RESPONSE_BYTES_MAX: usize = 4 * MIB;
/// What a request may take besides: simulated sockets and files, and state that is sent at most twice.
const OTHER_BYTES: usize = 3 * MIB / 2;

/// Makes a node build its audit events, which takes a request's memory too.
#[derive(Debug)]
struct DiscardedLines;

impl AuditSink for DiscardedLines {
    fn write(&self, line: String, _: LinePriority) {
        assert!(line.len() < LINE_BYTES_MAX);
    }

    fn dropped_count(&self) -> u64 {
        0
    }
}

/// A node with a topic, a group whose offsets have large metadata, and a large ACL.
struct Fixture {
    world: World,
    env: SimEnv,
    topic_id: Uuid,
}

impl Fixture {
    /// If it `denies` every request, it stays empty.
    fn new(memory: MemoryConfig, denies: bool) -> Self {
        let world = World::new(1);
        let host = world.host(HOST);
        let env = world.host("sockets").boot();
        let mut config =
            NodeConfig { memory, auto_create_topics: false, offsets_topic_partition_count: 1, ..config() };
        config.security.authorizer =
            Some(AuthorizerConfig { allows_resources_without_acls: !denies, ..Default::default() });
        config.audit.sink = Some(Arc::new(DiscardedLines));

        let topic_id = world.block_on(async {
            format(&host).await;
            start_with(&host, config);
            world.sleep(Duration::from_secs(1)).await;
            if denies { Uuid::ONE } else { Self::fill(&world).await }
        });
        Self { world, env, topic_id }
    }

    /// With the pools of a limit of 64 MiB.
    fn under_small_limit() -> Self {
        let memory = MemoryConfig {
            response_building_bytes: 2 * MIB,
            response_bytes_max: 16 * MIB,
            unsent_response_bytes: 4 * MIB,
            ..MemoryConfig::default()
        };
        Self::new(memory, false)
    }

    async fn fill(world: &World) -> Uuid {
        let client = client_of(world);
        let topic = CreateTopic {
            name: TOPIC.to_owned(),
            partition_count: Some(PARTITION_COUNT),
            ..Default::default()
        };
        client.create_topics(&[topic], false).await.remove(0).1.unwrap();

        let commit = |index| {
            let commit =
                OffsetCommit { metadata: "m".repeat(METADATA_BYTES), ..OffsetCommit::from(Offset(5)) };
            (TopicPartition::new(TOPIC, PartitionIndex(index)), commit)
        };
        let commits: BTreeMap<_, _> = (0..PARTITION_COUNT).map(commit).collect();
        client.commit_offsets(GROUP, &commits).await.into_iter().for_each(|(_, done)| done.unwrap());

        let acl = Acl {
            resource_type: ResourceType::Group,
            resource_name: "a".repeat(20_000),
            pattern_type: PatternType::Literal,
            principal: "User:other".to_owned(),
            host: "*".to_owned(),
            operation: Operation::Read,
            permission: Permission::Allow,
        };
        client.create_acls(&[acl]).await.remove(0).1.unwrap();
        client.topic(TOPIC).await.unwrap().id
    }

    async fn connect(&self, port: u16) -> Socket {
        Socket::connect(&self.env, HOST, port).await
    }

    /// Halves a request until the node accepts it, and returns whether it did. Reports each that took too much memory.
    fn shrink_until_accepted(
        &self,
        port: u16,
        mut request: Repetitive<'_>,
        excesses: &mut Vec<String>,
    ) -> bool {
        while request.count > 0 {
            let frame = request.frame();
            let bytes_max = RESPONSE_BYTES_MAX + OTHER_BYTES + 5 * frame.len();
            let (is_accepted, peak_bytes) = self.measure(port, frame);
            if peak_bytes > bytes_max {
                let Repetitive { schema, version, path, count, names, .. } = request;
                let name = &schema.name;
                excesses.push(format!(
                    "{peak_bytes} bytes: {name} v{version}, {count} {names:?} {path:?}, port {port}"
                ));
            }

            if is_accepted {
                return true;
            }
            request.count /= 2;
        }
        false
    }

    /// Sends a frame. Returns whether the node kept the connection open, and the most memory that it took meanwhile.
    fn measure(&self, port: u16, frame: bytes::Bytes) -> (bool, usize) {
        let exchange = async {
            let mut socket = self.connect(port).await;
            socket.send(frame).await?;
            env::timeout(&self.env, Duration::from_secs(10), socket.skip_response()).await.unwrap_or(Some(()))
        };
        counting::peak(|| self.world.block_on(exchange).is_some())
    }
}

impl Drop for Fixture {
    fn drop(&mut self) {
        self.world.end();
    }
}

fn offset_fetch(partition_indexes: Vec<i32>) -> OffsetFetchRequest {
    let topics = Some(vec![OffsetFetchRequestTopic { name: TOPIC.to_owned(), partition_indexes }]);
    OffsetFetchRequest { group_id: GROUP.to_owned(), topics, ..Default::default() }
}

/// Goal: no request takes more than the limit for one response, besides what its frame has reserved.
/// Method: for each array of each request, in the oldest and the newest version, find the most elements that the node
/// accepts, and count its allocations.
#[test]
fn every_api_stays_within_the_limit() {
    let schemas = schema::read_all(Path::new("../wire/schemas")).unwrap();
    let memory = MemoryConfig { response_bytes_max: RESPONSE_BYTES_MAX, ..MemoryConfig::default() };
    let count_accepted = &|port, denies| {
        let mut excesses = Vec::new();
        let mut accepted_count = 0;
        let fixture = Fixture::new(memory.clone(), denies);
        let request = async { fixture.connect(port).await.request(&ApiVersionsRequest::default(), 0).await };
        for api in fixture.world.block_on(request).unwrap().api_keys {
            let schema = schemas.iter().find(|schema| schema.kind == Kind::Request(api.api_key)).unwrap();
            let versions = BTreeSet::from([api.min_version.max(schema.versions.first), api.max_version]);
            for version in versions {
                // A request may delete what the next one needs.
                let fixture = LazyCell::new(|| Fixture::new(memory.clone(), denies));
                for path in arrays(schema, &schema.fields, version) {
                    for names in Names::from_schema(schema) {
                        let topic_id = fixture.topic_id;
                        let request =
                            Repetitive { schema, version, path: &path, count: 16_000, names, topic_id };
                        accepted_count +=
                            usize::from(fixture.shrink_until_accepted(port, request, &mut excesses));
                    }
                }
            }
        }

        assert!(excesses.is_empty(), "{excesses:#?}");
        accepted_count
    };

    // This is the longest test. Allocations are counted for each thread.
    let accepted_count: usize = std::thread::scope(|scope| {
        let runs = [(9092, false), (9092, true), (9093, false)]
            .map(|(port, denies)| scope.spawn(move || count_accepted(port, denies)));
        runs.into_iter().map(|run| run.join().unwrap()).sum()
    });
    assert!(accepted_count > 900, "only {accepted_count} requests were accepted");
}

#[test]
fn a_repeated_partition_is_in_the_response_twice() {
    let fixture = Fixture::under_small_limit();
    fixture.world.block_on(async {
        let response = fixture.connect(9092).await.request(&offset_fetch(vec![0; 40_000]), 1).await.unwrap();
        let offsets: Vec<_> =
            response.topics[0].partitions.iter().map(|result| result.committed_offset).collect();
        assert_eq!(offsets, [5, 5]);
    });
}

/// Each needs more than the whole pool for building responses, so they wait for each other.
#[test]
fn large_requests_are_served_under_a_small_limit() {
    const COUNT: i32 = 20_000;
    let fixture = Fixture::under_small_limit();
    let named =
        |number| MetadataRequestTopic { name: Some(format!("orders.region-{number}")), ..Default::default() };
    let metadata = MetadataRequest { topics: Some((0..COUNT).map(named).collect()), ..Default::default() };
    let offsets = offset_fetch((0..COUNT).collect());
    let mut fetch = fetch(0);
    let mut produce = produce();
    let read = &mut fetch.topics[0].partitions;
    let written = &mut produce.topic_data[0].partition_data;
    *read = (0..COUNT)
        .map(|partition| wire::fetch_request::FetchPartition { partition, ..read[0].clone() })
        .collect();
    *written = (0..COUNT).map(|index| PartitionProduceData { index, ..written[0].clone() }).collect();

    let counts = fixture.world.block_on(async {
        futures::join!(
            async {
                fixture.connect(9092).await.request(&produce, 9).await.unwrap().responses[0]
                    .partition_responses
                    .len()
            },
            async { fixture.connect(9092).await.request(&metadata, 9).await.unwrap().topics.len() },
            async {
                fixture.connect(9092).await.request(&offsets, 7).await.unwrap().topics[0].partitions.len()
            },
            async {
                fixture.connect(9092).await.request(&fetch, 12).await.unwrap().responses[0].partitions.len()
            },
        )
    });
    assert_eq!(<[usize; 4]>::from(counts), [COUNT as usize; 4]);
}

#[test]
fn a_response_names_a_bounded_number_of_invalid_records() {
    let fixture = Fixture::under_small_limit();
    let mut batch = records::BatchBuilder::new();
    for _ in 0..900 {
        batch.push(model::TimestampMs(1), None, None, &[]);
    }

    let mut request = produce();
    request.topic_data[0].name = "compacted".to_owned();
    let keyless = PartitionProduceData { index: 0, records: Some(batch.build().into()) };
    request.topic_data[0].partition_data = vec![keyless; 4];

    let response = fixture.world.block_on(async {
        let configs = [("cleanup.policy".to_owned(), "compact".to_owned())].into();
        let topic = CreateTopic { name: "compacted".to_owned(), configs, ..Default::default() };
        client_of(&fixture.world).create_topics(&[topic], false).await.remove(0).1.unwrap();
        fixture.connect(9092).await.request(&request, 9).await.unwrap()
    });
    let results = response.responses[0].partition_responses.iter();
    assert_eq!(results.map(|result| result.record_errors.len()).collect::<Vec<_>>(), [900, 900, 1, 1]);
}

#[test]
fn the_markers_of_a_large_request_have_one_result_each() {
    let fixture = Fixture::under_small_limit();
    let marker = |producer_id| WritableTxnMarker {
        producer_id,
        topics: vec![WritableTxnMarkerTopic {
            name: TOPIC.to_owned(),
            partition_indexes: (0..5000).rev().collect(),
        }],
        ..Default::default()
    };

    let request = WriteTxnMarkersRequest { markers: vec![marker(1), marker(2)] };
    let response = fixture.world.block_on(async { fixture.connect(9092).await.request(&request, 1).await });
    let markers = response.unwrap().markers;
    assert_eq!(
        markers.iter().map(|marker| (marker.producer_id, marker.topics.len())).collect::<Vec<_>>(),
        [(1, 1), (2, 1)]
    );

    for marker in markers {
        let results =
            marker.topics[0].partitions.iter().map(|result| (result.partition_index, result.error_code == 0));
        assert!(results.eq((0..5000).map(|index| (index, index < PARTITION_COUNT))));
    }
}

/// Each response has 800 KiB, so the pool holds a few of them.
#[test]
fn clients_that_never_read_lose_their_responses_and_delay_others_briefly() {
    let fixture = Fixture::under_small_limit();
    let request = offset_fetch((0..2 * PARTITION_COUNT).map(|index| index / 2).collect());
    fixture.world.block_on(async {
        let mut clients = Vec::new();
        for _ in 0..100 {
            let mut client = fixture.connect(9092).await;
            client.send(frame_of(&request, 1)).await;
            clients.push(client);
        }

        let started = fixture.world.now();
        let response = fixture.connect(9092).await.request(&request, 1).await.unwrap();
        assert_eq!(response.topics[0].partitions[0].metadata.as_ref().unwrap().len(), METADATA_BYTES);

        let took = fixture.world.now().saturating_since(started);
        assert!(took < Duration::from_secs(2), "{took:?}");
        let mut kept_count = 0;
        for client in &mut clients {
            kept_count += usize::from(client.skip_response().await.is_some());
        }

        assert!((1..=5).contains(&kept_count), "the node kept {kept_count} responses");
    });
}
