// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::share_group_current_member_assignment_key::*;

impl Json for ShareGroupCurrentMemberAssignmentKey {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("groupId".to_owned(), self.group_id.json(version));
        object.insert("memberId".to_owned(), self.member_id.json(version));
        Value::Object(object)
    }
}

impl Sample for ShareGroupCurrentMemberAssignmentKey {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { group_id: Sample::sample(random, version), member_id: Sample::sample(random, version) }
    }
}
