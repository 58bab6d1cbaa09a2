//! Runs a fetcher's disk work, so that a stalled partition or log directory does not hold up the others.
//!
//! Each log directory has a *lane*: a queue of jobs, which one worker task usually runs while the fetcher waits. A job
//! that takes too long is *left behind*: it goes on, but another worker takes over the queue. Once several are, the
//! directory counts as stalled, and the fetcher neither waits for it nor fetches its partitions.
//!
//! Flushes bypass the queues and overlap, while the fetcher goes on with its other partitions. Only its next request can
//! report a finished flush to the leader, so its requests wait only briefly meanwhile.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::FutureExt;
use futures::future::BoxFuture;
use model::Instant;
use parking_lot::Mutex;
use tokio::sync::futures::Notified;
use tokio::sync::{Notify, watch};

use crate::context::NodeContext;
use crate::logs::{PartitionKey, STALLED_CALL_COUNT_MAX};

/// How long the fetcher waits for one job.
const JOB_WAIT_MAX: Duration = Duration::from_millis(20);
/// How long the fetcher waits for flushes. On a fast disk, that saves it a request.
const FLUSH_WAIT_MAX: Duration = Duration::from_millis(1);

/// Work on some partitions of one log directory.
pub(super) struct Job {
    pub(super) kind: JobKind,
    /// The partitions that must not be fetched until the job has ended.
    pub(super) keys: Vec<PartitionKey>,
    /// The work, which returns the partitions that have failed.
    pub(super) work: BoxFuture<'static, Vec<PartitionKey>>,
}

/// How a job has ended for one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum JobOutcome {
    Succeeded,
    Failed,
}

/// How a job is run.
pub(super) enum JobKind {
    /// In the order of the queue of this log directory.
    Write { dir: usize },
    /// At once, in a task of its own.
    Flush,
}

/// The jobs of one fetcher.
pub(super) struct Lanes<E: Env> {
    node: Arc<NodeContext<E>>,
    shared: Arc<Shared>,
    /// The timer for slow jobs. It is kept between rounds, because setting one costs more than the usual job.
    timer: BoxFuture<'static, ()>,
}

struct Shared {
    state: Mutex<State>,
    /// Notified when a worker has run out of jobs, and after each flush.
    drained: Notify,
    /// See [`Generation`](super::Generation).
    _generation: watch::Receiver<()>,
}

struct State {
    lanes: Vec<Lane>,
    /// The partitions whose jobs have ended.
    ended: Vec<(PartitionKey, JobOutcome)>,
    last_worker_id: u64,
    /// How many flushes are running.
    flush_count: usize,
    last_flush_start: Instant,
}

#[derive(Default)]
struct Lane {
    queue: VecDeque<Job>,
    workers: Vec<Worker>,
    /// Whether the fetcher has stopped waiting, until one of the workers runs out of jobs.
    is_stalled: bool,
}

/// A task that runs the jobs of a lane.
struct Worker {
    id: u64,
    /// When the worker's job began; `None` once that job is left behind.
    awaited_since: Option<Instant>,
}

impl State {
    fn record_end(&mut self, keys: &[PartitionKey], failed: &[PartitionKey]) {
        for key in keys {
            let outcome = if failed.contains(key) { JobOutcome::Failed } else { JobOutcome::Succeeded };
            self.ended.push((*key, outcome));
        }
    }
}

impl Lane {
    /// When the oldest job that the fetcher waits for began.
    fn awaited_since(&self) -> Option<Instant> {
        if self.is_stalled {
            return None;
        }
        self.workers.iter().filter_map(|worker| worker.awaited_since).min()
    }

    fn leave_slow_jobs_behind(&mut self, now: Instant) {
        for worker in &mut self.workers {
            if worker.awaited_since.is_some_and(|since| since + JOB_WAIT_MAX <= now) {
                worker.awaited_since = None;
            }
        }
    }

    /// Gives a worker its next job. If there is none, the worker is removed, and the lane is no longer stalled.
    fn next_job(&mut self, worker_id: u64, env: &impl Env) -> Option<Job> {
        self.workers.retain(|worker| worker.id != worker_id);
        let Some(job) = self.queue.pop_front() else {
            self.is_stalled = false;
            return None;
        };

        self.workers.push(Worker { id: worker_id, awaited_since: Some(env.now()) });
        assert!(self.workers.len() <= STALLED_CALL_COUNT_MAX, "a stalled directory gets no further worker");
        Some(job)
    }
}

impl<E: Env> Lanes<E> {
    pub(super) fn new(node: &Arc<NodeContext<E>>, dir_count: usize, generation: watch::Receiver<()>) -> Self {
        let state = State {
            lanes: (0..dir_count).map(|_| Lane::default()).collect(),
            ended: Vec::new(),
            last_worker_id: 0,
            flush_count: 0,
            last_flush_start: Instant::default(),
        };
        let shared = Shared { state: Mutex::new(state), drained: Notify::new(), _generation: generation };
        Self { node: Arc::clone(node), shared: Arc::new(shared), timer: std::future::ready(()).boxed() }
    }

    /// Whether the partitions of a directory should not be fetched now.
    pub(super) fn is_stalled(&self, dir: usize) -> bool {
        self.shared.state.lock().lanes[dir].is_stalled
    }

    /// The partitions whose jobs have ended since the last call.
    pub(super) fn take_ended(&self) -> Vec<(PartitionKey, JobOutcome)> {
        std::mem::take(&mut self.shared.state.lock().ended)
    }

    /// While flushes run, how long a request may wait at the leader: a quarter of the time that they have taken so far.
    pub(super) fn flush_check_interval(&self) -> Option<Duration> {
        let state = self.shared.state.lock();
        if state.flush_count == 0 {
            return None;
        }

        let elapsed = self.node.env.now().saturating_since(state.last_flush_start);
        Some(FLUSH_WAIT_MAX.max(elapsed / 4))
    }

    /// Completes when jobs that were left behind may have ended.
    pub(super) fn drained(&self) -> Notified<'_> {
        self.shared.drained.notified()
    }

    /// Runs the jobs of each directory in order, and waits until all have ended or are left behind. Those of a stalled
    /// directory fail at once, which bounds the responses that are held in memory.
    pub(super) async fn run(&mut self, jobs: Vec<Job>) {
        let flushes = self.queue_writes(jobs);
        if !flushes.is_empty() {
            let running: Vec<_> = flushes.into_iter().map(|job| self.start_flush(job)).collect();
            env::timeout(&self.node.env, FLUSH_WAIT_MAX, futures::future::join_all(running)).await;
        }

        // The timer may be from an earlier round. It then fires too early, which only costs another check.
        while let Some(since) = self.supervise() {
            tokio::select! {
                biased;
                () = self.shared.drained.notified() => {}
                () = &mut self.timer => {
                    let env = self.node.env.clone();
                    self.timer = async move { env.sleep_until(since + JOB_WAIT_MAX).await }.boxed();
                }
            }
        }
    }

    /// Puts the writes among `jobs` into their lanes, and returns the flushes.
    fn queue_writes(&self, jobs: Vec<Job>) -> Vec<Job> {
        let State { lanes, ended, .. } = &mut *self.shared.state.lock();
        let mut flushes = Vec::new();
        for job in jobs {
            match job.kind {
                JobKind::Flush => flushes.push(job),
                JobKind::Write { dir } if lanes[dir].is_stalled => {
                    ended.extend(job.keys.iter().map(|key| (*key, JobOutcome::Failed)));
                }
                JobKind::Write { dir } => lanes[dir].queue.push_back(job),
            }
        }
        flushes
    }

    fn start_flush(&self, Job { keys, work, .. }: Job) -> impl Future<Output = ()> + use<E> {
        {
            let mut state = self.shared.state.lock();
            state.flush_count += 1;
            state.last_flush_start = self.node.env.now();
        }

        let shared = Arc::clone(&self.shared);
        self.node.spawn_with_output("replicate", async move {
            let failed = work.await;

            let mut state = shared.state.lock();
            state.flush_count -= 1;
            state.record_end(&keys, &failed);
            shared.drained.notify_one();
        })
    }

    /// Leaves slow jobs behind, and starts the workers that are needed. Returns when the oldest awaited job began.
    fn supervise(&self) -> Option<Instant> {
        let now = self.node.env.now();
        let State { lanes, last_worker_id, .. } = &mut *self.shared.state.lock();

        for (dir, lane) in lanes.iter_mut().enumerate().filter(|(_, lane)| !lane.is_stalled) {
            lane.leave_slow_jobs_behind(now);
            if lane.awaited_since().is_some() {
                continue;
            }

            // Every worker that the lane still has is stuck in a slow job.
            lane.is_stalled = lane.workers.len() >= STALLED_CALL_COUNT_MAX;
            if !lane.is_stalled && !lane.queue.is_empty() {
                *last_worker_id += 1;
                let id = *last_worker_id;
                lane.workers.push(Worker { id, awaited_since: Some(now) });

                let worker = run_worker(self.node.env.clone(), Arc::clone(&self.shared), dir, id);
                self.node.spawn("replicate", worker);
            }
        }

        lanes.iter().filter_map(Lane::awaited_since).min()
    }
}

/// Runs the jobs of a directory until there are none.
async fn run_worker<E: Env>(env: E, shared: Arc<Shared>, dir: usize, id: u64) {
    let mut next = shared.state.lock().lanes[dir].next_job(id, &env);
    while let Some(job) = next {
        let failed = job.work.await;

        let mut state = shared.state.lock();
        state.record_end(&job.keys, &failed);
        next = state.lanes[dir].next_job(id, &env);
    }
    shared.drained.notify_one();
}

#[cfg(test)]
mod tests {
    use model::{NodeId, Uuid};
    use sim::{SimEnv, World};

    use super::JobOutcome::{Failed, Succeeded};
    use super::*;
    use crate::config::NodeConfig;

    const BAD_DIR: usize = 0;
    const GOOD_DIR: usize = 1;
    const STALL: Duration = Duration::from_secs(6);

    fn write_job(env: &SimEnv, dir: usize, partition: i32, duration: Duration) -> Job {
        let env = env.clone();
        let work = async move {
            env.sleep(duration).await;
            Vec::new()
        };
        Job { kind: JobKind::Write { dir }, keys: vec![(Uuid::ZERO, partition)], work: work.boxed() }
    }

    /// The outcomes since the last call, in the order of their partitions.
    fn ended(lanes: &Lanes<SimEnv>) -> Vec<(i32, JobOutcome)> {
        let mut ended = lanes.take_ended();
        ended.sort_by_key(|(key, _)| *key);
        ended.into_iter().map(|((_, partition), outcome)| (partition, outcome)).collect()
    }

    #[test]
    fn a_stalled_job_delays_no_other_and_a_stalled_directory_no_other_directory() {
        let world = World::new(1);
        let host = world.host("node");
        world.block_on(async {
            let env = host.boot();
            let node = Arc::new(NodeContext::new(
                env.clone(),
                NodeConfig::new(NodeId(1), "/data".into()),
                String::new(),
            ));

            let mut lanes = Lanes::new(&node, 2, watch::channel(()).1);
            let quick = |dir, partition| write_job(&env, dir, partition, Duration::ZERO);
            let stalling = |partition| write_job(&env, BAD_DIR, partition, STALL);

            // One stalled job is left behind, and its queue goes on.
            lanes.run(vec![stalling(0), quick(BAD_DIR, 1)]).await;
            assert_eq!(ended(&lanes), [(1, Succeeded)]);
            assert!(!lanes.is_stalled(BAD_DIR));

            // Two more stall the directory, so partition 4 stays in its queue.
            lanes.run(vec![stalling(2), stalling(3), quick(BAD_DIR, 4), quick(GOOD_DIR, 5)]).await;
            assert_eq!(ended(&lanes), [(5, Succeeded)]);
            assert!(lanes.is_stalled(BAD_DIR));

            lanes.run(vec![quick(BAD_DIR, 6), quick(GOOD_DIR, 7)]).await;
            assert_eq!(ended(&lanes), [(6, Failed), (7, Succeeded)]);

            env.sleep(STALL + Duration::from_secs(1)).await;
            assert_eq!(ended(&lanes), [0, 2, 3, 4].map(|partition| (partition, Succeeded)));
            assert!(!lanes.is_stalled(BAD_DIR));
        });
    }
}
