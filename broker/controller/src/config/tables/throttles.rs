//! Broker keys that exist only as dynamic configuration: bandwidth limits of replication.

use super::{key, value};
use crate::config::ConfigKey;
use crate::config::ConfigType::*;

#[rustfmt::skip] // a table: one row a key
pub(super) const KEYS: &[ConfigKey] = &[
    key("leader.replication.throttled.rate", Long, value("9223372036854775807")).min(0).cluster_wide().doc("Maximum rate, in bytes per second, at which a broker sends data to throttled replicas that are not in the ISR."),
    key("follower.replication.throttled.rate", Long, value("9223372036854775807")).min(0).cluster_wide().doc("Maximum rate, in bytes per second, at which a broker fetches data for throttled replicas that are not in the ISR."),
    key("replica.alter.log.dirs.io.max.bytes.per.second", Long, value("9223372036854775807")).min(0).cluster_wide().doc("Maximum rate, in bytes per second, for moving replicas between log directories. The limit doubles with each extra pass that a move needs to catch up with new writes."),
];
