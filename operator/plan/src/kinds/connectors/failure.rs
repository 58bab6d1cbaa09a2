//! Why a connector could not be read or changed.

use super::ManagedConnector;
use super::trace::shortened;
use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::redact::Redactor;

const MESSAGE_CHARACTERS_MAX: usize = 900;

/// A failed attempt. Its texts are not redacted yet.
#[derive(Clone, PartialEq, Eq)]
pub enum ConnectorError {
    /// There is no `KafkaConnect` of that name, or it is being deleted.
    NoConnect,
    /// The workers' cluster allows no change.
    Forbidden(Verdict),
    /// The workers' `KafkaCluster`, which has this name, is stopped.
    ClusterStopped(String),
    /// No worker is ready, or none responded. A change may still take effect.
    Unavailable(String),
    /// The workers rebalance, or do not agree yet on which connectors exist.
    Busy,
    /// No plugin has the class. These are installed.
    UnknownClass(Vec<String>),
    /// The keys that the plugin rejects, each with its error.
    Invalid(Vec<(String, String)>),
    /// The workers rejected the request.
    Refused(String),
}

impl ManagedConnector {
    /// The verdict after a failure.
    pub fn failed(&self, failure: &ConnectorError, redactor: &Redactor) -> Verdict {
        let connect = &self.spec.connect;
        let clean = |text: &str| shortened(&redactor.redact(text), MESSAGE_CHARACTERS_MAX);
        match failure {
            ConnectorError::NoConnect => Verdict::reconciling(
                Reason::ConnectNotFound,
                format!(
                    "there is no KafkaConnect '{connect}' in this namespace: create it, or correct spec.connect"
                ),
            ),
            ConnectorError::Unavailable(cause) => {
                let purpose = if self.is_deleting { " to delete the connector" } else { "" };
                let message =
                    format!("waiting for the workers of KafkaConnect '{connect}'{purpose}: {}", clean(cause));
                Verdict::reconciling(Reason::ConnectNotReady, message)
            }
            ConnectorError::Forbidden(verdict) => verdict.clone(),
            ConnectorError::ClusterStopped(cluster) => self.stopped_with(cluster),
            ConnectorError::Busy => Verdict::reconciling(
                Reason::ConnectorChanging,
                "waiting for the workers to finish a rebalance",
            ),
            ConnectorError::UnknownClass(installed) => Verdict::stalled(
                Reason::UnknownClass,
                format!(
                    "spec.class: the workers have no connector '{}': add its plugin to spec.plugins of KafkaConnect \
                     '{connect}', or use one of [{}]",
                    self.spec.class,
                    shortened(&installed.join(", "), 4000)
                ),
            ),
            ConnectorError::Invalid(errors) => {
                let named = errors.iter().take(20).map(|(key, error)| match key.as_str() {
                    "connector.class" => format!("spec.class: {}", clean(error)),
                    "tasks.max" => format!("spec.tasksMax: {}", clean(error)),
                    _ => format!("spec.config.{key}: {}", clean(error)),
                });
                Verdict::stalled(Reason::InvalidConnectorConfig, named.collect::<Vec<_>>().join("; "))
            }
            ConnectorError::Refused(cause) => Verdict::stalled(
                Reason::InvalidConnectorConfig,
                format!("the workers of KafkaConnect '{connect}' rejected the connector: {}", clean(cause)),
            ),
        }
    }
}
