//! `spec.fencedBroker`: a broker whose pod runs while its process does not.
//!
//! Fencing is an ordinary restart with the usual safety checks, after which the agent does not start the broker.
//! Unfencing is another restart.

use jiff::{SignedDuration, Timestamp};
use render::Placement;

use super::pods;
use crate::Reason;
use crate::cluster::names::{Names, PLACEMENT, broker_pools, node_ids};
use crate::cluster::{Facts, Problem};
use crate::objects::object::{ObjectExt, PodExt};

/// An agent that does not support fencing would have started its broker within this time.
const HELD_MIN: SignedDuration = SignedDuration::from_secs(5);

/// Whether a pod, or the template of one, says that this node is fenced.
pub(in crate::cluster) fn is_fenced(pod: &impl ObjectExt, node_id: i32) -> bool {
    let placement = pod.annotation(PLACEMENT).and_then(|text| Placement::from_json(text).ok());
    placement.is_some_and(|placement| placement.fenced_node == Some(node_id))
}

/// Reports the fenced broker, once its pod has restarted.
pub(in crate::cluster) fn problem(facts: &Facts) -> Option<Problem> {
    let id = facts.cluster.spec.fenced_broker?;
    let pool = broker_pools(&facts.cluster).find(|pool| node_ids(pool).any(|one| one == id))?;
    let name = Names(&facts.cluster).pod(pool, id);
    let pod = pods::find(facts, &name).filter(|pod| is_fenced(*pod, id))?;
    if pods::is_broker_running(pod) {
        let message = format!(
            "the image of pod {name} is too old for spec.fencedBroker, so its broker still runs: set \
             spec.image to a newer image"
        );
        return Some(Problem::stalled(Reason::NotFenced, message));
    }

    let message = format!(
        "the broker in pod {name} is fenced; restarts and reassignments wait until spec.fencedBroker is removed"
    );
    let agent = pod.init_container_statuses().first()?;
    let since = agent.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0;
    let holds =
        agent.started != Some(true) && facts.now.parse::<Timestamp>().ok()?.duration_since(since) >= HELD_MIN;
    holds.then(|| Problem::transient(Reason::Fenced, message))
}
