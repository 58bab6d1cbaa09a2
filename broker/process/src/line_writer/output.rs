//! The destination of a [`LineWriter`](super::LineWriter).
//!
//! A file that was renamed or deleted, as by logrotate, is created again. A line never continues an incomplete one.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileExt, FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The mode of a new file. A log collector can read it through its group.
const FILE_MODE: u32 = 0o640;
/// How long to wait for a full pipe that the parent process has made non-blocking.
const FULL_PIPE_BACKOFF: Duration = Duration::from_millis(10);

pub(super) struct Output {
    /// `None` for standard output.
    path: Option<PathBuf>,
    /// `None` until `path` is opened.
    file: Option<File>,
    ends_within_line: bool,
}

impl Output {
    /// Standard output, without the buffer and the lock of the standard library.
    pub(super) fn standard() -> io::Result<Self> {
        Ok(Self::for_open_file(io::stdout().as_fd().try_clone_to_owned()?.into()))
    }

    pub(super) fn for_open_file(file: File) -> Self {
        Self { path: None, file: Some(file), ends_within_line: false }
    }

    pub(super) fn for_path(path: &Path) -> io::Result<Self> {
        let mut output = Self { path: Some(path.to_owned()), file: None, ends_within_line: false };

        // Opening a named pipe waits for its reader, so the first write does that.
        let is_named_pipe = fs::metadata(path).is_ok_and(|metadata| metadata.file_type().is_fifo());
        if !is_named_pipe {
            output.open_if_replaced()?;
        }
        Ok(output)
    }

    /// Writes a line that ends with its line break. Usually that is one system call, which other writers cannot split.
    pub(super) fn write_line(&mut self, line: &str) -> io::Result<()> {
        self.open_if_replaced()?;
        if self.ends_within_line {
            self.write_to_line_end(b"\n")?;
        }
        self.write_to_line_end(line.as_bytes())
    }

    fn write_to_line_end(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        let file = self.file.as_mut().expect("the file is opened before a write");
        while !bytes.is_empty() {
            match file.write(bytes) {
                Ok(0) => return Err(ErrorKind::WriteZero.into()),
                Ok(written_bytes) => {
                    bytes = &bytes[written_bytes..];
                    self.ends_within_line = !bytes.is_empty();
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => std::thread::sleep(FULL_PIPE_BACKOFF),
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    fn open_if_replaced(&mut self) -> io::Result<()> {
        let Some(path) = &self.path else { return Ok(()) };
        if self.file.as_ref().is_some_and(|file| has_path(file, path)) {
            return Ok(());
        }

        self.file = Some(File::options().append(true).create(true).mode(FILE_MODE).open(path)?);
        self.ends_within_line = last_byte(path).is_some_and(|byte| byte != b'\n');
        Ok(())
    }
}

impl fmt::Display for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.path {
            Some(path) => write!(f, "{}", path.display()),
            None => f.write_str("standard output"),
        }
    }
}

fn has_path(file: &File, path: &Path) -> bool {
    let Ok(open) = file.metadata() else { return false };
    fs::metadata(path).is_ok_and(|named| named.dev() == open.dev() && named.ino() == open.ino())
}

/// `None` unless it is a readable regular file with content.
fn last_byte(path: &Path) -> Option<u8> {
    let metadata = fs::metadata(path).ok().filter(fs::Metadata::is_file)?;
    let position = metadata.len().checked_sub(1)?;

    let mut byte = [0];
    File::open(path).ok()?.read_exact_at(&mut byte, position).ok()?;
    Some(byte[0])
}
