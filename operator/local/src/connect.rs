//! Kafka Connect: one of Apache Kafka's workers for each `KafkaConnect`, with the same settings and the same plan for
//! its connectors as on Kubernetes.

// Without the feature, a manifest is checked and then refused.
#![cfg_attr(not(feature = "connect"), allow(dead_code))]

mod declared;
#[cfg(feature = "connect")]
mod files;
mod java;
#[cfg(feature = "connect")]
mod statuses;
#[cfg(feature = "connect")]
mod worker;

use std::path::PathBuf;

use serde::Serialize;

use crate::cluster::LocalCluster;
pub(crate) use declared::{Declared, declare};
pub use java::ConnectRuntime;
#[cfg(feature = "connect")]
pub(crate) use worker::run;

/// [`ConnectRuntime::check`] has refused any manifest with a worker.
#[cfg(not(feature = "connect"))]
pub(crate) async fn run(
    _env: &env::machine::Machine,
    _clusters: &[LocalCluster],
    _options: &crate::UpOptions,
    _processes: &mut Vec<crate::child::ChildProcess>,
    ready: futures::channel::oneshot::Sender<Vec<ReadyConnect>>,
    _note: &(dyn Fn(String) + Sync),
) -> Result<std::convert::Infallible, crate::UpError> {
    drop(ready);
    std::future::pending().await
}

/// The worker of a `KafkaConnect`.
#[derive(Clone, Debug, Serialize)]
pub struct ReadyConnect {
    /// The resource's name.
    pub name: String,
    /// The URL of its REST API.
    pub url: String,
    /// The URL of its metrics, if they are enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metrics: Option<String>,
    /// Its process id.
    pub pid: u32,
    /// Its log file.
    pub log: PathBuf,
    /// A JSON file with the current statuses of the resource and its connectors.
    pub status: PathBuf,
    /// Its connectors in the manifest.
    pub connectors: Vec<ReadyConnector>,
}

/// A connector, with its condition `Ready`.
#[derive(Clone, Debug, Serialize)]
pub struct ReadyConnector {
    /// The resource's name.
    pub name: String,
    /// Whether it and all its tasks run.
    pub ready: bool,
    /// The condition's reason.
    pub reason: String,
    /// The condition's message.
    pub message: String,
}

/// A `KafkaConnect` with its cluster.
#[derive(Clone, Copy)]
pub(crate) struct LocalConnect<'a> {
    cluster: &'a LocalCluster,
    declared: &'a Declared,
}

/// Each `KafkaConnect` of the manifest.
pub(crate) fn all(clusters: &[LocalCluster]) -> impl Iterator<Item = LocalConnect<'_>> {
    clusters.iter().flat_map(|cluster| {
        cluster.resources.connects.iter().map(move |declared| LocalConnect { cluster, declared })
    })
}

impl LocalConnect<'_> {
    fn directory(self) -> PathBuf {
        self.cluster.path.join("connect").join(&self.declared.resource.name)
    }

    /// Its label in messages.
    pub(crate) fn label(self) -> String {
        format!("connect {}", self.declared.resource.name)
    }

    pub(crate) fn log(self) -> PathBuf {
        self.directory().join("worker.log")
    }

    pub(crate) fn status_file(self) -> PathBuf {
        self.directory().join("status.json")
    }
}
