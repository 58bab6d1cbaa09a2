// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_resource_owners_response::*;

impl Json for DescribeResourceOwnersResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("hasMore".to_owned(), self.has_more.json(version));
        object.insert("owners".to_owned(), self.owners.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeResourceOwnersResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            has_more: Sample::sample(random, version),
            owners: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedResourceOwner {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("key".to_owned(), self.key.json(version));
        object.insert("owner".to_owned(), self.owner.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribedResourceOwner {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { key: Sample::sample(random, version), owner: Sample::sample(random, version) }
    }
}
