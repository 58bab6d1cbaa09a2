//! Sends sequences of well-formed client, broker and controller requests to a node that is broker and active controller.
//! Whatever they contain, the node must stay alive and keep responding.
//!
//! An input is a list of requests. Each is a byte whose lowest bit selects the listener, two bytes of length, and the
//! frame without its size.

#![no_main]

use std::path::Path;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use env::{Conn, ConnReader, ConnWriter, Env, Net, Part};
use libfuzzer_sys::fuzz_target;
use model::NodeId;
use node::{ListenerConfig, ListenerRole, Node, NodeConfig, SecurityProtocol};
use ottla_fuzz::encode_request;
use ottla_fuzz::seeds::{self, Known};
use sim::{Host, SimEnv, World};
use storage::{ControllerEndpoint, Format, InitialControllers};
use wire::create_topics_request::{CreatableReplicaAssignment, CreatableTopic};
use wire::frame::{self, SIZE_PREFIX_BYTES};
use wire::{CreateTopicsRequest, Decoder, Limits, MetadataRequest};

const HOST: &str = "node";
const DIR: &str = "/data";
const BROKER_PORT: u16 = 9092;
const CONTROLLER_PORT: u16 = 9093;
/// How long to wait for a response; some requests have none.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

fuzz_target!(init: seeds::conversations(with_node(async |_, known| known)), |input: &[u8]| {
    let mut input = Bytes::copy_from_slice(input);
    with_node(async |client, _| {
        while input.len() >= 3 {
            let port = if input.get_u8() & 1 == 0 { BROKER_PORT } else { CONTROLLER_PORT };
            let length = usize::from(input.get_u16()).min(input.len());
            let request = input.split_to(length);
            if is_well_formed(&request) {
                send(client, port, &request).await;
            }
        }
        let metadata = encode_request(&MetadataRequest::default(), 12);
        send(client, BROKER_PORT, &metadata).await.expect("the node still responds");
    });
});

/// Runs a node and a fake second broker, which leads one partition and follows another. The setup is deterministic.
fn with_node<T>(talk: impl AsyncFnOnce(&SimEnv, Known) -> T) -> T {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = world.host("client").boot();
    let outcome = world.block_on(async {
        format(&host).await;
        host.start(|env| async move {
            let node = Node::start(env, config()).await.expect("it starts");
            panic!("{}", node.failed().await);
        });
        world.sleep(Duration::from_secs(1)).await;

        let broker_epoch = call(&client, &seeds::registration(), 4).await.broker_epoch;
        let heartbeat = call(&client, &seeds::heartbeat(broker_epoch), 1).await;
        assert!(heartbeat.error_code == 0 && !heartbeat.is_fenced, "{heartbeat:?}");

        let on = |partition_index, broker_ids| CreatableReplicaAssignment { partition_index, broker_ids };
        let topic = CreatableTopic {
            name: seeds::TOPIC.to_owned(),
            num_partitions: -1,
            replication_factor: -1,
            assignments: vec![on(0, vec![1, 2]), on(1, vec![2, 1])],
            ..CreatableTopic::default()
        };
        let create = CreateTopicsRequest { topics: vec![topic], timeout_ms: 1000, validate_only: false };
        let created = call(&client, &create, 7).await.topics.remove(0);
        assert_eq!(created.error_code, 0, "{created:?}");

        talk(&client, Known { broker_epoch, topic_id: created.topic_id }).await
    });

    // The world's parts hold reference cycles.
    world.end();
    outcome
}

/// Sends a request to the controller, which must respond.
async fn call<R: wire::Request>(client: &SimEnv, request: &R, version: i16) -> R::Response {
    let response = send(client, CONTROLLER_PORT, &encode_request(request, version))
        .await
        .expect("the controller responds");
    frame::decode_response::<R>(response.slice(SIZE_PREFIX_BYTES..), version)
        .expect("the response is valid")
        .1
}

fn is_well_formed(request: &Bytes) -> bool {
    let Ok((head, body)) = frame::decode_request(request.clone()) else { return false };
    let Some(message) = ottla_fuzz::request_type(head.api_key.key()) else { return false };
    message.versions.contains(&head.api_version)
        && (message.decode)(&mut Decoder::new(body.rest(), Limits::REQUEST), head.api_version).is_ok()
}

/// Sends a request on a new connection, and returns the response, if any.
async fn send(client: &SimEnv, port: u16, request: &Bytes) -> Option<Bytes> {
    let response = async {
        let (mut reader, mut writer) = client.net().connect(HOST, port).await.ok()?.split();
        let mut sent = BytesMut::new();
        sent.put_i32(request.len() as i32);
        sent.put_slice(request);
        writer.write(vec![Part::Bytes(sent.freeze())]).await.ok()?;

        let mut response = BytesMut::new();
        while response.len() < SIZE_PREFIX_BYTES
            || response.len() - SIZE_PREFIX_BYTES < (&response[..]).get_i32() as usize
        {
            response.reserve(1 << 12);
            if reader.read(&mut response).await.ok()? == 0 {
                return None;
            }
        }
        Some(response.freeze())
    };
    env::timeout(client, RESPONSE_TIMEOUT, response).await.flatten()
}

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
            listener("PLAINTEXT", ListenerRole::Broker, BROKER_PORT),
            listener("CONTROLLER", ListenerRole::Controller, CONTROLLER_PORT),
        ],
        offsets_topic_partition_count: 1,
        offsets_topic_replication_factor: 1,
        transactions: transactions::TransactionConfig {
            topic_partition_count: 1,
            topic_replication_factor: 1,
            topic_isr_min: 1,
            ..Default::default()
        },
        ..NodeConfig::new(NodeId(1), DIR.into())
    }
}

async fn format(host: &Host) {
    let format = Format {
        cluster_id: seeds::CLUSTER_ID.to_owned(),
        node_id: NodeId(1),
        log_dirs: vec![DIR.into()],
        metadata_log_dir: Path::new(DIR).to_owned(),
        feature_levels: [("eligible.leader.replicas.version", 1), ("metadata.version", 30)]
            .map(|(name, level)| (name.to_owned(), level))
            .into(),
        controllers: InitialControllers::Standalone(ControllerEndpoint {
            listener: "CONTROLLER".to_owned(),
            host: HOST.to_owned(),
            port: CONTROLLER_PORT,
        }),
        ignore_formatted: false,
    };
    format.run(&host.boot()).await.expect("it is formatted");
}
