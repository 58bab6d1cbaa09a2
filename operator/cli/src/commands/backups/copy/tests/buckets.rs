//! Buckets in directories: one with the backup of a single partition, and one whose requests a test intercepts.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, fs};

use bytes::Bytes;
use env::{Bucket, BucketError, BucketErrorKind, BucketFuture, Listing, ObjectVersion, PutCondition};
use model::{LeaderEpoch, Offset, TimestampMs, Uuid};
use records::BatchBuilder;
use remote::{
    EndState, Entry, Head, ManifestName, ObjectBuilder, Owner, Page, Pins, PointContent, PointDetails,
    PointPartition, PointTopic, RecoveryPoint, SavedLog, Writer, keys, point_name,
};
use storage::LeaderEpochs;
use tempfile::TempDir;

use crate::commands::backups::points;
use crate::operations::bucket::source::Source;
use crate::operations::bucket::walk::Walk;

const WRITER: Writer = Writer { generation: 1, epoch: LeaderEpoch(0) };

pub(super) struct TestBucket {
    dir: TempDir,
    /// The topic of the points that are added from now on.
    pub(super) topic: Uuid,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    Read,
    Write,
    Delete,
}

/// Is called with each request and its key, and returns whether it is allowed.
type Policy = Box<dyn Fn(Access, &str) -> bool + Send + Sync>;

struct Intercepted(Arc<dyn Bucket>, Policy);

pub(super) fn day(number: i64) -> TimestampMs {
    TimestampMs(number * 86_400_000)
}

/// The name of a day's point.
pub(super) fn name(day_number: i64) -> String {
    point_name(day(day_number), None, 0)
}

impl TestBucket {
    pub(super) fn empty() -> Self {
        Self { dir: TempDir::new().unwrap(), topic: Uuid([1; 16]) }
    }

    /// A backup with a point on each of these days, which has one object for each of its offsets.
    pub(super) fn with_points(points: &[(i64, Range<i64>)]) -> Self {
        let bucket = Self::empty();
        bucket.set_owner("original", 1);
        points.iter().for_each(|(day_number, offsets)| bucket.add_point(*day_number, offsets.clone()));
        bucket
    }

    pub(super) fn open(&self, policy: impl Fn(Access, &str) -> bool + Send + Sync + 'static) -> Source {
        let url = format!("file://{}", self.dir.path().display());
        let bucket = bucket::open(&|key| (key == bucket::URL).then(|| url.clone())).unwrap().unwrap();
        Source(Arc::new(Intercepted(bucket, Box::new(policy))))
    }

    pub(super) fn path(&self, key: &str) -> PathBuf {
        self.dir.path().join(key)
    }

    pub(super) fn folder(&self) -> String {
        keys::partition(self.topic, 0)
    }

    pub(super) fn write(&self, key: &str, bytes: &[u8]) {
        fs::create_dir_all(self.path(key).parent().unwrap()).unwrap();
        fs::write(self.path(key), bytes).unwrap();
    }

    /// Flips one bit. A second call repairs the object.
    pub(super) fn corrupt(&self, key: &str) {
        let mut bytes = fs::read(self.path(key)).unwrap();
        bytes[20] ^= 1;
        self.write(key, &bytes);
    }

    pub(super) fn set_owner(&self, cluster_id: &str, generation: u32) {
        let owner =
            Owner { generation, cluster_id: cluster_id.into(), name: String::new(), identity: Some(7) };
        self.write(keys::OWNER, &owner.encode());
    }

    pub(super) fn set_pins(&self, days: &[(&str, i64)]) {
        let mut pins = Pins::default();
        days.iter().for_each(|(pin, day_number)| pins.add(pin, &name(*day_number)).unwrap());
        self.write(keys::PINS, &pins.encode());
    }

    pub(super) fn add_point(&self, day_number: i64, offsets: Range<i64>) {
        let log = self.add_log(day_number, offsets.clone());
        let partition = PointPartition {
            end: Offset(offsets.end),
            epoch: WRITER.epoch,
            content: PointContent::Saved(log),
        };

        let mut point = RecoveryPoint::new(name(day_number), day(day_number), 1, "original".into());
        point.details = Some(PointDetails {
            finished: point.time,
            lacking_partition_count: 0,
            lacking_offsets_partitions: Vec::new(),
            excluded_topics: Vec::new(),
            delete_delay_ms: 0,
        });
        let (key, part) = point.add_part(&[PointTopic {
            name: "orders".into(),
            id: self.topic,
            replication_factor: 1,
            is_tiered: false,
            partitions: vec![partition],
        }]);

        self.write(&key, &part);
        self.write(&keys::point_complete(&point.name), &point.encode());
    }

    /// The manifest names the first object through a page.
    fn add_log(&self, day_number: i64, offsets: Range<i64>) -> SavedLog {
        let mut head = Head::empty("orders", WRITER, Offset(offsets.start));
        head.random = day_number as u64;
        head.objects = offsets.map(|offset| self.add_object(offset)).collect();

        let page = Page(vec![head.objects.remove(0)]);
        head.pages.push(page.entry(WRITER, 0));
        self.write(&head.pages[0].page_key(&self.folder()), &page.encode());

        let manifest = ManifestName { point: name(day_number), random: head.random };
        self.write(&manifest.key(&self.folder()), &head.encode().unwrap());
        SavedLog { start: head.log_start, fingerprint: head.fingerprint(), manifest: Some(manifest) }
    }

    fn add_object(&self, offset: i64) -> Entry {
        let mut batch = BatchBuilder::new();
        batch.push(day(0), None, Some(b"value"), &[]);
        let mut bytes = batch.build().to_vec();
        records::patch(&mut bytes, Offset(offset), WRITER.epoch);

        let mut builder =
            ObjectBuilder::new(Offset(offset), EndState::default(), (WRITER, offset as u64), day(0));
        builder.push(bytes.into(), Offset(offset + 1), &[], &LeaderEpochs::default()).unwrap();
        let object = builder.finish(i64::MAX).unwrap();

        self.write(&object.entry.data_key(&self.folder()), &object.parts.concat());
        object.entry
    }

    /// The keys that end with `suffix`, in order.
    pub(super) fn keys(&self, suffix: &str) -> Vec<String> {
        let keys = keys_below(self.dir.path(), "");
        keys.into_iter().filter(|key| key.ends_with(suffix) && !key.starts_with('.')).collect()
    }

    /// The days of the complete points. It panics unless all their objects are intact.
    pub(super) async fn verified_days(&self) -> Vec<i64> {
        let source = self.open(|_, _| true);
        let mut days = Vec::new();
        for name in points::names(&source).await.unwrap() {
            let Some((_, point)) = points::read(&source, &name).await.unwrap() else { continue };
            let point = point.unwrap();
            let topics: Vec<PointTopic> = points::items(&source, &point, &mut Vec::new()).await.unwrap();

            let folder = keys::partition(topics[0].id, 0);
            let key = topics[0].partitions[0].manifest().unwrap().key(&folder);
            for key in [key, keys::head(&folder)] {
                let head = source.get(&key, Head::decode).await.unwrap().unwrap();
                let mut walk = Walk::for_manifest(&source, &folder, head);
                while let Some(object) = walk.next().await.unwrap() {
                    object.unwrap();
                }
            }
            days.push(point.time.0 / day(1).0);
        }
        days
    }
}

fn keys_below(dir: &Path, prefix: &str) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
        let key = format!("{prefix}{}", entry.file_name().display());
        if entry.path().is_dir() {
            keys.extend(keys_below(&entry.path(), &format!("{key}/")));
        } else {
            keys.insert(key);
        }
    }
    keys
}

impl Intercepted {
    fn send<'a, T: 'a>(
        &self,
        access: Access,
        key: &str,
        request: BucketFuture<'a, T>,
    ) -> BucketFuture<'a, T> {
        if (self.1)(access, key) {
            return request;
        }
        BucketFuture::new(|_| async { Err(BucketError::new(BucketErrorKind::Denied, "denied")) })
    }
}

impl Bucket for Intercepted {
    fn put<'a>(
        &'a self,
        key: &'a str,
        parts: Vec<Bytes>,
        condition: PutCondition,
    ) -> BucketFuture<'a, ObjectVersion> {
        self.send(Access::Write, key, self.0.put(key, parts, condition))
    }

    fn get<'a>(&'a self, key: &'a str) -> BucketFuture<'a, (Bytes, ObjectVersion)> {
        self.send(Access::Read, key, self.0.get(key))
    }

    fn get_range<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketFuture<'a, Bytes> {
        self.send(Access::Read, key, self.0.get_range(key, range))
    }

    fn list<'a>(&'a self, folder: &'a str, page: Option<&'a str>) -> BucketFuture<'a, Listing> {
        self.send(Access::Read, folder, self.0.list(folder, page))
    }

    fn delete<'a>(&'a self, key: &'a str) -> BucketFuture<'a, ()> {
        self.send(Access::Delete, key, self.0.delete(key))
    }
}

impl fmt::Display for Intercepted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Debug for Intercepted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}
