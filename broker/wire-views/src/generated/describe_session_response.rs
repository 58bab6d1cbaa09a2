// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_session_response::*;

impl Json for DescribeSessionResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("principal".to_owned(), self.principal.json(version));
        object.insert("host".to_owned(), self.host.json(version));
        object.insert("listener".to_owned(), self.listener.json(version));
        object.insert("securityProtocol".to_owned(), self.security_protocol.json(version));
        object.insert("saslMechanism".to_owned(), self.sasl_mechanism.json(version));
        object.insert("delegationTokenId".to_owned(), self.delegation_token_id.json(version));
        object.insert("lifetimeMs".to_owned(), self.lifetime_ms.json(version));
        object.insert("hasAuthorizer".to_owned(), self.has_authorizer.json(version));
        object.insert("isSuperUser".to_owned(), self.is_super_user.json(version));
        if self.acl_enforcement != 0 {
            object.insert("aclEnforcement".to_owned(), self.acl_enforcement.json(version));
        }
        if !self.groups.is_empty() {
            object.insert("groups".to_owned(), self.groups.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for DescribeSessionResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            principal: Sample::sample(random, version),
            host: Sample::sample(random, version),
            listener: Sample::sample(random, version),
            security_protocol: Sample::sample(random, version),
            sasl_mechanism: Sample::sample(random, version),
            delegation_token_id: Sample::sample(random, version),
            lifetime_ms: Sample::sample(random, version),
            has_authorizer: Sample::sample(random, version),
            is_super_user: Sample::sample(random, version),
            acl_enforcement: Sample::sample(random, version),
            groups: Sample::sample(random, version),
        }
    }
}
