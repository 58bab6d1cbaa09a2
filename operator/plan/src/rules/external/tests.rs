//! The rules that the stage `external-clusters` cannot reach: other cluster ids, the clock, old brokers and registries.

use api::ExternalBinding;
use jiff::{SignedDuration, Timestamp};
use model::Uuid;
use serde::de::DeserializeOwned;

use super::*;
use crate::kinds::external_clusters::ManagedExternalCluster;
use crate::kinds::schemas::{LiveSubject, ManagedSchema, Registered};
use crate::kinds::topics::{CopyOf, LiveTopic, ManagedTopic, TopicAction};
use crate::objects::topic::Topic;
use crate::rules::managed::Managed;

fn declared<Spec: Clone + DeserializeOwned, Status: Default>(spec: &str) -> Managed<Spec, Status> {
    let manifest =
        format!("{{apiVersion: v, kind: k, metadata: {{name: orders, namespace: kafka}}, spec: {{{spec}}}}}");
    Managed::declared(&api::from_yaml(&manifest).unwrap())
}

fn cluster(fields: &str) -> ManagedExternalCluster {
    declared(&format!("bootstrapServers: 'kafka:9092', {fields}"))
}

fn binding(cluster_id: &str) -> ExternalBinding {
    ExternalBinding {
        name: "old".to_owned(),
        namespace: "kafka".to_owned(),
        cluster_id: cluster_id.to_owned(),
    }
}

/// A resource that owns the topic `id` in the cluster `first`.
fn owner(spec: &str) -> ManagedTopic {
    let mut topic: ManagedTopic = declared(spec);
    topic.status.external_cluster = Some(Box::new(binding("first")));
    topic.status.topic_id = Some("id".to_owned());
    topic.status.applied_generation = Some(topic.generation);
    topic
}

fn live(id: &str) -> LiveTopic {
    let configs = [("retention.ms".to_owned(), "5".to_owned())].into();
    LiveTopic {
        id: id.to_owned(),
        topic: Topic { partition_count: 1, replication_factor: Some(1), configs },
        copy_of: None,
    }
}

#[test]
fn a_status_counts_only_for_its_cluster_id() {
    let first = Target::External { cluster_id: Some("first") };
    let second = Target::External { cluster_id: Some("second") };
    let mut topic = owner("cluster: old");
    assert_eq!(topic.binding_step(first), BindingStep::Continue);
    assert_eq!(topic.binding_step(second), BindingStep::Bind(binding("second")));

    topic.is_deleting = true;
    assert_eq!(topic.binding_step(second), BindingStep::Release);
    assert_eq!(topic.binding_step(Target::Own), BindingStep::Release);
}

#[test]
fn a_claim_from_a_former_kafka_cluster_is_void() {
    let target = Target::External { cluster_id: Some("first") };
    let mut topic = owner("cluster: old");
    topic.status.external_cluster = None;
    assert_eq!(topic.binding_step(Target::Own), BindingStep::Continue);
    assert_eq!(topic.binding_step(target), BindingStep::Bind(binding("first")));

    topic.is_deleting = true;
    assert_eq!(topic.binding_step(target), BindingStep::Release);
}

#[test]
fn a_contested_topic_is_tried_again_after_an_hour() {
    let external = cluster("").grants(None).external.unwrap();
    let start: Timestamp = "2026-01-01T00:00:00Z".parse().unwrap();
    let minute = |count| start + SignedDuration::from_mins(count);
    let mut topic = owner("cluster: old, config: {retention.ms: 7}");
    for count in 0..3 {
        topic.status.reverted_at = topic.reverts_after_write(minute(count));
    }

    let is_refused =
        |live, count| matches!(topic.next_in(&external, live, minute(count)), TopicAction::Refuse(_));
    let changed = live("id");
    assert!(is_refused(Some(&changed), 59));
    assert!(is_refused(None, 59), "a manager that deletes the topic");
    assert!(!is_refused(Some(&changed), 60));
}

#[test]
fn the_id_of_a_recreated_topic_is_never_recorded() {
    let topic = owner("cluster: old, adopt: true");
    let status = topic.status(&Verdict::ready(""), Some(&live("another")), "now");
    assert_eq!(status.topic_id.as_deref(), Some("id"));
}

#[test]
fn a_topic_without_an_id_is_never_deleted() {
    let mut topic = owner("cluster: old");
    topic.status.topic_id = Some(Uuid::ZERO.to_string());
    assert!(topic.id_to_delete(Uuid::ZERO).is_err());
}

#[test]
fn a_topic_moves_after_its_promotion_with_the_copied_configs() {
    let topic = owner("cluster: new, adopt: true");
    let copy = CopyOf { link: "kafka.link".to_owned(), is_read_only: true, link_configs: None };
    let standby = LiveTopic { copy_of: Some(copy), ..live("copy") };

    assert_eq!(
        topic.moved_status(Some(&standby), &Default::default()).unwrap_err().reason,
        Reason::MovePending
    );
    assert_eq!(
        topic.moved_status(Some(&live("copy")), &Default::default()).unwrap().inherited_config,
        ["retention.ms"]
    );
}

#[test]
fn a_schema_moves_only_with_its_id() {
    let subject = |id: Option<i32>| {
        let registered = id.map(|id| Registered { id, version: 1, latest_version: 1 });
        Ok(LiveSubject { registered, ..LiveSubject::default() })
    };
    let mut schema: ManagedSchema = declared("cluster: new, schema: text");
    schema.status.id = Some(7);
    assert!(schema.move_obstacle(subject(None)).is_some());
    assert!(schema.move_obstacle(subject(Some(1))).is_some());
    assert_eq!(schema.move_obstacle(subject(Some(7))), None);

    schema.spec.accept_lost_id = Some(7);
    assert_eq!(schema.move_obstacle(subject(None)), None);
}

#[test]
fn every_login_has_facts_and_is_reserved() {
    for (login, listener_count) in [
        ("type: scram-sha-256, username: ottla", 1),
        ("type: scram-sha-512, username: ottla", 1),
        ("type: plain, username: ottla", 0),
        ("type: kerberos, principal: 'ottla/host@REALM'", 0),
    ] {
        let cluster = cluster(&format!("authentication: {{{login}}}"));
        assert_eq!(cluster.user_facts(None).listeners.len(), listener_count, "{login}");
        assert_eq!(cluster.grants(None).super_users, ["ottla"], "{login}");
    }
}
