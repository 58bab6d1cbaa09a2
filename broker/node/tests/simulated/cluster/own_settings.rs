//! A dedicated controller and two brokers whose `server.properties` differ.

use client::{AlterConfig, AlterConfigOp, ConfigResource, Lane, UpgradeType};
use ottla_node::ControllerAddress;
use wire::controller_registration_request::Feature;
use wire::metadata_request::MetadataRequestTopic;

use super::*;

const LIMIT: Duration = Duration::from_secs(10);

/// Runs `test` with a client of brokers 2 and 3, and one of controller 1.
fn with_nodes(test: impl AsyncFnOnce(&Client<SimEnv>, &Client<SimEnv>)) {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let mut controller = config(1);
        controller.listeners.remove(0);
        for (key, value) in [("num.partitions", "4"), ("default.replication.factor", "2")] {
            controller.static_config.insert(key.to_owned(), value.to_owned());
        }
        format_with(&hosts[0], 1, &[1]).await;
        start_with(&hosts[0], controller);

        for (host, node, dir) in [(&hosts[1], 2, "/disk-2"), (&hosts[2], 3, "/disk-3/")] {
            let mut broker = config(node);
            broker.listeners.remove(1);
            broker.static_voters.clear();
            broker.log_dirs = vec![dir.into()];
            broker.bootstrap_controllers = vec![ControllerAddress { host: name(1), port: 9093 }];
            broker.worker_count = 8;
            if node == 2 {
                broker.static_config.insert("num.replica.fetchers".to_owned(), "8".to_owned());
            }
            broker.partition_count_default = (node == 3).then_some(7);
            format_at(&[dir], host, node, &[]).await;
            start_with(host, broker);
        }

        let brokers = client_of_all(&world, &[2, 3]).await;
        let config =
            ClientConfig { bootstrap: vec!["node-1:9093".to_owned()], is_pinned: true, ..Default::default() };
        test(&brokers, &Client::new(brokers.env().clone(), config).unwrap()).await;
    });
}

async fn set(client: &Client<SimEnv>, node: i32, key: &str, value: &str) -> ErrorCode {
    let change = AlterConfig { name: key.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
    let changes = [(ConfigResource::broker(Some(NodeId(node))), vec![change])].into();
    let (_, outcome) = client.incremental_alter_configs(&changes, false).await.remove(0);
    outcome.map_or_else(|error| error.code().unwrap(), |()| ErrorCode::None)
}

#[test]
fn a_node_validates_its_configs_against_its_own_settings() {
    with_nodes(async |brokers, controller| {
        for (client, node, key, value, expected) in [
            (brokers, 2, "num.replica.fetchers", "2", ErrorCode::InvalidRequest),
            (brokers, 2, "num.replica.fetchers", "16", ErrorCode::None),
            (brokers, 2, "num.replica.fetchers", "32", ErrorCode::None),
            // Without the key, eight worker threads give four fetchers, and one gives one.
            (brokers, 3, "num.replica.fetchers", "9", ErrorCode::InvalidRequest),
            (brokers, 3, "num.replica.fetchers", "8", ErrorCode::None),
            (controller, 1, "num.replica.fetchers", "3", ErrorCode::InvalidRequest),
            (brokers, 3, "cordoned.log.dirs", DIR, ErrorCode::InvalidRequest),
            (brokers, 3, "cordoned.log.dirs", "/disk-2", ErrorCode::InvalidRequest),
            (controller, 3, "cordoned.log.dirs", "/disk-3", ErrorCode::InvalidConfig),
            (brokers, 3, "cordoned.log.dirs", "/disk-3", ErrorCode::None),
            (controller, 3, "cordoned.log.dirs", "", ErrorCode::None),
            (controller, 1, "max.connections", "500", ErrorCode::None),
            (controller, 77, "max.connections", "500", ErrorCode::BrokerIdNotRegistered),
        ] {
            assert_eq!(set(client, node, key, value).await, expected, "{key}={value} for node {node}");
        }

        let (_, dirs) = brokers.describe_log_dirs(&[NodeId(3)]).await.remove(0);
        assert_eq!(dirs.unwrap()[0].path, "/disk-3");
    });
}

#[test]
fn an_auto_created_topic_has_the_controllers_defaults_unless_the_broker_sets_them() {
    with_nodes(async |brokers, _| {
        for (node, partition_count) in [(2, 4), (3, 7)] {
            let topics = Some(vec![MetadataRequestTopic { name: Some(name(node)), ..Default::default() }]);
            let request =
                wire::MetadataRequest { topics, allow_auto_topic_creation: true, ..Default::default() };
            brokers.broker(NodeId(node), Lane::Shared).await.unwrap().request(&request, LIMIT).await.unwrap();
            brokers.env().sleep(Duration::from_secs(1)).await;

            let topic = brokers.topic(&name(node)).await.unwrap();
            assert_eq!((topic.partitions.len(), topic.partitions[0].replicas.len()), (partition_count, 2));
        }
    });
}

#[test]
fn a_removed_controller_of_an_older_release_does_not_block_its_own_unregistration() {
    with_nodes(async |brokers, controller| {
        let features =
            [("metadata.version", 30), ("eligible.leader.replicas.version", 1)].map(|(name, max)| Feature {
                name: name.to_owned(),
                min_supported_version: 0,
                max_supported_version: max,
            });
        let request = wire::ControllerRegistrationRequest {
            controller_id: 9,
            features: features.into(),
            ..Default::default()
        };
        let registered = controller.any_broker().await.unwrap().request(&request, LIMIT).await.unwrap();
        assert_eq!(registered.error_code, 0);

        let unregister =
            async |id| brokers.unregister_controller(NodeId(id)).await.map_err(|error| error.code().unwrap());
        assert_eq!(unregister(9).await, Err(ErrorCode::UnsupportedVersion));

        brokers
            .update_features(&[("metadata.version".to_owned(), (33, UpgradeType::Upgrade))].into())
            .await
            .unwrap();
        assert_eq!(unregister(9).await, Ok(()));
        assert_eq!(unregister(9).await, Err(ErrorCode::ControllerIdNotRegistered));
        assert_eq!(unregister(1).await, Err(ErrorCode::InvalidRequest));
    });
}

#[test]
fn an_update_may_name_the_quorums_level_if_it_stays() {
    with_nodes(async |brokers, _| {
        let update = async |level, kind| {
            brokers.update_features(&[("kraft.version".to_owned(), (level, kind))].into()).await
        };

        assert_eq!(update(1, UpgradeType::Upgrade).await, Ok(()));
        assert_eq!(
            update(0, UpgradeType::SafeDowngrade).await.unwrap_err().code(),
            Some(ErrorCode::InvalidUpdateVersion)
        );
    });
}
