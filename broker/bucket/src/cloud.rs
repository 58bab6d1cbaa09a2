//! A bucket in an object store. `object_store` builds and signs the requests, and [`http`] sends them.

mod body;
mod error;
mod http;
mod progress;
mod proxy;
mod secrets;
mod settings;
mod store;
mod tcp;
#[cfg(test)]
mod tests;
mod upload;
mod upload_headers;

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use env::{Bucket, BucketError, BucketErrorKind, BucketFuture, Listing, ObjectVersion, PutCondition};
use futures::TryStreamExt;
use object_store::list::PaginatedListOptions;
use object_store::path::Path;
use object_store::{GetOptions, PutMode, UpdateVersion};

use crate::blocking;
use body::PartSizes;
use error::unavailable;
use secrets::Secrets;
use settings::Provider;
pub(crate) use settings::Settings;
use store::Store;

/// A request reads the credentials and the trust store again if they are older.
const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Cloud {
    settings: Arc<Settings>,
    loaded: tokio::sync::Mutex<Option<(Instant, Arc<Store>)>>,
}

impl fmt::Display for Cloud {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.settings.url)
    }
}

impl fmt::Debug for Cloud {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.settings.fmt(f)
    }
}

impl Cloud {
    pub(crate) fn new(settings: Settings) -> Self {
        Self { settings: Arc::new(settings), loaded: Default::default() }
    }

    async fn store(&self) -> Result<Arc<Store>, BucketError> {
        let mut loaded = self.loaded.lock().await;
        let before = match loaded.clone() {
            Some((time, store)) if time.elapsed() < RELOAD_INTERVAL => return Ok(store),
            before => before.map(|(_, store)| store),
        };
        let settings = Arc::clone(&self.settings);
        let load = move || {
            let secrets = Secrets::load(&settings, &|name| std::env::var(name).ok())?;
            before
                .filter(|store| store.secrets == secrets)
                .map_or_else(|| Store::new(&settings, secrets).map(Arc::new), Ok)
        };
        let store = blocking::run(load).await.map_err(unavailable)??;
        *loaded = Some((Instant::now(), Arc::clone(&store)));
        Ok(store)
    }

    fn path(&self, key: &str) -> Result<Path, BucketError> {
        Path::parse(format!("{}{key}", self.settings.prefix)).map_err(unavailable)
    }

    /// Google's conditions name an object's generation, and the others' its ETag.
    fn version(
        &self,
        e_tag: Option<String>,
        generation: Option<String>,
    ) -> Result<ObjectVersion, BucketError> {
        let version = if self.settings.provider == Provider::Google { generation } else { e_tag };
        version
            .map(ObjectVersion)
            .ok_or_else(|| unavailable("the response lacks the object's ETag or generation"))
    }
}

impl Bucket for Cloud {
    fn put<'a>(
        &'a self,
        key: &'a str,
        parts: Vec<Bytes>,
        condition: PutCondition,
    ) -> BucketFuture<'a, ObjectVersion> {
        progress::track(async move {
            let mode = match condition {
                PutCondition::Always => PutMode::Overwrite,
                PutCondition::IfAbsent => PutMode::Create,
                PutCondition::IfMatch(ObjectVersion(tag)) => {
                    PutMode::Update(UpdateVersion { e_tag: Some(tag.clone()), version: Some(tag) })
                }
            };

            let store = self.store().await?;
            let written =
                store.put(&self.settings, &self.path(key)?, parts.into_iter().collect(), mode).await;
            match written.map_err(|error| store.explain(&*error)) {
                Ok(written) => self.version(written.e_tag, written.version),
                Err(error) if error.kind == BucketErrorKind::NotFound => {
                    Err(BucketError { kind: BucketErrorKind::ConditionFailed, ..error })
                }
                Err(error) => Err(error),
            }
        })
    }

    fn get<'a>(&'a self, key: &'a str) -> BucketFuture<'a, (Bytes, ObjectVersion)> {
        progress::track(async move {
            let store = self.store().await?;
            let mut found = store
                .objects
                .get_opts(&self.path(key)?, GetOptions::default())
                .await
                .map_err(|error| store.explain(&error))?;
            let version = self.version(found.meta.e_tag.take(), found.meta.version.take())?;
            Ok((found.bytes().await.map_err(|error| store.explain(&error))?, version))
        })
    }

    fn get_range<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketFuture<'a, Bytes> {
        progress::track(async move {
            let store = self.store().await?;
            let options = GetOptions { range: Some(range.into()), ..Default::default() };
            match store.objects.get_opts(&self.path(key)?, options).await {
                Ok(found) => found.bytes().await.map_err(|error| store.explain(&error)),
                Err(error) if error::is_past_the_end(&error) => Ok(Bytes::new()),
                Err(error) => Err(store.explain(&error)),
            }
        })
    }

    fn get_parts<'a>(&'a self, key: &'a str, start: u64, sizes: &'a [usize]) -> BucketFuture<'a, Vec<Bytes>> {
        progress::track(async move {
            let end = start + sizes.iter().sum::<usize>() as u64;
            let mut options = GetOptions { range: Some((start..end).into()), ..Default::default() };
            options.extensions.insert(PartSizes(sizes.to_vec()));

            let store = self.store().await?;
            match store.objects.get_opts(&self.path(key)?, options).await {
                Ok(found) => found.into_stream().try_collect().await.map_err(|error| store.explain(&error)),
                Err(error) if error::is_past_the_end(&error) => Ok(Vec::new()),
                Err(error) => Err(store.explain(&error)),
            }
        })
    }

    fn list<'a>(&'a self, folder: &'a str, page: Option<&'a str>) -> BucketFuture<'a, Listing> {
        progress::track(async move {
            let store = self.store().await?;
            let prefix = format!("{}{folder}", self.settings.prefix);
            let options = PaginatedListOptions {
                delimiter: Some("/".into()),
                max_keys: Some(1000),
                page_token: page.map(str::to_owned),
                ..Default::default()
            };

            let listed = store
                .objects
                .list_paginated(Some(&prefix), options)
                .await
                .map_err(|error| store.explain(&error))?;

            // Some tools store an object for the folder itself.
            let name = |path: &Path| path.as_ref().strip_prefix(&prefix).map(str::to_owned);
            Ok(Listing {
                objects: listed.result.objects.iter().filter_map(|object| name(&object.location)).collect(),
                folders: listed.result.common_prefixes.iter().filter_map(name).collect(),
                next_page: listed.page_token.filter(|token| !token.is_empty()),
            })
        })
    }

    fn delete<'a>(&'a self, key: &'a str) -> BucketFuture<'a, ()> {
        progress::track(async move {
            match self.store().await?.delete(&self.settings, &self.path(key)?).await {
                Err(error) if error.kind == BucketErrorKind::NotFound => Ok(()),
                outcome => outcome,
            }
        })
    }
}
