//! The broker's side of SCRAM, with a user's password or a delegation token.

use super::{FIELD_BYTES_MAX, Login, LoginError, ServerContext, ServerStep, check_authorization_id};
use crate::Principal;
use crate::delegation::{self, TokenLookup};
use crate::sasl::TOKEN_EXTENSION;
use crate::sasl::messages::{self, attribute, split_gs2_header};
use crate::scram::{Credential, ScramMechanism};
use crate::secret::is_same;

/// An exchange that waits for the client's proof.
#[derive(Debug)]
pub(super) struct ScramState {
    /// The user name, or the id of a delegation token.
    user: String,
    is_token: bool,
    is_known: bool,
    credential: Credential,
    channel_binding: String,
    client_nonce: String,
    nonce: String,
    /// The start of RFC 5802's `AuthMessage`.
    transcript: String,
}

/// Evaluates the first message, and returns the challenge. It may set `claimed_user` even if it fails.
pub(super) fn challenge(
    mechanism: ScramMechanism,
    message: &str,
    context: &mut ServerContext<'_>,
    claimed_user: &mut Option<String>,
) -> Result<(ScramState, Vec<u8>), LoginError> {
    let malformed = || LoginError::malformed(mechanism);
    let (header, bare) = split_gs2_header(message).ok_or_else(malformed)?;
    let mut attributes = bare.split(',');
    let user = attribute(&mut attributes, "n=").and_then(messages::unescape_name).ok_or_else(malformed)?;
    let client_nonce = attribute(&mut attributes, "r=").ok_or_else(malformed)?;
    if bare.len() > 3 * FIELD_BYTES_MAX || !client_nonce.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(malformed());
    }

    let is_token = attributes.any(|extension| extension.eq_ignore_ascii_case(TOKEN_EXTENSION));
    let token = is_token.then(|| (context.delegation_token)(mechanism, &user));
    if matches!(token, None | Some(TokenLookup::Found { .. })) {
        *claimed_user = Some(user.clone());
    }

    check_authorization_id(header.authorization_id.as_deref(), &user)?;
    let (decoy, stored) = match token {
        None if context.config.scram_takes_only_tokens => {
            return Err(LoginError::public(
                "this listener accepts SCRAM only for delegation tokens; add tokenauth=true, or use its other mechanism",
            ));
        }
        None => (context.decoy(mechanism, &user), (context.credential)(mechanism, &user)),
        Some(TokenLookup::Found { credential, .. }) => (delegation::decoy(&user), Some(credential)),
        Some(TokenLookup::Unknown) => (delegation::decoy(&user), None),
        Some(TokenLookup::Disabled) => {
            return Err(LoginError::public(
                "delegation tokens are not enabled on this node; set delegation.token.secret.key",
            ));
        }
    };

    let is_known = stored.is_some();
    let credential = stored.unwrap_or(decoy);
    let nonce = format!("{client_nonce}{}", messages::nonce(context.random));
    let challenge = format!("r={nonce},s={},i={}", messages::encode(&credential.salt), credential.iterations);
    let state = ScramState {
        user,
        is_token,
        is_known,
        credential,
        channel_binding: messages::encode(header.text),
        client_nonce: client_nonce.to_owned(),
        nonce,
        transcript: format!("{bare},{challenge}"),
    };
    Ok((state, challenge.into_bytes()))
}

/// Evaluates the final message.
pub(super) fn verify(
    mechanism: ScramMechanism,
    message: &str,
    state: ScramState,
    context: &ServerContext<'_>,
) -> Result<ServerStep, LoginError> {
    let malformed = || LoginError::malformed(mechanism);
    let (without_proof, proof) = message.rsplit_once(",p=").ok_or_else(malformed)?;
    let mut attributes = without_proof.split(',');
    let channel_binding = attribute(&mut attributes, "c=").ok_or_else(malformed)?;
    let nonce = attribute(&mut attributes, "r=").ok_or_else(malformed)?;
    let proof = messages::decode(proof).ok_or_else(malformed)?;

    // librdkafka before 2.6.1 puts its own nonce in front of the combined one.
    let is_our_nonce = nonce == state.nonce || nonce.strip_prefix(&state.client_nonce) == Some(&state.nonce);
    if !is_our_nonce || channel_binding != state.channel_binding {
        return Err(LoginError::public("the nonce or the GS2 header changed during the SCRAM exchange"));
    }

    let transcript = format!("{},{without_proof}", state.transcript);
    let signature = mechanism.hmac(&state.credential.stored_key, transcript.as_bytes());
    let is_valid = is_same(&mechanism.hash(&messages::xor(&proof, &signature)), &state.credential.stored_key);
    if !(is_valid && state.is_known && proof.len() == signature.len()) {
        let failure = if state.is_token { invalid_token } else { LoginError::invalid_credentials };
        return Err(failure(&state.user, state.is_known));
    }

    let verifier = messages::encode(mechanism.hmac(&state.credential.server_key, transcript.as_bytes()));
    let login = if state.is_token {
        token_login(mechanism, state.user, context)?
    } else {
        Login { credential: Some(mechanism), ..Login::for_user(state.user) }
    };

    // This also refuses a ServiceAccount's delegation token, which would outlive its pod by days.
    context.check_name(&login.user)?;
    Ok(ServerStep::Success(format!("v={verifier}").into_bytes(), login))
}

/// The login of a client that has proved the HMAC, and may therefore learn why its token is refused.
fn token_login(
    mechanism: ScramMechanism,
    token_id: String,
    context: &ServerContext<'_>,
) -> Result<Login, LoginError> {
    let refused = |why: &str| LoginError::public(format_args!("the delegation token {token_id} {why}"));
    let (owner, expires_at) = match (context.delegation_token)(mechanism, &token_id) {
        TokenLookup::Found { owner, expires_at, .. } if expires_at >= context.now => (owner, expires_at),
        _ => return Err(refused("has expired; create a new one")),
    };
    let owner = Principal::parse(&owner).filter(Principal::is_user);
    let owner = owner.ok_or_else(|| refused("has an owner whose type is not User"))?;
    Ok(Login {
        expires_at: Some(expires_at),
        delegation_token: Some(token_id),
        ..Login::for_user(owner.name())
    })
}

fn invalid_token(token_id: &str, is_known: bool) -> LoginError {
    LoginError {
        message: "Authentication failed: Invalid delegation token id or HMAC, or the token has expired"
            .to_owned(),
        reason: if is_known {
            format!(
                "wrong HMAC for the delegation token {token_id}, or the token was created with another \
                 delegation.token.secret.key"
            )
        } else {
            // The text is not logged, because a client that swaps the two sends its HMAC here.
            "unknown or expired delegation token".to_owned()
        },
    }
}
