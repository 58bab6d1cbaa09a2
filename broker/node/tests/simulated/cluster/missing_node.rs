//! All nodes lose power, and one of them does not return.

use super::flushes::set_config;
use super::*;

const SECOND: Duration = Duration::from_secs(1);
const EMPTY_TOPIC: &str = "empty";

fn with_fsync(node: i32) -> NodeConfig {
    let static_config = [("ottla.durability".to_owned(), "fsync".to_owned())].into();
    NodeConfig { static_config, ..config(node) }
}

/// Starts a cluster with records in one topic and none in another.
async fn with_records(world: &World, hosts: &[Host; 3], config: fn(i32) -> NodeConfig) -> Client<SimEnv> {
    let client = start_all_with(world, hosts, config).await;
    create(&client, TOPIC, 3).await;
    create(&client, EMPTY_TOPIC, 3).await;
    write(&client, TOPIC, 0..60).await;
    world.sleep(SECOND).await;
    client
}

/// Starts all nodes but `missing`, and gives them time to elect leaders.
async fn start_without(world: &World, hosts: &[Host; 3], missing: i32) -> Client<SimEnv> {
    let others = Vec::from_iter(NODES.into_iter().filter(|node| *node != missing));
    for node in &others {
        start_with(&hosts[*node as usize - 1], with_fsync(*node));
    }
    world.sleep(60 * SECOND).await;
    client_of(world, &others)
}

async fn offline_count(client: &Client<SimEnv>, topic: &str) -> usize {
    let metadata = client.all_topics().await.unwrap();
    metadata.topics[topic].partitions.iter().filter(|partition| partition.leader == NodeId::NONE).count()
}

#[test]
fn two_of_three_nodes_serve_every_acknowledged_record_and_the_third_follows_later() {
    for (seed, missing) in (0..6).zip(NODES.into_iter().cycle()) {
        let (world, hosts) = new_world(seed, 900);
        world.block_on(async {
            let client = with_records(&world, &hosts, with_fsync).await;
            // The power fails during writes, so the logs end at different offsets.
            env::timeout(client.env(), Duration::from_millis(1 + seed), write(&client, TOPIC, 1000..5000))
                .await;
            hosts.iter().for_each(Host::lose_power);

            let client = start_without(&world, &hosts, missing).await;
            assert_eq!(
                offline_count(&client, TOPIC).await + offline_count(&client, EMPTY_TOPIC).await,
                0,
                "seed {seed}"
            );
            write(&client, TOPIC, 60..120).await;

            start_with(&hosts[missing as usize - 1], with_fsync(missing));
            while !is_in_sync(&client).await {
                world.sleep(SECOND).await;
            }
            hosts[missing as usize % 3].kill();
            read(&client, TOPIC, 0..120).await;
        });
    }
}

#[test]
fn a_proof_outlasts_another_crash_during_the_outage() {
    let (world, hosts) = new_world(1, 900);
    world.block_on(async {
        with_records(&world, &hosts, with_fsync).await;
        hosts.iter().for_each(Host::lose_power);
        start_with(&hosts[0], with_fsync(1));
        world.sleep(30 * SECOND).await;
        hosts[0].lose_power();

        let client = start_without(&world, &hosts, 3).await;
        assert_eq!(offline_count(&client, TOPIC).await, 0);
        read(&client, TOPIC, 0..60).await;
    });
}

#[test]
fn a_replica_without_a_proof_does_not_count() {
    for cause in ["another mode", "lost logs", "it was out of sync"] {
        let (world, hosts) = new_world(2, 900);
        world.block_on(async {
            let client = with_records(&world, &hosts, with_fsync).await;
            match cause {
                "another mode" => {
                    hosts[1].kill();
                    start(&hosts[1], 2);
                    world.sleep(60 * SECOND).await;
                    assert!(is_in_sync(&client).await);

                    let problems = client.describe_broker_problems(NodeId(2)).await.unwrap();
                    assert_eq!(problems[0].reason, "DurabilityDiffers");
                    assert_eq!(client.describe_broker_problems(NodeId(1)).await.unwrap(), []);
                }
                "it was out of sync" => {
                    hosts[1].kill();
                    world.sleep(30 * SECOND).await;
                }
                _ => world.sleep(10 * SECOND).await,
            }
            write(&client, TOPIC, 60..120).await;

            hosts.iter().for_each(Host::lose_power);
            if cause == "lost logs" {
                hosts[1].lose_dirs(DIR.as_ref(), |name| name.starts_with(TOPIC));
            }
            let client = start_without(&world, &hosts, 3).await;
            assert_eq!(offline_count(&client, TOPIC).await, PARTITION_COUNT as usize, "{cause}");

            start_with(&hosts[2], with_fsync(3));
            read(&client, TOPIC, 0..120).await;
        });
    }
}

#[test]
fn an_unclean_election_prefers_an_intact_replica_to_one_that_has_lost_its_log() {
    for (emptied, is_by_config) in [(1, false), (2, false), (1, true), (2, true)] {
        let (world, hosts) = new_world(3, 900);
        world.block_on(async {
            with_records(&world, &hosts, with_fsync).await;
            world.sleep(10 * SECOND).await;
            hosts.iter().for_each(Host::lose_power);
            hosts[emptied - 1].lose_dirs(DIR.as_ref(), |name| name.starts_with(TOPIC));

            let client = start_without(&world, &hosts, 3).await;
            for partition in &client.all_topics().await.unwrap().topics[TOPIC].partitions {
                assert_eq!((partition.leader, &*partition.isr), (NodeId::NONE, &[][..]));
            }
            for node in [1, 2] {
                assert_eq!(client.describe_broker_problems(NodeId(node)).await.unwrap(), []);
            }

            if is_by_config {
                set_config(&client, TOPIC, "unclean.leader.election.enable", "true").await;
                world.sleep(310 * SECOND).await;
            } else {
                client.elect_leaders(client::ElectionType::Unclean, None).await.unwrap();
                world.sleep(10 * SECOND).await;
            }
            assert_eq!(offline_count(&client, TOPIC).await, 0);
            read(&client, TOPIC, 0..60).await;
        });
    }
}
