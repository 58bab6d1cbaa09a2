//! A broker whose memory for producer ids is full.

use client::Lane;
use model::{ProducerEpoch, ProducerId};
use records::BatchBuilder;
use storage::{PRODUCER_IDLE_MIN, ProducerPool};

use super::flushes::create_on_two_nodes;
use super::log_lines::LogLines;
use super::*;

/// Sends a producer's first batch to node 1, and returns its offset.
pub(super) async fn first_batch(client: &Client<SimEnv>, producer: i64) -> Result<i64, ErrorCode> {
    let mut batch = BatchBuilder::new().producer(ProducerId(producer), ProducerEpoch(0), 0);
    batch.push(client.env().wall_clock(), None, Some(b"value"), &[]);
    let mut request = crate::produce();
    request.topic_data[0].partition_data[0].records = Some(wire::Records::Bytes(batch.build()));

    let leader = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    let response = leader.send(&request, 9).unwrap().wait().await.unwrap();
    let result = &response.responses[0].partition_responses[0];
    match ErrorCode::from_code(result.error_code) {
        ErrorCode::None => Ok(result.base_offset),
        error => Err(error),
    }
}

#[test]
fn new_producers_are_throttled_until_others_are_idle() {
    let (world, hosts) = new_world(1, 1200);
    let (log, _guard) = LogLines::capture("ottla_node::logs::producers");
    world.block_on(async {
        let nodes = Nodes::default();
        for (host, node) in hosts.iter().zip(NODES) {
            format(host, node).await;
            let mut config = config(node);
            config.memory.producer_state_bytes = 70 * ProducerPool::ENTRY_BYTES;
            start_with_into(host, config, &nodes);
        }
        let entry_count =
            || nodes.lock().unwrap().iter().map(|node| node.view().producers.entries).sum::<usize>();
        let client = client_of_all(&world, &NODES).await;
        create_on_two_nodes(&client, TOPIC, 1).await;

        let reasons = async |client: &Client<SimEnv>| {
            let problems = client.describe_broker_problems(NodeId(1)).await.unwrap();
            Vec::from_iter(problems.into_iter().map(|problem| (problem.reason, problem.is_error)))
        };

        for producer in 0..70 {
            match producer {
                35 => assert_eq!(reasons(&client).await, []),
                36 => assert_eq!(reasons(&client).await, [("ProducerIdsAboveHalf".to_owned(), false)]),
                _ => {}
            }
            assert_eq!(first_batch(&client, producer).await, Ok(producer));
        }
        assert_eq!(reasons(&client).await, [("ProducerIdsRefused".to_owned(), true)]);
        assert_eq!(first_batch(&client, 70).await, Err(ErrorCode::NotEnoughReplicas));
        assert_eq!(entry_count(), 2 * 70);

        create_on_two_nodes(&client, "quiet", 1).await;
        write(&client, "quiet", 0..1).await;
        let mut lines = log.take();
        lines.retain(|line| !line.contains("more than half"));
        assert!(
            matches!(&lines[..], [line] if line.starts_with("WARN") && line.contains("numbers-0")),
            "{lines:?}"
        );

        world.sleep(PRODUCER_IDLE_MIN + Duration::from_mins(1)).await;
        assert_eq!(first_batch(&client_of(&world, &NODES), 70).await, Ok(70));
        assert_eq!(entry_count(), 2 * 2, "the follower has evicted them too");
        assert_eq!(reasons(&client_of(&world, &NODES)).await, []);
    });
}
