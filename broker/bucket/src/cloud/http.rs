//! HTTP/1.1 on reused connections, with the broker's TLS. It follows no redirect, and reads no proxy variable. The
//! kernel sizes the buffers of its sockets.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use credentials::{ReloadingTls, TlsSettings};
use env::machine::{AddressTrial, ClientAuth, Tls, TlsPolicy};
use env::{BucketError, WHOLE_OBJECT_BYTES_MAX};
use hyper::body::Incoming;
use hyper::client::conn::http1::{Builder, SendRequest};
use hyper::header::{HOST, HeaderValue, RANGE, USER_AGENT};
use hyper::{Method, Response, Uri};
use hyper_util::rt::TokioIo;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpRequestBody, HttpResponse,
    HttpService,
};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::JoinHandle;

use super::body::{self, PartSizes};
use super::error::{BoxError, ErrorResponse, classify, unavailable};
use super::progress::SocketMeter;
use super::proxy::Proxy;
use super::tcp::{connect, without_brackets};
use super::upload_headers::{CrcConfirmed, UploadHeaders};

/// S3 closes a connection that is idle for 20 seconds.
const IDLE_MAX: Duration = Duration::from_secs(15);
const BUFFER_BYTES_MAX: usize = 128 << 10;
const ERROR_BYTES_MAX: u64 = 256 << 10;
const AGENT: &str = concat!("ottla/", env!("CARGO_PKG_VERSION"));

#[derive(Clone, Debug)]
pub(super) struct Http {
    /// The store's scheme, host and port. Any other is a service for credentials.
    origin: String,
    tls: Option<Arc<Tls>>,
    proxy: Option<Proxy>,
    /// Connections to the store; at most as many as there were concurrent requests.
    idle: Arc<Mutex<Vec<(Instant, Connection)>>>,
}

#[derive(Debug)]
struct Connection {
    sender: SendRequest<HttpRequestBody>,
    task: JoinHandle<hyper::Result<()>>,
    meter: SocketMeter,
}

impl Connection {
    async fn send(&mut self, request: HttpRequest) -> hyper::Result<Response<Incoming>> {
        self.meter.watch(self.sender.send_request(request)).await
    }
}

/// An abandoned upload frees its memory even if the store never reads it.
impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn trusting(truststore: Option<PathBuf>) -> Result<Arc<Tls>, String> {
    let policy = TlsPolicy { client_auth: ClientAuth::None, checks_names: true };
    Ok(ReloadingTls::open(TlsSettings::from_files(None, truststore, policy))?.tls())
}

/// The advice in a TLS error names the keys of Kafka's clients.
fn with_own_keys(error: impl ToString) -> String {
    error
        .to_string()
        .replace("ssl.truststore.location", crate::TRUSTSTORE)
        .replace("security.protocol", "the endpoint's scheme")
}

impl Http {
    pub(super) fn new(
        endpoint: &url::Url,
        truststore: Option<PathBuf>,
        proxy: Option<Proxy>,
    ) -> Result<Self, BucketError> {
        let tls = (endpoint.scheme() == "https").then(|| trusting(truststore)).transpose();
        let tls = tls.map_err(|reason| unavailable(with_own_keys(reason)))?;
        Ok(Self { origin: endpoint.origin().ascii_serialization(), tls, proxy, idle: Arc::default() })
    }

    fn take_idle(&self) -> Option<Connection> {
        let mut idle = self.idle.lock();
        idle.retain(|(since, connection)| since.elapsed() < IDLE_MAX && !connection.sender.is_closed());
        idle.pop().map(|(_, connection)| connection)
    }

    async fn send(
        &self,
        request: HttpRequest,
        uri: &Uri,
        is_store: bool,
    ) -> Result<(Connection, Response<Incoming>), BoxError> {
        if let Some(mut connection) = is_store.then(|| self.take_idle()).flatten()
            && connection.sender.ready().await.is_ok()
        {
            // The store may have closed it just now. A write that was sent may have happened, and is not repeated.
            match connection.send(request.clone()).await {
                Ok(response) => return Ok((connection, response)),
                Err(error) if request.method() == Method::PUT && !error.is_canceled() => {
                    return Err(error.into());
                }
                Err(_) => {}
            }
        }

        let (mut connection, trial) = self.open(uri, is_store).await?;
        let response = connection.send(request).await?;
        trial.pass();
        Ok((connection, response))
    }

    async fn open(&self, uri: &Uri, is_store: bool) -> Result<(Connection, AddressTrial), BoxError> {
        let tls = if is_store {
            self.tls.clone()
        } else {
            (uri.scheme_str() == Some("https")).then(|| trusting(None)).transpose()?
        };
        let host = uri.host().unwrap_or_default();
        let port = uri.port_u16().unwrap_or(if tls.is_some() { 443 } else { 80 });

        // A service for credentials without TLS is an agent on this machine, which a proxy cannot reach.
        let stream = match &self.proxy {
            Some(proxy) if is_store || tls.is_some() => proxy.tunnel(host, port).await?,
            _ => connect(host, port).await?,
        };
        let meter = SocketMeter::new(&stream)?;
        let trial = AddressTrial::begin(stream.peer_addr().ok());

        let Some(tls) = tls else { return Ok((handshake(stream, meter).await?, trial)) };
        let stream = tls.wrap(without_brackets(host), stream).await.map_err(with_own_keys)?;
        Ok((handshake(stream, meter).await?, trial))
    }

    async fn exchange(
        &self,
        mut request: HttpRequest,
        is_store: bool,
    ) -> Result<Response<Vec<Bytes>>, BoxError> {
        if let Some(headers) = request.extensions_mut().remove::<UploadHeaders>() {
            headers.apply(&mut request)?;
        }

        let uri = request.uri().clone();
        let is_write = request.method() == Method::PUT;
        let bytes_max = range_bytes(&request).unwrap_or(WHOLE_OBJECT_BYTES_MAX);
        let sizes = request.extensions_mut().remove().unwrap_or_else(|| PartSizes::undivided(bytes_max));

        *request.uri_mut() = uri
            .query()
            .map_or_else(|| uri.path().parse(), |query| format!("{}?{query}", uri.path()).parse())?;
        request.headers_mut().entry(HOST).or_insert(authority(&uri).parse()?);
        request.headers_mut().entry(USER_AGENT).or_insert(HeaderValue::from_static(AGENT));

        let (connection, response) = self.send(request, &uri, is_store).await?;
        let (mut parts, body) = response.into_parts();
        if let Some(confirmed) = CrcConfirmed::from_response(&parts.headers) {
            parts.extensions.insert(confirmed);
        }

        let sizes = if parts.status.is_success() { sizes } else { PartSizes::undivided(ERROR_BYTES_MAX) };
        let body = connection.meter.watch(body::receive(body, sizes)).await?;

        // A write may be refused before its body is read.
        if is_store && (parts.status.is_success() || !is_write) {
            self.idle.lock().push((Instant::now(), connection));
        }
        Ok(Response::from_parts(parts, body))
    }
}

fn authority(uri: &Uri) -> &str {
    uri.authority().and_then(|it| it.as_str().rsplit('@').next()).unwrap_or_default()
}

fn range_bytes(request: &HttpRequest) -> Option<u64> {
    let (first, last) =
        request.headers().get(RANGE)?.to_str().ok()?.strip_prefix("bytes=")?.split_once('-')?;
    last.parse::<u64>().ok()?.checked_sub(first.parse().ok()?)?.checked_add(1)
}

async fn handshake(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    meter: SocketMeter,
) -> hyper::Result<Connection> {
    let (sender, connection) =
        Builder::new().writev(true).max_buf_size(BUFFER_BYTES_MAX).handshake(TokioIo::new(stream)).await?;
    Ok(Connection { sender, task: tokio::spawn(connection), meter })
}

#[async_trait::async_trait]
impl HttpService for Http {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let origin =
            format!("{}://{}", request.uri().scheme_str().unwrap_or_default(), authority(request.uri()));
        let is_store = origin.eq_ignore_ascii_case(&self.origin);
        let failed = |error: BoxError| {
            let BucketError { kind, message } = classify(&*error);
            HttpError::new(HttpErrorKind::Unknown, BucketError::new(kind, format!("{origin}: {message}")))
        };
        let (parts, body) = self.exchange(request, is_store).await.map_err(failed)?.into_parts();

        if parts.status.is_success() {
            return Ok(Response::from_parts(parts, body::from_parts(body)));
        }

        let body = body.concat();
        let body = String::from_utf8_lossy(&body);
        let refusal = if is_store {
            ErrorResponse::from_store(&parts, &body)
        } else {
            ErrorResponse::for_identity(&origin, parts.status, &body)
        };
        Err(HttpError::new(HttpErrorKind::Unknown, refusal))
    }
}

impl HttpConnector for Http {
    fn connect(&self, _: &object_store::ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}
