//! InitProducerId: an id for an idempotent producer. Transactions are not supported.

use std::sync::Arc;

use env::Env;
use model::ErrorCode;
use wire::{InitProducerIdRequest, InitProducerIdResponse};

use super::Call;
use crate::coordinators::Coordinators;

pub(crate) async fn handle<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: InitProducerIdRequest,
) -> InitProducerIdResponse {
    let refused = |error: ErrorCode| InitProducerIdResponse {
        error_code: error.code(),
        producer_id: -1,
        producer_epoch: -1,
        ..InitProducerIdResponse::default()
    };
    if request.transactional_id.is_some() {
        // The error must not be retriable, or clients would retry forever.
        tracing::info!(
            client = call.client_id(),
            "rejected a transactional producer: transactions are not supported"
        );
        return refused(ErrorCode::InvalidRequest);
    }
    match coordinators.producer_ids.next().await {
        // Also for a producer that has an id and lost track of its sequence: it gets a new one, as in Kafka.
        Ok(id) => InitProducerIdResponse {
            producer_id: id.0,
            producer_epoch: 0,
            ..InitProducerIdResponse::default()
        },
        Err(error) => {
            tracing::debug!(%error, "failed to allocate a producer ID");
            // The only error that Java clients before 3.3 retry.
            refused(ErrorCode::CoordinatorLoadInProgress)
        }
    }
}
