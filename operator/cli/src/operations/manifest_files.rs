//! What the commands share that read manifests from directories.

#[cfg(feature = "review")]
mod rendered;
mod tree;

use std::fs;
use std::path::{Path, PathBuf};

use api::{FileError, ManifestFile};
use local::shell::quote;

use crate::terminal::failure::{self, CommandError};
#[cfg(feature = "review")]
pub use rendered::{check_standard_input, note_default_namespace, read_rendered, read_whole};
pub use tree::read_tree;

/// The most files and bytes that are read from directories.
const FILES_MAX: usize = 20_000;
const BYTES_MAX: usize = 256 << 20;

/// The entries of a directory in the order of their names, without those that start with a dot.
pub fn visible_paths(directory: &Path) -> Result<Vec<PathBuf>, CommandError> {
    let entries =
        fs::read_dir(directory).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> = entries.map_err(|error| unreadable(directory, &error))?;

    paths.retain(|path| !path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".")));
    paths.sort();
    Ok(paths)
}

/// Fails, with `next` as the command to try, once too much has been read below `root`.
pub fn check_size(root: &Path, file_count: usize, bytes: usize, next: &str) -> Result<(), CommandError> {
    if file_count <= FILES_MAX && bytes <= BYTES_MAX {
        return Ok(());
    }

    let message = format!(
        "{} has more than {FILES_MAX} YAML and JSON files, or more than {} MiB of them",
        root.display(),
        BYTES_MAX >> 20
    );
    Err(CommandError::new(message, next))
}

pub fn unreadable(path: &Path, error: &std::io::Error) -> CommandError {
    CommandError::new(
        format!("cannot read {}: {error}", path.display()),
        format!("ls -ld {}", path.display()),
    )
}

pub fn read(path: &Path) -> Result<ManifestFile, CommandError> {
    ManifestFile::read(path)
        .map_err(|error| CommandError::new(error.to_string(), format!("ls -l {}", path.display())))
}

pub fn has_manifest_extension(path: &Path) -> bool {
    path.extension().is_some_and(|own| ["yaml", "yml", "json"].iter().any(|it| own.eq_ignore_ascii_case(it)))
}

/// Whether the file has a text, in UTF-8 or UTF-16.
pub fn mentions(file: &ManifestFile, text: &str) -> bool {
    String::from_utf8_lossy(&file.bytes).replace('\0', "").contains(text)
}

/// Whether a kustomization does more than list files.
pub fn changes_resources(kustomization: &ManifestFile) -> bool {
    let fields = api::from_yaml::<Option<serde_json::Map<String, serde_json::Value>>>(&kustomization.bytes);
    let is_plain = |key: &String| matches!(key.as_str(), "apiVersion" | "kind" | "resources");
    !fields.is_ok_and(|fields| fields.unwrap_or_default().keys().all(is_plain))
}

/// Thousands of topics can have the same error, so only this many are printed.
const FILE_ERRORS_MAX: usize = 50;

/// Prints the errors of a manifest, one per line, except the last, which is returned as the failure.
pub fn file_failure(errors: &[FileError], next: &str) -> CommandError {
    let mut lines: Vec<String> = errors.iter().take(FILE_ERRORS_MAX).map(ToString::to_string).collect();
    if errors.len() > FILE_ERRORS_MAX {
        lines.push(format!("the first {FILE_ERRORS_MAX} of {} errors are shown", errors.len()));
    }
    let last = lines.pop().unwrap_or_default();
    for line in lines {
        failure::print(&CommandError::new(line, next));
    }
    CommandError::new(last, next)
}

/// [`file_failure`] for a file that should have Ottla's resources. Each error says what to change, so only a file of
/// Strimzi's has a hint.
pub fn manifest_failure(errors: &[FileError]) -> CommandError {
    let lacks_resources = |error: &&FileError| {
        ["there is no resource of", "there is no KafkaCluster"]
            .iter()
            .any(|start| error.message.starts_with(start))
    };
    let is_of_strimzi = |error: &&FileError| {
        let has_group = |text: &str| text.contains("kafka.strimzi.io/");
        // A pipe cannot be read again.
        let is_regular = Path::new(&error.file).is_file();
        has_group(&error.message)
            || is_regular && std::fs::read_to_string(&error.file).is_ok_and(|text| has_group(&text))
    };

    let Some(error) = errors.iter().filter(lacks_resources).find(is_of_strimzi) else {
        return file_failure(errors, "");
    };

    let file = if error.file == "<stdin>" { "-" } else { &error.file };
    let message = format!(
        "{}:{}: the file has Strimzi's resources, which must be converted first",
        error.file, error.line
    );
    CommandError::new(message, format!("ottla import strimzi -f {}", quote(file)))
}
