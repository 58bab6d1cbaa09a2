// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_broker_problems_request::*;

impl Json for DescribeBrokerProblemsRequest {
    fn json(&self, _version: i16) -> Value {
        let object = Map::new();
        Value::Object(object)
    }
}

impl Sample for DescribeBrokerProblemsRequest {
    fn sample(_random: &mut Random, _version: i16) -> Self {
        Self {}
    }
}
