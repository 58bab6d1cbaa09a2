//! From a request to its handler: the guards, the session, and the headers of every response.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Method, Request};
use process::http::Response;
use serde_json::json;

use crate::call::{Call, parse_body, reply};
use crate::cookies::{Cookies, Kept};
use crate::error::{Kind, Result};
use crate::guard::{check_origin, header};
use crate::session::Session;
use crate::target::Target;
use crate::{Console, address_token, assets, pages, sign_ins};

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
    let query: BTreeMap<String, String> =
        form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes()).into_owned().collect();
    if let Some(token) = &console.token {
        token.check(query.get(address_token::PARAMETER).map(String::as_str))?;
    }

    if is_post && !header(headers, CONTENT_TYPE).is_some_and(|kind| kind.starts_with("application/json")) {
        return Err(Kind::Invalid.error("The body must have the Content-Type application/json."));
    }

    let cookies = Cookies { headers, has_tls: console.has_tls };
    let targets = console.targets().await?;
    if is_post && name == "sign-in-finish" {
        return sign_ins::finish(console, &targets, &cookies, &read(body, LOGIN_BYTES_MAX).await?).await;
    }
    if name == "clusters" {
        let unlisted = console.unlisted().await;
        let clusters: Vec<_> = targets.iter().map(|target| describe(console, target, &cookies)).collect();
        return Ok(reply(&json!({
            "version": env!("CARGO_PKG_VERSION"),
            "writes": console.allows_writes,
            "clusters": clusters,
            "unlistedNamespaces": unlisted,
        })));
    }

    let key = query.get("cluster").map_or("", String::as_str);
    let target = targets.iter().find(|target| target.key == key || key.is_empty() && targets.len() == 1);
    let target = target
        .ok_or_else(|| Kind::NotFound.error(format!("There is no cluster {key:?}. Choose another.")))?;

    match (is_post, name) {
        (true, "login") => {
            let form = parse_body(&read(body, LOGIN_BYTES_MAX).await?)?;
            let cookie = console.logins.log_in(target, form).await?;
            let mut response = reply(&json!({}));
            cookies.set(&mut response, &target.key, &cookie, Kept::UntilBrowserCloses);
            Ok(response)
        }
        (true, "sign-in-start") => sign_ins::start(console, target, &cookies).await,
        (true, "logout") => {
            console.logins.log_out(target, cookies.get(&target.key));
            let mut response = reply(&json!({}));
            cookies.remove(&mut response, &target.key);
            Ok(response)
        }
        _ => {
            let session = session(console, target, &cookies)?;
            session.require_valid_token()?;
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
fn describe(console: &Console, target: &Target, cookies: &Cookies<'_>) -> serde_json::Value {
    let session = console.logins.find(target, cookies.get(&target.key));
    let user = session.as_ref().and_then(|session| session.user.clone());

    let mut described = json!({"key": target.key, "methods": target.methods(), "user": user});
    if let Some(session) = &session {
        described["groups"] = json!(*session.groups.lock());
        described["signedIn"] = json!(session.signed_in().is_some());
    }
    if let Some(refusal) = &target.sign_in_refusal {
        described["signInRefusal"] = json!(refusal);
    }
    if target.is_only_observed() {
        described["readOnly"] = json!(true);
    }
    described
}

fn session(console: &Console, target: &Target, cookies: &Cookies<'_>) -> Result<Arc<Session>> {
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
            (console.logins.find(target, cookies.get(&target.key)))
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
