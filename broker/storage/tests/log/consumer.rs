//! A `read_committed` consumer that filters aborted transactions as Kafka's clients do.

use std::collections::BTreeSet;

use env::{File, Part};
use ottla_storage::{Log, ReadError, ReadRequest};
use parking_lot::Mutex;
use records::{Batches, ControlRecordType, DECOMPRESSED_BYTES_MAX, Record, RecordIter};
use sim_world::SimEnv;

/// The records from the log start offset to the last stable offset.
pub async fn read_committed(log: &Mutex<Log<SimEnv>>) -> Result<Vec<Record>, ReadError> {
    let (start, upper_bound) = {
        let log = log.lock();
        (log.log_start_offset(), log.high_watermark())
    };
    let mut offset = start;
    let mut read = Vec::new();
    loop {
        let request = ReadRequest { offset, bytes_max: 1_000, upper_bound, at_least_one: true };
        let (slice, mut aborted) = ottla_storage::read_committed(log, &request).await?;
        let [Part::File { file, position, size_bytes }] = &slice.parts[..] else { return Ok(read) };
        let bytes = file.read_at(*position, *size_bytes as usize).await.unwrap();
        let mut aborting = BTreeSet::new();
        for batch in Batches::new(&bytes).map(Result::unwrap) {
            let header = &batch.header;
            offset = header.next_offset();
            let begun =
                aborted.extract_if(.., |transaction| transaction.first_offset <= header.last_offset());
            aborting.extend(begun.map(|transaction| transaction.producer_id));
            let records = RecordIter::new(&bytes.slice_ref(batch.bytes), DECOMPRESSED_BYTES_MAX).unwrap();
            let mut records = records.map(Result::unwrap);
            if header.attributes.is_control() {
                let key = records.next().and_then(|marker| marker.key).unwrap_or_default();
                if ControlRecordType::from_key(&key).is_ok_and(|kind| kind == ControlRecordType::Abort) {
                    aborting.remove(&header.producer_id);
                }
            } else if !(header.attributes.is_transactional() && aborting.contains(&header.producer_id)) {
                read.extend(records.filter(|record| record.offset >= start));
            }
        }
    }
}
