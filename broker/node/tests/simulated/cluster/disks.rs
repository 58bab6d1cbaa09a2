//! Brokers that restart with a replaced disk, or have several disks.

use ::quorum::{RetentionPolicy, SnapshotPolicy};

use super::quorum::config_with;
use super::*;

/// Goal: a broker leads again after its disk was replaced. The controller elects no replica in a missing directory, so
/// the broker must report the new one.
#[test]
fn a_broker_leads_again_with_another_disk() {
    const ROLES: [ListenerRole; 1] = [ListenerRole::Broker];
    for seed in 0..5 {
        let (world, controllers) = new_world(seed, 120);
        let broker = world.host(&name(4));
        world.block_on(async {
            for (host, node) in controllers.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, config_with(node, &[ListenerRole::Controller]));
            }

            format_with(&broker, 4, &[]).await;
            start_with(&broker, config_with(4, &ROLES));
            let client = client_of_all(&world, &[4]).await;
            create(&client, TOPIC, 1).await;
            write(&client, TOPIC, 0..60).await;
            broker.kill();
            format_at(&["/other"], &broker, 4, &[]).await;
            start_with(&broker, NodeConfig { log_dirs: vec!["/other".into()], ..config_with(4, &ROLES) });
            write(&client, TOPIC, 60..120).await;
            read(&client, TOPIC, 60..120).await;
        });
    }
}

/// Goal: a new replica is created in the directory that was requested before the reassignment. When that directory is
/// replaced, the replica is copied again and can lead.
#[test]
fn one_of_two_disks_is_replaced() {
    let with = |other: &str| NodeConfig { log_dirs: vec![DIR.into(), other.into()], ..config(3) };
    for seed in 0..5 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            for (host, node) in hosts.iter().zip(NODES) {
                format_at(&[DIR, "/second"], host, node, &NODES).await;
                start_with(host, if node == 3 { with("/second") } else { config(node) });
            }
            let client = client_of_all(&world, &NODES).await;
            create(&client, TOPIC, 1).await;
            let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
            let all = (0..PARTITION_COUNT).map(|index| TopicPartition::new(TOPIC, PartitionIndex(index)));
            for partition in all.clone() {
                reassign(&world, &client, &partition, &[1]).await;
            }
            write(&client, TOPIC, 0..60).await;
            let paths = all.clone().map(|partition| (partition, "/second".to_owned())).collect();
            for (_, result) in client.alter_replica_log_dirs(NodeId(3), &paths).await.unwrap() {
                assert_eq!(result.unwrap_err().code(), Some(ErrorCode::ReplicaNotAvailable));
            }
            // This rate effectively stops moves between the directories.
            let name = "replica.alter.log.dirs.io.max.bytes.per.second".to_owned();
            let value = Some("1".to_owned());
            let rate = vec![client::AlterConfig { name, op: client::AlterConfigOp::Set, value }];
            let configs = [(client::ConfigResource::broker(None), rate)].into();
            client.incremental_alter_configs(&configs, false).await.remove(0).1.unwrap();
            for partition in all {
                reassign(&world, &client, &partition, &[1, 3]).await;
            }
            world.sleep(Duration::from_secs(5)).await;
            let dirs = client.describe_log_dirs(&[NodeId(3)]).await.remove(0).1.unwrap();
            assert_eq!([dirs[0].replicas.len(), dirs[1].replicas.len()], [0, 6]);

            hosts[2].kill();
            format_at(&["/third"], &hosts[2], 3, &[]).await;
            start_with(&hosts[2], with("/third"));
            world.sleep(Duration::from_secs(20)).await;
            reassign(&world, &client, &partition, &[3]).await;
            read(&client, TOPIC, 0..60).await;
        });
    }
}

/// Goal: after a clean shutdown, a broker stays an eligible leader (KIP-966) only if it restarts with all its
/// directories.
#[test]
fn a_start_without_a_directory_is_not_a_clean_one() {
    let with = |node, dirs: &[&str]| NodeConfig {
        log_dirs: dirs.iter().map(Into::into).collect(),
        ..config_with(node, &[ListenerRole::Broker])
    };
    for (dirs, led_count) in [(&[DIR, "/second"][..], PARTITION_COUNT as usize), (&[DIR], 0)] {
        let (world, controllers) = new_world(1, 120);
        let broker = world.host(&name(4));
        let other = world.host(&name(5));
        let nodes = Nodes::default();
        world.block_on(async {
            for (host, node) in controllers.iter().zip(NODES) {
                format(host, node).await;
                start_with(host, config_with(node, &[ListenerRole::Controller]));
            }

            format_at(&[DIR, "/second"], &broker, 4, &[]).await;
            start_with_into(&broker, with(4, &[DIR, "/second"]), &nodes);
            format_with(&other, 5, &[]).await;
            start_with(&other, with(5, &[DIR]));

            let client = client_of_all(&world, &[4, 5]).await;
            create(&client, TOPIC, 2).await;
            write(&client, TOPIC, 0..60).await;

            let node = nodes.lock().unwrap().remove(0);
            assert!(node.stop().await);
            broker.kill();
            other.kill();
            start_with(&broker, with(4, dirs));
            world.sleep(Duration::from_secs(30)).await;

            let metadata = client.all_topics().await.unwrap();
            let led = metadata.topics[TOPIC].partitions.iter().filter(|one| one.leader == NodeId(4));
            assert_eq!(led.count(), led_count, "with {dirs:?}");
        });
    }
}

/// A broker has lost its metadata disk, and starts from a snapshot that is older than the logs on its other disk.
/// Regression: those logs were opened without their checkpoints, and their deleted records reappeared.
#[test]
fn logs_wait_until_new_metadata_has_caught_up() {
    let with = |first: &str| NodeConfig {
        log_dirs: vec![first.into(), "/second".into()],
        log_start_checkpoint_interval: Duration::from_secs(1),
        ..config_with(4, &[ListenerRole::Broker])
    };
    for seed in 0..5 {
        let (world, controllers) = new_world(seed, 600);
        let broker = world.host(&name(4));
        world.block_on(async {
            for (host, node) in controllers.iter().zip(NODES) {
                format(host, node).await;
                let config = NodeConfig {
                    metadata_snapshot: SnapshotPolicy { record_bytes_max: 4 << 10, interval_max: None },
                    metadata_retention: RetentionPolicy { bytes_max: Some(0), ..RetentionPolicy::default() },
                    metadata_segment_bytes: 4 << 10,
                    metadata_idle_max: None,
                    ..config_with(node, &[ListenerRole::Controller])
                };
                start_with(host, config);
            }

            format_at(&[DIR, "/second"], &broker, 4, &[]).await;
            start_with(&broker, with(DIR));
            let client = client_of_all(&world, &[4]).await;

            // Cause snapshots, at a different distance from the following records for each seed.
            for _ in 0..20 + seed {
                create(&client, "earlier", 1).await;
                client.delete_topics(&["earlier".to_owned()]).await.remove(0).1.unwrap();
            }

            create(&client, TOPIC, 1).await;
            write(&client, TOPIC, 0..60).await;
            let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
            client
                .alter_replica_log_dirs(NodeId(4), &[(partition.clone(), "/second".to_owned())].into())
                .await
                .unwrap();
            client.delete_records(&[(partition.clone(), Some(Offset(1)))].into()).await.remove(0).1.unwrap();
            world.sleep(2 * with(DIR).log_start_checkpoint_interval).await;
            broker.kill();
            format_at(&["/new"], &broker, 4, &[]).await;
            start_with(&broker, with("/new"));
            world.sleep(Duration::from_secs(20)).await;

            let expected = [(partition, OffsetSpec::Earliest)].into();
            let start = client.list_offsets(&expected, IsolationLevel::ReadUncommitted).await.remove(0).1;
            assert_eq!(start.unwrap().offset, Some(Offset(1)), "seed {seed}");
        });
    }
}
