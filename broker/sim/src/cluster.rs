//! The nodes of a run. Each is formatted once and has a supervisor that restarts it, as Kubernetes would. A node shuts
//! down gracefully on request.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use env::{Disk, Env};
use model::{NodeId, Uuid};
use node::{Node, NodeConfig, RestoreConfig, Traffic};
use sim_world::{Host, Objects, SimBucket, SimEnv, World};
use storage::{ControllerEndpoint, Format, InitialController, InitialControllers};

use crate::agreement::Agreement;
use crate::history::History;
use crate::invariants::InvariantChecker;
use crate::plan::Plan;

pub(crate) const PORT: u16 = 9092;
pub(crate) const CONTROLLER_PORT: u16 = 9093;
/// The log directory that holds the metadata log. `LOG_DIRS` lists all directories that a node may have.
pub(crate) const LOG_DIR: &str = "/data";
pub(crate) const LOG_DIRS: [&str; 3] = [LOG_DIR, "/more", "/most"];

/// `metadata.version` 4.3-IV0.
const METADATA_VERSION: i16 = 30;

/// How often a node reports its view and checks for a stop request.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The maximum clock drift in parts per million. It is far larger than real drift, so that its effects show.
const DRIFT_MAX: i32 = 50_000;

/// How long a supervisor waits before it restarts its node.
const RESTART_DELAY: std::ops::Range<Duration> = Duration::from_millis(50)..Duration::from_millis(800);

/// How long a cluster may take until all replicas are in sync, once all faults have ended.
pub(crate) const SYNC_LIMIT: Duration = Duration::from_secs(10);

/// The nodes, each on its own host. They are restarted after any failure until the cluster is stopped.
#[derive(Clone)]
pub(crate) struct Cluster {
    world: World,
    members: Arc<[Member]>,
    brokers_count: usize,
    agreement: Agreement,
    pub(crate) bucket: Option<SimBucket>,
    /// The bucket of the transport, which fails independently of the other.
    pub(crate) packs: Option<SimBucket>,
    /// Whether any follower has been sent a reference to a batch in a pack.
    has_sent_references: Arc<AtomicBool>,
    /// Whether all faults have ended, and the cluster has recovered. Nothing holds memory for long then, so a follower's
    /// fetch that waits for it shows a deadlock.
    is_healed: Arc<AtomicBool>,
}

/// A node's host, and the flags that control its supervisor.
pub(crate) struct Member {
    pub(crate) id: NodeId,
    pub(crate) host: Host,
    /// Requests a graceful shutdown of the running process.
    stop: AtomicBool,
    /// Delays the restart while it is set.
    is_held_down: AtomicBool,
    /// Disables restarts permanently.
    is_retired: AtomicBool,
    /// How many processes have stopped on request, and how many of them shut down cleanly.
    stopped_count: AtomicU64,
    clean_stop_count: AtomicU64,
}

impl Cluster {
    /// Formats the hosts' disks and starts the nodes, which all report to `agreement`. With `restore`, the bucket has
    /// these objects.
    pub(crate) async fn start(
        world: &World,
        plan: &Plan,
        history: &History,
        agreement: &Agreement,
        restore: Option<(&Objects, RestoreConfig)>,
    ) -> Self {
        let members = plan.nodes().map(|id| Member {
            id,
            host: world.host(&host_name(id)),
            stop: AtomicBool::default(),
            is_held_down: AtomicBool::default(),
            is_retired: AtomicBool::default(),
            stopped_count: AtomicU64::default(),
            clean_stop_count: AtomicU64::default(),
        });

        let cluster = Self {
            world: world.clone(),
            members: members.collect(),
            brokers_count: plan.brokers().count(),
            agreement: agreement.clone(),
            bucket: plan.is_tiered.then(|| crate::tiered::bucket(world, plan, &agreement.checker)),
            packs: plan.has_transport.then(|| SimBucket::new(world)),
            has_sent_references: Arc::default(),
            is_healed: Arc::default(),
        };

        if let Some((bucket, (objects, _))) = cluster.bucket.as_ref().zip(restore.as_ref()) {
            bucket.with_objects(|stored| stored.clone_from(objects));
            objects.keys().for_each(|key| {
                agreement
                    .checker
                    .heads
                    .lock()
                    .check_change(objects, key, None, /* allows_data_loss */ false)
            });
        }

        for (index, member) in cluster.members.iter().enumerate() {
            if plan.has_drifting_clocks {
                let drift = world.random(|rng| rng.below(2 * DRIFT_MAX as u64) as i32 - DRIFT_MAX);
                member.host.drift_clocks(drift);
            }

            let formatted = format(plan, member.id).run(&member.host.boot()).await;
            formatted.unwrap_or_else(|error| panic!("failed to format a healthy disk: {error}"));
            agreement.checker.watch(member.id, &member.host);

            let mut config = plan.node_config(world, member.id);
            cluster
                .bucket
                .iter()
                .for_each(|bucket| crate::tiered::configure(world, plan, bucket, &mut config));
            if let Some(packs) = &cluster.packs {
                crate::transport::configure(world, packs, &mut config);
            }
            if let Some(remote) = &mut config.remote {
                remote.restore = restore.as_ref().map(|(_, config)| config.clone());
            }

            cluster.supervise(index, config, history.clone());
        }
        cluster
    }

    pub(crate) fn members(&self) -> &[Member] {
        &self.members
    }

    pub(crate) fn has_sent_references(&self) -> bool {
        self.has_sent_references.load(Ordering::Relaxed)
    }

    pub(crate) fn checker(&self) -> &InvariantChecker {
        &self.agreement.checker
    }

    /// The names of the partitions that have a replica on `node`.
    pub(crate) fn replicas_on(&self, node: NodeId) -> Vec<String> {
        let image = self.agreement.newest().unwrap_or_default();
        let own = image.topics.partitions().filter(|(.., partition)| partition.replicas.contains(&node));
        own.map(|(topic, index, _)| format!("{}-{index}", topic.name)).collect()
    }

    fn supervise(&self, index: usize, config: NodeConfig, history: History) {
        let cluster = self.clone();
        self.world.host("supervisor").start(move |env| async move {
            let member = &cluster.members[index];
            while !member.is_retired.load(Ordering::Relaxed) {
                let clean_stops_before = member.clean_stop_count.load(Ordering::Relaxed);
                let config = config.clone();
                let cluster = cluster.clone();
                let process =
                    member.host.start(|env| async move { cluster.run_node(index, env, config).await });
                process.ended().await;
                if member.clean_stop_count.load(Ordering::Relaxed) == clean_stops_before {
                    history.crashed();
                }

                let pause = env.random_u64()
                    % RESTART_DELAY.end.saturating_sub(RESTART_DELAY.start).as_nanos() as u64;
                env.sleep(RESTART_DELAY.start + Duration::from_nanos(pause)).await;
                while member.is_held_down.load(Ordering::Relaxed) {
                    env.sleep(POLL_INTERVAL).await;
                }
            }
        });
    }

    /// The main task of a node's process.
    async fn run_node(&self, index: usize, env: SimEnv, config: NodeConfig) {
        let member = &self.members[index];
        let node = match Node::start(env.clone(), config).await {
            Ok(node) => node,
            Err(error) => {
                tracing::info!(node = member.id.0, %error, "the node failed to start");
                return;
            }
        };

        let marker = env.disk().read(&Path::new(LOG_DIR).join(".kafka_cleanshutdown")).await;
        assert!(marker.is_err(), "clean shutdown marker: running node {} still has it", member.id);
        loop {
            let delayed_count = node.metrics().delayed_replica_fetches.get();
            let is_healed = self.is_healed.load(Ordering::Relaxed);
            if let Some(reason) = env::timeout(&env, POLL_INTERVAL, node.failed()).await {
                tracing::info!(node = member.id.0, %reason, "the node failed; exiting");
                return;
            }

            assert!(
                !is_healed || node.metrics().delayed_replica_fetches.get() == delayed_count,
                "request memory: a follower's fetch waited for it on healthy node {}",
                member.id
            );

            let packed_bytes = node.metrics().traffic.get().count(Traffic::PackedBytes);
            self.has_sent_references.fetch_or(packed_bytes > 0, Ordering::Relaxed);

            let view = node.cluster_view();
            self.agreement.record_view(member.id, &view);
            if member.stop.swap(false, Ordering::Relaxed) {
                self.checker().partitions.lock().record_graceful_stop(member.id, view.broker_epoch);
                let is_clean = node.stop().await;
                member.clean_stop_count.fetch_add(u64::from(is_clean), Ordering::Relaxed);
                member.stopped_count.fetch_add(1, Ordering::Relaxed);
                return;
            }
        }
    }

    /// Waits until every node is running and every replica is in sync. With [`SYNC_LIMIT`], the cluster then counts as
    /// healed.
    ///
    /// # Errors
    /// The reason why the cluster is still unhealthy after `limit`.
    pub(crate) async fn in_sync(&self, limit: Duration) -> Result<(), String> {
        let began = self.world.now();
        // Only reports from now on show that a node is running.
        self.agreement.reset_liveness();

        loop {
            let Some(reason) = self.agreement.unhealthy_reason(self.members.len(), self.brokers_count) else {
                self.is_healed.fetch_or(limit == SYNC_LIMIT, Ordering::Relaxed);
                return Ok(());
            };
            if self.world.now().saturating_since(began) > limit {
                return Err(reason);
            }
            self.world.sleep(POLL_INTERVAL).await;
        }
    }

    /// Blocks or unblocks the restart of a node.
    pub(crate) fn set_held_down(&self, index: usize, is_held_down: bool) {
        self.members[index].is_held_down.store(is_held_down, Ordering::Relaxed);
    }

    /// Gracefully restarts the nodes one at a time.
    ///
    /// # Panics
    /// If a node does not shut down cleanly, or the cluster is not in sync soon after a restart.
    pub(crate) async fn rolling_restart(&self) {
        for member in self.members.iter() {
            let before = member.clean_stop_count.load(Ordering::Relaxed);
            self.stop_one(member).await;
            assert!(
                member.clean_stop_count.load(Ordering::Relaxed) > before,
                "unclean shutdown: healthy node {} did not shut down cleanly",
                member.id
            );
            if let Err(reason) = self.in_sync(SYNC_LIMIT).await {
                panic!("not in sync {SYNC_LIMIT:?} after node {} was restarted: {reason}", member.id);
            }
        }
    }

    /// Stops all nodes permanently.
    pub(crate) async fn stop(&self) {
        self.members.iter().for_each(|member| member.is_retired.store(true, Ordering::Relaxed));
        for member in self.members.iter() {
            self.stop_one(member).await;
        }
    }

    async fn stop_one(&self, member: &Member) {
        let before = member.stopped_count.load(Ordering::Relaxed);
        member.request_stop();
        while member.stopped_count.load(Ordering::Relaxed) == before {
            self.world.sleep(POLL_INTERVAL).await;
        }
        tracing::info!(at = ?self.world.now().since_origin(), node = member.id.0, "the node stopped");
    }
}

impl Member {
    /// Requests a graceful shutdown of the running process. The supervisor then restarts it.
    pub(crate) fn request_stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

/// The host name of a node.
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
            ("eligible.leader.replicas.version".to_owned(), i16::from(plan.has_elr)),
            ("transaction.version".to_owned(), plan.transaction_version),
            ("group.version".to_owned(), plan.group_version),
        ]
        .into_iter()
        .chain(
            [("share.version", 2), ("streams.version", 1)]
                .into_iter()
                .filter(|_| plan.workload == crate::Workload::Queue)
                .map(|(name, level)| (name.to_owned(), level)),
        )
        .chain(plan.is_tiered.then(|| ("ottla.remote.version".to_owned(), plan.remote_level)))
        .collect(),
        controllers: if plan.controllers().any(|id| id == node_id) && !plan.has_static_voters {
            InitialControllers::Listed(plan.controllers().map(controller).collect())
        } else {
            InitialControllers::External
        },
        ignore_formatted: false,
    }
}
