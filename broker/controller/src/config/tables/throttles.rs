//! Broker keys that exist only as dynamic configuration: bandwidth limits of replication.

use super::{key, value};
use crate::config::ConfigKey;
use crate::config::ConfigType::*;

#[rustfmt::skip] // a table: one row a key
pub(super) const KEYS: &[ConfigKey] = &[
    key("leader.replication.throttled.rate", Long, value("9223372036854775807")).min(0).cluster_wide().doc("Bytes a second that a broker sends to throttled replicas that are not in sync."),
    key("follower.replication.throttled.rate", Long, value("9223372036854775807")).min(0).cluster_wide().doc("Bytes a second that a broker copies of throttled replicas that are not in sync."),
    key("replica.alter.log.dirs.io.max.bytes.per.second", Long, value("9223372036854775807")).min(0).cluster_wide().doc("Bytes a second of moves between log directories; twice as many in each further round that a move needs for what was written meanwhile."),
];
