//! Command results: an exit code, or a one-line error with a command to try next if one helps.

use std::io::Write;
use std::time::Duration;

use admin::tiering::Tiering;
use client::{Client, ClientError, RemoteSelection};
use env::machine::Machine;

use crate::terminal::hints;

/// The command failed.
pub const ERROR: u8 = 1;
/// The command line is invalid.
pub const USAGE: u8 = 2;
/// The state differs from what was expected, or is unhealthy.
pub const DIFFERENT: u8 = 3;
/// The command timed out.
pub const TIMEOUT: u8 = 124;

/// A command's exit code, or why it failed.
pub type CommandResult = Result<u8, CommandError>;

/// Why a command failed.
#[derive(Debug)]
pub struct CommandError {
    /// The error message, on one line.
    pub message: String,
    /// A command to try; empty if none would help.
    pub next: String,
    /// The exit code.
    pub exit: u8,
    /// Whether the cluster has denied a request for lack of a permission.
    pub is_denied: bool,
}

impl CommandError {
    /// An error.
    pub fn new(message: impl Into<String>, next: impl Into<String>) -> Self {
        Self { message: message.into(), next: next.into(), exit: ERROR, is_denied: false }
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

    /// A cluster that is being restored closes a writer's connection without a reason, so this asks for it.
    pub async fn or_restoring(self, client: &Client<Machine>) -> Self {
        if self.exit == 0 || self.is_denied {
            return self;
        }

        let tiering = env::timeout(
            client.env(),
            Duration::from_millis(500),
            Tiering::read(client, RemoteSelection::None),
        )
        .await;

        let recovery = tiering.and_then(|it| it.recovery);
        let Some(restore) = recovery.as_ref().and_then(|it| it.restoring()) else { return self };
        let message = format!(
            "the cluster accepts no records until its restore is complete ({restore}): {}",
            self.message
        );
        Self { message, next: "ottla backups status".to_owned(), ..self }
    }

    /// If the cluster has denied a request, adds the `right` that the command needs, and the `options` of
    /// `ottla acls add` that grant it.
    pub fn with_needed_right(self, right: &str, options: &str) -> Self {
        if !self.is_denied {
            return self;
        }
        let message =
            format!("{}; {right}, which an administrator can grant", self.message.trim_end_matches('.'));
        Self { message, next: format!("ottla acls add --allow USER {options}"), ..self }
    }
}

impl From<ClientError> for CommandError {
    fn from(error: ClientError) -> Self {
        let exit = if error.is_timeout() { TIMEOUT } else { ERROR };
        Self { message: error.to_string(), next: hints::after(&error), exit, is_denied: error.is_denied() }
    }
}

/// Converts clap's error text for `command` to a one-line usage error.
pub fn from_usage(text: &str, command: &str) -> CommandError {
    let details = text.lines().map(str::trim).take_while(|line| !line.starts_with("Usage:"));
    let details = details.filter(|line| !line.is_empty() && !line.starts_with("For more information"));
    // Following clap's tip to write `-- --flag` would create a topic of that name.
    let details = details.filter(|line| !line.starts_with("tip: to pass "));
    let mut message = details.collect::<Vec<_>>().join(" ").replace(" tip: ", "; ");
    let unexpected = message.strip_prefix("error: unexpected argument '-");
    if unexpected.is_some_and(|rest| rest.starts_with(|first: char| first.is_ascii_digit())) {
        message += "; a negative value is not accepted here";
    }
    CommandError::usage(message.trim_start_matches("error: "), format!("{command} --help"))
}

/// Prints the failure as one line on standard error.
pub fn print(failure: &CommandError) {
    if failure.exit == 0 {
        return;
    }
    note(&line(failure));
}

fn line(failure: &CommandError) -> String {
    let message = failure.message.replace('\n', " ");
    if failure.next.is_empty() {
        return format!("ottla: {message}");
    }
    let next = crate::terminal::invocation::with_own_name(&hints::for_this_cluster(&failure.next));
    // A broker's message may end with a period, and clap's with an ellipsis.
    let message = message.strip_suffix('.').filter(|rest| !rest.ends_with('.')).unwrap_or(&message);
    format!("ottla: {message}; try: {next}")
}

/// Prints a hint or a progress line to standard error.
pub fn note(text: &str) {
    // There is nowhere to report a failure to write to standard error.
    let _ = writeln!(std::io::stderr(), "{text}");
}

#[cfg(test)]
mod tests {
    use super::*;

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
    fn no_tip_turns_a_flag_into_a_value() {
        let text = "error: unexpected argument '--tpic' found\n\n  tip: a similar argument exists: '--topic'\n  \
            tip: to pass '--tpic' as a value, use '-- --tpic'\n\nUsage: ottla acls add\n";
        let message = from_usage(text, "ottla acls add").message;
        assert_eq!(message, "unexpected argument '--tpic' found; a similar argument exists: '--topic'");
    }

    #[test]
    fn a_failure_without_a_next_step_has_no_hint() {
        assert_eq!(line(&CommandError::new("a\nb", "")), "ottla: a b");
        assert_eq!(line(&CommandError::new("it failed.", "df -h")), "ottla: it failed; try: df -h");
    }

    #[test]
    fn a_topic_that_is_named_like_an_error_code_is_no_denial() {
        let subject = client::Subject::topic("CARD_AUTHORIZATION_FAILED");
        let error =
            client::BrokerError { subject, code: model::ErrorCode::UnknownTopicOrPartition, message: None };

        let failure = CommandError::from(ClientError::Broker(error)).with_needed_right("it needs WRITE", "");

        assert!(!failure.message.contains("WRITE"), "{failure:?}");
    }

    #[test]
    fn only_a_denial_names_the_needed_right() {
        let explained = |code| {
            let error = client::BrokerError { subject: "producer id".to_owned().into(), code, message: None };
            CommandError::from(ClientError::Broker(error))
                .with_needed_right("it needs WRITE", "--producer --topic t")
        };
        let denied = explained(model::ErrorCode::ClusterAuthorizationFailed);
        assert!(denied.message.contains("it needs WRITE"), "{denied:?}");
        assert_eq!(denied.next, "ottla acls add --allow USER --producer --topic t");
        assert!(!explained(model::ErrorCode::UnknownServerError).message.contains("WRITE"));
    }
}
