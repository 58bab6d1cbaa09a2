//! Deletes the packs that their broker has not: it was killed, or its write arrived after its deletion.
//!
//! The folder of a pack is the hour of its writer's clock. A wrong clock is harmless, and so is any early deletion.

use std::time::Duration;

use env::{Env, Listing};
use model::TimestampMs;
use remote::keys;

use super::Transport;

/// With [`KEPT_HOURS`], no pack stays for three hours.
pub(super) const INTERVAL: Duration = Duration::from_mins(30);
const KEPT_HOURS: u64 = 2;
const LISTING_TIME_MAX: Duration = Duration::from_secs(30);

pub(super) fn hour_of(time: TimestampMs) -> i64 {
    time.0.div_euclid(3_600_000)
}

impl<E: Env> Transport<E> {
    /// Sweeps, if this is the first active broker with bucket transport.
    pub(super) async fn sweep(&self) {
        let image = self.replicas.metadata.image();
        let mut active = image.cluster.brokers.values().filter(|broker| broker.is_active());
        let first = active.find(|broker| broker.features.contains_key(controller::TRANSPORT_FEATURE));
        if first.is_none_or(|first| first.id != self.node.config.node_id) || self.is_bucket_foreign() {
            return;
        }

        if let Err(error) = self.delete_old_packs().await {
            tracing::warn!(bucket = %self.config.bucket, error, "failed to list the packs that brokers have left; retrying in 30 minutes");
        }
    }

    async fn delete_old_packs(&self) -> Result<(), String> {
        let now = hour_of(self.node.env.wall_clock());
        let is_old = |name: &&String| name.parse().is_ok_and(|hour| now.abs_diff(hour) >= KEPT_HOURS);

        for hour in self.list(keys::PACKS).await?.folders.iter().filter(is_old) {
            let folder = format!("{}{hour}/", keys::PACKS);
            for name in self.list(&folder).await?.objects {
                self.delete(&format!("{folder}{name}")).await;
            }
        }
        Ok(())
    }

    /// All pages of a folder.
    async fn list(&self, folder: &str) -> Result<Listing, String> {
        let counters = &self.node.metrics.transport.deletions;
        let mut all = Listing::default();
        loop {
            let page = all.next_page.take();
            let more = self
                .request(counters, LISTING_TIME_MAX, self.config.bucket.list(folder, page.as_deref()))
                .await?;
            all.objects.extend(more.objects);
            all.folders.extend(more.folders);

            all.next_page = more.next_page;
            if all.next_page.is_none() {
                return Ok(all);
            }
        }
    }
}
