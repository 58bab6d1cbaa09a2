//! The four APIs of delegation tokens. They check their permissions here, because the kind of login is checked first and applies
//! to super users too.

use controller::{Context, Decision, TokenChange};
use env::Env;
use image::DelegationToken;
use model::{ErrorCode, Uuid};
use security::Principal;
use security::acl::{Operation, ResourceType};
use security::delegation::TokenKey;
use wire::{
    CreateDelegationTokenRequest, CreateDelegationTokenResponse, DescribeDelegationTokenRequest,
    DescribeDelegationTokenResponse, ExpireDelegationTokenRequest, ExpireDelegationTokenResponse,
    RenewDelegationTokenRequest, RenewDelegationTokenResponse, Request,
};

use super::Call;

/// The first responses of CreateDelegationToken and DescribeDelegationToken that name the requester.
const REQUESTER_VERSION: i16 = 3;
/// The timestamps of a request that is refused before the controller decides it.
const NO_TIMESTAMP: i64 = -1;

fn key<E: Env>(call: &Call<E>) -> Option<&TokenKey> {
    call.node().config.security.token_key.as_ref()
}

/// The client must have authenticated, and not with a token. A broker has checked the listener of what it forwards.
fn check_login<E: Env>(call: &Call<E>) -> Result<(), ErrorCode> {
    let is_authenticated = call.is_forwarded
        || call.peer.listener.security_protocol.has_sasl()
        || *call.requester.principal() != Principal::anonymous();
    if is_authenticated && !call.requester.has_token_login() {
        Ok(())
    } else {
        Err(ErrorCode::DelegationTokenRequestNotAllowed)
    }
}

pub(crate) async fn create<E: Env>(
    call: Call<E>,
    request: CreateDelegationTokenRequest,
) -> CreateDelegationTokenResponse {
    let mut response =
        try_create(&call, &request).await.unwrap_or_else(|error| CreateDelegationTokenResponse {
            issue_timestamp_ms: NO_TIMESTAMP,
            expiry_timestamp_ms: NO_TIMESTAMP,
            max_timestamp_ms: NO_TIMESTAMP,
            ..controller::failed_token_creation(&request, call.requester.principal(), error)
        });
    if call.version() < REQUESTER_VERSION {
        response.token_requester_principal_type.clear();
        response.token_requester_principal_name.clear();
    }
    response
}

async fn try_create<E: Env>(
    call: &Call<E>,
    request: &CreateDelegationTokenRequest,
) -> Result<CreateDelegationTokenResponse, ErrorCode> {
    check_login(call)?;
    // A token's session has no groups, so it would outlive a membership and escape the denials of a group.
    if !call.requester.groups().is_empty() {
        return Err(ErrorCode::DelegationTokenRequestNotAllowed);
    }

    let env = &call.node().env;
    let requester = call.requester.principal();
    let owner = controller::token_owner(request, requester);
    let is_allowed = owner == *requester
        || call
            .access()
            .is_none_or(|access| access.check(Operation::CreateTokens, ResourceType::User, owner.as_str()));
    if !is_allowed {
        return Err(ErrorCode::DelegationTokenAuthorizationFailed);
    }
    if !request.renewers.iter().all(|it| Principal::new(&it.principal_type, &it.principal_name).is_user()) {
        return Err(ErrorCode::InvalidPrincipalType);
    }

    let decide = |context: &Context<'_>| {
        let id = Uuid::from_random(|| env.random_u64());
        controller::decide_create_token(context, request, requester, key(call), id, env.wall_clock())
    };
    let response = call.decide(request, decide).await.map_err(|error| error.code())?;

    if response.error_code == ErrorCode::None.code() && !call.is_forwarded {
        let token_id = &response.token_id;
        let owner = owner.as_str();
        let requester = requester.as_str();
        tracing::info!(token_id, owner, requester, "created a delegation token");
    }
    Ok(response)
}

pub(crate) async fn renew<E: Env>(
    call: Call<E>,
    request: RenewDelegationTokenRequest,
) -> RenewDelegationTokenResponse {
    let respond = |error_code, expiry_timestamp_ms| RenewDelegationTokenResponse {
        error_code,
        expiry_timestamp_ms,
        ..Default::default()
    };
    change(&call, &request, &request.hmac, TokenChange::Renew(request.renew_period_ms), respond).await
}

pub(crate) async fn expire<E: Env>(
    call: Call<E>,
    request: ExpireDelegationTokenRequest,
) -> ExpireDelegationTokenResponse {
    let respond = |error_code, expiry_timestamp_ms| ExpireDelegationTokenResponse {
        error_code,
        expiry_timestamp_ms,
        ..Default::default()
    };
    change(&call, &request, &request.hmac, TokenChange::Expire(request.expiry_time_period_ms), respond).await
}

/// `respond` builds a response from its error code and expiry.
async fn change<E: Env, R: Request>(
    call: &Call<E>,
    request: &R,
    hmac: &[u8],
    change: TokenChange,
    respond: fn(i16, i64) -> R::Response,
) -> R::Response {
    if let Err(error) = check_login(call) {
        return respond(error.code(), NO_TIMESTAMP);
    }

    // The published image may lack a token that the controller has just created.
    let id = controller::find_token(&call.raft().local_image(), key(call), hmac);
    let decide = |context: &Context<'_>| {
        let requester = call.requester.principal();
        let now = call.node().env.wall_clock();
        match id.and_then(|id| controller::decide_change_token(context, &id, change, requester, now)) {
            Ok(Decision { records, response: expiry }) => {
                Decision { records, response: respond(ErrorCode::None.code(), expiry.0) }
            }
            Err(error) => Decision::unchanged(respond(error.code(), 0)),
        }
    };
    call.decide(request, decide).await.unwrap_or_else(|error| respond(error.code().code(), NO_TIMESTAMP))
}

pub(crate) async fn describe<E: Env>(
    call: Call<E>,
    request: DescribeDelegationTokenRequest,
) -> DescribeDelegationTokenResponse {
    let key = match check_login(&call).and(key(&call).ok_or(ErrorCode::DelegationTokenAuthDisabled)) {
        Ok(key) => key,
        Err(error) => {
            return DescribeDelegationTokenResponse { error_code: error.code(), ..Default::default() };
        }
    };

    let access = call.access();
    let is_visible = |id: &str, token: &DelegationToken| {
        access.as_ref().is_none_or(|access| {
            token.principals().any(|it| it == call.requester.principal().as_str())
                || access.reveals(Operation::Describe, ResourceType::DelegationToken, id)
                || access.reveals(Operation::DescribeTokens, ResourceType::User, &token.owner)
        })
    };

    let mut tokens = controller::describe_tokens(&call.image(), &request, key, is_visible);
    if call.version() < REQUESTER_VERSION {
        for token in &mut tokens {
            token.token_requester_principal_type.clear();
            token.token_requester_principal_name.clear();
        }
    }

    DescribeDelegationTokenResponse { tokens, ..Default::default() }
}
