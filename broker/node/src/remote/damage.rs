//! Finds the objects of a head or manifest that are missing, corrupt or refused, and uploads those of a backup again.

use std::time::Duration;

use env::Env;
use futures::{StreamExt, TryStreamExt};
use model::Offset;
use remote::keys::ObjectKind;
use remote::{Entry, FolderListing, Head};

use super::head_writer::HeadWriter;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage, with_log};

/// How often a read is tried, so that one failed request or corrupt response neither counts nor restarts the search.
const ATTEMPT_COUNT: u32 = 4;
const RETRY_BACKOFF: Duration = Duration::from_millis(50);
/// How many blocks of an object are downloaded at once, if all are.
const CONCURRENT_BLOCKS: usize = 8;

/// An object that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Damage {
    /// The object's first offset.
    pub(crate) start: Offset,
    /// An offset whose reading fails.
    pub(crate) offset: Offset,
    pub(crate) error: RemoteError,
}

/// Which records a search for damage downloads. Of the others it only checks that their objects exist.
#[derive(Clone, Copy)]
pub(crate) enum Reading<'a> {
    /// The blocks with these offsets.
    Samples(&'a [Offset]),
    /// All objects that end after this offset.
    After(Offset),
}

impl Reading<'_> {
    pub(crate) const NOTHING: Self = Self::Samples(&[]);
}

/// Ends a search at damage, or at a failure of the store.
enum Stop {
    Damage(Damage),
    Failure(RemoteError),
}

impl Stop {
    fn at(entry: &Entry, offset: Offset, error: RemoteError) -> Self {
        if error.is_damage() {
            Self::Damage(Damage { start: entry.start, offset, error })
        } else {
            Self::Failure(error)
        }
    }
}

impl RemoteError {
    /// Whether a read has failed because of its object, so that repeating it does not help.
    pub(crate) fn is_damage(&self) -> bool {
        matches!(self.kind, RemoteErrorKind::Missing | RemoteErrorKind::Denied)
    }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// The first damage among the objects of `head`. With samples, it sends one request at a time.
    pub(crate) async fn find_damage(
        &self,
        folder: &str,
        head: &Head,
        reading: Reading<'_>,
    ) -> Result<Option<Damage>, RemoteError> {
        if head.objects.is_empty() {
            return Ok(None);
        }
        let listing = self.store.list_partition(folder).await?;
        self.find_damage_in(folder, &listing, head, reading).await
    }

    /// Like [`RemoteStorage::find_damage`], with a listing that was begun after `head` was written.
    pub(super) async fn find_damage_in(
        &self,
        folder: &str,
        listing: &FolderListing,
        head: &Head,
        reading: Reading<'_>,
    ) -> Result<Option<Damage>, RemoteError> {
        match self.check_head(folder, listing, head, reading).await {
            Ok(()) => Ok(None),
            Err(Stop::Damage(damage)) => Ok(Some(damage)),
            Err(Stop::Failure(error)) => Err(error),
        }
    }

    /// Repeats a read that fails.
    pub(super) async fn retrying<T, F: Future<Output = Result<T, RemoteError>>>(
        &self,
        read: impl Fn() -> F,
    ) -> Result<T, RemoteError> {
        for count in 1..ATTEMPT_COUNT {
            if let Ok(value) = read().await {
                return Ok(value);
            }
            self.node.env.sleep(RETRY_BACKOFF * count).await;
        }
        read().await
    }

    async fn check_head(
        &self,
        folder: &str,
        listing: &FolderListing,
        head: &Head,
        reading: Reading<'_>,
    ) -> Result<(), Stop> {
        for entry in &head.pages {
            self.store.cache.remove(&entry.page_key(folder));
            let page = self.retrying(|| self.store.page(folder, entry)).await;
            for object in &page.map_err(|error| Stop::at(entry, entry.end.plus(-1), error))?.0 {
                self.check_object(folder, listing, object, reading).await?;
            }
        }

        for object in &head.objects {
            self.check_object(folder, listing, object, reading).await?;
        }
        Ok(())
    }

    async fn check_object(
        &self,
        folder: &str,
        listing: &FolderListing,
        entry: &Entry,
        reading: Reading<'_>,
    ) -> Result<(), Stop> {
        let stop = |error| Stop::at(entry, entry.end.plus(-1), error);
        if !listing.objects.contains(&entry.name(ObjectKind::Data)) {
            return Err(stop(RemoteError::missing(&entry.data_key(folder))));
        }

        let is_read = |offsets: std::ops::Range<Offset>| match reading {
            Reading::Samples(samples) => samples.iter().any(|sample| offsets.contains(sample)),
            Reading::After(offset) => entry.end > offset,
        };
        if !is_read(entry.start..entry.end) {
            return Ok(());
        }

        self.store.cache.remove(&entry.data_key(folder));
        let footer = self.retrying(|| self.store.footer(folder, entry)).await.map_err(stop)?;
        self.retrying(|| self.store.producers(folder, entry)).await.map_err(stop)?;

        let blocks =
            Vec::from_iter(footer.blocks.iter().filter(|block| is_read(block.offsets.clone())).cloned());
        let reads = futures::stream::iter(blocks).map(|block| async move {
            let _memory = self.blocks.reserve(&self.node.env, block.size_bytes(), || true).await;
            let read = self.retrying(|| self.store.block(folder, entry, &block)).await;
            read.map(drop).map_err(|error| Stop::at(entry, block.offsets.end.plus(-1), error))
        });

        let concurrency = if matches!(reading, Reading::After(_)) { CONCURRENT_BLOCKS } else { 1 };
        reads.buffered(concurrency).try_collect().await
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Checks the head's objects, and above all the one with the `suspect` offset. A backup is truncated before the first
    /// damaged one, so that its records are uploaded again. The replicas of a tiered log may delete them at any time, so
    /// there the damage is only reported.
    pub(super) async fn repair(&mut self, suspect: Offset) -> Result<(), RemoteError> {
        let samples = [suspect];
        let found = self.remote.find_damage(&self.folder, &self.head, Reading::Samples(&samples)).await?;
        let Some(damage) = found else { return Ok(()) };

        if with_log(self.partition, |log| log.config().tiering.is_some())? {
            self.remote.report_unreadable(self.partition, damage.offset, damage.error);
            return Ok(());
        }
        // The store might refuse to read a new object too.
        if damage.error.kind == RemoteErrorKind::Denied {
            return Ok(());
        }
        // The log's own repair may need the objects that a truncation would drop. The verification asks again.
        if with_log(self.partition, |log| {
            !log.corrupt_segments().is_empty() || log.lost_segments().next().is_some()
        })? {
            return Ok(());
        }

        tracing::warn!(partition = %self.partition.at(), error = %damage.error,
            "an object of the backup is missing or corrupt; uploading its records again. Earlier recovery points that \
             name it stay damaged. Check the bucket's lifecycle rules");
        with_log(self.partition, |log| log.set_uploaded(None))?;
        self.truncate(damage.start.max(self.head.log_start)).await?;
        self.commit().await
    }
}
