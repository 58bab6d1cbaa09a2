//! The active controller's behaviour towards brokers and clients.

use bytes::{Bytes, BytesMut};
use client::{AlterConfig, AlterConfigOp, ConfigResource, Connection, ConnectionConfig, Lane, UpgradeType};
use model::ErrorCode;
use wire::create_topics_request::CreatableTopic;
use wire::fetch_snapshot_request::{PartitionSnapshot, TopicSnapshot};
use wire::frame::{self, SIZE_PREFIX_BYTES};
use wire::metadata_request::MetadataRequestTopic;
use wire::{
    Chunk, CreateTopicsRequest, EnvelopeRequest, FetchSnapshotRequest, FindCoordinatorRequest,
    InitProducerIdRequest, MetadataRequest,
};

use super::*;

const LIMIT: Duration = Duration::from_secs(10);

fn envelope<R: wire::Request>(request: &R, version: i16) -> EnvelopeRequest {
    let mut bytes = BytesMut::new();
    for chunk in frame::encode_request(version, 7, Some("client"), request).unwrap() {
        let Chunk::Bytes(chunk) = chunk else { panic!("{chunk:?}") };
        bytes.extend_from_slice(&chunk);
    }
    EnvelopeRequest {
        request_data: bytes.freeze().slice(SIZE_PREFIX_BYTES..),
        request_principal: Some(Bytes::from_static(b"\0\0\x05User\x06alice\0\0")),
        client_host_address: Bytes::from_static(&[127, 0, 0, 1]),
    }
}

/// Apache Kafka's brokers forward client requests in an Envelope. Goal: the active controller responds as it would to the
/// client, and the other controllers return `NOT_CONTROLLER`.
#[test]
fn the_active_controller_handles_an_envelope() {
    let (world, hosts) = new_world(5, 60);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let topic = CreatableTopic {
            name: TOPIC.to_owned(),
            num_partitions: 1,
            replication_factor: 3,
            ..CreatableTopic::default()
        };

        let create = CreateTopicsRequest { topics: vec![topic], timeout_ms: 1000, validate_only: false };
        let mut created_count = 0;
        for node in NODES {
            let config = ConnectionConfig::default();
            let connection = Connection::connect(client.env(), &name(node), 9093, &config).await.unwrap();
            let response = connection.request(&envelope(&create, 7), LIMIT).await.unwrap();
            let Some(data) = response.response_data else {
                assert_eq!(ErrorCode::from_code(response.error_code), ErrorCode::NotController);
                continue;
            };
            let (correlation_id, response) = frame::decode_response::<CreateTopicsRequest>(data, 7).unwrap();
            assert_eq!((correlation_id, response.topics[0].error_code), (7, 0), "{response:?}");
            created_count += 1;

            let not_forwarded = envelope(&FindCoordinatorRequest::default(), 3);
            let nonsense = EnvelopeRequest { request_data: Bytes::from_static(b"?"), ..envelope(&create, 7) };
            for (request, expected) in
                [(not_forwarded, ErrorCode::InvalidRequest), (nonsense, ErrorCode::UnsupportedVersion)]
            {
                let response = connection.request(&request, LIMIT).await.unwrap();
                assert_eq!(ErrorCode::from_code(response.error_code), expected);
            }
        }

        assert_eq!(created_count, 1);
        assert!(client.all_topics().await.unwrap().topics.contains_key(TOPIC));
    });
}

/// Goal: when a broker is killed, new leaders are elected within a second, long before Kafka's default session timeout.
#[test]
fn a_killed_leader_is_replaced_at_once() {
    for seed in 0..20 {
        let (world, hosts) = new_world(seed, 60);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..60).await;

            let active = client.describe_quorum().await.unwrap().leader;
            // In half of the runs, kill the active controller, which also leads partitions.
            let killed = NODES.into_iter().find(|node| (NodeId(*node) == active) == (seed % 2 == 0)).unwrap();
            hosts[killed as usize - 1].kill();

            let killed_at = world.now();
            let is_led_by = |metadata: &client::Metadata, node: i32| {
                metadata.topics[TOPIC].partitions.iter().any(|partition| partition.leader.0 == node)
            };
            while !client.all_topics().await.is_ok_and(|metadata| !is_led_by(&metadata, killed)) {
                world.sleep(Duration::from_millis(10)).await;
            }

            let took = world.now().saturating_since(killed_at);
            assert!(took < Duration::from_secs(1), "seed {seed}: {took:?}");
        });
    }
}

/// Goal: automatic leader rebalancing returns leadership to a restarted node.
#[test]
fn leadership_returns_to_a_restarted_node() {
    let (world, hosts) = new_world(6, 120);
    let start = |index: usize| {
        let mut config = config(NODES[index]);
        config.static_config.insert("leader.imbalance.check.interval.seconds".to_owned(), "5".to_owned());
        hosts[index].start(move |env| async move {
            let node = Node::start(env, config).await.unwrap();
            panic!("{}", node.failed().await);
        });
    };
    world.block_on(async {
        for (index, host) in hosts.iter().enumerate() {
            format(host, NODES[index]).await;
            start(index);
        }

        let client = client_of(&world, &NODES);
        while client.refresh().await.map_or(0, |metadata| metadata.brokers.len()) < NODES.len() {
            world.sleep(Duration::from_millis(100)).await;
        }

        create(&client, TOPIC, 3).await;
        hosts[1].kill();
        // Wait until it is fenced.
        world.sleep(Duration::from_secs(12)).await;

        let led = async || {
            let metadata = client.all_topics().await.unwrap();
            let partitions = &metadata.topics[TOPIC].partitions;
            partitions.iter().filter(|partition| partition.leader == NodeId(2)).count()
        };
        assert_eq!(led().await, 0);

        start(1);
        while led().await < 2 {
            world.sleep(Duration::from_millis(500)).await;
        }
    });
}

/// Each broker receives the request for its own configuration. Goal: that works whichever node is the active controller.
#[test]
fn the_configuration_of_every_broker_can_be_changed() {
    let (world, hosts) = new_world(5, 60);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let change = |node| {
            let op = AlterConfigOp::Set;
            let change =
                AlterConfig { name: "log.retention.ms".to_owned(), op, value: Some("80000".to_owned()) };
            (ConfigResource::broker(Some(NodeId(node))), vec![change])
        };
        let altered = client.incremental_alter_configs(&NODES.map(change).into(), false).await;
        assert_eq!(altered.len(), NODES.len());
        altered.into_iter().for_each(|(_, altered)| altered.unwrap());
    });
}

/// Goal: an active controller whose disk is full resigns, so that metadata can still change.
#[test]
fn a_controller_with_a_full_disk_resigns() {
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, NodeConfig { log_dir_reserve_bytes: Some(0), ..config(node) });
            }

            let client = client_of_all(&world, &NODES).await;
            let leader = client.describe_quorum().await.unwrap().leader;
            let host = &hosts[leader.0 as usize - 1];
            host.set_disk_capacity(host.disk_used_bytes());

            let mut names = (0..).map(|number| format!("topic-{number}"));
            while client.describe_quorum().await.is_ok_and(|quorum| quorum.leader == leader) {
                create(&client, &names.next().unwrap(), 1).await;
            }
            create(&client, TOPIC, 1).await;
        });
    }
}

/// Apache Kafka ignores a response that names an older leader than it knows, and retries forever. Goal: a FetchSnapshot
/// response names the leader even if it is an error.
#[test]
fn fetch_snapshot_responses_name_the_leader() {
    let (world, hosts) = new_world(5, 60);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let quorum = client.describe_quorum().await.unwrap();
        let config = ConnectionConfig::default();
        let leader = name(quorum.leader.0);
        let connection = Connection::connect(client.env(), &leader, 9093, &config).await.unwrap();

        for (epoch, expected) in [
            (quorum.leader_epoch.0, ErrorCode::SnapshotNotFound),
            (quorum.leader_epoch.0 - 1, ErrorCode::FencedLeaderEpoch),
            (quorum.leader_epoch.0 + 1, ErrorCode::UnknownLeaderEpoch),
        ] {
            let partition = PartitionSnapshot { current_leader_epoch: epoch, ..Default::default() };
            let topic = TopicSnapshot { name: "__cluster_metadata".to_owned(), partitions: vec![partition] };
            let request = FetchSnapshotRequest { replica_id: 9, topics: vec![topic], ..Default::default() };
            let response =
                connection.request(&request, LIMIT).await.unwrap().topics.remove(0).partitions.remove(0);
            assert_eq!(ErrorCode::from_code(response.error_code), expected);
            let reported = (response.current_leader.leader_id, response.current_leader.leader_epoch);
            assert_eq!(reported, (quorum.leader.0, quorum.leader_epoch.0));
        }
    });
}

/// Goal: without an active controller, clients get errors that all of them retry. Other errors are fatal to the Java and
/// librdkafka producers.
#[test]
fn clients_get_retriable_errors_without_an_active_controller() {
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
            hosts[1..].iter().for_each(Host::kill);
            world.sleep(Duration::from_secs(5)).await;

            let id = InitProducerIdRequest {
                transactional_id: None,
                producer_id: -1,
                producer_epoch: -1,
                ..Default::default()
            };

            let response = connection.send(&id, 4).unwrap().wait().await.unwrap();
            assert_eq!(ErrorCode::from_code(response.error_code), ErrorCode::CoordinatorLoadInProgress);
            let topic = MetadataRequestTopic { name: Some("new".to_owned()), ..Default::default() };
            let metadata = MetadataRequest {
                topics: Some(vec![topic]),
                allow_auto_topic_creation: true,
                ..Default::default()
            };

            let response = connection.send(&metadata, 12).unwrap().wait().await.unwrap();
            assert_eq!(
                ErrorCode::from_code(response.topics[0].error_code),
                ErrorCode::UnknownTopicOrPartition
            );
        });
    }
}

/// Goal: a broker gets no new partitions while `cordoned.log.dirs` names its directory, and DescribeLogDirs reports that.
#[test]
fn a_cordoned_broker_gets_no_new_partitions() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        for (topic, dirs, is_cordoned) in [("while", "*", true), ("after", "", false)] {
            let name = "cordoned.log.dirs".to_owned();
            let value = Some(dirs.to_owned());
            let change = vec![AlterConfig { name, op: AlterConfigOp::Set, value }];
            let changes = [(ConfigResource::broker(Some(NodeId(3))), change)].into();
            client.incremental_alter_configs(&changes, false).await.remove(0).1.unwrap();

            // The broker reports it to the controller long before its next regular heartbeat.
            world.sleep(Duration::from_millis(100)).await;
            create(&client, topic, 2).await;

            let topic = client.topic(topic).await.unwrap();
            let is_spared = topic.partitions.iter().all(|partition| !partition.replicas.contains(&NodeId(3)));
            let dirs = client.describe_log_dirs(&[NodeId(3)]).await.remove(0).1.unwrap();
            assert_eq!((is_spared, dirs[0].is_cordoned), (is_cordoned, is_cordoned));
        }
    });
}

/// Goal: a feature can be downgraded and upgraded, but not downgraded if that would lose metadata.
#[test]
fn feature_levels_change() {
    const ELR: &str = "eligible.leader.replicas.version";
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        for (level, direction) in [(0, UpgradeType::SafeDowngrade), (1, UpgradeType::Upgrade)] {
            client.update_features(&[(ELR.to_owned(), (level, direction))].into()).await.unwrap();
            world.sleep(Duration::from_secs(1)).await;
            let reported = client.describe_features().await.unwrap()[ELR];
            assert_eq!((reported.finalized, reported.supported_max), (level, 1));
        }
        let lossy = [("metadata.version".to_owned(), (29, UpgradeType::SafeDowngrade))].into();
        let error = client.update_features(&lossy).await.unwrap_err();
        assert_eq!(error.code(), Some(ErrorCode::InvalidUpdateVersion));
    });
}

/// Goal: a node that runs without its broker role for a while keeps what its checkpoints say about its logs.
#[test]
fn a_former_broker_leaves_its_checkpoints_alone() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        for (host, node) in hosts.iter().zip(NODES) {
            format(host, node).await;
        }
        let nodes = Nodes::default();
        start(&hosts[0], 1);
        start(&hosts[1], 2);
        start_into(&hosts[2], 3, &nodes);
        let client = client_of_all(&world, &NODES).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        let stop = async || {
            while nodes.lock().unwrap().is_empty() {
                world.sleep(Duration::from_millis(100)).await;
            }
            let node = nodes.lock().unwrap().remove(0);
            assert!(node.stop().await);
            hosts[2].kill();
            storage::OffsetCheckpoint::RecoveryPoint.read(&hosts[2].boot(), Path::new(DIR)).await.unwrap()
        };
        let as_broker = stop().await;
        assert_eq!(as_broker.values().map(|offset| offset.0).sum::<i64>(), 60);

        let mut controller_only = config(3);
        controller_only.listeners.retain(|listener| listener.role == ListenerRole::Controller);
        start_with_into(&hosts[2], controller_only, &nodes);
        assert_eq!(stop().await, as_broker);

        start(&hosts[2], 3);
        while !is_in_sync(&client).await {
            world.sleep(Duration::from_millis(100)).await;
        }
    });
}

/// Goal: a forwarded request survives a stall of the active controller that outlasts a Raft fetch but causes no election.
#[test]
fn a_forwarded_request_outlasts_a_raft_fetch_that_times_out() {
    let (world, hosts) = new_world(5, 120);
    world.block_on(async {
        for (host, node) in hosts.iter().zip(NODES) {
            format(host, node).await;
            let mut config = config(node);
            config.cluster.quorum_timeouts.fetch = Duration::from_secs(10);
            start_with(host, config);
        }
        let client = client_of_all(&world, &NODES).await;
        let active = client.describe_quorum().await.unwrap().leader.0;
        let other = NODES.into_iter().find(|node| *node != active).unwrap();
        let config = ConnectionConfig::default();
        let connection = Connection::connect(client.env(), &name(other), 9092, &config).await.unwrap();
        let topic = CreatableTopic {
            name: TOPIC.to_owned(),
            num_partitions: 1,
            replication_factor: 1,
            ..CreatableTopic::default()
        };
        let create = CreateTopicsRequest { topics: vec![topic], timeout_ms: 30_000, validate_only: false };

        hosts[active as usize - 1].pause();
        let response = connection.send(&create, 7).unwrap();
        world.sleep(Duration::from_secs(4)).await;
        hosts[active as usize - 1].resume();
        let response = connection.wait(response, LIMIT).await.unwrap();
        assert_eq!(response.topics[0].error_code, 0, "{response:?}");
    });
}
