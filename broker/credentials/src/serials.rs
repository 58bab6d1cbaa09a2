//! Files with the serial numbers of refused client certificates.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::PathBuf;

use security::certificate::Serial;
use tokio::sync::watch;

use crate::file;

/// Keeps a listener's list equal to its files. A file that does not exist is empty.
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
        let (mut serials, mut outcome) = (BTreeSet::new(), Ok(()));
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
        file::follow("all refused serial numbers", || self.load()).await;
    }
}
