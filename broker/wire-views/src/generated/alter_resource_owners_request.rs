// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::alter_resource_owners_request::*;

impl Json for AlterResourceOwnersRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("owners".to_owned(), self.owners.json(version));
        Value::Object(object)
    }
}

impl Sample for AlterResourceOwnersRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { owners: Sample::sample(random, version) }
    }
}

impl Json for AlteredResourceOwner {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("key".to_owned(), self.key.json(version));
        object.insert("owner".to_owned(), self.owner.json(version));
        if version == 1 {
            object.insert("revocation".to_owned(), self.revocation.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for AlteredResourceOwner {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            key: Sample::sample(random, version),
            owner: Sample::sample(random, version),
            revocation: if version == 1 { Sample::sample(random, version) } else { 0 },
        }
    }
}
