//! Why a part of a cluster's state is unknown.

use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use model::ErrorCode;

/// Why something could not be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unread {
    /// The user lacks a permission.
    #[error("{0}")]
    Denied(String),
    /// The cluster does not offer it, or it exceeds a limit. Neither is a fault of the cluster.
    #[error("{0}")]
    Unsupported(String),
    /// The request failed or timed out.
    #[error("{0}")]
    Failed(String),
}

impl Unread {
    /// Names the permission, such as `Read on topic orders`, if its lack is the cause.
    pub fn needing(self, permission: &str) -> Self {
        match self {
            Self::Denied(_) => Self::Denied(format!("this needs {permission}")),
            other => other,
        }
    }
}

impl From<ClientError> for Unread {
    fn from(error: ClientError) -> Self {
        let denials = [
            ErrorCode::TopicAuthorizationFailed,
            ErrorCode::GroupAuthorizationFailed,
            ErrorCode::ClusterAuthorizationFailed,
        ];
        if error.code().is_some_and(|code| denials.contains(&code)) {
            Self::Denied(error.to_string())
        } else if matches!(error, ClientError::Unsupported { .. }) {
            Self::Unsupported(error.to_string())
        } else {
            Self::Failed(error.to_string())
        }
    }
}

/// The result of a request, unless it takes longer than `limit`.
pub async fn within<E: Env, T, Error: Into<Unread>>(
    client: &Client<E>,
    limit: Duration,
    request: impl Future<Output = Result<T, Error>>,
) -> Result<T, Unread> {
    match env::timeout(client.env(), limit, Box::pin(request)).await {
        Some(result) => result.map_err(Into::into),
        None => Err(Unread::Failed(format!("no complete response within {limit:?}"))),
    }
}
