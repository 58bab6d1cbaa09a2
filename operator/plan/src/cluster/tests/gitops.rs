//! Annotations that a GitOps tool removes, and specs that only the operator can reject.

use super::*;
use crate::objects::labels::RESTART;

fn running(mode: api::ChangesMode) -> World {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    cluster.spec.schema_registry = Some(serde_json::from_value(json!({"enabled": true})).unwrap());
    let mut world = World::new(cluster);
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.facts.cluster.spec.changes.mode = mode;
    world.reconcile();
    world
}

fn annotate(world: &mut World, key: &str, value: &str) {
    world.facts.cluster.metadata.annotations.insert(key.to_owned(), value.to_owned());
}

fn registry(world: &World) -> Value {
    world.get(Kind::Deployment, "demo-schema-registry")["spec"]["template"].take()
}

#[test]
fn a_restart_that_has_begun_outlasts_its_annotation_and_its_approval() {
    for mode in [api::ChangesMode::Automatic, api::ChangesMode::Approve] {
        let mut world = running(mode);
        let before = registry(&world);
        annotate(&mut world, RESTART, "1");
        world.reconcile();
        let hash = world.facts.status.plan.clone().unwrap().hash;
        annotate(&mut world, names::APPROVED, &hash);
        world.reconcile();
        let restarted = registry(&world);
        assert_ne!(restarted, before);

        world.facts.objects.remove(&ObjectId::new(Kind::Pod, "demo-nodes-0"));
        world.facts.cluster.metadata.annotations.clear();
        for (id, left) in [(0, 2), (1, 2), (2, 1)] {
            let plan = world.reconcile();
            assert_eq!((plan.restarts.len(), plan.held), (left, None));
            world.start_node("demo", id);
        }
        assert_eq!((world.reconcile().restarts, registry(&world)), (Vec::new(), restarted));

        // The approval has ended with its plan.
        world.edit(Kind::Pod, "demo-nodes-1")["metadata"]["annotations"][RESTART] = json!("2");
        assert_eq!(world.reconcile().held.is_some(), mode == api::ChangesMode::Approve);
    }
}

#[test]
fn a_cancelled_restart_names_the_pods_that_are_left() {
    let mut world = running(api::ChangesMode::Automatic);
    annotate(&mut world, RESTART, "1");
    world.reconcile();

    let restarted = registry(&world);
    world.start_node("demo", 0);
    annotate(&mut world, RESTART, CANCEL_RESTART);
    assert!(cancelled_restart(&world.facts).unwrap().ends_with(": demo-nodes-1, demo-nodes-2"));

    for _ in 0..2 {
        assert_eq!((world.reconcile().restarts, cancelled_restart(&world.facts)), (Vec::new(), None));
        assert_eq!(registry(&world), restarted);
        world.facts.cluster.metadata.annotations.clear();
    }
}

#[test]
fn a_config_key_of_the_operator_stalls_the_whole_spec() {
    let mut world = running(api::ChangesMode::Automatic);
    let before = (world.facts.objects.clone(), world.facts.configs.clone());
    world.set_config("log.dirs", Some("/tmp"));
    world.set_config("num.io.threads", Some("5"));
    world.facts.cluster.spec.pools[0].storage.size = "3Gi".parse().unwrap();
    world.reconcile();
    assert_eq!(world.health(), "False InvalidSpec Stalled");
    assert!(world.message().starts_with("spec.config.log.dirs: "), "{}", world.message());
    assert_eq!((world.facts.objects, world.facts.configs), before);
}

#[test]
fn a_nested_list_is_an_invalid_value_and_not_an_unreadable_spec() {
    for value in [json!([["compact"]]), json!([null]), json!({})] {
        let mut world = running(api::ChangesMode::Automatic);
        let mut spec = json!(world.facts.cluster.spec);
        spec["config"]["log.cleanup.policy"] = value;
        world.facts.cluster.spec = serde_json::from_value(spec).unwrap();
        world.reconcile();
        assert_eq!(world.health(), "False InvalidSpec Stalled");
        assert!(world.message().starts_with("spec.config.log.cleanup.policy: "), "{}", world.message());
    }
}
