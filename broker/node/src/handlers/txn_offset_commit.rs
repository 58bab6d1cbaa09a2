//! TxnOffsetCommit.

use std::sync::Arc;

use coordinator::txn_offset_commit;
use env::Env;
use model::ErrorCode;
use wire::{TxnOffsetCommitRequest, TxnOffsetCommitResponse};

use super::Call;
use crate::coordinators::{Coordinators, ImageTopics};

/// The first version whose clients retry `COORDINATOR_LOAD_IN_PROGRESS`.
const LOADING_VERSION: i16 = 2;

pub(crate) async fn handle<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: TxnOffsetCommitRequest,
) -> TxnOffsetCommitResponse {
    let version = call.version();
    let image = call.image();
    coordinators.commit_transactional_offsets(&request, version, &image).await.unwrap_or_else(|error| {
        let error = match error {
            ErrorCode::CoordinatorLoadInProgress if version < LOADING_VERSION => {
                ErrorCode::CoordinatorNotAvailable
            }
            error => error,
        };
        txn_offset_commit::response(&request, version, &ImageTopics(&image), error)
    })
}
