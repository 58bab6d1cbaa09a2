//! Quotas throttle a client, and report the throttle time to it. They never throttle a node.

use client::QuotaEntity;
use env::Env;
use model::TimestampMs;
use wire::create_topics_request::CreatableTopic;

use super::*;
use crate::{fetch, produce_of};

async fn set_quota(cluster: &Cluster<'_>, entity: QuotaEntity, key: &str, value: f64) {
    let changes = [(entity, [(key.to_owned(), Some(value))].into())].into();
    cluster.admin.alter_client_quotas(&changes).await.remove(0).1.unwrap();
    cluster.grant(&[allow(Operation::All, ResourceType::Topic, "*")]).await;
}

#[test]
fn a_client_that_ignores_its_throttle_time_still_gets_only_its_byte_rate() {
    with_cluster(
        |_| {},
        async |cluster| {
            set_quota(cluster, QuotaEntity::user("shop"), "producer_byte_rate", 10_000.0).await;
            set_quota(cluster, QuotaEntity::user("shop"), "consumer_byte_rate", 10_000.0).await;
            let request = produce_of(TimestampMs(1), &[0; 10_000]);
            let shop = cluster.shop().await;
            let admin = cluster.connect(Some(scram("admin"))).await.unwrap();

            // 400 kB, of which the first 100 kB are the burst.
            for (connection, seconds) in [(&shop, 28..32), (&admin, 0..2)] {
                let started = cluster.env.now();
                let mut throttle = 0;
                for _ in 0..40 {
                    throttle = connection
                        .request_at(&request, PRODUCE_VERSION, LIMIT)
                        .await
                        .unwrap()
                        .throttle_time_ms;
                }
                assert!(seconds.contains(&cluster.env.now().saturating_since(started).as_secs()));
                assert_eq!(throttle > 900, seconds.start > 0, "{throttle}");
            }

            let started = cluster.env.now();
            let mut bytes = 0;
            while bytes < 400_000 {
                let response = shop.request_at(&fetch(0), FETCH_VERSION, LIMIT).await.unwrap();
                bytes +=
                    response.responses[0].partitions[0].records.as_ref().unwrap().as_bytes().unwrap().len();
            }

            assert!((28..33).contains(&cluster.env.now().saturating_since(started).as_secs()));
        },
    );
}

#[test]
fn the_controller_limits_the_mutations_of_a_forwarded_request() {
    with_cluster(
        |_| {},
        async |cluster| {
            set_quota(cluster, QuotaEntity::user("shop"), "controller_mutation_rate", 1.0).await;
            let topic = |name: &str| CreatableTopic {
                name: name.to_owned(),
                num_partitions: 20,
                replication_factor: 1,
                ..Default::default()
            };

            let request = wire::CreateTopicsRequest {
                topics: vec![topic("a"), topic("b")],
                timeout_ms: 1000,
                validate_only: false,
            };
            let response = cluster.shop().await.request(&request, LIMIT).await.unwrap();
            let errors: Vec<_> =
                response.topics.iter().map(|topic| ErrorCode::from_code(topic.error_code)).collect();
            assert_eq!(
                (errors, response.throttle_time_ms),
                (vec![ErrorCode::None, ErrorCode::ThrottlingQuotaExceeded], 9000)
            );
        },
    );
}

#[test]
fn connections_beyond_an_addresss_rate_are_delayed_or_closed() {
    with_cluster(
        |_| {},
        async |cluster| {
            set_quota(
                cluster,
                QuotaEntity([("ip".to_owned(), None)].into()),
                "connection_creation_rate",
                1.0,
            )
            .await;

            let started = cluster.env.now();
            for _ in 0..20 {
                cluster.connect(None).await.unwrap();
            }

            assert!((9..=11).contains(&cluster.env.now().saturating_since(started).as_secs()));
            let at_once = futures::future::join_all((0..5).map(|_| cluster.connect(None))).await;
            assert_eq!(at_once.iter().filter(|connected| connected.is_ok()).count(), 1);
        },
    );
}

/// The client id of broker 3 on its connections to [`BROKER`].
const FETCHER: &str = "broker-3-fetcher-0";

fn default_entity(entity_type: &str) -> QuotaEntity {
    QuotaEntity([(entity_type.to_owned(), None)].into())
}

/// Gives every client the permissions of a node.
fn without_authorizer(config: &mut NodeConfig) {
    config.security.authorizer = None;
}

async fn set_default_quota(cluster: &Cluster<'_>, entity_type: &str, key: &str, value: f64) {
    let changes = [(default_entity(entity_type), [(key.to_owned(), Some(value))].into())].into();
    cluster.admin.alter_client_quotas(&changes).await.remove(0).1.unwrap();
    cluster.world.sleep(SECOND).await;
}

/// Connects with the nodes' user and a node's client id.
async fn connect_as(cluster: &Cluster<'_>, host: &str, port: u16, client_id: &str) -> Connection<SimEnv> {
    let config = ConnectionConfig {
        sasl: Some(scram("admin")),
        client_id: client_id.to_owned(),
        ..Default::default()
    };
    Connection::connect(&cluster.env, host, port, &config).await.unwrap()
}

/// What a broker sends first on a connection to another.
fn replica_fetch() -> wire::FetchRequest {
    wire::FetchRequest { replica_id: 3, topics: Vec::new(), ..fetch(0) }
}

#[test]
fn the_topics_that_a_broker_creates_count_towards_no_mutation_quota() {
    for entity_type in ["user", "client-id"] {
        let large_topics = |config: &mut NodeConfig| {
            without_authorizer(config);
            config.partition_count_default = Some(50);
        };
        with_cluster(large_topics, async |cluster| {
            set_default_quota(cluster, entity_type, "controller_mutation_rate", 1.0).await;
            let shop = cluster.shop().await;
            let started = cluster.env.now();
            for name in ["first", "second"] {
                let topic = wire::metadata_request::MetadataRequestTopic {
                    name: Some(name.to_owned()),
                    ..Default::default()
                };
                let request = wire::MetadataRequest {
                    topics: Some(vec![topic]),
                    allow_auto_topic_creation: true,
                    ..Default::default()
                };
                while shop.request(&request, LIMIT).await.unwrap().topics[0].error_code != 0 {
                    cluster.world.sleep(SECOND / 10).await;
                }
            }
            assert!(cluster.env.now().saturating_since(started) < 5 * SECOND, "{entity_type}");

            // Neither a node's user and client id nor a broker that forwards the request frees a client.
            for (host, port, client_id) in [("node-1", 9093, "raft-client-2"), (BROKER, 9092, FETCHER)] {
                let topic = CreatableTopic {
                    name: client_id.to_owned(),
                    num_partitions: 20,
                    replication_factor: 1,
                    ..Default::default()
                };
                let request =
                    wire::CreateTopicsRequest { topics: vec![topic], timeout_ms: 1000, validate_only: false };
                let response =
                    connect_as(cluster, host, port, client_id).await.request(&request, LIMIT).await;
                assert!(response.unwrap().throttle_time_ms > 0, "{client_id}");
            }
        });
    }
}

#[test]
fn only_a_request_of_a_node_exempts_a_connection_and_never_from_the_produce_quota() {
    with_cluster(without_authorizer, async |cluster| {
        set_default_quota(cluster, "user", "producer_byte_rate", 1000.0).await;
        set_default_quota(cluster, "user", "consumer_byte_rate", 1000.0).await;
        let connect = async || connect_as(cluster, BROKER, 9092, FETCHER).await;
        let is_throttled = async |connection: &Connection<SimEnv>| {
            connection.request_at(&fetch(0), FETCH_VERSION, LIMIT).await.unwrap().throttle_time_ms > 0
        };
        let client = connect().await;
        let broker = connect().await;
        let producer = connect().await;
        for connection in [&broker, &producer] {
            connection.request_at(&replica_fetch(), FETCH_VERSION, LIMIT).await.unwrap();
        }

        let request = produce_of(TimestampMs(1), &[0; 50_000]);
        assert!(producer.request_at(&request, PRODUCE_VERSION, LIMIT).await.unwrap().throttle_time_ms > 0);
        assert_eq!([is_throttled(&client).await, is_throttled(&broker).await], [true, false]);
    });
}

#[test]
fn a_follower_connects_beyond_the_connection_rate_and_a_client_with_its_id_does_not() {
    // Not even one connection is within a quota.
    let without_burst = |config: &mut NodeConfig| {
        without_authorizer(config);
        config.security.quota_windows.burst = Duration::ZERO;
        config.security.quota_windows.window = SECOND / 10;
    };
    with_cluster(without_burst, async |cluster| {
        let producer = cluster.shop().await;
        set_default_quota(cluster, "ip", "connection_creation_rate", 1.0).await;
        assert!(cluster.connect(Some(scram("shop"))).await.is_err());
        let consumer = connect_as(cluster, BROKER, 9092, FETCHER).await;
        assert!(consumer.request_at(&fetch(0), FETCH_VERSION, LIMIT).await.is_err());
        assert!(produce(&connect_as(cluster, BROKER, 9092, FETCHER).await).await.is_err());

        assert_eq!(produce(&producer).await, Ok(ErrorCode::None));
        cluster.world.host("node-3").reset_connections();
        assert_eq!(produce(&producer).await, Ok(ErrorCode::None), "the follower has connected again");
    });
}

#[test]
fn neither_a_replica_fetch_nor_a_new_connection_evades_the_consumer_quota() {
    with_cluster(without_authorizer, async |cluster| {
        let request = produce_of(TimestampMs(1), &[0; 50_000]);
        cluster.shop().await.request_at(&request, PRODUCE_VERSION, LIMIT).await.unwrap();
        set_default_quota(cluster, "user", "consumer_byte_rate", 1000.0).await;

        let mut batch_count = 0;
        for _ in 0..10 {
            let connection = connect_as(cluster, BROKER, 9092, "consumer").await;
            let failing = wire::FetchRequest { replica_id: 99, ..fetch(0) };
            if batch_count == 0 {
                connection.request_at(&failing, FETCH_VERSION, LIMIT).await.unwrap();
            }

            let response = connection.request_at(&fetch(0), FETCH_VERSION, LIMIT).await.unwrap();
            assert!(response.throttle_time_ms > 0);
            let records = response
                .responses
                .iter()
                .flat_map(|it| &it.partitions)
                .filter_map(|it| it.records.as_ref()?.as_bytes());
            batch_count += records.filter(|bytes| !bytes.is_empty()).count();
        }
        assert_eq!(batch_count, 1);
    });
}
