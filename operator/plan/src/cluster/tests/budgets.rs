//! Which pods can be evicted at the same time.

use api::{Pool, Role};

use super::*;
use crate::objects::labels::CLUSTER;

/// A cluster with these numbers of combined, controller-only and broker-only nodes.
fn mixed(counts: [u32; 3]) -> KafkaCluster {
    let mut cluster = demo();
    let first = cluster.spec.pools.remove(0);
    let pools = [
        ("both", 0, vec![Role::Broker, Role::Controller]),
        ("quorum", 100, vec![Role::Controller]),
        ("brokers", 200, vec![Role::Broker]),
    ];

    for ((name, first_node_id, roles), replicas) in
        pools.into_iter().zip(counts).filter(|(_, count)| *count > 0)
    {
        cluster.spec.pools.push(Pool {
            name: name.to_owned(),
            first_node_id,
            roles,
            replicas,
            ..first.clone()
        });
    }
    cluster
}

/// The names of the PDBs that select the pods of each pool.
fn selecting(world: &World) -> Vec<Vec<&str>> {
    let for_pool = |pool: &Pool| {
        let labels = json!(names::pod_labels(&world.facts.cluster, pool));
        let budgets = world.facts.objects.iter().filter(|(id, _)| id.kind == Kind::PodDisruptionBudget);
        let selected = budgets.filter(|(_, budget)| {
            let budget = budget.to_json();
            assert_eq!(budget["spec"]["maxUnavailable"], 1);
            let selector = &budget["spec"]["selector"];
            let is_absent =
                |term: &Value| term["operator"] == "DoesNotExist" && labels[text(term, "/key")].is_null();
            selector["matchLabels"].as_object().unwrap().iter().all(|(key, value)| labels[key] == *value)
                && list(selector, "/matchExpressions").iter().all(is_absent)
        });
        selected.map(|(id, _)| id.name.as_str()).collect()
    };
    world.facts.cluster.spec.pools.iter().map(for_pool).collect()
}

#[test]
fn each_pod_has_one_pdb_that_it_shares_with_all_nodes_of_its_roles() {
    let all = (0..=5)
        .flat_map(|both| (0..=5).flat_map(move |quorum| (0..=2).map(move |brokers| [both, quorum, brokers])));
    for counts in
        all.filter(|[both, quorum, brokers]| [1, 3, 5].contains(&(both + quorum)) && both + brokers > 0)
    {
        let mut world = World::new(mixed(counts));
        world.reconcile();
        let budgets = selecting(&world);
        assert!(budgets.iter().all(|names| names.len() == 1), "{counts:?}: {budgets:?}");
        for role in [Role::Broker, Role::Controller] {
            let pools = world.facts.cluster.spec.pools.iter().zip(&budgets);
            let used: BTreeSet<_> =
                pools.filter(|(pool, _)| pool.roles.contains(&role)).map(|(_, names)| names).collect();
            assert_eq!(used.len(), 1, "{counts:?}: two of {role:?} can be evicted at once");
        }
    }
}

#[test]
fn the_pdbs_follow_the_pools_and_never_leave_a_pod_unprotected() {
    let mut world = World::new(mixed([0, 1, 2]));
    world.reconcile();
    assert_eq!(selecting(&world), [["demo-controllers"], ["demo"]]);

    world.facts.cluster = mixed([2, 1, 2]);
    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    // The controllers' PDB stays until the main one has been updated.
    assert_eq!(world.plan().deletions, []);
    world.reconcile();
    assert_eq!(selecting(&world), [["demo"]; 3]);

    // Combined nodes that are being removed are still voters.
    world.facts.cluster = mixed([0, 1, 2]);
    world.facts.retain_running_nodes();
    world.reconcile();
    assert_eq!(selecting(&world), [["demo"]; 3]);

    world.facts.objects.retain(|id, _| id.name != "demo-both");
    world.facts.cluster = mixed([0, 1, 2]);
    world.facts.leaving = BTreeSet::new();
    let mut plan = world.plan();
    plan.objects.retain(|(id, _)| id.name != "demo-controllers");
    world.carry_out(&plan);
    assert_eq!(selecting(&world), [["demo"]; 2]);
    world.reconcile();
    assert_eq!(selecting(&world), [["demo-controllers"], ["demo"]]);
}

#[test]
fn the_pdb_of_a_cluster_named_like_the_controllers_pdb_is_neither_used_nor_deleted() {
    let mut other = demo();
    other.metadata.name = "demo-controllers".to_owned();
    let mut other = World::new(other);
    other.facts.uid = "uid-other".to_owned();
    other.reconcile();

    let budget = other.get(Kind::PodDisruptionBudget, "demo-controllers");
    for counts in [[0, 3, 3], [2, 1, 0]] {
        let mut world = World::new(mixed(counts));
        world.put(Kind::PodDisruptionBudget, "demo-controllers", budget.clone());
        world.reconcile();
        assert_eq!(selecting(&world), [["demo"]; 2]);
        assert_eq!(world.get(Kind::PodDisruptionBudget, "demo-controllers"), budget);
    }
}

#[test]
fn another_budget_stalls_the_cluster_until_its_own_are_switched_off() {
    let mut world = World::new(mixed([0, 1, 1]));
    world.reconcile();
    world.start("demo-quorum", 100);
    world.start("demo-brokers", 200);

    let term =
        |operator| json!({"matchExpressions": [{"key": CLUSTER, "operator": operator, "values": ["demo"]}]});
    for (selector, conflicts) in [
        (Value::Null, false),
        (json!({"matchLabels": {CLUSTER: "other"}}), false),
        (term("NotIn"), false),
        (term("DoesNotExist"), false),
        (term("In"), true),
        (term("Exists"), true),
        (json!({"matchLabels": {(names::POOL): "quorum"}}), true),
        (json!({}), true),
    ] {
        world.put(Kind::PodDisruptionBudget, "platform", json!({"spec": {"selector": selector}}));
        world.reconcile();
        assert_eq!(world.health() == "False BudgetConflict Stalled", conflicts, "{selector}");
        assert_eq!(world.message().contains("PodDisruptionBudget platform"), conflicts, "{selector}");
    }

    world.facts.cluster.spec.pod_disruption_budget = Some(api::BudgetSettings { enabled: Some(false) });
    world.reconcile();
    assert_eq!(world.health(), "True Ready -");

    let budgets = world.facts.objects.keys().filter(|id| id.kind == Kind::PodDisruptionBudget);
    assert!(budgets.map(|id| &id.name).eq(["platform"]));
}
