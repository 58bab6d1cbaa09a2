//! Transactions that end while disks are full.

use super::super::transactional_writes::{Target, Writer, summary};
use super::*;

/// Runs `test` with a transactional producer, on disks that are still large.
fn run_with_writer(test: impl AsyncFn(&Scene, &mut Writer)) {
    for seed in 0..3 {
        let (world, hosts) = new_world(seed, 200);
        world.block_on(async {
            // The records have old timestamps, and retention runs at once on a full disk.
            let mut writer = Writer::start(&world, &hosts, &[("log.retention.ms", "-1")]).await;
            commit(&writer.client, 1).await;
            test(&Scene { world: world.clone(), hosts, client: writer.client.clone() }, &mut writer).await;
        });
    }
}

impl Scene {
    /// Shrinks the disks of these nodes until a little less than their reserve is free.
    async fn shrink(&self, nodes: &[i32]) {
        for node in nodes {
            let host = &self.hosts[*node as usize - 1];
            // Another program's file makes the volume large enough for a reserve of 4 MiB.
            let file = host.boot().disk().open(Path::new("/filling"), OpenMode::Create).unwrap();
            file.reserve(12 << 20);
            // Twice: a node releases preallocated space when its disk is nearly full.
            for _ in 0..2 {
                host.set_disk_capacity(host.disk_used_bytes() * 133 / 100);
                self.world.sleep(Duration::from_secs(2)).await;
            }
            assert_eq!(self.usable_bytes().await[*node as usize - 1], 0);
        }
        self.world.sleep(Duration::from_secs(2)).await;
    }

    async fn end(&self, writer: &mut Writer, is_commit: bool) {
        let ended = env::timeout(self.client.env(), 2 * REACTION_LIMIT, writer.end(5, is_commit)).await;
        assert!(ended.is_some(), "the transaction does not complete: {:?}", partitions(&self.client).await);
    }
}

#[test]
fn a_commit_reaches_records_and_offsets_when_all_replicas_are_full() {
    run_with_writer(async |scene, writer| {
        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
        assert_eq!(writer.commit_offset(5, 7).await, ErrorCode::None);
        scene.shrink(&NODES).await;
        scene.end(writer, true).await;
        assert_eq!(summary(&writer.read().await), (2, 2, vec![]));
        assert_eq!(writer.stable_offset().await, Ok(7));
    });
}

/// The partitions have no record of the transaction, and not even files.
#[test]
fn an_abort_completes_after_refused_writes() {
    run_with_writer(async |scene, writer| {
        scene.shrink(&NODES).await;
        for index in 0..PARTITION_COUNT {
            writer.add_partition(index).await;
        }
        let refused =
            env::timeout(scene.client.env(), Duration::from_secs(1), writer.produce(12, 0, 0)).await;
        assert_eq!(refused, None, "the write gets retriable errors");
        scene.end(writer, false).await;
        assert_eq!(summary(&writer.read().await), (1, 1, vec![]));
    });
}

/// The followers need more than one fetch for the records before the marker, and get none of those behind it.
#[test]
fn full_followers_catch_up_to_a_marker() {
    run_with_writer(async |scene, writer| {
        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
        let leader = writer.find(Target::Leader(0)).await.unwrap();
        scene.shrink(&NODES.into_iter().filter(|node| *node != leader.0).collect::<Vec<_>>()).await;

        let connection = scene.client.broker(leader, Lane::Produce).await.unwrap();
        let request = ProduceRequest { acks: 1, ..crate::produce_of(model::TimestampMs(1), &[7; 400_000]) };
        let produce = async || {
            let response = connection.request_at(&request, 9, REQUEST_LIMIT).await.unwrap();
            assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
        };
        for _ in 0..3 {
            produce().await;
        }

        scene.world.sleep(Duration::from_secs(2)).await;
        assert_eq!(summary(&writer.read().await), (0, 1, vec![]));
        scene.end(writer, true).await;
        produce().await;
        scene.world.sleep(Duration::from_secs(2)).await;
        assert_eq!(summary(&writer.read().await), (5, 5, vec![]));
    });
}
