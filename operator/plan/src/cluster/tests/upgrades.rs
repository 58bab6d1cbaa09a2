//! Changes of the image and of feature levels.

use super::rolls::three_nodes;
use super::*;

const METADATA: &str = "metadata.version";

/// Three ready nodes under an operator that does not upgrade clusters.
fn ready_cluster() -> World {
    let mut world = three_nodes();
    world.facts.upgrades_clusters = false;
    world.facts.features = Some([(METADATA.to_owned(), FeatureStatus { level: 28, supported: 30 })].into());
    world
}

fn levels(plan: &Plan) -> Vec<i16> {
    plan.features.iter().map(|change| change.to).collect()
}

#[test]
fn a_new_operator_changes_nothing_even_where_the_status_is_lost() {
    let mut world = ready_cluster();
    let before = world.facts.objects.clone();
    world.facts.operator_image = "ottla:2".to_owned();
    for status in [world.facts.status.clone(), KafkaClusterStatus::default()] {
        world.facts.status = status;
        assert_eq!(world.reconcile().restarts, []);
        assert_eq!(world.facts.objects, before);
    }
    world.facts.status = KafkaClusterStatus::default();
    world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    assert_eq!(world.facts.image(), "ottla:1");
}

#[test]
fn removing_spec_image_rolls_back_unless_all_pods_were_ready_with_it() {
    for (restarted, expected) in [(1, vec!["demo-nodes-0: image ottla:1"]), (3, vec![])] {
        let mut world = ready_cluster();
        world.facts.cluster.spec.image = Some("ottla:2".to_owned());
        assert_eq!(world.reconcile().restarts.len(), 3);
        (0..restarted).for_each(|id| world.start_node("demo", id));
        assert_eq!(world.reconcile().features, []);
        world.facts.cluster.spec.image = None;
        assert_eq!(restarts(&world.reconcile()), expected);
    }
}

#[test]
fn a_rollback_continues_when_the_last_upgraded_pod_becomes_ready() {
    let mut world = ready_cluster();
    world.facts.cluster.spec.image = Some("ottla:2".to_owned());
    world.reconcile();
    world.facts.cluster.spec.image = None;
    (0..3).for_each(|id| world.start_node("demo", id));
    world.reconcile();
    assert_eq!(world.reconcile().restarts.len(), 3);
}

#[test]
fn a_level_is_raised_after_the_last_restart_and_lowered_before_the_first() {
    let mut world = ready_cluster();
    world.facts.cluster.spec.image = Some("ottla:2".to_owned());
    world.facts.cluster.spec.features = [(METADATA.to_owned(), 27)].into();
    assert_eq!(world.reconcile().features, [], "it is told first");

    let plan = world.reconcile();
    assert_eq!(levels(&plan), [27]);
    assert!(!plan.restarts.iter().any(|restart| may_restart(&world.facts, restart)));

    world.facts.cluster.spec.features = [(METADATA.to_owned(), 30)].into();
    for id in 0..3 {
        assert_eq!(world.reconcile().features, []);
        world.start_node("demo", id);
    }

    assert_eq!(levels(&world.reconcile()), [30]);
}

#[test]
fn a_level_waits_for_approval() {
    let mut world = ready_cluster();
    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    world.facts.cluster.spec.features = [(METADATA.to_owned(), 30)].into();
    assert_eq!(world.reconcile().features, []);
    assert_eq!(world.health(), "False WaitingForApproval Reconciling");
    let told = world.facts.status.plan.clone().unwrap();
    assert_eq!(told.without_restart, ["feature metadata.version goes from level 28 to 30"]);
    world.facts.cluster.metadata.annotations.insert(names::APPROVED.to_owned(), told.hash);
    assert_eq!(levels(&world.reconcile()), [30]);
}

#[test]
fn a_rollback_waits_for_the_groups_of_each_disabled_protocol() {
    rollback_waits("group.version", "consumer", "share");
    rollback_waits("share.version", "share", "streams");
    rollback_waits("streams.version", "streams", "consumer");
}

fn rollback_waits(feature: &str, protocol: &str, enabled_protocol: &str) {
    let mut world = ready_cluster();
    world.facts.cluster.spec.image = Some("ottla:0".to_owned());
    world.facts.cluster.spec.features = [(feature.to_owned(), 0)].into();
    world.facts.strandable_groups = Err("broker 2 timed out".to_owned());
    world.reconcile();
    assert!(!world.reconcile().restarts.iter().any(|restart| may_restart(&world.facts, restart)));
    assert!(world.message().contains("cannot be listed: broker 2 timed out"));
    assert!(world.message().contains(&format!("remove {feature} from")));

    let mut may_restart_any = |groups: &[&str]| {
        world.facts.strandable_groups = Ok([
            (protocol.to_owned(), groups.iter().map(ToString::to_string).collect()),
            (enabled_protocol.to_owned(), vec!["other".to_owned()]),
        ]
        .into());
        world.reconcile();
        let plan = world.reconcile();
        (
            plan.restarts.iter().any(|restart| may_restart(&world.facts, restart)),
            world.message().contains("'billing'"),
        )
    };
    assert_eq!(may_restart_any(&["billing"]), (false, true));
    assert!(!may_restart_any(&[]).1);
    assert_eq!(
        text(&world.get(Kind::StatefulSet, "demo-nodes"), "/spec/template/spec/containers/0/image"),
        "ottla:0"
    );
}

/// What `kubectl rollout restart` does. The operator's applies leave the annotation alone.
fn rollout_restart(world: &mut World, time: &str) {
    let patch = json!({"spec": {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": time}}}}});
    merge(&mut world.edit(Kind::StatefulSet, "demo-nodes"), &patch);
}

#[test]
fn kubectl_rollout_restart_restarts_each_pod_once_unless_it_is_from_before_the_upgrade() {
    let mut world = ready_cluster();
    world.facts.status.pools[0].ignored_restarted_at = None;
    rollout_restart(&mut world, "2025-01-01T00:00:00Z");

    for _ in 0..2 {
        let plan = world.plan();
        assert_eq!(plan.restarts, []);
        world.facts.status = status(&world.facts, &plan, &Progress::default());
    }

    rollout_restart(&mut world, "2026-01-01T00:00:00Z");
    for id in 0..3 {
        assert_eq!(
            restarts(&world.plan())[0],
            format!("demo-nodes-{id}: requested by kubectl rollout restart")
        );
        world.start_node("demo", id);
    }
    assert_eq!(world.plan().restarts, []);
}
