//! The members and the lag of share groups.

use std::collections::BTreeMap;

use ::process::metrics::Text;
use coordinator::GroupOffsetsView;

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
