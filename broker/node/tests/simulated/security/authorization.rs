//! ACLs on the request path. `cargo verify acl-oracle` compares every API with Apache Kafka.

use client::ConfigResource;
use security::acl::AclFilter;
use wire::FetchRequest;

use super::*;
use crate::fetch;

const DENIED: ErrorCode = ErrorCode::TopicAuthorizationFailed;

async fn fetch_error(connection: &Connection<SimEnv>, request: &FetchRequest) -> ErrorCode {
    let response = connection.request_at(request, FETCH_VERSION, LIMIT).await.unwrap();
    ErrorCode::from_code(response.responses[0].partitions[0].error_code)
}

async fn create(client: &Client<SimEnv>, name: &str) -> Option<ErrorCode> {
    let topic = CreateTopic { name: name.to_owned(), ..Default::default() };
    client.create_topics(&[topic], false).await.remove(0).1.err().map(|error| error.code().unwrap())
}

#[test]
fn acls_apply_to_open_connections_and_fetch_sessions() {
    with_cluster(
        |_| {},
        async |cluster| {
            let shop = cluster.shop().await;
            assert_eq!((produce(&shop).await, fetch_error(&shop, &fetch(0)).await), (Ok(DENIED), DENIED));
            let all_topics = wire::MetadataRequest { topics: None, ..Default::default() };
            assert_eq!(shop.request(&all_topics, LIMIT).await.unwrap().topics, []);

            cluster
                .grant(&[
                    allow(Operation::Write, ResourceType::Topic, TOPIC),
                    allow(Operation::Read, ResourceType::Topic, TOPIC),
                ])
                .await;
            assert_eq!(produce(&shop).await, Ok(ErrorCode::None));
            assert_eq!(shop.request(&all_topics, LIMIT).await.unwrap().topics.len(), 1);
            let as_replica = FetchRequest { replica_id: 3, ..fetch(0) };
            assert_eq!(fetch_error(&shop, &as_replica).await, DENIED, "a follower needs CLUSTER_ACTION");
            let session = shop
                .request_at(&FetchRequest { session_epoch: 0, ..fetch(0) }, FETCH_VERSION, LIMIT)
                .await
                .unwrap();

            assert_eq!(cluster.admin.delete_acls(&[AclFilter::default()]).await.unwrap().len(), 2);
            cluster.world.sleep(SECOND).await;
            let next = FetchRequest {
                session_id: session.session_id,
                session_epoch: 1,
                topics: Vec::new(),
                ..fetch(0)
            };
            assert_eq!((produce(&shop).await, fetch_error(&shop, &next).await), (Ok(DENIED), DENIED));
        },
    );
}

#[test]
fn the_controller_authorizes_a_forwarded_request_as_the_clients() {
    let only_the_controller_authorizes = |config: &mut NodeConfig| {
        config
            .security
            .authorizer
            .iter_mut()
            .for_each(|authorizer| authorizer.only_logs_denials = config.node_id != NodeId(1));
    };
    with_cluster(only_the_controller_authorizes, async |cluster| {
        let shop = client(&cluster.env, Some(scram("shop")));
        assert_eq!(produce(&cluster.shop().await).await, Ok(ErrorCode::None), "the brokers only log");
        assert_eq!(create(&shop, "orders").await, Some(DENIED));
        let own = [allow(Operation::Create, ResourceType::Topic, "orders")];
        let granted = shop.create_acls(&own).await.remove(0).1;
        assert_eq!(granted.unwrap_err().code(), Some(ErrorCode::ClusterAuthorizationFailed));
        cluster.grant(&own).await;
        assert_eq!([create(&shop, "orders").await, create(&shop, "other").await], [None, Some(DENIED)]);
    });
}

#[test]
fn a_client_on_the_controllers_listener_cannot_forge_an_envelope() {
    with_cluster(
        |_| {},
        async |cluster| {
            let config = ConnectionConfig { sasl: Some(scram("shop")), ..Default::default() };
            let controller = Connection::connect(&cluster.env, "node-1", 9093, &config).await.unwrap();
            let envelope = wire::EnvelopeRequest {
                request_principal: Some(b"\0\0\x05User\x06admin\0\0"[..].into()),
                client_host_address: vec![127, 0, 0, 1].into(),
                ..Default::default()
            };

            let denied = ErrorCode::ClusterAuthorizationFailed.code();
            assert_eq!(controller.request(&envelope, LIMIT).await.unwrap().error_code, denied);
            assert_eq!(
                controller.request(&fetch(0), LIMIT).await.unwrap().error_code,
                denied,
                "the metadata log has the credentials"
            );
        },
    );
}

#[test]
fn describe_configs_shows_no_password() {
    let passwords = [
        "listener.name.clients.plain.sasl.jaas.config",
        "ssl.keystore.password",
        "listener.name.clients.ssl.keystore.key",
    ];
    let configure = |config: &mut NodeConfig| {
        config.static_config.extend(passwords.map(|key| (key.to_owned(), "hunter2".to_owned())));
        config.static_config.insert("ottla.internal.listeners".to_owned(), String::new());
    };
    with_cluster(configure, async |cluster| {
        let described = format!(
            "{:?}",
            cluster.admin.describe_configs(&[ConfigResource::broker(Some(NodeId(2)))], None, false).await
        );
        assert!(passwords.iter().all(|key| described.contains(key)) && !described.contains("hunter2"));
        assert!(
            described.contains("ottla.internal.listeners"),
            "the operator recognises a broker with security by it"
        );
    });
}

#[test]
fn a_broker_names_its_privileged_users_to_those_who_may_delete_them() {
    with_cluster(
        |_| {},
        async |cluster| {
            let expected = client::PrivilegedUsers {
                super_users: ["admin".to_owned()].into(),
                node_logins: [(Mechanism::Scram(MECHANISM), "admin".to_owned())].into(),
            };
            let shop = client(&cluster.env, Some(scram("shop")));

            for (operation, expected) in
                [(Operation::DescribeConfigs, Default::default()), (Operation::Alter, expected)]
            {
                cluster.grant(&[allow(operation, ResourceType::Cluster, security::acl::CLUSTER_NAME)]).await;
                assert_eq!(shop.describe_privileged_users(NodeId(3)).await, Ok(expected));
            }

            let all = shop.describe_configs(&[ConfigResource::broker(Some(NodeId(3)))], None, false).await;
            assert!(!format!("{all:?}").contains("ottla.node.logins"), "it is no key of server.properties");
        },
    );
}

#[test]
fn acls_that_are_only_logged_show_in_the_session_and_as_a_warning() {
    use security::acl::Enforcement;

    for (only_logs, enforcement, reasons) in
        [(false, Enforcement::Everywhere, &[][..]), (true, Enforcement::OnlyLogged, &["AclsNotEnforced"])]
    {
        let configure = move |config: &mut NodeConfig| {
            config.security.authorizer.as_mut().unwrap().only_logs_denials = only_logs
        };
        with_cluster(configure, async |cluster| {
            cluster
                .grant(&[allow(Operation::Describe, ResourceType::Cluster, security::acl::CLUSTER_NAME)])
                .await;
            let shop = client(&cluster.env, Some(scram("shop")));
            assert_eq!(shop.describe_session().await.unwrap().enforcement, Some(enforcement));

            let broker = *shop.refresh().await.unwrap().brokers.keys().next().unwrap();
            let problems = shop.describe_broker_problems(broker).await.unwrap();
            assert_eq!(Vec::from_iter(problems.iter().map(|problem| problem.reason.as_str())), reasons);
            assert!(problems.iter().all(|problem| !problem.is_error));
        });
    }
}
