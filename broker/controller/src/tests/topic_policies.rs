//! The cases of topic policies that clients cannot easily bring about. The stage `topic-policies` has the ordinary ones.

use image::ConfigResource;
use model::ErrorCode::PolicyViolation;
use security::topic_policy::{Action, CONFIG_KEY, Policies, THROTTLE_KEYS, Totals, refusal};

use super::reassignments::on;
use super::tiering::change;
use super::topics::topic;
use super::*;

const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const OK: ErrorCode = ErrorCode::None;

/// One policy named `p` with these JSON fields.
fn document(fields: &str) -> String {
    format!(r#"{{"version":1,"policies":[{{"name":"p",{fields}}}]}}"#)
}

impl World {
    pub(super) fn set_policy(&mut self, fields: &str) -> ErrorCode {
        self.set_config(BROKER, "", CONFIG_KEY, &document(fields))
    }
}

#[test]
fn a_verdict_without_a_cluster_is_the_controllers() {
    let fields = r#""replicas":{"min":2},"config":[{"name":"retention.ms","max":5}]"#;
    let mut world = World::with_broker();
    world.file.insert("log.retention.hours".to_owned(), "2".to_owned());
    assert_eq!(world.set_policy(fields), OK);

    let message =
        world.create(vec![topic("t", -1, -1)], /* validate_only */ false).remove(0).error_message.unwrap();
    assert!(
        message.contains("retention.ms is 7200000 (the cluster's default), but the maximum is 5"),
        "{message}"
    );

    let policies = Policies::parse(&document(fields)).unwrap();
    let declared = DeclaredTopic { name: "t", partitions: None, replicas: None, configs: &BTreeMap::new() };
    let resolved = resolve_policy_topic(&policies, &declared, &world.file);
    assert_eq!(refusal(&policies.check(None, &resolved, &Totals::default())), Some(message));
}

#[test]
fn totals_follow_ten_thousand_requests_and_a_truncated_log() {
    let mut world = World::with_broker();
    assert_eq!(world.set_policy(r#""totals":{"partitions":10000}"#), OK);
    for number in 0..9999 {
        assert_eq!(world.create_code(topic(&format!("t{number}"), 1, 1)), OK);
    }

    let committed = world.image.clone();
    assert_eq!(world.partitions("t0", 2, None), OK);
    assert_eq!(world.create_code(topic("last", 1, 1)), PolicyViolation);

    world.image = committed;
    assert_eq!(world.create_code(topic("last", 1, 1)), OK);
    assert_eq!(world.partitions("t0", 2, None), PolicyViolation);

    world.delete(&[(Some("t1"), Uuid::ZERO)], 6);
    assert_eq!(world.partitions("t0", 2, None), OK);
}

#[test]
fn a_reassignment_is_judged_by_its_target_and_can_always_be_cancelled() {
    let mut world = World::new();
    for id in 1..=4 {
        world.start_broker(id, id as u8);
    }
    world.create(vec![on("old", &[1]), on("t", &[1, 2])], /* validate_only */ false);
    assert_eq!(world.set_policy(r#""replicas":{"min":2,"max":2}"#), OK);

    assert_eq!(world.reassign("t", 0, Some(&[1])), PolicyViolation);
    assert_eq!(world.reassign("t", 0, Some(&[3, 4])), OK);
    assert_eq!(count_policy_violations(&world.policies, world.context().configs()).unwrap()["p"], 1);

    // The four replicas of the moment excuse neither a larger target nor new partitions with as many.
    assert_eq!(world.reassign("t", 0, Some(&[2, 3, 4])), PolicyViolation);
    assert_eq!(world.partitions("t", 2, None), PolicyViolation);

    assert_eq!(world.reassign("old", 0, Some(&[1, 2])), OK);
    assert_eq!(world.reassign("old", 0, None), OK);
    assert_eq!(world.reassign("old", 0, Some(&[4])), OK);
}

#[test]
fn policies_need_upgraded_nodes_but_can_always_be_removed() {
    let fields = r#""allowDeletion":false"#;
    let mut world = World::with_broker();
    assert_eq!(world.set_config(BROKER, "1", CONFIG_KEY, &document(fields)), ErrorCode::InvalidConfig);
    assert_eq!(world.set_policy(fields), OK);

    let mut old = registration(2, 2);
    old.features.retain(|feature| feature.name != POLICY_FEATURE);
    assert_eq!(world.register_as(&old).error_code, 0);

    assert_eq!(world.set_config(BROKER, "", CONFIG_KEY, ""), ErrorCode::InvalidConfig);
    assert_eq!(world.set_config(BROKER, "", CONFIG_KEY, r#"{"version":1,"policies":[]}"#), OK);
    assert_eq!(world.set_policy(fields), ErrorCode::UnsupportedVersion);
}

#[test]
fn config_rules_must_fit_their_keys() {
    let mut world = World::with_broker();
    for rule in [
        r#"{"name":"log.retention.ms","max":1}"#,
        r#"{"name":"cleanup.policy","max":1}"#,
        r#"{"name":"cleanup.policy","oneOf":["compacted"]}"#,
        r#"{"name":"ottla.mirror.link","oneOf":[""]}"#,
    ] {
        assert_eq!(world.set_policy(&format!(r#""config":[{rule}]"#)), ErrorCode::InvalidConfig, "{rule}");
    }
}

#[test]
fn unreadable_policies_refuse_changes_but_not_the_operation_of_the_cluster() {
    let mut world = World::with_broker();
    world.start_broker(2, 2);
    world.create_code(on("t", &[1]));
    let record = crate::restore::config_record(
        ConfigResource::cluster_default(),
        CONFIG_KEY,
        Some(r#"{"version":2}"#),
    );
    world.append(Decision { records: vec![record], response: () });

    assert_eq!(world.create_code(topic("new", 1, 1)), PolicyViolation);
    assert_eq!(world.set_config(TOPIC, "t", "retention.ms", "1"), PolicyViolation);
    assert_eq!(world.delete(&[(Some("t"), Uuid::ZERO)], 6)[0].2, PolicyViolation);
    assert!(check_record_deletion(&world.policies, world.context().configs(), "t").is_err());
    assert!(count_policy_violations(&world.policies, world.context().configs()).is_err());

    assert_eq!(world.create_code(topic("__consumer_offsets", 1, 1)), OK);
    assert_eq!(world.set_config(TOPIC, "t", THROTTLE_KEYS[0], "*"), OK);
    assert_eq!(world.reassign("t", 0, Some(&[2])), OK);
    assert_eq!(world.set_config(BROKER, "", "log.retention.ms", "1"), PolicyViolation);
    assert_eq!(world.set_config(BROKER, "", "log.segment.bytes", "2000000"), OK);

    assert_eq!(world.set_policy(r#""partitions":{"max":1}"#), OK);
    assert_eq!(world.create_code(topic("new", 1, 1)), OK);
}

#[test]
fn a_refused_validation_reports_the_defaults_and_is_not_counted() {
    let mut world = World::with_broker();
    world.file.insert("num.partitions".to_owned(), "7".to_owned());
    assert_eq!(world.set_policy(r#""partitions":{"max":1},"replicas":{"min":2}"#), OK);

    let result = world.create(vec![topic("t", -1, -1)], /* validate_only */ true).remove(0);
    assert_eq!(code(result.error_code), PolicyViolation);
    assert_eq!(result.num_partitions, 7);

    assert_eq!(world.create_code(topic("t", -1, -1)), PolicyViolation);
    let journal = world.policies.take_journal();
    assert_eq!(journal.counts, BTreeMap::from([(("p".to_owned(), Action::Deny), 1)]));
    assert_eq!(journal.violations.len(), 2);
}

#[test]
fn replacing_the_cluster_defaults_keeps_the_policies() {
    use wire::alter_configs_request::{AlterConfigsRequest, AlterConfigsResource};

    let mut world = World::formatted(&[]);
    assert_eq!(world.set_policy(r#""allowDeletion":false"#), OK);
    assert_eq!(world.set_config(BROKER, "", "log.retention.ms", "1"), OK);

    let resources = vec![AlterConfigsResource { resource_type: BROKER, ..Default::default() }];
    let decision =
        decide_alter_configs(&world.context(), &AlterConfigsRequest { resources, validate_only: false });
    world.append(decision);
    assert_eq!(Vec::from_iter(world.image.config(&ConfigResource::cluster_default()).keys()), [CONFIG_KEY]);
}

/// A cluster whose default keeps records for ever, with the protected topic `t`.
fn protected() -> World {
    let mut world = World::with_broker();
    world.create_code(on("t", &[1]));
    change(&mut world, "", "log.retention.ms=-1").unwrap();
    assert_eq!(world.set_policy(r#""prefixes":["t"],"allowDeletion":false"#), OK);
    world
}

#[test]
fn a_default_may_delete_records_only_if_no_protected_topic_inherits_it() {
    let world = &mut protected();
    world.create_code(on("other", &[1]));
    for resource in ["", "1"] {
        for text in ["log.retention.ms=5", "log.retention.bytes=5", "log.cleanup.policy=compact"] {
            let refusal = change(world, resource, text).unwrap_err();
            assert!(refusal.starts_with("topic 't' is protected by policy 'p'"), "{refusal}");
        }
    }
    change(world, "", "log.retention.ms").unwrap_err();

    change(world, "t", "retention.ms=-1").unwrap();
    change(world, "1", "log.retention.ms=5").unwrap();
    // Only broker 1 would delete the records.
    change(world, "t", "retention.ms").unwrap_err();
    change(world, "1", "log.retention.ms").unwrap();
    change(world, "t", "retention.ms").unwrap();
}

#[test]
fn two_harmless_changes_in_one_request_delete_no_records_together() {
    use wire::alter_configs_request::{AlterConfigsRequest, AlterConfigsResource, AlterableConfig};

    // Each of these replacements removes the resource's retention. Eligible leader replicas need the one default that stays.
    let isr_min = AlterableConfig { name: "min.insync.replicas".into(), value: Some("1".into()) };
    let topic =
        AlterConfigsResource { resource_type: TOPIC, resource_name: "t".into(), ..Default::default() };
    let defaults =
        AlterConfigsResource { resource_type: BROKER, configs: vec![isr_min], ..Default::default() };

    for resources in [vec![topic.clone(), defaults.clone()], vec![defaults, topic]] {
        let world = &mut protected();
        change(world, "t", "retention.ms=-1").unwrap();

        let request = AlterConfigsRequest { resources, validate_only: false };
        let responses = world.append(decide_alter_configs(&world.context(), &request)).responses;
        assert_eq!(Vec::from_iter(responses.iter().map(|it| code(it.error_code))), [OK, PolicyViolation]);
    }
}
