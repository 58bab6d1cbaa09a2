//! Startup and shutdown of a node.
//!
//! Startup binds the listeners, locks the log directories, opens the metadata log (rejecting unsupported features before
//! anything is written), joins the quorum, catches up, opens the logs, registers, waits to be unfenced, and accepts
//! clients. Shutdown does a controlled shutdown, resigns, closes every log, and writes the clean shutdown markers.
//!
//! A controller-only node registers no broker and has only the metadata log. A broker-only node is an observer of the
//! quorum.

mod assemble;
mod bootstrap;
mod config_remarks;
mod observe;
mod publisher;
mod registration;
mod shutdown;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use controller::{UnsupportedFeature, check_finalized_features};
use env::{Env, IpFamilies, Listener, Net};
use model::{BrokerEpoch, ErrorCode, NodeId, Offset, TopicPartition};
use quorum::VoterEndpoint;
use security::audit::{Lifecycle, SUMMARY_INTERVAL};
use storage::{
    FileCache, FileError, LogAccess, LogConfig, LogDirError, ReserveAccess, metadata_partition_dir,
};

use crate::config::{ListenerRole, NodeConfig};
use crate::context::{NodeContext, NodeFailure};
use crate::handlers::BrokerParts;
use crate::logs::{LogDirs, ShutdownState, lock_directories, prepare_space};
use crate::network::{BoundListener, ListenerOf, SocketServer, env_of_listener};
use crate::raft::{
    ControllerChannel, MetadataCache, MetadataLog, MetadataLogError, OpenMetadataLog, RecordError,
};
use crate::replicas::{Assigner, Logs};
use registration::Membership;

pub use observe::{ClusterView, LogDirView, NodeView, PartitionView};

/// Why a node did not start. Each message is one line.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A listener's address cannot be bound.
    #[error("listener {listener} cannot listen on {host}:{port}: {reason}")]
    Listen {
        /// The listener's name.
        listener: String,
        /// The host to bind.
        host: String,
        /// The port to bind.
        port: u16,
        /// The operating system's error.
        reason: io::Error,
    },
    /// The log directory is not usable.
    #[error(transparent)]
    LogDir(#[from] LogDirError),
    /// The cluster has finalized a level that this version does not support.
    #[error(transparent)]
    UnsupportedFeature(#[from] UnsupportedFeature),
    /// The node would announce its first local offsets, and Apache Kafka would delete the tiered records before them.
    #[error(
        "Ottla cannot read Apache Kafka's tiered storage, and serving these topics with remote.storage.enable=true could \
         delete their remote records: {}. Start Apache Kafka on this node again, and copy the cluster with a mirror link; see \
         docs/migrate/with-a-link.md",
        some_of(.0)
    )]
    TieredTopics(Vec<String>),
    /// The metadata cannot be opened.
    #[error("metadata: {0}")]
    Metadata(#[from] MetadataLogError),
    /// A file of the log directory cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The controller refuses this node.
    #[error("the controller refuses to register node {node}: {code}")]
    Registration {
        /// This node.
        node: NodeId,
        /// The controller's error code.
        code: ErrorCode,
    },
    /// The metadata log failed.
    #[error(transparent)]
    Record(#[from] RecordFailure),
    /// Something failed while logs were opened.
    #[error("{0}")]
    Failed(NodeFailure),
}

/// The first names of a list, for one line.
fn some_of(names: &[String]) -> String {
    match names.split_at(names.len().min(10)) {
        (all, []) => all.join(", "),
        (first, others) => format!("{} and {} more", first.join(", "), others.len()),
    }
}

/// A metadata record could not be written during startup.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct RecordFailure(String);

impl From<RecordError> for StartError {
    fn from(error: RecordError) -> Self {
        StartError::Record(RecordFailure(error.to_string()))
    }
}

/// How often logs that could not be opened, and truncations that could not be checkpointed, are retried.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// A running node: its parts, from the bottom up.
pub struct Node<E: Env> {
    context: Arc<NodeContext<E>>,
    raft: Arc<MetadataLog<E>>,
    metadata: Arc<MetadataCache>,
    controller: Arc<ControllerChannel<E>>,
    logs: Arc<Logs<E>>,
    /// `None` on a controller-only node.
    broker: Option<BrokerParts<E>>,
    assigner: Option<Arc<Assigner<E>>>,
    server: Arc<SocketServer<E>>,
    membership: Arc<Membership<E>>,
}

impl<E: Env> Node<E> {
    /// Starts a node on formatted log directories.
    ///
    /// # Errors
    /// If the node cannot start. No acknowledged data is lost in that case.
    pub async fn start(env: E, mut config: NodeConfig) -> Result<Self, StartError> {
        let (sockets, listeners) = bind(&env, &config).await?;
        let log_dirs = lock_directories(&env, &config.log_dirs, config.node_id).await?;
        prepare_space(&env, &log_dirs, &mut config).await;

        let log_dir = &log_dirs[0];
        let mut bootstrap = bootstrap::Bootstrap::read(&env, &config, log_dir).await?;
        let files = FileCache::with_decompression(
            &env,
            config.log_file_count_max,
            config.memory.decompression_pool(),
        );
        let raft = OpenMetadataLog {
            env: env.reserved().protected_as(&config.controller_listener),
            dir: metadata_partition_dir(log_dir.path()),
            files: Arc::clone(&files),
            config: metadata_log_config(&config),
            node_id: config.node_id,
            directory_id: log_dir.directory_id(),
            cluster_id: log_dir.cluster_id().to_owned(),
            endpoints: voter_endpoints(&listeners),
            static_voters: config.static_voters.clone(),
            bootstrap_controllers: config.bootstrap_controllers.clone(),
            cluster: config.cluster,
            peer_domain: config.peer_domain.clone(),
            login: config.security.controller_login.clone(),
            snapshot: config.metadata_snapshot,
            retention: config.metadata_retention,
        };

        let opening = raft.open::<StartError>(|image, earlier_changes| {
            bootstrap.keep(earlier_changes);
            bootstrap.check(image)
        });
        let raft = opening.await?;
        raft.with(|log| log.set_space(Arc::clone(log_dir.space()), ReserveAccess::All));

        let shutdown_state = ShutdownState::read_and_clear(&log_dirs).await?;
        let context = Arc::new(NodeContext::new(env, config, log_dir.cluster_id().to_owned()));
        let log_dirs = LogDirs::new(log_dirs, &shutdown_state);
        let (node, publisher) = Self::assemble(context, raft, log_dirs, files, listeners);
        publisher.start_provisional_credentials(&node.raft, &bootstrap.records);

        let previous_epoch = shutdown_state.previous_epoch;
        let is_clean = shutdown_state.is_clean;
        let high_watermarks =
            if node.logs.flushes_every_write { shutdown_state.high_watermarks() } else { BTreeMap::new() };
        node.context.env.spawn("metadata", publisher.run(Arc::clone(&node.raft), shutdown_state));
        node.logs.start_measuring();
        node.start_audit_log();
        node.server.start();

        // Controllers must reach each other before they can elect a leader.
        let of_controllers = |socket: &(_, BoundListener)| socket.1.role == ListenerRole::Controller;
        let (controllers, brokers): (Vec<_>, Vec<_>) = sockets.into_iter().partition(of_controllers);
        node.server.serve(controllers);
        if node.context.config.has_role(ListenerRole::Controller) {
            node.controller.local.start(bootstrap.records, node.membership.controller_registration());
        }

        tokio::select! {
            biased;
            reason = node.context.failed() => return Err(StartError::Failed(reason)),
            () = node.raft.ended() => return Err(match node.raft.take_failure() {
                Some(error) => StartError::Metadata(error),
                None => StartError::Failed(NodeFailure::new("the metadata log was stopped")),
            }),
            joined = node.join_cluster(previous_epoch, is_clean, &high_watermarks) => joined?,
        }
        if let Some(broker) = &node.broker {
            node.start_broker_tasks(broker);
        }

        node.server.serve(brokers);
        Ok(node)
    }

    fn start_audit_log(&self) {
        let audit = &self.context.audit;
        if audit.is_enabled() {
            audit.record_lifecycle(Lifecycle::Start);
            self.context.spawn_periodic("audit", SUMMARY_INTERVAL, audit, |audit| async move {
                audit.write_summaries()
            });
        }
    }

    /// Catches up with the metadata, which opens the logs, and registers this node.
    async fn join_cluster(
        &self,
        previous_epoch: Option<BrokerEpoch>,
        is_clean: bool,
        high_watermarks: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<(), StartError> {
        // With several threads, the controller may be active by now, before it has published any metadata.
        if self.context.env.buggify(2) {
            let env = &self.context.env;
            env.sleep(Duration::from_micros(env.random_u64() % 20_000)).await;
        }

        self.raft.caught_up().await;
        self.logs.unopened.idle().await;
        let tiered =
            controller::config::topics_tiered_by_kafka(&self.context.configs(&self.metadata.image()));
        if !tiered.is_empty() {
            return Err(StartError::TieredTopics(tiered));
        }

        // The cluster that this node joins may have other feature levels than its own log had.
        check_finalized_features(&self.metadata.image(), self.context.config.remote.is_some())?;
        config_remarks::log_unused_bucket(&self.context.configs(&self.metadata.image()));
        self.warn_about_dynamic_security_keys();
        self.membership.register_controller().await?;

        let Some(broker) = &self.broker else { return Ok(()) };
        if !is_clean {
            broker.replicas.truncations.checkpoint_recovered().await;
        }
        for dir in &self.logs.dirs.all {
            self.logs.set_strays_aside(dir).await;
        }

        broker.replicas.fsync_proofs.load(&self.metadata.image(), high_watermarks).await;
        self.membership.register_broker(previous_epoch).await?;
        config_remarks::log_other_durabilities(&self.metadata.image(), self.logs.flushes_every_write);
        Ok(())
    }

    fn start_broker_tasks(&self, broker: &BrokerParts<E>) {
        self.logs.start(Arc::clone(&self.raft), Arc::clone(&self.controller));
        broker.replicas.start();
        broker.coordinators.start();
        broker.backup.iter().for_each(|backup| backup.start());
        broker.transport.iter().for_each(|transport| transport.start());
        self.context.spawn_reserved("heartbeat", Arc::clone(&self.membership).heartbeat_loop());
        self.context.spawn_periodic("retry", RETRY_INTERVAL, &broker.replicas, |replicas| async move {
            replicas.truncations.retry().await;
        });
        if let Some(assigner) = &self.assigner {
            self.context.spawn("assign", Arc::clone(assigner).catch_up());
            self.context.spawn_periodic("retry", RETRY_INTERVAL, assigner, Assigner::retry_unopened);
        }
    }

    /// Completes, with the reason, when the node cannot continue and must be stopped.
    pub async fn failed(&self) -> NodeFailure {
        tokio::select! {
            biased;
            reason = self.context.failed() => reason,
            () = self.raft.ended() => match self.raft.take_failure() {
                Some(error) => NodeFailure::caused_by(format!("metadata log failed: {error}"), error.storage_error()),
                None => NodeFailure::new("the metadata log was stopped"),
            },
        }
    }

    /// Warns about dynamic TLS and SASL configs, which Apache Kafka or an earlier release may have stored.
    fn warn_about_dynamic_security_keys(&self) {
        let own = image::ConfigResource::new(
            image::ConfigResourceType::Broker,
            self.context.config.node_id.to_string(),
        );
        for key in self
            .metadata
            .image()
            .config(&own)
            .keys()
            .filter(|key| controller::config::is_security_key(key) || key.contains("sasl.kerberos."))
        {
            tracing::warn!(
                key,
                "ignoring a dynamic TLS or SASL config; set it in server.properties, and delete the dynamic one"
            );
        }
    }
}

async fn bind<E: Env>(
    env: &E,
    config: &NodeConfig,
) -> Result<(Vec<(ListenerOf<E>, BoundListener)>, Vec<BoundListener>), StartError> {
    let mut sockets = Vec::new();
    let mut listeners = Vec::new();
    for listener in &config.listeners {
        let fail_on = |port| {
            move |reason: io::Error| StartError::Listen {
                listener: listener.name.clone(),
                host: listener.host.clone(),
                port,
                reason,
            }
        };
        let fail = fail_on(listener.port);
        let env = env_of_listener(env, listener.role).protected_as(&listener.name);
        let on_same_port = config.listeners.iter().filter(|other| other.port == listener.port);
        let shares_port = listener.port != 0 && on_same_port.count() > 1;
        let families = if shares_port { IpFamilies::Own } else { IpFamilies::Both };

        let socket = env.net().listen_for(families, &listener.host, listener.port).await.map_err(fail)?;
        let port = socket.local_addr().map_err(fail)?.port();
        let bound = BoundListener::new(listener, port);
        sockets.push((socket, bound.clone()));

        if let Some(&port) = config.extra_ports.get(&listener.name) {
            let socket = env.net().listen(&listener.host, port).await.map_err(fail_on(port))?;
            sockets.push((socket, bound.clone()));
        }
        listeners.push(bound);
    }
    Ok((sockets, listeners))
}

/// The endpoints at which other controllers reach this one.
fn voter_endpoints(listeners: &[BoundListener]) -> Vec<VoterEndpoint> {
    let controllers = listeners.iter().filter(|listener| listener.role == ListenerRole::Controller);
    let endpoint = |listener: &BoundListener| VoterEndpoint {
        listener: listener.name.clone(),
        host: listener.advertised_host.clone(),
        port: listener.advertised_port,
    };
    controllers.map(endpoint).collect()
}

fn metadata_log_config(config: &NodeConfig) -> LogConfig {
    LogConfig {
        segment_bytes: config.metadata_segment_bytes,
        segment_ms: config.metadata_segment_ms,
        // Only snapshots allow segments to be deleted.
        retention_ms: None,
        retention_bytes: None,
        cleanup_policy: storage::CleanupPolicy { delete: false, compact: false },
        max_message_bytes: u32::MAX,
        flush_messages: 1,
        ..LogConfig::default()
    }
}
