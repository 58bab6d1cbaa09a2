//! `ottla check`: reports every mistake in a set of manifests, without a cluster.

use std::path::PathBuf;

use api::FileError;
use clap::Args;
use review::Role;
use review::check::Severity;
use review::report::one_line;
use serde_json::{Value, json};

use crate::operations::manifest_files::{
    check_standard_input, note_default_namespace, read_rendered, read_whole,
};
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::{self, SummaryFormat, counted};

/// Report every mistake in manifests, with its file and line. Needs no cluster.
///
/// Finds what the API server, the operator or the brokers would refuse if everything were applied for the first time.
/// An input that has only Strimzi's resources is checked by Strimzi's rules.
#[derive(Debug, Args)]
#[command(after_help = "Exit code 3: a resource has an error. Exit code 1: a file cannot be read.

Examples:
  ottla check -f rendered/
  kubectl kustomize overlays/production | ottla check -f -
  ottla check -f topics.yaml --namespace store --with cluster.yaml")]
pub struct Check {
    /// A manifest, or a directory with its subdirectories; - for standard input. Can be repeated
    #[arg(short, long, value_name = "FILE", required = true, num_args = 1..)]
    file: Vec<PathBuf>,
    /// Resources of another repository to check against, such as the cluster. Can be repeated
    #[arg(long, value_name = "FILE", num_args = 1..)]
    with: Vec<PathBuf>,
    /// The namespace of the resources that have none [default: default]
    #[arg(short, long, value_name = "NAME")]
    namespace: Option<String>,
    /// Check Strimzi's resources also if the input has Ottla's
    #[arg(long)]
    strimzi: bool,
    /// Accept an input without any resource of Ottla or Strimzi
    #[arg(long)]
    allow_empty: bool,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    output: SummaryFormat,
}

/// One line of the output.
struct Line<'a> {
    severity: Severity,
    reason: &'a str,
    place: &'a FileError,
}

pub fn run(args: &Check) -> CommandResult {
    check_standard_input(&[&args.file, &args.with], "ottla check --help")?;
    let namespace = args.namespace.as_deref();
    let manifests = read_rendered(&args.file, namespace, Role::Reviewed)?;
    let context = read_whole(&args.with, namespace, Role::Context)?;

    let checks_strimzi = args.strimzi || manifests.resource_count() == 0;
    let checked_count =
        manifests.resource_count() + if checks_strimzi { manifests.strimzi_count() } else { 0 };

    if checked_count == 0 && manifests.unreadable.is_empty() && !args.allow_empty {
        let message = format!(
            "the input has no resource of {} or of Strimzi: check that rendering worked, or add --allow-empty",
            api::API_VERSION
        );
        return Err(CommandError::new(message, ""));
    }
    note_default_namespace(namespace, &[&manifests, &context]);

    let mut findings = review::check::check(&manifests, &context);
    if checks_strimzi {
        findings.extend(review::check_strimzi(&manifests, &context));
    } else if let Some(skipped) = review::skipped_strimzi_note(manifests.strimzi_count()) {
        note(&skipped);
    }

    let unreadable = manifests.unreadable.iter().map(|place| Line {
        severity: Severity::Error,
        reason: "Unreadable",
        place,
    });
    let found = findings.iter().map(|finding| Line {
        severity: finding.severity,
        reason: finding.reason,
        place: &finding.at_line,
    });
    let mut lines: Vec<Line<'_>> = unreadable.chain(found).collect();
    lines.sort_by_key(|line| (&line.place.file, line.place.line));

    let written = output::write(&match args.output {
        SummaryFormat::Text => lines.iter().map(Line::to_text).collect(),
        SummaryFormat::Json => {
            let findings = Value::from_iter(lines.iter().map(Line::to_json));
            format!("{}\n", json!({"resources": checked_count, "findings": findings}))
        }
    });

    let count = |severity| lines.iter().filter(|line| line.severity == severity).count();
    note(&format!(
        "checked {}: {}, {}, {} unknown",
        counted(checked_count, "resource"),
        counted(count(Severity::Error), "error"),
        counted(count(Severity::Warning), "warning"),
        count(Severity::Unknown)
    ));

    if !manifests.unreadable.is_empty() {
        Ok(failure::ERROR)
    } else if count(Severity::Error) > 0 {
        Ok(failure::DIFFERENT)
    } else {
        written.map(|()| 0)
    }
}

impl Line<'_> {
    fn severity_name(&self) -> &'static str {
        match self.severity {
            Severity::Error => "error",
            Severity::Warning => "warning",
            Severity::Unknown => "unknown",
        }
    }

    fn to_text(&self) -> String {
        let mut place = self.place.clone();
        if self.severity != Severity::Error {
            place.message = format!("{}: {}", self.severity_name(), place.message);
        }
        one_line(&place.to_string()) + "\n"
    }

    fn to_json(&self) -> Value {
        let FileError { file, line, field, message } = self.place;
        json!({"severity": self.severity_name(), "reason": self.reason, "file": file, "line": line, "field": field, "message": message})
    }
}
