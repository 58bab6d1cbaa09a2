//! The context that all parts of a node share: the environment, the configuration, the node's identity and its tasks.

mod expiry_clock;
mod failure;
mod peer_failures;
mod policy_reporter;
mod stall_lock;
mod turn;

use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::task::Poll;
use std::time::Duration;

use controller::PolicyState;
use controller::config::{BrokerSetting, NodeConfigs, SettingValue};
use env::Env;
use futures::FutureExt;
use futures::future::BoxFuture;
use image::{BrokerRegistration, MetadataImage};
use model::{BrokerEpoch, TimestampMs, Uuid};
use security::audit::{AuditLog, Origin};
use tokio::sync::{Notify, oneshot, watch};

use crate::config::{AuditConfig, DynamicConfig, NodeConfig};
use crate::metrics::Metrics;
use expiry_clock::ExpiryClock;
use policy_reporter::PolicyReporter;

pub use failure::NodeFailure;
pub(crate) use peer_failures::PeerFailures;
pub(crate) use stall_lock::{STALL_CHECK_INTERVAL, StallLock};
pub(crate) use turn::Turn;

/// The state of a node that belongs to no single part. It refers to none of them.
pub(crate) struct NodeContext<E: Env> {
    pub(crate) env: E,
    pub(crate) config: NodeConfig,
    /// The keys that can change at run time.
    pub(crate) dynamic: watch::Sender<DynamicConfig>,
    /// Whether `dynamic` has zones of clients. Reading this takes no lock that all requests would share.
    has_client_zones: AtomicBool,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) audit: Arc<AuditLog>,
    /// The topic policies of the published image. The active controller has its own, and never waits for these.
    pub(crate) policies: PolicyState,
    pub(crate) policy_reporter: PolicyReporter,
    /// Distinguishes this process from earlier ones with the same node id.
    pub(crate) incarnation_id: Uuid,
    cluster_id: String,
    expiry_clock: ExpiryClock,
    /// The broker epoch; -1 until this incarnation is registered.
    epoch: AtomicI64,
    registered: Notify,
    stopping: watch::Sender<bool>,
    /// The first reason why the node must stop.
    failure: watch::Sender<Option<NodeFailure>>,
}

impl<E: Env> NodeContext<E> {
    pub(crate) fn new(env: E, config: NodeConfig, cluster_id: String) -> Self {
        let dynamic = DynamicConfig::new(&config, &MetadataImage::default());
        Self {
            incarnation_id: Uuid::from_random(|| env.random_u64()),
            has_client_zones: AtomicBool::new(!dynamic.client_zones.is_empty()),
            dynamic: watch::Sender::new(dynamic),
            expiry_clock: ExpiryClock::new(&env),
            audit: Arc::new(audit_log(env.clone(), &config, &cluster_id)),
            env,
            config,
            metrics: Arc::default(),
            policies: PolicyState::default(),
            policy_reporter: PolicyReporter::default(),
            cluster_id,
            epoch: AtomicI64::new(-1),
            registered: Notify::new(),
            stopping: watch::Sender::new(false),
            failure: watch::Sender::new(None),
        }
    }

    pub(crate) fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    /// Applies the dynamic configs of `image`.
    pub(crate) fn reconfigure(&self, image: &MetadataImage) {
        let now = DynamicConfig::new(&self.config, image);
        self.has_client_zones.store(!now.client_zones.is_empty(), Ordering::Relaxed);
        self.dynamic.send_if_modified(|known| std::mem::replace(known, now) != *known);
    }

    /// The zone that `ottla.client.zones` gives an address.
    pub(crate) fn zone_of(&self, address: IpAddr) -> Option<Arc<str>> {
        if !self.has_client_zones.load(Ordering::Relaxed) {
            return None;
        }
        self.dynamic.borrow().client_zones.find(address).cloned()
    }

    /// Whether consumers are sent to a follower in their zone (KIP-392).
    pub(crate) fn has_follower_reads(&self) -> bool {
        self.config.has_rack_aware_replica_selector || self.has_client_zones.load(Ordering::Relaxed)
    }

    /// Whether both this node and `other` have a rack, and those differ.
    pub(crate) fn is_in_other_zone(&self, other: &BrokerRegistration) -> bool {
        self.config.rack.is_some() && other.rack.is_some() && other.rack != self.config.rack
    }

    /// The [time](expiry_clock) with which to compare the stored timestamp of something that is kept for `lifetime`.
    pub(crate) fn expiry_time(&self, lifetime: Duration) -> TimestampMs {
        self.expiry_clock.read(&self.env, lifetime)
    }

    /// This node's static configuration, combined with the dynamic configs of `image`.
    pub(crate) fn configs<'a>(&'a self, image: &'a MetadataImage) -> NodeConfigs<'a> {
        NodeConfigs { node: self.config.node_id, file: &self.config.static_config, image }
    }

    /// Whether clients must wait for a restore. Without a bucket it costs no lookup.
    pub(crate) fn is_restoring(&self, image: &MetadataImage) -> bool {
        self.config.remote.is_some() && image.is_restoring()
    }

    /// Whether `image` has the broker registration of this process, and not that of an earlier one.
    pub(crate) fn is_registered_in(&self, image: &MetadataImage) -> bool {
        let registration = image.cluster.brokers.get(&self.config.node_id);
        registration.is_some_and(|registration| registration.incarnation_id == self.incarnation_id)
    }

    /// The epoch of this incarnation's registration; -1 before it is registered.
    pub(crate) fn epoch(&self) -> BrokerEpoch {
        BrokerEpoch(self.epoch.load(Ordering::Acquire))
    }

    pub(crate) fn set_epoch(&self, epoch: BrokerEpoch) {
        self.epoch.store(epoch.0, Ordering::Release);
        self.registered.notify_waiters();
    }

    /// Completes once this incarnation is registered.
    pub(crate) async fn registered(&self) {
        loop {
            let registered = self.registered.notified();
            if self.epoch().0 >= 0 {
                return;
            }
            registered.await;
        }
    }

    /// Runs `action` on `part` after each `interval`, until the node stops.
    pub(crate) fn spawn_periodic<T: Send + Sync + 'static, F: Future<Output = ()> + Send + 'static>(
        &self,
        name: &'static str,
        interval: Duration,
        part: &Arc<T>,
        action: impl Fn(Arc<T>) -> F + Send + 'static,
    ) {
        let env = self.env.clone();
        let part = Arc::clone(part);
        self.spawn(name, async move {
            loop {
                env.sleep(interval).await;
                action(Arc::clone(&part)).await;
            }
        });
    }

    /// The effective value of a broker setting that is a number, and not negative.
    pub(crate) fn setting<T: SettingValue + Into<i64>>(
        &self,
        image: &MetadataImage,
        setting: BrokerSetting<T>,
    ) -> u64 {
        self.configs(image).broker_value(setting).into().unsigned_abs()
    }

    /// Spawns a task that is cancelled when the node stops.
    pub(crate) fn spawn(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        self.spawn_on(&self.env, name, task);
    }

    /// Like [`NodeContext::spawn`], and returns a future of the task's output. The task goes on if that is dropped.
    pub(crate) fn spawn_with_output<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
        &self,
        name: &'static str,
        task: F,
    ) -> impl Future<Output = T> + use<E, T, F> {
        let (sender, ended) = oneshot::channel();
        self.spawn(name, async move { drop(sender.send(task.await)) });
        output_of(ended)
    }

    /// Like [`NodeContext::spawn`], on the threads that are [reserved](Env::reserved) for the quorum and heartbeats. The
    /// task must not lock a partition.
    pub(crate) fn spawn_reserved(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        self.spawn_on(&self.env.reserved(), name, task);
    }

    /// Like [`NodeContext::spawn`], on the threads of `env`.
    pub(crate) fn spawn_on(
        &self,
        env: &E,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        // Unboxed, the outer future would have space for it twice: as an argument, and as polled.
        env.spawn(name, until_stopped(self.stopping.subscribe(), Box::pin(task)));
    }

    /// Cancels all tasks of [`NodeContext::spawn`].
    pub(crate) fn cancel_tasks(&self) {
        self.stopping.send_replace(true);
    }

    /// Whether the node's logs are being closed or are closed.
    pub(crate) fn is_stopping(&self) -> bool {
        *self.stopping.borrow()
    }

    /// Makes the node stop.
    pub(crate) fn fail(&self, reason: NodeFailure) {
        self.failure.send_if_modified(|known| {
            let is_first = known.is_none();
            if is_first {
                *known = Some(reason);
            }
            is_first
        });
    }

    /// Completes with the reason once the node must stop.
    pub(crate) async fn failed(&self) -> NodeFailure {
        let mut reason = self.failure.subscribe();
        // The guard must be dropped before the next await, so that the future is `Send`.
        let reason = reason.wait_for(Option::is_some).await.ok().and_then(|reason| reason.clone());
        match reason {
            Some(reason) => reason,
            None => std::future::pending().await,
        }
    }
}

/// Runs `task` until `stopping` becomes true or its sender is dropped. It must be the whole future of a task.
///
/// Polling a channel takes a lock that all tasks of the node share. So it is polled once, which makes it wake this task,
/// and each later poll only reads its version.
async fn until_stopped(mut stopping: watch::Receiver<bool>, mut task: BoxFuture<'static, ()>) {
    let observer = stopping.clone();
    let mut stopped = pin!(stopping.wait_for(|stopping| *stopping).map(drop));
    if futures::poll!(&mut stopped).is_ready() {
        return;
    }

    poll_fn(|context| match observer.has_changed() {
        Ok(false) => task.as_mut().poll(context),
        Ok(true) | Err(_) => Poll::Ready(()),
    })
    .await;
}

fn audit_log<E: Env>(env: E, config: &NodeConfig, cluster_id: &str) -> AuditLog {
    let AuditConfig { policy, sink } = config.audit.clone();
    let origin = Origin { program: "ottla-broker", node: Some((cluster_id.to_owned(), config.node_id)) };
    let clock = Box::new(move || env.wall_clock());
    AuditLog::new(policy, origin, sink, clock, config.memory.audit_repeat_bytes())
}

/// Starts a log operation in its own task, so that it completes even if the caller is cancelled. A cancelled fsync could
/// fail unnoticed, and a cancelled truncation would leave truncated records in the file.
pub(crate) fn spawn_detached<E: Env, T: Send + 'static, F: Future<Output = T> + Send + 'static>(
    env: &E,
    name: &'static str,
    work: F,
) -> impl Future<Output = T> + use<E, T, F> {
    let (sender, ended) = oneshot::channel();
    env.spawn(name, async move {
        // The caller may have been cancelled.
        let _ = sender.send(work.await);
    });
    output_of(ended)
}

async fn output_of<T>(ended: oneshot::Receiver<T>) -> T {
    match ended.await {
        Ok(output) => output,
        // The node is stopping.
        Err(_) => std::future::pending().await,
    }
}
