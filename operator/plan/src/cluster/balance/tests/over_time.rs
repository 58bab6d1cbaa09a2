//! A balancer under simulated load, which it sees through the brokers' counters.

use std::f64::consts::TAU;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use model::ClientTraffic;

use super::load::{MIB, topic, volumes};
use super::*;

const STEP_SECONDS: u64 = 300;
const HOUR: u64 = 12;

/// From 0 to 1.
fn noise(seed: (u64, usize)) -> f64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(seed) as f64 / u64::MAX as f64
}

struct Cluster {
    observed: Observed,
    policy: Policy,
    balancer: Balancer,
    counters: BTreeMap<NodeId, ClientTraffic>,
    step: u64,
    copied_bytes: u64,
}

impl Cluster {
    /// Six brokers in three racks, with a balanced topic of 72 partitions.
    fn new(replication_factor: usize) -> Self {
        let brokers = brokers(0..6, 3);
        let assignment = Vec::from_iter(
            (0..72).map(|it| [it, it + 1 + it / 6 % 2 * 3, it + 2 + it / 12 % 2 * 3].map(|id| id % 6)),
        );
        let partitions =
            topic("t", 1000, &Vec::from_iter(assignment.iter().map(|it| &it[..replication_factor])));
        let trigger = Trigger::Drift;
        let strategy = RebalanceStrategy::Load;
        Cluster {
            counters: brokers.keys().map(|id| (*id, ClientTraffic::default())).collect(),
            policy: Policy { brokers, trigger, strategy, traffic_bytes_per_day: 0 },
            observed: Observed { partitions, ..Observed::default() },
            balancer: Balancer::default(),
            step: 0,
            copied_bytes: 0,
        }
    }

    fn moves(&mut self) -> Moves {
        self.balancer.moves(&self.observed, self.policy.clone(), Activity::default()).unwrap()
    }

    fn restart_operator(&mut self) {
        let wall_clock = jiff::Timestamp::from_second((self.step * STEP_SECONDS) as i64).unwrap();
        let stored = self.balancer.history(self.observed.now);
        self.observed.now = model::Instant::default();
        self.balancer = Balancer::resume(&stored, self.observed.now, wall_clock);
    }

    fn carry_out(&mut self, moves: &Moves) {
        self.balancer.begin(self.observed.now);
        execute(&mut self.observed.partitions, moves);
        self.copied_bytes += moves.bytes;
        for ids in moves.targets.values() {
            assert_eq!(BTreeSet::from_iter(ids.iter().map(|id| id.0 % 3)).len(), ids.len(), "racks: {ids:?}");
        }
    }

    /// `rate` gives the MiB/s that consumers read in a step from a partition. Returns the steps that had a plan.
    fn run(&mut self, steps: u64, rate: impl Fn(u64, usize) -> f64) -> Vec<u64> {
        let planned = (0..steps).filter(|_| {
            self.step += 1;
            self.observed.now = self.observed.now + Duration::from_secs(STEP_SECONDS);
            self.counters.values_mut().for_each(|it| it.elapsed += Duration::from_secs(STEP_SECONDS));

            for (index, (name, placed)) in self.observed.partitions.iter().enumerate() {
                let bytes = (rate(self.step, index) * (MIB * STEP_SECONDS) as f64) as u64;
                let counted =
                    self.counters.get_mut(&placed.replicas[0]).unwrap().led.entry(name.clone()).or_default();
                *counted = [counted[0] + bytes / 4, counted[1] + bytes];
            }

            self.balancer.record(self.observed.now, Some(self.counters.clone()));
            let moves = self.moves();
            self.carry_out(&moves);
            !moves.targets.is_empty()
        });
        planned.collect()
    }

    /// The traffic of the busiest broker, relative to the average.
    fn peak(&self, rate: impl Fn(usize) -> f64) -> f64 {
        let mut loads = [0.0; 6];
        for (index, placed) in self.observed.partitions.values().enumerate() {
            loads[placed.replicas[0].0 as usize] +=
                rate(index) * (1.0 + (placed.replicas.len() - 1) as f64 / 4.0);
            placed.replicas.iter().for_each(|id| loads[id.0 as usize] += rate(index) / 4.0);
        }
        loads.into_iter().fold(0.0, f64::max) * 6.0 / loads.iter().sum::<f64>()
    }
}

/// The partitions that broker 0 leads at first are busy.
fn skewed(index: usize) -> f64 {
    if index.is_multiple_of(6) { 3.0 } else { 1.0 }
}

#[test]
fn noisy_and_daily_traffic_causes_no_move_after_the_first_plan() {
    for seed in 0..3 {
        let mut cluster = Cluster::new(3);
        let rate = |step: u64, index| {
            skewed(index)
                * (0.5 + noise((step << 8 | seed, index)))
                * (1.2 + (TAU * step as f64 / 288.0).cos())
        };
        assert!(cluster.peak(skewed) > 1.9);

        // The seventh sample completes the window.
        assert_eq!(cluster.run(24 * HOUR, rate), [6]);
        assert!(cluster.peak(skewed) < 1.2 && cluster.copied_bytes == 0);

        cluster.balancer = Balancer::default();
        assert_eq!(cluster.run(2 * HOUR, rate), [0; 0], "after a restart of the operator");
    }
}

#[test]
fn bursts_that_go_round_the_brokers_cause_no_move() {
    let mut cluster = Cluster::new(3);
    assert_eq!(cluster.run(6 * HOUR, |_, _| 1.0), [0; 0]);
    assert_eq!(cluster.run(24 * HOUR, |step, index| skewed(index + step as usize / 6)), [0; 0]);
}

#[test]
fn a_step_in_load_converges() {
    let mut cluster = Cluster::new(3);
    assert_eq!(cluster.run(12 * HOUR, |_, _| 1.0), [0; 0]);
    let plans = cluster.run(12 * HOUR, |_, index| skewed(index));
    assert!(plans.len() == 1 && plans[0] < 2 * HOUR && cluster.peak(skewed) <= 1.1, "{plans:?}");
}

#[test]
fn quiet_brokers_and_one_giant_partition_cause_no_move() {
    assert_eq!(Cluster::new(3).run(2 * HOUR, |_, index| skewed(index) / 100.0), [0; 0]);
    let mut cluster = Cluster::new(3);
    let rate = |step, index| (0.5 + noise((step, index))) * if index == 0 { 1000.0 } else { 1.0 };
    assert_eq!(cluster.run(12 * HOUR, rate), [0; 0]);
    assert!(cluster.balancer.status(cluster.observed.now).warnings[0].ends_with(": t-0"));
}

#[test]
fn copies_for_traffic_keep_to_the_daily_budget() {
    let mut cluster = Cluster::new(1);
    assert_eq!(cluster.run(HOUR, |_, index| skewed(index)), [0; 0]);
    cluster.policy.traffic_bytes_per_day = 3000;
    assert_eq!(cluster.run(25 * HOUR, |_, index| skewed(index)), [0, 24 * HOUR]);
    assert!((4000..=6000).contains(&cluster.copied_bytes));
}

#[test]
fn the_daily_budget_survives_restarts_of_the_operator() {
    let mut cluster = Cluster::new(1);
    cluster.policy.traffic_bytes_per_day = 3000;
    let hours_with_plan = (0..26).filter(|_| {
        cluster.restart_operator();
        !cluster.run(HOUR, |_, index| skewed(index)).is_empty()
    });
    assert_eq!(Vec::from_iter(hours_with_plan), [0, 24]);
}

#[test]
fn a_plan_is_charged_before_it_begins_and_its_first_move_has_a_cooldown_before_it_ends() {
    let mut cluster = Cluster::new(1);
    cluster.run(HOUR, |_, index| skewed(index));
    cluster.policy.traffic_bytes_per_day = 4000;
    let mut moves = cluster.moves();
    let now = cluster.observed.now;

    assert!(!cluster.balancer.begin(now));
    assert_eq!(cluster.moves().targets, moves.targets);
    assert!(cluster.balancer.begin(now));

    let (first, target) = moves.targets.pop_first().unwrap();
    cluster.carry_out(&Moves { targets: [(first.clone(), target)].into(), ..Moves::default() });
    assert!(!cluster.moves().targets.is_empty());

    cluster.restart_operator();
    let history = cluster.balancer.history(cluster.observed.now);
    assert_eq!(Vec::from_iter(history.traffic_copies.iter().map(|copy| copy.bytes)), [moves.traffic_bytes]);
    assert_eq!(history.cooldowns[0].partitions, [first.partition.0]);
}

#[test]
fn a_restarted_broker_or_one_without_counters_gives_no_false_rates() {
    let mut cluster = Cluster::new(3);
    let traffic = |cluster: &Cluster| cluster.balancer.status(cluster.observed.now).traffic.unwrap();
    cluster.run(6, |_, _| 1.0);
    cluster.counters.insert(NodeId(0), ClientTraffic::default());
    cluster.run(1, |_, _| 1.0);
    assert_eq!(traffic(&cluster), "Measuring");
    assert_eq!((cluster.run(1, |_, _| 1.0), traffic(&cluster)), (vec![], "Measured".to_owned()));
    cluster.balancer.record(cluster.observed.now, None);
    cluster.policy.brokers = brokers(0..9, 3);
    assert!(traffic(&cluster) == "Unsupported" && cluster.moves().bytes > 0);
}

#[test]
fn deleted_segments_start_no_rebalance() {
    for strategy in [RebalanceStrategy::Size, RebalanceStrategy::Load] {
        let mut cluster = Cluster::new(1);
        cluster.policy.strategy = strategy;
        let plans = (0..24 * HOUR).filter(|step| {
            for (index, placed) in cluster.observed.partitions.values_mut().enumerate() {
                placed.bytes = (1000.0 * skewed(index) * (1.0 + noise((*step, index)) / 10.0)) as u64;
            }
            !cluster.run(1, |_, _| 0.0).is_empty()
        });
        assert_eq!(Vec::from_iter(plans), [0], "{strategy:?}");
    }
}

#[test]
fn a_plan_waits_for_a_calm_cluster_and_is_frozen_once_it_begins() {
    let mut cluster = Cluster::new(3);
    cluster.policy.brokers = brokers(0..9, 3);
    assert_eq!(
        cluster
            .balancer
            .moves(
                &cluster.observed,
                cluster.policy.clone(),
                Activity { is_rolling: true, is_rebalancing: false }
            )
            .unwrap(),
        Moves::default()
    );

    cluster.observed.lagging.insert(NodeId(1));
    assert_eq!(cluster.moves(), Moves::default());
    cluster.observed.lagging.clear();

    let mut rest = cluster.moves().targets;
    let explanation = cluster.balancer.explanation();
    cluster.carry_out(&Moves { targets: rest.pop_first().into_iter().collect(), ..Moves::default() });
    cluster.observed.partitions.values_mut().step_by(5).for_each(|it| it.bytes *= 50);
    assert_eq!((cluster.moves().targets, cluster.balancer.explanation()), (rest, explanation));

    cluster.policy.brokers = brokers(0..6, 3);
    assert!(cluster.moves().targets.values().flatten().all(|id| id.0 < 6));
}

#[test]
fn files_that_await_deletion_cause_no_more_moves() {
    let mut cluster = Cluster::new(1);
    let with_other = |bytes| volumes(&[bytes, 0, 0, 0, 0, 0].map(|it| (40_000, it)));
    cluster.observed.volumes = with_other(22_000);
    let moves = cluster.moves();
    cluster.carry_out(&moves);
    cluster.observed.volumes = with_other(22_000 + moves.bytes);
    assert_eq!((moves.bytes, cluster.moves()), (4000, Moves::default()));
}
