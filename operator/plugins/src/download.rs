//! Streams a URL into a file, and verifies its checksums.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::digest::Context;
use tokio_rustls::rustls;
use ureq::config::RedirectAuthHeaders;
use ureq::http::Uri;
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::{Agent, Proxy};

use crate::source::Source;

const BACKOFFS: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(2)];
const CONNECT_LIMIT: Duration = Duration::from_secs(15);
/// A repository manager may fetch the whole file before it responds.
const IDLE_LIMIT: Duration = Duration::from_secs(60);
const ATTEMPT_LIMIT: Duration = Duration::from_secs(30 * 60);
const REDIRECTS_MAX: u32 = 10;

enum DownloadError {
    Transient(String),
    Permanent(String),
    NotFound,
}

/// Leaves the verified download in `file`.
pub(crate) fn fetch(source: &Source, file: &mut File, bytes_max: u64) -> Result<(), String> {
    if fetch_if_present(&agent(source), source, file, bytes_max)? {
        return Ok(());
    }
    Err(format!("cannot download {}: the server responded with 404 Not Found; correct url", source.shown))
}

/// As [`fetch`], but returns whether the server has the file.
pub(crate) fn fetch_if_present(
    agent: &Agent,
    source: &Source,
    file: &mut File,
    bytes_max: u64,
) -> Result<bool, String> {
    let mut backoffs = BACKOFFS.into_iter();
    let digests = loop {
        match (attempt(agent, source, file, bytes_max), backoffs.next()) {
            (Ok(digests), _) => break digests,
            (Err(DownloadError::NotFound), _) => return Ok(false),
            (Err(DownloadError::Transient(_)), Some(backoff)) => std::thread::sleep(backoff),
            (Err(DownloadError::Transient(reason) | DownloadError::Permanent(reason)), _) => {
                return Err(format!("cannot download {}: {reason}", source.shown));
            }
        }
    };

    for (checksum, digest) in source.checksums.iter().zip(digests) {
        let actual = hex(digest.finish().as_ref());
        let field = checksum.field;
        if actual != checksum.expected {
            return Err(format!(
                "wrong checksum: the {field} of {} is {actual}, not {}; {}",
                source.shown, checksum.expected, checksum.remedy
            ));
        }
    }
    Ok(true)
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) fn agent(source: &Source) -> Agent {
    // The checksum vouches for the content, so `SSL_CERT_FILE` adds to the public CAs instead of replacing them.
    let system = rustls_native_certs::load_native_certs().certs;
    let roots = system.iter().chain(webpki_root_certs::TLS_SERVER_ROOT_CERTS);
    let roots: Vec<_> = roots.map(|root| Certificate::from_der(root).to_owned()).collect();
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::new_with_certs(&roots))
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    let is_set = |name: &str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    Agent::config_builder()
        .tls_config(tls.build())
        .proxy(Proxy::try_from_env().filter(|_| wants_proxy(&source.uri, is_set)))
        .user_agent(concat!("ottla/", env!("CARGO_PKG_VERSION")))
        .http_status_as_error(false)
        .max_redirects(REDIRECTS_MAX)
        .redirect_auth_headers(RedirectAuthHeaders::SameHost)
        .timeout_connect(Some(CONNECT_LIMIT))
        .timeout_per_read(Some(IDLE_LIMIT))
        .timeout_global(Some(ATTEMPT_LIMIT))
        .build()
        .new_agent()
}

/// The library alone would send `http:` URLs to `HTTPS_PROXY`, and the reverse.
pub(crate) fn wants_proxy(uri: &Uri, is_set: impl Fn(&str) -> bool) -> bool {
    let variables = ["all", uri.scheme_str().unwrap_or_default()].map(|scheme| format!("{scheme}_proxy"));
    !matches!(uri.host(), Some("localhost" | "127.0.0.1" | "[::1]"))
        && variables.iter().any(|name| is_set(name) || is_set(&name.to_uppercase()))
}

fn attempt(
    agent: &Agent,
    source: &Source,
    file: &mut File,
    bytes_max: u64,
) -> Result<Vec<Context>, DownloadError> {
    let field = source.field;
    let unwritable = |error: io::Error| {
        DownloadError::Permanent(format!("cannot store it: {error}; free some disk space"))
    };
    let too_large = || {
        DownloadError::Permanent(format!(
            "it is larger than {} MiB; put the plugin into the workers' image",
            bytes_max >> 20
        ))
    };
    file.set_len(0).and_then(|()| file.rewind()).map_err(unwritable)?;

    let request = agent.get(&source.uri);
    let request =
        source.authorization.iter().fold(request, |request, value| request.header("authorization", value));
    let response = request.call().map_err(|error| explain(error, field))?;
    let status = |remedy: &str| format!("the server responded with {}; {remedy}", response.status());

    match response.status().as_u16() {
        200..300 => {}
        401 | 403 => {
            return Err(DownloadError::Permanent(status(&format!(
                "check {field} and the credentials in it"
            ))));
        }
        404 => return Err(DownloadError::NotFound),
        408 | 429 | 500.. => {
            return Err(DownloadError::Transient(status("check the server, or use a mirror")));
        }
        _ => return Err(DownloadError::Permanent(status(&format!("correct {field}")))),
    }

    if response.body().content_length().is_some_and(|length| length > bytes_max) {
        return Err(too_large());
    }

    let mut digests: Vec<_> =
        source.checksums.iter().map(|checksum| Context::new(checksum.algorithm)).collect();
    let mut body = response.into_body().into_reader();
    let mut buffer = vec![0; 64 << 10];
    let mut left = bytes_max;
    loop {
        let count = body.read(&mut buffer).map_err(|error| explain(error.into(), field))?;
        if count == 0 {
            return Ok(digests);
        }
        left = left.checked_sub(count as u64).ok_or_else(too_large)?;
        digests.iter_mut().for_each(|digest| digest.update(&buffer[..count]));
        file.write_all(&buffer[..count]).map_err(unwritable)?;
    }
}

fn explain(error: ureq::Error, field: &str) -> DownloadError {
    use ureq::Error::{
        ConnectProxyFailed, ConnectionFailed, HostNotFound, Io, Rustls, Timeout, TooManyRedirects,
    };

    let network = |cause: String| {
        DownloadError::Transient(format!(
            "{cause}; check {field}, and that the network or HTTPS_PROXY lets the worker reach it"
        ))
    };
    let tls = |cause: String| {
        DownloadError::Permanent(format!(
            "TLS failed: {cause}; check {field}, or name the server's CA in SSL_CERT_FILE"
        ))
    };

    match error {
        Io(_) | Rustls(_) if error.to_string().contains("CaUsedAsEndEntity") => DownloadError::Permanent(
            "the server presents a CA's certificate as its own; give it one with basicConstraints=CA:FALSE"
                .to_owned(),
        ),
        Io(error) if error.get_ref().is_some_and(|inner| inner.is::<rustls::Error>()) => {
            tls(error.to_string())
        }
        Rustls(error) => tls(error.to_string()),
        Io(error) => network(error.to_string()),
        Timeout(_) | HostNotFound | ConnectionFailed | ConnectProxyFailed(_) => network(error.to_string()),
        TooManyRedirects => DownloadError::Permanent(format!(
            "it redirects more than {REDIRECTS_MAX} times; use the final URL"
        )),
        // The other errors can quote a URL with its query.
        _ => DownloadError::Transient(format!(
            "the response or its redirect is not valid HTTP; check the scheme and port in {field}"
        )),
    }
}
