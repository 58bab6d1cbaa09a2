//! Fatal errors, printed as one line.

use std::fmt;

/// The error that a process exits with. `Code` is the program's enum of exit codes.
#[derive(Debug)]
pub struct ExitError<Code> {
    /// The exit code.
    pub code: Code,
    message: String,
}

impl<Code> ExitError<Code> {
    /// A failure with this message; line breaks become spaces.
    pub fn new(code: Code, message: impl fmt::Display) -> Self {
        let message = message.to_string();
        Self { code, message: message.lines().map(str::trim).collect::<Vec<_>>().join(" ") }
    }
}

impl<Code> fmt::Display for ExitError<Code> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}
