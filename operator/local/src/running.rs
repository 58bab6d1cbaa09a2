//! Finds the `ottla up` that uses a data directory, for other commands.
//!
//! The kernel names the holder of the directory's lock. Unlike a file with a process id, that is never out of date.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use rustix::process::{Flock, FlockType, Pid, fcntl_getlk};
use serde_json::Value;

use crate::data_dir::{DataDir, LOCK_FILE};
use crate::diagnostics::{READY_FILE, cluster_dirs};

/// The parent of the data directories, without `--data-dir`.
pub const DEFAULT_DIR: &str = ".ottla";
/// What a detached `up` prints after it is ready, in the first cluster's directory.
pub const LOG_FILE: &str = "up.log";
/// The key of the `KafkaConnect`s in a worker's status file.
pub const CONNECTS_KEY: &str = "kafkaconnects";
/// The key of the `KafkaConnector`s there.
pub const CONNECTORS_KEY: &str = "kafkaconnectors";

/// The process that uses a data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holder {
    /// A process that this one can name.
    Process(Pid),
    /// A process outside this one's PID namespace, as seen from a container.
    Hidden,
}

/// Whether a directory holds a cluster's data.
pub fn is_data_dir(dir: &Path) -> bool {
    DataDir::is_known(dir)
}

/// The name of a directory's cluster, or else its path.
pub fn cluster_name(dir: &Path) -> String {
    match DataDir::peek(dir) {
        Ok(Some(state)) => state.cluster,
        Ok(None) | Err(_) => dir.display().to_string(),
    }
}

/// The process that uses a cluster's directory. That process must not call this: closing the file would release its lock.
///
/// # Errors
/// The lock file cannot be read.
pub fn holder(dir: &Path) -> io::Result<Option<Holder>> {
    let file = match File::open(dir.join(LOCK_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        file => file?,
    };
    let lock = fcntl_getlk(&file, &Flock::from(FlockType::WriteLock))?;
    Ok(lock.map(|lock| lock.pid.map_or(Holder::Hidden, Holder::Process)))
}

/// The [`Ready`](crate::Ready) of each `up` that runs in the default directory, as JSON.
pub fn summaries() -> Vec<Value> {
    let read = |dir: PathBuf| {
        holder(&dir).ok()??;
        serde_json::from_slice(&std::fs::read(dir.join(READY_FILE)).ok()?).ok()
    };
    cluster_dirs(Path::new(DEFAULT_DIR)).into_iter().filter_map(read).collect()
}
