//! What a container is given: variables, files and mounts.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

const VALUE_BYTES_MAX: u64 = 64 << 10;

pub struct Container {
    pub variables: BTreeMap<String, String>,
    /// The directory that absolute paths start at; `/` except in tests.
    pub root: PathBuf,
}

impl Container {
    pub fn from_process() -> Result<Self, String> {
        let mut variables = BTreeMap::new();
        for (name, value) in std::env::vars_os() {
            let name = name.to_string_lossy().into_owned();
            match value.into_string() {
                Ok(value) => drop(variables.insert(name, value)),
                Err(_) if name.starts_with("KAFKA_") || name == "CLUSTER_ID" => {
                    return Err(format!(
                        "the value of {name} is not UTF-8; save the file that sets it as UTF-8"
                    ));
                }
                Err(_) => {}
            }
        }
        Ok(Self { variables, root: "/".into() })
    }

    /// The value of a variable, unless it is blank.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(|value| value.trim()).filter(|value| !value.is_empty())
    }

    pub fn path(&self, path: &str) -> PathBuf {
        if path.starts_with('/') { self.root.join(path.trim_start_matches('/')) } else { path.into() }
    }

    /// Whether `dir` is on a volume that is mounted at `highest` or below. Outside Linux, none is.
    pub fn is_mounted(&self, dir: &str, highest: &str) -> bool {
        let mounts = std::fs::read_to_string(self.path("/proc/self/mounts")).unwrap_or_default();
        let mut mounts = mounts.lines().filter_map(|line| line.split(' ').nth(1)).map(Path::new);
        mounts.any(|mount| mount.starts_with(highest) && Path::new(dir).starts_with(mount))
    }
}

/// Whether something may be at `path`. A broken link and a directory that cannot be searched count.
pub fn may_exist(path: &Path) -> bool {
    let error = path.symlink_metadata().err().map(|error| error.kind());
    !matches!(error, Some(io::ErrorKind::NotFound | io::ErrorKind::NotADirectory))
}

/// The paths in a directory; none if it cannot be listed.
pub fn entries(dir: &Path) -> Vec<PathBuf> {
    std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

/// The content of a file with one value, such as a password.
pub fn read_value(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    let length = File::open(path)?.take(VALUE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    match String::from_utf8(bytes) {
        Ok(text) if length as u64 <= VALUE_BYTES_MAX && !text.contains('\0') => {
            Ok(text.trim_start_matches('\u{feff}').trim_ascii().to_owned())
        }
        _ => Err(io::Error::other(format!("{} must be UTF-8 text of at most 64 KiB", path.display()))),
    }
}
