//! Failback: makes a former source that has diverged the copy of its standby, by removing only the ends of its partitions.
//!
//! After a failover (the *switch*), the former source may have records that its standby never got. The link back has the
//! standby as its source and that diverged topic as its target, and takes these steps:
//!
//! 1. [`fence`] makes the diverged topic read-only.
//! 2. [`Failback::read`] chooses where each partition is truncated ([`plan`]), and stores that in the link's state topic.
//! 3. A user approves the loss.
//! 4. [`truncate`] lowers the offsets of the topic's groups ([`groups`]), and has the brokers truncate it.
//! 5. [`adopt`] makes it a mirror topic, and the link continues at its log ends.
//!
//! Guarantees:
//!
//! - Nothing is removed without an approval, and an approval covers only the stored truncations of one fence.
//! - Any worker can continue, because each step can be repeated or is a compare-and-set of the topic's mark.
//! - A slow worker cannot truncate what was copied since, because the mark that it expects is gone by then.

mod boundary;
mod groups;
mod plan;

use std::collections::BTreeMap;

use api::kafka_mirror_link::RemovedRange;
use api::mirror_worker::Problem;
use client::{ClientError, MirrorChange, MirrorTopic, Topic};
use env::Env;
use futures::FutureExt;
use model::{Offset, PartitionIndex};

use crate::link::{Link, Session};
use crate::mark::{DIVERGED_SUFFIX, Info};
use crate::problem::{Side, is_unsupported};
use crate::switch::{change, final_ends};
use plan::Truncation;

/// The result of a step for each topic, by name.
pub(crate) type Outcomes = Vec<(String, Result<(), ClientError>)>;

/// A diverged topic that is read-only, and the truncations that it needs.
pub(crate) struct Failback {
    topic: MirrorTopic,
    /// The content of the topic's mark.
    info: Info,
    /// One for each partition that loses records.
    truncations: Vec<Truncation>,
    /// Whether all truncations have been carried out.
    pub(crate) is_truncated: bool,
}

/// The outcome of an attempt to fence a diverged topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FenceOutcome {
    Fenced,
    /// No truncation can make the topic a copy, or its brokers are too old for one. Nothing was changed.
    NotTruncatable,
}

/// Makes the diverged topic `copy` read-only. `marked` has its current mark, and `info` the log ends at the switch.
pub(crate) async fn fence<E: Env>(
    link: &Link<E>,
    source: &Topic,
    copy: &Topic,
    marked: &MirrorTopic,
    info: &Info,
) -> Result<FenceOutcome, ClientError> {
    let has_extra_partitions = copy.partitions.len() > source.partitions.len();
    if info.end_offsets.is_empty() || has_extra_partitions {
        return Ok(FenceOutcome::NotTruncatable);
    }

    // The topic gets its earlier info back if a user releases it. The large fields are left out,
    // because they would not fit into the mark twice.
    let earlier = Info::parse(&marked.mark.info).map(|earlier| Info {
        replaced: None,
        groups: Vec::new(),
        end_offsets: Vec::new(),
        ..earlier
    });
    let info = Info {
        truncations: Some(0),
        // If the topic is released and written to, the next fence must not find the truncations of this one.
        attempt: link.env().random_u64() as u32,
        replaced: earlier.map(Box::new),
        ..info.clone()
    };
    let mark = info.mark(format!("{}{DIVERGED_SUFFIX}", link.id()));

    // A truncation of no partitions only sets the mark, and fails on brokers that could not truncate later.
    let request = [(change(marked, mark), BTreeMap::new())];
    let outcomes = link.target.truncate_mirror_topics(&request).await;
    match outcomes.into_iter().try_for_each(|(_, outcome)| outcome) {
        Ok(()) => Ok(FenceOutcome::Fenced),
        Err(error) if is_unsupported(&error) => Ok(FenceOutcome::NotTruncatable),
        Err(error) => Err(error),
    }
}

/// Removes the diverged records. The caller has an approval.
pub(crate) async fn truncate<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<Outcomes, Problem> {
    // The offsets are lowered first, which fails while a group that has read the diverged records
    // has members. Such consumers would keep their position in memory, and could skip the records
    // that the link then copies to those offsets.
    groups::lower(link, topics).boxed().await?;

    let requests: Vec<_> = topics.iter().map(|topic| (topic.count_truncation(), topic.new_ends())).collect();
    let outcomes = link.target.truncate_mirror_topics(&requests).await;

    for (topic, (_, outcome)) in topics.iter().zip(&outcomes) {
        if outcome.is_ok() {
            topic.ranges().for_each(|range| tracing::warn!("removed {range}, as approved"));
        }
    }
    Ok(outcomes)
}

/// Makes truncated topics mirror topics of the link.
pub(crate) async fn adopt<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<Outcomes, Problem> {
    assert!(
        topics.iter().all(|topic| topic.is_truncated),
        "a topic with diverged records must not become a copy"
    );

    // A consumer may have committed a higher offset since `truncate` has lowered it.
    groups::lower(link, topics).boxed().await?;
    // This comes last, because the offsets are beyond the log end until the link has written the copy's start.
    groups::raise_to_new_starts(link, topics).boxed().await?;

    let adoption = |failback: &&Failback| change(&failback.topic, failback.info.adopted().mark(link.id()));
    let changes: Vec<_> = topics.iter().map(adoption).collect();
    Ok(link.target.alter_mirror_topics(&changes).await)
}

impl Failback {
    /// Reads the truncations of a fenced topic, or chooses and stores them.
    pub(crate) async fn read<E: Env>(
        session: &Session<'_, E>,
        topic: MirrorTopic,
        mut info: Info,
    ) -> Result<Self, Problem> {
        let ends = final_ends(&session.link.target, &topic.mark.link, &topic.name).await;
        let ends = ends.map_err(|error| Side::Target.failed("find the log ends", &error))?;
        let ends: Vec<Offset> = ends.into_iter().map(Offset).collect();
        let ends_at_switch: Vec<Offset> = info.end_offsets.iter().copied().map(Offset).collect();

        // The truncations are chosen once and stored. Choosing them again could change them as
        // retention proceeds or after some were carried out, and with them the approval.
        let store = &session.store;
        let key = format!("cuts/{}/{}", info.copy_id(topic.id), info.attempt);
        let truncations: Vec<Truncation> = match store.get(&key) {
            Some(stored) => stored,
            None => {
                let chosen =
                    plan::truncations(session.link, &topic.name, &ends, &ends_at_switch).boxed().await?;
                let written = store.put(&[store.record(key, &chosen)]).await;
                written.map_err(|error| Side::Target.failed("write to the state topic", &error))?;
                chosen
            }
        };

        // A partition that is shorter than at the switch was restored from a backup, and also lacks earlier tombstones.
        let is_restored =
            ends.iter().zip(&ends_at_switch).any(|(end, at_switch)| Offset(0) < *end && end < at_switch);
        if is_restored {
            info.switched_at_ms = None;
        }

        let is_truncated = truncations.iter().all(|truncation| {
            let end = ends.get(truncation.range.partition as usize);
            end.is_some_and(|end| *end <= truncation.new_end())
        });
        Ok(Self { topic, info, truncations, is_truncated })
    }

    /// The offsets that each partition loses.
    pub(crate) fn ranges(&self) -> impl Iterator<Item = RemovedRange> {
        self.truncations.iter().map(|truncation| truncation.range.clone())
    }

    /// For each partition, the offset before which the source has had the same records.
    pub(crate) fn common_ends(&self) -> Vec<i64> {
        let mut ends = self.info.end_offsets.clone();
        for truncation in &self.truncations {
            if truncation.differs_before_switch()
                && let Some(end) = ends.get_mut(truncation.range.partition as usize)
            {
                *end = 0;
            }
        }
        ends
    }

    /// How many records are lost at most, and a text that changes with them. Approvals are derived from that text, so its
    /// form must not change.
    pub(crate) fn loss(&self) -> (u64, String) {
        let mut record_count: u64 = 0;
        let mut offsets = Vec::new();
        for truncation in &self.truncations {
            record_count = record_count.saturating_add(truncation.records_lost);
            offsets.push((truncation.range.partition, truncation.new_end().0, truncation.range.last_offset));
        }

        let copy_id = self.info.copy_id(self.topic.id);
        (record_count, format!("{copy_id}:{}:{offsets:?};", self.info.attempt))
    }

    /// The change of the mark that accompanies a truncation. It makes the brokers reject a late
    /// duplicate of the request.
    fn count_truncation(&self) -> MirrorChange {
        let count = self.info.truncations.map(|count| count.wrapping_add(1));
        let info = Info { truncations: count, ..self.info.clone() };
        change(&self.topic, info.mark(&self.topic.mark.link))
    }

    fn new_ends(&self) -> BTreeMap<PartitionIndex, Offset> {
        self.truncations
            .iter()
            .map(|truncation| (PartitionIndex(truncation.range.partition), truncation.new_end()))
            .collect()
    }
}
