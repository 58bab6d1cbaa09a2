//! Formats empty directories as the log directories of one node, like `kafka-storage format --standalone` of Kafka 4.3.
//!
//! Each directory gets `bootstrap.checkpoint` and then `meta.properties`, which marks it as formatted, so an interrupted
//! run can be repeated. The metadata log directory also gets the snapshot with the initial voters (`kraft.version` 1),
//! unless the voters are defined elsewhere.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use env::{Disk, Env};
use model::{NodeId, Uuid};
use wire::voters_record::{Endpoint, KRaftVersionFeature, Voter};
use wire::{FeatureLevelRecord, MetadataRecord, VotersRecord};

use crate::bootstrap_file::write_bootstrap;
use crate::error::StorageError;
use crate::log_dir::metadata_partition_dir;
use crate::meta_properties::MetaProperties;
use crate::small_file::FileError;
use crate::snapshot_file::{SnapshotHead, SnapshotId, SnapshotWriter};

const METADATA_VERSION: &str = "metadata.version";

/// What to format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Format {
    /// The cluster's id.
    pub cluster_id: String,
    /// The node.
    pub node_id: NodeId,
    /// All its log directories (`log.dirs`), at least one.
    pub log_dirs: Vec<PathBuf>,
    /// The directory of the metadata log: `metadata.log.dir`, or the first of `log.dirs`.
    pub metadata_log_dir: PathBuf,
    /// The feature levels of the new cluster, including `metadata.version` but not `kraft.version`. Level 0 is the same
    /// as omitting the feature.
    pub feature_levels: BTreeMap<String, i16>,
    /// The initial voters of the quorum.
    pub controllers: InitialControllers,
    /// Whether to skip directories that are already formatted for this cluster and node, instead of failing.
    pub ignore_formatted: bool,
}

/// The first voters of a quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InitialControllers {
    /// This node is the only voter, at this endpoint (`--standalone`).
    Standalone(ControllerEndpoint),
    /// The listed voters (`--initial-controllers`), which are all formatted with the same list.
    Listed(Vec<InitialController>),
    /// No voters are written: `controller.quorum.voters` lists them, or this node joins an existing quorum.
    External,
}

/// One voter of a new quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitialController {
    /// The voter's node id.
    pub node_id: NodeId,
    /// The id that the voter's metadata log directory gets.
    pub directory_id: Uuid,
    /// The endpoint at which other nodes reach it.
    pub endpoint: ControllerEndpoint,
}

/// An advertised listener of a controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerEndpoint {
    /// The listener's name, such as `CONTROLLER`.
    pub listener: String,
    /// The advertised host.
    pub host: String,
    /// The advertised port.
    pub port: u16,
}

/// Why formatting failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum FormatError {
    /// There is no level of `metadata.version` to start the cluster with.
    #[error("the feature levels of a new cluster must contain a metadata.version of 1 or more")]
    NoMetadataVersion,
    /// The directory is already formatted.
    #[error(
        "log directory {} is already formatted; use --ignore-formatted to leave it and format the others",
        .0.display()
    )]
    AlreadyFormatted(PathBuf),
    /// The directory belongs to another cluster.
    #[error("log directory {} belongs to cluster {found}, not to {expected}", dir.display())]
    OtherCluster {
        /// The directory.
        dir: PathBuf,
        /// The requested cluster id.
        expected: String,
        /// The cluster id in `meta.properties`.
        found: String,
    },
    /// The directory belongs to another node.
    #[error("log directory {} belongs to node {found}, not to {expected}", dir.display())]
    OtherNode {
        /// The directory.
        dir: PathBuf,
        /// The requested node id.
        expected: NodeId,
        /// The node id in `meta.properties`.
        found: NodeId,
    },
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] FileError),
}

impl From<StorageError> for FormatError {
    fn from(error: StorageError) -> Self {
        FormatError::File(error.into())
    }
}

impl Format {
    /// Formats the unformatted directories and returns them, the metadata directory first. All directories are checked
    /// before anything is written.
    pub async fn run<E: Env>(&self, env: &E) -> Result<Vec<PathBuf>, FormatError> {
        self.run_with_records(env, &[]).await
    }

    /// As [`Format::run`], with further records that a new cluster starts with, such as SCRAM credentials.
    ///
    /// # Errors
    /// As [`Format::run`].
    pub async fn run_with_records<E: Env>(
        &self,
        env: &E,
        records: &[MetadataRecord],
    ) -> Result<Vec<PathBuf>, FormatError> {
        if self.feature_levels.get(METADATA_VERSION).is_none_or(|level| *level < 1) {
            return Err(FormatError::NoMetadataVersion);
        }

        let mut unformatted = Vec::new();
        let others = self.log_dirs.iter().filter(|dir| **dir != self.metadata_log_dir);
        for dir in std::iter::once(&self.metadata_log_dir).chain(others) {
            match MetaProperties::read(env, dir).await? {
                None => unformatted.push(dir.clone()),
                Some(found) => self.check_formatted(dir, found)?,
            }
        }

        for dir in &unformatted {
            self.format_dir(env, dir, records).await?;
        }
        Ok(unformatted)
    }

    fn check_formatted(&self, dir: &Path, found: MetaProperties) -> Result<(), FormatError> {
        let dir = dir.to_owned();
        if found.cluster_id != self.cluster_id {
            let expected = self.cluster_id.clone();
            return Err(FormatError::OtherCluster { dir, expected, found: found.cluster_id });
        }
        if found.node_id != self.node_id {
            return Err(FormatError::OtherNode { dir, expected: self.node_id, found: found.node_id });
        }
        if self.ignore_formatted { Ok(()) } else { Err(FormatError::AlreadyFormatted(dir)) }
    }

    async fn format_dir<E: Env>(
        &self,
        env: &E,
        dir: &Path,
        records: &[MetadataRecord],
    ) -> Result<(), FormatError> {
        create_dir(env, dir).await?;
        write_bootstrap(env, dir, &[&self.bootstrap_records(), records].concat()).await?;

        let mut directory_id = Uuid::from_random(|| env.random_u64());
        if *dir == self.metadata_log_dir {
            let controllers = match &self.controllers {
                InitialControllers::External => Vec::new(),
                InitialControllers::Listed(controllers) => controllers.clone(),
                InitialControllers::Standalone(endpoint) => {
                    vec![InitialController {
                        node_id: self.node_id,
                        directory_id,
                        endpoint: endpoint.clone(),
                    }]
                }
            };
            if let Some(own) = controllers.iter().find(|controller| controller.node_id == self.node_id) {
                directory_id = own.directory_id;
            }
            if !controllers.is_empty() {
                self.write_first_snapshot(env, dir, controllers).await?;
            }
        }

        let meta = MetaProperties {
            cluster_id: self.cluster_id.clone(),
            node_id: self.node_id,
            directory_id: Some(directory_id),
        };
        Ok(meta.write(env, dir).await?)
    }

    fn bootstrap_records(&self) -> Vec<MetadataRecord> {
        let record = |(name, level): (&String, &i16)| {
            FeatureLevelRecord { name: name.clone(), feature_level: *level }.into()
        };
        // Kafka's controller needs the metadata version before any other record.
        let (first, others): (Vec<_>, Vec<_>) = self
            .feature_levels
            .iter()
            .filter(|(_, level)| **level != 0)
            .partition(|(name, _)| *name == METADATA_VERSION);
        first.into_iter().chain(others).map(record).collect()
    }

    async fn write_first_snapshot<E: Env>(
        &self,
        env: &E,
        dir: &Path,
        controllers: Vec<InitialController>,
    ) -> Result<(), StorageError> {
        let metadata_dir = metadata_partition_dir(dir);
        create_dir(env, &metadata_dir).await?;

        let voter = |InitialController { node_id, directory_id, endpoint }| Voter {
            voter_id: node_id.0,
            voter_directory_id: directory_id,
            endpoints: vec![Endpoint { name: endpoint.listener, host: endpoint.host, port: endpoint.port }],
            k_raft_version_feature: KRaftVersionFeature {
                min_supported_version: 0,
                max_supported_version: 1,
            },
        };
        let voters = controllers.into_iter().map(voter).collect();
        let head = SnapshotHead {
            last_contained_log_timestamp: env.wall_clock(),
            voters: Some(VotersRecord { version: 0, voters }),
        };

        let writer = SnapshotWriter::create(env, &metadata_dir, SnapshotId::BOOTSTRAP, &head).await?;
        writer.finish().await?;
        // Makes the metadata partition's directory entry durable.
        env.disk().sync_dir(dir).await.map_err(StorageError::during("sync", dir))
    }
}

/// Durably creates a directory and its missing ancestors.
async fn create_dir<E: Env>(env: &E, dir: &Path) -> Result<(), StorageError> {
    let disk = env.disk();
    let mut missing = Vec::new();
    for dir in dir.ancestors().filter(|dir| !dir.as_os_str().is_empty()) {
        match disk.list(dir).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => missing.push(dir),
            _ => break,
        }
    }

    disk.create_dir_all(dir).await.map_err(StorageError::during("create", dir))?;
    for dir in missing {
        let parent = match dir.parent() {
            Some(parent) if !parent.as_os_str().is_empty() => parent,
            _ => Path::new("."),
        };
        disk.sync_dir(parent).await.map_err(StorageError::during("sync", parent))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests;
