//! Gives groups their offsets in a restored topic. Their offsets in other topics stay as they are.

use std::collections::BTreeMap;

use env::Env;
use image::LastOffset;
use model::{LeaderEpoch, group_partition};
use remote::{GroupOffset, encode_items};
use restore::{RestorePlan, listed};
use wire::{CopyGroupOffsetsRequest, RestoreTopicRequest};

use crate::backup::manage::refused;
use crate::backup::requests::REQUEST_ITEM_COUNT;
use crate::backup::{Backup, Problem};

pub(super) const GROUP_COUNT_MAX: usize = 1000;
const GROUP_ID_BYTES_MAX: usize = 1000;

impl<E: Env> Backup<E> {
    /// The groups that a request means, in order.
    pub(super) async fn select_groups(
        &self,
        plan: &RestorePlan,
        request: &RestoreTopicRequest,
    ) -> Result<Vec<String>, Problem> {
        if request.groups.is_empty() && !request.has_all_groups {
            return Ok(Vec::new());
        }

        let mut groups = Vec::from_iter(self.saved_offsets(plan).await?.into_keys());
        if let Some(unknown) = request.groups.iter().find(|group| groups.binary_search(group).is_err()) {
            return Err(refused(format!(
                "recovery point {} has no offsets of group {unknown:?} in topic {}; correct its name, or leave it out",
                plan.point().name,
                request.source
            )));
        }
        groups.retain(|group| request.has_all_groups || request.groups.contains(group));

        let is_storable = |group: &String| (1..=GROUP_ID_BYTES_MAX).contains(&group.len());
        if groups.len() > GROUP_COUNT_MAX || !groups.iter().all(is_storable) {
            return Err(refused(format!(
                "a restore takes at most {GROUP_COUNT_MAX} groups, with ids of 1 to {GROUP_ID_BYTES_MAX} bytes; name those \
                 that you need of: {}",
                listed(&groups)
            )));
        }
        Ok(groups)
    }

    /// Fails if a group has members.
    pub(super) async fn require_empty_groups(&self, groups: &[String]) -> Result<(), Problem> {
        for group in groups {
            self.commit_for_empty_group(group, &[]).await?;
        }
        Ok(())
    }

    /// Commits the groups' saved offsets for the restored `topic`.
    pub(super) async fn commit_group_offsets(
        &self,
        plan: &RestorePlan,
        groups: &[String],
        topic: &str,
    ) -> Result<(), Problem> {
        if groups.is_empty() {
            return Ok(());
        }

        let mut saved = self.saved_offsets(plan).await?;
        for group in groups {
            let mut offsets = saved.remove(group).unwrap_or_default();
            offsets.iter_mut().for_each(|offset| topic.clone_into(&mut offset.topic));
            for chunk in offsets.chunks(REQUEST_ITEM_COUNT) {
                self.commit_for_empty_group(group, chunk).await?;
            }
        }
        Ok(())
    }

    /// The offsets in the plan's topic, by group.
    async fn saved_offsets(&self, plan: &RestorePlan) -> Result<BTreeMap<String, Vec<GroupOffset>>, Problem> {
        let is_planned = |offset: &GroupOffset| plan.topic(&offset.topic).is_some();
        let saved = self.reader().items(plan.point(), is_planned).await?;

        let mut by_group: BTreeMap<String, Vec<GroupOffset>> = BTreeMap::new();
        for offset in saved.into_iter().filter_map(|offset| plan.restored_offset(offset)) {
            by_group.entry(offset.group.clone()).or_default().push(offset);
        }

        for last in self.offsets_at_deletion(plan) {
            let offsets = by_group.entry(last.group.clone()).or_default();
            offsets.retain(|saved| saved.partition != last.partition && !saved.is_share);
            offsets.push(last);
        }
        Ok(by_group)
    }

    /// The offsets that the groups had last, if the plan's topic is restored as it was at its deletion.
    fn offsets_at_deletion(&self, plan: &RestorePlan) -> Vec<GroupOffset> {
        let topic = &plan.topics[0];
        if plan.timeline.as_deleted(topic.saved.id).is_none() {
            return Vec::new();
        }

        let mut offsets = Vec::new();
        for last in self.metadata.image().last_offsets(topic.saved.id) {
            let LastOffset { group, partition, offset, epoch, metadata } = last;
            let Some(end) = topic.partitions.get(partition as usize).map(|it| it.offsets.end) else {
                continue;
            };

            // Beyond the end, the group would skip the records that are written there next.
            let (offset, epoch) = if offset > end { (end, LeaderEpoch::NONE) } else { (offset, epoch) };
            let topic = topic.saved.name.clone();
            offsets.push(GroupOffset { group, topic, partition, offset, epoch, metadata, is_share: false });
        }
        offsets
    }

    async fn commit_for_empty_group(&self, group: &str, offsets: &[GroupOffset]) -> Result<(), Problem> {
        let mut request = CopyGroupOffsetsRequest {
            partition: group_partition(group, self.require_offsets_topic().await?).0,
            checked_groups: vec![group.to_owned()],
            restored: Some(encode_items(offsets)),
            ..Default::default()
        };

        let committed = self.try_copy_offsets(&mut request).await;
        committed.map(drop).map_err(|problem| {
            let detail = format!("cannot restore the offsets of group {group:?}: {}", problem.detail);
            Problem { detail, ..problem }
        })
    }
}
