//! Preferred leader election, for use after a restart.

use client::{Client, ClientError, ElectionType};
use env::Env;

/// Elects the preferred leader of every partition where it is in sync. The other partitions follow with the brokers'
/// automatic leader rebalancing.
pub async fn elect_preferred_leaders<E: Env>(client: &Client<E>) -> Result<(), ClientError> {
    client.elect_leaders(ElectionType::Preferred, None).await.map(drop)
}
