//! The audit events of logins. A failure is recorded when it is found, before its delay, and only once.

use model::ErrorCode;
use security::audit::{Action, Actor, AuditLog, Event, EventClass, Status};
use security::sasl::{Mechanism, ServerExchange};
use security::{Principal, Requester};

use super::Peer;

/// The mechanism of a login with a certificate.
pub(super) const CERTIFICATE: &str = "SSL";
/// The mechanism of a login that fails before it has chosen one.
const ANY_SASL: &str = "SASL";

/// What a client has said in a SASL exchange so far.
#[derive(Default)]
pub(super) struct LoginAttempt {
    mechanism: Option<Mechanism>,
    claimed: Option<Principal>,
    is_recorded: bool,
}

impl LoginAttempt {
    pub(super) fn observe(&mut self, exchange: &ServerExchange) {
        self.mechanism = Some(exchange.mechanism());
        self.claimed = exchange.claimed_user().map(Principal::user);
    }

    /// `requester` is anonymous, unless the client has tried to re-authenticate.
    pub(super) fn record_failure(
        &mut self,
        log: &AuditLog,
        peer: &Peer,
        requester: &Requester,
        reason: &str,
    ) {
        if self.is_recorded {
            return;
        }
        self.is_recorded = true;

        let mechanism = self.mechanism.map_or(ANY_SASL, Mechanism::name);
        let action = login(peer, self.claimed.as_ref(), mechanism, Some(reason));
        record(log, peer, requester, action, Status::failure(ErrorCode::SaslAuthenticationFailed));
    }
}

pub(super) fn record_success(log: &AuditLog, peer: &Peer, requester: &Requester, mechanism: &str) {
    let action = login(peer, Some(requester.principal()), mechanism, None);
    record(log, peer, requester, action, Status::Success);
}

/// Records a failed TLS handshake, or a certificate that is refused after it.
pub(super) fn record_tls_failure(log: &AuditLog, peer: &Peer, reason: &str) {
    let requester = Requester::new(Principal::anonymous(), peer.address.ip());
    let action = login(peer, None, CERTIFICATE, Some(reason));
    record(log, peer, &requester, action, Status::Failure("SSL_AUTHENTICATION_FAILED".to_owned()));
}

fn login(peer: &Peer, user: Option<&Principal>, mechanism: &str, reason: Option<&str>) -> Action {
    Action::Login {
        user: user.map(Principal::to_string),
        mechanism: mechanism.to_owned(),
        listener: peer.listener.name.clone(),
        reason: reason.map(str::to_owned),
    }
}

fn record(log: &AuditLog, peer: &Peer, requester: &Requester, action: Action, status: Status) {
    let actor = Actor::new(requester, peer.activity.lock().client_id.as_deref());
    log.record_merged(Event { class: EventClass::Logins, actor, action, status });
}
