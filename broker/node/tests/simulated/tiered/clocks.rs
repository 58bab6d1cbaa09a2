//! The order, the choice and the expiry of recovery points, with clocks that are wrong for a while.

use super::backup::with_backup;
use super::mishaps::UNTIL_SWEPT;
use super::topic_restore::until;
use super::*;

const HOUR_MS: i64 = 3_600_000;

impl Cluster {
    /// Restarts all nodes with clocks that are off by so much more.
    async fn restart_with_clocks(&self, jump_ms: i64) {
        self.destroy().await;
        for node in 0..3 {
            self.host(node).jump_clock(jump_ms);
            self.boot(node);
        }
        self.until(async || self.client.broker(NodeId(1), client::Lane::Shared).await.is_ok()).await;
        self.until(async || self.status().await.generation > 0).await;
    }

    /// Writes a point with the wrong time.
    async fn run_briefly_with_clocks(&self, jump_ms: i64) {
        self.restart_with_clocks(jump_ms).await;
        self.requested_point().await;
        self.restart_with_clocks(-jump_ms).await;
    }

    /// Like [`with_backup`]'s cluster, with points that outlast the test.
    async fn keep_points(&mut self) {
        self.remote.delete_delay = 3600 * SECOND;
        self.restart_with_clocks(0).await;
        self.write_points_only_on_request().await;
    }

    async fn whole_second(&self) -> String {
        self.world.sleep(2 * SECOND).await;
        let text = TimestampMs(self.env.wall_clock().0 / 1000 * 1000).utc_text().replace(".000Z", "Z");
        self.world.sleep(SECOND).await;
        text
    }
}

#[test]
fn the_names_after_a_clock_that_was_ahead_hide_no_point() {
    with_backup(async |cluster| {
        cluster.keep_points().await;
        cluster.write(0..10).await;
        cluster.requested_point().await;
        cluster.run_briefly_with_clocks(2 * HOUR_MS).await;
        cluster.write(10..20).await;
        let good = cluster.requested_point().await;
        let good_time = TimestampMs(cluster.status().await.backup.unwrap().point_time_ms);
        let second = cluster.whole_second().await;
        cluster.write(20..30).await;
        let time = cluster.quiet_time().await;
        cluster.write(30..40).await;
        let newest = cluster.requested_point().await;

        for (pin, choice) in [("second", second.clone()), ("listed", good_time.utc_text())] {
            assert_eq!(cluster.client.pin_recovery_point(&choice, pin).await.unwrap(), good);
            cluster.client.unpin_recovery_point(pin).await.unwrap();
        }
        cluster.delete_topic().await;
        assert_eq!(cluster.restore_topic(&until(time)).await.warning, "");
        assert_eq!(cluster.read().await, Vec::from_iter(0..30));

        // That includes the point with a time in the future.
        cluster.client.delete_recovery_points(&second).await.unwrap();
        assert_eq!(cluster.points()[0], newest);
    });
}

#[test]
fn a_point_from_a_clock_that_was_ahead_is_not_deleted_as_one_before_an_earlier_time() {
    with_backup(async |cluster| {
        cluster.keep_points().await;
        cluster.write(0..10).await;
        let earlier = cluster.requested_point().await;
        let second = cluster.whole_second().await;
        cluster.run_briefly_with_clocks(2 * HOUR_MS).await;
        cluster.requested_point().await;

        let deleted = cluster.client.delete_recovery_points(&second).await.unwrap();
        assert_eq!(deleted.last(), Some(&earlier));
    });
}

/// The point with the wrong time seems to follow the restore's time, and is really before it.
#[test]
fn a_restore_to_a_time_does_not_end_at_a_point_from_a_clock_that_was_ahead() {
    // The second time has passed when the restore begins, so nothing shows which clock was wrong.
    for jump_ms in [2 * HOUR_MS, 100_000] {
        with_backup(async |cluster| {
            cluster.keep_points().await;
            cluster.write(0..10).await;
            cluster.requested_point().await;
            cluster.run_briefly_with_clocks(jump_ms).await;
            cluster.write(10..20).await;
            cluster.requested_point().await;
            cluster.write(20..30).await;
            let time = cluster.quiet_time().await;
            cluster.write(30..40).await;
            cluster.world.sleep(150 * SECOND).await;
            cluster.requested_point().await;

            let second = cluster.restored("b", |config| config.until = Some(time)).await;
            assert_eq!(second.read().await, Vec::from_iter(0..30));
            assert_eq!(second.restore_warning().await.contains("clock was wrong"), jump_ms < HOUR_MS);
        });
    }
}

#[test]
fn a_point_from_a_clock_that_was_behind_does_not_count_as_before_a_mistake() {
    with_backup(async |cluster| {
        cluster.keep_points().await;
        cluster.write(0..10).await;
        let good = cluster.requested_point().await;
        let second = cluster.whole_second().await;
        let time = cluster.quiet_time().await;
        cluster.write(10..20).await;
        cluster.host(1).jump_clock(-2 * HOUR_MS);
        cluster.requested_point().await;
        cluster.host(1).jump_clock(2 * HOUR_MS);
        cluster.requested_point().await;

        assert_eq!(cluster.client.pin_recovery_point(&second, "good").await.unwrap(), good);
        let restored = cluster.restored("b", |config| config.until = Some(time)).await;
        assert_eq!(restored.read().await, Vec::from_iter(0..10));
    });
}

#[test]
fn brokers_that_start_with_a_clock_far_ahead_expire_nothing_early() {
    for jump_ms in [48 * HOUR_MS, -48 * HOUR_MS] {
        with_backup(async |cluster| {
            cluster.keep_points().await;
            cluster.write(0..10).await;
            cluster.requested_point().await;
            cluster.delete_topic().await;
            cluster.requested_point().await;
            let points = cluster.points();
            let objects = cluster.objects("");

            for jump_ms in [jump_ms, 0, -jump_ms] {
                cluster.restart_with_clocks(jump_ms).await;
                cluster.world.sleep(UNTIL_SWEPT).await;
                assert_eq!(cluster.points()[..points.len()], points);
                assert_eq!(cluster.objects("").len(), objects.len());
            }
        });
    }
}

#[test]
fn what_a_clock_far_ahead_has_dated_still_expires() {
    with_backup(async |cluster| {
        cluster.write(0..10).await;
        cluster.point().await;
        cluster.restart_with_clocks(1000 * HOUR_MS).await;
        cluster.delete_topic().await;
        let dated = cluster.requested_point().await;
        cluster.until(async || !cluster.objects("/deleted").is_empty()).await;
        cluster.restart_with_clocks(-1000 * HOUR_MS).await;

        cluster.world.sleep(2 * UNTIL_SWEPT).await;
        assert!(cluster.points()[0] > dated && cluster.points().len() < 30);
        assert_eq!(cluster.objects(""), []);
    });
}

#[test]
fn points_expire_again_after_a_long_downtime() {
    with_backup(async |cluster| {
        let old = cluster.point().await;
        cluster.destroy().await;
        cluster.world.sleep(600 * SECOND).await;
        cluster.restart_with_clocks(0).await;
        let first = cluster.point().await;
        assert!(cluster.points().contains(&old));

        // Three deletion delays.
        cluster.world.sleep(100 * SECOND).await;
        assert!(cluster.points()[0] > first && cluster.points().len() < 30);
    });
}
