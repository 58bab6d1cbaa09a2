// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_clients_response::*;

impl Json for DescribeClientsResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("nextAfterConnectionId".to_owned(), self.next_after_connection_id.json(version));
        object.insert("connections".to_owned(), self.connections.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeClientsResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            next_after_connection_id: Sample::sample(random, version),
            connections: Sample::sample(random, version),
        }
    }
}

impl Json for ClientConnection {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("connectionId".to_owned(), self.connection_id.json(version));
        object.insert("principal".to_owned(), self.principal.json(version));
        object.insert("host".to_owned(), self.host.json(version));
        object.insert("port".to_owned(), self.port.json(version));
        object.insert("listener".to_owned(), self.listener.json(version));
        object.insert("clientId".to_owned(), self.client_id.json(version));
        object.insert("softwareName".to_owned(), self.software_name.json(version));
        object.insert("softwareVersion".to_owned(), self.software_version.json(version));
        object.insert("ageMs".to_owned(), self.age_ms.json(version));
        object.insert("idleMs".to_owned(), self.idle_ms.json(version));
        object.insert("bytesIn".to_owned(), self.bytes_in.json(version));
        object.insert("bytesOut".to_owned(), self.bytes_out.json(version));
        object.insert("throttledMs".to_owned(), self.throttled_ms.json(version));
        object.insert("hasMoreTopics".to_owned(), self.has_more_topics.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        if self.overflow_bytes != 0 {
            object.insert("overflowBytes".to_owned(), self.overflow_bytes.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for ClientConnection {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            connection_id: Sample::sample(random, version),
            principal: Sample::sample(random, version),
            host: Sample::sample(random, version),
            port: Sample::sample(random, version),
            listener: Sample::sample(random, version),
            client_id: Sample::sample(random, version),
            software_name: Sample::sample(random, version),
            software_version: Sample::sample(random, version),
            age_ms: Sample::sample(random, version),
            idle_ms: Sample::sample(random, version),
            bytes_in: Sample::sample(random, version),
            bytes_out: Sample::sample(random, version),
            throttled_ms: Sample::sample(random, version),
            has_more_topics: Sample::sample(random, version),
            topics: Sample::sample(random, version),
            overflow_bytes: Sample::sample(random, version),
        }
    }
}

impl Json for ClientTopic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("bytesWritten".to_owned(), self.bytes_written.json(version));
        object.insert("bytesRead".to_owned(), self.bytes_read.json(version));
        object.insert("sinceWriteMs".to_owned(), self.since_write_ms.json(version));
        object.insert("sinceReadMs".to_owned(), self.since_read_ms.json(version));
        Value::Object(object)
    }
}

impl Sample for ClientTopic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            bytes_written: Sample::sample(random, version),
            bytes_read: Sample::sample(random, version),
            since_write_ms: Sample::sample(random, version),
            since_read_ms: Sample::sample(random, version),
        }
    }
}
