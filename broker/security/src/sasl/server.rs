//! The broker's side of a SASL exchange.

mod scram;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::TimestampMs;

use super::Mechanism;
use super::messages::{SEPARATOR, split_gs2_header};
use crate::delegation::TokenLookup;
use crate::kerberos::{Acceptor, KerberosLoginError, Negotiation, Progress};
use crate::oauth::{KeySet, TokenError, Validator};
use crate::scram::{Credential, ScramMechanism};
use crate::service_account::ServiceAccountNames;
use crate::{Groups, Secret};
use scram::ScramState;

/// The longest user name and client nonce.
const FIELD_BYTES_MAX: usize = 4096;
const INVALID_TOKEN: &str = r#"{"status":"invalid_token"}"#;

/// How a listener verifies logins.
#[derive(Clone, Debug, Default)]
pub struct ServerConfig {
    /// `sasl.enabled.mechanisms`.
    pub mechanisms: Vec<Mechanism>,
    /// The `user_<name>` options of PLAIN's JAAS entry.
    pub plain_users: BTreeMap<String, Secret>,
    /// Whether PLAIN verifies other users against their SCRAM credentials.
    pub plain_uses_scram: bool,
    /// Validates OAUTHBEARER tokens; all are refused without it.
    pub oauth: Option<Validator>,
    /// Verifies Kerberos tickets; all are refused without it.
    pub kerberos: Option<Arc<Acceptor>>,
    /// Whether SCRAM accepts delegation tokens alone, and no passwords.
    pub scram_takes_only_tokens: bool,
    /// The rule for the names of all credentials but OAUTHBEARER tokens, whose rule is in `oauth`.
    pub service_accounts: ServiceAccountNames,
}

impl ServerConfig {
    /// The enabled mechanisms with which a user's password logs in.
    pub fn password_mechanisms(&self) -> impl Iterator<Item = Mechanism> {
        self.mechanisms.iter().copied().filter(|mechanism| match mechanism {
            Mechanism::Plain => true,
            Mechanism::Scram(_) => !self.scram_takes_only_tokens,
            Mechanism::OAuthBearer | Mechanism::Gssapi => false,
        })
    }
}

/// What a step of an exchange may read.
pub struct ServerContext<'a> {
    /// The listener's settings.
    pub config: &'a ServerConfig,
    /// Finds a user's SCRAM credential.
    pub credential: &'a dyn Fn(ScramMechanism, &str) -> Option<Credential>,
    /// Finds a delegation token by its id.
    pub delegation_token: &'a dyn Fn(ScramMechanism, &str) -> TokenLookup,
    /// The identity provider's signing keys.
    pub keys: &'a KeySet,
    /// The wall clock.
    pub now: TimestampMs,
    /// Cryptographically secure random bits.
    pub random: &'a mut dyn FnMut() -> u64,
    /// Finds some user's credential, the same one on every broker for the same name. An unknown user's is made to look like it.
    pub nearest_credential: &'a dyn Fn(ScramMechanism, &str) -> Option<Credential>,
}

impl ServerContext<'_> {
    /// Whether a login with `mechanism` would accept this password.
    ///
    /// # Errors
    /// It would not.
    pub fn verify_password(
        &self,
        mechanism: Mechanism,
        user: &str,
        password: &str,
    ) -> Result<Login, LoginError> {
        if user.is_empty() || password.is_empty() || user.len().max(password.len()) > FIELD_BYTES_MAX {
            return Err(LoginError::public(format_args!(
                "the user name and the password must have 1 to {FIELD_BYTES_MAX} bytes"
            )));
        }

        let against_scram = |mechanisms: &[ScramMechanism]| {
            let stored = mechanisms.iter().find_map(|it| Some((*it, (self.credential)(*it, user)?)));
            let decoy = || (mechanisms[0], self.decoy(mechanisms[0], user));
            let is_known = stored.is_some();
            let (mechanism, credential) = stored.unwrap_or_else(decoy);
            (is_known, credential.verifies(mechanism, password), Some(mechanism))
        };

        let (is_known, is_valid, credential) = match (mechanism, self.config.plain_users.get(user)) {
            (Mechanism::Scram(mechanism), _) => against_scram(&[mechanism]),
            (Mechanism::Plain, Some(expected)) => (true, expected.matches(password), None),
            (Mechanism::Plain, None) if self.config.plain_uses_scram => {
                against_scram(&[ScramMechanism::Sha512, ScramMechanism::Sha256])
            }
            _ => (false, Secret::default().matches(password), None),
        };

        if is_known && is_valid {
            self.check_name(user)?;
            Ok(Login { credential, ..Login::for_user(user) })
        } else {
            Err(LoginError::invalid_credentials(user, is_known))
        }
    }

    /// Runs after the credential is verified, so the client may learn why it is refused.
    fn check_name(&self, user: &str) -> Result<(), LoginError> {
        self.config.service_accounts.check(user).map_err(LoginError::public)
    }

    fn decoy(&self, mechanism: ScramMechanism, user: &str) -> Credential {
        Credential::decoy(mechanism, (self.nearest_credential)(mechanism, user), user)
    }
}

/// A successful login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Login {
    /// The principal's name.
    pub user: String,
    /// The groups that an OAuth token lists.
    pub groups: Groups,
    /// When the token expires.
    pub expires_at: Option<TimestampMs>,
    /// The stored credential that the login was verified against.
    pub credential: Option<ScramMechanism>,
    /// The id of the delegation token that the client logged in with. `user` is then its owner.
    pub delegation_token: Option<String>,
}

impl Login {
    /// A login that does not expire and depends on no stored credential.
    pub(crate) fn for_user(user: impl Into<String>) -> Self {
        Self {
            user: user.into(),
            groups: Groups::default(),
            expires_at: None,
            credential: None,
            delegation_token: None,
        }
    }
}

/// A failed login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoginError {
    /// For the client. It is the same for an unknown user and a wrong password.
    pub message: String,
    /// For the broker's log and the audit log. It contains no password or token.
    pub reason: String,
}

/// The result of one client token.
#[derive(Debug)]
pub enum ServerStep {
    /// Send this and wait for the next token.
    Challenge(Vec<u8>),
    /// As `Challenge`, for a token that was signed with an unknown key: the key set should be fetched again, and
    /// the token then be given to a new exchange.
    UnknownKey(Vec<u8>),
    /// Send this; the client is authenticated.
    Success(Vec<u8>, Login),
    /// Close the connection.
    LoginError(LoginError),
    /// Close the connection without a response, so that the client tries again.
    Retry(LoginError),
}

/// One login in progress.
#[derive(Debug)]
pub struct ServerExchange {
    mechanism: Mechanism,
    state: State,
    claimed_user: Option<String>,
}

#[derive(Debug)]
enum State {
    Start,
    AwaitsProof(Box<ScramState>),
    NegotiatesGssapi(Box<Negotiation>),
    /// OAUTHBEARER reports an error as a challenge first.
    AwaitsAcknowledgement(LoginError),
    Ended,
}

impl LoginError {
    fn public(reason: impl std::fmt::Display) -> Self {
        Self { message: format!("Authentication failed: {reason}"), reason: reason.to_string() }
    }

    fn malformed(mechanism: impl std::fmt::Display) -> Self {
        Self::public(format_args!("the {mechanism} message is malformed"))
    }

    fn invalid_credentials(user: &str, is_known: bool) -> Self {
        let user = user.chars().take(200).flat_map(char::escape_debug).collect::<String>();
        Self {
            message: "Authentication failed: Invalid username or password".to_owned(),
            reason: if is_known {
                format!("wrong password for user '{user}'")
            } else {
                format!("unknown user '{user}'")
            },
        }
    }
}

fn check_authorization_id(authorization_id: Option<&str>, user: &str) -> Result<(), LoginError> {
    if authorization_id.is_none_or(|id| id == user) {
        Ok(())
    } else {
        Err(LoginError::public("the authorization id differs from the user name"))
    }
}

impl ServerExchange {
    /// Starts an exchange after a successful handshake.
    pub fn new(mechanism: Mechanism) -> Self {
        Self { mechanism, state: State::Start, claimed_user: None }
    }

    /// The mechanism of the handshake.
    pub fn mechanism(&self) -> Mechanism {
        self.mechanism
    }

    /// The unverified user name of a PLAIN or SCRAM client, or the id of its delegation token, also after a failure.
    ///
    /// An id that no token has is left out, because a client that swaps the id and the HMAC sends its secret there.
    pub fn claimed_user(&self) -> Option<&str> {
        self.claimed_user.as_deref()
    }

    /// The failure that the last challenge has announced. The client may disconnect instead of acknowledging it.
    pub fn announced_failure(&self) -> Option<&LoginError> {
        match &self.state {
            State::AwaitsAcknowledgement(failure) => Some(failure),
            _ => None,
        }
    }

    /// Evaluates the client's next token.
    pub fn step(&mut self, token: &[u8], context: &mut ServerContext<'_>) -> ServerStep {
        let state = std::mem::replace(&mut self.state, State::Ended);
        let step = match (state, self.mechanism, str::from_utf8(token)) {
            (State::AwaitsAcknowledgement(failure), ..) => Err(failure),
            (State::Start, Mechanism::Gssapi, _) => match &context.config.kerberos {
                Some(acceptor) => self.gssapi(acceptor.accept(token, context.now, context.random), context),
                None => Err(LoginError::public("the listener has no keytab")),
            },
            (State::NegotiatesGssapi(negotiation), ..) => self.gssapi(negotiation.step(token), context),
            (State::Start, Mechanism::Plain, Ok(message)) => self.plain(message, context),
            (State::Start, Mechanism::OAuthBearer, Ok(message)) => self.bearer(message, context),
            (State::Start, Mechanism::Scram(mechanism), Ok(message)) => {
                scram::challenge(mechanism, message, context, &mut self.claimed_user).map(
                    |(state, challenge)| {
                        self.state = State::AwaitsProof(Box::new(state));
                        ServerStep::Challenge(challenge)
                    },
                )
            }
            (State::AwaitsProof(state), Mechanism::Scram(mechanism), Ok(message)) => {
                scram::verify(mechanism, message, *state, context)
            }
            _ => Err(LoginError::malformed(self.mechanism)),
        };
        step.unwrap_or_else(ServerStep::LoginError)
    }

    fn gssapi(
        &mut self,
        progress: Result<Progress, KerberosLoginError>,
        context: &ServerContext<'_>,
    ) -> Result<ServerStep, LoginError> {
        match progress {
            Ok(Progress::Challenge(token, negotiation)) => {
                self.state = State::NegotiatesGssapi(negotiation);
                Ok(ServerStep::Challenge(token))
            }
            Ok(Progress::Authenticated(user)) => {
                context.check_name(&user)?;
                Ok(ServerStep::Success(Vec::new(), Login::for_user(user)))
            }
            Err(KerberosLoginError { reason, is_retriable: true }) => {
                Ok(ServerStep::Retry(LoginError::public(reason)))
            }
            Err(KerberosLoginError { reason, .. }) => Err(LoginError::public(reason)),
        }
    }

    fn bearer(&mut self, message: &str, context: &ServerContext<'_>) -> Result<ServerStep, LoginError> {
        let malformed = || LoginError::malformed(Mechanism::OAuthBearer);
        let (header, rest) = split_gs2_header(message).ok_or_else(malformed)?;
        let fields = rest
            .strip_prefix(SEPARATOR)
            .and_then(|rest| rest.strip_suffix(SEPARATOR))
            .ok_or_else(malformed)?;
        let authorization = fields.split(SEPARATOR).find_map(|field| field.strip_prefix("auth="));
        let (scheme, token) = authorization.and_then(|value| value.split_once(' ')).ok_or_else(malformed)?;
        let validator = context
            .config
            .oauth
            .as_ref()
            .filter(|_| scheme.eq_ignore_ascii_case("bearer"))
            .ok_or_else(malformed)?;

        match validator.validate(token.trim_ascii(), context.keys, context.now) {
            Ok(token) => {
                check_authorization_id(header.authorization_id.as_deref(), &token.subject)?;
                Ok(ServerStep::Success(
                    Vec::new(),
                    Login {
                        groups: token.groups,
                        expires_at: Some(token.expires_at),
                        ..Login::for_user(token.subject)
                    },
                ))
            }
            Err(error) => {
                self.state = State::AwaitsAcknowledgement(LoginError {
                    message: INVALID_TOKEN.to_owned(),
                    reason: error.to_string(),
                });
                Ok(match error {
                    TokenError::UnknownKey(_) => ServerStep::UnknownKey(INVALID_TOKEN.into()),
                    TokenError::Invalid(_) => ServerStep::Challenge(INVALID_TOKEN.into()),
                })
            }
        }
    }

    fn plain(&mut self, message: &str, context: &ServerContext<'_>) -> Result<ServerStep, LoginError> {
        let [authorization_id, user, password] = message.splitn(4, '\0').collect::<Vec<_>>()[..] else {
            return Err(LoginError::malformed(Mechanism::Plain));
        };
        self.claimed_user = Some(user.chars().take(FIELD_BYTES_MAX).collect());

        check_authorization_id(Some(authorization_id).filter(|id| !id.is_empty()), user)?;
        Ok(ServerStep::Success(Vec::new(), context.verify_password(Mechanism::Plain, user, password)?))
    }
}
