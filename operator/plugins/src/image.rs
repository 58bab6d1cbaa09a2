//! Copies a plugin out of the image that this process runs in.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::destination::{Destination, quoted};
use crate::{Limits, unwritable};

pub(crate) fn copy(from: &Path, to: &Path, limits: Limits) -> Result<(), String> {
    let real = from.canonicalize().map_err(|error| unreadable(from, &error))?;
    let mut destination = Destination::new(to, limits)?;
    let name = from.file_name().filter(|_| !real.is_dir()).unwrap_or_default();
    if [".zip", ".tar", ".tar.gz", ".tgz"].iter().any(|suffix| name.to_string_lossy().ends_with(suffix)) {
        let file = File::open(&real).map_err(|error| unreadable(from, &error))?;
        return crate::unpack(file, &name.to_string_lossy(), destination);
    }

    let mut excluded = mount_points();
    excluded.retain(|point| !real.starts_with(point));
    excluded.push(to.canonicalize().map_err(|error| unwritable(to, &error))?);
    Walk { destination: &mut destination, excluded, visited: BTreeSet::new() }
        .visit(&real, Path::new(name))?;
    destination.finish()
}

/// Device numbers would not do: a volume can have that of the image, and the files of an overlay have several.
fn mount_points() -> Vec<PathBuf> {
    let table = fs::read("/proc/self/mounts").unwrap_or_default();
    let table = String::from_utf8_lossy(&table);
    table
        .lines()
        .filter_map(|line| line.split(' ').nth(1))
        .map(|point| point.replace("\\040", " ").into())
        .collect()
}

fn unreadable(path: &Path, error: &io::Error) -> String {
    let remedy = match error.kind() {
        io::ErrorKind::PermissionDenied => {
            "make it readable for every user, or set path to the plugin's own directory"
        }
        _ => "set path to the plugin's directory or file",
    };
    format!("cannot read {} in its image: {error}; {remedy}", quoted(path))
}

struct Walk<'a> {
    destination: &'a mut Destination,
    excluded: Vec<PathBuf>,
    visited: BTreeSet<PathBuf>,
}

impl Walk<'_> {
    /// Follows links within the image, as their targets are not in the worker's container.
    fn visit(&mut self, path: &Path, name: &Path) -> Result<(), String> {
        let failed = |error| unreadable(path, &error);
        let real = match path.canonicalize() {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            real => real.map_err(failed)?,
        };
        if self.excluded.iter().any(|point| real.starts_with(point)) {
            return Ok(());
        }

        let metadata = real.metadata().map_err(failed)?;
        if metadata.is_file() {
            self.destination.file(name, metadata.mode(), File::open(&real).map_err(failed)?)?;
        } else if metadata.is_dir() && self.visited.insert(real.clone()) {
            self.destination.directory(name)?;
            for entry in fs::read_dir(&real).map_err(failed)? {
                let entry = entry.map_err(failed)?;
                self.visit(&entry.path(), &name.join(entry.file_name()))?;
            }
        }
        Ok(())
    }
}
