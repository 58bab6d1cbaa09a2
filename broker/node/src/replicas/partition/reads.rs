//! Reads that may wait for the disk, and therefore do not keep the partition's lock.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use env::{Env, FileOf};
use model::Offset;
use records::Batches;
use storage::{LogAccess, ReadError, ReadRequest, ReadSlice, StorageError};

use super::Partition;
use crate::context::NodeContext;
use crate::raft::read_parts;

/// The read size of a scan of the whole log.
const VISIT_BYTES: u64 = 1 << 20;
/// How many reads of one partition may outlive their requests.
const LASTING_READ_COUNT_MAX: u32 = 4;

impl<E: Env> Partition<E> {
    /// Reads records, waiting for disk I/O if necessary.
    pub(crate) async fn read(&self, request: &ReadRequest) -> Result<ReadSlice<FileOf<E>>, ReadError> {
        storage::read(self, request).await
    }

    /// Runs a read that may have to scan a segment, to verify it or to derive its indexes. The read goes on if its client
    /// gives up, so that the client's next attempt does not start over.
    pub(crate) async fn lasting_read<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
        self: &Arc<Self>,
        node: &NodeContext<E>,
        read: impl FnOnce(Arc<Self>) -> F,
    ) -> T {
        let read = Box::pin(read(Arc::clone(self)));

        let running_count = self.lasting_read_count.fetch_add(1, Ordering::Relaxed);
        if running_count >= LASTING_READ_COUNT_MAX {
            // This read gets no task of its own, and ends with its request.
            self.lasting_read_count.fetch_sub(1, Ordering::Relaxed);
            return read.await;
        }

        let partition = Arc::clone(self);
        let task = async move {
            let output = read.await;
            partition.lasting_read_count.fetch_sub(1, Ordering::Relaxed);
            output
        };
        node.spawn_with_output("read", task).await
    }

    /// Calls `on_batch` for each batch before `end`, in order, after verifying its CRC.
    pub(crate) async fn visit(
        &self,
        end: Offset,
        mut on_batch: impl FnMut(&Bytes) + Send,
    ) -> Result<(), ReadError> {
        let mut offset = self.with(|log| log.log_start_offset());
        while offset < end {
            let request =
                ReadRequest { offset, bytes_max: VISIT_BYTES, upper_bound: end, at_least_one: true };
            let slice = self.read(&request).await?;
            let bytes = read_parts(&slice.parts).await.map_err(|error| self.read_error(offset, error))?;
            if bytes.is_empty() {
                break;
            }

            for batch in Batches::new(&bytes) {
                let batch = batch.map_err(|error| self.corruption(offset, &error))?;
                batch.verify_crc().map_err(|error| self.corruption(offset, &error))?;

                offset = batch.header.next_offset();
                on_batch(&bytes.slice_ref(batch.bytes));
            }
        }
        Ok(())
    }

    /// An unreadable part of a file counts as corruption, which another replica can repair.
    pub(crate) fn read_error(&self, offset: Offset, error: std::io::Error) -> ReadError {
        let error = StorageError::during("read", &self.dir())(error);
        if error.is_unreadable() { self.corruption(offset, &error) } else { ReadError::Storage(error) }
    }

    pub(crate) fn corruption(&self, offset: Offset, cause: &dyn std::fmt::Display) -> ReadError {
        let reason = format!("at offset {offset}: {cause}");
        ReadError::Corrupt { path: self.dir(), segment: offset, position: 0, reason }
    }

    fn dir(&self) -> PathBuf {
        self.with(|log| log.dir().to_owned())
    }
}
