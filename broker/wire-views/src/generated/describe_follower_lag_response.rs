// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_follower_lag_response::*;

impl Json for DescribeFollowerLagResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("leaders".to_owned(), self.leaders.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeFollowerLagResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            leaders: Sample::sample(random, version),
        }
    }
}

impl Json for LagBehindLeader {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("leaderId".to_owned(), self.leader_id.json(version));
        object.insert("partitionCount".to_owned(), self.partition_count.json(version));
        object.insert("isFailing".to_owned(), self.is_failing.json(version));
        object.insert("cause".to_owned(), self.cause.json(version));
        Value::Object(object)
    }
}

impl Sample for LagBehindLeader {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            leader_id: Sample::sample(random, version),
            partition_count: Sample::sample(random, version),
            is_failing: Sample::sample(random, version),
            cause: Sample::sample(random, version),
        }
    }
}
