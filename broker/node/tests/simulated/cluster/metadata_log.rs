//! What the metadata log keeps across restarts and elections, and what it must not keep.

use ::quorum::SnapshotPolicy;
use wire::create_topics_request::CreatableTopic;
use wire::vote_request::{PartitionData, TopicData};
use wire::{CreateTopicsRequest, MetadataRequest, VoteRequest};

use super::*;
use crate::socket::Socket;

/// Long enough for an election, or for a node to start and catch up.
const SETTLE_TIME: Duration = Duration::from_secs(15);

/// The names of the topics in the metadata of one broker.
async fn topics_known_to(env: &SimEnv, node: i32) -> Vec<String> {
    let request = MetadataRequest { topics: None, ..Default::default() };
    let mut socket = Socket::connect(env, &name(node), 9092).await;
    let response = socket.request(&request, 12).await.unwrap();
    response.topics.into_iter().filter_map(|topic| topic.name).collect()
}

/// Requests a topic from one controller, which neither forwards nor retries the request.
async fn create_at_controller(env: &SimEnv, node: i32, topic: &str) -> ErrorCode {
    let topic = CreatableTopic {
        name: topic.to_owned(),
        num_partitions: 1,
        replication_factor: 1,
        ..Default::default()
    };
    let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 60_000, validate_only: false };
    let mut socket = Socket::connect(env, &name(node), 9093).await;
    ErrorCode::from_code(socket.request(&request, 7).await.unwrap().topics[0].error_code)
}

async fn newest_snapshot(host: &Host) -> Option<storage::SnapshotId> {
    let dir = Path::new(DIR).join("__cluster_metadata-0");
    storage::list_snapshots(&host.boot(), &dir).await.unwrap().pop()
}

/// Whether node 1 grants its vote in `epoch` to a candidate whose log is ahead of its own.
async fn is_vote_granted(env: &SimEnv, candidate: i32, epoch: i32) -> bool {
    let partition = PartitionData {
        replica_epoch: epoch,
        replica_id: candidate,
        replica_directory_id: Uuid([candidate as u8; 16]),
        voter_directory_id: Uuid([1; 16]),
        last_offset_epoch: 1,
        last_offset: 100,
        ..Default::default()
    };
    let topics = vec![TopicData { topic_name: "__cluster_metadata".to_owned(), partitions: vec![partition] }];
    let request = VoteRequest { voter_id: 1, topics, ..Default::default() };

    let mut socket = Socket::connect(env, &name(1), 9093).await;
    socket.request(&request, 1).await.unwrap().topics[0].partitions[0].vote_granted
}

/// An active controller that has appended a record which no other voter got.
struct DeposedController {
    node: i32,
    /// The controller's response to the request for that record.
    response: ErrorCode,
}

/// Isolates the active controller and requests the topic `uncommitted` from it, while the other voters elect a leader and
/// create the topic `committed`. Returns once the network has healed and the deposed controller has caught up.
async fn depose_during_a_write(world: &World, client: &Client<SimEnv>) -> DeposedController {
    let node = client.describe_quorum().await.unwrap().leader.0;
    let others = isolate(world, node);

    let continue_without_it = async {
        world.sleep(SETTLE_TIME).await;
        create(&client_of(world, &others), "committed", 1).await;
        world.heal();
        world.sleep(SETTLE_TIME).await;
    };
    let (response, ()) =
        futures::join!(create_at_controller(client.env(), node, "uncommitted"), continue_without_it);
    DeposedController { node, response }
}

#[test]
fn a_voter_remembers_its_vote_after_a_power_loss() {
    const EPOCH: i32 = 5;
    let (world, [voter, ..]) = new_world(0, 60);
    world.block_on(async {
        let env = world.host("candidates").boot();
        format(&voter, 1).await;
        start(&voter, 1);
        world.sleep(Duration::from_secs(1)).await;
        assert!(is_vote_granted(&env, 2, EPOCH).await);

        voter.lose_power();
        start(&voter, 1);
        world.sleep(Duration::from_secs(1)).await;

        assert!(!is_vote_granted(&env, 3, EPOCH).await, "a second candidate got the vote of one epoch");
        assert!(is_vote_granted(&env, 3, EPOCH + 1).await);
    });
}

#[test]
fn a_deposed_controller_does_not_acknowledge_its_uncommitted_write() {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let deposed = depose_during_a_write(&world, &client).await;

        assert_eq!(deposed.response, ErrorCode::NotController);
    });
}

#[test]
fn a_truncated_record_leaves_the_image() {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let deposed = depose_during_a_write(&world, &client).await;

        assert_eq!(topics_known_to(client.env(), deposed.node).await, ["committed"]);
    });
}

#[test]
fn a_snapshot_has_no_uncommitted_record() {
    let config = |node| NodeConfig {
        metadata_snapshot: SnapshotPolicy { interval_max: Some(SETTLE_TIME / 2), ..Default::default() },
        ..config(node)
    };
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all_with(&world, &hosts, config).await;
        let controller = client.describe_quorum().await.unwrap().leader.0;
        let host = world.host(&name(controller));
        assert_eq!(create_at_controller(client.env(), controller, "committed").await, ErrorCode::None);

        // The snapshot interval ends while the record is only in the log of this node.
        isolate(&world, controller);
        let earlier_snapshot = newest_snapshot(&host).await;
        let response = create_at_controller(client.env(), controller, "uncommitted").await;
        assert_eq!(response, ErrorCode::NotController);
        world.sleep(SETTLE_TIME).await;
        assert!(newest_snapshot(&host).await > earlier_snapshot);

        host.kill();
        world.heal();
        start(&host, controller);
        world.sleep(SETTLE_TIME).await;
        assert_eq!(topics_known_to(client.env(), controller).await, ["committed"]);
    });
}

#[test]
fn the_followers_keep_a_committed_record_through_a_power_loss() {
    // A power loss keeps a random part of what is not flushed.
    for seed in 0..4 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            let controller = client.describe_quorum().await.unwrap().leader.0;
            assert_eq!(create_at_controller(client.env(), controller, TOPIC).await, ErrorCode::None);

            let followers = isolate(&world, controller);
            hosts.iter().for_each(Host::lose_power);
            for follower in &followers {
                start(&world.host(&name(*follower)), *follower);
            }
            world.sleep(2 * SETTLE_TIME).await;

            assert_eq!(topics_known_to(client.env(), followers[0]).await, [TOPIC], "seed {seed}");
        });
    }
}
