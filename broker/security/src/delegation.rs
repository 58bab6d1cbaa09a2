//! The limits and secrets of delegation tokens (KIP-48). A secret is derived from the cluster's key, and never stored.

use std::fmt;

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::TimestampMs;

use crate::Secret;
use crate::scram::{Credential, ITERATIONS, ScramMechanism};

/// The most valid tokens in a cluster.
pub const TOKEN_COUNT_MAX: usize = 10_000;
/// The most valid tokens that one principal has requested.
pub const TOKENS_PER_REQUESTER_MAX: usize = 5000;
/// The most renewers of a token.
pub const RENEWER_COUNT_MAX: usize = 32;
/// The size of a token's owner, requester and renewers together.
pub const PRINCIPALS_BYTES_MAX: usize = 2048;

/// `delegation.token.secret.key`. `Debug` hides it.
#[derive(Clone)]
pub struct TokenKey(Box<hmac::Key>);

impl TokenKey {
    /// `None` for an empty text, which disables tokens.
    pub fn new(text: &str) -> Option<Self> {
        (!text.is_empty()).then(|| Self(Box::new(hmac::Key::new(hmac::HMAC_SHA512, text.as_bytes()))))
    }

    /// The secret of a token, as requests and responses carry it.
    pub fn hmac(&self, token_id: &str) -> Vec<u8> {
        hmac::sign(&self.0, token_id.as_bytes()).as_ref().to_vec()
    }

    /// Whether `hmac` is the secret of this token. The time does not depend on where they differ.
    pub fn verifies(&self, token_id: &str, hmac: &[u8]) -> bool {
        hmac::verify(&self.0, token_id.as_bytes(), hmac).is_ok()
    }

    /// What a login with this token is verified against. It takes milliseconds, so callers cache it.
    pub fn credential(&self, mechanism: ScramMechanism, token_id: &str) -> Credential {
        let Credential { salt, iterations, .. } = decoy(token_id);
        let salted = mechanism.salt_password(encode_hmac(&self.hmac(token_id)).expose(), &salt, iterations);
        Credential::new(mechanism, &salted, &salt, iterations)
    }
}

impl fmt::Debug for TokenKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[hidden]")
    }
}

/// Gives the same challenge as a token's credential, but no password matches it. The salt need not be random, because
/// the password has 512 bits.
pub(crate) fn decoy(token_id: &str) -> Credential {
    Credential {
        salt: ScramMechanism::Sha256.hash(token_id.as_bytes()),
        iterations: *ITERATIONS.start(),
        stored_key: Vec::new(),
        server_key: Vec::new(),
    }
}

/// An HMAC in Base64, which is the token's SCRAM password.
pub fn encode_hmac(hmac: &[u8]) -> Secret {
    STANDARD.encode(hmac).into()
}

/// The reverse of [`encode_hmac`]; `None` if the text is not Base64.
pub fn decode_hmac(text: &Secret) -> Option<Vec<u8>> {
    STANDARD.decode(text.expose()).ok()
}

/// What a node knows about a token id.
#[derive(Debug)]
pub enum TokenLookup {
    /// The node has no key.
    Disabled,
    /// There is no such token.
    Unknown,
    /// The token exists, though it may have expired.
    Found {
        /// The owner as `type:name`.
        owner: String,
        /// When it expires unless renewed.
        expires_at: TimestampMs,
        /// See [`TokenKey::credential`].
        credential: Credential,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_secret_is_the_hmac_sha_512_of_rfc_4231() {
        let key = TokenKey::new("Jefe").unwrap();
        let id = "what do ya want for nothing?";
        let hmac = key.hmac(id);
        assert_eq!((hmac.len(), &hmac[..6]), (64, &[0x16, 0x4b, 0x7a, 0x7b, 0xfc, 0xf8][..]));
        assert!(key.verifies(id, &hmac) && !key.verifies(id, &hmac[..32]) && !key.verifies("other", &hmac));
        assert_eq!(decode_hmac(&encode_hmac(&hmac)), Some(hmac));
        assert_eq!(format!("{key:?}"), "[hidden]");
        assert!(TokenKey::new("").is_none());
    }
}
