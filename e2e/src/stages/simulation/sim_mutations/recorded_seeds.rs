//! Checks that the simulator's own checks still fail when they should, with one known seed for each bug.
//!
//! Any change of the broker can change what a seed does. If a recorded seed no longer detects its bug, the stage searches
//! for another and prints it. That costs time, but is no failure.

use std::ops::Range;

use anyhow::{Context as _, Result};
use mistakes::Mistake;

use super::{Selection, random_search};
use crate::harness::simulator::{Simulator, verdicts};
use crate::harness::tally::Checks;

/// The seeds of which one must detect a bug that its recorded seed has missed.
const SEARCHED_SEEDS: Range<u64> = 0..48;

struct RecordedSeed {
    bug: Bug,
    seed: u64,
    /// The prefixes of the failures that count as a detection.
    failures: &'static [&'static str],
}

#[derive(Clone, Copy, Debug)]
enum Bug {
    /// A value of `ottla-sim --plant`.
    Planted(&'static str),
    Injected(Mistake),
}

const RECORDED_SEEDS: &[RecordedSeed] = &[
    RecordedSeed { bug: Bug::Planted("no-flush"), seed: 20, failures: &["lost: ", "order: "] },
    RecordedSeed {
        bug: Bug::Planted("lost-records"),
        seed: 0,
        failures: &["lost: ", "changed: ", "order: "],
    },
    RecordedSeed {
        bug: Bug::Planted("lost-commits"),
        seed: 6,
        failures: &["committed offset: ", "lost: __consumer_offsets"],
    },
    RecordedSeed { bug: Bug::Planted("blind-retry"), seed: 3, failures: &["duplicate: "] },
    // The invariant checker detects `lost-commits` before any client does; only clients can detect this loss.
    RecordedSeed {
        bug: Bug::Injected(Mistake::OneRecordOfEachBatchIsLoaded),
        seed: 0,
        failures: &["committed offset: "],
    },
    RecordedSeed {
        bug: Bug::Injected(Mistake::ElectionIsWonOneVoteShort),
        seed: 0,
        failures: &["too few votes: "],
    },
    RecordedSeed {
        bug: Bug::Injected(Mistake::FastestReplicaCommits),
        seed: 0,
        failures: &["incomplete ISR or ELR member: "],
    },
    RecordedSeed {
        bug: Bug::Injected(Mistake::SequencesAreNotChecked),
        seed: 0,
        failures: &["order: ", "duplicate: "],
    },
    RecordedSeed { bug: Bug::Injected(Mistake::GenerationDoesNotGrow), seed: 0, failures: &["two owners: "] },
    RecordedSeed {
        bug: Bug::Injected(Mistake::HeadForgetsItsManifests),
        seed: 1,
        failures: &["recovery point: "],
    },
    RecordedSeed {
        bug: Bug::Injected(Mistake::OpenTransactionsAreRead),
        seed: 0,
        failures: &["aborted read: ", "atomicity: "],
    },
    RecordedSeed { bug: Bug::Injected(Mistake::LocksAreIgnored), seed: 0, failures: &["two locks: "] },
];

pub fn check(simulator: &Simulator, selection: Selection, checks: &mut Checks) {
    for recorded in RECORDED_SEEDS {
        let is_selected = match recorded.bug {
            Bug::Planted(_) => selection.has_basic(),
            Bug::Injected(mistake) => selection.contains(mistake),
        };
        if is_selected {
            checks
                .check(format_args!("the simulator detects {:?}", recorded.bug), recorded.detect(simulator));
        }
    }
}

impl RecordedSeed {
    fn detect(&self, simulator: &Simulator) -> Result<()> {
        let RecordedSeed { bug, seed, failures } = *self;
        if self.search(simulator, seed..seed + 1)?.is_some() {
            println!("  seed {seed} detects {bug:?}");
            return Ok(());
        }

        let found = self.search(simulator, SEARCHED_SEEDS)?;
        let found =
            found.with_context(|| format!("no seed in {SEARCHED_SEEDS:?} fails with one of {failures:?}"))?;
        println!("  seed {seed} no longer detects {bug:?}; record seed {found} in {}", file!());
        Ok(())
    }

    /// The first of `seeds` that fails in an expected way. The search continues past other failures.
    fn search(&self, simulator: &Simulator, mut seeds: Range<u64>) -> Result<Option<u64>> {
        let arguments = match self.bug {
            // With one node, no replica can repair the corruption.
            Bug::Planted(name) => format!("--plant {name} --workload basic --nodes 1"),
            Bug::Injected(mistake) => random_search::arguments_for(mistake),
        };

        while !seeds.is_empty() {
            let output = simulator.run_until_failure(seeds.clone(), &arguments)?;
            let verdicts = verdicts(&output);
            if verdicts.is_empty() {
                output.success("the simulator")?;
                break;
            }

            for (seed, verdict) in verdicts {
                if self.failures.iter().any(|prefix| verdict.starts_with(prefix)) {
                    return Ok(Some(seed));
                }
                println!("  seed {seed} fails another check with {:?}: {verdict}", self.bug);
                seeds.start = seed + 1;
            }
        }
        Ok(None)
    }
}
