//! The backup and a restore. What a broker does not know has no series.

use ::process::metrics::Text;
use node::NodeView;

/// Whether the cluster was restored and only reads the bucket.
pub(super) fn is_drill(view: &NodeView) -> bool {
    view.restore.as_ref().is_some_and(|restore| restore.is_drill)
}

pub(super) fn write(text: &mut Text, view: &NodeView) {
    let mut gauge = |name: &str, help: &str, value: i64| {
        if value >= 0 {
            text.gauge(name, help).sample(&[], value);
        }
    };

    if let Some(restore) = &view.restore {
        let help = "Restored topics whose retention is held, because it would delete records at once.";
        gauge("ottla_restore_held_topics", help, restore.held_topic_count.into());
    }

    if let Some(restore) = view.restore.as_ref().filter(|it| it.phase != "Complete") {
        gauge("ottla_restore_partitions", "Partitions to restore.", restore.partition_count.into());
        gauge(
            "ottla_restore_restored_partitions",
            "Partitions that are restored.",
            restore.restored_partition_count.into(),
        );
        gauge("ottla_restore_download_bytes", "Bytes to download.", restore.download_bytes);
        gauge("ottla_restore_downloaded_bytes", "Bytes that are downloaded.", restore.downloaded_bytes);
        text.gauge("ottla_restore_in_progress", "1 until the restore is complete.")
            .sample(&[("phase", &restore.phase)], 1);
    } else if let Some(backup) = view.backup.as_ref().filter(|it| it.is_enabled && !is_drill(view)) {
        for (name, help, ms) in [
            ("ottla_backup_interval_seconds", "How often a recovery point is begun.", backup.interval_ms),
            (
                "ottla_backup_age_seconds",
                "Age of the newest recovery point, or of the first attempt.",
                backup.age_ms,
            ),
            (
                "ottla_backup_point_timestamp_seconds",
                "Time of the newest recovery point.",
                backup.point_time_ms,
            ),
            (
                "ottla_backup_verified_age_seconds",
                "Age of the newest verified recovery point, or of the first attempt.",
                backup.verified_age_ms,
            ),
            (
                "ottla_backup_verify_interval_seconds",
                "How often a verification is begun.",
                backup.verify_interval_ms,
            ),
        ] {
            gauge(name, help, ms.div_euclid(1000));
        }

        let help = "1 if new recovery points are immutable, which needs ottla.remote.version 2.";
        gauge("ottla_backup_immutable", help, backup.is_immutable.into());
        if !backup.point.is_empty() {
            let help = "Partitions that were unavailable for the newest recovery point.";
            gauge("ottla_backup_lacking_partitions", help, backup.lacking_partition_count.into());
        }
    }
}
