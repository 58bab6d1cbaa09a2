//! What holds up a promotion, and for how long it has.
//!
//! Before the fence, a topic with a problem *blocks* all others, which costs nothing. After it, both clusters are read-only,
//! so every holdup is timed: a long one is reported, and cancels a promotion that has been reverted.

use std::collections::BTreeSet;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason, TopicState};
use env::Env;
use model::Instant;

use super::candidate::Candidate;
use super::step::{Delay, FAILURE_LIMIT, Fence};
use crate::link::{Link, Session};
use crate::mark::Ends;
use crate::peers::Health;
use crate::problem::{for_link, for_topic, some_of};
use crate::topics::Round;

/// Times the holdups of the fenced topics.
#[derive(Default)]
pub(super) struct HoldupTimer {
    current: Option<Holdup>,
    /// The sum of the fenced topics' log ends on the target in the last round. It changes while they are being copied.
    log_end_sum: u64,
}

#[derive(Clone, Copy)]
struct Holdup {
    cause: Cause,
    since: Instant,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Cause {
    Failure,
    OpenTransactions,
}

impl HoldupTimer {
    pub(super) fn delay(&self, now: Instant) -> Option<Delay> {
        let Holdup { cause, since } = self.current?;
        let duration = now.saturating_since(since);
        match cause {
            Cause::Failure => Some(Delay::FailedRequest(duration)),
            Cause::OpenTransactions => Some(Delay::Transaction(duration)),
        }
    }

    /// Updates the timer with a round and its known `holdups`. Returns a problem for each copy that
    /// has long been stalled without a known cause.
    pub(super) fn update(
        &mut self,
        candidates: &[Candidate],
        holdups: &[Problem],
        now: Instant,
    ) -> Vec<Problem> {
        let fenced: Vec<&Candidate> =
            candidates.iter().filter(|candidate| candidate.topic.is_fenced()).collect();

        // Whatever the cause is, a copy that does not advance must not keep both clusters read-only.
        let log_end_sum = log_end_sum(&fenced);
        let is_stalled = log_end_sum == self.log_end_sum && holdups.is_empty();
        self.log_end_sum = log_end_sum;

        let has_failing_copy = fenced.iter().any(|Candidate { topic, .. }| {
            topic.health != Health::Copying || (is_stalled && !topic.is_drained)
        });
        let cause =
            if has_failing_copy || holdups.iter().any(|problem| problem.reason != Reason::OpenTransaction) {
                Cause::Failure
            } else if !holdups.is_empty() {
                Cause::OpenTransactions
            } else {
                self.current = None;
                return Vec::new();
            };

        let since = match self.current {
            Some(earlier) if earlier.cause == cause => earlier.since,
            _ => now,
        };
        self.current = Some(Holdup { cause, since });

        if !is_stalled || now.saturating_since(since) < FAILURE_LIMIT {
            return Vec::new();
        }
        let stalled = fenced
            .iter()
            .filter(|Candidate { topic, .. }| topic.health == Health::Copying && !topic.is_drained);
        stalled.map(|candidate| stalled_copy(&candidate.copy.name)).collect()
    }
}

fn log_end_sum(candidates: &[&Candidate]) -> u64 {
    let known_ends = candidates.iter().filter_map(|candidate| candidate.ends.as_deref());
    known_ends.map(|ends| Ends::from_offsets(ends).sum).fold(0, u64::wrapping_add)
}

fn stalled_copy(topic: &str) -> Problem {
    let message = format!(
        "topic {topic} is read-only on both clusters, and its copy does not reach the source's end; revert the \
         promotion to make the source writable, or fail over"
    );
    for_topic(Reason::SourceUnavailable, topic, message)
}

/// The topics that are to be promoted, and need a user's action first.
pub(super) fn blocking_topics<E: Env>(
    link: &Link<E>,
    round: &Round,
    candidates: &[Candidate],
) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for (name, state) in &round.states {
        if *state == TopicState::Failed && link.config.settings.state_of(name) == LinkState::Promoted {
            names.insert(name.clone());
        }
    }

    for Candidate { topic, copy, .. } in candidates {
        if topic.is_desired && (topic.health == Health::Stopped || topic.fence == Fence::Impossible) {
            names.insert(copy.name.clone());
        }
    }
    names
}

/// The warning that the `blocking` topics stop the promotion, unless their own problems say all that there is to say.
pub(super) fn blocked_warning<E: Env>(
    session: &Session<'_, E>,
    candidates: &[Candidate],
    blocking: &BTreeSet<String>,
) -> Option<Problem> {
    let waits_unexplained = |candidate: &Candidate| {
        if !blocking.contains(&candidate.copy.name) {
            return candidate.topic.is_desired;
        }

        // A problem says by itself that its topic is not promoted, and a warning does not.
        let mut findings = candidate.route.iter().flat_map(|route| session.findings(&route.copy_id).all());
        findings.any(|finding| finding.holds_promotion())
    };
    if blocking.is_empty() || !candidates.iter().any(waits_unexplained) {
        return None;
    }

    let message = format!(
        "no topic is promoted while these have problems, or may lack tombstones or records: {}; fix those, or to \
         promote the others alone, exclude these or fail them over in topics.overrides",
        some_of(blocking)
    );
    Some(for_link(Reason::PromotionBlocked, message))
}
