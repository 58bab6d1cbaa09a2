//! What a store's refusal means. The status alone does not tell a missing bucket from a missing object, or wrong
//! credentials from a missing right.

use std::error::Error;
use std::fmt;

use env::{BucketError, BucketErrorKind};
use hyper::StatusCode;
use hyper::http::response::Parts;

const MESSAGE_CHARS_MAX: usize = 400;

const CREDENTIAL_CODES: [&str; 11] = [
    "AuthenticationFailed",
    "AuthenticationRequired",
    "AuthorizationHeaderMalformed",
    "ExpiredToken",
    "InvalidAccessKeyId",
    "InvalidAuthenticationInfo",
    "InvalidSecurity",
    "InvalidToken",
    "InvalidTokenId",
    "SignatureDoesNotMatch",
    "TokenRefreshRequired",
];

const CHECKSUM_CODES: [&str; 5] =
    ["BadDigest", "CrcMismatch", "InvalidDigest", "Md5Mismatch", "XAmzContentChecksumMismatch"];

const THROTTLING_CODES: [&str; 6] = [
    "KMS.ThrottlingException",
    "ServerBusy",
    "SlowDown",
    "SlowDownRead",
    "SlowDownWrite",
    "ThrottlingException",
];

/// Azure responds with 409 where the others respond with 403.
const OBJECT_STATE_CODES: [&str; 4] =
    ["BlobArchived", "BlobBeingRehydrated", "BlobImmutableDueToLegalHold", "BlobImmutableDueToPolicy"];

pub(super) type BoxError = Box<dyn Error + Send + Sync>;

/// A response without success.
#[derive(Debug)]
pub(super) struct ErrorResponse {
    status: StatusCode,
    error: BucketError,
}

impl fmt::Display for ErrorResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error.fmt(f)
    }
}

impl Error for ErrorResponse {}

fn between<'a>(text: &'a str, start: &str, end: &[char]) -> Option<&'a str> {
    text.split_once(start)?.1.split(end).next()
}

impl ErrorResponse {
    pub(super) fn from_store(response: &Parts, body: &str) -> Self {
        let header = |name| response.headers.get(name).and_then(|value| value.to_str().ok());
        let code = between(body, "<Code>", &['<']).or(header("x-ms-error-code")).unwrap_or_default();
        // Azure's further lines differ in each response.
        let text = between(body, "<Message>", &['<', '\n']).unwrap_or_default().trim().trim_end_matches('.');
        let status = response.status;
        let mut message = match code {
            "" => format!("the endpoint responded with {status}"),
            _ => {
                format!("{code} ({}): {}", status.as_u16(), text.replace("&#39;", "'").replace("&apos;", "'"))
            }
        };

        let kind = match (
            status.as_u16(),
            code,
            header("x-amz-bucket-region").or(between(body, "<Region>", &['<'])),
        ) {
            (301 | 307, _, Some(region)) | (_, "AuthorizationHeaderMalformed", Some(region)) => {
                message = format!("the bucket is in another region; set its region to {region}");
                BucketErrorKind::NoBucket
            }
            (404, "NoSuchKey" | "BlobNotFound", _) => BucketErrorKind::NotFound,
            (_, "NoSuchBucket" | "InvalidBucketName" | "PermanentRedirect" | "ContainerNotFound", _) => {
                BucketErrorKind::NoBucket
            }
            (304 | 412, ..)
            | (409, "ConditionalRequestConflict" | "OperationAborted" | "BlobAlreadyExists", _) => {
                BucketErrorKind::ConditionFailed
            }
            (_, "RequestTimeTooSkewed", _) => BucketErrorKind::Unavailable,
            (429, ..) => BucketErrorKind::Throttled,
            _ if THROTTLING_CODES.contains(&code) => BucketErrorKind::Throttled,
            _ if CHECKSUM_CODES.contains(&code) => BucketErrorKind::ChecksumMismatch,
            // Azurite has no code of its own for it.
            (400, "InvalidOperation", _) if text.contains("contentMD5") => BucketErrorKind::ChecksumMismatch,
            (401, ..) => BucketErrorKind::InvalidCredentials,
            _ if CREDENTIAL_CODES.contains(&code) || text.starts_with("Server failed to authenticate") => {
                BucketErrorKind::InvalidCredentials
            }
            (403, ..) => BucketErrorKind::Denied,
            (400, ..) if code.starts_with("KMS.") => BucketErrorKind::Denied,
            (409, ..) if OBJECT_STATE_CODES.contains(&code) => BucketErrorKind::Denied,
            // Also the 404 of a proxy, which says nothing about the object.
            _ => BucketErrorKind::Unavailable,
        };
        Self { status, error: BucketError::new(kind, message) }
    }

    /// Of a service that exchanges a workload identity. Only its code is shown, because its text may quote the token.
    pub(super) fn for_identity(origin: &str, status: StatusCode, body: &str) -> Self {
        let code = between(body, "<Code>", &['<'])
            .or(between(body, "\"error\":\"", &['"']))
            .map(|code| format!(", {code}"));
        let is_final = status.is_client_error() && status != StatusCode::TOO_MANY_REQUESTS;
        let kind = if is_final { BucketErrorKind::InvalidCredentials } else { BucketErrorKind::Unavailable };
        Self {
            status,
            error: BucketError::new(
                kind,
                format!(
                    "{origin} gave no credentials for the workload identity: {status}{}",
                    code.unwrap_or_default()
                ),
            ),
        }
    }
}

pub(super) fn unavailable(reason: impl fmt::Display) -> BucketError {
    BucketError::new(BucketErrorKind::Unavailable, reason.to_string())
}

/// The errors around it name the request's URL, which may hold a token.
fn root_cause<'a>(error: &'a (dyn Error + 'static)) -> &'a (dyn Error + 'static) {
    error.source().map_or(error, root_cause)
}

pub(super) fn classify(error: &(dyn Error + 'static)) -> BucketError {
    let cause = root_cause(error);
    if let Some(refusal) = cause.downcast_ref::<ErrorResponse>() {
        return refusal.error.clone();
    }
    cause.downcast_ref::<BucketError>().cloned().unwrap_or_else(|| unavailable(cause))
}

/// Whether the store refused the request as it would refuse a header that it does not support.
pub(super) fn may_be_unsupported(error: &(dyn Error + 'static)) -> bool {
    root_cause(error).downcast_ref::<ErrorResponse>().is_some_and(|refusal| {
        matches!(refusal.status, StatusCode::BAD_REQUEST | StatusCode::NOT_IMPLEMENTED)
            && refusal.error.kind == BucketErrorKind::Unavailable
    })
}

pub(super) fn is_past_the_end(error: &object_store::Error) -> bool {
    root_cause(error)
        .downcast_ref::<ErrorResponse>()
        .is_some_and(|it| it.status == StatusCode::RANGE_NOT_SATISFIABLE)
}

pub(super) fn one_line(message: &str) -> String {
    message.chars().take(MESSAGE_CHARS_MAX).map(|it| if it.is_control() { ' ' } else { it }).collect()
}
