//! Downloads and verifies the objects of a partition in order, while its leader may replace and delete them.

use std::collections::BTreeSet;

use bytes::Bytes;
use model::Offset;
use records::Batches;
use remote::{EndState, Entry, Footer, FormatError, Head, Page, containing};
use storage::ProducerState;

use super::source::{Checked, Corruption, Source, checked};
use crate::terminal::failure::CommandError;

/// A verified data object.
pub struct Object {
    pub entry: Entry,
    pub batches: Bytes,
    pub end: EndState,
}

pub struct Walk<'a> {
    source: &'a Source,
    folder: &'a str,
    /// The newest that was read.
    pub head: Head,
    /// The keys of the objects and pages so far.
    pub named: BTreeSet<String>,
    page: Option<(Entry, Page)>,
    /// The offset after the last object, whether that was intact or not.
    pub next: Offset,
    /// Later uploads are left out, so that the walk ends.
    pub until: Offset,
    /// Whether a leader may replace the head. A manifest never changes.
    is_live: bool,
}

impl<'a> Walk<'a> {
    pub fn new(source: &'a Source, folder: &'a str, head: Head) -> Self {
        Self {
            source,
            folder,
            named: BTreeSet::new(),
            page: None,
            next: head.log_start,
            until: head.end(),
            head,
            is_live: true,
        }
    }

    /// Walks the objects that a recovery point names.
    pub fn for_manifest(source: &'a Source, folder: &'a str, manifest: Head) -> Self {
        Self { is_live: false, ..Self::new(source, folder, manifest) }
    }

    /// The next object. It may overlap the one before, or skip what retention has deleted meanwhile. Damage counts once it
    /// is found again after the head was read anew.
    pub async fn next(&mut self) -> Result<Option<Result<Object, Corruption>>, CommandError> {
        let mut suspect = None;
        loop {
            self.next = self.next.max(self.head.log_start);
            if self.next >= self.until.min(self.head.end()) {
                return Ok(None);
            }

            let (end, outcome) = match self.entry().await? {
                Ok(entry) => (entry.end, self.download(entry).await?),
                Err(corruption) => (
                    containing(&self.head.pages, self.next).map_or(self.until, |page| page.end),
                    Err(corruption),
                ),
            };

            match outcome {
                Err(corruption) if suspect.as_ref() != Some(&corruption.key) => {
                    suspect = Some(corruption.key)
                }
                outcome => {
                    self.next = end;
                    return Ok(Some(outcome));
                }
            }

            if self.is_live
                && let Ok(head) = self.source.head(self.folder).await?
            {
                self.head = head;
            }
        }
    }

    async fn entry(&mut self) -> Checked<Entry> {
        match containing(&self.head.pages, self.next) {
            None => self.page = None,
            Some(entry) if self.page.as_ref().is_some_and(|(loaded, _)| loaded == entry) => {}
            Some(entry) => {
                let key = entry.page_key(self.folder);
                match self.source.get(&key, |bytes| Page::decode(bytes, entry)).await? {
                    Ok(page) => self.page = Some((*entry, page)),
                    Err(corruption) => return Ok(Err(corruption)),
                }
                self.named.insert(key);
            }
        }
        let entries = self.page.as_ref().map_or(&self.head.objects, |(_, page)| &page.0);
        Ok(Ok(*containing(entries, self.next).expect("a head and its pages have no gap")))
    }

    async fn download(&mut self, entry: Entry) -> Checked<Object> {
        let key = entry.data_key(self.folder);
        self.named.insert(key.clone());
        let bytes = self.source.data(&key, &entry).await?;
        Ok(checked(&key, bytes.map(|bytes| decode(&bytes, entry))))
    }
}

/// Verifies every byte of the data object that `entry` names.
pub fn decode(bytes: &Bytes, entry: Entry) -> Result<Object, FormatError> {
    let size_bytes = entry.snapshot_range().end;
    if bytes.len() as u64 != size_bytes {
        return Err(FormatError(format!("its size is not the {size_bytes} bytes that the head describes")));
    }

    let part = |range: std::ops::Range<u64>| bytes.slice(range.start as usize..range.end as usize);
    let footer = Footer::decode(&part(entry.footer_range()), &entry)?;
    footer.blocks.iter().try_for_each(|block| block.verify(&part(block.bytes.clone())))?;

    let batches = part(0..entry.data_bytes);
    let last = Batches::new(&batches).map_while(Result::ok).last();
    // The entry of a compacted topic has no CRC.
    if !last.is_some_and(|it| {
        it.header.next_offset() == entry.end && [0, it.header.crc].contains(&entry.last_crc)
    }) {
        return Err(FormatError("its last batch is not the one that the head describes".to_owned()));
    }

    let producers = ProducerState::from_snapshot(&part(entry.snapshot_range()))
        .map_err(|error| FormatError(format!("its producer snapshot is invalid: {error}")))?;
    Ok(Object { entry, batches, end: EndState { offset: entry.end, producers, aborted: footer.aborted } })
}

/// Each holds one object in memory.
pub const CONCURRENT_PARTITION_COUNT: usize = 4;
