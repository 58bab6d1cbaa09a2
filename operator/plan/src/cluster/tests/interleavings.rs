//! Arbitrary changes in any order, applied by an operator that may crash between any two writes.

use std::ops::ControlFlow;

use api::{ClusterState, Role};
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::ObjectExt;

/// What happens next.
#[derive(Clone, Debug)]
enum Step {
    /// The user changes the resource.
    Change(Change),
    /// The operator reconciles, and crashes after this many writes unless it finishes first.
    Pass(Option<usize>),
    /// StatefulSets and kubelets catch up.
    Catch,
}

#[derive(Clone, Debug)]
enum Change {
    Config(u8),
    Image(u8),
    Brokers(u32),
    Controllers(u32),
    Paused(bool),
    Stopped(bool),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let change = prop_oneof![
        (0..3u8).prop_map(Change::Config),
        (1..4u8).prop_map(Change::Image),
        (1..5u32).prop_map(Change::Brokers),
        prop_oneof![Just(1u32), Just(3), Just(5)].prop_map(Change::Controllers),
        any::<bool>().prop_map(Change::Paused),
        any::<bool>().prop_map(Change::Stopped),
    ];
    let step = prop_oneof![
        2 => change.prop_map(Step::Change),
        2 => (0..12usize).prop_map(|writes| Step::Pass(Some(writes))),
        3 => Just(Step::Pass(None)),
        3 => Just(Step::Catch),
    ];
    vec(step, 1..80)
}

/// A simulated cluster and its desired spec.
struct Simulation {
    world: World,
    desired: KafkaCluster,
}

impl Simulation {
    fn new() -> Self {
        let mut desired = demo();
        desired.spec.pools[0].roles = vec![Role::Broker];
        let mut quorum = desired.spec.pools[0].clone();
        quorum.name = "quorum".to_owned();
        quorum.first_node_id = 100;
        quorum.roles = vec![Role::Controller];
        desired.spec.pools.push(quorum);
        Self { world: World::new(desired.clone()), desired }
    }

    fn take(&mut self, step: &Step) {
        let spec = &mut self.desired.spec;
        match step {
            Step::Change(Change::Config(number)) => {
                spec.config.insert("num.partitions".to_owned(), api::ConfigValue::Number((*number).into()));
            }
            Step::Change(Change::Image(number)) => {
                self.world.facts.operator_image = format!("ottla:{number}")
            }
            Step::Change(Change::Brokers(count)) => spec.pools[0].replicas = *count,
            Step::Change(Change::Controllers(count)) => spec.pools[1].replicas = *count,
            Step::Change(Change::Paused(is_paused)) => spec.paused = *is_paused,
            Step::Change(Change::Stopped(true)) => spec.state = ClusterState::Stopped,
            Step::Change(Change::Stopped(false)) => spec.state = ClusterState::Running,
            Step::Pass(writes) => drop(self.pass(*writes)),
            Step::Catch => self.catch_up(),
        }
    }

    /// One reconciliation: observe, plan and apply, write the status, restart, scale. Stops when its writes are used up.
    fn pass(&mut self, writes: Option<usize>) -> ControlFlow<()> {
        let world = &mut self.world;
        world.second = (world.second + 1) % 60;
        world.facts.now = format!("2026-01-01T00:00:{:02}Z", world.second);
        world.facts.cluster = self.desired.clone();
        world.facts.leaving.clear();
        world.facts.retain_running_nodes();

        let mut left = writes.unwrap_or(usize::MAX);
        let plan = loop {
            let mut plan = world.plan();
            let all = plan.clone();
            plan.changes.truncate(left);
            left -= plan.changes.len();
            plan.configs.truncate(left);
            left -= plan.configs.len();
            plan.objects.truncate(left);
            left -= plan.objects.len();

            let has_written = world.carry_out(&plan);
            if left == 0 {
                return ControlFlow::Break(());
            }
            if !has_written {
                break all;
            }
        };

        let now = status(&world.facts, &plan, &Progress::default());
        let before = std::mem::replace(&mut world.facts.status, now);
        let told = Facts { status: before, ..world.facts.clone() };
        if plan.held.is_none()
            && let Ok(candidates) = restart_candidates(&told, &plan.restarts, None)
            && let Some(restart) = candidates.into_iter().find(|restart| may_restart(&told, restart))
        {
            // The safety check passes as long as all other pods are ready.
            assert!(!restart.is_ready || are_all_ready(&world.facts), "two pods are away");
            world.facts.objects.remove(&ObjectId::new(Kind::Pod, &restart.pod));
            return ControlFlow::Continue(());
        }

        if plan.may_scale {
            let smaller = shrinks(&world.facts).into_iter().map(|Shrink { id, object, .. }| (id, object));
            let objects = stopped_sets(&world.facts).into_iter().chain(smaller).collect();
            world.carry_out(&Plan { objects, ..Plan::default() });
            let cluster_id = plan.cluster_id.unwrap_or_default();
            for retired in retired(&world.facts, &cluster_id) {
                world.facts.objects.remove(&retired.pvc);
            }
        }
        ControlFlow::Continue(())
    }

    /// Brings the pods to the StatefulSets' replica counts, and makes them ready.
    fn catch_up(&mut self) {
        let sets: Vec<(String, i32, i32)> = [("demo-nodes", 0), ("demo-quorum", 100)]
            .into_iter()
            .filter_map(|(name, first)| {
                let set = self.world.facts.objects.get(&ObjectId::new(Kind::StatefulSet, name))?;
                Some((name.to_owned(), first, set.to_json()["spec"]["replicas"].as_i64()? as i32))
            })
            .collect();
        for (name, first, count) in sets {
            for id in first..first + 8 {
                let pod = ObjectId::new(Kind::Pod, format!("{name}-{id}"));
                match (id < first + count, self.world.facts.objects.contains_key(&pod)) {
                    (true, false) => self.world.start(&name, id),
                    (false, true) => drop(self.world.facts.objects.remove(&pod)),
                    _ => {}
                }
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 60, max_shrink_iters: 500, ..ProptestConfig::default() })]

    /// Once the changes stop, every cluster converges to its spec, whatever was in progress.
    #[test]
    fn every_cluster_converges_to_its_spec(steps in steps()) {
        let mut life = Simulation::new();
        steps.iter().for_each(|step| life.take(step));
        (life.desired.spec.paused, life.desired.spec.state) = (false, ClusterState::Running);
        for _ in 0..60 {
            life.catch_up();
            let _ = life.pass(None);
            if life.world.health() == "True Ready -" && life.world.facts.leaving.is_empty() {
                break;
            }
        }
        life.catch_up();
        prop_assert_eq!(life.world.health(), "True Ready -", "{}", life.world.message());
        let pods = life.world.facts.objects.keys().filter(|id| id.kind == Kind::Pod).count() as u32;
        prop_assert_eq!(pods, life.desired.spec.pools.iter().map(|pool| pool.replicas).sum::<u32>());
        for (id, pod) in life.world.facts.objects.iter().filter(|(id, _)| id.kind == Kind::Pod) {
            let broker = pod.annotation(names::BROKER).unwrap_or_default();
            prop_assert!(broker.contains(&life.world.facts.operator_image), "{id:?} runs {broker}");
        }
    }
}
