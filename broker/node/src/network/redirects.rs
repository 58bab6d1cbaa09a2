//! Notices a consumer that does not read from the follower that it is sent to.
//!
//! A client that sets `client.rack` has asked for that. One whose zone the broker has found out has not: it may ignore the
//! preferred read replica, or be unable to reach it. It would then come back for ever, and never get a record.

use std::time::Duration;

use model::{Instant, Offset};

use crate::logs::PartitionKey;

/// After this many redirects in a row for the same records, the leader serves the connection itself.
const REPEAT_COUNT_MAX: u32 = 3;
/// For how long it does. Clients that follow a redirect come back after about this time, to ask again.
const SUSPENSION: Duration = Duration::from_secs(300);
/// A client that comes back later than this has read from the follower meanwhile, and found no new records.
const REPEAT_INTERVAL_MAX: Duration = Duration::from_secs(60);

/// The latest redirects of one connection.
#[derive(Debug, Default)]
pub(crate) struct Redirects {
    /// The lowest partition of the latest response with a redirect, and its fetch offset.
    position: Option<(PartitionKey, Offset)>,
    time: Instant,
    repeat_count: u32,
}

impl Redirects {
    pub(crate) fn are_suspended(&self, now: Instant) -> bool {
        self.repeat_count >= REPEAT_COUNT_MAX && now < self.time + SUSPENSION
    }

    pub(crate) fn record(&mut self, position: (PartitionKey, Offset), now: Instant) {
        let is_repeat = self.position == Some(position) && now < self.time + REPEAT_INTERVAL_MAX;
        let repeat_count = if is_repeat { self.repeat_count + 1 } else { 1 };
        *self = Self { position: Some(position), time: now, repeat_count };
    }
}
