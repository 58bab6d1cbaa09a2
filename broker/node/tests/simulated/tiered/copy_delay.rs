//! `remote.copy.lag.ms` and `remote.copy.lag.bytes` (KIP-1241).

use super::*;

impl Cluster {
    fn uploaded_end(&self) -> i64 {
        self.head().map_or(0, |head| head.end().0)
    }
}

#[test]
fn every_upload_waits_for_the_time() {
    with_cluster(async |cluster| {
        cluster.configure(&[("local.retention.bytes", "-2"), ("remote.copy.lag.ms", "60000")]).await;

        for offsets in [0..40, 40..80] {
            cluster.write(offsets.clone()).await;
            cluster.world.sleep(50 * SECOND).await;
            assert_eq!(cluster.uploaded_end(), offsets.start);

            cluster.world.sleep(15 * SECOND).await;
            assert_eq!(cluster.uploaded_end(), offsets.end);
        }
    });
}

#[test]
fn a_size_local_retention_or_a_backup_ends_the_delay() {
    let topic = || ConfigResource::topic(TOPIC);
    for (resource, config) in [
        (topic(), ("remote.copy.lag.bytes", "2000")),
        (topic(), ("local.retention.bytes", "0")),
        (ConfigResource::broker(None), ("ottla.remote.backup.enable", "true")),
    ] {
        with_cluster(async |cluster| {
            cluster.configure(&[("local.retention.bytes", "-2"), ("remote.copy.lag.ms", "-1")]).await;
            cluster.write(0..40).await;
            cluster.world.sleep(100 * SECOND).await;
            assert_eq!(cluster.uploaded_end(), 0);

            cluster.set_configs(resource, &[config]).await;
            cluster.until(async || cluster.uploaded_end() == 40).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..40));
        });
    }
}
