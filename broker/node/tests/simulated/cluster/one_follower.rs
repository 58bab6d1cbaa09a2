//! A partition with a leader and one follower. The third node is the active controller, so a fault between the two
//! replicas fences neither, and the follower stays in the ISR until it has lagged for 30 seconds.

use client::{AlterConfig, AlterConfigOp, ConfigResource, Lane};
use model::{ProducerEpoch, ProducerId};
use records::BatchBuilder;
use wire::ProduceRequest;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

struct Pair {
    world: World,
    client: Client<SimEnv>,
    leader: i32,
    follower: i32,
}

fn with_pair(config: fn(i32) -> NodeConfig, scenario: impl AsyncFnOnce(&Pair)) {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all_with(&world, &hosts, config).await;
        let controller = client.describe_quorum().await.unwrap().leader.0;
        let leader = controller % 3 + 1;
        let follower = leader % 3 + 1;

        let pair = Pair { world: world.clone(), client, leader, follower };
        pair.create_topic().await;
        scenario(&pair).await;
    });
}

impl Pair {
    async fn create_topic(&self) {
        let assignments = vec![vec![NodeId(self.leader), NodeId(self.follower)]];
        let topic = CreateTopic { name: TOPIC.to_owned(), assignments, ..Default::default() };
        self.client.create_topics(&[topic], /* validate_only */ false).await.remove(0).1.unwrap();
        self.world.sleep(SECOND).await;
    }

    async fn set_config(&self, resource: ConfigResource, name: &str, value: &str) {
        let change =
            AlterConfig { name: name.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
        let changes = [(resource, vec![change])].into();
        self.client.incremental_alter_configs(&changes, /* validate_only */ false).await.remove(0).1.unwrap();
    }

    fn host(&self, node: i32) -> Host {
        self.world.host(&name(node))
    }

    fn block_replication(&self) {
        self.world.partition(&self.host(self.leader), &self.host(self.follower));
    }

    async fn request<R: wire::Request>(&self, request: &R, version: i16) -> R::Response {
        let connection = self.client.broker(NodeId(self.leader), Lane::Shared).await.unwrap();
        connection.request_at(request, version, 20 * SECOND).await.unwrap()
    }

    async fn produce(&self, request: &ProduceRequest) -> ErrorCode {
        ErrorCode::from_code(self.request(request, 9).await.responses[0].partition_responses[0].error_code)
    }

    async fn write_committed(&self, value: &[u8]) {
        let request = crate::produce_of(self.client.env().wall_clock(), value);
        assert_eq!(self.produce(&request).await, ErrorCode::None);
    }

    /// Blocks replication, and writes a record that only the leader has.
    async fn write_uncommitted(&self) {
        self.block_replication();
        let request = ProduceRequest { acks: 1, ..crate::produce() };
        assert_eq!(self.produce(&request).await, ErrorCode::None);
    }

    /// The contents of a replica's only segment.
    fn segment(&self, node: i32) -> Vec<u8> {
        let path = Path::new(DIR).join(format!("{TOPIC}-0/00000000000000000000.log"));
        self.host(node).file_contents(&path).unwrap_or_default()
    }
}

#[test]
fn neither_a_batch_nor_its_retry_is_acknowledged_before_the_follower_has_it() {
    with_pair(config, async |pair| {
        let mut batch = BatchBuilder::new().producer(ProducerId(7), ProducerEpoch(0), 0);
        batch.push(pair.client.env().wall_clock(), None, Some(b"value"), &[]);
        let mut request = ProduceRequest { timeout_ms: 2000, ..crate::produce() };
        request.topic_data[0].partition_data[0].records = Some(wire::Records::Bytes(batch.build()));

        pair.block_replication();
        assert_eq!(pair.produce(&request).await, ErrorCode::RequestTimedOut, "the first attempt");
        assert_eq!(pair.produce(&request).await, ErrorCode::RequestTimedOut, "the retry");

        pair.world.heal();
        assert_eq!(pair.produce(&request).await, ErrorCode::None);
    });
}

#[test]
fn a_consumer_gets_only_what_the_follower_has() {
    with_pair(config, async |pair| {
        pair.write_committed(b"committed").await;
        pair.write_uncommitted().await;

        let response = pair.request(&crate::fetch(0), 11).await;
        let records = response.responses[0].partitions[0].records.as_ref().unwrap();
        assert_eq!(records.as_bytes().unwrap()[..], pair.segment(pair.follower));
    });
}

/// A restarted replica has the high watermark of its last checkpoint, and may hold the last copy of the records above it.
#[test]
fn a_diverging_replica_never_truncates_committed_records() {
    let config = |node| NodeConfig { high_watermark_checkpoint_interval: 3600 * SECOND, ..config(node) };
    with_pair(config, async |pair| {
        pair.write_committed(b"committed").await;
        let committed = pair.segment(pair.leader);
        pair.write_uncommitted().await;

        let former_leader = pair.host(pair.leader);
        former_leader.kill();
        pair.world.sleep(15 * SECOND).await;
        pair.world.heal();

        // At this distance, truncated records cannot be fetched again between two polls.
        former_leader.set_distance(&pair.host(pair.follower), SECOND / 10);
        start(&former_leader, pair.leader);
        while pair.segment(pair.leader).len() > committed.len() {
            pair.world.sleep(SECOND / 100).await;
        }
        assert_eq!(pair.segment(pair.leader), committed);
    });
}

/// The records of both topics have the same offset and leader epoch, so replication finds no divergence.
#[test]
fn a_follower_that_missed_the_recreation_of_its_topic_keeps_no_old_record() {
    with_pair(config, async |pair| {
        pair.write_committed(b"old").await;
        pair.host(pair.follower).kill();
        pair.world.sleep(15 * SECOND).await;

        pair.client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap();
        pair.create_topic().await;
        pair.write_committed(b"new").await;

        start(&pair.host(pair.follower), pair.follower);
        pair.world.sleep(15 * SECOND).await;
        assert_eq!(pair.segment(pair.follower), pair.segment(pair.leader));
    });
}

/// The copy takes five seconds at its rate. One fetch that waits for its whole time would take twenty.
#[test]
fn a_throttled_follower_continues_as_soon_as_its_rate_allows() {
    let config = |node| {
        let mut config = NodeConfig { replica_fetch_bytes_max: 1000, ..config(node) };
        config.cluster.replica_fetch_wait_max = 20 * SECOND;
        config
    };
    with_pair(config, async |pair| {
        pair.host(pair.follower).kill();
        pair.world.sleep(15 * SECOND).await;
        for _ in 0..20 {
            pair.write_committed(&[0; 1000]).await;
        }
        pair.set_config(ConfigResource::broker(None), "leader.replication.throttled.rate", "4000").await;
        pair.set_config(ConfigResource::topic(TOPIC), "leader.replication.throttled.replicas", "*").await;

        start_with(&pair.host(pair.follower), config(pair.follower));
        pair.world.sleep(3 * SECOND).await;
        assert!(pair.segment(pair.follower).len() < pair.segment(pair.leader).len(), "the copy is throttled");

        pair.world.sleep(7 * SECOND).await;
        assert_eq!(pair.segment(pair.follower).len(), pair.segment(pair.leader).len());
    });
}
