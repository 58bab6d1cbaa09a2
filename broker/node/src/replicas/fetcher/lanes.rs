//! Runs a fetcher's disk work, so that a stalled partition or log directory does not hold up the others.
//!
//! Each log directory has a queue of jobs, which one task usually works off while the fetcher waits. A job that takes
//! too long is left behind, and another task continues. Once several are, the fetcher stops waiting for that directory.
//!
//! Flushes bypass the queues and overlap, while the fetcher goes on with its other partitions. Only its next request can report
//! a finished flush to the leader, so its requests wait briefly meanwhile.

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
    /// The partitions that must not be fetched until it has ended.
    pub(super) keys: Vec<PartitionKey>,
    /// Returns the partitions that have failed.
    pub(super) work: BoxFuture<'static, Vec<PartitionKey>>,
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
    /// Kept between rounds, because setting a timer for each would cost more than the usual job.
    timer: BoxFuture<'static, ()>,
}

struct Shared {
    state: Mutex<State>,
    /// Notified when a task has run out of jobs, and after each flush.
    drained: Notify,
    /// See [`Generation`](super::Generation).
    _generation: watch::Receiver<()>,
}

struct State {
    lanes: Vec<Lane>,
    /// The partitions whose jobs have ended, and whether they failed.
    ended: Vec<(PartitionKey, bool)>,
    next_task: u64,
    /// How many flushes are running.
    flush_count: usize,
    last_flush_start: Instant,
}

#[derive(Default)]
struct Lane {
    queue: VecDeque<Job>,
    /// Each task's id, and when its job began; `None` once that job is left behind.
    tasks: Vec<(u64, Option<Instant>)>,
    /// Whether the fetcher has stopped waiting, until one of the tasks runs out of jobs.
    is_stalled: bool,
}

impl Lane {
    /// When the oldest job that the fetcher waits for began.
    fn awaited_since(&self) -> Option<Instant> {
        self.tasks.iter().filter_map(|(_, since)| *since).min().filter(|_| !self.is_stalled)
    }
}

impl<E: Env> Lanes<E> {
    pub(super) fn new(node: &Arc<NodeContext<E>>, dir_count: usize, generation: watch::Receiver<()>) -> Self {
        let state = State {
            lanes: (0..dir_count).map(|_| Lane::default()).collect(),
            ended: Vec::new(),
            next_task: 0,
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

    /// The partitions whose jobs have ended since the last call, and whether they failed.
    pub(super) fn take_ended(&self) -> Vec<(PartitionKey, bool)> {
        std::mem::take(&mut self.shared.state.lock().ended)
    }

    /// While flushes run, how long a request may wait at the leader: a quarter of the time that they have taken so far.
    pub(super) fn flush_check_interval(&self) -> Option<Duration> {
        let state = self.shared.state.lock();
        let elapsed = || self.node.env.now().saturating_since(state.last_flush_start);
        (state.flush_count > 0).then(|| FLUSH_WAIT_MAX.max(elapsed() / 4))
    }

    /// Completes when jobs that were left behind may have ended.
    pub(super) fn drained(&self) -> Notified<'_> {
        self.shared.drained.notified()
    }

    /// Runs the jobs of each directory in order, and waits until all have ended or are left behind. Those of a stalled
    /// directory fail at once, which bounds the responses that are held in memory.
    pub(super) async fn run(&mut self, jobs: Vec<Job>) {
        let mut flushes = Vec::new();
        {
            let State { lanes, ended, .. } = &mut *self.shared.state.lock();
            for job in jobs {
                match job.kind {
                    JobKind::Flush => flushes.push(job),
                    JobKind::Write { dir } if lanes[dir].is_stalled => {
                        ended.extend(job.keys.iter().map(|key| (*key, true)))
                    }
                    JobKind::Write { dir } => lanes[dir].queue.push_back(job),
                }
            }
        }
        if !flushes.is_empty() {
            let running: Vec<_> = flushes.into_iter().map(|job| self.start_flush(job)).collect();
            env::timeout(&self.node.env, FLUSH_WAIT_MAX, futures::future::join_all(running)).await;
        }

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
            state.ended.extend(keys.iter().map(|key| (*key, failed.contains(key))));
            shared.drained.notify_one();
        })
    }

    /// Leaves slow jobs behind, and starts the tasks that are needed. Returns when the oldest awaited job began.
    fn supervise(&self) -> Option<Instant> {
        let now = self.node.env.now();
        let State { lanes, next_task, .. } = &mut *self.shared.state.lock();
        for (dir, lane) in lanes.iter_mut().enumerate().filter(|(_, lane)| !lane.is_stalled) {
            for (_, since) in &mut lane.tasks {
                since.take_if(|since| *since + JOB_WAIT_MAX <= now);
            }
            if lane.awaited_since().is_some() {
                continue;
            }

            lane.is_stalled = lane.tasks.len() >= STALLED_CALL_COUNT_MAX;
            if !lane.is_stalled && !lane.queue.is_empty() {
                *next_task += 1;
                lane.tasks.push((*next_task, Some(now)));
                self.node.spawn(
                    "replicate",
                    work(self.node.env.clone(), Arc::clone(&self.shared), dir, *next_task),
                );
            }
        }

        lanes.iter().filter_map(Lane::awaited_since).min()
    }
}

/// Runs the jobs of a directory until there are none.
async fn work<E: Env>(env: E, shared: Arc<Shared>, dir: usize, task: u64) {
    let mut keys = Vec::new();
    let mut failed = Vec::new();
    loop {
        let job = {
            let State { lanes, ended, .. } = &mut *shared.state.lock();
            ended.extend(keys.iter().map(|key| (*key, failed.contains(key))));
            let lane = &mut lanes[dir];
            lane.tasks.retain(|(id, _)| *id != task);
            let Some(job) = lane.queue.pop_front() else {
                lane.is_stalled = false;
                break;
            };
            lane.tasks.push((task, Some(env.now())));
            job
        };
        keys = job.keys;
        failed = job.work.await;
    }
    shared.drained.notify_one();
}

#[cfg(test)]
mod tests {
    use model::{NodeId, Uuid};
    use sim::World;

    use super::*;
    use crate::config::NodeConfig;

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
            let job = |dir, index: i32, seconds| {
                let env = env.clone();
                let work = async move { env.sleep(Duration::from_secs(seconds)).map(|()| Vec::new()).await };
                Job { kind: JobKind::Write { dir }, keys: vec![(Uuid::ZERO, index)], work: work.boxed() }
            };

            let ended = |lanes: &Lanes<_>| {
                let ended =
                    lanes.take_ended().into_iter().map(|((_, index), has_failed)| (index, has_failed));
                Vec::from_iter(std::collections::BTreeSet::from_iter(ended))
            };
            lanes.run(vec![job(0, 0, 6), job(0, 1, 0)]).await;
            assert_eq!((ended(&lanes), lanes.is_stalled(0)), (vec![(1, false)], false));

            lanes.run(vec![job(0, 2, 6), job(0, 3, 6), job(0, 4, 0), job(1, 5, 0)]).await;
            assert_eq!((ended(&lanes), lanes.is_stalled(0)), (vec![(5, false)], true));
            lanes.run(vec![job(0, 6, 0), job(1, 7, 0)]).await;
            assert_eq!(ended(&lanes), [(6, true), (7, false)]);

            env.sleep(Duration::from_secs(7)).await;
            assert_eq!(
                (ended(&lanes), lanes.is_stalled(0)),
                ([0, 2, 3, 4].map(|index| (index, false)).to_vec(), false)
            );
        });
    }
}
