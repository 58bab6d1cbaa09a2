//! Why a script failed, and how each script reports that.

use client::ClientError;

use super::java::Exception;
use super::print_line;
use crate::terminal::failure::{CommandError, note};

/// Why a script stopped.
#[derive(Debug)]
pub enum Error {
    /// The command line is invalid.
    Usage(String),
    /// The script failed for a reason of its own, in the words that Kafka's script has for it.
    Failed(String),
    /// A call to the cluster failed.
    Client(ClientError),
    /// Everything is printed; only the exit code is left.
    Exit(u8),
}

impl Error {
    pub fn usage(message: impl Into<String>) -> Self {
        Self::Usage(message.into())
    }

    pub fn failed(message: impl Into<String>) -> Self {
        Self::Failed(message.into())
    }
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        Self::Client(error)
    }
}

impl From<CommandError> for Error {
    fn from(failure: CommandError) -> Self {
        Self::Failed(failure.message)
    }
}

/// Where a script reports a failure, and with which exit code.
#[derive(Clone, Copy, Debug)]
pub enum Report {
    /// On standard error alone.
    Stderr,
    Topics,
    /// Exits 0.
    ConsumerGroups,
    Acls,
    Reassign,
}

impl Report {
    /// Prints the error of the script `name`, and returns the exit code.
    pub fn print(self, name: &str, error: Error) -> u8 {
        let (message, with_class) = match error {
            Error::Exit(code) => return code,
            Error::Usage(message) => {
                note(&format!("{name}: {message}; try: {name} --help"));
                return 1;
            }
            Error::Failed(message) => {
                if matches!(self, Report::Stderr) {
                    note(&format!("{name}: {message}"));
                }
                (message.clone(), message)
            }
            Error::Client(error) => {
                note(&format!("{name}: {error}"));
                let exception = Exception::from(&error);
                (exception.message.clone(), exception.to_string())
            }
        };
        match self {
            Report::Stderr => {}
            Report::Topics => print_line(&format!("Error while executing topic command : {message}")),
            Report::Acls => print_line(&format!("Error while executing ACL command: {with_class}")),
            Report::Reassign => print_line(&format!("Error: {with_class}")),
            Report::ConsumerGroups => {
                print_line(&format!("\nError: Executing consumer group command failed due to {with_class}"));
                return 0;
            }
        }
        1
    }
}
