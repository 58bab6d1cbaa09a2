//! Settings of a restore that stay in Git, and are applied again.

use remote::PointChoice;

use super::backup::with_backup;
use super::*;

fn conditional(config: &mut RestoreConfig) {
    config.is_conditional = true;
}

impl Cluster {
    /// Waits for the stall, and checks that it lasts and leaves the bucket to its owner. Returns its message.
    async fn stalls(&self, reason: &str) -> String {
        let owner = || self.bucket.with_objects(|objects| objects.get("owner").cloned());
        let owner_before = owner();
        self.until(async || self.status().await.restore.unwrap().reason == reason).await;
        self.world.sleep(20 * SECOND).await;

        let restore = self.status().await.restore.unwrap();
        assert_eq!((restore.phase.as_str(), restore.reason.as_str()), ("Verifying", reason));
        assert_eq!(owner(), owner_before);
        restore.detail
    }

    async fn confirm(&mut self, generation: u32) {
        self.remote.takeover_generation = generation;
        self.host(2).kill();
        self.boot(2);
        self.restart().await;
        self.await_restore().await;
    }
}

#[test]
fn one_configuration_serves_the_first_day_and_two_disasters() {
    let world = World::new(1);
    world.limit_time(900 * SECOND);
    world.block_on(async {
        let bucket = SimBucket::new(&world);
        bucket.set_mode(DOWN);
        let config = RestoreConfig { is_conditional: true, ..RestoreConfig::new(PointChoice::Latest) };
        let mut cluster = Cluster::start_empty(&world, "a", &bucket, Some(config)).await;
        cluster.stalls("BucketUnreachable").await;

        bucket.set_mode(BucketMode::Healthy);
        cluster.until(async || cluster.status().await.has_started_empty).await;
        assert_eq!(cluster.status().await.restore, None);
        cluster.create_untiered().await;
        cluster.back_up("true").await;

        for (name, end) in [("b", 10), ("c", 20)] {
            cluster.write(end - 10..end).await;
            cluster.commit("group", end, "").await;
            cluster.point().await;
            cluster.destroy().await;

            cluster = cluster.restored(name, conditional).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..end));
            assert_eq!(cluster.committed("group").await, end);
        }
    });
}

#[test]
fn a_bucket_with_records_but_no_point_is_not_empty() {
    with_cluster(async |first| {
        first.write_remote(0..30).await;
        first.destroy().await;
        first.restoring("b", conditional).await.stalls("RecoveryPointNotFound").await;
    });
}

#[test]
fn an_idle_owner_is_not_taken_over_unasked_even_in_its_next_outage() {
    with_backup(async |first| {
        first.write(0..10).await;
        first.point().await;
        first.set_default("ottla.remote.upload.interval.ms", "3600000").await;

        let both = |config: &mut RestoreConfig| {
            config.is_conditional = true;
            config.takes_over = true;
        };
        let mut second = first.restoring("b", both).await;
        assert!(second.stalls("BucketInUse").await.ends_with("to 2"));
        first.destroy().await;
        second.stalls("BucketInUse").await;

        second.confirm(2).await;
        assert_eq!(second.read().await, Vec::from_iter(0..10));
    });
}

#[test]
fn a_point_from_before_a_takeover_takes_over_only_when_that_is_confirmed() {
    with_backup(async |first| {
        first.write(0..10).await;
        let point = first.pinned_point("kept").await;
        first.destroy().await;

        let in_git = |config: &mut RestoreConfig| {
            config.point = PointChoice::Named(point.clone());
            config.is_exact = true;
            config.takes_over = true;
        };
        let second = first.restored("b", in_git).await;
        second.write(10..20).await;
        second.point().await;
        second.destroy().await;

        let mut drill = first.restored_exactly("c", &point).await;
        drill.remote.restore.as_mut().unwrap().takes_over = true;
        drill.restart().await;
        drill.world.sleep(10 * SECOND).await;
        assert_eq!(drill.status().await.generation, 2);
        assert!(drill.restore_warning().await.contains("takeOver has no effect"));

        let mut third = first.restoring("d", in_git).await;
        assert!(third.stalls("RecoveryPointSuperseded").await.ends_with("to 3"));
        third.confirm(3).await;
        assert_eq!((third.read().await, third.status().await.generation), (Vec::from_iter(0..10), 3));
    });
}
