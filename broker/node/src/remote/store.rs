//! Requests to the bucket, with their limits, backoff and metrics.
//!
//! A request waits for a slot in its [`Lane`], and backs off if that lane keeps failing. It then runs for as long as
//! bytes move. If the store throttles it or refuses its checksum, the request gives up its slot, waits, and is
//! repeated a few times. Every other failure, and the last refusal, goes to the caller.
//!
//! A repeated write has the same content and the same condition. To the store it is one write that arrives late, so
//! it cannot replace what another writer has stored meanwhile. If a refused attempt was applied after all, the next one
//! fails on its condition. So no error, not even a failed condition, proves that the object was not written.

mod cache;
mod lookup;
mod rate_limit;
mod reader;
mod silence;

use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use env::{Bucket, BucketError, BucketErrorKind, BucketFuture, Env, Listing, ObjectVersion, PutCondition};
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::{RemoteError, RemoteErrorKind};
use crate::config::RemoteConfig;
use crate::context::NodeContext;
use crate::metrics::{Metrics, RemoteRequests};
use cache::Cache;
pub(super) use lookup::StoredHead;
pub(super) use rate_limit::RateLimit;
use silence::SilenceLimit;

/// After this many failures in a row, requests of that kind back off.
const FAILURES_TOLERATED: u32 = 3;
const BACKOFF_MIN: Duration = Duration::from_millis(20);
const BACKOFF_MAX: Duration = Duration::from_secs(1);
/// How often a request is repeated after throttling or a refused checksum.
const REPEAT_COUNT_MAX: u32 = 5;
/// Google Cloud Storage and Cloudflare R2 allow one write to an object in this time.
const OBJECT_WRITE_INTERVAL: Duration = Duration::from_secs(1);
/// Doubles with each repetition of a request.
const REPEAT_BACKOFF_MIN: Duration = Duration::from_millis(100);
/// A connection needs buffers, so each concurrent read has this much of the pool.
const BYTES_PER_CONNECTION: usize = 512 << 10;

/// A node's access to its bucket.
pub(crate) struct Store<E: Env> {
    env: E,
    bucket: Arc<dyn Bucket>,
    silence_limit: SilenceLimit,
    metrics: Arc<Metrics>,
    pub(super) reads: Lane,
    pub(super) writes: Lane,
    pub(super) deletions: Lane,
    pub(super) cache: Cache,
    /// The recovery points whose folders the store still lists although they have no objects.
    emptied_points: Mutex<BTreeSet<String>>,
}

/// The requests of one kind, which do not wait for those of another.
pub(super) struct Lane {
    slots: Semaphore,
    failure_count: AtomicU32,
    pub(super) rate_limit: RateLimit,
    metrics: fn(&Metrics) -> &RemoteRequests,
}

#[derive(Clone, Copy)]
enum Action {
    Read,
    List,
    Write { size_bytes: usize },
    Delete,
}

impl<E: Env> Store<E> {
    pub(super) fn new(node: &NodeContext<E>, config: &RemoteConfig) -> Self {
        let read_count = (config.memory_bytes / BYTES_PER_CONNECTION).clamp(8, 32);
        Self {
            env: node.env.clone(),
            bucket: Arc::clone(&config.bucket),
            silence_limit: SilenceLimit::new(config.request_timeout),
            metrics: Arc::clone(&node.metrics),
            reads: Lane::new(read_count, |metrics| &metrics.remote.fetch),
            writes: Lane::new(read_count / 2, |metrics| &metrics.remote.copy),
            deletions: Lane::new(4, |metrics| &metrics.remote.delete),
            cache: Cache::new(config.cache_bytes()),
            emptied_points: Mutex::default(),
        }
    }

    /// Writes an object. A condition that does not hold gives [`RemoteErrorKind::Retry`].
    pub(super) async fn put(
        &self,
        key: &str,
        parts: Vec<Bytes>,
        condition: PutCondition,
    ) -> Result<ObjectVersion, RemoteError> {
        let size_bytes = parts.iter().map(Bytes::len).sum();
        let send = || self.bucket.put(key, parts.clone(), condition.clone());
        let version = self.request(Action::Write { size_bytes }, key, send).await?;

        self.metrics.remote.copy.bytes.add(size_bytes as u64);
        Ok(version)
    }

    /// Reads and decodes a whole object, and returns it with its version and size; `None` if it does not exist.
    pub(super) async fn get<T, X: Display>(
        &self,
        key: &str,
        decode: impl Fn(&[u8]) -> Result<T, X>,
    ) -> Result<Option<(T, ObjectVersion, usize)>, RemoteError> {
        let mut corrupt_reads = remote::CorruptReads::default();
        loop {
            let (bytes, version) = match self.request(Action::Read, key, || self.bucket.get(key)).await {
                Err(error) if error.kind == RemoteErrorKind::Missing => return Ok(None),
                found => found?,
            };
            self.metrics.remote.fetch.bytes.add(bytes.len() as u64);

            match decode(&bytes) {
                Ok(value) => return Ok(Some((value, version, bytes.len()))),
                Err(reason) => self.after_corrupt_read(&mut corrupt_reads, key, &bytes, &reason)?,
            }
        }
    }

    /// Reads and decodes a range.
    pub(super) async fn get_range<T, X: Display>(
        &self,
        key: &str,
        range: Range<u64>,
        decode: impl Fn(&Bytes) -> Result<T, X>,
    ) -> Result<T, RemoteError> {
        let mut corrupt_reads = remote::CorruptReads::default();
        loop {
            let bytes = self.get_bytes(key, Some(range.clone())).await?;
            match decode(&bytes) {
                Ok(value) => return Ok(value),
                Err(reason) => self.after_corrupt_read(&mut corrupt_reads, key, &bytes, &reason)?,
            }
        }
    }

    /// Reads an object or a range of it, without verifying it.
    pub(super) async fn get_bytes(&self, key: &str, range: Option<Range<u64>>) -> Result<Bytes, RemoteError> {
        let bytes = match range {
            Some(range) => {
                self.request(Action::Read, key, || self.bucket.get_range(key, range.clone())).await?
            }
            None => self.request(Action::Read, key, || self.bucket.get(key)).await?.0,
        };

        self.metrics.remote.fetch.bytes.add(bytes.len() as u64);
        Ok(bytes)
    }

    /// Reads adjacent blocks (at least one) with one request, and returns those before the first that is corrupt.
    pub(super) async fn get_blocks(
        &self,
        key: &str,
        blocks: &[remote::Block],
    ) -> Result<Vec<Bytes>, RemoteError> {
        let start = blocks[0].bytes.start;
        let sizes: Vec<_> = blocks.iter().map(|block| block.size_bytes() as usize).collect();
        let mut parts = self.request(Action::Read, key, || self.bucket.get_parts(key, start, &sizes)).await?;
        self.metrics.remote.fetch.bytes.add(parts.iter().map(|part| part.len() as u64).sum());

        let intact_count =
            blocks.iter().zip(&parts).take_while(|(block, part)| block.verify(part).is_ok()).count();
        if intact_count < blocks.len() {
            self.metrics.remote.fetch.errors.add(1);
        }
        parts.truncate(intact_count);
        Ok(parts)
    }

    /// One page of a folder.
    pub(super) async fn list(&self, folder: &str, page: Option<&str>) -> Result<Listing, RemoteError> {
        self.request(Action::List, folder, || self.bucket.list(folder, page)).await
    }

    /// All folders in a folder.
    pub(super) async fn folders(&self, folder: &str) -> Result<Vec<String>, RemoteError> {
        let mut all = self.list(folder, None).await?;
        while let Some(page) = all.next_page {
            let more = self.list(folder, Some(&page)).await?;
            all.folders.extend(more.folders);
            all.next_page = more.next_page;
        }
        Ok(all.folders)
    }

    /// Deletes an object, if it exists.
    pub(super) async fn delete(&self, garbage: &remote::Garbage) -> Result<(), RemoteError> {
        let key = garbage.key();
        self.request(Action::Delete, key, || self.bucket.delete(key)).await
    }

    /// Counts a corrupt response. The first is read again, because the network may have caused it; the second is an error.
    fn after_corrupt_read(
        &self,
        earlier: &mut remote::CorruptReads,
        key: &str,
        response: &[u8],
        reason: &dyn Display,
    ) -> Result<(), RemoteError> {
        self.metrics.remote.fetch.errors.add(1);

        let is_first = earlier.is_empty();
        let error = earlier.add(key, response, reason);
        if is_first { Ok(()) } else { Err(error) }
    }

    async fn request<'a, T>(
        &self,
        action: Action,
        key: &str,
        send: impl Fn() -> BucketFuture<'a, T>,
    ) -> Result<T, RemoteError> {
        let (lane, verb) = match action {
            Action::Read => (&self.reads, "read"),
            Action::List => (&self.reads, "list"),
            Action::Write { .. } => (&self.writes, "write"),
            Action::Delete => (&self.deletions, "delete"),
        };

        let mut repeat_count = 0;
        loop {
            let error = match self.attempt(lane, action, send()).await {
                Ok(response) => {
                    lane.record_response();
                    return Ok(response);
                }
                Err(error) => error,
            };

            let Some(delay) = self.repeat_delay(error.kind, repeat_count) else {
                lane.record_error(error.kind, &self.metrics);
                return Err(RemoteError::from_request(
                    format_args!("{verb} {key} in {}", self.bucket),
                    &error,
                ));
            };

            if error.kind == BucketErrorKind::ChecksumMismatch {
                tracing::warn!(key, %error, "an upload arrived corrupt at the store; repeating it");
                lane.record_error(error.kind, &self.metrics);
            }
            self.env.sleep(delay).await;
            repeat_count += 1;
        }
    }

    async fn attempt<T>(
        &self,
        lane: &Lane,
        action: Action,
        request: BucketFuture<'_, T>,
    ) -> Result<T, BucketError> {
        let _slot = lane.slots.acquire().await;
        if let Some(backoff) = lane.backoff() {
            self.env.sleep(jittered(&self.env, backoff)).await;
        }

        (lane.metrics)(&self.metrics).requests.add(1);
        let upload_bytes = if let Action::Write { size_bytes } = action { size_bytes } else { 0 };
        let limit = self.silence_limit.for_request(upload_bytes);
        let start = self.env.now();
        let response = request.unless_silent(limit, |duration| self.env.sleep(duration)).await;

        let elapsed = self.env.now().saturating_since(start);
        match &response {
            Ok(_) => self.silence_limit.record_success(upload_bytes, elapsed),
            Err(_) => self.silence_limit.record_failure(upload_bytes, elapsed, limit),
        }
        response
    }

    /// How long a failed request waits before it is repeated; `None` if it is not repeated.
    fn repeat_delay(&self, kind: BucketErrorKind, repeat_count: u32) -> Option<Duration> {
        if repeat_count == REPEAT_COUNT_MAX {
            return None;
        }

        let delay_min = match kind {
            BucketErrorKind::Throttled => OBJECT_WRITE_INTERVAL,
            BucketErrorKind::ChecksumMismatch => Duration::ZERO,
            _ => return None,
        };
        Some(delay_min + jittered(&self.env, REPEAT_BACKOFF_MIN * (1 << repeat_count)))
    }
}

impl Lane {
    fn new(slot_count: usize, metrics: fn(&Metrics) -> &RemoteRequests) -> Self {
        Self {
            slots: Semaphore::new(slot_count),
            failure_count: AtomicU32::new(0),
            rate_limit: RateLimit::default(),
            metrics,
        }
    }

    pub(super) fn is_failing(&self) -> bool {
        self.failure_count.load(Ordering::Relaxed) >= FAILURES_TOLERATED
    }

    fn backoff(&self) -> Option<Duration> {
        let excess_count = self.failure_count.load(Ordering::Relaxed).checked_sub(FAILURES_TOLERATED)?;
        Some(BACKOFF_MAX.min(BACKOFF_MIN * (1 << excess_count.min(8))))
    }

    fn record_response(&self) {
        self.failure_count.store(0, Ordering::Relaxed);
    }

    /// A missing object and a failed condition are the responses of a healthy store.
    fn record_error(&self, kind: BucketErrorKind, metrics: &Metrics) {
        if matches!(kind, BucketErrorKind::NotFound | BucketErrorKind::ConditionFailed) {
            self.record_response();
        } else {
            self.failure_count.fetch_add(1, Ordering::Relaxed);
            (self.metrics)(metrics).errors.add(1);
        }
    }
}

/// Between half of `duration` and all of it.
pub(super) fn jittered(env: &impl Env, duration: Duration) -> Duration {
    duration.mul_f64(0.5 + (env.random_u64() % 512) as f64 / 1024.0)
}
