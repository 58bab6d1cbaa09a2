//! Turns failures into the problems of a report.

use api::mirror_worker::{Problem, Reason};
use client::{ClientError, RetryClass};
use model::{ErrorCode, TopicPartition};

/// One of a link's two clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Source,
    Target,
}

pub(crate) fn for_link(reason: Reason, message: String) -> Problem {
    Problem { reason, topic: None, partition: None, message }
}

pub(crate) fn for_topic(reason: Reason, topic: &str, message: String) -> Problem {
    Problem { topic: Some(topic.to_owned()), ..for_link(reason, message) }
}

pub(crate) fn for_partition(partition: &TopicPartition, problem: Problem) -> Problem {
    Problem { topic: Some(partition.topic.clone()), partition: Some(partition.partition.0), ..problem }
}

/// The error of a call's last attempt.
pub(crate) fn cause(error: &ClientError) -> &ClientError {
    match error {
        ClientError::Deadline { last, .. } => cause(last),
        other => other,
    }
}

pub(crate) fn is_unsupported(error: &ClientError) -> bool {
    matches!(cause(error), ClientError::Unsupported { .. })
        || error.code() == Some(ErrorCode::UnsupportedVersion)
}

/// The first few of many names.
pub(crate) fn some_of<T: std::fmt::Display>(names: impl IntoIterator<Item = T>) -> String {
    const SHOWN: usize = 5;
    let mut names = names.into_iter();
    let shown: Vec<String> = names.by_ref().take(SHOWN).map(|name| name.to_string()).collect();
    match names.count() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

impl Side {
    /// The problem of a failed call; `action` is what was tried, as in "list the topics".
    pub(crate) fn failed(self, action: &str, error: &ClientError) -> Problem {
        let pick = |source, target| if self == Side::Source { source } else { target };
        let error = cause(error);
        let (reason, advice) = match error {
            ClientError::Authentication { .. } => (
                pick(Reason::SourceAuthenticationFailed, Reason::TargetAuthenticationFailed),
                "check the credentials and the TLS settings",
            ),
            _ if error.is_denied() => (
                pick(Reason::SourceAuthorizationFailed, Reason::TargetAuthorizationFailed),
                "give the link's user the missing right",
            ),
            _ if is_unsupported(error) => match self {
                Side::Source => (Reason::SourceUnsupported, "upgrade the source to Kafka 2.1 or later"),
                Side::Target => (
                    Reason::TargetUnsupported,
                    "mode OffsetPreserving needs an Ottla image with mirror links on every node, and mode \
                     MirrorMaker2 needs Kafka 2.1 or later; upgrade the target",
                ),
            },
            ClientError::Broker(_) if self == Side::Target && error.retry_class() == RetryClass::Never => {
                (Reason::TargetRefused, "correct the cause on the target or in the link; the worker retries")
            }
            ClientError::Broker(_) | ClientError::NotAvailable(_) => {
                (pick(Reason::SourceUnavailable, Reason::TargetUnavailable), "the worker retries")
            }
            _ => (
                pick(Reason::SourceUnavailable, Reason::TargetUnavailable),
                "check that the address is right and the cluster is up; the worker retries",
            ),
        };
        let side = if self == Side::Source { "source" } else { "target" };
        for_link(reason, format!("failed to {action} on the {side}: {error}; {advice}"))
    }
}
