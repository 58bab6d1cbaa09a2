//! `ottla plan --from`: compares two sets of manifests. It opens no connection, and runs no program.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use review::{Change, Class, Manifests, Pruning, Reason, Role, report};

use super::{Format, Plan};
use crate::operations::manifest_files::{check_standard_input, note_default_namespace, read_whole};
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output;

const HELP: &str = "ottla plan --help";

#[derive(Debug, Args)]
pub(super) struct Options {
    /// Resources of another repository that stay as they are, such as the cluster. Can be repeated
    #[arg(long, value_name = "FILE", num_args = 1.., requires = "from")]
    with: Vec<PathBuf>,
    /// Exit with 3 on these classes or reasons: data-loss, access, irreversible, disruptive, unknown, safe, PoolRemoved, ...
    #[arg(long, value_name = "CLASS", value_delimiter = ',', value_parser = class_or_reason, requires = "from")]
    fail_on: Vec<&'static str>,
    /// The new side is complete, so the live objects that it lacks are removed
    #[arg(long, requires = "from")]
    prune: bool,
    /// Accept a new side, or an old one from standard input, without any resource of Ottla
    #[arg(long, requires = "from")]
    allow_empty: bool,
}

pub(super) fn run(args: &Plan) -> CommandResult {
    let options = &args.offline;
    let namespace = args.kubectl.namespace.as_deref();
    check_standard_input(&[&args.from, &args.file, &options.with], HELP)?;

    let old = read_whole(&args.from, namespace, Role::Reviewed)?;
    let new = read_whole(&args.file, namespace, Role::Reviewed)?;
    let context = read_whole(&options.with, namespace, Role::Context)?;

    if new.resource_count() == 0 && !options.allow_empty {
        let message = format!(
            "the new side has no resource of {}: check that rendering worked, or add --allow-empty to remove everything",
            api::API_VERSION
        );
        return Err(CommandError::new(message, ""));
    }
    if old.resource_count() == 0 && args.from == [PathBuf::from("-")] && !options.allow_empty {
        let message = "standard input has no resource for --from: check the command before the pipe, or add --allow-empty";
        return Err(CommandError::new(message, ""));
    }
    if namespace.is_none() {
        check_namespaces(&old, &new)?;
    }
    note_default_namespace(namespace, &[&old, &new, &context]);

    let pruning = if options.prune { Pruning::All } else { Pruning::ManifestsOnly };
    let plan = review::compare(&old, &new, &context, pruning.into());
    let written = output::write(&match args.output {
        Format::Text => report::text(&plan),
        Format::Markdown => report::markdown(&plan),
        Format::Json => format!("{}\n", report::json(&plan)),
    });

    // A reader that closes the pipe early must not turn a failed plan into a success.
    let failed: BTreeSet<&str> = plan.changes.iter().filter_map(|change| options.failure(change)).collect();
    if failed.is_empty() {
        return written.map(|()| 0);
    }
    note(&format!("the plan fails on: {}", output::join(failed)));
    Ok(failure::DIFFERENT)
}

impl Options {
    /// The class or reason for which a change fails the plan, if any.
    fn failure(&self, change: &Change) -> Option<&'static str> {
        let mut fatal = self.fail_on.iter().copied().chain([Class::Refused.name()]);
        fatal.find(|name| *name == change.class.name() || *name == change.reason)
    }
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

fn class_or_reason(text: &str) -> Result<&'static str, String> {
    let classes = Class::ALL.map(Class::name);
    let mut names = classes.into_iter().chain(Reason::ALL.iter().map(|reason| reason.name()));
    names
        .find(|name| *name == text.trim())
        .ok_or_else(|| format!("use {}, or a reason from docs/reference/plans.md", classes.join(", ")))
}
