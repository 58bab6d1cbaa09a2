//! The authorization code flow with PKCE: a browser goes to the provider, and comes back with a code.

use std::borrow::Cow;
use std::time::SystemTime;

use oauth2::url::form_urlencoded;
use oauth2::{AuthorizationCode, CsrfToken, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl};
use security::Secret;
use serde::{Deserialize, Serialize};

use crate::{Provider, SignInError, Tokens};

/// The path to which the provider sends the browser back, at a console and at `ottla login`.
pub const REDIRECT_PATH: &str = "/sign-in";

/// A sign-in whose browser has not come back yet. Whoever has it can redeem that browser's code.
#[derive(Serialize, Deserialize)]
pub struct Attempt {
    state: String,
    verifier: String,
    redirect_url: RedirectUrl,
}

/// The query with which a browser has come back. Anyone can make one up.
#[derive(Debug, Default)]
pub struct Redirect {
    /// Identifies the attempt.
    pub state: String,
    code: Option<Secret>,
    issuer: Option<String>,
    error: Option<String>,
}

impl Attempt {
    /// What [`Redirect::state`] must be.
    pub fn state(&self) -> &str {
        &self.state
    }
}

impl Redirect {
    /// Parses a query without its question mark.
    pub fn parse(query: &str) -> Self {
        let mut redirect = Self::default();
        for (name, value) in form_urlencoded::parse(query.as_bytes()).into_owned() {
            match name.as_str() {
                "state" => redirect.state = value,
                "code" => redirect.code = Some(value.into()),
                "iss" => redirect.issuer = Some(value),
                "error" => redirect.error = Some(value),
                _ => {}
            }
        }
        redirect
    }
}

impl Provider {
    /// Returns the URL for the browser, which comes back to [`REDIRECT_PATH`] of `origin`.
    ///
    /// # Errors
    /// `origin` is not such as `https://host:port`.
    pub fn start(&self, origin: &str) -> Result<(String, Attempt), SignInError> {
        let redirect_url = RedirectUrl::new(format!("{origin}{REDIRECT_PATH}"))
            .map_err(|error| SignInError::Refused(format!("{origin:?} is not a valid origin: {error}")))?;
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();

        let (url, state) = self
            .client()
            .authorize_url(CsrfToken::new_random)
            .add_scopes(self.scopes())
            .set_pkce_challenge(challenge)
            .set_redirect_uri(Cow::Borrowed(&redirect_url))
            .url();
        let attempt = Attempt { state: state.into_secret(), verifier: verifier.into_secret(), redirect_url };
        Ok((url.into(), attempt))
    }

    /// Redeems the code of `redirect`.
    ///
    /// # Errors
    /// [`SignInError::ForeignResponse`] before anything is sent, or the provider's.
    pub async fn finish(&self, attempt: &Attempt, redirect: &Redirect) -> Result<Tokens, SignInError> {
        if !Secret::from(&attempt.state).matches(&redirect.state) {
            return Err(SignInError::ForeignResponse);
        }
        if let Some(error) = &redirect.error {
            return Err(self.refusal("the sign-in", error));
        }

        // One console serves clusters with different providers, and none of them may get another's code.
        let is_from_issuer = match &redirect.issuer {
            Some(issuer) => *issuer == self.settings.issuer,
            None => !self.metadata.authorization_response_iss_parameter_supported,
        };
        let Some(code) = redirect.code.as_ref().filter(|_| is_from_issuer) else {
            return Err(SignInError::ForeignResponse);
        };

        let client = self.client();
        let requested_at = SystemTime::now();
        let response = client
            .exchange_code(AuthorizationCode::new(code.expose().to_owned()))
            .set_pkce_verifier(PkceCodeVerifier::new(attempt.verifier.clone()))
            .set_redirect_uri(Cow::Borrowed(&attempt.redirect_url))
            .request_async(&self.transport)
            .await;
        let response = response.map_err(|error| self.failure("the authorization code", error))?;
        Ok(Tokens::from_response(&response, requested_at))
    }
}
