//! DescribeAccess: whom a password, a token or a certificate identifies on this broker's listeners, and what that
//! principal may do to topics. The connection keeps its own principal.
//!
//! A check of credentials is a login: it has a login's audit event, and after a failure its delay.

use std::sync::Arc;

use env::Env;
use model::{ErrorCode, TimestampMs};
use security::acl::ResourceType;
use security::audit::{Action, Event, EventClass, Status};
use security::certificate::CertificateIdentity;
use security::delegation::TokenLookup;
use security::oauth::{TokenError, ValidToken};
use security::sasl::{Mechanism, ServerContext};
use security::{Groups, Principal, Requester};
use wire::{DescribeAccessRequest, DescribeAccessResponse};

use super::Call;
use super::reply::Reply;
use crate::config::{ListenerRole, ListenerSecurity};
use crate::network::dispatch::HandlerOutcome;

const CERTIFICATES_MAX: usize = 10;
/// The size of a token or a certificate chain.
const CREDENTIAL_BYTES_MAX: usize = 64 << 10;

/// The first version that has groups.
const GROUPS_VERSION: i16 = 1;

type Identified = Result<Identity, Refusal>;

/// Whom a credential identifies.
struct Identity {
    principal: Principal,
    groups: Groups,
    expires_at: Option<TimestampMs>,
}

/// Why no listener accepts a credential.
struct Refusal {
    /// One for each listener that takes this kind.
    reasons: Vec<String>,
    /// Whether a listener now fetches its signing keys, after which it may accept the token. The client waits for that,
    /// because a wait here would delay all who share its connection.
    has_unknown_key: bool,
}

impl From<Principal> for Identity {
    fn from(principal: Principal) -> Self {
        Self { principal, groups: Groups::default(), expires_at: None }
    }
}

impl From<Vec<String>> for Refusal {
    fn from(reasons: Vec<String>) -> Self {
        Self { reasons, has_unknown_key: false }
    }
}

pub(crate) fn handle<E: Env>(
    call: Call<E>,
    request: DescribeAccessRequest,
    reply: Reply<DescribeAccessRequest, E>,
) -> HandlerOutcome<E> {
    let response = describe(&call, &request);

    // The schema registry delays each refused caller itself. All its callers share this connection, and would wait too.
    let is_refused = response.error_code == ErrorCode::SaslAuthenticationFailed.code();
    if !is_refused || call.requester.principal().is_registry() {
        return reply.encode(response, &[]).map_or(HandlerOutcome::Close, HandlerOutcome::Ready);
    }

    // The connection's next request waits, or pipelined guesses would share one delay.
    HandlerOutcome::Blocked(Box::pin(async move {
        let node = call.node();
        node.env.sleep(node.config.security.failed_authentication_delay).await;
        reply.encode(response, &[])
    }))
}

fn describe<E: Env>(call: &Call<E>, request: &DescribeAccessRequest) -> DescribeAccessResponse {
    let failure = |code: ErrorCode, message: &str| DescribeAccessResponse {
        error_code: code.code(),
        error_message: Some(message.to_owned()),
        ..Default::default()
    };
    let Some(identified) = identify(call, request) else {
        let message = format!(
            "send exactly one of a principal as TYPE:NAME with its groups, a user with a password, a token, or up to \
             {CERTIFICATES_MAX} certificates; the last two may have {CREDENTIAL_BYTES_MAX} bytes"
        );
        return failure(ErrorCode::InvalidRequest, &message);
    };

    if request.principal.is_none() {
        record_login(call, request, &identified);
    }

    let node = call.node();
    let Identity { principal, groups, expires_at } = match identified {
        Ok(identified) => identified,
        Err(Refusal { reasons, .. }) if reasons.is_empty() => {
            return failure(
                ErrorCode::UnsupportedSaslMechanism,
                "no listener of the cluster takes this kind of credential",
            );
        }
        Err(Refusal { reasons, has_unknown_key }) => {
            let checked_for = call.requester.principal().as_str();
            let reason = reasons.join("; ");
            tracing::info!(peer = %call.peer.address, checked_for, reason, "authentication failed");
            node.metrics.failed_authentications.add(1);
            let message = format!(
                "no listener of the cluster accepts the credentials; the log of broker {} has the reason",
                node.config.node_id
            );
            return DescribeAccessResponse {
                has_unknown_key,
                ..failure(ErrorCode::SaslAuthenticationFailed, &message)
            };
        }
    };

    // The client would go on to ask about the principal alone, without the denials of its groups.
    if !groups.is_empty() && call.version() < GROUPS_VERSION {
        let message = "the token has groups, which this schema registry cannot check; upgrade it to Ottla 0.5.0 or later";
        return failure(ErrorCode::InvalidRequest, message);
    }

    let requester = Arc::new(Requester::new(principal, call.requester.address()).with_groups(groups));
    let access = call.access_of(&requester);
    let all: i32 = ResourceType::Topic.operations().iter().map(|operation| 1 << operation.code()).sum();
    let operations = request.topics.iter().map(|topic| {
        let mut operations = all;
        access.iter().for_each(|access| access.restrict(&mut operations, ResourceType::Topic, topic));
        operations
    });

    DescribeAccessResponse {
        principal: requester.principal().to_string(),
        groups: requester.groups().names(),
        lifetime_ms: expires_at.map_or(-1, |time| time.0.saturating_sub(node.env.wall_clock().0).max(0)),
        topic_operations: operations.collect(),
        ..Default::default()
    }
}

/// The event's actor is the client that asks, and its user the one whose credentials were checked.
fn record_login<E: Env>(call: &Call<E>, request: &DescribeAccessRequest, identified: &Identified) {
    let user = match identified {
        Ok(identity) => Some(identity.principal.to_string()),
        Err(_) => request.user.as_ref().map(|claimed| Principal::user(claimed).to_string()),
    };
    let status = match identified {
        Ok(_) => Status::Success,
        Err(Refusal { reasons, .. }) if reasons.is_empty() => {
            Status::failure(ErrorCode::UnsupportedSaslMechanism)
        }
        Err(_) => Status::failure(ErrorCode::SaslAuthenticationFailed),
    };

    let action = Action::Login {
        user,
        mechanism: call.head.api_key.name().to_owned(),
        listener: call.peer.listener.name.clone(),
        reason: identified.as_ref().err().map(|refusal| refusal.reasons.join("; ")),
    };
    call.node().audit.record_merged(Event { class: EventClass::Logins, actor: call.actor(), action, status });
}

/// `None` if the request is invalid.
fn identify<E: Env>(call: &Call<E>, request: &DescribeAccessRequest) -> Option<Identified> {
    let DescribeAccessRequest { principal, groups, user, password, token, certificates, .. } = request;
    match (principal, user, password, token, certificates.len()) {
        (Some(principal), None, None, None, 0) => {
            let groups = Groups::from_names(groups.iter().map(String::as_str)).ok()?;
            Some(Ok(Identity { groups, ..Principal::parse(principal)?.into() }))
        }
        _ if !groups.is_empty() => None,
        (None, Some(user), Some(password), None, 0) => {
            Some(confirmed(call, by_password(call, user, password)))
        }
        (None, None, None, Some(token), 0) => {
            (token.len() <= CREDENTIAL_BYTES_MAX).then(|| confirmed(call, by_token(call, token)))
        }
        (None, None, None, None, 1..=CERTIFICATES_MAX) => {
            let chain: Vec<&[u8]> = certificates.iter().map(|certificate| &certificate.der[..]).collect();
            let bytes: usize = chain.iter().map(|der| der.len()).sum();
            (bytes <= CREDENTIAL_BYTES_MAX).then(|| confirmed(call, by_certificate(call, &chain)))
        }
        _ => None,
    }
}

/// Refuses an identity that a listener would put off, because its claim is not confirmed yet.
fn confirmed<E: Env>(call: &Call<E>, identified: Identified) -> Identified {
    let identity = identified?;
    let started_ms = call.node().config.security.started_ms;
    for principal in identity.groups.principals().iter().chain([&identity.principal]) {
        call.credentials().check_claim(principal, started_ms).map_err(|reason| vec![reason])?;
    }
    Ok(identity)
}

/// The broker's listeners with or without SASL. The internal ones come last.
fn listeners<E: Env>(call: &Call<E>, has_sasl: bool) -> Vec<(&str, &ListenerSecurity)> {
    let config = &call.node().config;
    let mut all: Vec<_> = (config.listeners.iter())
        .filter(|it| it.role != ListenerRole::Controller && it.security_protocol.has_sasl() == has_sasl)
        .filter_map(|it| Some((it.name.as_str(), &**config.security.listeners.get(&it.name)?)))
        .collect();
    all.sort_by_key(|(_, security)| security.is_internal);
    all
}

fn by_password<E: Env>(call: &Call<E>, user: &str, password: &str) -> Identified {
    let env = &call.node().env;
    let mut reasons = Vec::new();
    let mut tried = Vec::new();
    for (name, security) in listeners(call, /* has_sasl */ true) {
        let context = ServerContext {
            config: &security.sasl,
            credential: &|mechanism, user| call.credentials().get(mechanism, user),
            delegation_token: &|_, _| TokenLookup::Disabled,
            keys: &security.signing_keys.borrow(),
            now: env.wall_clock(),
            random: &mut || env.random_u64(),
            nearest_credential: &|mechanism, user| call.credentials().nearest(mechanism, user),
        };
        for mechanism in security.sasl.password_mechanisms() {
            if tried.contains(&mechanism) {
                continue;
            }
            match context.verify_password(mechanism, user, password) {
                Ok(login) => return Ok(Principal::user(&login.user).into()),
                Err(failure) => reasons.push(format!("{name}: {}", failure.reason)),
            }
            // SCRAM has the same users on every listener, and each check takes milliseconds.
            tried.extend((mechanism != Mechanism::Plain).then_some(mechanism));
        }
    }
    Err(reasons.into())
}

fn by_token<E: Env>(call: &Call<E>, token: &str) -> Identified {
    let mut reasons = Vec::new();
    let mut without_key = Vec::new();
    for (name, security) in listeners(call, /* has_sasl */ true) {
        let is_enabled = security.sasl.mechanisms.contains(&Mechanism::OAuthBearer);
        let Some(validator) = security.sasl.oauth.as_ref().filter(|_| is_enabled) else { continue };
        match validator.validate(token, &security.signing_keys.borrow(), call.node().env.wall_clock()) {
            Ok(ValidToken { subject, groups, expires_at }) => {
                return Ok(Identity {
                    principal: Principal::user(&subject),
                    groups,
                    expires_at: Some(expires_at),
                });
            }
            Err(error) => {
                without_key.extend(matches!(error, TokenError::UnknownKey(_)).then_some(security));
                reasons.push(format!("{name}: {error}"));
            }
        }
    }

    for security in &without_key {
        security.request_signing_keys();
    }
    Err(Refusal { reasons, has_unknown_key: !without_key.is_empty() })
}

/// The first listener that trusts the certificate decides.
fn by_certificate<E: Env>(call: &Call<E>, chain: &[&[u8]]) -> Identified {
    let mut reasons = Vec::new();
    for (name, security) in listeners(call, /* has_sasl */ false) {
        let Some(trust) = security.client_trust.get() else { continue };
        if let Err(reason) = trust.verify(chain) {
            reasons.push(format!("{name}: {reason}"));
            continue;
        }

        let principal = match CertificateIdentity::parse(chain[0]) {
            None => Err("the client certificate cannot be parsed".to_owned()),
            Some(CertificateIdentity { subject, serial })
                if security.refused_serials.borrow().contains(&serial)
                    || call.credentials().is_revoked(&serial) =>
            {
                Err(format!("the certificate of {subject} is refused by its serial number {serial}"))
            }
            Some(identity) => security.principal_of(&identity.subject),
        };
        return principal
            .and_then(|principal| {
                call.credentials().check_certificates_of(&principal).map(|()| principal.into())
            })
            .map_err(|reason| vec![format!("{name}: {reason}")].into());
    }
    Err(reasons.into())
}
