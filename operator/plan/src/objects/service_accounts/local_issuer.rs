//! Stands in for the API server under `ottla up`: signs tokens with the claims that brokers check.

use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use jiff::Timestamp;
use serde_json::json;

const ISSUER: &str = "ottla-up";
/// The default of a projected token.
const LIFETIME_SECONDS: i64 = 3600;

/// A signing key.
#[derive(Debug)]
pub struct LocalIssuer(Ed25519KeyPair);

impl LocalIssuer {
    /// Derives the key from a random secret, so that the same secret verifies earlier tokens.
    pub fn new(secret: &str) -> Self {
        let seed = digest(&SHA256, secret.as_bytes());
        Self(Ed25519KeyPair::from_seed_unchecked(seed.as_ref()).expect("any 32 bytes are a seed"))
    }

    /// The brokers' key file, in the form of [`super::key_file`].
    pub fn key_file(&self) -> String {
        let point = BASE64_URL_SAFE_NO_PAD.encode(self.0.public_key());
        json!({"issuer": ISSUER, "keys": [{"kty": "OKP", "crv": "Ed25519", "x": point}]}).to_string()
    }

    /// A token that is valid for an hour from `now`.
    pub fn token(&self, subject: &str, audience: &str, now: Timestamp) -> String {
        let header = json!({"alg": "EdDSA"});
        let claims = json!({
            "iss": ISSUER,
            "sub": subject,
            "aud": [audience],
            "iat": now.as_second(),
            "exp": now.as_second() + LIFETIME_SECONDS,
        });

        let signed = [header, claims].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = BASE64_URL_SAFE_NO_PAD.encode(self.0.sign(signed.as_bytes()));
        format!("{signed}.{signature}")
    }
}
