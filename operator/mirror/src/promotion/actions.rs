//! Carries out the steps of one round. Each is a compare-and-set of a mark, so a step that was decided on outdated marks
//! changes nothing, and the next round decides again.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::mirror_worker::{Problem, TopicState};
use client::{ClientError, MirrorChange};
use env::Env;
use model::ErrorCode;

use super::candidate::Candidate;
use super::fence::{self, FenceRefusals};
use super::step::{Fence, Step, Topic};
use crate::link::Session;
use crate::mark::{Info, Stage};
use crate::peers::Health;
use crate::problem::{Side, is_unsupported};
use crate::route::Route;
use crate::scope::Scope;
use crate::switch::{change, wait_until_writable};
use crate::topics::Round;
use crate::{acls, configs, groups, starts};

/// The steps of a round, and their results so far.
pub(super) struct Actions<'a, 's, E: Env> {
    session: &'a Session<'s, E>,
    round: &'a Round,
    candidates: &'a [Candidate],
    /// The step of each candidate, in the same order.
    steps: &'a [Step],
    /// The failures of all steps but the release.
    pub(super) problems: Vec<Problem>,
    /// Whether the next round will see something new.
    pub(super) has_changed: bool,
}

/// When the configs, ACLs and group offsets of a promotion are copied.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SettingsCopy {
    BeforeFence,
    BeforeRelease,
}

/// The result of changing several marks.
#[derive(Default)]
struct Altered {
    /// The topics that have their new mark.
    topics: Vec<String>,
    problems: Vec<Problem>,
}

impl<'a, 's, E: Env> Actions<'a, 's, E> {
    pub(super) fn new(
        session: &'a Session<'s, E>,
        round: &'a Round,
        candidates: &'a [Candidate],
        steps: &'a [Step],
    ) -> Self {
        assert_eq!(candidates.len(), steps.len(), "each candidate has one step");
        Self { session, round, candidates, steps, problems: Vec::new(), has_changed: false }
    }

    /// Takes the steps that only change the mark of a copy.
    pub(super) async fn mark_copies(&mut self) {
        // No new copy is offered once a promotion has begun, so the starts are compared first.
        let beginning = routes_of(&self.taking(Step::Begin));
        groups::sync_once(self.session, &beginning, /* is_final */ false).await;
        let may_begin = starts::warnings(self.session, &beginning).is_empty();

        let mut changes = Vec::new();
        for step in [Step::Begin, Step::Cancel, Step::End] {
            if step == Step::Begin && !may_begin {
                continue;
            }
            for candidate in self.taking(step) {
                let mut info = candidate.info.clone();
                info.is_promoting = step != Step::End;
                if step != Step::Begin {
                    // Raising the attempt voids the current fence, and also one that a slow worker
                    // still sets.
                    info.attempt = info.attempt.wrapping_add(1);
                }
                changes.push(change(&candidate.copy, info.mark(self.session.link.id())));
            }
        }

        let altered = self.alter(Side::Target, &changes, "mark the promotion").await;
        for candidate in self.taking(Step::Cancel) {
            if altered.topics.contains(&candidate.copy.name) {
                tracing::warn!(topic = candidate.copy.name, "cancelled a promotion that cannot finish");
            }
        }
        self.problems.extend(altered.problems);
    }

    /// Makes the sources of cancelled promotions writable again.
    pub(super) async fn lift_fences(&mut self) {
        let mut lifts = Vec::new();
        for candidate in self.taking(Step::Lift) {
            assert_eq!(candidate.topic.fence, Fence::Void, "a fence stays while its copy could be released");
            match candidate.source.as_ref().map(fence::lift) {
                Some(Ok(lift)) => lifts.push(lift),
                Some(Err(problem)) => self.problems.push(problem),
                None => {}
            }
        }

        let altered = self.alter(Side::Source, &lifts, "make the topic writable again").await;
        for topic in altered.topics {
            tracing::info!(topic, "made the source topic writable again");
        }
        self.problems.extend(altered.problems);
    }

    /// Makes sources read-only, and notes in `refusals` where the source rejects that.
    pub(super) async fn raise_fences(&mut self, refusals: &mut FenceRefusals) {
        let mut due = self.taking(Step::Fence);
        if !due.is_empty() {
            // The settings are copied once as a rehearsal. What would fail at the release must fail
            // now, while the source is still writable, or both clusters would stay read-only.
            let mut rehearsal = self.copy_settings(&due, SettingsCopy::BeforeFence).await;
            rehearsal.problems.extend(starts::warnings(self.session, &routes_of(&due)));
            if !rehearsal.problems.is_empty() {
                due.clear();
            }
            self.problems.extend(rehearsal.problems);
        }

        // A permission that was missing may have been granted since.
        due.extend(self.candidates.iter().filter(|candidate| {
            lacks_only_a_fence(&candidate.topic) && refusals.contains_key(&candidate.copy.name)
        }));

        assert!(
            due.iter().all(|candidate| candidate.info.is_promoting),
            "a source is fenced before its copy's mark records the promotion"
        );

        let fences: Vec<MirrorChange> = due
            .iter()
            .filter_map(|candidate| Some(fence::raise(candidate.source.as_ref()?, &candidate.info)))
            .collect();
        for (topic, outcome) in self.session.link.source.alter_mirror_topics(&fences).await {
            let Err(error) = outcome else {
                tracing::info!(topic, "made the source topic read-only");
                refusals.remove(&topic);
                self.has_changed = true;
                continue;
            };

            match lasting_refusal(&error) {
                Some(refusal) => self.has_changed |= refusals.insert(topic, refusal).is_none(),
                None => {
                    self.problems.extend(problem(Side::Source, "make the topic read-only", topic, &error))
                }
            }
        }
    }

    pub(super) fn releases_any(&self) -> bool {
        self.steps.contains(&Step::Release)
    }

    /// The topics that a promoted link still has to copy once this round's are released.
    pub(super) fn scope_after_release(&self) -> Scope {
        let released = self.taking(Step::Release);
        let remaining = self.round.states.iter().filter(|(name, state)| {
            let is_unfinished = **state == TopicState::Failed || self.round.routes.contains_key(*name);
            is_unfinished && !released.iter().any(|candidate| candidate.copy.name == **name)
        });
        Scope::Only(remaining.map(|(name, _)| name.clone()).collect())
    }

    /// Stores the link's new scope, if any, and only then makes the drained copies writable.
    /// Returns what prevents that.
    ///
    /// After a crash in the other order, the next worker would find the old scope, and could go on
    /// to fence topics that the source has got since the promotion.
    pub(super) async fn release(&mut self, scope: Option<Scope>) -> Vec<Problem> {
        let link = self.session.link;
        if let Some(scope) = scope
            && let Err(error) = scope.store(self.session).await
        {
            return vec![Side::Target.failed("write to the state topic", &error)];
        }

        let due = self.taking(Step::Release);
        if due.is_empty() {
            return Vec::new();
        }

        // The last copy of the group offsets comes before the release. Afterwards, consumers could
        // start on the target from older offsets, and a group with members no longer accepts copied
        // ones.
        let mut synced = self.copy_settings(&due, SettingsCopy::BeforeRelease).await;
        if !synced.problems.is_empty() {
            return synced.problems;
        }

        let mut releases = Vec::new();
        for candidate in due {
            assert!(
                candidate.topic.is_fenced() && candidate.topic.is_drained,
                "only a complete copy becomes writable"
            );
            let info = Info {
                stage: Stage::Promoted,
                is_promoting: false,
                groups: synced.digests.remove(&candidate.copy.name).unwrap_or_default(),
                switched_at_ms: Some(link.env().wall_clock().0),
                ..candidate.info.clone()
            };
            releases.push(change(&candidate.copy, info.ending_at(candidate.ends.as_deref()).writable_mark()));
        }

        let altered = self.alter(Side::Target, &releases, "make the topic writable").await;
        for topic in &altered.topics {
            tracing::info!(topic, "promoted; the topic is writable");
        }
        wait_until_writable(&link.target, link.id(), &altered.topics).await;
        altered.problems
    }

    /// The candidates whose next step is `step`.
    fn taking(&self, step: Step) -> Vec<&'a Candidate> {
        let with_steps = self.candidates.iter().zip(self.steps);
        with_steps.filter(|(_, next)| **next == step).map(|(candidate, _)| candidate).collect()
    }

    async fn alter(&mut self, side: Side, changes: &[MirrorChange], action: &str) -> Altered {
        let link = self.session.link;
        let client = if side == Side::Source { &link.source } else { &link.target };

        let mut altered = Altered::default();
        for (topic, outcome) in client.alter_mirror_topics(changes).await {
            match outcome {
                Ok(()) => altered.topics.push(topic),
                Err(error) => altered.problems.extend(problem(side, action, topic, &error)),
            }
        }

        self.has_changed |= !altered.topics.is_empty();
        altered
    }

    async fn copy_settings(&self, topics: &[&Candidate], copy: SettingsCopy) -> groups::Synced {
        let routes = routes_of(topics);

        let mut failures = configs::sync_once(self.session, &routes).await;
        failures.extend(acls::sync_once(self.session, &self.round.routes).await.err());

        let is_final = copy == SettingsCopy::BeforeRelease;
        let mut synced = groups::sync_once(self.session, &routes, is_final).await;
        synced.problems.extend(failures);
        synced
    }
}

fn routes_of(topics: &[&Candidate]) -> BTreeMap<String, Arc<Route>> {
    topics
        .iter()
        .filter_map(|candidate| Some((candidate.copy.name.clone(), candidate.route.clone()?)))
        .collect()
}

fn lacks_only_a_fence(topic: &Topic) -> bool {
    topic.fence == Fence::Impossible
        && topic.is_desired
        && topic.is_promoting
        && topic.health == Health::Copying
}

/// Why the source rejects a fence, if only a user can change that.
fn lasting_refusal(error: &ClientError) -> Option<&'static str> {
    if error.is_denied() {
        Some("the link lacks the right to alter the topic")
    } else if is_unsupported(error) {
        Some("one of its nodes has an image without mirror links")
    } else {
        None
    }
}

/// The problem of a failed change of a mark, unless the expected mark was only out of date.
fn problem(side: Side, action: &str, topic: String, error: &ClientError) -> Option<Problem> {
    if error.code() == Some(ErrorCode::InvalidUpdateVersion) {
        return None;
    }
    Some(Problem { topic: Some(topic), ..side.failed(action, error) })
}
