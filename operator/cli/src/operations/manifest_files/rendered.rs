//! The input of `ottla check` and `ottla plan --from`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use review::{Manifests, Role};

use super::tree::{is_standard_input, read_tree};
use crate::operations::manifest_files::file_failure;
use crate::terminal::failure::{CommandError, note};

/// Reads files, directories and standard input. `namespace` is for the objects without one.
pub fn read_rendered(
    paths: &[PathBuf],
    namespace: Option<&str>,
    role: Role,
) -> Result<Manifests, CommandError> {
    let files = read_tree(paths)?;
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
