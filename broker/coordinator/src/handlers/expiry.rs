//! Removes expired offsets and the offsets of deleted topics.
//!
//! A classic group's offsets expire `offsets.retention.minutes` after it became empty. In a stable classic group of
//! consumers and in any consumer group, the offsets of unsubscribed topics expire that long after their commit, as do those
//! of groups that never had members. No offset expires in any other group with members.
//!
//! A retention time that the client set (old OffsetCommit versions)
//! counts from the commit instead. An empty group without offsets is deleted.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{TimestampMs, Uuid};

use crate::groups::classic::{Group, GroupState};
use crate::groups::offsets::CommittedOffset;
use crate::groups::record::GroupRecord;
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;

/// The most tombstones in one decision; the rest waits for the next.
pub(crate) const EXPIRY_RECORDS_MAX: usize = 1_000;
/// A decision takes no further tombstone once its keys have this size, so that long group ids cannot make it too large.
const EXPIRY_KEY_BYTES_MAX: usize = 512 << 10;
/// One expiry decision starts no further group after scanning this many offsets.
pub(crate) const EXPIRY_SCAN_MAX: usize = 20_000;

/// One step of the scan for expired offsets.
pub(crate) struct Expired {
    pub(crate) records: Vec<GroupRecord>,
    /// Whether the scan has reached the last group.
    pub(crate) is_complete: bool,
    /// The group after which the scan resumes; `None` starts from the first.
    pub(crate) resume_after: Option<Arc<str>>,
}

/// The tombstones of one decision.
#[derive(Default)]
struct Tombstones {
    records: Vec<GroupRecord>,
    key_bytes: usize,
}

impl Tombstones {
    fn is_full(&self) -> bool {
        self.records.len() >= EXPIRY_RECORDS_MAX || self.key_bytes >= EXPIRY_KEY_BYTES_MAX
    }

    fn extend(&mut self, records: impl IntoIterator<Item = GroupRecord>) {
        for record in records {
            self.key_bytes += record.group_id().len();
            if let GroupRecord::Offset { key, .. } = &record {
                self.key_bytes += key.topic.len();
            }
            self.records.push(record);
        }
    }
}

impl GroupCoordinator {
    /// Scans for expired offsets in the groups after `after`, or from the first.
    pub(crate) fn expired(&self, after: Option<&Arc<str>>, now: Now) -> Expired {
        let mut tombstones = Tombstones::default();
        let mut scanned = 0;
        let mut done = after.cloned();
        for group_id in self.group_ids_after(after) {
            let classic = self.group(group_id).map(|(_, group)| group);
            if scanned >= EXPIRY_SCAN_MAX || tombstones.is_full() {
                return Expired { records: tombstones.records, is_complete: false, resume_after: done };
            }

            scanned += 1;
            let mut has_offsets = false;
            for (topic, partitions) in self.offsets().for_group(group_id).into_iter().flatten() {
                for (index, committed) in partitions {
                    if tombstones.is_full() {
                        // The next step resumes with the rest of this group.
                        return Expired {
                            records: tombstones.records,
                            is_complete: false,
                            resume_after: done,
                        };
                    }

                    scanned += 1;
                    let is_expired = !self.is_subscribed(group_id, topic)
                        && self.is_expired(classic, committed, now)
                        && !self.offsets().is_pending(group_id, topic, *index);
                    if is_expired {
                        tombstones.extend(self.offset_tombstone(group_id, topic, *index));
                    } else {
                        has_offsets = true;
                    }
                }
            }

            let is_needed = has_offsets
                || classic.is_some_and(|group| group.state != GroupState::Empty || group.pending_count() > 0)
                || self.consumer_group(group_id).is_some_and(|group| !group.is_empty())
                || self.streams_groups.get(group_id).is_some_and(|group| !group.members.is_empty())
                || self.offsets().pending_of_group(group_id).next().is_some();
            if !is_needed {
                tombstones.extend(self.deletion_of(group_id));
            }
            done = Some(group_id.clone());
        }

        Expired { records: tombstones.records, is_complete: true, resume_after: None }
    }

    fn is_expired(&self, classic: Option<&Group>, committed: &CommittedOffset, now: Now) -> bool {
        let since = match classic.filter(|group| group.protocol_type.is_some()) {
            None => committed.commit_timestamp,
            Some(group) => match group.state {
                GroupState::Empty if group.state_timestamp != TimestampMs::NONE => group.state_timestamp,
                GroupState::Empty => committed.commit_timestamp,
                GroupState::Stable if group.subscribed_topics().is_some() => committed.commit_timestamp,
                _ => return false,
            },
        };
        if committed.expire_timestamp != TimestampMs::NONE {
            return now.wall >= committed.expire_timestamp;
        }

        let retention_ms = i64::try_from(self.config().offsets_retention.as_millis()).unwrap_or(i64::MAX);
        now.wall.0.saturating_sub(since.0) >= retention_ms
    }

    /// Deletes every group's offsets of the deleted topics (ids by name), up to 1,000 per decision. Call it, and accept
    /// its decision, until that has no records.
    pub fn on_topics_deleted(&self, topics: &BTreeMap<String, Uuid>) -> Decision {
        let committed = self.offsets().groups().flat_map(|(group_id, offsets)| {
            let deleted =
                offsets.iter().filter_map(|(topic, offsets)| Some((topic, offsets, *topics.get(&**topic)?)));
            deleted.flat_map(move |(topic, partitions, topic_id)| {
                let deleted = partitions.iter().filter(move |(_, committed)| committed.belongs_to(topic_id));
                deleted.map(move |(index, _)| (group_id, topic, *index))
            })
        });

        let is_pending_only = |(group_id, topic, index): &(&Arc<str>, &Arc<str>, i32)| {
            topics.contains_key(&***topic) && self.offsets().get(group_id, topic, *index).is_none()
        };
        let mut all = committed
            .chain(self.offsets().pending().filter(is_pending_only))
            .filter_map(|(group_id, topic, index)| self.offset_tombstone(group_id, topic, index));
        let mut tombstones = Tombstones::default();
        while !tombstones.is_full()
            && let Some(record) = all.next()
        {
            tombstones.extend([record]);
        }
        self.decide_records(tombstones.records)
    }
}
