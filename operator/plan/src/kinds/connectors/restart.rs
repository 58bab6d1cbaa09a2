//! Restarts that the annotation `ottla.dev/restart` requests.
//!
//! The status records the value that was handled. The operator never removes the annotation, so it can stay in Git.

use std::fmt;

use api::ConnectorState;

use super::live::STOPPED;
use super::{Live, ManagedConnector, Step};

/// What a request restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartScope {
    /// The connector and its tasks.
    All,
    /// Those of them that have failed: a value that starts with `failed:`.
    Failed,
    /// One task: a value that starts with `task-ID:`.
    Task(i32),
}

impl RestartScope {
    fn from_request(value: &str) -> Self {
        let prefix = value.split(':').next().unwrap_or_default();
        if prefix == "failed" {
            return Self::Failed;
        }
        prefix.strip_prefix("task-").and_then(|id| id.parse().ok()).map_or(Self::All, Self::Task)
    }
}

impl fmt::Display for RestartScope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::All => f.write_str("the connector and its tasks"),
            Self::Failed => f.write_str("any failed connector or task"),
            Self::Task(id) => write!(f, "task {id}"),
        }
    }
}

impl ManagedConnector {
    /// The step for a request that has not been handled yet.
    pub(super) fn requested_restart(&self, live: &Live) -> Option<Step> {
        if self.request == self.status.last_restart_request {
            return None;
        }
        let scope = RestartScope::from_request(self.request.as_ref()?);

        let is_stopped = self.spec.state == ConnectorState::Stopped || live.state() == STOPPED;
        let exists = match scope {
            RestartScope::Task(id) => live.tasks().iter().any(|task| task.id == id),
            RestartScope::All | RestartScope::Failed => true,
        };
        Some(if exists && !is_stopped { Step::Restart(scope) } else { Step::SkipRestart(scope) })
    }
}
