//! Finds the objects of a head or manifest that are missing, corrupt or refused.

use futures::{FutureExt, StreamExt, TryStreamExt};
use model::Offset;
use remote::keys::ObjectKind;
use remote::{Block, Entry, FolderListing, Head, RemoteError};

use crate::Reader;

/// How many blocks of an object are downloaded at once, if all are.
const CONCURRENT_BLOCKS: usize = 8;

/// An object that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Corruption {
    /// The object's first offset.
    pub start: Offset,
    /// An offset whose reading fails.
    pub offset: Offset,
    /// Why it fails.
    pub error: RemoteError,
}

/// Which records a search for corruption downloads. Of the others it only checks that their objects exist.
#[derive(Clone, Copy)]
pub enum Reading<'a> {
    /// The blocks with these offsets.
    Samples(&'a [Offset]),
    /// All objects that end after this offset.
    After(Offset),
}

impl Reading<'_> {
    /// No record is downloaded.
    pub const NOTHING: Self = Self::Samples(&[]);
}

/// Ends a search at damage, or at a failure of the store.
enum Stop {
    Corruption(Corruption),
    Failure(RemoteError),
}

impl Stop {
    fn at(entry: &Entry, offset: Offset, error: RemoteError) -> Self {
        if error.is_corruption() {
            Self::Corruption(Corruption { start: entry.start, offset, error })
        } else {
            Self::Failure(error)
        }
    }
}

impl Reader<'_> {
    /// The first damage among the objects of `head`. With samples, it sends one request at a time.
    pub async fn find_corruption(
        self,
        folder: &str,
        head: &Head,
        reading: Reading<'_>,
    ) -> Result<Option<Corruption>, RemoteError> {
        if head.objects.is_empty() {
            return Ok(None);
        }
        let listing = self.list_partition(folder).await?;
        self.find_corruption_in(folder, &listing, head, reading).await
    }

    /// Like [`Reader::find_corruption`], with a listing that was begun after `head` was written.
    pub async fn find_corruption_in(
        self,
        folder: &str,
        listing: &FolderListing,
        head: &Head,
        reading: Reading<'_>,
    ) -> Result<Option<Corruption>, RemoteError> {
        match self.check_head(folder, listing, head, reading).boxed().await {
            Ok(()) => Ok(None),
            Err(Stop::Corruption(corruption)) => Ok(Some(corruption)),
            Err(Stop::Failure(error)) => Err(error),
        }
    }

    async fn check_head(
        self,
        folder: &str,
        listing: &FolderListing,
        head: &Head,
        reading: Reading<'_>,
    ) -> Result<(), Stop> {
        for entry in &head.pages {
            let page = self.page(folder, entry).await;
            for object in &page.map_err(|error| Stop::at(entry, entry.end.plus(-1), error))? {
                self.check_object(folder, listing, object, reading).await?;
            }
        }

        for object in &head.objects {
            self.check_object(folder, listing, object, reading).await?;
        }
        Ok(())
    }

    async fn check_object(
        self,
        folder: &str,
        listing: &FolderListing,
        entry: &Entry,
        reading: Reading<'_>,
    ) -> Result<(), Stop> {
        let stop = |error| Stop::at(entry, entry.end.plus(-1), error);
        if !listing.objects.contains(&entry.name(ObjectKind::Data)) {
            // The listing only saves requests. Some stores leave out objects that they serve.
            let key = entry.data_key(folder);
            mistakes::inject!(UnlistedObjectIsMissing => return Err(stop(RemoteError::missing(&key))));
            if !self.exists(&key).await.map_err(stop)? {
                return Err(stop(RemoteError::missing(&key)));
            }
            self.store.note_incomplete_listing(folder);
        }

        let is_read = |offsets: std::ops::Range<Offset>| match reading {
            Reading::Samples(samples) => samples.iter().any(|sample| offsets.contains(sample)),
            Reading::After(offset) => entry.end > offset,
        };
        if !is_read(entry.start..entry.end) {
            return Ok(());
        }

        let mut blocks = self.footer(folder, entry).await.map_err(stop)?.blocks;
        self.producers(folder, entry).await.map_err(stop)?;

        blocks.retain(|block| is_read(block.offsets.clone()));
        let reads = futures::stream::iter(blocks).map(|block| self.check_block(folder, entry, block).boxed());
        let concurrency = if matches!(reading, Reading::After(_)) { CONCURRENT_BLOCKS } else { 1 };
        reads.buffered(concurrency).try_collect().await
    }

    async fn check_block(self, folder: &str, entry: &Entry, block: Block) -> Result<(), Stop> {
        let read = self.block(folder, entry, &block).await;
        read.map(drop).map_err(|error| Stop::at(entry, block.offsets.end.plus(-1), error))
    }
}
