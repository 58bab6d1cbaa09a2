//! AlterMirrorTopics, and marks in CreateTopics and AlterConfigs.

use wire::alter_configs_request::{AlterConfigsRequest, AlterConfigsResource};
use wire::alter_mirror_topics_request::{AlterMirrorTopic, AlterMirrorTopicCut, AlterMirrorTopicsRequest};
use wire::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use wire::{MIRROR_INFO_BYTES_MAX, MIRROR_LINK_BYTES_MAX, MIRROR_LINK_CONFIG};

use super::topics::topic;
use super::*;

fn marked(name: &str, link: &str) -> CreatableTopic {
    let config = CreatableTopicConfig { name: MIRROR_LINK_CONFIG.to_owned(), value: Some(link.to_owned()) };
    CreatableTopic { configs: vec![config], ..topic(name, 1, 1) }
}

fn change(name: &str, expected_link: &str, link: &str) -> AlterMirrorTopic {
    AlterMirrorTopic {
        name: name.to_owned(),
        expected_link: expected_link.to_owned(),
        link: link.to_owned(),
        ..Default::default()
    }
}

impl World {
    fn alter_marks(&mut self, topics: Vec<AlterMirrorTopic>) -> Vec<ErrorCode> {
        let request = AlterMirrorTopicsRequest { timeout_ms: 0, topics };
        let mut random = self.random();
        let decision = decide_alter_mirror_topics(&self.context(), &request, &mut random);
        self.append(decision).topics.iter().map(|topic| code(topic.error_code)).collect()
    }
}

#[test]
fn a_mark_is_compared_and_set_together_with_new_partitions() {
    let mut world = World::with_broker();
    let created = world.create(vec![marked("t", "a"), topic("__consumer_offsets", 1, 1)], false).remove(0);
    assert!(created.configs.unwrap().iter().all(|config| config.name != MIRROR_LINK_CONFIG));

    let grow = |partition_count, change| AlterMirrorTopic { partition_count, ..change };
    let long_info = "i".repeat(MIRROR_INFO_BYTES_MAX + 1);
    for (rejected, code) in [
        (grow(2, change("t", "other", "b")), ErrorCode::InvalidUpdateVersion),
        (
            AlterMirrorTopic { topic_id: Uuid([9; 16]), ..change("t", "a", "b") },
            ErrorCode::InvalidUpdateVersion,
        ),
        (grow(i32::MAX, change("t", "a", "b")), ErrorCode::PolicyViolation),
        (change("t", "a", &"l".repeat(MIRROR_LINK_BYTES_MAX + 1)), ErrorCode::InvalidConfig),
        (AlterMirrorTopic { info: long_info, ..change("t", "a", "b") }, ErrorCode::InvalidConfig),
        (change("missing", "", "b"), ErrorCode::UnknownTopicOrPartition),
        (change("__consumer_offsets", "", "b"), ErrorCode::InvalidTopicException),
    ] {
        assert_eq!(world.alter_marks(vec![rejected]), [code]);
        assert!(world.last.is_empty());
    }

    assert_eq!(world.alter_marks(vec![change("t", "a", "b"); 2]), [ErrorCode::InvalidRequest]);
    for records in [vec!["ConfigRecord", "PartitionRecord"], vec![]] {
        assert_eq!(world.alter_marks(vec![grow(2, change("t", "a", "b"))]), [ErrorCode::None]);
        assert_eq!(world.last, records);
    }

    let internal = world.create(vec![marked("__transaction_state", "a")], false);
    assert_eq!(code(internal[0].error_code), ErrorCode::InvalidTopicException);
}

#[test]
fn replacing_all_configs_keeps_the_mark() {
    let mut world = World::with_broker();
    world.create(vec![marked("t", "a")], false);
    let resource =
        AlterConfigsResource { resource_type: 2, resource_name: "t".to_owned(), configs: Vec::new() };
    let request = AlterConfigsRequest { resources: vec![resource], validate_only: false };
    let decision = decide_alter_configs(&world.context(), &request);
    assert_eq!(world.append(decision).responses[0].error_code, 0);
    assert_eq!(describe_mirror_topics(&world.image).topics[0].link, "a");
}

#[test]
fn an_old_broker_prevents_new_mirror_topics_but_no_failover() {
    let mut world = World::with_broker();
    world.create(vec![marked("mirror", "a"), topic("plain", 1, 1)], false);
    let mut old = registration(2, 2);
    old.features.retain(|feature| feature.name != MIRROR_FEATURE);
    world.register_as(&old);
    let created = world.create(vec![marked("new", "a")], false).remove(0);
    assert!(created.error_message.unwrap().starts_with("broker 2 is too old"));
    let codes = world.alter_marks(vec![change("plain", "", "a"), change("mirror", "a", "")]);
    assert_eq!(codes, [ErrorCode::UnsupportedVersion, ErrorCode::None]);
}

#[test]
fn changes_beyond_one_metadata_batch_get_a_retriable_error() {
    let mut world = World::with_broker();
    let names: Vec<String> = (0..200).map(|index| format!("t{index}")).collect();
    world.create(names.iter().map(|name| topic(name, 1, 1)).collect(), false);
    let large =
        |name: &String| AlterMirrorTopic { info: "i".repeat(MIRROR_INFO_BYTES_MAX), ..change(name, "", "") };
    for deferred_count in [72, 0] {
        let codes = world.alter_marks(names.iter().map(large).collect());
        assert_eq!(codes.iter().filter(|code| code.is_retriable()).count(), deferred_count);
    }
    assert_eq!(describe_mirror_topics(&world.image).topics.len(), names.len());
}

#[test]
fn only_a_read_only_topic_is_truncated_and_a_repeated_request_changes_nothing() {
    let mut world = World::with_broker();
    world.create(vec![marked("t", "a"), topic("plain", 1, 1)], false);
    let truncation = |truncations: &[(i32, i64)], change| AlterMirrorTopic {
        cuts: Some(
            truncations.iter().map(|&(index, offset)| AlterMirrorTopicCut { index, offset }).collect(),
        ),
        ..change
    };

    for (rejected, code) in [
        (truncation(&[(0, 5)], change("plain", "", "a")), ErrorCode::PolicyViolation),
        (truncation(&[(0, 5)], change("t", "a", "")), ErrorCode::PolicyViolation),
        (truncation(&[(0, 5)], change("t", "a", "a")), ErrorCode::PolicyViolation),
        (truncation(&[(1, 5)], change("t", "a", "b")), ErrorCode::InvalidRequest),
        (truncation(&[(0, -1)], change("t", "a", "b")), ErrorCode::InvalidRequest),
        (truncation(&[(0, 5), (0, 6)], change("t", "a", "b")), ErrorCode::InvalidRequest),
    ] {
        assert_eq!(world.alter_marks(vec![rejected]), [code]);
        assert!(world.last.is_empty());
    }

    for records in [vec!["ConfigRecord", "ConfigRecord", "PartitionChangeRecord"], vec![]] {
        assert_eq!(world.alter_marks(vec![truncation(&[(0, 5)], change("t", "a", "b"))]), [ErrorCode::None]);
        assert_eq!(world.last, records);
    }

    assert_eq!(image::MirrorTruncation::to_config(world.context().image.mirror_truncations("t")), "0:1:5");
    let config =
        CreatableTopicConfig { name: wire::MIRROR_CUTS_CONFIG.to_owned(), value: Some("0:9:0".to_owned()) };
    let created = world.create(vec![CreatableTopic { configs: vec![config], ..topic("new", 1, 1) }], false);
    assert_eq!(code(created[0].error_code), ErrorCode::InvalidConfig);
}

#[test]
fn a_topic_that_may_not_be_deleted_is_not_truncated() {
    let mut world = World::with_broker();
    world.create(vec![marked("t", "a")], /* validate_only */ false);
    assert_eq!(world.set_policy(r#""allowDeletion":false"#), ErrorCode::None);

    let truncation =
        AlterMirrorTopic { cuts: Some(vec![AlterMirrorTopicCut::default()]), ..change("t", "a", "b") };
    assert_eq!(world.alter_marks(vec![truncation.clone()]), [ErrorCode::PolicyViolation]);

    assert_eq!(world.set_policy(r#""allowDeletion":true"#), ErrorCode::None);
    assert_eq!(world.alter_marks(vec![truncation]), [ErrorCode::None]);
}
