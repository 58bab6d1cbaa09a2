//! Command results: an exit code, or a one-line error with a command to try next.

use std::io::Write;

use client::{BrokerError, ClientError};
use model::ErrorCode;

/// The command failed.
pub const ERROR: u8 = 1;
/// The command line is invalid.
pub const USAGE: u8 = 2;
/// The state differs from what was expected, or is unhealthy.
pub const DIFFERENT: u8 = 3;
/// The command timed out.
pub const TIMEOUT: u8 = 124;

/// The command to try after a failure to authenticate.
pub const WITH_PROPERTIES: &str = "ottla topics list --command-config FILE";

/// A command's exit code, or why it failed.
pub type Outcome = Result<u8, Failure>;

/// Why a command failed.
#[derive(Debug)]
pub struct Failure {
    /// The error message, on one line.
    pub message: String,
    /// A command to try.
    pub next: String,
    /// The exit code.
    pub exit: u8,
}

impl Failure {
    /// An error.
    pub fn new(message: impl Into<String>, next: impl Into<String>) -> Self {
        Self { message: message.into(), next: next.into(), exit: ERROR }
    }

    /// The reader of standard output closed the pipe. The command stops and exits 0.
    pub fn broken_pipe() -> Self {
        Self { exit: 0, ..Self::new("", "") }
    }

    /// A timeout.
    pub fn timeout(message: impl Into<String>, next: impl Into<String>) -> Self {
        Self { exit: TIMEOUT, ..Self::new(message, next) }
    }

    /// A usage error that is detected after argument parsing.
    pub fn usage(message: impl Into<String>, next: impl Into<String>) -> Self {
        Self { exit: USAGE, ..Self::new(message, next) }
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        let exit = if error.is_timeout() { TIMEOUT } else { ERROR };
        Self { message: error.to_string(), next: next_after(&error), exit }
    }
}

/// The most helpful command to try after a client error.
fn next_after(error: &ClientError) -> String {
    let next = match error {
        ClientError::Deadline { last, .. } => return next_after(last),
        ClientError::Broker(error) => return next_after_code(error),
        ClientError::Connect { .. } | ClientError::Closed { .. } | ClientError::Malformed { .. } => {
            "ottla topics list --bootstrap-server HOST:PORT"
        }
        ClientError::RequestTimeout { .. }
        | ClientError::NotAvailable(_)
        | ClientError::LimitReached(_)
        | ClientError::ShutDown => "ottla nodes list",
        ClientError::Authentication { .. } => WITH_PROPERTIES,
        ClientError::DeliveryTimeout { .. } => "ottla topics describe --unhealthy",
        ClientError::Unsupported { .. } => "ottla topics list --bootstrap-server BROKER:PORT",
        ClientError::Invalid(_) => "ottla topics describe",
        ClientError::Corrupt { partition, .. } => return format!("ottla dump-log LOG-DIR/{partition}"),
    };
    next.to_owned()
}

fn next_after_code(error: &BrokerError) -> String {
    let next = match error.code {
        ErrorCode::UnknownTopicOrPartition | ErrorCode::TopicAlreadyExists | ErrorCode::UnknownTopicId => {
            "ottla topics list"
        }
        ErrorCode::PolicyViolation
            if error.message.as_ref().is_some_and(|text| text.contains("mirror link")) =>
        {
            "ottla mirror --help"
        }
        ErrorCode::InvalidTopicException | ErrorCode::InvalidPartitions | ErrorCode::PolicyViolation => {
            "ottla topics create --help"
        }
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => {
            "ottla topics alter TOPIC --config max.message.bytes=BYTES"
        }
        ErrorCode::InvalidRecord => "ottla produce TOPIC --key-separator :",
        ErrorCode::GroupIdNotFound | ErrorCode::NonEmptyGroup | ErrorCode::InvalidGroupId => {
            "ottla groups list -o wide"
        }
        ErrorCode::TransactionalIdNotFound => "ottla transactions list",
        ErrorCode::InvalidReplicationFactor => "ottla topics create --replication-factor 1 NAME",
        ErrorCode::InvalidConfig | ErrorCode::InvalidRequest => "ottla configs describe --help",
        ErrorCode::InvalidReplicaAssignment | ErrorCode::CoordinatorNotAvailable => "ottla nodes list",
        ErrorCode::TopicAuthorizationFailed
        | ErrorCode::GroupAuthorizationFailed
        | ErrorCode::ClusterAuthorizationFailed
        | ErrorCode::TransactionalIdAuthorizationFailed => {
            "ottla acls list --principal NAME, as an administrator"
        }
        ErrorCode::SecurityDisabled => "ottla configs describe --help",
        ErrorCode::NotController => "ottla quorum describe",
        _ => match error.subject.split_once(' ') {
            Some(("topic", name)) => return format!("ottla topics describe {name}"),
            Some(("group", id)) => return format!("ottla groups describe {id}"),
            _ => "ottla topics describe --unhealthy",
        },
    };
    next.to_owned()
}

/// Converts clap's error text for `command` to a one-line usage error.
pub fn from_usage(text: &str, command: &str) -> Failure {
    let details = text.lines().map(str::trim).take_while(|line| !line.starts_with("Usage:"));
    let details = details.filter(|line| !line.is_empty() && !line.starts_with("For more information"));
    let message = details.collect::<Vec<_>>().join(" ");
    Failure::usage(message.trim_start_matches("error: "), format!("{command} --help"))
}

/// Prints the failure as one line on standard error.
pub fn print(failure: &Failure) {
    if failure.exit == 0 {
        return;
    }
    let message = failure.message.replace('\n', " ");
    let next = crate::invocation::with_own_name(&failure.next);
    // There is nowhere to report a failure to write to standard error.
    let _ = writeln!(std::io::stderr(), "ottla: {message}; try: {next}");
}

/// Prints a hint or a progress line to standard error.
pub fn note(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_of_the_cluster_suggest_a_command_that_inspects_it() {
        let limit = std::time::Duration::from_secs(2);
        let timed_out = |subject: &str, code| {
            let last = ClientError::Broker(BrokerError { subject: subject.to_owned(), code, message: None });
            ClientError::Deadline { what: "Call".to_owned(), limit, last: Box::new(last) }
        };
        let undelivered =
            ClientError::DeliveryTimeout { partition: "t-0".to_owned(), limit, reason: String::new() };
        let corrupt = ClientError::Corrupt { partition: "t-0".to_owned(), reason: String::new() };
        for (error, next, exit) in [
            (
                timed_out("coordinator of group g", ErrorCode::CoordinatorNotAvailable),
                "ottla nodes list",
                TIMEOUT,
            ),
            (
                timed_out("partition t-0", ErrorCode::LeaderNotAvailable),
                "ottla topics describe --unhealthy",
                TIMEOUT,
            ),
            (timed_out("topic t", ErrorCode::RequestTimedOut), "ottla topics describe t", TIMEOUT),
            (undelivered, "ottla topics describe --unhealthy", TIMEOUT),
            (ClientError::NotAvailable("no controller".to_owned()), "ottla nodes list", ERROR),
            (corrupt, "ottla dump-log LOG-DIR/t-0", ERROR),
        ] {
            let failure = Failure::from(error);
            assert_eq!((failure.next.as_str(), failure.exit), (next, exit), "{}", failure.message);
        }
    }

    #[test]
    fn usage_errors_become_one_line_with_the_command_to_try() {
        let text = "error: the following required arguments were not provided:\n  <NAME>\n\n\
            Usage: ottla topics create <NAME>\n\nFor more information, try '--help'.\n";
        let failure = from_usage(text, "ottla topics create");
        assert_eq!(failure.message, "the following required arguments were not provided: <NAME>");
        assert_eq!(failure.next, "ottla topics create --help");
        assert_eq!(failure.exit, USAGE);
    }

    #[test]
    fn a_read_only_mirror_topic_points_to_the_mirror_commands() {
        let next = |message: &str| {
            let (subject, code) = ("partition t-0".to_owned(), ErrorCode::PolicyViolation);
            next_after_code(&BrokerError { subject, code, message: Some(message.to_owned()) })
        };
        assert_eq!(next("the topic is read-only because of mirror link 'dr'"), "ottla mirror --help");
        assert_eq!(next("too many partitions"), "ottla topics create --help");
    }
}
