use api::UserNamespace;
use serde_json::{Value, json};

use super::*;
use crate::objects::verdict::Approach;
use crate::rules::grants::Grants;
use crate::rules::managed::ClusterAvailability;
use crate::rules::recovery::{Inheritance, Recovery, owner_changes};

fn group(namespace: &str, id: &str, config: Value) -> ManagedGroup {
    let spec = json!({"cluster": "main", "clusterNamespace": "kafka", "groupId": id, "config": config});
    ManagedGroup {
        namespace: namespace.to_owned(),
        name: "workers".to_owned(),
        created_at: 0,
        generation: 1,
        is_deleting: false,
        has_finalizer: false,
        request: None,
        spec: serde_json::from_value(spec).unwrap(),
        status: KafkaGroupStatus::default(),
    }
}

fn as_owner(group: &ManagedGroup) -> ManagedGroup {
    let status = group.status(&group.verdict(None), Some(&Applied), "2026-01-01T00:00:00Z");
    ManagedGroup { status, ..group.clone() }
}

fn configs(values: Value) -> Configs {
    serde_json::from_value(values).unwrap()
}

#[test]
fn only_real_differences_are_changed() {
    let group =
        group("kafka", "g", json!({"flag": "TRUE", "count": "05", "list": "a, b", "name": "A", "new": 1}));
    let live = configs(json!({"flag": "true", "count": "5", "list": "a,b", "name": "a", "old": "1"}));

    assert_eq!(json!(group.changes(&live)), json!({"name": "A", "new": "1", "old": null}));
}

#[test]
fn a_grant_must_cover_the_group_and_its_dead_letter_topic() {
    let prefixes = vec!["shop-".to_owned(), "dlq.shop-".to_owned()];
    let shop = UserNamespace { namespace: "shop".to_owned(), prefixes, ..UserNamespace::default() };
    let grants =
        Grants { user_namespaces: vec![shop], topic_namespaces: vec!["*".to_owned()], ..Grants::default() };

    for (namespace, id, topic, expected) in [
        ("kafka", "any", "dlq.any", None),
        ("kafka", "any", "_schemas", Some(Reason::TopicProtected)),
        ("kafka", "any", "dlq.a b", Some(Reason::InvalidSpec)),
        ("shop", "shop-a", "", None),
        ("shop", "shop-a", "dlq.shop-a", None),
        ("shop", "shop-a", "dlq.bank-a", Some(Reason::NotGranted)),
        ("shop", "bank-a", "dlq.shop-a", Some(Reason::NotGranted)),
        ("other", "other-a", "", Some(Reason::NotGranted)),
    ] {
        let group = group(namespace, id, json!({QUEUE_TOPIC_KEY: topic}));
        let verdict = group.denial(&grants).or_else(|| group.config_refusal(&grants));
        assert_eq!(verdict.map(|it| it.reason), expected, "{namespace} {id} {topic}");
    }
}

#[test]
fn the_owner_comes_before_an_older_resource() {
    let older = group("shop", "g", json!({}));
    let newer = ManagedGroup { created_at: 1, ..group("kafka", "g", json!({})) };
    let acts = |one: &ManagedGroup, rival: &ManagedGroup| {
        one.approach(ClusterAvailability::Reachable, None, &[rival]) == Approach::Reconcile
    };

    assert!(acts(&older, &newer) && !acts(&newer, &older));
    assert!(acts(&as_owner(&newer), &older) && !acts(&older, &as_owner(&newer)));
}

#[test]
fn only_an_owner_an_adopter_or_the_owner_in_the_backup_resets_configs() {
    let new = group("shop", "g", json!({}));
    let changes = new.changes(&configs(json!({"old": "1"})));
    let nothing = Inheritance::default();
    assert!(new.adoption_refusal(&changes, &nothing).is_some());
    assert!(as_owner(&new).adoption_refusal(&changes, &nothing).is_none());

    let adopter = ManagedGroup { request: Some("true".to_owned()), ..new.clone() };
    assert!(adopter.adoption_refusal(&changes, &nothing).is_none());

    let original = Recovery { cluster_uid: Some("one".to_owned()), has_backup: true, ..Recovery::default() };
    let stored = owner_changes(&original, &BTreeMap::new(), [&as_owner(&new)]);
    let restored = Recovery { cluster_uid: Some("two".to_owned()), is_restored: true, ..original };
    let inheritance = Inheritance::new::<ManagedGroup>(
        &restored,
        &stored.into_iter().map(|(key, owner)| (key, owner.unwrap())).collect(),
    );
    assert!(new.adoption_refusal(&changes, &inheritance).is_none());
    assert!(inheritance.refusal(&group("kafka", "g", json!({})), std::iter::empty()).is_some());
}

#[test]
fn each_missing_part_of_a_queue_is_named() {
    let message = |queue: &LiveQueue| queue.problem().unwrap().message;
    let mut queue = LiveQueue {
        topic: "failed".to_owned(),
        topic_configs: None,
        broker_configs: configs(json!({"errors.deadletterqueue.topic.name.prefix": "dlq."})),
        share_version: 1,
    };
    assert!(message(&queue).contains("share.version: 2"));

    queue.share_version = 2;
    assert!(message(&queue).contains("must start with 'dlq.'"));

    queue.topic = "dlq.failed".to_owned();
    assert!(message(&queue).contains("does not exist"));

    let compacted =
        configs(json!({"errors.deadletterqueue.group.enable": "true", "cleanup.policy": "compact"}));
    assert!(message(&LiveQueue { topic_configs: Some(compacted), ..queue.clone() }).contains("is compacted"));

    queue.topic_configs = Some(Configs::new());
    assert!(message(&queue).contains("accepts no dead letters"));

    queue.topic_configs = Some(configs(json!({"errors.deadletterqueue.group.enable": "true"})));
    assert_eq!(queue.problem(), None);
}
