//! DescribeAccess, which has no counterpart in Apache Kafka.

use wire::DescribeAccessRequest;

use super::*;

#[test]
fn describe_access_reports_another_users_rights_and_grants_none() {
    with_cluster(
        |_| {},
        async |cluster| {
            let shop = cluster.shop().await;
            let describe = async |request| {
                let topics = vec![TOPIC.to_owned(), "_schemas".to_owned()];
                let response =
                    shop.request(&DescribeAccessRequest { topics, ..request }, LIMIT).await.unwrap();
                let reads =
                    response.topic_operations.iter().map(|all| all & 1 << Operation::Read.code() != 0);
                (ErrorCode::from_code(response.error_code), response.principal, reads.collect::<Vec<_>>())
            };

            let login = |user: &str, password: &str| DescribeAccessRequest {
                user: Some(user.to_owned()),
                password: Some(password.to_owned()),
                ..Default::default()
            };
            let named =
                |name: &str| DescribeAccessRequest { principal: Some(name.to_owned()), ..Default::default() };
            assert_eq!(describe(login("shop", "shop")).await.0, ErrorCode::ClusterAuthorizationFailed);

            let on_cluster = allow(Operation::Describe, ResourceType::Cluster, "kafka-cluster");
            cluster.grant(&[on_cluster, allow(Operation::Read, ResourceType::Topic, TOPIC)]).await;
            for (request, principal, reads) in [
                (login("shop", "shop"), "User:shop", [true, false]),
                (named("User:other"), "User:other", [false, false]),
                (named("Ottla:schema-registry"), "Ottla:schema-registry", [false, true]),
                (login("admin", "admin"), "User:admin", [true, true]),
            ] {
                assert_eq!(describe(request).await, (ErrorCode::None, principal.to_owned(), reads.into()));
            }

            assert_eq!(produce(&shop).await, Ok(ErrorCode::TopicAuthorizationFailed));
            for (request, error) in [
                (login("shop", "admin"), ErrorCode::SaslAuthenticationFailed),
                (login("unknown", "unknown"), ErrorCode::SaslAuthenticationFailed),
                (login("shop", ""), ErrorCode::SaslAuthenticationFailed),
                (named("shop"), ErrorCode::InvalidRequest),
                (DescribeAccessRequest::default(), ErrorCode::InvalidRequest),
                (
                    DescribeAccessRequest { token: Some("a".to_owned()), ..named("User:admin") },
                    ErrorCode::InvalidRequest,
                ),
            ] {
                assert_eq!(describe(request).await, (error, String::new(), Vec::new()));
            }
        },
    );
}

#[test]
fn each_wrong_password_has_the_delay_of_a_login_also_when_pipelined() {
    with_cluster(
        |config| config.security.failed_authentication_delay = SECOND,
        async |cluster| {
            let admin = cluster.connect(Some(scram("admin"))).await.unwrap();
            for (password, expected_seconds) in [("shop", 0), ("guess", 4)] {
                let request = DescribeAccessRequest {
                    user: Some("shop".to_owned()),
                    password: Some(password.to_owned()),
                    ..Default::default()
                };
                let started = cluster.world.now();
                for response in [(); 4].map(|()| admin.send(&request, 0).unwrap()) {
                    response.wait().await.unwrap();
                }
                assert_eq!(cluster.world.now().saturating_since(started).as_secs(), expected_seconds);
            }
        },
    );
}
