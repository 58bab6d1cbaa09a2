//! The backup and a restore. What a broker does not know has no series.

use ::process::metrics::Text;
use node::NodeView;
use wire::describe_remote_storage_response::DescribedRetentionHold;

/// Whether the cluster was restored and only reads the bucket.
pub(super) fn is_drill(view: &NodeView) -> bool {
    view.restore.as_ref().is_some_and(|restore| restore.is_drill)
}

pub(super) fn write(text: &mut Text, view: &NodeView) {
    write_topic_restores(text, view);
    write_retention_holds(text, view);

    let mut gauge = |name: &str, help: &str, value: i64| {
        if value >= 0 {
            text.gauge(name, help).sample(&[], value);
        }
    };

    if view.restore.is_some() || !view.topic_restores.is_empty() {
        let help = "Restored topics whose retention is held, because it would delete records at once.";
        gauge("ottla_restore_held_topics", help, view.retention_holds.len() as i64);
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
            let help = "1 if the newest recovery point is consistent across partitions and group offsets.";
            gauge("ottla_backup_consistent", help, backup.is_consistent.into());
        }
        if backup.erasure_time_ms >= 0 {
            let help = "1 until the records of deleted recovery points have left the bucket.";
            gauge("ottla_backup_erasure_in_progress", help, backup.is_erasing.into());
        }
    }
}

/// A drill has none, because its topics have the names of the original's.
fn write_retention_holds(text: &mut Text, view: &NodeView) {
    if is_drill(view) {
        return;
    }

    let mut write = |name: &str, help: &str, time_ms: fn(&DescribedRetentionHold) -> i64| {
        let known = Vec::from_iter(view.retention_holds.iter().filter(|hold| time_ms(hold) >= 0));
        if known.is_empty() {
            return;
        }

        let mut gauge = text.gauge(name, help);
        for hold in known {
            gauge.sample(&[("topic", &hold.topic)], time_ms(hold) / 1000);
        }
    };
    write(
        "ottla_retention_hold_start_timestamp_seconds",
        "Since when a restored topic's retention is held.",
        |hold| hold.since_ms,
    );
    write("ottla_retention_hold_end_timestamp_seconds", "When that hold ends by itself.", |hold| {
        hold.until_ms
    });
}

/// Only the coordinator knows their progress.
fn write_topic_restores(text: &mut Text, view: &NodeView) {
    let running = view.topic_restores.iter().filter(|it| it.phase != "Complete" && it.restored_bytes >= 0);
    let running = Vec::from_iter(running);
    if running.is_empty() {
        return;
    }

    let mut write = |name: &str, help: &str, values: &mut dyn Iterator<Item = i64>| {
        let mut gauge = text.gauge(name, help);
        for (restore, value) in running.iter().zip(values) {
            gauge.sample(&[("topic", &restore.topic)], value);
        }
    };
    write(
        "ottla_topic_restore_bytes",
        "Size of a topic that is being restored.",
        &mut running.iter().map(|it| it.total_bytes),
    );
    write(
        "ottla_topic_restore_restored_bytes",
        "Bytes of it that its leaders have.",
        &mut running.iter().map(|it| it.restored_bytes),
    );
}
