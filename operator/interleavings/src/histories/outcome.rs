//! What one run of a history did and found, and its transcript for a person to follow.

use super::finding::Finding;
use super::ledger::{Millis, SECOND};
use super::open_findings::cause_of;
use crate::harness::Counts;

#[derive(Default)]
pub struct Outcome {
    /// The numbers of the steps that applied.
    pub steps: Vec<usize>,
    pub findings: Vec<Finding>,
    /// Manifests, commands and comments, as a shell script.
    pub transcript: Vec<String>,
    pub counts: Counts,
    /// When the first section began.
    began: Option<Millis>,
}

impl Outcome {
    pub fn begin_section(&mut self, title: &str, now: Millis) {
        let seconds = (now - *self.began.get_or_insert(now)) / SECOND;
        self.transcript.push(format!("\n## {title}, at {seconds} s"));
    }

    pub fn begin_step(&mut self, number: usize, now: Millis) {
        self.steps.push(number);
        self.begin_section(&format!("Step {number}"), now);
    }

    /// Removes the step that has just begun, because it does not apply.
    pub fn forget_step(&mut self) {
        self.steps.pop();
        let heading = self.transcript.pop();
        assert!(
            heading.is_some_and(|line| line.starts_with("\n## Step")),
            "a step that does not apply has acted"
        );
    }

    pub fn say(&mut self, line: String) {
        tracing::info!(target: "history", "{line}");
        self.transcript.push(line);
    }

    pub fn add_count(&mut self, what: &'static str, count: usize) {
        *self.counts.entry(what).or_default() += count as u64;
    }

    pub fn add_finding(&mut self, finding: Finding) {
        let cause = cause_of(&finding).map_or("not listed", |cause| cause.name);
        self.say(format!("# FINDING ({cause}) {finding}"));
        self.findings.push(finding);
    }

    /// The first finding that the list of open ones does not explain.
    pub fn unlisted(&self) -> Option<&Finding> {
        self.findings.iter().find(|finding| cause_of(finding).is_none())
    }
}
