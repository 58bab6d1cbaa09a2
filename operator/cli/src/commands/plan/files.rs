//! `ottla plan --from FILE -f FILE`: compares two sets of manifests. It opens no connection, and runs no program.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use api::ManifestFile;
use review::{Manifests, Pruning, Role, Strimzi, report};

use super::offline::{HELP, Unreviewed};
use super::{Format, Plan};
use crate::operations::manifest_files::{
    check_standard_input, file_failure, note_default_namespace, read_tree, read_whole,
};
use crate::terminal::failure::{CommandError, CommandResult};

pub(super) fn run(args: &Plan) -> CommandResult {
    let options = &args.offline;
    let namespace = args.kubectl.namespace.as_deref();
    check_standard_input(&[&args.from, &args.file, &options.with], HELP)?;

    let old_files = read_tree(&args.from)?;
    let old = Manifests::read(&old_files, namespace.unwrap_or("default"), Role::Reviewed);
    if !old.unreadable.is_empty() {
        return Err(file_failure(&old.unreadable, ""));
    }
    let new_files = read_tree(&args.file)?;
    let new = Manifests::read(&new_files, namespace.unwrap_or("default"), Role::Reviewed);
    if !new.unreadable.is_empty() {
        return Err(file_failure(&new.unreadable, ""));
    }
    let context = read_whole(&options.with, namespace, Role::Context)?;

    let strimzi = options.strimzi(old.resource_count() + new.resource_count() > 0);
    if !options.allow_empty {
        check_resources(&args.from, &old, &new, strimzi)?;
        check_documents(&args.from, &old_files, &new_files)?;
    }
    if namespace.is_none() {
        check_namespaces(&old, &new)?;
    }
    note_default_namespace(namespace, &[&old, &new, &context]);

    let pruning = if options.prune { Pruning::All } else { Pruning::ManifestsOnly };
    let plan =
        review::compare(&old, &new, &context, review::Options { pruning, tool: options.tool(), strimzi });
    let render = |format| match format {
        Format::Text => report::text(&plan),
        Format::Markdown => report::markdown(&plan),
        Format::Json => format!("{}\n", report::json(&plan)),
    };
    options.conclude(args.output, render, plan.changes.iter(), Unreviewed::Passes)
}

/// Refuses a side without any resource that is reviewed, because its rendering has probably failed.
fn check_resources(
    from: &[PathBuf],
    old: &Manifests,
    new: &Manifests,
    strimzi: Strimzi,
) -> Result<(), CommandError> {
    let is_empty = |side: &Manifests| {
        side.resource_count() == 0 && (strimzi == Strimzi::Skipped || side.strimzi_count() == 0)
    };

    if is_empty(new) {
        let or_strimzi = if strimzi == Strimzi::Reviewed { " or of Strimzi" } else { "" };
        let message = format!(
            "the new side has no resource of {}{or_strimzi}: check that rendering worked, or add --allow-empty to remove \
             everything",
            api::API_VERSION
        );
        return Err(CommandError::new(message, ""));
    }
    if is_empty(old) && from == [PathBuf::from("-")] {
        let message = "standard input has no resource for --from: check the command before the pipe, or add --allow-empty";
        return Err(CommandError::new(message, ""));
    }
    Ok(())
}

/// Refuses a file without a document that `--from` names. The shell hides the exit code of `<(render)`, and against
/// nothing, every change looks like a harmless addition.
///
/// In a directory, an empty file is what a failed `render > old/prod.yaml` leaves. It counts if the old side has nothing
/// else, or if the new side has contents in a file of that name.
fn check_documents(
    from: &[PathBuf],
    files: &[ManifestFile],
    new_files: &[ManifestFile],
) -> Result<(), CommandError> {
    let is_named = |file: &&ManifestFile| {
        file.name == "<stdin>" || from.iter().any(|path| path.as_os_str() == file.name.as_str())
    };
    let is_blank = |file: &&ManifestFile| {
        let text = String::from_utf8_lossy(&file.bytes).replace(['\0', '\u{feff}', '\u{fffd}'], "");
        text.lines().map(str::trim).all(|line| matches!(line, "" | "---" | "...") || line.starts_with('#'))
    };

    let filled = new_files.iter().filter(|file| !file.bytes.is_empty());
    let filled: BTreeSet<_> = filled.map(|file| Path::new(&file.name).file_name()).collect();
    let has_only_empty_files = files.iter().all(|file| file.bytes.is_empty());
    let is_failed_render = |file: &&ManifestFile| {
        file.bytes.is_empty() && (has_only_empty_files || filled.contains(&Path::new(&file.name).file_name()))
    };

    let is_refused = |file: &&ManifestFile| (is_named(file) && is_blank(file)) || is_failed_render(file);
    let Some(file) = files.iter().find(is_refused) else { return Ok(()) };
    let message = format!(
        "{} has no document for --from: check that rendering worked, or add --allow-empty",
        report::one_line(&file.name)
    );
    Err(CommandError::new(message, ""))
}

/// In the wrong namespace, every changed resource would look like a harmless addition.
fn check_namespaces(old: &Manifests, new: &Manifests) -> Result<(), CommandError> {
    let is_ambiguous =
        old.is_live() && old.namespaces() != [Some("default")].into() && new.namespaces().contains(&None);
    if is_ambiguous {
        let message = "the new side has resources without a namespace, so their live objects cannot be found: add --namespace";
        return Err(CommandError::usage(message, HELP));
    }
    Ok(())
}
