//! Gives a group that reads a copy of one of the target's topics an offset in the original, in mode MirrorMaker2.
//!
//! The link in the opposite direction made that copy. Its offset syncs translate an offset back, and its checkpoints show
//! which offsets it has committed itself. It may be MirrorMaker 2, and is assumed to have this link's aliases, separator
//! and location of offset syncs.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use api::kafka_mirror_link::{LinkState, OffsetSyncs};
use api::mirror_worker::{MirrorMaker2Names, Reason};
use client::{Client, ClientError, OffsetCommit, OffsetSpec};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{ErrorCode, Offset, TopicPartition, Uuid};

use crate::link::{Link, Session, has_members, offsets_of};
use crate::mm2::formats::{parse_checkpoint, parse_sync};
use crate::offset_map::OffsetMap;
use crate::problem::{for_link, some_of};
use crate::store::{first_partition, read_to_end};
use crate::{lag, retries};

/// The start of the metadata of an offset that was translated back. Such an offset is not copied forward again.
///
/// The offset in the copy follows as 16 hex digits. That makes it valid base64, which Kafka Streams expects.
pub(crate) const RETURNED_PREFIX: &str = "ottlaEch";

const CONCURRENT_GROUPS: usize = 8;
/// The interval after a denied request. It is long because brokers log every denial.
const DENIED_INTERVAL: Duration = Duration::from_secs(60);

/// What is known of one group in one partition.
#[derive(Clone, Debug)]
struct Facts {
    /// The group's offset in the copy, on the source.
    in_copy: i64,
    has_members_on_source: bool,
    /// The highest offset that the opposite link may have committed there.
    checkpoint: Option<i64>,
    /// The offset in the original after the last record that the group is known to have read.
    translated: Option<i64>,
    /// The original's log start and end.
    log: Range<i64>,
    /// The group's offset in the original, and the offset in the copy that it was translated from, if it was.
    current: Option<(i64, Option<i64>)>,
}

/// The offset to commit in the original, if any.
fn decide(facts: &Facts) -> Option<i64> {
    let Facts { in_copy, log, .. } = facts;
    // An offset past the end shows that the original has lost records, and may have others in their place.
    let offset = facts.translated.filter(|offset| *offset <= log.end).unwrap_or(log.start).max(log.start);
    // Translating the opposite link's own commit back would undo a reset or a deletion of the group on the target.
    let is_echo = facts.checkpoint.is_some_and(|checkpoint| *in_copy <= checkpoint);
    let replaces = match facts.current {
        None => !is_echo || facts.has_members_on_source,
        Some((current, None)) => !is_echo && offset > current,
        Some((current, Some(from))) => *in_copy < from || offset > current || current > log.end,
    };
    replaces.then_some(offset)
}

fn metadata(in_copy: i64) -> String {
    format!("{RETURNED_PREFIX}{in_copy:016x}")
}

fn translated_from(metadata: &str) -> Option<i64> {
    i64::from_str_radix(metadata.strip_prefix(RETURNED_PREFIX)?, 16).ok()
}

/// A failed request, and the permission that it needs.
struct FailedRequest {
    right: String,
    error: ClientError,
}

fn needs(right: String) -> impl FnOnce(ClientError) -> FailedRequest {
    |error| FailedRequest { right, error }
}

/// How far one of the opposite link's topics was read.
#[derive(Default)]
struct Cursor {
    topic_id: Uuid,
    position: Offset,
}

impl Cursor {
    /// Passes the new records to `visit`. A topic that does not exist has none.
    async fn read<E: Env>(
        &mut self,
        (client, side): (&Client<E>, &str),
        topic: String,
        visit: impl FnMut(&[u8], &[u8]) + Send,
    ) -> Result<(), FailedRequest> {
        let failed = needs(format!("Read on topic {topic} on the {side}"));
        match client.describe_topics(std::slice::from_ref(&topic)).await.pop().map(|(_, found)| found) {
            Some(Ok(found)) if found.id == self.topic_id => {}
            Some(Ok(found)) => *self = Self { topic_id: found.id, position: Offset(0) },
            Some(Err(error)) if error.code() != Some(ErrorCode::UnknownTopicOrPartition) => {
                return Err(failed(error));
            }
            _ => return Ok(()),
        }
        read_to_end(client, &first_partition(&topic), &mut self.position, visit).await.map_err(failed)
    }
}

/// The checkpointed offset in the copy, by group and partition of the copy.
type Checkpoints = BTreeMap<(String, TopicPartition), i64>;

/// What the opposite link has published.
#[derive(Default)]
struct Opposite {
    cursors: [Cursor; 2],
    /// From offsets in the copy to offsets in the original, by partition of the original.
    maps: BTreeMap<TopicPartition, OffsetMap>,
    checkpoints: Checkpoints,
}

impl Opposite {
    /// Reads the new records, and returns the highest checkpoints since the previous call. An
    /// advance has its checkpoint before its commit and a rewind after, so they cover every commit
    /// of the opposite link that was fetched between the calls.
    async fn read<E: Env>(
        &mut self,
        link: &Link<E>,
        names: &MirrorMaker2Names,
    ) -> Result<Checkpoints, FailedRequest> {
        let source = (&link.source, "source");
        let target = (&link.target, "target");
        let opposite = MirrorMaker2Names {
            source_alias: names.target_alias.clone(),
            target_alias: names.source_alias.clone(),
            settings: names.settings.clone(),
        };

        let mut highest = self.checkpoints.clone();
        let visit = |key: &[u8], value: &[u8]| {
            let Some((key, (_, offset))) = parse_checkpoint(key, value) else { return };
            highest.entry(key.clone()).and_modify(|known| *known = offset.max(*known)).or_insert(offset);
            self.checkpoints.insert(key, offset);
        };
        self.cursors[0].read(source, opposite.checkpoints_topic(), visit).await?;

        let visit = |key: &[u8], value: &[u8]| {
            let Some((partition, (original, copy))) = parse_sync(key, value) else { return };
            self.maps.entry(partition).or_default().add(copy + 1, original + 1, 0);
        };
        let location = names.settings.offset_syncs;
        let side = if location == OffsetSyncs::Target { source } else { target };
        self.cursors[1].read(side, opposite.offset_syncs_topic(location), visit).await?;
        Ok(highest)
    }
}

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let settings = &session.link.config.settings;
    let is_active = settings.state != LinkState::Paused && !settings.groups.include.is_empty();
    let Some(names) = link.mm2.as_ref().filter(|_| is_active) else { return };
    let interval = Duration::from_secs(settings.groups.interval_seconds.into());
    let mut opposite = Opposite::default();
    session.routes().await;

    loop {
        let mut next = link.env().now() + interval;
        let originals = session.returning.lock().clone();
        let failures = round(link, names, &originals, &mut opposite).await.unwrap_or_else(|failure| {
            if failure.error.is_denied() {
                next = next.max(link.env().now() + DENIED_INTERVAL);
            }
            vec![failure]
        });
        let (denials, others): (Vec<_>, Vec<_>) =
            failures.into_iter().partition(|failure| failure.error.is_denied());
        // A group with members on the target keeps its own offsets.
        let error = others.iter().map(|failure| &failure.error).find(|error| !has_members(error));
        retries::note(link, "translate group offsets back", error);

        let rights = BTreeSet::from_iter(denials.into_iter().map(|failure| failure.right));
        let warning = (!rights.is_empty()).then(|| {
            let message = format!(
                "groups that read copies of the target's topics ({}) get no offsets in the originals, and can skip \
                 records when they move to the target; give the link's user {}",
                some_of(originals.keys()),
                some_of(rights)
            );
            for_link(Reason::GroupsNotTranslatedBack, message)
        });
        link.monitor.set("returning", Vec::new(), warning.into_iter().collect());
        link.env().sleep_until(next).await;
    }
}

/// Translates the offsets of all groups once, and returns the failures that concern only some of them.
async fn round<E: Env>(
    link: &Link<E>,
    names: &MirrorMaker2Names,
    originals: &BTreeMap<String, String>,
    opposite: &mut Opposite,
) -> Result<Vec<FailedRequest>, FailedRequest> {
    if originals.is_empty() {
        return Ok(Vec::new());
    }

    let listed = link.source.list_groups(&[], &[]).await;
    let mut groups = listed.map_err(needs("Describe on the source cluster".to_owned()))?;
    groups.retain(|group| link.selects_group(group));

    let fetches: Vec<_> = groups.iter().map(|group| offsets_of(&link.source, &group.id).boxed()).collect();
    let fetched: Vec<_> = stream::iter(fetches).buffered(CONCURRENT_GROUPS).collect().boxed().await;
    let mut failures = Vec::new();
    let mut read = Vec::new();
    for (group, offsets) in groups.iter().zip(fetched) {
        let offsets = offsets.map_err(needs(format!("Describe on group {} on the source", group.id)));
        for (copy, commit) in offsets.map_err(|failure| failures.push(failure)).unwrap_or_default() {
            let Some(original) = originals.get(&copy.topic) else { continue };
            read.push((group, TopicPartition::new(original, copy.partition), copy, commit.offset.0));
        }
    }

    if read.is_empty() {
        return Ok(failures);
    }

    // The checkpoints are read after the offsets. In the other order, the opposite link could
    // commit in between, and its own commit would be translated back as if a consumer had made it.
    let checkpoints = opposite.read(link, names).await?;
    let logs =
        logs(link, read.iter().map(|(_, original, ..)| original.clone()).collect(), &mut failures).await;
    let mut by_group: BTreeMap<&str, BTreeMap<TopicPartition, Facts>> = BTreeMap::new();
    for (group, original, copy, in_copy) in read {
        let Some(log) = logs.get(&original).cloned() else { continue };
        let facts = Facts {
            in_copy,
            has_members_on_source: !["", "Empty", "Dead"].contains(&group.state.as_str()),
            checkpoint: checkpoints.get(&(group.id.clone(), copy)).copied(),
            translated: opposite.maps.get(&original).and_then(|map| map.translate(in_copy)),
            log,
            current: None,
        };
        by_group.entry(&group.id).or_default().insert(original, facts);
    }

    let commits: Vec<_> =
        by_group.into_iter().map(|(group, facts)| commit(&link.target, group, facts).boxed()).collect();
    let outcomes: Vec<_> = stream::iter(commits).buffered(CONCURRENT_GROUPS).collect().boxed().await;
    failures.extend(outcomes.into_iter().flatten());
    Ok(failures)
}

/// The log starts and ends of the originals.
async fn logs<E: Env>(
    link: &Link<E>,
    originals: BTreeSet<TopicPartition>,
    failures: &mut Vec<FailedRequest>,
) -> BTreeMap<TopicPartition, Range<i64>> {
    let originals = Vec::from_iter(originals);
    let starts = lag::offsets(&link.target, &originals, OffsetSpec::Earliest).await;
    let mut ends = lag::offsets(&link.target, &originals, OffsetSpec::Latest).await;
    let mut logs = BTreeMap::new();
    for (partition, start) in starts {
        let Some(end) = ends.remove(&partition) else { continue };
        match start.and_then(|start| Ok(start..end?)) {
            Ok(log) => drop(logs.insert(partition, log)),
            Err(error) => failures.push(FailedRequest { right: reading(&partition), error }),
        }
    }
    logs
}

fn reading(original: &TopicPartition) -> String {
    format!("Read on topic {} on the target", original.topic)
}

/// Commits the offsets that are to replace the group's in the originals. The coordinator rejects
/// them if the group has members.
async fn commit<E: Env>(
    target: &Client<E>,
    group: &str,
    partitions: BTreeMap<TopicPartition, Facts>,
) -> Vec<FailedRequest> {
    let group_right = || format!("Read on group {group} on the target");
    let current = match offsets_of(target, group).await {
        Ok(current) => current,
        Err(error) => return vec![FailedRequest { right: group_right(), error }],
    };

    let mut commits = BTreeMap::new();
    for (original, mut facts) in partitions {
        facts.current =
            current.get(&original).map(|commit| (commit.offset.0, translated_from(&commit.metadata)));
        if let Some(offset) = decide(&facts) {
            let commit = OffsetCommit { metadata: metadata(facts.in_copy), ..Offset(offset).into() };
            commits.insert(original, commit);
        }
    }

    let failure = |(original, outcome): (TopicPartition, Result<(), ClientError>)| {
        let error = outcome.err()?;
        let is_topic = error.code() == Some(ErrorCode::TopicAuthorizationFailed);
        Some(FailedRequest { right: if is_topic { reading(&original) } else { group_right() }, error })
    };
    target.commit_offsets(group, &commits).await.into_iter().filter_map(failure).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_in_the_original_skips_nothing_and_undoes_no_reset() {
        // The group is at 50 in the copy, and the original has the offsets 100 to 199.
        for (case, checkpoint, translated, current, expected) in [
            ("the first offset", None, Some(150), None, Some(150)),
            ("no sync", None, None, None, Some(100)),
            ("deleted records", None, Some(70), None, Some(100)),
            ("all was read", None, Some(200), None, Some(200)),
            ("a truncated original", None, Some(201), None, Some(100)),
            ("a consumer's lower offset", Some(20), Some(150), Some((120, None)), Some(150)),
            ("a consumer's higher offset", None, Some(150), Some((170, None)), None),
            ("an echo after a reset", Some(50), Some(150), Some((120, None)), None),
            ("an echo after a deletion", Some(60), Some(150), None, None),
            ("no change", None, Some(150), Some((150, Some(50))), None),
            ("a later sync", None, Some(150), Some((140, Some(50))), Some(150)),
            ("progress", None, Some(150), Some((140, Some(40))), Some(150)),
            ("progress, and compacted syncs", None, None, Some((140, Some(40))), None),
            ("a reset", None, Some(150), Some((180, Some(80))), Some(150)),
            ("a reset to before a checkpoint", Some(60), Some(150), Some((180, Some(80))), Some(150)),
            ("its own offset past the end", None, Some(150), Some((230, Some(50))), Some(150)),
        ] {
            let facts = Facts {
                in_copy: 50,
                has_members_on_source: false,
                checkpoint,
                translated,
                log: 100..200,
                current,
            };
            assert_eq!(decide(&facts), expected, "{case}");

            // The offset on the target has expired since the group moved.
            let moved = Facts { has_members_on_source: true, current: None, ..facts };
            assert!(decide(&moved).is_some(), "{case}");
        }
    }

    #[test]
    fn the_metadata_has_the_offset_in_the_copy() {
        assert_eq!(metadata(255), "ottlaEch00000000000000ff");
        assert_eq!(["ottlaEch00000000000000ff", "ff", ""].map(translated_from), [Some(255), None, None]);
    }
}
