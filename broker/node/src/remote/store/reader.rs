//! Lets a [`Reader`] use this broker's connections, limits and metrics, and reads what describes the whole bucket.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use env::{Env, Listing, ObjectVersion};
use futures::future::BoxFuture;
use model::{TimestampMs, Uuid};
use remote::{Pins, RecoveryPoint, is_point_name, keys};
use restore::Reader;

use super::Store;
use crate::remote::RemoteError;

impl<E: Env> Store<E> {
    /// From the oldest, including unfinished ones and those that are being deleted.
    pub(crate) async fn point_names(&self) -> Result<Vec<String>, RemoteError> {
        let reader = Reader::without_retries(self);
        let mut names = reader.recorded_point_names().await?;
        let mut listed = self.folders(keys::POINTS).await?;
        listed.retain(|name| is_point_name(name));
        listed.sort();
        self.emptied_points.lock().retain(|name| listed.binary_search(name).is_ok());

        // With versioning, MinIO and SeaweedFS list a folder for as long as it has old versions.
        let newest = listed.last().max(names.last()).cloned();
        for name in listed {
            if names.contains(&name) || self.emptied_points.lock().contains(&name) {
                continue;
            }

            if Reader::new(self).retrying(|| self.has_point_objects(&name)).await? {
                names.insert(name);
            } else if Some(&name) < newest.as_ref() {
                // Only the newest point can still get its first object.
                self.emptied_points.lock().insert(name);
            }
        }
        Ok(names.into_iter().collect())
    }

    async fn has_point_objects(&self, name: &str) -> Result<bool, RemoteError> {
        let reader = Reader::without_retries(self);
        Ok(reader.exists(&keys::point_beginning(name)).await?
            || reader.exists(&keys::point_complete(name)).await?
            || !self.list(&keys::point(name), None).await?.objects.is_empty())
    }

    /// Whether a point without `complete` has its first object. Otherwise it has no manifests yet, or is being deleted.
    pub(crate) async fn is_point_begun(&self, name: &str) -> Result<bool, RemoteError> {
        Reader::new(self).exists(&keys::point_beginning(name)).await
    }

    /// Whether a listing has lacked an object since this broker has started.
    pub(crate) fn has_incomplete_listings(&self) -> bool {
        self.metrics.remote.unlisted_objects.get() > 0
    }

    /// `None` unless it is complete.
    pub(crate) async fn read_point(&self, name: &str) -> Result<Option<RecoveryPoint>, RemoteError> {
        Reader::without_retries(self).point(name).await
    }

    /// The pins, with their version if the bucket has any.
    pub(crate) async fn read_pins(&self) -> Result<(Pins, Option<ObjectVersion>), RemoteError> {
        let found = self.get(keys::PINS, Pins::decode).await?;
        Ok(found.map(|(pins, version, _)| (pins, Some(version))).unwrap_or_default())
    }

    /// The ids of the topics that have a folder.
    pub(crate) async fn topic_folders(&self) -> Result<Vec<Uuid>, RemoteError> {
        Ok(self.folders(keys::TOPICS).await?.iter().flat_map(|name| name.parse()).collect())
    }
}

impl<E: Env> restore::Store for Store<E> {
    fn url(&self) -> String {
        self.bucket.to_string()
    }

    fn get<'a>(
        &'a self,
        key: &'a str,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<Bytes, RemoteError>> {
        // A cached page or footer would hide the corruption that this read may find.
        if !key.ends_with(keys::HEAD) {
            self.cache.remove(key);
        }
        Box::pin(self.get_bytes(key, range))
    }

    fn list<'a>(
        &'a self,
        folder: &'a str,
        page: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Listing, RemoteError>> {
        Box::pin(Store::list(self, folder, page))
    }

    fn now(&self) -> TimestampMs {
        self.env.wall_clock()
    }

    fn note_incomplete_listing(&self, folder: &str) {
        if !self.has_incomplete_listings() {
            tracing::warn!(bucket = %self.bucket, folder,
                "the store's listing lacks objects that exist, so unused objects may stay in the bucket for longer; if the \
                 bucket has versioning, let a lifecycle rule remove old versions and delete markers");
        }
        self.metrics.remote.unlisted_objects.add(1);
    }

    fn is_emptied_point(&self, name: &str) -> bool {
        self.emptied_points.lock().contains(name)
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(self.env.sleep(duration))
    }

    fn count_corrupt_read(&self) {
        self.metrics.remote.fetch.errors.add(1);
    }
}
