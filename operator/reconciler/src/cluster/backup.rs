//! Requests recovery points from the brokers.

use client::{Client, ClientError};
use env::Env;
use plan::cluster::{Facts, PointResponse};

/// Sends the requests of the stored status, if it has any. It does not wait for the point, which a probe reports.
pub(super) async fn request_point<E: Env>(
    facts: &Facts,
    client: Option<&Client<E>>,
) -> Option<PointResponse> {
    if !plan::cluster::needs_point_request(facts) {
        return None;
    }
    let Some(client) = client else { return Some(PointResponse::Failed("no broker is ready".to_owned())) };

    Some(match client.request_recovery_point().await {
        Ok(request) => {
            tracing::info!(cluster = facts.cluster.metadata.name, "requested a recovery point");
            PointResponse::Accepted(request.after)
        }
        Err(ClientError::Unsupported { .. }) => {
            PointResponse::Failed("brokers before 0.4.0 write only periodic recovery points".to_owned())
        }
        Err(error) => PointResponse::Failed(format!("failed to request a recovery point: {error}")),
    })
}
