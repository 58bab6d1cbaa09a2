//! From a request to its handler: the guards, the session, and the headers of every response.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, COOKIE, HOST, HeaderMap, HeaderValue, ORIGIN, SET_COOKIE};
use hyper::{Method, Request};
use process::http::Response;
use serde_json::json;

use crate::call::{Call, parse_body, reply};
use crate::error::{Kind, Result};
use crate::guard::{check_origin, header};
use crate::logins::fingerprint;
use crate::session::Session;
use crate::target::Target;
use crate::{Console, assets, pages};

const HEADERS: [(&str, &str); 6] = [
    (
        "content-security-policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; \
         form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
    ),
    ("x-content-type-options", "nosniff"),
    ("x-frame-options", "DENY"),
    ("referrer-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
    ("cache-control", "no-store"),
];
const BODY_BYTES_MAX: usize = 16 << 20;
const LOGIN_BYTES_MAX: usize = 128 << 10;
/// How long a request may take, with its body.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(60);

pub async fn respond(console: Arc<Console>, request: Request<Incoming>) -> Response {
    let is_api = request.uri().path().starts_with("/api/");
    let result =
        tokio::time::timeout(REQUEST_TIME_MAX, route(&console, request)).await.unwrap_or_else(|_| {
            Err(Kind::Unavailable
                .error(format!("The request did not finish within {REQUEST_TIME_MAX:?}. Try again.")))
        });

    let mut response = result.unwrap_or_else(|error| {
        if is_api {
            let mut response = reply(&error);
            *response.status_mut() = error.kind.status();
            response
        } else {
            process::http::text(error.kind.status(), error.message)
        }
    });

    let headers = response.headers_mut();
    headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static("text/plain; charset=utf-8"));
    for (name, value) in HEADERS {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

async fn route(console: &Console, request: Request<Incoming>) -> Result<Response> {
    let (head, body) = request.into_parts();
    let path = head.uri.path();
    let headers = &head.headers;
    let is_post = head.method == Method::POST;
    console.hosts.check(headers)?;
    if !(is_post || head.method == Method::GET || head.method == Method::HEAD) {
        return Err(Kind::Invalid.error("The console takes only GET and POST."));
    }
    let Some(name) = path.strip_prefix("/api/") else {
        let page = if path == "/healthz" { Some(process::http::probe(None)) } else { assets::get(path) };
        return page.ok_or_else(|| Kind::NotFound.error("There is no such page. The console is at /."));
    };

    check_origin(headers)?;
    if is_post && !header(headers, CONTENT_TYPE).is_some_and(|kind| kind.starts_with("application/json")) {
        return Err(Kind::Invalid.error("The body must have the Content-Type application/json."));
    }

    let targets = console.targets().await?;
    if name == "clusters" {
        let unlisted = console.unlisted().await;
        let clusters: Vec<_> = targets.iter().map(|target| describe(console, target, headers)).collect();
        return Ok(reply(&json!({
            "version": env!("CARGO_PKG_VERSION"),
            "writes": console.allows_writes,
            "clusters": clusters,
            "unlistedNamespaces": unlisted,
        })));
    }

    let query: BTreeMap<String, String> =
        form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes()).into_owned().collect();
    let key = query.get("cluster").map_or("", String::as_str);
    let target = targets.iter().find(|target| target.key == key || key.is_empty() && targets.len() == 1);
    let target = target
        .ok_or_else(|| Kind::NotFound.error(format!("There is no cluster {key:?}. Choose another.")))?;

    match (is_post, name) {
        (true, "login") => {
            let form = parse_body(&read(body, LOGIN_BYTES_MAX).await?)?;
            Ok(with_cookie(console, target, headers, &console.logins.log_in(target, form).await?))
        }
        (true, "logout") => {
            console.logins.log_out(target, cookie(target, headers));
            Ok(with_cookie(console, target, headers, ""))
        }
        _ => {
            let session = session(console, target, headers)?;
            session.touch(target);
            let body = read(body, BODY_BYTES_MAX).await?;
            let client =
                if name.starts_with("record") { session.reading_client()? } else { session.client() };
            pages::route(is_post, name, &Call { console, target, session, client, query, body }).await
        }
    }
}

async fn read(body: Incoming, bytes_max: usize) -> Result<Bytes> {
    let collected = Limited::new(body, bytes_max).collect().await.map_err(|error| {
        Kind::TooLarge
            .error(format!("Cannot read the request, which may have {} KiB: {error}", bytes_max >> 10))
    });
    Ok(collected?.to_bytes())
}

/// What anyone may know of a cluster.
fn describe(console: &Console, target: &Target, headers: &HeaderMap) -> serde_json::Value {
    let session = console.logins.find(target, cookie(target, headers));
    let user = session.and_then(|session| session.user.clone());

    let mut described = json!({"key": target.key, "methods": target.methods(), "user": user});
    if target.is_only_observed() {
        described["readOnly"] = json!(true);
    }
    described
}

fn session(console: &Console, target: &Target, headers: &HeaderMap) -> Result<Arc<Session>> {
    match target.listeners.first() {
        None if target.is_external() => Err(Kind::Unavailable.error(format!(
            "KafkaExternalCluster {} is not connected, or uses Kerberos. See `ottla status`, or start the console with \
             --command-config.",
            target.key
        ))),
        None => Err(Kind::Unavailable.error(format!(
            "KafkaCluster {} has no listener with an address yet. `ottla status` says what it waits for.",
            target.key
        ))),
        Some(listener) if listener.authentication.is_some() => {
            (console.logins.find(target, cookie(target, headers)))
                .ok_or_else(|| Kind::Login.error("Log in as a Kafka user."))
        }
        Some(listener) if console.allows_anonymous => console.logins.shared(target, listener),
        Some(_) => Err(Kind::Refused.error(format!(
            "This console requires a login, but no listener of {} authenticates users. Add a listener with \
             authentication, or set the chart's console.allowAnonymous (--allow-anonymous).",
            target.key
        ))),
    }
}

/// Browsers share cookies between ports, so the name has the port as well as the cluster.
fn cookie_name(target: &Target, headers: &HeaderMap) -> String {
    format!("ottla-{}", fingerprint(&format!("{} {}", header(headers, HOST).unwrap_or_default(), target.key)))
}

fn cookie<'a>(target: &Target, headers: &'a HeaderMap) -> &'a str {
    let name = format!("{}=", cookie_name(target, headers));
    // Other programs on this host may have set cookies that are not ASCII.
    let pairs =
        headers.get_all(COOKIE).into_iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b';'));
    let mut pairs = pairs.filter_map(|pair| std::str::from_utf8(pair).ok());
    pairs.find_map(|pair| pair.trim().strip_prefix(&name)).unwrap_or_default()
}

/// An empty `value` removes the cookie.
fn with_cookie(console: &Console, target: &Target, headers: &HeaderMap, value: &str) -> Response {
    let is_https =
        console.has_tls || header(headers, ORIGIN).is_some_and(|origin| origin.starts_with("https:"));
    let cookie = format!(
        "{}={value}; Path=/; HttpOnly; SameSite=Strict{}{}",
        cookie_name(target, headers),
        if is_https { "; Secure" } else { "" },
        if value.is_empty() { "; Max-Age=0" } else { "" },
    );
    let mut response = reply(&json!({}));
    response.headers_mut().extend(HeaderValue::try_from(cookie).map(|cookie| (SET_COOKIE, cookie)));
    response
}
