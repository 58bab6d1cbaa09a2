//! Finds the programs that run as child processes: in the directory of this program, or else on the `PATH`.

use std::path::{Path, PathBuf};

use crate::UpError;

/// The paths of the programs.
#[derive(Debug)]
pub(crate) struct Binaries {
    /// The broker.
    pub(crate) broker: PathBuf,
    /// The `ottla` CLI, which formats the log directories.
    pub(crate) cli: PathBuf,
}

impl Binaries {
    pub(crate) fn find() -> Result<Self, UpError> {
        let dirs = dirs();
        Ok(Self { broker: find("ottla-broker", &dirs)?, cli: find("ottla", &dirs)? })
    }
}

/// Finds the mirror worker, which only a manifest with a link needs.
pub(crate) fn find_mirror() -> Result<PathBuf, UpError> {
    find("ottla-mirror", &dirs())
}

/// Finds the schema registry, which only a cluster that enables it needs.
pub(crate) fn find_registry() -> Result<PathBuf, UpError> {
    find("ottla-registry", &dirs())
}

/// The path of `ottla-broker`.
pub fn find_broker() -> Result<PathBuf, UpError> {
    find("ottla-broker", &dirs())
}

fn dirs() -> Vec<PathBuf> {
    let here = std::env::current_exe().ok();
    let here = here.as_deref().and_then(Path::parent);
    let path = std::env::var_os("PATH").unwrap_or_default();

    here.into_iter().map(Path::to_owned).chain(std::env::split_paths(&path)).collect()
}

fn find(name: &str, dirs: &[PathBuf]) -> Result<PathBuf, UpError> {
    dirs.iter().map(|dir| dir.join(name)).find(|file| file.is_file()).ok_or_else(|| {
        let beside = dirs.first().map(|dir| dir.display().to_string()).unwrap_or_default();
        UpError::other(
            format!("the program '{name}' is neither in {beside} nor on the PATH: install it beside 'ottla'"),
            format!("command -v {name}"),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_directory_wins_and_a_missing_program_is_named() {
        let (near, far) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let dirs = [near.path().to_owned(), far.path().to_owned()];
        std::fs::write(far.path().join("a"), "").unwrap();
        assert_eq!(find("a", &dirs).unwrap(), far.path().join("a"));
        std::fs::write(near.path().join("a"), "").unwrap();
        assert_eq!(find("a", &dirs).unwrap(), near.path().join("a"));
        assert!(find("b", &dirs).unwrap_err().to_string().contains("'b'"));
    }
}
