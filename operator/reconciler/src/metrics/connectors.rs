//! The series of `KafkaConnector` resources.

use api::ConnectorState;
use plan::kinds::connectors::ManagedConnector;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::{Labels, State};
use crate::catalog::Key;

const TASK_STATES: [&str; 6] = ["running", "paused", "failed", "restarting", "unassigned", "unknown"];

#[derive(Default)]
pub(crate) struct ConnectorSeries {
    states: Family<State, Gauge>,
    ready: Family<Labels, Gauge>,
    tasks: Family<Labels, Gauge>,
    restarts: Family<Labels, Gauge>,
}

impl ConnectorSeries {
    pub(super) fn register(registry: &mut Registry) -> Self {
        let series = Self::default();
        registry.register("connectors", "KafkaConnector resources, by state", series.states.clone());
        let help = "1 if a connector and all its tasks run, otherwise 0; absent if it is paused or stopped on request";
        registry.register("connector_ready", help, series.ready.clone());
        registry.register(
            "connector_tasks",
            "Tasks of a connector, by state; absent while unknown",
            series.tasks.clone(),
        );

        let help = "Automatic restarts of a connector since its config changed or it ran for 10 minutes";
        registry.register("connector_restarts", help, series.restarts.clone());
        series
    }

    /// Sets how many connectors are in a state.
    pub(crate) fn count(&self, state: &'static str, count: i64) {
        self.states.get_or_create(&State { state }).set(count);
    }

    /// Sets the series of one connector, or with `None` removes them.
    pub(crate) fn set(&self, key: &Key, connect: &str, connector: Option<&ManagedConnector>) {
        let set = |family: &Family<Labels, Gauge>, labels: &Labels, value: Option<i64>| match value {
            Some(value) => drop(family.get_or_create(labels).set(value)),
            None => drop(family.remove(labels)),
        };
        let labels = vec![
            ("connector_namespace", key.namespace.clone()),
            ("connect", connect.to_owned()),
            ("connector", key.name.clone()),
        ];

        let running = connector.filter(|connector| connector.spec.state == ConnectorState::Running);
        set(&self.ready, &labels, running.map(|connector| connector.is_ready().into()));
        set(&self.restarts, &labels, connector.map(|it| it.status.restarts.unwrap_or_default().into()));

        let status =
            connector.map(|connector| &connector.status).filter(|status| status.task_count.is_some());
        for state in TASK_STATES {
            let count = status.map(|it| {
                it.tasks.iter().filter(|task| task.state.eq_ignore_ascii_case(state)).count() as i64
            });
            set(&self.tasks, &[labels.clone(), vec![("state", state.to_owned())]].concat(), count);
        }
    }
}
