//! `spec.topicPolicies`: when the brokers get them, and what is reported until then.

use super::*;
use crate::rules::policies::CONFIG_KEY;

const LEDGER: &str = "[{name: ledger, allowDeletion: false}]";

fn running() -> World {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    configs(&mut world).known_keys.insert(CONFIG_KEY.to_owned(), Some(ConfigType::String));
    world.reconcile();
    world
}

fn configs(world: &mut World) -> &mut BrokerConfigs {
    world.facts.configs.as_mut().unwrap()
}

/// Reconciles these policies, and returns what the brokers then have.
fn declare(world: &mut World, policies: &str) -> Option<String> {
    world.facts.cluster.spec.topic_policies = api::from_yaml(policies).unwrap();
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    world.facts.configs.as_ref()?.defaults.get(CONFIG_KEY).cloned()
}

fn topics_wait(world: &World) -> bool {
    grants(&world.facts).policies.is_pending
}

#[test]
fn policies_are_set_and_removed_without_approval() {
    let mut world = running();
    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    assert!(declare(&mut world, LEDGER).unwrap().contains("ledger"));
    assert_eq!(world.condition("TopicPoliciesReady").unwrap().status, "True");
    assert!(!topics_wait(&world));

    // The removal is not forgotten while no broker responds.
    let configs = world.facts.configs.take();
    declare(&mut world, "[]");
    assert!(topics_wait(&world));
    world.facts.configs = configs;
    assert_eq!(declare(&mut world, "[]"), None);
    assert_eq!(world.facts.status.topic_policies, None);
    assert_eq!(world.condition("TopicPoliciesReady"), None);
}

#[test]
fn policies_that_were_set_by_hand_stay() {
    let by_hand = declare(&mut running(), LEDGER).unwrap();
    let mut world = running();
    configs(&mut world).defaults.insert(CONFIG_KEY.to_owned(), by_hand.clone());

    assert_eq!(declare(&mut world, "[]"), Some(by_hand));
    assert!(!topics_wait(&world));
    assert!(grants(&world.facts).policies.rules.applies_to("orders"));
}

#[test]
fn topics_wait_in_a_new_a_paused_and_an_old_cluster() {
    let new = World::new(demo());
    let mut paused = running();
    paused.facts.cluster.spec.paused = true;
    let mut old = running();
    configs(&mut old).known_keys.insert(CONFIG_KEY.to_owned(), None);

    for (mut world, reason) in [(new, "PoliciesPending"), (paused, "Paused"), (old, "ImageTooOld")] {
        assert_eq!(declare(&mut world, LEDGER), None);
        assert_eq!(world.condition("TopicPoliciesReady").unwrap().reason, reason);
        assert!(world.health().starts_with("False") && topics_wait(&world), "{reason}");
    }
}

#[test]
fn invalid_policies_keep_the_previous_ones_and_hold_up_no_restart() {
    let mut world = running();
    let previous = declare(&mut world, LEDGER);
    assert_eq!(declare(&mut world, "[{name: a, namePattern: '('}]"), previous);
    assert_eq!(world.health(), "False InvalidSpec Stalled");
    assert!(world.message().starts_with("spec.topicPolicies[0].namePattern: "));

    world.facts.refused_configs.insert(CONFIG_KEY.to_owned(), "unknown key".to_owned());
    assert_eq!(declare(&mut world, "[{name: a, config: [{name: typo, max: 1}]}]"), previous);
    assert_eq!(world.health(), "False InvalidConfiguration Stalled");
    assert!(topics_wait(&world));

    world.facts.operator_image = "ottla:2".to_owned();
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: image ottla:2"]);
}

#[test]
fn a_default_that_could_delete_protected_records_reaches_no_pod_unchecked() {
    const RETENTION: &str = "log.retention.ms";
    let mut cluster = demo();
    cluster.spec.config.insert(RETENTION.to_owned(), api::ConfigValue::Text("-1".to_owned()));
    let mut world = World::new(cluster);
    world.reconcile();
    world.start_pod("demo");
    for key in [CONFIG_KEY, RETENTION, "log.retention.hours"] {
        configs(&mut world).known_keys.insert(key.to_owned(), Some(ConfigType::String));
    }
    declare(&mut world, LEDGER);
    let set = world.get(Kind::StatefulSet, "demo-nodes");

    // Neither change is dynamic, so only a restart would apply it.
    world.set_config(RETENTION, None);
    assert_eq!(defaults_to_check(&world.facts), [(RETENTION.to_owned(), "604800000".to_owned())].into());
    world.set_config("log.retention.hours", Some("1"));
    assert_eq!(defaults_to_check(&world.facts), [(RETENTION.to_owned(), "3600000".to_owned())].into());

    world.facts.has_unchecked_defaults = true;
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "False PoliciesPending Reconciling");
    assert_eq!(world.get(Kind::StatefulSet, "demo-nodes"), set);

    world.facts.cluster.spec.topic_policies =
        api::from_yaml("[{name: small, partitions: {max: 9}}]").unwrap();
    assert_eq!(defaults_to_check(&world.facts), BTreeMap::new());
}
