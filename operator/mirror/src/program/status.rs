//! What the HTTP endpoint shows: the running worker's monitor, and why newer files are not in use.

use crate::Monitor;
use api::mirror_worker::{PROBLEMS_MAX, Problem, Reason, Report, WorkerConfig};
use parking_lot::Mutex;

use super::metrics::{self, Snapshot};

/// The longest text about an invalid file; it ends up in a condition's message.
const ERROR_CHARS_MAX: usize = 1000;

#[derive(Default)]
pub struct Status {
    worker: Mutex<(WorkerConfig, Monitor)>,
    config_error: Mutex<Option<String>>,
}

impl Status {
    /// Returns the monitor for a worker that starts, so that nothing is reported of the previous one.
    pub fn start(&self, config: &WorkerConfig) -> Monitor {
        let monitor = Monitor::default();
        *self.worker.lock() = (config.clone(), monitor.clone());
        monitor
    }

    /// Logs the error if it is new.
    pub fn set_config_error(&self, error: Option<String>) {
        let mut current = self.config_error.lock();
        if let Some(error) = error.as_ref().filter(|_| error != *current) {
            tracing::error!(error, "failed to reload the configuration; the previous one stays in use");
        }
        *current = error;
    }

    pub fn report(&self) -> Report {
        let mut report = {
            let (config, monitor) = &*self.worker.lock();
            Report { link: config.name.clone(), revision: config.revision.clone(), ..monitor.report() }
        };
        if let Some(error) = &*self.config_error.lock() {
            let error: String = error.chars().take(ERROR_CHARS_MAX).collect();
            let message = format!("{error}; the worker keeps its previous configuration until this is fixed");
            report
                .problems
                .insert(0, Problem { reason: Reason::InvalidConfig, topic: None, partition: None, message });
            report.problems.truncate(PROBLEMS_MAX);
            report.problem_count += 1;
        }
        report
    }

    /// The page of `/metrics`.
    pub fn metrics(&self) -> String {
        let (names, monitor) = {
            let (config, monitor) = &*self.worker.lock();
            (config.mirror_maker2_names(), monitor.clone())
        };
        let (source_alias, target_alias) =
            names.as_ref().map_or(("source", "target"), |names| (&names.source_alias, &names.target_alias));
        metrics::render(&Snapshot {
            report: self.report(),
            partitions: monitor.partitions(),
            checkpoints: monitor.checkpoints(),
            source_alias,
            target_alias,
        })
    }
}
