//! Joining the cluster and leaving it, as the active controller records it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use controller::{
    decide_broker_heartbeat, decide_register_broker, decide_register_controller, supported_features,
};
use env::Env;
use model::{BrokerEpoch, ErrorCode, Uuid};
use wire::broker_registration_request::Listener;
use wire::{BrokerHeartbeatRequest, BrokerRegistrationRequest, ControllerRegistrationRequest};
use wire::{broker_registration_request, controller_registration_request};

use super::StartError;
use crate::config::ListenerRole;
use crate::context::NodeContext;
use crate::network::BoundListener;
use crate::raft::{ControllerChannel, MetadataCache, MetadataLog, RecordError};
use crate::replicas::Logs;

/// What a controller says that has much to do, or no room: it may take the node later. Other errors stay.
const PASSING: [ErrorCode; 2] = [ErrorCode::RequestTimedOut, ErrorCode::KafkaStorageError];
/// How long to wait before the controller is asked again.
const RETRY: Duration = Duration::from_millis(50);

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

impl<E: Env> Membership<E> {
    /// Where this controller listens, and what it supports.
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
            features: features(|name, min, max| controller_registration_request::Feature {
                name,
                min_supported_version: min,
                max_supported_version: max,
            }),
        }
    }

    /// Registers this controller with the active one, which registers itself. Does nothing for a node that is none.
    pub(super) async fn register_controller(&self) -> Result<(), StartError> {
        if self.raft.is_active() || !self.node.config.has_role(ListenerRole::Controller) {
            return Ok(());
        }
        let request = self.controller_registration();
        let decide = |context: &controller::Context<'_>| decide_register_controller(context, &request);
        let response = self.until_answered(&request, decide, |response| response.error_code).await?;
        self.check_registered(response.error_code)
    }

    /// Registers this incarnation, with whoever is the active controller, and waits until it is unfenced.
    pub(super) async fn register_broker(
        &self,
        previous_epoch: Option<BrokerEpoch>,
    ) -> Result<(), StartError> {
        let (image, log_dirs) = (self.metadata.image(), self.logs.dirs.ids());
        // Records may have gone with a directory, also of replicas that the controller did not know there.
        let mut before =
            image.cluster.brokers.get(&self.node.config.node_id).into_iter().flat_map(|own| &own.log_dirs);
        let previous_epoch = previous_epoch.filter(|_| before.all(|dir| log_dirs.contains(dir)));
        let request = BrokerRegistrationRequest {
            broker_id: self.node.config.node_id.0,
            cluster_id: self.node.cluster_id().to_owned(),
            incarnation_id: self.node.incarnation_id,
            listeners: self.endpoints(ListenerRole::Broker, |listener| listener),
            features: features(|name, min, max| broker_registration_request::Feature {
                name,
                min_supported_version: min,
                max_supported_version: max,
            }),
            rack: self.node.config.rack.clone(),
            log_dirs,
            previous_broker_epoch: previous_epoch.map_or(-1, |epoch| epoch.0),
            ..BrokerRegistrationRequest::default()
        };
        let decide = |context: &controller::Context<'_>| {
            decide_register_broker(
                context,
                &mut self.controller.local.heartbeats.lock(),
                self.node.cluster_id(),
                &request,
            )
        };
        let response = loop {
            let response = self.until_answered(&request, decide, |response| response.error_code).await?;
            // The controller still waits for the process that was here before.
            if ErrorCode::from_code(response.error_code) != ErrorCode::DuplicateBrokerRegistration {
                break response;
            }
            tracing::info!("wait until the controller has given up the last process of this broker");
            self.node.env.sleep(self.node.config.cluster.broker_heartbeat_interval).await;
        };
        self.check_registered(response.error_code)?;
        self.node.set_epoch(BrokerEpoch(response.broker_epoch));
        loop {
            match self.heartbeat().await {
                Ok(response) => {
                    let code = ErrorCode::from_code(response.error_code);
                    if !PASSING.contains(&code) {
                        self.check_registered(response.error_code)?;
                    }
                    if code == ErrorCode::None && !response.is_fenced {
                        return Ok(());
                    }
                }
                Err(error) if error.is_absence() => tracing::debug!(%error, "no active controller yet"),
                Err(error) => return Err(error.into()),
            }
            self.node.env.sleep(RETRY).await;
        }
    }

    /// Asks until there is an active controller that answers, and can.
    async fn until_answered<R: wire::Request>(
        &self,
        request: &R,
        decide: impl Fn(&controller::Context<'_>) -> controller::Decision<R::Response> + Copy,
        error_code: impl Fn(&R::Response) -> i16,
    ) -> Result<R::Response, StartError> {
        loop {
            let answer = self.controller.request(request, decide).await;
            match answer.and_then(|response| from_active(error_code(&response), response)) {
                Err(error) if error.is_absence() => {
                    tracing::debug!(%error, "no active controller yet");
                    self.node.env.sleep(RETRY).await;
                }
                Ok(response) if PASSING.contains(&ErrorCode::from_code(error_code(&response))) => {
                    let error = ErrorCode::from_code(error_code(&response));
                    tracing::debug!(%error, "the active controller cannot answer now");
                    self.node.env.sleep(RETRY).await;
                }
                answered => return Ok(answered?),
            }
        }
    }

    /// Tells the active controller again and again that this broker is there, and the log when that changes. At once when
    /// another begins to leave, which waits until all know that it leads nothing any more.
    pub(super) async fn heartbeat_loop(self: Arc<Self>) {
        let interval = self.node.config.cluster.broker_heartbeat_interval;
        let mut commits = self.raft.commits();
        let leaving_count = || {
            let image = self.metadata.image();
            image.cluster.brokers.values().filter(|other| other.in_controlled_shutdown).count()
        };
        let mut known_count = leaving_count();
        let (mut is_heard, mut is_fenced) = (true, false);
        loop {
            let another_leaves = commits.wait_for(|_| {
                let before = std::mem::replace(&mut known_count, leaving_count());
                known_count > before
            });
            env::timeout(&self.node.env, interval, another_leaves).await;
            // One that is not answered must not keep the next one from another controller.
            let answer = env::timeout(&self.node.env, interval, self.heartbeat()).await;
            let was_heard = std::mem::replace(&mut is_heard, matches!(answer, Some(Ok(_))));
            match answer {
                Some(Ok(response)) => {
                    if !was_heard {
                        tracing::info!("an active controller answers again");
                    }
                    let is_leaving = self.is_leaving.load(Ordering::Acquire);
                    let was_fenced = std::mem::replace(&mut is_fenced, response.is_fenced && !is_leaving);
                    if is_fenced && !was_fenced {
                        tracing::warn!("the controller has fenced this broker");
                    }
                }
                Some(Err(error)) if was_heard => tracing::warn!(%error, "no active controller answers"),
                None if was_heard => tracing::warn!(waited = ?interval, "no active controller answers"),
                _ => {}
            }
        }
    }

    /// Leaves the cluster: after this nobody is told that this node leads anything. Where nobody lets it go, it asks as long
    /// as a controller would wait for a silent broker.
    pub(super) async fn leave(&self) -> Result<(), RecordError> {
        self.is_leaving.store(true, Ordering::Release);
        if !self.node.config.has_role(ListenerRole::Broker) {
            return Ok(());
        }
        let end = self.node.env.now() + self.node.config.cluster.broker_session_timeout;
        loop {
            let is_over = self.node.env.now() >= end;
            match self.heartbeat().await {
                Ok(response) if response.should_shut_down || is_over => return Ok(()),
                Err(error) if !error.is_absence() || is_over => return Err(error),
                _ => self.node.env.sleep(RETRY).await,
            }
        }
    }

    /// Tells the active controller that this broker is there, or that it wants to leave.
    pub(super) async fn heartbeat(&self) -> Result<wire::BrokerHeartbeatResponse, RecordError> {
        let request = BrokerHeartbeatRequest {
            broker_id: self.node.config.node_id.0,
            broker_epoch: self.node.epoch().0,
            // What was answered is acted on, and nothing was decided since that this node waits for.
            current_metadata_offset: self.raft.committed_offset().plus(-1).0,
            want_shut_down: self.is_leaving.load(Ordering::Acquire),
            cordoned_log_dirs: self.untold_cordon(),
            ..BrokerHeartbeatRequest::default()
        };
        let decide = |context: &controller::Context<'_>| {
            decide_broker_heartbeat(context, &mut self.controller.local.heartbeats.lock(), &request)
        };
        let response = self.controller.request(&request, decide).await?;
        from_active(response.error_code, response)
    }

    /// The cordoned directories, as long as the registration says otherwise.
    fn untold_cordon(&self) -> Option<Vec<Uuid>> {
        let cordoned = self.logs.dirs.all.iter().filter(|dir| self.logs.is_cordoned(dir));
        let cordoned: Vec<Uuid> = cordoned.map(|dir| dir.log_dir.directory_id()).collect();
        let image = self.metadata.image();
        let told = image.cluster.brokers.get(&self.node.config.node_id)?.cordoned_log_dirs.as_deref();
        (told.unwrap_or_default() != cordoned).then_some(cordoned)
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

/// Whoever was asked may have lost the lead before the request came.
fn from_active<T>(error_code: i16, response: T) -> Result<T, RecordError> {
    match ErrorCode::from_code(error_code) {
        ErrorCode::NotController => Err(RecordError::NotLeader),
        _ => Ok(response),
    }
}

fn features<T>(make: impl Fn(String, i16, i16) -> T) -> Vec<T> {
    supported_features()
        .into_iter()
        .map(|(name, range)| make(name.to_owned(), range.min, range.max))
        .chain([make(controller::MIRROR_FEATURE.to_owned(), 0, 1)])
        .collect()
}
