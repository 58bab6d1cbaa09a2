//! The stage `sim-mutations`: the tests and the simulator detect deliberate bugs.
//!
//! 1. [`directed_tests`]: every mistake fails the test that [`detections`] names for it.
//! 2. [`recorded_seeds`]: the simulator detects each planted bug, and some mistakes of each workload.
//! 3. [`random_search`], only with `--full`: the simulator finds nearly all mistakes on its own.
//!
//! `OTTLA_WORKLOAD=transactional` selects the mistakes of that workload, and `basic` all other bugs.

mod detections;
mod directed_tests;
mod random_search;
mod recorded_seeds;

use anyhow::{Result, bail};
use mistakes::Mistake;

use crate::harness::context::Context;
use crate::harness::simulator::Simulator;
use crate::harness::tally::{Checks, Tally};

/// The bugs that a run covers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Selection {
    All,
    Basic,
    Transactional,
}

pub fn run(context: &Context) -> Result<Tally> {
    let selection = Selection::from_environment()?;
    let mut checks = Checks::new();
    directed_tests::check(context, selection, &mut checks)?;

    let simulator = Simulator::build(context)?;
    recorded_seeds::check(&simulator, selection, &mut checks);
    if context.full() {
        let seeds_count = context.by_depth(300, 300, 2_000);
        random_search::check(&simulator, selection, seeds_count, &mut checks)?;
    }
    Ok(checks.tally())
}

impl Selection {
    fn from_environment() -> Result<Selection> {
        match std::env::var("OTTLA_WORKLOAD").ok().as_deref() {
            None => Ok(Selection::All),
            Some("basic") => Ok(Selection::Basic),
            Some("transactional") => Ok(Selection::Transactional),
            Some(other) => {
                bail!("OTTLA_WORKLOAD is `{other}`; set it to `basic` or `transactional`, or unset it")
            }
        }
    }

    fn has_basic(self) -> bool {
        self != Selection::Transactional
    }

    fn has_transactional(self) -> bool {
        self != Selection::Basic
    }

    fn contains(self, mistake: Mistake) -> bool {
        if random_search::is_transactional(mistake) { self.has_transactional() } else { self.has_basic() }
    }
}
