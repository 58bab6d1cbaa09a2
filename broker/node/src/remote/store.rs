//! Requests to the bucket, with their limits, backoff and metrics.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use env::{Bucket, BucketError, BucketErrorKind, BucketFuture, Env, Listing, ObjectVersion, PutCondition};
use model::Instant;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::cache::Cache;
use super::{RemoteError, RemoteErrorKind};
use crate::config::RemoteConfig;
use crate::context::NodeContext;
use crate::metrics::{Metrics, RemoteRequests};

/// After this many failures in a row, requests of that kind back off.
const FAILURES_TOLERATED: u32 = 3;
const BACKOFF_MIN: Duration = Duration::from_millis(20);
const BACKOFF_MAX: Duration = Duration::from_secs(1);
/// A connection needs buffers, so each concurrent read has this much of the pool.
const BYTES_PER_CONNECTION: usize = 512 << 10;

pub(super) struct Store<E: Env> {
    env: E,
    bucket: Arc<dyn Bucket>,
    timeout: Duration,
    metrics: Arc<Metrics>,
    pub(super) reads: Lane,
    pub(super) writes: Lane,
    pub(super) deletions: Lane,
    pub(super) cache: Cache,
}

/// The requests of one kind, which do not wait for those of another.
pub(super) struct Lane {
    slots: Semaphore,
    failure_count: AtomicU32,
    /// Until when the rate limit is used up.
    paced_until: Mutex<Instant>,
    metrics: fn(&Metrics) -> &RemoteRequests,
}

impl Lane {
    fn new(slot_count: usize, metrics: fn(&Metrics) -> &RemoteRequests) -> Self {
        Self {
            slots: Semaphore::new(slot_count),
            failure_count: AtomicU32::new(0),
            paced_until: Mutex::default(),
            metrics,
        }
    }

    pub(super) fn is_failing(&self) -> bool {
        self.failure_count.load(Ordering::Relaxed) >= FAILURES_TOLERATED
    }

    /// Waits until `count` units fit into a rate per second. A raised rate applies within a second.
    pub(super) async fn pace(&self, env: &impl Env, mut count: u64, rate: impl Fn() -> u64) {
        while count > 0 {
            let (rate, now) = (rate().max(1), env.now());
            let (part, start);
            {
                let mut until = self.paced_until.lock();
                (part, start) = (count.min(rate), now.max(*until));
                *until = start + Duration::from_secs_f64(part as f64 / rate as f64);
            }
            if start.saturating_since(now) >= Duration::from_millis(1) {
                env.sleep_until(start).await;
            }
            count -= part;
        }
    }
}

/// Between half of `duration` and all of it.
pub(super) fn jittered(env: &impl Env, duration: Duration) -> Duration {
    duration.mul_f64(0.5 + (env.random_u64() % 512) as f64 / 1024.0)
}

impl<E: Env> Store<E> {
    pub(super) fn new(node: &NodeContext<E>, config: &RemoteConfig) -> Self {
        let read_count = (config.memory_bytes / BYTES_PER_CONNECTION).clamp(8, 32);
        Self {
            env: node.env.clone(),
            bucket: Arc::clone(&config.bucket),
            timeout: config.request_timeout,
            metrics: Arc::clone(&node.metrics),
            reads: Lane::new(read_count, |metrics| &metrics.remote.fetch),
            writes: Lane::new(read_count / 2, |metrics| &metrics.remote.copy),
            deletions: Lane::new(4, |metrics| &metrics.remote.delete),
            cache: Cache::new(config.cache_bytes()),
        }
    }

    async fn request<'a, T>(
        &self,
        lane: &Lane,
        (action, key): (&str, &str),
        send: impl FnOnce() -> BucketFuture<'a, T>,
    ) -> Result<T, RemoteError> {
        let _slot = lane.slots.acquire().await;
        if let Some(count) = lane.failure_count.load(Ordering::Relaxed).checked_sub(FAILURES_TOLERATED) {
            self.env.sleep(jittered(&self.env, BACKOFF_MAX.min(BACKOFF_MIN * (1 << count.min(8))))).await;
        }
        let metrics = (lane.metrics)(&self.metrics);
        metrics.requests.add(1);
        let result = env::timeout(&self.env, self.timeout, send()).await.unwrap_or_else(|| {
            Err(BucketError::new(
                BucketErrorKind::Unavailable,
                format!("no response within {:?}", self.timeout),
            ))
        });
        match result.as_ref().map_err(|error| error.kind) {
            Ok(_) | Err(BucketErrorKind::NotFound | BucketErrorKind::ConditionFailed) => {
                lane.failure_count.store(0, Ordering::Relaxed);
            }
            Err(_) => {
                lane.failure_count.fetch_add(1, Ordering::Relaxed);
                metrics.errors.add(1);
            }
        }
        result.map_err(|error| {
            RemoteError::of_request(format_args!("{action} {key} in {}", self.bucket), &error)
        })
    }

    /// A condition that does not hold gives [`RemoteErrorKind::Retry`].
    pub(super) async fn put(
        &self,
        key: &str,
        parts: Vec<Bytes>,
        condition: PutCondition,
    ) -> Result<ObjectVersion, RemoteError> {
        let size_bytes: usize = parts.iter().map(Bytes::len).sum();
        let version =
            self.request(&self.writes, ("write", key), || self.bucket.put(key, parts, condition)).await?;
        self.metrics.remote.copy.bytes.add(size_bytes as u64);
        Ok(version)
    }

    /// Reads and decodes a whole object; `None` if it does not exist.
    pub(super) async fn get<T, X: std::fmt::Display>(
        &self,
        key: &str,
        decode: impl Fn(&[u8]) -> Result<T, X>,
    ) -> Result<Option<(T, ObjectVersion, usize)>, RemoteError> {
        let mut is_retry = false;
        loop {
            let (bytes, version) =
                match self.request(&self.reads, ("read", key), || self.bucket.get(key)).await {
                    Err(error) if error.kind == RemoteErrorKind::Missing => return Ok(None),
                    found => found?,
                };
            if let Some(value) = self.checked(key, &bytes, decode(&bytes), &mut is_retry)? {
                return Ok(Some((value, version, bytes.len())));
            }
        }
    }

    /// Reads and decodes a range.
    pub(super) async fn get_range<T, X: std::fmt::Display>(
        &self,
        key: &str,
        range: Range<u64>,
        decode: impl Fn(&Bytes) -> Result<T, X>,
    ) -> Result<T, RemoteError> {
        let mut is_retry = false;
        loop {
            let bytes = self
                .request(&self.reads, ("read", key), || self.bucket.get_range(key, range.clone()))
                .await?;
            if let Some(value) = self.checked(key, &bytes, decode(&bytes), &mut is_retry)? {
                return Ok(value);
            }
        }
    }

    /// `None` after a first corrupt response, which the network may have caused.
    fn checked<T>(
        &self,
        key: &str,
        bytes: &[u8],
        decoded: Result<T, impl std::fmt::Display>,
        is_retry: &mut bool,
    ) -> Result<Option<T>, RemoteError> {
        self.metrics.remote.fetch.bytes.add(bytes.len() as u64);
        self.metrics.remote.fetch.errors.add(decoded.is_err().into());
        match decoded {
            Err(reason) if std::mem::replace(is_retry, true) => Err(RemoteError::corrupt(key, reason)),
            decoded => Ok(decoded.ok()),
        }
    }

    pub(super) async fn list(&self, folder: &str, page: Option<&str>) -> Result<Listing, RemoteError> {
        self.request(&self.reads, ("list", folder), || self.bucket.list(folder, page)).await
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

    pub(super) async fn delete(&self, key: &str) -> Result<(), RemoteError> {
        self.request(&self.deletions, ("delete", key), || self.bucket.delete(key)).await
    }
}
