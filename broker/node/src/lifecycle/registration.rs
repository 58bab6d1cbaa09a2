//! Registration with the active controller, heartbeats and controlled shutdown.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use client::FailureStreak;
use controller::{
    decide_broker_heartbeat, decide_register_broker, decide_register_controller, supported_features,
};
use env::Env;
use model::{BrokerEpoch, ErrorCode, Uuid};
use wire::broker_registration_request::Listener;
use wire::{BrokerHeartbeatRequest, BrokerRegistrationRequest, ControllerRegistrationRequest};
use wire::{broker_registration_request, controller_registration_request};

use super::{Node, StartError};
use crate::config::{ListenerConfig, ListenerRole};
use crate::context::{NodeContext, NodeFailure};
use crate::network::BoundListener;
use crate::raft::{ControllerChannel, MetadataCache, MetadataLog, RecordError};
use crate::replicas::Logs;

/// The errors of a controller that is overloaded or out of disk space. All others are permanent.
const RETRIABLE_ERRORS: [ErrorCode; 2] = [ErrorCode::RequestTimedOut, ErrorCode::KafkaStorageError];
/// The backoff before a request to the controller is retried.
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// This node's membership in the cluster: its registration, heartbeats and controlled shutdown.
pub(super) struct Membership<E: Env> {
    pub(super) node: Arc<NodeContext<E>>,
    pub(super) raft: Arc<MetadataLog<E>>,
    pub(super) metadata: Arc<MetadataCache>,
    pub(super) controller: Arc<ControllerChannel<E>>,
    pub(super) logs: Arc<Logs<E>>,
    pub(super) listeners: Vec<BoundListener>,
    /// Whether a controlled shutdown has begun.
    pub(super) is_leaving: AtomicBool,
}

impl<E: Env> Node<E> {
    /// Registers the advertised addresses of these listeners, if the metadata has others for this broker. The broker keeps
    /// its epoch and its leaderships. Listeners that it has not registered, and those of controllers, are ignored.
    ///
    /// # Errors
    /// If the controller refuses or does not respond in time. Call again.
    pub async fn advertise(&self, listeners: &[ListenerConfig]) -> Result<(), StartError> {
        let amending = self.membership.amend_registration(listeners);
        let outcome = env::timeout(&self.context.env, self.context.config.request_timeout, amending).await;
        outcome.unwrap_or_else(|| {
            Err(StartError::Failed(NodeFailure::new("no active controller responded in time")))
        })
    }
}

impl<E: Env> Membership<E> {
    /// This controller's listeners and supported features.
    pub(super) fn controller_registration(&self) -> ControllerRegistrationRequest {
        ControllerRegistrationRequest {
            controller_id: self.node.config.node_id.0,
            incarnation_id: self.node.incarnation_id,
            zk_migration_ready: false,
            listeners: self.endpoints(ListenerRole::Controller, |listener| {
                controller_registration_request::Listener {
                    name: listener.name,
                    host: listener.host,
                    port: listener.port,
                    security_protocol: listener.security_protocol,
                }
            }),
            features: features(self.node.config.remote.is_some(), |name, min, max| {
                controller_registration_request::Feature {
                    name,
                    min_supported_version: min,
                    max_supported_version: max,
                }
            }),
        }
    }

    /// Registers this controller with the active one. Does nothing on the active controller, which registers itself, or
    /// on a broker-only node.
    pub(super) async fn register_controller(&self) -> Result<(), StartError> {
        if self.raft.is_active() || !self.node.config.has_role(ListenerRole::Controller) {
            return Ok(());
        }
        let request = self.controller_registration();
        let decide = |context: &controller::Context<'_>| decide_register_controller(context, &request);
        let response = self.request_with_retries(&request, decide, |response| response.error_code).await?;
        self.check_registered(response.error_code)
    }

    /// Registers this incarnation with the active controller, and waits until it is unfenced.
    pub(super) async fn register_broker(
        &self,
        previous_epoch: Option<BrokerEpoch>,
    ) -> Result<(), StartError> {
        let image = self.metadata.image();
        let log_dirs = self.logs.dirs.ids();
        // A missing directory makes the shutdown unclean: it may have held replicas that the metadata places elsewhere.
        let mut before =
            image.cluster.brokers.get(&self.node.config.node_id).into_iter().flat_map(|own| &own.log_dirs);
        let previous_epoch = previous_epoch.filter(|_| before.all(|dir| log_dirs.contains(dir)));
        let request = BrokerRegistrationRequest {
            previous_broker_epoch: previous_epoch.map_or(-1, |epoch| epoch.0),
            ..self.broker_registration(self.endpoints(ListenerRole::Broker, |listener| listener), log_dirs)
        };
        let response = loop {
            let response = self.send_registration(&request).await?;
            // The session of this broker's previous incarnation has not expired yet.
            if ErrorCode::from_code(response.error_code) != ErrorCode::DuplicateBrokerRegistration {
                break response;
            }
            tracing::info!(
                "waiting for the controller to expire the session of this broker's previous incarnation"
            );
            self.node.env.sleep(self.node.config.cluster.broker_heartbeat_interval).await;
        };
        self.check_registered(response.error_code)?;
        self.node.set_epoch(BrokerEpoch(response.broker_epoch));

        loop {
            match self.heartbeat().await {
                Ok(response) => {
                    let code = ErrorCode::from_code(response.error_code);
                    if !RETRIABLE_ERRORS.contains(&code) {
                        self.check_registered(response.error_code)?;
                    }
                    if code == ErrorCode::None && !response.is_fenced {
                        self.raft.published().await;
                        return Ok(());
                    }
                }
                Err(error) if error.is_controller_unavailable() => {
                    tracing::debug!(%error, "no active controller yet")
                }
                Err(error) => return Err(error.into()),
            }
            self.node.env.sleep(RETRY_BACKOFF).await;
        }
    }

    /// Registers this incarnation again with other addresses, and with everything else as the metadata has it.
    async fn amend_registration(&self, requested: &[ListenerConfig]) -> Result<(), StartError> {
        let own = self.metadata.image().cluster.brokers.get(&self.node.config.node_id).cloned();
        // Otherwise this would be a new registration, which fences the broker that has the ID now.
        let own = own.filter(|own| own.incarnation_id == self.node.incarnation_id);
        let Some(own) = own.filter(|_| !self.is_leaving.load(Ordering::Acquire)) else { return Ok(()) };
        let mut endpoints = own.listeners.clone();
        for endpoint in &mut endpoints {
            let bound = self.listeners.iter().find(|bound| bound.name == endpoint.listener);
            if let Some((config, bound)) =
                requested.iter().find(|config| config.name == endpoint.listener).zip(bound)
            {
                let listener = BoundListener::new(config, bound.port);
                endpoint.host = listener.advertised_host;
                endpoint.port = listener.advertised_port;
            }
        }

        if endpoints == own.listeners {
            return Ok(());
        }

        let listeners = endpoints.into_iter().map(|endpoint| Listener {
            name: endpoint.listener,
            host: endpoint.host,
            port: endpoint.port,
            security_protocol: endpoint.security_protocol,
        });

        let request = self.broker_registration(listeners.collect(), own.log_dirs.clone());
        let response = self.send_registration(&request).await?;
        self.check_registered(response.error_code)?;
        self.node.set_epoch(BrokerEpoch(response.broker_epoch));

        let addresses: Vec<String> =
            request.listeners.iter().map(|it| format!("{}://{}:{}", it.name, it.host, it.port)).collect();
        tracing::info!(listeners = addresses.join(","), "registered new advertised listeners");
        Ok(())
    }

    fn broker_registration(
        &self,
        listeners: Vec<Listener>,
        log_dirs: Vec<Uuid>,
    ) -> BrokerRegistrationRequest {
        let feature = |name, min, max| broker_registration_request::Feature {
            name,
            min_supported_version: min,
            max_supported_version: max,
        };
        let mut features = features(self.node.config.remote.is_some(), feature);
        let durability = if self.logs.flushes_every_write {
            controller::FSYNC_LEVEL
        } else {
            controller::REPLICATION_LEVEL
        };
        features.push(feature(controller::DURABILITY_FEATURE.to_owned(), 0, durability));
        if self.node.config.transport.is_some() {
            features.push(feature(controller::TRANSPORT_FEATURE.to_owned(), 0, 1));
        }

        BrokerRegistrationRequest {
            broker_id: self.node.config.node_id.0,
            cluster_id: self.node.cluster_id().to_owned(),
            incarnation_id: self.node.incarnation_id,
            listeners,
            features,
            rack: self.node.config.rack.clone(),
            log_dirs,
            previous_broker_epoch: -1,
            ..BrokerRegistrationRequest::default()
        }
    }

    async fn send_registration(
        &self,
        request: &BrokerRegistrationRequest,
    ) -> Result<wire::BrokerRegistrationResponse, StartError> {
        let decide = |context: &controller::Context<'_>| {
            decide_register_broker(
                context,
                &mut self.controller.local.heartbeats.lock(),
                self.node.cluster_id(),
                request,
            )
        };
        self.request_with_retries(request, decide, |response| response.error_code).await
    }

    /// Retries a request until an active controller responds without a retriable error.
    async fn request_with_retries<R: wire::Request>(
        &self,
        request: &R,
        decide: impl Fn(&controller::Context<'_>) -> controller::Decision<R::Response> + Copy,
        error_code: impl Fn(&R::Response) -> i16,
    ) -> Result<R::Response, StartError> {
        loop {
            let result = self.controller.request(request, decide).await;
            match result.and_then(|response| from_active(error_code(&response), response)) {
                Err(error) if error.is_controller_unavailable() => {
                    tracing::debug!(%error, "no active controller yet");
                    self.node.env.sleep(RETRY_BACKOFF).await;
                }
                Ok(response) if RETRIABLE_ERRORS.contains(&ErrorCode::from_code(error_code(&response))) => {
                    let error = ErrorCode::from_code(error_code(&response));
                    tracing::debug!(%error, "the active controller returned a retriable error; retrying");
                    self.node.env.sleep(RETRY_BACKOFF).await;
                }
                result => {
                    let response = result?;
                    self.raft.published().await;
                    return Ok(response);
                }
            }
        }
    }

    /// Sends heartbeats, and logs when they start or stop failing. Also sends one immediately when another broker begins
    /// a controlled shutdown, because that waits until all brokers have seen its leaderships move, and when a
    /// directory is cordoned or uncordoned.
    pub(super) async fn heartbeat_loop(self: Arc<Self>) {
        let interval = self.node.config.cluster.broker_heartbeat_interval;
        let mut commits = self.raft.publications();
        let leaving_count = || {
            let image = self.metadata.image();
            image.cluster.brokers.values().filter(|other| other.in_controlled_shutdown).count()
        };
        let mut known_count = leaving_count();
        let mut known_cordons = self.cordoned_dirs();
        let mut is_connected = true;
        let mut is_fenced = false;
        let mut streak = FailureStreak::default();
        let mut pause = interval;
        let mut limit = interval;
        loop {
            let has_news = commits.wait_for(|_| {
                let before = std::mem::replace(&mut known_count, leaving_count());
                let cordons_before = std::mem::replace(&mut known_cordons, self.cordoned_dirs());
                known_count > before || known_cordons != cordons_before
            });
            env::timeout(&self.node.env, pause, has_news).await;

            let result = self.heartbeat_within(&mut limit).await;
            // A heartbeat that timed out has used up the interval, and the session must not expire over it.
            pause = if result.is_none() { RETRY_BACKOFF } else { interval };

            let was_connected = std::mem::replace(&mut is_connected, matches!(result, Some(Ok(_))));
            match result {
                Some(Ok(response)) => {
                    streak.record_success();
                    if !was_connected {
                        tracing::info!("heartbeats to the active controller succeed again");
                    }
                    let is_leaving = self.is_leaving.load(Ordering::Acquire);
                    let was_fenced = std::mem::replace(&mut is_fenced, response.is_fenced && !is_leaving);
                    if is_fenced && !was_fenced {
                        tracing::warn!(
                            "the controller has fenced this broker; it leads no partitions until its heartbeats unfence it"
                        );
                    }
                }
                Some(Err(RecordError::NotLeader)) if was_connected => {
                    tracing::warn!(
                        error = "it has changed, or this node has lost contact with it",
                        "failed to send a heartbeat to the active controller; retrying. Check the controller quorum"
                    )
                }
                Some(Err(error)) if was_connected => {
                    tracing::warn!(%error,
                        "failed to send a heartbeat to the active controller; retrying. Check the controller quorum")
                }
                None => {
                    let is_lasting = streak.record_failure(self.node.env.now()).is_some();
                    if was_connected || is_lasting {
                        tracing::warn!(
                            controller = self.controller.describe_target(),
                            "heartbeat to the active controller timed out; retrying on a new connection. Check the controller quorum"
                        )
                    }
                }
                // The controller channel reports errors that last.
                Some(Err(_)) => {}
            }
        }
    }

    /// Requests a controlled shutdown, after which this broker leads no partitions. Gives up after the broker session
    /// timeout.
    pub(super) async fn leave(&self) -> Result<(), RecordError> {
        if !self.node.config.has_role(ListenerRole::Broker)
            || !self.node.config.cluster.has_controlled_shutdown
        {
            return Ok(());
        }

        self.is_leaving.store(true, Ordering::Release);
        let end = self.node.env.now() + self.node.config.cluster.broker_session_timeout;
        let mut limit = self.node.config.cluster.broker_heartbeat_interval;
        loop {
            let has_timed_out = self.node.env.now() >= end;
            let result = if has_timed_out {
                Some(self.heartbeat().await)
            } else {
                self.heartbeat_within(&mut limit).await
            };
            match result {
                Some(Ok(response)) if response.should_shut_down || has_timed_out => return Ok(()),
                Some(Err(error)) if !error.is_controller_unavailable() || has_timed_out => return Err(error),
                _ => self.node.env.sleep(RETRY_BACKOFF).await,
            }
        }
    }

    /// Sends one heartbeat; `None` if it times out. The next then uses a new connection, long before the request timeout
    /// would close a dead one. It also gets a longer `limit`, because connecting and logging in may be what takes long.
    async fn heartbeat_within(
        &self,
        limit: &mut Duration,
    ) -> Option<Result<wire::BrokerHeartbeatResponse, RecordError>> {
        let config = &self.node.config.cluster;
        let result = env::timeout(&self.node.env, *limit, self.heartbeat()).await;
        if result.is_some() {
            *limit = config.broker_heartbeat_interval;
        } else {
            *limit = (*limit * 2).min(config.broker_session_timeout);
            self.controller.reconnect();
        }
        result
    }

    /// Sends one heartbeat, which also requests the controlled shutdown once that has begun.
    pub(super) async fn heartbeat(&self) -> Result<wire::BrokerHeartbeatResponse, RecordError> {
        let request = BrokerHeartbeatRequest {
            broker_id: self.node.config.node_id.0,
            broker_epoch: self.node.epoch().0,
            current_metadata_offset: self.raft.published_offset().plus(-1).0,
            want_shut_down: self.is_leaving.load(Ordering::Acquire),
            cordoned_log_dirs: self.unreported_cordoned_dirs(),
            ..BrokerHeartbeatRequest::default()
        };

        let decide = |context: &controller::Context<'_>| {
            decide_broker_heartbeat(context, &mut self.controller.local.heartbeats.lock(), &request)
        };
        let response = self.controller.request(&request, decide).await?;
        from_active(response.error_code, response)
    }

    /// The cordoned directories, if they differ from the registration.
    fn unreported_cordoned_dirs(&self) -> Option<Vec<Uuid>> {
        let cordoned = self.cordoned_dirs();
        let image = self.metadata.image();
        let reported = image.cluster.brokers.get(&self.node.config.node_id)?.cordoned_log_dirs.as_deref();
        (reported.unwrap_or_default() != cordoned).then_some(cordoned)
    }

    fn cordoned_dirs(&self) -> Vec<Uuid> {
        let cordoned = self.logs.dirs.all.iter().filter(|dir| self.logs.is_cordoned(dir));
        cordoned.map(|dir| dir.log_dir.directory_id()).collect()
    }

    fn check_registered(&self, error_code: i16) -> Result<(), StartError> {
        match ErrorCode::from_code(error_code) {
            ErrorCode::None => Ok(()),
            code => Err(StartError::Registration { node: self.node.config.node_id, code }),
        }
    }

    fn endpoints<T>(&self, role: ListenerRole, make: impl Fn(Listener) -> T) -> Vec<T> {
        let of_role = self.listeners.iter().filter(|listener| listener.role == role);
        let endpoints = of_role.map(|listener| Listener {
            name: listener.name.clone(),
            host: listener.advertised_host.clone(),
            port: listener.advertised_port,
            security_protocol: listener.security_protocol.code(),
        });
        endpoints.map(make).collect()
    }
}

/// Maps `NOT_CONTROLLER` to an error: the controller may have lost its leadership before the request arrived.
fn from_active<T>(error_code: i16, response: T) -> Result<T, RecordError> {
    match ErrorCode::from_code(error_code) {
        ErrorCode::NotController => Err(RecordError::NotLeader),
        _ => Ok(response),
    }
}

fn features<T>(has_bucket: bool, make: impl Fn(String, i16, i16) -> T) -> Vec<T> {
    supported_features(has_bucket)
        .into_iter()
        .map(|(name, range)| make(name.to_owned(), range.min, range.max))
        .chain([
            make(controller::MIRROR_FEATURE.to_owned(), 0, controller::MIRROR_FEATURE_LEVEL),
            make(controller::GROUP_KINDS_FEATURE.to_owned(), 0, 1),
            make(controller::POLICY_FEATURE.to_owned(), 0, 1),
        ])
        .collect()
}
