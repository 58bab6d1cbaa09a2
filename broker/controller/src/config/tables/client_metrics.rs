//! Keys of client metrics subscriptions.

use super::{key, value};
use crate::config::ConfigKey;
use crate::config::ConfigType::*;

#[rustfmt::skip] // a table: one row a key
pub(super) const KEYS: &[ConfigKey] = &[
    key("interval.ms", Int, value("300000")).doc("Interval at which clients push the metrics of this subscription."),
    key("match", List, value("")).doc("Clients that this subscription applies to, as pairs of selector and regular expression."),
    key("metrics", List, value("")).doc("Name prefixes of the metrics to collect; `*` selects all metrics."),
];
