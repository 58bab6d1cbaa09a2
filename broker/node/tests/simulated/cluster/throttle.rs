//! Replication throttles for replicas that are catching up.

use client::{AlterConfig, AlterConfigOp, ConfigResource};

use super::*;

/// Reassigns a topic to node 3, one partition at a time, throttled on the `leader` or `follower` side. Returns the
/// duration.
fn move_topic(side: &str, bytes_per_second: &str) -> Duration {
    let (world, hosts) = new_world(1, 600);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 1).await;
        write(&client, TOPIC, 0..600).await;

        let set = |name: &str, value: &str| AlterConfig {
            name: name.to_owned(),
            op: AlterConfigOp::Set,
            value: Some(value.to_owned()),
        };
        let configs = [
            (
                ConfigResource::broker(None),
                vec![set(&format!("{side}.replication.throttled.rate"), bytes_per_second)],
            ),
            (ConfigResource::topic(TOPIC), vec![set(&format!("{side}.replication.throttled.replicas"), "*")]),
        ];
        for (_, altered) in client.incremental_alter_configs(&configs.into(), false).await {
            altered.unwrap();
        }

        let started = world.now();
        for index in 0..PARTITION_COUNT {
            reassign(&world, &client, &TopicPartition::new(TOPIC, PartitionIndex(index)), &[3]).await;
        }

        read(&client, TOPIC, 0..600).await;
        world.now().saturating_since(started)
    })
}

/// Goal: a reassignment respects its throttle, and finishes.
#[test]
fn a_reassignment_respects_its_throttle() {
    for side in ["leader", "follower"] {
        let fast = move_topic(side, "1000000000");
        let slow = move_topic(side, "200");
        assert!(slow > fast + Duration::from_secs(4), "{side}: {fast:?} {slow:?}");
    }
}
