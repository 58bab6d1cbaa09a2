//! All nodes lose power at the moment at which a client gets its acknowledgement.

use client::{Lane, OffsetKind, UpgradeType};
use wire::share_fetch_request::{AcknowledgementBatch, FetchPartition, FetchTopic};
use wire::{ProduceRequest, ProduceResponse, ShareFetchRequest};

use super::flushes::set_config;
use super::log_lines::LogLines;
use super::transactional_writes::{Target, Writer, summary};
use super::*;

const FSYNC: [(&str, &str); 1] = [("ottla.durability", "fsync")];

/// A power loss keeps a random part of what is not flushed, so each scenario runs several times.
fn with_seeds(scenario: impl AsyncFn(&World, &[Host; 3])) {
    for seed in 0..4 {
        let (world, hosts) = new_world(seed, 900);
        world.block_on(scenario(&world, &hosts));
    }
}

/// Cuts the power, and starts the nodes with these broker configs.
async fn power_cycle(world: &World, hosts: &[Host; 3], configs: &[(&str, &str)]) {
    hosts.iter().for_each(Host::lose_power);
    for (host, node) in hosts.iter().zip(NODES) {
        let static_config = configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
        start_with(host, NodeConfig { static_config: static_config.collect(), ..config(node) });
    }
    world.sleep(Duration::from_secs(30)).await;
}

fn first_partition() -> TopicPartition {
    TopicPartition::new(TOPIC, PartitionIndex(0))
}

#[test]
fn the_next_commit_does_not_expose_a_transaction_that_was_open() {
    for is_flushed_from_the_start in [true, false] {
        with_seeds(async |world, hosts| {
            let mut writer = Writer::start(world, hosts, &[]).await;
            if is_flushed_from_the_start {
                set_config(&writer.client, TOPIC, "flush.messages", "1").await;
            }
            assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
            if !is_flushed_from_the_start {
                set_config(&writer.client, TOPIC, "flush.messages", "1").await;
            }
            power_cycle(world, hosts, &[]).await;

            writer.init(600_000).await;
            assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
            writer.end(5, true).await;
            assert_eq!(summary(&writer.read().await), (4, 4, vec![0]));
        });
    }
}

#[test]
fn a_commit_keeps_its_marker_and_offsets_under_any_flush_policy() {
    for (key, value) in [("flush.messages", "1"), ("flush.ms", "60000")] {
        with_seeds(async |world, hosts| {
            let mut writer = Writer::start(world, hosts, &[]).await;
            set_config(&writer.client, TOPIC, key, value).await;
            assert_eq!(writer.commit_offset(5, 17).await, ErrorCode::None);
            assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
            writer.end(5, true).await;
            // This flushes the completion, after which no marker is repeated.
            writer.init(600_000).await;
            power_cycle(world, hosts, &[]).await;

            assert_eq!(summary(&writer.read().await), (2, 2, vec![]));
            assert_eq!(writer.stable_offset().await, Ok(17));
            assert_eq!(
                writer.produce(12, 0, 0).await,
                ErrorCode::None,
                "the producer's epoch is still valid"
            );
        });
    }
}

#[test]
fn deleted_records_return_on_no_replica() {
    with_seeds(async |world, hosts| {
        let client = start_all(world, hosts).await;
        create(&client, TOPIC, 3).await;
        set_config(&client, TOPIC, "flush.messages", "1").await;
        write(&client, TOPIC, 0..60).await;

        let before = [(first_partition(), Some(Offset(3)))].into();
        client.delete_records(&before).await.remove(0).1.unwrap();
        hosts.iter().for_each(Host::lose_power);
        for host in hosts {
            let starts =
                storage::OffsetCheckpoint::LogStart.read(&host.boot(), Path::new(DIR)).await.unwrap();
            assert_eq!(starts.get(&first_partition()), Some(&Offset(3)), "{}", host.name());
        }

        power_cycle(world, hosts, &[]).await;
        let earliest = [(first_partition(), OffsetSpec::Earliest)].into();
        let mut listed =
            client_of(world, &NODES).list_offsets(&earliest, IsolationLevel::ReadUncommitted).await;
        assert_eq!(listed.remove(0).1.unwrap().offset, Some(Offset(3)));
    });
}

#[test]
fn with_fsync_durability_records_survive_whatever_their_topic_and_producer_ask_for() {
    with_seeds(async |world, hosts| {
        let (log, _guard) = LogLines::capture("ottla_node::lifecycle::config_remarks");
        let writer = Writer::start(world, hosts, &FSYNC).await;
        assert_eq!(log.take(), [""; 0]);
        set_config(&writer.client, TOPIC, "flush.messages", "1000000").await;
        assert!(log.take()[0].contains("ignoring the topic's flush.messages"));

        for (count, acks) in (1..).zip([1, -1, 1]) {
            let request = ProduceRequest { acks, ..crate::produce_at(writer.client.env().wall_clock()) };
            let code = |response: &ProduceResponse| response.responses[0].partition_responses[0].error_code;
            assert_eq!(writer.ask(Target::Leader(0), &request, 9, code).await.0, ErrorCode::None);
            power_cycle(world, hosts, &FSYNC).await;
            assert_eq!(writer.read().await.high_watermark, count);
        }
    });
}

#[test]
fn with_fsync_durability_offsets_transactions_and_producer_ids_survive() {
    with_seeds(async |world, hosts| {
        let mut writer = Writer::start(world, hosts, &FSYNC).await;
        set_config(&writer.client, TOPIC, "retention.ms", "-1").await;
        commit(&writer.client, 5).await;
        power_cycle(world, hosts, &FSYNC).await;
        assert_eq!(writer.stable_offset().await, Ok(5));

        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
        assert_eq!(writer.commit_offset(5, 6).await, ErrorCode::None);
        power_cycle(world, hosts, &FSYNC).await;
        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
        assert_eq!(summary(&writer.read().await), (0, 1, vec![]), "the retry is a duplicate");

        writer.end(5, true).await;
        power_cycle(world, hosts, &FSYNC).await;
        assert_eq!(summary(&writer.read().await), (2, 2, vec![]));
        assert_eq!(writer.stable_offset().await, Ok(6));

        let init = wire::InitProducerIdRequest { transactional_id: None, ..Default::default() };
        let (_, response) = writer.ask(Target::TransactionCoordinator, &init, 5, |it| it.error_code).await;
        assert!(response.producer_id > writer.id);
    });
}

#[test]
fn with_fsync_durability_a_share_group_keeps_its_acknowledgements() {
    const GROUP: &str = "workers";
    const ACCEPT: i8 = 1;
    with_seeds(async |world, hosts| {
        let client = Writer::start(world, hosts, &FSYNC).await.client;
        client
            .update_features(&[("share.version".to_owned(), (1, UpgradeType::Upgrade))].into())
            .await
            .unwrap();
        write(&client, TOPIC, 0..60).await;
        world.sleep(Duration::from_secs(1)).await;
        let client = client_of(world, &NODES);
        let starts = [(first_partition(), Offset(0).into())].into();
        client.set_group_offsets(OffsetKind::Share, GROUP, &starts).await.remove(0).1.unwrap();

        let topic = client.topic(TOPIC).await.unwrap();
        let leader = client.broker(topic.partitions[0].leader, Lane::Fetch).await.unwrap();
        let fetch = async |share_session_epoch, acknowledgement_batches| {
            let partitions = vec![FetchPartition { acknowledgement_batches, ..Default::default() }];
            let request = ShareFetchRequest {
                group_id: Some(GROUP.to_owned()),
                member_id: Some("worker".to_owned()),
                share_session_epoch,
                max_wait_ms: 5000,
                max_records: 100,
                topics: vec![FetchTopic { topic_id: topic.id, partitions }],
                ..Default::default()
            };
            leader
                .request(&request, Duration::from_secs(20))
                .await
                .unwrap()
                .responses
                .remove(0)
                .partitions
                .remove(0)
        };
        assert_eq!(fetch(0, Vec::new()).await.acquired_records[0].first_offset, 0);
        let accepted =
            AcknowledgementBatch { first_offset: 0, last_offset: 2, acknowledge_types: vec![ACCEPT] };
        assert_eq!(fetch(-1, vec![accepted]).await.acknowledge_error_code, 0);
        power_cycle(world, hosts, &FSYNC).await;

        let mut offsets = client_of(world, &NODES).describe_share_offsets(GROUP).await.unwrap();
        assert_eq!(offsets.remove(&first_partition()).unwrap().unwrap().start, Some(Offset(3)));
    });
}
