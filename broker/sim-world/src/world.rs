//! The simulated world: virtual time, tasks, and the hosts that run them.
//!
//! One thread polls one task at a time, and the seed chooses which ready task is next. A poll costs a few microseconds of
//! virtual time, so that a busy loop cannot stop the clock. When no task is ready, the clock jumps to the next timer. A
//! panic in a task fails the run and prints the seed.
//!
//! A host has a disk and an address, and runs processes; a process owns tasks, sockets and locks. Killing a process drops
//! its tasks and closes its sockets, but loses no written data. A power loss kills all processes of the host without
//! notifying their peers, and may lose any data that was not durable.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use foldhash::HashMap;
use model::{Instant, TimestampMs};
use parking_lot::Mutex;

use crate::disk::DiskState;
use crate::net::{NetState, Timing};
use crate::rng::Rng;
use crate::sim_env::SimEnv;
use crate::timers::{Sleep, Timers};
use crate::trace::{Trace, TraceHash};

/// The wall clock of every host at time zero: 2026-01-01 UTC.
const EPOCH_MS: i64 = 1_767_225_600_000;

/// What a poll costs, in nanoseconds of virtual time.
const POLL_NANOS: std::ops::Range<u64> = 500..5_000;

/// How much time may pass in a world before it counts as stuck.
const TIME_LIMIT: Duration = Duration::from_secs(3600);

/// The task id of the future that [`World::block_on`] runs.
const MAIN: TaskId = 0;

pub(crate) type TaskId = u64;
pub(crate) type HostId = usize;
pub(crate) type ProcessId = u64;
type TaskFuture = Pin<Box<dyn Future<Output = ()> + Send>>;
/// Receives the state that a process [exposes](env::Env::expose).
type Observer = Arc<dyn Fn(ProcessId, &dyn Any) + Send + Sync>;

/// A simulated world. Clones share it.
#[derive(Clone)]
pub struct World {
    shared: Arc<Shared>,
}

pub(crate) struct Shared {
    seed: u64,
    woken: Arc<Woken>,
    /// Whether a log is stalled on any host. Every lock of a partition checks this.
    pub(crate) has_stalls: AtomicBool,
    state: Mutex<State>,
}

/// All mutable state. Futures are polled and dropped outside its lock.
pub(crate) struct State {
    pub(crate) now: Instant,
    pub(crate) rng: Rng,
    pub(crate) trace: Trace,
    pub(crate) net: NetState,
    pub(crate) hosts: Vec<HostState>,
    pub(crate) processes: BTreeMap<ProcessId, ProcessState>,
    processes_next: ProcessId,
    /// Whether [`Env::buggify`](env::Env::buggify) can return true.
    pub(crate) buggifies: bool,
    /// Never iterated, so its order does not matter.
    tasks: HashMap<TaskId, Task>,
    tasks_next: TaskId,
    /// The task that is being polled.
    pub(crate) running: TaskId,
    /// The tasks that have blocked on the lock of a stalled log, with its host.
    pub(crate) blocked: BTreeMap<TaskId, HostId>,
    pub(crate) timers: Timers,
    /// The last instant at which a sleep completed, and how many completed then.
    pub(crate) ended_sleeps: (Instant, u32),
    time_limit: Instant,
}

pub(crate) struct HostState {
    pub(crate) name: String,
    pub(crate) disk: DiskState,
    /// False from a power loss until the next process starts.
    pub(crate) powered: bool,
    /// How far the wall clock is ahead.
    pub(crate) clock_ahead_ms: i64,
    /// How many nanoseconds its clocks advance per million nanoseconds of virtual time.
    clock_rate: u64,
    pub(crate) observer: Option<Observer>,
}

/// The rate of a clock without drift.
const CLOCK_RATE: u64 = 1_000_000;

pub(crate) struct ProcessState {
    pub(crate) host: HostId,
    tasks: BTreeSet<TaskId>,
    /// The latency of inline disk calls that has not been waited out yet.
    pub(crate) pending_latency: Duration,
    /// While the process is paused or stuck in an inline disk call, its tasks that are ready.
    held: Option<BTreeSet<TaskId>>,
    exit_wakers: Vec<Waker>,
}

struct Task {
    process: ProcessId,
    /// Absent while it is polled.
    future: Option<TaskFuture>,
    waker: Waker,
    handle: Arc<TaskWaker>,
}

/// Woken tasks that the scheduler has not collected yet.
#[derive(Default)]
struct Woken {
    tasks: Mutex<Vec<TaskId>>,
}

struct TaskWaker {
    task: TaskId,
    queued: AtomicBool,
    woken: Arc<Woken>,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if !self.queued.swap(true, Ordering::Relaxed) {
            self.woken.tasks.lock().push(self.task);
        }
    }
}

impl World {
    /// The world of `seed`: no hosts yet, time zero.
    pub fn new(seed: u64) -> Self {
        let start = Instant::default();
        let state = State {
            now: start,
            rng: Rng::new(seed),
            trace: Trace::new(),
            net: NetState::default(),
            hosts: Vec::new(),
            processes: BTreeMap::new(),
            processes_next: 1,
            buggifies: false,
            tasks: HashMap::default(),
            tasks_next: MAIN + 1,
            running: MAIN,
            blocked: BTreeMap::new(),
            timers: Timers::default(),
            ended_sleeps: (start, 0),
            time_limit: start + TIME_LIMIT,
        };

        let woken = Arc::default();
        Self {
            shared: Arc::new(Shared {
                seed,
                woken,
                has_stalls: AtomicBool::new(false),
                state: Mutex::new(state),
            }),
        }
    }

    /// The seed.
    pub fn seed(&self) -> u64 {
        self.shared.seed
    }

    /// The host called `name`, which is also its DNS name. It is created if it does not exist.
    pub fn host(&self, name: &str) -> Host {
        let mut state = self.shared.lock();
        let id = state.hosts.iter().position(|host| host.name == name).unwrap_or_else(|| {
            let name = name.to_owned();
            let disk = DiskState::new();
            state.hosts.push(HostState {
                name,
                disk,
                powered: true,
                clock_ahead_ms: 0,
                clock_rate: CLOCK_RATE,
                observer: None,
            });
            state.hosts.len() - 1
        });
        drop(state);
        Host { shared: Arc::clone(&self.shared), id }
    }

    /// Runs the world until `main` completes. `main` runs on no host, so faults do not affect it.
    ///
    /// # Panics
    /// If a task panics, on a deadlock, and when the time limit passes.
    pub fn block_on<T>(&self, main: impl Future<Output = T>) -> T {
        let _printer = SeedPrinter { world: self };
        let mut main = std::pin::pin!(main);
        let handle = Arc::new(TaskWaker {
            task: MAIN,
            queued: AtomicBool::new(false),
            woken: Arc::clone(&self.shared.woken),
        });

        let main_waker = Waker::from(Arc::clone(&handle));
        main_waker.wake_by_ref();
        let mut ready = Vec::new();
        let output = loop {
            let Some(task) = self.shared.next_ready(&mut ready) else {
                panic!("deadlock: no task is ready and no timer is set");
            };
            if task == MAIN {
                handle.queued.store(false, Ordering::Relaxed);
                if let Poll::Ready(output) = main.as_mut().poll(&mut Context::from_waker(&main_waker)) {
                    break output;
                }
            } else {
                self.shared.poll_task(task);
            }
        };

        // Tasks that were ready stay ready for the next call.
        self.shared.woken.tasks.lock().extend(ready.into_iter().filter(|task| *task != MAIN));
        output
    }

    /// Terminates every process. Until then the world is never freed, because its processes hold references to it.
    pub fn end(&self) {
        let processes: Vec<_> = self.shared.lock().processes.keys().copied().collect();
        processes.into_iter().for_each(|process| self.shared.end_process(process, "end"));
    }

    /// Sleeps in virtual time; for code that runs on no host.
    pub fn sleep(&self, duration: Duration) -> impl Future<Output = ()> + Send + use<> {
        let deadline = self.now() + duration;
        Sleep::new(Arc::clone(&self.shared), deadline)
    }

    /// The current virtual time.
    pub fn now(&self) -> Instant {
        self.shared.lock().now
    }

    /// Enables the rare events of [`Env::buggify`](env::Env::buggify).
    pub fn buggify(&self) {
        self.shared.lock().buggifies = true;
    }

    /// How much more time may pass before the world counts as stuck and [`World::block_on`] panics.
    pub fn limit_time(&self, limit: Duration) {
        let mut state = self.shared.lock();
        state.time_limit = state.now + limit;
    }

    /// Draws from the world's random number generator; for faults and workloads.
    pub fn random<T>(&self, draw: impl FnOnce(&mut Rng) -> T) -> T {
        draw(&mut self.shared.lock().rng)
    }

    /// The hash of everything that has happened.
    pub fn trace_hash(&self) -> TraceHash {
        self.shared.lock().trace.hash()
    }

    /// Records an application-level event, so that it is part of the trace hash.
    pub fn note(&self, kind: &'static str, values: &[u64]) {
        let mut state = self.shared.lock();
        let now = state.now;
        state.trace.event(now, kind, values);
    }

    /// How many events there were.
    pub fn events_count(&self) -> u64 {
        self.shared.lock().trace.events_count()
    }

    /// How many faults of each kind were injected.
    pub fn faults(&self) -> BTreeMap<&'static str, u64> {
        self.shared.lock().trace.faults().clone()
    }

    /// Keeps every event from now on as a line of text, to compare two runs that should be the same.
    pub fn keep_trace_lines(&self) {
        self.shared.lock().trace.keep_lines();
    }

    /// The lines since [`World::keep_trace_lines`] or the last call.
    pub fn take_trace_lines(&self) -> Vec<String> {
        self.shared.lock().trace.take_lines()
    }

    /// Blocks traffic between two hosts in both directions until [`World::heal`]. Connections stay open.
    pub fn partition(&self, a: &Host, b: &Host) {
        let mut state = self.shared.lock();
        state.fault("partition", &[a.id as u64, b.id as u64]);
        state.net.block(a.id, b.id);
        state.net.block(b.id, a.id);
    }

    /// Blocks traffic from one host to the other until [`World::heal`].
    pub fn partition_one_way(&self, from: &Host, to: &Host) {
        let mut state = self.shared.lock();
        state.fault("partition-one-way", &[from.id as u64, to.id as u64]);
        state.net.block(from.id, to.id);
    }

    /// Ends all partitions; the data in flight is delivered.
    pub fn heal(&self) {
        let mut state = self.shared.lock();
        state.event("heal", &[]);
        state.heal_net();
    }

    /// Sets the minimum and maximum network latency.
    pub fn set_latency(&self, least: Duration, most: Duration) {
        self.shared.lock().net.timing = Timing { least, most, factor: 1 };
    }

    /// Multiplies the network latency by `factor`; 1 is healthy.
    pub fn slow_network(&self, factor: u32) {
        let mut state = self.shared.lock();
        if factor > 1 {
            state.fault("slow-network", &[u64::from(factor)]);
        }
        state.net.timing.factor = factor.max(1);
    }
}

/// Prints the seed of a run that panics.
struct SeedPrinter<'a> {
    world: &'a World,
}

impl Drop for SeedPrinter<'_> {
    #[allow(clippy::print_stderr)] // the test runner shows it beside the panic's own message
    fn drop(&mut self) {
        if std::thread::panicking() {
            let now = self.world.now().since_origin();
            eprintln!("simulation failed: seed {} at {now:?}", self.world.seed());
        }
    }
}

/// One simulated machine. Clones refer to the same one.
#[derive(Clone)]
pub struct Host {
    pub(crate) shared: Arc<Shared>,
    pub(crate) id: HostId,
}

impl Host {
    /// Its name.
    pub fn name(&self) -> String {
        self.shared.lock().hosts[self.id].name.clone()
    }

    /// Calls `observer` with the process id and every state that the host's processes [expose](env::Env::expose).
    pub fn watch(&self, observer: impl Fn(u64, &dyn Any) + Send + Sync + 'static) {
        self.shared.lock().hosts[self.id].observer = Some(Arc::new(observer));
    }

    /// Starts a process whose first task is `main`. The process exits when `main` completes.
    pub fn start<F>(&self, main: impl FnOnce(SimEnv) -> F) -> Process
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let process = self.new_process();
        let main = main(SimEnv::new(Arc::clone(&self.shared), self.id, process.id));
        let shared = Arc::clone(&self.shared);
        let id = process.id;
        self.shared.spawn(process.id, async move {
            main.await;
            shared.end_process(id, "exit");
        });
        process
    }

    /// Starts a process without a main task, and returns its environment for use from outside. It runs until
    /// [`Host::kill`] or [`Host::lose_power`].
    pub fn boot(&self) -> SimEnv {
        let process = self.new_process();
        SimEnv::new(Arc::clone(&self.shared), self.id, process.id)
    }

    fn new_process(&self) -> Process {
        let mut state = self.shared.lock();
        let id = state.processes_next;
        state.processes_next += 1;
        state.event("start", &[self.id as u64, id]);
        if !state.hosts[self.id].powered {
            state.hosts[self.id].powered = true;
            state.reset_forgotten_connections(self.id);
        }

        let tasks = BTreeSet::new();
        let process = ProcessState {
            host: self.id,
            tasks,
            pending_latency: Duration::ZERO,
            held: None,
            exit_wakers: vec![],
        };
        state.processes.insert(id, process);
        drop(state);
        Process { shared: Arc::clone(&self.shared), id }
    }

    /// Kills every process of the host at once, as `kill -9` does.
    pub fn kill(&self) {
        self.shared.lock().fault("kill", &[self.id as u64]);
        for process in self.processes() {
            self.shared.end_process(process, "killed");
        }
    }

    /// Cuts the power: every process stops without notifying its peers, and any data that was not durable may be lost.
    /// Starting a process boots the host again.
    pub fn lose_power(&self) {
        let mut state = self.shared.lock();
        state.fault("power-loss", &[self.id as u64]);
        state.hosts[self.id].powered = false;
        state.forget_connections(self.id);
        drop(state);
        for process in self.processes() {
            self.shared.end_process(process, "lost");
        }

        let mut state = self.shared.lock();
        let state = &mut *state;
        let lost = state.hosts[self.id].disk.lose_power(&mut state.rng);
        state.event("disk-lost", &[lost.bytes, lost.names]);
    }

    /// Permanently removes the subdirectories of `path` that `is_lost` selects, as when a failed disk is replaced. Only
    /// for a host that has just lost power.
    pub fn lose_dirs(&self, path: &Path, is_lost: impl Fn(&str) -> bool) {
        let mut state = self.shared.lock();
        state.fault("lost-directories", &[self.id as u64]);
        state.hosts[self.id].disk.lose_dirs(path, is_lost);
    }

    /// Overwrites a sector of a random file that `is_chosen` selects by directory name and file name. Only for a host
    /// without processes, because a process may rely on the page cache holding what it wrote.
    pub fn corruption(&self, is_chosen: impl Fn(&str, &str) -> bool) {
        let mut state = self.shared.lock();
        let state = &mut *state;
        if state.hosts[self.id].disk.corruption(is_chosen, &mut state.rng) {
            state.fault("damaged-sector", &[self.id as u64]);
        }
    }

    /// Whether the last corruption by [`Host::corruption`] is still present.
    pub fn is_corrupt(&self, is_chosen: impl Fn(&str, &str) -> bool) -> bool {
        self.shared.lock().hosts[self.id].disk.is_corrupt(is_chosen)
    }

    /// Flips `count` bits, each in a random file that `is_chosen` selects by directory name and file name.
    pub fn flip_random_bits(&self, count: usize, is_chosen: impl Fn(&str, &str) -> bool) {
        let mut state = self.shared.lock();
        let state = &mut *state;
        if (0..count).all(|_| state.hosts[self.id].disk.flip_random_bit(&is_chosen, &mut state.rng)) {
            state.fault("bit-rot", &[self.id as u64]);
        }
    }

    fn processes(&self) -> Vec<ProcessId> {
        let state = self.shared.lock();
        state.processes.iter().filter(|(_, process)| process.host == self.id).map(|(id, _)| *id).collect()
    }

    /// Resets every connection of the host.
    pub fn reset_connections(&self) {
        let mut state = self.shared.lock();
        state.fault("connections-reset", &[self.id as u64]);
        state.reset_connections(self.id);
    }

    /// Makes the host's clocks run faster or slower. Only for a host without processes, because the time that has already
    /// elapsed is rescaled too.
    pub fn drift_clocks(&self, parts_per_million: i32) {
        let mut state = self.shared.lock();
        state.fault("clock-drift", &[self.id as u64, parts_per_million as u64]);
        state.hosts[self.id].clock_rate = CLOCK_RATE.saturating_add_signed(i64::from(parts_per_million));
    }

    /// Moves the host's wall clock.
    pub fn jump_clock(&self, milliseconds: i64) {
        let mut state = self.shared.lock();
        state.fault("clock-jump", &[self.id as u64, milliseconds as u64]);
        state.hosts[self.id].clock_ahead_ms += milliseconds;
    }

    /// Limits the disk's capacity; [`u64::MAX`] is no limit. Existing data stays.
    pub fn set_disk_capacity(&self, capacity_bytes: u64) {
        let mut state = self.shared.lock();
        if capacity_bytes == u64::MAX {
            state.event("disk-unlimited", &[self.id as u64]);
        } else {
            state.fault("disk-limited", &[self.id as u64, capacity_bytes]);
        }
        state.hosts[self.id].disk.set_capacity(capacity_bytes);
    }

    /// Makes the file system allocate space behind growing files until they are truncated, as XFS does.
    pub fn preallocate_speculatively(&self) {
        self.shared.lock().hosts[self.id].disk.preallocate_speculatively();
    }

    /// How much of the disk is in use.
    pub fn disk_used_bytes(&self) -> u64 {
        self.shared.lock().hosts[self.id].disk.used_bytes()
    }

    /// Multiplies the latency of every disk call by `factor`; 1 is healthy.
    pub fn slow_disk(&self, factor: u32) {
        let mut state = self.shared.lock();
        if factor > 1 {
            state.fault("slow-disk", &[self.id as u64, u64::from(factor)]);
        }
        state.hosts[self.id].disk.slow(factor);
    }

    /// Hangs the disk until [`Host::resume_disk`]: blocking calls do not complete, and an inline call stalls the whole
    /// process.
    pub fn hang_disk(&self) {
        let mut state = self.shared.lock();
        state.fault("hung-disk", &[self.id as u64]);
        state.hosts[self.id].disk.hang();
    }

    /// Ends [`Host::hang_disk`].
    pub fn resume_disk(&self) {
        let mut state = self.shared.lock();
        state.event("resume-disk", &[self.id as u64]);
        for waker in state.hosts[self.id].disk.resume() {
            waker.wake();
        }
        drop(state);
        self.release();
    }

    /// Stalls the log with this directory name until [`Host::end_stall`]: its lock counts as held by a write that does
    /// not return, and its fsyncs and uncached reads hang. It replaces the host's earlier stall.
    pub fn stall_log(&self, name: &str) {
        self.end_stall();
        let mut state = self.shared.lock();
        state.fault("stalled-log", &[self.id as u64]);
        state.hosts[self.id].disk.stalled_log = Some(name.into());
        self.shared.has_stalls.store(true, Ordering::Relaxed);
    }

    /// Ends [`Host::stall_log`].
    pub fn end_stall(&self) {
        let mut state = self.shared.lock();
        state.hosts[self.id].disk.end_stall().into_iter().for_each(Waker::wake);
        let has_stalls = state.hosts.iter().any(|host| host.disk.stalled_log.is_some());
        self.shared.has_stalls.store(has_stalls, Ordering::Relaxed);
        let released = state.blocked.extract_if(.., |_, host| *host == self.id);
        self.shared.woken.tasks.lock().extend(released.map(|(task, _)| task));
    }

    /// Suspends the running processes until [`Host::resume`], like SIGSTOP or CPU starvation. Their sockets stay open.
    pub fn pause(&self) {
        let mut state = self.shared.lock();
        state.fault("pause", &[self.id as u64]);
        for process in state.processes.values_mut().filter(|process| process.host == self.id) {
            process.held.get_or_insert_default();
        }
    }

    /// Ends [`Host::pause`].
    pub fn resume(&self) {
        self.shared.lock().event("resume", &[self.id as u64]);
        self.release();
    }

    fn release(&self) {
        let mut state = self.shared.lock();
        let mut released = BTreeSet::new();
        for process in state.processes.values_mut().filter(|process| process.host == self.id) {
            released.extend(process.held.take().unwrap_or_default());
        }
        self.shared.woken.tasks.lock().extend(released);
    }

    /// Makes the next `count` calls of a kind fail with an I/O error.
    pub fn fail_disk(&self, fault: crate::DiskFault, count: u32) {
        self.shared.lock().hosts[self.id].disk.fail(fault, count);
    }

    /// Makes the next `count` opens fail with `EMFILE`, for directories whose names start with `dir_prefix` and for the
    /// files in them.
    pub fn refuse_opens(&self, dir_prefix: &'static str, count: u32) {
        self.shared.lock().hosts[self.id].disk.refuse_opens(dir_prefix, count);
    }

    /// How many of the failures set by [`Host::refuse_opens`] are still pending.
    pub fn refused_opens_left(&self) -> u32 {
        self.shared.lock().hosts[self.id].disk.refused_opens_left()
    }

    /// Makes all further syncs report success without doing anything.
    pub fn ignore_syncs(&self) {
        self.shared.lock().hosts[self.id].disk.ignore_syncs();
    }

    /// Silently drops some writes to the logs whose directory names start with `dir_prefix`.
    pub fn lose_writes(&self, dir_prefix: &'static str) {
        self.shared.lock().hosts[self.id].disk.lose_writes(dir_prefix);
    }
}

/// A process of a host.
#[derive(Clone)]
pub struct Process {
    shared: Arc<Shared>,
    id: ProcessId,
}

impl Process {
    /// Whether the process is running.
    pub fn is_running(&self) -> bool {
        self.shared.lock().processes.contains_key(&self.id)
    }

    /// Completes when the process has exited.
    pub async fn ended(&self) {
        std::future::poll_fn(|context| match self.shared.lock().processes.get_mut(&self.id) {
            None => Poll::Ready(()),
            Some(process) => {
                process.exit_wakers.push(context.waker().clone());
                Poll::Pending
            }
        })
        .await;
    }
}

impl Shared {
    pub(crate) fn lock(&self) -> parking_lot::MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Adds a task to a process. Does nothing if the process has exited.
    pub(crate) fn spawn(&self, process: ProcessId, task: impl Future<Output = ()> + Send + 'static) {
        let mut state = self.lock();
        let id = state.tasks_next;
        let Some(owner) = state.processes.get_mut(&process) else {
            drop(state);
            return;
        };

        owner.tasks.insert(id);
        state.tasks_next += 1;
        let handle =
            Arc::new(TaskWaker { task: id, queued: AtomicBool::new(false), woken: Arc::clone(&self.woken) });
        let waker = Waker::from(Arc::clone(&handle));
        waker.wake_by_ref();
        state.tasks.insert(id, Task { process, future: Some(Box::pin(task)), waker, handle });
    }

    /// The next task to poll, advancing the clock if none is ready. `None` on a deadlock.
    fn next_ready(&self, ready: &mut Vec<TaskId>) -> Option<TaskId> {
        let mut state = self.lock();
        loop {
            let poll_nanos = state.rng.range(POLL_NANOS);
            state.now = state.now + Duration::from_nanos(poll_nanos);
            let now = state.now;
            state.timers.fire(now);
            ready.append(&mut self.woken.tasks.lock());

            if ready.is_empty() {
                let deadline = state.timers.next_deadline()?;
                state.now = state.now.max(deadline);
                assert!(state.now <= state.time_limit, "the time limit has passed: no progress");
                continue;
            }

            assert!(state.now <= state.time_limit, "the time limit has passed: no progress");

            // The wake-up order must not influence the seed's choice.
            ready.sort_unstable();
            ready.dedup();

            let task = ready.remove(state.rng.below(ready.len() as u64) as usize);
            if !state.blocked.contains_key(&task) && !state.hold_back(task) {
                state.running = task;
                state.event("poll", &[task]);
                return Some(task);
            }
        }
    }

    /// Polls a task outside the lock, if it still exists.
    fn poll_task(&self, id: TaskId) {
        let mut state = self.lock();
        let Some(task) = state.tasks.get_mut(&id) else { return };
        let mut future = task.future.take().expect("a task is not polled re-entrantly");
        let waker = task.waker.clone();
        task.handle.queued.store(false, Ordering::Relaxed);
        let _at = tracing::enabled!(tracing::Level::ERROR).then(|| {
            let host =
                state.processes.get(&state.tasks[&id].process).map(|process| &state.hosts[process.host]);
            let now = state.now.since_origin();
            tracing::error_span!("at", host = host.map_or("", |host| &host.name), ?now).entered()
        });
        drop(state);

        let ended = future.as_mut().poll(&mut Context::from_waker(&waker)).is_ready();
        let mut state = self.lock();
        if ended {
            if let Some(task) = state.tasks.remove(&id)
                && let Some(process) = state.processes.get_mut(&task.process)
            {
                process.tasks.remove(&id);
            }
        } else if let Some(task) = state.tasks.get_mut(&id) {
            task.future = Some(future);
            return;
        }

        drop(state);
        // The task completed or its process was killed. Drop it outside the lock, which its destructors take.
        drop(future);
    }

    /// Removes a process and releases everything it held. Does nothing if it has already exited.
    fn end_process(&self, id: ProcessId, how: &'static str) {
        let mut state = self.lock();
        let Some(process) = state.processes.remove(&id) else { return };
        state.event(how, &[process.host as u64, id]);
        state.close_sockets(id);
        state.hosts[process.host].disk.release_locks(id);
        let tasks: Vec<_> = process.tasks.iter().filter_map(|task| state.tasks.remove(task)).collect();
        drop(state);
        drop(tasks);
        for waker in process.exit_wakers {
            waker.wake();
        }
    }
}

impl State {
    /// The monotonic time on a host's clock.
    pub(crate) fn now_at(&self, host: HostId) -> Instant {
        rescaled(self.now, self.hosts[host].clock_rate, CLOCK_RATE)
    }

    /// The virtual time at which a host's clock shows `time`.
    pub(crate) fn when_at(&self, host: HostId, time: Instant) -> Instant {
        rescaled(time, CLOCK_RATE, self.hosts[host].clock_rate)
    }

    /// The wall clock of a host.
    pub(crate) fn wall_clock(&self, host: HostId) -> TimestampMs {
        let passed = self.now_at(host).since_origin().as_millis() as i64;
        TimestampMs(EPOCH_MS + passed + self.hosts[host].clock_ahead_ms)
    }

    pub(crate) fn event(&mut self, kind: &'static str, values: &[u64]) {
        self.trace.event(self.now, kind, values);
    }

    pub(crate) fn fault(&mut self, kind: &'static str, values: &[u64]) {
        self.trace.fault(self.now, kind, values);
    }

    /// Whether the task's process is paused or stuck on the disk. If so, the task is held until the process resumes.
    fn hold_back(&mut self, task: TaskId) -> bool {
        let Some(process) = self.tasks.get(&task).map(|task| task.process) else { return false };
        match self.processes.get_mut(&process).and_then(|process| process.held.as_mut()) {
            Some(held) => {
                held.insert(task);
                true
            }
            None => false,
        }
    }

    /// Charges an inline disk call to the process. A hung disk stalls the process.
    pub(crate) fn charge(&mut self, process: ProcessId, cost: Duration, hung: bool) {
        if let Some(process) = self.processes.get_mut(&process) {
            process.pending_latency += cost;
            if hung {
                process.held.get_or_insert_default();
            }
        }
    }
}

/// Converts a time to a clock with another rate. It rounds up, so that a task never wakes before its deadline.
fn rescaled(time: Instant, rate: u64, by: u64) -> Instant {
    if rate == by {
        return time;
    }
    let nanos = (time.since_origin().as_nanos() * u128::from(rate)).div_ceil(u128::from(by));
    Instant::from_origin(Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX)))
}
