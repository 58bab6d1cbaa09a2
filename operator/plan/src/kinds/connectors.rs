//! A `KafkaConnector`: which requests make Kafka Connect match it, and what its status says.

mod config;
mod failure;
mod live;
mod restart;
mod status;
mod steps;
#[cfg(test)]
mod tests;
mod trace;

use std::collections::{BTreeMap, BTreeSet};

use api::{Condition, KafkaConnectorSpec, KafkaConnectorStatus};

use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};
use crate::rules::redact::Redactor;
pub use config::{Config, OWNER_KEY, with_secrets_in};
pub use failure::ConnectorError;
pub use live::{Instance, Live, LiveInfo, LiveStatus};
pub use restart::RestartScope;
pub use status::ConnectorOutcome;
pub use steps::{Plan, Step};
pub use trace::summary;

/// A `KafkaConnector` resource.
pub type ManagedConnector = Managed<KafkaConnectorSpec, KafkaConnectorStatus>;

/// The finalizer of a resource that may have a connector.
pub const FINALIZER: &str = "ottla.dev/connector";

/// What is known of the workers of one `KafkaConnect`.
#[derive(Clone, Debug, Default)]
pub struct Workers {
    /// The ready workers, as Kafka Connect names them: `HOST:PORT`.
    pub ready: BTreeSet<String>,
    /// Those that started so recently that the tasks of their previous process may not be assigned yet.
    pub recent: BTreeSet<String>,
    /// The keys of each Secret in `spec.secrets`; `None` until every ready worker has it.
    pub secrets: BTreeMap<String, Option<BTreeSet<String>>>,
    /// Where the workers have those Secrets.
    pub secrets_directory: String,
    /// The names of their config providers.
    pub providers: BTreeSet<String>,
    /// `spec.user`.
    pub user: Option<String>,
    /// Knows the values of the Secrets, and the workers' own passwords.
    pub redactor: Redactor,
}

impl ManagedSpec for KafkaConnectorSpec {
    fn cluster(&self) -> &str {
        &self.connect
    }

    fn cluster_namespace(&self) -> Option<&str> {
        None
    }
}

impl ManagedStatus for KafkaConnectorStatus {
    fn observed_generation(&self) -> i64 {
        self.observed_generation
    }

    fn conditions(&self) -> &[Condition] {
        &self.conditions
    }
}

impl crate::kinds::connect::ManagedConnect {
    /// The names of the workers' config providers.
    pub fn providers(&self) -> BTreeSet<String> {
        self.settings(&BTreeMap::new(), 1, "")["config.providers"].split(',').map(str::to_owned).collect()
    }

    /// For how many seconds after a worker's death its tasks may be unassigned, and still be reported as running.
    pub fn reassignment_seconds(&self) -> i64 {
        let settings = self.settings(&BTreeMap::new(), 1, "");
        let seconds = |key| settings.get(key).and_then(|value| value.parse::<i64>().ok()).map(|it| it / 1000);
        seconds("scheduled.rebalance.max.delay.ms").unwrap_or_default()
            + seconds("session.timeout.ms").unwrap_or(10)
    }
}
