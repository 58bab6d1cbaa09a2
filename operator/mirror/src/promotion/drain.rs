//! Finds out whether the copies of fenced topics are complete. Neither cluster takes writes meanwhile, so each request
//! covers all topics.

use std::collections::BTreeMap;

use api::mirror_worker::Problem;
use client::OffsetSpec;
use env::Env;
use model::{ErrorCode, TopicPartition};

use super::Candidate;
use crate::lag::{held_back, offsets};
use crate::link::Link;
use crate::mark::{Ends, FENCE_SUFFIX};
use crate::problem::Side;
use crate::switch::{TopicEnds, all_final_ends, by_topic, partitions};
use crate::topics::Discovery;

/// Notes which of the fenced topics are drained, and returns what holds up the others.
pub(super) async fn measure<E: Env>(
    link: &Link<E>,
    found: &Discovery,
    candidates: &mut [Candidate],
) -> Vec<Problem> {
    let mut by_fence: BTreeMap<Option<String>, Vec<String>> = BTreeMap::new();
    for it in candidates.iter().filter(|it| it.topic.is_fenced() && it.route.is_some()) {
        let owner = it.source.as_ref().map(|source| source.mark.link.clone());
        by_fence
            .entry(owner.filter(|owner| owner.ends_with(FENCE_SUFFIX)))
            .or_default()
            .push(it.copy.name.clone());
    }

    let mut sources = TopicEnds::new();
    for (fence, names) in by_fence {
        sources.extend(match fence {
            Some(fence) => all_final_ends(&link.source, &fence, names).await,
            None => {
                let topics = names.iter().filter_map(|name| found.source.metadata.topics.get(name));
                let all: Vec<TopicPartition> =
                    topics.flat_map(|topic| partitions(&topic.name, topic.partitions.len())).collect();
                by_topic(offsets(&link.source, &all, OffsetSpec::Latest).await)
            }
        });
    }

    let mut copies = all_final_ends(&link.target, link.id(), sources.keys().cloned().collect()).await;
    let mut problems = Vec::new();
    let mut behind = BTreeMap::new();
    for it in candidates {
        let name = &it.copy.name;
        let mut fail = |problem| problems.push(Problem { topic: Some(name.clone()), ..problem });
        match sources.remove(name).zip(copies.remove(name)) {
            None => {}
            Some((Err(error), _)) => fail(Side::Source.failed("find the final offsets", &error)),
            Some((_, Err(error))) if error.code() == Some(ErrorCode::ProducerFenced) => {}
            Some((_, Err(error))) => fail(Side::Target.failed("find the log ends", &error)),
            Some((Ok(ends), Ok(copied))) => {
                it.ends = Some(copied.clone());
                it.topic.is_drained =
                    copied.len() >= ends.len() && Ends::from_offsets(&copied) == Ends::from_offsets(&ends);
                let positions = partitions(name, ends.len()).into_iter().zip(copied.into_iter().zip(ends));
                behind.extend(positions.filter(|(_, (copied, end))| copied < end));
            }
        }
    }

    let mut held = if behind.is_empty() { Vec::new() } else { held_back(&link.source, &behind).await };
    held.dedup_by(|a, b| a.topic == b.topic);
    [problems, held].concat()
}
