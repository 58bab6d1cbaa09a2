//! Reports a request that has an outcome for each of its items.

use client::ClientError;

use super::failure::{self, CommandResult, note};

/// Prints a note for each success, and for each error that `tolerate` accepts. The last remaining error becomes the
/// command's error; the others are printed before it.
pub fn report_outcomes<K: std::fmt::Display, V>(
    outcomes: Vec<(K, Result<V, ClientError>)>,
    done: impl Fn(&K) -> String,
    tolerate: impl Fn(&K, &ClientError) -> Option<String>,
) -> CommandResult {
    let mut failed: Vec<ClientError> = Vec::new();
    for (key, outcome) in outcomes {
        match outcome {
            Ok(_) => note(&done(&key)),
            Err(error) => match tolerate(&key, &error) {
                Some(text) => note(&text),
                None => failed.push(error),
            },
        }
    }

    failed.dedup();
    let Some(last) = failed.pop() else { return Ok(0) };
    for error in failed {
        failure::print(&error.into());
    }
    Err(last.into())
}
