//! What goes wrong in a run: faults begin at random times, last for a while, and may overlap.
//!
//! Where the system decides what is durable, fewer brokers than `min.insync.replicas` may lose their power among any other
//! faults, until their partitions are in sync again. Without eligible leader replicas, or where one replica commits alone, one
//! node may, while all replicas are in sync and nothing else happens until they are again. So it is with disks that are replaced
//! or have damaged records, always.

use std::path::Path;
use std::time::Duration;

use model::{Instant, NodeId};

use crate::cluster::{Cluster, LOG_DIR, Member};
use crate::plan::{Flush, Plan};
use crate::rng::Rng;
use crate::invariants::Witness;
use crate::{DiskFault, Host, World};

/// What can go wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Kill,
    /// All nodes at once.
    KillAll,
    /// Killed, and not started again for a while.
    StayAway,
    PowerLoss,
    /// All nodes at once.
    PowerLossOfAll,
    /// Stopped as an operator does it.
    Stop,
    /// Nothing of the process runs for a while.
    Pause,
    /// The same while all else is well, until the others do without it.
    Silence,
    ResetConnections,
    /// Cut off from all others and from clients.
    Isolated,
    /// Cut off from all others; clients get through.
    IsolatedFromNodes,
    /// The same for the leader of the quorum, and then for whoever has just taken over instead.
    Seesaw,
    /// Clients get through to none of the others.
    CutFromClients,
    /// Two nodes do not hear each other, others hear both.
    PairCut,
    /// One node does not hear another, which hears it.
    OneWayCut,
    SlowNetwork,
    SlowDisk,
    HungDisk,
    FullDisk,
    DiskErrors(DiskFault),
    /// A bit of an index is another one.
    BitRot,
    /// A sector of the records of a partition is another one.
    DamagedRecords,
    /// Another disk takes the place of one that had partitions.
    EmptyDisk,
    ClockJump,
}

/// All of them, the important ones more often.
pub(crate) const FAULTS: [Fault; 31] = [
    Fault::Kill,
    Fault::Kill,
    Fault::KillAll,
    Fault::StayAway,
    Fault::StayAway,
    Fault::PowerLoss,
    Fault::PowerLoss,
    Fault::PowerLossOfAll,
    Fault::Stop,
    Fault::Pause,
    Fault::Pause,
    Fault::Silence,
    Fault::ResetConnections,
    Fault::Isolated,
    Fault::Isolated,
    Fault::IsolatedFromNodes,
    Fault::Seesaw,
    Fault::Seesaw,
    Fault::CutFromClients,
    Fault::PairCut,
    Fault::OneWayCut,
    Fault::SlowNetwork,
    Fault::SlowDisk,
    Fault::HungDisk,
    Fault::FullDisk,
    Fault::DiskErrors(DiskFault::Write),
    Fault::DiskErrors(DiskFault::Sync),
    Fault::BitRot,
    Fault::DamagedRecords,
    Fault::EmptyDisk,
    Fault::ClockJump,
];

/// How long the cluster is left alone before the next fault begins.
const QUIET: std::ops::Range<Duration> = Duration::from_millis(200)..Duration::from_secs(8);
/// One time in four no longer than this: the next fault meets what the last one has set off.
const QUIET_SHORT: std::ops::Range<Duration> = Duration::ZERO..Duration::from_millis(1500);

/// How long a fault lasts: as often between one and two seconds as between four and eight.
const LENGTH_MIN: Duration = Duration::from_millis(100);
const DOUBLINGS_MAX: u64 = 7;

/// How long all has to have been well before one node may lose its power, alone: what a leader has asked the controller for
/// before, and given up, may be granted as late.
const CALM: Duration = Duration::from_secs(3);
/// How often it is looked whether damaged records are still there.
const LOOK: Duration = Duration::from_millis(500);

/// How long one node may take to come back from a loss of power, alone.
const RECOVERY_LIMIT: Duration = Duration::from_secs(30);

impl Fault {
    /// Whether it also happens to a node that is alone.
    pub(crate) fn hits_one_node(self) -> bool {
        !matches!(
            self,
            Fault::KillAll
                | Fault::PowerLossOfAll
                | Fault::Silence
                | Fault::Seesaw
                | Fault::IsolatedFromNodes
                | Fault::PairCut
                | Fault::OneWayCut
                | Fault::CutFromClients
                | Fault::DamagedRecords
                | Fault::EmptyDisk
        )
    }
}

/// Who is struck again and again as a whole would do no work in between.
const REST_AFTER_ALL: Duration = Duration::from_secs(5);

/// What ends a fault, and when.
type End = (Instant, Box<dyn FnOnce() + Send>);

/// Makes faults. All is well when this ends, but for what the last ones broke for good. `read_damaged` sets a reader on a
/// node with damaged records.
pub(crate) async fn strike(
    world: &World,
    cluster: &Cluster,
    clients: &Host,
    plan: &Plan,
    duration: Duration,
    read_damaged: impl Fn(NodeId),
) {
    let end = world.now() + duration;
    let mut rng = Rng::new(world.random(Rng::next_u64));
    let mut ends: Vec<End> = Vec::new();
    let mut next = world.now();
    loop {
        ends.sort_by_key(|(at, _)| std::cmp::Reverse(*at));
        let wake = ends.last().map_or(next, |(at, _)| (*at).min(next));
        world.sleep(wake.saturating_since(world.now())).await;
        while let Some((_, undo)) = ends.pop_if(|(at, _)| *at <= world.now()) {
            undo();
        }
        if world.now() < next {
            continue;
        }
        if world.now() >= end {
            break;
        }
        let fault = *rng.choose(&plan.faults);
        let quiet = if rng.one_in(4) { QUIET_SHORT } else { QUIET };
        let mut quiet = rng.duration(quiet);
        let loses_records = match fault {
            Fault::PowerLoss if plan.may_lose || plan.flush == Flush::EveryRecord => false,
            Fault::PowerLoss => plan.losers_max() == 0 || rng.one_in(3),
            Fault::DamagedRecords | Fault::EmptyDisk => true,
            _ => false,
        };
        if loses_records && plan.brokers_count > 1 {
            ends.drain(..).for_each(|(_, undo)| undo());
            lose_one(world, cluster, plan, fault, &mut rng, &read_damaged).await;
        } else if fault == Fault::Silence {
            ends.drain(..).for_each(|(_, undo)| undo());
            silence_one(world, cluster, &mut rng).await;
        } else {
            if fault == Fault::Seesaw {
                ends.drain(..).for_each(|(_, undo)| undo());
                seesaw(world, cluster, &mut rng).await;
            }
            let length = LENGTH_MIN * (1 << rng.below(DOUBLINGS_MAX)) as u32;
            let length = rng.duration(length..length * 2);
            tracing::info!(at = ?world.now().since_origin(), ?fault, ?length, "strike");
            let undo = begin(world, cluster, clients, plan, fault, &mut rng);
            ends.push((world.now() + length, undo));
            if matches!(fault, Fault::KillAll | Fault::PowerLossOfAll) {
                quiet += REST_AFTER_ALL;
            }
        }
        next = world.now() + quiet;
    }
    ends.drain(..).for_each(|(_, undo)| undo());
}

/// Lets one node lose power while all is well, and perhaps some records or all partitions, and waits until all is well again.
async fn lose_one(
    world: &World,
    cluster: &Cluster,
    plan: &Plan,
    fault: Fault,
    rng: &mut Rng,
    read_damaged: impl Fn(NodeId),
) {
    if cluster.in_sync(RECOVERY_LIMIT).await.is_err() {
        return;
    }
    // A leader may have asked for a smaller ISR before all was well.
    world.sleep(CALM).await;
    if cluster.in_sync(RECOVERY_LIMIT).await.is_ok() {
        let member = rng.choose(cluster.members());
        // The worst moment, if it comes soon.
        let latest = world.now() + LOOK;
        while world.now() < latest && !cluster.witness().partitions.lock().has_just_rolled(member.id) {
            world.sleep(Duration::from_millis(1)).await;
        }
        tracing::info!(at = ?world.now().since_origin(), node = member.id.0, ?fault, "lose power, alone");
        member.host.lose_power();
        cluster.witness().partitions.lock().may_have_lost(member.id, fault == Fault::PowerLoss);
        if fault == Fault::EmptyDisk {
            let metadata = storage::metadata_partition_dir(Path::new(LOG_DIR));
            member.host.lose_dirs(Path::new(rng.choose(plan.log_dirs)), |name| !metadata.ends_with(name));
        }
        if fault == Fault::DamagedRecords {
            member.host.damage(are_records);
        }
        let began = world.now();
        while member.host.is_damaged(are_records) {
            let waited = world.now().saturating_since(began);
            assert!(waited < RECOVERY_LIMIT, "damaged for {RECOVERY_LIMIT:?}: records of {}", member.id);
            if rng.one_in(3) {
                read_damaged(member.id);
            }
            world.sleep(LOOK).await;
        }
        if let Err(missing) = cluster.in_sync(RECOVERY_LIMIT).await {
            panic!("not in sync {RECOVERY_LIMIT:?} after {} lost power: {missing}", member.id);
        }
    }
}

/// Pauses one node while all is well. The others have to get on without it: a fault need not end.
async fn silence_one(world: &World, cluster: &Cluster, rng: &mut Rng) {
    if cluster.in_sync(RECOVERY_LIMIT).await.is_err() {
        return;
    }
    let (member, began) = (&cluster.members()[victim(cluster, rng)], world.now());
    tracing::info!(at = ?began.since_origin(), node = member.id.0, "fall silent, alone");
    member.host.pause();
    let Witness { voters, partitions } = cluster.witness();
    let is_replaced = || voters.lock().do_without(member.id) && partitions.lock().is_fenced(member.id);
    while !is_replaced() && voters.lock().can_spare_one() {
        assert!(world.now() < began + RECOVERY_LIMIT, "waited for: {}, which is silent", member.id);
        world.sleep(LOOK).await;
    }
    member.host.resume();
}

/// Leaves two nodes with records that only they have, of two epochs, and the second one cut off.
async fn seesaw(world: &World, cluster: &Cluster, rng: &mut Rng) {
    let Witness { voters, partitions } = cluster.witness();
    let isolate_leader = || {
        let leader = voters.lock().leader()?;
        let (own, others): (Vec<_>, Vec<_>) =
            cluster.members().iter().partition(|member| member.id == leader);
        world.heal();
        others.iter().for_each(|other| world.partition(&own[0].host, &other.host));
        Some(leader)
    };
    let Some(first) = isolate_leader() else { return };
    let (with_partitions, deadline) = (rng.one_in(2), world.now() + QUIET.end);
    let is_replaced =
        || voters.lock().leader() != Some(first) && (!with_partitions || partitions.lock().is_fenced(first));
    while !is_replaced() && voters.lock().can_spare_one() && world.now() < deadline {
        world.sleep(LENGTH_MIN).await;
    }
    if with_partitions {
        world.sleep(rng.duration(QUIET_SHORT)).await;
    }
    isolate_leader();
}

/// The index of a member; of the quorum's leader more often.
fn victim(cluster: &Cluster, rng: &mut Rng) -> usize {
    let leader = cluster.witness().voters.lock().leader().filter(|_| rng.one_in(4));
    let index = cluster.members().iter().position(|member| Some(member.id) == leader);
    index.unwrap_or_else(|| rng.below(cluster.members().len() as u64) as usize)
}

/// Whether a file has records of a partition that is there; the metadata log is none.
fn are_records(dir: &str, file: &str) -> bool {
    let is_partition = !storage::metadata_partition_dir(Path::new("")).ends_with(dir);
    is_partition && !dir.ends_with("-delete") && !dir.ends_with("-stray") && file.ends_with(".log")
}

/// Begins a fault; what ends it.
fn begin(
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
    // Where it may not lose its power, it is killed.
    let cut_power = |member: &Member| {
        let may = plan.flush == Flush::EveryRecord
            || cluster.witness().partitions.lock().lets_lose(member.id, plan.losers_max());
        if may { member.host.lose_power() } else { member.host.kill() }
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
        Fault::StayAway => {
            cluster.keep_away(index, true);
            match rng.one_in(2) {
                true => cut_power(member),
                false => host.kill(),
            }
            let cluster = cluster.clone();
            return Box::new(move || cluster.keep_away(index, false));
        }
        Fault::Stop => member.ask_to_stop(),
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
        Fault::Seesaw => return heal,
        Fault::CutFromClients => {
            others().iter().for_each(|other| world.partition(other, clients));
            return heal;
        }
        Fault::PairCut | Fault::OneWayCut => {
            let others = others();
            let other = rng.choose(&others);
            match fault {
                Fault::PairCut => world.partition(&host, other),
                _ => world.partition_one_way(&host, other),
            }
            return heal;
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
        Fault::FullDisk => {
            host.set_disk_capacity(host.disk_used_bytes() + rng.below(64 << 10));
            return Box::new(move || host.set_disk_capacity(u64::MAX));
        }
        Fault::DiskErrors(kind) => {
            host.fail_disk(kind, rng.range(1..4) as u32);
            return Box::new(move || host.fail_disk(kind, 0));
        }
        Fault::BitRot => host.rot(|_, name| name.ends_with("index")),
        // Only without others; see `strike`.
        Fault::Silence | Fault::DamagedRecords | Fault::EmptyDisk => {}
        Fault::ClockJump => host.jump_clock(rng.range(0..7_200_000) as i64 - 3_600_000),
    }
    Box::new(|| {})
}
