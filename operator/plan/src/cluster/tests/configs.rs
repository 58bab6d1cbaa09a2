//! Keys of the brokers' configuration: taken live, by a restart, or not at all.

use super::*;

#[test]
fn a_config_is_changed_live_or_by_a_restart_that_is_told_first() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();

    world.set_config("num.io.threads", Some("5"));
    let plan = plan(&world.facts);
    let change = ConfigChange { key: "num.io.threads".to_owned(), value: Some("5".to_owned()) };
    assert_eq!(plan.configs, [change]);
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "True Ready -");

    world.set_config("num.partitions", Some("4"));
    world.set_config("num.io.threads", None);
    let plan = world.reconcile();
    // What was set live goes at once, what is in the file when the broker starts again.
    assert_eq!(world.facts.configs.clone().unwrap().defaults, BTreeMap::new());
    assert_eq!(restarts(&plan), ["demo-nodes-0: config num.io.threads, config num.partitions"]);
    assert_eq!(world.health(), "False Restarting Reconciling");
    assert_eq!(world.condition("Available").unwrap().status, "True");
    assert!(may_restart(&world.facts, &plan.restarts[0]));
    assert!(!plan.restarts[0].has_new_image());

    // Another change: told again first.
    world.facts.operator_image = "ottla:2".to_owned();
    let plan = world.apply();
    assert!(!may_restart(&world.facts, &plan.restarts[0]));
    let plan = world.reconcile();
    assert!(may_restart(&world.facts, &plan.restarts[0]));
    assert!(plan.restarts[0].has_new_image());
    assert_eq!(
        restarts(&plan),
        ["demo-nodes-0: image ottla:2, config num.io.threads, config num.partitions"]
    );

    world.start_pod("demo");
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "True Ready -");
}

#[test]
fn only_a_pod_that_has_no_image_starts_again_for_the_secrets_to_pull_it() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.facts.image_pull_secrets = vec!["registry".to_owned()];
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    let template = world.get(Kind::StatefulSet, "demo-nodes")["spec"]["template"].clone();
    assert_eq!(template["spec"]["imagePullSecrets"], json!([{"name": "registry"}]));

    let waiting = json!({"waiting": {"reason": "ImagePullBackOff"}});
    world.edit(Kind::Pod, "demo-nodes-0")["status"] =
        json!({"containerStatuses": [{"name": "broker", "state": waiting}]});
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: imagePullSecrets"]);
    world.edit(Kind::Pod, "demo-nodes-0")["spec"] = template["spec"].clone();
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
}

#[test]
fn a_broker_that_serves_but_cannot_be_asked_is_not_restarted_for_a_config() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world.facts.configs = None;
    world.set_config("num.io.threads", Some("5"));
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "False BrokerUnreachable Reconciling");
    assert!(world.message().contains("num.io.threads"), "{}", world.message());
}

#[test]
fn a_value_that_brokers_refuse_never_reaches_the_template() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    let before = world.get(Kind::StatefulSet, "demo-nodes");
    world.set_config("num.io.threads", Some("0"));
    world.facts.refused_configs = [("num.io.threads".to_owned(), "must be at least 1".to_owned())].into();
    world.reconcile();
    assert_eq!(world.health(), "False InvalidConfiguration Stalled");
    assert_eq!(world.message(), "spec.config.num.io.threads: must be at least 1");
    assert_eq!(world.get(Kind::StatefulSet, "demo-nodes"), before);
}

/// Brokers read it when they start, and would not.
#[test]
fn a_value_of_the_wrong_type_restarts_nothing() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    let before = world.get(Kind::StatefulSet, "demo-nodes");
    world.set_config("num.partitions", Some("many"));
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "False InvalidConfiguration Stalled");
    assert_eq!(world.message(), "spec.config.num.partitions: 'many' is not a number of type INT");
    assert_eq!(world.get(Kind::StatefulSet, "demo-nodes"), before);
}

#[test]
fn while_a_config_is_refused_nothing_moves_away_from_the_pods() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    let before = world.facts.objects.clone();
    world.facts.cluster.spec.listeners.pop();
    world.facts.cluster.spec.listeners[0].port = 9192;
    world.set_config("num.partitons", Some("5"));
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "False InvalidConfiguration Stalled");
    assert!(world.facts.objects == before);

    world.set_config("num.partitons", None);
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: listeners"]);
    assert_eq!(world.get(Kind::Service, "demo-bootstrap")["spec"]["ports"][0]["port"], 9192);
}

#[test]
fn a_value_that_no_broker_has_seen_does_not_reach_the_template_of_one_that_serves() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    let before = world.get(Kind::StatefulSet, "demo-nodes");
    world.facts.configs = None;
    world.set_config("num.io.threads", Some("many"));
    world.reconcile();
    assert_eq!(world.health(), "False BrokerUnreachable Reconciling");
    assert_eq!(world.get(Kind::StatefulSet, "demo-nodes"), before);
}

#[test]
fn a_key_that_nobody_knows_restarts_nothing() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world.set_config("num.partitons", Some("5"));
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "False InvalidConfiguration Stalled");
    assert!(world.message().starts_with("spec.config.num.partitons: "), "{}", world.message());
}

#[test]
fn the_default_that_a_cluster_keeps_is_as_the_spec_says() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    let kept = |value: &str| BTreeMap::from([("min.insync.replicas".to_owned(), value.to_owned())]);
    for (found, wanted, expected) in
        [("1", None, "1"), ("2", None, "1"), ("1", Some("2"), "2"), ("2", None, "1")]
    {
        world.facts.configs.as_mut().unwrap().defaults = kept(found);
        world.set_config("min.insync.replicas", wanted);
        world.reconcile();
        assert_eq!(world.facts.configs.clone().unwrap().defaults, kept(expected), "{found} {wanted:?}");
    }
}

#[test]
fn keys_that_no_default_can_be_set_for_restart_the_pod() {
    for key in ["rsm.config.bucket", "sasl.enabled.mechanisms", "ssl.protocol", "ottla.ssl.key.location"] {
        let mut world = World::new(demo());
        world.reconcile();
        world.start_pod("demo");
        let configs = world.facts.configs.as_mut().unwrap();
        if !key.starts_with("rsm.") {
            configs.dynamic_keys.insert(key.to_owned());
            configs.known_keys.insert(key.to_owned(), None);
        }
        world.reconcile();
        world.set_config(key, Some("PLAIN"));
        assert_eq!(restarts(&world.reconcile()), [format!("demo-nodes-0: config {key}")]);
        assert_eq!(world.facts.configs.unwrap().defaults, BTreeMap::new());
    }
}

#[test]
fn keys_that_are_taken_live_but_act_late_are_those_of_the_page() {
    let page = include_str!("../../../../../docs/configuration.md");
    let (_, after) = page.split_once("in the file and a restart:\n\n").unwrap();
    let keys: Vec<&str> =
        after.lines().next().unwrap().split(", ").map(|key| key.trim_matches('`')).collect();
    assert_eq!(configuration::LATE_KEYS[..], keys);
}

/// Nodes would stop to believe each other while somebody looks for a typo.
#[test]
fn certificates_are_renewed_whatever_is_wrong_with_the_spec() {
    renews_certificates("InvalidSpec", |spec| spec.pools[0].replicas = 2);
}

#[test]
fn certificates_are_renewed_while_changes_wait() {
    renews_certificates("Paused", |spec| spec.paused = true);
    renews_certificates("WaitingForApproval", |spec| spec.changes.mode = api::ChangesMode::Approve);
    renews_certificates("WaitingForWindow", |spec| {
        let (cron, duration) = ("0 2 * * sat".to_owned(), "4h".to_owned());
        spec.changes.windows = vec![api::Window { cron, duration, time_zone: None }];
    });
}

/// New certificates are kept while a restart is held back for this `reason`.
fn renews_certificates(reason: &str, hold: fn(&mut api::KafkaClusterSpec)) {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world.set_config("num.partitions", Some("4"));
    let before = world.facts.certificates.clone().unwrap();
    let issued = Issued {
        keystore: "-----BEGIN NEW KEY-----".to_owned(),
        authority: "-----BEGIN NEW CERTIFICATE-----".to_owned(),
        valid_until: "2027-12-31T00:00:00Z".to_owned(),
    };
    let renewed = before.renewed(issued, None);
    hold(&mut world.facts.cluster.spec);
    world.facts.certificates = Some(renewed.clone());
    assert_eq!(world.reconcile().problems[0].reason.as_str(), reason);
    assert_eq!(Certificates::kept(&world.facts), Some(renewed));
}
