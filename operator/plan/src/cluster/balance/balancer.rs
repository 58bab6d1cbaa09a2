//! Decides when a cluster gets a new plan, and keeps a plan unchanged from its first move to its last.
//!
//! Until it begins, a plan is only a proposal, and is made anew at every call. From then on, each call returns what is left of
//! it. It ends early if the policy, a leader zone or a replication factor changes, or if a receiver's volume fills up unexpectedly. What it
//! has moved is then *pinned* for a cooldown. A mere drift is corrected only while the cluster is otherwise at rest.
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
    Brokers, Cause, ExistingReplicas, LeaderZones, LogDirs, Meter, Moves, Options, Partitions, Threshold,
    TooFewBrokers, Volumes, balance, loads, resize, warnings,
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
    /// Where leaders must be.
    pub leader_zones: LeaderZones,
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
    /// Balancing is not allowed; only replication factors change.
    None,
    /// The loads may have drifted apart.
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

/// What is going on in the cluster, according to its status.
#[derive(Clone, Copy, Debug, Default)]
pub struct Activity {
    /// Whether a rebalance has begun, possibly in an earlier process.
    pub is_rebalancing: bool,
    /// Whether pods need a restart.
    pub is_rolling: bool,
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
    /// The volumes as they were before the last copies.
    settled_volumes: Volumes,
    /// Until when the files of moved replicas may still be on the volumes.
    unsettled_until: Instant,
    warnings: Vec<String>,
}

/// The plan that is proposed or running.
#[derive(Clone, Debug)]
struct Current {
    policy: Policy,
    leader_zones: LeaderZones,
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

    /// The moves that have not begun.
    pub fn moves(
        &mut self,
        observed: &Observed,
        policy: Policy,
        activity: Activity,
    ) -> Result<Moves, TooFewBrokers> {
        self.history.expire(observed.now);
        self.has_caught_up |= !activity.is_rebalancing;

        let mut options = self.options(observed, &policy);
        let full = full_brokers(observed, &policy, &options);

        if let Some(current) = self.current.take()
            && current.has_begun
        {
            let is_valid = current.policy == policy && current.leader_zones == observed.leader_zones;
            let remainder = if is_valid { current.remainder(&observed.partitions, &full) } else { None };
            self.has_caught_up = remainder.is_some() || !activity.is_rebalancing;
            if let Some(moves) = self.continue_plan(current, remainder, observed, &options) {
                return Ok(moves);
            }
        }

        options.pinned = self.history.pinned(&observed.partitions);
        options.traffic = self.meter.traffic(WINDOW, observed.now);

        let mut may_balance = policy.trigger != Trigger::None;
        if policy.trigger == Trigger::Drift && self.has_caught_up {
            options.threshold = Threshold::Start;
            // A full broker's replicas may lag just because it is full, so they do not keep it from being relieved.
            may_balance = !activity.is_rolling && !observed.is_moving && observed.lagging.is_subset(&full);
        }

        let existing = if may_balance { ExistingReplicas::MayMove } else { ExistingReplicas::Stay };
        self.propose(observed, policy, &options, existing)
    }

    /// The rest of a plan that has begun; `None` if it has ended. Without a `remainder`, it ends early.
    fn continue_plan(
        &mut self,
        current: Current,
        remainder: Option<Moves>,
        observed: &Observed,
        options: &Options,
    ) -> Option<Moves> {
        let Observed { now, partitions, log_dirs, .. } = observed;
        if current.moves.bytes > 0 {
            self.unsettled_until = *now + DELETION_DELAY;
        }

        if let Some(mut moves) = remainder {
            let existing = if current.moves.relocations.is_empty() {
                ExistingReplicas::Stay
            } else {
                ExistingReplicas::MayMove
            };
            moves.choose_log_dirs(partitions, log_dirs, options, existing);

            if observed.is_moving || !moves.partitions().is_empty() {
                // Pin now, because the operator may restart before the plan ends.
                self.history.pin(current.moved(partitions), *now);
                self.current = Some(current);
                return Some(moves);
            }
        }

        // The cooldown counts from the end of the plan, and only for what has moved.
        self.history.pin_again(current.moved(partitions), *now);
        None
    }

    /// Makes a new plan, and keeps it if it moves anything.
    fn propose(
        &mut self,
        observed: &Observed,
        policy: Policy,
        options: &Options,
        existing: ExistingReplicas,
    ) -> Result<Moves, TooFewBrokers> {
        assert!(self.current.is_none(), "a running plan is never replaced");
        let Observed { partitions, log_dirs, .. } = observed;

        let mut moves = match existing {
            ExistingReplicas::MayMove => balance(partitions, &policy.brokers, options)?,
            ExistingReplicas::Stay => resize(partitions, &policy.brokers, options)?,
        };
        moves.choose_log_dirs(partitions, log_dirs, options, existing);

        let loads = loads(partitions, &policy.brokers, options, &moves);
        if existing == ExistingReplicas::MayMove {
            self.warnings = warnings(partitions, &policy.brokers, options, &moves, &loads);
        }

        if !moves.partitions().is_empty() {
            let origins =
                moves.targets.keys().map(|partition| partitions[partition].replicas.clone()).collect();
            self.current = Some(Current {
                policy,
                leader_zones: observed.leader_zones.clone(),
                moves: moves.clone(),
                origins,
                loads,
                has_begun: false,
            });
        }
        Ok(moves)
    }

    fn options(&mut self, observed: &Observed, policy: &Policy) -> Options {
        let mut volumes = observed.volumes.clone();
        if observed.now < self.unsettled_until {
            self.discount_moved_files(&mut volumes);
        }
        self.settled_volumes.clone_from(&volumes);

        let traffic_bytes_max = policy.traffic_bytes_per_day.saturating_sub(self.history.spent_bytes());
        Options {
            strategy: policy.strategy,
            volumes,
            traffic_bytes_max,
            leader_zones: observed.leader_zones.clone(),
            ..Options::default()
        }
    }

    /// Ignores any growth of the space that no replica accounts for. It is taken to be files that await their deletion.
    fn discount_moved_files(&self, volumes: &mut Volumes) {
        for (broker, dirs) in volumes {
            for (path, space) in dirs {
                if let Some(settled) = self.settled_volumes.get(broker).and_then(|dirs| dirs.get(path)) {
                    space.other_bytes = space.other_bytes.min(settled.other_bytes);
                }
            }
        }
    }

    /// Freezes the last result of [`Self::moves`], and returns whether its moves may begin now. A plan that has just been
    /// charged to the daily budget waits for the next call, so that the status stores the charge first.
    pub fn begin(&mut self, now: Instant) -> bool {
        let Some(current) = self.current.as_mut().filter(|current| !current.has_begun) else { return true };
        current.has_begun = true;
        if current.moves.bytes > 0 {
            self.unsettled_until = now + DELETION_DELAY;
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
        self.current
            .as_ref()
            .map(|current| (current.moves.reasons(), current.loads.clone()))
            .unwrap_or_default()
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

fn full_brokers(observed: &Observed, policy: &Policy, options: &Options) -> BTreeSet<NodeId> {
    let loads = loads(&observed.partitions, &policy.brokers, options, &Moves::default());
    let full = loads.iter().filter(|broker| broker.before.volume_percent > Some(FULL_PERCENT));
    full.map(|broker| NodeId(broker.id)).collect()
}

impl Current {
    /// The partitions that have reached their targets or are on their way, and need a cooldown.
    fn moved(&self, partitions: &Partitions) -> Vec<TopicPartition> {
        let moved = self.moves.targets.iter().filter(|&(partition, target)| {
            let cause = self.moves.causes[partition];
            (cause.copies() || cause == Cause::LeaderTraffic)
                && partitions.get(partition).is_some_and(|placed| placed.replicas == *target)
        });
        moved.map(|(partition, _)| partition.clone()).collect()
    }

    /// The reassignments that have not begun. `None` if the plan would leave a partition with the wrong replication factor,
    /// or copy to a broker that has become `full`.
    fn remainder(&self, partitions: &Partitions, full: &BTreeSet<NodeId>) -> Option<Moves> {
        let mut unexpectedly_full = BTreeSet::new();
        for broker in &self.loads {
            let expected_percent = broker.before.volume_percent.max(broker.after.volume_percent);
            if full.contains(&NodeId(broker.id)) && expected_percent <= Some(FULL_PERCENT) {
                unexpectedly_full.insert(NodeId(broker.id));
            }
        }

        let mut moves = Moves::default();
        for ((partition, target), origin) in self.moves.targets.iter().zip(&self.origins) {
            let Some(placed) = partitions.get(partition).filter(|placed| placed.replicas == *origin) else {
                // The reassignment has begun, or a user has moved or deleted the partition.
                continue;
            };
            if target.iter().any(|id| unexpectedly_full.contains(id) && !origin.contains(id)) {
                return None;
            }

            moves.bytes += placed.copied_bytes(target);
            moves.targets.insert(partition.clone(), target.clone());
        }

        let is_valid = partitions.iter().all(|(partition, placed)| {
            moves.targets.get(partition).unwrap_or(&placed.replicas).len() == placed.replication_factor
        });
        is_valid.then_some(moves)
    }
}
