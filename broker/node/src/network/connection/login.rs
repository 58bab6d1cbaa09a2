//! The SASL handshake and token exchange of a connection, for its first login and for re-authentication (KIP-368).

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::{Env, Part};
use model::ErrorCode;
use security::delegation::TokenLookup;
use security::sasl::{Login, LoginError, Mechanism, ServerContext, ServerExchange, ServerStep};
use security::{Principal, Requester};
use wire::frame::{self, Listener, RequestHead};
use wire::{
    ApiKey, Decoder, Message, Request, SaslAuthenticateRequest, SaslAuthenticateResponse,
    SaslHandshakeRequest, SaslHandshakeResponse,
};

use super::EncodedResponse;
use super::login_events::{self, LoginAttempt};
use super::session::{ActiveLogin, Admission, Session};
use crate::config::ListenerSecurity;
use crate::network::{SocketServer, dispatch};

/// How long a login waits for a signing key that its token names. Fetches are a second apart, so two are left for the
/// provider's response.
const SIGNING_KEY_WAIT_MAX: Duration = Duration::from_secs(3);

/// How far a login has come.
pub(super) enum Stage {
    AwaitsHandshake {
        has_api_versions: bool,
    },
    /// After handshake version 0 the tokens are bare frames, without a request header.
    AwaitsToken {
        exchange: ServerExchange,
        is_bare: bool,
    },
    Failed,
}

/// Why a client's token gets no token in response.
enum Interruption {
    /// The client gets an error, after which it gives up.
    Refused(LoginError),
    /// The connection is closed, after which the client tries again.
    Retriable(LoginError),
    /// The provider may have rotated its keys. A refusal would stop many clients for good, so the token waits.
    UnknownKey,
}

impl From<LoginError> for Interruption {
    fn from(failure: LoginError) -> Self {
        Self::Refused(failure)
    }
}

fn decode<R: Request>(head: &RequestHead, mut body: Decoder) -> Result<R, String> {
    R::decode(&mut body, head.api_version).map_err(|error| error.to_string())
}

fn encode<R: Request, E: Env>(head: &RequestHead, response: &R::Response) -> EncodedResponse<E> {
    dispatch::encode::<R, E>(head.api_version, head.correlation_id, response, &[]).unwrap_or_default()
}

/// Asks for the signing keys, and puts `frame` off until they are fetched.
fn defer<E: Env>(server: &SocketServer<E>, security: &ListenerSecurity, frame: Bytes) -> Admission<E> {
    let env = server.node.env.clone();
    let request = security.request_signing_keys();
    let mut fetches = security.key_fetches.subscribe();
    let wait = async move {
        let fetched = async { fetches.wait_for(|fetches| fetches.served >= request).await.is_ok() };
        env::timeout(&env, SIGNING_KEY_WAIT_MAX, fetched).await;
    };
    Admission::Defer(frame, Box::pin(wait))
}

/// Puts a login off until the claims of its user and groups are confirmed. A refusal would stop many clients for good.
fn check_claims<E: Env>(server: &SocketServer<E>, login: &Login) -> Result<(), Interruption> {
    let started_ms = server.node.config.security.started_ms;
    let user = Principal::user(&login.user);
    let mut principals = login.groups.principals().iter().chain([&user]);
    principals
        .try_for_each(|principal| server.credentials.check_claim(principal, started_ms))
        .map_err(|reason| Interruption::Retriable(LoginError { message: reason.clone(), reason }))
}

impl Session {
    pub(super) fn advance_login<E: Env>(
        &mut self,
        server: &SocketServer<E>,
        stage: Stage,
        frame: Bytes,
    ) -> Admission<E> {
        // Every step that succeeds replaces it.
        self.stage = Some(Stage::Failed);
        if matches!(stage, Stage::AwaitsHandshake { .. }) {
            self.credentials_version = server.credentials.version();
            self.has_awaited_keys = false;
        }

        let admission = self.next_step(server, stage, frame).unwrap_or_else(Admission::Close);
        if let Admission::Fail(_, reason) | Admission::Close(reason) = &admission {
            self.attempt.record_failure(&server.node.audit, &self.peer, &self.requester, reason);
        }
        admission
    }

    fn next_step<E: Env>(
        &mut self,
        server: &SocketServer<E>,
        stage: Stage,
        frame: Bytes,
    ) -> Result<Admission<E>, String> {
        let security = self.security.clone().unwrap_or_default();
        if let Stage::AwaitsToken { exchange, is_bare: true } = stage {
            let is_gssapi = exchange.mechanism() == Mechanism::Gssapi;
            return Ok(match self.evaluate(server, &security, exchange, /* is_bare */ true, &frame) {
                // It ends with the client's token.
                Ok(_) if is_gssapi && self.stage.is_none() => Admission::Respond(Vec::new()),
                Ok((token, _)) => Admission::Respond(vec![Part::Bytes(
                    [&(token.len() as u32).to_be_bytes(), &token[..]].concat().into(),
                )]),
                Err(Interruption::Refused(failure) | Interruption::Retriable(failure)) => {
                    Admission::Fail(Vec::new(), failure.reason)
                }
                Err(Interruption::UnknownKey) => defer(server, &security, frame),
            });
        }

        let (head, body) = frame::decode_request(frame.clone())
            .map_err(|error| format!("before the SASL login: {error}"))?;
        self.peer.activity.lock().set_client_id(&head);

        match (stage, head.api_key) {
            (Stage::AwaitsHandshake { has_api_versions: false }, ApiKey::ApiVersions) => {
                self.stage = Some(Stage::AwaitsHandshake {
                    has_api_versions: !head.is_unsupported_api_versions(Listener::Broker),
                });
                Ok(Admission::Dispatch(frame))
            }
            (Stage::AwaitsHandshake { .. }, ApiKey::SaslHandshake) => {
                Ok(self.handshake(&security, &head, &decode(&head, body)?))
            }
            (Stage::AwaitsToken { exchange, .. }, ApiKey::SaslAuthenticate) => {
                let request: SaslAuthenticateRequest = decode(&head, body)?;
                let respond = |response| encode::<SaslAuthenticateRequest, E>(&head, &response);
                Ok(
                    match self.evaluate(
                        server,
                        &security,
                        exchange,
                        /* is_bare */ false,
                        &request.auth_bytes,
                    ) {
                        Ok((token, lifetime)) => {
                            let lifetime = lifetime
                                .filter(|_| head.api_version > *SaslAuthenticateRequest::VERSIONS.start());
                            let session_lifetime_ms = lifetime.map_or(0, |lifetime| {
                                i64::try_from(lifetime.as_millis()).unwrap_or(i64::MAX)
                            });
                            Admission::Respond(respond(SaslAuthenticateResponse {
                                auth_bytes: token.into(),
                                session_lifetime_ms,
                                ..Default::default()
                            }))
                        }
                        Err(Interruption::UnknownKey) => defer(server, &security, frame),
                        Err(Interruption::Retriable(failure)) => Admission::Fail(Vec::new(), failure.reason),
                        Err(Interruption::Refused(LoginError { message, reason })) => {
                            let error_code = ErrorCode::SaslAuthenticationFailed.code();
                            Admission::Fail(
                                respond(SaslAuthenticateResponse {
                                    error_code,
                                    error_message: Some(message),
                                    ..Default::default()
                                }),
                                reason,
                            )
                        }
                    },
                )
            }
            (Stage::AwaitsToken { .. }, ApiKey::SaslHandshake) => {
                let response = SaslHandshakeResponse {
                    error_code: ErrorCode::IllegalSaslState.code(),
                    mechanisms: Vec::new(),
                };
                Ok(Admission::Fail(
                    encode::<SaslHandshakeRequest, E>(&head, &response),
                    "the client repeated SaslHandshake".to_owned(),
                ))
            }
            (_, api) => {
                Err(format!("the client sent {api} before its SASL login; check its security.protocol"))
            }
        }
    }

    fn handshake<E: Env>(
        &mut self,
        security: &ListenerSecurity,
        head: &RequestHead,
        request: &SaslHandshakeRequest,
    ) -> Admission<E> {
        let enabled = &security.sasl.mechanisms;
        let respond = |error: ErrorCode| {
            let mechanisms = enabled.iter().map(Mechanism::to_string).collect();
            encode::<SaslHandshakeRequest, E>(
                head,
                &SaslHandshakeResponse { error_code: error.code(), mechanisms },
            )
        };

        let Some(mechanism) = enabled.iter().find(|mechanism| mechanism.name() == request.mechanism) else {
            let name: String = request.mechanism.chars().take(64).collect();
            return Admission::Fail(
                respond(ErrorCode::UnsupportedSaslMechanism),
                format!("the SASL mechanism {name:?} is not enabled"),
            );
        };

        self.stage = Some(Stage::AwaitsToken {
            exchange: ServerExchange::new(*mechanism),
            is_bare: head.api_version == 0,
        });
        Admission::Respond(respond(ErrorCode::None))
    }

    /// Returns the next token and, after the last one, the session's lifetime if it has one.
    fn evaluate<E: Env>(
        &mut self,
        server: &SocketServer<E>,
        security: &ListenerSecurity,
        mut exchange: ServerExchange,
        is_bare: bool,
        token: &[u8],
    ) -> Result<(Vec<u8>, Option<Duration>), Interruption> {
        let step = exchange.step(
            token,
            &mut ServerContext {
                config: &security.sasl,
                credential: &|mechanism, user| server.credentials.get(mechanism, user),
                delegation_token: &|mechanism, id| match &server.node.config.security.token_key {
                    Some(key) => server.credentials.token(key, mechanism, id),
                    None => TokenLookup::Disabled,
                },
                keys: &security.signing_keys.borrow(),
                now: server.node.env.wall_clock(),
                random: &mut || server.node.env.random_u64(),
                nearest_credential: &|mechanism, user| server.credentials.nearest(mechanism, user),
            },
        );

        self.attempt.observe(&exchange);
        if matches!(step, ServerStep::UnknownKey(_)) && !self.has_awaited_keys {
            self.has_awaited_keys = true;
            // OAUTHBEARER has a single step, so a new exchange can take the same token.
            let exchange = ServerExchange::new(exchange.mechanism());
            self.stage = Some(Stage::AwaitsToken { exchange, is_bare });
            return Err(Interruption::UnknownKey);
        }

        if let Some(failure) = exchange.announced_failure() {
            self.attempt.record_failure(&server.node.audit, &self.peer, &self.requester, &failure.reason);
        }

        match step {
            ServerStep::Challenge(token) | ServerStep::UnknownKey(token) => {
                self.stage = Some(Stage::AwaitsToken { exchange, is_bare });
                Ok((token, None))
            }
            ServerStep::Success(token, login) => {
                check_claims(server, &login)?;
                Ok((token, self.start(server, security, exchange.mechanism(), login)?))
            }
            ServerStep::LoginError(failure) => Err(failure.into()),
            ServerStep::Retry(failure) => Err(Interruption::Retriable(failure)),
        }
    }

    fn start<E: Env>(
        &mut self,
        server: &SocketServer<E>,
        security: &ListenerSecurity,
        mechanism: Mechanism,
        login: Login,
    ) -> Result<Option<Duration>, LoginError> {
        let principal = Principal::user(&login.user);
        if self
            .login
            .as_ref()
            .is_some_and(|earlier| earlier.mechanism != mechanism || *self.requester.principal() != principal)
        {
            let message =
                "Authentication failed: re-authentication cannot change the mechanism or the principal"
                    .to_owned();
            return Err(LoginError { reason: message.clone(), message });
        }

        // 0 would tell the client that the session never expires.
        let remaining_ms =
            login.expires_at.map(|time| time.0.saturating_sub(server.node.env.wall_clock().0).max(1));
        let limits = [
            remaining_ms.map(|ms| Duration::from_millis(ms as u64)),
            security.session_lifetimes.get(&mechanism).copied(),
        ];
        let lifetime = limits.into_iter().flatten().min();
        let now = server.node.env.now();
        let requester = Requester::new(principal, self.requester.address())
            .with_groups(login.groups)
            .with_token_login(login.delegation_token.is_some())
            .with_token_id(login.delegation_token.clone());
        self.requester = Arc::new(requester);
        self.login = Some(ActiveLogin {
            mechanism,
            expires_at: lifetime.map(|lifetime| now + lifetime),
            renewed_at: self.login.is_some().then_some(now),
            credential: login.credential.map(|mechanism| (mechanism, self.credentials_version)),
            token: login.delegation_token.map(|id| (id, self.credentials_version)),
        });
        self.stage = None;
        self.attempt = LoginAttempt::default();

        server.node.metrics.successful_authentications.add(1);
        login_events::record_success(&server.node.audit, &self.peer, &self.requester, mechanism.name());
        Ok(lifetime)
    }
}
