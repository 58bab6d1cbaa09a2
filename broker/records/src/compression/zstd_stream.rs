//! Streaming zstd decompression that reuses its context: allocating one costs more than decompressing a small batch.

use std::cell::Cell;
use std::io::{self, Read};

use zstd::zstd_safe::{self, DCtx, DParameter, InBuffer, OutBuffer, ResetDirective};

/// The largest context that a thread keeps. The 2 MiB window of the default compression level fits.
const CACHED_CONTEXT_BYTES_MAX: usize = 3 << 20;

thread_local! {
    static CACHED_CONTEXT: Cell<Option<DCtx<'static>>> = const { Cell::new(None) };
}

/// Decompresses one or more concatenated frames.
pub(super) struct Reader<'a> {
    /// `None` only while the reader is dropped.
    context: Option<DCtx<'static>>,
    input: &'a [u8],
    is_between_frames: bool,
}

impl<'a> Reader<'a> {
    /// Reading fails with `OutOfMemory` for a frame whose window is larger than `window_bytes_max`.
    pub fn new(input: &'a [u8], window_bytes_max: usize) -> io::Result<Self> {
        let mut context = CACHED_CONTEXT.take().unwrap_or_else(DCtx::create);
        context.reset(ResetDirective::SessionOnly).map_err(error)?;
        let window_log_max = window_bytes_max.max(1 << 10).ilog2();
        context.set_parameter(DParameter::WindowLogMax(window_log_max)).map_err(error)?;
        Ok(Self { context: Some(context), input, is_between_frames: false })
    }
}

impl Read for Reader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Some(context) = &mut self.context else { return Ok(0) };
        while !(buffer.is_empty() || self.is_between_frames && self.input.is_empty()) {
            let mut input = InBuffer::around(self.input);
            let mut output = OutBuffer::around(&mut *buffer);
            self.is_between_frames = context.decompress_stream(&mut output, &mut input).map_err(error)? == 0;
            self.input = &self.input[input.pos()..];
            if output.pos() > 0 {
                return Ok(output.pos());
            }
            if self.input.is_empty() && !self.is_between_frames {
                return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "incomplete frame"));
            }
        }
        Ok(0)
    }
}

impl Drop for Reader<'_> {
    fn drop(&mut self) {
        CACHED_CONTEXT
            .set(self.context.take().filter(|context| context.sizeof() <= CACHED_CONTEXT_BYTES_MAX));
    }
}

fn error(code: usize) -> io::Error {
    let name = zstd_safe::get_error_name(code);
    let is_window = name.contains("requires too much memory");
    io::Error::new(if is_window { io::ErrorKind::OutOfMemory } else { io::ErrorKind::Other }, name)
}
