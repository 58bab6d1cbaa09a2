//! Nodes with one role, and quorums whose voters change.

use std::cell::Cell;

use client::{Lane, Quorum};
use ottla_node::ControllerAddress;
use wire::RemoveRaftVoterRequest;

use super::*;

/// A node with these roles that uses the first three nodes as bootstrap controllers.
pub fn config_with(node: i32, roles: &[ListenerRole]) -> NodeConfig {
    let mut config = config(node);
    config.listeners.retain(|listener| roles.contains(&listener.role));
    config.static_voters.clear();
    config.bootstrap_controllers =
        NODES.map(|node| ControllerAddress { host: name(node), port: 9093 }).to_vec();
    config
}

fn ids(replicas: &[client::QuorumReplica]) -> Vec<i32> {
    replicas.iter().map(|replica| replica.id.0).collect()
}

/// Waits until the quorum satisfies `is_needed`.
async fn wait_for_quorum(
    world: &World,
    client: &Client<SimEnv>,
    is_needed: impl Fn(&Quorum) -> bool,
) -> Quorum {
    loop {
        match client.describe_quorum().await {
            Ok(quorum) if is_needed(&quorum) => return quorum,
            _ => world.sleep(Duration::from_millis(50)).await,
        }
    }
}

/// Goal: brokers find the quorum through its bootstrap servers alone, follow it as observers, and survive the loss of the
/// active controller.
#[test]
fn brokers_and_controllers_can_be_nodes_of_their_own() {
    const BROKERS: [i32; 2] = [4, 5];
    for seed in 0..5 {
        let (world, controllers) = new_world(seed, 120);
        let brokers = BROKERS.map(|node| world.host(&name(node)));
        world.block_on(async {
            for (host, node) in controllers.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, config_with(node, &[ListenerRole::Controller]));
            }
            for (host, node) in brokers.iter().zip(BROKERS) {
                format_with(host, node, &[]).await;
                start_with(host, config_with(node, &[ListenerRole::Broker]));
            }
            let client = client_of_all(&world, &BROKERS).await;
            create(&client, TOPIC, 2).await;
            write(&client, TOPIC, 0..60).await;
            let quorum = wait_for_quorum(&world, &client, |quorum| quorum.observers.len() == 2).await;
            assert_eq!((ids(&quorum.voters), ids(&quorum.observers)), (NODES.to_vec(), BROKERS.to_vec()));

            let leader = quorum.leader.0;
            let host = &controllers[leader as usize - 1];
            host.kill();
            write(&client, TOPIC, 60..120).await;
            create(&client, "later", 2).await;
            start_with(host, config_with(leader, &[ListenerRole::Controller]));
            for (host, node) in brokers.iter().zip(BROKERS) {
                host.kill();
                start_with(host, config_with(node, &[ListenerRole::Broker]));
                write(&client, "later", 0..60).await;
            }
            read(&client, TOPIC, 0..120).await;
        });
    }
}

/// Goal: under produce load, a quorum grows from one voter to three and shrinks back to one, removing the leader each
/// time.
#[test]
fn a_quorum_grows_and_shrinks_under_load() {
    const ROLES: [ListenerRole; 2] = [ListenerRole::Broker, ListenerRole::Controller];
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            for (host, node) in hosts.iter().zip(NODES) {
                format_with(host, node, if node == 1 { &[1] } else { &[] }).await;
                start_with(host, config_with(node, &ROLES));
            }
            let client = client_of_all(&world, &NODES).await;
            create(&client, TOPIC, 3).await;
            let written = Cell::new(0);
            let is_done = Cell::new(false);
            let writing = async {
                while !is_done.get() {
                    write(&client, TOPIC, written.get()..written.get() + 60).await;
                    written.set(written.get() + 60);
                }
            };
            let changing = async {
                for count in 2..=3 {
                    let knows = |quorum: &Quorum| {
                        quorum.observers.iter().any(|observer| quorum.listeners.contains_key(&observer.id))
                    };
                    let quorum = wait_for_quorum(&world, &client, knows).await;
                    let new = &quorum.observers[0];
                    client.add_voter(new.id, new.directory_id, &quorum.listeners[&new.id]).await.unwrap();
                    wait_for_quorum(&world, &client, |quorum| quorum.voters.len() == count).await;
                }
                for count in (1..=2).rev() {
                    let quorum = wait_for_quorum(&world, &client, |_| true).await;
                    let leader = quorum.voters.iter().find(|voter| voter.id == quorum.leader).unwrap();
                    client.remove_voter(leader.id, leader.directory_id).await.unwrap();
                    let has_next =
                        |quorum: &Quorum| quorum.voters.len() == count && quorum.leader != leader.id;
                    wait_for_quorum(&world, &client, has_next).await;
                }
                is_done.set(true);
            };
            futures::join!(writing, changing);
            let quorum = wait_for_quorum(&world, &client, |quorum| quorum.observers.len() == 2).await;
            assert_eq!(ids(&quorum.voters), [quorum.leader.0], "seed {seed}");

            // The former voters are no longer needed, not even for a restart.
            let gone = ids(&quorum.observers)[0];
            hosts[gone as usize - 1].kill();
            let host = &hosts[quorum.leader.0 as usize - 1];
            host.lose_power();
            start_with(host, config_with(quorum.leader.0, &ROLES));
            create(&client, "later", 1).await;
            start_with(&hosts[gone as usize - 1], config_with(gone, &ROLES));
            read(&client, TOPIC, 0..written.get()).await;
        });
    }
}

/// Goal: a client that removes the active controller from the quorum gets a success through any broker. The broker may
/// learn of the resignation first, and Apache Kafka's tool treats the response to a retry as a failure.
#[test]
fn the_response_of_a_leader_that_removes_itself_is_forwarded() {
    for seed in 0..30 {
        let (world, hosts) = new_world(seed, 120);
        world.set_latency(Duration::from_micros(20), Duration::from_millis(40));
        world.block_on(async {
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, config_with(node, &[ListenerRole::Broker, ListenerRole::Controller]));
            }

            let client = client_of_all(&world, &NODES).await;
            let quorum = client.describe_quorum().await.unwrap();
            let leader = quorum.voters.iter().find(|voter| voter.id == quorum.leader).unwrap();
            let request = RemoveRaftVoterRequest {
                cluster_id: None,
                voter_id: leader.id.0,
                voter_directory_id: leader.directory_id,
            };
            let broker = client.broker(NodeId(NODES[seed as usize % 3]), Lane::Shared).await.unwrap();
            let response = broker.request(&request, Duration::from_secs(30)).await.unwrap();
            assert_eq!(ErrorCode::from_code(response.error_code), ErrorCode::None, "seed {seed}");
        });
    }
}

/// Goal: an idle quorum keeps committing records, which shows that the metadata log is writable (KIP-835).
#[test]
fn an_idle_quorum_commits_no_op_records() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        world.sleep(Duration::from_secs(10)).await;
        let before = client.describe_quorum().await.unwrap().high_watermark;
        world.sleep(config(1).metadata_idle_max.unwrap() * 10).await;
        let written_count = client.describe_quorum().await.unwrap().high_watermark.0 - before.0;
        assert!((9..=11).contains(&written_count), "{written_count}");
    });
}

/// Goal: a partitioned follower causes no election, because the other voters are a majority.
#[test]
fn a_lost_follower_does_not_disturb_the_quorum() {
    for seed in 0..40 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                let mut config = config(node);
                config.cluster.quorum_timeouts.election = Duration::from_millis(500);
                config.cluster.quorum_timeouts.election_backoff_max = Duration::from_millis(500);
                config.cluster.quorum_timeouts.fetch = Duration::from_secs(1);
                config.cluster.broker_heartbeat_interval = Duration::from_millis(500);
                config.cluster.broker_session_timeout = Duration::from_secs(2);
                start_with(host, config);
            }

            let client = client_of_all(&world, &NODES).await;
            let before = client.describe_quorum().await.unwrap();
            let leader = before.leader.0 as usize - 1;
            let lost = (leader + 1 + seed as usize % 2) % hosts.len();
            for other in (0..hosts.len()).filter(|other| *other != lost) {
                world.partition(&hosts[lost], &hosts[other]);
            }

            world.sleep(Duration::from_secs(10)).await;
            let client = client_of(&world, &[before.leader.0]);
            let after = client.describe_quorum().await.unwrap();
            assert_eq!(after.leader_epoch, before.leader_epoch, "seed {seed}");
        });
    }
}

/// Goal: a voter finds a leader that joined the quorum while the voter was down.
#[test]
fn a_voter_finds_a_leader_that_is_new_to_it() {
    const ROLES: [ListenerRole; 2] = [ListenerRole::Broker, ListenerRole::Controller];
    const NEW: i32 = 4;
    for seed in 0..3 {
        let (world, hosts) = new_world(seed, 600);
        let new = world.host(&name(NEW));
        world.block_on(async {
            for (host, node) in hosts.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, config_with(node, &ROLES));
            }

            format_with(&new, NEW, &[]).await;
            start_with(&new, config_with(NEW, &ROLES));
            let client = client_of_all(&world, &[1, 2, 3, NEW]).await;
            hosts[2].kill();

            let knows = |quorum: &Quorum| {
                quorum.listeners.contains_key(&NodeId(NEW))
                    && quorum.observers.iter().any(|observer| observer.id.0 == NEW)
            };
            let quorum = wait_for_quorum(&world, &client, knows).await;
            let observer = quorum.observers.iter().find(|observer| observer.id.0 == NEW).unwrap();
            let listeners = &quorum.listeners[&observer.id];
            client.add_voter(observer.id, observer.directory_id, listeners).await.unwrap();

            loop {
                let leader = wait_for_quorum(&world, &client, |_| true).await.leader.0;
                if leader == NEW {
                    break;
                }
                let host = &hosts[leader as usize - 1];
                host.kill();
                start_with(host, config_with(leader, &ROLES));
                world.sleep(Duration::from_secs(5)).await;
            }

            start_with(&hosts[2], config_with(3, &ROLES));
            let follows = |quorum: &Quorum| {
                let third = quorum.voters.iter().find(|voter| voter.id.0 == 3);
                quorum.leader.0 == NEW
                    && third.is_some_and(|third| third.log_end_offset >= quorum.high_watermark)
            };
            wait_for_quorum(&world, &client, follows).await;
        });
    }
}

/// Goal: when the active controller loses power and leaves fetches pending, brokers find the new one before they are
/// fenced. As observers they get no BeginQuorumEpoch.
#[test]
fn a_controller_power_loss_gets_no_broker_fenced() {
    const BROKERS: [i32; 2] = [4, 5];
    for seed in 0..10 {
        let (world, controllers) = new_world(seed, 120);
        let brokers = BROKERS.map(|node| world.host(&name(node)));
        world.block_on(async {
            let config = |node, role| {
                let mut config = config_with(node, &[role]);
                let is_broker = role == ListenerRole::Broker;
                let fetch = if is_broker { Duration::from_secs(20) } else { Duration::from_millis(700) };
                config.cluster.quorum_timeouts.fetch = fetch;
                config.cluster.quorum_timeouts.election = Duration::from_millis(200);
                config.cluster.quorum_timeouts.election_backoff_max = Duration::from_millis(200);
                config.cluster.broker_session_timeout = Duration::from_millis(800);
                config.cluster.broker_heartbeat_interval = Duration::from_millis(150);
                config
            };
            for (host, node) in controllers.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, config(node, ListenerRole::Controller));
            }
            for (host, node) in brokers.iter().zip(BROKERS) {
                format_with(host, node, &[]).await;
                start_with(host, config(node, ListenerRole::Broker));
            }

            let client = client_of_all(&world, &BROKERS).await;
            create(&client, TOPIC, 2).await;
            world.sleep(Duration::from_secs(2)).await;

            let epochs = async || {
                let metadata = client.all_topics().await.unwrap();
                let partitions = metadata.topics[TOPIC].partitions.iter();
                partitions.map(|partition| partition.leader_epoch).collect::<Vec<_>>()
            };
            let before = epochs().await;
            let active = client.describe_quorum().await.unwrap().leader;
            let host = &controllers[active.0 as usize - 1];
            host.lose_power();
            start_with(host, config(active.0, ListenerRole::Controller));
            world.sleep(Duration::from_secs(10)).await;

            // Fencing a broker would bump the leader epochs of its partitions.
            assert_eq!(epochs().await, before, "seed {seed}");
        });
    }
}
