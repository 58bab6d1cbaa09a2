//! Fault injection. Faults start at random times, last for a while, and may overlap.
//!
//! If flushing is left to the OS, fewer than `min.insync.replicas` brokers may lose power, combined with any other
//! faults; a broker counts until its partitions are in sync again. Without eligible leader replicas, or if one replica
//! can commit alone, one node may lose power, only while all replicas are in sync and with no other fault until they are
//! again. The same restriction always applies to replaced disks, corrupt records and lost segments.

mod lost_segment;

use std::path::Path;
use std::time::Duration;

use model::{Instant, NodeId};
use sim_world::{DiskFault, Host, Rng, World};

use crate::cluster::{Cluster, LOG_DIR, Member};
use crate::invariants::InvariantChecker;
use crate::plan::{Flush, Plan, RESERVE_BYTES};

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Kill,
    /// All nodes at once.
    KillAll,
    /// A node is killed, and not restarted for a while.
    DelayedRestart,
    PowerLoss,
    /// All nodes at once.
    PowerLossOfAll,
    GracefulShutdown,
    /// The process is suspended for a while.
    Pause,
    /// A node of a healthy cluster is paused until the others have failed over.
    PauseUntilFailover,
    ResetConnections,
    /// A node is partitioned from all other nodes and from clients.
    Isolated,
    /// A node is partitioned from all other nodes, but reachable by clients.
    IsolatedFromNodes,
    /// The quorum leader is partitioned from all other nodes, and then its successor instead.
    IsolateSuccessiveLeaders,
    /// Clients can reach only one node.
    OthersIsolatedFromClients,
    /// Two nodes are partitioned from each other, but both reach all others.
    PairPartition,
    /// Traffic between two nodes is blocked in one direction.
    OneWayPartition,
    /// One connection drops all packets, while new ones work.
    SilentConnection,
    /// The first address of a node's name drops all packets.
    DeadAddress,
    /// The connections between two nodes carry little.
    SlowLine,
    SlowNetwork,
    SlowDisk,
    HungDisk,
    /// A write to one partition does not return.
    StalledLog,
    /// Another program takes the free space of a disk, including the reserve.
    FullDisk,
    /// Records fill the disks of one or all nodes up to the reserve.
    LowDiskSpace,
    DiskErrors(DiskFault),
    /// A bit flips in an index file.
    BitRot,
    /// A sector of a log segment is overwritten.
    CorruptRecords,
    /// The log file of a segment is removed, with or without its other files.
    LostSegment,
    /// A disk that held partitions is replaced with an empty one.
    EmptyDisk,
    ClockJump,
}

/// All faults, with the important ones repeated to give them more weight.
pub(crate) const FAULTS: [Fault; 38] = [
    Fault::Kill,
    Fault::Kill,
    Fault::KillAll,
    Fault::DelayedRestart,
    Fault::DelayedRestart,
    Fault::PowerLoss,
    Fault::PowerLoss,
    Fault::PowerLossOfAll,
    Fault::GracefulShutdown,
    Fault::Pause,
    Fault::Pause,
    Fault::PauseUntilFailover,
    Fault::ResetConnections,
    Fault::Isolated,
    Fault::Isolated,
    Fault::IsolatedFromNodes,
    Fault::IsolateSuccessiveLeaders,
    Fault::IsolateSuccessiveLeaders,
    Fault::OthersIsolatedFromClients,
    Fault::PairPartition,
    Fault::OneWayPartition,
    Fault::SilentConnection,
    Fault::DeadAddress,
    Fault::SlowLine,
    Fault::SlowNetwork,
    Fault::SlowDisk,
    Fault::HungDisk,
    Fault::StalledLog,
    Fault::StalledLog,
    Fault::FullDisk,
    Fault::LowDiskSpace,
    Fault::DiskErrors(DiskFault::Write),
    Fault::DiskErrors(DiskFault::Sync),
    Fault::BitRot,
    Fault::CorruptRecords,
    Fault::LostSegment,
    Fault::EmptyDisk,
    Fault::ClockJump,
];

/// The time between the starts of two faults.
const FAULT_GAP: std::ops::Range<Duration> = Duration::from_millis(200)..Duration::from_secs(8);
/// The gap one time in four, so that the next fault hits the recovery from the previous one.
const FAULT_GAP_SHORT: std::ops::Range<Duration> = Duration::ZERO..Duration::from_millis(1500);

/// Fault durations are log-uniform: one to two seconds is as likely as four to eight.
const LENGTH_MIN: Duration = Duration::from_millis(100);
const DOUBLINGS_MAX: u64 = 7;

/// How long the cluster must have been healthy before a node may lose data. An ISR change that a leader requested
/// earlier, and has given up on, can still be applied this late.
const SETTLE_TIME: Duration = Duration::from_secs(3);
/// How often to check whether a fault's effect has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How long the cluster may take to recover from a fault that runs alone.
const RECOVERY_LIMIT: Duration = Duration::from_secs(30);

impl Fault {
    /// Whether the fault applies to a cluster with one broker.
    pub(crate) fn applies_to_single_node(self) -> bool {
        !matches!(
            self,
            Fault::KillAll
                | Fault::PowerLossOfAll
                | Fault::PauseUntilFailover
                | Fault::IsolateSuccessiveLeaders
                | Fault::IsolatedFromNodes
                | Fault::PairPartition
                | Fault::OneWayPartition
                | Fault::SlowLine
                | Fault::OthersIsolatedFromClients
                | Fault::CorruptRecords
                | Fault::LostSegment
                | Fault::EmptyDisk
        )
    }
}

/// The extra gap after an outage of all nodes. Without it, repeated outages would leave no time for any work.
const GAP_AFTER_FULL_OUTAGE: Duration = Duration::from_secs(5);

/// When a fault ends, and the action that ends it.
type End = (Instant, Box<dyn FnOnce() + Send>);

/// Injects faults for `duration`. On return no fault is active, though permanent damage remains. `read_corrupt` starts a
/// reader on a node with corrupt records.
pub(crate) async fn inject_faults(
    world: &World,
    cluster: &Cluster,
    clients: &Host,
    plan: &Plan,
    duration: Duration,
    read_corrupt: impl Fn(NodeId),
) {
    let end = world.now() + duration;
    let mut rng = Rng::new(world.random(Rng::next_u64));
    let mut ends: Vec<End> = Vec::new();
    let mut next = world.now();
    loop {
        ends.sort_by_key(|(time, _)| std::cmp::Reverse(*time));
        let wake = ends.last().map_or(next, |(time, _)| (*time).min(next));
        world.sleep(wake.saturating_since(world.now())).await;
        while let Some((_, undo)) = ends.pop_if(|(time, _)| *time <= world.now()) {
            undo();
        }
        if world.now() < next {
            continue;
        }
        if world.now() >= end {
            break;
        }

        let fault = *rng.choose(&plan.faults);
        let gap = if rng.one_in(4) { FAULT_GAP_SHORT } else { FAULT_GAP };
        let mut gap = rng.duration(gap);
        let loses_records = match fault {
            Fault::PowerLoss if plan.allows_data_loss || plan.flush == Flush::EveryRecord => false,
            Fault::PowerLoss => plan.lossy_brokers_max() == 0 || rng.one_in(3),
            Fault::CorruptRecords | Fault::LostSegment | Fault::EmptyDisk => true,
            _ => false,
        };

        if loses_records && plan.brokers_count > 1 {
            ends.drain(..).for_each(|(_, undo)| undo());
            lose_data_on_one_node(world, cluster, plan, fault, &mut rng, &read_corrupt).await;
        } else if fault == Fault::PauseUntilFailover {
            ends.drain(..).for_each(|(_, undo)| undo());
            pause_until_failover(world, cluster, &mut rng).await;
        } else {
            if fault == Fault::IsolateSuccessiveLeaders {
                ends.drain(..).for_each(|(_, undo)| undo());
                isolate_successive_leaders(world, cluster, &mut rng).await;
            }

            let length = LENGTH_MIN * (1 << rng.below(DOUBLINGS_MAX)) as u32;
            let length = rng.duration(length..length * 2);
            tracing::info!(at = ?world.now().since_origin(), ?fault, ?length, "injecting a fault");

            let undo = start_fault(world, cluster, clients, plan, fault, &mut rng);
            ends.push((world.now() + length, undo));
            if matches!(fault, Fault::KillAll | Fault::PowerLossOfAll) {
                gap += GAP_AFTER_FULL_OUTAGE;
            }
        }
        next = world.now() + gap;
    }

    ends.drain(..).for_each(|(_, undo)| undo());
}

/// Cuts the power of one node of a healthy cluster, also damages its disk if `fault` says so, and waits
/// until the cluster is in sync again.
async fn lose_data_on_one_node(
    world: &World,
    cluster: &Cluster,
    plan: &Plan,
    fault: Fault,
    rng: &mut Rng,
    read_corrupt: impl Fn(NodeId),
) {
    if cluster.in_sync(RECOVERY_LIMIT).await.is_err() {
        return;
    }

    // A leader may have requested a smaller ISR before the cluster became healthy.
    world.sleep(SETTLE_TIME).await;
    if cluster.in_sync(RECOVERY_LIMIT).await.is_ok() {
        let member = rng.choose(cluster.members());
        // Wait briefly for the worst moment: just after a segment roll.
        let latest = world.now() + POLL_INTERVAL;
        while world.now() < latest && !cluster.checker().partitions.lock().has_just_rolled(member.id) {
            world.sleep(Duration::from_millis(1)).await;
        }

        tracing::info!(at = ?world.now().since_origin(), node = member.id.0, ?fault, "cutting the power of one node of a healthy cluster");
        member.host.lose_power();
        let keeps_flushed_end = matches!(fault, Fault::PowerLoss | Fault::LostSegment);
        cluster.checker().partitions.lock().record_possible_loss(member.id, keeps_flushed_end);
        if fault == Fault::LostSegment {
            lost_segment::lose_and_await_repair(world, cluster, plan, member, rng).await;
        }
        if fault == Fault::EmptyDisk {
            let metadata = storage::metadata_partition_dir(Path::new(LOG_DIR));
            member.host.lose_dirs(Path::new(rng.choose(plan.log_dirs)), |name| !metadata.ends_with(name));
        }
        if fault == Fault::CorruptRecords {
            member.host.corruption(is_partition_segment);
        }

        let began = world.now();
        while member.host.is_corrupt(is_partition_segment) {
            let waited = world.now().saturating_since(began);
            assert!(
                waited < RECOVERY_LIMIT,
                "not repaired: node {} still has corrupt records after {RECOVERY_LIMIT:?}",
                member.id
            );
            if rng.one_in(3) {
                read_corrupt(member.id);
            }
            world.sleep(POLL_INTERVAL).await;
        }

        if let Err(reason) = cluster.in_sync(RECOVERY_LIMIT).await {
            panic!("not in sync {RECOVERY_LIMIT:?} after node {} lost power: {reason}", member.id);
        }
    }
}

/// Pauses one node of a healthy cluster. The others must fail over, because a real fault may never end.
async fn pause_until_failover(world: &World, cluster: &Cluster, rng: &mut Rng) {
    if cluster.in_sync(RECOVERY_LIMIT).await.is_err() {
        return;
    }

    let member = &cluster.members()[victim(cluster, rng)];
    let began = world.now();
    tracing::info!(at = ?began.since_origin(), node = member.id.0, "pausing one node of a healthy cluster");
    member.host.pause();

    let InvariantChecker { voters, partitions, .. } = cluster.checker();
    let is_replaced =
        || voters.lock().has_failed_over_from(member.id) && partitions.lock().is_fenced(member.id);
    while !is_replaced() && voters.lock().tolerates_one_failure() {
        assert!(
            world.now() < began + RECOVERY_LIMIT,
            "no failover: the cluster still depends on paused node {}",
            member.id
        );
        world.sleep(POLL_INTERVAL).await;
    }
    member.host.resume();
}

/// Leaves two nodes with unreplicated records from two different epochs, and the second node isolated.
async fn isolate_successive_leaders(world: &World, cluster: &Cluster, rng: &mut Rng) {
    let InvariantChecker { voters, partitions, .. } = cluster.checker();
    let isolate_leader = || {
        let leader = voters.lock().leader()?;
        let (own, others): (Vec<_>, Vec<_>) =
            cluster.members().iter().partition(|member| member.id == leader);
        world.heal();
        others.iter().for_each(|other| world.partition(&own[0].host, &other.host));
        Some(leader)
    };

    let Some(first) = isolate_leader() else { return };
    let with_partitions = rng.one_in(2);
    let deadline = world.now() + FAULT_GAP.end;
    let is_replaced =
        || voters.lock().leader() != Some(first) && (!with_partitions || partitions.lock().is_fenced(first));
    while !is_replaced() && voters.lock().tolerates_one_failure() && world.now() < deadline {
        world.sleep(LENGTH_MIN).await;
    }
    if with_partitions {
        world.sleep(rng.duration(FAULT_GAP_SHORT)).await;
    }
    isolate_leader();
}

/// The index of a random member, biased towards the quorum leader.
fn victim(cluster: &Cluster, rng: &mut Rng) -> usize {
    let leader = cluster.checker().voters.lock().leader().filter(|_| rng.one_in(4));
    let index = cluster.members().iter().position(|member| Some(member.id) == leader);
    index.unwrap_or_else(|| rng.below(cluster.members().len() as u64) as usize)
}

/// Whether a file is a segment of a live partition, other than the metadata log.
fn is_partition_segment(dir: &str, file: &str) -> bool {
    let is_partition = !storage::metadata_partition_dir(Path::new("")).ends_with(dir);
    is_partition && !dir.ends_with("-delete") && !dir.ends_with("-stray") && file.ends_with(".log")
}

/// Starts a fault, and returns the action that ends it.
fn start_fault(
    world: &World,
    cluster: &Cluster,
    clients: &Host,
    plan: &Plan,
    fault: Fault,
    rng: &mut Rng,
) -> Box<dyn FnOnce() + Send> {
    let index = victim(cluster, rng);
    let member = &cluster.members()[index];
    let host = member.host.clone();
    let others = || {
        let others = cluster.members().iter().filter(|other| other.id != member.id);
        others.map(|other| other.host.clone()).collect::<Vec<Host>>()
    };

    // A node that must not lose data is killed instead.
    let cut_power = |member: &Member| {
        let is_allowed = plan.flush == Flush::EveryRecord
            || cluster.checker().partitions.lock().try_allow_loss(member.id, plan.lossy_brokers_max());
        if is_allowed { member.host.lose_power() } else { member.host.kill() }
    };

    let heal = {
        let world = world.clone();
        Box::new(move || world.heal())
    };
    match fault {
        Fault::Kill => host.kill(),
        Fault::PowerLoss => cut_power(member),
        Fault::KillAll => cluster.members().iter().for_each(|member| member.host.kill()),
        Fault::PowerLossOfAll => {
            let (before, from) = cluster.members().split_at(index);
            from.iter().chain(before).for_each(cut_power);
        }
        Fault::DelayedRestart => {
            cluster.set_held_down(index, /* is_held_down */ true);
            if rng.one_in(2) {
                cut_power(member)
            } else {
                host.kill()
            }
            let cluster = cluster.clone();
            return Box::new(move || cluster.set_held_down(index, /* is_held_down */ false));
        }
        Fault::GracefulShutdown => member.request_stop(),
        Fault::Pause => {
            host.pause();
            return Box::new(move || host.resume());
        }
        Fault::ResetConnections => host.reset_connections(),
        Fault::Isolated => {
            others().iter().chain([clients]).for_each(|other| world.partition(&host, other));
            return heal;
        }
        Fault::IsolatedFromNodes => {
            others().iter().for_each(|other| world.partition(&host, other));
            return heal;
        }
        Fault::IsolateSuccessiveLeaders => return heal,
        Fault::OthersIsolatedFromClients => {
            others().iter().for_each(|other| world.partition(other, clients));
            return heal;
        }
        Fault::PairPartition | Fault::OneWayPartition => {
            let others = others();
            let other = rng.choose(&others);
            match fault {
                Fault::PairPartition => world.partition(&host, other),
                _ => world.partition_one_way(&host, other),
            }
            return heal;
        }
        Fault::SilentConnection => {
            let host = if plan.brokers_count == 1 || rng.one_in(4) { clients.clone() } else { host };
            let connections = host.outgoing_connections();
            if !connections.is_empty() {
                let (id, _) = *rng.choose(&connections);
                host.silence_connection(id);
                return Box::new(move || host.end_silence(id));
            }
        }
        Fault::DeadAddress => {
            host.set_dead_first_address(true);
            host.reset_connections();
            return Box::new(move || host.set_dead_first_address(false));
        }
        Fault::SlowLine => {
            let other = rng.choose(&others()).clone();
            host.limit_line(&other, Some(rng.range(20_000..300_000)));
            return Box::new(move || host.limit_line(&other, None));
        }
        Fault::SlowNetwork => {
            world.slow_network(rng.range(2..60) as u32);
            let world = world.clone();
            return Box::new(move || world.slow_network(1));
        }
        Fault::SlowDisk => {
            host.slow_disk(rng.range(10..200) as u32);
            return Box::new(move || host.slow_disk(1));
        }
        Fault::HungDisk => {
            host.hang_disk();
            return Box::new(move || host.resume_disk());
        }
        Fault::StalledLog => {
            let names = cluster.replicas_on(member.id);
            if !names.is_empty() {
                host.stall_log(rng.choose(&names).as_str());
            }
            return Box::new(move || host.end_stall());
        }
        Fault::FullDisk => {
            host.set_disk_capacity(host.disk_used_bytes() + rng.below(64 << 10));
            return Box::new(move || host.set_disk_capacity(u64::MAX));
        }
        Fault::LowDiskSpace => {
            let mut hosts = if rng.one_in(3) { others() } else { Vec::new() };
            hosts.push(host);
            for host in &hosts {
                host.set_disk_capacity(host.disk_used_bytes() + RESERVE_BYTES + rng.below(32 << 10));
            }
            return Box::new(move || hosts.iter().for_each(|host| host.set_disk_capacity(u64::MAX)));
        }
        Fault::DiskErrors(kind) => {
            host.fail_disk(kind, rng.range(1..4) as u32);
            return Box::new(move || host.fail_disk(kind, 0));
        }
        Fault::BitRot => host.flip_random_bits(1, |_, name| name.ends_with("index")),
        // These run without other faults; see `inject_faults`.
        Fault::PauseUntilFailover | Fault::CorruptRecords | Fault::LostSegment | Fault::EmptyDisk => {}
        Fault::ClockJump => host.jump_clock(rng.range(0..7_200_000) as i64 - 3_600_000),
    }
    Box::new(|| {})
}
