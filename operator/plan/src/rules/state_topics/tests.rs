use api::kafka_mirror_link::Side;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::*;
use crate::kinds::connect::ManagedConnect;
use crate::kinds::topics::{LiveTopic, ManagedTopic, TopicAction};
use crate::objects::verdict::Verdict;
use crate::rules::managed::Managed;

/// Every topic of every kind of owner, with the owner's namespace. The cluster's is `kafka`.
const OWNED: [(&str, &str); 8] = [
    ("_schemas", "kafka"),
    ("connect.team.cdc.configs", "team"),
    ("positions", "team"),
    ("connect.team.cdc.status", "team"),
    ("__ottla-mirror.team.dr", "team"),
    ("__ottla-origins.team.dr", "team"),
    ("old.checkpoints.internal", "kafka"),
    ("mm2-offset-syncs.old.internal", "kafka"),
];

fn resource<Spec: Clone + DeserializeOwned, Status: Default>(
    namespace: &str,
    name: &str,
    spec: Value,
) -> Managed<Spec, Status> {
    let metadata = json!({"name": name, "namespace": namespace});
    let object = json!({"apiVersion": "", "kind": "", "metadata": metadata, "spec": spec});
    Managed { has_finalizer: false, ..Managed::declared(&serde_json::from_value(object).unwrap()) }
}

fn grants() -> Grants {
    Grants { has_registry: true, topic_namespaces: vec!["*".to_owned()], ..Grants::default() }
}

fn state_topics(grants: &Grants) -> StateTopics {
    let connect = json!({"cluster": "c", "clusterNamespace": "kafka", "offsetStorageTopic": "positions"});
    let link = json!({
        "source": {"bootstrapServers": "old:9092"},
        "target": {"cluster": "c"},
        "mode": "MirrorMaker2",
        "mirrorMaker2": {"sourceAlias": "old", "offsetSyncs": "Target"},
    });

    let mut topics = StateTopics::for_cluster(grants);
    topics.add_connects([&resource("team", "cdc", connect)], grants);
    topics.add_link(&resource("kafka", "in", link), Side::Target, grants);
    topics
}

fn adoption(namespace: &str, topic: &str, mut spec: Value) -> ManagedTopic {
    spec["cluster"] = "c".into();
    spec["clusterNamespace"] = "kafka".into();
    spec["topicName"] = topic.into();
    spec["adopt"] = true.into();
    resource(namespace, "adoption", spec)
}

fn live(policy: &str) -> Topic {
    let configs = [(CLEANUP_POLICY, policy), (MESSAGE_BYTES_MAX, "4194304")];
    let configs = configs.map(|(key, value)| (key.to_owned(), value.to_owned()));
    Topic { partition_count: 1, replication_factor: Some(1), configs: configs.into() }
}

fn protected(resource: &ManagedTopic, live: Option<&Topic>) -> Result<ManagedTopic, Verdict> {
    state_topics(&grants()).protect_resource(resource, live)
}

#[test]
fn another_namespace_can_neither_adopt_nor_create_a_state_topic() {
    for (topic, _) in OWNED {
        for live in [Some(live(COMPACT)), None] {
            let refused = protected(&adoption("other", topic, json!({})), live.as_ref()).unwrap_err();
            assert_eq!(refused.reason, Reason::TopicProtected, "{topic}");
        }
    }
}

#[test]
fn an_adoption_beside_the_owner_or_the_cluster_resets_nothing_that_the_owner_needs() {
    for (topic, owner) in OWNED {
        for namespace in [owner, "kafka"] {
            let live = LiveTopic { id: "id".to_owned(), topic: live(COMPACT), copy_of: None };
            let resource = protected(&adoption(namespace, topic, json!({})), Some(&live.topic)).unwrap();

            let action = resource.next(Some(&live));
            assert!(matches!(&action, TopicAction::Change(changes, _) if changes.is_empty()), "{action:?}");
        }
    }
}

#[test]
fn no_spec_ends_the_compaction_or_adds_partitions() {
    for (topic, owner) in OWNED {
        for (spec, field) in [
            (json!({"config": {"cleanup.policy": "delete"}}), "spec.config.cleanup.policy"),
            (json!({"config": {"cleanup.policy": ["compact", "delete"]}}), "spec.config.cleanup.policy"),
            (json!({"partitions": 2}), "spec.partitions"),
        ] {
            let refused = protected(&adoption(owner, topic, spec), Some(&live(COMPACT))).unwrap_err();
            assert!(refused.message.starts_with(field), "{refused:?}");
        }
    }
}

#[test]
fn a_state_topic_is_created_as_its_owner_needs_it() {
    let created = |topic, spec| protected(&adoption("kafka", topic, spec), None).unwrap().desired(None);

    for (topic, _) in OWNED {
        assert!(is_compacted(&created(topic, json!({}))), "{topic}");
    }
    assert_eq!(created("_schemas", json!({})).partition_count, 1);
    assert_eq!(created("positions", json!({"partitions": 25})).partition_count, 25);
}

#[test]
fn an_adoption_from_an_earlier_release_loses_the_schemas_or_compacts_them_again() {
    let tenant = ManagedTopic { has_finalizer: true, ..adoption("team", "_schemas", json!({})) };
    assert_eq!(tenant.denial(&grants()).unwrap().reason, Reason::TopicProtected);

    let own = protected(&adoption("kafka", "_schemas", json!({})), Some(&live("delete"))).unwrap();
    assert!(is_compacted(&own.desired(None)));
}

#[test]
fn a_connect_that_names_another_teams_topic_does_not_take_or_compact_it() {
    let owner =
        ManagedTopic { has_finalizer: true, ..adoption("other", "positions", json!({"partitions": 3})) };
    assert_eq!(protected(&owner, Some(&live("delete"))), Ok(owner));
}

#[test]
fn a_disabled_registry_and_a_connect_without_a_grant_own_nothing() {
    let topics = state_topics(&Grants::default());
    for name in ["_schemas", "positions", "heartbeats", "orders"] {
        assert_eq!(topics.get(name), None);
    }
}

#[test]
fn default_names_are_recognized_without_the_resources() {
    let owned = OWNED.iter().map(|(topic, _)| *topic).filter(|topic| *topic != "positions");
    let others =
        ["__consumer_offsets", "__transaction_state", "connect-offsets", "my-connect-cluster-status"];
    for topic in owned.chain(others) {
        assert!(contents(topic).is_some(), "{topic}");
    }

    for topic in ["orders", "__mine", "orders.internal", "order-status", "connect.a.b.events"] {
        assert_eq!(contents(topic), None, "{topic}");
    }
}

#[test]
fn a_topic_stays_compacted_while_its_owner_is_away() {
    let live = LiveTopic { id: "id".to_owned(), topic: live(COMPACT), copy_of: None };
    let without_owner = |resource: &ManagedTopic| {
        StateTopics::default().protect_resource(resource, Some(&live.topic)).unwrap().next(Some(&live))
    };

    for (topic, namespace) in OWNED {
        let mut resource = ManagedTopic { has_finalizer: true, ..adoption(namespace, topic, json!({})) };
        if contents(topic).is_some() {
            assert_eq!(without_owner(&resource), TopicAction::Keep(None), "{topic}");
        }

        resource.status = protected(&resource, Some(&live.topic)).unwrap().status;
        assert_eq!(without_owner(&resource), TopicAction::Keep(None), "{topic}");
    }
}

#[test]
fn a_connect_that_is_refused_for_a_taken_topic_owns_nothing() {
    let connect = |namespace, topic| -> ManagedConnect {
        resource(
            namespace,
            "w",
            json!({"cluster": "c", "clusterNamespace": "kafka", "offsetStorageTopic": topic}),
        )
    };
    let mut running = connect("team", "positions");
    running.status.group_id = Some(running.group_id());

    let mut topics = StateTopics::default();
    topics.add_connects([&connect("other", "positions"), &running], &grants());
    assert_eq!(topics.get("positions").unwrap().namespace.unwrap(), "team");
    assert_eq!(topics.get("connect.other.w.configs"), None);

    for reserved in ["_schemas", "__consumer_offsets", "__ottla-mirror.team.dr"] {
        assert_eq!(connect("other", reserved).check([]).unwrap_err().reason, Reason::TopicProtected);
    }
}
