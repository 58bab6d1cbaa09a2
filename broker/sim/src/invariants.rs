//! Cluster-wide invariants, checked whenever a node [exposes](env::Env::expose) a state change.
//!
//! Clients would notice a wrong ISR or ELR only if the right node happened to fail next. This checker detects it
//! immediately.

pub(crate) mod bucket;
mod partitions;
pub(crate) mod points;
mod voters;

use std::any::Any;
use std::path::Path;
use std::sync::Arc;

use image::MetadataImage;
use model::{NodeId, Offset};
use parking_lot::Mutex;
use quorum::Quorum;
use sim_world::{Host, SimEnv};
use storage::Log;

use crate::cluster::LOG_DIR;
use partitions::Partitions;
use voters::Voters;

/// Checks the invariants of the metadata quorum and of the partitions.
#[derive(Default)]
pub(crate) struct InvariantChecker {
    pub(crate) voters: Mutex<Voters>,
    pub(crate) partitions: Mutex<Partitions>,
    pub(crate) heads: Mutex<bucket::Heads>,
    pub(crate) points: Mutex<points::Points>,
}

impl InvariantChecker {
    /// Starts checking a node's state changes.
    pub(crate) fn watch(self: &Arc<Self>, node: NodeId, host: &Host) {
        let checker = Arc::clone(self);
        let metadata_dir = storage::metadata_partition_dir(Path::new(LOG_DIR));
        host.watch(move |process, state: &dyn Any| {
            if let Some(log) = state.downcast_ref::<Log<SimEnv>>() {
                if log.config().tiering.is_some() {
                    checker.heads.lock().check_log(node, process, log);
                    if !checker.partitions.lock().allows_data_loss {
                        checker.heads.lock().check_producers(node, process, log);
                    }
                }
                if log.dir().as_os_str() == metadata_dir.as_os_str() {
                    checker.voters.lock().check_log(node, log)
                } else {
                    checker.partitions.lock().check_log(node, process, log)
                }
            } else if let Some(quorum) = state.downcast_ref::<Quorum>() {
                checker.voters.lock().check_quorum(node, quorum);
            } else {
                let committed = state.downcast_ref::<(Offset, Arc<MetadataImage>)>();
                checker.partitions.lock().check_metadata(committed.expect("a log, a quorum or metadata"));
            }
        });
    }
}
