//! An object store in memory, with faults. A write runs on the store's own host, so it may land after its sender has given
//! up or crashed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::{
    Bucket, BucketError, BucketErrorKind, BucketFuture, Env, Listing, ObjectVersion, PutCondition,
    TransferProgress,
};
use model::Instant;
use parking_lot::Mutex;

use crate::{SimEnv, TraceHash, World};

const LATENCY: Range<Duration> = Duration::from_millis(1)..Duration::from_millis(15);
/// How late a delayed write lands.
const LATE_WRITE_MAX: Duration = Duration::from_secs(8);
/// Small, so that listings have several pages.
const PAGE_COUNT: usize = 20;
/// A slow link carries bytes in steps of this time.
const LINK_STEP: Duration = Duration::from_millis(100);

/// The content of a bucket.
pub type Objects = BTreeMap<String, Bytes>;
/// Says whether listings leave out a name in a folder. The name of a folder has no slash.
type Omission = Box<dyn Fn(&str, &str) -> bool + Send>;
/// Sees each change: the objects after it, the key, and its former content.
type Observer = Box<dyn Fn(&Objects, &str, Option<&Bytes>) + Send>;

/// Sees each request, with its key or folder.
type RequestObserver = Box<dyn FnMut(BucketRequest, &str) + Send>;

/// The kinds of requests, as stores charge for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BucketRequest {
    /// Writes an object.
    Put,
    /// Reads an object, or a range of it.
    Get,
    /// Lists one page of a folder.
    List,
    /// Deletes an object.
    Delete,
}

/// How the store behaves.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BucketMode {
    /// Every request succeeds.
    #[default]
    Healthy,
    /// Some requests get a 503, a truncated or changed body, or no response, and some writes land late.
    Unreliable,
    /// Every request fails.
    Fails(BucketErrorKind),
    /// No request gets a response.
    Hangs,
    /// Every write succeeds, whatever its condition.
    IgnoresConditions,
}

/// A simulated [`Bucket`]. Clones share it.
#[derive(Clone)]
pub struct SimBucket {
    world: World,
    env: SimEnv,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    objects: Objects,
    mode: BucketMode,
    request_count: u64,
    observer: Option<Observer>,
    request_observer: Option<RequestObserver>,
    /// The keys whose reads are refused.
    archived: Vec<String>,
    /// How many names a page of a listing has, if not [`PAGE_COUNT`].
    page_count: Option<usize>,
    link_bytes_per_second: Option<u32>,
    write_interval: Option<Duration>,
    /// The objects that were changed within the write interval, and when each may change again.
    throttled_until: BTreeMap<String, Instant>,
    uploads_to_corrupt: u32,
    /// For each key, whether each of its next downloads is corrupted.
    downloads_to_corrupt: BTreeMap<String, std::vec::IntoIter<bool>>,
    refusal_count: u64,
    omission: Option<Omission>,
    /// With versioning: the keys that were deleted, whose folders are still listed.
    deleted_keys: Option<BTreeSet<String>>,
}

impl State {
    /// What a listing of a folder has, in order.
    fn listed_names(&self, folder: &str) -> Vec<String> {
        let mut names = direct_names(&self.objects, folder);
        if let Some(deleted) = &self.deleted_keys {
            let paths = deleted.range(folder.to_owned()..).map_while(|key| key.strip_prefix(folder));
            names.extend(paths.filter_map(|path| Some(format!("{}/", path.split_once('/')?.0))));
            names.sort();
            names.dedup();
        }

        if let Some(omits) = &self.omission {
            names.retain(|name| !omits(folder, name.trim_end_matches('/')));
        }
        names
    }

    /// Why a write is refused whatever its condition, if it is.
    fn refusal(&mut self, key: &str, content: Option<&Bytes>, now: Instant) -> Option<BucketErrorKind> {
        if content.is_some() && self.uploads_to_corrupt > 0 {
            self.uploads_to_corrupt -= 1;
            return Some(BucketErrorKind::ChecksumMismatch);
        }

        self.throttled_until.retain(|_, until| now < *until);
        self.throttled_until.contains_key(key).then_some(BucketErrorKind::Throttled)
    }
}

/// Like an ETag, it recurs with the content.
fn version_of(content: &Bytes) -> ObjectVersion {
    ObjectVersion(TraceHash::EMPTY.with(content).to_string())
}

/// The names of the objects and folders in a folder, in order. Those of folders end with a slash.
fn direct_names(objects: &Objects, folder: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut from = folder.to_owned();

    while let Some(path) = objects.range(from..).next().and_then(|(key, _)| key.strip_prefix(folder)) {
        let name = path.split_inclusive('/').next().unwrap_or(path);
        names.push(name.to_owned());

        // The first key after that object, or after everything in that folder.
        let successor = if name.ends_with('/') { char::MAX } else { char::MIN };
        from = format!("{folder}{name}{successor}");
    }
    names
}

fn failure(kind: BucketErrorKind) -> BucketError {
    BucketError::new(kind, format!("simulated {kind:?}"))
}

impl SimBucket {
    /// An empty and healthy one.
    pub fn new(world: &World) -> Self {
        Self { world: world.clone(), env: world.host("bucket").boot(), state: Arc::default() }
    }

    /// Applies to the requests that begin from now on.
    pub fn set_mode(&self, mode: BucketMode) {
        self.state.lock().mode = mode;
    }

    /// Limits the speed of each upload and download, also of running ones. At 0 they stall.
    pub fn set_link_speed(&self, bytes_per_second: Option<u32>) {
        self.state.lock().link_bytes_per_second = bytes_per_second;
    }

    /// Throttles a write or deletion within `interval` of the object's previous change.
    pub fn set_write_interval(&self, interval: Option<Duration>) {
        self.state.lock().write_interval = interval;
    }

    /// Corrupts the next `count` uploads on their way, so that the store refuses their checksums.
    pub fn corrupt_uploads(&self, count: u32) {
        self.state.lock().uploads_to_corrupt = count;
    }

    /// Corrupts these of the next downloads of a whole object, counted from 0, each in another way.
    pub fn corrupt_downloads(&self, key: &str, numbers: Range<usize>) {
        let fates: Vec<bool> = (0..numbers.end).map(|number| numbers.contains(&number)).collect();
        self.state.lock().downloads_to_corrupt.insert(key.to_owned(), fates.into_iter());
    }

    /// How many requests were refused for the write interval or for their checksum.
    pub fn refusal_count(&self) -> u64 {
        self.state.lock().refusal_count
    }

    /// Reads or changes the objects, unseen by the observer.
    pub fn with_objects<T>(&self, operation: impl FnOnce(&mut Objects) -> T) -> T {
        operation(&mut self.state.lock().objects)
    }

    /// How many requests have begun.
    pub fn request_count(&self) -> u64 {
        self.state.lock().request_count
    }

    /// Calls `observer` after each change, with the objects, the key and its former content.
    pub fn watch(&self, observer: impl Fn(&Objects, &str, Option<&Bytes>) + Send + 'static) {
        self.state.lock().observer = Some(Box::new(observer));
    }

    /// Calls `observer` when a request begins.
    pub fn watch_requests(&self, observer: impl FnMut(BucketRequest, &str) + Send + 'static) {
        self.state.lock().request_observer = Some(Box::new(observer));
    }

    /// From now on, exactly these objects cannot be read, as after a lifecycle rule has archived them.
    pub fn archive(&self, keys: impl IntoIterator<Item = String>) {
        self.state.lock().archived = keys.into_iter().collect();
    }

    /// Sets how many names a page of a listing has.
    pub fn set_page_count(&self, count: usize) {
        self.state.lock().page_count = Some(count);
    }

    /// Makes listings leave out the names for which `omits` holds, with their folder. Reads of those objects stay right.
    pub fn omit_from_listings(&self, omits: impl Fn(&str, &str) -> bool + Send + 'static) {
        self.state.lock().omission = Some(Box::new(omits));
    }

    /// Ends the effect of [`SimBucket::omit_from_listings`].
    pub fn list_everything(&self) {
        self.state.lock().omission = None;
    }

    /// From now on a folder is still listed after its last object is deleted, as in MinIO with versioning. Returns whether
    /// that is a change.
    pub fn keep_emptied_folders(&self) -> bool {
        let deleted_keys = &mut self.state.lock().deleted_keys;
        let is_change = deleted_keys.is_none();
        deleted_keys.get_or_insert_default();
        is_change
    }

    fn strikes(&self) -> bool {
        self.state.lock().mode == BucketMode::Unreliable && self.world.random(|rng| rng.one_in(12))
    }

    /// The way of a request or of a response.
    async fn travel(&self) -> Result<(), BucketError> {
        self.world.sleep(self.world.random(|rng| rng.duration(LATENCY))).await;
        if self.strikes() { Err(failure(BucketErrorKind::Unavailable)) } else { Ok(()) }
    }

    /// The way of a body over the link.
    async fn carry(&self, size_bytes: usize, progress: &TransferProgress) {
        let mut remaining_bytes = size_bytes as f64;
        while remaining_bytes > 0.0 {
            let Some(speed) = self.state.lock().link_bytes_per_second else { return };
            self.world.sleep(LINK_STEP).await;

            if speed > 0 {
                remaining_bytes -= f64::from(speed) * LINK_STEP.as_secs_f64();
                progress.advance();
            }
        }
    }

    async fn arrive(&self, request: BucketRequest, key: &str) -> Result<(), BucketError> {
        if let Some(observer) = &mut self.state.lock().request_observer {
            observer(request, key);
        }
        self.state.lock().request_count += 1;
        let mode = self.state.lock().mode;
        self.travel().await?;
        match mode {
            BucketMode::Fails(kind) => Err(failure(kind)),
            BucketMode::Hangs => std::future::pending().await,
            _ => Ok(()),
        }
    }

    /// Without content, it deletes.
    async fn write(
        &self,
        key: &str,
        content: Option<Bytes>,
        condition: PutCondition,
        progress: TransferProgress,
    ) -> Result<(), BucketError> {
        self.arrive(if content.is_some() { BucketRequest::Put } else { BucketRequest::Delete }, key).await?;
        self.carry(content.as_ref().map_or(0, Bytes::len), &progress).await;

        if self.strikes() {
            let this = self.clone();
            let key = key.to_owned();
            let delay = self.world.random(|rng| rng.duration(Duration::ZERO..LATE_WRITE_MAX));
            self.env.spawn("late-write", async move {
                this.env.sleep(delay).await;
                let _ = this.apply(&key, content, &condition);
            });
            return std::future::pending().await;
        }
        let applied = self.apply(key, content, &condition);
        self.travel().await.and(applied)
    }

    fn apply(&self, key: &str, content: Option<Bytes>, condition: &PutCondition) -> Result<(), BucketError> {
        let now = self.world.now();
        let mut state = self.state.lock();
        if let Some(kind) = state.refusal(key, content.as_ref(), now) {
            state.refusal_count += 1;
            return Err(failure(kind));
        }

        if let (None, Some(deleted)) = (&content, &mut state.deleted_keys) {
            deleted.insert(key.to_owned());
        }

        let State { objects, mode, observer, write_interval, throttled_until, .. } = &mut *state;
        let holds = match condition {
            PutCondition::Always => true,
            PutCondition::IfAbsent => !objects.contains_key(key),
            PutCondition::IfMatch(version) => objects.get(key).is_some_and(|it| version_of(it) == *version),
        };
        if !holds && *mode != BucketMode::IgnoresConditions {
            return Err(failure(BucketErrorKind::ConditionFailed));
        }

        if let Some(interval) = *write_interval {
            throttled_until.insert(key.to_owned(), now + interval);
        }
        let before = match content {
            Some(content) => objects.insert(key.to_owned(), content),
            None => objects.remove(key),
        };
        observer.iter().for_each(|observer| observer(objects, key, before.as_ref()));
        Ok(())
    }

    async fn read(&self, key: &str) -> Result<Bytes, BucketError> {
        self.arrive(BucketRequest::Get, key).await?;
        if self.state.lock().archived.iter().any(|archived| archived == key) {
            return Err(failure(BucketErrorKind::Denied));
        }

        let found = self.with_objects(|objects| objects.get(key).cloned());
        self.travel().await.and(found.ok_or_else(|| failure(BucketErrorKind::NotFound)))
    }

    /// Applies [`Self::corrupt_downloads`].
    fn as_scripted(&self, key: &str, mut body: Bytes) -> Bytes {
        if let Some(fates) = self.state.lock().downloads_to_corrupt.get_mut(key)
            && fates.next() == Some(true)
        {
            body.truncate(body.len().saturating_sub(1 + fates.len()));
        }
        body
    }

    fn as_received(&self, body: Bytes) -> Bytes {
        if body.is_empty() || !self.strikes() {
            return body;
        }
        let mut body = body.to_vec();
        let (index, bit) = self.world.random(|rng| (rng.below(body.len() as u64), rng.below(12)));
        match bit {
            ..8 => body[index as usize] ^= 1 << bit,
            _ => body.truncate(index as usize),
        }
        body.into()
    }
}

impl Bucket for SimBucket {
    fn put<'a>(
        &'a self,
        key: &'a str,
        parts: Vec<Bytes>,
        condition: PutCondition,
    ) -> BucketFuture<'a, ObjectVersion> {
        let content = Bytes::from(parts.concat());
        BucketFuture::new(|progress| async move {
            self.write(key, Some(content.clone()), condition, progress).await.map(|()| version_of(&content))
        })
    }

    fn get<'a>(&'a self, key: &'a str) -> BucketFuture<'a, (Bytes, ObjectVersion)> {
        BucketFuture::new(|progress| async move {
            let content = self.read(key).await?;
            self.carry(content.len(), &progress).await;
            Ok((self.as_received(self.as_scripted(key, content.clone())), version_of(&content)))
        })
    }

    fn get_range<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketFuture<'a, Bytes> {
        BucketFuture::new(|progress| async move {
            let content = self.read(key).await?;
            let [start, end] = [range.start, range.end].map(|position| content.len().min(position as usize));
            self.carry(end - start, &progress).await;
            Ok(self.as_received(content.slice(start..end)))
        })
    }

    fn list<'a>(&'a self, folder: &'a str, page: Option<&'a str>) -> BucketFuture<'a, Listing> {
        BucketFuture::new(|_| async move {
            self.arrive(BucketRequest::List, folder).await?;
            let mut names = self.state.lock().listed_names(folder);
            names.retain(|name| Some(name.as_str()) > page);

            let page_count = self.state.lock().page_count.unwrap_or(PAGE_COUNT);
            let next_page = (names.len() > page_count).then(|| names[page_count - 1].clone());
            let (folders, objects): (Vec<_>, _) =
                names.into_iter().take(page_count).partition(|name| name.ends_with('/'));
            let folders = folders.iter().map(|name| name.trim_end_matches('/').to_owned()).collect();
            self.travel().await.map(|()| Listing { objects, folders, next_page })
        })
    }

    fn delete<'a>(&'a self, key: &'a str) -> BucketFuture<'a, ()> {
        BucketFuture::new(|progress| self.write(key, None, PutCondition::Always, progress))
    }
}

impl fmt::Display for SimBucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("sim://bucket")
    }
}

impl fmt::Debug for SimBucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
