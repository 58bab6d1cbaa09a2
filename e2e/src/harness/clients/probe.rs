//! A minimal Kafka client for the oldest supported versions of a few requests. It shares no code with the product, so
//! that the checks do not depend on the code under test.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

use crate::harness::wait;

/// A larger response means that the broker is broken.
const RESPONSE_BYTES_MAX: usize = 256 << 20;

/// One connection with one request at a time.
#[derive(Debug)]
pub struct Probe {
    stream: TcpStream,
    correlation: i32,
    /// The last response. The buffer is reused, so that benchmarks do not measure its allocation.
    response: Vec<u8>,
}

/// An API and the versions that a broker supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ApiRange {
    pub key: i16,
    pub min: i16,
    pub max: i16,
}

/// A topic in a Metadata response.
#[derive(Clone, Debug)]
pub struct Topic {
    pub error: i16,
    pub name: String,
    /// Error code and leader by partition.
    pub partitions: Vec<(i32, i16, i32)>,
}

/// A Metadata response.
#[derive(Clone, Debug)]
pub struct Metadata {
    /// Ids of the live brokers.
    pub brokers: Vec<i32>,
    pub topics: Vec<Topic>,
}

/// One partition of a Fetch response.
#[derive(Clone, Debug)]
pub struct Fetched<Records = Vec<u8>> {
    pub error: i16,
    pub high_watermark: i64,
    pub records: Records,
}

/// A partition's index, and its records within the response.
pub type FetchedPartition<'a> = (i32, Fetched<&'a [u8]>);

/// An ACL of a user, with Kafka's codes.
#[derive(Clone, Debug)]
pub struct Acl {
    /// Such as `User:alice`.
    pub principal: String,
    pub host: &'static str,
    pub resource_type: i8,
    pub name: String,
    pub is_prefix: bool,
    pub operation: i8,
    pub is_allowed: bool,
}

impl Acl {
    pub const TOPIC: i8 = 2;
    pub const GROUP: i8 = 3;
    pub const CLUSTER: i8 = 4;
    pub const TRANSACTIONAL_ID: i8 = 5;

    pub const ALL: i8 = 2;
    pub const READ: i8 = 3;
    pub const WRITE: i8 = 4;

    /// Allows an operation on a literal name, from any host.
    pub fn allow(user: &str, operation: i8, resource_type: i8, name: &str) -> Acl {
        let principal = format!("User:{user}");
        let name = name.to_owned();
        Acl { principal, host: "*", resource_type, name, is_prefix: false, operation, is_allowed: true }
    }
}

impl Probe {
    /// Connects. Every later read and write times out after `limit`.
    pub fn connect(address: SocketAddr, limit: Duration) -> Result<Probe> {
        let stream = TcpStream::connect_timeout(&address, limit)?;
        stream.set_read_timeout(Some(limit))?;
        stream.set_write_timeout(Some(limit))?;
        stream.set_nodelay(true)?;
        Ok(Probe { stream, correlation: 0, response: Vec::new() })
    }

    /// Sends a request with header version 1 and returns the body of its response (header version 0).
    pub fn request(&mut self, api_key: i16, version: i16, body: &[u8]) -> Result<Vec<u8>> {
        self.exchange(api_key, version, body).map(<[u8]>::to_vec)
    }

    fn exchange(&mut self, api_key: i16, version: i16, body: &[u8]) -> Result<&[u8]> {
        self.correlation += 1;
        self.stream.write_all(&frame(api_key, version, self.correlation, body))?;
        let mut size = [0; 4];
        let response = || format!("no response to API {api_key} v{version}");
        self.stream.read_exact(&mut size).with_context(response)?;

        let size = usize::try_from(i32::from_be_bytes(size))?;
        ensure!((4..=RESPONSE_BYTES_MAX).contains(&size), "invalid response size: {size} bytes");
        self.response.resize(size, 0);
        self.stream.read_exact(&mut self.response)?;

        let (correlation, body) = self.response.split_first_chunk().expect("at least 4 bytes");
        let correlation = i32::from_be_bytes(*correlation);
        ensure!(
            correlation == self.correlation,
            "got correlation id {correlation}, expected {}",
            self.correlation
        );
        Ok(body)
    }

    /// ApiVersions v0.
    pub fn api_versions(&mut self) -> Result<Vec<ApiRange>> {
        let response = self.request(18, 0, &[])?;
        let mut read = Reader(&response);
        no_error("ApiVersions", read.i16()?)?;
        read.array(|read| Ok(ApiRange { key: read.i16()?, min: read.i16()?, max: read.i16()? }))
    }

    /// Metadata v1 of all topics, or of the named ones. In v1 the broker creates missing topics if auto-creation is on.
    pub fn metadata(&mut self, topics: Option<&[&str]>) -> Result<Metadata> {
        let mut body = Body::default();
        match topics {
            None => body.i32(-1),
            Some(names) => {
                body.i32(names.len() as i32);
                names.iter().for_each(|name| body.string(name));
            }
        }

        let response = self.request(3, 1, &body.0)?;
        let mut read = Reader(&response);
        let brokers = read.array(|read| {
            let id = read.i32()?;
            read.string()?; // host
            read.i32()?; // port
            read.string()?; // rack
            Ok(id)
        })?;
        read.i32()?; // controller
        let topics = read.array(|read| {
            let error = read.i16()?;
            let name = read.string()?.unwrap_or_default();
            read.i8()?; // internal
            let partitions = read.array(|read| {
                let error = read.i16()?;
                let index = read.i32()?;
                let leader = read.i32()?;
                read.array(Reader::i32)?;
                read.array(Reader::i32)?;
                Ok((index, error, leader))
            })?;
            Ok(Topic { error, name, partitions })
        })?;
        Ok(Metadata { brokers, topics })
    }

    /// CreateTopics v2 of one topic with replication factor 1; returns its error code.
    pub fn create_topic(&mut self, name: &str, partitions: i32, configs: &[(&str, &str)]) -> Result<i16> {
        let mut body = Body::default();
        body.i32(1);
        body.string(name);
        body.i32(partitions);
        body.i16(1);
        body.i32(0); // assignments
        body.i32(configs.len() as i32);
        for (key, value) in configs {
            body.string(key);
            body.string(value);
        }

        body.i32(30_000);
        body.i8(0); // validate_only
        let response = self.request(19, 2, &body.0)?;
        let mut read = Reader(&response);
        read.i32()?; // throttle
        let errors = read.array(|read| {
            read.string()?;
            let error = read.i16()?;
            read.string()?;
            Ok(error)
        })?;
        ensure!(errors.len() == 1, "the response has {} topics, expected 1", errors.len());
        Ok(errors[0])
    }

    /// CreateAcls v1, in requests that stay below Kafka's limit of 10,000 records.
    pub fn create_acls(&mut self, acls: &[Acl]) -> Result<()> {
        for acls in acls.chunks(5000) {
            let mut body = Body::default();
            body.i32(acls.len() as i32);
            for acl in acls {
                body.i8(acl.resource_type);
                body.string(&acl.name);
                body.i8(if acl.is_prefix { 4 } else { 3 });
                body.string(&acl.principal);
                body.string(acl.host);
                body.i8(acl.operation);
                body.i8(if acl.is_allowed { 3 } else { 2 });
            }

            let response = self.request(30, 1, &body.0)?;
            let mut read = Reader(&response);
            read.i32()?; // throttle
            let results = read.array(|read| Ok((read.i16()?, read.string()?)))?;
            ensure!(results.len() == acls.len(), "{} results for {} ACLs", results.len(), acls.len());

            for (acl, (error, message)) in acls.iter().zip(results) {
                ensure!(error == 0, "creating {acl:?} failed with error code {error}: {message:?}");
            }
        }
        Ok(())
    }

    /// SaslHandshake v1, which must succeed.
    pub fn sasl_handshake(&mut self, mechanism: &str) -> Result<()> {
        let mut body = Body::default();
        body.string(mechanism);
        no_error("SaslHandshake", Reader(&self.request(17, 1, &body.0)?).i16()?)
    }

    /// SaslAuthenticate v1. Returns the error code and the broker's token.
    pub fn sasl_authenticate(&mut self, token: &str) -> Result<(i16, String)> {
        let mut body = Body::default();
        body.i32(token.len() as i32);
        body.0.extend(token.as_bytes());
        let response = self.request(36, 1, &body.0)?;
        let mut read = Reader(&response);
        let error = read.i16()?;
        read.string()?; // message
        Ok((error, String::from_utf8(read.bytes()?)?))
    }

    /// Produce v7 (the first that takes zstd) of one batch with `acks=-1`; returns its base offset.
    pub fn produce(&mut self, topic: &str, partition: i32, batch: &[u8]) -> Result<i64> {
        let response = self.request(0, 7, &produce_body(topic, partition, batch))?;
        let mut read = Reader(&response);
        let offsets = read.array(|read| {
            read.string()?;
            read.array(|read| {
                read.i32()?;
                let error = read.i16()?;
                let offset = read.i64()?;
                read.i64()?; // log append time
                read.i64()?; // log start offset
                Ok((error, offset))
            })
        })?;
        let [(error, offset)] = offsets.concat()[..] else { bail!("expected one partition in the response") };
        no_error("Produce", error)?;
        Ok(offset)
    }

    /// Fetch v4 from one partition without waiting.
    pub fn fetch(&mut self, topic: &str, partition: i32, offset: i64, bytes_max: i32) -> Result<Fetched> {
        let mut partitions = self.fetch_with(&fetch_body(topic, partition, offset, bytes_max))?;
        ensure!(partitions.len() == 1, "the response has {} partitions, expected 1", partitions.len());

        let (_, Fetched { error, high_watermark, records }) = partitions.remove(0);
        Ok(Fetched { error, high_watermark, records: records.to_vec() })
    }

    /// Fetch v4 from partitions at their offsets, with the Java consumer's limits.
    pub fn poll_many(&mut self, topic: &str, positions: &[(i32, i64)]) -> Result<Vec<FetchedPartition<'_>>> {
        let mut body = Body::default();
        // no replica, max wait, min bytes, max bytes
        [-1, 500, 1, 50 << 20].into_iter().for_each(|value| body.i32(value));
        body.i8(0); // read uncommitted
        body.i32(1);
        body.string(topic);
        body.i32(positions.len().try_into()?);

        for (partition, offset) in positions {
            body.i32(*partition);
            body.i64(*offset);
            body.i32(1 << 20);
        }
        self.fetch_with(&body.0)
    }

    fn fetch_with(&mut self, body: &[u8]) -> Result<Vec<FetchedPartition<'_>>> {
        let mut read = Reader(self.exchange(1, 4, body)?);
        read.i32()?; // throttle
        let topics = read.array(|read| {
            read.string()?;
            read.array(|read| {
                let partition = read.i32()?;
                let error = read.i16()?;
                let high_watermark = read.i64()?;
                read.i64()?; // last stable offset
                read.array(|read| Ok((read.i64()?, read.i64()?)))?;
                Ok((partition, Fetched { error, high_watermark, records: read.borrowed_bytes()? }))
            })
        })?;
        Ok(topics.into_iter().flatten().collect())
    }

    /// Fetch v11, which a follower serves too: the records of partition 0 from `offset`, after waiting for up to 500 ms.
    pub fn poll(&mut self, topic: &str, offset: i64) -> Result<Vec<u8>> {
        const OFFSET_NOT_AVAILABLE: i16 = 78;
        let mut body = Body::default();
        // no replica, max wait, min bytes, max bytes
        [-1, 500, 1, 1 << 20].into_iter().for_each(|value| body.i32(value));
        body.i8(0); // read uncommitted
        // no session, one topic
        [0, -1, 1].into_iter().for_each(|value| body.i32(value));
        body.string(topic);

        // one partition, without a leader epoch
        [1, 0, -1].into_iter().for_each(|value| body.i32(value));
        body.i64(offset);
        body.i64(-1); // log start
        body.i32(1 << 20);
        body.i32(0); // nothing forgotten
        body.string(""); // rack
        let response = self.request(1, 11, &body.0)?;
        let mut read = Reader(&response);
        read.i32()?; // throttle
        no_error("Fetch", read.i16()?)?;

        let _session_topic_and_partition =
            (read.i32()?, read.i32()?, read.string()?, read.i32()?, read.i32()?);
        match read.i16()? {
            OFFSET_NOT_AVAILABLE => return Ok(Vec::new()),
            error => no_error("Fetch", error)?,
        }

        let _offsets = (read.i64()?, read.i64()?, read.i64()?);
        read.array(|read| Ok((read.i64()?, read.i64()?)))?;
        read.i32()?; // preferred replica
        read.bytes()
    }

    /// All of a partition's bytes from `offset` to its high watermark, as fetched batch after batch.
    pub fn fetch_all(&mut self, topic: &str, partition: i32, offset: i64) -> Result<Vec<u8>> {
        const NOT_LEADER_OR_FOLLOWER: i16 = 6;
        const LEADER_LIMIT: Duration = Duration::from_secs(30);
        let mut all = Vec::new();
        let mut offset = offset;
        loop {
            // A broker that has just started responds to Metadata before it leads its partitions.
            // And a fetch that may not wait gets no records from a partition that is busy, such as with its compaction.
            let what = format!("the partition's leader to return the records at offset {offset}");
            let fetched = wait::until(&what, LEADER_LIMIT, || {
                let fetched = self.fetch(topic, partition, offset, 1 << 20)?;
                let is_busy =
                    fetched.error == 0 && fetched.records.is_empty() && offset < fetched.high_watermark;
                Ok((fetched.error != NOT_LEADER_OR_FOLLOWER && !is_busy).then_some(fetched))
            })?;
            no_error("Fetch", fetched.error)?;

            for (_, batch) in crate::harness::clients::batch::split(&fetched.records) {
                let next = crate::harness::clients::batch::next_offset(batch);
                if next <= offset {
                    continue; // the batch that holds `offset` may begin before it
                }
                all.extend_from_slice(batch);
                offset = next;
            }

            if offset >= fetched.high_watermark {
                return Ok(all);
            }
        }
    }

    /// ListOffsets v1: the first offset at or after `timestamp` (-1 the end, -2 the start), -1 when there is none.
    pub fn list_offset(&mut self, topic: &str, partition: i32, timestamp: i64) -> Result<i64> {
        let mut body = Body::default();
        body.i32(-1);
        body.i32(1);
        body.string(topic);
        body.i32(1);
        body.i32(partition);
        body.i64(timestamp);

        let response = self.request(2, 1, &body.0)?;
        let mut read = Reader(&response);
        let offsets = read.array(|read| {
            read.string()?;
            read.array(|read| {
                read.i32()?;
                let error = read.i16()?;
                read.i64()?;
                Ok((error, read.i64()?))
            })
        })?;
        let [(error, offset)] = offsets.concat()[..] else { bail!("expected one partition in the response") };
        no_error("ListOffsets", error)?;
        Ok(offset)
    }
}

/// A request frame with header version 1.
pub fn frame(api_key: i16, version: i16, correlation: i32, body: &[u8]) -> Vec<u8> {
    let mut frame = Body::default();
    frame.i32(0); // size, known at the end
    frame.i16(api_key);
    frame.i16(version);
    frame.i32(correlation);
    frame.string("e2e");
    frame.0.extend_from_slice(body);
    let size = frame.0.len() as i32 - 4;
    frame.0[..4].copy_from_slice(&size.to_be_bytes());
    frame.0
}

/// The body of a Produce request (v3 to v8) of one batch with `acks=-1`.
pub fn produce_body(topic: &str, partition: i32, batch: &[u8]) -> Vec<u8> {
    let mut body = Body::default();
    body.i16(-1); // no transaction
    body.i16(-1); // acks
    body.i32(30_000);
    body.i32(1);
    body.string(topic);
    body.i32(1);
    body.i32(partition);
    body.i32(batch.len() as i32);
    body.0.extend_from_slice(batch);
    body.0
}

/// The body of a Fetch v4 request from one partition that does not wait.
pub fn fetch_body(topic: &str, partition: i32, offset: i64, bytes_max: i32) -> Vec<u8> {
    let mut body = Body::default();
    body.i32(-1); // no replica
    body.i32(0); // do not wait
    body.i32(0);
    body.i32(bytes_max);
    body.i8(0); // read uncommitted
    body.i32(1);
    body.string(topic);
    body.i32(1);
    body.i32(partition);
    body.i64(offset);
    body.i32(bytes_max);
    body.0
}

/// The body of a sessionless Fetch v7 request that waits for weeks, for more bytes than will ever exist. It lists
/// `forgotten_count` forgotten partitions, at four bytes each.
pub fn endless_fetch_body(topic: &str, forgotten_count: i32) -> Vec<u8> {
    let mut body = Body::default();
    body.i32(-1); // no replica
    body.i32(i32::MAX); // max wait
    body.i32(i32::MAX); // min bytes
    body.i32(i32::MAX);
    body.i8(0); // read uncommitted
    body.i32(0); // no session
    body.i32(-1);
    body.i32(1);
    body.string(topic);
    body.i32(1);
    body.i32(0); // partition
    body.i64(0); // fetch offset
    body.i64(-1); // log start
    body.i32(i32::MAX);
    body.i32(1);
    body.string(topic);
    body.i32(forgotten_count);
    (0..forgotten_count).for_each(|partition| body.i32(partition));
    body.0
}

fn no_error(what: &str, code: i16) -> Result<()> {
    ensure!(code == 0, "{what} failed with error code {code}");
    Ok(())
}

/// A request body being written.
#[derive(Debug, Default)]
struct Body(Vec<u8>);

impl Body {
    fn i8(&mut self, value: i8) {
        self.0.extend(value.to_be_bytes());
    }
    fn i16(&mut self, value: i16) {
        self.0.extend(value.to_be_bytes());
    }
    fn i32(&mut self, value: i32) {
        self.0.extend(value.to_be_bytes());
    }
    fn i64(&mut self, value: i64) {
        self.0.extend(value.to_be_bytes());
    }
    fn string(&mut self, value: &str) {
        self.i16(value.len() as i16);
        self.0.extend(value.as_bytes());
    }
}

/// A response being read.
#[derive(Debug)]
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N]> {
        let Some((head, rest)) = self.0.split_first_chunk::<N>() else { bail!("the response is too short") };
        self.0 = rest;
        Ok(*head)
    }
    fn i8(&mut self) -> Result<i8> {
        Ok(i8::from_be_bytes(self.take()?))
    }
    fn i16(&mut self) -> Result<i16> {
        Ok(i16::from_be_bytes(self.take()?))
    }
    fn i32(&mut self) -> Result<i32> {
        Ok(i32::from_be_bytes(self.take()?))
    }
    fn i64(&mut self) -> Result<i64> {
        Ok(i64::from_be_bytes(self.take()?))
    }
    fn slice(&mut self, size: usize) -> Result<&'a [u8]> {
        let Some((head, rest)) = self.0.split_at_checked(size) else { bail!("the response is too short") };
        self.0 = rest;
        Ok(head)
    }
    fn string(&mut self) -> Result<Option<String>> {
        match usize::try_from(self.i16()?) {
            Ok(size) => Ok(Some(String::from_utf8(self.slice(size)?.to_vec())?)),
            Err(_) => Ok(None),
        }
    }
    fn bytes(&mut self) -> Result<Vec<u8>> {
        self.borrowed_bytes().map(<[u8]>::to_vec)
    }
    fn borrowed_bytes(&mut self) -> Result<&'a [u8]> {
        match usize::try_from(self.i32()?) {
            Ok(size) => self.slice(size),
            Err(_) => Ok(&[]),
        }
    }
    fn array<T>(&mut self, mut element: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let count = self.i32()?.max(0);
        (0..count).map(|_| element(self)).collect()
    }
}
