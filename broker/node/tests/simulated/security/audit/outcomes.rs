//! An event never claims more than its node knows.

use wire::delete_records_request::{DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic};

use super::*;
use crate::security::restarts::with_quorum;

/// DeleteRecords waits for the follower, which is paused while the client disconnects.
#[test]
fn a_client_that_disconnects_does_not_cancel_its_event() {
    let partitions = vec![DeleteRecordsPartition { partition_index: 0, offset: 1 }];
    let topics = vec![DeleteRecordsTopic { name: TOPIC.to_owned(), partitions }];
    let request = DeleteRecordsRequest { topics, timeout_ms: 60_000 };

    for (pause_time, expected_status) in [(SECOND, SUCCESS), (6 * SECOND, UNKNOWN)] {
        with_events(async |cluster, events| {
            let admin = as_admin(cluster).await;
            assert_eq!(produce(&admin).await, Ok(ErrorCode::None));

            let follower = cluster.world.host("node-3");
            follower.pause();
            let _response = admin.send(&request, 2).unwrap();
            cluster.world.sleep(SECOND / 10).await;
            admin.close();
            events.take_exactly::<0>(EventClass::Changes);

            cluster.world.sleep(pause_time).await;
            follower.resume();
            cluster.world.sleep(2 * SECOND).await;

            let [deleted] = events.take_exactly(EventClass::Changes);
            assert_eq!(deleted["resources"][0]["data"], json!({"numbers-0": {"from": "0", "to": "1"}}));
            assert_eq!(deleted["status_id"], expected_status);
        });
    }
}

#[test]
fn a_broker_without_the_controllers_response_records_an_unknown_outcome() {
    with_events(async |cluster, events| {
        let admin = as_admin(cluster).await;
        cluster.world.partition_one_way(&cluster.world.host("node-1"), &cluster.world.host(BROKER));
        assert_ne!(admin.request(&creation("new"), LIMIT).await.unwrap().topics[0].error_code, 0);

        let [by_controller, by_broker] = events.take_exactly(EventClass::Changes);
        assert_eq!(by_controller["status_id"], SUCCESS);
        assert_eq!(by_broker["status_id"], UNKNOWN);
        assert_eq!(by_broker["unmapped"]["node_id"], BROKER_ID);
    });
}

/// Creates topics on all three voters, while one after the other stops hearing the others.
#[test]
fn the_events_agree_with_the_metadata_when_leaders_change() {
    let events = Arc::new(Events::default());
    with_quorum(async |quorum| {
        quorum.start_changed(&[1, 2, 3], "admin", |config| events.collect_from(config)).await;
        let world = quorum.world;
        let hosts = ["node-1", "node-2", "node-3"];
        let config = ConnectionConfig { sasl: Some(scram("admin")), ..Default::default() };
        let create = async |host: &str, name: String| {
            let voter = Connection::connect(&quorum.env, host, 9093, &config).await.unwrap();
            voter.request(&creation(&name), LIMIT).await.unwrap();
        };

        for (round, deaf) in hosts.repeat(2).into_iter().enumerate() {
            world.sleep(20 * SECOND).await;
            for other in hosts.into_iter().filter(|other| *other != deaf) {
                world.partition_one_way(&world.host(other), &world.host(deaf));
            }
            futures::future::join_all(hosts.map(|host| create(host, format!("{round}-{host}")))).await;
            world.heal();
        }

        world.sleep(20 * SECOND).await;
        let broker = Connection::connect(&quorum.env, "node-1", 9092, &config).await.unwrap();
        let topics = broker
            .request(&wire::MetadataRequest { topics: None, ..Default::default() }, LIMIT)
            .await
            .unwrap()
            .topics;

        let mut unconfirmed_count = 0;
        for event in events.take_exactly::<18>(EventClass::Changes) {
            let exists =
                topics.iter().any(|topic| topic.name.as_deref() == event["resources"][0]["name"].as_str());
            assert_ne!(event["status_id"], if exists { FAILURE } else { SUCCESS }, "{event}");
            unconfirmed_count += usize::from(exists && event["status_id"] == UNKNOWN);
        }
        assert!(unconfirmed_count > 0, "no leader has lost its quorum between an append and its commit");
    });
}
