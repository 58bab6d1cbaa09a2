//! `ottla plan --from REVISION`: compares each environment of a Git repository with what it was at a revision.

mod outcome;

use std::path::PathBuf;

use api::ManifestFile;
use clap::Args;
use repository::{Environment, Request, Side};
use review::{Manifests, Pruning, Role, Strimzi, report};

use super::Plan;
use super::offline::{HELP, Unreviewed};
use crate::operations::manifest_files::{file_failure, read_tree};
use crate::terminal::failure::{CommandError, CommandResult};
use outcome::Outcome;

#[derive(Debug, Args)]
pub(super) struct RevisionOptions {
    /// With a revision: review only the environments and files of this directory
    #[arg(long, value_name = "DIRECTORY", requires = "from", conflicts_with = "file")]
    directory: Option<PathBuf>,
    /// With a revision: do not fail on a changed file or resource that is not reviewed
    #[arg(long, requires = "from", conflicts_with = "file")]
    accept_unreviewed: bool,
    /// With a revision: let Kustomize fetch remote bases and files
    #[arg(long, requires = "from", conflicts_with = "file")]
    allow_remote: bool,
    /// With a revision: a directory outside the repository that paths and symlinks may lead to. Can be repeated
    #[arg(long, value_name = "DIRECTORY", requires = "from", conflicts_with = "file")]
    allow_path: Vec<PathBuf>,
}

pub(super) fn run(args: &Plan) -> CommandResult {
    let [revision] = &args.from[..] else {
        return Err(CommandError::usage(
            "without -f, --from takes one Git revision: add -f to compare files",
            HELP,
        ));
    };

    let with = read_tree(&args.offline.with)?;
    let unreadable = Manifests::read(&with, "default", Role::Context).unreadable;
    if !unreadable.is_empty() {
        return Err(file_failure(&unreadable, ""));
    }

    let request = Request {
        revision: revision.to_string_lossy().into_owned(),
        directory: args.revision.directory.clone(),
        allows_remote: args.revision.allow_remote,
        allowed_paths: args.revision.allow_path.clone(),
    };
    let survey = repository::survey(&request)
        .map_err(|error| CommandError::new(report::one_line(&error.message), ""))?;

    let strimzi = args.offline.strimzi(survey.has_ottla);
    let plans = survey.environments.iter().map(|environment| compare(args, environment, &with, strimzi));
    let outcome = Outcome::new(&survey, plans.collect(), strimzi);

    let unreviewed = if args.revision.accept_unreviewed { Unreviewed::Passes } else { Unreviewed::Fails };
    args.offline.conclude(args.output, |format| outcome.render(format), outcome.changes(), unreviewed)
}

fn compare(args: &Plan, environment: &Environment, with: &[ManifestFile], strimzi: Strimzi) -> review::Plan {
    // Skipped resources get their note even if they have not changed.
    let has_skipped = environment.has_strimzi && strimzi == Strimzi::Skipped;
    if !environment.is_changed && !has_skipped {
        return review::Plan::default();
    }

    let namespace = args.kubectl.namespace.as_deref().unwrap_or("default");
    let read = |side: &Option<Side>| match side {
        Some(side) => {
            Manifests::read(&side.files, side.namespace.as_deref().unwrap_or(namespace), Role::Reviewed)
        }
        None => Manifests::default(),
    };
    let context = Manifests::read(&[&environment.context, with].concat(), namespace, Role::Context);

    let tool = environment.tool.map(|tool| match tool {
        repository::Tool::Flux => review::Tool::Flux,
        repository::Tool::ArgoCd if environment.new.is_none() => review::Tool::ArgoCdCascade,
        repository::Tool::ArgoCd => review::Tool::ArgoCd,
        repository::Tool::Helm => review::Tool::Helm,
    });
    let options = review::Options { pruning: Pruning::All, tool: tool.or(args.offline.tool()), strimzi };
    review::compare(&read(&environment.old), &read(&environment.new), &context, options)
}
