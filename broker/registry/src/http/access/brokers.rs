//! The two ways to have brokers check a caller: DescribeAccess on the registry's own connection, and for brokers without
//! that API a login as the caller.

use std::time::{Duration, Instant};

use client::{Client, ClientConfig, ClientError, RetryClass};
use env::machine::Machine;
use model::{ErrorCode, Uuid};
use security::Groups;
use security::sasl::Mechanism;
use wire::metadata_request::{MetadataRequest, MetadataRequestTopic};
use wire::{DescribeAccessRequest, DescribeAccessResponse, Request};

use super::credentials::Credentials;
use crate::error::{ApiError, Result, code};

const BROKER_LIMIT: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// A caller whom the brokers have accepted.
#[derive(Clone)]
pub(super) enum Identity {
    /// The registry's client, and the caller's principal and groups.
    Described(Client<Machine>, String, Groups),
    /// A client with the caller's credentials.
    LoggedIn(Client<Machine>),
}

/// Why a caller is not logged in.
pub(super) struct Refusal {
    pub(super) error: ApiError,
    /// Whether the broker now fetches signing keys, among which may be that of the caller's token.
    pub(super) has_unknown_key: bool,
}

impl From<ApiError> for Refusal {
    fn from(error: ApiError) -> Self {
        Self { error, has_unknown_key: false }
    }
}

/// A SASL listener at which the registry logs in as its callers.
pub struct LoginListener {
    /// Has its address and TLS settings.
    pub client: Client<Machine>,
    /// Its mechanisms, in the order in which they are tried.
    pub mechanisms: Vec<Mechanism>,
}

pub(super) fn unauthorized(reason: &str) -> ApiError {
    ApiError::new(code::UNAUTHORIZED, format!("Unauthorized: {reason}"))
}

fn failed(reason: impl std::fmt::Display) -> ApiError {
    ApiError::new(code::STORE, format!("Failed to check the caller's rights with the cluster: {reason}"))
}

/// The error of a client with the caller's credentials.
fn failed_as_caller(error: ClientError) -> ApiError {
    let ClientError::Authentication { reason, .. } = error else { return failed(error) };
    tracing::info!(reason, "authentication failed");
    unauthorized("the cluster did not accept the credentials; the registry's log has the reason")
}

/// Repeats a call to a broker that may be restarting.
async fn retried<T, F: Future<Output = std::result::Result<T, ClientError>>>(
    call: impl Fn() -> F,
) -> F::Output {
    let started = Instant::now();
    loop {
        match call().await {
            Err(error @ ClientError::Authentication { .. }) => return Err(error),
            Err(error) if error.retry_class() != RetryClass::Never && started.elapsed() < BROKER_LIMIT => {
                tokio::time::sleep(RETRY_INTERVAL).await
            }
            result => return result,
        }
    }
}

async fn send<R: Request + Sync>(
    client: &Client<Machine>,
    request: &R,
) -> std::result::Result<R::Response, ClientError> {
    retried(|| async { client.any_broker().await?.request(request, client.config().request_timeout).await })
        .await
}

/// `None` if no broker has the API.
async fn describe(
    client: &Client<Machine>,
    request: &DescribeAccessRequest,
) -> std::result::Result<Option<DescribeAccessResponse>, Refusal> {
    let mut result = send(client, request).await;
    // During an upgrade, only some brokers have it, or its version with groups.
    if matches!(result, Err(ClientError::Unsupported { .. })) {
        client.refresh().await.map_err(failed)?;
    }

    for id in client.metadata().brokers.keys() {
        if !matches!(result, Err(ClientError::Unsupported { .. })) {
            break;
        }
        if let Ok(broker) = client.broker(*id, client::Lane::Shared).await {
            result = broker.request(request, client.config().request_timeout).await;
        }
    }

    let response = match result {
        Err(ClientError::Unsupported { .. }) => return Ok(None),
        result => result.map_err(failed)?,
    };
    let message = response.error_message.as_deref().unwrap_or_default();

    match ErrorCode::from_code(response.error_code) {
        ErrorCode::None => Ok(Some(response)),
        ErrorCode::SaslAuthenticationFailed
        | ErrorCode::UnsupportedSaslMechanism
        | ErrorCode::InvalidRequest => {
            Err(Refusal { error: unauthorized(message), has_unknown_key: response.has_unknown_key })
        }
        _ => Err(failed(message).into()),
    }
}

/// The caller, and how long its credentials stay valid; `None` if no broker has DescribeAccess.
pub(super) async fn identify(
    client: &Client<Machine>,
    credentials: &Credentials,
) -> std::result::Result<Option<(Identity, Duration)>, Refusal> {
    let Some(response) = describe(client, &credentials.to_request()).await? else { return Ok(None) };
    let groups = Groups::from_names(response.groups.iter().map(String::as_str)).map_err(failed)?;
    let lifetime = u64::try_from(response.lifetime_ms).map_or(Duration::MAX, Duration::from_millis);
    Ok(Some((Identity::Described(client.clone(), response.principal, groups), lifetime)))
}

impl LoginListener {
    /// `None` if it takes no credentials of this kind.
    pub(super) async fn log_in(&self, credentials: &Credentials) -> Result<Option<Identity>> {
        let mut result = Ok(None);
        for sasl in self.mechanisms.iter().filter_map(|mechanism| credentials.to_sasl(*mechanism)) {
            // The listener may advertise addresses that only clients outside can reach.
            let mut config = ClientConfig { is_pinned: true, ..self.client.config().clone() };
            config.connection.sasl = Some(sasl);
            let client = Client::new(self.client.env().clone(), config).map_err(failed)?;
            let connected = retried(|| client.any_broker()).await.map_err(failed_as_caller);
            result = connected.map(|_| Some(Identity::LoggedIn(client)));
            if result.as_ref().err().is_none_or(|error| error.code != code::UNAUTHORIZED) {
                break;
            }
        }
        result
    }
}

impl Identity {
    /// The bit set of the caller's operations on each of `topics`. One without any may be left out.
    pub(super) async fn operations(&self, topics: &[String]) -> Result<Vec<(String, i32)>> {
        match self {
            Self::Described(client, principal, groups) => {
                let principal = Some(principal.clone());
                let topics = topics.to_vec();
                let request =
                    DescribeAccessRequest { principal, groups: groups.names(), topics, ..Default::default() };
                let response = describe(client, &request).await.map_err(|refusal| refusal.error)?;
                let response =
                    response.ok_or_else(|| failed("the brokers have been downgraded; try again"))?;
                Ok(request.topics.into_iter().zip(response.topic_operations).collect())
            }
            Self::LoggedIn(client) => {
                let named =
                    |name: &String| MetadataRequestTopic { topic_id: Uuid::ZERO, name: Some(name.clone()) };
                let request = MetadataRequest {
                    topics: Some(topics.iter().map(named).collect()),
                    allow_auto_topic_creation: false,
                    include_topic_authorized_operations: true,
                    ..Default::default()
                };

                let described = send(client, &request).await.map_err(failed_as_caller)?.topics.into_iter();
                Ok(described
                    .filter(|topic| topic.error_code != ErrorCode::TopicAuthorizationFailed.code())
                    .filter_map(|topic| Some((topic.name?, topic.topic_authorized_operations)))
                    .collect())
            }
        }
    }
}
