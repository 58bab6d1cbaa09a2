//! The SASL login of a connection, and its renewal (KIP-368).

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, Weak};
use std::time::Duration;

use env::Env;
use futures::future::BoxFuture;
use model::ErrorCode;
use security::Secret;
use security::kerberos::{KdcError, Ticket};
use security::sasl::{ClientExchange, ClientStep, Mechanism};
use security::scram::ScramMechanism;
use tokio::sync::Semaphore;
use wire::{ApiKey, Request, SaslAuthenticateRequest, SaslHandshakeRequest};

use super::{Connection, ConnectionConfig, Handle};
use crate::ClientError;

/// The handshake after which tokens travel in SaslAuthenticate.
const HANDSHAKE_VERSION: i16 = 1;
/// The part of a session's lifetime after which it is renewed.
const RENEWAL_SHARE: f64 = 0.8;
/// Brokers reject more frequent renewals.
const RENEWAL_INTERVAL_MIN: Duration = Duration::from_millis(1100);

/// Supplies OAUTHBEARER tokens. It is called for every login, so it should cache them.
pub trait TokenSource: Debug + Send + Sync {
    /// A valid token, or why there is none.
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>>;
}

/// A fixed token.
impl TokenSource for Secret {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        Box::pin(async { Ok(self.clone()) })
    }
}

/// Supplies Kerberos tickets. It is called for every login, so it should cache them.
pub trait TicketSource: Debug + Send + Sync {
    /// A valid ticket for the broker on `host`, or why there is none.
    fn ticket<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Ticket, KdcError>>;

    /// Called when that broker refuses its ticket, as it does after its keys were replaced. Returns whether the next ticket
    /// will be a new one.
    fn discard(&self, _host: &str) -> bool {
        false
    }
}

/// A fixed ticket.
impl TicketSource for Ticket {
    fn ticket<'a>(&'a self, _: &'a str) -> BoxFuture<'a, Result<Ticket, KdcError>> {
        Box::pin(async { Ok(self.clone()) })
    }
}

/// Signs logins to Amazon MSK with an AWS identity. It is called for every login, so it should cache temporary keys.
pub trait AwsSigner: Debug + Send + Sync {
    /// Whether a login is a token of `OAUTHBEARER`, and not a message of `AWS_MSK_IAM`.
    fn is_bearer(&self) -> bool;

    /// A login for the broker on `host`, or why there is none.
    fn sign<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Secret, String>>;
}

/// A SASL mechanism with the client's credentials.
#[derive(Clone, Debug)]
pub enum Sasl {
    /// `PLAIN`.
    Plain {
        /// The user name.
        user: String,
        /// The password.
        password: Secret,
    },
    /// `SCRAM-SHA-256` or `SCRAM-SHA-512`.
    Scram {
        /// Which of the two.
        mechanism: ScramMechanism,
        /// The user name.
        user: String,
        /// The password.
        password: Secret,
    },
    /// SCRAM with `tokenauth=true`.
    DelegationToken {
        /// Which of the two SCRAM mechanisms.
        mechanism: ScramMechanism,
        /// The token's id.
        token_id: String,
        /// The token's HMAC in Base64.
        hmac: Secret,
    },
    /// `GSSAPI`.
    Gssapi(Arc<dyn TicketSource>),
    /// `OAUTHBEARER`.
    OAuthBearer {
        /// Where tokens come from.
        tokens: Arc<dyn TokenSource>,
        /// SASL extensions (KIP-342).
        extensions: BTreeMap<String, String>,
    },
    /// `AWS_MSK_IAM`, or `OAUTHBEARER` with a token that AWS's keys sign.
    AwsIam(Arc<dyn AwsSigner>),
}

impl Sasl {
    /// The mechanism's name in a handshake.
    pub fn mechanism_name(&self) -> &'static str {
        match self {
            Self::Plain { .. } => Mechanism::Plain.name(),
            Self::Scram { mechanism, .. } | Self::DelegationToken { mechanism, .. } => mechanism.name(),
            Self::Gssapi(_) => Mechanism::Gssapi.name(),
            Self::OAuthBearer { .. } => Mechanism::OAuthBearer.name(),
            Self::AwsIam(signer) if signer.is_bearer() => Mechanism::OAuthBearer.name(),
            Self::AwsIam(_) => security::aws::MECHANISM,
        }
    }

    /// The mechanism; `None` for `AWS_MSK_IAM`, which only clients support.
    pub fn mechanism(&self) -> Option<Mechanism> {
        self.mechanism_name().parse().ok()
    }

    async fn start(&self, env: &impl Env, address: &str) -> Result<(ClientExchange, Vec<u8>), ClientError> {
        Ok(match self {
            Self::Plain { user, password } => ClientExchange::plain(user, password),
            Self::Scram { mechanism, user, password } => {
                ClientExchange::scram(*mechanism, user, password, || env.random_u64())
            }
            Self::DelegationToken { mechanism, token_id, hmac } => {
                ClientExchange::delegation_token(*mechanism, token_id, hmac, || env.random_u64())
            }
            Self::OAuthBearer { tokens, extensions } => {
                let token = tokens
                    .token()
                    .await
                    .map_err(|reason| failure(address, reason, /* is_retriable */ false))?;
                ClientExchange::bearer(&token, extensions)
            }
            Self::AwsIam(signer) => {
                let login = signer
                    .sign(host_of(address))
                    .await
                    .map_err(|reason| failure(address, reason, /* is_retriable */ false))?;
                if signer.is_bearer() {
                    ClientExchange::bearer(&login, &BTreeMap::new())
                } else {
                    ClientExchange::aws_iam(&login)
                }
            }
            Self::Gssapi(tickets) => {
                let ticket = tickets.ticket(host_of(address)).await.map_err(|error| {
                    let reason = format!("cannot get a Kerberos ticket: {error}");
                    failure(address, reason, matches!(error, KdcError::Unavailable(_)))
                })?;
                ClientExchange::gssapi(&ticket, env.wall_clock(), || env.random_u64())
            }
        })
    }
}

fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

fn failure(address: &str, reason: String, is_retriable: bool) -> ClientError {
    if is_retriable {
        ClientError::Connect { address: address.to_owned(), reason, is_refused: false }
    } else {
        ClientError::Authentication { address: address.to_owned(), reason }
    }
}

/// Logs in, and keeps renewing a session that expires.
pub(super) async fn start_session<E: Env>(
    handle: &Arc<Handle<E>>,
    sasl: &Sasl,
    config: &ConnectionConfig,
) -> Result<(), ClientError> {
    if let Some(lifetime) = log_in(handle, sasl).await? {
        let renewal =
            renew(handle.env.clone(), Arc::downgrade(handle), lifetime, sasl.clone(), config.clone());
        handle.env.spawn("client-reauthenticate", renewal);
    }
    Ok(())
}

async fn renew<E: Env>(
    env: E,
    handle: Weak<Handle<E>>,
    mut lifetime: Duration,
    sasl: Sasl,
    config: ConnectionConfig,
) {
    loop {
        let Some(mut ended) = handle.upgrade().map(|handle| handle.shared.ended.subscribe()) else { return };
        let wait = lifetime.mul_f64(RENEWAL_SHARE).max(RENEWAL_INTERVAL_MIN);
        if env::timeout(&env, wait, ended.wait_for(|ended| *ended)).await.is_some() {
            return;
        }

        let Some(handle) = handle.upgrade() else { return };
        // No other request may come between the tokens.
        let _all_slots = handle.shared.slots.acquire_many(config.in_flight_max.max(1) as u32).await;
        match env::timeout(&env, config.connect_timeout, log_in(&handle, &sasl)).await {
            Some(Ok(Some(next))) => lifetime = next,
            Some(Ok(None)) => return,
            Some(Err(error)) => return handle.shared.close(&format!("re-authentication failed: {error}")),
            None => return handle.shared.close("re-authentication timed out"),
        }
    }
}

/// Returns the session's lifetime, if it has one.
async fn log_in<E: Env>(handle: &Handle<E>, sasl: &Sasl) -> Result<Option<Duration>, ClientError> {
    let address = &*handle.shared.address;
    let failed = |reason: String| failure(address, reason, /* is_retriable */ false);
    let no_sasl =
        || failed("the listener does not use SASL; set security.protocol to PLAINTEXT or SSL".to_owned());
    let version =
        handle.versions.highest_common::<SaslAuthenticateRequest>(i16::MAX).map_err(|_| no_sasl())?;
    let (mut exchange, mut token) = sasl.start(&handle.env, address).await?;
    let mechanism = sasl.mechanism_name();
    let handshake = request_without_slot(
        handle,
        &SaslHandshakeRequest { mechanism: mechanism.to_string() },
        HANDSHAKE_VERSION,
    )
    .await?;

    match ErrorCode::from_code(handshake.error_code) {
        ErrorCode::None => {}
        ErrorCode::UnsupportedSaslMechanism => {
            let enabled = handshake.mechanisms.join(" or ");
            return Err(failed(format!(
                "the listener has not enabled {mechanism}; set sasl.mechanism to {enabled}"
            )));
        }
        _ => return Err(no_sasl()),
    }

    loop {
        let response =
            request_without_slot(handle, &SaslAuthenticateRequest { auth_bytes: token.into() }, version)
                .await?;
        if response.error_code != 0 {
            let mut message = response
                .error_message
                .unwrap_or_else(|| ErrorCode::from_code(response.error_code).to_string());

            // Apache Kafka's message for every cause.
            if let Sasl::Gssapi(tickets) = sasl
                && message.contains("invalid credentials")
                && let Ok(ticket) = tickets.ticket(host_of(address)).await
            {
                message = format!("{message}; {}", ticket.advice());
            }

            let is_retriable = matches!(sasl, Sasl::Gssapi(tickets) if tickets.discard(host_of(address)));
            return Err(failure(
                address,
                format!("SASL {mechanism} login was refused: {message}"),
                is_retriable,
            ));
        }
        match exchange.step(&response.auth_bytes).map_err(failed)? {
            ClientStep::Send(next) => token = next,
            ClientStep::Done => {
                return Ok(u64::try_from(response.session_lifetime_ms)
                    .ok()
                    .filter(|ms| *ms > 0)
                    .map(Duration::from_millis));
            }
        }
    }
}

/// Sends a request without one of the connection's slots, which a renewal holds.
async fn request_without_slot<E: Env, R: Request>(
    handle: &Handle<E>,
    request: &R,
    version: i16,
) -> Result<R::Response, ClientError> {
    let slot = Arc::new(Semaphore::new(1)).try_acquire_owned().expect("the semaphore is new");
    handle.send_in(slot, &handle.client_id, request, version)?.wait().await
}

impl<E: Env> Connection<E> {
    /// Fails if the listener requires SASL. Other listeners reject the handshake and keep the connection.
    pub(crate) async fn require_no_login(&self, limit: Duration) -> Result<(), ClientError> {
        if self.versions().range(ApiKey::SaslHandshake).is_none() {
            return Ok(());
        }

        let response = self.request_at(&SaslHandshakeRequest::default(), HANDSHAKE_VERSION, limit).await?;
        if ErrorCode::from_code(response.error_code) != ErrorCode::UnsupportedSaslMechanism {
            return Ok(());
        }

        let reason = format!(
            "the listener requires a SASL login, and this client has none; set security.protocol to SASL_SSL or SASL_PLAINTEXT, \
             sasl.mechanism to {}, and sasl.jaas.config",
            response.mechanisms.join(" or ")
        );
        Err(ClientError::Authentication { address: self.address().to_owned(), reason })
    }
}
