//! One JSON request and its response, on a connection of their own.

use std::time::Duration;

use credentials::ReloadingTls;
use http_client::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HOST, HeaderValue, USER_AGENT};
use http_client::{Connection, Method, Request, Response};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::Error;
use crate::config::{Address, Config};

const RESPONSE_BYTES_MAX: usize = 32 << 20;
const MESSAGE_CHARACTERS_MAX: usize = 4000;
const MEDIA_TYPE: &str = "application/vnd.schemaregistry.v1+json";

pub(crate) struct Transport {
    config: Config,
    /// Set if an address is `https`.
    tls: Option<ReloadingTls>,
    pub(crate) user_agent: Option<String>,
}

#[derive(Deserialize)]
struct ErrorBody {
    error_code: u32,
    message: String,
}

impl Transport {
    pub(crate) fn new(config: Config) -> Result<Self, Error> {
        let tls = config
            .addresses
            .iter()
            .any(|address| address.is_tls)
            .then(|| ReloadingTls::open(config.tls.clone()));
        let tls = tls.transpose().map_err(|reason| {
            Error::Config(format!("cannot use the schema registry's TLS settings: {reason}"))
        })?;
        Ok(Self { config, tls, user_agent: None })
    }

    /// `target` is an encoded path and query.
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        target: &str,
        body: Option<Value>,
    ) -> Result<T, Error> {
        let url = self.config.urls();
        let timeout = self.config.timeout;
        let token = self.config.read_token()?;
        let response = match tokio::time::timeout(timeout, self.send(method, target, body, token)).await {
            Ok(Ok(response)) => response,
            Ok(Err(error)) => return Err(connection_error(url, &error)),
            Err(_) => return Err(Error::Timeout { url, timeout }),
        };

        let status = response.status();
        let bytes = response.body();
        if status.is_success() {
            let reason =
                |error: serde_json::Error| printable(&format!("its JSON is not as expected ({error})"));
            return serde_json::from_slice(bytes)
                .map_err(|error| Error::Malformed { url, reason: reason(error) });
        }

        let (code, message) = match serde_json::from_slice(bytes) {
            Ok(ErrorBody { error_code, message }) => (error_code, printable(&message)),
            // A proxy in front of a registry refuses a login in its own words.
            Err(_) if [401, 403].contains(&status.as_u16()) => (status.as_u16().into(), status.to_string()),
            Err(_) if status.is_server_error() => {
                return Err(Error::Unreachable {
                    url,
                    reason: format!("a proxy or the server responds with {status}"),
                });
            }
            Err(_) => {
                let reason =
                    format!("the status is {} {}", status.as_u16(), http_client::describe_status(&response));
                return Err(Error::Malformed { url, reason: printable(&reason) });
            }
        };
        Err(Error::Refused { status: status.as_u16(), code, message })
    }

    async fn send(
        &self,
        method: Method,
        target: &str,
        body: Option<Value>,
        token: Option<HeaderValue>,
    ) -> Result<Response<Vec<u8>>, http_client::Error> {
        let (address, connection) = self.connect().await?;
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{target}", address.path))
            .header(HOST, &address.authority)
            .header(ACCEPT, format!("{MEDIA_TYPE}, application/json"))
            .header(CONTENT_TYPE, MEDIA_TYPE)
            .header("confluent-accept-unknown-properties", "true");
        if let Some(user_agent) = &self.user_agent {
            request = request.header(USER_AGENT, user_agent);
        }
        if let Some(authorization) = &address.authorization {
            request = request.header(AUTHORIZATION, authorization);
        } else if address.is_tls
            && let Some(token) = token
        {
            request = request.header(AUTHORIZATION, token);
        }

        connection
            .send(request, body.map(|body| body.to_string()).unwrap_or_default(), RESPONSE_BYTES_MAX)
            .await
    }

    /// Tries the addresses in order, each for its share of the timeout. A request is never sent twice.
    async fn connect(&self) -> Result<(&Address, Connection), http_client::Error> {
        let addresses = &self.config.addresses;
        let tls = self.tls.as_ref().map(ReloadingTls::tls);
        let share = self.config.timeout / u32::try_from(addresses.len()).unwrap_or(u32::MAX);
        let mut last = http_client::Error::Connect(std::io::ErrorKind::TimedOut.into());
        for (index, address) in addresses.iter().enumerate() {
            let limit = if index + 1 == addresses.len() { Duration::MAX } else { share };
            let host = address.host.as_str();
            let tls = tls.as_deref().zip(address.is_tls.then_some(host));
            match tokio::time::timeout(limit, Connection::open((host, address.port), tls)).await {
                Ok(Ok(connection)) => return Ok((address, connection)),
                Ok(Err(error)) => last = error,
                Err(_) => {}
            }
        }
        Err(last)
    }
}

fn connection_error(url: String, error: &http_client::Error) -> Error {
    match error {
        http_client::Error::TooLarge(bytes_max) => {
            Error::Malformed { url, reason: format!("the response is larger than {} MiB", bytes_max >> 20) }
        }
        http_client::Error::Protocol(_) if !url.contains("https://") => Error::Unreachable {
            url,
            reason: format!("{error}; if it uses TLS, write its URL with https://"),
        },
        _ => Error::Unreachable { url, reason: error.to_string() },
    }
}

/// Text from the registry, safe for a terminal.
pub(crate) fn printable(text: &str) -> String {
    text.chars()
        .take(MESSAGE_CHARACTERS_MAX)
        .map(|character| if character.is_control() { ' ' } else { character })
        .collect()
}
