//! The readers of one topic, one of each library, and what has gone wrong with each.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use crate::harness::clients::applications::{self, Application, KAFKA_GO};
use crate::harness::context::Context;
use crate::harness::mirror::clients::same;
use crate::harness::wait::{self, Pace};

/// How long all readers together may take for the records of one round.
const LIMIT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long readers stay at the log's end, so that they fetch what follows its last record. Their fetches wait for 500 ms.
const IDLE_TIME: Duration = Duration::from_secs(1);

/// Each reader with its first failure.
pub(super) struct Readers(Vec<(Application, Result<()>)>);

impl Readers {
    pub(super) fn start(context: &Context, bootstrap: &str, topic: &str) -> Result<Self> {
        let applications = applications::start_readers(context, bootstrap, topic)?;
        Ok(Self(applications.into_iter().map(|application| (application, Ok(()))).collect()))
    }

    /// Waits until each reader has got exactly the `committed` offsets since its start. kafka-go skips no aborted record
    /// on any broker, so it must get the `stored` ones.
    pub(super) fn wait_for(&mut self, committed: &[i64], stored: &[i64]) -> Result<()> {
        ensure!(
            committed.iter().all(|offset| stored.contains(offset)),
            "the log has only the offsets {stored:?}"
        );
        let expected = |reader: &Application| if reader.library == KAFKA_GO { stored } else { committed };

        let deadline = Instant::now() + LIMIT;
        for (reader, _) in self.0.iter_mut().filter(|(_, outcome)| outcome.is_ok()) {
            let count = expected(reader).len();
            // A reader that is still behind at the deadline fails its own check below.
            wait::poll(
                Pace::Every(POLL_INTERVAL),
                deadline.saturating_duration_since(Instant::now()),
                || Ok((reader.records()?.len() >= count || reader.has_exited()?).then_some(())),
            )?;
        }
        std::thread::sleep(IDLE_TIME);

        for (reader, outcome) in self.0.iter_mut().filter(|(_, outcome)| outcome.is_ok()) {
            let expected = expected(reader);
            let tail = reader.tail()?;
            *outcome = check(reader, expected).with_context(|| format!("its output ends with:\n{tail}"));
        }
        Ok(())
    }

    /// Stops the readers, and returns the outcome for each library.
    pub(super) fn finish(self) -> Vec<(&'static str, Result<()>)> {
        self.0.into_iter().map(|(reader, outcome)| (reader.library, outcome)).collect()
    }
}

fn check(reader: &mut Application, expected: &[i64]) -> Result<()> {
    ensure!(!reader.has_exited()?, "it has exited");
    same(expected, &reader.records()?)
}
