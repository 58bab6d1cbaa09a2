//! The zones of clients, and a topic's leader zone. Each node has a zone of its own.

use client::{AlterConfig, AlterConfigOp, ConfigResource};
use wire::FetchRequest;

use super::*;
use crate::socket::Socket;

const SECOND: Duration = Duration::from_secs(1);

fn in_own_zone(node: i32) -> NodeConfig {
    NodeConfig { rack: Some(format!("zone-{node}")), ..config(node) }
}

async fn set_config(client: &Client<SimEnv>, resource: ConfigResource, name: &str, value: &str) {
    let change = AlterConfig { name: name.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
    let changes = [(resource, vec![change])].into();
    client.incremental_alter_configs(&changes, /* validate_only */ false).await.remove(0).1.unwrap();
    client.env().sleep(SECOND).await;
}

#[test]
fn a_consumer_is_sent_to_the_zone_of_its_address_unless_it_ignores_that() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all_with(&world, &hosts, in_own_zone).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        let leader = partitions(&client).await[0].leader.0;
        let near = leader % 3 + 1;

        let mut socket = Socket::connect(client.env(), &name(leader), 9092).await;
        let mut preferred_replica = async |rack_id: String| {
            let response = socket.request(&FetchRequest { rack_id, ..crate::fetch(0) }, 11).await.unwrap();
            response.responses[0].partitions[0].preferred_read_replica
        };
        assert_eq!(preferred_replica(String::new()).await, -1, "no client has a zone yet");

        set_config(
            &client,
            ConfigResource::broker(None),
            "ottla.client.zones",
            &format!("zone-{near}=10.0.0.0/16"),
        )
        .await;
        assert_eq!(preferred_replica(format!("zone-{leader}")).await, -1, "client.rack comes first");
        for expected in [near, near, near, -1] {
            assert_eq!(preferred_replica(String::new()).await, expected);
        }

        // Our own client reads only from leaders, and says so.
        read(&client, TOPIC, 0..60).await;
    });
}

#[test]
fn leaders_return_to_their_zone_after_a_restart() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let client = start_all_with(&world, &hosts, in_own_zone).await;
        let elect_in_zone_2 = async || {
            client.elect_leaders(ElectionType::Preferred, None).await.unwrap();
            world.sleep(SECOND).await;
            assert_eq!(leads(&client, 2).await, PARTITION_COUNT as usize);
        };

        create(&client, TOPIC, 3).await;
        set_config(&client, ConfigResource::topic(TOPIC), "ottla.leader.zone", "zone-2").await;
        elect_in_zone_2().await;

        hosts[1].kill();
        while leads(&client, 2).await > 0 {
            world.sleep(SECOND).await;
        }
        write(&client, TOPIC, 0..60).await;
        start_with(&hosts[1], in_own_zone(2));
        while !is_in_sync(&client).await {
            world.sleep(SECOND).await;
        }
        elect_in_zone_2().await;

        set_config(&client, ConfigResource::topic(TOPIC), "ottla.leader.zone", "zone-9").await;
        assert_eq!(client.describe_broker_problems(NodeId(1)).await.unwrap()[0].reason, "LeaderZoneUnknown");
    });
}

#[test]
fn a_new_topic_is_placed_in_its_leader_zone() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all_with(&world, &hosts, in_own_zone).await;
        let topic = CreateTopic {
            name: TOPIC.to_owned(),
            partition_count: Some(PARTITION_COUNT),
            replication_factor: Some(2),
            configs: [("ottla.leader.zone".to_owned(), "zone-3".to_owned())].into(),
            ..CreateTopic::default()
        };
        client.create_topics(&[topic], /* validate_only */ false).await.remove(0).1.unwrap();
        assert_eq!(leads(&client, 3).await, PARTITION_COUNT as usize);
    });
}
