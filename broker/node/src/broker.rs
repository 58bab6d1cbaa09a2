//! What the handlers of a node share: its parts, and the few questions that need several of them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use controller::config::NodeConfigs;
use controller::{Context, Decision, Heartbeats};
use env::Env;
use futures::{StreamExt, stream};
use image::MetadataImage;
use model::{BrokerEpoch, ErrorCode, Offset, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::{AppendError, FileCache, LogAccess, LogError, StorageError};
use tokio::sync::{Notify, watch};

use crate::config::{ListenerConfig, ListenerRole, NodeConfig, SecurityProtocol};
use crate::coordinators::producer_ids::ProducerIds;
use crate::coordinators::runtime::Groups;
use crate::handlers::authorization::AccessControl;
use crate::logs::directories::LogDirs;
use crate::logs::failure::Failure;
use crate::logs::flusher::Flusher;
use crate::logs::table::Partitions;
use crate::metrics::{Metrics, Traffic};
use crate::network::acceptor::ConnectionCounts;
use crate::network::client_quotas::ClientQuotas;
use crate::network::inbox::RequestMemory;
use crate::network::scram_credentials::ScramCredentials;
use crate::raft::active_controller::liveness::ReachableBrokers;
use crate::raft::log::{Lane, METADATA_TOPIC, MetadataLog, RecordError, Recorded, Records};
use crate::replicas::assignment::Unopened;
use crate::replicas::fetch_session::{FetchSessions, TopicKey};
use crate::replicas::fetcher::Followers;
use crate::replicas::partition::Partition;
use crate::replicas::throttle::ReplicationThrottle;
use crate::replicas::truncation::WaitingCuts;

/// The client id with which Kafka's own admin code may write to internal topics.
const ADMIN_CLIENT_ID: &str = "__admin_client";

/// How many logs are created at once.
const CREATE_CONCURRENCY: usize = 16;

/// A listener with its port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BoundListener {
    pub(crate) name: String,
    pub(crate) role: ListenerRole,
    pub(crate) security_protocol: SecurityProtocol,
    /// The port that is bound.
    pub(crate) port: u16,
    /// What clients are told.
    pub(crate) advertised_host: String,
    pub(crate) advertised_port: u16,
}

impl BoundListener {
    pub(crate) fn new(config: &ListenerConfig, port: u16) -> Self {
        Self {
            name: config.name.clone(),
            role: config.role,
            security_protocol: config.security_protocol,
            port,
            advertised_host: config.advertised_host.clone(),
            advertised_port: if config.advertised_port == 0 { port } else { config.advertised_port },
        }
    }
}

/// See the module.
pub(crate) struct Broker<E: Env> {
    pub(crate) env: E,
    pub(crate) config: Arc<NodeConfig>,
    pub(crate) log_dirs: LogDirs<E>,
    pub(crate) files: Arc<FileCache<E>>,
    pub(crate) listeners: Vec<BoundListener>,
    pub(crate) metadata: Arc<MetadataLog<E>>,
    image: ArcSwap<MetadataImage>,
    /// -1 until this incarnation is registered.
    epoch: AtomicI64,
    registered: Notify,
    pub(crate) heartbeats: Mutex<Heartbeats>,
    pub(crate) reachable_brokers: ReachableBrokers,
    pub(crate) incarnation_id: Uuid,
    /// Whether it is on its way out of the cluster.
    pub(crate) is_leaving: AtomicBool,
    pub(crate) partitions: Partitions<E>,
    pub(crate) unopened: Unopened,
    pub(crate) groups: Arc<Groups<E>>,
    pub(crate) fetch_sessions: FetchSessions,
    pub(crate) producer_ids: ProducerIds,
    pub(crate) request_memory: RequestMemory,
    pub(crate) flusher: Arc<Flusher<E>>,
    pub(crate) followers: Followers<E>,
    pub(crate) waiting_cuts: WaitingCuts<E>,
    /// An ISR should change at once.
    pub(crate) isr_due: Notify,
    /// A partition waits for its [longest log](crate::replicas::longest_log).
    pub(crate) comparison_due: Notify,
    pub(crate) leader_throttle: ReplicationThrottle,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) connection_counts: ConnectionCounts,
    /// `None` without an authorizer.
    pub(crate) access_control: Option<Arc<AccessControl>>,
    pub(crate) client_quotas: ClientQuotas,
    pub(crate) credentials: ScramCredentials,
    pub(crate) failure: Arc<Failure>,
    /// Whether the node's tasks shall end.
    stopping: watch::Sender<bool>,
}

impl<E: Env> Broker<E> {
    /// Whether brokers may replicate by this listener.
    pub(crate) fn may_replicate_by(&self, listener: &BoundListener) -> bool {
        !self.config.replicates_by_own_listener || listener.name == self.config.inter_broker_listener
    }

    pub(crate) fn new(
        env: E,
        config: Arc<NodeConfig>,
        log_dirs: LogDirs<E>,
        files: Arc<FileCache<E>>,
        listeners: Vec<BoundListener>,
        metadata: Arc<MetadataLog<E>>,
    ) -> Self {
        let session_timeout = config.cluster.broker_session_timeout;
        let heartbeats =
            Heartbeats::at_leadership(&MetadataImage::default(), session_timeout, Offset(0), env.now());
        // A request larger than the whole memory could never be read.
        let request_memory = config.request_memory_bytes.max(config.request_bytes_max);
        let metrics = Arc::<Metrics>::default();
        let failure = Arc::new(Failure::new(config.log_dirs.clone(), Arc::clone(&metrics)));
        let incarnation_id = Uuid::from_random(|| env.random_u64());
        let authorizer = config.security.authorizer.clone();
        Self {
            access_control: authorizer
                .map(|config| Arc::new(AccessControl::new(config, Arc::clone(&metrics)))),
            client_quotas: ClientQuotas::new(&env, &config.security.quota_windows, env.random_u64()),
            credentials: ScramCredentials::default(),
            image: ArcSwap::from_pointee(MetadataImage::default()),
            epoch: AtomicI64::new(-1),
            registered: Notify::new(),
            heartbeats: Mutex::new(heartbeats),
            reachable_brokers: ReachableBrokers::default(),
            incarnation_id,
            is_leaving: AtomicBool::new(false),
            partitions: Partitions::default(),
            unopened: Unopened::default(),
            groups: Arc::new(Groups::new(env.clone(), config.groups.clone(), Arc::clone(&failure))),
            fetch_sessions: FetchSessions::new(config.fetch_session_slots),
            producer_ids: ProducerIds::default(),
            request_memory: RequestMemory::new(request_memory),
            flusher: Arc::new(Flusher::default()),
            isr_due: Notify::new(),
            comparison_due: Notify::new(),
            followers: Followers::default(),
            waiting_cuts: WaitingCuts::default(),
            leader_throttle: ReplicationThrottle::of_leader(),
            metrics,
            connection_counts: ConnectionCounts::default(),
            failure,
            stopping: watch::Sender::new(false),
            env,
            config,
            log_dirs,
            files,
            listeners,
            metadata,
        }
    }

    /// The metadata that this node acts on.
    pub(crate) fn image(&self) -> Arc<MetadataImage> {
        self.image.load_full()
    }

    pub(crate) fn set_image(&self, image: Arc<MetadataImage>) {
        let before = self.image();
        // An image without a metadata version precedes the first record.
        if image.features.metadata_version().is_some() {
            // First, so that no new topic is served under old ACLs.
            self.access_control.iter().for_each(|control| control.update(&before, &image));
            self.client_quotas.update(&before, &image);
            self.credentials.update(&image);
        }
        self.image.store(image);
    }

    /// The epoch of this incarnation's registration; -1 before it is registered.
    pub(crate) fn epoch(&self) -> BrokerEpoch {
        BrokerEpoch(self.epoch.load(Ordering::Acquire))
    }

    pub(crate) fn set_epoch(&self, epoch: BrokerEpoch) {
        self.epoch.store(epoch.0, Ordering::Release);
        self.registered.notify_waiters();
    }

    /// Ends once this incarnation is registered.
    pub(crate) async fn registered(&self) {
        loop {
            let registered = self.registered.notified();
            if self.epoch().0 >= 0 {
                return;
            }
            registered.await;
        }
    }

    /// The cluster's id.
    pub(crate) fn cluster_id(&self) -> &str {
        self.log_dirs.all[0].log_dir.cluster_id()
    }

    /// The configuration as this node sees it, with an image.
    pub(crate) fn configs<'a>(&'a self, image: &'a MetadataImage) -> NodeConfigs<'a> {
        NodeConfigs { node: self.config.node_id, file: &self.config.static_config, image }
    }

    /// Decides over the metadata, as the active controller, and waits until this node acts on it.
    pub(crate) async fn decide<R>(
        &self,
        decide: impl FnOnce(&Context<'_>) -> Decision<R>,
    ) -> Result<R, RecordError> {
        self.recorded(self.metadata.decide(|image, next_offset| self.decided(image, next_offset, decide)))
            .await
    }

    /// As [`Broker::decide`], for the first decision of a new leader of the quorum.
    pub(crate) async fn activate<R>(
        &self,
        decide: impl FnOnce(&Context<'_>) -> Decision<R>,
    ) -> Result<R, RecordError> {
        self.recorded(self.metadata.activate(|image, next_offset| self.decided(image, next_offset, decide)))
            .await
    }

    fn decided<R>(
        &self,
        image: &MetadataImage,
        next_offset: Offset,
        decide: impl FnOnce(&Context<'_>) -> Decision<R>,
    ) -> (Records, R) {
        let (node, file) = (self.config.node_id, &self.config.static_config);
        let decision = decide(&Context { node, image, file, next_offset, now: self.env.now() });
        self.metrics.decided(image, &decision.records);
        (decision.records, decision.response)
    }

    async fn recorded<R>(&self, decided: Result<(R, Recorded), RecordError>) -> Result<R, RecordError> {
        if let Err(RecordError::Append(AppendError::Storage(error))) = &decided {
            let at = TopicPartition { topic: METADATA_TOPIC.to_owned(), partition: PartitionIndex(0) };
            self.storage_failed(&at, error);
        }
        let (response, recorded) = decided?;
        match self.metadata.committed(recorded).await {
            true => Ok(response),
            false => Err(RecordError::NotLeader),
        }
    }

    /// What the active controller answers, which is this node or another that is asked, in no higher `version`.
    pub(crate) async fn ask_controller<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
        decide: impl FnOnce(&Context<'_>) -> Decision<R::Response>,
    ) -> Result<R::Response, RecordError> {
        match self.metadata.is_active() {
            true => self.decide(decide).await,
            false => self.forward(request, version).await,
        }
    }

    /// Asks the active controller, which is another node, in this node's own name.
    pub(crate) async fn forward<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
    ) -> Result<R::Response, RecordError> {
        self.with_controller(Duration::ZERO, |connection| async move {
            let version = connection.version_of::<R>(version)?;
            Ok(connection.request_at(request, version, self.config.request_timeout).await?)
        })
        .await
    }

    /// Runs `exchange` with the active controller, which may respond for `grace` after it is known to be active no more.
    pub(crate) async fn with_controller<T, F: Future<Output = Result<T, RecordError>>>(
        &self,
        grace: Duration,
        exchange: impl FnOnce(client::Connection<E>) -> F,
    ) -> Result<T, RecordError> {
        let mut leader = self.metadata.leader();
        let asked = *leader.borrow_and_update();
        let other = asked.node.filter(|node| *node != self.config.node_id).ok_or(RecordError::NotLeader)?;
        let answer = async { exchange(self.metadata.connection(other, Lane::Controller).await?).await };
        let replaced = async {
            let _ = leader.wait_for(|leader| *leader != asked).await;
            self.env.sleep(grace).await;
        };
        tokio::select! {
            biased;
            answer = answer => answer,
            // Who leads no more may never answer.
            () = replaced => Err(RecordError::NotLeader),
        }
    }

    /// Counts traffic of a partition, or of one that is not here.
    pub(crate) fn count(&self, partition: Option<&Partition<E>>, kind: Traffic, count: u64) {
        self.metrics.traffic.add(kind, count);
        if let Some(partition) = partition {
            partition.traffic.add(kind, count);
        }
    }

    /// Whether clients may not write to a topic, since coordinators keep their state in it.
    pub(crate) fn is_reserved_for_coordinators(&self, topic: &str, client_id: &Option<String>) -> bool {
        model::is_internal_topic(topic) && client_id.as_deref() != Some(ADMIN_CLIENT_ID)
    }

    /// A partition by its topic's name, or what to answer where it is not here.
    pub(crate) fn partition(&self, topic: &str, partition: i32) -> Result<Arc<Partition<E>>, ErrorCode> {
        let found = self.partitions.by_name(topic, partition);
        found.ok_or_else(|| self.unknown_partition(&TopicKey::Name(topic.into()), partition))
    }

    /// What to answer for a partition that is not here.
    pub(crate) fn unknown_partition(&self, topic: &TopicKey, partition: i32) -> ErrorCode {
        let image = self.image.load();
        let known = match topic {
            TopicKey::Id(id) => image.topic_by_id(*id),
            TopicKey::Name(name) => image.topic(name),
        };
        let registration = known.and_then(|topic| topic.partitions.get(&PartitionIndex(partition)));
        match (registration, topic) {
            (Some(registration), _) if registration.leader != self.config.node_id => {
                ErrorCode::NotLeaderOrFollower
            }
            (None, TopicKey::Id(_)) if known.is_none() => ErrorCode::UnknownTopicId,
            _ => ErrorCode::UnknownTopicOrPartition,
        }
    }

    /// Takes note of a failed disk; see [`Failure`].
    pub(crate) fn storage_failed(&self, at: &TopicPartition, error: &StorageError) {
        self.failure.storage_failed(at, error);
    }

    /// Takes note of why nothing was appended, as far as the disk is at fault; see [`Failure`].
    pub(crate) fn append_failed(&self, partition: &Partition<E>, error: &AppendError) {
        match error {
            AppendError::Storage(error) => self.storage_failed(&partition.at, error),
            AppendError::LogCorrupt(error) => self.failure.read_failed(partition, error),
            _ => {}
        }
    }

    /// Takes note of why a log was not flushed; see [`Failure`].
    pub(crate) fn log_failed(&self, at: &TopicPartition, error: &LogError) {
        self.failure.log_failed(at, error);
    }

    /// Runs a task that ends with the node.
    pub(crate) fn spawn(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        let mut stopping = self.stopping.subscribe();
        self.env.spawn(name, async move {
            tokio::select! {
                biased;
                _ = stopping.wait_for(|stopping| *stopping) => {}
                () = task => {}
            }
        });
    }

    /// Ends all tasks of [`Broker::spawn`] where they stand.
    pub(crate) fn end_tasks(&self) {
        self.stopping.send_replace(true);
    }

    /// Whether the node's logs are being closed, or are so already.
    pub(crate) fn is_stopping(&self) -> bool {
        *self.stopping.borrow()
    }

    /// Creates the files of logs that have none, several at once: each waits for the disk. What fails here fails again for
    /// who appends.
    pub(crate) async fn create_logs(&self, mut partitions: Vec<Arc<Partition<E>>>) {
        partitions.retain(|partition| !partition.with(|log| log.has_files()));
        let creating = partitions.into_iter().map(|partition| {
            let env = self.env.clone();
            async move { drop(partition.create(&env).await) }
        });
        let creating: Vec<_> = creating.collect();
        stream::iter(creating).buffer_unordered(CREATE_CONCURRENCY).collect::<()>().await;
    }

    /// Makes the node stop.
    pub(crate) fn fail(&self, reason: String) {
        self.failure.fail(reason);
    }

    /// Ends with the reason once the node must stop.
    pub(crate) async fn failed(&self) -> String {
        self.failure.failed().await
    }
}
