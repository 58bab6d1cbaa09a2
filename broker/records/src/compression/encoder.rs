//! Compresses data that arrives in pieces into one stream.

use std::io::{self, Write};

use super::{Compression, GZIP_LEVEL_DEFAULT, LZ4_BLOCK_BYTES, ZSTD_LEVEL_DEFAULT, xerial};

const INFALLIBLE: &str = "compressing into memory cannot fail";

/// A codec's state, and its output so far.
pub(crate) enum Encoder {
    None(Vec<u8>),
    Gzip(flate2::write::GzEncoder<Vec<u8>>),
    Snappy(Vec<u8>),
    Lz4(Box<lz4_flex::frame::FrameEncoder<Vec<u8>>>),
    Zstd(zstd::stream::write::Encoder<'static, Vec<u8>>),
}

impl Encoder {
    /// See [`Compression::compress`] for `level`.
    pub(crate) fn new(codec: Compression, level: Option<i32>) -> Self {
        match codec {
            Compression::None => Self::None(Vec::new()),
            Compression::Gzip => {
                let level = level.unwrap_or(GZIP_LEVEL_DEFAULT).clamp(1, 9);
                Self::Gzip(flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::new(level as u32)))
            }
            Compression::Snappy => Self::Snappy(xerial::header()),
            Compression::Lz4 => {
                let frame = lz4_flex::frame::FrameInfo::new()
                    .block_size(LZ4_BLOCK_BYTES)
                    .block_mode(lz4_flex::frame::BlockMode::Independent);
                Self::Lz4(Box::new(lz4_flex::frame::FrameEncoder::with_frame_info(frame, Vec::new())))
            }
            Compression::Zstd => {
                let levels = zstd::compression_level_range();
                let level = level.unwrap_or(ZSTD_LEVEL_DEFAULT).clamp(*levels.start(), *levels.end());
                Self::Zstd(zstd::stream::write::Encoder::new(Vec::new(), level).expect(INFALLIBLE))
            }
        }
    }

    pub(crate) fn write(&mut self, data: &[u8]) {
        let written = match self {
            Self::None(output) => output.write_all(data),
            Self::Gzip(encoder) => encoder.write_all(data),
            Self::Snappy(output) => xerial::append_blocks(output, data),
            Self::Lz4(encoder) => encoder.write_all(data),
            Self::Zstd(encoder) => encoder.write_all(data),
        };
        written.expect(INFALLIBLE);
    }

    pub(crate) fn finish(self) -> Vec<u8> {
        let output = match self {
            Self::None(output) | Self::Snappy(output) => Ok(output),
            Self::Gzip(encoder) => encoder.finish(),
            // Without the flush, a frame of one block would state its content size, which Kafka's client omits.
            Self::Lz4(mut encoder) => {
                encoder.flush().and_then(|()| encoder.finish().map_err(io::Error::other))
            }
            Self::Zstd(encoder) => encoder.finish(),
        };
        output.expect(INFALLIBLE)
    }
}
