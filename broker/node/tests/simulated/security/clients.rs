//! DescribeClients and DescribeSession, which have no counterparts in Apache Kafka.

use wire::describe_clients_response::ClientConnection;
use wire::{DescribeClientsRequest, DescribeSessionRequest, FetchRequest};

use super::*;

/// All pages, or the error code.
async fn list(
    caller: &Connection<SimEnv>,
    mut request: DescribeClientsRequest,
) -> Result<Vec<ClientConnection>, ErrorCode> {
    let mut connections = Vec::new();
    loop {
        let page = caller.request(&request, LIMIT).await.unwrap();
        if page.error_code != 0 {
            return Err(ErrorCode::from_code(page.error_code));
        }

        assert!(page.connections.len() <= request.limit as usize);
        connections.extend(page.connections);
        if page.next_after_connection_id < 0 {
            return Ok(connections);
        }
        request.after_connection_id = page.next_after_connection_id;
    }
}

fn users_of_topic() -> DescribeClientsRequest {
    DescribeClientsRequest { topics: Some(vec![TOPIC.to_owned()]), ..Default::default() }
}

#[test]
fn pages_list_each_producer_once_and_no_follower_or_closed_connection() {
    with_cluster(
        |_| {},
        async |cluster| {
            let admin = cluster.connect(Some(scram("admin"))).await.unwrap();
            let denied = cluster.shop().await;
            assert_eq!(produce(&denied).await, Ok(ErrorCode::TopicAuthorizationFailed));

            cluster.grant(&[allow(Operation::Write, ResourceType::Topic, TOPIC)]).await;
            let mut producers = Vec::new();
            for _ in 0..6 {
                let producer = cluster.shop().await;
                assert_eq!(produce(&producer).await, Ok(ErrorCode::None));
                producers.push(producer);
            }
            producers[2].close();
            cluster.world.sleep(SECOND).await;

            let listed = list(&admin, DescribeClientsRequest { limit: 2, ..users_of_topic() }).await.unwrap();
            assert_eq!(listed.len(), 5);
            for connection in listed {
                assert_eq!(connection.principal, "User:shop");
                assert!(connection.software_name.is_some());
                assert!((1..connection.bytes_in).contains(&connection.topics[0].bytes_written));
                assert_eq!(connection.topics[0].since_read_ms, -1);
            }

            let all = list(&admin, DescribeClientsRequest::default()).await.unwrap();
            assert!(all.iter().all(|connection| connection.client_id.as_deref() == Some("ottla")), "{all:?}");
        },
    );
}

#[test]
fn a_consumer_of_an_idle_topic_still_reads_it() {
    with_cluster(
        |_| {},
        async |cluster| {
            let consumer = cluster.connect(Some(scram("admin"))).await.unwrap();
            let opening = FetchRequest { session_epoch: 0, ..crate::fetch(0) };
            let session_id = consumer.request_at(&opening, FETCH_VERSION, LIMIT).await.unwrap().session_id;
            for session_epoch in 1..20 {
                cluster.world.sleep(SECOND).await;
                let next = FetchRequest { session_id, session_epoch, topics: Vec::new(), ..opening.clone() };
                assert_eq!(consumer.request_at(&next, FETCH_VERSION, LIMIT).await.unwrap().error_code, 0);
            }

            let listed = list(&consumer, users_of_topic()).await.unwrap();
            assert!((0..1000).contains(&listed[0].topics[0].since_read_ms), "{listed:?}");
        },
    );
}

#[test]
fn a_caller_sees_only_the_topics_that_it_may_describe() {
    with_cluster(
        |_| {},
        async |cluster| {
            let producer = cluster.connect(Some(scram("admin"))).await.unwrap();
            assert_eq!(produce(&producer).await, Ok(ErrorCode::None));

            let shop = cluster.shop().await;
            let topic_count = async |request| {
                Ok(list(&shop, request).await?.iter().flat_map(|client| &client.topics).count())
            };
            assert_eq!(topic_count(Default::default()).await, Err(ErrorCode::ClusterAuthorizationFailed));

            cluster.grant(&[allow(Operation::Describe, ResourceType::Cluster, "kafka-cluster")]).await;
            assert_eq!(topic_count(Default::default()).await, Ok(0));
            assert_eq!(topic_count(users_of_topic()).await, Err(ErrorCode::TopicAuthorizationFailed));

            cluster.grant(&[allow(Operation::Describe, ResourceType::Topic, TOPIC)]).await;
            assert_eq!(topic_count(users_of_topic()).await, Ok(1));
        },
    );
}

#[test]
fn a_user_without_permissions_learns_its_session() {
    with_cluster(
        |_| {},
        async |cluster| {
            let login = Sasl::Plain { user: "shop".to_owned(), password: "shop".into() };
            let shop = cluster.connect(Some(login)).await.unwrap();
            let session = shop.request(&DescribeSessionRequest::default(), LIMIT).await.unwrap();

            assert_eq!(session.principal, "User:shop");
            assert_eq!(session.sasl_mechanism.as_deref(), Some("PLAIN"));
            assert!((1..=PLAIN_LIFETIME.as_millis() as i64).contains(&session.lifetime_ms));
            assert!(session.has_authorizer && !session.is_super_user);
        },
    );
}
