//! The status of a `KafkaConnector`.

use api::{ConnectorState, ConnectorTask, KafkaConnectorStatus};
use jiff::Timestamp;

use super::live::{FAILED, PAUSED, RUNNING, STOPPED, UNKNOWN};
use super::steps::{BACKOFF_MAX, next_restart, time};
use super::trace::{missing_right, summary};
use super::{ConnectorError, Instance, Live, ManagedConnector, Plan, Step, Workers};
use crate::kinds::connect::CONNECT;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::rules::redact::Redactor;
use crate::{Health, Reason, condition};

/// Further failed tasks have no error in the status, which must fit into etcd.
const ERRORS_MAX: usize = 32;

/// The result of one reconciliation.
#[derive(Clone, Debug)]
pub struct ConnectorOutcome {
    /// What the conditions say.
    pub verdict: Verdict,
    /// The new status.
    pub status: KafkaConnectorStatus,
    /// What was changed.
    pub event: Option<ResourceEvent>,
}

impl ManagedConnector {
    /// The status while the connector's state is unknown. `now` is in RFC 3339.
    pub fn unobserved(&self, verdict: &Verdict, now: &str) -> KafkaConnectorStatus {
        KafkaConnectorStatus {
            conditions: verdict.conditions(&self.status.conditions, self.generation, now),
            ..self.remembered()
        }
    }

    /// The part of the status that does not come from the workers.
    fn remembered(&self) -> KafkaConnectorStatus {
        KafkaConnectorStatus {
            observed_generation: self.generation,
            selector: Some(self.selector()),
            warnings: self.warnings(&self.status.password_keys),
            state: None,
            error: None,
            error_id: None,
            task_count: None,
            running_tasks: None,
            tasks: Vec::new(),
            last_change_time: None,
            ..self.status.clone()
        }
    }

    /// Kubernetes stops all autoscalers whose targets select the same pod, so this selector matches none. A connector
    /// from before 0.4.0 keeps that of its workers, because an autoscaler may be reading their CPU usage.
    fn selector(&self) -> String {
        let for_workers = format!("{CONNECT}={}", self.spec.connect);
        if self.status.selector.as_ref() == Some(&for_workers) {
            return for_workers;
        }
        // A connector's name can be too long for a label.
        format!("{for_workers},ottla.dev/connector={:08x}", crc32c::crc32c(self.name.as_bytes()))
    }

    /// The outcome of `plan`, which was made for `live`, and was carried out unless there is a `failure`.
    pub fn outcome(
        &self,
        live: Option<&Live>,
        workers: &Workers,
        plan: &Plan,
        failure: Option<&ConnectorError>,
        now: Timestamp,
    ) -> ConnectorOutcome {
        let mut redactor = workers.redactor.clone();
        for config in live.map(Live::config).into_iter().chain([self.config(workers)]) {
            redactor.add_config(&config, &self.status.password_keys);
        }

        let mut status = self.remembered();
        status.warnings.extend(self.unknown_providers(workers));
        if let Some(live) = live.filter(|live| self.owns(live)) {
            self.observe(&mut status, live, workers, &redactor);
        }

        let done = if failure.is_none() { &plan.steps[..] } else { &[] };
        self.record(&mut status, done, now);
        let obstacle = failure.map(|failure| self.failed(failure, &redactor)).or(plan.obstacle.clone());
        let verdict = obstacle.unwrap_or_else(|| {
            let changed_at = self.current_spec_applied_at().filter(|_| done.is_empty());
            status.last_change_time = Some(changed_at.unwrap_or(now).to_string());
            let is_settled = changed_at.is_some() && !self.is_settling(now);
            self.verdict(&status, workers, is_settled)
        });

        let before = &self.status.conditions;
        let now = now.to_string();
        status.conditions = match verdict.reason {
            Reason::Paused | Reason::Stopped => [("Ready", false), ("Paused", true)]
                .map(|(kind, is)| {
                    condition(
                        before,
                        kind,
                        is,
                        verdict.reason.as_str(),
                        &verdict.message,
                        self.generation,
                        &now,
                    )
                })
                .into(),
            _ => verdict.conditions(before, self.generation, &now),
        };
        ConnectorOutcome { verdict, status, event: self.event(live, done) }
    }

    fn observe(
        &self,
        status: &mut KafkaConnectorStatus,
        live: &Live,
        workers: &Workers,
        redactor: &Redactor,
    ) {
        let before = &self.status;
        status.connector_name = Some(self.name.clone());
        status.kind = live.info.kind.clone().filter(|kind| kind != "unknown");
        status.state = Some(live.state().to_owned());

        if let Some(live) = &live.status {
            let previous = ConnectorTask {
                error: before.error.clone(),
                error_id: before.error_id,
                ..ConnectorTask::default()
            };
            let seen = observed(&live.connector, Some(&previous), workers, redactor);
            status.state = Some(seen.state);
            status.error = seen.error;
            status.error_id = seen.error_id;
        }

        let mut tasks = live.tasks();
        tasks
            .iter_mut()
            .filter(|task| task.trace.is_some())
            .skip(ERRORS_MAX)
            .for_each(|task| task.trace = None);

        let previous = |id| before.tasks.iter().find(|task| task.id == id);
        status.tasks =
            tasks.iter().map(|task| observed(task, previous(task.id), workers, redactor)).collect();
        status.task_count = tasks.len().try_into().ok();
        status.running_tasks =
            status.tasks.iter().filter(|task| task.state == RUNNING).count().try_into().ok();
    }

    /// Records the ownership, a handled request and the backoff. A new config or a long run without a failure resets the backoff.
    fn record(&self, status: &mut KafkaConnectorStatus, done: &[Step], now: Timestamp) {
        let is_configured = done.contains(&Step::Create) || done.contains(&Step::Configure);
        if is_configured {
            status.connector_name = Some(self.name.clone());
        }
        if matches!(done, [Step::Create | Step::Restart(_) | Step::SkipRestart(_)]) && self.request.is_some()
        {
            status.last_restart_request.clone_from(&self.request);
        }

        let has_recovered = self.is_ready()
            && time(status.last_restart_time.as_ref())
                .is_some_and(|last| now.duration_since(last) >= BACKOFF_MAX * 2);
        if done.contains(&Step::RestartFailed) {
            status.restarts = Some(status.restarts.unwrap_or_default().saturating_add(1));
            status.last_restart_time = Some(now.to_string());
        } else if is_configured || has_recovered || self.spec.state == ConnectorState::Stopped {
            status.restarts = None;
            status.last_restart_time = None;
        }
    }

    fn verdict(&self, status: &KafkaConnectorStatus, workers: &Workers, is_settled: bool) -> Verdict {
        let changing = |message: &str| Verdict::reconciling(Reason::ConnectorChanging, message);
        let inactive =
            |reason, message: &str| Verdict { health: Health::Ready, reason, message: message.to_owned() };
        let desired = match self.spec.state {
            ConnectorState::Running => RUNNING,
            ConnectorState::Paused => PAUSED,
            ConnectorState::Stopped => STOPPED,
        };

        let connector =
            ("the connector".to_owned(), status.state.as_deref().unwrap_or("UNASSIGNED"), &status.error);
        let tasks =
            status.tasks.iter().map(|task| (format!("task {}", task.id), task.state.as_str(), &task.error));
        let parts: Vec<_> = [connector].into_iter().chain(tasks).collect();

        // A failure may be that of the previous config, unless the last change was the restart for it.
        if (is_settled || status.last_restart_time == status.last_change_time)
            && let Some((part, _, error)) = parts.iter().find(|(_, state, _)| *state == FAILED)
        {
            return self.failure_verdict(
                part,
                error.as_deref().unwrap_or("see the worker's log"),
                status,
                workers,
            );
        }

        match (parts.iter().find(|(_, state, _)| *state != desired), self.spec.state) {
            (Some((part, UNKNOWN, _)), _) => changing(&format!(
                "the worker of {part} is gone or not ready: waiting for a worker to take it over"
            )),
            _ if !is_settled => {
                changing(&format!("waiting for the workers to confirm that the connector is {desired}"))
            }
            (Some((part, state, _)), _) => {
                changing(&format!("{part} is {state}: waiting until it is {desired}"))
            }
            (None, ConnectorState::Paused) => {
                inactive(Reason::Paused, "the connector is paused: set spec.state to Running to resume it")
            }
            (None, ConnectorState::Stopped) => {
                inactive(Reason::Stopped, "the connector is stopped, and its offsets can be changed")
            }
            (None, ConnectorState::Running) => match status.tasks.len() {
                0 => Verdict::reconciling(
                    Reason::NoTasks,
                    "the connector runs, but has no tasks: check that its config selects something to copy, and see the workers' log",
                ),
                1 => Verdict::ready("the connector and its task run"),
                count => Verdict::ready(format!("the connector and its {count} tasks run")),
            },
        }
    }

    fn failure_verdict(
        &self,
        part: &str,
        error: &str,
        status: &KafkaConnectorStatus,
        workers: &Workers,
    ) -> Verdict {
        let next = match next_restart(status).filter(|_| self.restarts_failures()) {
            Some(due) => format!("the next restart is at {due}"),
            None => format!("correct the cause, then run `ottla connectors restart {}`", self.name),
        };
        let right = missing_right(error, &self.name, status.kind.as_deref() == Some("sink"));
        let remedy = match (&right, &workers.user) {
            (Some(right), Some(user)) => {
                format!("add {right} to spec.authorization.acls of KafkaUser '{user}'; ")
            }
            (Some(right), None) => {
                format!("name a KafkaUser with {right} in spec.user of the KafkaConnect; ")
            }
            (None, _) => String::new(),
        };
        let reason = if right.is_some() { Reason::MissingRights } else { Reason::ConnectorFailed };
        Verdict::stalled(reason, format!("{part} failed: {}; {remedy}{next}", error.trim_end_matches('.')))
    }

    fn event(&self, live: Option<&Live>, done: &[Step]) -> Option<ResourceEvent> {
        let is_adopted = done.contains(&Step::Configure) && live.is_some_and(|live| !self.owns(live));
        let (reason, note) = match done.last()? {
            _ if is_adopted => (Reason::Adopted, "took over the existing connector".to_owned()),
            Step::Create => (Reason::ConnectorChanging, "created the connector".to_owned()),
            Step::Configure => (Reason::ConnectorChanging, "replaced the connector's config".to_owned()),
            Step::Set(state) => {
                (Reason::ConnectorChanging, format!("set the connector's state to {state:?}"))
            }
            Step::RestartFailed => (Reason::ConnectorChanging, "restarted what had failed".to_owned()),
            Step::Restart(scope) => (Reason::ConnectorChanging, format!("restarted {scope} on request")),
            Step::SkipRestart(scope) => {
                let note = format!(
                    "ignored the request to restart {scope}: the connector is stopped, or has no such task; see \
                     status.state and status.tasks"
                );
                return Some(ResourceEvent { is_warning: true, reason: Reason::ConnectorChanging, note });
            }
        };
        Some(ResourceEvent { is_warning: false, reason, note })
    }
}

fn observed(
    live: &Instance,
    before: Option<&ConnectorTask>,
    workers: &Workers,
    redactor: &Redactor,
) -> ConnectorTask {
    // A killed worker's tasks stay RUNNING until they are assigned again, even if it is back under the same name.
    let was_lost = before.is_some_and(|before| before.state == UNKNOWN && before.worker == live.worker_id);
    let is_lost = live.state == RUNNING
        && live
            .worker_id
            .as_ref()
            .is_none_or(|id| !workers.ready.contains(id) || was_lost && workers.recent.contains(id));

    // An error is redacted once, because a rotated Secret no longer has the value in it. The id is too short to
    // confirm a guess of that value.
    let error_id = live.trace.as_ref().map(|trace| i32::from(crc32c::crc32c(trace.as_bytes()) as u16));
    let known = before.filter(|before| before.error_id == error_id).and_then(|before| before.error.clone());
    ConnectorTask {
        id: live.id,
        state: if is_lost { UNKNOWN.to_owned() } else { live.state.clone() },
        worker: live.worker_id.clone(),
        error: live.trace.as_ref().map(|trace| known.unwrap_or_else(|| summary(&redactor.redact(trace)))),
        error_id,
    }
}
