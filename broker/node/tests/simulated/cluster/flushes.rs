//! What flushes cost, and who pays for them. Times are simulated.

use client::{AlterConfig, AlterConfigOp, ConfigResource, Lane};
use wire::produce_request::PartitionProduceData;

use super::transactional_writes::Writer;
use super::*;

/// Sets a topic's config, and waits until all brokers have applied it.
pub(super) async fn set_config(client: &Client<SimEnv>, topic: &str, key: &str, value: &str) {
    let change = AlterConfig { name: key.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
    let changes = [(ConfigResource::topic(topic), vec![change])].into();
    client.incremental_alter_configs(&changes, false).await.remove(0).1.unwrap();
    client.env().sleep(Duration::from_secs(1)).await;
}

/// Creates a topic that node 1 leads and node 2 follows.
pub(super) async fn create_on_two_nodes(client: &Client<SimEnv>, topic: &str, partition_count: usize) {
    let assignments = vec![vec![NodeId(1), NodeId(2)]; partition_count];
    let topic = CreateTopic { name: topic.to_owned(), assignments, ..CreateTopic::default() };
    client.create_topics(&[topic], false).await.remove(0).1.unwrap();
    client.env().sleep(Duration::from_secs(2)).await;
}

/// Writes to the first partitions of such a topic in one request, and returns how long that takes.
pub(super) async fn time_write(client: &Client<SimEnv>, topic: &str, partition_count: i32) -> Duration {
    let mut request = crate::produce_at(client.env().wall_clock());
    let data = &mut request.topic_data[0];
    let records = data.partition_data.remove(0).records;
    data.name = topic.to_owned();
    data.partition_data
        .extend((0..partition_count).map(|index| PartitionProduceData { index, records: records.clone() }));

    let leader = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    let started = client.env().now();
    let response = leader.send(&request, 9).unwrap().wait().await.unwrap();
    assert!(response.responses[0].partition_responses.iter().all(|it| it.error_code == 0));
    client.env().now().saturating_since(started)
}

#[test]
fn flushes_overlap_and_delay_no_other_topic_on_the_leader_or_the_follower() {
    for slow_host in [0, 1] {
        let (world, hosts) = new_world(1, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            let other = client_of(&world, &NODES);
            create_on_two_nodes(&client, TOPIC, 64).await;
            create_on_two_nodes(&other, "plain", 1).await;
            set_config(&client, TOPIC, "flush.messages", "1").await;
            time_write(&client, TOPIC, 64).await;
            time_write(&other, "plain", 1).await;

            // An fsync now takes up to 150 ms, and 64 in a row take 5 s.
            hosts[slow_host].slow_disk(50);
            let meanwhile = async {
                world.sleep(Duration::from_millis(30)).await;
                time_write(&other, "plain", 1).await
            };
            let (flushed, plain) = futures::join!(time_write(&client, TOPIC, 64), meanwhile);
            assert!((100..500).contains(&flushed.as_millis()), "{flushed:?}");
            assert!(plain < Duration::from_millis(40), "{plain:?}");
        });
    }
}

#[test]
fn only_transactions_that_write_to_a_flushed_topic_flush_their_state() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let mut writer = Writer::start(&world, &hosts, &[]).await;
        let client = writer.client.clone();
        let sync_counts = || {
            hosts.each_ref().map(|host| {
                host.sync_count("/data/__transaction_state") + host.sync_count("/data/__consumer_offsets")
            })
        };
        let mut fsyncs_of_transaction = async |has_offsets| {
            let before = sync_counts();
            commit(&client, 1).await;
            assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
            if has_offsets {
                assert_eq!(writer.commit_offset(5, 2).await, ErrorCode::None);
            }
            writer.end(5, true).await;
            [0, 1, 2].map(|host| sync_counts()[host] - before[host])
        };
        // The first one creates the logs.
        fsyncs_of_transaction(true).await;
        assert_eq!(fsyncs_of_transaction(true).await, [0; 3]);

        create(&client, "flushed", 3).await;
        set_config(&client, "flushed", "flush.messages", "1").await;
        assert_eq!(fsyncs_of_transaction(false).await, [0; 3]);

        set_config(&client, TOPIC, "flush.messages", "1").await;
        assert_eq!(fsyncs_of_transaction(false).await, [2; 3], "its beginning and its outcome");

        set_config(&client, TOPIC, "flush.messages", &i64::MAX.to_string()).await;
        client.delete_topics(&["flushed".to_owned()]).await.remove(0).1.unwrap();
        world.sleep(Duration::from_secs(1)).await;
        assert_eq!(fsyncs_of_transaction(true).await, [0; 3]);
    });
}
