//! Filters a collection and writes it as a `.tar.gz` with an index.
//!
//! The file appears only when it is complete, has mode 0600, and never replaces another.

use std::io;
use std::path::Path;

use admin::terminal::{is_unsafe, printable, printable_json};
use flate2::Compression;
use flate2::write::GzEncoder;
use jiff::Timestamp;
use review::redact::TextFilter;
use tempfile::NamedTempFile;

use super::collection::{Collection, Content};
use crate::commands::status::screen;
use crate::terminal::failure::CommandError;

/// An archive that can be written.
pub struct Archive<'a> {
    path: &'a Path,
    dir: &'a Path,
}

/// What an archive has and lacks, one printable line for each.
pub struct Index {
    pub files: Vec<String>,
    pub gaps: Vec<String>,
}

impl<'a> Archive<'a> {
    /// Fails before anything is collected if the file exists, or its directory is not writable.
    pub fn create(path: &'a Path) -> Result<Self, CommandError> {
        let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let archive = Self { path, dir };
        if path.symlink_metadata().is_ok() {
            return Err(archive.failed(&io::Error::other("it already exists")));
        }
        tempfile::tempfile_in(dir).map_err(|error| archive.failed(&error))?;
        Ok(archive)
    }

    /// All files are in the directory `root`.
    pub fn write(self, collection: Collection, root: &str, now: Timestamp) -> Result<Index, CommandError> {
        self.try_write(collection, root, now).map_err(|error| self.failed(&error))
    }

    fn try_write(&self, collection: Collection, root: &str, now: Timestamp) -> io::Result<Index> {
        let Collection { files, gaps, fields, .. } = collection;
        let filter = fields.into_text_filter();
        let index = Index {
            files: files.keys().map(|path| safe_path(path)).collect(),
            gaps: gaps
                .iter()
                .map(|(what, cause)| printable(&format!("{what}: {}", filter.apply(cause))))
                .collect(),
        };

        let mut tar =
            tar::Builder::new(GzEncoder::new(NamedTempFile::new_in(self.dir)?, Compression::default()));
        let mut append = |path: &str, text: String| {
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            header.set_mode(0o600);
            header.set_uid(0);
            header.set_gid(0);
            header.set_mtime(now.as_second().try_into().unwrap_or_default());
            tar.append_data(&mut header, format!("{root}/{path}"), text.as_bytes())
        };
        append("index.txt", index.to_text(now))?;
        for (path, content) in index.files.iter().zip(files.into_values()) {
            append(path, render(content, &filter))?;
        }

        let file = tar.into_inner()?.finish()?;
        file.as_file().sync_all()?;
        file.persist_noclobber(self.path)?;
        Ok(index)
    }

    fn failed(&self, error: &io::Error) -> CommandError {
        CommandError::new(format!("cannot write {}: {error}; name another --file", self.path.display()), "")
    }
}

impl Index {
    fn to_text(&self, now: Timestamp) -> String {
        use std::env::consts::{ARCH, OS};

        let mut text =
            format!("Written by ottla {} ({OS}, {ARCH}) at {now:.0}.\n", env!("CARGO_PKG_VERSION"));
        text += "[hidden] replaces a value that may be secret. Long logs have only their last lines.\n";
        for (title, lines) in [("Not collected", &self.gaps), ("Collected", &self.files)] {
            text += &format!("\n{title}: {}\n", lines.len());
            text.extend(lines.iter().map(|line| format!("  {line}\n")));
        }
        text
    }
}

fn render(content: Content, filter: &TextFilter) -> String {
    match content {
        Content::Json(mut value) => {
            filter.apply_to_strings(&mut value);
            printable_json(&format!("{value:#}\n"))
        }
        Content::Status(mut summary) => {
            filter.apply_to_strings(&mut summary);
            screen::everything(&summary)
        }
        Content::Text(text) => filter.apply(&text).replace(|c| is_unsafe(c) && c != '\n' && c != '\t', " "),
    }
}

/// A path that stays within the archive's directory, whatever the names in it.
fn safe_path(path: &str) -> String {
    let path = path.replace(|c: char| !c.is_ascii_alphanumeric() && !"/._-".contains(c), "_");
    let parts: Vec<&str> =
        path.split('/').map(|part| if matches!(part, "" | "." | "..") { "_" } else { part }).collect();
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_leaves_the_archives_directory() {
        assert_eq!(safe_path("/../a\n\\b/broker.log"), "_/_/a__b/broker.log");
    }

    #[test]
    fn a_file_that_appears_during_the_collection_is_kept() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("report.tar.gz");
        let archive = Archive::create(&path).unwrap();
        std::fs::write(&path, "mine").unwrap();

        assert!(archive.write(Collection::default(), "report", Timestamp::UNIX_EPOCH).is_err());

        assert_eq!(std::fs::read_to_string(&path).unwrap(), "mine");
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1);
    }
}
