//! The device flow (RFC 8628): the person enters a short code in a browser on any machine, while this one polls.

use std::time::SystemTime;

use oauth2::{
    DeviceAuthorizationUrl, PkceCodeChallenge, PkceCodeVerifier, StandardDeviceAuthorizationResponse,
};

use crate::{Provider, SignInError, Tokens};

/// A sign-in that the person has not confirmed yet.
pub struct DeviceAttempt {
    response: StandardDeviceAuthorizationResponse,
    verifier: PkceCodeVerifier,
}

impl DeviceAttempt {
    /// The page at which the person enters the code.
    pub fn url(&self) -> &str {
        self.response.verification_uri()
    }

    /// The code to enter.
    pub fn user_code(&self) -> &str {
        self.response.user_code().secret()
    }
}

impl Provider {
    /// Requests a code for the person.
    ///
    /// # Errors
    /// The provider or the client has no device flow, or the provider is unavailable.
    pub async fn start_on_device(&self) -> Result<DeviceAttempt, SignInError> {
        let Some(endpoint) = self.metadata.device_authorization_endpoint.clone() else {
            let issuer = &self.settings.issuer;
            return Err(SignInError::Refused(format!("the identity provider {issuer} has no device flow")));
        };

        // Keycloak requires PKCE here too from a client that must use it. Other providers ignore the parameters.
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        let client = self.client().set_device_authorization_url(DeviceAuthorizationUrl::from_url(endpoint));
        let response = client
            .exchange_device_code()
            .add_scopes(self.scopes())
            .add_extra_param("code_challenge", challenge.as_str())
            .add_extra_param("code_challenge_method", challenge.method().as_str())
            .request_async(&self.transport)
            .await;

        let response = response.map_err(|error| self.failure("the device flow", error))?;
        Ok(DeviceAttempt { response, verifier })
    }

    /// Polls until the person has confirmed or denied the sign-in, or the code has expired.
    ///
    /// # Errors
    /// [`SignInError::Refused`] in the last two cases.
    pub async fn finish_on_device(&self, attempt: &DeviceAttempt) -> Result<Tokens, SignInError> {
        let client = self.client();
        let response = client
            .exchange_device_access_token(&attempt.response)
            .add_extra_param("code_verifier", attempt.verifier.secret())
            .request_async(&self.transport, tokio::time::sleep, None)
            .await;

        let response = response.map_err(|error| self.failure("the sign-in", error))?;
        Ok(Tokens::from_response(&response, SystemTime::now()))
    }
}
