//! Reads tar, gzipped tar, zip and jar files.

use std::cell::Cell;
use std::fmt::Display;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek};
use std::path::{Path, PathBuf};

use flate2::read::{DeflateDecoder, MultiGzDecoder};
use rawzip::{CompressionMethod, FileReader, RECOMMENDED_BUFFER_SIZE, ZipArchive};
use tar::EntryType;

use crate::destination::{Destination, PATH_BYTES_MAX, quoted};

/// The tar reader holds an entry's long name and extended headers in memory.
const HEADER_BYTES_MAX: u64 = 256 << 10;

/// Unpacks an archive, or stores a jar. The content decides which it is, as many URLs have no extension.
///
/// # Errors
/// What is wrong with the file, and what to do.
pub fn unpack(mut file: File, file_name: &str, mut destination: Destination) -> Result<(), String> {
    let mut start = Vec::new();
    file.rewind()
        .and_then(|()| (&file).take(512).read_to_end(&mut start))
        .and_then(|_| file.rewind())
        .map_err(corrupt)?;

    if start.starts_with(&[0x1f, 0x8b]) {
        untar(MultiGzDecoder::new(file), &mut destination)?;
    } else if start.get(257..262) == Some(b"ustar") {
        untar(BufReader::new(file), &mut destination)?;
    } else {
        let mut buffer = vec![0; 4 * RECOMMENDED_BUFFER_SIZE];
        let archive = ZipArchive::from_file(file.try_clone().map_err(corrupt)?, &mut buffer).map_err(|_| {
            "the file is not a complete .tar.gz, .tar, .zip or .jar; set url to such a file, not to a page about it"
        })?;
        if file_name.ends_with(".jar") || has_classes(&archive, &mut buffer)? {
            file.rewind().map_err(corrupt)?;
            destination.file(&Path::new(file_name).with_extension("jar"), 0, file)?;
        } else {
            unzip(&archive, &mut buffer, &mut destination)?;
        }
    }
    destination.finish()
}

fn corrupt(error: impl Display) -> String {
    format!("the archive is corrupt: {:.200}; use an intact copy of the plugin", error.to_string())
}

/// Fails after `left` bytes.
struct Metered<'a, R> {
    inner: R,
    left: &'a Cell<u64>,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        let left = self.left.get().checked_sub(count as u64);
        self.left.set(left.ok_or_else(|| io::Error::other("an entry's header is too large"))?);
        Ok(count)
    }
}

fn untar(inner: impl Read, destination: &mut Destination) -> Result<(), String> {
    let left = Cell::new(HEADER_BYTES_MAX);
    let mut archive = tar::Archive::new(Metered { inner, left: &left });
    for entry in archive.entries().map_err(corrupt)? {
        let mut entry = entry.map_err(corrupt)?;
        let name = entry.path().map_err(corrupt)?.into_owned();
        let target = entry.link_name().map_err(corrupt)?.unwrap_or_default().into_owned();
        left.set(u64::MAX);

        match entry.header().entry_type() {
            kind if kind.is_dir() || entry.path_bytes().ends_with(b"/") => destination.directory(&name)?,
            kind if kind.is_pax_global_extensions() || is_apple_metadata(&name) => {
                destination.charge(1, 0)?
            }
            EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
                destination.file(&name, entry.header().mode().unwrap_or_default(), &mut entry)?;
            }
            EntryType::Link => destination.link(&name, &target)?,
            EntryType::Symlink => destination.link(&name, &name.with_file_name(target))?,
            _ => {
                return Err(format!(
                    "the entry {} is a device or pipe; use an archive without it",
                    quoted(&name)
                ));
            }
        }
        left.set(HEADER_BYTES_MAX);
    }
    Ok(())
}

/// macOS adds `._x.jar` for `x.jar`, which a worker would try to load.
fn is_apple_metadata(name: &Path) -> bool {
    name.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"._"))
}

/// Whether it has classes and no jars, and so is a jar itself.
fn has_classes(archive: &ZipArchive<FileReader>, buffer: &mut [u8]) -> Result<bool, String> {
    let mut entries = archive.entries(buffer);
    let mut found = false;
    while let Some(entry) = entries.next_entry().map_err(corrupt)? {
        if entry.file_path().as_bytes().ends_with(b".jar") {
            return Ok(false);
        }
        found |= entry.file_path().as_bytes().ends_with(b".class");
    }
    Ok(found)
}

fn unzip(
    archive: &ZipArchive<FileReader>,
    buffer: &mut [u8],
    destination: &mut Destination,
) -> Result<(), String> {
    let mut entries = archive.entries(buffer);
    while let Some(header) = entries.next_entry().map_err(corrupt)? {
        // Some tools of Windows write its separator.
        let text = String::from_utf8_lossy(header.file_path().as_bytes()).replace('\\', "/");
        let name = PathBuf::from(&text);
        if text.ends_with('/') {
            destination.directory(&name)?;
            continue;
        }

        let entry = archive.get_entry(header.wayfinder()).map_err(corrupt)?;
        let content: Box<dyn Read> = match header.compression_method() {
            CompressionMethod::STORE => Box::new(entry.reader()),
            CompressionMethod::DEFLATE => Box::new(DeflateDecoder::new(entry.reader())),
            _ => {
                return Err(format!(
                    "the entry {} is not compressed with deflate; repack the archive",
                    quoted(&name)
                ));
            }
        };

        let content = entry.verifying_reader(content);
        if is_apple_metadata(&name) {
            destination.charge(1, 0)?;
        } else if header.mode().is_symlink() {
            let target = io::read_to_string(content.take(PATH_BYTES_MAX as u64 + 1)).map_err(corrupt)?;
            destination.link(&name, &name.with_file_name(target))?;
        } else {
            destination.file(&name, header.mode().permissions(), content)?;
        }
    }
    Ok(())
}
