//! A segment file that broker 1 loses stays in the bucket, and is repaired from there or from another replica.

use std::path::{Path, PathBuf};

use super::backup::{COMPACTED, with_backup};
use super::*;

#[derive(Clone, Copy, Debug)]
pub(super) enum Lost {
    Oldest,
    Middle,
    Newest,
    All,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Moment {
    Running,
    AfterShutdown,
    AfterCrash,
}

/// Runs `test` for each loss at each moment.
fn for_each_loss(test: impl Fn(Lost, Moment)) {
    for lost in [Lost::Oldest, Lost::Middle, Lost::Newest, Lost::All] {
        for moment in [Moment::Running, Moment::AfterShutdown, Moment::AfterCrash] {
            test(lost, moment);
        }
    }
}

impl Cluster {
    fn segment_files(&self) -> Vec<PathBuf> {
        let dir = Path::new(DIR).join(partition().to_string());
        let names = self.host(1).file_names(&dir).into_iter().filter(|name| name.ends_with(".log"));
        names.map(|name| dir.join(name)).collect()
    }

    fn local_batches(&self) -> Vec<u8> {
        self.segment_files().iter().flat_map(|path| self.host(1).file_contents(path).unwrap()).collect()
    }

    pub(super) async fn lose_segments(&self, lost: Lost, moment: Moment) {
        match moment {
            Moment::Running => {}
            Moment::AfterShutdown => self.stop.notify_one(),
            Moment::AfterCrash => self.host(1).kill(),
        }
        self.world.sleep(5 * SECOND).await;

        let files = self.segment_files();
        assert!(files.len() >= 3, "{files:?}");
        let lost_files = match lost {
            Lost::Oldest => &files[..1],
            Lost::Middle => &files[1..2],
            Lost::Newest => &files[files.len() - 1..],
            Lost::All => &files[..],
        };
        for suffix in ["log", "index", "timeindex"] {
            lost_files.iter().for_each(|path| self.host(1).lose_file(&path.with_extension(suffix)));
        }

        if moment != Moment::Running {
            self.boot(1);
        }
    }

    async fn await_readable(&self, offsets: Range<i64>) {
        // This request is retried until the broker leads again.
        assert_eq!(self.offset(OffsetSpec::Earliest).await, Some(0));
        for offset in offsets {
            self.until(async || self.fetch(offset).await == (ErrorCode::None, true)).await;
        }
    }
}

#[test]
fn the_only_replica_is_repaired_from_its_backup() {
    for_each_loss(|lost, moment| {
        with_backup(async |cluster| {
            // The bucket is tried before a loss is accepted.
            cluster.configure(&[("unclean.leader.election.enable", "true")]).await;
            cluster.write(0..60).await;
            cluster.point().await;
            let whole = cluster.local_batches();

            cluster.lose_segments(lost, moment).await;
            cluster.until(async || cluster.local_batches() == whole).await;

            cluster.write(60..61).await;
            cluster.point().await;
            let restored = cluster.restored("b", |_| {}).await;
            assert_eq!(restored.read().await, Vec::from_iter(0..61), "{lost:?}, {moment:?}");
        });
    });
}

#[test]
fn a_tiered_topic_keeps_the_records_of_a_lost_segment() {
    for_each_loss(|lost, moment| {
        with_cluster(async |cluster| {
            cluster.write_remote(0..20).await;
            cluster.configure(&[("local.retention.bytes", "-2")]).await;
            cluster.write(20..80).await;
            cluster.until(async || cluster.head().unwrap().end() == Offset(80)).await;

            cluster.lose_segments(lost, moment).await;
            cluster.await_readable(20..80).await;

            cluster.write(80..81).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..81), "{lost:?}, {moment:?}");
        });
    });
}

#[test]
fn records_that_are_not_uploaded_yet_come_from_the_other_replica() {
    with_cluster(async |cluster| {
        cluster.reassign(&[1, 2]).await;
        cluster.bucket.set_mode(DOWN);
        cluster.write(0..60).await;
        let whole = cluster.local_batches();

        cluster.lose_segments(Lost::Oldest, Moment::AfterShutdown).await;
        cluster.until(async || cluster.local_batches() == whole).await;
    });
}

/// Broker 1 is the last in-sync replica, and the topic is not in the bucket.
#[test]
fn a_directory_that_is_emptied_after_a_clean_shutdown_truncates_no_replica() {
    with_backup(async |cluster| {
        cluster.back_up("false").await;
        cluster.reassign(&[1, 2]).await;
        cluster.configure(&[("min.insync.replicas", "2")]).await;
        cluster.write(0..60).await;
        let whole = cluster.local_batches();

        cluster.host(2).kill();
        cluster.until(async || cluster.client.refresh().await.is_ok_and(|it| it.brokers.len() == 1)).await;
        cluster.stop.notify_one();
        cluster.world.sleep(5 * SECOND).await;

        let dir = Path::new(DIR).join(partition().to_string());
        for name in cluster.host(1).file_names(&dir) {
            cluster.host(1).lose_file(&dir.join(name));
        }
        cluster.boot(1);
        cluster.boot(2);

        cluster.until(async || cluster.local_batches() == whole).await;
    });
}

#[test]
fn without_a_copy_reads_fail_and_writes_go_on_until_the_records_are_deleted() {
    with_backup(async |cluster| {
        cluster.bucket.set_mode(DOWN);
        cluster.write(0..60).await;
        cluster.lose_segments(Lost::Oldest, Moment::AfterShutdown).await;
        cluster.bucket.set_mode(BucketMode::Healthy);

        cluster.write(60..61).await;
        assert_eq!(cluster.offset(OffsetSpec::Earliest).await, Some(0));
        assert_eq!(cluster.fetch(0).await, (ErrorCode::CorruptMessage, false));

        cluster.client.delete_records(&[(partition(), Some(Offset(30)))].into()).await;
        cluster.point().await;
        assert_eq!(cluster.restored("b", |_| {}).await.read().await, Vec::from_iter(30..61));
    });
}

/// The bucket still has the value of key 0, whose tombstone the cleaner has removed from a later segment.
#[test]
fn the_repair_of_a_compacted_topic_revives_no_deleted_key() {
    with_backup(async |cluster| {
        cluster.configure(&COMPACTED).await;
        for key in 0..120 {
            cluster.put(key, Some(key)).await;
            if key == 40 {
                cluster.put(0, None).await;
            }
            if key % 20 == 19 {
                cluster.point().await;
            }
        }
        let table = cluster.table().await;
        assert_eq!(table.len(), 119);

        cluster.lose_segments(Lost::Oldest, Moment::AfterShutdown).await;
        cluster.await_readable(0..1).await;

        assert_eq!(cluster.table().await, table);
        cluster.point().await;
        assert_eq!(cluster.restored("b", |_| {}).await.table().await, table);
    });
}

#[test]
fn a_segment_that_is_partly_uploaded_is_not_downloaded_for_each_retry() {
    with_backup(async |cluster| {
        cluster.write(0..45).await;
        cluster.point().await;
        cluster
            .set_configs(ConfigResource::broker(None), &[("ottla.remote.upload.interval.ms", "3600000")])
            .await;
        cluster.write(45..48).await;
        cluster.lose_segments(Lost::Newest, Moment::AfterShutdown).await;
        cluster.world.sleep(100 * SECOND).await;

        cluster.bucket.watch_requests(|request, key| {
            assert!(request != sim::BucketRequest::Get || !key.ends_with(".data"), "{key} is read again");
        });
        cluster.world.sleep(130 * SECOND).await;
        cluster.bucket.watch_requests(|_, _| {});

        cluster.configure(&[("unclean.leader.election.enable", "true")]).await;
        cluster.await_readable(0..45).await;
    });
}
