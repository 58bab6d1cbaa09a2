use client::AlterConfigOp;

use super::*;
use crate::resources::Resources;
use crate::resources::tests::file;

/// The file's only topic: `orders` with 3 partitions and `retention.ms` 5.
fn desired() -> BTreeMap<String, Topic> {
    Resources::parse("f.yaml", &file()).unwrap().topics
}

fn existing(
    partition_count: i32,
    replication_factor: i16,
    configs: &[(&str, &str)],
) -> BTreeMap<String, plan::objects::topic::Topic> {
    let configs = configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    [(
        "orders".to_owned(),
        plan::objects::topic::Topic {
            partition_count,
            replication_factor: Some(replication_factor),
            configs,
        },
    )]
    .into()
}

fn planned(existing: &BTreeMap<String, plan::objects::topic::Topic>) -> TopicsPlan {
    plan(&desired(), existing, &BTreeMap::new(), &["orders".to_owned()].into(), 1).unwrap()
}

#[test]
fn a_missing_topic_is_created() {
    let plan = planned(&BTreeMap::new());
    let [creation] = &plan.creations[..] else { panic!("{plan:?}") };
    assert_eq!((creation.partition_count, creation.replication_factor), (Some(3), None));
    assert_eq!(creation.configs["retention.ms"], "5");
    assert_eq!(plan.notes, ["topic orders: created, 3 partitions"]);
}

#[test]
fn a_matching_topic_is_left_alone() {
    assert_eq!(planned(&existing(3, 1, &[("retention.ms", "5")])), TopicsPlan::default());
}

#[test]
fn partitions_grow_and_configs_follow_the_file() {
    let plan = planned(&existing(1, 1, &[("retention.ms", "6"), ("cleanup.policy", "compact")]));
    assert_eq!(plan.growths, [NewPartitions { topic: "orders".into(), count: 3, assignments: None }]);
    let changes = [
        AlterConfig { name: "retention.ms".into(), op: AlterConfigOp::Set, value: Some("5".into()) },
        AlterConfig { name: "cleanup.policy".into(), op: AlterConfigOp::Delete, value: None },
    ];
    assert_eq!(plan.alterations, [(ConfigResource::topic("orders"), changes.to_vec())].into());

    let notes = [
        "topic orders: grown from 1 partition to 3",
        "topic orders: retention.ms set to 5 (was 6)",
        "topic orders: cleanup.policy=compact is not in the file, and reset to the default",
    ];
    assert_eq!(plan.notes, notes);
}

#[test]
fn an_impossible_change_is_rejected_with_its_line() {
    let refused = plan(&desired(), &existing(4, 2, &[]), &BTreeMap::new(), &BTreeSet::new(), 1).unwrap_err();
    let texts: Vec<String> = refused.iter().map(ToString::to_string).collect();
    let [partitions] = &texts[..] else { panic!("{texts:?}") };
    assert!(partitions.starts_with("f.yaml:13: spec.partitions: the topic has 4 partitions"), "{texts:?}");
}

#[test]
fn replicas_follow_the_file_as_far_as_there_are_brokers() {
    let mut desired = desired();
    desired.get_mut("orders").unwrap().desired.replication_factor = Some(2);
    let existing = existing(3, 1, &[("retention.ms", "5")]);
    let planned =
        |brokers| plan(&desired, &existing, &BTreeMap::new(), &["orders".to_owned()].into(), brokers);
    assert_eq!(planned(3).unwrap().resizes, [("orders".to_owned(), 2)].into());
    let refused = planned(1).unwrap_err();
    assert!(
        refused[0].to_string().ends_with("2 replicas need as many brokers, and the cluster has 1"),
        "{refused:?}"
    );
}

#[test]
fn an_existing_topic_is_adopted_with_a_note() {
    let plan =
        plan(&desired(), &existing(3, 1, &[("retention.ms", "5")]), &BTreeMap::new(), &BTreeSet::new(), 1)
            .unwrap();
    assert_eq!(plan.notes, ["topic orders: adopted the existing topic, which now follows the file"]);
}

#[test]
fn topics_removed_from_the_file_are_reported_while_they_exist() {
    let recorded = ["orders", "left", "deleted"].map(str::to_owned).into();
    assert_eq!(orphaned(&desired(), &recorded, |name| name != "deleted"), ["left"]);
}

#[test]
fn a_topic_without_partitions_gets_the_default_or_keeps_its_own() {
    let desired = Resources::parse("f.yaml", &file().replace("partitions: 3, ", "")).unwrap().topics;
    let planned =
        |existing| plan(&desired, &existing, &BTreeMap::new(), &["orders".to_owned()].into(), 1).unwrap();
    assert_eq!(planned(BTreeMap::new()).creations[0].partition_count, None);
    assert_eq!(planned(existing(6, 1, &[("retention.ms", "5")])), TopicsPlan::default());
}

#[test]
fn the_copy_of_a_link_keeps_its_configs() {
    let copy = CopyOf { link: "default.dr".to_owned(), is_read_only: true, link_configs: None };
    let existing = existing(6, 1, &[("retention.ms", "6"), ("cleanup.policy", "compact")]);
    let name = "orders".to_owned();
    let plan = plan(&desired(), &existing, &[(name.clone(), copy)].into(), &[name].into(), 1).unwrap();
    assert!(plan.alterations.is_empty() && plan.notes[0].contains("link 'default.dr'"), "{plan:?}");
}

#[test]
fn the_topic_of_a_removed_connect_stays_compacted() {
    let resources = Resources::parse("f.yaml", &file()).unwrap();
    let existing = existing(3, 1, &[("cleanup.policy", "compact")]);
    let policy = |earlier: &str| {
        let earlier = [earlier.to_owned()].into();
        let topics = protected(&resources, &existing, &earlier, &[], &Grants::default()).unwrap();
        topics["orders"].desired.configs.get("cleanup.policy").cloned()
    };

    assert_eq!(policy("orders").as_deref(), Some("compact"));
    assert_eq!(policy("another"), None);
}
