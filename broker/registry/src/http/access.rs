//! Who calls, and what they may do. The brokers decide both: the registry logs in to one with the caller's credentials,
//! and asks for the caller's operations on a topic.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use aws_lc_rs::digest::{SHA256, digest};
use axum::http::HeaderMap;
use axum::http::header::AUTHORIZATION;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use client::{Client, ClientConfig, ClientError, RetryClass, Sasl};
use env::machine::Machine;
use model::{ErrorCode, Uuid};
use parking_lot::Mutex;
use security::Secret;
use security::acl::Operation;
use security::sasl::Mechanism;
use tokio::sync::Semaphore;
use wire::metadata_request::{MetadataRequest, MetadataRequestTopic};

use super::App;
use crate::error::{ApiError, Result, code};
use crate::subject;

/// How long a login is used again. A replaced password works for this long.
const SESSION_LIFETIME: Duration = Duration::from_secs(10);
const SESSIONS_MAX: usize = 256;
/// The most logins in progress.
const LOGINS_MAX: usize = 8;
const BROKER_LIMIT: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
const TOPICS_PER_REQUEST_MAX: usize = 1_000;

/// What a request does to a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Right {
    Read,
    Register,
    Delete,
    ReadSettings,
    Configure,
}

impl Right {
    /// The operations on the subject's topic, any of which gives it.
    fn operations(self) -> &'static [Operation] {
        match self {
            Right::Read => &[Operation::Read, Operation::Write],
            Right::Register => &[Operation::Write],
            Right::Delete => &[Operation::Delete],
            Right::ReadSettings => &[Operation::Read, Operation::Write, Operation::DescribeConfigs],
            Right::Configure => &[Operation::AlterConfigs],
        }
    }
}

/// The listener at which callers log in, and their recent sessions.
pub struct Logins {
    env: Machine,
    config: ClientConfig,
    mechanisms: Vec<Mechanism>,
    /// By the SHA-256 of the header `Authorization`.
    sessions: Mutex<BTreeMap<Vec<u8>, (Instant, Caller)>>,
    in_progress: Semaphore,
}

/// A logged-in user's client, or anyone in a registry without logins.
#[derive(Clone)]
pub struct Caller(Option<Client<Machine>>);

fn unauthorized(reason: &str) -> ApiError {
    ApiError::new(code::UNAUTHORIZED, format!("Unauthorized: {reason}"))
}

/// Repeats a call to a broker that may be restarting.
async fn retried<T, F: Future<Output = std::result::Result<T, ClientError>>>(
    call: impl Fn() -> F,
) -> Result<T> {
    let started = Instant::now();
    loop {
        match call().await {
            Err(ClientError::Authentication { reason, .. }) => {
                tracing::info!(reason, "authentication failed");
                return Err(unauthorized(
                    "the cluster did not accept the credentials; the registry's log has the reason",
                ));
            }
            Err(error) if error.retry_class() != RetryClass::Never && started.elapsed() < BROKER_LIMIT => {
                tokio::time::sleep(RETRY_INTERVAL).await
            }
            result => {
                return result.map_err(|error| {
                    ApiError::new(
                        code::STORE,
                        format!("Failed to check the caller's rights with the cluster: {error}"),
                    )
                });
            }
        }
    }
}

impl Logins {
    /// `config` has the listener's address, and `env` its TLS settings.
    pub fn new(env: Machine, config: ClientConfig, mechanisms: Vec<Mechanism>) -> Self {
        // The listener may advertise addresses that only clients outside can reach.
        let config = ClientConfig { is_pinned: true, ..config };
        Self { env, config, mechanisms, sessions: Mutex::default(), in_progress: Semaphore::new(LOGINS_MAX) }
    }

    /// Closes the connections of expired sessions.
    pub fn expire(&self) {
        self.sessions.lock().retain(|_, (since, _)| since.elapsed() < SESSION_LIFETIME);
    }

    fn session(&self, key: &[u8]) -> Option<Caller> {
        self.sessions
            .lock()
            .get(key)
            .filter(|(since, _)| since.elapsed() < SESSION_LIFETIME)
            .map(|(_, caller)| caller.clone())
    }

    async fn log_in(&self, header: &str) -> Result<Caller> {
        let key = digest(&SHA256, header.as_bytes()).as_ref().to_vec();
        if let Some(caller) = self.session(&key) {
            return Ok(caller);
        }
        let _permit = self.in_progress.acquire().await;
        if let Some(caller) = self.session(&key) {
            return Ok(caller);
        }
        let mut result = Err(unauthorized(
            "send the name and password of a Kafka user with HTTP Basic, or an OAuth token if the listener takes those",
        ));
        for sasl in self.mechanisms.iter().filter_map(|mechanism| credentials(*mechanism, header)) {
            let mut config = self.config.clone();
            config.connection.sasl = Some(sasl);
            let client = Client::new(self.env.clone(), config)
                .map_err(|error| ApiError::new(code::STORE, error.to_string()))?;
            result = retried(|| client.any_broker()).await.map(|_| Caller(Some(client.clone())));
            if result.as_ref().err().is_none_or(|error| error.code != code::UNAUTHORIZED) {
                break;
            }
        }
        let caller = result?;
        let mut sessions = self.sessions.lock();
        if sessions.len() < SESSIONS_MAX || sessions.contains_key(&key) {
            sessions.insert(key, (Instant::now(), caller.clone()));
        }
        Ok(caller)
    }
}

/// The credentials in the header, if they suit the mechanism.
fn credentials(mechanism: Mechanism, header: &str) -> Option<Sasl> {
    let (scheme, value) = header.trim().split_once(' ')?;
    let basic = || {
        let pair = String::from_utf8(BASE64_STANDARD.decode(value.trim()).ok()?)
            .ok()
            .filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
        let (user, password) = pair
            .split_once(':')
            .filter(|(user, password)| !user.is_empty() && !password.is_empty() && !pair.contains('\0'))?;
        Some((user.to_owned(), Secret::from(password)))
    };
    match mechanism {
        Mechanism::Plain => basic().map(|(user, password)| Sasl::Plain { user, password }),
        Mechanism::Scram(mechanism) => {
            basic().map(|(user, password)| Sasl::Scram { mechanism, user, password })
        }
        Mechanism::OAuthBearer => scheme.eq_ignore_ascii_case("bearer").then(|| Sasl::OAuthBearer {
            tokens: Arc::new(Secret::from(value.trim())),
            extensions: BTreeMap::new(),
        }),
    }
}

impl Caller {
    pub(super) async fn of(app: &App, headers: &HeaderMap) -> Result<Caller> {
        match &app.logins {
            Some(logins) => {
                logins
                    .log_in(
                        headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()).unwrap_or_default(),
                    )
                    .await
            }
            None => Ok(Caller(None)),
        }
    }

    /// Subjects that belong to no topic, and the registry itself, have the rights of `own_topic`.
    pub(super) async fn require(&self, own_topic: &str, right: Right, subject: Option<&str>) -> Result<()> {
        let topic = subject.and_then(subject::topic).unwrap_or(own_topic);
        if self.allowed(right, BTreeSet::from([topic])).await?.contains(topic) {
            return Ok(());
        }
        let operations: Vec<&str> = right.operations().iter().map(|operation| operation.name()).collect();
        let what = subject.map_or_else(
            || "the registry's global settings".to_owned(),
            |subject| format!("subject '{subject}'"),
        );
        Err(ApiError::new(
            code::FORBIDDEN,
            format!(
                "User is denied this operation on {what}: it needs {} on topic {topic}",
                operations.join(" or ")
            ),
        ))
    }

    pub(super) async fn readable<T>(
        &self,
        own_topic: &str,
        mut items: Vec<T>,
        subject: impl Fn(&T) -> &str,
    ) -> Result<Vec<T>> {
        if self.0.is_some() {
            let topics =
                items.iter().map(|item| subject::topic(subject(item)).unwrap_or(own_topic)).collect();
            let allowed = self.allowed(Right::Read, topics).await?;
            items.retain(|item| allowed.contains(subject::topic(subject(item)).unwrap_or(own_topic)));
        }
        Ok(items)
    }

    /// Those of `topics` on which the caller has `right`. They need not exist.
    async fn allowed(&self, right: Right, topics: BTreeSet<&str>) -> Result<BTreeSet<String>> {
        let topics: Vec<String> = topics.into_iter().map(str::to_owned).collect();
        let Some(client) = &self.0 else { return Ok(topics.into_iter().collect()) };
        let mask = right.operations().iter().fold(0, |mask, operation| mask | 1 << operation.code());
        let mut allowed = BTreeSet::new();
        for topics in topics.chunks(TOPICS_PER_REQUEST_MAX) {
            let request = MetadataRequest {
                topics: Some(
                    topics
                        .iter()
                        .map(|name| MetadataRequestTopic { topic_id: Uuid::ZERO, name: Some(name.clone()) })
                        .collect(),
                ),
                allow_auto_topic_creation: false,
                include_topic_authorized_operations: true,
                ..Default::default()
            };
            let response = retried(|| async {
                client.any_broker().await?.request(&request, client.config().request_timeout).await
            })
            .await?;
            let described = response
                .topics
                .into_iter()
                .filter(|topic| topic.error_code != ErrorCode::TopicAuthorizationFailed.code());
            allowed.extend(
                described
                    .filter(|topic| topic.topic_authorized_operations & mask != 0)
                    .filter_map(|topic| topic.name),
            );
        }
        Ok(allowed)
    }
}
