//! `spec.metrics` of a `KafkaConnect`. Kafka Connect has its metrics only in JMX, so workers need an exporter.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ConnectPlugin, KafkaConnectSpec, MAVEN_CENTRAL};

const EXPORTER_PATH: &str =
    "io/prometheus/jmx/jmx_prometheus_javaagent/1.0.1/jmx_prometheus_javaagent-1.0.1.jar";
const EXPORTER_SHA256: &str = "7d61f737fd661610ccc14aea79764faa1ea94a340cbc8f0029b3d2edea3d80c1";

/// Prometheus' JMX exporter in each worker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConnectMetrics {
    /// Whether each worker downloads the exporter, and serves metrics on port 9404.
    pub enabled: bool,
    /// The URL of the exporter's jar. Defaults to `jmx_prometheus_javaagent` 1.0.1 on Maven Central.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 2048))]
    pub url: Option<String>,
    /// The SHA-256 of that jar. Defaults to that of version 1.0.1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 256))]
    pub sha256: Option<String>,
}

impl ConnectMetrics {
    /// The exporter's port.
    pub const PORT: u16 = 9404;
}

impl KafkaConnectSpec {
    /// The download of the exporter, if metrics are enabled.
    pub fn exporter(&self) -> Option<ConnectPlugin> {
        let metrics = self.metrics.clone().filter(|metrics| metrics.enabled)?;
        Some(ConnectPlugin {
            name: "metrics-exporter".to_owned(),
            url: Some(metrics.url.unwrap_or_else(|| format!("{MAVEN_CENTRAL}/{EXPORTER_PATH}"))),
            sha256: Some(metrics.sha256.unwrap_or_else(|| EXPORTER_SHA256.to_owned())),
            ..ConnectPlugin::default()
        })
    }
}
