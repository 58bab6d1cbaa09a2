//! The status, users and links get a listener's change only once the brokers serve it.

use super::rolls::three_nodes;
use super::*;

/// The listeners in the status, and those that users can get.
fn published(world: &World) -> (Vec<String>, Vec<String>) {
    let statuses = &world.facts.status.listeners;
    let users = facts_for_users(&world.facts, statuses).listeners.into_iter();
    let port = |address: &str| address.rsplit(':').next().unwrap().to_owned();
    (
        statuses
            .iter()
            .map(|it| {
                format!("{} {} {}", it.name, port(&it.bootstrap), it.security_protocol.as_ref().unwrap())
            })
            .collect(),
        users
            .filter_map(|it| {
                Some(format!("{} {} {}", it.spec.name, port(&it.bootstrap?), it.spec.security_protocol()))
            })
            .collect(),
    )
}

#[test]
fn a_change_of_listeners_is_published_after_the_last_restart() {
    let scram = json!({"type": "scram-sha-512"});
    let old = json!({"name": "internal", "port": 9092, "type": "internal"});
    let secured = json!({"name": "internal", "port": 9092, "type": "internal", "authentication": scram});
    let other = json!({"name": "other", "port": 9095, "type": "internal"});
    let moved = json!({"name": "internal", "port": 9096, "type": "internal"});

    for (listeners, expected) in [
        (json!([secured]), &["internal 9092 SASL_PLAINTEXT"][..]),
        (json!([moved]), &["internal 9096 PLAINTEXT"]),
        (json!([old, other]), &["internal 9092 PLAINTEXT", "other 9095 PLAINTEXT"]),
        (json!([other]), &["other 9095 PLAINTEXT"]),
    ] {
        let mut world = three_nodes();
        let change = |world: &mut World, listeners: Value, check: &dyn Fn(&World)| {
            world.facts.cluster.spec.listeners = serde_json::from_value(listeners).unwrap();
            world
                .facts
                .configs
                .as_mut()
                .unwrap()
                .known_keys
                .insert("ottla.internal.listeners".to_owned(), None);

            for id in 0..3 {
                world.reconcile();
                check(world);
                world.start_node("demo", id);
            }
            world.reconcile();
        };
        change(&mut world, json!([old]), &|_| {});

        let before = published(&world);
        change(&mut world, listeners, &|world| assert_eq!(published(world), before, "{expected:?}"));
        let (statuses, users) = published(&world);
        assert_eq!(statuses, expected);
        assert_eq!(users, expected);
    }
}

#[test]
fn the_name_of_a_removed_super_user_stays_reserved_while_a_pod_has_it() {
    let authorization =
        |names: Value| serde_json::from_value(json!({"type": "simple", "superUsers": names})).unwrap();
    let mut world = World::new(demo());
    world.facts.cluster.spec.authorization = authorization(json!(["admin"]));
    world.reconcile();
    world.start_pod("demo");
    world.facts.cluster.spec.authorization = authorization(json!(["root"]));
    assert_eq!(crate::cluster::grants(&world.facts).super_users, ["root", "admin"]);
    world.facts.objects.remove(&ObjectId::new(Kind::Pod, "demo-nodes-0"));
    assert_eq!(crate::cluster::grants(&world.facts).super_users, ["root"]);
}
