//! The metadata that is new in Kafka 4.4: an ACL for a subnet, and an unregistered controller.

use std::time::Duration;

use anyhow::{Result, ensure};
use client::{Client, ClientConfig, Sasl};
use env::machine::Machine;
use model::{ErrorCode, NodeId, PartitionIndex, TimestampMs, TopicPartition, Uuid};
use records::BatchBuilder;
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType};
use wire::ControllerRegistrationRequest;
use wire::controller_registration_request::Feature;

use crate::harness::cluster::nodes::Cluster;

const FORMER_CONTROLLER: NodeId = NodeId(9);

/// Creates a topic to which the clients' subnet may not write, and registers and unregisters a controller.
pub fn write(cluster: &Cluster, topic: &str) -> Result<()> {
    cluster.create_topic(topic, 1)?;
    let allow = Acl {
        resource_type: ResourceType::Topic,
        resource_name: topic.to_owned(),
        pattern_type: PatternType::Literal,
        principal: "User:*".to_owned(),
        host: "*".to_owned(),
        operation: Operation::All,
        permission: Permission::Allow,
    };
    let deny = Acl {
        host: "10.0.0.0/8".to_owned(),
        operation: Operation::Write,
        permission: Permission::Deny,
        ..allow.clone()
    };

    let active = &cluster.members[usize::from(cluster.active_controller()?) - 1];
    let address = format!("{}:9093", active.host.address());
    cluster.with_client(|client| async move {
        for (_, created) in client.create_acls(&[allow, deny]).await {
            created?;
        }

        register_controller(&client, address).await?;
        Ok(client.unregister_controller(FORMER_CONTROLLER).await?)
    })
}

/// Checks that what [`write`] has done still holds, and that no level has changed.
pub fn check(cluster: &Cluster, topic: &str) -> Result<()> {
    let partition = TopicPartition::new(topic, PartitionIndex(0));
    cluster.with_client(|client| async move {
        let features = client.describe_features().await?;
        let levels = ["metadata.version", "share.version"].map(|name| features[name].finalized);
        ensure!(levels == [33, 2], "the levels are {features:?}");

        let mut batch = BatchBuilder::new();
        batch.push(TimestampMs(0), None, Some(b"denied"), &[]);
        let (_, written) = client.produce_batches(&[(partition, batch.build())].into()).await.remove(0);
        let code = written.as_ref().err().and_then(|error| error.code());
        ensure!(
            code == Some(ErrorCode::TopicAuthorizationFailed),
            "a write from the denied subnet got {written:?}"
        );

        let again = client.unregister_controller(FORMER_CONTROLLER).await;
        let code = again.as_ref().err().and_then(|error| error.code());
        ensure!(
            code == Some(ErrorCode::ControllerIdNotRegistered),
            "unregistering the controller again got {again:?}"
        );
        Ok(())
    })
}

async fn register_controller(client: &Client<Machine>, active: String) -> Result<()> {
    let features = client.describe_features().await?.into_iter().map(|(name, feature)| Feature {
        name,
        min_supported_version: feature.supported_min,
        max_supported_version: feature.supported_max,
    });
    let request = ControllerRegistrationRequest {
        controller_id: FORMER_CONTROLLER.0,
        incarnation_id: Uuid([9; 16]),
        features: features.collect(),
        ..Default::default()
    };

    let mut config = ClientConfig { bootstrap: vec![active], is_pinned: true, ..ClientConfig::default() };
    config.connection.sasl = Some(Sasl::Plain { user: "node".to_owned(), password: "secret".into() });
    let controller = Client::new(client.env().clone(), config)?;
    let response = controller.any_broker().await?.request(&request, Duration::from_secs(60)).await?;
    ensure!(response.error_code == 0, "the registration of a controller got {response:?}");
    Ok(())
}
