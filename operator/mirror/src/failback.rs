//! Makes a former source that has diverged the copy of its standby, by removing only the ends of its partitions.
//!
//! The topic is made read-only, its cuts are chosen and stored (`plan`), a person approves them, its groups are lowered
//! (`groups`), the brokers truncate it, and it becomes a mirror. Each step is a compare-and-set of the topic's mark or can
//! be repeated, so any worker can continue, and a slow one can truncate nothing that was copied since.

mod boundary;
mod groups;
mod plan;

use std::collections::BTreeMap;

use api::kafka_mirror_link::RemovedRange;
use api::mirror_worker::Problem;
use client::{ClientError, MirrorTopic, Topic};
use env::Env;
use futures::FutureExt;
use model::{Offset, PartitionIndex};

use crate::link::{Link, Session};
use crate::mark::{DIVERGED_SUFFIX, Info};
use crate::problem::{Side, is_unsupported};
use crate::switch::{change, final_ends};
use plan::Truncation;

/// By topic.
pub(crate) type Outcomes = Vec<(String, Result<(), ClientError>)>;

/// A read-only topic, and its cuts.
pub(crate) struct Failback {
    topic: MirrorTopic,
    info: Info,
    truncations: Vec<Truncation>,
    /// Whether no partition is longer than its cut.
    pub(crate) is_truncated: bool,
}

/// Makes a diverged topic read-only. Returns `false`, and changes nothing, if it cannot be truncated.
pub(crate) async fn fence<E: Env>(
    link: &Link<E>,
    source: &Topic,
    copy: &Topic,
    marked: &MirrorTopic,
    info: &Info,
) -> Result<bool, ClientError> {
    if info.end_offsets.is_empty() || copy.partitions.len() > source.partitions.len() {
        return Ok(false);
    }

    let earlier = Info::parse(&marked.mark.info);
    let info = Info {
        truncations: Some(0),
        // If the topic is released and written to, the next fence does not find this one's cuts.
        attempt: link.env().random_u64() as u32,
        replaced: earlier
            .map(|it| Box::new(Info { replaced: None, groups: Vec::new(), end_offsets: Vec::new(), ..it })),
        ..info.clone()
    };

    let fence = [(change(marked, info.mark(format!("{}{DIVERGED_SUFFIX}", link.id()))), BTreeMap::new())];
    match link.target.truncate_mirror_topics(&fence).await.into_iter().try_for_each(|(_, outcome)| outcome) {
        Err(error) if is_unsupported(&error) => Ok(false),
        outcome => outcome.map(|()| true),
    }
}

/// Removes the records past the cuts. The caller has an approval.
pub(crate) async fn truncate<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<Outcomes, Problem> {
    groups::lower(link, topics).boxed().await?;
    let truncation = |Failback { topic, info, truncations, .. }: &&Failback| {
        let info = Info { truncations: info.truncations.map(|count| count.wrapping_add(1)), ..info.clone() };
        let offsets = truncations
            .iter()
            .map(|truncation| (PartitionIndex(truncation.range.partition), Offset(truncation.offset)));
        (change(topic, info.mark(&topic.mark.link)), offsets.collect())
    };

    let changes: Vec<_> = topics.iter().map(truncation).collect();
    let outcomes = link.target.truncate_mirror_topics(&changes).await;
    for (topic, _) in topics.iter().zip(&outcomes).filter(|(_, (_, outcome))| outcome.is_ok()) {
        topic.ranges().for_each(|range| tracing::warn!("removed {range}, as approved"));
    }
    Ok(outcomes)
}

/// Makes topics mirrors that end at their cuts.
pub(crate) async fn adopt<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<Outcomes, Problem> {
    // Again, because a consumer may have committed in between.
    groups::lower(link, topics).boxed().await?;
    let changes: Vec<_> =
        topics.iter().map(|it| change(&it.topic, it.info.adopted().mark(link.id()))).collect();
    Ok(link.target.alter_mirror_topics(&changes).await)
}

impl Failback {
    /// Reads a fenced topic's cuts, or chooses and stores them.
    pub(crate) async fn read<E: Env>(
        session: &Session<'_, E>,
        topic: MirrorTopic,
        mut info: Info,
    ) -> Result<Self, Problem> {
        let link = session.link;
        let store = &session.store;
        let ends = final_ends(&link.target, &topic.mark.link, &topic.name).await;
        let ends = ends.map_err(|error| Side::Target.failed("find the log ends", &error))?;
        let key = format!("cuts/{}/{}", info.copy_id(topic.id), info.attempt);
        let truncations: Vec<Truncation> = match store.get(&key) {
            Some(truncations) => truncations,
            None => {
                let truncations =
                    plan::truncations(link, &topic.name, &ends, &info.end_offsets).boxed().await?;
                let stored = store.put(&[store.record(key, &truncations)]).await;
                stored.map_err(|error| Side::Target.failed("write to the state topic", &error))?;
                truncations
            }
        };

        // A partition that was restored from a backup also lacks tombstones from before the switch.
        if ends.iter().zip(&info.end_offsets).any(|(end, at_switch)| (1..*at_switch).contains(end)) {
            info.switched_at_ms = None;
        }
        let is_made = |truncation: &Truncation| {
            ends.get(truncation.range.partition as usize).is_some_and(|end| *end <= truncation.offset)
        };
        Ok(Self { is_truncated: truncations.iter().all(is_made), topic, info, truncations: truncations })
    }

    pub(crate) fn ranges(&self) -> impl Iterator<Item = RemovedRange> {
        self.truncations.iter().map(|truncation| truncation.range.clone())
    }

    /// For each partition, the offset before which the source has had the same records.
    pub(crate) fn common_ends(&self) -> Vec<i64> {
        let differs = |index| {
            self.truncations
                .iter()
                .any(|truncation| truncation.range.partition == index && truncation.differs_before_switch())
        };
        (0..).zip(&self.info.end_offsets).map(|(index, end)| if differs(index) { 0 } else { *end }).collect()
    }

    /// How many records are lost at most, and a text that changes with them.
    pub(crate) fn loss(&self) -> (u64, String) {
        let offsets =
            Vec::from_iter(self.truncations.iter().map(|truncation| {
                (truncation.range.partition, truncation.offset, truncation.range.last_offset)
            }));
        let count =
            self.truncations.iter().fold(0, |sum, truncation| truncation.records_lost.saturating_add(sum));
        (count, format!("{}:{}:{offsets:?};", self.info.copy_id(self.topic.id), self.info.attempt))
    }
}
