//! Broker config keys: applied dynamically, applied by a restart, or rejected.

use super::*;

#[test]
fn a_config_is_changed_dynamically_or_by_an_announced_restart() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    let voters = Some([0].into());
    let partitions = Some(Vec::new());
    let probe = Probe { responding: [0].into(), voters, partitions, ..Probe::default() };
    world.facts.health = Some(Topology::from_facts(&world.facts).assess(&probe, std::time::Duration::ZERO));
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
    // A dynamic default is removed immediately, and a key in the file at the next restart.
    assert_eq!(world.facts.configs.clone().unwrap().defaults, BTreeMap::new());
    assert_eq!(restarts(&plan), ["demo-nodes-0: config num.io.threads, config num.partitions"]);
    assert_eq!(world.health(), "False Restarting Reconciling");
    assert_eq!(world.condition("Available").unwrap().status, "True");
    assert!(may_restart(&world.facts, &plan.restarts[0]));
    assert!(!plan.restarts[0].has_new_image());

    // A further change is announced first too.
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
fn only_a_failing_pod_restarts_for_new_pull_secrets() {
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
fn a_ready_but_unreachable_broker_is_not_restarted_for_a_config() {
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

/// A broker would fail to start with it.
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
fn a_refused_config_holds_changes_to_existing_objects() {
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
fn an_unvalidated_value_does_not_reach_the_template_of_a_ready_broker() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();

    let before = world.get(Kind::StatefulSet, "demo-nodes");
    world.facts.configs = None;
    // Without a broker, the operator knows a key's type but not its range.
    for (value, health) in
        [("0", "False BrokerUnreachable Reconciling"), ("many", "False InvalidConfiguration Stalled")]
    {
        world.set_config("num.io.threads", Some(value));
        world.reconcile();
        assert_eq!(world.health(), health);
        assert_eq!(world.get(Kind::StatefulSet, "demo-nodes"), before);
    }
}

#[test]
fn an_unknown_key_restarts_nothing() {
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
fn the_irremovable_min_isr_default_follows_the_spec() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");

    let kept = |value: &str| BTreeMap::from([("min.insync.replicas".to_owned(), value.to_owned())]);
    for (found, desired, expected) in
        [("1", None, "1"), ("2", None, "1"), ("1", Some("2"), "2"), ("2", None, "1")]
    {
        world.facts.configs.as_mut().unwrap().defaults = kept(found);
        world.set_config("min.insync.replicas", desired);
        world.reconcile();
        assert_eq!(world.facts.configs.clone().unwrap().defaults, kept(expected), "{found} {desired:?}");
    }
}

#[test]
fn keys_that_cannot_be_cluster_defaults_restart_the_pod() {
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

/// Three brokers that report `key` as dynamic, as all releases do.
fn with_dynamic_key(key: &str, is_since_0_3: bool) -> World {
    let mut world = World::new(demo());
    world.facts.cluster.spec.pools[0].replicas = 3;
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));

    let configs = world.facts.configs.as_mut().unwrap();
    configs.dynamic_keys.insert(key.to_owned());
    configs.known_keys.insert(key.to_owned(), None);
    if is_since_0_3 {
        configs.effective_keys.insert("group.share.assignment.interval.ms".to_owned());
    }
    world.reconcile();
    world
}

#[test]
fn the_keys_that_became_dynamic_restart_only_older_brokers() {
    for key in configuration::LIVE_SINCE_0_3 {
        for (is_since_0_3, restart_count, default) in [(true, 0, Some("5000000")), (false, 3, None)] {
            let mut world = with_dynamic_key(key, is_since_0_3);
            world.set_config(key, Some("5000000"));
            assert_eq!(world.reconcile().restarts.len(), restart_count, "{key}");
            assert_eq!(world.facts.configs.unwrap().defaults.get(key).map(String::as_str), default, "{key}");
        }
    }
}

#[test]
fn a_value_that_brokers_accept_only_at_startup_still_restarts_them() {
    for (key, value) in [("max.connections.per.ip", "0"), ("log.cleaner.dedupe.buffer.size", "1048576")] {
        let mut world = with_dynamic_key(key, true);
        world.set_config(key, Some(value));
        assert_eq!(world.reconcile().restarts.len(), 3, "{key}");
        assert_eq!(world.facts.configs.unwrap().defaults, BTreeMap::new());
    }
}

#[test]
fn a_broker_does_not_vouch_for_pods_with_another_image() {
    let mut world = with_dynamic_key("max.connections", true);
    world.facts.cluster.spec.image = Some("ottla:older".to_owned());
    world.reconcile();
    world.start_node("demo", 2);

    world.set_config("max.connections", Some("500"));
    assert_eq!(restarts(&world.reconcile())[2], "demo-nodes-2: config max.connections");
}

#[test]
fn late_keys_include_the_documented_ones() {
    let page = include_str!("../../../../../docs/reference/configuration.md");
    let (_, after) = page.split_once("in the file and a restart:\n\n").unwrap();
    let keys: Vec<&str> =
        after.lines().next().unwrap().split(", ").map(|key| key.trim_matches('`')).collect();
    assert!(
        keys.contains(&"listeners") && keys.iter().all(|key| configuration::LATE_KEYS.contains(key)),
        "{keys:?}"
    );
}

/// Otherwise the certificates could expire while the user looks for a typo.
#[test]
fn certificates_are_renewed_whatever_is_wrong_with_the_spec() {
    renews_certificates("InvalidSpec", |spec| spec.pools[0].replicas = 2);
}

#[test]
fn certificates_are_renewed_while_changes_wait() {
    renews_certificates("Paused", |spec| spec.paused = true);
    renews_certificates("WaitingForApproval", |spec| spec.changes.mode = api::ChangesMode::Approve);
    renews_certificates("WaitingForWindow", |spec| {
        let cron = "0 2 * * sat".to_owned();
        let duration = "4h".to_owned();
        spec.changes.windows = vec![api::Window { cron, duration, time_zone: None }];
    });
}

/// Checks that new certificates are stored while a restart is held for this `reason`.
fn renews_certificates(reason: &str, hold: fn(&mut api::KafkaClusterSpec)) {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world.set_config("num.partitions", Some("4"));

    let before = world.facts.certificates.clone().unwrap();
    let issued = Issued {
        keystore: "-----BEGIN NEW KEY-----".to_owned(),
        registry_keystore: "-----BEGIN NEW REGISTRY KEY-----".to_owned(),
        authority: "-----BEGIN NEW CERTIFICATE-----".to_owned(),
        valid_until: "2027-12-31T00:00:00Z".to_owned(),
    };

    let renewed = before.renewed(issued, None);
    hold(&mut world.facts.cluster.spec);
    world.facts.certificates = Some(renewed.clone());
    assert_eq!(world.reconcile().problems[0].reason.as_str(), reason);
    assert_eq!(Certificates::stored(&world.facts), Some(renewed));
}

#[test]
fn the_log_level_changes_without_a_restart_and_an_old_image_is_named() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    let key = api::LogLevel::KEY.to_owned();

    world.facts.cluster.spec.log_level = Some(api::LogLevel::Debug);
    assert_eq!(
        plan(&world.facts).configs,
        [ConfigChange { key: key.clone(), value: Some("DEBUG".to_owned()) }]
    );
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "True Ready -");
    assert_eq!(plan(&world.facts).configs, []);

    // An older broker reports the key without a type and without its value.
    let configs = world.facts.configs.as_mut().unwrap();
    configs.known_keys.insert(key.clone(), None);
    configs.defaults.insert(key.clone(), String::new());
    let old = plan(&world.facts);
    assert_eq!(old.configs, []);
    assert!(old.problems.iter().any(|problem| problem.reason == Reason::ImageTooOld), "{:?}", old.problems);

    world.facts.cluster.spec.log_level = None;
    let removed = plan(&world.facts);
    assert_eq!(removed.configs, [ConfigChange { key, value: None }]);
    assert!(removed.problems.is_empty(), "{:?}", removed.problems);
}

/// The first release accepted these keys. Its brokers do not report them, and its pods have them in their annotation.
#[test]
fn authorizer_keys_without_authorization_warn_and_restart_nothing() {
    for key in ["super.users", "allow.everyone.if.no.acl.found"] {
        let mut world = World::new(demo());
        world.set_config(key, Some("true"));
        world.reconcile();
        world.start_pod("demo");
        assert!(configuration::running_spec(&world.facts, "demo-nodes-0").unwrap().config.contains_key(key));
        world.reconcile();
        world.facts.operator_image = "ottla:2".to_owned();
        world.facts.upgrades_clusters = false;
        assert_eq!(restarts(&world.reconcile()), [""; 0]);
        assert_eq!(world.health(), "True Ready -");
        let conditions = &world.facts.status.conditions;
        let [warning] = new_warnings(&[], conditions)[..] else { panic!("{conditions:?}") };
        assert_eq!((warning.status.as_str(), warning.reason.as_str()), ("True", "ConfigIgnored"));
        assert!(warning.message.contains(key), "{}", warning.message);
        assert!(new_warnings(conditions, conditions).is_empty());

        world.facts.cluster.spec.authorization = Some(api::from_yaml("type: simple").unwrap());
        world.reconcile();
        assert_eq!(world.health(), "False InvalidSpec Stalled");
    }
}
