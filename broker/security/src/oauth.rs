//! Validation of the JSON Web Tokens that OAUTHBEARER clients present.

mod claims;
mod json;
mod keys;
#[cfg(test)]
pub(crate) mod tests;

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
pub use claims::{ClaimPath, ClaimRules, RequiredClaim};
pub use keys::{KeyFetches, KeySet};
use model::TimestampMs;
use serde_json::{Map, Value};

use crate::service_account::ServiceAccountNames;
use crate::{Groups, Secret, trim_like_java};

type Claims = Map<String, Value>;

/// The longest token: the default of `sasl.server.max.receive.size`.
const TOKEN_BYTES_MAX: usize = 512 << 10;
/// Kafka counts a token's lifetime in nanoseconds, and fails beyond these 292 years.
const LIFETIME_MS_MAX: i64 = i64::MAX / 1_000_000;

/// What a token must satisfy.
#[derive(Clone, Debug)]
pub struct Validator {
    /// Kafka's unsecured validator: tokens must have `"alg":"none"` instead of a signature. Anyone can make one.
    pub is_unsecured: bool,
    /// The required `iss`. For ServiceAccounts it defaults to the issuer that the key set names.
    pub issuer: Option<String>,
    /// `aud` must contain one of these, unless there are none.
    pub audiences: Vec<String>,
    /// `scope` must contain all of these.
    pub required_scopes: Vec<String>,
    /// The claim that lists the scopes.
    pub scope_claim: String,
    /// The claim that names the principal.
    pub subject_claim: String,
    /// The tolerance for `exp` and `nbf`.
    pub clock_skew: Duration,
    /// Whether the subject may be, or must be, a ServiceAccount.
    pub service_accounts: ServiceAccountNames,
    /// The rules that Kafka's validator does not have.
    pub claims: ClaimRules,
}

/// A token that was accepted.
#[derive(Debug, PartialEq, Eq)]
pub struct ValidToken {
    /// The principal's name.
    pub subject: String,
    /// Empty unless [`ClaimRules::groups_claim`] is set.
    pub groups: Groups,
    /// `exp`.
    pub expires_at: TimestampMs,
}

/// Why a token was refused. The text contains no part of the signature.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// The key set has no key with the token's id.
    #[error("the token is signed with the key {0:?}, which the JWKS endpoint has not published")]
    UnknownKey(String),
    /// Any other reason.
    #[error("the token {0}")]
    Invalid(String),
}

fn invalid(reason: impl Into<String>) -> TokenError {
    TokenError::Invalid(reason.into())
}

fn decode(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok()
}

fn object(part: &str) -> Option<Claims> {
    json::object(&decode(part)?)
}

fn text<'a>(object: &'a Claims, name: &str) -> Option<&'a str> {
    object.get(name)?.as_str()
}

/// The values of a claim that is a string or a list of strings.
fn texts<'a>(claims: &'a Claims, name: &str) -> Vec<&'a str> {
    match claims.get(name) {
        Some(Value::Array(values)) => values.iter().filter_map(Value::as_str).collect(),
        value => value.and_then(Value::as_str).into_iter().collect(),
    }
}

fn time(claims: &Claims, name: &str) -> Option<i64> {
    Some((claims.get(name)?.as_f64()? * 1000.0) as i64)
}

/// Refuses a registered claim of the wrong type, which would otherwise count as absent.
fn check_types(claims: &Claims) -> Result<(), TokenError> {
    for (name, value) in claims.iter().filter(|(_, value)| !value.is_null()) {
        let expected = match (name.as_str(), value) {
            ("exp" | "iat" | "nbf", _) if !value.is_number() => "a number",
            ("aud", Value::Array(values)) if values.iter().all(Value::is_string) => continue,
            ("aud" | "iss" | "jti" | "sub", _) if !value.is_string() => "text",
            _ => continue,
        };
        return Err(invalid(format!("has a claim '{name}' that is not {expected}")));
    }
    Ok(())
}

impl Validator {
    /// Verifies the signature and then the claims.
    ///
    /// # Errors
    /// The first requirement that the token fails.
    pub fn validate(&self, token: &str, keys: &KeySet, now: TimestampMs) -> Result<ValidToken, TokenError> {
        if token.len() > TOKEN_BYTES_MAX {
            return Err(invalid(format!("is longer than {TOKEN_BYTES_MAX} bytes")));
        }

        let malformed = || invalid("is not a JSON Web Token");
        let (signed, signature) = token.rsplit_once('.').ok_or_else(malformed)?;
        let (header, claims) = signed.split_once('.').ok_or_else(malformed)?;
        let (header, signature) = object(header).zip(decode(signature)).ok_or_else(malformed)?;
        match (text(&header, "alg").ok_or_else(malformed)?, self.is_unsecured) {
            _ if header.contains_key("crit") => return Err(invalid("has a critical header extension")),
            ("none", true) if signature.is_empty() => {}
            (_, true) => {
                return Err(invalid("is signed, but the listener has no JWKS endpoint to verify it"));
            }
            ("none", false) => return Err(invalid("is not signed")),
            (algorithm, false) => {
                keys.verify(text(&header, "kid"), algorithm, signed.as_bytes(), &signature)?
            }
        }

        let claims = object(claims).ok_or_else(malformed)?;
        let expires_at = self.check_claims(&claims, self.required_issuer(keys)?, now)?;
        self.claims.check(&header, &claims)?;
        Ok(ValidToken { subject: self.subject(&claims)?, groups: self.claims.groups(&claims)?, expires_at })
    }

    fn required_issuer<'a>(&'a self, keys: &'a KeySet) -> Result<Option<&'a str>, TokenError> {
        if self.issuer.is_some() || self.service_accounts != ServiceAccountNames::Required {
            return Ok(self.issuer.as_deref());
        }

        let unknown =
            "cannot be verified, because the key set names no issuer; set sasl.oauthbearer.expected.issuer";
        keys.issuer().map(Some).ok_or_else(|| invalid(unknown))
    }

    /// Checks what Kafka checks, and returns `exp`.
    fn check_claims(
        &self,
        claims: &Claims,
        issuer: Option<&str>,
        TimestampMs(now): TimestampMs,
    ) -> Result<TimestampMs, TokenError> {
        let missing = |name: &str| invalid(format!("has no claim '{name}'"));
        if !self.is_unsecured {
            check_types(claims)?;
        }

        let skew = i64::try_from(self.clock_skew.as_millis()).unwrap_or(i64::MAX);
        let expires_at = time(claims, "exp").ok_or_else(|| missing("exp"))?;
        if !self.is_unsecured && time(claims, "iat").is_none() {
            return Err(missing("iat"));
        }
        if now.saturating_sub(skew) >= expires_at {
            return Err(invalid(format!("expired {} s ago", now.saturating_sub(expires_at) / 1000)));
        }
        if !self.is_unsecured && expires_at.saturating_sub(now) > LIFETIME_MS_MAX {
            return Err(invalid("expires in more than 292 years; 'exp' must be in seconds"));
        }
        if time(claims, "nbf").is_some_and(|not_before| not_before > now.saturating_add(skew)) {
            return Err(invalid("is not valid yet (nbf)"));
        }
        if let Some(name) = ["iat", "nbf"].into_iter().find(|name| time(claims, name) > Some(expires_at)) {
            return Err(invalid(format!("expires before its '{name}'")));
        }

        if let Some(issuer) = issuer.filter(|issuer| text(claims, "iss") != Some(issuer)) {
            return Err(invalid(format!(
                "has the issuer {:?}, not {issuer:?}",
                text(claims, "iss").unwrap_or_default()
            )));
        }

        let audiences = texts(claims, "aud");
        if !self.audiences.is_empty()
            && !self.audiences.iter().any(|audience| audiences.contains(&audience.as_str()))
        {
            return Err(invalid(format!("has the audience {audiences:?}, none of {:?}", self.audiences)));
        }

        let scopes: Vec<_> =
            texts(claims, &self.scope_claim).into_iter().flat_map(str::split_ascii_whitespace).collect();
        if let Some(scope) = self.required_scopes.iter().find(|scope| !scopes.contains(&scope.as_str())) {
            return Err(invalid(format!("lacks the scope {scope:?}")));
        }
        Ok(TimestampMs(expires_at))
    }

    /// The principal's name.
    fn subject(&self, claims: &Claims) -> Result<String, TokenError> {
        let name_in = |claim: &str| {
            let name = text(claims, claim).filter(|name| !trim_like_java(name).is_empty())?;
            // Kafka's unsecured validator does not trim.
            Some(if self.is_unsecured { name } else { trim_like_java(name) })
        };

        let usual = &self.subject_claim;
        let (claim, subject) = match (name_in(usual), &self.claims.fallback_claim) {
            (Some(name), _) => (usual, name.to_owned()),
            (None, None) => return Err(invalid(format!("has no claim '{usual}'"))),
            (None, Some(fallback)) => {
                let missing = || invalid(format!("has neither the claim '{usual}' nor '{fallback}'"));
                let name = name_in(fallback).ok_or_else(missing)?;
                (fallback, format!("{}{name}", self.claims.fallback_prefix))
            }
        };
        if subject.contains(char::REPLACEMENT_CHARACTER) {
            return Err(invalid(format!("has a claim '{claim}' that is not valid Unicode")));
        }

        self.service_accounts.check(&subject).map_err(|reason| invalid(format!("is refused: {reason}")))?;
        Ok(subject)
    }
}

/// A token for Kafka's unsecured validator, with `iat` and `exp` added to the claims.
pub fn unsecured_token(mut claims: Map<String, Value>, now: TimestampMs, lifetime: Duration) -> Secret {
    let issued_at = now.0 / 1000;
    claims.insert("iat".to_owned(), issued_at.into());
    claims.insert("exp".to_owned(), issued_at.saturating_add_unsigned(lifetime.as_secs()).into());
    let encode = |json: &str| URL_SAFE_NO_PAD.encode(json);
    format!("{}.{}.", encode(r#"{"alg":"none"}"#), encode(&Value::Object(claims).to_string())).into()
}

/// When a token expires, without verifying it; `None` if it is not a JSON Web Token.
pub fn expiry(token: &Secret) -> Option<TimestampMs> {
    time(&object(token.expose().split('.').nth(1)?)?, "exp").map(TimestampMs)
}
