//! Finds the object that a tiered log's retention would delete first.

use env::Env;
use model::Offset;
use model::retention::Span;

use super::Reads;
use super::downloads::HeadSource;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

impl<E: Env, P: RemoteOwner<E>> Reads<E, P> {
    /// The object with the log start offset, which must be only in the bucket, and the size of all the log's objects.
    pub(crate) async fn oldest_span(
        &self,
        partition: &P,
        log_start: Offset,
    ) -> Result<(Span, u64), RemoteError> {
        let _turn = self.lookups.acquire().await;

        match self.oldest_span_in(partition, log_start, HeadSource::Cache).await {
            Err(error) if error.kind == RemoteErrorKind::Missing => {
                self.oldest_span_in(partition, log_start, HeadSource::Bucket).await
            }
            found => found,
        }
    }

    async fn oldest_span_in(
        &self,
        partition: &P,
        log_start: Offset,
        source: HeadSource,
    ) -> Result<(Span, u64), RemoteError> {
        let readable = self.readable(partition, log_start, source).await?;
        let head = &readable.stored.head;

        let object = self.store.object_at(&partition.folder(), head, log_start).await?;
        Ok((Span::from(&object.expect("the head has the offset")), head.size_bytes()))
    }
}
