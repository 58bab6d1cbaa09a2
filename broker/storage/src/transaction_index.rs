//! The transaction index of one segment, and how much of it is known to agree with the log.
//!
//! Kafka's format has no checksum, and a missing file looks like a segment without aborted transactions. So the file is only
//! a cache: entries are used if this process has [derived](crate::log) them, and their checksums stay in memory.

use std::io::{self, IoSlice};
use std::sync::{Arc, Weak};

use env::{Env, File};
use model::Offset;
use parking_lot::Mutex;

use crate::aborted_transaction::AbortedTransaction;
use crate::error::{ReadError, StorageError};
use crate::file_cache::FileKind;
use crate::index_file::{Entry, entries};
use crate::log_location::LogLocation;
use crate::pages::{Missing, Pages};

/// How many entries are written, read and checksummed at once.
const BLOCK_COUNT_MAX: usize = 128;
const ENTRY_BYTES: u64 = AbortedTransaction::SIZE_BYTES as u64;
/// [`TransactionIndex::derived_from`] of an index that an earlier process wrote.
const NOTHING_DERIVED: Offset = Offset(i64::MAX);

/// The aborted transactions whose markers are in a segment.
#[derive(Debug)]
pub(crate) struct TransactionIndex {
    base: Offset,
    /// The entries for the markers from this offset on were derived by this process.
    derived_from: Offset,
    /// How many entries at the start of the file were not derived by this process.
    unchecked_count: u32,
    /// The checksums of the file's other entries.
    blocks: Vec<Block>,
    /// The entries that are not in the file yet.
    pending: Vec<AbortedTransaction>,
    /// Whether the file has or had entries: a power loss may restore truncated ones.
    has_file: bool,
    /// See [`TransactionIndex::watch`].
    watcher: Weak<Mutex<Vec<AbortedTransaction>>>,
    /// All transactions that began before this offset have ended by the end of the segment, once it is sealed.
    pub stable_end: Offset,
}

/// Consecutive entries of the file.
#[derive(Debug)]
struct Block {
    /// The number of entries in the file up to the end of this block.
    end_count: u32,
    crc: u32,
    last_offset: Offset,
}

impl TransactionIndex {
    /// The index of a segment with `log_bytes` of batches, whose file has `size_bytes`.
    pub fn new(base: Offset, log_bytes: u64, size_bytes: u64) -> Self {
        Self {
            base,
            derived_from: if log_bytes == 0 { base } else { NOTHING_DERIVED },
            unchecked_count: (size_bytes / ENTRY_BYTES) as u32,
            blocks: Vec::new(),
            pending: Vec::new(),
            has_file: size_bytes > 0,
            watcher: Weak::new(),
            stable_end: Offset(0),
        }
    }

    pub fn has_file(&self) -> bool {
        self.has_file
    }

    /// The size of the entries in the file.
    pub fn stored_bytes(&self) -> u64 {
        u64::from(self.stored_count()) * ENTRY_BYTES
    }

    fn stored_count(&self) -> u32 {
        self.blocks.last().map_or(self.unchecked_count, |block| block.end_count)
    }

    /// The entries that follow those in the file.
    pub fn pending(&self) -> &[AbortedTransaction] {
        &self.pending
    }

    /// Whether this process has derived all entries.
    pub fn is_derived(&self) -> bool {
        self.derived_from <= self.base && self.unchecked_count == 0
    }

    /// Notes that this process appends the batches from `offset` on.
    pub fn continue_at(&mut self, offset: Offset) {
        self.derived_from = self.derived_from.min(offset);
    }

    /// Makes the next reader derive the entries again.
    pub fn distrust(&mut self) {
        self.derived_from = NOTHING_DERIVED;
        self.unchecked_count = self.stored_count();
        self.blocks.clear();
    }

    /// A list to which later entries are added too, for a derivation that runs beside appends.
    pub fn watch(&mut self) -> Arc<Mutex<Vec<AbortedTransaction>>> {
        let watcher = Arc::default();
        self.watcher = Arc::downgrade(&watcher);
        watcher
    }

    pub fn push(&mut self, transaction: AbortedTransaction) {
        self.pending.push(transaction);
        if let Some(watcher) = self.watcher.upgrade() {
            watcher.lock().push(transaction);
        }
    }

    /// Whether it is time for [`TransactionIndex::write_pending`].
    pub fn is_write_due(&self) -> bool {
        self.pending.len() >= BLOCK_COUNT_MAX
    }

    /// Writes the buffered entries. After an error they stay buffered, and the next call writes them again.
    pub fn write_pending<E: Env>(&mut self, location: &LogLocation<E>) -> Result<(), StorageError> {
        if self.pending.is_empty() {
            return Ok(());
        }

        let path = location.path(self.base, "txnindex");
        let file = match self.stored_count() {
            // The file is created with its first entry, because most segments have no aborted transaction.
            0 => self.empty_file(location)?,
            _ => location.file(self.base, FileKind::AbortedTransactions)?,
        };

        let bytes = self.encode(&self.pending);
        let written = file.write_at(&mut [IoSlice::new(&bytes)], self.stored_bytes());
        written.map_err(StorageError::during("write", &path))?;

        let written = std::mem::take(&mut self.pending);
        self.add_blocks(&written);
        Ok(())
    }

    /// Replaces the entries by those that were derived from the whole segment, and writes them. After an error they are
    /// used all the same.
    pub fn replace<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        derived: Vec<AbortedTransaction>,
    ) -> Result<(), StorageError> {
        self.adopt(&[]);
        self.pending = derived;
        if self.has_file && self.pending.is_empty() {
            self.empty_file(location)?;
        }
        self.write_pending(location)
    }

    /// Accepts the file, which holds exactly the entries that were `derived` from the whole segment.
    pub fn adopt(&mut self, derived: &[AbortedTransaction]) {
        self.derived_from = self.base;
        self.unchecked_count = 0;
        self.blocks.clear();
        self.add_blocks(derived);
    }

    fn empty_file<E: Env>(&mut self, location: &LogLocation<E>) -> Result<Arc<env::FileOf<E>>, StorageError> {
        let file = location.create(self.base, FileKind::AbortedTransactions)?;
        self.has_file = true;
        file.set_size(0).map_err(StorageError::during("truncate", &location.path(self.base, "txnindex")))?;
        Ok(file)
    }

    fn add_blocks(&mut self, stored: &[AbortedTransaction]) {
        for block in stored.chunks(BLOCK_COUNT_MAX) {
            self.blocks.push(Block {
                end_count: self.stored_count() + block.len() as u32,
                crc: crc32c::crc32c(&self.encode(block)),
                last_offset: block[block.len() - 1].last_offset,
            });
        }
    }

    /// The bytes of entries in the file.
    pub fn encode(&self, transactions: &[AbortedTransaction]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(transactions.len() * AbortedTransaction::SIZE_BYTES);
        for transaction in transactions {
            transaction.encode(self.base, &mut bytes);
        }
        bytes
    }

    /// Calls `should_continue` for each aborted transaction that ends at or after `offset`, until it returns false. Returns
    /// whether it did.
    ///
    /// # Errors
    /// [`Missing::Transactions`] if those entries have not been derived, or if the file has changed since.
    pub fn visit<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        pages: &Pages,
        offset: Offset,
        mut should_continue: impl FnMut(AbortedTransaction) -> bool,
    ) -> Result<bool, ReadError> {
        let missing = ReadError::Missing(Missing::Transactions(self.base));
        if offset.max(self.base) < self.derived_from {
            return Err(missing);
        }

        let mut stops_in = |block: &[AbortedTransaction]| {
            block.iter().filter(|entry| entry.last_offset >= offset).any(|entry| !should_continue(*entry))
        };
        for index in self.blocks.partition_point(|block| block.last_offset < offset)..self.blocks.len() {
            let Some(block) = self.read_block(location, pages, index)? else {
                self.distrust();
                return Err(missing);
            };
            if stops_in(&block) {
                return Ok(true);
            }
        }
        Ok(stops_in(&self.pending))
    }

    /// The entries of a block; `None` if the file no longer holds them.
    fn read_block<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        index: usize,
    ) -> Result<Option<Vec<AbortedTransaction>>, ReadError> {
        let file = match location.file(self.base, FileKind::AbortedTransactions) {
            Err(error) if error.source.kind() == io::ErrorKind::NotFound => return Ok(None),
            file => file?,
        };

        let first = index.checked_sub(1).map_or(self.unchecked_count, |before| self.blocks[before].end_count);
        let Block { end_count, crc, .. } = self.blocks[index];
        let mut bytes = vec![0; (end_count - first) as usize * AbortedTransaction::SIZE_BYTES];

        let path = || location.path(self.base, "txnindex");
        let is_intact = match pages.read(&*file, path, u64::from(first) * ENTRY_BYTES, &mut bytes) {
            Ok(size_bytes) => size_bytes == bytes.len() && crc32c::crc32c(&bytes) == crc,
            Err(ReadError::Corrupt { .. }) => false,
            Err(error) => return Err(error),
        };
        mistakes::inject!(TransactionIndexIsTrusted => let is_intact = true);
        if !is_intact {
            return Ok(None);
        }
        Ok(Some(entries(self.base, &bytes)))
    }
}
