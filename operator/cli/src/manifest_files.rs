//! What the commands share that read manifests from directories.

#[cfg(feature = "review")]
mod rendered;
mod tree;

use std::fs;
use std::path::{Path, PathBuf};

use api::ManifestFile;

use crate::failure::CommandError;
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
