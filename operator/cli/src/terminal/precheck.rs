//! Commands that make several changes validate all of them first, so that one invalid change does not leave the others
//! half applied.

use client::ClientError;

use crate::terminal::failure::{self, CommandError};
use crate::terminal::output::counted;

/// The most problems that are printed; the others are counted.
const PRINTED_MAX: usize = 1_000;

/// The errors among `outcomes`.
pub fn errors<K, V>(outcomes: Vec<(K, Result<V, ClientError>)>) -> impl Iterator<Item = ClientError> {
    outcomes.into_iter().filter_map(|(_, outcome)| outcome.err())
}

/// Fails if there are any `problems`, and reports all of them. The last becomes the command's error, followed by
/// `consequence`.
pub fn fail_on<P: Into<CommandError>>(
    problems: impl IntoIterator<Item = P>,
    consequence: &str,
) -> Result<(), CommandError> {
    let mut problems: Vec<CommandError> = problems.into_iter().map(Into::into).collect();
    // A cluster that cannot be reached gives the same error for everything.
    problems.dedup_by(|a, b| a.message == b.message);
    let Some(last) = problems.pop() else { return Ok(()) };
    problems.iter().take(PRINTED_MAX - 1).for_each(failure::print);
    if problems.len() >= PRINTED_MAX {
        failure::note(&format!("{} not shown", counted(problems.len() + 1 - PRINTED_MAX, "more problem")));
    }
    Err(CommandError { message: format!("{}; {consequence}", last.message.trim_end_matches('.')), ..last })
}

/// `names` without duplicates, in their original order.
pub fn distinct(names: &[String]) -> Vec<String> {
    let mut seen = std::collections::BTreeSet::new();
    names.iter().filter(|name| seen.insert(*name)).cloned().collect()
}
