//! Produce and Fetch errors name the partition's leader (KIP-951).

use client::Lane;

use super::*;

#[test]
fn a_broker_that_does_not_lead_names_the_leader() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 2).await;
        write(&client, TOPIC, 0..60).await;
        world.sleep(Duration::from_secs(2)).await;

        let topic = client.topic(TOPIC).await.unwrap();
        let leader = topic.partitions[0].leader.0;
        let epoch = topic.partitions[0].leader_epoch.0;
        let mut fetch = crate::fetch(0);
        fetch.topics[0].topic_id = topic.id;

        // One is a follower, and the other has no replica.
        for other in NODES.into_iter().filter(|node| *node != leader) {
            let connection = client.broker(NodeId(other), Lane::Shared).await.unwrap();
            let response = connection.send(&crate::produce(), 10).unwrap().wait().await.unwrap();
            let result = &response.responses[0].partition_responses[0];
            assert_eq!(result.error_code, ErrorCode::NotLeaderOrFollower.code());
            assert_eq!(
                (result.current_leader.leader_id, result.current_leader.leader_epoch),
                (leader, epoch)
            );
            let [endpoint] = &response.node_endpoints[..] else { panic!("{response:?}") };
            assert_eq!((endpoint.node_id, &endpoint.host, endpoint.port), (leader, &name(leader), 9092));
            let old = connection.send(&crate::produce(), 9).unwrap().wait().await.unwrap();
            assert_eq!(old.responses[0].partition_responses[0].current_leader.leader_id, -1);

            if !topic.partitions[0].replicas.contains(&NodeId(other)) {
                let response = connection.send(&fetch, 16).unwrap().wait().await.unwrap();
                let result = &response.responses[0].partitions[0];
                assert_eq!(
                    (result.current_leader.leader_id, result.current_leader.leader_epoch),
                    (leader, epoch)
                );
                assert_eq!(response.node_endpoints[0].host, name(leader));
            }
        }
    });
}
