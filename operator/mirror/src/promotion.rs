//! Promotion: makes mirror topics writable without losing a record, while their source is still reachable.
//!
//! The link's first worker (rank 0) moves each topic through these steps, one in each round:
//!
//! 1. **Begin.** It notes in the copy's mark that a promotion has begun.
//! 2. **Fence.** It copies configs, ACLs and group offsets as a rehearsal, and makes the source's topic read-only.
//! 3. It waits until the copy has the source's log ends, which is called *drained*.
//! 4. **Release.** It copies configs, ACLs and group offsets a last time, and makes the copy writable.
//!
//! A promotion that is reverted and cannot finish is undone: **cancel** voids the fence, **lift** removes it, and **end**
//! clears the copy's mark.
//!
//! Guarantees:
//!
//! - A fenced topic is never writable on both clusters; see [`step`].
//! - No topic is released before all that are promoted with it are drained, because a transaction can span them.
//! - Any worker can continue, because the progress is in the marks of the two clusters.
//!
//! A round observes ([`candidate`], [`drain`]), decides ([`step`]), acts ([`actions`], [`fence`]) and reports ([`holdup`]).

mod actions;
mod candidate;
mod drain;
mod fence;
mod holdup;
mod step;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::TopicState;
use env::Env;

use crate::link::Session;
use crate::scope::Scope;
use crate::topics::{Discovery, Round};
use actions::Actions;
use fence::FenceRefusals;
use holdup::HoldupTimer;
use step::{Readiness, next_steps};

/// What rank 0 remembers between the rounds of a generation. Losing it only delays a promotion or its cancellation.
#[derive(Default)]
pub(crate) struct Promotion {
    refusals: FenceRefusals,
    timer: HoldupTimer,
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

        let delay = self.timer.delay(link.env().now());
        let mut candidates = candidate::find_all(session, found, round, &self.refusals, delay);
        let mut holdups = drain::measure(link, found, &mut candidates).await;

        let lacks_a_copy = round.states.iter().any(|(name, state)| {
            *state == TopicState::Pending && link.config.settings.state_of(name) == LinkState::Promoted
        });
        let blocking = holdup::blocking_topics(link, round, &candidates);
        let readiness =
            if lacks_a_copy || !blocking.is_empty() { Readiness::CopyMissing } else { Readiness::AllCopied };
        let topics: Vec<_> = candidates.iter().map(|candidate| candidate.topic).collect();
        let steps = next_steps(&topics, readiness);

        // Each topic takes one step a round. A fence therefore follows only a round that has read
        // the copy's mark as promoting, and a lift only one that has read the cancellation.
        let mut actions = Actions::new(session, round, &candidates, &steps);
        actions.mark_copies().await;
        actions.lift_fences().await;
        actions.raise_fences(&mut self.refusals).await;

        let has_promoted = round.states.values().any(|state| *state == TopicState::Promoted);
        let is_finished = has_promoted && candidates.is_empty() && !lacks_a_copy;
        let scope = if link.config.settings.state != LinkState::Promoted {
            Some(Scope::All)
        } else if is_finished || actions.releases_any() {
            Some(actions.scope_after_release())
        } else {
            None
        };
        holdups.extend(actions.release(scope).await);

        let mut problems: Vec<_> =
            candidates.iter().filter_map(|candidate| candidate.fence_problem.clone()).collect();
        problems.append(&mut actions.problems);
        problems.extend(self.timer.update(&candidates, &holdups, link.env().now()));
        problems.extend(holdups);
        let warning = holdup::blocked_warning(session, &candidates, &blocking);
        link.monitor.set("promotion", problems, Vec::from_iter(warning));

        actions.has_changed
    }
}
