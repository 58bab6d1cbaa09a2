//! The recovery point before a shutdown.

use env::{Env as _, Net as _};

use super::*;

/// Runs `test` on a cluster whose next periodic point is an hour away, with ten records that the backup lacks.
fn with_unsaved_records(test: impl AsyncFnOnce(&Cluster)) {
    let world = World::new(1);
    world.limit_time(900 * SECOND);
    world.block_on(async {
        let at_shutdown = |remote: &mut RemoteConfig| remote.backs_up_at_shutdown = true;
        let cluster = Cluster::start_at_level(&world, "a", &SimBucket::new(&world), 2, at_shutdown).await;
        // Broker 1 coordinates the backup, so it needs the other one and the controller.
        cluster.create_on(TOPIC, 2).await;
        cluster.back_up("true").await;
        cluster.point().await;
        cluster.set_default("ottla.remote.upload.interval.ms", "3600000").await;
        world.sleep(5 * SECOND).await;

        cluster.write(0..10).await;
        cluster.commit("group", 7, "").await;
        test(&cluster).await;
    });
}

impl Cluster {
    async fn is_any_broker_running(&self) -> bool {
        for node in [1, 2] {
            if self.env.net().connect(&self.host(node).name(), 9092).await.is_ok() {
                return true;
            }
        }
        false
    }
}

#[test]
fn nodes_that_stop_together_write_a_last_point() {
    with_unsaved_records(async |first| {
        first.stop_others.notify_waiters();
        first.stop.notify_one();
        first.until(async || !first.is_any_broker_running().await).await;
        first.destroy().await;

        let second = first.restored("b", |config| config.is_exact = true).await;
        assert_eq!(second.read().await, Vec::from_iter(0..10));
        assert_eq!(second.committed("group").await, 7);
    });
}

#[test]
fn a_store_that_is_down_delays_the_shutdown_only_for_a_while() {
    with_unsaved_records(async |first| {
        first.bucket.set_mode(DOWN);
        first.stop_others.notify_waiters();
        first.stop.notify_one();

        first.world.sleep(30 * SECOND).await;
        assert!(!first.is_any_broker_running().await);
    });
}
