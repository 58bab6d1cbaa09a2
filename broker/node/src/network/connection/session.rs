//! The identity of a connection: its TLS certificate, its SASL login, and when they stop being valid.
//!
//! On a SASL listener, only one ApiVersions and the SASL requests are served before the login. A session that has expired
//! or whose credential was revoked ends at its next request.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use futures::future::BoxFuture;
use model::Instant;
use security::certificate::{CertificateIdentity, Serial};
use security::sasl::Mechanism;
use security::scram::ScramMechanism;
use security::{Principal, Requester};
use tokio::sync::watch;
use wire::ApiKey;

use super::login::Stage;
use super::login_events::{self, LoginAttempt};
use super::{EncodedResponse, Peer};
use crate::config::ListenerSecurity;
use crate::network::{Identity, SocketServer};

/// What happens to a frame.
pub(super) enum Admission<E: Env> {
    /// It is dispatched.
    Dispatch(Bytes),
    /// It was part of a login, and this is its response.
    Respond(EncodedResponse<E>),
    /// Authentication has failed: after a delay, the response is sent, and nothing more is served.
    Fail(EncodedResponse<E>, String),
    /// Its token names an unknown signing key. It is to be admitted again when the wait for a new key set has ended.
    Defer(Bytes, BoxFuture<'static, ()>),
    /// The connection is closed without a response.
    Close(String),
}

pub(super) struct Session {
    pub(super) peer: Arc<Peer>,
    pub(super) requester: Arc<Requester>,
    /// `None` on a PLAINTEXT listener.
    pub(super) security: Option<Arc<ListenerSecurity>>,
    certificate: Option<ClientCertificate>,
    /// `None` while no SASL exchange is due.
    pub(super) stage: Option<Stage>,
    pub(super) login: Option<ActiveLogin>,
    /// The login in progress, for its audit event.
    pub(super) attempt: LoginAttempt,
    /// The version of the credentials at the latest handshake.
    pub(super) credentials_version: u64,
    /// Whether the login in progress has waited for signing keys, which it does only once.
    pub(super) has_awaited_keys: bool,
}

/// The certificate that the client has presented.
struct ClientCertificate {
    serial: Serial,
    /// The serial numbers in the listener's file.
    refused: watch::Receiver<BTreeSet<Serial>>,
    /// The version of the credentials at the last check.
    checked_version: Option<u64>,
}

/// The latest successful SASL login.
pub(super) struct ActiveLogin {
    pub(super) mechanism: Mechanism,
    pub(super) expires_at: Option<Instant>,
    pub(super) renewed_at: Option<Instant>,
    /// The SCRAM credential behind the login, and the version of the credentials in which it was last seen.
    pub(super) credential: Option<(ScramMechanism, u64)>,
    /// The same for the id of a delegation token.
    pub(super) token: Option<(String, u64)>,
}

/// The shortest time between two re-authentications.
const RENEWAL_INTERVAL_MIN: Duration = Duration::from_secs(1);

impl Session {
    /// The session of a connection whose TLS handshake, if any, is complete.
    pub(super) fn new<E: Env>(
        server: &SocketServer<E>,
        peer: &Arc<Peer>,
        certificate: Option<&[u8]>,
    ) -> Result<Self, String> {
        let security = server.node.config.security.listeners.get(&peer.listener.name).cloned();
        let has_sasl = peer.listener.security_protocol.has_sasl();
        let is_internal = security.as_ref().is_some_and(|security| security.is_internal);
        let mut principal = if is_internal { Principal::node() } else { Principal::anonymous() };
        let mut presented = None;
        if let (Some(security), Some(der)) = (&security, certificate) {
            let identity =
                CertificateIdentity::parse(der).ok_or("the client certificate cannot be parsed")?;
            if !has_sasl {
                principal = security.principal_of(&identity.subject)?;
                server.credentials.check_claim(&principal, server.node.config.security.started_ms)?;
            }
            let mut refused = security.refused_serials.subscribe();
            refused.mark_changed();
            presented = Some(ClientCertificate { serial: identity.serial, refused, checked_version: None });
        }

        let requester = Arc::new(Requester::new(principal, peer.address.ip()));
        let stage = has_sasl.then_some(Stage::AwaitsHandshake { has_api_versions: false });
        let mut session = Self {
            peer: Arc::clone(peer),
            attempt: LoginAttempt::default(),
            requester,
            security,
            certificate: presented,
            stage,
            login: None,
            credentials_version: 0,
            has_awaited_keys: false,
        };
        session.check_certificate(server)?;

        if session.certificate.is_some() && !has_sasl {
            login_events::record_success(
                &server.node.audit,
                peer,
                &session.requester,
                login_events::CERTIFICATE,
            );
        }
        Ok(session)
    }

    pub(super) fn identity(&self) -> Identity {
        Identity {
            requester: Arc::clone(&self.requester),
            mechanism: self.login.as_ref().map(|login| login.mechanism),
            expires_at: self.login.as_ref().and_then(|login| login.expires_at),
        }
    }

    /// Whether the first login is done, or none is needed.
    pub(super) fn is_authenticated(&self) -> bool {
        self.stage.is_none() || self.login.is_some()
    }

    pub(super) fn admit<E: Env>(&mut self, server: &SocketServer<E>, frame: Bytes) -> Admission<E> {
        let checked = self.check_certificate(server).and_then(|()| self.check_credential(server));
        if let Err(reason) = checked.and_then(|()| self.check_token(server)) {
            return Admission::Close(reason);
        }

        if let (None, Some(ActiveLogin { expires_at: Some(expires_at), renewed_at, .. })) =
            (&self.stage, &self.login)
        {
            let now = server.node.env.now();
            let is_handshake = frame.starts_with(&ApiKey::SaslHandshake.key().to_be_bytes());
            if is_handshake
                && renewed_at.is_none_or(|time| now.saturating_since(time) >= RENEWAL_INTERVAL_MIN)
            {
                self.stage = Some(Stage::AwaitsHandshake { has_api_versions: true });
            } else if now >= *expires_at {
                return Admission::Close(format!(
                    "the session of {} has expired without re-authentication",
                    self.requester.principal()
                ));
            }
        }

        match self.stage.take() {
            None => Admission::Dispatch(frame),
            Some(stage) => self.advance_login(server, stage, frame),
        }
    }

    fn check_certificate<E: Env>(&mut self, server: &SocketServer<E>) -> Result<(), String> {
        let Some(ClientCertificate { serial, refused, checked_version }) = &mut self.certificate else {
            return Ok(());
        };
        let principal = self.requester.principal();
        let version = server.credentials.version();
        let has_new_metadata = checked_version.replace(version) != Some(version);

        let is_listed =
            refused.has_changed().unwrap_or(false) && refused.borrow_and_update().contains(serial);
        if is_listed || has_new_metadata && server.credentials.is_revoked(serial) {
            return Err(format!("the certificate of {principal} is refused by its serial number {serial}"));
        }
        if has_new_metadata && !self.peer.listener.security_protocol.has_sasl() {
            server.credentials.check_certificates_of(principal)?;
        }
        Ok(())
    }

    /// Ends the session of a delegation token that was removed, and shortens that of one that now expires earlier.
    fn check_token<E: Env>(&mut self, server: &SocketServer<E>) -> Result<(), String> {
        let Some(ActiveLogin { token: Some((id, seen)), expires_at: Some(session_end), .. }) =
            &mut self.login
        else {
            return Ok(());
        };

        let version = server.credentials.version();
        let env = &server.node.env;
        if std::mem::replace(seen, version) == version {
            return Ok(());
        }

        let expiry = server.credentials.token_expiry(id).ok_or_else(|| {
            format!("the delegation token {id} of {} has expired", self.requester.principal())
        })?;
        let remaining = Duration::from_millis(expiry.0.saturating_sub(env.wall_clock().0).max(0) as u64);
        *session_end = (*session_end).min(env.now() + remaining);
        Ok(())
    }

    fn check_credential<E: Env>(&mut self, server: &SocketServer<E>) -> Result<(), String> {
        let Some((mechanism, seen)) = self.login.as_mut().and_then(|login| login.credential.as_mut()) else {
            return Ok(());
        };

        let version = server.credentials.version();
        let principal = self.requester.principal();
        let seen = std::mem::replace(seen, version);
        if seen == version || server.credentials.exists_since(*mechanism, principal.name(), seen) {
            return Ok(());
        }

        Err(format!(
            "the {mechanism} credential of {principal} was deleted or suspended, or this node verified the login against an outdated \
             one while it was starting; the client must log in again"
        ))
    }
}
