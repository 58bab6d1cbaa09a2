//! Finds out whether the copies of fenced topics are *drained*: whether they have the source's log
//! ends.
//!
//! The source's ends are read first, from leaders that have seen the fence, so no record can follow
//! them. A leader that has not seen it could still acknowledge a record after its end was read, and
//! the promotion would lose that record. Neither cluster takes writes meanwhile, so each request
//! covers all topics.

use std::collections::BTreeMap;

use api::mirror_worker::Problem;
use client::OffsetSpec;
use env::Env;
use model::{ErrorCode, TopicPartition};

use super::candidate::Candidate;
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
    let mut sources = source_ends(link, found, candidates).await;
    let mut copies = all_final_ends(&link.target, link.id(), sources.keys().cloned().collect()).await;

    let mut problems = Vec::new();
    let mut behind = BTreeMap::new();
    for candidate in candidates {
        let name = &candidate.copy.name;
        let mut report = |problem| problems.push(Problem { topic: Some(name.clone()), ..problem });

        let Some(both_ends) = sources.remove(name).zip(copies.remove(name)) else { continue };
        match both_ends {
            (Err(error), _) => report(Side::Source.failed("find the final offsets", &error)),
            // A leader does not have this link as the copy's owner. The next round reads the mark again.
            (_, Err(error)) if error.code() == Some(ErrorCode::ProducerFenced) => {}
            (_, Err(error)) => report(Side::Target.failed("find the log ends", &error)),
            (Ok(source_ends), Ok(copy_ends)) => {
                let has_all_partitions = copy_ends.len() >= source_ends.len();
                candidate.topic.is_drained =
                    has_all_partitions && Ends::from_offsets(&copy_ends) == Ends::from_offsets(&source_ends);
                candidate.ends = Some(copy_ends.clone());

                let partitions = partitions(name, source_ends.len());
                let positions = partitions.into_iter().zip(copy_ends.into_iter().zip(source_ends));
                behind.extend(positions.filter(|(_, (copy_end, source_end))| copy_end < source_end));
            }
        }
    }

    if !behind.is_empty() {
        let mut open_transactions = held_back(&link.source, &behind).await;
        open_transactions.dedup_by(|next, previous| next.topic == previous.topic);
        problems.extend(open_transactions);
    }
    problems
}

/// The log ends of the fenced sources that are being copied.
async fn source_ends<E: Env>(link: &Link<E>, found: &Discovery, candidates: &[Candidate]) -> TopicEnds {
    let mut by_fence: BTreeMap<Option<&str>, Vec<String>> = BTreeMap::new();
    for candidate in candidates {
        if candidate.topic.is_fenced() && candidate.route.is_some() {
            let owner = candidate.source.as_ref().map(|source| source.mark.link.as_str());
            let fence = owner.filter(|owner| owner.ends_with(FENCE_SUFFIX));
            by_fence.entry(fence).or_default().push(candidate.copy.name.clone());
        }
    }

    let mut ends = TopicEnds::new();
    for (fence, names) in by_fence {
        if let Some(fence) = fence {
            ends.extend(all_final_ends(&link.source, fence, names).await);
        } else {
            // These topics have no fence, only a user's confirmation that their producers are
            // stopped.
            let topics = names.iter().filter_map(|name| found.source.metadata.topics.get(name));
            let all: Vec<TopicPartition> =
                topics.flat_map(|topic| partitions(&topic.name, topic.partitions.len())).collect();
            ends.extend(by_topic(offsets(&link.source, &all, OffsetSpec::Latest).await));
        }
    }
    ends
}
