//! Finds the brokers that are down although the controller has not fenced them.

use std::collections::BTreeSet;
use std::time::Duration;

use client::Client;
use env::machine::Machine;
use model::NodeId;

/// The brokers that are not fenced, but do not respond. Without a quorum, such a broker is never fenced.
pub async fn unresponsive(client: &Client<Machine>) -> BTreeSet<NodeId> {
    const PROBE_TIME_MAX: Duration = Duration::from_secs(5);
    client.unresponsive_brokers(client.config().request_timeout.min(PROBE_TIME_MAX)).await
}
