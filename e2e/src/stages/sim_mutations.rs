//! The stage `sim-mutations`: the simulator detects bugs injected around the nodes, and deliberate mistakes in them.
//!
//! `OTTLA_WORKLOAD=basic` or `transactional` selects the bugs that one workload detects.

use std::time::Duration;

use anyhow::{Result, bail};
use mistakes::Mistake;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::simulator::{Simulator, verdicts};
use crate::harness::tally::{Checks, Tally};

/// The number of seeds for each planted bug. They run with one node, so that no replica can repair the corruption.
const SEEDS_PLANTED: u64 = 48;
/// The bugs of `ottla-sim --plant`, and the prefixes of the failures that each may cause.
const PLANTED: &[(&str, &[&str])] = &[
    ("no-flush", &["lost: ", "order: "]),
    ("lost-records", &["lost: ", "changed: ", "order: "]),
    ("lost-commits", &["committed offset: ", "lost: __consumer_offsets"]),
    ("blind-retry", &["duplicate: "]),
];
/// The basic workload's mistakes in the standard run, which a few seeds detect: one per area, and those of progress.
const MISTAKES: &[Mistake] = &[
    Mistake::ElectionIsWonOneVoteShort,
    Mistake::FastestReplicaCommits,
    Mistake::SequencesAreNotChecked,
    Mistake::GenerationDoesNotGrow,
    Mistake::UncleanLeaderIsAlwaysAllowed,
    Mistake::MetadataWaitsForAStalledPartition,
    Mistake::ControllerWaitsForItsBroker,
    Mistake::RetentionAbortsTheCleaner,
    Mistake::ThrottledFetchSleepsOn,
    Mistake::HeartbeatsKeepASilentConnection,
    Mistake::HeadIsWrittenUnconditionally,
    Mistake::ObjectsAreDeletedBeforeTheHeadWrite,
    Mistake::HeadForgetsItsManifests,
    Mistake::SweepIgnoresLaterPoints,
    Mistake::LostSegmentsCountAsDeleted,
];
/// The transactional workload's mistakes, and the checks of which one must be the first to detect each.
const TRANSACTIONAL_MISTAKES: &[(Mistake, &[&str])] = &[
    (Mistake::TimedOutTransactionCommits, &["atomicity", "aborted read"]),
    (Mistake::InitKeepsTheProducerEpoch, &["fencing"]),
    (Mistake::OpenTransactionsAreRead, &["aborted read", "atomicity"]),
    (Mistake::PartitionsAreNotVerified, &["hanging transaction"]),
    (
        Mistake::PreparedTransactionsAreNotResumed,
        &["hanging transaction", "no progress within 30s after the last fault"],
    ),
    (Mistake::PendingOffsetsAreIgnored, &["exactly once"]),
    (Mistake::CleanerDoesNotWaitForReplicas, &["replicas differ", "aborted read", "hanging transaction"]),
    (Mistake::TransactionIndexIsTrusted, &["aborted read", "atomicity", "replicas differ"]),
    (Mistake::UploadPassesTheStableOffset, &["aborted read", "atomicity", "replicas differ", "exactly once"]),
    (Mistake::RemoteReadsOmitAborts, &["aborted read", "atomicity", "replicas differ", "exactly once"]),
    (Mistake::NewReplicaForgetsProducers, &["forgotten producer"]),
    (Mistake::PointDoesNotAwaitUploads, &["recovery point", "restore"]),
    (Mistake::RevocationIsNotAwaited, &["two owners", "exactly once"]),
    (Mistake::StaleMemberEpochMayCommit, &["exactly once"]),
];
/// The mistakes that random faults seldom expose, and the simulated scenario of `node` that must fail for each.
const DIRECTED_MISTAKES: &[(Mistake, &str)] = &[
    (
        Mistake::OffsetsAreSavedLast,
        "tiered::points::a_group_does_not_skip_input_whose_output_came_after_the_point",
    ),
    (
        Mistake::CompactedBatchesAreAppendedToTheBackup,
        "tiered::backup::a_tombstone_that_is_cleaned_during_an_outage_still_deletes_its_key",
    ),
];
/// How long a scenario may take, with its build.
const SCENARIO_LIMIT: Duration = Duration::from_secs(1800);
/// The percentage of the basic workload's mistakes that must be detected.
const DETECTED_PERCENT_MIN: usize = 95;
/// The prefix of the failure of a seed whose clients made too little progress. It does not count as a detection.
const TOO_LITTLE: &str = "too little activity";

pub fn run(context: &Context) -> Result<Tally> {
    let (has_basic, has_transactional) = match std::env::var("OTTLA_WORKLOAD").ok().as_deref() {
        None => (true, true),
        Some("basic") => (true, false),
        Some("transactional") => (false, true),
        Some(other) => {
            bail!("OTTLA_WORKLOAD is `{other}`; set it to `basic` or `transactional`, or unset it")
        }
    };

    let simulator = Simulator::build(context)?;
    let mut checks = Checks::new();
    let seeds_count = context.by_depth(300, 300, 2_000);
    if has_basic {
        check_planted(&simulator, &mut checks)?;
    }

    println!("  | area | mistake | first detected | as |");
    if has_basic {
        check_basic(
            &simulator,
            if context.full() { Mistake::ALL } else { MISTAKES },
            seeds_count,
            &mut checks,
        )?;
        check_directed(context, &mut checks)?;
    }

    if has_transactional {
        for (mistake, expected) in TRANSACTIONAL_MISTAKES {
            let found = detect(&simulator, *mistake, "transactional", seeds_count)?;
            checks.that(
                format_args!("{mistake} is detected as one of {expected:?}"),
                found.as_deref().is_some_and(|check| expected.contains(&check)),
                format_args!("it is detected as {found:?}"),
            );
        }
    }
    Ok(checks.tally())
}

fn check_planted(simulator: &Simulator, checks: &mut Checks) -> Result<()> {
    for (bug, expected) in PLANTED {
        let verdicts = verdicts(
            &simulator.run(SEEDS_PLANTED, &["--workload", "basic", "--nodes", "1", "--plant", bug])?,
        );
        let is_expected = |verdict: &&String| expected.iter().any(|prefix| verdict.starts_with(prefix));
        let found_count = verdicts.values().filter(is_expected).count();
        println!("  {bug} is found in {found_count} of {SEEDS_PLANTED} seeds");
        checks.that("a planted bug is found", found_count > 0, format_args!("{bug}: {verdicts:?}"));
    }

    // The invariant checker detects `lost-commits` before any client does; only clients can detect this loss.
    let mistake = Mistake::OneRecordOfEachBatchIsLoaded.to_string();
    let arguments = ["--workload", "basic", "--until-failure", "--mistake", &mistake];
    let found = verdicts(&simulator.run(SEEDS_PLANTED, &arguments)?);
    let is_seen = found.values().any(|verdict| verdict.starts_with("committed offset: "));
    checks.that("clients detect a lost committed offset", is_seen, format_args!("{found:?}"));
    Ok(())
}

/// Each scenario must pass as it is, and fail in its comparison of the restored cluster with the mistake.
fn check_directed(context: &Context, checks: &mut Checks) -> Result<()> {
    for (mistake, scenario) in DIRECTED_MISTAKES {
        let mut command = context.cargo(&["test", "--test", "simulated", "--", "--exact", scenario]);

        let correct = process::run(scenario, &mut command, SCENARIO_LIMIT)?.stdout;
        checks.that(format_args!("{scenario} passes"), correct.contains("ok. 1 passed"), &correct);

        command.env("OTTLA_MISTAKE", mistake.to_string());
        let mistaken = process::run(scenario, &mut command, SCENARIO_LIMIT)?.stdout;
        let is_detected = mistaken.contains("assertion `left == right` failed");
        checks.that(format_args!("{mistake} is detected"), is_detected, &mistaken);

        let found = if is_detected { "its scenario" } else { "never" };
        println!("  | {:?} | {} | {found} | restore |", mistake.area(), mistake.text());
    }
    Ok(())
}

/// Checks that the basic workload detects nearly all of `mistakes` that are not the transactional workload's.
fn check_basic(
    simulator: &Simulator,
    mistakes: &[Mistake],
    seeds_count: u64,
    checks: &mut Checks,
) -> Result<()> {
    let is_basic = |mistake: &&Mistake| {
        TRANSACTIONAL_MISTAKES.iter().all(|(other, _)| other != *mistake)
            && DIRECTED_MISTAKES.iter().all(|(other, _)| other != *mistake)
    };
    let mut count = 0;
    let mut missed = Vec::new();
    for mistake in mistakes.iter().filter(is_basic) {
        count += 1;
        let workload = if mistake.area() == mistakes::Area::ShareAndStreams { "queue" } else { "basic" };
        if detect(simulator, *mistake, workload, seeds_count)?.is_none() {
            missed.push(mistake);
        }
    }

    checks.that(
        "deliberate mistakes are detected",
        (count - missed.len()) * 100 >= count * DETECTED_PERCENT_MIN,
        format_args!("all but {missed:?}"),
    );
    Ok(())
}

/// Enables a mistake until one of `seeds_count` seeds detects it. Prints a table row, and returns the failed check's name.
fn detect(
    simulator: &Simulator,
    mistake: Mistake,
    workload: &str,
    seeds_count: u64,
) -> Result<Option<String>> {
    let arguments = ["--workload", workload, "--until-failure", "--mistake", &mistake.to_string()];
    let tiered = (mistake.area() == mistakes::Area::TieredStorage).then_some("--tiered");
    let verdicts = verdicts(&simulator.run(seeds_count, &[&arguments[..], tiered.as_slice()].concat())?);
    let first = verdicts.iter().find(|(_, verdict)| !verdict.starts_with(TOO_LITTLE));
    let seed = first.map_or_else(|| "never".to_owned(), |(seed, _)| format!("seed {seed}"));
    let check = first.and_then(|(_, verdict)| verdict.split(':').next());
    println!("  | {:?} | {} | {seed} | {} |", mistake.area(), mistake.text(), check.unwrap_or_default());
    Ok(check.map(str::to_owned))
}
