//! The requests that make a connector match its resource.

use api::ConnectorState;
use jiff::{SignedDuration, Timestamp};

use super::live::{FAILED, PAUSED, RUNNING, STOPPED};
use super::{Live, ManagedConnector, RestartScope, Workers};
use crate::Reason;
use crate::objects::verdict::Verdict;

/// A state in Kafka Connect does not say which config it is about, and an old task has 5 s to stop. For this long after
/// a change, no reported state is trusted and no request is repeated.
const SETTLING: SignedDuration = SignedDuration::from_secs(7);
/// The backoff after the first restart; it doubles with each.
const BACKOFF_MIN: SignedDuration = SignedDuration::from_secs(10);
/// The longest backoff.
pub(super) const BACKOFF_MAX: SignedDuration = SignedDuration::from_mins(5);

/// One change in Kafka Connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Validate the config, and create the connector in `spec.state`.
    Create,
    /// Validate and replace the config, which restarts the connector.
    Configure,
    /// Resume, pause or stop it.
    Set(ConnectorState),
    /// Restart those of the connector and its tasks that have failed.
    RestartFailed,
    /// Restart on request.
    Restart(RestartScope),
    /// Only record the request, because the connector is stopped or has no such task.
    SkipRestart(RestartScope),
}

/// What to do about a connector.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// The changes, in order.
    pub steps: Vec<Step>,
    /// Why the rest of the spec cannot be applied.
    pub obstacle: Option<Verdict>,
}

pub(super) fn time(stored: Option<&String>) -> Option<Timestamp> {
    stored?.parse().ok()
}

/// When the restart after `status.restarts` others is due; `None` for the first, which is due at once.
pub(super) fn next_restart(status: &api::KafkaConnectorStatus) -> Option<Timestamp> {
    let backoff = BACKOFF_MIN * (1 << (status.restarts?.clamp(1, 16) - 1));
    time(status.last_restart_time.as_ref())?.checked_add(backoff.min(BACKOFF_MAX)).ok()
}

impl ManagedConnector {
    /// Whether the connector of this name is the resource's. The status covers a config that was replaced through REST.
    pub fn owns(&self, live: &Live) -> bool {
        live.is_managed() || self.status.connector_name.as_ref() == Some(&self.name)
    }

    /// When the current spec was last applied, if that is known.
    pub fn current_spec_applied_at(&self) -> Option<Timestamp> {
        time(self.status.last_change_time.as_ref())
            .filter(|_| self.status.observed_generation == self.generation)
    }

    pub(super) fn is_settling(&self, now: Timestamp) -> bool {
        self.current_spec_applied_at().is_some_and(|changed| now.duration_since(changed).abs() < SETTLING)
    }

    /// The plan, given the connector of this name if there is one.
    pub fn plan(&self, live: Option<&Live>, workers: &Workers, now: Timestamp) -> Plan {
        if live.is_some_and(|live| !self.owns(live)) && !self.spec.adopt {
            let message = format!(
                "KafkaConnect '{}' already has a connector '{}' that this resource did not create: set spec.adopt to \
                 true to replace its config and keep its offsets, or use another name",
                self.spec.connect, self.name
            );
            return Plan {
                steps: Vec::new(),
                obstacle: Some(Verdict::stalled(Reason::ConnectorExists, message)),
            };
        }

        let obstacle = self.config_problem(workers);
        let steps = match live {
            _ if self.is_settling(now) => Vec::new(),
            None => obstacle.is_none().then_some(Step::Create).into_iter().collect(),
            Some(live) => {
                let mut steps = self.changes(live, obstacle.is_none(), workers, now);
                // A request waits for other changes, which may add or remove tasks.
                if steps.is_empty() && obstacle.is_none() {
                    steps.extend(self.requested_restart(live));
                }
                steps
            }
        };
        Plan { steps, obstacle }
    }

    /// Stopping and pausing come first, so that no invalid config prevents them. Resuming comes last, so that the old
    /// config does not run again.
    fn changes(&self, live: &Live, is_valid: bool, workers: &Workers, now: Timestamp) -> Vec<Step> {
        let desired = self.spec.state;
        let configures = is_valid && live.config() != self.config(workers);
        // A longer wait than any backoff means that the clock has stepped back.
        let is_due = |due: Timestamp| due <= now || due.duration_since(now) > BACKOFF_MAX;
        let restarts = is_valid
            && !configures
            && self.restarts_failures()
            && live.has(FAILED)
            && next_restart(&self.status).is_none_or(is_due);

        let halts = match desired {
            ConnectorState::Running => false,
            // What has failed cannot pause, but starts paused the next time.
            ConnectorState::Paused => {
                live.has(RUNNING)
                    || live.state() == STOPPED
                    || live.state() != PAUSED && (restarts || configures)
            }
            ConnectorState::Stopped => live.state() != STOPPED,
        };

        let resumes =
            is_valid && desired == ConnectorState::Running && [PAUSED, STOPPED].contains(&live.state());
        let steps = [
            (halts, Step::Set(desired)),
            (configures, Step::Configure),
            (resumes, Step::Set(desired)),
            (restarts, Step::RestartFailed),
        ];
        steps.into_iter().filter_map(|(is_needed, step)| is_needed.then_some(step)).collect()
    }

    pub(super) fn restarts_failures(&self) -> bool {
        self.spec.auto_restart && self.spec.state != ConnectorState::Stopped
    }
}
