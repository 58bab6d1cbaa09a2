//! InitProducerId: an id for an idempotent producer, or the next epoch of a transactional one.

use std::sync::Arc;

use env::Env;
use model::{ErrorCode, ProducerEpoch};
use transactions::{Producer, Request};
use wire::{InitProducerIdRequest, InitProducerIdResponse};

use super::Call;
use super::transactions::error_code;
use crate::coordinators::Coordinators;

/// The first version whose clients know `PRODUCER_FENCED`.
const FENCED_VERSION: i16 = 4;

pub(crate) async fn handle<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: InitProducerIdRequest,
) -> InitProducerIdResponse {
    let (producer, error) = match init(&coordinators, &request).await {
        Ok(producer) => (producer, ErrorCode::None),
        Err(error) => (Producer::NONE, error),
    };
    InitProducerIdResponse {
        error_code: error_code(error, call.version() >= FENCED_VERSION),
        producer_id: producer.id.0,
        producer_epoch: producer.epoch.0,
        ..InitProducerIdResponse::default()
    }
}

async fn init<E: Env>(
    coordinators: &Coordinators<E>,
    request: &InitProducerIdRequest,
) -> Result<Producer, ErrorCode> {
    let current = match (request.producer_id, request.producer_epoch) {
        (-1, -1) => None,
        (-1, _) | (_, -1) => return Err(ErrorCode::InvalidRequest),
        (id, epoch) => Some(Producer::new(id, epoch)),
    };
    let Some(id) = &request.transactional_id else {
        // Also for a producer that has an id and lost track of its sequence: it gets a new one, as in Kafka.
        return Ok(Producer {
            id: coordinators.producer_ids.next_for_client().await?,
            epoch: ProducerEpoch(0),
        });
    };

    let init = Request::Init { timeout_ms: request.transaction_timeout_ms, current };
    coordinators.transactions.handle(id, init).await.map(|response| response.producer)
}
