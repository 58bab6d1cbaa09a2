// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_broker_problems_response::*;

impl Json for DescribeBrokerProblemsResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("problems".to_owned(), self.problems.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeBrokerProblemsResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            problems: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedBrokerProblem {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("isError".to_owned(), self.is_error.json(version));
        object.insert("message".to_owned(), self.message.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribedBrokerProblem {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            reason: Sample::sample(random, version),
            is_error: Sample::sample(random, version),
            message: Sample::sample(random, version),
        }
    }
}
