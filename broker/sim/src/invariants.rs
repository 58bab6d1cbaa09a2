//! What has to hold between all nodes at every moment, judged whenever one of them [exposes](env::Env::expose) a change.
//!
//! Clients notice a replica that is trusted wrongly only if just the right node fails next. Here it is wrong at once.

mod partitions;
mod voters;

use std::any::Any;
use std::path::Path;
use std::sync::Arc;

use image::MetadataImage;
use model::{NodeId, Offset};
use parking_lot::Mutex;
use quorum::Quorum;
use storage::Log;

use crate::cluster::LOG_DIR;
use crate::{Host, SimEnv};
use partitions::Partitions;
use voters::Voters;

/// See the module.
#[derive(Default)]
pub(crate) struct Witness {
    pub(crate) voters: Mutex<Voters>,
    pub(crate) partitions: Mutex<Partitions>,
}

impl Witness {
    /// Judges a node from now on.
    pub(crate) fn watch(self: &Arc<Self>, node: NodeId, host: &Host) {
        let (witness, metadata_dir) = (Arc::clone(self), storage::metadata_partition_dir(Path::new(LOG_DIR)));
        host.watch(move |process, state: &dyn Any| {
            if let Some(log) = state.downcast_ref::<Log<SimEnv>>() {
                match log.dir().as_os_str() == metadata_dir.as_os_str() {
                    true => witness.voters.lock().see_log(node, log),
                    false => witness.partitions.lock().see_log(node, process, log),
                }
            } else if let Some(quorum) = state.downcast_ref::<Quorum>() {
                witness.voters.lock().see_quorum(node, quorum);
            } else {
                let committed = state.downcast_ref::<(Offset, Arc<MetadataImage>)>();
                witness.partitions.lock().see_metadata(committed.expect("a log, a quorum or metadata"));
            }
        });
    }
}
