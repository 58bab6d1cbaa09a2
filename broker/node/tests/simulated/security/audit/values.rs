//! An event has what a request has really changed, also where the request or its response says something else.

use model::{Offset, PartitionIndex, TopicPartition};
use wire::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};

use super::*;

const TOPIC_CONFIG: i8 = 2;
const BROKER_LOGGER: i8 = 8;
const SET: i8 = 0;
const APPEND: i8 = 2;

fn data(event: &Value) -> &Value {
    &event["resources"][0]["data"]
}

fn altered(
    resource_type: i8,
    name: &str,
    key: &str,
    config_operation: i8,
    value: &str,
) -> AlterConfigsResource {
    let config = AlterableConfig { name: key.to_owned(), config_operation, value: Some(value.to_owned()) };
    AlterConfigsResource { resource_type, resource_name: name.to_owned(), configs: vec![config] }
}

#[test]
fn appended_omitted_and_local_configs() {
    with_events(async |cluster, events| {
        let admin = as_admin(cluster).await;
        let resources = vec![
            altered(TOPIC_CONFIG, TOPIC, "cleanup.policy", APPEND, "compact"),
            altered(BROKER_LOGGER, "2", "root", SET, "DEBUG"),
        ];
        admin
            .request(&wire::IncrementalAlterConfigsRequest { resources, validate_only: false }, LIMIT)
            .await
            .unwrap();

        let [topic, logger] = events.take_exactly(EventClass::Changes);
        assert_eq!(*data(&topic), json!({"cleanup.policy": {"from": "delete", "to": "delete,compact"}}));
        assert_eq!(*data(&logger), json!({"root": {"from": "INFO", "to": "DEBUG"}}));
        assert_eq!(logger["unmapped"]["node_id"], BROKER_ID);

        let emptied = wire::alter_configs_request::AlterConfigsResource {
            resource_type: TOPIC_CONFIG,
            resource_name: TOPIC.to_owned(),
            configs: Vec::new(),
        };
        admin
            .request(&wire::AlterConfigsRequest { resources: vec![emptied], validate_only: false }, LIMIT)
            .await
            .unwrap();
        let [replaced] = events.take_exactly(EventClass::Changes);
        assert_eq!(*data(&replaced), json!({"cleanup.policy": {"from": "delete,compact", "to": "delete"}}));
    });
}

#[test]
fn a_topic_that_is_deleted_by_id_has_its_name() {
    with_events(async |cluster, events| {
        let admin = as_admin(cluster).await;
        let topic_id = admin.request(&creation("new"), LIMIT).await.unwrap().topics[0].topic_id;
        let topics = vec![wire::delete_topics_request::DeleteTopicState { name: None, topic_id }];
        admin.request(&wire::DeleteTopicsRequest { topics, ..Default::default() }, LIMIT).await.unwrap();

        let [_created, deleted] = events.take_exactly(EventClass::Changes);
        assert_eq!(deleted["resources"][0]["name"], "new");
        assert_eq!(deleted["status_id"], SUCCESS);
    });
}

#[test]
fn a_quota_that_takes_effect_despite_its_error_is_a_success() {
    use wire::alter_client_quotas_request::{EntityData, EntryData, OpData};
    with_events(async |cluster, events| {
        let entry = |value| EntryData {
            entity: vec![EntityData { entity_type: "user".to_owned(), entity_name: Some("shop".to_owned()) }],
            ops: vec![OpData { key: "producer_byte_rate".to_owned(), value, remove: false }],
        };
        let request =
            wire::AlterClientQuotasRequest { entries: vec![entry(1.0), entry(2.0)], validate_only: false };
        assert_ne!(as_admin(cluster).await.request(&request, LIMIT).await.unwrap().entries[0].error_code, 0);

        let [first, second] = events.take_exactly(EventClass::Changes);
        assert_eq!(first["status_id"], SUCCESS);
        assert_eq!(second["status_id"], FAILURE);
    });
}

#[test]
fn a_reassignment_and_an_election_have_the_old_replicas_and_leader() {
    use wire::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
    with_events(async |cluster, events| {
        let admin = as_admin(cluster).await;
        let partitions = [vec![3, 2], vec![2]]
            .map(|replicas| ReassignablePartition { partition_index: 0, replicas: Some(replicas) });
        let topics = vec![ReassignableTopic { name: TOPIC.to_owned(), partitions: partitions.into() }];
        admin
            .request(&wire::AlterPartitionReassignmentsRequest { topics, ..Default::default() }, LIMIT)
            .await
            .unwrap();

        // The second election is not needed.
        for _ in 0..2 {
            admin
                .request(&wire::ElectLeadersRequest { topic_partitions: None, ..Default::default() }, LIMIT)
                .await
                .unwrap();
        }

        let [reassigned, repeated, elected] = events.take_exactly(EventClass::Changes);
        assert_eq!(*data(&reassigned), json!({"numbers-0": {"from": "2,3", "to": "3,2"}}));
        assert_eq!(repeated["status_id"], FAILURE);
        assert_eq!(
            *data(&elected),
            json!({"election_type": "PREFERRED", "numbers-0": {"from": "2", "to": "3"}})
        );
    });
}

#[test]
fn continuous_commits_are_counted_and_resets_have_their_offsets() {
    with_events(async |cluster, events| {
        let commit = async |offset| {
            let offsets = [(TopicPartition::new(TOPIC, PartitionIndex(0)), Offset(offset).into())].into();
            cluster.admin.commit_offsets("flink", &offsets).await.remove(0).1.unwrap();
        };
        cluster.admin.fetch_offsets("flink", None).await.unwrap();
        events.0.lock().clear();

        for offset in 1..=10 {
            commit(offset).await;
        }
        commit(0).await;
        cluster.world.sleep(2 * SUMMARY_INTERVAL).await;
        commit(50).await;

        let [first, reset, summary, skip] = events.take_exactly(EventClass::Changes);
        assert_eq!(*data(&first), json!({"numbers-0": {"to": "1"}}));
        assert_eq!(summary["count"], 9);
        assert_eq!(*data(&reset), json!({"numbers-0": {"from": "10", "to": "0"}}));
        assert_eq!(*data(&skip), json!({"numbers-0": {"from": "0", "to": "50"}}));
    });
}

#[test]
fn the_commits_for_many_groups_share_a_summary() {
    let one_coordinator = |config: &mut NodeConfig| config.offsets_topic_partition_count = 1;
    with_changed_events(one_coordinator, async |cluster, events| {
        for offset in [1, 2] {
            events.0.lock().clear();
            for group in 0..20 {
                let offsets = [(TopicPartition::new(TOPIC, PartitionIndex(0)), Offset(offset).into())].into();
                cluster.admin.commit_offsets(&group.to_string(), &offsets).await.remove(0).1.unwrap();
            }
        }
        cluster.world.sleep(SUMMARY_INTERVAL).await;

        let [summary] = events.take_exactly(EventClass::Changes);
        assert_eq!(summary["count"], 20);
    });
}

#[test]
fn an_administrators_abort_is_a_change_and_a_coordinators_is_none() {
    use wire::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
    with_events(async |cluster, events| {
        let topics = vec![WritableTxnMarkerTopic { name: TOPIC.to_owned(), partition_indexes: vec![0] }];
        let request = wire::WriteTxnMarkersRequest {
            markers: vec![WritableTxnMarker { producer_id: 7, topics, ..Default::default() }],
        };
        for client_id in ["broker-3-txn-marker-sender", "adminclient-1"] {
            let config = ConnectionConfig {
                client_id: client_id.to_owned(),
                sasl: Some(scram("admin")),
                ..Default::default()
            };
            Connection::connect(&cluster.env, BROKER, 9092, &config)
                .await
                .unwrap()
                .request(&request, LIMIT)
                .await
                .unwrap();
        }

        let [aborted] = events.take_exactly(EventClass::Changes);
        assert_eq!(aborted["actor"]["app_name"], "adminclient-1");
        assert_eq!(*data(&aborted), json!({"numbers-0 producer 7": "ABORT"}));
    });
}
