//! An endpoint of an identity provider or of Kubernetes: an `http:`, `https:` or `file:` URL from the local configuration.

use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use http_client::header::{ACCEPT, CONTENT_TYPE, HOST, LOCATION};
use http_client::{Connection, Method, Request, StatusCode, Uri};
use security::Secret;

use crate::file;
use crate::tls::{ReloadingTls, TlsSettings};

/// How long one request may take, with its redirects.
const REQUEST_LIMIT: Duration = Duration::from_secs(5);
const REDIRECTS_MAX: usize = 5;
/// The Kubernetes API server serves its keys only as the second type.
const ACCEPTED_TYPES: &str = "application/json, application/jwk-set+json, */*;q=0.1";

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Where keys or tokens come from. A request follows redirects that keep the scheme, unless it has a secret.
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
        self.file().is_some()
    }

    /// The path of a `file:` URL.
    pub(crate) fn file(&self) -> Option<&Path> {
        match &self.0 {
            Location::File(path) => Some(path),
            Location::Http { .. } => None,
        }
    }

    /// Gets the document or, given an `Authorization` header and a form, posts them.
    pub(crate) async fn fetch(&self, post: Option<(String, String)>) -> Result<Vec<u8>, String> {
        let (authorization, form) = post.unzip();
        let headers = Vec::from_iter(authorization.map(|value| ("authorization", Secret::from(value))));
        self.send(Call { headers, form, ..Call::default() }).await
    }

    /// Gets a document of at most `bytes_max` with a bearer token.
    ///
    /// # Errors
    /// The URL, and why it gave no document.
    pub async fn get_with_token(&self, token: &str, bytes_max: usize) -> Result<Vec<u8>, String> {
        let headers = vec![("authorization", Secret::from(format!("Bearer {token}")))];
        self.send(Call { headers, bytes_max, ..Call::default() }).await
    }

    pub(crate) async fn send(&self, call: Call) -> Result<Vec<u8>, String> {
        let (uri, tls) = match &self.0 {
            Location::File(path) => return file::read(path).map_err(|error| error.to_string()),
            Location::Http { uri, tls } => (uri, tls.as_deref()),
        };
        match tokio::time::timeout(REQUEST_LIMIT, follow(uri.clone(), tls, &call)).await {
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

/// A GET, or with a form a POST.
pub(crate) struct Call {
    /// The headers with credentials.
    pub(crate) headers: Vec<(&'static str, Secret)>,
    pub(crate) form: Option<String>,
    pub(crate) accept: &'static str,
    pub(crate) bytes_max: usize,
}

impl Default for Call {
    fn default() -> Self {
        Self { headers: Vec::new(), form: None, accept: ACCEPTED_TYPES, bytes_max: file::BYTES_MAX }
    }
}

enum RequestOutcome {
    Document(Vec<u8>),
    Redirect(String),
}

async fn follow(mut uri: Uri, tls: Option<&TlsSettings>, call: &Call) -> Result<Vec<u8>, BoxError> {
    for count in 0..=REDIRECTS_MAX {
        let outcome = request(&uri, tls, call).await;
        match outcome.map_err(|error| {
            if count == 0 { error } else { format!("redirected to {uri}: {error}").into() }
        })? {
            RequestOutcome::Document(document) => return Ok(document),
            RequestOutcome::Redirect(location) if call.headers.is_empty() && call.form.is_none() => {
                uri = redirect(&uri, &location)?
            }
            RequestOutcome::Redirect(location) => {
                return Err(
                    format!("it redirects to {location:?}; configure that URL if you trust it").into()
                );
            }
        }
    }
    Err(format!("it redirects more than {REDIRECTS_MAX} times; configure the final URL").into())
}

/// The target of a `Location` header, which may be relative.
fn redirect(from: &Uri, location: &str) -> Result<Uri, String> {
    let scheme = from.scheme_str().unwrap_or_default();
    let path = from.path();
    let origin = format!("{scheme}://{}", from.authority().map_or("", |authority| authority.as_str()));
    let reference = location.split('#').next().unwrap_or_default();
    let has_scheme = reference.split(['/', '?']).next().is_some_and(|first| first.contains(':'));
    let target = match reference.as_bytes() {
        _ if has_scheme => reference.to_owned(),
        [b'/', b'/', ..] => format!("{scheme}:{reference}"),
        [b'/', ..] => format!("{origin}{}", without_dot_segments(reference)),
        [b'?', ..] | [] => format!("{origin}{path}{reference}"),
        _ => {
            let directory = path.rsplit_once('/').map_or("", |(directory, _)| directory);
            format!("{origin}{}", without_dot_segments(&format!("{directory}/{reference}")))
        }
    };

    let is_allowed = |target: &Uri| {
        target.scheme() == from.scheme() && target.authority().is_some_and(|it| !it.as_str().contains('@'))
    };
    target.parse().ok().filter(is_allowed).ok_or_else(|| {
        format!("it redirects to {location:?}, which is no {scheme}: URL without a user name; configure the final URL")
    })
}

fn without_dot_segments(reference: &str) -> String {
    let (path, query) = reference.split_at(reference.find('?').unwrap_or(reference.len()));
    let mut segments = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => drop(segments.pop()),
            _ => segments.push(segment),
        }
    }
    format!("/{}{query}", segments.join("/"))
}

async fn request(uri: &Uri, tls: Option<&TlsSettings>, call: &Call) -> Result<RequestOutcome, BoxError> {
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    let request = Request::builder()
        .uri(format!("{}{query}", uri.path()))
        .header(HOST, uri.authority().map_or("", |authority| authority.as_str()))
        .header(ACCEPT, call.accept);
    let request =
        call.headers.iter().fold(request, |request, (name, value)| request.header(*name, value.expose()));
    let request = match call.form {
        None => request,
        Some(_) => request.method(Method::POST).header(CONTENT_TYPE, "application/x-www-form-urlencoded"),
    };
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let port = uri.port_u16().unwrap_or(if tls.is_some() { 443 } else { 80 });
    let tls = tls.cloned().map(ReloadingTls::open).transpose()?.map(|tls| tls.tls());
    let connection = Connection::open((host, port), tls.as_deref().zip(Some(host))).await?;
    let response = connection.send(request, call.form.clone().unwrap_or_default(), call.bytes_max).await?;
    let is_redirect = response.status().is_redirection() && response.status() != StatusCode::NOT_MODIFIED;
    if let Some(location) = response.headers().get(LOCATION).filter(|_| is_redirect) {
        return Ok(RequestOutcome::Redirect(String::from_utf8_lossy(location.as_bytes()).into_owned()));
    }
    if !response.status().is_success() {
        let code = error_code(response.body()).map(|code| format!(" ({code})")).unwrap_or_default();
        return Err(format!("the response has the status {}{code}", response.status()).into());
    }

    Ok(RequestOutcome::Document(response.into_body()))
}

/// OAuth's or AWS's code for a refusal, such as `invalid_scope` or `AccessDenied`. Its description is left out, because it
/// may quote a secret.
fn error_code(body: &[u8]) -> Option<String> {
    const CODE_BYTES_MAX: usize = 64;
    let document: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let code =
        document["error"].as_str().or_else(|| security::aws::xml_text(str::from_utf8(body).ok()?, "Code"));
    let code = code.filter(|code| (1..=CODE_BYTES_MAX).contains(&code.len()))?;
    code.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_').then(|| code.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_code_of_a_refusal_is_shown() {
        let refusal = br#"{"error": "invalid_scope", "error_description": "secret"}"#;
        assert_eq!(error_code(refusal).unwrap(), "invalid_scope");
        for other in ["<html>", "[]", r#"{"error": 1}"#, r#"{"error": "the secret x is wrong"}"#] {
            assert_eq!(error_code(other.as_bytes()), None, "{other}");
        }
    }
}
