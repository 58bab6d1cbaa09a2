//! Faults that leave all nodes reachable, with Kafka's default timeouts.

use super::liveness::watch_fencing;
use super::log_lines::LogLines;
use super::*;

/// Goal: whichever connection of a broker goes silent, the broker is not fenced, and replication resumes.
#[test]
fn no_silent_connection_fences_a_broker() {
    // Those for the quorum, for heartbeats, and to two leaders.
    for index in 0..4 {
        let (world, hosts) = new_world(1, 200);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..60).await;
            let broker = client.describe_quorum().await.unwrap().leader.0 % 3 + 1;
            let was_fenced = watch_fencing(&hosts, broker);

            let host = &hosts[broker as usize - 1];
            let (connection, port) = *host.outgoing_connections().iter().nth_back(index).unwrap();
            host.silence_connection(connection);
            write(&client, TOPIC, 60..120).await;
            world.sleep(Duration::from_secs(60)).await;

            assert!(!was_fenced(), "connection {index} to port {port}");
            assert!(is_in_sync(&client).await, "connection {index} to port {port}");
        });
    }
}

/// Goal: a record that takes each line three request timeouts is produced, replicated and consumed.
#[test]
fn a_slow_line_is_no_timeout() {
    let (world, hosts) = new_world(1, 600);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        let topic_partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        let leader = &hosts[partitions(&client).await[0].leader.0 as usize - 1];

        let distant = world.host("distant");
        hosts.iter().chain([&distant]).for_each(|other| leader.limit_line(other, Some(10_000)));
        let distant = Client::new(distant.boot(), client.config().clone()).unwrap();
        let config = ProducerConfig { acks: client::Acks::Leader, ..ProducerConfig::default() };
        let producer = Producer::new(distant.clone(), config);
        let record = ProducerRecord {
            topic: TOPIC.to_owned(),
            partition: Some(topic_partition.partition),
            value: Some(vec![0; 900_000].into()),
            ..ProducerRecord::default()
        };
        producer.send(record).await.unwrap().wait().await.unwrap();

        // Consumers get the record only once a follower has it.
        let start = [(topic_partition, StartAt::Spec(OffsetSpec::Earliest))];
        let mut consumer = Consumer::for_partitions(distant, ConsumerConfig::default(), start);
        let mut received_bytes = 0;
        while received_bytes < 900_000 {
            for partition in consumer.poll(Duration::from_secs(1)).await.unwrap().partitions {
                received_bytes +=
                    partition.records().map(|it| it.unwrap().value.unwrap().len()).sum::<usize>();
            }
        }
    });
}

/// Goal: a node receives a batch of metadata that takes its line many fetch timeouts.
#[test]
fn metadata_crosses_a_slow_line() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let slow = client.describe_quorum().await.unwrap().leader.0 % 3 + 1;
        hosts.iter().for_each(|other| hosts[slow as usize - 1].limit_line(other, Some(2000)));

        let topic = CreateTopic {
            name: TOPIC.to_owned(),
            partition_count: Some(300),
            replication_factor: Some(1),
            ..CreateTopic::default()
        };
        client.create_topics(&[topic], false).await.remove(0).1.unwrap();
        let end = client.describe_quorum().await.unwrap().high_watermark;
        world.sleep(Duration::from_secs(60)).await;

        let voters = client.describe_quorum().await.unwrap().voters;
        assert!(voters.iter().all(|voter| voter.log_end_offset >= end), "{voters:?}");
    });
}

/// Goal: records do not expire while they wait for a slow line, or because one connection has gone silent. With `acks=0`
/// too, a producer may exit once they are reported.
#[test]
fn a_producer_delivers_more_than_its_line_carries_in_one_delivery_timeout() {
    for acks in [client::Acks::All, client::Acks::None] {
        let (world, hosts) = new_world(1, 600);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..60).await;
            let host = world.host("distant");
            hosts.iter().for_each(|broker| host.limit_line(broker, Some(10_000)));
            let distant = Client::new(host.boot(), client.config().clone()).unwrap();
            let config = ProducerConfig {
                acks,
                delivery_timeout: Duration::from_secs(30),
                ..ProducerConfig::default()
            };
            let producer = Producer::new(distant, config);

            let mut deliveries = Vec::new();
            for number in 60..300 {
                let record = ProducerRecord {
                    topic: TOPIC.to_owned(),
                    partition: Some(PartitionIndex(number % PARTITION_COUNT)),
                    key: Some(vec![0; 10_000].into()),
                    value: Some(number.to_string().into()),
                    ..ProducerRecord::default()
                };
                deliveries.push(producer.send(record).await.unwrap());
            }
            if acks == client::Acks::All {
                world.sleep(Duration::from_secs(40)).await;
                host.silence_connection(host.outgoing_connections().last().unwrap().0);
            }
            for delivery in deliveries {
                delivery.wait().await.unwrap();
            }

            // Only what has left the process arrives.
            host.lose_power();
            read(&client, TOPIC, 0..300).await;
        });
    }
}

/// Goal: followers name the address that they cannot reach, in their logs and to clients, until it is corrected.
#[test]
fn a_follower_reports_why_it_cannot_fetch() {
    let (log, _guard) = LogLines::capture("ottla_node::replicas::fetcher");
    let (world, hosts) = new_world(1, 400);
    world.block_on(async {
        for (host, node) in hosts.iter().zip(NODES) {
            let mut config = config(node);
            if node == 3 {
                config.listeners[0].advertised_port = 19092;
            }
            format(host, node).await;
            start_with(host, config);
        }
        client_of_all(&world, &NODES).await;
        let pinned = |node| {
            let bootstrap = vec![format!("{}:9092", name(node))];
            let config = ClientConfig { bootstrap, is_pinned: true, ..ClientConfig::default() };
            Client::new(world.host("admin").boot(), config).unwrap()
        };
        let client = pinned(1);
        create(&client, TOPIC, 3).await;
        world.sleep(Duration::from_secs(100)).await;

        let lines = log.take();
        assert_eq!(lines.len(), 4, "two followers, each after 10 and 70 seconds: {lines:#?}");
        assert!(
            lines.iter().all(|line| line.starts_with("WARN") && line.contains("node-3:19092")),
            "{lines:#?}"
        );
        let lags = client.describe_follower_lag(NodeId(1)).await.unwrap();
        let [lag] = &lags[..] else { panic!("{lags:?}") };
        assert_eq!((lag.leader, lag.partition_count, lag.is_failing), (NodeId(3), 2, true));
        assert!(lag.cause.starts_with("cannot connect to node-3:19092"), "{lag}");

        hosts[2].kill();
        start(&hosts[2], 3);
        world.sleep(Duration::from_secs(60)).await;
        assert!(is_in_sync(&client).await);
        assert_eq!(client.describe_follower_lag(NodeId(1)).await.unwrap(), []);
    });
}
