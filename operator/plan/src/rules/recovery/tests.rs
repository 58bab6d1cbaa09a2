use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::json;

use super::*;
use crate::kinds::schemas::ManagedSchema;
use crate::kinds::topics::{LiveTopic, ManagedTopic, TopicAction};
use crate::rules::managed::Managed;

fn cluster(uid: &str) -> Recovery {
    Recovery {
        cluster_uid: Some(uid.to_owned()),
        has_backup: true,
        is_restored: uid != "original",
        ..Recovery::default()
    }
}

fn recorded(uid: &str, owner: &impl Owning) -> BTreeMap<String, String> {
    owner_changes(&cluster(uid), &BTreeMap::new(), [owner])
        .into_iter()
        .map(|(key, text)| (key, text.unwrap()))
        .collect()
}

/// What a cluster inherits from one in which `owner` had its name.
pub(crate) fn inherited<R: Owning>(owner: &R) -> Inheritance {
    Inheritance::new::<R>(&cluster("restored"), &recorded("original", owner))
}

/// What a cluster without a backup remembers of `owner`.
pub(crate) fn remembered<R: Owning>(owner: &R) -> Inheritance {
    let recovery = Recovery { has_backup: false, ..cluster("original") };
    let entries = owner_changes(&recovery, &BTreeMap::new(), [owner]);
    Inheritance::new::<R>(&recovery, &entries.into_iter().map(|(key, text)| (key, text.unwrap())).collect())
}

/// A new resource for the topic or subject `orders` of the cluster in `home`.
fn new<Spec: Clone + DeserializeOwned, Status: Default>(
    home: &str,
    namespace: &str,
    name: &str,
) -> Managed<Spec, Status> {
    let spec = json!({"cluster": home, "clusterNamespace": home, "topicName": "orders", "partitions": 1, "subject": "orders", "schema": ""});
    let object = json!({"apiVersion": "", "kind": "", "metadata": {"name": name, "namespace": namespace}, "spec": spec});
    Managed { has_finalizer: false, ..Managed::declared(&serde_json::from_value(object).unwrap()) }
}

fn owner(namespace: &str) -> ManagedTopic {
    let mut topic = ManagedTopic { has_finalizer: true, ..new("old", namespace, "a") };
    topic.status.topic_id = Some("id".to_owned());
    topic
}

#[test]
fn the_record_follows_the_owners() {
    let topic = owner("team");
    let stored = recorded("original", &owner("team"));
    let entry: serde_json::Value = serde_json::from_str(&stored["topic/orders"]).unwrap();
    assert_eq!(entry, json!({"cluster": "original", "namespace": "team", "name": "a", "topicId": "id"}));
    assert_eq!(owner_changes(&cluster("original"), &stored, [&topic]), []);

    let successor: ManagedTopic = new("old", "team", "a");
    assert!(unclaimed_owners(&cluster("original"), &stored, [&topic]).is_empty());
    assert_eq!(
        unclaimed_owners(&cluster("original"), &stored, [&successor])["topic/orders"].resource(),
        "team/a"
    );

    // An inherited entry waits for its resource, and counts as restored only until that has claimed it.
    assert!(unclaimed_owners(&cluster("restored"), &stored, [&successor]).is_empty());
    assert_eq!(owner_changes(&cluster("restored"), &stored, [&topic]).len(), 1);
    let claimed = Inheritance::new::<ManagedTopic>(&cluster("restored"), &recorded("restored", &topic));
    assert_eq!(claimed.restored_ownership(&successor), None);
}

#[test]
fn a_cluster_without_a_backup_remembers_the_owners_of_topics_but_not_of_subjects() {
    assert!(
        remembered(&owner("team")).ownership(&new::<api::KafkaTopicSpec, _>("old", "team", "a")).is_some()
    );

    let mut schema: ManagedSchema = new("old", "old", "a");
    schema.status.id = Some(1);
    assert_eq!(remembered(&schema).ownership(&schema), None);
}

#[test]
fn the_returning_resource_comes_before_a_renamed_one_and_that_before_any_other() {
    let inheritance = remembered(&owner("team"));
    let [same, renamed, other]: [ManagedTopic; 3] =
        [("team", "a"), ("team", "b"), ("old", "a")].map(|(namespace, name)| new("old", namespace, name));

    for (first, second) in [(&same, &renamed), (&renamed, &other)] {
        assert!(inheritance.prefers(first, second) && !inheritance.prefers(second, first));
        assert!(inheritance.refusal(second, [first].into_iter()).is_some());
        assert!(inheritance.refusal(first, [second].into_iter()).is_none());
    }
}

#[test]
fn only_the_same_namespace_gets_the_same_topic() {
    for (was_in, namespace, name, id, adopts) in [
        ("old", "new", "a", "id", true),
        ("team", "team", "a", "id", true),
        ("old", "old", "a", "id", false),
        ("team", "new", "a", "id", false),
        ("old", "new", "b", "id", true),
        ("old", "new", "a", "other", false),
    ] {
        let topic: ManagedTopic = new("new", namespace, name);
        let live = LiveTopic { id: id.to_owned(), topic: (&topic.spec).into(), copy_of: None };
        let next = topic.next_with(Some(&live), &BTreeMap::new(), &inherited(&owner(was_in)));
        assert_eq!(matches!(next, TopicAction::Change(..)), adopts, "{was_in} {namespace} {name} {id}");
    }
}

#[test]
fn a_subject_is_kept_for_its_resource_unless_another_adopts_it() {
    let mut former: ManagedSchema = new("old", "old", "a");
    let heir: ManagedSchema = new("new", "new", "a");
    let mut other: ManagedSchema = new("new", "team", "a");
    former.status.id = Some(1);

    let inheritance = inherited(&former);
    let refuses = |schema: &ManagedSchema, rival: Option<&ManagedSchema>| {
        inheritance.refusal(schema, rival.into_iter()).is_some()
    };
    assert!(refuses(&other, None) && !refuses(&heir, Some(&other)));
    assert!(inheritance.prefers(&heir, &other) && !inheritance.prefers(&other, &heir));

    other.request = Some("true".to_owned());
    assert!(!refuses(&other, None) && refuses(&other, Some(&heir)));
    other.status.id = Some(1);
    assert!(!inheritance.prefers(&heir, &other) && !refuses(&other, Some(&heir)));
}
