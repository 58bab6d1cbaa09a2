//! Runs `ottla report` and reads its archive. Every report is checked for secrets.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use flate2::read::GzDecoder;

use crate::harness::context::Context;
use crate::harness::process;

/// A part of every password and record that a test writes.
pub const MARK: &str = "MARKED";
const LIMIT: Duration = Duration::from_secs(300);

pub struct Report {
    /// By their paths below the archive's directory.
    files: BTreeMap<String, String>,
    printed: String,
}

impl Report {
    /// `command` is `ottla report` without `--file`.
    pub fn collect(context: &Context, command: &mut Command) -> Result<Report> {
        let path = context.scratch("report")?.join("report.tar.gz");
        let output =
            process::run("ottla report", command.arg("--file").arg(&path), LIMIT)?.success("ottla report")?;
        let mode = path.metadata()?.permissions().mode() & 0o777;
        ensure!(mode == 0o600, "the archive has mode {mode:o}");

        let again = process::run("ottla report", command, LIMIT)?;
        ensure!(
            again.status.code() == Some(1) && again.stderr.contains("already exists"),
            "{}",
            again.text()
        );

        let mut files = BTreeMap::new();
        for entry in tar::Archive::new(GzDecoder::new(File::open(&path)?)).entries()? {
            let entry = entry?;
            let name = entry.path()?.to_string_lossy().into_owned();
            let (_, name) = name.split_once('/').context("a file is outside the archive's directory")?;
            files.insert(name.to_owned(), std::io::read_to_string(entry)?);
        }

        let report = Report { files, printed: output.text() };
        report.hides(MARK)?;
        report.hides("PRIVATE KEY")?;
        Ok(report)
    }

    pub fn hides(&self, secret: &str) -> Result<()> {
        ensure!(!self.printed.contains(secret), "the output has {secret}: {}", self.printed);
        for (path, text) in &self.files {
            let line = text.lines().find(|line| line.contains(secret));
            ensure!(line.is_none(), "{path} has {secret}: {line:?}");
        }
        Ok(())
    }

    /// Checks that a file whose path has this ending contains a text.
    pub fn has(&self, ending: &str, expected: &str) -> Result<()> {
        let found = self.files.iter().find(|(path, _)| path.ends_with(ending));
        let (path, text) =
            found.with_context(|| format!("no {ending} in {:?}:\n{}", self.files.keys(), self.printed))?;
        ensure!(text.contains(expected), "{path} lacks '{expected}':\n{}", process::tail(text, 60));
        Ok(())
    }

    /// Checks that the output and the index both say why something was not collected.
    pub fn explains(&self, what: &str, cause: &str) -> Result<()> {
        for text in [&self.printed, self.files.get("index.txt").context("there is no index")?] {
            let is_explained = text.lines().any(|line| line.contains(what) && line.contains(cause));
            ensure!(is_explained, "no line has '{what}' and '{cause}':\n{text}");
        }
        Ok(())
    }
}
