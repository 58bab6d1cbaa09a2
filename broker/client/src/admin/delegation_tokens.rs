//! Creating, describing, renewing and expiring delegation tokens.

use std::time::Duration;

use bytes::Bytes;
use env::Env;
use model::{ErrorCode, TimestampMs};
use security::delegation::{
    self, PRINCIPALS_BYTES_MAX, RENEWER_COUNT_MAX, TOKEN_COUNT_MAX, TOKENS_PER_REQUESTER_MAX,
};
use security::{Principal, Secret};
use wire::create_delegation_token_request::CreatableRenewers;
use wire::describe_delegation_token_request::DescribeDelegationTokenOwner;
use wire::{
    CreateDelegationTokenRequest, DescribeDelegationTokenRequest, ExpireDelegationTokenRequest,
    RenewDelegationTokenRequest,
};

use crate::client::Route;
use crate::{Client, ClientError};

/// A delegation token with its secret.
#[derive(Clone, Debug)]
pub struct DelegationToken {
    /// The user name of its logins.
    pub id: String,
    /// The password of its logins, which is in Base64.
    pub hmac: Secret,
    /// The principal that it logs in as.
    pub owner: Principal,
    /// The principal that created it.
    pub requester: Principal,
    /// The principals that may renew or expire it, besides the owner.
    pub renewers: Vec<Principal>,
    /// When it was created.
    pub issued: TimestampMs,
    /// When it expires unless renewed.
    pub expires: TimestampMs,
    /// When it expires even if renewed.
    pub max: TimestampMs,
}

impl<E: Env> Client<E> {
    /// Creates a token for `owner`, or else for this client's principal. A retry after a lost response leaves an unused
    /// token, which expires.
    pub async fn create_delegation_token(
        &self,
        owner: Option<&Principal>,
        renewers: &[Principal],
        max_lifetime: Option<Duration>,
    ) -> Result<DelegationToken, ClientError> {
        let renewer = |it: &Principal| CreatableRenewers {
            principal_type: it.principal_type().to_owned(),
            principal_name: it.name().to_owned(),
        };
        let mut request = CreateDelegationTokenRequest {
            renewers: renewers.iter().map(renewer).collect(),
            max_lifetime_ms: period_ms(max_lifetime),
            ..Default::default()
        };
        if let Some(owner) = owner {
            request.owner_principal_type = Some(owner.principal_type().to_owned());
            request.owner_principal_name = Some(owner.name().to_owned());
        }

        let token =
            self.call(Route::Controller, i16::MAX, |_| request.clone(), |it| check(it.error_code)).await?;
        let owner = Principal::new(&token.principal_type, &token.principal_name);
        Ok(DelegationToken {
            id: token.token_id,
            hmac: delegation::encode_hmac(&token.hmac),
            requester: requester(
                &token.token_requester_principal_type,
                &token.token_requester_principal_name,
                &owner,
            ),
            owner,
            renewers: renewers.to_vec(),
            issued: TimestampMs(token.issue_timestamp_ms),
            expires: TimestampMs(token.expiry_timestamp_ms),
            max: TimestampMs(token.max_timestamp_ms),
        })
    }

    /// The tokens that this client may see, oldest first. With `principals`, only those that one of them owns, has
    /// requested or may renew.
    pub async fn describe_delegation_tokens(
        &self,
        principals: Option<&[Principal]>,
    ) -> Result<Vec<DelegationToken>, ClientError> {
        let owner = |it: &Principal| DescribeDelegationTokenOwner {
            principal_type: it.principal_type().to_owned(),
            principal_name: it.name().to_owned(),
        };
        let request = |_| DescribeDelegationTokenRequest {
            owners: principals.map(|all| all.iter().map(owner).collect()),
        };
        let mut tokens =
            self.call(Route::Controller, i16::MAX, request, |it| check(it.error_code)).await?.tokens;
        tokens.sort_by_key(|token| token.issue_timestamp);

        let tokens = tokens.into_iter().map(|token| {
            let owner = Principal::new(&token.principal_type, &token.principal_name);
            let renewers =
                token.renewers.iter().map(|it| Principal::new(&it.principal_type, &it.principal_name));
            DelegationToken {
                id: token.token_id,
                hmac: delegation::encode_hmac(&token.hmac),
                requester: requester(
                    &token.token_requester_principal_type,
                    &token.token_requester_principal_name,
                    &owner,
                ),
                owner,
                renewers: renewers.collect(),
                issued: TimestampMs(token.issue_timestamp),
                expires: TimestampMs(token.expiry_timestamp),
                max: TimestampMs(token.max_timestamp),
            }
        });
        Ok(tokens.collect())
    }

    /// Makes a token valid for `period` from now, or else for as long as the cluster allows. Returns its expiry.
    pub async fn renew_delegation_token(
        &self,
        hmac: &Secret,
        period: Option<Duration>,
    ) -> Result<TimestampMs, ClientError> {
        let request = RenewDelegationTokenRequest { hmac: decode(hmac)?, renew_period_ms: period_ms(period) };
        let response =
            self.call(Route::Controller, i16::MAX, |_| request.clone(), |it| check(it.error_code)).await?;
        Ok(TimestampMs(response.expiry_timestamp_ms))
    }

    /// Makes a token expire after `period`, or else removes it. Returns its expiry.
    pub async fn expire_delegation_token(
        &self,
        hmac: &Secret,
        period: Option<Duration>,
    ) -> Result<TimestampMs, ClientError> {
        let request =
            ExpireDelegationTokenRequest { hmac: decode(hmac)?, expiry_time_period_ms: period_ms(period) };
        let response =
            self.call(Route::Controller, i16::MAX, |_| request.clone(), |it| check(it.error_code)).await?;
        Ok(TimestampMs(response.expiry_timestamp_ms))
    }
}

fn period_ms(period: Option<Duration>) -> i64 {
    period.map_or(-1, |period| i64::try_from(period.as_millis()).unwrap_or(i64::MAX))
}

fn decode(hmac: &Secret) -> Result<Bytes, ClientError> {
    let invalid = || ClientError::Invalid("the HMAC of the delegation token is not Base64".to_owned());
    delegation::decode_hmac(hmac).map(Bytes::from).ok_or_else(invalid)
}

/// Before Kafka 3.3, responses have no requester, because it always is the owner.
fn requester(principal_type: &str, name: &str, owner: &Principal) -> Principal {
    if principal_type.is_empty() { owner.clone() } else { Principal::new(principal_type, name) }
}

/// These responses have no error message, so the client supplies one.
fn check(code: i16) -> Result<(), ClientError> {
    let message = match ErrorCode::from_code(code) {
        ErrorCode::DelegationTokenAuthDisabled => {
            "set delegation.token.secret.key on every node, or spec.delegationTokens of the KafkaCluster"
        }
        ErrorCode::DelegationTokenRequestNotAllowed => {
            "log in with SASL or a client certificate, and not with a delegation token or an OAuth token that has groups"
        }
        ErrorCode::DelegationTokenAuthorizationFailed => {
            "a token for another owner needs an ACL that allows CREATE_TOKENS on that user"
        }
        ErrorCode::DelegationTokenOwnerMismatch => {
            "only its owner and its renewers may renew or expire it, and no super user; to revoke it, log in as one of \
             them, deny its owner with ACLs, or replace the cluster's key (docs/operations/delegation-tokens.md)"
        }
        ErrorCode::DelegationTokenNotFound => "no token has this HMAC; it may have expired",
        ErrorCode::DelegationTokenExpired => "create a new token",
        ErrorCode::InvalidPrincipalType => "the owner and the renewers must have the form User:NAME",
        ErrorCode::PolicyViolation => &format!(
            "the limits are {TOKEN_COUNT_MAX} valid tokens, {TOKENS_PER_REQUESTER_MAX} for each requester, and \
             {RENEWER_COUNT_MAX} renewers and {PRINCIPALS_BYTES_MAX} bytes of principals for each token; expire unused \
             tokens, or name fewer renewers"
        ),
        _ => "",
    };
    ClientError::check(|| "delegation token".to_owned(), code, Some(message).filter(|text| !text.is_empty()))
}
