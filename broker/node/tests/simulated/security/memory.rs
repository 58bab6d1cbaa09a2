//! Clients, nodes and connections that have not logged in never wait for each other's memory. The followers here share
//! their listener with clients.

use wire::{ApiKey, Encoder, Message, RequestHeader, SaslAuthenticateRequest};

use super::*;
use crate::produce_of;
use crate::socket::Socket;

const FOLLOWER: &str = "node-3";
/// Enough for a follower's full fetch to be counted.
const PARTITION_COUNT: usize = 200;
/// The size of the frames that fill a pool.
const FRAME_BYTES: usize = 400 << 10;

/// The pools of a limit of 32 MiB.
fn small_pools(config: &mut NodeConfig) {
    config.request_memory_bytes = 8 << 20;
    config.request_bytes_max = 4 << 20;
    config.memory.node_request_bytes = 1 << 20;
    config.memory.login_request_bytes = 256 << 10;
    config.memory.connection_buffer_bytes = 8 << 10;
    config.security.unauthenticated_count_max = 2048;
}

/// The beginning of a request that is never completed.
fn stalled_frame(key: ApiKey, client_id: &str) -> bytes::Bytes {
    let header = RequestHeader {
        request_api_key: key.key(),
        client_id: Some(client_id.to_owned()),
        ..Default::default()
    };
    let mut encoder = Encoder::new();
    encoder.i32(FRAME_BYTES as i32);
    header.encode(&mut encoder, 1).unwrap();
    encoder.bytes(&[0; 40_000], false).unwrap();
    encoder.into_bytes().unwrap()
}

impl Cluster<'_> {
    /// Checks that a new client can log in and write a record at once.
    async fn assert_writes_at_once(&self, acks: i16, value_bytes: usize) {
        let started = self.world.now();
        let connection = self.connect(Some(scram("admin"))).await.unwrap();
        let request =
            wire::ProduceRequest { acks, ..produce_of(model::TimestampMs(1), &vec![7; value_bytes]) };
        let response = connection.request_at(&request, PRODUCE_VERSION, LIMIT).await.unwrap();
        let took = self.world.now().saturating_since(started);
        assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
        assert!(took < 2 * SECOND, "the write took {took:?}");
    }

    /// Connections that stall in their first frame.
    async fn strangers(&self, host: &str, port: u16, count: usize) -> Vec<Socket> {
        let mut strangers = Vec::new();
        for _ in 0..count {
            let mut stranger = Socket::connect(&self.env, host, port).await;
            stranger.send(stalled_frame(ApiKey::ApiVersions, "")).await;
            strangers.push(stranger);
        }
        strangers
    }
}

#[test]
fn a_write_that_waits_for_a_follower_holds_no_request_memory() {
    with_cluster(small_pools, async |cluster| {
        cluster.assert_writes_at_once(-1, 1).await;
        cluster.world.host(FOLLOWER).pause();
        let request = produce_of(model::TimestampMs(1), &vec![7; FRAME_BYTES]);
        let mut waiting = Vec::new();
        for _ in 0..5 {
            let producer = cluster.connect(Some(scram("admin"))).await.unwrap();
            let responses: Vec<_> =
                (0..4).map(|_| producer.send(&request, PRODUCE_VERSION).unwrap()).collect();
            waiting.push((producer, responses));
        }

        cluster.world.sleep(SECOND / 2).await;
        cluster.assert_writes_at_once(1, FRAME_BYTES).await;
        cluster.world.host(FOLLOWER).resume();

        for (_producer, responses) in waiting {
            for response in responses {
                assert_eq!(response.wait().await.unwrap().responses[0].partition_responses[0].error_code, 0);
            }
        }
    });
}

/// The clients pose as followers, which their permissions do not allow. The follower's first fetch lists all partitions.
#[test]
fn a_follower_reconnects_while_stalled_clients_hold_all_their_memory() {
    with_cluster(small_pools, async |cluster| {
        let assignments = vec![vec![NodeId(2), NodeId(3)]; PARTITION_COUNT];
        let wide = CreateTopic { name: "wide".to_owned(), assignments, ..Default::default() };
        cluster.admin.create_topics(&[wide], false).await.remove(0).1.unwrap();
        cluster.world.sleep(SECOND).await;

        let mut clients = Vec::new();
        for _ in 0..30 {
            let mut client = Socket::open(cluster).await;
            assert_eq!(client.plain("shop").await.error_code, 0);
            client.send(stalled_frame(ApiKey::Fetch, "broker-3-fetcher-0")).await.unwrap();
            clients.push(client);
        }

        cluster.world.host(FOLLOWER).reset_connections();
        cluster.world.sleep(SECOND).await;
        cluster.assert_writes_at_once(-1, 1).await;
    });
}

#[test]
fn connections_that_never_log_in_delay_no_client_node_or_login() {
    with_cluster(small_pools, async |cluster| {
        let _strangers =
            [cluster.strangers(BROKER, 9092, 300).await, cluster.strangers("node-1", 9093, 300).await];
        cluster.assert_writes_at_once(-1, 100_000).await;

        let started = cluster.world.now();
        let mut client = Socket::open(cluster).await;
        assert_eq!(client.handshake("PLAIN", 1).await, ErrorCode::None);
        let long_token = SaslAuthenticateRequest { auth_bytes: vec![b'a'; 20_000].into() };
        let response = client.request(&long_token, 1).await.unwrap();
        assert_eq!(response.error_code, ErrorCode::SaslAuthenticationFailed.code());
        // The broker forwards this in a request that is large enough to be counted.
        let assignments = vec![vec![NodeId(2)]; 1000];
        let wide = CreateTopic { name: "wide".to_owned(), assignments, ..Default::default() };
        cluster.admin.create_topics(&[wide], true).await.remove(0).1.unwrap();
        let took = cluster.world.now().saturating_since(started);
        assert!(took < SECOND, "{took:?}");
    });
}

#[test]
fn connections_that_never_log_in_make_room_at_the_connection_limit() {
    let few_connections = |config: &mut NodeConfig| {
        small_pools(config);
        config.connection_count_max = 40;
    };
    with_cluster(few_connections, async |cluster| {
        let _strangers = cluster.strangers(BROKER, 9092, 60).await;
        cluster.assert_writes_at_once(-1, 1).await;
    });
}
