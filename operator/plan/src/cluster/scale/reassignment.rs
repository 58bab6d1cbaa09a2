//! The next step of a cluster's partition reassignments.

use crate::Reason;
use crate::cluster::compare::Plan;
use crate::cluster::live::pods;
use crate::cluster::{Facts, Problem};

/// The partitions that are not where they should be.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backlog {
    /// Whether any is being moved.
    pub is_running: bool,
    /// Whether any waits to be moved.
    pub is_waiting: bool,
    /// Whether the spec asks for a placement that is impossible or unsafe. Nothing waits then.
    pub is_refused: bool,
    /// Whether those that wait lack disk space.
    pub lacks_space: bool,
    /// Whether this process has written the reassignments to the status.
    pub is_announced: bool,
}

/// What happens to the partitions in this reconciliation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reassignment {
    /// Nothing suggests that a partition is misplaced, so the brokers were not queried.
    NotNeeded,
    /// A broker is down, and reports its own problem.
    WaitingForBrokers,
    /// Every partition is in place; the throttles are removed.
    Complete,
    /// Nothing runs, and nothing can start until the spec changes; the throttles are removed.
    Refused,
    /// Nothing runs, and the rest waits for disk space. The throttles are removed, and so are nodes without replicas.
    OutOfSpace,
    /// Nothing runs, and nothing may start now.
    Held,
    /// The brokers get no request, because the status has to announce the reassignments first or the cluster is paused.
    Reported,
    /// The running reassignments continue at the current throttle, and more begin if `starts`.
    Advancing {
        /// Whether the next batch begins.
        starts: bool,
    },
}

impl Reassignment {
    /// The step for a backlog. `may_start` is the result of [`may_start_reassignments`].
    pub fn next(backlog: Backlog, may_start: bool, is_paused: bool) -> Self {
        match backlog {
            Backlog { is_running: false, is_waiting: false, is_refused: true, .. } => Self::Refused,
            Backlog { is_running: false, is_waiting: false, .. } => Self::Complete,
            Backlog { is_running: false, .. } if !may_start => Self::Held,
            Backlog { is_running: false, lacks_space: true, .. } => Self::OutOfSpace,
            _ if !backlog.is_announced || is_paused => Self::Reported,
            _ => Self::Advancing { starts: may_start },
        }
    }

    /// Whether the nodes that are being removed may be checked for replicas, and scaled away.
    pub fn allows_scale_down(self) -> bool {
        matches!(self, Self::NotNeeded | Self::Complete | Self::OutOfSpace)
    }
}

/// Whether new reassignments may begin.
pub fn may_start_reassignments(facts: &Facts, plan: &Plan) -> bool {
    // Clients outside could not reach a partition on a broker whose load balancer or Route does not work yet.
    let lacks_address = |problem: &Problem| {
        matches!(
            problem.reason,
            Reason::WaitingForLoadBalancer
                | Reason::InvalidAddress
                | Reason::WaitingForRouter
                | Reason::RouteNotAdmitted
        )
    };
    let is_reachable = !facts.leaving.is_empty() || !plan.problems.iter().any(lacks_address);
    let is_restarting = !plan.restarts.is_empty() && !pods::are_all_ready(facts);
    plan.may_scale && is_reachable && !is_restarting
}

#[cfg(test)]
mod tests {
    use Reassignment::*;

    use super::*;

    #[test]
    fn the_next_step_of_a_backlog() {
        let waiting = Backlog { is_waiting: true, is_announced: true, ..Backlog::default() };
        let running = Backlog { is_running: true, ..waiting };
        for (backlog, may_start, is_paused, expected) in [
            (Backlog::default(), false, true, Complete),
            (Backlog { is_refused: true, ..Backlog::default() }, true, false, Refused),
            (
                Backlog { is_refused: true, is_waiting: false, ..running },
                true,
                false,
                Advancing { starts: true },
            ),
            (Backlog { is_announced: false, ..waiting }, true, false, Reported),
            (waiting, true, false, Advancing { starts: true }),
            (waiting, false, false, Held),
            (running, false, false, Advancing { starts: false }),
            (running, false, true, Reported),
            (Backlog { lacks_space: true, ..waiting }, true, false, OutOfSpace),
            (Backlog { lacks_space: true, ..waiting }, false, false, Held),
            (Backlog { lacks_space: true, ..running }, true, false, Advancing { starts: true }),
        ] {
            assert_eq!(
                Reassignment::next(backlog, may_start, is_paused),
                expected,
                "{backlog:?} {may_start} {is_paused}"
            );
        }
    }
}
