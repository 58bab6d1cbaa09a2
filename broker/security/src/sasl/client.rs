//! The client's side of a SASL exchange.

use std::collections::BTreeMap;

use model::TimestampMs;

use super::TOKEN_EXTENSION;
use super::messages::{self, SEPARATOR, attribute};
use crate::kerberos::{Initiator, Ticket};
use crate::scram::{Credential, ITERATIONS, ScramMechanism};
use crate::secret::is_same;
use crate::{Secret, aws};

/// No channel binding and no authorization id.
const GS2_HEADER: &str = "n,,";

/// What follows a broker's token.
#[derive(Debug, PartialEq, Eq)]
pub enum ClientStep {
    /// Send this token.
    Send(Vec<u8>),
    /// The login has succeeded.
    Done,
}

/// One login in progress. Each constructor also returns the first token.
pub struct ClientExchange(State);

enum State {
    AwaitsResult,
    AwaitsBearerResult,
    AwaitsAwsResult,
    AwaitsOffer(Initiator),
    AwaitsChallenge { mechanism: ScramMechanism, password: Secret, nonce: String, first_bare: String },
    AwaitsVerifier(Vec<u8>),
    Ended,
}

impl ClientExchange {
    /// Starts PLAIN.
    pub fn plain(user: &str, password: &Secret) -> (Self, Vec<u8>) {
        (Self(State::AwaitsResult), format!("\0{user}\0{}", password.expose()).into_bytes())
    }

    /// Starts SCRAM. `random` must be cryptographically secure.
    pub fn scram(
        mechanism: ScramMechanism,
        user: &str,
        password: &Secret,
        random: impl FnMut() -> u64,
    ) -> (Self, Vec<u8>) {
        Self::scram_with_extensions(mechanism, user, password, "", random)
    }

    /// Starts SCRAM with a delegation token, whose `hmac` is in Base64.
    pub fn delegation_token(
        mechanism: ScramMechanism,
        token_id: &str,
        hmac: &Secret,
        random: impl FnMut() -> u64,
    ) -> (Self, Vec<u8>) {
        Self::scram_with_extensions(mechanism, token_id, hmac, &format!(",{TOKEN_EXTENSION}"), random)
    }

    fn scram_with_extensions(
        mechanism: ScramMechanism,
        user: &str,
        password: &Secret,
        extensions: &str,
        mut random: impl FnMut() -> u64,
    ) -> (Self, Vec<u8>) {
        let nonce = messages::nonce(&mut random);
        let first_bare = format!("n={},r={nonce}{extensions}", messages::escape_name(user));
        let token = format!("{GS2_HEADER}{first_bare}").into_bytes();
        (Self(State::AwaitsChallenge { mechanism, password: password.clone(), nonce, first_bare }), token)
    }

    /// Starts OAUTHBEARER, with SASL extensions (KIP-342).
    pub fn bearer(token: &Secret, extensions: &BTreeMap<String, String>) -> (Self, Vec<u8>) {
        let mut message = format!("{GS2_HEADER}{SEPARATOR}auth=Bearer {}{SEPARATOR}", token.expose());
        message.extend(extensions.iter().map(|(key, value)| format!("{key}={value}{SEPARATOR}")));
        message.push(SEPARATOR);
        (Self(State::AwaitsBearerResult), message.into_bytes())
    }

    /// Starts `AWS_MSK_IAM` with a [signed message](crate::aws::Signer::msk_message).
    pub fn aws_iam(message: &Secret) -> (Self, Vec<u8>) {
        (Self(State::AwaitsAwsResult), message.expose().into())
    }

    /// Starts GSSAPI. `random` must be cryptographically secure.
    pub fn gssapi(ticket: &Ticket, now: TimestampMs, mut random: impl FnMut() -> u64) -> (Self, Vec<u8>) {
        let (initiator, token) = Initiator::start(ticket, now, &mut random);
        (Self(State::AwaitsOffer(initiator)), token)
    }

    /// Evaluates the broker's next token.
    ///
    /// # Errors
    /// Why the broker cannot be trusted, or did not follow the mechanism.
    pub fn step(&mut self, token: &[u8]) -> Result<ClientStep, String> {
        let message = String::from_utf8_lossy(token);
        match std::mem::replace(&mut self.0, State::Ended) {
            State::AwaitsResult => Ok(ClientStep::Done),
            State::AwaitsAwsResult => {
                let result: serde_json::Value = serde_json::from_slice(token).unwrap_or_default();
                if result["version"] != aws::MESSAGE_VERSION {
                    return Err(format!("the broker's response to {} is malformed", aws::MECHANISM));
                }
                Ok(ClientStep::Done)
            }
            State::AwaitsOffer(initiator) => {
                let choice = initiator.finish(token)?;
                self.0 = State::AwaitsResult;
                Ok(ClientStep::Send(choice))
            }
            State::AwaitsBearerResult if token.is_empty() => Ok(ClientStep::Done),
            State::AwaitsBearerResult => Ok(ClientStep::Send(SEPARATOR.to_string().into_bytes())),
            State::AwaitsChallenge { mechanism, password, nonce: own_nonce, first_bare } => {
                let (nonce, salt, iterations) =
                    parse_challenge(&message).ok_or("the broker's SCRAM challenge is malformed")?;
                if nonce.strip_prefix(&own_nonce).is_none_or(str::is_empty) {
                    return Err("the broker's SCRAM nonce does not extend the client's".to_owned());
                }

                if !ITERATIONS.contains(&iterations) {
                    let (min, max) = ITERATIONS.into_inner();
                    return Err(format!(
                        "the broker asks for {iterations} SCRAM iterations, outside {min} to {max}"
                    ));
                }

                let without_proof = format!("c={},r={nonce}", messages::encode(GS2_HEADER));
                let transcript = format!("{first_bare},{message},{without_proof}");
                let salted = mechanism.salt_password(password.expose(), &salt, iterations);
                let keys = Credential::new(mechanism, &salted, &salt, iterations);
                let proof = messages::xor(
                    &mechanism.client_key(&salted),
                    &mechanism.hmac(&keys.stored_key, transcript.as_bytes()),
                );
                self.0 = State::AwaitsVerifier(mechanism.hmac(&keys.server_key, transcript.as_bytes()));
                Ok(ClientStep::Send(format!("{without_proof},p={}", messages::encode(proof)).into_bytes()))
            }
            State::AwaitsVerifier(expected) => {
                match attribute(&mut message.split(','), "v=").and_then(messages::decode) {
                    Some(verifier) if is_same(&verifier, &expected) => Ok(ClientStep::Done),
                    _ => Err("the broker did not prove that it has the user's SCRAM credential".to_owned()),
                }
            }
            State::Ended => Err("the broker rejected the token".to_owned()),
        }
    }
}

fn parse_challenge(message: &str) -> Option<(&str, Vec<u8>, i32)> {
    let mut attributes = message.split(',');
    let nonce = attribute(&mut attributes, "r=")?;
    let salt = messages::decode(attribute(&mut attributes, "s=")?)?;
    Some((nonce, salt, attribute(&mut attributes, "i=")?.parse().ok()?))
}
