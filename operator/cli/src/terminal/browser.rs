//! Opens a page in the user's browser.

use std::process::Stdio;

/// Does nothing on a machine without a browser, so the caller also prints the URL.
pub fn open(url: &str) {
    let mut opener =
        tokio::process::Command::new(if cfg!(target_os = "macos") { "open" } else { "xdg-open" });
    let _ = opener.arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
}

/// Like [`open`], for a URL with a secret. Every user of the machine can read a command line, so the browser gets a
/// private file that redirects to the URL. Dropping the result deletes that file.
#[cfg(feature = "console")]
pub fn open_privately(url: &str) -> Option<tempfile::TempPath> {
    let file =
        tempfile::Builder::new().prefix("ottla-console-").suffix(".html").tempfile().ok()?.into_temp_path();
    let page =
        format!(r#"<!doctype html><meta http-equiv="refresh" content="0;url={url}"><title>Ottla</title>"#);
    std::fs::write(&file, page).ok()?;

    open(file.to_str()?);
    Some(file)
}
