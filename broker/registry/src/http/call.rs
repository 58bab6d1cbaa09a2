//! A request with its caller, parameters and body, and the encoding of responses.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{FromRequest, FromRequestParts, Query, RawPathParams, Request};
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderValue, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use hyper::body::Body as _;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::sync::OwnedSemaphorePermit;

use super::App;
use super::access::{Caller, Permission};
use super::audit::RequestAudit;
use crate::error::{ApiError, Result, code};
use crate::log::View;
use crate::rules::VersionId;
use crate::rules::settings::resolve_alias;
use crate::subject::{self, DEFAULT_CONTEXT};

/// The types of bodies. The last is accepted only in requests.
pub const CONTENT_TYPES: [&str; 4] = [
    "application/vnd.schemaregistry.v1+json",
    "application/vnd.schemaregistry+json",
    "application/json",
    "application/octet-stream",
];
/// The largest body, and all of them together.
const BODY_BYTES_MAX: usize = 4 << 20;
pub const BODIES_BYTES_MAX: usize = 8 * BODY_BYTES_MAX;
const BODY_LIMIT: Duration = Duration::from_secs(10);
/// With this header a client says that it does not fail on fields that it does not know.
const ACCEPTS_UNKNOWN: &str = "confluent-accept-unknown-properties";

/// The context in the prefix of a path.
#[derive(Clone)]
pub struct Context(pub String);

/// A handler's response.
pub type Reply = Result<Response>;

/// A JSON response.
pub fn reply(body: &impl Serialize) -> Reply {
    Ok(serde_json::to_vec(body).expect("responses have only strings as keys").into_response())
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        if status.is_server_error() {
            tracing::warn!(error = self.message, "failed a request");
        }

        let mut response =
            (status, json!({"error_code": self.code, "message": self.message}).to_string()).into_response();
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(CONTENT_TYPES[0]));

        if status == StatusCode::UNAUTHORIZED {
            response.headers_mut().insert(
                WWW_AUTHENTICATE,
                HeaderValue::from_static(r#"Basic realm="schema registry", charset="UTF-8""#),
            );
        }
        response
    }
}

/// An authenticated request.
pub struct Call {
    pub app: Arc<App>,
    pub caller: Caller,
    pub(super) audit: RequestAudit,
    /// Whether responses may have the fields of newer registries.
    pub accepts_unknown: bool,
    /// The context in the path's prefix.
    pub context: Option<String>,
    path: Vec<(String, String)>,
    query: Vec<(String, String)>,
    body: Bytes,
    _body_bytes: Option<OwnedSemaphorePermit>,
}

impl FromRequest<Arc<App>> for Call {
    type Rejection = ApiError;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self> {
        let (mut parts, body) = request.into_parts();
        let caller = Caller::from_request(app, &parts).await?;
        let malformed =
            |part: &str| ApiError::new(code::BAD_REQUEST, format!("The {part} is not percent-encoded UTF-8"));
        let path = RawPathParams::from_request_parts(&mut parts, app).await.map_err(|_| malformed("path"))?;
        let Query(query) = Query::try_from_uri(&parts.uri).map_err(|_| malformed("query"))?;
        let (body, permit) = if body.is_end_stream() {
            (Bytes::new(), None)
        } else {
            read_body(app, &parts.headers, body).await?
        };

        Ok(Call {
            app: Arc::clone(app),
            audit: RequestAudit::new(&app.audit, &caller, &parts),
            caller,
            accepts_unknown: parts.headers.get(ACCEPTS_UNKNOWN).is_some_and(|value| value == "true"),
            context: parts.extensions.remove().map(|Context(name)| name),
            path: path.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            query,
            body,
            _body_bytes: permit,
        })
    }
}

async fn read_body(
    app: &App,
    headers: &HeaderMap,
    body: axum::body::Body,
) -> Result<(Bytes, Option<OwnedSemaphorePermit>)> {
    let header = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
    // A web page can send the other types to any address without the user's consent.
    let kind = header(CONTENT_TYPE)
        .map(|text| text.split(';').next().unwrap_or_default().trim().to_ascii_lowercase());
    if kind.is_some_and(|kind| !CONTENT_TYPES.contains(&kind.as_str())) {
        return Err(ApiError::new(415, "HTTP 415 Unsupported Media Type"));
    }

    let too_large = || {
        ApiError::new(
            code::TOO_LARGE,
            format!("The request exceeds the limit of {} MiB, or was cut short", BODY_BYTES_MAX >> 20),
        )
    };

    let size = header(CONTENT_LENGTH).and_then(|text| text.parse().ok()).unwrap_or(BODY_BYTES_MAX);
    if size > BODY_BYTES_MAX {
        return Err(too_large());
    }

    let permit = Arc::clone(&app.body_bytes).acquire_many_owned(size as u32).await.ok();
    let read = tokio::time::timeout(BODY_LIMIT, axum::body::to_bytes(body, size)).await;
    let read = read.map_err(|_| {
        ApiError::new(408, format!("The request's body did not arrive within {BODY_LIMIT:?}"))
    })?;
    Ok((read.map_err(|_| too_large())?, permit))
}

impl Call {
    /// A parameter of the path.
    pub fn path(&self, name: &str) -> Option<&str> {
        self.path.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// The values of a query parameter.
    pub fn queries<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.query.iter().filter(move |(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    pub fn query<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.queries(name).next()
    }

    pub fn flag(&self, name: &str) -> bool {
        self.query(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// The part of a list that `offset` and `limit` select.
    pub fn page<T>(&self, items: impl IntoIterator<Item = T>) -> Vec<T> {
        let number = |name| self.query(name).and_then(|text| text.parse::<usize>().ok());
        items
            .into_iter()
            .skip(number("offset").unwrap_or(0))
            .take(number("limit").filter(|limit| *limit > 0).unwrap_or(usize::MAX))
            .collect()
    }

    /// A subject as it is stored.
    pub fn qualified(&self, subject: &str) -> String {
        subject::qualify(self.context.as_deref().unwrap_or(DEFAULT_CONTEXT), subject)
    }

    /// The latest state, and the path's subject or what it is an alias of, if the caller has `permission` on that.
    pub async fn subject(&self, permission: Permission) -> Result<(Arc<View>, String)> {
        let view = self.app.log.read().await?;
        let subject = resolve_alias(&view.state, self.qualified(self.path("subject").unwrap_or_default()));
        self.require(permission, Some(&subject)).await?;
        Ok((view, subject))
    }

    /// Fails unless the caller has `permission` on a subject, or with `None` on the registry.
    pub async fn require(&self, permission: Permission, subject: Option<&str>) -> Result<()> {
        let verdict = self.caller.require(self.app.log.topic(), permission, subject).await;
        if verdict.as_ref().is_err_and(|error| error.code == code::FORBIDDEN) {
            self.audit.record_denial(permission, subject);
        }
        verdict
    }

    /// Those of `items` whose subjects the caller may read.
    pub async fn readable<T>(&self, items: Vec<T>, subject: impl Fn(&T) -> &str) -> Result<Vec<T>> {
        self.caller.readable(self.app.log.topic(), items, subject).await
    }

    pub fn version(&self) -> Result<VersionId> {
        VersionId::parse(self.path("version").unwrap_or_default())
    }

    pub fn body<T: DeserializeOwned>(&self) -> Result<T> {
        // JSON in UTF-8 has no zero byte. Windows PowerShell saves files as UTF-16.
        let converted = self.body.contains(&0).then(|| credentials::text::decode(&self.body).ok()).flatten();
        let body = converted.as_ref().map_or(&self.body[..], String::as_bytes);
        let body = body.strip_prefix(credentials::text::UTF8_BOM).unwrap_or(body);
        match body.trim_ascii_start().first() {
            None => Err(ApiError::new(422, "The request needs a JSON object as its body")),
            Some(b'{') => serde_json::from_slice(body).map_err(|error| {
                ApiError::new(code::BAD_REQUEST, format!("The request's body is not valid: {error}"))
            }),
            Some(_) => Err(ApiError::new(422, "The request's body is not a JSON object")),
        }
    }
}
