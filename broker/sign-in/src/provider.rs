//! A provider's endpoints, from its discovery document, and the requests that follow a sign-in.

use std::time::SystemTime;

use http_client::header::{ACCEPT, CONTENT_TYPE};
use http_client::{Request, RequestBuilder, Uri};
use oauth2::basic::BasicClient;
use oauth2::url::{Url, form_urlencoded};
use oauth2::{
    AuthUrl, ClientId, EndpointNotSet, EndpointSet, ErrorResponseType, HttpResponse, RefreshToken,
    RequestTokenError, Scope, StandardErrorResponse, TokenUrl,
};
use serde::Deserialize;

use crate::transport::Transport;
use crate::{Settings, SignInError, Tokens};

const DISCOVERY_PATH: &str = "/.well-known/openid-configuration";
const ERROR_CODE_BYTES_MAX: usize = 64;
/// The error codes that say nothing about the sign-in.
const TEMPORARY_CODES: [&str; 2] = ["temporarily_unavailable", "server_error"];

type Client = BasicClient<EndpointSet, EndpointNotSet, EndpointNotSet, EndpointNotSet, EndpointSet>;

/// An OpenID Connect provider that has responded.
#[derive(Clone, Debug)]
pub struct Provider {
    pub(crate) settings: Settings,
    pub(crate) metadata: Metadata,
    pub(crate) transport: Transport,
}

/// The fields of the discovery document that are used.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Metadata {
    issuer: String,
    authorization_endpoint: Url,
    token_endpoint: Url,
    pub(crate) device_authorization_endpoint: Option<Url>,
    revocation_endpoint: Option<Url>,
    /// Whether its redirects name their issuer (RFC 9207).
    #[serde(default)]
    pub(crate) authorization_response_iss_parameter_supported: bool,
}

impl Provider {
    /// Reads the issuer's discovery document.
    ///
    /// # Errors
    /// [`SignInError::Unavailable`], also for a document that cannot be used.
    pub async fn discover(settings: &Settings) -> Result<Self, SignInError> {
        let transport = Transport::new(settings);
        let url = format!("{}{DISCOVERY_PATH}", settings.issuer.trim_end_matches('/'));
        let request = Request::get(&url).header(ACCEPT, "application/json");
        let response = send(&transport, request, String::new()).await?;

        let metadata = Metadata::parse(response.body(), &settings.issuer).map_err(|reason| {
            SignInError::Unavailable(format!("the identity provider's document {url} {reason}"))
        })?;
        Ok(Self { settings: settings.clone(), metadata, transport })
    }

    /// Gets new tokens. The provider may accept a refresh token only once, so the caller must keep the result.
    ///
    /// # Errors
    /// [`SignInError::Refused`] if the sign-in has ended, for example because the person was disabled.
    pub async fn refresh(&self, tokens: &Tokens) -> Result<Tokens, SignInError> {
        let Some(refresh) = &tokens.refresh else {
            let reason = "the identity provider gave no refresh token; it may need the scope offline_access";
            return Err(SignInError::Refused(reason.to_owned()));
        };

        let client = self.client();
        let refresh_token = RefreshToken::new(refresh.expose().to_owned());
        let requested_at = SystemTime::now();
        let response = client.exchange_refresh_token(&refresh_token).request_async(&self.transport).await;
        let response = response.map_err(|error| self.failure("the refresh token", error))?;

        let mut renewed = Tokens::from_response(&response, requested_at);
        renewed.refresh.get_or_insert_with(|| refresh.clone());
        Ok(renewed)
    }

    /// Revokes the refresh token, if there is one and the provider can. An access token stays valid until it expires.
    ///
    /// # Errors
    /// The provider has not confirmed it.
    pub async fn revoke(&self, tokens: &Tokens) -> Result<(), SignInError> {
        let (Some(endpoint), Some(refresh)) = (&self.metadata.revocation_endpoint, &tokens.refresh) else {
            return Ok(());
        };

        // The `oauth2` crate revokes only over HTTPS.
        let form = form_urlencoded::Serializer::new(String::new())
            .append_pair("client_id", &self.settings.client_id)
            .append_pair("token_type_hint", "refresh_token")
            .append_pair("token", refresh.expose())
            .finish();
        let request =
            Request::post(endpoint.as_str()).header(CONTENT_TYPE, "application/x-www-form-urlencoded");

        let status = send(&self.transport, request, form).await?.status();
        if status.is_success() {
            return Ok(());
        }
        Err(self.refusal("to revoke the refresh token", status.as_str()))
    }

    pub(crate) fn client(&self) -> Client {
        BasicClient::new(ClientId::new(self.settings.client_id.clone()))
            .set_auth_uri(AuthUrl::from_url(self.metadata.authorization_endpoint.clone()))
            .set_token_uri(TokenUrl::from_url(self.metadata.token_endpoint.clone()))
    }

    pub(crate) fn scopes(&self) -> Vec<Scope> {
        let others = self.settings.scopes.iter().map(String::as_str).filter(|scope| *scope != "openid");
        ["openid"].into_iter().chain(others).map(|scope| Scope::new(scope.to_owned())).collect()
    }

    /// Converts the error of a request about `subject`. The response's body is left out, because it may have tokens.
    pub(crate) fn failure<Code>(
        &self,
        subject: &str,
        error: RequestTokenError<SignInError, StandardErrorResponse<Code>>,
    ) -> SignInError
    where
        Code: ErrorResponseType + AsRef<str> + std::fmt::Display + 'static,
    {
        match error {
            RequestTokenError::Request(error) => error,
            RequestTokenError::ServerResponse(response) => self.refusal(subject, response.error().as_ref()),
            RequestTokenError::Parse(..) | RequestTokenError::Other(_) => SignInError::Unavailable(format!(
                "the identity provider {} gave a response to {subject} that is not OAuth's JSON",
                self.settings.issuer
            )),
        }
    }

    /// Only a well-formed error code is shown: anyone can put text into a redirect.
    pub(crate) fn refusal(&self, subject: &str, code: &str) -> SignInError {
        let is_code = code.len() <= ERROR_CODE_BYTES_MAX
            && code.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let code = if is_code { code } else { "an invalid error code" };

        let hint = match code {
            "invalid_client" | "unauthorized_client" => {
                format!("; {} must be a public client that may use this flow", self.settings.client_id)
            }
            _ => String::new(),
        };
        let issuer = &self.settings.issuer;
        let message = format!("the identity provider {issuer} refused {subject} ({code}){hint}");
        if TEMPORARY_CODES.contains(&code) {
            SignInError::Unavailable(message)
        } else {
            SignInError::Refused(message)
        }
    }
}

impl Metadata {
    /// An error completes a sentence about the document.
    pub(crate) fn parse(document: &[u8], issuer: &str) -> Result<Self, String> {
        let metadata: Self = serde_json::from_slice(document)
            .map_err(|_| "is not that of OpenID Connect; check the issuer's URL".to_owned())?;
        if metadata.issuer != issuer {
            return Err(format!("is for the issuer {:?}, not for {issuer:?}", metadata.issuer));
        }

        // A browser is sent to the first of them, and would run a `javascript:` URL.
        let required = [&metadata.authorization_endpoint, &metadata.token_endpoint];
        let optional = metadata.device_authorization_endpoint.iter().chain(&metadata.revocation_endpoint);
        for endpoint in required.into_iter().chain(optional) {
            let loses_tls = issuer.starts_with("https:") && endpoint.scheme() != "https";
            if loses_tls || !is_web_url(endpoint.as_str()) {
                return Err("lists an endpoint that is not an https: URL without a user name".to_owned());
            }
        }
        Ok(metadata)
    }
}

/// Whether it is an `https:` or `http:` URL without a login.
pub(crate) fn is_web_url(text: &str) -> bool {
    let Ok(uri) = text.parse::<Uri>() else { return false };
    let has_plain_host = uri.authority().is_some_and(|authority| !authority.as_str().contains('@'));
    has_plain_host && (text.starts_with("https://") || text.starts_with("http://"))
}

async fn send(
    transport: &Transport,
    request: RequestBuilder,
    body: String,
) -> Result<HttpResponse, SignInError> {
    let request = request.body(body.into_bytes()).map_err(|error| {
        SignInError::Unavailable(format!("the URL of the identity provider cannot be used: {error}"))
    })?;
    transport.send(request).await
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const ISSUER: &str = "https://id.example.com";

    fn parse_with(field: &str, value: &str) -> Result<Metadata, String> {
        let mut document = json!({
            "issuer": ISSUER,
            "authorization_endpoint": "https://id.example.com/authorize",
            "token_endpoint": "https://id.example.com/token",
        });
        document[field] = value.into();
        Metadata::parse(document.to_string().as_bytes(), ISSUER)
    }

    #[test]
    fn a_temporary_error_does_not_end_a_sign_in() {
        let settings = Settings {
            issuer: ISSUER.to_owned(),
            client_id: "ottla".to_owned(),
            scopes: Vec::new(),
            ca_certificates: None,
        };
        let metadata = parse_with("issuer", ISSUER).unwrap();
        let provider = Provider { transport: Transport::new(&settings), settings, metadata };

        assert!(matches!(provider.refusal("it", "temporarily_unavailable"), SignInError::Unavailable(_)));
        assert!(matches!(provider.refusal("it", "invalid_grant"), SignInError::Refused(_)));
    }

    #[test]
    fn a_document_must_be_the_issuers_and_keep_tls() {
        assert!(parse_with("token_endpoint", "https://tokens.example.com/v1?tenant=a").is_ok());
        assert!(parse_with("issuer", "https://other.example.com").unwrap_err().contains("for the issuer"));
        assert!(Metadata::parse(b"<html>", ISSUER).unwrap_err().contains("check the issuer's URL"));

        for name in ["authorization", "token", "device_authorization", "revocation"] {
            for url in ["javascript:alert(1)", "http://id.example.com/", "https://a:b@id.example.com/"] {
                let error = parse_with(&format!("{name}_endpoint"), url).unwrap_err();
                assert!(error.contains("lists an endpoint"), "{name} {url}: {error}");
            }
        }
    }
}
