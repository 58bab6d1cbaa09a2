//! Who may name a dead-letter queue, and the write to it between brokers that log in.

use client::ConfigResource;
use wire::alter_configs_request::{AlterConfigsRequest, AlterConfigsResource, AlterableConfig};

use super::*;
use crate::share_groups::worker::{GROUP, QUEUE, REJECT, TOPIC_KEY, Worker};

#[test]
fn naming_a_queue_needs_write_on_its_topic_in_both_apis() {
    with_cluster(
        |_| {},
        async |cluster| {
            let shop = Worker(client(&cluster.env, Some(scram("shop"))));
            let connection = cluster.shop().await;
            let set = async |topic: &str| {
                let group = ConfigResource::group(GROUP);
                let resource = AlterConfigsResource {
                    resource_type: group.kind as i8,
                    resource_name: GROUP.to_owned(),
                    configs: vec![AlterableConfig {
                        name: TOPIC_KEY.to_owned(),
                        value: Some(topic.to_owned()),
                    }],
                };

                let request = AlterConfigsRequest { resources: vec![resource], validate_only: false };
                let replaced = connection.request(&request, LIMIT).await.unwrap().responses[0].error_code;
                let altered = shop.set(group, TOPIC_KEY, topic).await;
                [
                    ErrorCode::from_code(replaced),
                    altered.err().map_or(ErrorCode::None, |it| it.code().unwrap()),
                ]
            };

            cluster.grant(&[allow(Operation::AlterConfigs, ResourceType::Group, GROUP)]).await;
            assert_eq!(set(QUEUE).await, [ErrorCode::TopicAuthorizationFailed; 2]);
            assert_eq!(set("").await, [ErrorCode::None; 2]);

            let denial = Acl {
                permission: Permission::Deny,
                ..allow(Operation::Write, ResourceType::Topic, "dlq.other")
            };
            cluster.grant(&[allow(Operation::Write, ResourceType::Topic, "*"), denial]).await;
            assert_eq!(set(QUEUE).await, [ErrorCode::None; 2]);
            assert_eq!(set(" dlq.other ").await, [ErrorCode::TopicAuthorizationFailed; 2]);
        },
    );
}

#[test]
fn a_broker_logs_in_to_the_leader_of_the_queue() {
    with_cluster(
        |_| {},
        async |cluster| {
            let worker = Worker::start(&cluster.admin).await;
            worker.create_queue(3, &[]).await;
            let leader = cluster.admin.broker(NodeId(2), client::Lane::Shared).await.unwrap();
            leader.send(&crate::produce(), 9).unwrap().wait().await.unwrap();

            worker.acknowledge(&[REJECT]).await;

            assert_eq!(worker.settled_start().await, 1);
            assert_eq!(worker.copied_sizes().await, [Some(5)]);
        },
    );
}
