//! Creating, renewing, expiring and describing delegation tokens (KIP-48). `now` is the wall clock, and a `key` of `None`
//! means that tokens are disabled on this node.

use std::collections::BTreeSet;

use image::{DelegationToken, MetadataImage};
use model::{ErrorCode, TimestampMs, Uuid};
use security::Principal;
use security::delegation::{
    PRINCIPALS_BYTES_MAX, RENEWER_COUNT_MAX, TOKEN_COUNT_MAX, TOKENS_PER_REQUESTER_MAX, TokenKey,
};
use wire::describe_delegation_token_response::{DescribedDelegationToken, DescribedDelegationTokenRenewer};
use wire::{
    CreateDelegationTokenRequest, CreateDelegationTokenResponse, DelegationTokenRecord,
    DescribeDelegationTokenRequest, RemoveDelegationTokenRecord,
};

use crate::config::broker_settings;
use crate::{Context, Decision, VersionedRecord};

/// The most tokens that one decision removes, as in Kafka.
const REMOVAL_COUNT_MAX: usize = 1000;

/// A change of a token's expiry, with the period in milliseconds that its request carries.
#[derive(Clone, Copy, Debug)]
pub enum TokenChange {
    /// RenewDelegationToken. A period that is not positive means the longest one.
    Renew(i64),
    /// ExpireDelegationToken. A negative period removes the token.
    Expire(i64),
}

/// The owner of the token that `requester` asks for.
pub fn token_owner(request: &CreateDelegationTokenRequest, requester: &Principal) -> Principal {
    match request.owner_principal_name.as_deref() {
        None | Some("") => requester.clone(),
        Some(name) => Principal::new(request.owner_principal_type.as_deref().unwrap_or_default(), name),
    }
}

/// A response with the principals, but without a token.
pub fn failed_token_creation(
    request: &CreateDelegationTokenRequest,
    requester: &Principal,
    error: ErrorCode,
) -> CreateDelegationTokenResponse {
    let owner = token_owner(request, requester);
    CreateDelegationTokenResponse {
        error_code: error.code(),
        principal_type: owner.principal_type().to_owned(),
        principal_name: owner.name().to_owned(),
        token_requester_principal_type: requester.principal_type().to_owned(),
        token_requester_principal_name: requester.name().to_owned(),
        ..Default::default()
    }
}

/// Decides CreateDelegationToken. `id` must be random.
pub fn decide_create_token(
    context: &Context<'_>,
    request: &CreateDelegationTokenRequest,
    requester: &Principal,
    key: Option<&TokenKey>,
    id: Uuid,
    now: TimestampMs,
) -> Decision<CreateDelegationTokenResponse> {
    let respond = |error| failed_token_creation(request, requester, error);
    let refuse = |error| Decision::unchanged(respond(error));
    let Some(key) = key else { return refuse(ErrorCode::DelegationTokenAuthDisabled) };
    let owner = token_owner(request, requester);
    let renewers = request.renewers.iter().map(|it| Principal::new(&it.principal_type, &it.principal_name));
    let renewers: Vec<_> = renewers.collect();

    // Kafka takes an owner of any type, and then logs its token in as the user of the same name.
    if !owner.is_user() || !renewers.iter().all(Principal::is_user) {
        return refuse(ErrorCode::InvalidPrincipalType);
    }

    let size_bytes: usize = renewers.iter().chain([&owner, requester]).map(|it| it.as_str().len()).sum();
    let is_too_large = renewers.len() > RENEWER_COUNT_MAX || size_bytes > PRINCIPALS_BYTES_MAX;
    if is_too_large || is_at_limit(context.image, requester, now) {
        return refuse(ErrorCode::PolicyViolation);
    }

    let max = after(
        now,
        at_most(context.number(broker_settings::DELEGATION_TOKEN_MAX_LIFETIME_MS), request.max_lifetime_ms),
    );
    let token = DelegationToken {
        owner: owner.to_string(),
        requester: requester.to_string(),
        renewers: renewers.iter().map(Principal::to_string).collect(),
        issued: now,
        max,
        expires: max.min(after(now, context.number(broker_settings::DELEGATION_TOKEN_EXPIRY_TIME_MS))),
    };

    let token_id = id.to_string();
    let mut records = vec![record(&token_id, &token, token.expires)];
    if context.image.delegation_tokens.len() >= TOKEN_COUNT_MAX {
        records.extend(decide_remove_expired_tokens(context, now).records);
    }

    let response = CreateDelegationTokenResponse {
        issue_timestamp_ms: now.0,
        expiry_timestamp_ms: token.expires.0,
        max_timestamp_ms: max.0,
        hmac: key.hmac(&token_id).into(),
        token_id,
        ..respond(ErrorCode::None)
    };
    Decision { records, response }
}

/// Expired tokens do not count.
fn is_at_limit(image: &MetadataImage, requester: &Principal, now: TimestampMs) -> bool {
    let valid = || image.delegation_tokens.values().filter(|token| token.valid_until() >= now);
    valid().count() >= TOKEN_COUNT_MAX
        || valid().filter(|token| token.requester == requester.as_str()).count() >= TOKENS_PER_REQUESTER_MAX
}

/// The id of the token with this HMAC. It may compute the HMAC of every token, so it is not part of a decision.
///
/// # Errors
/// Tokens are disabled, or there is no such token.
pub fn find_token(image: &MetadataImage, key: Option<&TokenKey>, hmac: &[u8]) -> Result<String, ErrorCode> {
    let key = key.ok_or(ErrorCode::DelegationTokenAuthDisabled)?;
    let id = image.delegation_tokens.keys().find(|id| key.verifies(id, hmac));
    id.cloned().ok_or(ErrorCode::DelegationTokenNotFound)
}

/// Decides RenewDelegationToken and ExpireDelegationToken, and responds with the new expiry.
///
/// # Errors
/// The token does not exist or has expired, or `requester` is neither its owner nor a renewer.
pub fn decide_change_token(
    context: &Context<'_>,
    id: &str,
    change: TokenChange,
    requester: &Principal,
    now: TimestampMs,
) -> Result<Decision<TimestampMs>, ErrorCode> {
    let token = context.image.delegation_tokens.get(id).ok_or(ErrorCode::DelegationTokenNotFound)?;
    let has_expired = token.valid_until() < now;
    let may_change = token.renewers.iter().chain([&token.owner]).any(|it| it == requester.as_str());
    let period_ms = match change {
        TokenChange::Renew(_) if has_expired => return Err(ErrorCode::DelegationTokenExpired),
        _ if !may_change => return Err(ErrorCode::DelegationTokenOwnerMismatch),
        TokenChange::Renew(period_ms) => {
            at_most(context.number(broker_settings::DELEGATION_TOKEN_EXPIRY_TIME_MS), period_ms)
        }
        TokenChange::Expire(..0) => return Ok(Decision { records: vec![removal(id)], response: now }),
        TokenChange::Expire(_) if has_expired => return Err(ErrorCode::DelegationTokenExpired),
        TokenChange::Expire(period_ms) => period_ms,
    };
    let expires = token.max.min(after(now, period_ms));
    Ok(Decision { records: vec![record(id, token, expires)], response: expires })
}

/// Removes a batch of expired tokens, and responds with their number.
pub fn decide_remove_expired_tokens(context: &Context<'_>, now: TimestampMs) -> Decision<usize> {
    let expired = context.image.delegation_tokens.iter().filter(|(_, token)| token.valid_until() < now);
    let records: Vec<_> = expired.take(REMOVAL_COUNT_MAX).map(|(id, _)| removal(id)).collect();
    Decision { response: records.len(), records }
}

/// Removes the tokens that a principal owns, and those that it has requested for others, whose HMACs it has seen.
pub(crate) fn removals_for(image: &MetadataImage, principal: &Principal) -> Vec<VersionedRecord> {
    let tokens = image.delegation_tokens.iter();
    let held = tokens
        .filter(|(_, token)| token.owner == principal.as_str() || token.requester == principal.as_str());
    held.map(|(id, _)| removal(id)).collect()
}

/// The tokens that the request selects and that `is_visible` passes, with their HMACs.
pub fn describe_tokens(
    image: &MetadataImage,
    request: &DescribeDelegationTokenRequest,
    key: &TokenKey,
    is_visible: impl Fn(&str, &DelegationToken) -> bool,
) -> Vec<DescribedDelegationToken> {
    let selected: Option<BTreeSet<_>> = request.owners.as_ref().map(|owners| {
        owners.iter().map(|owner| format!("{}:{}", owner.principal_type, owner.principal_name)).collect()
    });
    let tokens = image.delegation_tokens.iter().filter(|(id, token)| {
        selected.as_ref().is_none_or(|selected| token.principals().any(|it| selected.contains(it)))
            && is_visible(id, token)
    });
    tokens.map(|(id, token)| described(id, token, key)).collect()
}

fn described(id: &str, token: &DelegationToken, key: &TokenKey) -> DescribedDelegationToken {
    let split = |principal: &String| {
        let (principal_type, name) = principal.split_once(':').unwrap_or(("", principal));
        DescribedDelegationTokenRenewer {
            principal_type: principal_type.to_owned(),
            principal_name: name.to_owned(),
        }
    };

    let owner = split(&token.owner);
    let requester = split(&token.requester);
    DescribedDelegationToken {
        principal_type: owner.principal_type,
        principal_name: owner.principal_name,
        token_requester_principal_type: requester.principal_type,
        token_requester_principal_name: requester.principal_name,
        issue_timestamp: token.issued.0,
        expiry_timestamp: token.expires.0,
        max_timestamp: token.max.0,
        token_id: id.to_owned(),
        hmac: key.hmac(id).into(),
        renewers: token.renewers.iter().map(split).collect(),
    }
}

fn at_most(limit_ms: i64, requested_ms: i64) -> i64 {
    if requested_ms > 0 { requested_ms.min(limit_ms) } else { limit_ms }
}

fn after(now: TimestampMs, period_ms: i64) -> TimestampMs {
    TimestampMs(now.0.saturating_add(period_ms))
}

fn record(id: &str, token: &DelegationToken, expires: TimestampMs) -> VersionedRecord {
    let record = DelegationTokenRecord {
        owner: token.owner.clone(),
        requester: token.requester.clone(),
        renewers: token.renewers.clone(),
        issue_timestamp: token.issued.0,
        max_timestamp: token.max.0,
        expiration_timestamp: expires.0,
        token_id: id.to_owned(),
    };
    (record.into(), 0)
}

fn removal(id: &str) -> VersionedRecord {
    (RemoveDelegationTokenRecord { token_id: id.to_owned() }.into(), 0)
}
