//! The question before a deletion that breaks more than it names.

use std::io::{IsTerminal, Write};

/// Asks on a terminal, where every answer but yes declines. A script is not asked, and its input is not read.
pub fn is_declined(question: &str) -> bool {
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return false;
    }
    let mut answer = String::new();
    let asked =
        write!(std::io::stderr(), "{question} [y/N] ").and_then(|()| std::io::stdin().read_line(&mut answer));
    asked.is_err() || !matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")
}
