//! Signs a person in at an OpenID Connect provider, for the console and for `ottla login`.
//!
//! Ottla is a public client: it has no client secret, and PKCE ties each code to whoever started the sign-in. Only the
//! access token is used, and the brokers verify it, so no ID token is read. No error shows a token or a code.

mod code_flow;
mod device_flow;
mod provider;
mod settings;
mod tokens;
mod transport;

pub use code_flow::{Attempt, REDIRECT_PATH, Redirect};
pub use device_flow::DeviceAttempt;
pub use provider::Provider;
pub use settings::{CA_KEY, CLIENT_ID_KEY, ISSUER_KEY, SCOPES_KEY, Settings};
pub use tokens::Tokens;

/// Why there are no tokens.
#[derive(Clone, Debug, thiserror::Error)]
pub enum SignInError {
    /// The redirect does not belong to the attempt, which may still succeed.
    #[error("the response does not belong to the sign-in that was started here")]
    ForeignResponse,
    /// The provider has refused, and would refuse the same request again.
    #[error("{0}")]
    Refused(String),
    /// The provider gave no usable response. A later request may succeed.
    #[error("{0}")]
    Unavailable(String),
}
