//! The ACLs of the groups that a token lists. `cargo verify acl-oracle` compares every API with Apache Kafka.

use env::Env;
use security::Secret;
use security::delegation::TokenKey;
use security::sasl::ClientExchange;
use serde_json::json;
use wire::create_topics_request::CreatableTopic;
use wire::{
    CreateDelegationTokenRequest, CreateTopicsRequest, DescribeAccessRequest, DescribeSessionRequest,
    FetchRequest, SaslAuthenticateRequest,
};

use super::*;
use crate::fetch;
use crate::socket::Socket;

const DENIED: ErrorCode = ErrorCode::TopicAuthorizationFailed;

fn for_group(name: &str, permission: Permission, operation: Operation, topic: &str) -> Acl {
    Acl { principal: format!("Group:{name}"), permission, ..allow(operation, ResourceType::Topic, topic) }
}

impl Cluster<'_> {
    /// A token of `shop`.
    fn token(&self, groups: &[&str]) -> Secret {
        let claims = [("sub".to_owned(), "shop".into()), ("groups".to_owned(), json!(groups))];
        security::oauth::unsecured_token(claims.into_iter().collect(), self.env.wall_clock(), 60 * SECOND)
    }

    /// Logs in, or re-authenticates.
    async fn present(&self, socket: &mut Socket, groups: &[&str]) {
        assert_eq!(socket.handshake("OAUTHBEARER", 1).await, ErrorCode::None);
        let auth_bytes = ClientExchange::bearer(&self.token(groups), &Default::default()).1.into();
        let response = socket.request(&SaslAuthenticateRequest { auth_bytes }, 1).await.unwrap();
        assert_eq!((response.error_code, response.auth_bytes.len()), (0, 0));
    }

    async fn member_of(&self, groups: &[&str]) -> Socket {
        let mut socket = Socket::open(self).await;
        self.present(&mut socket, groups).await;
        socket
    }
}

async fn fetch_error(socket: &mut Socket, request: &FetchRequest) -> ErrorCode {
    let response = socket.request(request, FETCH_VERSION).await.unwrap();
    ErrorCode::from_code(response.responses[0].partitions[0].error_code)
}

#[test]
fn a_denial_of_any_group_wins_and_no_group_is_a_wildcard() {
    with_cluster(
        |_| {},
        async |cluster| {
            let acls =
                [("readers", Permission::Allow), ("*", Permission::Allow), ("banned", Permission::Deny)];
            cluster.grant(&acls.map(|(name, effect)| for_group(name, effect, Operation::Read, TOPIC))).await;

            for (groups, expected) in [
                (&["other", "readers"][..], ErrorCode::None),
                (&["readers", "banned"], DENIED),
                (&["Readers", "other"], DENIED),
                (&[], DENIED),
            ] {
                let mut member = cluster.member_of(groups).await;
                assert_eq!(fetch_error(&mut member, &fetch(0)).await, expected, "{groups:?}");
            }
        },
    );
}

#[test]
fn a_reauthentication_replaces_the_groups_also_for_an_idle_fetch_session() {
    with_cluster(
        |_| {},
        async |cluster| {
            cluster.grant(&[for_group("readers", Permission::Allow, Operation::Read, TOPIC)]).await;
            let mut member = cluster.member_of(&["readers"]).await;
            let opening = FetchRequest { session_epoch: 0, ..fetch(0) };
            let session_id = member.request(&opening, FETCH_VERSION).await.unwrap().session_id;
            let next =
                |session_epoch| FetchRequest { session_id, session_epoch, topics: Vec::new(), ..fetch(0) };
            assert_eq!(member.request(&next(1), FETCH_VERSION).await.unwrap().responses, []);

            cluster.present(&mut member, &["others"]).await;
            assert_eq!(fetch_error(&mut member, &next(2)).await, DENIED);
            assert_eq!(
                member.request(&DescribeSessionRequest::default(), 0).await.unwrap().groups,
                ["others"]
            );
        },
    );
}

#[test]
fn the_controller_authorizes_a_forwarded_request_with_the_groups() {
    let only_the_controller_authorizes = |config: &mut NodeConfig| {
        config.security.authorizer.as_mut().unwrap().only_logs_denials = config.node_id != NodeId(1);
    };
    with_cluster(only_the_controller_authorizes, async |cluster| {
        let acls = [("makers", Permission::Allow), ("banned", Permission::Deny)];
        cluster.grant(&acls.map(|(name, effect)| for_group(name, effect, Operation::Create, "orders"))).await;

        let topic = CreatableTopic {
            name: "orders".to_owned(),
            num_partitions: 1,
            replication_factor: 1,
            ..Default::default()
        };
        let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 10_000, ..Default::default() };
        for (groups, expected) in
            [(&[][..], DENIED), (&["makers", "banned"], DENIED), (&["makers"], ErrorCode::None)]
        {
            let response = cluster.member_of(groups).await.request(&request, 7).await.unwrap();
            assert_eq!(ErrorCode::from_code(response.topics[0].error_code), expected, "{groups:?}");
        }
    });
}

#[test]
fn a_session_with_groups_gets_no_delegation_token() {
    with_cluster(
        |config| config.security.token_key = TokenKey::new("key"),
        async |cluster| {
            let request = CreateDelegationTokenRequest { max_lifetime_ms: -1, ..Default::default() };
            for (groups, expected) in
                [(&[][..], ErrorCode::None), (&["a"], ErrorCode::DelegationTokenRequestNotAllowed)]
            {
                let response = cluster.member_of(groups).await.request(&request, 2).await.unwrap();
                assert_eq!(ErrorCode::from_code(response.error_code), expected);
            }
        },
    );
}

#[test]
fn describe_access_has_the_groups_and_refuses_a_client_that_would_lose_them() {
    with_cluster(
        |_| {},
        async |cluster| {
            let on_cluster = allow(Operation::Describe, ResourceType::Cluster, security::acl::CLUSTER_NAME);
            cluster
                .grant(&[on_cluster, for_group("readers", Permission::Allow, Operation::Read, TOPIC)])
                .await;
            let registry = cluster.shop().await;

            let token = Some(cluster.token(&["readers"]).expose().to_owned());
            let login = DescribeAccessRequest { token, ..Default::default() };
            let of_old_registry = registry.request_at(&login, 0, LIMIT).await.unwrap();
            assert_eq!(of_old_registry.error_code, ErrorCode::InvalidRequest.code());

            let identified = registry.request(&login, LIMIT).await.unwrap();
            for (groups, may_read) in [(identified.groups, true), (Vec::new(), false)] {
                let principal = Some(identified.principal.clone());
                let request = DescribeAccessRequest {
                    principal,
                    groups,
                    topics: vec![TOPIC.to_owned()],
                    ..Default::default()
                };
                let operations = registry.request(&request, LIMIT).await.unwrap().topic_operations[0];
                assert_eq!(operations & 1 << Operation::Read.code() != 0, may_read);
            }
        },
    );
}
