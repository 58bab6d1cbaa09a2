//! The next step of a cluster's partition reassignments.
//!
//! No reassignment begins before the status has announced it, and no node is scaled away while one is running.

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

/// What the rest of the cluster's state allows.
#[derive(Clone, Copy, Debug)]
pub struct Clearance {
    /// The result of [`may_start_reassignments`].
    pub may_start: bool,
    /// `spec.paused`, which also leaves the throttles of running reassignments alone.
    pub is_paused: bool,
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
    /// The step for a backlog.
    pub fn next(backlog: Backlog, clearance: Clearance) -> Self {
        if !backlog.is_running {
            if !backlog.is_waiting {
                return if backlog.is_refused { Self::Refused } else { Self::Complete };
            }
            if !clearance.may_start {
                return Self::Held;
            }
            if backlog.lacks_space {
                return Self::OutOfSpace;
            }
        }

        if !backlog.is_announced || clearance.is_paused {
            return Self::Reported;
        }
        Self::Advancing { starts: clearance.may_start }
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

    const FREE: Clearance = Clearance { may_start: true, is_paused: false };
    const ON_HOLD: Clearance = Clearance { may_start: false, is_paused: false };
    const PAUSED: Clearance = Clearance { may_start: false, is_paused: true };

    fn waiting() -> Backlog {
        Backlog { is_waiting: true, is_announced: true, ..Backlog::default() }
    }

    fn running() -> Backlog {
        Backlog { is_running: true, ..waiting() }
    }

    #[test]
    fn reassignments_begin_once_they_are_announced_and_allowed() {
        assert_eq!(Reassignment::next(Backlog { is_announced: false, ..waiting() }, FREE), Reported);
        assert_eq!(Reassignment::next(waiting(), ON_HOLD), Held);
        assert_eq!(Reassignment::next(waiting(), FREE), Advancing { starts: true });
    }

    #[test]
    fn a_hold_lets_running_reassignments_finish_and_a_pause_only_reports_them() {
        assert_eq!(Reassignment::next(running(), ON_HOLD), Advancing { starts: false });
        assert_eq!(Reassignment::next(running(), PAUSED), Reported);
        assert_eq!(Reassignment::next(Backlog::default(), PAUSED), Complete);
    }

    #[test]
    fn a_refused_spec_does_not_stop_what_is_running() {
        let refused = Backlog { is_refused: true, is_waiting: false, ..running() };

        assert_eq!(Reassignment::next(refused, FREE), Advancing { starts: true });
        assert_eq!(Reassignment::next(Backlog { is_refused: true, ..Backlog::default() }, FREE), Refused);
    }

    #[test]
    fn a_lack_of_space_counts_only_if_nothing_else_is_awaited() {
        let without_space = |backlog| Backlog { lacks_space: true, ..backlog };

        assert_eq!(Reassignment::next(without_space(waiting()), FREE), OutOfSpace);
        assert_eq!(Reassignment::next(without_space(waiting()), ON_HOLD), Held);
        assert_eq!(Reassignment::next(without_space(running()), FREE), Advancing { starts: true });
    }
}
