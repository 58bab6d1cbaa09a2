//! Sends the requests of the `oauth2` crate with Ottla's HTTP client. It follows no redirect, which could carry a code or a
//! token to another host.

use std::pin::Pin;
use std::time::Duration;

use credentials::{ReloadingTls, TlsSettings};
use http_client::header::HOST;
use http_client::{Connection, Request, StatusCode};
use oauth2::{AsyncHttpClient, HttpRequest, HttpResponse};
use serde_json::Value;

use crate::{Settings, SignInError};

const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);
const RESPONSE_BYTES_MAX: usize = 1 << 20;

#[derive(Clone, Debug)]
pub(crate) struct Transport {
    ca_certificates: Option<String>,
}

impl Transport {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self { ca_certificates: settings.ca_certificates.clone() }
    }

    /// Returns a success or a refusal. Any other status means that the provider is unavailable, whatever the body says.
    pub(crate) async fn send(&self, request: HttpRequest) -> Result<HttpResponse, SignInError> {
        let url = request.uri().to_string();
        let outcome = tokio::time::timeout(REQUEST_TIME_MAX, self.exchange(request)).await;
        let outcome = outcome.unwrap_or_else(|_| Err(format!("no response within {REQUEST_TIME_MAX:?}")));
        outcome.map_err(|cause| {
            SignInError::Unavailable(format!("the identity provider is not available at {url}: {cause}"))
        })
    }

    async fn exchange(&self, request: HttpRequest) -> Result<HttpResponse, String> {
        let (head, body) = request.into_parts();
        let uri = &head.uri;
        let has_tls = uri.scheme_str() == Some("https");
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let port = uri.port_u16().unwrap_or(if has_tls { 443 } else { 80 });

        let mut request = Request::builder()
            .method(head.method)
            .uri(uri.path_and_query().map_or("/", |target| target.as_str()))
            .header(HOST, uri.authority().map_or("", |authority| authority.as_str()));
        for (name, value) in &head.headers {
            request = request.header(name, value);
        }

        let tls = has_tls.then(|| self.open_tls()).transpose()?.map(|tls| tls.tls());
        let connection = Connection::open((host, port), tls.as_deref().zip(Some(host))).await;
        let connection = connection.map_err(|error| error.to_string())?;
        let form = String::from_utf8_lossy(&body).into_owned();
        let response = connection.send(request, form, RESPONSE_BYTES_MAX).await;
        let response = response.map_err(|error| error.to_string())?;

        let status = response.status();
        let refusals = [StatusCode::BAD_REQUEST, StatusCode::UNAUTHORIZED, StatusCode::FORBIDDEN];
        if status.is_success() || refusals.contains(&status) {
            return Ok(response.map(with_numeric_durations));
        }
        Err(format!("status {} ({})", status.as_u16(), http_client::describe_status(&response)))
    }

    fn open_tls(&self) -> Result<ReloadingTls, String> {
        const KEY: &str = "ssl.truststore.certificates";
        let lookup = |key: &str| self.ca_certificates.clone().filter(|_| key == KEY);
        let settings = TlsSettings::read(&lookup, Default::default()).map_err(|error| error.reason)?;
        ReloadingTls::open(settings).map_err(|error| error.replace(KEY, "its CA certificates"))
    }
}

/// Some providers, such as the first endpoint of Microsoft Entra, send seconds as strings.
fn with_numeric_durations(body: Vec<u8>) -> Vec<u8> {
    let Ok(Value::Object(mut fields)) = serde_json::from_slice(&body) else { return body };
    for name in ["expires_in", "interval"] {
        if let Some(seconds) = fields.get(name).and_then(|value| value.as_str()?.parse::<u64>().ok()) {
            fields.insert(name.to_owned(), seconds.into());
        }
    }
    Value::Object(fields).to_string().into_bytes()
}

impl<'a> AsyncHttpClient<'a> for Transport {
    type Error = SignInError;
    type Future = Pin<Box<dyn Future<Output = Result<HttpResponse, SignInError>> + Send + 'a>>;

    fn call(&'a self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send(request))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_in_a_string_become_a_number() {
        assert_eq!(with_numeric_durations(br#"{"expires_in":"60"}"#.to_vec()), br#"{"expires_in":60}"#);
        assert_eq!(with_numeric_durations(b"<html>".to_vec()), b"<html>");
    }
}
