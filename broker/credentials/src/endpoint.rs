//! An identity provider's endpoint: an `http:`, `https:` or `file:` URL from the local configuration.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HOST};
use hyper::{Method, Request, Uri};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::file;
use crate::tls::{ReloadingTls, TlsSettings};

/// How long one request may take.
const REQUEST_LIMIT: Duration = Duration::from_secs(5);

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Where keys or tokens come from. Redirects are not followed.
#[derive(Clone, Debug)]
pub struct Endpoint(Location);

#[derive(Clone, Debug)]
enum Location {
    File(PathBuf),
    Http { uri: Uri, tls: Option<Box<TlsSettings>> },
}

impl Endpoint {
    /// Parses a URL. `tls` is used for `https:`.
    ///
    /// # Errors
    /// If it is not such a URL.
    pub fn parse(url: &str, tls: TlsSettings) -> Result<Self, String> {
        if let Some(path) = url.strip_prefix("file:") {
            return Ok(Self(Location::File(path.strip_prefix("//").unwrap_or(path).into())));
        }
        let uri = url.parse::<Uri>().ok().filter(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
        match uri {
            Some(uri) if uri.authority().is_some_and(|authority| !authority.as_str().contains('@')) => {
                Ok(Self(Location::Http { tls: (uri.scheme_str() == Some("https")).then(|| tls.into()), uri }))
            }
            _ => Err("must be an https:, http: or file: URL without a user name".to_owned()),
        }
    }

    pub(crate) fn is_file(&self) -> bool {
        matches!(self.0, Location::File(_))
    }

    /// Gets the document or, given an `Authorization` header and a form, posts them.
    pub(crate) async fn fetch(&self, post: Option<(String, String)>) -> Result<Vec<u8>, String> {
        let (uri, tls) = match &self.0 {
            Location::File(path) => return file::read(path).map_err(|error| error.to_string()),
            Location::Http { uri, tls } => (uri, tls.as_deref()),
        };
        match tokio::time::timeout(REQUEST_LIMIT, request(uri, tls, post)).await {
            Ok(response) => response.map_err(|error| format!("{self}: {error}")),
            Err(_) => Err(format!("{self} did not respond within {REQUEST_LIMIT:?}")),
        }
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Location::File(path) => path.display().fmt(f),
            Location::Http { uri, .. } => uri.fmt(f),
        }
    }
}

async fn request(
    uri: &Uri,
    tls: Option<&TlsSettings>,
    post: Option<(String, String)>,
) -> Result<Vec<u8>, BoxError> {
    let request = Request::builder()
        .uri(uri.path_and_query().map_or("/", |path| path.as_str()))
        .header(HOST, uri.authority().map_or("", |authority| authority.as_str()))
        .header(ACCEPT, "application/json");
    let request = match post {
        None => request.body(Full::default())?,
        Some((authorization, form)) => request
            .method(Method::POST)
            .header(AUTHORIZATION, authorization)
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Full::from(form))?,
    };
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let stream =
        TcpStream::connect((host, uri.port_u16().unwrap_or(if tls.is_some() { 443 } else { 80 }))).await?;
    match tls {
        None => exchange(stream, request).await,
        Some(settings) => {
            exchange(ReloadingTls::open(settings.clone())?.tls().wrap(host, stream).await?, request).await
        }
    }
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: Request<Full<Bytes>>,
) -> Result<Vec<u8>, BoxError> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let response = async move {
        let response = sender.send_request(request).await?;
        if !response.status().is_success() {
            return Err(format!("the response has the status {}", response.status()).into());
        }
        Ok(Limited::new(response.into_body(), file::BYTES_MAX).collect().await?.to_bytes().into())
    };
    // The connection ends when the response is dropped, and its errors also reach the response.
    tokio::join!(response, connection).0
}
