//! WriteTxnMarkers: from a transaction coordinator, or from an administrator who aborts a hanging transaction (KIP-664).

use env::Env;
use wire::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};

use super::BrokerParts;
use crate::coordinators::write_markers;

pub(crate) async fn handle<E: Env>(
    broker: BrokerParts<E>,
    request: WriteTxnMarkersRequest,
) -> WriteTxnMarkersResponse {
    write_markers(&broker.replicas, &broker.coordinators.groups, &request).await
}
