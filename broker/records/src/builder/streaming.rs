//! Builds a compressed batch without holding all of its records uncompressed.

use bytes::Bytes;

use super::BatchBuilder;
use crate::compression::Encoder;
use crate::{Compression, RecordView};

/// How much is collected before it is compressed.
const PENDING_BYTES_MAX: usize = 1 << 20;

/// A [`BatchBuilder`] that compresses its records as they are appended.
pub struct StreamingBuilder {
    builder: BatchBuilder,
    /// `None` while the batch is small.
    encoder: Option<Encoder>,
}

impl StreamingBuilder {
    /// Continues the batch of `builder`.
    pub fn new(builder: BatchBuilder) -> Self {
        Self { builder, encoder: None }
    }

    /// See [`BatchBuilder::push_view`].
    pub fn push_view(&mut self, record: &RecordView<'_>) {
        self.builder.push_view(record);
        let BatchBuilder { records, compression, compression_level, .. } = &mut self.builder;
        if records.len() >= PENDING_BYTES_MAX && *compression != Compression::None {
            self.encoder.get_or_insert_with(|| Encoder::new(*compression, *compression_level)).write(records);
            records.clear();
        }
    }

    /// Whether there is no record.
    pub fn is_empty(&self) -> bool {
        self.builder.is_empty()
    }

    /// See [`BatchBuilder::build`].
    pub fn build(self) -> Bytes {
        let Some(mut encoder) = self.encoder else { return self.builder.build() };
        encoder.write(&self.builder.records);
        self.builder.build_with_body(&encoder.finish())
    }
}
