//! Measures how many mistakes the simulator finds on its own, starting at seed 0 for each.

use anyhow::{Result, ensure};
use mistakes::{Area, Mistake};

use super::Selection;
use crate::harness::simulator::{Simulator, verdicts};
use crate::harness::tally::Checks;

/// The mistakes that the basic workload must find: one per area, and those of progress.
const REQUIRED_MISTAKES: &[Mistake] = &[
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
/// The mistakes that the transactional workload must find, and the checks of which one must be the first to fail.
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
/// The mistakes that random faults expose too seldom for a search.
const UNSEARCHED_MISTAKES: &[Mistake] = &[
    Mistake::OffsetsAreSavedLast,
    Mistake::CompactedBatchesAreAppendedToTheBackup,
    Mistake::TransactionWithoutItsEndIsCommitted,
    Mistake::CommitsAreNotPaused,
    Mistake::FootersAreNotAmended,
    Mistake::PointsComeFromTheListingAlone,
    Mistake::UnlistedObjectIsMissing,
    Mistake::SweepDeletesOnlyListedObjects,
    Mistake::EmptiedFolderIsAnUnfinishedPoint,
    Mistake::MarksOfEarlierOwnersAreIgnored,
    Mistake::ExpiryTrustsTheWallClock,
    Mistake::HoldJudgesByNewestTimestamp,
    Mistake::HoldEndsByAgeAtRestore,
    Mistake::HeadIsNotRebuilt,
    Mistake::RestoredUsersAreNotSuspended,
    Mistake::ShutdownWritesNoPoint,
    Mistake::AnyRestartedReplicaProvesFsync,
    Mistake::EndedTransactionHasOriginals,
    Mistake::FillersAreServedAsTheyAre,
    Mistake::LogFollowsAnotherOwnersStart,
    Mistake::AbortsOfAnotherOwnerStay,
    Mistake::AbandonedHistoryIsRestored,
];
/// The percentage of their mistakes that the basic and queue workloads must find.
const DETECTED_PERCENT_MIN: usize = 95;
/// The prefix of the failure of a seed whose clients made too little progress. It does not count as a detection.
const TOO_LITTLE: &str = "too little activity";

/// Searches up to `seeds_count` seeds for each selected mistake, and prints a table of the results.
pub fn check(
    simulator: &Simulator,
    selection: Selection,
    seeds_count: u64,
    checks: &mut Checks,
) -> Result<()> {
    println!("  | area | mistake | first detected | as |");
    if selection.has_basic() {
        check_basic(simulator, seeds_count, checks)?;
    }
    if selection.has_transactional() {
        check_transactional(simulator, seeds_count, checks)?;
    }
    Ok(())
}

/// Whether a mistake belongs to the transactional workload.
pub fn is_transactional(mistake: Mistake) -> bool {
    TRANSACTIONAL_MISTAKES.iter().any(|(listed, _)| *listed == mistake)
}

/// The simulator's arguments that enable a mistake, with the workload and the topics that reach it.
pub fn arguments_for(mistake: Mistake) -> String {
    format!("--mistake {mistake} {}", workload_arguments(mistake))
}

fn workload_arguments(mistake: Mistake) -> String {
    let workload = if is_transactional(mistake) {
        "transactional"
    } else if mistake.area() == Area::ShareAndStreams {
        "queue"
    } else {
        "basic"
    };
    let tiered = if mistake.area() == Area::TieredStorage { " --tiered" } else { "" };
    format!("--workload {workload}{tiered}")
}

fn check_basic(simulator: &Simulator, seeds_count: u64, checks: &mut Checks) -> Result<()> {
    let mut searched_count = 0;
    let mut missed = Vec::new();
    for &mistake in Mistake::ALL {
        if is_transactional(mistake) || UNSEARCHED_MISTAKES.contains(&mistake) {
            continue;
        }
        searched_count += 1;
        if search(simulator, mistake, seeds_count)?.is_none() {
            missed.push(mistake);
        }
    }

    for mistake in REQUIRED_MISTAKES {
        checks.that(
            format_args!("a random seed detects {mistake}"),
            !missed.contains(mistake),
            format_args!("none of {seeds_count} does"),
        );
    }
    checks.that(
        format_args!("random seeds detect {DETECTED_PERCENT_MIN}% of the mistakes"),
        (searched_count - missed.len()) * 100 >= searched_count * DETECTED_PERCENT_MIN,
        format_args!("they miss {missed:?}"),
    );
    Ok(())
}

fn check_transactional(simulator: &Simulator, seeds_count: u64, checks: &mut Checks) -> Result<()> {
    for (mistake, expected) in TRANSACTIONAL_MISTAKES {
        let found = search(simulator, *mistake, seeds_count)?;
        checks.that(
            format_args!("{mistake} is detected as one of {expected:?}"),
            found.as_deref().is_some_and(|check| expected.contains(&check)),
            format_args!("it is detected as {found:?}"),
        );
    }
    Ok(())
}

/// Enables a mistake until one of `seeds_count` seeds detects it. Prints a table row, and returns the failed check's name.
fn search(simulator: &Simulator, mistake: Mistake, seeds_count: u64) -> Result<Option<String>> {
    let verdicts = verdicts(&simulator.run_until_failure(0..seeds_count, &arguments_for(mistake))?);

    let first = verdicts.iter().find(|(_, verdict)| !verdict.starts_with(TOO_LITTLE));
    if let Some((seed, _)) = first {
        check_passes_without(simulator, mistake, *seed)?;
    }

    let seed = first.map_or_else(|| "never".to_owned(), |(seed, _)| format!("seed {seed}"));
    let check = first.and_then(|(_, verdict)| verdict.split(':').next());
    println!("  | {:?} | {} | {seed} | {} |", mistake.area(), mistake.text(), check.unwrap_or_default());
    Ok(check.map(str::to_owned))
}

/// A seed that fails anyway would seem to detect every mistake.
fn check_passes_without(simulator: &Simulator, mistake: Mistake, seed: u64) -> Result<()> {
    let arguments = workload_arguments(mistake);
    let failures = verdicts(&simulator.run_until_failure(seed..seed + 1, &arguments)?);
    ensure!(
        failures.is_empty(),
        "seed {seed} also fails without a mistake, with `{arguments}`: {failures:?}"
    );
    Ok(())
}
