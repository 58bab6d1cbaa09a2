//! A plugin's directory while it is filled.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Component, Path, PathBuf};

use crate::{Limits, unwritable};

const DEPTH_MAX: usize = 64;
/// The longest chain of links that is followed.
const LINK_HOPS_MAX: usize = 8;
pub(crate) const PATH_BYTES_MAX: usize = 1024;

/// Writes regular files below one directory, within limits. It creates no symbolic link, so no path can lead out.
#[derive(Debug)]
pub struct Destination {
    root: PathBuf,
    limits: Limits,
    bytes: u64,
    entries: u64,
    has_files: bool,
    /// Each link and its target, relative to `root`.
    links: Vec<(PathBuf, PathBuf)>,
}

impl Destination {
    /// Creates the directory unless it exists.
    ///
    /// # Errors
    /// It cannot be created.
    pub fn new(root: &Path, limits: Limits) -> Result<Self, String> {
        fs::create_dir_all(root).map_err(|error| unwritable(root, &error))?;
        Ok(Self { root: root.to_owned(), limits, bytes: 0, entries: 0, has_files: false, links: Vec::new() })
    }

    /// Counts an entry and its bytes against the limits.
    pub(crate) fn charge(&mut self, entries: u64, bytes: u64) -> Result<(), String> {
        self.entries += entries;
        self.bytes = self.bytes.saturating_add(bytes);
        let excess = if self.entries > self.limits.entries {
            format!("{} files and directories", self.limits.entries)
        } else if self.bytes > self.limits.unpacked_bytes {
            format!("{} MiB of files", self.limits.unpacked_bytes >> 20)
        } else {
            return Ok(());
        };
        Err(format!("it has more than {excess}; put the plugin into the workers' image"))
    }

    pub(crate) fn directory(&mut self, name: &Path) -> Result<(), String> {
        let before = self.entries;
        self.create_directories(&confined(name)?)?;
        self.charge(u64::from(self.entries == before), 0)
    }

    /// Of `mode`, only whether the file is executable is kept.
    pub(crate) fn file(&mut self, name: &Path, mode: u32, mut content: impl Read) -> Result<(), String> {
        self.charge(1, 0)?;
        let path = self.vacate(&confined(name)?)?;
        let mode = if mode & 0o111 == 0 { 0o644 } else { 0o755 };
        let file = File::options().write(true).create_new(true).mode(mode).open(path);
        let mut file = file.map_err(|error| self.failed(name, &error))?;
        let mut buffer = [0; 32 << 10];
        self.has_files = true;

        loop {
            let count = content.read(&mut buffer).map_err(|error| {
                format!("cannot read {}: {error}; use an intact copy of the plugin", quoted(name))
            })?;
            if count == 0 {
                return Ok(());
            }
            self.charge(0, count as u64)?;
            file.write_all(&buffer[..count]).map_err(|error| self.failed(name, &error))?;
        }
    }

    /// Notes a link for [`Self::finish`]. `target` is relative to the plugin's directory.
    pub(crate) fn link(&mut self, name: &Path, target: &Path) -> Result<(), String> {
        let name = confined(name)?;
        let target = confined(target).map_err(|_| {
            format!(
                "the link {} points outside the plugin's directory; use an archive without it",
                quoted(&name)
            )
        })?;
        self.links.push((name, target));
        self.charge(1, 0)
    }

    /// Links to files become hard links. Others are left out: a worker finds the jars under their real names.
    pub(crate) fn finish(mut self) -> Result<(), String> {
        for _ in 0..LINK_HOPS_MAX {
            for (name, target) in std::mem::take(&mut self.links) {
                let original = self.root.join(&target);
                if name != target && original.is_file() {
                    fs::hard_link(original, self.vacate(&name)?)
                        .map_err(|error| self.failed(&name, &error))?;
                } else {
                    self.links.push((name, target));
                }
            }
        }
        if self.has_files { Ok(()) } else { Err("it contains no file; correct its url or path".to_owned()) }
    }

    fn create_directories(&mut self, name: &Path) -> Result<(), String> {
        let missing = name.ancestors().take_while(|part| !self.root.join(part).is_dir()).count();
        self.charge(missing as u64, 0)?;
        fs::create_dir_all(self.root.join(name)).map_err(|error| self.failed(name, &error))
    }

    /// Prepares the place of a new file, which replaces an earlier one.
    fn vacate(&mut self, name: &Path) -> Result<PathBuf, String> {
        self.create_directories(name.parent().unwrap_or(name))?;
        let path = self.root.join(name);
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(self.failed(name, &error)),
            _ => Ok(path),
        }
    }

    fn failed(&self, name: &Path, error: &io::Error) -> String {
        use io::ErrorKind::{AlreadyExists, InvalidFilename, InvalidInput, IsADirectory, NotADirectory};
        match error.kind() {
            AlreadyExists | InvalidFilename | InvalidInput | IsADirectory | NotADirectory => {
                format!("cannot create {}: {error}; use an archive without this entry", quoted(name))
            }
            _ => unwritable(&self.root, error),
        }
    }
}

/// The relative path without `.` and `..`.
fn confined(name: &Path) -> Result<PathBuf, String> {
    let refused = |why: &str| Err(format!("the entry {} {why}; use an archive without it", quoted(name)));
    if name.as_os_str().len() > PATH_BYTES_MAX || name.components().count() > DEPTH_MAX {
        return refused(&format!("has a path of more than {PATH_BYTES_MAX} bytes or {DEPTH_MAX} levels"));
    }

    let mut path = PathBuf::new();
    for component in name.components() {
        match component {
            Component::Normal(part) => path.push(part),
            Component::CurDir => {}
            Component::ParentDir if path.pop() => {}
            _ => return refused("is outside the plugin's directory"),
        }
    }
    Ok(path)
}

pub(crate) fn quoted(name: &Path) -> String {
    format!("'{:.200}'", name.to_string_lossy())
}
