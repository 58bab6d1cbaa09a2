//! The time scale of a history: what takes days in production takes minutes here.
//!
//! Only what a user can configure is scaled, and the two intervals of a broker's work in its bucket. The operator's and the
//! mirror worker's own intervals stay as they are.

use std::time::Duration;

use node::RemoteConfig;
use serde_json::{Value, json};

use super::ledger::{Millis, SECOND};

/// How long every recovery point is kept: one day by default.
pub const DELETE_DELAY: Millis = 150 * SECOND;
/// The interval of recovery points: five minutes by default.
pub const POINT_INTERVAL: Millis = 10 * SECOND;
/// The time in which erased records leave the bucket: "about an hour", or a deletion delay after a truncation.
pub const ERASURE_TIME: Millis = DELETE_DELAY + 60 * SECOND;

/// A retention that deletes records within most histories.
pub const SHORT_RETENTION: Millis = 60 * SECOND;
/// A retention that deletes records within long ones.
pub const LONG_RETENTION: Millis = 240 * SECOND;
pub const UNLIMITED: Millis = -1;
pub const RETENTIONS: [Millis; 3] = [SHORT_RETENTION, LONG_RETENTION, UNLIMITED];
/// How long a tiered topic's records stay on the disks.
pub const LOCAL_RETENTION: Millis = 15 * SECOND;
/// How long compaction keeps a tombstone: one day by default.
pub const TOMBSTONE_RETENTION: Millis = 120 * SECOND;
/// The ages of the records that a migration loads into a new topic, in their order.
pub const BACKFILL_AGES: [Millis; 4] = [1800 * SECOND, 900 * SECOND, 400 * SECOND, 0];

/// The `spec.config` of a cluster.
pub fn broker_config(default_retention: Millis) -> Value {
    json!({
        "auto.create.topics.enable": false,
        "log.retention.ms": default_retention,
        "log.roll.ms": 10 * SECOND,
        "log.retention.check.interval.ms": 3 * SECOND,
        "log.cleaner.backoff.ms": 5 * SECOND,
        "log.cleaner.delete.retention.ms": TOMBSTONE_RETENTION,
        "log.cleaner.min.cleanable.ratio": "0.1",
        // The default of 50 partitions each would take most of a run's time.
        "offsets.topic.num.partitions": 1,
        "transaction.state.log.num.partitions": 1,
    })
}

/// The keys that a cluster with a backup has in addition.
pub fn backup_config() -> Value {
    json!({"ottla.remote.upload.interval.ms": POINT_INTERVAL, "ottla.remote.delete.delay.ms": DELETE_DELAY})
}

/// Scales the two intervals that have no config key: a minute and a day.
pub fn shorten_intervals(remote: &mut RemoteConfig) {
    remote.check_interval = Duration::from_secs(5);
    remote.sweep_interval = Duration::from_millis(DELETE_DELAY.unsigned_abs());
}
