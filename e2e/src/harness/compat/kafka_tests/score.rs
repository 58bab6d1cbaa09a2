//! The counts of a run, and its section of `SCORES.md`.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};

use super::list::{Cause, KnownFailures};
use super::results::{Attempt, History, Results, Status};
use crate::harness::tally::Checks;

const COUNTS_HEADER: &str = "| passed | unstable | failed | not applicable |\n|---|---|---|---|\n";

#[derive(Debug, Default)]
pub struct Score {
    pub name: String,
    version: String,
    passed: usize,
    /// The passed tests in which two responses differed in their error messages.
    with_other_messages: usize,
    /// The tests that passed on their second try.
    unstable: Vec<String>,
    /// The number of failed tests, by cause and reason.
    failed: BTreeMap<(&'static str, String), usize>,
    not_applicable: usize,
    /// The tests that start no broker, which are in no other count.
    without_broker: usize,
}

impl Score {
    pub(super) fn count(
        name: String,
        version: &str,
        results: &Results,
        known: &KnownFailures,
        checks: &mut Checks,
    ) -> Score {
        let mut score = Score { name, version: version.to_owned(), ..Score::default() };
        for history in results.histories() {
            match history.last().status {
                Status::Passed | Status::PassedWithOtherMessages => score.add_pass(history, checks),
                Status::Failed => score.add_failure(history.last(), known, checks),
                Status::NotApplicable if history.last().has_broker => score.not_applicable += 1,
                Status::NotApplicable => score.without_broker += 1,
            }
        }

        let [passed, unstable, failed, not_applicable] = score.counts();
        println!(
            "  {}: {passed} passed, {unstable} unstable, {failed} failed, {not_applicable} not applicable",
            score.name
        );
        score
    }

    /// Fails if fewer tests apply than in the `published` section. A test that stops applying fails no other check.
    pub(super) fn compare(&self, published: &str) -> Result<()> {
        let (_, table) = published.split_once(COUNTS_HEADER).context("the section has no counts")?;
        let mut expected = 0;
        for cell in table.split('|').skip(1).take(3) {
            expected += cell.trim().parse::<usize>()?;
        }

        let [passed, unstable, failed, _] = self.counts();
        let applicable = passed + unstable + failed;
        ensure!(
            applicable >= expected,
            "{applicable} tests apply, instead of {expected}; read the reasons in the results of: \
             cargo compat kafka-tests --full --results DIR"
        );
        Ok(())
    }

    pub fn section(&self) -> String {
        let [passed, unstable, failed, not_applicable] = self.counts();
        let mut text = format!(
            "{}\n\n[Its own integration tests](kafka-tests/README.md), with Ottla's nodes in place of its brokers and \
             controllers. Not counted: {} tests that start no broker. In {} of the passed tests, responses differ from \
             the expected ones in their error messages.\n\n\
             {COUNTS_HEADER}| {passed} | {unstable} | {failed} | {not_applicable} |\n",
            self.version, self.without_broker, self.with_other_messages
        );

        if !self.failed.is_empty() {
            text.push_str(
                "\nThe causes are model-labelled. [known.yaml](kafka-tests/known.yaml) names the tests.\n",
            );
            text.push_str("\n| failed | cause | reason |\n|---|---|---|\n");
            for ((cause, reason), count) in &self.failed {
                text.push_str(&format!("| {count} | {cause} | {reason} |\n"));
            }
        }
        text + &crate::harness::compat::scores::unstable_table(&self.unstable)
    }

    fn counts(&self) -> [usize; 4] {
        [self.passed, self.unstable.len(), self.failed.values().sum(), self.not_applicable]
    }

    fn add_pass(&mut self, history: &History, checks: &mut Checks) {
        let attempt = history.last();
        if attempt.is_container {
            return;
        }
        if !attempt.has_broker {
            self.without_broker += 1;
            return;
        }

        checks.check(&attempt.name, Ok(()));
        if let Some(failure) = history.first_failure() {
            println!("  unstable {}: {}", attempt.name, failure.detail);
            self.unstable.push(attempt.name.clone());
        } else {
            self.passed += 1;
            self.with_other_messages += usize::from(attempt.status == Status::PassedWithOtherMessages);
        }
    }

    fn add_failure(&mut self, attempt: &Attempt, known: &KnownFailures, checks: &mut Checks) {
        let Some(failure) = known.find(&attempt.name) else {
            checks.that(&attempt.name, false, &attempt.detail);
            self.failed.insert(("unexpected", format!("`{}`", attempt.name)), 1);
            return;
        };

        let cause = match failure.cause {
            Cause::Wording => "wording",
            Cause::Difference => "[difference](../../docs/differences.md)",
            Cause::Harness => "harness",
            Cause::NotApplicable => {
                self.not_applicable += 1;
                return;
            }
        };
        *self.failed.entry((cause, failure.reason.clone())).or_default() += 1;
    }
}
