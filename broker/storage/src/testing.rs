//! Test support: the real `Env` and a temporary directory.

use std::path::PathBuf;

use env::machine::{self, Machine};

/// Runs `test` with its own temporary directory.
pub(crate) fn with_machine<F>(test: impl FnOnce(Machine, PathBuf) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    let dir = tempfile::tempdir().unwrap();
    machine::run(1, |machine| test(machine, dir.path().to_owned())).unwrap();
}
