//! A link's workers, each on its own host, and waits for what they do.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use api::mirror_worker::{Problem, Reason, Report, TopicState, WorkerConfig};
use client::Client;
use ottla_mirror::{Buffers, Monitor};
use serde_json::{Value, json};
use sim::{Host, Process, World};
use tokio::sync::Notify;

use crate::cluster::Cluster;
use crate::{LIMIT, MM2, SECOND, TOPIC};

pub struct Link {
    world: World,
    file: Value,
    pub workers: Vec<Worker>,
    /// Of the workers that start from now on.
    pub buffers: Buffers,
}

pub struct Worker {
    pub host: Host,
    process: Process,
    monitor: Monitor,
    stop: Arc<Notify>,
}

/// What happens to all workers of a link while a test changes a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    None,
    Stopped,
    Killed,
    Hung,
}

impl Worker {
    /// Tells the worker to stop, as SIGTERM does.
    pub fn terminate(&self) {
        self.stop.notify_one();
    }
}

fn merge(file: &mut Value, patch: Value) {
    match (file, patch) {
        (Value::Object(file), Value::Object(patch)) => {
            patch.into_iter().for_each(|(key, value)| merge(file.entry(key).or_insert(Value::Null), value));
        }
        (file, patch) => *file = patch,
    }
}

impl Link {
    /// Starts one worker, with `settings` merged into a minimal file.
    pub fn start(source: &Cluster, target: &Cluster, mode: &str, settings: Value) -> Self {
        let configs = [source, target].map(|cluster| cluster.client.config());
        let mut file = json!({
            "name": format!("{}-to-{}", source.name, target.name),
            "source": {"bootstrapServers": configs[0].bootstrap.join(",")},
            "target": {"bootstrapServers": configs[1].bootstrap.join(",")},
            "mode": mode,
        });
        if mode == MM2 {
            file["mirrorMaker2"] = json!({"sourceAlias": source.name, "targetAlias": target.name});
        }

        merge(&mut file, settings);
        let mut link =
            Self { world: source.world.clone(), file, workers: Vec::new(), buffers: Buffers::default() };
        link.add_worker();
        link
    }

    /// Creates the topic with the numbers 0 to 9 in one partition, and starts a link that has copied them.
    pub async fn with_ten_records(source: &Cluster, target: &Cluster, mode: &str, settings: Value) -> Self {
        source.create(TOPIC, 1, &[]).await;
        source.write(TOPIC, 0, 0..10).await;
        let link = Self::start(source, target, mode, settings);
        link.copied(target, TOPIC, 0, 0..10).await;
        link
    }

    pub fn config(&self) -> WorkerConfig {
        serde_json::from_value(self.file.clone()).unwrap()
    }

    /// The name of a topic's copy.
    pub fn copy(&self, topic: &str) -> String {
        self.config().mirror_maker2_names().map_or_else(|| topic.to_owned(), |names| names.target_name(topic))
    }

    fn spawn(&self, index: usize) -> Worker {
        let config = self.config();
        assert!(config.violations().is_empty(), "{:?}", config.violations());
        let host = self.world.host(&format!("{}-{index}", config.name));
        let monitor = Monitor::default();
        let stop = Arc::new(Notify::new());
        let its_monitor = monitor.clone();
        let stopped = Arc::clone(&stop);
        let buffers = self.buffers;
        let process = host.start(|env| async move {
            let [source, target] = [&config.source, &config.target].map(|side| {
                Client::new(env.clone(), ottla_mirror::client_config(side, &config.name)).unwrap()
            });
            Box::pin(ottla_mirror::run_with(
                buffers,
                source,
                target,
                config,
                its_monitor,
                stopped.notified(),
            ))
            .await;
        });
        Worker { host, process, monitor, stop }
    }

    pub fn add_worker(&mut self) {
        self.workers.push(self.spawn(self.workers.len()));
    }

    /// Replaces a worker, which is killed if it still runs.
    pub fn replace(&mut self, index: usize) {
        self.workers[index].host.kill();
        self.workers[index] = self.spawn(index);
    }

    /// Terminates the workers, and waits until they have stopped.
    pub async fn stop(&self) {
        self.workers.iter().for_each(Worker::terminate);
        self.until("the workers stop", async || {
            self.workers.iter().all(|worker| !worker.process.is_running())
        })
        .await;
    }

    /// Stops the workers, and starts them with `settings` merged into their file.
    pub async fn restart(&mut self, settings: Value) {
        self.stop().await;
        self.edit(settings);
        self.resume(Outage::Stopped);
    }

    /// Merges `settings` into the file of the workers that start from now on.
    pub fn edit(&mut self, settings: Value) {
        merge(&mut self.file, settings);
    }

    pub async fn interrupt(&self, outage: Outage) {
        match outage {
            Outage::None => {}
            Outage::Stopped => self.stop().await,
            Outage::Killed => self.workers.iter().for_each(|worker| worker.host.kill()),
            Outage::Hung => self.workers.iter().for_each(|worker| worker.host.pause()),
        }
    }

    pub fn resume(&mut self, outage: Outage) {
        match outage {
            Outage::None => {}
            Outage::Stopped | Outage::Killed => (0..self.workers.len()).for_each(|index| self.replace(index)),
            Outage::Hung => self.workers.iter().for_each(|worker| worker.host.resume()),
        }
    }

    /// Promotes the link once it copies, and stops it.
    pub async fn promote(&mut self) {
        self.reaches(TOPIC, TopicState::Mirroring).await;
        self.restart(json!({"state": "Promoted"})).await;
        self.reaches(TOPIC, TopicState::Promoted).await;
        self.stop().await;
    }

    /// Stops the link, and fails it over.
    pub async fn fail_over(&self, target: &Cluster) {
        self.stop().await;
        ottla_mirror::fail_over(&target.client, &self.config().name, |_| true).await.unwrap();
    }

    /// Waits until the link offers to delete copies and copy them again, and approves that.
    pub async fn approve_recopy(&mut self) {
        self.until("a new copy is offered", async || self.report().recopy.is_some()).await;
        self.restart(json!({"approval": self.report().recopy.unwrap().approval})).await;
    }

    /// Sets the approval that the message of a stored warning names.
    pub async fn accept(&mut self, warning: &Problem) {
        let (_, rest) = warning.message.split_once("accept-").expect(&warning.message);
        let time: String = rest.chars().take_while(char::is_ascii_digit).collect();
        self.restart(json!({"approval": format!("accept-{time}")})).await;
    }

    /// The report's problems and warnings.
    pub fn findings(&self) -> Vec<Problem> {
        let report = self.report();
        [report.problems, report.warnings].concat()
    }

    pub fn has(&self, reason: Reason) -> bool {
        self.findings().iter().any(|finding| finding.reason == reason)
    }

    pub fn topics_with(&self, reason: Reason) -> Vec<String> {
        self.findings().into_iter().filter(|it| it.reason == reason).filter_map(|it| it.topic).collect()
    }

    /// How many records the running workers have copied.
    pub fn record_count(&self) -> u64 {
        self.workers.iter().flat_map(|worker| worker.monitor.partitions()).map(|it| it.record_count).sum()
    }

    pub fn checkpoint_count(&self) -> usize {
        self.workers.iter().map(|worker| worker.monitor.checkpoints().len()).sum()
    }

    pub fn report(&self) -> Report {
        let running = self.workers.iter().filter(|worker| worker.process.is_running());
        Report::merge(running.map(|worker| worker.monitor.report()))
    }

    /// Waits until `observe` returns `expected`, for at most `limit`.
    pub async fn expect_within<T: PartialEq + Debug>(
        &self,
        limit: Duration,
        expected: T,
        observe: impl AsyncFn() -> T,
    ) {
        let deadline = self.world.now() + limit;
        loop {
            let observed = observe().await;
            if observed == expected {
                return;
            }
            let is_early = self.world.now() < deadline;
            assert!(is_early, "after {limit:?}: {observed:?}\ninstead of {expected:?}\n{:?}", self.report());
            self.world.sleep(SECOND / 4).await;
        }
    }

    pub async fn expect<T: PartialEq + Debug>(&self, expected: T, observe: impl AsyncFn() -> T) {
        self.expect_within(LIMIT, expected, observe).await;
    }

    pub async fn until(&self, what: &str, holds: impl AsyncFn() -> bool) {
        self.expect((what, true), async || (what, holds().await)).await;
    }

    /// Waits until the copy of a partition has exactly these numbers.
    pub async fn copied(
        &self,
        target: &Cluster,
        topic: &str,
        partition: i32,
        numbers: impl IntoIterator<Item = u64>,
    ) {
        let copy = self.copy(topic);
        self.expect(Vec::from_iter(numbers), async || target.numbers(&copy, partition).await).await;
    }

    pub async fn reaches(&self, topic: &str, state: TopicState) {
        self.expect(Some(state), async || self.report().topics.get(topic).map(|topic| topic.state)).await;
    }

    /// Waits until all workers copy without lag or problem.
    pub async fn settled(&self) {
        let is_settled =
            |report: Report| report.is_current && report.lag_records() == 0 && report.problems.is_empty();
        self.until("the link has no lag and no problem", async || is_settled(self.report())).await;
    }

    /// Waits for a problem or warning.
    pub async fn reports(&self, reason: Reason) -> Problem {
        let find = || self.findings().into_iter().find(|problem| problem.reason == reason);
        self.expect(Some(reason), async || find().map(|problem| problem.reason)).await;
        find().unwrap()
    }
}
