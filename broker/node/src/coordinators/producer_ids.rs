//! Producer ids, which are handed out one by one from blocks that the controller allocates.
//!
//! No id is used twice: a partition would take one producer's batches for duplicates of the
//! other's, and acknowledge them without storing them. The rest of a block is therefore abandoned
//! at a restart.

use std::ops::Range;
use std::sync::Arc;

use env::Env;
use model::{ErrorCode, ProducerId};
use wire::AllocateProducerIdsRequest;

use crate::context::NodeContext;
use crate::raft::ControllerChannel;

/// This broker's source of producer ids.
pub(crate) struct ProducerIds<E: Env> {
    node: Arc<NodeContext<E>>,
    controller: Arc<ControllerChannel<E>>,
    /// The rest of the current block.
    block: tokio::sync::Mutex<Range<i64>>,
}

impl<E: Env> ProducerIds<E> {
    pub(super) fn new(node: &Arc<NodeContext<E>>, controller: &Arc<ControllerChannel<E>>) -> Self {
        Self { node: Arc::clone(node), controller: Arc::clone(controller), block: Default::default() }
    }

    /// The next unused id. The controller has committed a block before its first id is used.
    pub(crate) async fn next_for_client(&self) -> Result<ProducerId, ErrorCode> {
        let mut block = self.block.lock().await;
        if block.is_empty() {
            *block = self.allocate().await.map_err(|error| {
                tracing::debug!(%error, "failed to allocate producer IDs; the client retries");
                // This is the only error that Java clients before 3.3 retry.
                ErrorCode::CoordinatorLoadInProgress
            })?;
        }
        let id = block.start;
        block.start += 1;
        Ok(ProducerId(id))
    }

    async fn allocate(&self) -> Result<Range<i64>, ErrorCode> {
        let request = AllocateProducerIdsRequest {
            broker_id: self.node.config.node_id.0,
            broker_epoch: self.node.epoch().0,
        };
        let decided = self
            .controller
            .request(&request, |context| controller::decide_allocate_producer_ids(context, &request))
            .await;
        let response = decided.map_err(|error| error.code())?;

        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {
                let start = response.producer_id_start;
                Ok(start..start + i64::from(response.producer_id_len))
            }
            error => Err(error),
        }
    }
}
