//! Apache Kafka's own integration tests, against `ottla-broker` processes. `e2e/compat/kafka-tests/README.md` says how.
//!
//! The tests start their own clusters. Every selected class runs once, and then each unexpected failure runs a second
//! time, in a JVM that runs nothing else meanwhile. A run continues from the results that its directory already has.

mod jvm;
mod list;
mod results;
mod score;

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, Result};

use self::jvm::Jvms;
use self::list::{Class, KnownFailures, TestList};
use self::results::Results;
use self::score::Score;
use super::{Selection, read_yaml, scores};
use crate::harness::broker::Kind;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

pub(super) const NAME: &str = "kafka-tests";

/// Runs the suite as a stage.
pub fn check(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let score = run(context, &Selection::default(), &mut checks)?;
    if context.broker_kind() == Kind::Ottla {
        let published = scores::section(context, &score.name)?;
        checks.check("no test has dropped out of e2e/compat/SCORES.md", score.compare(&published));
    }
    Ok(checks.tally())
}

/// Runs the selected classes, and counts a check for each test that passes or fails unexpectedly.
pub(super) fn run(context: &Context, selection: &Selection, checks: &mut Checks) -> Result<Score> {
    let sources = context.root().join("e2e/compat").join(NAME);
    let list: TestList = read_yaml(&sources.join("suite.yaml"))?;
    let classes = if context.full() { list.select(&selection.only)? } else { list.quick()? };
    let known = match context.broker_kind() {
        Kind::Ottla => read_yaml(&sources.join("known.yaml"))?,
        Kind::Kafka => KnownFailures::default(),
    };

    let dir = selection.results_dir(context, NAME)?;
    let jvms = Jvms::prepare(context, &sources, &dir, selection)?;
    run_pending(&jvms, &dir, &classes, &known)?;

    let results = Results::read(&dir, &classes)?;
    for class in classes.iter().filter(|class| !results.has_finished(class)) {
        checks.that(class.selector(), false, "is listed and did not run");
    }
    let name = if context.full() { format!("{NAME}, complete") } else { NAME.to_owned() };
    Ok(Score::count(name, &list.version, &results, &known, checks))
}

fn run_pending(jvms: &Jvms<'_>, dir: &Path, classes: &[Class], known: &KnownFailures) -> Result<()> {
    let results = Results::read(dir, classes)?;
    let unfinished: Vec<Class> =
        classes.iter().filter(|class| !results.has_finished(class)).cloned().collect();
    jvms.run(&unfinished, &results.test_names()).context("the first try")?;

    let results = Results::read(dir, classes)?;
    let retried: BTreeSet<&str> = results
        .histories()
        .filter(|history| history.may_retry(jvms.build()))
        .map(|history| history.last().name.as_str())
        .filter(|name| known.find(name).is_none())
        .collect();
    let affected: Vec<Class> = classes
        .iter()
        .filter(|class| retried.iter().any(|name| class.contains(name)))
        .map(|class| Class { is_exclusive: true, ..class.clone() })
        .collect();
    jvms.run(&affected, &(&results.test_names() - &retried)).context("the second try")
}
