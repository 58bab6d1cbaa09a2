//! Reads manifests from files, directories and standard input.
//!
//! A manifest that is overlooked would pass for a harmless change. So directories are read with everything below them, and
//! one that Kustomize or Helm has yet to render is refused.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use admin::terminal::printable;
use api::ManifestFile;
use serde_json::Value;

use super::{
    changes_resources, check_size, has_manifest_extension, mentions, read, unreadable, visible_paths,
};
use crate::terminal::failure::{CommandError, note};

const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// The files at and below `paths`, each once.
pub fn read_tree(paths: &[PathBuf]) -> Result<Vec<ManifestFile>, CommandError> {
    let mut files: Vec<ManifestFile> = Vec::new();
    let mut bytes = 0;
    let mut seen = BTreeSet::new();

    for root in paths {
        let mut pending = vec![root.clone()];
        while let Some(path) = pending.pop() {
            if !seen.insert(fs::canonicalize(&path).unwrap_or_else(|_| path.clone())) {
                continue;
            }
            if !is_standard_input(&path) && path.is_dir() {
                pending.extend(contents(&path)?.into_iter().rev());
                continue;
            }

            let file = read(&path)?;
            bytes += file.bytes.len();
            check_size(root, files.len() + 1, bytes, "ottla check -f SUBDIRECTORY")?;

            let may_be_manifest =
                path == *root || mentions(&file, "ottla.dev/") || mentions(&file, "kind: Kafka");
            if may_be_manifest || file.objects().is_ok() {
                files.push(file);
            } else {
                note(&printable(&format!("{}: skipped: not a Kubernetes manifest", file.name)));
            }
        }
    }
    Ok(files)
}

pub fn is_standard_input(path: &Path) -> bool {
    path.as_os_str() == "-"
}

/// The manifests and subdirectories of a directory, or those that its kustomization lists.
fn contents(directory: &Path) -> Result<Vec<PathBuf>, CommandError> {
    let name = printable(&directory.display().to_string());
    if directory.join("Chart.yaml").is_file() {
        let message = format!("{name} is a Helm chart: render it first");
        return Err(CommandError::new(message, format!("helm template {name} > rendered.yaml")));
    }

    let mut paths = Vec::new();
    if let Some(path) = KUSTOMIZATIONS.iter().map(|file| directory.join(file)).find(|path| path.is_file()) {
        let kustomization = read(&path)?;
        let fields: Value = api::from_yaml(&kustomization.bytes).unwrap_or_default();
        let listed = fields["resources"].as_array().into_iter().flatten().filter_map(Value::as_str);
        paths.extend(listed.map(|resource| directory.join(resource)));

        if changes_resources(&kustomization) || !paths.iter().all(|path| path.is_file() || path.is_dir()) {
            let message =
                format!("the kustomization in {name} does more than list files that exist: render it first");
            return Err(CommandError::new(message, format!("kubectl kustomize {name} > rendered.yaml")));
        }
        return Ok(paths);
    }

    for path in visible_paths(directory)? {
        // Opening a named pipe would wait for a writer.
        let is_manifest = has_manifest_extension(&path)
            && fs::metadata(&path).map_err(|error| unreadable(&path, &error))?.is_file();
        // The data of `ottla up` has copies of the resources.
        let is_searched = path.is_dir() && !local::running::is_data_dir(&path);
        if is_manifest || is_searched {
            paths.push(path);
        }
    }
    Ok(paths)
}
