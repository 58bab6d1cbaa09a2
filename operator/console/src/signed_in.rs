//! The tokens of a person who has signed in. They stay in the console's memory, and no response has one.
//!
//! One task refreshes them, and no request does: a request can be cancelled after the provider has replaced the refresh
//! token, which would lose the new one.

use std::sync::{Arc, Weak};
use std::time::Duration;

use client::TokenSource;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use security::Secret;
use sign_in::{Provider, SignInError, Tokens};

use crate::error::{Kind, Result};

/// The part of an access token's lifetime after which it is refreshed.
const REFRESH_SHARE: f64 = 0.5;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_INTERVAL: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub struct SignedIn {
    provider: Provider,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    tokens: Tokens,
    /// Why the last refresh failed; `None` if it succeeded.
    failure: Option<SignInError>,
}

impl SignedIn {
    /// Keeps the tokens fresh until the result is dropped, or the provider refuses.
    pub fn start(provider: Provider, tokens: Tokens) -> Arc<Self> {
        let signed_in = Arc::new(Self { provider, state: Mutex::new(State { tokens, failure: None }) });
        tokio::spawn(keep_fresh(Arc::downgrade(&signed_in)));
        signed_in
    }

    pub fn access_token(&self) -> Secret {
        self.state.lock().tokens.access.clone()
    }

    /// Whether the provider has refused a refresh, as it does for a person who was disabled.
    pub fn has_ended(&self) -> bool {
        matches!(self.state.lock().failure, Some(SignInError::Refused(_)))
    }

    /// Fails while the access token has expired. The session outlasts an outage of the provider, but shows nothing.
    pub fn require_valid_token(&self) -> Result<()> {
        let state = self.state.lock();
        if !state.tokens.has_expired() {
            return Ok(());
        }
        let cause =
            state.failure.as_ref().map_or("the identity provider is slow".into(), ToString::to_string);
        Err(Kind::Unavailable.error(format!("Your access token has expired, and {cause}.")))
    }

    /// Revokes the refresh token, so that it is worthless even if it was read from memory.
    pub async fn revoke(self: Arc<Self>) {
        let tokens = self.state.lock().tokens.clone();
        if let Err(error) = self.provider.revoke(&tokens).await {
            tracing::info!(%error, "failed to revoke the refresh token of a session; it expires by itself");
        }
    }

    async fn refresh_if_due(&self) -> std::result::Result<(), SignInError> {
        let tokens = self.state.lock().tokens.clone();
        let share = if tokens.refresh.is_some() { REFRESH_SHARE } else { 1.0 };
        if tokens.is_older_than(share) {
            let tokens = self.provider.refresh(&tokens).await?;
            *self.state.lock() = State { tokens, failure: None };
        }
        Ok(())
    }
}

impl TokenSource for SignedIn {
    fn token(&self) -> BoxFuture<'_, std::result::Result<Secret, String>> {
        Box::pin(async { Ok(self.access_token()) })
    }
}

async fn keep_fresh(signed_in: Weak<SignedIn>) {
    while let Some(signed_in) = signed_in.upgrade().filter(|signed_in| !signed_in.has_ended()) {
        let mut pause = CHECK_INTERVAL;
        if let Err(error) = signed_in.refresh_if_due().await {
            let previous = signed_in.state.lock().failure.replace(error.clone());
            if signed_in.has_ended() {
                tracing::info!(%error, "ended a session whose token cannot be refreshed");
            } else if previous.is_none() {
                tracing::warn!(%error, "failed to refresh the token of a session; retrying");
            }
            pause = RETRY_INTERVAL;
        }

        drop(signed_in);
        tokio::time::sleep(pause).await;
    }
}
