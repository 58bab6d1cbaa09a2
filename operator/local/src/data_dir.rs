//! A cluster's data directory, and the state that `up` stores in it.
//!
//! `ottla-up.json` identifies the cluster, and is written before the first volume is formatted. That keeps the cluster id
//! stable, and prevents the data from being used for another cluster. Each node has a directory `node-<id>` with its
//! `server.properties`, its `broker.log` (and the previous one, `broker.log.old`) and its volume `data`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use env::machine::{Machine, MachineLock};
use env::{Disk, Env};
use model::{NodeId, Uuid};
use serde::{Deserialize, Serialize};

use crate::UpError;
use crate::restore::Restored;
use crate::restore::topics::InheritedConfigs;
use crate::topics::records::TopicRecords;

/// Holds the buckets with a URL `file:NAME`.
pub(crate) const BUCKETS_DIR: &str = "buckets";
pub(crate) const STATE_FILE: &str = "ottla-up.json";
pub(crate) const LOCK_FILE: &str = "ottla-up.lock";
const STATE_VERSION: u32 = 1;

/// How long a killed `up` may take to release its lock.
const UP_EXIT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long its broker may take to notice and stop.
const BROKER_EXIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The contents of `ottla-up.json`. Fields that a newer version adds are lost when an older one writes the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct State {
    version: u32,
    /// The cluster's name.
    pub(crate) cluster: String,
    /// Generated once.
    pub(crate) cluster_id: String,
    /// The directory id of each node. All are generated before any node is formatted, because each lists all voters.
    #[serde(default)]
    directory_ids: BTreeMap<i32, String>,
    /// The nodes whose volumes are formatted.
    #[serde(default)]
    formatted_nodes: BTreeSet<i32>,
    /// The topics that a manifest has declared.
    #[serde(default)]
    pub(crate) topics: BTreeSet<String>,
    /// What else is known of them.
    #[serde(default, skip_serializing_if = "TopicRecords::is_empty")]
    pub(crate) topic_records: TopicRecords,
    /// The groups that a manifest has declared; `None` if an earlier release, which recorded none, has made the last start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) groups: Option<BTreeSet<String>>,
    /// The [identity](crate::remote::identity) that the directory had when its cluster was last ready, which is empty
    /// until then. `None` if an earlier release has made the last start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) ready_as: Option<String>,
    /// The storage topics of every `KafkaConnect` that a manifest has declared.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) connect_topics: BTreeSet<String>,
    /// Where the objects of tiered topics are, once the cluster has owned a bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) remote_location: Option<String>,
    /// The restore that created the cluster. It is recorded before the first volume is formatted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) restore: Option<Restored>,
    /// The configs of restored topics that the manifest has not named yet.
    #[serde(default, skip_serializing_if = "InheritedConfigs::is_empty")]
    pub(crate) inherited_configs: InheritedConfigs,
    /// Whether the brokers' topic policies may be those of a manifest.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) manages_topic_policies: bool,
    /// The values of `spec.config` that are set as dynamic defaults, because the brokers' files do not have them yet.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) retention_defaults: BTreeMap<String, String>,
}

impl State {
    /// The state of a cluster that has never been started.
    pub(crate) fn new(cluster: &str, cluster_id: Uuid) -> Self {
        Self {
            version: STATE_VERSION,
            cluster: cluster.to_owned(),
            cluster_id: cluster_id.to_string(),
            directory_ids: BTreeMap::new(),
            formatted_nodes: BTreeSet::new(),
            topics: BTreeSet::new(),
            topic_records: TopicRecords::new(),
            groups: Some(BTreeSet::new()),
            ready_as: Some(String::new()),
            connect_topics: BTreeSet::new(),
            remote_location: None,
            restore: None,
            inherited_configs: InheritedConfigs::new(),
            manages_topic_policies: false,
            retention_defaults: BTreeMap::new(),
        }
    }

    /// Whether the directory has a cluster that was not created by a restore.
    pub(crate) fn has_started_empty(&self) -> bool {
        self.restore.is_none() && !self.formatted_nodes.is_empty()
    }

    /// Refuses to restore over a cluster that was not created by a restore.
    pub(crate) fn check_restorable(&self, path: &Path) -> Result<(), UpError> {
        if !self.has_started_empty() {
            return Ok(());
        }

        let mut message = format!(
            "{} already has the data of cluster '{}', and a restore creates a new cluster: name another --data-dir",
            path.display(),
            self.cluster
        );
        if let Some(name) = self
            .remote_location
            .as_ref()
            .and_then(|it| it.strip_prefix("file:"))
            .filter(|it| !it.starts_with('/'))
        {
            let bucket = crate::shell::path(&path.join(BUCKETS_DIR).join(name));
            message += &format!(
                ", with --restore {bucket}; do not delete this one, because the bucket is inside it"
            );
        }
        Err(UpError::other(message, ""))
    }
}

/// A data directory, locked exclusively by this process.
pub(crate) struct DataDir {
    path: PathBuf,
    pub(crate) state: State,
    _lock: MachineLock,
}

impl DataDir {
    /// Opens and locks the directory of a cluster, creating it if needed. That of a restore may already have buckets.
    ///
    /// # Errors
    /// It is in use, belongs to another cluster, or contains unrelated files.
    pub(crate) async fn open(
        env: &Machine,
        path: &Path,
        cluster: &str,
        is_restore: bool,
    ) -> Result<Self, UpError> {
        let path = std::path::absolute(path).map_err(|error| failed("find", path, &error))?;
        let next = format!("ls -la {}", crate::shell::path(&path));
        // Checked before anything is written, so that a directory with unrelated files is left untouched.
        if !Self::is_known(&path)
            && path.exists()
            && !is_empty(&path, is_restore).map_err(|e| failed("read", &path, &e))?
        {
            let message = format!(
                "{} has files but no {STATE_FILE}, so it is not a cluster's data: name another --data-dir",
                path.display()
            );
            return Err(UpError::other(message, next));
        }

        fs::create_dir_all(&path).map_err(|error| failed("create", &path, &error))?;
        let lock = match lock(env, &path.join(LOCK_FILE), UP_EXIT_TIMEOUT).await {
            Ok(lock) => lock,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let message = format!(
                    "another 'ottla up' is using {}: stop it, or name another --data-dir",
                    path.display()
                );
                return Err(UpError::other(
                    message,
                    format!("ottla down --data-dir {}", crate::shell::path(&path)),
                ));
            }
            Err(error) => return Err(failed("lock", &path, &error)),
        };

        let state = match fs::read_to_string(path.join(STATE_FILE)) {
            Ok(text) => read_state(&text).map_err(|reason| {
                UpError::other(format!("{}: {reason}", path.join(STATE_FILE).display()), next.as_str())
            })?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                State::new(cluster, Uuid::from_random(|| env.random_u64()))
            }
            Err(error) => return Err(failed("read", &path.join(STATE_FILE), &error)),
        };

        if state.cluster != cluster {
            let message = format!(
                "{} has the data of cluster '{}', not of '{cluster}': name another --data-dir",
                path.display(),
                state.cluster
            );
            return Err(UpError::other(message, next));
        }

        let dir = Self { path, state, _lock: lock };
        dir.save()?;
        Ok(dir)
    }

    /// Whether the directory already holds a cluster's data.
    pub(crate) fn is_known(path: &Path) -> bool {
        path.join(STATE_FILE).exists()
    }

    /// The state of the cluster whose data the directory holds, if any. Takes no lock.
    pub(crate) fn peek(path: &Path) -> Result<Option<State>, UpError> {
        let file = path.join(STATE_FILE);
        if !file.exists() {
            return Ok(None);
        }

        let text = fs::read_to_string(&file).map_err(|error| failed("read", &file, &error))?;
        let state = read_state(&text).map_err(|reason| {
            UpError::other(
                format!("{}: {reason}", file.display()),
                format!("ls -la {}", crate::shell::path(&path)),
            )
        })?;
        Ok(Some(state))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The directory ids of these nodes, generated on first use.
    ///
    /// # Errors
    /// The data belongs to other nodes.
    pub(crate) fn directory_ids(&mut self, env: &Machine, nodes: &[NodeId]) -> Result<Vec<String>, UpError> {
        let State { directory_ids, formatted_nodes, .. } = &mut self.state;
        let known: BTreeSet<i32> = directory_ids.keys().chain(&*formatted_nodes).copied().collect();
        let desired: BTreeSet<i32> = nodes.iter().map(|node| node.0).collect();
        if !known.is_empty() && known != desired {
            let list = |ids: &BTreeSet<i32>| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(", ");
            let message = format!(
                "{} has the data of nodes {}, not of {}: 'ottla up' cannot change a pool's firstNodeId or \
                 replicas",
                self.path.display(),
                list(&known),
                list(&desired)
            );
            return Err(UpError::other(message, format!("ls -la {}", crate::shell::path(&self.path))));
        }

        let generate = |_: &NodeId| Uuid::from_random(|| env.random_u64()).to_string();
        let ids = nodes
            .iter()
            .map(|node| directory_ids.entry(node.0).or_insert_with(|| generate(node)).clone())
            .collect();
        self.save()?;
        Ok(ids)
    }

    /// A node's directory, created if needed.
    ///
    /// # Errors
    /// The node was formatted before, but its data is missing.
    pub(crate) fn node(&self, id: NodeId) -> Result<NodeDir, UpError> {
        let node = NodeDir { path: self.path.join(format!("node-{id}")) };
        if self.state.formatted_nodes.contains(&id.0) && !node.volume().join("meta.properties").exists() {
            let message = format!(
                "the data of node {id} is missing from {}: restore it, or use another data directory than {}",
                node.volume().display(),
                self.path.display()
            );
            return Err(UpError::other(message, format!("ls -la {}", crate::shell::path(&node.path))));
        }
        fs::create_dir_all(&node.path).map_err(|error| failed("create", &node.path, &error))?;
        Ok(node)
    }

    /// Records that a node's volume is formatted.
    pub(crate) fn record_formatted(&mut self, id: NodeId) -> Result<(), UpError> {
        if self.state.formatted_nodes.insert(id.0) { self.save() } else { Ok(()) }
    }

    /// Records the topics that manifests have declared.
    pub(crate) fn record_topics(
        &mut self,
        (topics, records): (BTreeSet<String>, TopicRecords),
    ) -> Result<(), UpError> {
        if self.state.topics == topics && self.state.topic_records == records {
            return Ok(());
        }
        self.state.topics = topics;
        self.state.topic_records = records;
        self.save()
    }

    /// Adds to the groups that manifests have declared.
    pub(crate) fn record_groups(&mut self, groups: BTreeSet<String>) -> Result<(), UpError> {
        if self.state.groups.as_ref().is_some_and(|recorded| groups.is_subset(recorded)) {
            return Ok(());
        }
        self.state.groups.get_or_insert_default().extend(groups);
        self.save()
    }

    /// Records [`State::ready_as`].
    pub(crate) fn record_ready(&mut self) -> Result<(), UpError> {
        let identity = Some(crate::remote::identity(&self.path)?);
        if self.state.ready_as == identity {
            return Ok(());
        }
        self.state.ready_as = identity;
        self.save()
    }

    /// Records [`State::manages_topic_policies`].
    pub(crate) fn record_topic_policies(&mut self, are_managed: bool) -> Result<(), UpError> {
        self.state.manages_topic_policies = are_managed;
        self.save()
    }

    /// Replaces [`State::retention_defaults`].
    pub(crate) fn record_retention_defaults(
        &mut self,
        values: BTreeMap<String, String>,
    ) -> Result<(), UpError> {
        self.state.retention_defaults = values;
        self.save()
    }

    /// Adds to the recorded storage topics of `KafkaConnect`s.
    pub(crate) fn record_connect_topics(&mut self, topics: BTreeSet<String>) -> Result<(), UpError> {
        if topics.is_subset(&self.state.connect_topics) {
            return Ok(());
        }
        self.state.connect_topics.extend(topics);
        self.save()
    }

    /// Records where the objects of tiered topics are.
    pub(crate) fn record_remote_location(&mut self, location: Option<String>) -> Result<(), UpError> {
        self.state.remote_location = location;
        self.save()
    }

    /// Records a restore's request or progress.
    pub(crate) fn record_restore(&mut self, restore: Restored) -> Result<(), UpError> {
        self.state.check_restorable(&self.path)?;
        self.state.restore = Some(restore);
        self.save()
    }

    /// Records that a conditional restore has found no backup.
    pub(crate) fn record_empty_start(&mut self) -> Result<(), UpError> {
        self.state.restore = None;
        self.save()
    }

    /// Records which configs the restored topics keep.
    pub(crate) fn record_inherited_configs(&mut self, configs: InheritedConfigs) -> Result<(), UpError> {
        if self.state.inherited_configs == configs {
            return Ok(());
        }
        self.state.inherited_configs = configs;
        self.save()
    }

    /// Writes the state atomically.
    fn save(&self) -> Result<(), UpError> {
        let text = serde_json::to_string_pretty(&self.state).expect("the state serializes to JSON");
        let path = self.path.join(STATE_FILE);
        let new = self.path.join(format!("{STATE_FILE}.new"));
        let write = || -> io::Result<()> {
            let mut file = File::create(&new)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()?;
            fs::rename(&new, &path)?;
            File::open(&self.path)?.sync_all()
        };
        write().map_err(|error| failed("write", &path, &error))
    }
}

/// A node's directory.
#[derive(Debug)]
pub(crate) struct NodeDir {
    path: PathBuf,
}

impl NodeDir {
    /// Kafka's log directory.
    pub(crate) fn volume(&self) -> PathBuf {
        self.path.join("data")
    }

    /// Waits until no broker holds the volume. A broker whose `up` was killed needs a moment to stop.
    pub(crate) async fn wait_until_unused(&self, env: &Machine) -> Result<(), UpError> {
        let file = self.volume().join(".lock");
        if !file.exists() {
            return Ok(());
        }
        match lock(env, &file, BROKER_EXIT_TIMEOUT).await {
            Ok(_released_at_once) => Ok(()),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let message = format!("another process is using {}: stop it", self.volume().display());
                Err(UpError::other(message, "pgrep -fl ottla-broker"))
            }
            Err(error) => Err(failed("lock", &file, &error)),
        }
    }

    /// Writes `server.properties` and returns its path. It may hold the key of delegation tokens.
    pub(crate) fn write_properties(&self, text: &str) -> Result<PathBuf, UpError> {
        let path = self.path.join("server.properties");
        crate::security::write_private(&path, text)?;
        Ok(path)
    }

    /// The values in `server.properties`; `None` before the node's first start.
    pub(crate) fn read_properties(&self) -> Result<Option<BTreeMap<String, String>>, UpError> {
        let path = self.path.join("server.properties");
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(failed("read", &path, &error)),
        };

        let properties = model::properties::parse(&bytes)
            .map_err(|error| failed("read", &path, &std::io::Error::other(error.to_string())))?;
        Ok(Some(properties.into_iter().map(|(key, property)| (key, property.value)).collect()))
    }

    /// The broker's log file.
    pub(crate) fn log(&self) -> PathBuf {
        self.path.join("broker.log")
    }

    /// Creates a new log file, and keeps the previous one as `.old`.
    pub(crate) fn new_log(&self) -> Result<(PathBuf, File), UpError> {
        new_log(self.log())
    }
}

/// Creates a new log file at `path`, and keeps the previous one as `.old`.
pub(crate) fn new_log(path: PathBuf) -> Result<(PathBuf, File), UpError> {
    if path.exists() {
        fs::rename(&path, path.with_added_extension("old"))
            .map_err(|error| failed("rename", &path, &error))?;
    }
    let file = File::create(&path).map_err(|error| failed("write", &path, &error))?;
    Ok((path, file))
}

/// Takes a lock file; `WouldBlock` when another process still holds it after `limit`.
async fn lock(env: &Machine, file: &Path, limit: Duration) -> io::Result<MachineLock> {
    const INTERVAL: Duration = Duration::from_millis(10);
    let deadline = env.now() + limit;
    loop {
        match env.disk().lock(file).await {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock && env.now() < deadline => {}
            taken => return taken,
        }
        env.sleep(INTERVAL).await;
    }
}

fn read_state(text: &str) -> Result<State, String> {
    #[derive(Deserialize)]
    struct Version {
        version: u32,
    }

    let Version { version } =
        serde_json::from_str(text).map_err(|error| format!("the file is corrupt: {error}"))?;
    if version > STATE_VERSION {
        return Err(format!(
            "written by a newer version of Ottla (format version {version}; this release reads up to {STATE_VERSION})"
        ));
    }

    serde_json::from_str(text).map_err(|error| format!("the file is corrupt: {error}"))
}

fn is_empty(path: &Path, allows_buckets: bool) -> io::Result<bool> {
    for entry in fs::read_dir(path)? {
        let name = entry?.file_name();
        // A first start may have been interrupted before it wrote its state.
        if name != LOCK_FILE
            && name != format!("{STATE_FILE}.new").as_str()
            && !(allows_buckets && name == BUCKETS_DIR)
        {
            return Ok(false);
        }
    }
    Ok(true)
}

fn failed(what: &str, path: &Path, error: &io::Error) -> UpError {
    UpError::other(
        format!("cannot {what} {}: {error}", path.display()),
        format!("ls -lad {}", crate::shell::path(&path)),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a scenario with a fresh directory.
    fn scenario<F: Future<Output = ()> + Send + 'static>(
        run: impl FnOnce(Machine, PathBuf) -> F + Send + 'static,
    ) {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().to_owned();
        env::machine::run(2, move |env| run(env, path)).unwrap();
    }

    async fn open(env: &Machine, path: &Path) -> DataDir {
        DataDir::open(env, path, "demo", /* is_restore */ false).await.unwrap()
    }

    async fn refused(env: &Machine, path: &Path, cluster: &str) -> String {
        match DataDir::open(env, path, cluster, /* is_restore */ false).await {
            Ok(_) => panic!("opened"),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn the_cluster_id_is_generated_once_and_topics_are_recorded() {
        scenario(|env, path| async move {
            let path = path.join("a/b");
            let mut dir = open(&env, &path).await;
            let id = dir.state.cluster_id.clone();
            assert!(id.parse::<Uuid>().is_ok(), "{id}");
            dir.record_topics((["t".to_owned()].into(), TopicRecords::new())).unwrap();
            drop(dir);
            let again = open(&env, &path).await;
            assert_eq!(again.state.cluster_id, id);
            assert_eq!(again.state.topics, ["t".to_owned()].into());
        });
    }

    #[test]
    fn only_one_process_and_one_cluster_use_it() {
        scenario(|env, path| async move {
            let held = open(&env, &path).await;
            assert!(refused(&env, &path, "demo").await.contains("another 'ottla up'"));
            drop(held);
            assert!(refused(&env, &path, "other").await.contains("data of cluster 'demo'"));
            fs::write(path.join(STATE_FILE), r#"{"version":2}"#).unwrap();
            assert!(refused(&env, &path, "demo").await.contains("newer version"));
            fs::write(path.join(STATE_FILE), "{").unwrap();
            assert!(refused(&env, &path, "demo").await.contains("corrupt"));
        });
    }

    #[test]
    fn a_directory_with_unrelated_files_is_left_untouched() {
        scenario(|env, path| async move {
            fs::write(path.join("letter.txt"), "dear").unwrap();
            assert!(refused(&env, &path, "demo").await.contains("no ottla-up.json"));
            assert_eq!(fs::read_dir(&path).unwrap().count(), 1, "a file was added to the directory");
        });
    }

    #[test]
    fn a_formatted_volume_stays_bound_to_its_node() {
        scenario(|env, path| async move {
            let mut dir = open(&env, &path).await;
            let node = dir.node(NodeId(0)).unwrap();
            fs::create_dir(node.volume()).unwrap();
            fs::write(node.volume().join("meta.properties"), "").unwrap();
            dir.record_formatted(NodeId(0)).unwrap();
            dir.node(NodeId(0)).unwrap();

            let ids = dir.directory_ids(&env, &[NodeId(0)]).unwrap();
            assert_eq!(dir.directory_ids(&env, &[NodeId(0)]).unwrap(), ids);
            for others in [vec![NodeId(5)], vec![NodeId(0), NodeId(1)]] {
                let refused = dir.directory_ids(&env, &others).unwrap_err().to_string();
                assert!(refused.contains("has the data of nodes 0, not of "), "{refused}");
            }

            fs::remove_file(node.volume().join("meta.properties")).unwrap();
            assert!(dir.node(NodeId(0)).unwrap_err().to_string().contains("is missing"));
        });
    }

    #[test]
    fn a_broker_that_is_still_stopping_is_waited_for() {
        scenario(|env, path| async move {
            let node = open(&env, &path).await.node(NodeId(0)).unwrap();
            fs::create_dir(node.volume()).unwrap();
            node.wait_until_unused(&env).await.unwrap();
            let held = env.disk().lock(&node.volume().join(".lock")).await.unwrap();
            let waits = node.wait_until_unused(&env);
            tokio::pin!(waits);
            let early = env::timeout(&env, Duration::from_millis(50), &mut waits).await;
            assert!(early.is_none(), "{early:?}");
            drop(held);
            waits.await.unwrap();
        });
    }

    #[test]
    fn the_previous_log_is_kept() {
        scenario(|env, path| async move {
            let node = open(&env, &path).await.node(NodeId(0)).unwrap();
            node.new_log().unwrap().1.write_all(b"first").unwrap();
            let (path, _) = node.new_log().unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), "");
            assert_eq!(fs::read_to_string(path.with_file_name("broker.log.old")).unwrap(), "first");
        });
    }
}
