//! Logs and counts the changes that topic policies have refused or warned of.
//!
//! Clients retry a refused change for ever, so a line is logged once in each interval, and the lines of an interval are
//! limited. Every change is counted.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use controller::PolicyJournal;
use model::Instant;
use parking_lot::Mutex;
use security::topic_policy::{Action, Violation};

const INTERVAL: Duration = Duration::from_secs(60);
const LINES_PER_INTERVAL_MAX: usize = 100;

/// Reports the verdicts of this node.
#[derive(Default)]
pub(crate) struct PolicyReporter(Mutex<Reported>);

#[derive(Default)]
struct Reported {
    counts: BTreeMap<(String, Action), u64>,
    interval_start: Instant,
    /// The lines of this interval. Each action has its own limit, so that retries of refusals hide no warning.
    lines: BTreeMap<Action, BTreeSet<String>>,
}

impl PolicyReporter {
    pub(crate) fn report(&self, journal: PolicyJournal, now: Instant) {
        let mut reported = self.0.lock();
        for (key, count) in journal.counts {
            *reported.counts.entry(key).or_default() += count;
        }

        if now >= reported.interval_start + INTERVAL {
            reported.interval_start = now;
            reported.lines.clear();
        }
        for violation in &journal.violations {
            let lines = reported.lines.entry(violation.action).or_default();
            if lines.len() < LINES_PER_INTERVAL_MAX && lines.insert(violation.to_string()) {
                log(violation);
            }
        }
    }

    /// The number of changes since the node started, by the policy's name and action.
    pub(crate) fn counts(&self) -> BTreeMap<(String, Action), u64> {
        self.0.lock().counts.clone()
    }
}

fn log(Violation { policy, action, topic, detail, .. }: &Violation) {
    match action {
        Action::Deny => {
            tracing::info!(policy, topic, detail, "refused a change that violates a topic policy")
        }
        Action::Warn => tracing::warn!(
            policy,
            topic,
            detail,
            "allowed a change that violates a topic policy, because its action is Warn"
        ),
    }
}
