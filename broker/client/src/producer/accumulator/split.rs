//! Splits a batch that exceeds its topic's `max.message.bytes`, and finds a record's result among the halves.

use records::RecordIter;
use tokio::sync::watch;

use super::{Acked, Batch, BatchResult, Payload};
use crate::ClientError;

/// How a batch ended.
#[derive(Clone, Debug)]
pub(in crate::producer) enum Completion {
    Done(Result<Acked, ClientError>),
    /// Two batches replace it. The first has this many of its records.
    Split(u32, [watch::Receiver<BatchResult>; 2]),
}

/// Waits for the result of the record at `index` of a batch. It comes with the record's index in the batch that was
/// written.
pub(in crate::producer) async fn result_of(
    mut result: watch::Receiver<BatchResult>,
    mut index: u32,
) -> Result<(Acked, u32), ClientError> {
    loop {
        let completion =
            result.wait_for(Option::is_some).await.ok().and_then(|completion| completion.clone());
        match completion.ok_or(ClientError::ShutDown)? {
            Completion::Done(outcome) => return outcome.map(|acked| (acked, index)),
            Completion::Split(count, [first, _]) if index < count => result = first,
            Completion::Split(count, [_, second]) => {
                result = second;
                index -= count;
            }
        }
    }
}

/// Waits until the batches and all their halves are done, or the producer is dropped.
pub(in crate::producer) async fn all_done(mut results: Vec<watch::Receiver<BatchResult>>) {
    while let Some(mut result) = results.pop() {
        if let Ok(Some(Completion::Split(_, halves))) = result.wait_for(Option::is_some).await.as_deref() {
            results.extend(halves.clone());
        }
    }
}

impl Batch {
    /// Replaces a batch that was sent by its halves; `None` if it has only one record.
    pub(super) fn split(&self) -> Option<[Batch; 2]> {
        let Payload::Built(bytes) = &self.payload else { return None };
        let first_count = Some(self.record_count / 2).filter(|count| *count > 0)?;
        let mut halves =
            [0, first_count].map(|skipped| Batch::new(self.id + skipped as u64, self.created_at));
        for (index, record) in RecordIter::new(bytes, usize::MAX).ok()?.enumerate() {
            let half = &mut halves[usize::from(index as i32 >= first_count)];
            let record = record.ok()?;
            if let Payload::Collecting(builder) = &mut half.payload {
                builder.push(
                    record.timestamp,
                    record.key.as_deref(),
                    record.value.as_deref(),
                    &record.headers,
                );
            }
            half.record_count += 1;
        }

        halves[0].reserved_bytes = self.reserved_bytes / 2;
        halves[1].reserved_bytes = self.reserved_bytes - halves[0].reserved_bytes;
        let results = halves.each_ref().map(|half| half.result.subscribe());
        self.result.send_replace(Some(Completion::Split(first_count as u32, results)));
        Some(halves)
    }
}
