//! The Envelope in which a broker forwards a client's request to the controller, with the client's identity (KIP-590).

use std::net::IpAddr;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use env::Env;
use model::ErrorCode;
use security::{Groups, Principal, Requester};
use wire::frame::{self, SIZE_PREFIX_BYTES};
use wire::{
    Chunk, DecodeError, Decoder, EncodeError, Encoder, EnvelopeRequest, EnvelopeResponse, Limits, Request,
};

use super::Call;
use crate::config::ListenerRole;
use crate::raft::{ConnectionKind, RecordError};

/// The version of Kafka's `DefaultPrincipalData`.
const PRINCIPAL_VERSION: i16 = 0;
/// Ottla's version for a client with groups, which has their names after the flag of version 0.
///
/// Apache Kafka and earlier releases would skip a tagged field, and with it the denials of the groups. They refuse an
/// unknown version.
const PRINCIPAL_WITH_GROUPS_VERSION: i16 = 20_000;
/// Ottla's tagged field in both for the id of a delegation token. Only the audit log reads it, and Apache Kafka skips it.
const TOKEN_ID_TAG: u32 = 20_000;

impl<E: Env> Call<E> {
    /// What the active controller decides about a request. A broker forwards it; a controller responds only for itself.
    pub(crate) async fn decide<R: Request>(
        &self,
        request: &R,
        decide: impl FnOnce(&controller::Context<'_>) -> controller::Decision<R::Response>,
    ) -> Result<R::Response, RecordError> {
        let role = self.peer.listener.role;
        if role == ListenerRole::Broker && !self.raft().is_active() {
            return self.forward(request, Duration::ZERO).await;
        }

        let start = self.raft().committed_offset();
        let on_appended = |change| self.trail.note_appended(change);
        let response = self.controller().local.decide_and_report(decide, on_appended).await?;
        self.trail.note_committed();

        // The client's next request to this node sees the change. A forwarded one shares its connection with heartbeats.
        match role {
            ListenerRole::Broker => self.raft().applied_from(start).await,
            ListenerRole::Controller if !self.is_forwarded => self.raft().published().await,
            ListenerRole::Controller => {}
        }
        Ok(response)
    }

    /// Forwards a request to the active controller, which authorizes it as the client's. The controller may respond for
    /// `grace` after it is known to be active no more.
    pub(crate) async fn forward<R: Request>(
        &self,
        request: &R,
        grace: Duration,
    ) -> Result<R::Response, RecordError> {
        let exchange = |connection: client::Connection<E>| async move {
            let version = connection.version_of::<R>(self.version())?;
            let frame =
                concatenate(frame::encode_request(version, 0, self.head.client_id.as_deref(), request)?);
            let envelope = envelope(frame.slice(SIZE_PREFIX_BYTES..), &self.requester)?;

            self.trail.note_forwarded();
            let response = connection.request(&envelope, self.node().config.request_timeout).await?;
            let is_unreadable = response.error_code == ErrorCode::PrincipalDeserializationFailure.code();
            if is_unreadable && !self.requester.groups().is_empty() {
                return Err(RecordError::GroupsUnsupported);
            }
            unwrap::<R>(response, version).inspect(|_| self.trail.note_controller_response())
        };
        self.controller().with_controller(ConnectionKind::Controller, grace, exchange).await
    }
}

fn envelope(request_data: Bytes, requester: &Requester) -> Result<EnvelopeRequest, EncodeError> {
    let mut principal = Encoder::new();
    let groups = requester.groups().principals();
    principal.i16(if groups.is_empty() { PRINCIPAL_VERSION } else { PRINCIPAL_WITH_GROUPS_VERSION });
    principal.string(requester.principal().principal_type(), /* flexible */ true)?;
    principal.string(requester.principal().name(), /* flexible */ true)?;
    principal.bool(requester.has_token_login());

    if !groups.is_empty() {
        principal.array_len(groups.len(), /* flexible */ true)?;
        for group in groups {
            principal.string(group.name(), /* flexible */ true)?;
        }
    }

    match requester.token_id() {
        None => principal.no_tagged_fields(),
        Some(id) => {
            principal.unsigned_varint(/* count of tagged fields */ 1);
            principal.tagged_field(TOKEN_ID_TAG, |field| field.string(id, /* flexible */ true))?;
        }
    }

    let client_host_address = match requester.address() {
        IpAddr::V4(address) => Bytes::copy_from_slice(&address.octets()),
        IpAddr::V6(address) => Bytes::copy_from_slice(&address.octets()),
    };
    Ok(EnvelopeRequest {
        request_data,
        request_principal: Some(concatenate(principal.into_chunks())),
        client_host_address,
    })
}

fn unwrap<R: Request>(response: EnvelopeResponse, version: i16) -> Result<R::Response, RecordError> {
    match (ErrorCode::from_code(response.error_code), response.response_data) {
        (ErrorCode::None, Some(data)) => frame::decode_response::<R>(data, version)
            .map(|(_, response)| response)
            .map_err(|_| RecordError::Envelope(ErrorCode::CorruptMessage)),
        (ErrorCode::NotController, _) => Err(RecordError::NotLeader),
        (error, _) => Err(RecordError::Envelope(error)),
    }
}

/// The client that an Envelope was sent for.
pub(crate) fn requester_of(envelope: &EnvelopeRequest) -> Result<Requester, ErrorCode> {
    let principal = envelope.request_principal.clone().and_then(|bytes| decode_principal(bytes).ok()?);
    let PrincipalData { principal, groups, has_token_login, token_id } =
        principal.ok_or(ErrorCode::PrincipalDeserializationFailure)?;
    let octets = &envelope.client_host_address[..];
    let address = <[u8; 4]>::try_from(octets)
        .map(IpAddr::from)
        .or_else(|_| <[u8; 16]>::try_from(octets).map(IpAddr::from));
    let requester = Requester::new(principal, address.map_err(|_| ErrorCode::InvalidRequest)?);
    Ok(requester.with_groups(groups).with_token_login(has_token_login).with_token_id(token_id))
}

/// Kafka's `DefaultPrincipalData`.
struct PrincipalData {
    principal: Principal,
    groups: Groups,
    has_token_login: bool,
    token_id: Option<String>,
}

/// `None` for an unknown version, or for groups beyond their limits.
fn decode_principal(bytes: Bytes) -> Result<Option<PrincipalData>, DecodeError> {
    let mut decoder = Decoder::new(bytes, Limits::REQUEST);
    let version = decoder.i16()?;
    if ![PRINCIPAL_VERSION, PRINCIPAL_WITH_GROUPS_VERSION].contains(&version) {
        return Ok(None);
    }

    let principal =
        Principal::new(&decoder.string(/* flexible */ true)?, &decoder.string(/* flexible */ true)?);
    let has_token_login = decoder.bool()?;

    let mut names = Vec::new();
    if version == PRINCIPAL_WITH_GROUPS_VERSION {
        names = decoder.array(/* flexible */ true, |decoder| decoder.string(/* flexible */ true))?;
    }
    let Ok(groups) = Groups::from_names(names.iter().map(String::as_str)) else { return Ok(None) };

    let mut token_id = None;
    decoder.tagged_fields(|field, tag| {
        let is_known = tag == TOKEN_ID_TAG;
        if is_known {
            token_id = Some(field.string(/* flexible */ true)?);
        }
        Ok(is_known)
    })?;
    Ok(Some(PrincipalData { principal, groups, has_token_login, token_id }))
}

/// Forwarded requests have no parts in files.
fn concatenate(chunks: Vec<Chunk>) -> Bytes {
    let mut bytes = BytesMut::new();
    for chunk in chunks {
        if let Chunk::Bytes(chunk) = chunk {
            bytes.extend_from_slice(&chunk);
        }
    }
    bytes.freeze()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_principal_has_kafkas_encoding() {
        let alice = Requester::new(Principal::user("alice"), [10, 0, 0, 7].into());
        let by_token = alice.clone().with_token_login(true);
        let forwarded = envelope(Bytes::new(), &by_token).unwrap();
        assert_eq!(forwarded.request_principal.as_deref(), Some(&b"\0\0\x05User\x06alice\x01\0"[..]));
        assert_eq!(requester_of(&forwarded), Ok(by_token));
        let envelope = envelope(Bytes::new(), &alice).unwrap();
        assert_eq!(envelope.request_principal.as_deref(), Some(&b"\0\0\x05User\x06alice\0\0"[..]));
        assert_eq!(requester_of(&envelope), Ok(alice));
        let truncated =
            EnvelopeRequest { request_principal: Some(Bytes::from_static(b"\0\0\x05Us")), ..envelope };
        assert_eq!(requester_of(&truncated), Err(ErrorCode::PrincipalDeserializationFailure));
    }

    #[test]
    fn groups_are_forwarded_in_a_version_that_kafka_refuses() {
        let groups = Groups::from_names(["ops", "/a,b"]).unwrap();
        let alice = Requester::new(Principal::user("alice"), [10, 0, 0, 7].into()).with_groups(groups);
        let forwarded = envelope(Bytes::new(), &alice).unwrap();

        assert_ne!(forwarded.request_principal.as_ref().unwrap()[..2], PRINCIPAL_VERSION.to_be_bytes());
        assert_eq!(requester_of(&forwarded), Ok(alice));
    }
}
