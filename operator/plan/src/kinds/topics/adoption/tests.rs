use serde_json::{Value, json};

use super::*;
use crate::objects::topic::Topic;
use crate::rules::recovery::tests::remembered;

/// A new resource for the topic `orders` of the cluster in the namespace `kafka`.
fn resource(namespace: &str, name: &str, fields: &Value) -> ManagedTopic {
    let mut spec = json!({"cluster": "main", "clusterNamespace": "kafka", "topicName": "orders"});
    spec.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let object = json!({"apiVersion": "", "kind": "", "metadata": {"name": name, "namespace": namespace}, "spec": spec});
    ManagedTopic { has_finalizer: false, ..ManagedTopic::declared(&serde_json::from_value(object).unwrap()) }
}

/// What Kafka remembers after a resource in `namespace` has owned the topic with the id `id`.
fn owned_by(namespace: &str) -> Inheritance {
    let mut owner = ManagedTopic { has_finalizer: true, ..resource(namespace, "orders", &json!({})) };
    owner.status.topic_id = Some("id".to_owned());
    remembered(&owner)
}

fn texts(configs: &Value) -> BTreeMap<String, String> {
    serde_json::from_value(configs.clone()).unwrap()
}

fn live(id: &str, configs: &Value) -> LiveTopic {
    let topic = Topic { partition_count: 1, replication_factor: Some(1), configs: texts(configs) };
    LiveTopic { id: id.to_owned(), topic, copy_of: None }
}

fn defaults() -> DefaultConfigs {
    texts(&json!({"cleanup.policy": "delete", "retention.ms": "100", "retention.bytes": "-1"}))
}

fn refusal(action: TopicAction) -> Option<Reason> {
    match action {
        TopicAction::Refuse(verdict) => Some(verdict.reason),
        TopicAction::Change(..) => None,
        other => panic!("a resource without a finalizer must get one: {other:?}"),
    }
}

#[test]
fn a_topic_is_taken_back_by_its_namespace_and_only_with_its_id() {
    for (namespace, name, id, expected) in [
        ("team", "orders", "id", None),
        ("team", "renamed", "id", None),
        ("team", "orders", "recreated", Some(Reason::TopicExists)),
        ("kafka", "orders", "id", Some(Reason::TopicExists)),
    ] {
        let topic = resource(namespace, name, &json!({}));
        let action = topic.next_with(Some(&live(id, &json!({}))), &defaults(), &owned_by("team"));
        assert_eq!(refusal(action), expected, "{namespace}/{name} {id}");
    }
}

#[test]
fn without_adopt_a_changed_spec_deletes_no_record() {
    for (has, wants, deletes) in [
        (json!({"retention.ms": "50"}), json!({"retention.ms": "60"}), false),
        (json!({"retention.ms": "50"}), json!({}), false),
        (json!({"segment.ms": "50"}), json!({"max.message.bytes": "9"}), false),
        (json!({"retention.ms": "50"}), json!({"retention.ms": "40"}), true),
        (json!({"retention.ms": "-1"}), json!({}), true),
        (json!({}), json!({"retention.ms": "99"}), true),
        (json!({}), json!({"retention.bytes": "9"}), true),
        (json!({"cleanup.policy": "compact"}), json!({}), true),
        (json!({}), json!({"cleanup.policy": "compact"}), true),
        // The brokers have not reported this default.
        (json!({"delete.retention.ms": "9"}), json!({}), true),
    ] {
        let next = |adopt: bool| {
            let topic = resource("kafka", "orders", &json!({"config": wants, "adopt": adopt}));
            refusal(topic.next_with(Some(&live("id", &has)), &defaults(), &owned_by("kafka")))
        };
        assert_eq!(next(false), deletes.then_some(Reason::DeletesRecords), "{has} -> {wants}");
        assert_eq!(next(true), None, "{has} -> {wants}");
    }
}

#[test]
fn topic_namespaces_allows_no_adoption_of_what_the_namespace_never_owned() {
    let grants = Grants { topic_namespaces: vec!["*".to_owned()], ..Grants::default() };
    let live = live("id", &json!({}));
    let adopter = resource("team", "orders", &json!({"adopt": true}));
    let denial = |topic: &ManagedTopic, grants: &Grants, owner: &str| {
        topic.adoption_denial(&live, grants, &owned_by(owner)).map(|verdict| verdict.reason)
    };

    assert_eq!(denial(&adopter, &grants, "other"), Some(Reason::NotGranted));
    assert_eq!(denial(&adopter, &grants, "team"), None);
    assert_eq!(denial(&resource("kafka", "orders", &json!({})), &grants, "other"), None);
    let allowing = Grants { adoption_namespaces: vec!["team".to_owned()], ..grants.clone() };
    assert_eq!(denial(&adopter, &allowing, "other"), None);

    let mut with_finalizer = ManagedTopic { has_finalizer: true, ..resource("team", "orders", &json!({})) };
    assert_eq!(denial(&with_finalizer, &grants, "other"), Some(Reason::TopicExists));
    with_finalizer.status.creating = true;
    assert_eq!(
        denial(&with_finalizer, &grants, "other"),
        None,
        "the operator was killed after it created the topic"
    );
}

#[test]
fn a_topic_that_a_client_has_created_again_keeps_the_records_that_its_own_configs_keep() {
    let owner = |fields: Value| {
        let mut owner = ManagedTopic { has_finalizer: true, ..resource("kafka", "orders", &fields) };
        owner.status.topic_id = Some("id".to_owned());
        owner
    };
    let next =
        |topic: &ManagedTopic, live: &LiveTopic| topic.next_with(Some(live), &defaults(), &owned_by("kafka"));
    let short = json!({"config": {"retention.ms": "5"}});
    let by_hand = live("recreated", &json!({"retention.ms": "-1"}));

    assert_eq!(refusal(next(&owner(short.clone()), &live("recreated", &json!({})))), None);
    assert_eq!(refusal(next(&owner(json!({"adopt": true})), &by_hand)), None);

    let mut topic = owner(short);
    for _ in 0..2 {
        let TopicAction::Refuse(verdict) = next(&topic, &by_hand) else { panic!("the spec is applied") };
        assert_eq!(verdict.reason, Reason::DeletesRecords);
        topic.status = topic.status(&verdict, Some(&by_hand), "2027-01-01T00:00:00Z");
    }
}
