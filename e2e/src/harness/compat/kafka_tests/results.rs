//! `results.jsonl`, to which the JVMs append a line for each attempt at a test.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context as _, Result};
use serde::Deserialize;

use super::list::Class;

const ATTEMPT_COUNT_MAX: usize = 2;

/// The histories by test name.
#[derive(Debug, Default)]
pub struct Results(BTreeMap<String, History>);

/// The attempts at one test with the last build that it ran against, oldest first. There is at least one.
#[derive(Debug, Default)]
pub struct History(Vec<Attempt>);

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Attempt {
    pub name: String,
    /// Whether this is a class, or a method with several invocations. Its status is that of its set-up and clean-up.
    pub is_container: bool,
    pub status: Status,
    pub detail: String,
    pub has_broker: bool,
    build: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Status {
    Passed,
    PassedWithOtherMessages,
    Failed,
    NotApplicable,
}

impl Results {
    /// The results that `dir` has for these classes.
    pub fn read(dir: &Path, classes: &[Class]) -> Result<Results> {
        let path = dir.join("results.jsonl");
        let mut results = Results::default();
        if !path.exists() {
            return Ok(results);
        }

        for line in std::fs::read_to_string(&path)?.lines() {
            let attempt: Attempt = serde_json::from_str(line)
                .with_context(|| format!("{} has a corrupt line; delete it: {line}", path.display()))?;
            if classes.iter().any(|class| class.contains(&attempt.name)) {
                results.0.entry(attempt.name.clone()).or_default().push(attempt);
            }
        }
        Ok(results)
    }

    pub fn has_finished(&self, class: &Class) -> bool {
        self.0.contains_key(&class.container_name())
    }

    pub fn histories(&self) -> impl Iterator<Item = &History> {
        self.0.values()
    }

    pub fn test_names(&self) -> BTreeSet<&str> {
        let tests = self.histories().map(History::last).filter(|attempt| !attempt.is_container);
        tests.map(|attempt| attempt.name.as_str()).collect()
    }
}

impl History {
    pub fn last(&self) -> &Attempt {
        self.0.last().expect("a history has an attempt")
    }

    pub fn first_failure(&self) -> Option<&Attempt> {
        self.0.iter().find(|attempt| attempt.status == Status::Failed)
    }

    /// Whether the test has failed, and has an attempt left with this build.
    pub fn may_retry(&self, build: &str) -> bool {
        let last = self.last();
        last.status == Status::Failed && (last.build != build || self.0.len() < ATTEMPT_COUNT_MAX)
    }

    fn push(&mut self, attempt: Attempt) {
        self.0.retain(|earlier| earlier.build == attempt.build);
        self.0.push(attempt);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attempt(status: Status, build: &str) -> Attempt {
        Attempt {
            name: "a#b".to_owned(),
            is_container: false,
            status,
            detail: String::new(),
            has_broker: true,
            build: build.to_owned(),
        }
    }

    #[test]
    fn a_build_has_two_attempts() {
        let mut history = History(vec![attempt(Status::Failed, "old")]);
        assert!(history.may_retry("old"));

        history.push(attempt(Status::Failed, "old"));
        assert!(!history.may_retry("old"));
        assert!(history.may_retry("new"));
    }

    #[test]
    fn only_another_build_clears_a_failure() {
        let mut history = History(vec![attempt(Status::Failed, "old")]);
        history.push(attempt(Status::Passed, "old"));
        assert!(history.first_failure().is_some());

        history.push(attempt(Status::Passed, "new"));
        assert!(history.first_failure().is_none());
    }
}
