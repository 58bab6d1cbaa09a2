//! A node from its start to its stop.
//!
//! The start: bind the listeners, take the log directories, open the metadata (refusing what is not supported before
//! anything is written), join the quorum, read what was committed, open the logs, register, unfence, serve. The stop:
//! leave the cluster in order, stop leading, close every log, and mark the directories as cleanly shut down.
//!
//! A node that is a controller alone registers no broker, and has no logs but that of the metadata. One that is a broker
//! alone follows the quorum without a vote, and never decides for the cluster.

mod bootstrap;
pub(crate) mod observe;
mod registration;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use controller::{UnsupportedFeature, check_finalized_features};
use env::{Env, Listener, Net};
use model::{ErrorCode, NodeId};
use quorum::VoterEndpoint;
use storage::{
    FileCache, FileError, LogAccess, LogConfig, LogDirError, PartitionDirState, metadata_partition_dir,
};

use crate::broker::{BoundListener, Broker};
use crate::config::{ListenerRole, NodeConfig};
use crate::logs::boot::Boot;
use crate::logs::directories::{self as log_dirs, Directory, LogDirs};
use crate::network::acceptor::{ListenerOf, accept};
use crate::raft::log::{MetadataLogError, OpenMetadataLog, RecordError};
use crate::replicas::assignment::{publish, remove_later};
use crate::replicas::truncation::Cut;

/// Why a node did not start. Each is one line for people.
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
        /// What the system said.
        reason: io::Error,
    },
    /// The log directory is not usable.
    #[error(transparent)]
    LogDir(#[from] LogDirError),
    /// The cluster has finalized a level that this version does not support.
    #[error(transparent)]
    UnsupportedFeature(#[from] UnsupportedFeature),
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
        /// Why.
        code: ErrorCode,
    },
    /// The metadata log failed.
    #[error(transparent)]
    Record(#[from] RecordFailure),
    /// Something failed while logs were opened.
    #[error("{0}")]
    Failed(String),
}

/// A first record could not be written.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct RecordFailure(String);

impl From<RecordError> for StartError {
    fn from(error: RecordError) -> Self {
        StartError::Record(RecordFailure(error.to_string()))
    }
}

/// A node that serves.
pub struct Node<E: Env> {
    pub(crate) broker: Arc<Broker<E>>,
}

impl<E: Env> Node<E> {
    /// Starts a node on formatted log directories.
    ///
    /// # Errors
    /// When it cannot serve; nothing that was acknowledged before is lost by that.
    pub async fn start(env: E, config: NodeConfig) -> Result<Self, StartError> {
        let config = Arc::new(config);
        let (sockets, listeners) = bind(&env, &config).await?;
        let log_dirs = log_dirs::open(&env, &config.log_dirs, config.node_id).await?;
        let log_dir = &log_dirs[0];
        let bootstrap = bootstrap::Bootstrap::read(&env, &config, log_dir).await?;
        let files = FileCache::new(&env, config.log_file_count_max);
        let metadata = OpenMetadataLog {
            env: env.protected_as(&config.controller_listener),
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
            login: config.security.controller_login.clone(),
            snapshot: config.metadata_snapshot,
            retention: config.metadata_retention,
        };
        let metadata = metadata.open::<StartError>(|image| bootstrap.check(image)).await?;
        let boot = Boot::take(&log_dirs).await?;
        let log_dirs = LogDirs::new(log_dirs, &boot);
        let broker = Arc::new(Broker::new(env, config, log_dirs, files, listeners, metadata));
        broker.credentials.set_formatted(&bootstrap.records);
        let (previous_epoch, is_clean) = (boot.previous_epoch, boot.is_clean);
        broker.follow_metadata(boot);
        // Controllers find each other before anybody leads.
        let of_controllers = |socket: &(_, BoundListener)| socket.1.role == ListenerRole::Controller;
        let (controllers, brokers): (Vec<_>, Vec<_>) = sockets.into_iter().partition(of_controllers);
        broker.serve(controllers);
        if broker.config.has_role(ListenerRole::Controller) {
            broker.spawn("controller", Arc::clone(&broker).control(bootstrap.records));
            broker.spawn("track-brokers", Arc::clone(&broker).track_brokers());
            if let Some(idle_max) = broker.config.metadata_idle_max {
                broker.spawn("no-op", Arc::clone(&broker).write_when_idle(idle_max));
            }
        }
        let is_broker = broker.config.has_role(ListenerRole::Broker);
        let metadata = Arc::clone(&broker.metadata);
        let starting = async {
            metadata.caught_up().await;
            // Those of the cluster that is joined.
            check_finalized_features(&broker.image())?;
            broker.warn_about_dynamic_security_keys();
            broker.register_controller().await?;
            if is_broker {
                if !is_clean {
                    // Recovery may have cut logs, or the last process, which has not written it down.
                    broker.checkpoint_cuts(broker.partitions.all().iter().map(Cut::begin).collect()).await;
                }
                for dir in &broker.log_dirs.all {
                    broker.set_strays_aside(dir).await;
                }
                broker.register_broker(previous_epoch).await?;
            }
            Ok(())
        };
        tokio::select! {
            biased;
            reason = broker.failed() => return Err(StartError::Failed(reason)),
            () = metadata.ended() => return Err(match metadata.take_failure() {
                Some(error) => StartError::Metadata(error),
                None => StartError::Failed("the metadata log was stopped".to_owned()),
            }),
            registered = starting => registered.map_err(|error: StartError| error)?,
        }
        if is_broker {
            broker.start_housekeeping();
        }
        broker.serve(brokers);
        Ok(Self { broker })
    }

    /// Ends, with the reason, when the node cannot go on and must be stopped.
    pub async fn failed(&self) -> String {
        let metadata = Arc::clone(&self.broker.metadata);
        tokio::select! {
            biased;
            reason = self.broker.failed() => reason,
            () = metadata.ended() => match metadata.take_failure() {
                Some(error) => format!("metadata log failed: {error}"),
                None => "the metadata log was stopped".to_owned(),
            },
        }
    }

    /// Leaves the cluster in order and closes everything. `false` when something could not be closed; the next start
    /// then recovers.
    pub async fn stop(self) -> bool {
        self.broker.stop().await
    }
}

async fn bind<E: Env>(
    env: &E,
    config: &NodeConfig,
) -> Result<(Vec<(ListenerOf<E>, BoundListener)>, Vec<BoundListener>), StartError> {
    let mut sockets = Vec::new();
    let mut listeners = Vec::new();
    for listener in &config.listeners {
        let fail = |reason: io::Error| StartError::Listen {
            listener: listener.name.clone(),
            host: listener.host.clone(),
            port: listener.port,
            reason,
        };
        let env = env.protected_as(&listener.name);
        let socket = env.net().listen(&listener.host, listener.port).await.map_err(fail)?;
        let port = socket.local_addr().map_err(fail)?.port();
        let bound = BoundListener::new(listener, port);
        listeners.push(bound.clone());
        sockets.push((socket, bound));
    }
    Ok((sockets, listeners))
}

/// Where other controllers find this one.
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
        // Snapshots say what may go, nothing else does.
        retention_ms: None,
        retention_bytes: None,
        cleanup_policy: storage::CleanupPolicy { delete: false, compact: false },
        max_message_bytes: u32::MAX,
        flush_messages: 1,
        ..LogConfig::default()
    }
}

impl<E: Env> Broker<E> {
    /// Accepts connections from now on.
    fn serve(self: &Arc<Self>, sockets: Vec<(ListenerOf<E>, BoundListener)>) {
        for (socket, listener) in sockets {
            self.spawn("listener", accept(Arc::clone(self), socket, Arc::new(listener)));
        }
    }

    /// Apache Kafka or an earlier release may have stored them.
    fn warn_about_dynamic_security_keys(&self) {
        let own =
            image::ConfigResource::new(image::ConfigResourceType::Broker, self.config.node_id.to_string());
        for key in self.image().config(&own).keys().filter(|key| controller::config::is_security_key(key)) {
            tracing::warn!(
                key,
                "ignoring a dynamic TLS or SASL config; set it in server.properties, and delete the dynamic one"
            );
        }
    }

    /// Acts on each committed image from now on; the first one opens the logs that the last shutdown left.
    fn follow_metadata(self: &Arc<Self>, boot: Boot) {
        let broker = Arc::clone(self);
        let metadata = Arc::clone(&self.metadata);
        self.env.spawn("metadata", async move {
            let mut boot = Some(Arc::new(boot));
            metadata
                .run(move |image| {
                    let boot = boot.take().unwrap_or_default();
                    let broker = Arc::clone(&broker);
                    async move { publish(&broker, image, boot).await }
                })
                .await;
        });
    }

    /// Sets aside the logs that the cluster does not assign to this node, and removes those of deleted topics. Moves to this
    /// directory begin again.
    async fn set_strays_aside(self: &Arc<Self>, Directory { index, log_dir, .. }: &Directory<E>) {
        // A log that is being opened has a directory, and nobody knows it yet.
        let _turn = self.unopened.hold().await;
        let contents = match log_dir.list().await {
            Ok(contents) => contents,
            Err(error) => return tracing::warn!(%error, "list log directory"),
        };
        for name in contents.unknown {
            tracing::warn!(%name, "directory in the log directory that is nobody's");
        }
        for dir in contents.partitions {
            match dir.state {
                PartitionDirState::Deleted => remove_later(self, *index, dir, Duration::ZERO),
                PartitionDirState::Future => match self.partitions.at(&dir.partition) {
                    Some(partition) if partition.with(|log| log.has_files()) => {
                        self.log_dirs.wanted.lock().insert(partition.key(), *index);
                        remove_later(self, *index, dir, Duration::ZERO);
                    }
                    // It may be all that is left of a partition.
                    _ => tracing::warn!(dir = %dir.name, "part of a copy of a log that is not here"),
                },
                PartitionDirState::Current
                    if self.partitions.at(&dir.partition).is_none()
                        && !self.unopened.contains(&dir.partition) =>
                {
                    match log_dir.retire(&dir.partition, PartitionDirState::Stray).await {
                        Ok(stray) => {
                            tracing::warn!(partition = %dir.partition, dir = %stray.name, "set aside stray log");
                        }
                        Err(error) => {
                            tracing::warn!(partition = %dir.partition, %error, "set aside stray log")
                        }
                    }
                }
                _ => {}
            }
        }
    }
}
