//! The tokens of a person who has signed in.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use oauth2::TokenResponse;
use oauth2::basic::BasicTokenResponse;
use security::Secret;

/// For a token of which neither the response nor its claims say when it expires.
const ASSUMED_LIFETIME: Duration = Duration::from_secs(300);
/// Keeps the sum of a time and a lifetime from overflowing.
const LIFETIME_MAX: Duration = Duration::from_secs(365 * 24 * 3600);

/// An access token, and what renews it. Times are the wall clock's, which also runs while a laptop sleeps.
#[derive(Clone, Debug)]
pub struct Tokens {
    /// What the brokers and the schema registry get.
    pub access: Secret,
    /// What only the provider gets. Without one, the sign-in ends when the access token expires.
    pub refresh: Option<Secret>,
    /// When the access token was requested.
    pub requested_at: SystemTime,
    /// How long it is valid from then on.
    pub lifetime: Duration,
}

impl Tokens {
    pub(crate) fn from_response(response: &BasicTokenResponse, requested_at: SystemTime) -> Self {
        let access = Secret::from(response.access_token().secret());
        let until_claimed_expiry = || {
            let since_epoch = Duration::from_millis(security::oauth::expiry(&access)?.0.try_into().ok()?);
            since_epoch.checked_sub(requested_at.duration_since(UNIX_EPOCH).ok()?)
        };
        let lifetime = response.expires_in().or_else(until_claimed_expiry).unwrap_or(ASSUMED_LIFETIME);

        let refresh = response.refresh_token().map(|token| Secret::from(token.secret()));
        Self { access, refresh, requested_at, lifetime: lifetime.min(LIFETIME_MAX) }
    }

    /// Whether `share` of the access token's lifetime has passed. That is assumed after the clock was set back.
    pub fn is_older_than(&self, share: f64) -> bool {
        self.requested_at.elapsed().map_or(true, |age| age >= self.lifetime.mul_f64(share))
    }

    /// Whether the brokers no longer accept the access token.
    pub fn has_expired(&self) -> bool {
        self.is_older_than(1.0)
    }
}
