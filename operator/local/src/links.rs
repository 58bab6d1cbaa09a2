//! Mirror links as the manifest declares them, by the same plan as on Kubernetes ([`plan::kinds::links`]).
//!
//! A link's file, credentials and logs are in `links/<id>` of its target's data directory, or of the first cluster's if
//! the target is not in the manifest. Its progress and state are in the target, as on Kubernetes.

mod copies;
mod declared;

use std::fs::{self, DirBuilder};
use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;

use api::kafka_mirror_link::{LinkState, Side};
use env::{Env, machine::Machine};
use model::Instant;
use plan::kinds::links::Connection;
use serde::Serialize;

use crate::cluster::LocalCluster;
use crate::security::{failed, write_private};
use crate::worker::Worker;
use crate::{UpError, users};
pub(crate) use copies::wait_for_copies;
pub(crate) use declared::{Link, declared};

pub(crate) const LINKS: &str = "links";

/// A mirror link of the manifest.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyLink {
    /// The resource's name.
    pub name: String,
    /// The link's id in Kafka, `<namespace>.<name>`.
    pub id: String,
    /// The name of the source's `KafkaCluster`, or its bootstrap servers.
    pub source: String,
    /// The same for the target.
    pub target: String,
    /// Its workers; none after a failover.
    pub workers: Vec<ReadyWorker>,
    /// The number of topics that have their copies; absent without workers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<usize>,
    /// Why other topics have none, or are not being copied.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
}

/// A worker of a link.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyWorker {
    /// Its process.
    pub pid: u32,
    /// Its log file.
    pub log: PathBuf,
    /// The URL of its report.
    pub status: String,
    /// The URL of its metrics.
    pub metrics: String,
    #[serde(skip)]
    http: SocketAddr,
}

impl ReadyWorker {
    fn from_worker(worker: &Worker) -> Self {
        Self {
            pid: worker.process.pid(),
            log: worker.log.clone(),
            status: format!("http://{}/status", worker.http),
            metrics: format!("http://{}/metrics", worker.http),
            http: worker.http,
        }
    }
}

/// Performs the requested failovers, and starts the workers. The clusters must be ready and have the links' users.
pub(crate) async fn start(
    env: &Machine,
    links: &[Link],
    clusters: &[LocalCluster],
    deadline: Instant,
    mut note: impl FnMut(String),
) -> Result<(Vec<ReadyLink>, Vec<Worker>), UpError> {
    remove_obsolete(links, clusters)?;
    let program = || clusters[0].binaries.mirror.clone().expect("it was found because a link has workers");
    let mut ready = Vec::new();
    let mut all = Vec::new();
    for link in links {
        let name = &link.resource.name;
        let spec = &link.resource.spec;
        let kubernetes_fields = [
            ("workers.resources", spec.workers.resources.is_some()),
            ("inheritedMetadata", spec.inherited_metadata.is_some()),
            ("networkPolicy", spec.network_policy.is_some()),
        ];
        for (field, _) in kubernetes_fields.into_iter().filter(|(_, is_set)| *is_set) {
            note(format!("link {name}: ignored outside Kubernetes: spec.{field}"));
        }

        if let Some(target) = link.cluster(Side::Target, clusters)
            && spec.settings.wants(LinkState::FailedOver)
        {
            let attribution = plan::objects::attribution::declared(
                "KafkaMirrorLink",
                &link.resource.namespace,
                &link.resource.name,
            );
            let client = target.admin(env, deadline.saturating_since(env.now()))?.on_behalf_of(&attribution);
            let selects = |topic: &str| spec.settings.state_of(topic) == LinkState::FailedOver;
            mirror::fail_over(&client, &link.resource.id(), selects).await?;
            note(format!(
                "link {name}: the failed-over topics are writable on {}; the old source may still accept writes, and \
                 `ottla mirror status` shows the last known lag",
                target.name()
            ));
        }

        let mut workers = Vec::new();
        if link.has_workers() {
            let config = link.write_files(clusters)?;
            for log in link.logs(clusters) {
                workers.push(Worker::start(env, program(), log, config.clone(), deadline).await?);
            }
        }

        let [source, target] = [&spec.source, &spec.target]
            .map(|side| side.cluster.clone().or_else(|| side.bootstrap_servers.clone()).unwrap_or_default());
        let ready_workers = workers.iter().map(ReadyWorker::from_worker).collect();
        ready.push(ReadyLink {
            name: name.clone(),
            id: link.resource.id(),
            source,
            target,
            workers: ready_workers,
            copies: None,
            problems: Vec::new(),
        });
        all.extend(workers);
    }
    Ok((ready, all))
}

/// Deletes the directories of links that have left the manifest, because they hold credentials.
fn remove_obsolete(links: &[Link], clusters: &[LocalCluster]) -> Result<(), UpError> {
    let desired: Vec<PathBuf> = links.iter().map(|link| link.directory(clusters)).collect();
    let entries = clusters.iter().filter_map(|cluster| fs::read_dir(cluster.path.join(LINKS)).ok()).flatten();
    for path in entries.flatten().map(|entry| entry.path()) {
        if path.join(CONFIG_FILE).exists() && !desired.contains(&path) {
            fs::remove_dir_all(&path).map_err(|error| failed("delete", &path, &error))?;
        }
    }
    Ok(())
}

const CONFIG_FILE: &str = "worker.yaml";

impl Link {
    fn cluster<'a>(&self, side: Side, clusters: &'a [LocalCluster]) -> Option<&'a LocalCluster> {
        let name = self.resource.spec.side(side).cluster.as_deref()?;
        clusters.iter().find(|cluster| cluster.name() == name)
    }

    fn directory(&self, clusters: &[LocalCluster]) -> PathBuf {
        let host = self.cluster(Side::Target, clusters).unwrap_or(&clusters[0]);
        host.path.join(LINKS).join(self.resource.id())
    }

    /// The label of each worker in messages, and its log file.
    pub(crate) fn logs(&self, clusters: &[LocalCluster]) -> Vec<(String, PathBuf)> {
        let count = if self.has_workers() { self.resource.spec.workers.replicas } else { 0 };
        let name = &self.resource.name;
        let directory = self.directory(clusters);
        let log =
            |index| (format!("link {name}: worker {index}"), directory.join(format!("worker-{index}.log")));
        (0..count).map(log).collect()
    }

    fn connection(&self, side: Side, clusters: &[LocalCluster]) -> Result<Connection, UpError> {
        let Some(cluster) = self.cluster(side, clusters) else { return Ok(self.external_connection(side)?) };
        let access = self.access(side, &cluster.resources.cluster, &cluster.facts_for_users())?;
        let secret = users::secret(&cluster.path, &self.user_name(side))?;
        access.connection(secret.as_ref()).ok_or_else(|| {
            let message = format!(
                "link {}: the files of its user on {} are incomplete",
                self.resource.name,
                cluster.name()
            );
            UpError::other(message, format!("ls -laR {}", crate::shell::path(&cluster.path.join("users"))))
        })
    }

    /// Writes the workers' file and the credentials that it names, and returns the path of the file.
    fn write_files(&self, clusters: &[LocalCluster]) -> Result<PathBuf, UpError> {
        let source = self.connection(Side::Source, clusters)?;
        let target = self.connection(Side::Target, clusters)?;
        let config = self.resource.worker_config(source.endpoint, target.endpoint);
        let config = config.map_err(|verdict| self.error(&verdict))?;
        let directory = self.directory(clusters);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&directory);
        created.map_err(|error| failed("create", &directory, &error))?;
        for (name, content) in source.files.iter().chain(&target.files) {
            write_private(&directory.join(name), content)?;
        }

        // JSON is YAML.
        write_private(&directory.join(CONFIG_FILE), format!("{:#}\n", serde_json::json!(config)))?;
        Ok(directory.join(CONFIG_FILE))
    }
}

#[cfg(test)]
mod tests;
