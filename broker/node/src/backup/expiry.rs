//! Deletes the recovery points that [`PointRetention`] no longer keeps, and those that an administrator has deleted.
//!
//! A point is first revoked, by deleting its `complete`, then loses its parts, and leaves the index last. The leaders' sweeps
//! find its objects. During an erasure, and on a store with incomplete listings, its topics stay until the sweeps have read
//! them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use controller::config::{BrokerSetting, NodeConfigs, broker_settings};
use env::Env;
use image::BackupKey;
use model::Instant;
use remote::{BackupClock, ListedPoint, Pins, PointRetention, PointState};

use super::{Backup, Problem};
use crate::remote::{PointParts, RemoteError, RemoteErrorKind};

/// After this many request timeouts, the last write for a point that was given up has landed or failed.
const ABANDONED_TIMEOUTS: u32 = 20;
/// After this many failed rounds in a row, a warning is logged.
const LASTING_FAILURE_COUNT: u32 = 5;
/// The stored clock is behind by this part of the deletion delay at most. A restart loses that much.
const CLOCK_LAG_DIVISOR: u32 = 24;

/// What the coordinator remembers of the bucket's points.
#[derive(Default)]
pub(super) struct Catalog {
    /// The complete ones, so that each is read once.
    complete: BTreeMap<String, PointState>,
    /// When each unfinished one was found to be given up.
    given_up_at: BTreeMap<String, Instant>,
    /// Those that are being deleted.
    condemned: BTreeSet<String>,
    /// Since when each of the points has had nothing left but its topics.
    revoked_at: BTreeMap<String, Instant>,
}

impl Catalog {
    /// Makes the next round delete these points, even if the request for it has ended by then.
    pub(super) fn condemn(&mut self, names: &[String]) {
        self.condemned.extend(names.iter().cloned());
    }

    pub(super) fn is_condemned(&self, name: &str) -> bool {
        self.condemned.contains(name)
    }

    /// Whether only remains of a deleted point are left.
    pub(super) fn is_revoked(&self, name: &str) -> bool {
        self.revoked_at.contains_key(name)
    }

    /// Another coordinator may have deleted or pinned points since this broker last was one.
    ///
    /// A point that was given up stays so. If its wait started again, a coordinator that often loses its duty would never
    /// delete it.
    fn forget_what_may_have_changed(&mut self) {
        self.complete.clear();
        self.condemned.clear();
    }
}

impl<E: Env> Backup<E> {
    pub(super) async fn expiry_loop(&self) {
        self.catalog.lock().await.forget_what_may_have_changed();

        let mut failure_count = 0;
        loop {
            // Nothing notifies a coordinator of an erasure that its predecessor has begun.
            let interval = self.remote.context.config.check_interval;
            let is_awaited = self.erasing().is_some() && failure_count == 0;
            let pause = if is_awaited { interval.min(super::DUTY_INTERVAL) } else { interval };
            env::timeout(&self.node.env, pause, self.has_deletions.notified()).await;

            if let Err(problem) = self.store_clock().await {
                tracing::debug!(error = problem.detail, "failed to store the backup's clock; retrying");
            }
            if self.remote.ownership.owned_generation().is_none() {
                continue;
            }

            let Err(problem) = self.expire_points().await else {
                failure_count = 0;
                self.report.lock().expiry_problem = None;
                continue;
            };
            failure_count += 1;
            if problem.reason == RemoteErrorKind::Missing.name() || failure_count >= LASTING_FAILURE_COUNT {
                let detail = format!("failed to delete old recovery points: {}", problem.detail);
                self.report.lock().expiry_problem = Some(Problem::new(&problem.reason, detail));
            }
            if failure_count == LASTING_FAILURE_COUNT {
                tracing::warn!(
                    error = problem.detail,
                    "failed to delete old recovery points, so the bucket grows; retrying"
                );
            }
        }
    }

    async fn expire_points(&self) -> Result<(), Problem> {
        let mut catalog = self.catalog.lock().await;
        let points = self.list_points(&mut catalog).await?;
        if points.is_empty() && catalog.revoked_at.is_empty() && self.erasing().is_none() {
            return Ok(());
        }

        let (pins, _) = self.pins().await?;
        let retention = self.point_retention(&points, pins, &catalog);
        let expired = retention.expired(&points, self.remote.context.expiry_time());

        catalog.condemned.extend(expired.iter().map(|name| name.to_string()));
        self.remote.collector.revoke_points(&expired, &retention.pins).await?;
        drop(catalog);

        let parts =
            if self.are_topics_needed(Duration::ZERO) { PointParts::AllButTopics } else { PointParts::All };
        for name in &expired {
            self.attempt(|| self.remote.collector.delete_parts(name, parts, &retention.pins)).await?;
        }

        let mut gone = self.delete_revoked(&retention.pins).await?;
        let mut kept = Vec::from_iter(points.iter().map(|point| point.name.clone()));
        if parts == PointParts::All {
            gone.extend(expired.iter().map(|name| name.to_string()));
        } else {
            let now = self.node.env.now();
            self.catalog.lock().await.revoked_at.extend(expired.iter().map(|name| (name.to_string(), now)));
        }

        // The index gets the points of 0.4.0 here. A bucket at level 1 has only what 0.3.0 knows.
        if self.has_immutable_points() {
            kept.retain(|name| !gone.contains(name));
            self.attempt(|| self.remote.collector.update_index(&kept, &gone)).await?;
        }
        self.catalog.lock().await.revoked_at.retain(|name, _| !gone.contains(name));
        self.begin_sweeps(&expired).await
    }

    /// Whether sweeps may still read the topics of a point that was revoked so long ago.
    fn are_topics_needed(&self, age: Duration) -> bool {
        let context = &self.remote.context;
        let is_erasing = self.erasing().is_some() || context.running_erasure().is_some();
        is_erasing || self.remote.store.has_incomplete_listings() && age < context.release_interval() * 2
    }

    /// Deletes the topics of the revoked points that no sweep needs any more, and returns those points.
    async fn delete_revoked(&self, pins: &Pins) -> Result<Vec<String>, RemoteError> {
        let now = self.node.env.now();
        let mut revoked = self.catalog.lock().await.revoked_at.clone();
        revoked.retain(|_, since| !self.are_topics_needed(now.saturating_since(*since)));

        for name in revoked.keys() {
            self.attempt(|| self.remote.collector.delete_parts(name, PointParts::All, pins)).await?;
        }
        Ok(revoked.into_keys().collect())
    }

    /// Stores the cluster's clock, unless the stored one is recent.
    pub(super) async fn store_clock(&self) -> Result<(), Problem> {
        let image = self.metadata.image();
        if !self.node.configs(&image).is_tiering_enabled() {
            return Ok(());
        }

        let context = &self.remote.context;
        let clock = context.clock();
        let lag_max = (context.delete_delay() / CLOCK_LAG_DIVISOR).max(context.config.check_interval / 2);
        let is_recent =
            |stored: BackupClock| Duration::from_millis(clock.time.0.abs_diff(stored.time.0)) < lag_max;
        if image.backup_value(BackupKey::Clock).is_some_and(is_recent) {
            return Ok(());
        }
        self.send_values(image.restore_phase(), vec![(BackupKey::Clock.name().to_owned(), clock.to_string())])
            .await
    }

    /// Once an administrator's points are all revoked, tells the leaders to sweep.
    async fn begin_sweeps(&self, deleted: &[&str]) -> Result<(), Problem> {
        let mut catalog = self.catalog.lock().await;
        for name in deleted {
            catalog.condemned.remove(*name);
        }

        if self.erasing().is_some() && catalog.condemned.is_empty() {
            let now = self.remote.context.timestamp().0.to_string();
            self.store(&[(BackupKey::ErasedTime, now), (BackupKey::Erasing, String::new())]).await?;
        }
        Ok(())
    }

    /// The newest point of an administrator's deletion that has not ended.
    pub(super) fn erasing(&self) -> Option<String> {
        self.value(BackupKey::Erasing)
    }

    /// For how many hours, days or weeks a point is kept. Any broker may become the coordinator, so the highest value counts.
    fn kept_count(&self, setting: BrokerSetting<i32>) -> u32 {
        let image = self.metadata.image();

        let values = image.cluster.brokers.keys().map(|&node| {
            NodeConfigs { node, ..self.node.configs(&image) }.broker_value(setting).unsigned_abs()
        });
        values.max().unwrap_or(0)
    }

    fn point_retention(&self, points: &[ListedPoint], pins: Pins, catalog: &Catalog) -> PointRetention {
        let has_backup = self.node.configs(&self.metadata.image()).has_backup();

        // If the newer points are corrupt, the verified one is what a restore needs.
        let mut protected = BTreeSet::new();
        if has_backup {
            protected.extend(self.value(BackupKey::VerifiedPoint));
            protected.extend(self.verification_cursor().map(|cursor| cursor.point));
        }

        // After a takeover, the backup may have been forgotten, or may have the shorter retention of an old point.
        let is_new_owner = if has_backup {
            self.remote.reads.origin_point().is_some()
        } else {
            self.value::<i64>(BackupKey::Since).is_none()
        };
        if is_new_owner {
            let existing = points.iter().filter(|point| point.state != PointState::Abandoned);
            protected.extend(existing.map(|point| point.name.clone()));
        }
        protected.retain(|name: &String| !catalog.is_condemned(name));
        protected
            .extend(self.metadata.image().unfinished_topic_restores().flat_map(|restore| restore.points));

        PointRetention {
            delay: self.remote.context.delete_delay(),
            hourly_count: self.kept_count(broker_settings::OTTLA_REMOTE_BACKUP_KEEP_HOURLY),
            daily_count: self.kept_count(broker_settings::OTTLA_REMOTE_BACKUP_KEEP_DAILY),
            weekly_count: self.kept_count(broker_settings::OTTLA_REMOTE_BACKUP_KEEP_WEEKLY),
            keeps_newest: has_backup,
            pins,
            protected,
        }
    }

    async fn list_points(&self, catalog: &mut Catalog) -> Result<Vec<ListedPoint>, RemoteError> {
        let names = self.remote.store.point_names().await?;
        let is_listed = |name: &String| names.binary_search(name).is_ok();
        catalog.complete.retain(|name, _| is_listed(name));
        catalog.given_up_at.retain(|name, _| is_listed(name));
        catalog.condemned.retain(is_listed);
        catalog.revoked_at.retain(|name, _| is_listed(name));

        let mut points = Vec::new();
        for name in names {
            if catalog.is_revoked(&name) {
                continue;
            }
            let state = self.point_state(&name, catalog).await?;
            points.push(ListedPoint { name, state });
        }
        Ok(points)
    }

    async fn point_state(&self, name: &str, catalog: &mut Catalog) -> Result<PointState, RemoteError> {
        if catalog.is_condemned(name) {
            return Ok(PointState::Abandoned);
        }
        if let Some(state) = catalog.complete.get(name) {
            return Ok(*state);
        }

        let read_at = self.node.env.now();
        let may_be_in_progress = self.may_be_in_progress(name);
        match self.remote.store.read_point(name).await {
            Ok(Some(point)) => {
                let state = PointState::from(&point);
                catalog.complete.insert(point.name, state);
                Ok(state)
            }
            Ok(None) if may_be_in_progress => Ok(PointState::Unfinished),
            // Its deletion was interrupted, or a broker of 0.4.0 has deleted it and left it in the index.
            Ok(None) if !self.remote.store.is_point_begun(name).await? => Ok(PointState::Abandoned),
            Ok(None) if Some(name) <= self.erasing().as_deref() => Ok(PointState::Abandoned),
            Ok(None) => {
                let given_up_at = *catalog.given_up_at.entry(name.to_owned()).or_insert(read_at);
                let is_over =
                    read_at >= given_up_at + self.remote.context.config.request_timeout * ABANDONED_TIMEOUTS;
                Ok(if is_over { PointState::Abandoned } else { PointState::Unfinished })
            }
            Err(error) if error.is_corruption() => Ok(PointState::Unreadable),
            Err(error) => Err(error),
        }
    }

    /// Only the point that was begun last can be completed, and only while the backup is on.
    fn may_be_in_progress(&self, name: &str) -> bool {
        let has_backup = self.node.configs(&self.metadata.image()).has_backup();
        has_backup && Some(name) >= self.value::<String>(BackupKey::StartedPoint).as_deref()
    }
}
