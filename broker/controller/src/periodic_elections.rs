//! The active controller's periodic elections: of preferred leaders, and for leaderless partitions that now allow unclean
//! elections.

use std::time::Duration;

use model::Instant;

use crate::config::broker_settings;
use crate::elections::{decide_balance_leaders, decide_elect_unclean_leaders};
use crate::{Context, Decision};

/// The schedule of the periodic elections. It restarts whenever a controller becomes active.
#[derive(Clone, Debug, Default)]
pub struct PeriodicElections {
    /// `None` if `auto.leader.rebalance.enable` is false.
    balance_at: Option<Instant>,
    elect_at: Option<Instant>,
}

impl PeriodicElections {
    /// The schedule of a newly active controller.
    pub fn at_leadership(context: &Context<'_>) -> PeriodicElections {
        PeriodicElections {
            balance_at: context
                .configs()
                .broker_value(broker_settings::AUTO_LEADER_REBALANCE_ENABLE)
                .then(|| context.now + balance_interval(context)),
            elect_at: Some(context.now + election_interval(context)),
        }
    }

    /// Whether there is something to [decide](Self::decide).
    pub fn is_due(&self, now: Instant) -> bool {
        [self.balance_at, self.elect_at].into_iter().flatten().any(|time| time <= now)
    }

    /// Runs the election that is due. It stays due if its changes do not fit into one decision.
    pub fn decide(&mut self, context: &Context<'_>) -> Decision<()> {
        let is_due = |time: Option<Instant>| time.is_some_and(|time| time <= context.now);
        let (next, interval, decision) = if is_due(self.balance_at) {
            (&mut self.balance_at, balance_interval(context), decide_balance_leaders(context))
        } else if is_due(self.elect_at) {
            (&mut self.elect_at, election_interval(context), decide_elect_unclean_leaders(context))
        } else {
            return Decision::unchanged(());
        };
        if !decision.response {
            *next = Some(context.now + interval);
        }

        Decision { records: decision.records, response: () }
    }
}

fn balance_interval(context: &Context<'_>) -> Duration {
    Duration::from_secs(
        context.number(broker_settings::LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS).unsigned_abs(),
    )
}

fn election_interval(context: &Context<'_>) -> Duration {
    Duration::from_millis(context.number(broker_settings::UNCLEAN_LEADER_ELECTION_INTERVAL_MS).unsigned_abs())
}
