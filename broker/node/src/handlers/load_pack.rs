//! LoadPack: a leader in another zone has this broker read batches from the bucket, before it appends them.

use std::sync::Arc;

use env::Env;
use model::ErrorCode;
use wire::{LoadPackRequest, LoadPackResponse};

use super::Call;
use crate::transport::Transport;

pub(crate) async fn handle<E: Env>(
    transport: Option<Arc<Transport<E>>>,
    call: Call<E>,
    request: LoadPackRequest,
) -> LoadPackResponse {
    let failed = |code: ErrorCode, message: &str| LoadPackResponse {
        error_code: code.code(),
        error_message: Some(message.to_owned()),
        ..Default::default()
    };
    if !call.may_replicate() {
        return failed(
            ErrorCode::ClusterAuthorizationFailed,
            "only the inter-broker listener serves this request",
        );
    }
    let Some(transport) = transport else {
        return failed(ErrorCode::InvalidRequest, "it has no bucket transport; set ottla.transport.enable");
    };

    // Followers' fetches share this memory, and must never wait for the bucket. The transport's pool counts the request.
    call.memory.release();
    match transport.load(&request).await {
        Ok(()) => LoadPackResponse::default(),
        Err(message) => failed(ErrorCode::KafkaStorageError, &message),
    }
}
