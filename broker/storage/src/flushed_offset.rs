//! The file `flushed-offset` of a log that promises to flush, such as the metadata log.
//!
//! The recovery point is checkpointed only periodically, and never for the metadata log. This file is overwritten after
//! every fsync, so that recovery can tell corruption of acknowledged records from a torn write. It is not synced itself:
//! an older version is still true. A truncation removes it first.

use std::io::IoSlice;
use std::path::Path;

use env::{Disk, Env, File, OpenMode};
use model::Offset;

pub(crate) const FILE_NAME: &str = "flushed-offset";

/// The offset twice, so that a changed byte invalidates the file.
fn encode(offset: Offset) -> String {
    format!("{0:020} {0:020}\n", offset.0)
}

/// Records that everything before `offset` is on disk. A failure only leaves recovery with the checkpointed recovery point.
pub(crate) fn write(env: &impl Env, dir: &Path, offset: Offset) {
    if let Ok(file) = env.disk().open(&dir.join(FILE_NAME), OpenMode::Create) {
        let _ = file.write_at(&mut [IoSlice::new(encode(offset).as_bytes())], 0);
    }
}

/// The recorded offset; `None` if the file is missing, unreadable or invalid.
pub(crate) async fn read(env: &impl Env, dir: &Path) -> Option<Offset> {
    let contents = env.disk().read(&dir.join(FILE_NAME)).await.ok()?;
    let offset = Offset(std::str::from_utf8(contents.get(..20)?).ok()?.parse().ok()?);
    (encode(offset).as_bytes() == contents).then_some(offset)
}
