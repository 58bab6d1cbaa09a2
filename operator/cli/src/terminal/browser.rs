//! Opens a page in the user's browser.

use std::process::Stdio;

/// Does nothing on a machine without a browser, so the caller also prints the URL.
pub fn open(url: &str) {
    let mut opener =
        tokio::process::Command::new(if cfg!(target_os = "macos") { "open" } else { "xdg-open" });
    let _ = opener.arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
}
