//! The plans of all environments as one plan, which also lists what is reviewed and what is not.

use std::collections::BTreeMap;

use repository::{Environment, Gap, Survey};
use review::{Change, Strimzi, report};
use serde_json::{Value, json};

use crate::commands::plan::Format;

/// Markdown has a limit, and the notes must leave most of it to the changes.
const MARKDOWN_NOTES_BYTES_MAX: usize = 16_000;

/// The number of environments in one note.
const NAMES_PER_NOTE: usize = 20;

pub(super) struct Outcome<'a> {
    survey: &'a Survey,
    /// Each change with its environment, the worst class first.
    lines: Vec<(Option<&'a str>, Change)>,
    /// The environments that matter to Kafka, each with the notes of its plan.
    reviewed: Vec<(&'a Environment, Vec<String>)>,
    /// The environments that have only Strimzi's resources, if those are skipped.
    skipped: Vec<(&'a Environment, Vec<String>)>,
}

impl<'a> Outcome<'a> {
    /// `plans` has one plan for each environment of the survey.
    pub(super) fn new(survey: &'a Survey, plans: Vec<review::Plan>, strimzi: Strimzi) -> Self {
        let mut lines = Vec::new();
        let mut reviewed = Vec::new();
        for (environment, plan) in survey.environments.iter().zip(plans) {
            if environment.has_kafka {
                reviewed.push((environment, plan.notes));
            } else if !plan.changes.is_empty() {
                reviewed.push((environment, Vec::new()));
            }
            lines.extend(plan.changes.into_iter().map(|change| (Some(environment.name.as_str()), change)));
        }

        for gap in survey.gaps.iter().filter(|gap| gap.concerns_kafka) {
            let line = |file: &String| Change::not_reviewed(file, format!("is not reviewed: {}", gap.cause));
            lines.extend(gap.files.iter().map(|file| (gap.environment.as_deref(), line(file))));
        }

        lines.sort_by_key(|(_, change)| change.class);
        let (skipped, reviewed) = reviewed.into_iter().partition(|(environment, _)| {
            strimzi == Strimzi::Skipped && environment.has_strimzi && !environment.has_ottla
        });
        Self { survey, lines, reviewed, skipped }
    }

    pub(super) fn changes(&self) -> impl Iterator<Item = &Change> {
        self.lines.iter().map(|(_, change)| change)
    }

    pub(super) fn render(&self, format: Format) -> String {
        let with_environment = |(environment, change): &(Option<&str>, Change)| match environment {
            Some(environment) => {
                Change { subject: format!("{environment}: {}", change.subject), ..change.clone() }
            }
            None => change.clone(),
        };
        let plan = |notes| review::Plan { changes: self.lines.iter().map(with_environment).collect(), notes };

        match format {
            Format::Text => report::text(&plan(self.notes(report::one_line))),
            Format::Markdown => report::markdown(&plan(shortened(self.notes(code_span)))),
            Format::Json => format!("{}\n", self.json()),
        }
    }

    fn json(&self) -> Value {
        let plan =
            review::Plan { changes: self.changes().cloned().collect(), notes: self.notes(str::to_owned) };
        let mut json = report::json(&plan);
        for (index, (environment, _)) in self.lines.iter().enumerate() {
            json["changes"][index]["environment"] = json!(environment);
        }

        let reviewed = |(environment, _): &(&Environment, _)| json!({"name": environment.name, "state": state(environment), "movedFrom": environment.old_name});
        let not_reviewed =
            |gap: &Gap| json!({"environment": gap.environment, "files": gap.files, "message": gap.cause});
        json["environments"] = self.reviewed.iter().map(reviewed).collect();

        let skipped = self.skipped.iter().map(|(environment, _)| {
            json!({"environment": environment.name, "files": [], "message": "it has only Strimzi's resources: add --strimzi"})
        });
        json["notReviewed"] = self.survey.gaps.iter().map(not_reviewed).chain(skipped).collect();
        json
    }

    /// `quote` makes a text of the repository harmless in the output's format.
    fn notes(&self, quote: fn(&str) -> String) -> Vec<String> {
        let mut notes = Vec::new();
        if self.survey.is_behind {
            notes.push(
                "HEAD lacks commits of the revision, so their changes look reverted: merge them first."
                    .to_owned(),
            );
        }
        if self.reviewed.is_empty() {
            notes.push("No environment with Kafka resources was reviewed.".to_owned());
        }

        for chunk in self.reviewed.chunks(NAMES_PER_NOTE) {
            let names = chunk
                .iter()
                .map(|(environment, _)| format!("{} ({})", quote(&environment.name), state(environment)));
            notes.push(format!("Reviewed: {}.", Vec::from_iter(names).join(", ")));
        }

        for chunk in self.skipped.chunks(NAMES_PER_NOTE) {
            let names = Vec::from_iter(chunk.iter().map(|(environment, _)| quote(&environment.name)));
            notes.push(format!("Not reviewed without --strimzi: {}.", names.join(", ")));
        }

        // The other gaps have their lines.
        let (unchanged, unrelated): (Vec<&Gap>, Vec<&Gap>) = (self.survey.gaps.iter())
            .filter(|gap| gap.files.is_empty() || !gap.concerns_kafka)
            .partition(|gap| gap.concerns_kafka);
        let name = |gap: &&Gap| quote(gap.environment.as_deref().unwrap_or_default());
        for gap in &unchanged {
            notes.push(format!("Not reviewed, but unchanged: {}: {}.", name(gap), quote(&gap.cause)));
        }
        for chunk in unrelated.chunks(NAMES_PER_NOTE) {
            let names = Vec::from_iter(chunk.iter().map(name)).join(", ");
            notes.push(format!("Not reviewed, but without a sign of Kafka: {names}."));
        }

        let mut environments_by_note: BTreeMap<&String, Vec<String>> = BTreeMap::new();
        for (environment, own_notes) in self.reviewed.iter().chain(&self.skipped) {
            let name = quote(&environment.name);
            if let Some(old_name) = &environment.old_name {
                notes.push(format!("In {name}: The old side is {}.", quote(old_name)));
            }
            if environment.starts_pruning {
                notes.push(format!("In {name}: Flux now deletes what leaves the manifests."));
            }
            for note in own_notes {
                environments_by_note.entry(note).or_default().push(name.clone());
            }
        }

        for (note, names) in environments_by_note {
            notes
                .extend(names.chunks(NAMES_PER_NOTE).map(|names| format!("In {}: {note}", names.join(", "))));
        }
        notes
    }
}

fn state(environment: &Environment) -> &'static str {
    if environment.old.is_none() {
        "added"
    } else if environment.new.is_none() {
        "removed"
    } else if environment.is_changed {
        "changed"
    } else {
        "unchanged"
    }
}

/// A code span, in which neither GitHub nor GitLab interprets anything.
fn code_span(text: &str) -> String {
    format!("`{}`", report::one_line(text).replace('`', "'"))
}

fn shortened(mut notes: Vec<String>) -> Vec<String> {
    let mut bytes = 0;
    let too_long = notes.iter().position(|note| {
        bytes += note.len();
        bytes > MARKDOWN_NOTES_BYTES_MAX
    });

    if let Some(index) = too_long {
        let dropped_count = notes.drain(index..).count();
        notes.push(format!("Not shown: {dropped_count} more note(s). `-o text` has all."));
    }
    notes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_text_and_markdown_stays_within_its_limit() {
        let gap = |number: usize| Gap {
            environment: Some(format!("a`\n# @all {number}")),
            files: Vec::from_iter(number.is_multiple_of(2).then(|| "b\n::error::c".to_owned())),
            cause: "x".repeat(300),
            concerns_kafka: true,
        };
        let survey = Survey { gaps: (0..2000).map(gap).collect(), ..Survey::default() };
        let outcome = Outcome::new(&survey, Vec::new(), Strimzi::Reviewed);

        let markdown = outcome.render(Format::Markdown);
        assert!(markdown.len() <= report::MARKDOWN_BYTES_MAX);
        assert!(markdown.contains("`a'\\n# @all 1`"), "{markdown}");
        assert!(outcome.render(Format::Text).lines().all(|line| !line.starts_with(['#', ':'])));
        assert_eq!(outcome.json()["changes"][0]["environment"], "a`\n# @all 0");
    }
}
