//! Decides when a cluster gets a new plan, and keeps a plan unchanged from its first move to its last.
//!
//! Only the history survives the operator. A new process has no traffic for a window, and so moves nothing for it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::{BalancingHistory, BalancingStatus, BrokerLoadStatus, MoveReasonStatus, RebalanceStrategy};
use jiff::Timestamp;
use model::{ClientTraffic, Instant, NodeId, TopicPartition};

use super::history::History;
use super::traffic::WINDOW;
use super::volumes::FULL_PERCENT;
use super::{
    Brokers, Cause, LogDirs, Meter, Moves, Options, Partitions, Threshold, TooFewBrokers, Volumes, balance,
    loads, resize, warnings,
};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(60);
/// How long the files of a moved replica may remain on its old volume. Brokers before 0.3 report them as used.
const DELETION_DELAY: Duration = Duration::from_secs(300);

/// What the brokers report.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    /// The time of the report.
    pub now: Instant,
    /// The active brokers.
    pub brokers: Brokers,
    /// All partitions; one that is being reassigned has its target replicas.
    pub partitions: Partitions,
    /// The replicas in each log directory.
    pub log_dirs: LogDirs,
    /// The volumes of the log directories, at the largest size that they can be expanded to.
    pub volumes: Volumes,
    /// The volumes that can be expanded, at their present size.
    pub expandable_volumes: Volumes,
    /// Whether a replica is moving between brokers or log directories.
    pub is_moving: bool,
    /// The brokers with a replica that is out of sync.
    pub lagging: BTreeSet<NodeId>,
}

/// Why the brokers may be balanced now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// They may not; only replication factors change.
    None,
    /// Their loads may have drifted apart.
    Drift,
    /// Brokers were added, or are being removed.
    Scaling,
}

/// What the spec asks for. A change ends the current plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// The brokers that should have replicas.
    pub brokers: Brokers,
    /// Why they may be balanced.
    pub trigger: Trigger,
    /// What is balanced.
    pub strategy: RebalanceStrategy,
    /// The bytes that may be copied for traffic in 24 hours.
    pub traffic_bytes_per_day: u64,
}

/// What is remembered of one cluster.
#[derive(Clone, Debug, Default)]
pub struct Balancer {
    meter: Meter,
    next_sample: Instant,
    is_traffic_unsupported: bool,
    current: Option<Current>,
    /// False while a rebalance that was interrupted, or begun by an earlier process, may have to be completed.
    has_caught_up: bool,
    history: History,
    /// The volumes as they were before the last copies, and until when they count.
    settled_volumes: (Volumes, Instant),
    warnings: Vec<String>,
}

#[derive(Clone, Debug)]
struct Current {
    policy: Policy,
    moves: Moves,
    /// The replicas that the partitions of `moves.targets` had.
    origins: Vec<Vec<NodeId>>,
    loads: Vec<BrokerLoadStatus>,
    has_begun: bool,
}

impl Balancer {
    /// The balancer of a new process. `now` and `wall_clock` are the same moment.
    pub fn resume(stored: &BalancingHistory, now: Instant, wall_clock: Timestamp) -> Self {
        Self { history: History::from_status(stored, now, wall_clock), ..Self::default() }
    }

    /// What the next process needs for [`Self::resume`].
    pub fn history(&self, now: Instant) -> BalancingHistory {
        self.history.to_status(now)
    }

    /// Whether the brokers' traffic should be requested now. The next time is in a minute, whatever comes of this one.
    pub fn take_sampling_turn(&mut self, now: Instant) -> bool {
        let is_due = now >= self.next_sample;
        if is_due {
            self.next_sample = now + SAMPLE_INTERVAL;
        }
        is_due
    }

    /// Adds the counters of all brokers, or `None` if a broker has none.
    pub fn record(&mut self, now: Instant, sample: Option<BTreeMap<NodeId, ClientTraffic>>) {
        self.is_traffic_unsupported = sample.is_none();
        match sample {
            Some(sample) => self.meter.record(now, sample),
            None => self.meter = Meter::default(),
        }
    }

    /// The moves that have not begun. `is_under_way` says whether a rebalance has begun, and `is_rolling` whether pods
    /// need a restart.
    pub fn moves(
        &mut self,
        observed: &Observed,
        policy: Policy,
        is_under_way: bool,
        is_rolling: bool,
    ) -> Result<Moves, TooFewBrokers> {
        let Observed { now, partitions, log_dirs, .. } = observed;
        self.history.expire(*now);
        self.has_caught_up |= !is_under_way;
        let mut options = self.options(observed, &policy);
        let before = loads(partitions, &policy.brokers, &options, &Moves::default());
        let full = BTreeSet::from_iter(
            before.iter().filter(|it| it.before.volume_percent > Some(FULL_PERCENT)).map(|it| NodeId(it.id)),
        );
        if let Some(current) = self.current.take().filter(|it| it.has_begun) {
            if current.moves.bytes > 0 {
                self.settled_volumes.1 = *now + DELETION_DELAY;
            }

            let remainder = current.remainder(partitions, &full).filter(|_| current.policy == policy);
            self.has_caught_up = remainder.is_some() || !is_under_way;
            if let Some(mut moves) = remainder {
                moves.choose_log_dirs(partitions, log_dirs, &options, !current.moves.relocations.is_empty());
                if observed.is_moving || !moves.partitions().is_empty() {
                    // The operator may restart before the plan ends.
                    self.history.pin(current.moved(partitions), *now);
                    self.current = Some(current);
                    return Ok(moves);
                }
            }

            // Counted from the end of the plan, and only for what has moved.
            self.history.pin_again(current.moved(partitions), *now);
        }

        options.pinned = self.history.pinned(partitions);
        options.traffic = self.meter.traffic(WINDOW, *now);
        let mut balances = policy.trigger != Trigger::None;
        if policy.trigger == Trigger::Drift && self.has_caught_up {
            options.threshold = Threshold::Start;
            // A full volume may be why its replicas lag.
            balances = !is_rolling && !observed.is_moving && observed.lagging.is_subset(&full);
        }
        let mut moves = (if balances { balance } else { resize })(partitions, &policy.brokers, &options)?;
        moves.choose_log_dirs(partitions, log_dirs, &options, balances);
        let loads = loads(partitions, &policy.brokers, &options, &moves);
        if balances {
            self.warnings = warnings(partitions, &policy.brokers, &options, &moves, &loads);
        }
        if !moves.partitions().is_empty() {
            let origins =
                moves.targets.keys().map(|partition| partitions[partition].replicas.clone()).collect();
            self.current = Some(Current { policy, moves: moves.clone(), origins, loads, has_begun: false });
        }
        Ok(moves)
    }

    fn options(&mut self, Observed { now, volumes, .. }: &Observed, policy: &Policy) -> Options {
        let mut volumes = volumes.clone();
        let (settled, until) = &mut self.settled_volumes;
        for (broker, dirs) in volumes.iter_mut().filter(|_| *now < *until) {
            for (path, space) in dirs {
                let settled = settled.get(broker).and_then(|dirs| dirs.get(path));
                space.other_bytes =
                    settled.map_or(space.other_bytes, |it| it.other_bytes.min(space.other_bytes));
            }
        }

        settled.clone_from(&volumes);
        let traffic_bytes_max = policy.traffic_bytes_per_day.saturating_sub(self.history.spent_bytes());
        Options { strategy: policy.strategy, volumes, traffic_bytes_max, ..Options::default() }
    }

    /// Freezes the last result of [`Self::moves`], and returns whether its moves may begin now. A plan that has just been
    /// charged to the daily budget waits for the next call, so that the status stores the charge first.
    pub fn begin(&mut self, now: Instant) -> bool {
        let Some(current) = self.current.as_mut().filter(|it| !it.has_begun) else { return true };
        current.has_begun = true;
        if current.moves.bytes > 0 {
            self.settled_volumes.1 = now + DELETION_DELAY;
        }

        let is_charged = current.moves.traffic_bytes > 0;
        if is_charged {
            self.history.spend(current.moves.traffic_bytes, now);
        }
        !is_charged
    }

    /// Why the current plan must not begin, if it does not fit on the volumes.
    pub fn overflow(&self) -> Option<String> {
        super::explain::overflow(&self.current.as_ref()?.loads)
    }

    /// The reasons and the loads of the whole current plan.
    pub fn explanation(&self) -> (Vec<MoveReasonStatus>, Vec<BrokerLoadStatus>) {
        self.current.as_ref().map(|it| (it.moves.reasons(), it.loads.clone())).unwrap_or_default()
    }

    /// The status of a cluster that is balanced continuously.
    pub fn status(&self, now: Instant) -> BalancingStatus {
        let traffic = if self.is_traffic_unsupported {
            "Unsupported"
        } else if self.meter.covers(WINDOW, now) {
            "Measured"
        } else {
            "Measuring"
        };
        BalancingStatus { traffic: Some(traffic.to_owned()), warnings: self.warnings.clone() }
    }
}

impl Current {
    /// The partitions that have reached their targets or are on their way, and need a cooldown.
    fn moved(&self, partitions: &Partitions) -> Vec<TopicPartition> {
        let moved = self.moves.targets.iter().filter(|&(partition, target)| {
            let cause = self.moves.causes[partition];
            (cause.copies() || cause == Cause::LeaderTraffic)
                && partitions.get(partition).is_some_and(|it| it.replicas == *target)
        });
        moved.map(|(partition, _)| partition.clone()).collect()
    }

    /// The reassignments that have not begun. `None` if the plan would leave a partition with the wrong replication factor,
    /// or copy to a broker that has become `full`.
    fn remainder(&self, partitions: &Partitions, full: &BTreeSet<NodeId>) -> Option<Moves> {
        let expected_free = self
            .loads
            .iter()
            .filter(|it| it.before.volume_percent.max(it.after.volume_percent) <= Some(FULL_PERCENT));
        let filled =
            BTreeSet::from_iter(expected_free.map(|it| NodeId(it.id)).filter(|id| full.contains(id)));

        let mut moves = Moves::default();
        for ((partition, target), origin) in self.moves.targets.iter().zip(&self.origins) {
            // Otherwise it has begun, or a user has moved or deleted the partition.
            if let Some(placed) = partitions.get(partition).filter(|it| it.replicas == *origin) {
                if target.iter().any(|id| filled.contains(id) && !origin.contains(id)) {
                    return None;
                }
                moves.bytes += placed.copied_bytes(target);
                moves.targets.insert(partition.clone(), target.clone());
            }
        }

        let is_valid = partitions.iter().all(|(partition, placed)| {
            moves.targets.get(partition).unwrap_or(&placed.replicas).len() == placed.replication_factor
        });
        is_valid.then_some(moves)
    }
}
