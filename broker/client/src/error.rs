//! Client errors and their retry classes. Errors can be cloned, because one closed connection fails many requests.

use std::time::Duration;

use model::{ErrorCode, TopicPartition};

/// What a broker's error is about. It displays as in `topic orders` or `partition orders-3`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// A topic, by its name, or by its id if the request had only that.
    Topic(String),
    /// One partition of a topic.
    Partition(TopicPartition),
    /// A group, by its id.
    Group(String),
    /// The committed offsets of the group with this id.
    GroupOffsets(String),
    /// Anything else. The text is only for the message, and no caller may parse it.
    Other(String),
}

impl Subject {
    /// The topic with this name or id.
    pub fn topic(name: impl std::fmt::Display) -> Self {
        Self::Topic(name.to_string())
    }

    /// This partition.
    pub fn partition(partition: &TopicPartition) -> Self {
        Self::Partition(partition.clone())
    }

    /// The group with this id.
    pub fn group(id: impl std::fmt::Display) -> Self {
        Self::Group(id.to_string())
    }

    /// The topic that the error is about, also if it names only one partition.
    pub fn topic_name(&self) -> Option<&str> {
        match self {
            Self::Topic(name) => Some(name),
            Self::Partition(partition) => Some(&partition.topic),
            Self::Group(_) | Self::GroupOffsets(_) | Self::Other(_) => None,
        }
    }

    /// The group that the error is about, also if it names only its offsets.
    pub fn group_id(&self) -> Option<&str> {
        match self {
            Self::Group(id) | Self::GroupOffsets(id) => Some(id),
            Self::Topic(_) | Self::Partition(_) | Self::Other(_) => None,
        }
    }
}

impl From<String> for Subject {
    fn from(text: String) -> Self {
        Self::Other(text)
    }
}

impl std::fmt::Display for Subject {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Topic(name) => write!(f, "topic {name}"),
            Self::Partition(partition) => write!(f, "partition {partition}"),
            Self::Group(id) => write!(f, "group {id}"),
            Self::GroupOffsets(id) => write!(f, "offsets of group {id}"),
            Self::Other(text) => f.write_str(text),
        }
    }
}

/// An error code that a broker returned for one resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerError {
    /// The resource.
    pub subject: Subject,
    /// The code.
    pub code: ErrorCode,
    /// The broker's error message, if the API has a field for it.
    pub message: Option<String>,
}

impl std::fmt::Display for BrokerError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.subject, self.code)?;
        match &self.message {
            Some(message) if !message.is_empty() => write!(f, ": {message}"),
            _ => Ok(()),
        }
    }
}

/// Why a call failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// No connection could be made.
    #[error("cannot connect to {address}: {reason}")]
    Connect {
        /// Host and port.
        address: String,
        /// The network error.
        reason: String,
        /// Whether the connection was refused: the host is reachable, but no process listens on the port.
        is_refused: bool,
    },
    /// The connection closed before the response arrived. The request may or may not have been applied.
    #[error("connection to {address} closed: {reason}")]
    Closed {
        /// Host and port.
        address: String,
        /// Who closed it and why.
        reason: String,
    },
    /// The response did not arrive in time. The request may or may not have been applied.
    #[error("{address} did not respond to {api} within {limit:.1?}")]
    RequestTimeout {
        /// Host and port.
        address: String,
        /// The request's name.
        api: &'static str,
        /// The timeout.
        limit: Duration,
    },
    /// The response violates the protocol.
    #[error("{address} sent a response to {api} that is not valid in the Kafka protocol: {reason}")]
    Malformed {
        /// Host and port.
        address: String,
        /// The request's name.
        api: &'static str,
        /// What is wrong with it.
        reason: String,
    },
    /// The TLS handshake or the SASL login failed, or the listener needs another security protocol.
    #[error("cannot authenticate to {address}: {reason}")]
    Authentication {
        /// Host and port.
        address: String,
        /// The cause, and what to check.
        reason: String,
    },
    /// The node supports no version of this API that can express the request.
    #[error("{address} does not support {api} in a version that this client needs ({reason})")]
    Unsupported {
        /// Host and port.
        address: String,
        /// The request's name.
        api: &'static str,
        /// The version ranges of both sides, or the field that the version lacks.
        reason: String,
    },
    /// The broker returned an error code.
    #[error("{0}")]
    Broker(BrokerError),
    /// The call was retried until its deadline.
    #[error("{what} did not succeed within {limit:?}; last error: {last}")]
    Deadline {
        /// The call.
        what: String,
        /// The overall limit.
        limit: Duration,
        /// The last attempt's error.
        last: Box<ClientError>,
    },
    /// The cluster's metadata lacks what is needed: a leader, a node, a partition.
    #[error("{0}")]
    NotAvailable(String),
    /// A client-side limit was reached, such as the number of in-flight requests.
    #[error("{0}")]
    LimitReached(String),
    /// The caller's arguments are invalid.
    #[error("{0}")]
    Invalid(String),
    /// Fetched records are corrupt.
    #[error("corrupt records in {partition}: {reason}")]
    Corrupt {
        /// The topic and partition.
        partition: String,
        /// The decoder's error.
        reason: String,
    },
    /// A record was not acknowledged within the delivery timeout. It may have been written.
    #[error(
        "partition {partition} did not acknowledge within {limit:?} ({reason}); the record may have been written"
    )]
    DeliveryTimeout {
        /// The topic and partition.
        partition: String,
        /// The delivery timeout.
        limit: Duration,
        /// What the producer was waiting for.
        reason: String,
    },
    /// The producer, consumer or client was closed.
    #[error("closed by this client")]
    ShutDown,
}

/// What a caller should do about an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RetryClass {
    /// The same request will fail again.
    Never,
    /// The same request may succeed later.
    Later,
    /// It may succeed later, after the metadata or the coordinator is looked up again.
    AfterRefresh,
}

impl ClientError {
    /// An error code about `subject`; `Ok` for `NONE`.
    pub fn check<S: Into<Subject>>(
        subject: impl FnOnce() -> S,
        code: i16,
        message: Option<&str>,
    ) -> Result<(), ClientError> {
        match ErrorCode::from_code(code) {
            ErrorCode::None => Ok(()),
            code => Err(ClientError::Broker(BrokerError {
                subject: subject().into(),
                code,
                message: message.map(str::to_owned),
            })),
        }
    }

    /// An error code about `subject`.
    pub(crate) fn broker(subject: Subject, code: i16) -> ClientError {
        ClientError::Broker(BrokerError { subject, code: ErrorCode::from_code(code), message: None })
    }

    /// The error code that a broker returned, including as the last error before a deadline.
    pub fn code(&self) -> Option<ErrorCode> {
        match self {
            ClientError::Broker(error) => Some(error.code),
            ClientError::Deadline { last, .. } => last.code(),
            _ => None,
        }
    }

    /// Whether the client lacks a permission.
    pub fn is_denied(&self) -> bool {
        matches!(
            self.code(),
            Some(
                ErrorCode::TopicAuthorizationFailed
                    | ErrorCode::GroupAuthorizationFailed
                    | ErrorCode::ClusterAuthorizationFailed
                    | ErrorCode::TransactionalIdAuthorizationFailed
                    | ErrorCode::DelegationTokenAuthorizationFailed
            )
        )
    }

    /// Whether the cluster does not offer the request, or has rejected it with an error that a retry does not change.
    pub fn is_refusal(&self) -> bool {
        matches!(self, ClientError::Unsupported { .. } | ClientError::Broker(_))
            && self.retry_class() == RetryClass::Never
    }

    /// Whether and how the call can be retried.
    pub fn retry_class(&self) -> RetryClass {
        match self {
            ClientError::Broker(error) if error.code == ErrorCode::NotController => RetryClass::AfterRefresh,
            ClientError::Broker(error) if error.code.wants_metadata_refresh() => RetryClass::AfterRefresh,
            ClientError::Broker(error) if error.code.is_retriable() => RetryClass::Later,
            ClientError::Connect { .. }
            | ClientError::Closed { .. }
            | ClientError::RequestTimeout { .. }
            | ClientError::NotAvailable(_) => RetryClass::AfterRefresh,
            ClientError::LimitReached(_) => RetryClass::Later,
            _ => RetryClass::Never,
        }
    }

    /// Whether this is a timeout.
    pub fn is_timeout(&self) -> bool {
        matches!(
            self,
            ClientError::Deadline { .. }
                | ClientError::RequestTimeout { .. }
                | ClientError::DeliveryTimeout { .. }
        )
    }
}
