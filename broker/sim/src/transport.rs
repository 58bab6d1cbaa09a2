//! Runs with racks and the bucket transport. They have no invariant of their own, because their logs must be those that
//! direct replication could have produced.

use std::sync::Arc;
use std::time::Duration;

use model::NodeId;
use model::zones::{CLIENT_ZONES_KEY, TRANSPORT_KEY};
use node::{NodeConfig, TransportConfig};
use sim_world::{SimBucket, World};

/// With more brokers than this, some followers share their leader's zone.
const ZONE_COUNT: i32 = 3;

/// Packs of a few batches, and a pool that is sometimes full.
pub(crate) fn configure(world: &World, bucket: &SimBucket, config: &mut NodeConfig) {
    let draw = |range| world.random(|rng| rng.range(range));
    config.rack = Some(zone_of(config.node_id));
    config.static_config.insert(TRANSPORT_KEY.to_owned(), "bucket".to_owned());
    config.static_config.insert(CLIENT_ZONES_KEY.to_owned(), format!("{}=10.0.0.0/8", zone_of(NodeId(1))));
    config.transport = Some(TransportConfig {
        memory_bytes: 1 << draw(14..21),
        window: Duration::from_millis(draw(1..30)),
        pack_bytes_min: draw(1..100) as usize,
        pack_bytes_max: 1 << draw(8..16),
        ..TransportConfig::new(Arc::new(bucket.clone()))
    });
}

fn zone_of(node: NodeId) -> String {
    format!("zone-{}", node.0 % ZONE_COUNT)
}
