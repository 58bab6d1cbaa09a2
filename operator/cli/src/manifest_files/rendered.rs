//! The input of `ottla check` and `ottla plan --from`.
//!
//! A manifest that is overlooked would pass for a harmless change. So directories are read with everything below them, and
//! one that Kustomize or Helm has yet to render is refused.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use api::ManifestFile;
use review::report::one_line;
use review::{Manifests, Role};
use serde_json::Value;

use super::{
    changes_resources, check_size, has_manifest_extension, mentions, read, unreadable, visible_paths,
};
use crate::failure::{CommandError, note};
use crate::up::file_failure;

const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// Reads files, directories and standard input. `namespace` is for the objects without one.
pub fn read_rendered(
    paths: &[PathBuf],
    namespace: Option<&str>,
    role: Role,
) -> Result<Manifests, CommandError> {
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
                note(&one_line(&format!("{}: skipped: not a Kubernetes manifest", file.name)));
            }
        }
    }
    Ok(Manifests::read(&files, namespace.unwrap_or("default"), role))
}

/// Like [`read_rendered`], but fails on a document that cannot be read.
pub fn read_whole(paths: &[PathBuf], namespace: Option<&str>, role: Role) -> Result<Manifests, CommandError> {
    let manifests = read_rendered(paths, namespace, role)?;
    if manifests.unreadable.is_empty() { Ok(manifests) } else { Err(file_failure(&manifests.unreadable, "")) }
}

/// Refuses two options that both name standard input, since the second would be empty.
pub fn check_standard_input(options: &[&[PathBuf]], help: &str) -> Result<(), CommandError> {
    let readers = options.iter().filter(|paths| paths.iter().any(|path| is_standard_input(path)));
    if readers.count() > 1 {
        return Err(CommandError::usage(
            "only one option can read standard input: save the other side to a file",
            help,
        ));
    }
    Ok(())
}

/// Says where resources without a namespace were put, if others have one.
pub fn note_default_namespace(namespace: Option<&str>, all: &[&Manifests]) {
    let namespaces: BTreeSet<Option<&str>> =
        all.iter().flat_map(|manifests| manifests.namespaces()).collect();
    if namespace.is_none() && namespaces.contains(&None) && namespaces.len() > 1 {
        note("resources without a namespace are taken to be in 'default'; --namespace names another");
    }
}

fn is_standard_input(path: &Path) -> bool {
    path.as_os_str() == "-"
}

/// The manifests and subdirectories of a directory, or those that its kustomization lists.
fn contents(directory: &Path) -> Result<Vec<PathBuf>, CommandError> {
    let name = one_line(&directory.display().to_string());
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
        if is_manifest || path.is_dir() {
            paths.push(path);
        }
    }
    Ok(paths)
}
