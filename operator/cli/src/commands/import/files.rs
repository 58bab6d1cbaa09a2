//! Finds and reads the manifests that `-f` names.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use api::ManifestFile;

use crate::operations::manifest_files::{
    changes_resources, check_size, has_manifest_extension, mentions, read, unreadable, visible_paths,
};
use crate::terminal::failure::CommandError;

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
            let paths = visible_paths(&directory)?;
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
        check_size(root, self.seen.len(), self.bytes, "ottla import strimzi -f SUBDIRECTORY")?;

        if path.file_stem().is_some_and(|stem| stem == "kustomization") {
            if changes_resources(&file) {
                let directory = path.parent().unwrap_or(root).display();
                self.notes.push(format!(
                    "{}: not applied: to import what it builds, pipe 'kubectl kustomize {directory}' to '-f -'",
                    file.name
                ));
            }
        } else if mentions(&file, "kafka.strimzi.io") || file.objects().is_ok() {
            // The others are files of other tools, such as the values of a Helm chart.
            self.files.push(file);
        }
        Ok(())
    }
}
