use client::{AlterConfig, AlterConfigOp, NewPartitions};
use plan::kinds::topics::CopyOf;

use super::*;
use crate::resources::tests::file;

const ORDERS: &str = "orders";

/// The file's only topic: `orders` with 3 partitions and `retention.ms` 5, and these fields too.
fn desired(fields: &str) -> BTreeMap<String, Topic> {
    let text = file().replace("partitions: 3, ", &format!("partitions: 3, {fields}"));
    Resources::parse("f.yaml", &text).unwrap().topics
}

fn existing(partition_count: i32, configs: &[(&str, &str)]) -> BTreeMap<String, Existing> {
    let texts = |pairs: &[(&str, &str)]| {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    };
    let topic =
        plan::objects::topic::Topic { partition_count, replication_factor: Some(1), configs: texts(configs) };
    let live = LiveTopic { id: "id".to_owned(), topic, copy_of: None };
    let defaults = texts(&[("cleanup.policy", "delete"), ("retention.ms", "100"), ("retention.bytes", "-1")]);
    [(ORDERS.to_owned(), Existing { live, defaults, inherited_keys: Vec::new() })].into()
}

fn new_state() -> State {
    State::new("demo", model::Uuid::ZERO)
}

/// The state after a start with each of these sets of topics.
fn state_after(starts: &[&BTreeMap<String, Topic>]) -> State {
    let mut state = new_state();
    for desired in starts {
        (state.topics, state.topic_records) = state.with_claims(desired);
    }
    state
}

fn plan_in(
    state: &State,
    broker_count: usize,
    desired: BTreeMap<String, Topic>,
    existing: &BTreeMap<String, Existing>,
) -> Result<TopicsPlan, String> {
    let grants = Grants { broker_count, ..Grants::default() };
    let mut plan = TopicsPlan::default();
    let facts = Facts { existing, previous: &BTreeMap::new(), state, grants: &grants };
    plan.add_all(desired, &facts).map(|()| plan).map_err(|errors| errors[0].to_string())
}

/// The plan of a start whose predecessor had the topic too.
fn planned(desired: BTreeMap<String, Topic>, existing: &BTreeMap<String, Existing>) -> TopicsPlan {
    plan_in(&state_after(&[&desired]), 1, desired, existing).unwrap()
}

#[test]
fn a_missing_topic_is_created() {
    let plan = planned(desired(""), &BTreeMap::new());
    let [creation] = &plan.requests.creations[..] else { panic!("{plan:?}") };
    assert_eq!((creation.partition_count, creation.replication_factor), (Some(3), None));
    assert_eq!(creation.configs["retention.ms"], "5");
    assert_eq!(plan.notes, ["topic orders: created, 3 partitions"]);
}

#[test]
fn a_matching_topic_is_left_alone() {
    let plan = planned(desired(""), &existing(3, &[("retention.ms", "5")]));
    assert_eq!((plan.requests, plan.notes), Default::default());
}

#[test]
fn partitions_grow_and_configs_follow_the_file() {
    let plan = planned(desired(""), &existing(1, &[("retention.ms", "6"), ("cleanup.policy", "compact")]));
    assert_eq!(plan.requests.growths, [NewPartitions { topic: ORDERS.into(), count: 3, assignments: None }]);
    let changes = [
        AlterConfig { name: "retention.ms".into(), op: AlterConfigOp::Set, value: Some("5".into()) },
        AlterConfig { name: "cleanup.policy".into(), op: AlterConfigOp::Delete, value: None },
    ];
    assert_eq!(plan.requests.alterations, [(ConfigResource::topic(ORDERS), changes.to_vec())].into());

    let notes = [
        "topic orders: grown from 1 partition to 3",
        "topic orders: retention.ms set to 5 (was 6)",
        "topic orders: cleanup.policy=compact is not in the file, and reset to the default",
    ];
    assert_eq!(plan.notes, notes);
}

#[test]
fn an_impossible_change_is_rejected_with_its_line() {
    let refused = plan_in(&state_after(&[&desired("")]), 1, desired(""), &existing(4, &[])).unwrap_err();
    assert!(refused.starts_with("f.yaml:13: spec.partitions: the topic has 4 partitions"), "{refused}");
}

#[test]
fn replicas_follow_the_file_as_far_as_there_are_brokers() {
    let mut desired = desired("");
    desired.get_mut(ORDERS).unwrap().resource.spec.replicas = Some(2);
    let existing = existing(3, &[("retention.ms", "5")]);
    let planned = |brokers| plan_in(&state_after(&[&desired]), brokers, desired.clone(), &existing);

    assert_eq!(planned(3).unwrap().requests.resizes, [(ORDERS.to_owned(), 2)].into());
    let refused = planned(1).unwrap_err();
    assert!(refused.ends_with("2 replicas need as many brokers, and the cluster has 1"), "{refused}");
}

#[test]
fn a_topic_that_no_manifest_has_declared_needs_adopt() {
    let existing = existing(3, &[("retention.ms", "5")]);
    let refused = plan_in(&new_state(), 1, desired(""), &existing).unwrap_err();
    assert!(refused.contains("set spec.adopt to true"), "{refused}");

    let plan = plan_in(&new_state(), 1, desired("adopt: true, "), &existing).unwrap();
    assert_eq!(plan.notes, ["topic orders: adopted the existing topic, which now follows the file"]);
}

#[test]
fn a_topic_that_an_earlier_release_has_managed_stays_the_manifests() {
    let mut state = new_state();
    state.topics.insert(ORDERS.to_owned());
    let plan = plan_in(&state, 1, desired(""), &existing(3, &[("retention.ms", "6")])).unwrap();
    assert_eq!(plan.notes, ["topic orders: retention.ms set to 5 (was 6)"]);
}

#[test]
fn a_topic_that_returns_to_the_file_is_taken_back_unless_that_deletes_records() {
    let state = state_after(&[&desired(""), &BTreeMap::new()]);
    assert!(plan_in(&state, 1, desired(""), &existing(3, &[("retention.ms", "4")])).is_ok());

    let longer = existing(3, &[("retention.ms", "6")]);
    let refused = plan_in(&state, 1, desired(""), &longer).unwrap_err();
    assert!(refused.contains("retention.ms changes from 6 to 5"), "{refused}");
    assert!(plan_in(&state, 1, desired("adopt: true, "), &longer).is_ok());
}

#[test]
fn a_renamed_resource_takes_its_topic_back_unless_that_deletes_records() {
    let state = state_after(&[&desired("")]);
    let mut renamed = desired("topicName: orders, ");
    renamed.get_mut(ORDERS).unwrap().resource.name = "new".to_owned();
    assert!(plan_in(&state, 1, renamed.clone(), &existing(3, &[("retention.ms", "5")])).is_ok());

    let refused = plan_in(&state, 1, renamed, &existing(3, &[("retention.ms", "6")])).unwrap_err();
    assert!(refused.contains("retention.ms changes from 6 to 5"), "{refused}");
}

#[test]
fn a_topic_that_was_created_again_by_hand_keeps_its_records() {
    let mut state = state_after(&[&desired("")]);
    state.topic_records.get_mut(ORDERS).unwrap().topic_id = Some("deleted".to_owned());
    let refused = plan_in(&state, 1, desired(""), &existing(3, &[("retention.ms", "-1")])).unwrap_err();
    assert!(refused.contains("was created again by a client"), "{refused}");
}

#[test]
fn ignored_drift_is_left_alone() {
    let plan = planned(desired("drift: {mode: Ignore}, "), &existing(3, &[("retention.ms", "-1")]));
    assert_eq!(plan.requests, Requests::default());
}

#[test]
fn a_topic_without_partitions_gets_the_default_or_keeps_its_own() {
    let desired = Resources::parse("f.yaml", &file().replace("partitions: 3, ", "")).unwrap().topics;
    assert_eq!(planned(desired.clone(), &BTreeMap::new()).requests.creations[0].partition_count, None);
    assert_eq!(planned(desired, &existing(6, &[("retention.ms", "5")])).requests, Requests::default());
}

#[test]
fn the_copy_of_a_link_keeps_its_configs() {
    let copy = CopyOf { link: "default.dr".to_owned(), is_read_only: true, link_configs: None };
    let mut existing = existing(6, &[("retention.ms", "6"), ("cleanup.policy", "compact")]);
    existing.get_mut(ORDERS).unwrap().live.copy_of = Some(copy);

    let plan = planned(desired(""), &existing);
    assert!(plan.requests.alterations.is_empty() && plan.notes[0].contains("link 'default.dr'"), "{plan:?}");
}

#[test]
fn the_topic_of_a_removed_connect_stays_compacted() {
    let resources = Resources::parse("f.yaml", &file()).unwrap();
    let existing = existing(3, &[("cleanup.policy", "compact")]);
    let policy = |earlier: &str| {
        let earlier = [earlier.to_owned()].into();
        let topics = protected(&resources, &existing, &earlier, &[], &Grants::default()).unwrap();
        topics[ORDERS].desired.configs.get("cleanup.policy").cloned()
    };

    assert_eq!(policy(ORDERS).as_deref(), Some("compact"));
    assert_eq!(policy("another"), None);
}
