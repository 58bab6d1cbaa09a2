//! The open pack, and when it closes.

use std::time::Duration;

use bytes::Bytes;
use model::{Instant, NodeId};
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use crate::config::TransportConfig;
use crate::replicas::PackPlace;

/// A pack closes at this many batches, which bounds the requests that list them.
const BATCH_COUNT_MAX: usize = 10_000;
/// The recent traffic counts for up to this many of the smallest packs, which bridges the pauses of waiting producers.
const RECENT_PACK_COUNT_MAX: usize = 4;

/// After this many packs in a row that were too small to be written, requests stop waiting for [`SMALL_PACK_PAUSE`]. The
/// rate alone cannot show that: a producer that waits has only a few batches in flight, however fast it is.
const SMALL_PACK_COUNT_MAX: u32 = 3;
const SMALL_PACK_PAUSE: Duration = Duration::from_secs(10);

/// One batch of a pack.
pub(super) struct PackEntry {
    pub(super) records: Bytes,
    /// The brokers that are to load it, in ascending order.
    pub(super) followers: Vec<NodeId>,
    pub(super) place: oneshot::Sender<PackPlace>,
    pub(super) memory: OwnedSemaphorePermit,
}

/// What the caller must do about the pack that it has added to.
pub(super) enum Closing {
    Now(Vec<PackEntry>),
    /// Call [`Packer::close`] at this time.
    At {
        number: u64,
        time: Instant,
    },
    /// An earlier caller does that.
    Scheduled,
}

pub(super) struct Packer {
    window: Duration,
    pack_bytes_min: usize,
    pack_bytes_max: usize,
    open: Vec<PackEntry>,
    open_bytes: usize,
    /// How many packs have closed.
    number: u64,
    next_closing: Instant,
    /// The bytes that were offered lately. They leak away at half the rate that fills the smallest pack in each window.
    recent_bytes: usize,
    last_offer: Instant,
    /// How many of the latest packs were too small.
    small_pack_count: u32,
    paused_until: Instant,
}

impl Packer {
    pub(super) fn new(config: &TransportConfig) -> Self {
        Self {
            window: config.window,
            pack_bytes_min: config.pack_bytes_min,
            pack_bytes_max: config.pack_bytes_max,
            open: Vec::new(),
            open_bytes: 0,
            number: 0,
            next_closing: Instant::default(),
            recent_bytes: 0,
            last_offer: Instant::default(),
            small_pack_count: 0,
            paused_until: Instant::default(),
        }
    }

    /// Counts a request, and returns whether a pack of the smallest size can be expected. On a quiet broker, requests
    /// would otherwise wait for a window and then travel directly all the same.
    pub(super) fn is_worth_waiting(&mut self, size_bytes: usize, now: Instant) -> bool {
        let windows = now.saturating_since(self.last_offer).div_duration_f64(self.window);
        let leaked_bytes = (windows * self.pack_bytes_min as f64 / 2.0) as usize;
        self.last_offer = self.last_offer.max(now);

        let recent_bytes = self.recent_bytes.saturating_sub(leaked_bytes) + size_bytes;
        self.recent_bytes = recent_bytes.min(self.pack_bytes_min * RECENT_PACK_COUNT_MAX);

        let pays_alone = size_bytes >= self.pack_bytes_min;
        pays_alone || self.recent_bytes >= self.pack_bytes_min && now >= self.paused_until
    }

    /// Adds the batches of one request.
    pub(super) fn add(&mut self, entries: impl Iterator<Item = PackEntry>, now: Instant) -> Closing {
        let is_new = self.open.is_empty();
        for entry in entries {
            self.open_bytes += entry.records.len();
            self.open.push(entry);
        }

        // A lone request does not wait for a window, if it pays for a pack by itself.
        let is_due = now >= self.next_closing && self.open_bytes >= self.pack_bytes_min;
        if is_due || self.open_bytes >= self.pack_bytes_max || self.open.len() >= BATCH_COUNT_MAX {
            return Closing::Now(self.take(now));
        }
        if !is_new {
            return Closing::Scheduled;
        }

        let time = if now < self.next_closing { self.next_closing } else { now + self.window };
        Closing::At { number: self.number, time }
    }

    /// Closes the pack with this number, unless it has closed early.
    pub(super) fn close(&mut self, number: u64, now: Instant) -> Option<Vec<PackEntry>> {
        (number == self.number).then(|| self.take(now))
    }

    fn take(&mut self, now: Instant) -> Vec<PackEntry> {
        self.small_pack_count =
            if self.open_bytes < self.pack_bytes_min { self.small_pack_count + 1 } else { 0 };
        if self.small_pack_count == SMALL_PACK_COUNT_MAX {
            self.small_pack_count = 0;
            self.paused_until = now + SMALL_PACK_PAUSE;
        }

        self.number += 1;
        self.next_closing = now + self.window;
        self.open_bytes = 0;
        std::mem::take(&mut self.open)
    }
}
