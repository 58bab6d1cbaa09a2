//! Warns when a copy in mode OffsetPreserving starts after records that its source still has.
//!
//! Equal log ends do not make a promotion lossless. A former source may have deleted records under its old retention, which
//! its standby has kept; and a copy's own retention may pass a group that is behind on the source. A log cannot grow at its
//! start, so only a new copy gets such records back.
//!
//! The records count only if a group has not read them, or the copy's retention would keep them. Otherwise the copy has
//! merely deleted a segment sooner than its source.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::mirror_worker::{Problem, Reason};
use client::{ClientError, IsolationLevel, OffsetSpec};
use env::Env;
use model::retention::{CleanupPolicy, Retention};
use model::{TimestampMs, TopicPartition};

use crate::copier::configs;
use crate::findings::Finding;
use crate::lag::offsets;
use crate::link::Session;
use crate::problem::{Side, some_of};
use crate::route::Route;

/// Records count as expired within this share of `retention.ms` before their time. A segment of the copy lacks the source's
/// markers, so it can be older than its last offsets are on the source, and clocks differ.
const MARGIN_DIVISOR: i64 = 10;

/// The groups whose offsets on the source are before the start of a partition's copy.
pub(crate) type GroupsBehind = BTreeMap<TopicPartition, BTreeSet<String>>;

type Routes = BTreeMap<String, Arc<Route>>;
type Failure = (Side, ClientError);

/// The stored warnings of these copies.
pub(crate) fn warnings<E: Env>(session: &Session<'_, E>, routes: &Routes) -> Vec<Problem> {
    let mut warnings = Vec::new();
    for route in routes.values() {
        let findings = session.findings(&route.copy_id).all();
        let late_starts = findings.iter().filter(|finding| finding.reason == Reason::CopyStartsLater);
        warnings.extend(late_starts.map(|finding| finding.reported(&route.source)));
    }
    warnings
}

/// Raises and clears the warnings. Unless `behind` has all groups, a warning that stands is left as it is.
pub(crate) async fn compare<E: Env>(
    session: &Session<'_, E>,
    routes: &Routes,
    behind: &GroupsBehind,
    knows_all_groups: bool,
) -> Result<(), Failure> {
    let late_starts = late_starts(session, routes).await?;
    let retained = with_retained_records(session, routes, &late_starts).await?;

    for route in routes.values() {
        let findings = session.findings(&route.copy_id);
        for partition in route.source_partitions() {
            let index = Some(partition.partition.0);
            let known = findings.get(index, Reason::CopyStartsLater);
            if known.is_some() && !knows_all_groups {
                continue;
            }

            let groups = behind.get(&partition);
            let needs_new_copy = retained.contains(&partition);
            let start = late_starts.get(&partition).filter(|_| needs_new_copy || groups.is_some());
            let found = start.map(|start| warning(&partition, *start, groups, needs_new_copy));
            // An acceptance covers only the groups that its warning was about.
            match (found.filter(|found| !findings.was_cleared(found)), known) {
                (Some(found), _) => session.raise(&route.copy_id, &found),
                // No user has accepted this warning. It is cleared without its offsets, so that the
                // same offsets can raise it again.
                (None, Some(known)) => findings.clear(&Finding { offsets: (0, 0), ..known }),
                (None, None) => {}
            }
        }
    }
    Ok(())
}

/// The log start of each copy that is after its source's.
async fn late_starts<E: Env>(
    session: &Session<'_, E>,
    routes: &Routes,
) -> Result<BTreeMap<TopicPartition, i64>, Failure> {
    let link = session.link;
    let partitions = Vec::from_iter(routes.values().flat_map(|route| route.source_partitions()));

    // The copies' starts come first. Otherwise one that follows a deletion on its source could seem to be ahead of it.
    let mut starts = BTreeMap::new();
    for (partition, start) in offsets(&link.target, &partitions, OffsetSpec::Earliest).await {
        let start = start.map_err(|error| (Side::Target, error))?;
        starts.extend((start > 0).then_some((partition, start)));
    }

    let partitions = Vec::from_iter(starts.keys().cloned());
    for (partition, source_start) in offsets(&link.source, &partitions, OffsetSpec::Earliest).await {
        let source_start = source_start.map_err(|error| (Side::Source, error))?;
        if starts.get(&partition).is_some_and(|start| *start <= source_start) {
            starts.remove(&partition);
        }
    }
    Ok(starts)
}

/// The partitions whose copies lack records that their own retention would keep.
async fn with_retained_records<E: Env>(
    session: &Session<'_, E>,
    routes: &Routes,
    late_starts: &BTreeMap<TopicPartition, i64>,
) -> Result<BTreeSet<TopicPartition>, Failure> {
    let link = session.link;
    // With `startFrom: Latest`, the earlier records were left out on purpose.
    let is_from_earliest =
        |partition: &&TopicPartition| partition.partition.0 >= routes[&partition.topic].latest;
    let partitions = Vec::from_iter(late_starts.keys().filter(is_from_earliest).cloned());
    if partitions.is_empty() {
        return Ok(BTreeSet::new());
    }

    let configs =
        configs(&link.target, &partitions, &["cleanup.policy", "retention.ms", "retention.bytes"]).await;
    let now = link.env().wall_clock();
    let mut retained = BTreeSet::new();
    let mut lookups = BTreeMap::new();
    for partition in partitions {
        let missing = || Err(ClientError::NotAvailable(format!("no configs of topic {}", partition.topic)));
        let configs = configs.get(&partition.topic).cloned().unwrap_or_else(missing);
        match retention_of(&configs.map_err(|error| (Side::Target, error))?) {
            // With a size limit, the copy has deleted whatever did not fit, and a new one would do
            // the same.
            Retention { bytes: Some(_), .. } => {}
            Retention { ms: None, .. } => drop(retained.insert(partition)),
            Retention { ms: Some(ms), .. } => {
                let kept_from = now.0.saturating_sub(ms - ms / MARGIN_DIVISOR).max(0);
                lookups.insert(partition, OffsetSpec::At(TimestampMs(kept_from)));
            }
        }
    }

    for (partition, listed) in link.source.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await {
        let first_kept = listed.map_err(|error| (Side::Source, error))?.offset;
        if first_kept.is_some_and(|offset| offset.0 < late_starts[&partition]) {
            retained.insert(partition);
        }
    }
    Ok(retained)
}

fn retention_of(configs: &BTreeMap<String, String>) -> Retention {
    let number = |key: &str| configs.get(key).and_then(|value| value.parse().ok()).unwrap_or(-1);
    let policy = CleanupPolicy::parse(configs.get("cleanup.policy").map_or("delete", String::as_str));
    Retention::from_configs(policy, number("retention.ms"), number("retention.bytes"))
}

/// The warning about a copy that starts at `start`. Its message has nothing that changes while that
/// start stays, or an acceptance would be out of date at once.
fn warning(
    partition: &TopicPartition,
    start: i64,
    groups: Option<&BTreeSet<String>>,
    needs_new_copy: bool,
) -> Finding {
    let mut message = format!(
        "the copy of {partition} starts at offset {start}, and lacks earlier records that the source has"
    );
    if let Some(groups) = groups {
        message.push_str(&format!(", which these groups would skip: {}", some_of(groups)));
    }

    let remedy = if needs_new_copy {
        "approve the new copy that the link's status offers"
    } else {
        "let those groups read them on the source, or delete their offsets"
    };
    let message = format!(
        "{message}; before a promotion, {remedy} (docs/operations/disaster-recovery.md#a-copy-that-starts-later)"
    );
    let groups = groups.cloned().unwrap_or_default();
    Finding {
        needs_new_copy,
        groups,
        ..Finding::new(Reason::CopyStartsLater, partition, (0, start), message)
    }
}
