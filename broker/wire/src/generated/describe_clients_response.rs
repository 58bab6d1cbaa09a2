// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct DescribeClientsResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub next_after_connection_id: i64,
    pub connections: Vec<ClientConnection>,
}

impl Default for DescribeClientsResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            error_code: 0,
            error_message: None,
            next_after_connection_id: -1,
            connections: Vec::new(),
        }
    }
}

impl Message for DescribeClientsResponse {
    const NAME: &'static str = "DescribeClientsResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let next_after_connection_id = d.i64()?;
        let connections = d.array(true, |d| ClientConnection::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { throttle_time_ms, error_code, error_message, next_after_connection_id, connections })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i32(self.throttle_time_ms);
        e.i16(self.error_code);
        match &self.error_message {
            None => e.null_string(true),
            Some(value) => {
                e.error_message(value, true)?;
            }
        }
        e.i64(self.next_after_connection_id);
        e.array_len(self.connections.len(), true)?;
        for item in &self.connections {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClientConnection {
    pub connection_id: i64,
    pub principal: String,
    pub host: String,
    pub port: i32,
    pub listener: String,
    pub client_id: Option<String>,
    pub software_name: Option<String>,
    pub software_version: Option<String>,
    pub age_ms: i64,
    pub idle_ms: i64,
    pub bytes_in: i64,
    pub bytes_out: i64,
    pub throttled_ms: i64,
    pub has_more_topics: bool,
    pub topics: Vec<ClientTopic>,
    pub overflow_bytes: i64,
}

impl ClientConnection {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let connection_id = d.i64()?;
        let principal = d.string(true)?;
        let host = d.string(true)?;
        let port = d.i32()?;
        let listener = d.string(true)?;
        let client_id = d.nullable_string(true)?;
        let software_name = d.nullable_string(true)?;
        let software_version = d.nullable_string(true)?;
        let age_ms = d.i64()?;
        let idle_ms = d.i64()?;
        let bytes_in = d.i64()?;
        let bytes_out = d.i64()?;
        let throttled_ms = d.i64()?;
        let has_more_topics = d.bool()?;
        let topics = d.array(true, |d| ClientTopic::decode(d, version))?;
        let mut overflow_bytes = 0;
        d.tagged_fields(|d, tag| {
            match tag {
                0 => overflow_bytes = d.i64()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            connection_id,
            principal,
            host,
            port,
            listener,
            client_id,
            software_name,
            software_version,
            age_ms,
            idle_ms,
            bytes_in,
            bytes_out,
            throttled_ms,
            has_more_topics,
            topics,
            overflow_bytes,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.i64(self.connection_id);
        e.string(&self.principal, true)?;
        e.string(&self.host, true)?;
        e.i32(self.port);
        e.string(&self.listener, true)?;
        match &self.client_id {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        match &self.software_name {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        match &self.software_version {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        e.i64(self.age_ms);
        e.i64(self.idle_ms);
        e.i64(self.bytes_in);
        e.i64(self.bytes_out);
        e.i64(self.throttled_ms);
        e.bool(self.has_more_topics);
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            item.encode(e, version)?;
        }
        let has_overflow_bytes = self.overflow_bytes != 0;
        e.unsigned_varint(u32::from(has_overflow_bytes));
        if has_overflow_bytes {
            e.tagged_field(0, |e| {
                e.i64(self.overflow_bytes);
                Ok(())
            })?;
        }

        Ok(())
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct ClientTopic {
    pub name: String,
    pub bytes_written: i64,
    pub bytes_read: i64,
    pub since_write_ms: i64,
    pub since_read_ms: i64,
}

impl Default for ClientTopic {
    fn default() -> Self {
        Self { name: String::new(), bytes_written: 0, bytes_read: 0, since_write_ms: -1, since_read_ms: -1 }
    }
}

impl ClientTopic {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let bytes_written = d.i64()?;
        let bytes_read = d.i64()?;
        let since_write_ms = d.i64()?;
        let since_read_ms = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { name, bytes_written, bytes_read, since_write_ms, since_read_ms })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.i64(self.bytes_written);
        e.i64(self.bytes_read);
        e.i64(self.since_write_ms);
        e.i64(self.since_read_ms);
        e.no_tagged_fields();
        Ok(())
    }
}
