//! Quotas throttle a client, and report the throttle time to it.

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
            let (shop, admin) = (cluster.shop().await, cluster.connect(Some(scram("admin"))).await.unwrap());
            // 400 kB, of which the first 100 kB are the burst.
            for (connection, seconds) in [(&shop, 28..32), (&admin, 0..2)] {
                let (started, mut throttle) = (cluster.env.now(), 0);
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
            let (started, mut bytes) = (cluster.env.now(), 0);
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
