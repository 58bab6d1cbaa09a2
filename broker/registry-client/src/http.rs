//! One JSON request and its response, on a connection of their own.

use std::time::Duration;

use bytes::Bytes;
use credentials::ReloadingTls;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HOST, USER_AGENT};
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::Error;
use crate::config::{Address, Config};

const RESPONSE_BYTES_MAX: usize = 32 << 20;
const MESSAGE_CHARACTERS_MAX: usize = 4000;
const MEDIA_TYPE: &str = "application/vnd.schemaregistry.v1+json";
const AGENT: &str = concat!("ottla/", env!("CARGO_PKG_VERSION"));

type BoxError = Box<dyn std::error::Error + Send + Sync>;

pub(crate) struct Transport {
    config: Config,
    /// Set if an address is `https`.
    tls: Option<ReloadingTls>,
}

#[derive(Deserialize)]
struct Refusal {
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
        Ok(Self { config, tls })
    }

    /// `target` is an encoded path and query.
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        target: &str,
        body: Option<Value>,
    ) -> Result<T, Error> {
        let (url, timeout) = (self.config.urls(), self.config.timeout);
        let (status, bytes) = match tokio::time::timeout(timeout, self.send(method, target, body)).await {
            Ok(Ok(response)) => response,
            Ok(Err(error)) => return Err(connection_error(url, &*error)),
            Err(_) => return Err(Error::Timeout { url, timeout }),
        };
        if status.is_success() {
            let reason =
                |error: serde_json::Error| printable(&format!("its JSON is not as expected ({error})"));
            return serde_json::from_slice(&bytes)
                .map_err(|error| Error::Malformed { url, reason: reason(error) });
        }
        let (code, message) = match serde_json::from_slice(&bytes) {
            Ok(Refusal { error_code, message }) => (error_code, printable(&message)),
            // A proxy in front of a registry refuses a login in its own words.
            Err(_) if [401, 403].contains(&status.as_u16()) => (status.as_u16().into(), status.to_string()),
            Err(_) => return Err(Error::Malformed { url, reason: format!("the status is {status}") }),
        };
        Err(Error::Refused { status: status.as_u16(), code, message })
    }

    async fn send(
        &self,
        method: Method,
        target: &str,
        body: Option<Value>,
    ) -> Result<(StatusCode, Bytes), BoxError> {
        let (address, stream) = self.connect().await?;
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{target}", address.path))
            .header(HOST, &address.authority)
            .header(ACCEPT, format!("{MEDIA_TYPE}, application/json"))
            .header(CONTENT_TYPE, MEDIA_TYPE)
            .header("confluent-accept-unknown-properties", "true")
            .header(USER_AGENT, AGENT);
        if let Some(authorization) = &self.config.authorization {
            request = request.header(AUTHORIZATION, authorization);
        }
        let request = request.body(body.map(|body| Full::from(body.to_string())).unwrap_or_default())?;
        match self.tls.as_ref().filter(|_| address.is_tls) {
            Some(tls) => exchange(tls.tls().wrap(&address.host, stream).await?, request).await,
            None => exchange(stream, request).await,
        }
    }

    /// Tries the addresses in order, each for its share of the timeout. A request is never sent twice.
    async fn connect(&self) -> Result<(&Address, TcpStream), BoxError> {
        let addresses = &self.config.addresses;
        let share = self.config.timeout / u32::try_from(addresses.len())?;
        let mut last: BoxError = "the connection timed out".into();
        for (index, address) in addresses.iter().enumerate() {
            let limit = if index + 1 == addresses.len() { Duration::MAX } else { share };
            match tokio::time::timeout(limit, TcpStream::connect((address.host.as_str(), address.port))).await
            {
                Ok(Ok(stream)) => return Ok((address, stream)),
                Ok(Err(error)) => last = error.into(),
                Err(_) => {}
            }
        }
        Err(last)
    }
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: Request<Full<Bytes>>,
) -> Result<(StatusCode, Bytes), BoxError> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let response = async move {
        let response = sender.send_request(request).await?;
        let status = response.status();
        Ok((status, Limited::new(response.into_body(), RESPONSE_BYTES_MAX).collect().await?.to_bytes()))
    };
    // The connection ends when the response is dropped, and its errors also reach the response.
    tokio::join!(response, connection).0
}

fn connection_error(url: String, error: &(dyn std::error::Error + 'static)) -> Error {
    if error.is::<LengthLimitError>() {
        return Error::Malformed {
            url,
            reason: format!("the response is larger than {} MiB", RESPONSE_BYTES_MAX >> 20),
        };
    }
    let causes = std::iter::successors(Some(error), |error| error.source());
    let mut reason = causes.map(ToString::to_string).collect::<Vec<_>>().join(": ");
    if error.is::<hyper::Error>() && !url.contains("https://") {
        reason.push_str("; if it uses TLS, write its URL with https://");
    }
    // The TLS layer names the setting of a Kafka client.
    let reason = reason.replace("check security.protocol", "check the scheme of the URL");
    Error::Unreachable { url, reason }
}

/// Text from the registry, safe for a terminal.
pub(crate) fn printable(text: &str) -> String {
    text.chars()
        .take(MESSAGE_CHARACTERS_MAX)
        .map(|character| if character.is_control() { ' ' } else { character })
        .collect()
}
