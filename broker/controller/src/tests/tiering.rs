//! The feature and the topic rules of tiered storage.

use model::retention::{Loss, losses};
use wire::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::update_features_request::FeatureUpdateKey;

use super::topics::topic;
use super::*;
use crate::config::{ConfigKey, broker_keys, topic_keys};

const ENABLE: &str = "remote.storage.enable=true";

fn with_bucket(level: i16) -> World {
    let mut world = World::formatted(&[(REMOTE_FEATURE, level)]);
    world.file.insert(REMOTE_URL_KEY.into(), "s3://records".into());
    world.start_broker(1, 1);
    world.create(vec![topic("a", 1, 1), topic("__consumer_offsets", 1, 1)], false);
    world
}

/// Sets each `key=value` and deletes each `key` of a topic, or of a broker if `name` is empty or a number.
pub(super) fn change(world: &mut World, name: &str, changes: &str) -> Result<(), String> {
    let configs = changes.split(' ').map(|change| {
        let (key, value) =
            change.split_once('=').map_or((change, None), |(key, value)| (key, Some(value.to_owned())));
        AlterableConfig { name: key.into(), config_operation: value.is_none().into(), value }
    });
    let resource_type = if name.chars().all(|it| it.is_ascii_digit()) { 4 } else { 2 };
    let resources =
        vec![AlterConfigsResource { resource_type, resource_name: name.into(), configs: configs.collect() }];
    let request = wire::IncrementalAlterConfigsRequest { resources, validate_only: false };
    let response =
        world.append(decide_incremental_alter_configs(&world.context(), &request)).responses.remove(0);
    if response.error_code == 0 { Ok(()) } else { Err(response.error_message.unwrap()) }
}

fn set_level(world: &mut World, level: i16) -> Result<(), String> {
    let update = FeatureUpdateKey {
        feature: REMOTE_FEATURE.into(),
        max_version_level: level,
        upgrade_type: if level == 0 { 3 } else { 1 },
        ..Default::default()
    };
    let request = wire::UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() };
    world.append(decide_update_features(&world.context(), &request, 2)).error_message.map_or(Ok(()), Err)
}

#[track_caller]
pub(super) fn assert_refused(outcome: Result<(), String>, part: &str) {
    assert!(outcome.as_ref().is_err_and(|message| message.contains(part)), "{outcome:?} lacks {part}");
}

#[test]
fn the_level_changes_only_while_no_topic_is_tiered() {
    let world = &mut with_bucket(0);
    assert_refused(change(world, "a", ENABLE), ENABLE_REMOTE_COMMAND);
    let by_kafka = wire::ConfigRecord {
        resource_type: 2,
        resource_name: "a".into(),
        name: "remote.storage.enable".into(),
        value: Some("true".into()),
    };
    world.image.apply(&by_kafka.into());
    assert_refused(set_level(world, 1), "topic a is tiered by Apache Kafka");

    change(world, "a", "remote.storage.enable").unwrap();
    set_level(world, 1).unwrap();
    change(world, "a", ENABLE).unwrap();
    assert_refused(set_level(world, 0), "topic a is tiered");

    change(world, "a", "remote.storage.enable=false remote.log.delete.on.disable=true").unwrap();
    set_level(world, 0).unwrap();
    assert_eq!(check_finalized_features(&world.image, false), Ok(()));
}

#[test]
fn every_node_needs_a_bucket() {
    assert_refused(set_level(&mut World::with_broker(), 1), REMOTE_URL_KEY);
    let mut without = registration(2, 1);
    without.features.retain(|feature| feature.name != REMOTE_FEATURE);

    let mut before = with_bucket(0);
    let mut after = with_bucket(1);
    before.register_as(&without);
    assert_refused(set_level(&mut before, 1), "broker 2");
    assert_eq!(code(after.register_as(&without).error_code), ErrorCode::UnsupportedVersion);
    assert_refused(
        check_finalized_features(&after.image, false).map_err(|it| it.to_string()),
        REMOTE_URL_KEY,
    );
}

#[test]
fn the_rules_apply_only_to_tiered_topics() {
    for (name, changes, part) in [
        ("a", "cleanup.policy=delete,compact", "compacted"),
        ("a", "retention.ms=999", "local.retention.ms (1000)"),
        ("a", "retention.bytes=5 local.retention.bytes=-1", "no limit"),
        ("a", "remote.log.copy.disable=true", "must be -2"),
        ("a", "remote.storage.enable=false", "delete.on.disable"),
        ("a", "remote.storage.enable", "delete.on.disable"),
        ("", "log.cleanup.policy=compact", "tiered topic a"),
        ("1", "log.retention.ms=999", "tiered topic a"),
    ] {
        let mut plain = with_bucket(1);
        let mut tiered = with_bucket(1);
        change(&mut plain, "a", "local.retention.ms=1000").unwrap();
        change(&mut tiered, "a", "local.retention.ms=1000 remote.storage.enable=TRUE").unwrap();
        change(&mut plain, name, changes).unwrap();
        assert_refused(change(&mut tiered, name, changes), part);
    }

    let world = &mut with_bucket(1);
    assert_refused(change(world, "__consumer_offsets", ENABLE), "internal");
    change(world, "a", "remote.storage.enable=true remote.log.copy.disable=true").unwrap();

    let emptied = wire::alter_configs_request::AlterConfigsResource {
        resource_type: 2,
        resource_name: "a".into(),
        configs: vec![],
    };
    let request = wire::AlterConfigsRequest { resources: vec![emptied], validate_only: false };
    assert_eq!(
        code(decide_alter_configs(&world.context(), &request).response.responses[0].error_code),
        ErrorCode::InvalidConfig
    );
}

const PROTECTION: &str = r#""allowDeletion":false"#;

#[test]
fn a_policy_against_deletions_refuses_untiering_however_it_is_requested() {
    let world = &mut with_bucket(2);
    assert_eq!(world.set_policy(PROTECTION), ErrorCode::None);
    change(world, "a", "remote.storage.enable=TRUE remote.log.delete.on.disable=true").unwrap();

    assert_refused(change(world, "a", "remote.storage.enable=false"), "is protected by policy 'p'");
    assert_refused(change(world, "a", "remote.storage.enable"), "keep remote.storage.enable at true");

    let confirmation = wire::alter_configs_request::AlterableConfig {
        name: "remote.log.delete.on.disable".into(),
        value: Some("true".into()),
    };
    let replacement = wire::alter_configs_request::AlterConfigsResource {
        resource_type: 2,
        resource_name: "a".into(),
        configs: vec![confirmation],
    };
    let request = wire::AlterConfigsRequest { resources: vec![replacement], validate_only: false };
    let response = world.append(decide_alter_configs(&world.context(), &request));
    assert_eq!(code(response.responses[0].error_code), ErrorCode::PolicyViolation);

    for lifted in [r#""exceptPattern":"a""#, r#""action":"Warn""#] {
        assert_eq!(world.set_policy(&format!("{PROTECTION},{lifted}")), ErrorCode::None);
        change(world, "a", ENABLE).unwrap();
        change(world, "a", "remote.storage.enable=false").unwrap();
    }
}

/// The changes that remove a key, or set it to a value of each type. The controller refuses those of another type.
fn changes_of(key: &ConfigKey) -> Vec<String> {
    let values = ["true", "false", "-1", "1", "2000000", "compact", "delete", ""];
    let sets = values.map(|value| format!("{}={value}", key.name));
    [key.name.to_owned()].into_iter().chain(sets).collect()
}

/// Changes every key for a protected tiered topic. `losses` must name exactly the changes after which the brokers' own
/// settings keep less, and the policy must refuse exactly those.
#[test]
fn every_key_is_judged_by_what_the_topic_keeps() {
    let world = &mut with_bucket(2);
    change(world, "a", "remote.storage.enable=true remote.log.delete.on.disable=true").unwrap();
    change(world, "", "log.retention.ms=-1").unwrap();
    let unprotected = world.image.clone();
    assert_eq!(world.set_policy(PROTECTION), ErrorCode::None);
    let protected = world.image.clone();

    let of_topic = topic_keys().map(|key| ("a", key));
    let of_brokers = broker_keys().flat_map(|key| [("", key), ("1", key)]);
    let mut causes = std::collections::BTreeSet::new();
    for (resource, key) in of_topic.chain(of_brokers) {
        for text in changes_of(key) {
            world.image = unprotected.clone();
            if change(world, resource, &text).is_err() {
                continue;
            }

            let [old, new] = [&unprotected, &world.image].map(|image| config::NodeConfigs {
                node: NodeId(1),
                file: &world.file,
                image,
            });
            let value = |configs: config::NodeConfigs<'_>, key: &str| {
                let own = configs.image.config(&image::ConfigResource::topic("a"));
                configs.resolve(key, own.get(key)).unwrap().0
            };
            let found = losses(|key| value(old, key), |key| value(new, key));
            let is_untiered = !new.is_tiered("a");
            let is_shorter = new.retention("a").longest(old.retention("a")) != new.retention("a");
            assert_eq!(found.contains(&Loss::Untiering), is_untiered, "{resource} {text}");
            assert_eq!(found.iter().any(|loss| *loss != Loss::Untiering), is_shorter, "{resource} {text}");
            causes.extend(found);

            world.image = protected.clone();
            assert_eq!(
                change(world, resource, &text).is_err(),
                is_untiered || is_shorter,
                "{resource} {text}"
            );
        }
    }
    assert_eq!(Vec::from_iter(causes), [Loss::RetentionTime, Loss::RetentionSize, Loss::Untiering]);
}
