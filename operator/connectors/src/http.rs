//! One JSON request to any of the workers, on a connection of its own.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use credentials::{Lookup, ReloadingTls, TlsSettings};
use env::machine::{ClientAuth, Tls};
use http_client::header::{ACCEPT, CONTENT_TYPE, HOST};
use http_client::{Connection, Method, Request, Response, Uri};
use plan::objects::secret::Secret;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::timeout;

const RESPONSE_BYTES_MAX: usize = 32 << 20;
/// How long a worker may take to accept a connection while there is another to try.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(4);

/// A failed request.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// The URL or the certificates cannot be used.
    #[error("{0}")]
    Config(String),
    /// No usable response arrived. A change may still take effect.
    #[error("no response from Kafka Connect at {address}: {reason}")]
    Unreachable {
        /// The workers that were tried.
        address: String,
        /// The last cause.
        reason: String,
    },
    /// No response arrived in time. A change may still take effect.
    #[error("Kafka Connect at {address} did not respond within {limit:?}")]
    Timeout {
        /// The workers that were tried.
        address: String,
        /// The time limit of a request.
        limit: Duration,
    },
    /// A worker responded with an error.
    #[error("{message} (HTTP {status})")]
    Refused {
        /// The HTTP status.
        status: u16,
        /// The worker's text, which can contain passwords.
        message: String,
    },
}

/// The workers of one Kafka Connect cluster.
pub struct Connect {
    /// `HOST:PORT` of each.
    addresses: Vec<String>,
    /// The index of the one that last accepted a connection.
    preferred: AtomicUsize,
    /// The `Host` header.
    authority: String,
    path: String,
    /// With the name that the workers' certificate must have.
    tls: Option<(Arc<Tls>, String)>,
    timeout: Duration,
}

fn open_tls(lookup: Lookup<'_>) -> Result<Arc<Tls>, Error> {
    let settings = TlsSettings::read(lookup, ClientAuth::None)
        .map_err(|error| format!("{}: {}", error.key, error.reason));
    let tls = settings.and_then(ReloadingTls::open).map(|tls| tls.tls());
    tls.map_err(|reason| Error::Config(format!("cannot use the certificates for Kafka Connect: {reason}")))
}

impl Connect {
    /// The workers behind a URL. For `https`, `tls` has Kafka's `ssl.*` keys. `timeout` limits each request.
    pub fn at_url(url: &str, tls: Lookup<'_>, timeout: Duration) -> Result<Self, Error> {
        let invalid = || {
            Error::Config("the URL of Kafka Connect must be like http://HOST:8083 or https://HOST:8083, without a user name or a query".to_owned())
        };
        let uri: Uri = url.parse().map_err(|_| invalid())?;
        let authority = uri
            .authority()
            .filter(|it| !it.as_str().contains('@') && uri.query().is_none())
            .ok_or_else(invalid)?;
        let host = authority.host();
        let (tls, default_port) = match uri.scheme_str() {
            Some("http") => (None, 80),
            Some("https") => (Some((open_tls(tls)?, host.trim_matches(['[', ']']).to_owned())), 443),
            _ => return Err(invalid()),
        };

        let port = if authority.as_str() == host {
            default_port
        } else {
            authority.port_u16().ok_or_else(invalid)?
        };
        Ok(Self {
            addresses: vec![format!("{host}:{port}")],
            preferred: AtomicUsize::new(0),
            authority: authority.to_string(),
            path: uri.path().trim_end_matches('/').to_owned(),
            tls,
            timeout,
        })
    }

    /// The workers of a `KafkaConnect`, with the Secret of their REST API. Its CA signs for no other workers.
    pub fn at_pods(addresses: &[SocketAddr], secret: &Secret, timeout: Duration) -> Result<Self, Error> {
        let text = |key: &str| {
            let value = secret.data.get(key).filter(|value| !value.is_empty());
            let value =
                value.ok_or_else(|| Error::Config(format!("the Secret of the REST API has no {key}")))?;
            Ok(String::from_utf8_lossy(value).into_owned())
        };

        let trusted = text("ca.crt")?;
        let keystore = format!("{}\n{}", text("tls.key")?, text("tls.crt")?);
        let lookup = |key: &str| match key {
            "ssl.keystore.key" => Some(keystore.clone()),
            "ssl.truststore.certificates" => Some(trusted.clone()),
            _ => None,
        };
        let addresses = addresses.iter().map(ToString::to_string).collect();
        Ok(Self { addresses, ..Self::at_url("https://localhost", &lookup, timeout)? })
    }

    /// `target` is an encoded path and query. An empty response is read as `null`.
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        target: &str,
        body: Option<Value>,
    ) -> Result<T, Error> {
        let unreachable = |reason| Error::Unreachable { address: self.addresses.join(", "), reason };
        let response = match timeout(self.timeout, self.send(method, target, body)).await {
            Ok(Ok(response)) => response,
            Ok(Err(error)) => return Err(unreachable(error.to_string())),
            Err(_) => return Err(Error::Timeout { address: self.addresses.join(", "), limit: self.timeout }),
        };

        let status = response.status();
        let bytes = response.body().as_slice();
        if status.is_success() {
            // The parser's error could quote a password.
            return serde_json::from_slice(if bytes.is_empty() { b"null" } else { bytes })
                .map_err(|_| unreachable(format!("what it sent for {target} is not Kafka Connect's JSON")));
        }

        let refusal: Value = serde_json::from_slice(bytes).unwrap_or_default();
        let message = refusal["message"]
            .as_str()
            .map_or_else(|| http_client::describe_status(&response), str::to_owned);
        Err(Error::Refused { status: status.as_u16(), message })
    }

    async fn send(
        &self,
        method: Method,
        target: &str,
        body: Option<Value>,
    ) -> Result<Response<Vec<u8>>, http_client::Error> {
        let request = Request::builder()
            .method(method)
            .uri(format!("{}{target}", self.path))
            .header(HOST, &self.authority)
            .header(ACCEPT, "application/json")
            .header(CONTENT_TYPE, "application/json");
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        self.open_any().await?.send(request, body, RESPONSE_BYTES_MAX).await
    }

    /// Tries each worker once. Only connecting is repeated, so a request is never sent twice.
    async fn open_any(&self) -> Result<Connection, http_client::Error> {
        let first = self.preferred.load(Relaxed);
        let count = self.addresses.len();
        let tls = self.tls.as_ref().map(|(tls, name)| (&**tls, name.as_str()));
        let mut last = http_client::Error::Connect(std::io::ErrorKind::TimedOut.into());
        for attempt in 0..count {
            let index = (first + attempt) % count;
            let limit = if attempt + 1 == count { self.timeout } else { CONNECT_TIMEOUT };
            match timeout(limit, Connection::open(&self.addresses[index], tls)).await {
                Ok(Ok(connection)) => {
                    self.preferred.store(index, Relaxed);
                    return Ok(connection);
                }
                Ok(Err(error)) => last = error,
                Err(_) => {}
            }
        }
        Err(last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_parsed_or_refused_without_being_shown() {
        let parse =
            |url| Connect::at_url(url, &|_| None, CONNECT_TIMEOUT).map(|it| (it.addresses.concat(), it.path));
        assert_eq!(parse("http://[::1]:8083/a/").unwrap(), ("[::1]:8083".to_owned(), "/a".to_owned()));
        assert_eq!(parse("http://localhost").unwrap().0, "localhost:80");
        for url in
            ["", "localhost:8083", "http://me:hunter2@localhost", "http://localhost:99999", "ftp://localhost"]
        {
            assert!(!parse(url).unwrap_err().to_string().contains("hunter2"));
        }
    }
}
