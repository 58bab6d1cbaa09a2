//! Lets a [`Reader`] use this broker's connections, limits and metrics, and reads what describes the whole bucket.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use env::{Env, Listing, ObjectVersion};
use futures::future::BoxFuture;
use model::Uuid;
use remote::{Pins, RecoveryPoint, keys};
use restore::Reader;

use super::Store;
use crate::remote::RemoteError;

impl<E: Env> Store<E> {
    /// From the oldest, including unfinished ones.
    pub(crate) async fn point_names(&self) -> Result<Vec<String>, RemoteError> {
        Reader::without_retries(self).point_names().await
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

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(self.env.sleep(duration))
    }

    fn count_corrupt_read(&self) {
        self.metrics.remote.fetch.errors.add(1);
    }
}
