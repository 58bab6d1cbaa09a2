//! A broker whose process shall not run while its pod does.
//!
//! To fence one is a restart like any other, for which the brokers are asked; the agent of the next pod then holds the
//! broker back. To let it go is a restart again.

use jiff::{SignedDuration, Timestamp};
use render::Placement;

use super::names::{Names, PLACEMENT, broker_pools, node_ids};
use super::{Facts, Problem, pods};
use crate::Reason;
use crate::object::{ObjectExt, PodExt};

/// An agent that knows nothing of fences has let its broker start by then.
const HELD_MIN: SignedDuration = SignedDuration::from_secs(5);

/// Whether a pod, or the template of one, says that this node is fenced.
pub(super) fn is_fenced(pod: &impl ObjectExt, node_id: i32) -> bool {
    let placement = pod.annotation(PLACEMENT).and_then(|text| Placement::from_json(text).ok());
    placement.is_some_and(|placement| placement.fenced_node == Some(node_id))
}

/// Tells of the broker that is fenced, once it is.
pub(super) fn problem(facts: &Facts) -> Option<Problem> {
    let id = facts.cluster.spec.fenced_broker?;
    let pool = broker_pools(&facts.cluster).find(|pool| node_ids(pool).any(|one| one == id))?;
    let name = Names(&facts.cluster).pod(pool, id);
    let pod = pods::find(facts, &name).filter(|pod| is_fenced(*pod, id))?;
    if pods::runs(pod) {
        let message = format!("the image of pod {name} is too old to hold its broker back: set spec.image");
        return Some(Problem::stalled(Reason::NotFenced, message));
    }
    let message = format!(
        "the broker of pod {name} does not run; restarts and moves wait until spec.fencedBroker is removed"
    );
    let agent = pod.init_container_statuses().first()?;
    let since = agent.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0;
    let holds =
        agent.started != Some(true) && facts.now.parse::<Timestamp>().ok()?.duration_since(since) >= HELD_MIN;
    holds.then(|| Problem::passing(Reason::Fenced, message))
}
