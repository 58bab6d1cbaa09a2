//! Finds and reads the manifests that `-f` names.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use api::ManifestFile;

use crate::failure::CommandError;

/// The most files and bytes that are read from directories.
const FILES_MAX: usize = 20_000;
const BYTES_MAX: usize = 256 << 20;

/// The manifests, in the order of the arguments, and within a directory in the order of their names.
#[derive(Default)]
pub(super) struct Input {
    pub(super) files: Vec<ManifestFile>,
    /// What was not read or applied, one line each.
    pub(super) notes: Vec<String>,
    /// The canonical paths of the files so far.
    seen: BTreeSet<PathBuf>,
    /// The bytes read from directories.
    bytes: usize,
}

fn unreadable(path: &Path, error: &std::io::Error) -> CommandError {
    CommandError::new(
        format!("cannot read {}: {error}", path.display()),
        format!("ls -ld {}", path.display()),
    )
}

fn read(path: &Path) -> Result<ManifestFile, CommandError> {
    ManifestFile::read(path)
        .map_err(|error| CommandError::new(error.to_string(), format!("ls -l {}", path.display())))
}

fn has_manifest_extension(path: &Path) -> bool {
    path.extension().is_some_and(|own| ["yaml", "yml", "json"].iter().any(|it| own.eq_ignore_ascii_case(it)))
}

/// Whether the file names Strimzi's API group, in UTF-8 or UTF-16.
fn mentions_strimzi(file: &ManifestFile) -> bool {
    String::from_utf8_lossy(&file.bytes).replace('\0', "").contains("kafka.strimzi.io")
}

/// Whether a kustomization does more than list files.
fn changes_resources(kustomization: &ManifestFile) -> bool {
    let fields = api::from_yaml::<Option<serde_json::Map<String, serde_json::Value>>>(&kustomization.bytes);
    let is_plain = |key: &String| matches!(key.as_str(), "apiVersion" | "kind" | "resources");
    !fields.is_ok_and(|fields| fields.unwrap_or_default().keys().all(is_plain))
}

impl Input {
    pub(super) fn read(paths: &[PathBuf], is_recursive: bool) -> Result<Self, CommandError> {
        let mut input = Self::default();
        for path in paths {
            if path.as_os_str() != "-" && path.is_dir() {
                input.add_directory(path, is_recursive)?;
            } else if input.is_new(path) {
                input.files.push(read(path)?);
            }
        }
        Ok(input)
    }

    /// Whether no earlier argument or symbolic link has led to the file.
    fn is_new(&mut self, path: &Path) -> bool {
        self.seen.insert(fs::canonicalize(path).unwrap_or_else(|_| path.to_owned()))
    }

    fn add_directory(&mut self, root: &Path, is_recursive: bool) -> Result<(), CommandError> {
        let mut pending = vec![root.to_owned()];
        while let Some(directory) = pending.pop() {
            let entries =
                fs::read_dir(&directory).and_then(|entries| entries.map(|it| Ok(it?.path())).collect());
            let mut paths: Vec<PathBuf> = entries.map_err(|error| unreadable(&directory, &error))?;
            paths.retain(|path| {
                !path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
            });
            paths.sort();

            let (directories, files): (Vec<_>, Vec<_>) = paths.into_iter().partition(|path| path.is_dir());
            for path in files.iter().filter(|path| has_manifest_extension(path)) {
                self.add_file(root, path)?;
            }

            let (read, skipped): (Vec<_>, Vec<_>) =
                directories.into_iter().partition(|path| is_recursive && !path.is_symlink());
            pending.extend(read.into_iter().rev());
            self.notes.extend(skipped.iter().map(|path| {
                if path.is_symlink() {
                    format!(
                        "{}: not read: it is a symbolic link to a directory; name it with -f",
                        path.display()
                    )
                } else {
                    format!("{}: not read: it is a subdirectory; add --recursive", path.display())
                }
            }));
        }
        Ok(())
    }

    fn add_file(&mut self, root: &Path, path: &Path) -> Result<(), CommandError> {
        // Opening a named pipe would wait for a writer.
        if !fs::metadata(path).map_err(|error| unreadable(path, &error))?.is_file() || !self.is_new(path) {
            return Ok(());
        }

        let file = read(path)?;
        self.bytes += file.bytes.len();
        if self.seen.len() > FILES_MAX || self.bytes > BYTES_MAX {
            let message = format!(
                "{} has more than {FILES_MAX} YAML and JSON files, or more than {} MiB of them",
                root.display(),
                BYTES_MAX >> 20
            );
            return Err(CommandError::new(message, "ottla import strimzi -f SUBDIRECTORY"));
        }

        if path.file_stem().is_some_and(|stem| stem == "kustomization") {
            if changes_resources(&file) {
                let directory = path.parent().unwrap_or(root).display();
                self.notes.push(format!(
                    "{}: not applied: to import what it builds, pipe 'kubectl kustomize {directory}' to '-f -'",
                    file.name
                ));
            }
        } else if mentions_strimzi(&file) || file.objects().is_ok() {
            // The others are files of other tools, such as the values of a Helm chart.
            self.files.push(file);
        }
        Ok(())
    }
}
