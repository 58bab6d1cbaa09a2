//! Promotes mirror topics: checks them, makes the source read-only, waits until the copies are complete, copies the
//! groups' offsets once more, and makes the copies writable. Every step is read from the clusters, so any worker can
//! continue it. `step` decides; this module observes and acts.

mod drain;
mod fence;
mod step;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason, TopicState};
use client::{ClientError, MirrorChange, MirrorTopic};
use env::Env;
use model::{ErrorCode, Instant};

use crate::findings::Finding;
use crate::link::{Link, Session};
use crate::mark::{Ends, FENCE_SUFFIX, Info, Stage};
use crate::peers::{self, Health};
use crate::problem::{Side, for_link, for_topic, is_denied, is_unsupported, some_of};
use crate::route::Route;
use crate::scope::Scope;
use crate::switch::{change, wait_until_writable};
use crate::topics::{Discovery, Round};
use crate::{acls, configs, groups};
use step::{Delay, FAILURE_LIMIT, Fence, Step, Topic, next_steps};

/// A read-only copy of the link that takes part in a promotion.
struct Candidate {
    copy: MirrorTopic,
    info: Info,
    /// The source's topic, if the source has marks.
    source: Option<MirrorTopic>,
    route: Option<Arc<Route>>,
    topic: Topic,
    /// The copy's log ends, if the source is fenced.
    ends: Option<Vec<i64>>,
}

/// What rank 0 remembers between the rounds of a generation.
#[derive(Default)]
pub(crate) struct Promotion {
    /// Why a source topic could not be fenced.
    refusals: BTreeMap<String, &'static str>,
    /// Since when something has held up the fenced topics, and whether that is only open transactions.
    held_since: Option<(Instant, bool)>,
    /// The sum of the fenced topics' log ends on the target.
    copied: u64,
}

impl Promotion {
    /// Takes one step with each topic, reports what holds them up, and returns whether a cluster was changed.
    pub(crate) async fn advance<E: Env>(
        &mut self,
        session: &Session<'_, E>,
        found: &Discovery,
        round: &Round,
    ) -> bool {
        let link = session.link;
        let mut problems = Vec::new();
        let settings = &link.config.settings;
        let mut candidates = self.candidates(session, found, round, &mut problems);
        let mut holding = drain::measure(link, found, &mut candidates).await;
        let is_complete = !round.states.iter().any(|(name, state)| {
            *state == TopicState::Pending && settings.state_of(name) == LinkState::Promoted
        });
        let blocking = blocking(link, round, &candidates);
        let topics = Vec::from_iter(candidates.iter().map(|it| it.topic));
        let steps = next_steps(&topics, is_complete && blocking.is_empty());
        let taking =
            |step| candidates.iter().zip(&steps).filter(move |(_, its)| **its == step).map(|(it, _)| it);

        let on_copy = |it: &Candidate, is_promoting, raise: u32| {
            let info = Info { is_promoting, attempt: it.info.attempt.wrapping_add(raise), ..it.info.clone() };
            change(&it.copy, info.mark(link.id()))
        };
        let mut changes: Vec<MirrorChange> = taking(Step::Begin).map(|it| on_copy(it, true, 0)).collect();
        changes.extend(taking(Step::Cancel).map(|it| on_copy(it, true, 1)));
        // A fence that a slow worker still sets is then void.
        changes.extend(taking(Step::End).map(|it| on_copy(it, false, 1)));
        let mut changed = alter(link, Side::Target, &changes, "mark the promotion", &mut problems).await;
        for it in taking(Step::Cancel).filter(|it| changed.contains(&it.copy.name)) {
            tracing::warn!(topic = it.copy.name, "cancelled a promotion that cannot finish");
        }
        let lifts = taking(Step::Lift)
            .filter_map(|it| fence::lift(it.source.as_ref()?).map_err(|problem| problems.push(problem)).ok());
        let lifts: Vec<MirrorChange> = lifts.collect();
        for name in alter(link, Side::Source, &lifts, "make the topic writable again", &mut problems).await {
            tracing::info!(topic = name, "made the source topic writable again");
            changed.push(name);
        }
        // A right that is missing now may be granted later.
        let is_refused = |it: &&Candidate| {
            it.topic.fence == Fence::Impossible
                && it.topic.is_desired
                && it.topic.is_promoting
                && it.topic.health == Health::Copying
                && self.refusals.contains_key(&it.copy.name)
        };
        let mut due: Vec<&Candidate> = taking(Step::Fence).collect();
        // What would fail at the end must fail while the source is still writable.
        let failures = if due.is_empty() {
            Vec::new()
        } else {
            copy_settings(session, round, &due, false).await.problems
        };
        due.retain(|_| failures.is_empty());
        problems.extend(failures);
        let fences = due.into_iter().chain(candidates.iter().filter(is_refused));
        let fences: Vec<MirrorChange> =
            fences.filter_map(|it| Some(fence::raise(it.source.as_ref()?, &it.info))).collect();
        let has_fenced = self.fence(link, &fences, &mut problems).await;

        let releases: Vec<&Candidate> = taking(Step::Release).collect();
        let is_over = is_complete
            && candidates.is_empty()
            && round.states.values().any(|it| *it == TopicState::Promoted);
        let scope = match settings.state {
            LinkState::Promoted if is_over || !releases.is_empty() => {
                let is_open = |name: &&String| {
                    round.states[*name] == TopicState::Failed || round.routes.contains_key(*name)
                };
                let is_released = |name: &&String| releases.iter().any(|it| it.copy.name == **name);
                Some(Scope::Only(
                    round.states.keys().filter(is_open).filter(|it| !is_released(it)).cloned().collect(),
                ))
            }
            LinkState::Promoted => None,
            _ => Some(Scope::All),
        };
        match async { scope?.store(session).await.err() }.await {
            Some(error) => holding.push(Side::Target.failed("write to the state topic", &error)),
            None if releases.is_empty() => {}
            None => changed.extend(release(session, round, &releases, &mut holding).await),
        }

        let fenced = || candidates.iter().filter(|it| it.topic.is_fenced());
        let copied = fenced()
            .filter_map(|it| it.ends.as_deref().map(Ends::from_offsets))
            .fold(0, |sum, ends| ends.sum.wrapping_add(sum));
        // Whatever the cause is, a copy that does not advance must not keep both sides read-only.
        let is_standing = std::mem::replace(&mut self.copied, copied) == copied && holding.is_empty();
        let is_failing =
            fenced().any(|it| it.topic.health != Health::Copying || is_standing && !it.topic.is_drained);
        let is_transaction =
            !is_failing && holding.iter().all(|problem| problem.reason == Reason::OpenTransaction);
        let earlier = self.held_since.filter(|(_, was_transaction)| *was_transaction == is_transaction);
        self.held_since = (is_failing || !holding.is_empty())
            .then(|| earlier.unwrap_or((link.env().now(), is_transaction)));
        let is_late = |(since, _): (Instant, bool)| link.env().now().saturating_since(since) >= FAILURE_LIMIT;
        if is_standing && self.held_since.is_some_and(is_late) {
            let standing = fenced().filter(|it| it.topic.health == Health::Copying && !it.topic.is_drained);
            problems.extend(standing.map(|it| {
                let message = format!(
                    "topic {} is read-only on both clusters, and its copy does not reach the source's end; revert the \
                     promotion to make the source writable, or fail over",
                    it.copy.name
                );
                for_topic(Reason::SourceUnavailable, &it.copy.name, message)
            }));
        }
        problems.extend(holding);
        let is_waiting = |it: &Candidate| it.topic.is_desired && !blocking.contains(&it.copy.name);
        // A problem says by itself that its topic is not promoted, and a warning does not.
        let has_blocking_warning = |it: &Candidate| {
            let mut findings = it.route.iter().flat_map(|route| session.findings(&route.copy_id).all());
            blocking.contains(&it.copy.name) && findings.any(|finding| finding.blocks_promotion)
        };
        let is_blocked =
            !blocking.is_empty() && candidates.iter().any(|it| is_waiting(it) || has_blocking_warning(it));
        let blocked = is_blocked.then(|| {
            let message = format!(
                "no topic is promoted while these have problems or may lack tombstones: {}; fix those, or to \
                 promote the others alone, exclude these or fail them over in topics.overrides",
                some_of(&blocking)
            );
            for_link(Reason::PromotionBlocked, message)
        });
        link.monitor.set("promotion", problems, Vec::from_iter(blocked));
        has_fenced || !changed.is_empty()
    }

    fn candidates<E: Env>(
        &self,
        session: &Session<'_, E>,
        Discovery { source, target, .. }: &Discovery,
        round: &Round,
        problems: &mut Vec<Problem>,
    ) -> Vec<Candidate> {
        let link = session.link;
        let mut health = None;
        let delay = self.held_since.map(|(since, is_transaction)| {
            let time = link.env().now().saturating_since(since);
            if is_transaction { Delay::Transaction(time) } else { Delay::FailedRequest(time) }
        });
        let candidate = |copy: &MirrorTopic| {
            let name = &copy.name;
            let info = Info::parse(&copy.mark.info).filter(|info| info.stage == Stage::Mirroring)?;
            let route = round.routes.get(name);
            let original = source.metadata.topics.get(name);
            let marked = original.filter(|_| source.marks.is_some()).map(|topic| source.marked(topic));
            let is_desired =
                link.config.settings.state_of(name) == LinkState::Promoted && round.states.contains_key(name);
            let is_fenced =
                marked.as_ref().is_some_and(|it| it.mark.link.strip_suffix(FENCE_SUFFIX) == Some(link.id()));

            // A failover keeps the fence, and is never held up.
            if !(is_desired && route.is_some() || info.is_promoting || is_fenced)
                || link.config.settings.state_of(name) == LinkState::FailedOver
            {
                return None;
            }

            let (fence, problem) =
                fence::state(link, name, marked.as_ref(), &info, self.refusals.get(name).copied());
            // A warning must not keep both clusters read-only.
            let blocks =
                |finding: &Finding| finding.is_problem() || finding.blocks_promotion && !info.is_promoting;
            let health = match (route, health.get_or_insert_with(|| peers::health(session))) {
                (None, _) if round.states.get(name) == Some(&TopicState::Pending) => Health::Starting,
                (None, _) => Health::Stopped,
                (Some(route), _) if session.findings(&route.copy_id).all().iter().any(blocks) => {
                    Health::Stopped
                }
                _ if round.states.get(name) == Some(&TopicState::Failed) => Health::Stopped,
                (_, Some(topics)) => topics.get(name).copied().unwrap_or_default(),
                (_, None) => Health::Starting,
            };
            problems.extend(problem.filter(|_| is_desired && route.is_some()));

            let topic = Topic {
                is_desired,
                is_promoting: info.is_promoting,
                fence,
                health,
                delay,
                is_drained: false,
            };

            Some(Candidate {
                copy: copy.clone(),
                info,
                source: marked,
                route: route.cloned(),
                topic,
                ends: None,
            })
        };

        target
            .marks
            .iter()
            .flatten()
            .map(|(_, copy)| copy)
            .filter(|copy| copy.mark.link == link.id())
            .filter_map(candidate)
            .collect()
    }

    /// Returns whether the state of any fence has changed.
    async fn fence<E: Env>(
        &mut self,
        link: &Link<E>,
        fences: &[MirrorChange],
        problems: &mut Vec<Problem>,
    ) -> bool {
        let mut has_changed = false;
        for (name, outcome) in link.source.alter_mirror_topics(fences).await {
            let refusal = match outcome {
                Ok(()) => {
                    tracing::info!(topic = name, "made the source topic read-only");
                    self.refusals.remove(&name);
                    has_changed = true;
                    continue;
                }
                Err(error) if is_denied(&error) => "the link lacks the right to alter the topic",
                Err(error) if is_unsupported(&error) => "one of its nodes has an image without mirror links",
                Err(error) => {
                    problems.extend(failure(Side::Source, "make the topic read-only", name, &error));
                    continue;
                }
            };
            has_changed |= self.refusals.insert(name, refusal).is_none();
        }
        has_changed
    }
}

/// The topics that are to be promoted, and need a person first.
fn blocking<E: Env>(link: &Link<E>, round: &Round, candidates: &[Candidate]) -> BTreeSet<String> {
    let failed = round.states.iter().filter(|(_, state)| **state == TopicState::Failed).map(|(name, _)| name);
    let stopped = candidates
        .iter()
        .filter(|it| it.topic.health == Health::Stopped || it.topic.fence == Fence::Impossible);
    let names = failed.chain(stopped.filter(|it| it.topic.is_desired).map(|it| &it.copy.name));
    names.filter(|name| link.config.settings.state_of(name) == LinkState::Promoted).cloned().collect()
}

/// The problem of a change of a mark, unless the mark was only out of date.
fn failure(side: Side, action: &str, topic: String, error: &ClientError) -> Option<Problem> {
    (error.code() != Some(ErrorCode::InvalidUpdateVersion))
        .then(|| Problem { topic: Some(topic), ..side.failed(action, error) })
}

/// Changes marks, and returns the names of the topics that have the new one.
async fn alter<E: Env>(
    link: &Link<E>,
    side: Side,
    changes: &[MirrorChange],
    action: &str,
    problems: &mut Vec<Problem>,
) -> Vec<String> {
    let mut changed = Vec::new();
    for (name, outcome) in
        if side == Side::Source { &link.source } else { &link.target }.alter_mirror_topics(changes).await
    {
        match outcome {
            Ok(()) => changed.push(name),
            Err(error) => problems.extend(failure(side, action, name, &error)),
        }
    }
    changed
}

/// Copies the topics' configs, ACLs and group offsets now.
async fn copy_settings<E: Env>(
    session: &Session<'_, E>,
    round: &Round,
    topics: &[&Candidate],
    is_final: bool,
) -> groups::Synced {
    let routes: BTreeMap<String, Arc<Route>> =
        topics.iter().filter_map(|it| Some((it.copy.name.clone(), it.route.clone()?))).collect();
    let mut failures = configs::sync_once(session, &routes).await;
    failures.extend(acls::sync_once(session, &round.routes).await.err());
    let mut synced = groups::sync_once(session, &routes, is_final).await;
    synced.problems.extend(failures);
    synced
}

/// Copies what belongs to the topics once more, makes them writable, and returns the names of those that are.
async fn release<E: Env>(
    session: &Session<'_, E>,
    round: &Round,
    topics: &[&Candidate],
    problems: &mut Vec<Problem>,
) -> Vec<String> {
    let link = session.link;
    let mut synced = copy_settings(session, round, topics, true).await;
    if !synced.problems.is_empty() {
        problems.append(&mut synced.problems);
        return Vec::new();
    }

    let release = |it: &&Candidate| {
        let groups = synced.digests.remove(&it.copy.name).unwrap_or_default();
        let switched_at_ms = Some(link.env().wall_clock().0);
        let info =
            Info { stage: Stage::Promoted, is_promoting: false, groups, switched_at_ms, ..it.info.clone() };
        change(&it.copy, info.ending_at(it.ends.as_deref()).mark(""))
    };

    let releases: Vec<MirrorChange> = topics.iter().map(release).collect();
    let names = alter(link, Side::Target, &releases, "make the topic writable", problems).await;
    names.iter().for_each(|name| tracing::info!(topic = name, "promoted; the topic is writable"));
    wait_until_writable(&link.target, link.id(), &names).await;
    names
}
