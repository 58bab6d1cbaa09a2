//! Where and as which client a person signs in, and the keys for that in a client's properties.

use credentials::{KeyError, Lookup};

/// The key of [`Settings::issuer`].
pub const ISSUER_KEY: &str = "ottla.sign.in.issuer";
/// The key of [`Settings::client_id`].
pub const CLIENT_ID_KEY: &str = "ottla.sign.in.client.id";
/// The key of [`Settings::scopes`], with spaces between them.
pub const SCOPES_KEY: &str = "ottla.sign.in.scopes";
/// The key of [`Settings::ca_certificates`].
pub const CA_KEY: &str = "ottla.sign.in.ca.certificates";

/// A provider, and Ottla's client there. Nothing in it is secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The provider's URL, as in the `iss` claim of its tokens.
    pub issuer: String,
    /// The id of a public client.
    pub client_id: String,
    /// The scopes to request besides `openid`.
    pub scopes: Vec<String>,
    /// The CA certificates that verify the provider, in PEM format. Without them, the public roots do.
    pub ca_certificates: Option<String>,
}

impl Settings {
    /// Reads the keys of a client's properties; `None` if they have no issuer.
    ///
    /// # Errors
    /// The first key that is wrong.
    pub fn read(lookup: Lookup<'_>) -> Result<Option<Self>, KeyError> {
        let given = |key: &str| lookup(key).filter(|value| !value.is_empty());
        let Some(issuer) = given(ISSUER_KEY) else { return Ok(None) };

        if !crate::provider::is_web_url(&issuer) || issuer.contains(['?', '#']) {
            let reason = "must be an https: or http: URL without a user name or a query";
            return Err(KeyError::new(ISSUER_KEY, reason));
        }
        let client_id = given(CLIENT_ID_KEY)
            .ok_or_else(|| KeyError::new(CLIENT_ID_KEY, "is missing; set it to the id of a public client"))?;

        let scopes = given(SCOPES_KEY).unwrap_or_default().split_whitespace().map(str::to_owned).collect();
        Ok(Some(Self { issuer, client_id, scopes, ca_certificates: given(CA_KEY) }))
    }
}
