//! Why a request failed. The page chooses how to show it by its kind.

use admin::unread::Unread;
use client::{ClientError, RetryClass};
use hyper::StatusCode;
use model::ErrorCode;
use serde::Serialize;

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Clone, Debug, Serialize)]
pub struct Error {
    pub kind: Kind,
    /// What failed, on what, and what to do.
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Kind {
    Invalid,
    /// There is no session, or the cluster refused the credentials.
    Login,
    /// The user lacks a right.
    Denied,
    /// The console refuses it, whoever asks.
    Refused,
    NotFound,
    /// The object is owned by a resource, or has changed.
    Conflict,
    TooLarge,
    Busy,
    /// The brokers, the schema registry or Kubernetes did not respond.
    Unavailable,
}

impl Kind {
    pub fn error(self, message: impl Into<String>) -> Error {
        Error { kind: self, message: message.into() }
    }

    pub fn status(self) -> StatusCode {
        match self {
            Kind::Invalid => StatusCode::BAD_REQUEST,
            Kind::Login => StatusCode::UNAUTHORIZED,
            Kind::Denied | Kind::Refused => StatusCode::FORBIDDEN,
            Kind::NotFound => StatusCode::NOT_FOUND,
            Kind::Conflict => StatusCode::CONFLICT,
            Kind::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Kind::Busy => StatusCode::TOO_MANY_REQUESTS,
            Kind::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
}

/// The error for a user who lacks `right`, such as `Read on topic orders`.
pub fn denied(right: &str) -> Error {
    Kind::Denied.error(format!(
        "This needs {right}. Ask an administrator to add that ACL to your user, or log in as another user."
    ))
}

/// Converts the error of a call that needs `right`.
pub fn needing(right: impl AsRef<str>) -> impl Fn(ClientError) -> Error {
    move |error| match Error::from(error) {
        error if error.kind == Kind::Denied => denied(right.as_ref()),
        error => error,
    }
}

/// The result of an admin call about one resource.
pub fn only<K, V>(
    outcomes: Vec<(K, std::result::Result<V, ClientError>)>,
) -> std::result::Result<V, ClientError> {
    let missing = || ClientError::NotAvailable("the broker's response is empty".to_owned());
    outcomes.into_iter().next().ok_or_else(missing)?.1
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        use ErrorCode as Code;
        let kind = match (error.code(), &error) {
            (
                Some(
                    Code::TopicAuthorizationFailed
                    | Code::GroupAuthorizationFailed
                    | Code::ClusterAuthorizationFailed,
                ),
                _,
            ) => Kind::Denied,
            (Some(Code::UnknownTopicOrPartition | Code::GroupIdNotFound), _) => Kind::NotFound,
            (Some(Code::TopicAlreadyExists), _) => Kind::Conflict,
            (_, ClientError::Broker(_) | ClientError::Invalid(_))
                if error.retry_class() == RetryClass::Never =>
            {
                Kind::Invalid
            }
            _ => Kind::Unavailable,
        };
        kind.error(error.to_string())
    }
}

impl Error {
    /// The error for `subject`, such as `The connectors of cdc`, which could not be read.
    pub fn from_unread(subject: &str, cause: &Unread) -> Self {
        let kind = match cause {
            Unread::Denied(_) => Kind::Denied,
            Unread::Unsupported(_) => Kind::Invalid,
            Unread::Failed(_) => Kind::Unavailable,
        };
        kind.error(format!("{subject} cannot be read: {cause}."))
    }
}

impl From<&Error> for Unread {
    fn from(error: &Error) -> Self {
        let message = error.message.trim_end_matches('.').to_owned();
        if error.kind == Kind::Denied { Self::Denied(message) } else { Self::Failed(message) }
    }
}

impl From<registry_client::Error> for Error {
    fn from(error: registry_client::Error) -> Self {
        let kind = match &error {
            registry_client::Error::Refused { status: 401, .. } => {
                return Kind::Denied.error(
                    "The schema registry does not accept your login. Log in again, or as a user with a password.",
                );
            }
            registry_client::Error::Refused { status: 403, .. } => Kind::Denied,
            registry_client::Error::Refused { status: 404, .. } => Kind::NotFound,
            registry_client::Error::Refused { status: 400..500, .. }
            | registry_client::Error::Unusable(_) => Kind::Invalid,
            _ => Kind::Unavailable,
        };
        kind.error(error.to_string())
    }
}
