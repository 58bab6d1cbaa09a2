// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_access_request::*;

impl Json for DescribeAccessRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("principal".to_owned(), self.principal.json(version));
        if version == 1 {
            object.insert("groups".to_owned(), self.groups.json(version));
        }
        object.insert("user".to_owned(), self.user.json(version));
        object.insert("password".to_owned(), self.password.json(version));
        object.insert("token".to_owned(), self.token.json(version));
        object.insert("certificates".to_owned(), self.certificates.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeAccessRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            principal: Sample::sample(random, version),
            groups: if version == 1 { Sample::sample(random, version) } else { Vec::new() },
            user: Sample::sample(random, version),
            password: Sample::sample(random, version),
            token: Sample::sample(random, version),
            certificates: Sample::sample(random, version),
            topics: Sample::sample(random, version),
        }
    }
}

impl Json for DescribeAccessCertificate {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("der".to_owned(), self.der.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeAccessCertificate {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { der: Sample::sample(random, version) }
    }
}
