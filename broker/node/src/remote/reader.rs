//! Lets a [`Reader`] use this broker's connections, limits and metrics.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use env::{Env, Listing};
use futures::future::BoxFuture;
use remote::keys;
use restore::Reader;

use super::{RemoteError, RemoteOwner, RemoteStorage};

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(crate) fn reader(&self) -> Reader<'_> {
        Reader::new(self)
    }
}

impl<E: Env, P: RemoteOwner<E>> restore::Store for RemoteStorage<E, P> {
    fn url(&self) -> String {
        self.config.bucket.to_string()
    }

    fn get<'a>(
        &'a self,
        key: &'a str,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<Bytes, RemoteError>> {
        // A cached page or footer would hide the corruption that this read may find.
        if !key.ends_with(keys::HEAD) {
            self.store.cache.remove(key);
        }
        Box::pin(self.store.get_bytes(key, range))
    }

    fn list<'a>(
        &'a self,
        folder: &'a str,
        page: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Listing, RemoteError>> {
        Box::pin(self.store.list(folder, page))
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(self.node.env.sleep(duration))
    }

    fn reserve(&self, size_bytes: u64) -> BoxFuture<'_, Box<dyn Send>> {
        Box::pin(async move {
            Box::new(self.blocks.reserve(&self.node.env, size_bytes, || true).await) as Box<dyn Send>
        })
    }

    fn count_corrupt_read(&self) {
        self.node.metrics.remote.fetch.errors.add(1);
    }
}
