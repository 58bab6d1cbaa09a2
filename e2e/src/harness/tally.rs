//! Counts checks. A stage returns a [`Tally`]; [`Checks`] counts one check at a time and prints the failures.

use std::fmt::Display;
use std::ops::AddAssign;
use std::sync::Mutex;

/// One line for each failed check, repeated at the end of the run for readers who see only the tail of the output.
static FAILURES: Mutex<Vec<String>> = Mutex::new(Vec::new());

const FAILURE_LENGTH_MAX: usize = 400;

/// The failures of this process since the previous call, in order.
pub fn take_failures() -> Vec<String> {
    std::mem::take(&mut FAILURES.lock().expect("no panic while held"))
}

/// A failure in one short line. Its cause comes first, because a context can be a long description of a cluster.
fn summary_line(name: &impl Display, error: &anyhow::Error) -> String {
    let cause_first = Vec::from_iter(error.chain().rev().map(ToString::to_string));
    let line = format!("{name}: {}", cause_first.join("; in: ")).replace('\n', " ");
    line.chars().take(FAILURE_LENGTH_MAX).collect()
}

/// How many checks passed and failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Tally {
    pub passed: u64,
    pub failed: u64,
}

impl Tally {
    pub fn count(&self) -> u64 {
        self.passed + self.failed
    }
}

impl AddAssign for Tally {
    fn add_assign(&mut self, other: Self) {
        self.passed += other.passed;
        self.failed += other.failed;
    }
}

/// A running count of checks.
#[derive(Debug, Default)]
pub struct Checks {
    tally: Tally,
}

impl Checks {
    pub fn new() -> Self {
        Self::default()
    }

    /// Counts one check: `Ok` passes, an error fails and is printed with its causes. True when it passed.
    pub fn check(&mut self, name: impl Display, result: anyhow::Result<()>) -> bool {
        match result {
            Ok(()) => self.tally.passed += 1,
            Err(error) => {
                println!("  FAILED {name}: {error:#}");
                FAILURES.lock().expect("no panic while held").push(summary_line(&name, &error));
                self.tally.failed += 1;
                return false;
            }
        }
        true
    }

    /// Counts one check of a condition. `detail` describes what was found if it does not hold.
    pub fn that(&mut self, name: impl Display, holds: bool, detail: impl Display) -> bool {
        self.check(name, if holds { Ok(()) } else { Err(anyhow::anyhow!("{detail}")) })
    }

    /// Adds the counts of other checks.
    pub fn add(&mut self, tally: Tally) {
        self.tally += tally;
    }

    pub fn tally(&self) -> Tally {
        self.tally
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_context_does_not_push_the_cause_out_of_the_summary() {
        let error = anyhow::anyhow!("2 pods are down").context("kubectl get pods\n".repeat(100));

        let line = summary_line(&"a roll", &error);
        assert!(line.starts_with("a roll: 2 pods are down; in: kubectl get pods kubectl"), "{line}");
        assert_eq!(line.len(), FAILURE_LENGTH_MAX);
    }
}
