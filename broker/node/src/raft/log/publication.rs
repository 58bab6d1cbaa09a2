//! How far this node acts on the committed metadata. The controller never waits for that; the node's own clients do.
//!
//! An image is *published* once requests see it and the open replicas have their roles, which needs no disk. It is
//! *applied* once its logs are opened or removed too.

use std::ops::Range;
use std::time::Duration;

use env::Env;
use model::{Instant, Offset};
use parking_lot::Mutex;
use tokio::sync::watch;

use super::MetadataLog;

/// How long after its publication clients wait for an image to be applied.
const APPLY_WAIT_MAX: Duration = Duration::from_secs(5);

/// Held by the tasks that apply an image.
pub(crate) type Applying = watch::Receiver<()>;

#[derive(Default)]
pub(super) struct Publication {
    pub(super) end: watch::Sender<Offset>,
    unapplied: Mutex<Vec<Unapplied>>,
}

#[derive(Clone)]
struct Unapplied {
    offsets: Range<Offset>,
    since: Instant,
    tasks: watch::Sender<()>,
}

impl Publication {
    /// Begins to publish the image that ends at `end`.
    pub(super) fn begin(&self, end: Offset, now: Instant) -> Applying {
        let (tasks, applying) = watch::channel(());
        let mut unapplied = self.unapplied.lock();
        unapplied.retain(|image| !image.tasks.is_closed());
        unapplied.push(Unapplied { offsets: *self.end.borrow()..end, since: now, tasks });
        applying
    }
}

impl<E: Env> MetadataLog<E> {
    /// Everything before this offset is committed and published.
    pub(crate) fn published_offset(&self) -> Offset {
        *self.publication.end.borrow()
    }

    /// Watches [`MetadataLog::published_offset`].
    pub(crate) fn publications(&self) -> watch::Receiver<Offset> {
        self.publication.end.subscribe()
    }

    /// Waits until all that this node knows to be committed is published.
    pub(crate) async fn published(&self) {
        let end = self.committed_offset();
        let _ = self.publications().wait_for(|published| *published >= end).await;
    }

    /// Like [`MetadataLog::published`], and waits for a limited time until the records from `start` on are applied. A
    /// client can then use the topic that it has created.
    pub(crate) async fn applied_from(&self, start: Offset) {
        let end = self.committed_offset();
        env::timeout(&self.env, APPLY_WAIT_MAX, self.published()).await;
        let unapplied = self.publication.unapplied.lock().clone();
        for image in unapplied.iter().filter(|image| start < image.offsets.end && image.offsets.start < end) {
            let left = (image.since + APPLY_WAIT_MAX).saturating_since(self.env.now());
            env::timeout(&self.env, left, image.tasks.closed()).await;
        }
    }
}
