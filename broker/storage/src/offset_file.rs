//! The files of a log that hold one offset. They are overwritten in place and never synced: an older version is still true.

use std::io::IoSlice;
use std::path::Path;

use env::{Disk, Env, File, OpenMode};
use model::Offset;

/// Everything before this offset is on disk. A log has the file if it promises to flush, as the metadata log does.
///
/// The recovery point is checkpointed only periodically, and never for the metadata log. This file is overwritten after
/// every fsync, so that recovery can tell corruption of acknowledged records from a torn write. A truncation removes it first.
pub(crate) const FLUSHED_OFFSET: OffsetFile = OffsetFile { name: "flushed-offset" };

/// The producers whose last batch is before this offset were evicted, and recovery need not load them again. A truncation to
/// an earlier offset removes the file first.
pub(crate) const EVICTED_PRODUCERS: OffsetFile = OffsetFile { name: "evicted-producers" };

/// One of these files.
#[derive(Clone, Copy)]
pub(crate) struct OffsetFile {
    pub name: &'static str,
}

impl OffsetFile {
    /// Records `offset`. After a failure, recovery only knows less.
    pub fn write(self, env: &impl Env, dir: &Path, offset: Offset) {
        if let Ok(file) = env.disk().open(&dir.join(self.name), OpenMode::Create) {
            let _ = file.write_at(&mut [IoSlice::new(encode(offset).as_bytes())], 0);
        }
    }

    /// The recorded offset; `None` if the file is missing, unreadable or invalid.
    pub async fn read(self, env: &impl Env, dir: &Path) -> Option<Offset> {
        let contents = env.disk().read(&dir.join(self.name)).await.ok()?;
        let digits = std::str::from_utf8(contents.get(..20)?).ok()?;
        let offset = Offset(digits.parse().ok()?);
        if encode(offset).as_bytes() == contents { Some(offset) } else { None }
    }
}

/// The offset twice, so that a changed byte invalidates the file.
fn encode(offset: Offset) -> String {
    format!("{0:020} {0:020}\n", offset.0)
}
