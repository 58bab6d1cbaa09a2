//! Saves the group offsets of a recovery point, from each partition of `__consumer_offsets` in turn.
//!
//! The groups of an unavailable partition keep the offsets of the previous point. After a restore they repeat more records,
//! and still skip none.

use std::time::Duration;

use env::Env;
use image::MetadataImage;
use model::group_partition;
use remote::{GroupOffset, Section};
use wire::CopyGroupOffsetsRequest;

use super::cut::Cut;
use super::parts::SectionWriter;
use super::point::{Draft, Predecessor, RENEWED_PATIENCE};
use super::{Backup, Problem};
use crate::coordinators::OFFSETS_TOPIC;

/// Writes offsets, and counts their groups.
struct OffsetWriter<'a, E: Env> {
    section: SectionWriter<'a, E, GroupOffset>,
    last_group: Option<String>,
    group_count: u32,
}

impl<E: Env> OffsetWriter<'_, E> {
    async fn add(&mut self, offset: GroupOffset) -> Result<(), Problem> {
        if self.last_group.as_ref() != Some(&offset.group) {
            self.last_group = Some(offset.group.clone());
            self.group_count += 1;
        }
        Ok(self.section.add(offset).await?)
    }
}

impl<E: Env> Backup<E> {
    pub(super) async fn save_offsets(&self, draft: &mut Draft, image: &MetadataImage) -> Result<(), Problem> {
        let Draft { point, predecessor, is_immutable, lacks, cut } = draft;
        let partition_count = image.topic(OFFSETS_TOPIC).map_or(0, |topic| topic.partitions.len() as i32);
        let mut writer =
            OffsetWriter { section: SectionWriter::new(self, point), last_group: None, group_count: 0 };

        let previous_details = predecessor.as_ref().and_then(|it| it.point.details.as_ref());
        let has_lacked = previous_details.is_some_and(|it| !it.lacking_offsets_partitions.is_empty());
        let mut patience = is_immutable.then(|| if has_lacked { RENEWED_PATIENCE } else { self.patience() });

        // The requests that have failed, each of which says where its partition continues.
        let mut unfinished = Vec::new();
        for partition in 0..partition_count {
            let mut request = CopyGroupOffsetsRequest { partition, ..Default::default() };
            loop {
                let page = match self.next_offsets(&request, cut, patience).await {
                    Ok(page) => page,
                    Err(cause) => {
                        lacks.add(OFFSETS_TOPIC, partition, &cause);
                        unfinished.push(request);
                        // The other partitions have had the same time to come back.
                        patience = Some(Duration::ZERO);
                        break;
                    }
                };
                let Some(last) = page.last() else { break };

                request.after_group.clone_from(&last.group);
                request.after_topic.clone_from(&last.topic);
                request.after_partition = last.partition;
                for offset in page {
                    cut.add_offset(&offset, image);
                    writer.add(offset).await?;
                }
            }
        }

        if let Some(predecessor) = predecessor
            && !unfinished.is_empty()
        {
            let is_lacking = |offset: &GroupOffset| is_unsaved(offset, &unfinished, partition_count);
            self.keep_previous_offsets(&mut writer, predecessor, image, is_lacking).await?;
        }

        let OffsetWriter { section, group_count, .. } = writer;
        section.finish().await?;
        point.group_count = group_count;
        Ok(())
    }

    /// A page of the offsets at the cut, or else of the current ones.
    async fn next_offsets(
        &self,
        request: &CopyGroupOffsetsRequest,
        cut: &mut Cut,
        patience: Option<Duration>,
    ) -> Result<Vec<GroupOffset>, String> {
        if let Some(cut_id) = cut.id {
            let mut noted = CopyGroupOffsetsRequest { cut_id, ..request.clone() };
            if let Ok(page) = self.try_copy_offsets(&mut noted).await {
                return Ok(page);
            }

            // Later offsets need later ends, or their groups would skip records.
            let index = request.partition;
            *cut = Cut::none(format!(
                "partition {OFFSETS_TOPIC}-{index}: its leader has failed while the point was written"
            ));
        }
        self.copy_offsets(request.clone(), patience).await
    }

    async fn keep_previous_offsets(
        &self,
        writer: &mut OffsetWriter<'_, E>,
        predecessor: &Predecessor,
        image: &MetadataImage,
        is_lacking: impl Fn(&GroupOffset) -> bool,
    ) -> Result<(), Problem> {
        for index in 0..predecessor.point.part_count(Section::Offsets) {
            for offset in self.reader().part::<GroupOffset>(&predecessor.point, index).await? {
                // In a recreated topic, the group would skip records.
                let is_same_topic = image
                    .topic(&offset.topic)
                    .is_some_and(|topic| predecessor.topics.contains_key(&topic.id));
                if is_same_topic && is_lacking(&offset) {
                    writer.add(offset).await?;
                }
            }
        }
        Ok(())
    }
}

/// Whether one of these requests would have returned an offset, or a later page of it.
fn is_unsaved(offset: &GroupOffset, unfinished: &[CopyGroupOffsetsRequest], partition_count: i32) -> bool {
    let partition = group_partition(&offset.group, partition_count).0;
    let Some(request) = unfinished.iter().find(|request| request.partition == partition) else {
        return false;
    };

    (&offset.group, &offset.topic, offset.partition)
        > (&request.after_group, &request.after_topic, request.after_partition)
}
