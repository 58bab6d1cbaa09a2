//! The failures of `run`: one exit code for each kind, and one line that says what to do.

/// The exit codes of a failure; a requested shutdown exits with 0. A code that `ottla-broker` also uses has the same
/// meaning there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum ExitCode {
    /// Any other failure.
    Other = 1,
    /// The command line is invalid.
    Usage = 2,
    /// The pod's annotations are invalid or cannot be applied.
    Configuration = 10,
    /// The port is in use.
    Listen = 11,
    /// The volume belongs to another cluster or node.
    Identity = 12,
    /// The volume cannot be read, written or formatted.
    Volume = 15,
    /// The volume is empty, but the node has been running before.
    DataMissing = 21,
    /// The volume holds files that do not belong to a broker.
    ForeignFiles = 22,
    /// The pod only had to report the contents of its volumes.
    Inspected = 23,
}

/// An exit code with its one-line message.
pub type FatalError = process::ExitError<ExitCode>;
