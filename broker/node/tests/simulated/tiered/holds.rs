//! Retention holds: which restored topics get one, and when it ends.

use client::{Connection, TopicRestore};
use wire::AlterBackupStateRequest;
use wire::alter_backup_state_request::BackupStateValue;
use wire::describe_remote_storage_response::DescribedRetentionHold;

use super::backup::with_backup;
use super::topic_restore::newest;
use super::*;

const HOUR_MS: i64 = 3_600_000;
const HOLD_MS: &str = "ottla.remote.restore.retention.hold.ms";
const TIERED: [(&str, &str); 2] = [("remote.storage.enable", "true"), ("local.retention.bytes", "0")];

/// The newest state of the topic, with other configs.
fn with_configs(configs: &[(&str, &str)]) -> TopicRestore {
    let configs = configs.iter().map(|(key, value)| (key.to_string(), value.to_string()));
    TopicRestore { configs: configs.collect(), ..newest() }
}

/// A restore whose retention is one hour.
fn for_an_hour() -> TopicRestore {
    with_configs(&[("retention.ms", "3600000")])
}

impl Cluster {
    /// Writes records with these ages into one object, and deletes the topic after a point. Each age gets its own segment.
    /// Returns the time from which the ages count.
    async fn back_up_and_delete(&self, ages_in_hours: &[i64]) -> TimestampMs {
        self.configure(&[("retention.ms", "-1"), ("segment.ms", "60000")]).await;
        self.point().await;

        let now = self.env.wall_clock().0;
        for (offset, hours) in (0..).zip(ages_in_hours) {
            self.append(BatchBuilder::new(), offset, now - hours * HOUR_MS).await;
        }
        self.point().await;
        self.delete_topic().await;
        TimestampMs(now)
    }

    async fn restore_now(&self, restore: &TopicRestore) {
        self.begin_topic(restore).await;
        self.await_topic().await;
    }

    /// The offset from which a dry run says that retention keeps the records, and whether it says that bytes expire.
    async fn announced(&self, restore: &TopicRestore) -> (i64, bool) {
        let (plan, _) = self.client.plan_topic_restore(restore).await.unwrap();
        let partition = plan.unwrap().partitions.remove(0);
        (partition.retained_start_offset, partition.expiring_bytes > 0)
    }

    async fn hold(&self) -> Option<DescribedRetentionHold> {
        self.status().await.retention_holds.pop()
    }

    /// Checks that the topic is still held after some time, with these records.
    async fn stays_held(&self, offsets: Range<i64>) {
        self.world.sleep(20 * SECOND).await;
        assert_eq!(self.read().await, Vec::from_iter(offsets));
        assert!(self.hold().await.is_some());
    }

    async fn await_end_of_hold(&self) {
        self.until(async || self.hold().await.is_none()).await;
    }

    /// Writes the backup's state as another coordinator would.
    async fn store_values(&self, values: &[(String, &str)]) {
        let values =
            values.iter().map(|(key, value)| BackupStateValue { key: key.clone(), value: value.to_string() });
        let request = AlterBackupStateRequest { values: values.collect(), ..Default::default() };

        let controller = self.host(CONTROLLER).name();
        let connection =
            Connection::connect(&self.env, &controller, 9093, &Default::default()).await.unwrap();
        assert_eq!(connection.request_at(&request, 0, 60 * SECOND).await.unwrap().error_code, 0);
    }
}

#[test]
fn old_records_in_an_object_with_new_ones_are_announced_and_held() {
    for policy in ["delete", "compact,delete"] {
        with_backup(async |cluster| {
            cluster.back_up_and_delete(&[4, 3, 2, 0]).await;

            // The records have no keys, so the cleaner must leave them alone.
            let restore = with_configs(&[
                ("retention.ms", "3600000"),
                ("cleanup.policy", policy),
                ("min.compaction.lag.ms", "86400000"),
            ]);
            assert_eq!(cluster.announced(&restore).await, (3, true));

            cluster.restore_now(&restore).await;
            cluster.stays_held(0..4).await;

            cluster.client.release_retention(&[]).await.unwrap();
            cluster.until(async || cluster.offset(OffsetSpec::Earliest).await == Some(3)).await;
        });
    }
}

#[test]
fn nothing_is_announced_or_held_if_retention_would_delete_nothing() {
    let compacted = with_configs(&[("retention.ms", "1"), ("cleanup.policy", "compact")]);
    // A new record keeps the older ones after it.
    for (ages, restore) in [([0, 3, 2], for_an_hour()), ([3, 2, 0], compacted), ([3, 2, 0], newest())] {
        with_backup(async |cluster| {
            cluster.back_up_and_delete(&ages).await;
            assert_eq!(cluster.announced(&restore).await, (0, false));

            cluster.restore_now(&restore).await;
            assert_eq!(cluster.hold().await, None);
        });
    }
}

#[test]
fn a_tiered_topic_is_held_only_if_a_whole_object_has_expired() {
    for (ages, is_held) in [([3, 2, 0], false), ([4, 3, 2], true)] {
        with_backup(async |cluster| {
            cluster.configure(&TIERED).await;
            cluster.back_up_and_delete(&ages).await;
            assert_eq!(cluster.announced(&for_an_hour()).await.1, is_held);

            cluster.restore_now(&for_an_hour()).await;
            assert_eq!(cluster.hold().await.is_some(), is_held);

            // Local retention goes on, because it loses no record.
            cluster.write_remote(3..30).await;
            cluster.world.sleep(20 * SECOND).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..30));
        });
    }
}

#[test]
fn a_tiered_topic_that_is_restored_to_a_time_is_held_for_its_downloaded_records() {
    with_backup(async |cluster| {
        cluster.configure(&TIERED).await;
        let until = cluster.back_up_and_delete(&[4, 3, 0]).await;

        let restore = TopicRestore { until: Some(until.utc_text()), ..for_an_hour() };
        assert_eq!(cluster.announced(&restore).await, (2, true));
        cluster.restore_now(&restore).await;
        cluster.stays_held(0..2).await;
    });
}

#[test]
fn a_restored_cluster_holds_old_records_and_does_not_inherit_the_end_of_holds() {
    with_backup(async |first| {
        first.set_configs(ConfigResource::broker(None), &[(HOLD_MS, "1000")]).await;
        first.configure(&[("retention.ms", "-1")]).await;
        first.point().await;
        let now = first.env.wall_clock().0;
        first.append(BatchBuilder::new(), 0, now - 3 * HOUR_MS).await;
        first.append(BatchBuilder::new(), 1, now).await;

        // The original has both in one segment, and so keeps them. A download may have two segments.
        first.configure(&[("retention.ms", "3600000"), ("segment.ms", "60000")]).await;
        first.point().await;
        first.destroy().await;

        let second = first.restored("b", |_| {}).await;
        second.stays_held(0..2).await;
        let hold = second.hold().await.unwrap();
        assert!(hold.topic == TOPIC && hold.since_ms > now && hold.until_ms == -1, "{hold:?}");
    });
}

#[test]
fn a_hold_ends_only_if_the_retention_keeps_the_records_at_their_present_age() {
    with_backup(async |cluster| {
        cluster.back_up_and_delete(&[2, 2]).await;
        cluster.restore_now(&for_an_hour()).await;
        cluster.world.sleep(120 * SECOND).await;

        // That would have been enough at the restore.
        cluster.configure(&[("retention.ms", &(2 * HOUR_MS + 60_000).to_string())]).await;
        cluster.stays_held(0..2).await;

        cluster.configure(&[("retention.ms", &(3 * HOUR_MS).to_string())]).await;
        cluster.await_end_of_hold().await;
        assert_eq!(cluster.read().await, [0, 1]);

        // The hold does not return.
        cluster.configure(&[("retention.ms", "1000")]).await;
        cluster.until(async || cluster.offset(OffsetSpec::Earliest).await == Some(2)).await;
    });
}

#[test]
fn a_hold_ends_only_if_the_size_limit_keeps_the_log_at_its_present_size() {
    for configs in [&[][..], &TIERED] {
        with_backup(async |cluster| {
            cluster.configure(configs).await;
            cluster.write(0..40).await;
            cluster.point().await;
            cluster.delete_topic().await;

            let restore = with_configs(&[("retention.bytes", "3000")]);
            assert!(cluster.announced(&restore).await.1);
            cluster.restore_now(&restore).await;
            cluster.write(40..120).await;

            // That would have been enough at the restore.
            cluster.configure(&[("retention.bytes", "10000")]).await;
            cluster.stays_held(0..120).await;

            cluster.configure(&[("retention.bytes", "30000")]).await;
            cluster.await_end_of_hold().await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..120));
        });
    }
}

#[test]
fn a_hold_ends_only_if_the_default_of_every_broker_keeps_the_records() {
    with_backup(async |cluster| {
        let default = |ms| [("log.retention.ms", ms)];
        cluster.set_configs(ConfigResource::broker(None), &default("-1")).await;
        cluster.append(BatchBuilder::new(), 0, cluster.env.wall_clock().0 - 2 * HOUR_MS).await;
        cluster.point().await;
        cluster.delete_topic().await;

        cluster.set_configs(ConfigResource::broker(Some(NodeId(2))), &default("3600000")).await;
        cluster.set_configs(ConfigResource::broker(None), &default("3600000")).await;
        cluster.restore_now(&newest()).await;
        cluster.stays_held(0..1).await;

        cluster.set_configs(ConfigResource::broker(None), &default("-1")).await;
        cluster.reassign(&[2]).await;
        cluster.stays_held(0..1).await;

        cluster.set_configs(ConfigResource::broker(Some(NodeId(2))), &default("36000000")).await;
        cluster.await_end_of_hold().await;
    });
}

#[test]
fn a_hold_ends_after_the_configured_time_whatever_the_clock_says() {
    with_backup(async |cluster| {
        cluster.back_up_and_delete(&[2, 2]).await;
        cluster.restore_now(&for_an_hour()).await;
        assert_eq!(cluster.hold().await.unwrap().until_ms, -1);

        cluster.set_configs(ConfigResource::broker(None), &[(HOLD_MS, "90000")]).await;
        let hold = cluster.hold().await.unwrap();
        assert_eq!(hold.until_ms, hold.since_ms + 90_000);

        cluster.host(1).jump_clock(HOUR_MS);
        cluster.stays_held(0..2).await;
        cluster.host(1).jump_clock(-HOUR_MS);

        // The time does not begin again.
        cluster.restart().await;
        cluster.stays_held(0..2).await;
        cluster.await_end_of_hold().await;
        assert!((0..10_000).contains(&(cluster.env.wall_clock().0 - hold.until_ms)));
        cluster.until(async || cluster.offset(OffsetSpec::Earliest).await == Some(2)).await;
    });
}

#[test]
fn a_hold_of_an_earlier_release_lasts_until_the_retention_keeps_the_records() {
    with_backup(async |cluster| {
        cluster.back_up_and_delete(&[3, 3]).await;
        cluster.restore_now(&for_an_hour()).await;
        let id = cluster.hold().await.unwrap().topic_id;

        // 0.4.0 stores no start, and an estimate that may be too low.
        let upgraded_at = cluster.env.wall_clock().0;
        cluster.store_values(&[(format!("hold/{id}"), "3700000,1"), (format!("hold/{id}/since"), "")]).await;
        cluster.configure(&[("retention.ms", &(2 * HOUR_MS).to_string())]).await;
        cluster.stays_held(0..2).await;
        assert!(cluster.hold().await.unwrap().since_ms >= upgraded_at);

        cluster.configure(&[("retention.ms", &(4 * HOUR_MS).to_string())]).await;
        cluster.await_end_of_hold().await;
    });
}
