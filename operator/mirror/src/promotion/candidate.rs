//! Finds the topics that take part in a promotion, from what the round has read of both clusters.
//! This module makes no requests.

use std::cell::LazyCell;
use std::sync::Arc;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, TopicState};
use client::MirrorTopic;
use env::Env;

use super::fence::{self, FenceRefusals};
use super::step::{Delay, Fence, Topic};
use crate::link::Session;
use crate::mark::{FENCE_SUFFIX, Info, Stage};
use crate::peers::{self, Health};
use crate::route::Route;
use crate::topics::{Discovery, Round};

/// A read-only copy whose promotion is desired, has begun, or has left a fence behind.
pub(super) struct Candidate {
    pub(super) copy: MirrorTopic,
    /// The content of the copy's mark.
    pub(super) info: Info,
    /// The source's topic, if it exists and the source has marks.
    pub(super) source: Option<MirrorTopic>,
    /// The topic's route; `None` while it is not being copied.
    pub(super) route: Option<Arc<Route>>,
    /// The facts on which the next step depends.
    pub(super) topic: Topic,
    /// Why the promotion waits for a user to stop the producers.
    pub(super) fence_problem: Option<Problem>,
    /// The copy's log ends as its mark stores them, if the source is fenced.
    pub(super) ends: Option<Vec<i64>>,
}

/// All candidates. None of them counts as drained yet.
pub(super) fn find_all<E: Env>(
    session: &Session<'_, E>,
    found: &Discovery,
    round: &Round,
    refusals: &FenceRefusals,
    delay: Option<Delay>,
) -> Vec<Candidate> {
    let link = session.link;
    let reported_health = LazyCell::new(|| peers::health(session));

    let mut candidates = Vec::new();
    for (_, copy) in found.target.marks.iter().flatten() {
        let name = &copy.name;
        let state = link.config.settings.state_of(name);

        // A failover keeps the fence, and is never held up.
        if copy.mark.link != link.id() || state == LinkState::FailedOver {
            continue;
        }
        let Some(info) = Info::parse(&copy.mark.info).filter(|info| info.stage == Stage::Mirroring) else {
            continue;
        };

        let route = round.routes.get(name);
        let source = marked_source(found, name);
        let is_desired = state == LinkState::Promoted && round.states.contains_key(name);
        let can_begin = is_desired && route.is_some();
        let has_own_fence = source
            .as_ref()
            .is_some_and(|source| source.mark.link.strip_suffix(FENCE_SUFFIX) == Some(link.id()));
        if !can_begin && !info.is_promoting && !has_own_fence {
            continue;
        }

        let fence = fence::state(link, name, source.as_ref(), &info, refusals.get(name).copied());
        let health = match (own_verdict(session, round, name, &info), &*reported_health) {
            (Some(health), _) => health,
            (None, Some(reported)) => reported.get(name).copied().unwrap_or_default(),
            (None, None) => Health::Starting,
        };
        let topic = Topic {
            is_desired,
            is_promoting: info.is_promoting,
            fence: fence.as_ref().copied().unwrap_or(Fence::Impossible),
            health,
            delay,
            is_drained: false,
        };

        let fence_problem = if can_begin { fence.err() } else { None };
        candidates.push(Candidate {
            copy: copy.clone(),
            info,
            source,
            route: route.cloned(),
            topic,
            fence_problem,
            ends: None,
        });
    }
    candidates
}

fn marked_source(Discovery { source, .. }: &Discovery, name: &str) -> Option<MirrorTopic> {
    let topic = source.metadata.topics.get(name)?;
    source.marks.is_some().then(|| source.marked(topic))
}

/// A topic's health if this worker knows that it is not good. Otherwise the reports of all workers decide.
fn own_verdict<E: Env>(session: &Session<'_, E>, round: &Round, name: &str, info: &Info) -> Option<Health> {
    let state = round.states.get(name);
    let Some(route) = round.routes.get(name) else {
        return Some(if state == Some(&TopicState::Pending) { Health::Starting } else { Health::Stopped });
    };

    // A warning stops only a promotion that has not begun, because it must not keep both clusters read-only.
    let findings = session.findings(&route.copy_id).all();
    let is_blocked = findings
        .iter()
        .any(|finding| finding.is_problem() || (finding.holds_promotion() && !info.is_promoting));
    if is_blocked || state == Some(&TopicState::Failed) {
        return Some(Health::Stopped);
    }
    None
}
