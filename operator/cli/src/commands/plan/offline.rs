//! What `ottla plan --from` does alike for files and for a revision: its options, its output and its exit code.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use review::{Change, Class, Reason, Strimzi};

use super::Format;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output;

pub(super) const HELP: &str = "ottla plan --help";

#[derive(Debug, Args)]
pub(super) struct Options {
    /// Resources of another repository that stay as they are, such as the cluster. Can be repeated
    #[arg(long, value_name = "FILE", num_args = 1.., requires = "from")]
    pub(super) with: Vec<PathBuf>,
    /// Exit with 3 on this class or a worse one. From the worst: data-loss, access, irreversible, disruptive, unknown, safe
    #[arg(long, value_name = "CLASS", value_parser = class, requires = "from")]
    fail_at: Option<Class>,
    /// Exit with 3 on these classes or reasons: data-loss, access, irreversible, disruptive, unknown, safe, PoolRemoved, ...
    #[arg(long, value_name = "CLASS", value_delimiter = ',', value_parser = class_or_reason, requires = "from")]
    fail_on: Vec<&'static str>,
    /// What applies the manifests, so that only its annotations against pruning count
    #[arg(long, value_enum, requires = "from")]
    tool: Option<Tool>,
    /// Review Strimzi's resources even if the input also has Ottla's
    #[arg(long, requires = "from")]
    strimzi: bool,
    /// The new side is complete, so the live objects that it lacks are removed
    #[arg(long, requires = "from")]
    pub(super) prune: bool,
    /// Accept an empty old side, or a new side without any Kafka resource
    #[arg(long, requires = "from")]
    pub(super) allow_empty: bool,
    /// Also write the plan to this file, as Markdown
    #[arg(long, value_name = "FILE", requires = "from")]
    summary: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Tool {
    Flux,
    Argocd,
    Helm,
}

/// Whether a line with the reason `NotReviewed` fails the plan, although no option names it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unreviewed {
    Fails,
    Passes,
}

impl Options {
    pub(super) fn tool(&self) -> Option<review::Tool> {
        self.tool.map(|tool| match tool {
            Tool::Flux => review::Tool::Flux,
            Tool::Argocd => review::Tool::ArgoCd,
            Tool::Helm => review::Tool::Helm,
        })
    }

    /// A job that was set up for Ottla's resources must not start to fail on Strimzi's beside them.
    pub(super) fn strimzi(&self, has_ottla: bool) -> Strimzi {
        if has_ottla && !self.strimzi { Strimzi::Skipped } else { Strimzi::Reviewed }
    }

    /// Writes the plan, which `render` gives in any format, and returns the exit code.
    pub(super) fn conclude<'a>(
        &self,
        format: Format,
        render: impl Fn(Format) -> String,
        changes: impl Iterator<Item = &'a Change>,
        unreviewed: Unreviewed,
    ) -> CommandResult {
        let written = output::write(&render(format));
        if let Some(path) = &self.summary {
            fs::write(path, render(Format::Markdown)).map_err(|error| {
                CommandError::new(format!("cannot write {}: {error}: correct --summary", path.display()), "")
            })?;
        }

        // A reader that closes the pipe early must not turn a failed plan into a success.
        let failed = BTreeSet::from_iter(changes.filter_map(|change| self.failure(change, unreviewed)));
        if failed.is_empty() {
            return written.map(|()| 0);
        }

        let can_be_accepted = unreviewed == Unreviewed::Fails && failed.contains(Reason::NotReviewed.name());
        note(&format!("the plan fails on: {}", output::join(failed)));
        if can_be_accepted {
            note("--accept-unreviewed passes what is not reviewed");
        }
        Ok(failure::DIFFERENT)
    }

    /// The class or reason for which a change fails the plan, if any.
    fn failure(&self, change: &Change, unreviewed: Unreviewed) -> Option<&'static str> {
        if change.class <= self.fail_at.unwrap_or(Class::Refused) {
            return Some(change.class.name());
        }

        let implied = (unreviewed == Unreviewed::Fails).then_some(Reason::NotReviewed.name());
        let mut fatal = self.fail_on.iter().copied().chain(implied);
        fatal.find(|name| *name == change.class.name() || *name == change.reason)
    }
}

fn class(text: &str) -> Result<Class, String> {
    let found = Class::ALL.into_iter().find(|class| class.name() == text.trim());
    found.ok_or_else(|| format!("use one of {}", Class::ALL.map(Class::name).join(", ")))
}

fn class_or_reason(text: &str) -> Result<&'static str, String> {
    let classes = Class::ALL.map(Class::name);
    let mut names = classes.into_iter().chain(Reason::ALL.iter().map(|reason| reason.name()));
    names
        .find(|name| *name == text.trim())
        .ok_or_else(|| format!("use {}, or a reason from docs/reference/plans.md", classes.join(", ")))
}
