//! A leader's changes to a head. Nothing counts until [`HeadWriter::commit`], and nothing is deleted before.

use std::sync::Arc;

use env::{Env, ObjectVersion, PutCondition};
use model::{Offset, TimestampMs};
use remote::{Entry, Head, Page, Resolution, Writer, containing, keys};
use tokio::sync::MutexGuard;

use super::agreement::LogShape;
use super::lookup::{StoredHead, head_key};
use super::ownership::{Role, takeover_advice};
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage, with_log};

/// After this many failed visits, a former leader would have learned of its successor.
const LASTING_FAILURE_COUNT: u32 = 6;

pub(super) struct HeadWriter<'a, E: Env, P> {
    pub(super) remote: &'a Arc<RemoteStorage<E, P>>,
    pub(super) partition: &'a P,
    pub(super) folder: String,
    pub(super) writer: Writer,
    /// With the changes so far.
    pub(super) head: Head,
    /// `None` if the bucket has no head yet.
    pub(super) version: Option<ObjectVersion>,
    /// The keys that the changes have made unused.
    pub(super) unused: Vec<String>,
    /// Whether they have left more unused objects than that, which a sweep must find.
    pub(super) has_orphans: bool,
    /// Whether the topic must be tiered or backed up for the changes to be right.
    is_in_bucket: bool,
    _exclusive: MutexGuard<'a, ()>,
}

impl<'a, E: Env, P: RemoteOwner<E>> HeadWriter<'a, E, P> {
    /// Reads the head, unless the cached one has the `known` random number.
    pub(super) async fn open(
        remote: &'a Arc<RemoteStorage<E, P>>,
        partition: &'a P,
        (writer, is_in_bucket): (Writer, bool),
        known: Option<u64>,
    ) -> Result<Self, RemoteError> {
        let (_exclusive, folder) = (partition.remote().writing.lock().await, partition.folder());
        let stored = match remote.store.cached_head(&folder).filter(|it| Some(it.head.random) == known) {
            None => remote.store.read_head(&folder).await?,
            cached => cached,
        };
        let log_start = with_log(partition, |log| log.log_start_offset())?;
        let (head, version) = stored.map(|it| (it.head.clone(), it.version.clone())).unzip();
        let head = head.unwrap_or_else(|| Head::empty(&partition.at().topic, writer, log_start));
        let this = Self {
            remote,
            partition,
            folder,
            writer,
            head,
            version,
            unused: Vec::new(),
            has_orphans: false,
            is_in_bucket,
            _exclusive,
        };
        if this.head.writer.generation > writer.generation {
            remote.check(false).await?;
        }
        if this.head.writer > writer {
            let Writer { generation, epoch } = this.head.writer;
            let what = format!("was written by a later leader (generation {generation}, epoch {epoch})");
            let lasts = partition.remote().progress.lock().failures.count >= LASTING_FAILURE_COUNT;
            return Err(if lasts { this.store_conflict(&what).await } else { this.conflict(&what) });
        }
        Ok(this)
    }

    /// Fails unless the current metadata has this leadership.
    pub(super) fn check_leadership(&self) -> Result<(), RemoteError> {
        let (RemoteStorage { node, raft, .. }, at) = (&**self.remote, self.partition.at());
        let leads = raft.current_image().is_some_and(|image| {
            let topic = image.topic_by_id(self.partition.key().0);
            let leadership =
                topic.and_then(|it| it.partitions.get(&at.partition)).map(|it| (it.leader, it.leader_epoch));
            leadership == Some((node.config.node_id, self.writer.epoch))
                && node.configs(&image).is_in_bucket(&at.topic) == self.is_in_bucket
        });
        match leads && self.remote.role() == Role::Owner(self.writer.generation) {
            true => Ok(()),
            false => Err(RemoteError::retry("the leadership has ended, or the metadata is not current")),
        }
    }

    fn conflict(&self, what: &str) -> RemoteError {
        let message = format!(
            "the copy of {} in {} {what}, as after a restore of older volumes; to keep the brokers' records and discard \
             the differing ones in the bucket, {}",
            self.partition.at(),
            self.remote.config.bucket,
            takeover_advice(self.head.writer.generation.max(self.writer.generation))
        );
        self.check_leadership().err().unwrap_or(RemoteError::new(RemoteErrorKind::Conflict, message))
    }

    /// Like [`HeadWriter::conflict`], and makes it outlast this leadership.
    async fn store_conflict(&self, what: &str) -> RemoteError {
        let (error, key) = (self.conflict(what), keys::conflict(&self.folder, self.head.random));
        if error.kind != RemoteErrorKind::Conflict {
            return error;
        }
        let stored =
            self.remote.store.put(&key, vec![error.message.clone().into()], PutCondition::IfAbsent).await;
        stored.err().filter(|failure| failure.kind != RemoteErrorKind::Retry).unwrap_or(error)
    }

    /// Makes the head a prefix of the log. With `may_adopt`, returns whether the log must take its records instead.
    pub(super) async fn reconcile(&mut self, log: &LogShape, may_adopt: bool) -> Result<bool, RemoteError> {
        let (divergence, is_takeover) =
            (log.divergence(&self.head), self.head.writer.generation < self.writer.generation);
        if let Some(offset) = divergence {
            let own = log.epochs.epoch_of(offset).filter(|_| !may_adopt || offset < log.offsets.end);
            let key = keys::conflict(&self.folder, self.head.random);
            // The log has been served since, so a later leader decides no differently.
            let is_known = self.remote.store.get(&key, |_| Ok::<_, String>(())).await?.is_some();
            match self.head.resolve(self.writer, own, may_adopt) {
                Resolution::Adopt if !is_known || log.epochs.latest().is_none() => return Ok(true),
                Resolution::Truncate if !is_known => {}
                _ if is_takeover => {}
                _ => return Err(self.store_conflict(&format!("differs from offset {offset} on")).await),
            }
        }
        let cut = match self.remote.agreed_end(self.partition, &self.head, log).await? {
            // Equal epochs do not prove the rest, which is uploaded again.
            Some(agreed) => divergence.map(|offset| offset.min(agreed.max(log.local_start))),
            None if is_takeover => Some(log.local_start),
            None => return Err(self.store_conflict("has other records in the same leader epoch").await),
        };
        let end = cut.unwrap_or(self.head.end()).max(log.offsets.start);
        if end < log.local_start {
            return Err(self.remote.gap(self.partition, end..log.local_start));
        }
        if let Some(offset) = cut {
            tracing::warn!(partition = %self.partition.at(), from = self.head.end().0, to = offset.0,
                "truncating a partition in the bucket, because its replicas have lost those records; the objects are kept \
                 for ottla.remote.delete.delay.ms");
            self.truncate(offset).await?;
            self.commit().await?;
        }
        Ok(false)
    }

    /// Removes the batches that end after `offset`. Their objects stay for the deletion delay.
    pub(super) async fn truncate(&mut self, offset: Offset) -> Result<(), RemoteError> {
        let (store, folder, head) = (&self.remote.store, &self.folder, &self.head);
        let last = store.object_before(folder, head, offset).await?;
        let page = match last.and_then(|last| containing(&head.pages, last.start)) {
            Some(page) => store.page(folder, page).await?.0.clone(),
            None => Vec::new(),
        };
        let rest = match store
            .object_at(folder, head, offset)
            .await?
            .filter(|it| it.start.max(head.log_start) < offset)
        {
            Some(entry) => {
                let _memory = self.remote.reserve_upload(entry.data_bytes).await;
                match self.remote.shortened(folder, head, &entry, offset, self.writer).await? {
                    Some(built) => {
                        store.put(&built.entry.data_key(folder), built.parts, PutCondition::Always).await?;
                        Some(built.entry)
                    }
                    None => None,
                }
            }
            None => None,
        };
        let (epochs, now) = (head.epochs.clone(), self.remote.node.env.wall_clock());
        self.head.truncate(offset, &page);
        if let Some(entry) = rest {
            self.head.push(entry, &epochs);
        }
        let delay_ms = i64::try_from(self.remote.config.delete_delay.as_millis()).unwrap_or(i64::MAX);
        self.head.protected_until = TimestampMs(now.0.saturating_add(delay_ms));
        Ok(())
    }

    /// Raises the head's log start offset towards `start`, by at most one page.
    pub(super) async fn expire(&mut self, mut start: Offset) -> Result<(), RemoteError> {
        let ends_page = self.head.pages.first().is_some_and(|page| page.end <= start);
        let mut kept =
            match self.remote.store.objects_around(&self.folder, &self.head, self.head.log_start).await {
                // A sweep finds its objects.
                Err(error) if error.kind == RemoteErrorKind::Missing && ends_page => Vec::new(),
                objects => objects?,
            };
        let expired: Vec<Entry> = kept.drain(..kept.partition_point(|entry| entry.end <= start)).collect();
        self.unused.extend(expired.iter().map(|entry| entry.data_key(&self.folder)));
        match self.head.pages.first().copied() {
            None => self.head.objects = kept,
            Some(_) if expired.is_empty() && !ends_page => {}
            Some(page) => {
                self.unused.push(page.page_key(&self.folder));
                start = start.min(page.end);
                match kept.is_empty() {
                    true => _ = self.head.pages.remove(0),
                    false => self.head.pages[0] = self.put_page(Page(kept)).await?,
                }
            }
        }
        self.head.start_at(start);
        Ok(())
    }

    async fn put_page(&self, page: Page) -> Result<Entry, RemoteError> {
        let entry = page.entry(self.writer, self.remote.node.env.random_u64());
        self.remote
            .store
            .put(&entry.page_key(&self.folder), vec![page.encode()], PutCondition::Always)
            .await?;
        Ok(entry)
    }

    /// Writes the head if nobody else has. After an error it must be read again, because the write may have happened.
    pub(super) async fn commit(&mut self) -> Result<(), RemoteError> {
        let (remote, key) = (self.remote, head_key(&self.folder));
        while self.head.objects.len() > remote.config.page_entry_count {
            let page = Page(self.head.objects.drain(..remote.config.page_entry_count).collect());
            let entry = self.put_page(page).await?;
            self.head.pages.push(entry);
        }
        self.check_leadership()?;
        (self.head.writer, self.head.random) = (self.writer, remote.node.env.random_u64());
        let bytes = self.head.encode().expect("a changed head is consistent");
        let (size_bytes, condition) =
            (bytes.len(), self.version.clone().map_or(PutCondition::IfAbsent, PutCondition::IfMatch));
        mistakes::inject!(HeadIsWrittenUnconditionally => let condition = PutCondition::Always);
        mistakes::inject!(ObjectsAreDeletedBeforeTheHeadWrite => remote.garbage.add(self.unused.drain(..)));
        let version = remote.store.put(&key, vec![bytes], condition).await?;
        self.version = Some(version.clone());
        remote.store.cache.insert(&key, StoredHead { head: self.head.clone(), version }, size_bytes);
        remote.garbage.add(self.unused.drain(..));
        Ok(())
    }
}
