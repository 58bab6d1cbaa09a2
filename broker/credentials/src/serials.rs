//! Files with the serial numbers of refused client certificates.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use security::certificate::Serial;
use tokio::sync::watch;

use crate::file;

/// Keeps a listener's list equal to its files. A file that does not exist is empty, and is warned about.
#[derive(Clone, Debug)]
pub struct RefusedSerials {
    /// The files.
    pub paths: Vec<PathBuf>,
    /// The listener's list.
    pub list: watch::Sender<BTreeSet<Serial>>,
}

impl RefusedSerials {
    /// Reads the files.
    ///
    /// # Errors
    /// The first file or line that cannot be read. The valid lines are applied all the same, and no serial number is dropped.
    pub fn load(&self) -> Result<(), String> {
        let mut serials = BTreeSet::new();
        let mut outcome = Ok(());
        for path in &self.paths {
            match file::read(path).map(|bytes| Serial::parse_list(&file::ascii(&bytes))) {
                Ok((valid, invalid_lines)) => {
                    serials.extend(valid);
                    let invalid =
                        |line| format!("{}: line {line} is not a hexadecimal serial number", path.display());
                    outcome = outcome.and(invalid_lines.first().map(invalid).map_or(Ok(()), Err));
                }
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => outcome = outcome.and(Err(error.to_string())),
            }
        }

        if outcome.is_err() {
            serials.extend(self.list.borrow().iter().cloned());
        }

        if *self.list.borrow() != serials {
            let count = serials.len();
            self.list.send_replace(serials);
            tracing::info!(count, "loaded the serial numbers of refused certificates");
        }
        outcome
    }

    /// Reloads the files whenever they change. It never ends.
    pub async fn follow(self) {
        let mut missing = Vec::new();
        self.warn_about_missing(&mut missing);
        file::follow("all refused serial numbers", || {
            self.warn_about_missing(&mut missing);
            self.load()
        })
        .await;
    }

    /// Warns once for each time that a file is missing.
    fn warn_about_missing(&self, reported: &mut Vec<PathBuf>) {
        let missing: Vec<_> =
            self.paths.iter().filter(|path| matches!(path.try_exists(), Ok(false))).cloned().collect();
        for path in missing.iter().filter(|path| !reported.contains(path)) {
            if is_in_empty_volume(path) {
                tracing::info!(path = %path.display(), "no certificate is refused: the list's ConfigMap does not exist yet");
                continue;
            }
            tracing::warn!(
                path = %path.display(),
                "a file of ottla.ssl.refused.serials.location does not exist, so it refuses no certificate; correct \
                 the path, or create an empty file"
            );
        }
        *reported = missing;
    }
}

/// Whether the directory is how the kubelet mounts an optional ConfigMap that does not exist. The operator creates its
/// list with the first revocation.
fn is_in_empty_volume(path: &Path) -> bool {
    std::fs::read_dir(path.with_file_name("..data")).is_ok_and(|mut files| files.next().is_none())
}
