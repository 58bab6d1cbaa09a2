//! The nodes of a run: formatted once, kept running by a supervisor each, as an operator would, and stopped in order when
//! asked.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use env::{Disk, Env};
use model::{NodeId, Uuid};
use node::{Node, NodeConfig};
use storage::{ControllerEndpoint, Format, InitialController, InitialControllers};

use crate::agreement::Agreement;
use crate::history::History;
use crate::plan::Plan;
use crate::sim_env::SimEnv;
use crate::invariants::Witness;
use crate::{Host, World};

pub(crate) const PORT: u16 = 9092;
pub(crate) const CONTROLLER_PORT: u16 = 9093;
/// The log directory with the metadata, and all that a node may have.
pub(crate) const LOG_DIR: &str = "/data";
pub(crate) const LOG_DIRS: [&str; 3] = [LOG_DIR, "/more", "/most"];

/// `metadata.version` 4.3-IV0.
const METADATA_VERSION: i16 = 30;

/// How often a node is asked what it takes for true, and looks for a request to stop.
pub(crate) const LOOK: Duration = Duration::from_millis(100);

/// How much faster or slower a node's clocks may run, in parts of a million: far more than real ones, so that it shows.
const DRIFT_MAX: i32 = 50_000;

/// How long a supervisor waits before it starts its node again.
const RESTART: std::ops::Range<Duration> = Duration::from_millis(50)..Duration::from_millis(800);

/// How long a healthy cluster may take until all replicas are in sync.
pub(crate) const SYNC_LIMIT: Duration = Duration::from_secs(10);

/// Nodes, each on a host of its own. They run until stopped, whatever happens to them.
#[derive(Clone)]
pub(crate) struct Cluster {
    world: World,
    members: Arc<[Member]>,
    brokers_count: usize,
    agreement: Agreement,
}

/// A node's host, and what its supervisor is asked for.
pub(crate) struct Member {
    pub(crate) id: NodeId,
    pub(crate) host: Host,
    /// The running process shall stop.
    stop: AtomicBool,
    /// No other process shall be started for now.
    away: AtomicBool,
    /// No other process shall be started.
    rest: AtomicBool,
    /// How many processes have stopped when they were asked to, and how many of them in order, with everything closed.
    stopped_count: AtomicU64,
    closed_count: AtomicU64,
}

impl Cluster {
    /// Formats the hosts' disks and starts the nodes, which all speak to `agreement`.
    pub(crate) async fn start(world: &World, plan: &Plan, history: &History, agreement: &Agreement) -> Self {
        let members = plan.nodes().map(|id| Member {
            id,
            host: world.host(&host_name(id)),
            stop: AtomicBool::default(),
            away: AtomicBool::default(),
            rest: AtomicBool::default(),
            stopped_count: AtomicU64::default(),
            closed_count: AtomicU64::default(),
        });
        let cluster = Self {
            world: world.clone(),
            members: members.collect(),
            brokers_count: plan.brokers().count(),
            agreement: agreement.clone(),
        };
        for (index, member) in cluster.members.iter().enumerate() {
            if plan.has_drifting_clocks {
                let drift = world.random(|rng| rng.below(2 * DRIFT_MAX as u64) as i32 - DRIFT_MAX);
                member.host.drift_clocks(drift);
            }
            let formatted = format(plan, member.id).run(&member.host.boot()).await;
            formatted.unwrap_or_else(|error| panic!("a healthy disk cannot be formatted: {error}"));
            agreement.witness.watch(member.id, &member.host);
            cluster.supervise(index, plan.node_config(world, member.id), history.clone());
        }
        cluster
    }

    pub(crate) fn members(&self) -> &[Member] {
        &self.members
    }

    pub(crate) fn witness(&self) -> &Witness {
        &self.agreement.witness
    }

    fn supervise(&self, index: usize, config: NodeConfig, history: History) {
        let cluster = self.clone();
        self.world.host("supervisor").start(move |env| async move {
            let member = &cluster.members[index];
            while !member.rest.load(Ordering::Relaxed) {
                let closed_before = member.closed_count.load(Ordering::Relaxed);
                let (config, cluster) = (config.clone(), cluster.clone());
                let process = member.host.start(|env| async move { cluster.serve(index, env, config).await });
                process.ended().await;
                if member.closed_count.load(Ordering::Relaxed) == closed_before {
                    history.crashed();
                }
                let pause = env.random_u64() % RESTART.end.saturating_sub(RESTART.start).as_nanos() as u64;
                env.sleep(RESTART.start + Duration::from_nanos(pause)).await;
                while member.away.load(Ordering::Relaxed) {
                    env.sleep(LOOK).await;
                }
            }
        });
    }

    /// A node's process.
    async fn serve(&self, index: usize, env: SimEnv, config: NodeConfig) {
        let member = &self.members[index];
        let node = match Node::start(env.clone(), config).await {
            Ok(node) => node,
            Err(error) => {
                tracing::info!(node = member.id.0, %error, "the node does not start");
                return;
            }
        };
        let mark = env.disk().read(&Path::new(LOG_DIR).join(".kafka_cleanshutdown")).await;
        assert!(mark.is_err(), "marked as closed: the logs of {}, which runs", member.id);
        loop {
            if let Some(reason) = env::timeout(&env, LOOK, node.failed()).await {
                tracing::info!(node = member.id.0, reason, "the node gives up");
                return;
            }
            let belief = node.belief();
            self.agreement.hear(member.id, &belief);
            if member.stop.swap(false, Ordering::Relaxed) {
                self.witness().partitions.lock().stops(member.id, belief.broker_epoch);
                let is_closed = node.stop().await;
                member.closed_count.fetch_add(u64::from(is_closed), Ordering::Relaxed);
                member.stopped_count.fetch_add(1, Ordering::Relaxed);
                return;
            }
        }
    }

    /// Waits until every node is there, and every replica in sync.
    ///
    /// # Errors
    /// With what is missing still after `limit`.
    pub(crate) async fn in_sync(&self, limit: Duration) -> Result<(), String> {
        let began = self.world.now();
        // Each has to say that it is there, and not to have been.
        self.agreement.forget_all();
        loop {
            let Some(missing) = self.agreement.missing(self.members.len(), self.brokers_count) else {
                return Ok(());
            };
            if self.world.now().saturating_since(began) > limit {
                return Err(missing);
            }
            self.world.sleep(LOOK).await;
        }
    }

    /// Keeps a node from being started again, or lets it.
    pub(crate) fn keep_away(&self, index: usize, is_away: bool) {
        self.members[index].away.store(is_away, Ordering::Relaxed);
    }

    /// Stops the nodes in order, one after the other; each is started again.
    ///
    /// # Panics
    /// When one does not close everything, or the cluster is not what it was soon after.
    pub(crate) async fn roll(&self) {
        for member in self.members.iter() {
            let before = member.closed_count.load(Ordering::Relaxed);
            self.stop_one(member).await;
            assert!(
                member.closed_count.load(Ordering::Relaxed) > before,
                "a healthy node stops in order, and {} did not",
                member.id
            );
            if let Err(missing) = self.in_sync(SYNC_LIMIT).await {
                panic!("not in sync {SYNC_LIMIT:?} after {} was restarted: {missing}", member.id);
            }
        }
    }

    /// Stops all nodes for good.
    pub(crate) async fn stop(&self) {
        self.members.iter().for_each(|member| member.rest.store(true, Ordering::Relaxed));
        for member in self.members.iter() {
            self.stop_one(member).await;
        }
    }

    async fn stop_one(&self, member: &Member) {
        let before = member.stopped_count.load(Ordering::Relaxed);
        member.ask_to_stop();
        while member.stopped_count.load(Ordering::Relaxed) == before {
            self.world.sleep(LOOK).await;
        }
        tracing::info!(at = ?self.world.now().since_origin(), node = member.id.0, "has stopped");
    }
}

impl Member {
    /// Lets the running process stop in order; another is started.
    pub(crate) fn ask_to_stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

/// Where others find a node.
pub(crate) fn host_name(id: NodeId) -> String {
    format!("node-{id}")
}

fn format(plan: &Plan, node_id: NodeId) -> Format {
    let controller = |id: NodeId| InitialController {
        node_id: id,
        directory_id: Uuid([id.0 as u8; 16]),
        endpoint: ControllerEndpoint {
            listener: "CONTROLLER".to_owned(),
            host: host_name(id),
            port: CONTROLLER_PORT,
        },
    };
    Format {
        cluster_id: Uuid([7; 16]).to_string(),
        node_id,
        log_dirs: plan.log_dirs.iter().map(PathBuf::from).collect(),
        metadata_log_dir: PathBuf::from(LOG_DIR),
        feature_levels: [
            ("metadata.version".to_owned(), METADATA_VERSION),
            ("eligible.leader.replicas.version".to_owned(), i16::from(plan.has_eligible_leaders)),
        ]
        .into(),
        controllers: match plan.controllers().any(|id| id == node_id) && !plan.has_static_voters {
            true => InitialControllers::Listed(plan.controllers().map(controller).collect()),
            false => InitialControllers::Elsewhere,
        },
        ignore_formatted: false,
    }
}
