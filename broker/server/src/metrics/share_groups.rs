//! The members, the lag and the dead letters of share groups.

use std::collections::BTreeMap;

use ::process::metrics::Text;
use coordinator::GroupOffsetsView;
use node::DeadLetterMetrics;

/// A group's offset is its start offset plus the finished records above it.
pub(super) fn series(text: &mut Text, groups: &[GroupOffsetsView], ends: &BTreeMap<(&str, i32), i64>) {
    let mut family = text.gauge("ottla_share_group_members", "Members of a share group.");
    for group in groups {
        family.sample(&[("group", &group.group_id)], group.member_count);
    }

    let mut family =
        text.gauge("ottla_share_group_lag", "Offsets of a partition that a share group has not finished.");
    for group in groups {
        for (topic, partition, offset) in &group.offsets {
            let Some(end) = ends.get(&(&**topic, *partition)) else { continue };
            family.sample(
                &[("group", &group.group_id), ("topic", topic), ("partition", partition)],
                end.saturating_sub(*offset).max(0),
            );
        }
    }
}

pub(super) fn dead_letters(text: &mut Text, metrics: &DeadLetterMetrics) {
    text.counter("ottla_dead_letters_total", "Records written to the dead-letter queues of share groups.")
        .sample(&[], metrics.written.get());
    text.counter(
        "ottla_dead_letters_uncopied_total",
        "Dead letters whose key and value could not be copied.",
    )
    .sample(&[], metrics.uncopied.get());
    text.counter(
        "ottla_dead_letters_discarded_total",
        "Records that waited for a dead-letter queue when it was switched off.",
    )
    .sample(&[], metrics.discarded.get());
    text.counter(
        "ottla_dead_letters_looped_total",
        "Records that got no dead letter, because they had been in the queue before.",
    )
    .sample(&[], metrics.looped.get());
    text.gauge(
        "ottla_dead_letter_blocked_partitions",
        "Partitions of share groups whose dead letters cannot be written.",
    )
    .sample(&[], metrics.blocked_partitions.get());
}
