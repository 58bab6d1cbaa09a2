//! Reads the small files that hold keys, certificates and tokens.

use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

/// The largest file or HTTP response.
pub(crate) const BYTES_MAX: usize = 4 << 20;
/// How often files are read again. Kubernetes takes about a minute to update a mounted Secret.
pub(crate) const RELOAD_INTERVAL: Duration = Duration::from_secs(5);

/// Reads a file of at most 4 MiB.
///
/// # Errors
/// Each names the file.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read =
        std::fs::File::open(path).and_then(|file| file.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes));
    match read {
        Ok(..=BYTES_MAX) => Ok(bytes),
        Ok(_) => Err(io::Error::other(format!("{} is larger than {BYTES_MAX} bytes", path.display()))),
        Err(error) => Err(io::Error::new(error.kind(), format!("cannot read {}: {error}", path.display()))),
    }
}

/// The text of an ASCII file in any common encoding, with line feeds as line endings.
pub(crate) fn ascii(bytes: &[u8]) -> String {
    let text: String =
        bytes.iter().filter(|byte| (1..0x80).contains(*byte)).copied().map(char::from).collect();
    text.replace("\r\n", "\n").replace('\r', "\n")
}

/// Calls `reload` forever. An error is logged once, until it changes.
pub(crate) async fn follow(what: &'static str, reload: impl FnMut() -> Result<(), String>) {
    follow_after(Ok(()), what, reload).await;
}

/// The same after a first outcome that the caller has logged.
pub(crate) async fn follow_after(
    mut last: Result<(), String>,
    what: &'static str,
    mut reload: impl FnMut() -> Result<(), String>,
) {
    loop {
        tokio::time::sleep(RELOAD_INTERVAL).await;
        let outcome = reload();
        if let Some(error) = outcome.as_ref().err().filter(|_| outcome != last) {
            tracing::warn!(error, "failed to reload {what}; the previous ones stay in use");
        }
        last = outcome;
    }
}
