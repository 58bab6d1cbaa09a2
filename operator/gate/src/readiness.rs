//! Whether a running broker counts as ready, and so as healthy for its PodDisruptionBudget.

use std::time::Duration;

use model::{Instant, TopicPartition};

/// The pause between two checks of a ready broker: its minimum, and its multiple of the time that
/// the last check took. A check reads the metadata of all partitions, so a large cluster is checked
/// less often.
const INTERVAL_MIN: Duration = Duration::from_secs(3);
const INTERVAL_FACTOR: u32 = 20;
/// How long a broker that fell behind must stay in sync to be ready again.
const RECOVERY: Duration = Duration::from_secs(15);

/// The readiness of one broker process, from the results of [`crate::lagging_partition`].
///
/// A broker is unready until its replicas are in sync, and again whenever one falls behind. It then
/// uses up the PodDisruptionBudget, so that a node drain cannot evict a second replica of the same
/// partition. A check that fails changes nothing, so that a lost quorum does not take the remaining
/// brokers out of their Service.
#[derive(Clone, Debug, Default)]
pub struct Readiness {
    state: State,
    next_check: Option<Instant>,
}

#[derive(Clone, Debug, Default)]
enum State {
    #[default]
    Unchecked,
    /// The broker has not been in sync since it started.
    CatchingUp(TopicPartition),
    InSync,
    /// One check found the broker behind. The cause may be a reassignment that ended between the
    /// check's two requests, so one good check makes the broker ready again.
    Suspect(TopicPartition),
    /// Two checks in a row found the broker behind, or one did while it was recovering.
    Behind(TopicPartition),
    /// The broker was behind, and has been in sync since this time.
    Recovering(Instant),
}

impl Readiness {
    /// Whether the next check is due.
    pub fn is_check_due(&self, now: Instant) -> bool {
        self.next_check.is_none_or(|due| due <= now)
    }

    /// Records the result of a check that ran from `started` until `now`.
    pub fn record(&mut self, lagging: Option<TopicPartition>, started: Instant, now: Instant) {
        self.state = match (&self.state, lagging) {
            (State::Unchecked | State::CatchingUp(_), Some(partition)) => State::CatchingUp(partition),
            (State::InSync, Some(partition)) => State::Suspect(partition),
            (State::Suspect(_) | State::Behind(_) | State::Recovering(_), Some(partition)) => {
                State::Behind(partition)
            }
            (State::Behind(_), None) => State::Recovering(now),
            (State::Recovering(since), None) if now.saturating_since(*since) < RECOVERY => {
                State::Recovering(*since)
            }
            (_, None) => State::InSync,
        };
        let interval = INTERVAL_MIN.max(now.saturating_since(started) * INTERVAL_FACTOR).min(RECOVERY);
        self.next_check = matches!(self.state, State::InSync).then(|| now + interval);
    }

    /// Why the broker is not ready; `None` if it is.
    pub fn unready_reason(&self) -> Option<String> {
        match &self.state {
            State::InSync => None,
            State::Unchecked => {
                Some("it is not known yet whether the broker's replicas are in sync".to_owned())
            }
            State::CatchingUp(partition) => Some(format!("the replica of {partition} is not in sync yet")),
            State::Suspect(partition) | State::Behind(partition) => {
                Some(format!("the replica of {partition} is no longer in sync"))
            }
            State::Recovering(_) => Some(format!(
                "the broker's replicas have been in sync for less than {} s",
                RECOVERY.as_secs()
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use model::PartitionIndex;

    use super::*;

    /// Whether the broker is ready after each check, given its second and whether it finds a lag.
    fn readiness(checks: &[(u64, bool)]) -> Vec<bool> {
        let mut readiness = Readiness::default();
        assert!(readiness.unready_reason().is_some());
        let results = checks.iter().map(|(second, lags)| {
            let now = Instant::from_origin(Duration::from_secs(*second));
            assert!(readiness.is_check_due(now));
            readiness.record(lags.then(|| TopicPartition::new("t", PartitionIndex(0))), now, now);
            readiness.unready_reason().is_none()
        });
        results.collect()
    }

    #[test]
    fn a_broker_is_ready_as_soon_as_it_has_caught_up_and_never_before() {
        assert_eq!(
            readiness(&[(0, true), (601, true), (86_400, true), (86_402, false)]),
            [false, false, false, true]
        );
    }

    #[test]
    fn a_broker_that_falls_behind_is_unready_until_it_stays_in_sync() {
        let checks =
            [(0, false), (4, true), (6, true), (8, false), (20, true), (22, false), (36, false), (38, false)];
        assert_eq!(readiness(&checks), [true, false, false, false, false, false, false, true]);
    }

    #[test]
    fn a_single_observation_of_a_lag_needs_no_recovery() {
        assert_eq!(readiness(&[(0, false), (4, true), (6, false)]), [true, false, true]);
    }
}
