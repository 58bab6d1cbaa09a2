// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::copy_group_offsets_request::*;

impl Json for CopyGroupOffsetsRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("partition".to_owned(), self.partition.json(version));
        object.insert("leaderEpoch".to_owned(), self.leader_epoch.json(version));
        object.insert("restored".to_owned(), self.restored.json(version));
        object.insert("afterGroup".to_owned(), self.after_group.json(version));
        object.insert("afterTopic".to_owned(), self.after_topic.json(version));
        object.insert("afterPartition".to_owned(), self.after_partition.json(version));
        if !self.checked_groups.is_empty() {
            object.insert("checkedGroups".to_owned(), self.checked_groups.json(version));
        }
        if self.cut_id != 0 {
            object.insert("cutId".to_owned(), self.cut_id.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for CopyGroupOffsetsRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            partition: Sample::sample(random, version),
            leader_epoch: Sample::sample(random, version),
            restored: Sample::sample(random, version),
            after_group: Sample::sample(random, version),
            after_topic: Sample::sample(random, version),
            after_partition: Sample::sample(random, version),
            checked_groups: Sample::sample(random, version),
            cut_id: Sample::sample(random, version),
        }
    }
}
