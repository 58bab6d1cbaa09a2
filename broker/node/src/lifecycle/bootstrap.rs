//! The first records of a new cluster.
//!
//! Formatting writes them on every node, but only the first leader of an empty metadata log uses them. On a node
//! that joins a cluster, the cluster's feature levels count and its own do not.

use controller::{bootstrap_records, check_finalized_features};
use env::Env;
use image::{MetadataImage, MetadataVersion};
use storage::{FileError, LogDir, list_snapshots, metadata_partition_dir, read_bootstrap};

use super::StartError;
use crate::config::{ListenerRole, NodeConfig};
use crate::raft::Records;

/// What this node writes if it becomes the leader of an empty metadata log.
pub(super) struct Bootstrap {
    /// The records.
    pub(super) records: Records,
    /// Whether the node may be a voter while its log is empty.
    may_start_cluster: bool,
    has_bucket: bool,
}

impl Bootstrap {
    pub(super) async fn read<E: Env>(
        env: &E,
        config: &NodeConfig,
        log_dir: &LogDir<E>,
    ) -> Result<Self, FileError> {
        let has_bucket = config.remote.is_some();
        if !config.has_role(ListenerRole::Controller) {
            return Ok(Self { records: Vec::new(), may_start_cluster: false, has_bucket });
        }

        let mut records: Records = match read_bootstrap(env, log_dir.path()).await? {
            Some(records) => records.into_iter().map(|record| (record, 0)).collect(),
            None => bootstrap_records(MetadataVersion::DEFAULT, &Default::default()),
        };
        if config.remote.as_ref().is_some_and(|remote| remote.restore.is_some()) {
            records.extend(controller::restore_bootstrap_records());
        }

        // The first voters of a dynamic quorum are in a snapshot that formatting writes.
        let may_start_cluster = config.static_voters.contains_key(&config.node_id)
            || !list_snapshots(env, &metadata_partition_dir(log_dir.path())).await?.is_empty();
        Ok(Self { records, may_start_cluster, has_bucket })
    }

    /// Repeats changes that the log has already, so that the bootstrap records do not revert them.
    pub(super) fn keep(&mut self, changes: &[wire::MetadataRecord]) {
        self.records.extend(changes.iter().map(|record| (record.clone(), 0)));
    }

    /// Refuses unsupported levels, whether they are in the log or this node may write them into an empty one.
    pub(super) fn check(&self, image: &MetadataImage) -> Result<(), StartError> {
        if image.features.metadata_version().is_some() || !self.may_start_cluster {
            return Ok(check_finalized_features(image, self.has_bucket)?);
        }
        let mut image = image.clone();
        self.records.iter().for_each(|(record, _)| image.apply(record));
        check_finalized_features(&image, self.has_bucket)?;
        Ok(())
    }
}
